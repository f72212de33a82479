/* replicate/keeper_state.h - what keeper.h keeps opaque.  For replicate/keeper*.c alone. */
#ifndef REPLICATE_KEEPER_STATE_H
#define REPLICATE_KEEPER_STATE_H

#include "mailbox/old_uids.h"
#include "mailbox/users/released.h"
#include "mailbox/seal/seal.h"
#include "objstore/oid_set.h"
#include "replicate/keeper.h"

#define KEEPER_FIRST_CLOCK 1u /* of an account's first state, in the lane of the node that created the user */

/* Earlier states that a peer's steps begin at, or join.  What the steps lead to names their trees and messages, so they are
 * pinned (PIN_MERGE) until it is durable. */
struct step_bases {
	struct oid *at;
	unsigned n;
};
void step_bases_release(struct step_bases *b, struct objstore *store);

/* A change of the state, from its coming to its answer. */
struct flight {
	struct flight *next;
	struct keeper *keeper;
	struct op *op;           /* NULL: the first state, or what a peer brought */
	struct keeper_wait *wait;
	size_t piece_bytes;      /* of memory, as told to env->count_pieces */
	bool is_cut;             /* its large messages were given to a job (keeper_prepare_forms) */
	struct cutting *cutting; /* the job that has its messages now; NULL: none */
	bool is_threaded;        /* its messages were given to the threader (keeper_thread_messages) */
	struct applying *applying; /* the op, of which some pieces may be done, … */
	const struct home *from;   /* … to this state, … */
	struct change *making;     /* … into this change */
	struct change *change;   /* on its way to the disk; NULL: none was needed, or the op failed */
	struct home *after;      /* the state it makes */
	struct op_result result;
	bool has_result;
	enum fail class;
	struct failure why;
	bool known;              /* `class` holds */
	uint64_t position;       /* of `after` on the trail */
	uint32_t uid_from;       /* UIDs that are given later are at or past it */
	int64_t landed_ms;       /* steady: when it was durable */
	uint64_t copied, checked; /* bit: slot of a peer that has its bodies; that was asked whether it has */
	int64_t extended_ms;     /* steady: when its wait for copies last went on because bytes flowed; 0: never */
	int64_t deadline_ms;     /* steady: the end of that wait, however they flow; 0: it brings no mail */
	bool is_copied;          /* that wait is over */
	struct fetched *fetched; /* holds objects that are read before they are durable */
	unsigned slot;           /* of the peer that brought `theirs` */
	struct home *theirs;     /* its state; NULL: the change is our own */
	bool has_missed_purge;   /* our state or the peer's was from before the purge level of `after` */
	struct step_bases made_from;
	struct keeper_reader *reader; /* owned: whom it answers, unless a server's state fails (keeper_note_missed) */
	bool has_prelude;        /* keeper_thin_prelude has returned an op */
	struct sparing *sparing; /* of OP_FORGET, before it is applied: keeper_thin.c */
	struct mailbox *view;    /* op->view, once it has been read */
	struct renumberings followed; /* keeper_follow_uids */
};

struct flights {
	struct flight *first, **last;
};

/* What a peer told, and was not taken in yet. */
struct incoming {
	struct incoming *next;
	unsigned slot;
	struct replica_message *message; /* STEPS, … */
	struct taking *taking;           /* … of which some may be applied */
	struct fetched *fetched;
	unsigned attempts;     /* that have ended in a wait */
	struct oid_set warmed; /* objects that the later ones have waited for: keeper_warm_incoming */
};

/* Who asks us for UIDs, mailbox by mailbox: the role of the writer goes where it is used. */
#define WRITER_HABITS    8u
#define WRITER_HANDS_AT  4u /* requests of one lane in a row, none of our own between */
struct writer_habit {
	struct guid mailbox;
	uint32_t lane;
	unsigned requests;
};

