/* admin/import/handover.h - lets a user's migration continue an earlier import of the old server's files. */
#ifndef ADMIN_IMPORT_HANDOVER_H
#define ADMIN_IMPORT_HANDOVER_H

#include "admin/import/account.h"

/* Looks for a file import of the current mailbox.  If there is one, sets i->handed_over, adds its messages to i->was,
 * and follows a rename.  Call it after the new messages have been received. */
enum fail import_handover_begin(struct import *i, struct failure *why);
/* Marks i->handed_over as continued, once the source's own record is written. */
enum fail import_handover_commit(struct import *i, struct failure *why);
/* True if `r` is the record of a file import that the current source continues. */
bool import_handover_includes(const struct import *i, const struct record *r);

/* Prints a note for each of the user's mailboxes that has mail, and a file import that was not continued. */
enum fail import_handover_report(struct command_ctx *ctx, struct view user, struct failure *why);

#endif
