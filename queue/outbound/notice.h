/* queue/outbound/notice.h - delivers mail that the node writes itself: DSNs, quota warnings, notices to postmaster.
 *
 * A notice takes the same path as inbound mail: aliases, +detail, catch-all and Sieve apply.  An address in another
 * domain is reached through the queue.
 *
 * (N1) A notice has the null reverse path, so it causes no bounce and no auto-reply, and cannot loop.
 * (N2) Quotas do not apply.
 * (N3) A notice that cannot be delivered now is queued.  If it fails there, it is kept for postmaster
 *      (forward_failed.h).
 * (N4) Message GUIDs and queue ids are derived from the seed.  Sending a notice again, after a crash or on another
 *      node, adds no second copy to a mailbox or to the queue. */
#ifndef QUEUE_OUTBOUND_NOTICE_H
#define QUEUE_OUTBOUND_NOTICE_H

#include "queue/entry.h"
#include "queue/outbound/sender.h"

struct notice {
	struct view to;   /* any address */
	struct view text; /* the message, with CRLF, without Return-Path */
	struct guid seed;
	/* The user whom it concerns, or empty.  A node that holds only some users has no system account, and queues the
	 * notice in this user's account for a node that can deliver it. */
	struct view account;
	struct view trace_id; /* of the message that it is about; or empty */
	enum queue_report report;
	bool is_for_archive;     /* no notice, but a copy (archive_copy.h) … */
	bool is_foreign;         /* … of a message that no local user wrote … */
	struct view sealed_user; /* … or that concerns this sealed user */
	bool is_late;            /* it returns mail for a removed user, so postmaster must not get it */
	bool remember; /* the seed, for a day: (N4) then also holds after the recipient has deleted the notice */
};

/* Delivers or queues the notice, durably.  Blocks; never call it on a worker or in one of the node's jobs. */
enum fail sender_send_notice(struct sender *s, const struct notice *n, struct failure *why);
/* Copies the notice and sends it in the background; a failure is logged.  Any thread; does not block. */
void sender_post_notice(struct sender *s, const struct notice *n);

/* As sender_send_notice.  Internal to queue/outbound/. */
enum fail notice_send(const struct sender_node *node, const struct notice *n, struct failure *why);

#endif
