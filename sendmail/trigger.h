/* sendmail/trigger.h - the socket by which `sendmail` announces a file to a running node, and learns the verdict.
 *
 * The client sends one packet with the name of the file.  The node answers with one packet: an exit code of
 * <sysexits.h> in one byte, and the reason.  No mail depends on the socket, since the node also scans the maildrop. */
#ifndef SENDMAIL_TRIGGER_H
#define SENDMAIL_TRIGGER_H

#include "sendmail/spool.h"

#define TRIGGER_TIMEOUT_MS 70000 /* for filters and the disk, then for the second copy; ours */

/* Returns the node's exit code for the file; EX_OK if no verdict comes within TRIGGER_TIMEOUT_MS.  Blocks. */
int trigger_ask(const char *spool, const struct drop_name *name, struct failure *why);

/* Returns a non-blocking listener that every account can connect to. */
enum fail trigger_listen(const char *spool, int *listener, struct failure *why);
void trigger_remove(const char *spool);
/* True if the client has stopped waiting for its verdict.  Does not block. */
bool trigger_has_left(int client);
/* Does not block. */
void trigger_answer(int client, int exit_code, const char *reason);

#endif
