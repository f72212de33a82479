/* queue/outbound/leaver_mail.h - holds the mail that was written on a laptop after its user had left
 * (mailbox/thin/leaver.h).  Internal to queue/outbound/.
 *
 * A laptop's entries have no owner, and nothing is sent before a server has taken them.  So the server decides then,
 * once; after `queue retry`, the mail is sent like any other. */
#ifndef QUEUE_OUTBOUND_LEAVER_MAIL_H
#define QUEUE_OUTBOUND_LEAVER_MAIL_H

#include "queue/entry.h"
#include "queue/outbound/sender.h"

/* True if this entry of the user's account must be held instead of taken over.  May wait for the links' loop. */
bool leaver_mail_is_late(struct node_host *host, const struct directory *d, struct view user, const struct record *r,
			 const struct queue_entry *e);
/* Takes the entry over, on hold, and tells postmaster.  Blocks.  Does nothing if the entry has changed. */
enum fail leaver_mail_hold(const struct sender_node *node, const struct directory *d, struct view user,
			   const struct record *r, const struct queue_entry *e, struct failure *why);

#endif