/* A peer's state under way into ours. */
struct taking {
	struct keeper *keeper;
	unsigned slot;
	struct source *source;
	struct change *change; /* the objects of what is new */
	size_t n_objects;      /* of these, before it was merged or amended; `source` reads them */
	struct home *theirs;
	struct fetched *fetched;
	const struct replica_message *steps; /* NULL: it was fetched */
	struct step_bases made_from;
	struct home *base;    /* where they begin … */
	struct home **states; /* … and after each that is done */
	unsigned n_states;
	struct applying *applying; /* the next, of which some pieces are done */
	struct op_result result;
};

/* What is to be remembered of a peer, as long as there is a link. */
struct keeper_peer {
	unsigned slot;
	bool refused;        /* it told what was not believed, and still waits for an answer */
	struct oid lacked;   /* its head, which is still to be fetched; zeros: none */
	struct oid repeated; /* a head that is fetched again before that, with its bodies first; zeros: none */
	struct oid filling;  /* a state that is owed an ACK once its messages are here; zeros: none */
	struct home *theirs; /* the last state that it told (PIN_REPLICA): its next steps may begin there; NULL: none */
	struct postponed *postponed; /* its last state that keeper_check_limited did not accept; NULL: none */
};

struct keeper {
	struct keeper_env *env;
	char *user;
	char ref[REF_NAME_MAX + 1];
	struct source source;
	struct home *durable; /* NULL: being read */
	struct home *tip;     /* durable, and what is on its way */
	struct flights waiting; /* not applied yet */
	struct flights flying;  /* applied; oldest first */
	struct flights again;   /* to be applied anew, once all that flies is down (K3) */
	struct flights landed;  /* durable; wait for a peer's acknowledgement, or for UIDs */
	unsigned n_flying;
	struct task answers;  /* posted while `answers_posted` */
	bool answers_posted;
	struct task rested;
	int64_t turn_began;   /* steady: when it began to work */
	bool warming;         /* or resting: nothing is applied */
	bool falling;   /* one that flew has failed: nothing is applied until the others are down (K3) */
	bool stale;     /* the ref is not where we left it: the state is to be read again */
	bool failing;   /* what it did of itself could not be written, and that was said */
	bool answering; /* done() callbacks are under way */
	bool going;     /* keeper_go_on is under way */
	bool absent;    /* there is no state, and no user of whom one would follow: a peer's may come */
	bool is_elsewhere; /* there is no state, and this node may not create one */
	bool has_passed_role; /* of the writer, since the last keeper_directory_moved */
	struct released released; /* as of the last reading of the state */
	int64_t offers_end; /* steady: when muted peers are dropped; 0: there are none */
	struct { /* keeper_probe_holders */
		uint64_t asked, answered; /* bit: slot */
		int64_t ends;             /* steady */
		bool has_head;            /* a full node has named its state */
	} probe;
	bool troubled;
	struct failure trouble;
	int64_t trouble_ends; /* steady: it is looked at again then */

