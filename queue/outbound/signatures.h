/* queue/outbound/signatures.h - DKIM signing of outbound mail (lib/mailauth/dkim.h).  Internal to queue/outbound/. */
#ifndef QUEUE_OUTBOUND_SIGNATURES_H
#define QUEUE_OUTBOUND_SIGNATURES_H

#include "queue/outbound/routing_cache.h"
#include "queue/provider.h"

#define SIGNATURES_MAX 16384u /* bytes; ours: two overlapping keys of each of the two types */

/* The signatures of one message. */
struct signatures {
	const struct attempt_env *env;
	struct routing_snapshot *routing;
	const struct provider *provider; /* limits the number of signatures and the signed header fields */
	struct view id;                  /* the message's id in the trace */
	struct view message;
	struct buf fields; /* the header fields to prepend */
	unsigned n;        /* their number */
};

/* Adds a signature for each active key of the domain; RSA first, which every receiver can verify.  Signing errors are
 * logged.  Run it as a job, if any key is active. */
void signatures_add(struct signatures *s, struct view domain);
/* Adds an ARC set that attests `auth_results`, which may be empty.  The key is the domain's active RSA key, else that
 * of a domain that contains this node's name.  FAIL_NOTFOUND: there is none.  Otherwise fails as arc_seal. */
enum fail signatures_add_arc_set(struct signatures *s, struct view domain, struct view auth_results,
				 struct failure *why);

/* True if signatures_activate may have something to do for some domain. */
bool signatures_have_pending_key(const struct attempt_env *w, const struct routing_snapshot *routing);
/* Activates the domain's pending keys whose DNS records are published.  True if there were any, which makes `routing`
 * outdated.  Waits (lib/base/fiber.h). */
bool signatures_activate(const struct attempt_env *w, struct routing_snapshot *routing, struct view domain);

#endif
