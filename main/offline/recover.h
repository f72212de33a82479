/* main/offline/recover.h - `posthorn setup --recover TARGET`: brings a lost server back as itself, from a backup.
 *
 * Unlike with init_from.h, the node has the lost server's key, configuration and membership.  To its cluster it is a
 * node that was rolled back, so laptops reconnect by themselves, and hand in what is newer than the backup.  All calls
 * block for a long time, and the process must be single-threaded. */
#ifndef MAIN_OFFLINE_RECOVER_H
#define MAIN_OFFLINE_RECOVER_H

#include "main/offline/init_from.h"

/* True if an earlier command has restored this node, and `recovery finish` has not been run. */
bool recover_is_restored(const char *conf_path);

/* Writes the configuration and the data directory, and prints each step.  `name` chooses the server; NULL: the one that
 * the configuration names, the only one, or the one that the user types.  FAIL_CONFLICT: that server is running.  After
 * any failure, the call can be repeated. */
enum fail recover_restore(const char *conf_path, const char *name, const struct init_from *from, struct failure *why);

/* Starts the restored node, and prints what remains to be done, with a login link.  Returns the exit code. */
int recover_start(const char *conf_path);

#endif
