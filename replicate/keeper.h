/* replicate/keeper.h - one user's state on this node: what is durable, what is on its way, and who waits for what.
 *
 * A keeper belongs to one worker and is used on its thread alone.  Ops are applied in the order in which they came,
 * each to the state that the one before it made, before that one is durable.  Nothing here blocks: what is not in memory is
 * read in a job, an op on many messages is done in pieces, and the ops behind it wait.  What peers tell is applied in between,
 * and joined where both sides went on (docs/merge.md, docs/replication.md).
 *
 *  (K1) An answer FAIL_NONE is given when the op, and every op before it, is durable here and, where `copies` says so and a
 *       peer is linked, on a peer; the bytes of its messages included.  The wait ends KEEPER_COPY_MS after it was durable
 *       here, unless those bytes are flowing.  A peer that let one answer wait in vain is not waited for until it has more.
 *  (K2) What keeper_home shows is durable.
 *  (K3) When a change fails, all that were built on it fail with it, and the next op starts from the durable state; if
 *       somebody else has moved the ref, that is read first.  If there was no room for mail, ops that bring none are applied again.
 *  (K4) Messages that came in are answered for when they have their UIDs, or it is known that they will have none. */
#ifndef REPLICATE_KEEPER_H
#define REPLICATE_KEEPER_H

#include "lib/base/clock.h"
#include "lib/base/jobs.h"
#include "mailbox/op.h"
#include "merge/merge.h"
#include "replicate/fetched.h"
#include "replicate/link_activity.h"
#include "replicate/membership.h"
#include "replicate/replica.h"

#define KEEPER_FLIGHT_MAX   256u  /* changes of one user on their way to the disk */
#define KEEPER_INCOMING_MAX 32u   /* messages of peers that wait to be applied: two of each, as they send one at a time */
#define KEEPER_COPY_MS      1000  /* how long an acknowledgement waits for a peer's */
#define KEEPER_STALL_MS     6000  /* … or for the next sign that it is receiving bodies, … */
#define KEEPER_COPY_MAX_MS  50000 /* … and in all: mail clients time out from 60 s on, SMTP servers after 10 minutes */
#define KEEPER_OTHERS_MS    1000  /* peers that we told something hear so often who else has it … */
#define KEEPER_LEFT_MS      3000  /* … and so long another peer is left alone with telling the rest */
#define KEEPER_UID_MS       10000 /* how long one waits for a UID, over the writer's patience */
#define KEEPER_RETRY_MS     1000  /* after trouble with the disk or a peer */
#define KEEPER_CATCH_UP_MS  10000 /* how long a login waits for a server's state that is being fetched */
#define KEEPER_AHEAD_MS     20000 /* … and a client that is known to be ahead: longer than a silent link lasts */
#define KEEPER_TURN_MS      3     /* of work, then others of the thread get as much */
#define KEEPER_NEED_MAX     16u   /* objects asked of peers at a time, for one reader */
#define KEEPER_ASKED_MAX    1024u /* objects of which it is known that they were asked for; a power of two */
#define KEEPER_ASKED_MS     60000 /* before one that nobody had is asked for again */
#define KEEPER_TROUBLE_MS   60000 /* before a user whose state cannot be read is looked at again */

struct keeper;
struct orphans;
struct threader_host;

/* Objects that are lacking here, or damaged, and are asked of peers. */
struct keeper_need {
	struct oid ids[KEEPER_NEED_MAX];
	bool came[KEEPER_NEED_MAX]; /* of each, once done */
	unsigned n;
	bool are_promised; /* as in struct need */
	void (*done)(struct keeper_need *n); /* on the worker's thread */
};

enum member_stage { MEMBER_JOINED, MEMBER_JOINING };

/* What keepers of a worker share.  Changed on the worker's thread alone. */
struct keeper_env {
	struct objstore *store;
	struct jobs *jobs;
	struct runq *home; /* of the worker */
	struct clock *clock;
	struct rng *rng;
	struct view node; /* the committer's name */
	/* keeper_home has moved, or is there for the first time. */
	void (*news)(struct keeper_env *env, struct keeper *k);
	/* False: no such user, whose first state then has the oldest of origins. */
	bool (*user)(struct keeper_env *env, struct view name, struct home_beginning *out);

