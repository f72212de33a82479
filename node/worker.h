/* node/worker.h - one event loop, its connections, and the users whose home it is.
 *
 * A user's state lives on one worker, chosen by a hash of the name; an IMAP connection moves there after login, and
 * mail that came in elsewhere travels there as a message.  Everything here is used on the worker's thread, but what
 * says otherwise. */
#ifndef NODE_WORKER_H
#define NODE_WORKER_H

#include <ev.h>

#include "imapd/claims.h"
#include "imapd/sort_cache.h"
#include "imapd/imapd.h"
#include "replicate/exchange.h"
#include "node/node_state.h"
#include "lib/net/accept.h"
#include "replicate/peers.h"
#include "smtpd/smtpd.h"

#define LINKS_WORKER          0            /* on whose loop the links to other nodes are */
#define KEEPERS_IDLE_MAX      512u         /* users without connections whose state stays in memory, … */
#define KEEPERS_IDLE_S        300.0        /* … for so long, … */
#define KEEPERS_IDLE_HELD_MAX (256u << 20) /* … and octets of their latest changes, kept for peers; ours */
#define CLAIMS_MAX            4096u        /* users of whom it is known what is recent; ours */

struct conn;
struct worker_user; /* a keeper and who uses it */

struct worker {
	struct node *node;
	unsigned index;
	pthread_t thread;
	struct ev_loop *loop;
	ev_async wake;
	struct runq q;
	struct keeper_env env;
	struct exchange_worker exchange;      /* with the links */
	ev_timer tick;                        /* while keepers have deadlines */
	ev_timer growing_up;                  /* until env.young ends */
	struct source source;                 /* of the sessions */
	struct worker_kept {
		struct oid id;
		struct buf octets;
		ev_timer forget;
	} kept;                               /* a large message that a client reads in parts */
	struct worker_user *users;            /* uthash by name */
	struct worker_claims *claims;         /* uthash by name, the oldest first */
	struct orders *orders;
	struct worker_user *news;             /* those whose durable state has moved in this turn of the loop */
	struct worker_user *idle;             /* not in use, longest first */
	ev_timer aging;                       /* of the idle ones */
	ev_timer tidying;                     /* after long work */
	unsigned put_off;                     /* so often */
	unsigned n_idle;
	size_t idle_held;                     /* octets */
	size_t trail_growth;                  /* bytes added to trails since they were last bounded */
	struct conn *conns;                   /* all of this worker */
	struct proxy_wait *proxy_waits;       /* connections before their PROXY header (main/conn_proxy.h) */
	struct page_login *page_logins;       /* under way (pages.h) */
	const void *turn;                     /* had the loop last: worker_takes_turn */
	struct worker_listener {
		struct acceptor acceptor;
		struct worker *worker;
		unsigned index;               /* in node->listeners */
	} *listeners;
	unsigned n_listeners;
	ev_prepare before_waiting;
	ev_timer drain_timer;
	struct task drain;
	double drain_end;
	bool draining;
	bool cutting;                         /* connections are not stepped any more */
};

/* Notes that `who` (an address that stands for a connection or a keeper) has the loop now.  Returns whether another had it since
 * `who` last did: then long work is followed by as long a rest. */
static inline bool worker_takes_turn(struct worker *w, const void *who)
{
	bool others = w->turn != who;

	w->turn = who;
	return others;
}

/* Long work is under way: what memory it took goes back to the machine once it is over. */
static inline void worker_works_long(struct worker *w)
{
	ev_timer_again(w->loop, &w->tidying);
}

/* From worker_init on others may post to it; its loop runs from worker_start on.  `changed` hears of each new durable
 * state of a user. */
void worker_init(struct worker *w, struct node *node, unsigned index,
		 void (*changed)(struct keeper_env *env, struct keeper *k));
void worker_start(struct worker *w);
/* Waits for the thread. */
void worker_join(struct worker *w);
/* Frees, once nobody posts any more. */
void worker_finish(struct worker *w);
/* For keyring_listener.closed: has all workers drop what they have cached of sealed mail.  Any thread. */
void workers_forget_sealed(void *node, struct view user);

/* The worker whose user this is.  Any thread. */
struct worker *worker_of_user(struct node *node, struct view user);

/* A user's keeper, made if need be; give it back with worker_release. */
struct worker_user *worker_use(struct worker *w, struct view user);
void worker_release(struct worker *w, struct worker_user **u);
struct keeper *worker_user_keeper(struct worker_user *u);
/* Returns how many calls of worker_use have not been given back. */
unsigned worker_user_count(const struct worker_user *u);
/* NULL: it is not loaded. */
struct worker_user *worker_find(struct worker *w, struct view user);
/* All that are loaded, one after the other: NULL before the first and after the last. */
struct worker_user *worker_next_user(struct worker *w, struct worker_user *u);
/* What of the user's mail is recent: lent until the next call. */
struct claims *worker_user_claims(struct worker *w, const struct worker_user *u);
/* The list of connections that want the user's news. */
struct conn **worker_user_watchers(struct worker_user *u);
/* Notes that the user's watchers have something to hear, if there are any. */
void worker_note_news(struct worker *w, struct view user);
/* The next such user, in use: give it back with worker_release.  NULL: there is none. */
struct worker_user *worker_take_news(struct worker *w);
/* Now and then: users who have not been used for KEEPERS_IDLE_S leave memory. */
void worker_age(struct worker *w);
/* True: no change of any user is under way. */
bool worker_is_idle(struct worker *w);

#endif