	struct replica_host replica_host;
	struct replica *replica;
	struct incoming *incoming, **incoming_last;
	unsigned n_incoming;
	struct fetched *fetched_flying;    /* of the flight that holds it */
	bool fetching;
	unsigned fetching_slot;
	int64_t fetching_since_ms;         /* steady */
	struct keeper_peer *peers;         /* by slot: use keeper_peer */
	unsigned n_peers;
	uint64_t overdue;                  /* bit: slot of a late peer for which mail has waited in vain, too */
	int64_t overdue_ms;                /* steady: when a bit of it was last set */
	bool told_alone;                   /* that mail has too few copies for lack of links was logged */
	bool has_unpurged;                 /* keeper_take_unpurged */
	bool has_missed_purge;             /* keeper_take_missed_purge */
	bool missed;                       /* what a peer told could not be had, and nothing has been taken in since */
	bool lacking;                      /* refs/partial/USER stood when it was looked last: states may lack messages … */
	uint64_t whole_from;               /* … and none does from that position of the trail on */
	struct lane_set *reachable;        /* as it was when mailboxes with pending messages were looked at */
	bool to_settle;                    /* tip has pending messages that were not looked at since it moved */
	struct home *settled;              /* the state in which all was looked at; NULL: none */
	int64_t waits_since;               /* steady: since when a writer that can be reached owes us UIDs; 0: not */
	int64_t extended_ms;               /* steady: the latest `extended_ms` of any flight */
	int64_t others_at;                 /* steady: peers hear then who else has what we told them; 0: not … */
	unsigned others_left;              /* … and so many times more */
	bool leaves;                       /* some peers are left to others */
	int64_t retry_at;                  /* steady: peers are told our head again then; 0: not */
	bool background;                   /* keeper_begin_background */
	struct {                           /* keeper_readers.c */
		struct keeper_reader *first;
		uint64_t asked, silent;    /* bit: slot of a peer that owes its head; that let a reader wait in vain */
		bool has_heard;            /* a server has named its head, or that it has none */
		bool has_uids;             /* the messages that were pending in the loaded state are awaited no longer */
		bool has_passed;           /* a reader was left to a server, and this laptop has been behind since */
		bool uses_other_servers;   /* the user has lately logged in at one (client_servers.h) */
	} readers;
	struct {                           /* keeper_renumbering.c */
		struct home *shown;        /* the state before the first merge, pinned; NULL: there is no hold */
		struct home *merged;       /* the state after the last one */
		bool has_begun;            /* the first is durable */
		bool is_stalled;           /* the disk fails: the hold goes on, but nothing waits for its end */
		int64_t ends;              /* steady: at the latest */
		struct flights parked;     /* ops that wait for its end */
	} hold;
	int64_t thin_duty_at;              /* steady: keeper_do_thin_duty is due; 0: it is not */
	struct threader *threader;         /* NULL: no reply has come yet */
	bool threader_is_stale;            /* its index may have purged mail, so the next reply builds another */
	struct {                           /* as of the last op that brought mail */
		struct oid table;          /* that this was read from; zeros: there is none */
		bool is_on;
		struct age_key public;
	} seal;
	struct {                           /* keeper_seal.c */
		uint64_t asked, lacking;   /* bit: slot of a holder that owes its head; that has nothing more than we */
		int64_t ends;              /* steady: mail waits until then; 0: it has not waited */
	} awaited_seal;
	bool ticking;
	struct keeper *tick_prev, *tick_next; /* in env->ticking */
	struct writer_habit habits[WRITER_HABITS];
};

/* Returns the time of the monotonic clock. */
static inline int64_t keeper_now_ms(const struct keeper *k)
{
	return k->env->clock->steady_ms(k->env->clock);
}

/* keeper.c */
void flights_init(struct flights *l);
void flights_append(struct flights *l, struct flight *p);
/* Moves all of `more` to the front of `l`. */
void flights_prepend_all(struct flights *l, struct flights *more);
void flight_launch(struct keeper *k, struct flight *p);
/* Sets change.freed_bytes of a flight that follows k->tip, if it can be found without waiting (keeper_freed.c). */
void keeper_estimate_freed(struct keeper *k, struct flight *p);
/* Takes the op over, and puts it ahead of all that wait. */
void keeper_put_first(struct keeper *k, struct op *op);
/* Returns what a change of this node to `h` carries. */
struct run_start keeper_run(struct keeper *k, const struct home *h);
/* The source that sees what flies as well. */
struct source *keeper_source(struct keeper *k, struct fetched_source *room);
void keeper_wants_tick(struct keeper *k);
/* Posts a task that lands what is known, and calls keeper_go_on. */
void keeper_go_on_later(struct keeper *k);

/* keeper_copies.c: true once enough nodes have a landed change, or no more can be had in time (K1). */
bool keeper_has_copies(struct keeper *k, struct flight *p, int64_t now);
/* The peer has that state with all its bodies; it has the bodies of the change to that state; its link has ended. */
void keeper_note_whole(struct keeper *k, unsigned slot, const struct oid *commit);
void keeper_note_checked(struct keeper *k, unsigned slot, const struct oid *commit);
void keeper_forget_copies(struct keeper *k, unsigned slot);

