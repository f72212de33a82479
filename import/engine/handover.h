/* import/engine/handover.h - lets a user's migration continue an earlier import of the old server's files. */
#ifndef IMPORT_ENGINE_HANDOVER_H
#define IMPORT_ENGINE_HANDOVER_H

#include "import/engine/account.h"

/* Looks for a file import of the current mailbox.  If there is one, sets i->handed_over, adds its messages to i->was,
 * and follows a rename.  Call it after the new messages have been received. */
enum fail import_handover_begin(struct import *i, struct failure *why);
/* Marks i->handed_over as continued, once the source's own record is written. */
enum fail import_handover_commit(struct import *i, struct failure *why);
/* True if `r` is the record of a file import that the current source continues. */
bool import_handover_includes(const struct import *i, const struct record *r);

/* Sends a note for each of the user's mailboxes that has mail, and a file import that was not continued. */
enum fail import_handover_report(struct node_host *host, const struct import_client *client, struct view user,
				 struct failure *why);

#endif