	uint32_t lane;          /* ours */
	bool keeps_deleted;     /* what is deleted can be had back, while there is room on the disk */
	int64_t keep_deleted_s; /* for how long; limited peers cannot shorten that */
	bool limited;           /* this node holds only some users */
	struct lane_set *used; /* lanes that were ours alone before: a reference */
	bool is_lane_contested; /* another node has made changes in `lane` too (membership.h, B6) */
	bool alone;            /* the cluster has no other member */
	struct standing standing; /* whether this node may make changes of its own (membership.h) */
	bool is_draining;      /* the node is shutting down: keeper_catch_up fails */
	bool is_stopped;       /* the worker's loop is ending: idle keepers begin nothing, whatever is due */
	bool young;            /* the node has just begun: users whose peers know more wait until that is here */
	struct lane_set *reachable; /* lanes of nodes that can be asked for UIDs: a reference */
	bool others;           /* other lanes than ours were ever worked with, as far as is known here */
	uint64_t links;        /* bit: slot of a peer that is there */
	uint64_t thin_links;   /* of these, the thin nodes … */
	uint64_t referring_links; /* … and those that take references (step_bodies.h) */
	const struct link_activity *activity; /* by slot; may be NULL */
	struct clock_trust *clock_trust;   /* NULL: the clock is trusted */
	const struct directory *directory; /* lent; NULL: there is no cluster */
	struct node_id me;
	bool is_joining;       /* this node has not linked with a full member yet */
	bool has_placement;    /* placement_is_used */
	int64_t young_since_ms; /* steady: when the node's changes were last no longer held */
	unsigned copies;       /* nodes, this one included */
	int64_t writer_patience_ms;
	bool shares_clients;   /* all servers have one name, so clients move between them */
	_Atomic int64_t renumbering_failed_until_ms; /* steady: it is reported until then; any thread reads it */
	struct exchange_worker *exchange; /* of the calls that follow, where they are exchange.c's */
	/* Whether the peer in that slot holds the user; and whether it holds all users, so that it is believed of other nodes too. */
	bool (*holds)(struct keeper_env *env, unsigned slot, struct view user);
	bool (*trusts)(struct keeper_env *env, unsigned slot);
	/* True if changes of that lane may still come from a member, or from a full one, other than this peer. */
	bool (*awaits_lane)(struct keeper_env *env, unsigned slot, uint32_t lane, bool from_full);
	/* True if another full member is not linked: one that is still joining, or one that is not. */
	bool (*misses_member)(struct keeper_env *env, enum member_stage stage);
	/* Messages of a limited peer were dropped, since no node has their bodies.  Returns a delivery that tells the
	 * user, or NULL.  May be NULL. */
	struct op *(*bodies_lost)(struct keeper_env *env, struct keeper *k, const struct orphans *lost);
	/* Slots (bits) of peers that the one in that slot tells what it tells us.  NULL: none ever. */
	uint64_t (*neighbours)(struct keeper_env *env, unsigned slot);
	/* Takes the message over. */
	void (*send)(struct keeper_env *env, struct keeper *k, unsigned slot, struct replica_message *m);
	/* Fetch the state f->commit from the peer, as far as it differs from f->held; keeper_fetched brings `f` back. */
	void (*fetch)(struct keeper_env *env, struct keeper *k, unsigned slot, struct fetched *f);
	/* A fetched state is ours now, and durable: its messages are to come, and keeper_filled follows.  Or it will not be ours. */
	void (*fill)(struct keeper_env *env, struct keeper *k, unsigned slot, const struct oid *commit, bool ours);
	/* A client now waits for what is being fetched from that peer in the background. */
	void (*hurry)(struct keeper_env *env, struct keeper *k, unsigned slot);
	/* The keeper was just created: passes it the messages that were deferred while it was not loaded.  May be NULL. */
	void (*created)(struct keeper_env *env, struct keeper *k);
	/* Ends what keeper_begin_background began. */
	void (*background_ended)(struct keeper_env *env);
	/* Runs the task after others of the thread had their turn, and if there are any, after so long.  NULL: at the end of the run
	 * queue. */
	void (*rest)(struct keeper_env *env, struct task *t, int64_t ms);
	/* The keeper has a deadline: call keeper_tick now and then, until it says that it has none. */
	void (*wants_tick)(struct keeper_env *env, struct keeper *k);
	/* A peer knows changes of our lane that we do not: this folder is an old copy. */
	void (*lane_lost)(struct keeper_env *env, struct keeper *k);
	/* A change of our own is durable; may be NULL. */
	void (*changed)(struct keeper_env *env, const struct op *op);
	/* An account that is not placed on this node has changed here; and it has been erased here.  The second may be NULL. */
	void (*stray)(struct keeper_env *env, struct keeper *k);
	void (*released)(struct keeper_env *env, struct keeper *k);
	/* The pieces of messages take so many bytes of memory more, or less; may be NULL. */
	void (*count_pieces)(struct keeper_env *env, int64_t bytes);
	/* Returns the key for the labels of sealed mail (mailbox/seal/sender_label.h).  False, or NULL: it gets none. */
	bool (*label_key)(struct keeper_env *env, struct age_key *out);
	/* A join was made of what the peer brought. */
	void (*joined)(struct keeper_env *env, struct keeper *k, unsigned slot, const struct join_report *report);
	/* Asks peers, one after the other; `n` is the callee's until done.  NULL: there are none. */
	void (*need)(struct keeper_env *env, struct keeper_need *n);
	const struct threader_host *threading; /* NULL: all messages keep their computed thread ids */
	unsigned n_fetching;    /* keepers for which a fetch is under way */
	struct keeper *ticking; /* those that have a deadline */
	struct keeper_refused *refused; /* by user; see keeper_forget_refused */
	struct keeper_asked {
		struct oid id;
		bool open;     /* it is being asked for */
		int64_t until; /* steady: and is not asked for again before that */
	} asked[KEEPER_ASKED_MAX]; /* by a part of the id: a newer one takes the place of an older */
};

