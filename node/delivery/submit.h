/* node/delivery/submit.h - message submission by mail clients: sender authorization and routing. */
#ifndef NODE_DELIVERY_SUBMIT_H
#define NODE_DELIVERY_SUBMIT_H

#include "node/worker.h"

/* Implements smtp_host.sender for a client at `address`, "192.0.2.1" or "IPv6:2001:db8::1".  Users may send as
 * themselves, with any +detail, and as any alias that resolves to them. */
enum fail submit_check_sender(struct node *n, struct view address, struct smtp_sender *who, struct failure *why);

/* Implements smtp_host.recipient for submission: accepts any address except unknown ones in local domains. */
enum fail submit_check_recipient(struct node *n, struct view address, unsigned *mailboxes, struct failure *why);

/* As `deliver`, but accepts the message for all recipients or for none.  Content filters run first
 * (node/delivery/content_filter.h).  `address`, the client's, must stay valid until `done`.
 *
 * Mail of a local account is queued for all recipients, as d->lasting_id.  FAIL_EXISTS: the queue has that id. */
void submit(struct worker *w, struct view address, struct smtp_delivery *d, void (*done)(void *ctx), void *ctx);

struct prepared_mail;
/* As `submit`.  Unless `prepared` is NULL, the queue entry is added to its op, and not stored. */
void submit_for(struct worker *w, struct view address, struct smtp_delivery *d, struct prepared_mail *prepared,
		void (*done)(void *ctx), void *ctx);
/* Implements node_host.prepare_mail: submits the mail as that of a device, for all recipients through the queue, but
 * adds the queue entry to m->op instead of storing it.  Waits, as worker_call does. */
enum fail submit_prepare(struct node *n, struct prepared_mail *m, struct failure *why);

#endif
