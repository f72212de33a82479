/* admin/placement/command.h - the commands that place users on servers (docs/placement.md).
 *
 * They only change the directory.  The nodes then copy and release the accounts by themselves. */
#ifndef ADMIN_PLACEMENT_COMMAND_H
#define ADMIN_PLACEMENT_COMMAND_H

#include "admin/command_table.h"

/* Calls run() with the newest directory, unless that is damaged, or a limited node's part of it. */
typedef int placement_command(struct command_ctx *ctx, const struct command_args *args, const struct directory *d);
int command_with_placement(struct command_ctx *ctx, const struct command_args *args, placement_command *run);

/* Reads the value of `domain set --holders`, for directory_op.holders.  FAIL_REFUSED: it is not valid. */
enum fail command_read_holders(const char *typed, struct view *out, struct failure *why);
/* Prints what follows from that value, once it is set. */
void command_note_holders(struct command_ctx *ctx, struct view holders);
/* Prints a note if so few holders put mail at risk.  0 stands for all servers. */
void command_note_copies(struct command_ctx *ctx, unsigned holders);
/* Prints a note if two servers may be unable to dial each other. */
void command_note_links(struct command_ctx *ctx);

#endif