/* Whoever waits for an answer; embed it. */
struct keeper_wait {
	/* `result` is NULL unless `class` is FAIL_NONE; both are lent. */
	void (*done)(struct keeper_wait *w, enum fail class, const struct op_result *result, const struct failure *why);
};

/* Begins to read the user's state; for a user who has none, makes the first. */
struct keeper *keeper_create(struct keeper_env *env, struct view user);
/* Only when keeper_is_idle.  Where links stay, keeper_tell_rest comes before it: nobody else tells peers what they lack yet. */
void keeper_destroy(struct keeper **k);
void keeper_tell_rest(struct keeper *k);
/* Frees env->refused.  No keeper may apply an op afterwards. */
void keeper_forget_refused(struct keeper_env *env);
bool keeper_is_idle(const struct keeper *k);
/* Lets go of all states before the newest, which are kept for peers, so that what only they name can be erased.  Nothing
 * happens unless keeper_is_idle. */
void keeper_forget_past(struct keeper *k);

struct view keeper_user(const struct keeper *k);
/* The newest durable state, lent until the loop turns; NULL before it has been read. */
struct home *keeper_home(struct keeper *k);
/* The same for clients: it lags while a merge renumbers messages.  env->news is called when it moves. */
struct home *keeper_shown(struct keeper *k);
/* If the state cannot be read, or is only on other nodes (FAIL_LATER): why; else NULL. */
const struct failure *keeper_trouble(const struct keeper *k);

/* Takes the op over, fills in time, seed, author, node and lane; `w` (may be NULL) is answered once, later than this
 * returns. */
void keeper_submit(struct keeper *k, struct op *op, struct keeper_wait *w);
/* env->standing or reachable have changed. */
void keeper_go_on(struct keeper *k);
/* env->lane, standing, alone or what peers hold have changed. */
void keeper_directory_moved(struct keeper *k);

/* For sources that belong to the worker: as objstore_read_nowait, and FAIL_AGAIN also for what is lacking here, or damaged, if
 * a peer may have it.  FAIL_LATER: it is lacking because the user's messages have not all come from another node. */
