/* node/delivery/closed_group.h - finds who has posted a message, for closed groups (mailbox/users/groups.h).
 *
 * A login proves the poster, and so does a From address that is aligned with SPF or DKIM.  Forwards, bounces and
 * automatic replies have none, because a stranger can cause them.  Nothing here blocks. */
#ifndef NODE_DELIVERY_CLOSED_GROUP_H
#define NODE_DELIVERY_CLOSED_GROUP_H

#include "lib/mailauth/auth_results.h"
#include "mailbox/users/groups.h"
#include "smtpd/smtpd.h"

/* True if SPF or DKIM vouches for the From domain.  Without a DMARC record, the domains must be equal. */
bool closed_group_is_aligned(const struct auth_results *results);
struct group_poster closed_group_poster(const struct smtp_delivery *d, struct arena *arena);
/* FAIL_REFUSED if a recipient of the submission leads only to groups that do not admit its user. */
enum fail closed_group_check_submission(const struct directory *dir, const struct smtp_delivery *d,
					struct failure *why);

#endif
