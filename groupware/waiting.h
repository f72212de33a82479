/* groupware/waiting.h - scheduling mail that could not be applied when it came, and is applied when it can be (M7).
 *
 * A line of due.h names the delivered message, so no text is stored outside of it: a sealed one stays sealed, and a
 * purged one is gone.  Calls block. */
#ifndef GROUPWARE_WAITING_H
#define GROUPWARE_WAITING_H

#include "groupware/receive.h"

/* A message that has just been delivered. */
struct delivered_mail {
	struct guid mailbox, guid;
};

/* Has the mail wait, with the proof of `m`.  FAIL_NOTFOUND: it is in no mailbox.  FAIL_FULL: too many wait. */
enum fail waiting_add(struct node_host *host, struct view user, const struct delivered_mail *mail,
		      const struct received_itip *m, struct failure *why);
/* True if mail waits in the account. */
bool waiting_has_mail(struct groupware_account *a);
/* Applies the mail that can be applied now.  The caller must not have the account open for writing. */
enum fail waiting_apply(struct node_host *host, struct view user, struct failure *why);

#endif