/* keeper_life.c: lets go of all states and peers; and begins with the peers that are linked. */
void keeper_drop_state(struct keeper *k);
void keeper_begin_replica(struct keeper *k);

/* keeper_refused.c: notes the state of a change whose write has failed. */
void keeper_note_refused(struct keeper *k, const struct home *after);
/* Returns NULL if the account has had no such change. */
const struct refused *keeper_refused(const struct keeper *k);

/* keeper_placement.c */
/* True if the account is not placed on this node.  Its changes still go to the holders, but theirs do not come here. */
bool keeper_is_stray(const struct keeper *k);
/* Sets k->released.  False: it waits for the disk, and keeper_go_on follows. */
bool keeper_read_released(struct keeper *k);
/* (M3) True if the state lacks changes that this node made before it erased the account. */
bool keeper_is_returning(const struct keeper *k);
bool keeper_may_create(const struct keeper *k);
/* Returns the slots of the full nodes that hold the account, as bits. */
uint64_t keeper_linked_holders(const struct keeper *k);
/* True if another full node holds it, linked or not. */
bool keeper_has_other_holder(const struct keeper *k);
/* Asks these peers for their heads, without announcing ours. */
void keeper_request_heads(struct keeper *k, uint64_t slots);
/* (B1) of membership.h, for one account: true while a node that has just started waits to hear from another holder. */
bool keeper_awaits_holder(const struct keeper *k);
/* During that wait, asks the linked holders for their heads; and notes a peer's head, which is zeros if it has none. */
void keeper_probe_holders(struct keeper *k);
void keeper_note_head(struct keeper *k, unsigned slot, const struct oid *commit);
/* True if no other node holds the account, and none offers a state of it although all are linked. */
bool keeper_has_only_copy(const struct keeper *k);
/* Finds the holder that is to give UIDs instead of a node without the account.  False: none is reachable. */
bool keeper_find_next_writer(const struct keeper *k, uint32_t *lane);
/* True if the account is not placed on the node with that lane. */
bool keeper_is_stray_lane(const struct keeper *k, uint32_t lane);
/* Returns how long to wait for UIDs from a reachable writer before taking its role. */
int64_t keeper_patience_ms(const struct keeper *k, uint32_t writer);
/* Makes a full node that does not hold the account a muted peer for a while, so that it can hand its changes over. */
void keeper_note_offer(struct keeper *k, unsigned slot);
void keeper_expire_offers(struct keeper *k, int64_t now);

/* keeper_warm.c */
void keeper_source_begin(struct keeper *k);
/* After FAIL_AGAIN: reads what k->source lacks or, if that is nothing, rests for as long as it worked.  keeper_go_on follows. */
void keeper_warm_source(struct keeper *k);
/* The same after an attempt to take in k->incoming, and so that some attempt completes even if memory is short. */
void keeper_warm_incoming(struct keeper *k);
bool keeper_is_late(const struct keeper *k);
/* As applying_run, of which a piece also ends when the keeper is late. */
FAIL_CHECK enum fail keeper_apply(struct keeper *k, struct applying *a, struct source *s, struct home **next,
				  struct failure *why);

/* keeper_seal.c: checks that the op's mail would not be stored readable for a sealed user.  FAIL_AGAIN: the op waits for
 * peers, and keeper_go_on follows.  FAIL_LATER is the op's failure, with p->why. */
FAIL_CHECK enum fail keeper_await_seal(struct keeper *k, struct flight *p);
/* The peer has named its head.  `is_known`: it has none, or one of our states; false also when its link has ended. */
void keeper_note_seal_head(struct keeper *k, unsigned slot, bool is_known);

/* keeper_cut.c: gives the messages of the next op the stored form that suits the account.  FAIL_AGAIN: a job is at work,
 * nothing is applied meanwhile, and keeper_go_on follows.  Any other failure is the op's, with p->why. */
