/* node/delivery/pickup_submit.h - queues one message from the maildrop, or bounces it to its local account. */
#ifndef NODE_DELIVERY_PICKUP_SUBMIT_H
#define NODE_DELIVERY_PICKUP_SUBMIT_H

#include "node/node_state.h"
#include "sendmail/spool.h"

struct pickup_verdict {
	int exit_code;      /* of <sysexits.h>, for `sendmail` */
	struct failure why; /* the message was refused */
};

/* On FAIL_NONE the queue entry or the bounce is durable; any failure is temporary.  Blocks; not for workers or jobs. */
enum fail pickup_submit(struct node *n, const struct drop_file *file, const struct drop_mail *mail,
			struct pickup_verdict *verdict, struct failure *why);

#endif
