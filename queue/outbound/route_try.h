/* queue/outbound/route_try.h - delivers a message by trying routes and hosts in turn.  Internal to queue/outbound/.
 *
 * The next route, host or address is tried within the same attempt, for the recipients that the previous one has
 * certainly not accepted, and has not rejected individually.  Calls wait as in lib/base/fiber.h. */
#ifndef QUEUE_OUTBOUND_ROUTE_TRY_H
#define QUEUE_OUTBOUND_ROUTE_TRY_H

#include "mailbox/table.h"
#include "queue/outbound/attempt.h"
#include "queue/outbound/outgoing.h"
#include "queue/outbound/smtp/connection.h"
#include "queue/outbound/smtp/smtp_client.h"
#include "queue/route.h"

struct route_try {
	const struct attempt_env *env;
	struct arena *arena;
	struct view id, domain;             /* of the message, and of its recipients */
	bool is_proven, is_forged, is_junk; /* as in struct smtp_delivery */
	struct view trace_id, account;      /* the same */
	enum queue_report report;
	int64_t retried_s;         /* as `retried` in struct queue_entry */
	struct outgoing *outgoing; /* gives `mail` its message and its sender for each server */
	struct smtp_client_mail *mail;
	struct view route;          /* the route last used */
	struct view server;         /* the server last tried, HOST:PORT; or empty */
	struct view through;        /* the other server of the cluster that connected to it; or empty */
	struct view old_route;      /* replaces the domain's routes, for mail to an old server; or empty */
	bool is_blocked;            /* that server takes no mail from this node */
	bool has_dns_failed;        /* the MX hosts could not be looked up */
	bool to_catch_all;          /* as in struct smtp_delivery */
	bool is_fixed;              /* no other route may be used (Q2) */
	bool (*may_end)(void *ctx); /* as in queue/outbound/smtp/connection.h */
	/* (Q3) Records the results that recipients have, and leaves in `mail` only those that are open and still due.
	 * False: the attempt must end.  Waits. */
	bool (*checkpoint)(void *ctx);
	void *ctx;
	bool has_ended;                           /* a final dot was sent since the last checkpoint */
	bool is_over;                             /* may_end or checkpoint returned false */
	const struct table_records *routes, *via; /* from the system account */
	const struct record *sender_rule;         /* queue/sender_route.h; or NULL */
};

/* Returns how many recipients every route for the domain takes in one transaction. */
unsigned route_try_recipients_max(const struct route_try *w);
/* Tries the routes, and sets the results of all recipients that remain in `mail`.  Waits. */
void route_try_run(struct route_try *w);

/* True if the server accepted other recipients and wants this one in another transaction (RFC 5321 4.5.3.1.10). */
bool route_try_needs_next_transaction(const struct smtp_client_mail *m, const struct smtp_client_recipient *r);
/* Returns the stage as the queue records it. */
enum answer_stage route_try_stage(enum smtp_client_stage stage);

/* Returns the environment for this node's connections; `id` names the trace for their events. */
struct connection_env route_try_connection_env(const struct attempt_env *env, struct view id);
/* Returns the plan for connecting to a relay; it borrows from `route`. */
struct connection_plan route_try_plan(const struct route *route);
/* Records the outcome of using a relay, for sender_check_route: `failure` at `stage`, or success if `failure` is
 * NULL. */
void route_try_note_relay(const struct attempt_env *env, struct view relay, enum smtp_client_stage stage,
			  const char *failure);

/* For queue/outbound/direct.c. */

/* Sends the mail to one server; a second time without TLS, if TLS is optional and fails (RFC 7435 3).  Waits. */
void route_try_send_to(struct route_try *w, const struct connection_env *calls, struct connection_plan *plan);
/* Opens the recipients for which `goes_on` is true, for the next server.  False: there are none, or the attempt must
 * end.  Waits. */
bool route_try_reopen(struct route_try *w,
		      bool (*goes_on)(const struct route_try *w, const struct smtp_client_recipient *r));
/* True after a 5yz reply to MAIL FROM. */
bool route_try_is_sender_refused(const struct smtp_client_recipient *r);
void route_try_trace(const struct route_try *w, const char *what, struct view about);

#endif
