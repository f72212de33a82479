/* queue/route_health.h - tracks the health of routes as seen by this node, and chooses the routes for a message.
 *
 * Three consecutive failures pause a route for 30 s; each failure after a pause doubles the pause, up to 15 minutes.
 * Only failures of the route count, such as a failed connection, not refused messages.  ROUTE_DIRECT is tracked per
 * domain.
 *
 * Pure and not thread-safe.  The caller passes the time, in ms of a monotonic clock. */
#ifndef QUEUE_ROUTE_HEALTH_H
#define QUEUE_ROUTE_HEALTH_H

#include "lib/base/fail.h"
#include "lib/base/rng.h"
#include "queue/route.h"

#define HEALTH_MESSAGES          20u   /* recent messages by which a route's speed is measured */
#define ROUTE_HEALTH_ENTRIES_MAX 4096u /* tracked routes; ours: the least recently used is evicted */
#define ROUTE_PAUSE_AFTER        3u    /* consecutive failures */
#define ROUTE_PAUSE_FIRST_MS     30000 /* ours */
#define ROUTE_PAUSE_MAX_MS       (15 * 60 * INT64_C(1000)) /* ours */
#define MEASURE_ONE_IN           20u                       /* one message in this many probes a slower route */

struct route_health;
struct route_health *route_health_create(void);
void route_health_destroy(struct route_health **h);

/* Records a delivery to the domain by the route.  `took_ms`: from the first connection to the 250 reply. */
void route_note_sent(struct route_health *h, struct view route, struct view domain, int64_t took_ms);
/* Records a failure of the route. */
void route_note_failed(struct route_health *h, struct view route, struct view domain, int64_t now_ms);

/* Keeps why a relay could not be used, for the health checks: FAIL_REFUSED if it refused our login, FAIL_LATER for any
 * other reason, FAIL_NONE once it works. */
void route_note_outcome(struct route_health *h, struct view relay, enum fail class, const char *reason);
/* Returns what route_note_outcome was told last; FAIL_NONE if nothing. */
enum fail route_last_outcome(const struct route_health *h, struct view relay, struct failure *why);

struct route_state {
	unsigned failures;       /* consecutive */
	int64_t paused_until_ms; /* 0: not paused since the last success */
	unsigned known, sent;    /* of the last HEALTH_MESSAGES                     */
	int64_t mean_ms;         /* of those that were sent                         */
};
/* Returns the route's statistics; all zeros if there are none. */
struct route_state route_state_of(const struct route_health *h, struct view route, struct view domain);

/* Writes the routes to try for the domain, in order, and returns their number, which is at least 1.  Paused routes are
 * omitted, unless all are paused. */
unsigned route_choose(const struct via *v, struct view domain, const struct route_health *h, int64_t now_ms,
		      struct rng *rng, struct view out[VIA_ROUTES_MAX]);

#endif
