/* node/delivery/callout.h - verifies a recipient at its domain's old server (mailbox/users/gradual_migration.h), during
 * RCPT.
 *
 * Answers are cached, and sessions that name the same address share one callout.  So if the old server verifies its
 * recipients here in turn, or the route leads to this cluster, no second callout follows. */
#ifndef NODE_DELIVERY_CALLOUT_H
#define NODE_DELIVERY_CALLOUT_H

#include "node/worker.h"

#define CALLOUT_TIMEOUT_MS      30000   /* as in Exim */
#define CALLOUT_CONNECTIONS_MAX 16u     /* for each route; Postfix allows a client 50 */
#define CALLOUT_CACHE_MAX       4096u   /* addresses; ours, as are these: */
#define CALLOUT_ACCEPTED_MS     3600000 /* how long an answer is cached */
#define CALLOUT_REFUSED_MS      60000

struct callouts *callouts_create(void);
/* No callout may be in progress. */
void callouts_destroy(struct callouts **c);

struct callout_request {
	struct view recipient;
	struct view client; /* its IP address; borrowed until `done` */
	const char *helo;
	bool is_submission; /* accept if there is no answer: a local sender can get a bounce */
	/* Called on the worker's thread, after callout_start has returned, with the reply for smtp_session_verified. */
	void (*done)(void *ctx, const char *reply);
	void *ctx;
};

/* Starts to verify the recipient.  False: it needs no callout, and `done` is not called.  Does not block. */
bool callout_start(struct worker *w, const struct callout_request *request);

#endif
