/* main/offline/backup_prune.h - `posthorn backup prune`, for an append-only target.
 *
 * It reads no configuration and contacts no node: a node that was taken over must neither see these credentials nor
 * choose where they are sent. */
#ifndef MAIN_OFFLINE_BACKUP_PRUNE_H
#define MAIN_OFFLINE_BACKUP_PRUNE_H

#include "admin/command_table.h"

/* Prunes the target, and prints what it did.  Blocks. */
enum fail backup_prune_command(const struct command_args *args, struct failure *why);

#endif
