/* sending/way.h - brings a mail to a server: by which routes, and to which hosts.  For sending/ alone.
 *
 * The next route, host or address is tried within the same attempt, until one has been given the final dot, or has
 * refused the message itself. */
#ifndef SENDING_WAY_H
#define SENDING_WAY_H

#include "mailbox/table.h"
#include "queue/route.h"
#include "sending/attempt.h"
#include "sending/call.h"
#include "smtpd/client.h"

struct way {
	const struct attempt_world *world;
	struct arena *arena;
	struct view id, domain;             /* of the message, and of its recipients */
	bool is_proven, is_forged, is_junk; /* as in struct smtp_delivery */
	struct smtp_client_mail *mail;
	struct view route;          /* by which it went last … */
	bool is_fixed;              /* … and may only go (Q2) */
	bool (*may_end)(void *ctx); /* as in sending/call.h */
	void *ctx;
	bool has_ended;                           /* a server has got the final dot */
	const struct table_records *routes, *via; /* of the cluster's home */
};

/* How a relay is called; what the plan borrows is the route's. */
struct call_plan way_plan(const struct route *route);

/* All recipients of the mail get results.  Blocks. */
void way_go(struct way *w);

/* Notes for sender_check_route how a use of the relay ended: with `failure` at that stage, or well if it is NULL. */
void way_note_relay(const struct attempt_world *world, struct view relay, enum smtp_client_stage stage,
		    const char *failure);

#endif