FAIL_CHECK enum fail keeper_prepare_forms(struct keeper *k, struct flight *p);
/* May begin that job for an op whose turn has not come. */
void keeper_seal_ahead(struct keeper *k, struct flight *p);
/* The flight is about to be freed. */
void keeper_abandon_cutting(struct flight *p);

/* keeper_threads.c: has the thread ids of the next op's replies decided.  True: a job does so, nothing is applied
 * meanwhile, and keeper_go_on follows. */
bool keeper_thread_messages(struct keeper *k, struct flight *p);

/* keeper_peers.c: takes in what peers told.  False: it waits for the disk, or for what flies. */
bool keeper_take_in(struct keeper *k);
/* A peer is told our state: it will hear who else has it. */
void keeper_note_told(struct keeper *k);
/* Made when it is first asked for; lent until the next one is. */
struct keeper_peer *keeper_peer(struct keeper *k, unsigned slot);
/* True if a state of it is still to be fetched. */
bool keeper_peer_is_ahead(const struct keeper_peer *p);
void keeper_forget_peers(struct keeper *k);
/* Peers are told our head a little later, and asked for theirs. */
void keeper_ask_again_later(struct keeper *k);
void keeper_note_theirs(struct keeper *k, unsigned slot, struct home *theirs);
/* Whether messages of the user's are still to come. */
bool keeper_is_partial(const struct keeper *k);
void keeper_next_fetch(struct keeper *k);
/* What a peer told came to nothing.  It is asked for its head again later, unless there is none of ours to be told with that:
 * then that state itself is fetched again. */
void keeper_note_lacking(struct keeper *k, unsigned slot, const struct oid *commit);
/* Our state has moved, or our lane has, not because of the peer in `slot`: what others told may be believed now. */
void keeper_ask_refused(struct keeper *k, unsigned slot);
/* Where steps may begin.  While messages are being fetched, and ever after, states of before are none: they may name messages
 * that were removed since, and will not come.  Its pin may have expired. */
struct home *keeper_known_state(struct keeper *k, const struct oid *commit);

/* keeper_purges.c: notes a peer's state that was taken in.  True if its purge records differ from those of k->durable. */
bool keeper_note_unpurged(struct keeper *k, const struct home *theirs);

/* keeper_background.c */
/* True if a peer has announced a state that has not been applied here yet. */
bool keeper_is_behind(const struct keeper *k);
/* Ends background work, because a client waits for the account. */
void keeper_hurry(struct keeper *k);
/* Ends background work, if it is time. */
void keeper_check_background(struct keeper *k);

/* keeper_readers.c: answers the calls of keeper_catch_up that need wait no longer. */
void keeper_check_readers(struct keeper *k);
/* The peer has named its head. */
void keeper_forget_request(struct keeper *k, unsigned slot);
/* The link in that slot has begun or ended. */
void keeper_relink_readers(struct keeper *k, unsigned slot, bool is_up);
/* Notes that a peer's state could not be fetched or stored.  The clients that need it ask for it again. */
void keeper_note_missed(struct keeper *k, unsigned slot);
/* True if this node is limited or thin. */
bool keeper_is_laptop(const struct keeper *k);
/* True if this node's disk refuses mail that its clients may see on other servers. */
bool keeper_lags_for_disk(const struct keeper *k);

/* keeper_renumbering.c */
struct renumbering_plan {
	bool holds;
	struct old_uid_ops records;
};
/* Finds what `after` renumbers; `out` is zeroed.  False: as FAIL_AGAIN.  The caller finishes out->records in any case. */
bool keeper_plan_renumbering(struct taking *t, struct home *after, struct renumbering_plan *out);
/* Carries the plan out, just before `c`, the change to `after`, is launched. */
void keeper_begin_hold(struct keeper *k, struct renumbering_plan *plan, struct home *after, struct change *c);
void keeper_note_landing(struct keeper *k, const struct flight *p);
/* Ends the hold if it is time; and at once, without news, when nothing flies. */
void keeper_check_hold(struct keeper *k);
void keeper_end_hold(struct keeper *k);
/* True if the op must wait in k->hold.parked. */
bool keeper_parks(const struct keeper *k, const struct flight *p);
/* Before an op is applied: adds the new UIDs of its messages.  Fails as the source does, or with FAIL_LATER, in p->why. */
FAIL_CHECK enum fail keeper_follow_uids(struct keeper *k, struct flight *p);
/* Afterwards: gives the result the UIDs that the client knows. */
void keeper_report_old_uids(struct flight *p);

