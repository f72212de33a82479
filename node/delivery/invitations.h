/* node/delivery/invitations.h - applies the scheduling message of a delivered mail to its recipients' calendars
 * (RFC 6047).
 *
 * It counts only if its From address is proved: a local user who may send as that address has submitted it, or SPF or
 * DKIM is aligned with it.  Junk and mail with the null reverse path never count.  Mail that cannot be applied now
 * waits (groupware/waiting.h). */
#ifndef NODE_DELIVERY_INVITATIONS_H
#define NODE_DELIVERY_INVITATIONS_H

#include "groupware/waiting.h"
#include "node/worker.h"

/* False if the mail certainly changes no calendar.  For the event loop: it reads only small messages. */
bool invitations_may_be_in(const struct smtp_delivery *d);

struct invitee {
	struct view user;
	struct delivered_mail mail;
	enum fail result; /* FAIL_LATER, if a retry may help; otherwise FAIL_NONE, and a failure is logged */
	struct failure why;
};

/* Sets the results of the `n` users, and then posts `done` to the worker.  The arguments must stay until then. */
void invitations_apply(struct worker *w, const struct smtp_delivery *d, struct invitee *users, size_t n,
		       struct task *done);

#endif
