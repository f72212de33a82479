/* queue/schedule.h - the retry schedule, the timing of DSNs, and the choice of the sending node.
 *
 * Nothing here blocks or reads a clock.  Times are seconds since 1970. */
#ifndef QUEUE_SCHEDULE_H
#define QUEUE_SCHEDULE_H

#include "lib/base/rng.h"
#include "queue/entry.h"

#define QUEUE_DELAY_DSN_S      (2 * 3600)  /* until the delay DSN */
#define QUEUE_LIFETIME_S       (5 * 86400) /* until the bounce; RFC 5321 4.5.4.1: at least 4 to 5 days */
#define QUEUE_DOT_S            (10 * 60)   /* timeout for the reply to the final dot (RFC 5321 4.5.3.2.6) */
#define QUEUE_IN_DOUBT_S       (30 * 60)   /* between an unanswered final dot and the next attempt */
#define QUEUE_TAKEOVER_S       (10 * 60)   /* the default of `takeover` */
#define QUEUE_TAKEOVER_DELAY_S 5           /* between taking over a message and sending it */
#define QUEUE_STALLED_LINK_S   20          /* by then, a link that owes an answer has given it or has ended */
#define QUEUE_START_S          (10 * 60)   /* how long a starting node waits for a peer to synchronize with */
#define QUEUE_PAUSE_MAX_S      (4 * 3600)  /* exceeds every retry interval */
#define QUEUE_TRIES_MIN        12u         /* attempts before a message may expire: half a day */
#define QUEUE_TRIES_ALL        64u         /* attempts that together take longer than QUEUE_LIFETIME_S */
#define QUEUE_NEVER            INT64_MAX

/* Returns the time of the next attempt, after `tries` attempts of which the last was `now`.  The intervals are 5, 10,
 * 20 and 40 minutes, 1 hour for a day, then 3 hours, each with 10% jitter.  A message that would expire earlier gets a
 * last attempt when it expires. */
int64_t queue_next_try(int64_t created, unsigned tries, int64_t now, struct rng *rng);

/* Returns the current time for this message: `now`, or `trusted` (clock_trust_for_deadline) while the message is
 * scheduled for later than `trusted`.  A message scheduled after a clock jump follows the new clock. */
int64_t queue_entry_now(const struct queue_entry *e, int64_t now, int64_t trusted);

/* Returns when the recipient next needs attention; QUEUE_NEVER if it is held or complete.  A retry further away than
 * any retry interval was scheduled by a clock that was ahead, and is due now; so is that of a delivery in doubt. */
int64_t queue_due(const struct queue_recipient *r, int64_t now);
/* True if the delivery is in doubt: a server has the message and its reply is no longer awaited, so a retry may
 * duplicate the message. */
bool queue_is_in_doubt(const struct queue_recipient *r, int64_t now);
/* Returns the earliest queue_due of the entry's recipients. */
int64_t queue_entry_due(const struct queue_entry *e, int64_t now);

/* True if the message has expired, after a deferred attempt.  A minimum number of attempts is required, so downtime or
 * a wrong clock alone expires nothing.  If `created` is in the future, only attempts count.  Do not call while no route
 * is usable: mail does not expire then. */
bool queue_has_expired(int64_t created, unsigned tries, int64_t now);

/* The node's view of the cluster, for deciding whether it sends a message. */
struct queue_cluster_view {
	struct view me; /* this node, 16 hexadecimal digits */
	bool sends;     /* this node is eligible to send */
	/* This node has a lower lane than all other eligible nodes that are connected. */
	bool is_first;
	bool has_sender;   /* another eligible node is connected */
	int64_t started_s; /* start time, by the clock of `created` */
	int64_t running_s; /* uptime, unaffected by clock changes */
	bool has_compared; /* synchronized since the start with a node that holds all users */
	bool is_alone;     /* no other node holds all users */
	bool is_cut_off;   /* its mail leaves only through other servers, and none of them is connected */
	/* Time since the message's owner was last heard from, on its link or at its public address; 0 while it is
	 * connected; at most the uptime. */
	int64_t owner_silent_s;
	bool owner_left;    /* the owner has left the cluster */
	int64_t takeover_s; /* `takeover`, or QUEUE_NEVER */
};

enum queue_turn {
	TURN_OTHERS, /* another node is responsible */
	TURN_OURS,   /* this node sends what is due */
	/* This node makes itself the owner (queue_put_owner), durably on all connected nodes, and checks again after
	 * queue_takeover_delay_s. */
	TURN_TAKE,
	/* The owner is gone, or no eligible node is reachable.  Meanwhile this node delivers to the local recipients
	 * (ROUTE_LOCAL) whose mailboxes it holds; mailboxes discard duplicates. */
	TURN_DELIVER,
};

/* True while this node, after its start, must wait for a peer that may know more about the message. */
bool queue_may_be_stale(const struct queue_entry *e, const struct queue_cluster_view *s);
/* Returns this node's responsibility for the message. */
enum queue_turn queue_turn(const struct queue_entry *e, const struct queue_cluster_view *s);
/* Returns the time between TURN_TAKE and the first attempt. */
int64_t queue_takeover_delay_s(const struct queue_entry *e, const struct queue_cluster_view *s);

#endif
