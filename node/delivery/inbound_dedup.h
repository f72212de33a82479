/* node/delivery/inbound_dedup.h - suppresses duplicates when a server that missed our 250 reply resends a message, to
 * this node or another (RFC 1047).
 *
 * A server adds a Received header field with a timestamp and its own id when it accepts a message, and sends the same
 * bytes on each attempt.  Identical bytes with a recent Received field are therefore one message.  Without such a field
 * they are two: a script or a user has sent the same text again. */
#ifndef NODE_DELIVERY_INBOUND_DEDUP_H
#define NODE_DELIVERY_INBOUND_DEDUP_H

#include "smtpd/smtpd.h"

#define INBOUND_DEDUP_S (INT64_C(7) * 86400) /* ours: servers give up after 4 or 5 days (RFC 5321 4.5.4.1) */

struct retry_id {
	char s[33]; /* hexadecimal digits */
};

/* Sets d->lasting_id, which then points into `id`, if the message may be resent.  The message must be unmodified. */
void inbound_dedup_identify(struct smtp_delivery *d, int64_t now_s, struct retry_id *id);
/* True if the user has had the time to move a first copy: this node or the server before it got the message that long
 * ago. */
bool inbound_dedup_is_late(const struct smtp_delivery *d, int64_t now_s);

#endif