/* keeper_thin.c */
bool keeper_is_thin(const struct keeper_env *env);
/* True if an expunge, move or delete must leave deleted mail, whatever the configuration and the free space. */
bool keeper_must_keep_deleted(const struct keeper *k);
/* True if `keep_deleted` applies to new deletions.  They are final on every node otherwise, so it ceases to apply only
 * where the account's only server is short of space, and has much mail.
 * node/jobs/short_disk.h frees space in the other cases. */
bool keeper_retains_deleted(const struct keeper *k);
/* Returns an op that must precede the flight's, or NULL.  An expunge keeps drafts only if the account has a receipt. */
struct op *keeper_thin_prelude(struct keeper *k, struct flight *p);
/* Before an op is applied: lowers the cutoff of OP_FORGET to spare what thin nodes may still need.  True: it waits for
 * the disk, or lets others in; keeper_go_on follows. */
bool keeper_spare_unseen(struct keeper *k, struct flight *p);
void sparing_destroy(struct sparing **s);
/* The durable state has moved, by a change from the peer in `slot`, or else PEERS_MAX: schedules the next function. */
void keeper_plan_thin_duty(struct keeper *k, unsigned slot);
/* If it is time, submits a thin node's receipt, or has a server forget what it kept only until that receipt. */
void keeper_do_thin_duty(struct keeper *k);

/* keeper_theirs.c: goes over to their state, joins it with ours, or sees that ours has all of it. */
FAIL_CHECK enum fail keeper_go_to(struct taking *t, struct failure *why);

/* keeper_rollback.c: looks in their state for changes of our lanes that ours lacks.  FAIL_REFUSED: a limited peer is not believed. */
FAIL_CHECK enum fail keeper_check_rollback(struct taking *t, struct failure *why);
/* Applies (G6) of mailbox/safeguard/safeguard.h to `after`.  Otherwise as keeper_check_limited, but *amended is NULL at first. */
FAIL_CHECK enum fail keeper_retain_untraced(struct taking *t, struct home *after, struct home **amended,
					    struct failure *why);
/* Tells the log and the health checks how many messages (G6) has returned to their mailboxes, and made deleted mail. */
void keeper_report_untraced(struct keeper *k, unsigned returned, unsigned retained);
/* Before an op is applied: lowers the cutoff of OP_FORGET to spare the mail that (G6) has just retained. */
void keeper_spare_retained(const struct keeper *k, struct op *op);
/* True if the account's list of runs is long, and no other member can have a branch that is unknown here. */
bool keeper_may_shorten_runs(const struct keeper *k);

/* keeper_limited.c */
void postponed_destroy(struct postponed **p);
/* False: the peer is limited, so the result of this op must be fetched instead. */
bool keeper_may_replay(const struct keeper *k, unsigned slot, const struct op *op);
/* Returns what an amendment of `after` by this node begins with. */
struct safeguard keeper_safeguard(struct taking *t, struct home *after);
/* Checks `after`, the peer's state or its merge with ours, before it becomes ours.  *amended: NULL, or a reference to the
 * state to commit instead.  Fails as home_safeguard; FAIL_LATER: it may be acceptable once another peer has spoken. */
FAIL_CHECK enum fail keeper_check_limited(struct taking *t, struct home *after, struct home **amended,
					  struct failure *why);

/* keeper_writer.c: gives UIDs to what waits for them, if it is ours to give. */
void keeper_settle(struct keeper *k);
void keeper_own_use(struct keeper *k, const struct guid *mailbox);

#endif
