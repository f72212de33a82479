/* node/delivery/known_sender.h - mail from a contact is not spam, if SPF or DKIM proves its From address. */
#ifndef NODE_DELIVERY_KNOWN_SENDER_H
#define NODE_DELIVERY_KNOWN_SENDER_H

#include "node/node_state.h"
#include "smtpd/smtpd.h"

#define KNOWN_SENDER_USERS_MAX 100u /* of one message, whose contacts are looked at; ours */

/* Returns the recipients who have `author` as a contact, in the form of d->spared.  *is_all: the message goes to
 * nobody else.  Blocks. */
struct view known_sender_find_users(struct node *n, const struct smtp_delivery *d, struct view author,
				    struct arena *arena, bool *is_all);

/* True if the message belongs in this user's Junk. */
bool delivery_is_junk_for(const struct smtp_delivery *d, struct view user);

#endif