FAIL_CHECK enum fail keeper_read(struct keeper_env *env, struct source *s, const struct oid *id, enum object_type *type,
				 struct buf *out, struct failure *why);
/* Reads `source->missing` in a job, and asks peers for what cannot be read; then calls `done` on the worker's thread.  Empties
 * the list. */
void keeper_warm(struct keeper_env *env, struct source *source, void (*done)(void *ctx), void *ctx);

/* Peers. ----------------------------------------------------------------------------------------------------------- */

void keeper_link_up(struct keeper *k, unsigned slot);
void keeper_link_down(struct keeper *k, unsigned slot);
/* The peer's HEAD, STEPS or ACK; taken over. */
void keeper_message(struct keeper *k, unsigned slot, struct replica_message *m);
/* What env->fetch brought, taken over; `whole` false: it could not be had. */
void keeper_fetched(struct keeper *k, unsigned slot, struct fetched *f, bool whole);
/* All messages (blobs) of a state that was fetched are here; zeros: of all states that were. */
void keeper_filled(struct keeper *k, unsigned slot, const struct oid *commit);
/* False: no deadline is left. */
bool keeper_tick(struct keeper *k);
/* The same for all keepers that have one. */
bool keeper_tick_all(struct keeper_env *env);
/* Marks a keeper that was loaded only to catch up with peers: its fetches yield to others.  env->background_ended is called
 * once it has caught up or given up, or when a client needs the account. */
void keeper_begin_background(struct keeper *k);
/* Answers `w`, without a result and later than this returns, once keeper_shown has what a client may have seen on the linked
 * servers.  `is_ahead`: the client has named a state that is unknown here.  FAIL_LATER: the node would show less than the
 * client knows.  False: there are no other nodes, and `w` is not answered.
 * FAIL_FULL, unless `is_ahead`: as FAIL_LATER, but the disk is the cause and may stay so; let a peer serve the client. */
bool keeper_catch_up(struct keeper *k, bool is_ahead, struct keeper_wait *w);
/* The same for a client that has named no state.  FAIL_NOTFOUND, if `may_be_passed`: this is a laptop at which the account
 * is slow to arrive; let a server serve the client for as long as keeper_is_arriving. */
bool keeper_catch_up_for_login(struct keeper *k, bool may_be_passed, struct keeper_wait *w);
/* The same for a reader to whom it matters only that the account has arrived.  Also false if it has. */
bool keeper_await_account(struct keeper *k, bool may_be_passed, struct keeper_wait *w);
bool keeper_is_arriving(const struct keeper *k);
const struct replica *keeper_replica(const struct keeper *k);
/* Whether the peer has said that all that was answered for here is durable there; false also while the state is being read. */
bool keeper_is_at(const struct keeper *k, unsigned slot);
/* True if mail was acknowledged without that linked peer some seconds ago, and the peer has confirmed nothing since. */
bool keeper_peer_is_late(const struct keeper *k, unsigned slot);
/* Tells the peer our head, so that it says; `want`: it shall tell its own. */
void keeper_tell(struct keeper *k, unsigned slot, bool want);
/* (M2) of mover.h: begins to delete the account's ref, and calls done() afterwards.  keeper_home is NULL from now on, so nobody
 * else may be using the actor.  False: `commit` is not its last state, it has work, or the account is placed here again;
 * or that state is a merge, on which it first makes a change (M3). */
bool keeper_erase(struct keeper *k, const struct oid *commit, void (*done)(void *ctx), void *ctx);

/* Thin nodes. ------------------------------------------------------------------------------------------------------ */

/* Returns the position of keeper_home among this actor's states; 0: it is not loaded. */
uint64_t keeper_position(const struct keeper *k);
/* (H1) Returns the slots of the linked servers that have confirmed that they have the bodies of the state at `position`
 * on disk; none unless the directory says that this node is thin, so that servers retain deleted mail for it.  Nothing
 * of this is stored: a server may be lost or restored while no link exists. */
uint64_t keeper_confirmers(const struct keeper *k, uint64_t position);
/* Asks the linked servers for that confirmation.  False: none is linked, or this node is not known to be thin. */
bool keeper_ask_confirmation(struct keeper *k);

#endif
