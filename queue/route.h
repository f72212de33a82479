/* queue/route.h - outbound routes, stored in two tables of the system account (mailbox/system_account.h;
 * docs/internals/format.md, "The cluster's home").
 *
 * A route is a relay host.  ROUTE_DIRECT needs no record: it delivers to the domain's MX hosts (queue/mx.h).
 * ROUTE_LOCAL stands for local delivery.  Separate records assign routes to domains; without any, all mail goes
 * direct.  A record is always written whole, so after a partition one side wins with all its lines, and no relay gets
 * another relay's password.
 *
 * Nothing here blocks or reads a clock. */
#ifndef QUEUE_ROUTE_H
#define QUEUE_ROUTE_H

#include "lib/base/buf.h"
#include "mailbox/record.h"

#define ROUTES_TABLE     VIEW(".routes")
#define VIA_TABLE        VIEW(".via")
#define ROUTE_DIRECT     VIEW("direct")
#define ROUTE_LOCAL      VIEW("(inside)")
#define VIA_OTHERS       VIEW("*") /* the default record, for domains without their own */
#define ROUTE_NAME_MAX   32u       /* bytes; ours */
#define VIA_ROUTES_MAX   16u       /* per domain; ours */
#define ROUTE_RECIPIENTS 50u       /* per transaction by default, as in Postfix */
#define ROUTE_WEIGHT_MAX 1000u     /* ours                          */

enum route_tls {
	ROUTE_STARTTLS, /* STARTTLS is required */
	ROUTE_TLS,      /* implicit TLS */
	ROUTE_OFF,      /* not required: the administrator trusts the network */
};

struct route {
	struct view name;
	struct view host; /* a name or an address, without brackets */
	uint16_t port;
	enum route_tls tls;
	struct view user, password; /* empty: no authentication */
	struct view preset;         /* the provider: "ses", …; or empty */
	unsigned recipients;        /* maximum per transaction; route_put takes 0 for ROUTE_RECIPIENTS */
};

/* True if `name`, as a queue entry has it, is the name of a relay. */
bool route_is_relay(struct view name);

/* True if `name` is 1 to ROUTE_NAME_MAX lowercase letters, digits, '-' and '_', and starts with a letter. */
bool route_name_is_valid(struct view name);
const char *route_tls_name(enum route_tls tls); /* "starttls", "tls", "off" */
bool route_tls_of(struct view name, enum route_tls *out);

/* Parses the record; `out` borrows from it.  Returns false if it is not a valid route. */
bool route_read(const struct record *r, struct route *out);
/* Appends the edits (mailbox/table.h) that create or overwrite the route's record. */
void route_put(const struct route *route, struct buf *edits);

/* Which routes a domain uses. -------------------------------------------------------------------------------------- */

enum via_choice {
	VIA_ORDER,   /* the first that works                              */
	VIA_WEIGHT,  /* messages are distributed by weight */
	VIA_FASTEST, /* the fastest for recent messages */
};
#define VIA_CHOICES (VIA_FASTEST + 1u)

struct via {
	struct view domain; /* in its DNS form, or VIA_OTHERS */
	enum via_choice choice;
	struct via_route {
		struct view name;
		unsigned weight; /* 1 … ROUTE_WEIGHT_MAX */
	} routes[VIA_ROUTES_MAX];
	unsigned n; /* at least one */
};

const char *via_choice_name(enum via_choice c); /* "order", … */
bool via_choice_of(struct view name, enum via_choice *out);

/* Parses "direct,ses" or "direct=3,ses"; `out` borrows from `text`.  *weighted: a weight was given.  FAIL_REFUSED:
 * `why` describes the error. */
enum fail via_read_routes(struct view text, struct via *out, bool *weighted, struct failure *why);
/* Appends the routes in that syntax, with weights for VIA_WEIGHT. */
void via_put_routes(const struct via *v, struct buf *out);

/* As route_read and route_put. */
bool via_read(const struct record *r, struct via *out);
void via_put(const struct via *v, struct buf *edits);
/* Returns the default for a domain without a record. */
struct via via_direct(void);
bool via_uses(const struct via *v, struct view route);

#endif
