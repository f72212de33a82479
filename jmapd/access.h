/* jmapd/access.h - calls to other users' accounts (RFC 8620 1.6.2, RFC 9670).  Internal to jmapd/.
 *
 * A method needs no checks of its own to keep the owner's other mail private:
 *
 * (S1) For a guest, jmap_host gives only states made by acl_guest_view.
 * (S2) jmap_host applies a guest's op only if acl_permits allows it.  The keywords that a copy or move carries
 *      are checked with the whole update, in email_update.c.
 * (S3) Only the owner can call a method that access.c does not list. */
#ifndef JMAPD_ACCESS_H
#define JMAPD_ACCESS_H

#include "jmapd/method.h"

#define GUEST_OVER_QUOTA "the owner of this mailbox is over quota" /* the numbers are private */

/* Sets c->host to the account with this id; {NULL, 0}: the user's own.  False: the call has failed. */
bool call_open_account(struct call *c, struct view id);
/* Closes the account of the request's last call, if it is still open. */
void request_close_account(struct request *r);
/* Checks that the method may be called on the open account (S3).  False: the call has failed. */
bool call_check_access(struct call *c, bool writes);

/* Returns the user's rights (mailbox/acl.h) on a mailbox in the state `h`. */
unsigned call_rights(const struct call *c, const struct home *h, const struct guid *mailbox);
/* Returns a new "forbidden" SetError if the user may not apply `op`, else NULL. */
json_t *call_check_op(struct call *c, const struct op *op);
/* Returns a new "forbidden" SetError. */
json_t *permission_error(void);

#endif
