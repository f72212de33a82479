/* filter/managesieve/sieved.h - a ManageSieve session (RFC 5804), through which mail clients manage a user's scripts:
 * bytes in, bytes out, ops to the host.
 *
 * It has no sockets, threads or clock of its own.  Nothing here blocks: the host loads whatever is not in memory
 * (`warm`), and the command runs again. */
#ifndef FILTER_MANAGESIEVE_SIEVED_H
#define FILTER_MANAGESIEVE_SIEVED_H

#include "lib/auth/sasl_exchange.h"
#include "lib/base/buf.h"
#include "lib/base/clock.h"
#include "lib/base/fail.h"
#include "lib/base/rng.h"
#include "lib/base/session.h"
#include "mailbox/mailbox.h"
#include "mailbox/op.h"

struct sieved_session;

/* The node's services for a session.  A completion may be called before the request returns. */
struct sieved_host {
	struct sasl_backend auth; /* completes with sieved_session_authenticated */

	/* After login: */
	struct home *(*home)(struct sieved_host *h);     /* latest durable state; valid until the next step */
	struct source *(*source)(struct sieved_host *h); /* returns FAIL_AGAIN instead of blocking */
	/* Loads source->missing in a job, then calls sieved_session_resume. */
	void (*warm)(struct sieved_host *h);
	/* Takes ownership of the op and makes it durable, then calls sieved_session_op_done. */
	void (*submit)(struct sieved_host *h, struct op *op);
};

struct sieved_peer {
	bool loopback;           /* plaintext passwords are allowed */
	bool tls_offered;        /* STARTTLS is available */
	struct view address, id; /* for the log    */
};

/* `host`, `clock` and `rng` must outlive the session; `peer` is copied. */
struct sieved_session *sieved_session_create(struct sieved_host *host, const struct sieved_peer *peer,
					     struct clock *clock, struct rng *rng);
/* Must not be called during SESSION_WAIT. */
void sieved_session_destroy(struct sieved_session **s);

void sieved_session_greet(struct sieved_session *s, struct buf *out);
enum session_want sieved_session_step(struct sieved_session *s, struct buf *in, struct buf *out);
/* Returns the input buffer size needed, in bytes: enough for a whole command. */
size_t sieved_session_input_max(const struct sieved_session *s);
/* Call after the TLS handshake: sends the capabilities again. */
void sieved_session_secured(struct sieved_session *s, struct buf *out);
/* Logs a new session in as `user`, without a reply: the client has authenticated at another node. */
void sieved_session_take_over(struct sieved_session *s, struct view user);

/* Completions of host requests; step the session afterwards. */
void sieved_session_authenticated(struct sieved_session *s, enum fail result, struct view user);
void sieved_session_resume(struct sieved_session *s);
void sieved_session_op_done(struct sieved_session *s, enum fail class, const struct failure *why);

uint32_t sieved_session_timeout_ms(const struct sieved_session *s);
void sieved_session_expire(struct sieved_session *s, struct buf *out);
/* Makes the session close at the next step that falls between commands. */
void sieved_session_drain(struct sieved_session *s);

#endif
