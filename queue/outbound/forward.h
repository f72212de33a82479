/* queue/outbound/forward.h - forwards mail for a local alias to a remote address.  The message is queued in the system
 * account, and its sender is rewritten by SRS (lib/mailauth/srs.h).  A bounce to an SRS address is passed on to the
 * original sender.  A group's mail has the reverse path of its owner instead, so that no bounce reveals a member.
 *
 * Junk is not forwarded to other domains unless `forward_junk` is set, because it would harm our servers' reputation.
 * It enters the queue as failed, and is kept like any forward that cannot be bounced (forward_failed.h).  A webhook
 * does get Junk, marked as such. */
#ifndef QUEUE_OUTBOUND_FORWARD_H
#define QUEUE_OUTBOUND_FORWARD_H

#include "lib/base/jobs.h"
#include "objstore/objstore.h"
#include "queue/outbound/queue_trace.h"
#include "queue/outbound/sender.h"

/* A message that is hashed and cut once, for all of its forwards. */
struct forward_form {
	struct blob *blob;   /* NULL: each forward makes its own */
	struct parts *parts; /* or NULL */
};

/* A request to forward a message.  Must be the first member of a block from mem_alloc, or of an object that outlives
 * the request.  The caller keeps all views valid until `done`. */
struct forwarding {
	struct forwarding *prev, *next; /* private */
	struct task done;               /* run() is posted to `home`; the caller sets both */
	struct runq *home;
	struct view alias; /* the original, local recipient */
	struct view to;    /* the destination; empty: `alias` is an SRS address, which encodes it */
	struct view from;  /* the sender, without <> */
	struct view message;
	struct forward_form form; /* of `message`; lent */
	struct view bounces_to;   /* replaces a reverse path that is not null: see group_bounce_address; or empty */
	struct view list;         /* the list that `to` is a member of (queue/list.h); or empty */
	struct view refusal;      /* if not empty, the message is only queued to be bounced, with this answer */
	bool proven;              /* written by a local user or this node, so it is signed */
	bool forged, junk;        /* as in struct smtp_delivery */
	bool by_alias;            /* not sent by a Sieve script */
	bool postmaster_has_it;   /* as in struct queue_forward_origin */
	bool to_old_server;       /* the same */
	bool has_catch_all;       /* the same */
	bool only_copy;           /* `alias` is a user, who gets the message if forwarding fails (forward_failed.h) */
	struct view lasting_id;   /* as in struct smtp_delivery; or empty */
	struct view trace_id;     /* the same */
	struct view auth_results; /* the same */
	struct queue_origin origin;
	/* If set, `message` is spooled for a holder instead (spool.h), and the other members above do not apply. */
	const struct delivery_envelope *spool;
	enum fail result; /* FAIL_NONE: durably queued.  FAIL_REFUSED: a forged or expired SRS address */
	struct failure why;
	unsigned delay_s; /* before sending, so that of two nodes that queue it at once only one sends it */
};

/* Starts to queue the message.  Does not block. */
void sender_forward(struct sender *s, struct forwarding *f);

/* True if a local address has the form of an SRS address, which is reserved. */
bool forward_is_return(struct view address);

#endif
