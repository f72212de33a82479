/* queue/outbound/smtp/connection.h - a connection to an SMTP server, which carries one message after another.  Every
 * call waits (lib/base/fiber.h), except connection_close. */
#ifndef QUEUE_OUTBOUND_SMTP_CONNECTION_H
#define QUEUE_OUTBOUND_SMTP_CONNECTION_H

#include "lib/base/clock.h"
#include "lib/net/dial.h"
#include "lib/net/tls.h"
#include "queue/outbound/smtp/smtp_client.h"
#include "queue/outbound/smtp/through_peer.h"
#include "replicate/cluster/trace.h"

/* The server to connect to, and what is required of it. */
struct connection_plan {
	struct host_port to;
	const struct through_server *through; /* makes the connection; NULL: this node does */
	struct tls_demand tls;
	bool needs_tls;             /* else TLS is opportunistic and unauthenticated */
	bool tls_at_once;           /* implicit TLS, without STARTTLS */
	bool in_the_clear;          /* skip STARTTLS, because it has failed */
	bool is_here;               /* a relay with `--tls off`: the password may be sent without TLS */
	struct view user, password; /* of a relay; empty: none */
};

/* What became of STARTTLS in a session. */
struct connection_tls {
	bool is_offered, is_established;
	enum tls_fault fault; /* with TLS_AUDIT, also if it is established */
	const char *error;    /* "": none */
	struct view source;   /* our address: 4 or 16 bytes, or empty */
};

/* The environment of a connection. */
struct connection_env {
	const char *hostname;
	struct clock *clock;
	struct tls_context *tls; /* tls_dial_context */
	struct dial_policy dial; /* its cancel_fd also ends open connections */
	struct through_peer *through_peer;
	struct source_bytes *peer_source; /* receives the source address of each session through a peer; or NULL */
	struct stories *stories;          /* receives trace events */
	struct view id;                   /* the message's id in the trace */
	int64_t deadline_ms; /* steady: ends the session, if it comes before SMTP's own timeouts; 0: none */
	/* Called before the final dot, after which the server may have the message.  Returns whether to send the
	 * dot. */
	bool (*may_end)(void *ctx);
	void *ctx;
	/* Called once for each connection that got as far as STARTTLS, unless that is skipped.  May be NULL. */
	void (*negotiated)(void *ctx, const struct connection_tls *result);
	void *negotiated_ctx;
};

struct call;
/* Connects.  Returns NULL and sets `why` on failure. */
struct call *connection_open(const struct connection_env *w, const struct connection_plan *plan, struct failure *why);
/* Sends the message and sets its recipients' results, which also report connection errors.  Returns true if the
 * connection can be reused. */
bool connection_send(struct call *c, const struct connection_env *w, const struct connection_plan *plan,
		     struct smtp_client_mail *mail);
void connection_close(struct call **c);

/* Connects, negotiates TLS and logs in according to the plan, but sends no message.  On failure, *stage is the stage
 * reached. */
enum fail connection_test(const struct connection_env *w, const struct connection_plan *plan,
			  enum smtp_client_stage *stage, struct failure *why);

#endif
