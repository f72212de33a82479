/* sendmail/cleanup.h - checks the senders of a message from the maildrop, and completes it for transport.
 *
 * It runs in the node: an account can write its files without `sendmail`.  May block as identity.h does. */
#ifndef SENDMAIL_CLEANUP_H
#define SENDMAIL_CLEANUP_H

#include "sendmail/identity.h"

struct cleanup {
	const struct local_identity *identity;
	const struct drop_mail *mail;
	struct view id;
	int64_t written_s;

	/* The result.  The caller initializes the buffers, without a bound, and frees them. */
	struct buf head, text; /* the message: the added header fields, and the rest */
	struct view reverse_path;
	struct view user; /* whose permission was needed; or empty */
};

/* FAIL_REFUSED: the account may not send as one of the senders.  FAIL_CORRUPT: the message is malformed, or loops. */
enum fail cleanup_run(struct cleanup *c, struct failure *why);

#endif
