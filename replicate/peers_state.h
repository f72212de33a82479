/* replicate/peers_state.h - what peers.h keeps opaque.  For replicate/ alone. */
#ifndef REPLICATE_PEERS_STATE_H
#define REPLICATE_PEERS_STATE_H

#include "replicate/access.h"
#include "replicate/backlog.h"
#include "replicate/bodies.h"
#include "replicate/peers.h"
#include "replicate/prefetch.h"
#include "replicate/verifier.h"

#define SLOT_NONE PEERS_MAX
#define LEN_UNKNOWN UINT64_MAX
#define PING_SOON_MS       5000  /* an answer is owed for so long: is the peer there? */

#define RANK_FOREIGN (UINT64_C(1) << 41) /* in a message's rank: it is not asked of this peer */
#define RANK_DEFERRED (UINT64_C(1) << 42) /* it follows the state despite `bodies_first` */

/* Limits of a fetch that does not have its link's large slot (fetch_queue.c). */
#define SMALL_FETCH_WANTS 64u          /* objects requested at a time */
#define SMALL_FETCH_BYTES (128u << 10) /* of trees, and again of messages */

/* The ref that stands while objects came that may not be packed yet (need.c). */
struct repair {
	struct oid at;            /* once all that flies has landed; zeros: there is none */
	unsigned flying;          /* changes that move it */
	bool failed;              /* one of them did */
	int64_t moved_ms;         /* steady */
	struct job job;           /* packs what has come, while `mending` */
	bool mending, mended;
	struct oid mending_at;
};

/* The checkpoint that fetches share once their messages have arrived (fetch_seal.c). */
struct sealing {
	struct job job;
	struct fetch *batch; /* the job's fetches; NULL: it is not running */
	int64_t began_ms;    /* monotonic clock, like the next */
	int64_t next_ms;     /* no checkpoint before this time while other messages are being fetched */
};

struct peers {
	struct peers_options o;
	struct hold_policy hold;
	struct arena hold_names;
	struct backlog handover; /* the accounts that must reach a server before `hold` applies */
	int64_t handover_ms;     /* monotonic clock: when that began */
	atomic_size_t handover_overdue; /* as peers_overdue_handover */
	struct bodies *bodies;
	struct mover *mover; /* answers its own queries; may be NULL */
	struct prefetch *prefetch;
	struct verifier *verifier;
	struct link *slots[PEERS_MAX];
	struct lane_set *reached; /* lanes of neighbours, and of theirs */
	struct lane_set *named; /* … as the host was told */
	struct lanes named_until; /* steady, ms: how long a lane that was lost is still named */
	struct task reach_task;   /* looks at all of that again, … */
	bool reach_moved;         /* … and is posted */
	unsigned jobs;    /* under way */
	struct reachable *reachable; /* what accounts of limited peers reach (access.h) */
	struct need *needs;
	struct asking *askings;
	struct repair repair;
	struct sealing sealing;
	struct kept_bodies *kept_bodies; /* fetch_ahead.c */
	struct {
		struct peer_query *outbound;
		struct inbound_query *inbound;
		uint64_t sent;
	} queries;              /* query.c */
	uint64_t begun;         /* fetches so far */
	int64_t resume_ms;      /* steady: when it is looked again for what was interrupted */
	int64_t resume_wait_ms; /* from one time to the next */
	unsigned resume_from;   /* the slot at which the current round began */
	bool resume_thin;       /* a peer that is not thin lacked messages, so thin ones have their turn too */
	uint64_t resume_free;   /* bytes free on the disk at which refused messages are tried again; 0: none were */
	int64_t resume_check_ms; /* steady: when that is checked next */
};

/* Objects that are to come over a link, in the order in which they are asked for (need.c). */
struct need_list {
	struct need_want *first, **last;
};

/* A user's state that is fetched over a link, and then its messages (fetch.c). */
struct fetch {
	struct fetch *prev, *next;             /* in link->fetches or link->fills */
	struct fetch *asked_prev, *asked_next; /* in link->asked */
	struct fetch *sealed_next;             /* in peers->sealing.batch */
	struct link *link;        /* NULL: it is gone, and a job still has this */
	struct peers *peers;
	struct objstore *store;
	uint64_t number;          /* of this fetch, since the start */
	char *user;               /* "": the directory */
	struct oid commit;
	struct fetched *fetched;  /* NULL: the keeper has it */
	struct proof *proof;      /* NULL: the peer may name any object */
	enum fetch_phase {
		FETCH_TREES,      /* what differs from ours */
		FETCH_SMALL,      /* few messages: they are brought along */
		FETCH_HANDED,     /* the keeper has it, and takes it in */
		FETCH_FILL,       /* many: they come when it is ours */
		FETCH_SEAL,       /* all are here */
	} phase;
	struct walk_place {       /* trees that are still to be looked at */
		struct oid theirs, ours; /* ours: the tree at the same place in our state; zeros: none */
		uint8_t kind, depth, shard_level;
		bool later;       /* not of INBOX */
		bool deleted;     /* of deleted mail */
		bool attached;    /* of a record's attachment, which is never promised */
		bool foreign;     /* of a message that a thin peer has from another node */
		uint32_t size;    /* WALK_PARTS: bytes of the message */
		struct oid whole; /* WALK_PARTS: the message, if our state has it whole at that place; else zeros */
		uint32_t prefix;  /* of UIDs below, without the bits that are still to come; WALK_PARTS: the UID */
	} *places;
	size_t n_places, room_places;
	struct fetch_blob {       /* messages that differ from ours */
		struct oid id;
		uint64_t len, rank; /* the less, the sooner; see RANK_FOREIGN */
		struct oid whole;   /* of a piece, as in walk_place */
		bool is_sealed;
	} *blobs;
	size_t n_blobs, room_blobs, next_blob;
	uint64_t blob_octets;     /* of those that are still to come */
	size_t blobs_left;        /* how many they are */
	uint64_t chosen_octets;   /* the job's: of those that it has looked at */
	struct fetch_want {       /* asked for, in the order in which they come */
		struct oid id;
		uint64_t len;     /* octets; LEN_UNKNOWN: of a tree */
		uint64_t number;  /* of its asking */
		struct buf octets;
		struct oid base_id; /* zeros: no delta is asked for */
		struct buf base;
	} *wants;
	size_t n_wants, room_wants;
	size_t next_want, asked_want; /* the one that comes next; up to here they were asked for */
	size_t n_lacking;         /* messages that the peer does not have */
	size_t octets;            /* of trees of which a part is here */
	size_t small_bytes;       /* its share of link->small_bytes */
	size_t kept;              /* octets of `fetched` that cannot go to the store ahead */
	uint64_t ahead;           /* octets that did */
	size_t n_looked;          /* places that were looked at, and more for long ones */
	bool marked;              /* refs/partial/USER was moved: */
	struct oid partial;       /* where it stands; zeros: it is not there */
	struct oid retained;      /* its list of retained states (partial.h); zeros: none */
	struct oid displaced;     /* the root tree of our state, if that must be retained too; else zeros */
	struct change *change;    /* messages on their way to the disk */
	struct change *offered;   /* FETCH_HANDED: its large blobs, for other fetches (fetch_share.c); or NULL */
	struct job job;
	bool working;
	enum fetch_run {          /* while it is in link->fetches */
		FETCH_QUEUED,     /* not started */
		FETCH_RUNNING,
		FETCH_PARKED,     /* waits for the large slot */
	} run;
	bool has_large_slot;
	bool background;          /* as fetched->background */
	bool large;               /* refs/partial/USER stands */
	bool beside;              /* … and stood before (F3) */
	bool resumed;             /* the state is ours already */
	bool doubted;             /* as fetched->doubted */
	bool leaves_bodies;       /* as peers_leaves_bodies */
	bool may_displace;        /* stored forms that are here: the account was sealed at some time */
	bool bodies_first;        /* FETCH_SMALL, however many they are (fetch_ahead.c) */
	struct oid stored;        /* the job's: lists the bodies that it has stored ahead; zeros: none */
	bool uses_deltas;
	bool from_thin;           /* the peer is thin, and is asked only for the messages that came in … */
	uint32_t thin_lane;       /* … in this lane */
	enum fail class;          /* of the job */
	struct failure why;
};

/* Objects that the peer asked for (serve.c). */
struct serving {
	struct wire_want *wants;     /* while `working`, the job's */
	size_t n, done;
	struct wire_want *more;      /* came since: they are next */
	size_t more_n;
	struct job job;
	bool working;
	struct link *link;        /* NULL: it is gone */
	struct peers *peers;
	struct access *access;       /* a reference; NULL: the peer may have any object */
	struct wire_object *objects; /* of one answer */
	unsigned n_objects;
	struct arena arena;
	struct oid id;               /* of the object that was read last … */
	enum object_type type;
	struct buf octets;           /* … and it, if there is more of it to be asked for */
	int64_t worked_ms;           /* steady: when that was */
};

struct link {
	struct peers *peers;
	struct node_id id;
	struct peer_member member;
	struct access *access;    /* of a limited peer that has greeted; else NULL */
	unsigned slot;            /* SLOT_NONE: not greeted yet */
	bool dialled, over;
	char why[200];
	struct wire_context *sending, *receiving;
	struct buf out;
	int64_t opened_ms, heard_ms, asked_ms; /* steady; asked: since when an answer is owed, 0: none */
	unsigned n_yielded; /* newer links with the same node that have yielded to this one */
	unsigned n_replaced; /* links with the same node before it, each of which was replaced while it was alive */
	int64_t progress_ms;      /* steady: when objects or a part of a frame last arrived */
	struct {                  /* link_ping.c: STEPS whose mail came with them, and that have no ACK yet */
		uint64_t buckets[LINK_ACTIVITY_BUCKETS / 64]; /* a bit for their accounts */
		int64_t newest_ms;    /* steady */
	} storing;
	int64_t shown_ms;         /* steady: of link_show_progress; 0: no mail is arriving */
	size_t partial_len;       /* bytes of the frame that is arriving */
	int64_t put_ms;           /* steady: of the last message that was put out */
	bool nearby;              /* the round trip is very short (compression.c) */
	uint64_t deflated;        /* bytes of its compression budget that are spent */
	bool pinged;              /* a PING is out … */
	int64_t pinged_us;        /* … since then, steady; … */
	uint64_t pings;           /* … and its number: so many there were */
	int64_t rtt_us;
	int64_t hello_rtt_ms;     /* from our HELLO to the DIGEST that answers it */
	int64_t clock_ahead_s;    /* the peer's clock, before ours */
	int64_t told_epoch_s;     /* our clock less the steady one, when the peer was last told the time */
	uint64_t lacking_pings;   /* that asked how much is lacking there … */
	bool lacking_known;       /* … and the last of them was answered: */
	uint64_t lacking;
	struct oid directory;     /* the peer's … */
	struct {                  /* … which are counted as they are told: */
		unsigned told, asked; /* the newest, and the one that is fetched, or was last */
		struct oid came;      /* was fetched last, and is joined by and by: … */
		unsigned came_number; /* … its number */
		unsigned joined;      /* up to this one ours has all */
		unsigned awaited;     /* link_await_directory */
	} directories;
	int64_t directory_ms;     /* … steady: when it was last told, or fetched */
	struct oid directory_told; /* what it knows of ours */
	enum peer_release release;
	bool has_sent_hello;
	uint32_t lane;            /* that the peer works with, as it said */
	uint32_t lane_told;       /* with which this node worked when it greeted */
	bool thin, thin_told;     /* the peer is thin; this node was when it greeted */
	struct lane_set *reach;   /* lanes that the peer is linked with */
	struct lane_set *reach_told; /* what it knows of ours */
	bool dismissed;           /* the peer has ended it, as this node is no member */
	bool overstepped;         /* that it did was logged */
	bool buckets_sent;
	uint8_t digests_taken;    /* bit: level */
	bool comparing;           /* a PING is out behind our buckets: the peer's heads come before its PONG */
	bool compared;
	struct backlog unconfirmed; /* our HEADs of the comparison that the peer has not answered */
	struct {                  /* link_leavers.c */
		struct backlog unacked; /* the peer's newest states that have no complete ACK yet */
		int64_t quiet_ms;       /* steady: since when nothing is left to hand in; 0: something is */
		bool has_pinged;        /* since then */
	} hand_in;
	struct backlog offers;    /* incomplete accounts that the peer has announced without holding them */
	bool cluster_home_comes;  /* the peer has told a state of it, which we have not acknowledged yet */
	struct fetch *fetches;    /* not handed over yet; oldest first, like the next */
	struct fetch *fills;      /* handed over */
	struct fetch *asked;      /* those that await objects, in the order of their next answers */
	struct fetch *filling;    /* the fill whose batch is being chosen, transferred or written */
	struct fetch *large_slot; /* its holder; NULL: it is free */
	size_t small_bytes;       /* of trees that have arrived for fetches without the large slot */
	struct need_list need_asked, need_waiting;
	uint64_t need_held;       /* octets of objects of which a part is here */
	struct body_window window;
	struct {                  /* step_transfer.c; all lists have the oldest first */
		struct step_transfer *first;
		struct transfer_body *bodies, *asked;
		struct transfer_reading *reading; /* NULL: no job runs */
		size_t held, waiting;     /* bytes of bodies, and of frames */
	} transfers;
	struct {                  /* copy_check.c */
		struct copy_check *first, *asked;
		unsigned n_asked;         /* requests */
	} checks;
	bool has_references;      /* steps may refer to their messages */
	uint64_t asks;            /* objects that were asked for: answers come in that order */
	struct serving *serving;
	struct facts_told facts_told;
};

/* Returns the time of the monotonic clock. */
static inline int64_t peers_now_ms(const struct peers *p)
{
	return p->o.clock->steady_ms(p->o.clock);
}

/* peers.c */
/* True if states are taken without their bodies. */
bool peers_leaves_bodies(const struct peers *p);

/* link.c */
void link_end(struct link *l, bool say, const char *fmt, ...) __attribute__((format(printf, 3, 4)));
void link_put(struct link *l, const struct wire_message *m);
void link_owed(struct link *l);
void link_compared(struct link *l);
/* Ends the link if this node has become thin since its HELLO, or has ceased to be. */
void link_check_thin(struct link *l);

/* link_directory.c */
/* Returns the directory that the peer is told of: refs/cluster, a limited peer's projection, or zeros. */
struct oid link_offered_directory(const struct link *l);
void link_put_directory(struct link *l);
/* Take the directory in the peer's HELLO, and in a later HEAD. */
void link_begin_directory(struct link *l, const struct oid *theirs);
void link_take_directory(struct link *l, const struct oid *commit);
/* At each tick: tells and fetches again if the two directories stay different. */
void link_check_directory(struct link *l);
/* The directory that the peer told last, unless it is here. */
void link_fetch_directory(struct link *l);
/* It was fetched, and goes to be joined. */
void link_directory_came(struct link *l, const struct oid *directory);

/* link_ping.c */
void link_ping(struct link *l);
bool link_is_ping_due(const struct link *l, int64_t now);
/* Tells a peer whose long frame is arriving that the link works. */
void link_keep_alive(struct link *l, int64_t now);
/* Call this before the first DIGEST: once the states are compared, the peer sends the mail that it takes to be due. */
void link_tell_clock(struct link *l);
/* The account's actor gets steps that bring mail; or it is done with them. */
void link_note_storing(struct link *l, struct view user, bool is_storing);
/* Tells a peer whose clients may be waiting that its bodies are arriving, or being stored. */
void link_show_progress(struct link *l, int64_t now);
/* The peer has shown that. */
void link_note_flow(const struct link *l);
void link_take_ping(struct link *l, const struct wire_message *m);
void link_take_pong(struct link *l, const struct wire_message *m);

/* compression.c */
/* Sets up l->sending for the next frame. */
void compression_choose(struct link *l, const struct wire_message *m, int64_t now_ms);

/* reach.c */
/* The lanes of the nodes that there are links with. */
struct lane_set *reach_linked(const struct peers *p);
/* Many links come and go together: peers are told once, soon. */
void reach_changed(struct peers *p);
/* Lanes that were lost a while ago are named no longer. */
void reach_tick(struct peers *p);

/* link_leavers.c */
/* True if the peer is sent no state of this user, who has left. */
bool link_withholds(const struct link *l, struct view user);
/* The peer has announced a state; this node has acknowledged one, with its messages. */
void hand_in_note_state(struct link *l, struct view user, const struct oid *commit);
void hand_in_note_ack(struct link *l, struct view user, const struct oid *commit);
void hand_in_tick(struct link *l, int64_t now);

/* digest.c */
void digest_begin(struct link *l);
void digest_take(struct link *l, const struct wire_digest *d);
/* Takes the message's user off l->unconfirmed, if the message answers our HEAD. */
void digest_note_answer(struct link *l, const struct wire_message *m);
/* Takes the users off it that the two nodes no longer share. */
void digest_directory_moved(struct link *l);

/* step_transfer.c */
/* Takes over a peer's message, and passes it to the account's actor once it has the bodies that it refers to. */
void step_transfer_take(struct link *l, struct view user, struct replica_message *m);
void step_transfer_run(struct peers *p);
/* Returns the number of the request whose answer is next; UINT64_MAX: none. */
uint64_t step_transfer_next_answer(const struct link *l);
void step_transfer_take_answer(struct link *l, const struct wire_object *o);
/* Returns a body that has arrived for steps, and may not be in the store; or NULL. */
struct blob *step_transfer_find_blob(const struct link *l, const struct oid *id, uint64_t len);
/* This node acknowledges that state. */
void step_transfer_note_ack(struct link *l, struct view user, const struct oid *commit);
/* A state of the user was fetched instead of steps that could not be applied, and has taken their bodies. */
void step_transfer_note_fetched(struct link *l, struct view user);
/* Returns how many messages wait for bodies. */
uint64_t step_transfer_count(const struct link *l);
void step_transfer_tick(struct link *l, int64_t now);
void step_transfer_link_closed(struct link *l);

/* copy_check.c */
/* Takes over an actor's WANT. */
void copy_check_begin(struct link *l, struct view user, struct replica_message *m);
/* As the two of step_transfer.c. */
uint64_t copy_check_next_answer(const struct link *l);
void copy_check_take_answer(struct link *l, const struct wire_object *o);
/* The peer has acknowledged a state of the user. */
void copy_check_note_ack(struct link *l, struct view user);
void copy_check_tick(struct link *l, int64_t now);
void copy_check_link_closed(struct link *l);

/* fetch_ask.c */
struct fetch_want *fetch_want(struct fetch *f, const struct oid *id, uint64_t len);
/* Requests the wants that were not requested yet. */
void fetch_ask(struct fetch *f);
/* The same for a new batch, whose answers the fetch then awaits. */
void fetch_ask_batch(struct fetch *f);

/* fetch_answers.c */
void fetch_objects(struct link *l, const struct wire_object *o, unsigned n);
/* Adds a message to the change that will store it. */
void fetch_take_blob(struct fetch *f, struct view octets);
/* True if a tree is missing.  The fetch fails once its other requests have been answered. */
bool fetch_is_in_vain(const struct fetch *f);

/* fetch.c */
void fetch_begin(struct link *l, const char *user, struct fetched *f);
/* Continues a fetch whose requests have all been answered. */
void fetch_batch_came(struct fetch *f);
/* Whether a user's messages come over that link, as far as they are lacking; and has them come. */
bool fetch_brings(const struct link *l, struct view user);
void fetch_again(struct link *l, struct view user);
void fetch_link_closed(struct link *l);
/* Start or continue a fetch's trees, and a fill's next batch of messages. */
void fetch_walk(struct fetch *f);
void fetch_next_messages(struct fetch *f);
/* Ends a fetch whose ref was removed, or could not be (f->class).  Its link may be gone. */
void fetch_sealed(struct fetch *f);

/* fetch_proof.c: objects that a limited peer names.  f->proof may be NULL, except for the last three. */
struct proof *proof_create(struct access *a, const struct fetch *f);
void proof_destroy(struct proof **p);
bool proof_is_due(const struct fetch *f);
bool proof_is_running(const struct fetch *f);
/* True if proof_may_reuse is, or if the peer has sent the object in this fetch. */
bool proof_covers(const struct fetch *f, const struct oid *id);
/* These five are for the walk.  True if the store's copy of the object, if any, may stand in for the peer's. */
bool proof_may_reuse(const struct fetch *f, const struct oid *id);
void proof_note_received(struct fetch *f, const struct oid *id);
/* The state has this message in parts, or a record's attachment with this tree of pieces. */
void proof_note_message(struct fetch *f, const struct message *m);
void proof_note_attachment(struct fetch *f, const struct oid *stored);
void proof_note_record(struct fetch *f, const struct record *r);
/* The blobs of this change came from the peer, and are stored below `list`. */
void proof_note_stored(struct fetch *f, const struct change *c, const struct oid *list);
/* In a job: leaves in f->blobs what the peer must send. */
void proof_begin(struct fetch *f);
/* In a job: verifies the claims, and leaves the other messages in f->blobs.  FAIL_REFUSED: a claim is false. */
FAIL_CHECK enum fail proof_end(struct fetch *f, struct failure *why);

/* thin_handover.c */
/* Call it when p->hold is set.  If the node is to become thin, this blocks to read the head of each account. */
void handover_begin(struct peers *p);
void handover_tick(struct peers *p);
void handover_note_ack(const struct link *l, const struct wire_message *ack);

/* fetch_ahead.c: bodies that are stored before their state.  Those that return a failure block on disk. */
/* Sets f->may_displace and f->bodies_first from the root trees of both states.  `ours` may be empty. */
void ahead_note_roots(struct fetch *f, struct view theirs, struct view ours);
/* After the walk: sets RANK_DEFERRED on the bodies that may follow the state. */
FAIL_CHECK enum fail ahead_choose(struct fetch *f, struct failure *why);
/* True if a body is left to fetch in this phase. */
bool ahead_has_next_body(const struct fetch *f);
/* After a job: pins what it has stored, until ahead_release.  An empty `user` releases all. */
void ahead_keep(struct fetch *f);
void ahead_release(struct peers *p, struct view user);
/* Stores and pins the bodies that have arrived, if they take much memory. */
FAIL_CHECK enum fail ahead_store_if_full(struct fetch *f, struct failure *why);
/* Before a state is handed over without some bodies: sets f->displaced.  FAIL_LATER: the state must wait. */
FAIL_CHECK enum fail ahead_check_forms(struct fetch *f, struct failure *why);

/* fetch_queue.c */
/* Starts the fetches and the fill that may run now. */
void fetch_queue_run(struct link *l);
/* Suspends a fetch until it has the large slot; fetch_walk continues it. */
void fetch_queue_park(struct fetch *f);
/* Removes a fetch from link->fetches, and frees its slot. */
void fetch_queue_remove(struct fetch *f);

/* fetch_share.c: true if the fetch lists a blob that the fetches of other accounts may list too. */
bool fetch_share_is_due(const struct fetch *f);
/* Keeps the large blobs of a fetch that is being handed over, until they are durable. */
void fetch_share_offer(struct fetch *f, const struct change *brought);
/* Takes those blobs from the link's other fetches and its transfers, and removes them from f->blobs. */
void fetch_share_take(struct fetch *f);

/* fetch_seal.c */
/* Starts a checkpoint for the fetches in FETCH_SEAL, if one is due. */
void fetch_seal_run(struct peers *p);

/* partial.c: refs/partial/USER.  Those that return a failure block on disk: in a job. */
/* Makes it durable before anything depends on it. */
FAIL_CHECK enum fail partial_mark(struct fetch *f, struct failure *why);
/* Moves it on with a batch of messages. */
void partial_move(struct fetch *f, struct change *batch);
/* Puts trees into the store ahead of what names them. */
FAIL_CHECK enum fail partial_put_ahead(struct fetch *f, struct failure *why);
/* Takes it away: all is here. */
FAIL_CHECK enum fail partial_remove(struct fetch *f, struct failure *why);
/* Whether it has gone, or is about to; and whether it is to stay for a state that a keeper has, and takes in (fetch.c, F4). */
bool partial_is_going(const struct fetch *f);
bool partial_is_awaited(const struct fetch *f);

/* resume.c: what was interrupted before, perhaps in an earlier run. */
void resume_link(struct link *l);
/* Over other links, as this one ends. */
void resume_elsewhere(struct link *l);
/* A full node has announced a state of an account that it does not hold.  It may have the only copy of some messages. */
void resume_note_offer(struct link *l, struct view user);
/* True if a link is fetching the user's state or messages. */
bool resume_is_coming(const struct peers *p, struct view user);
void resume_tick(struct peers *p, int64_t now_ms);
/* A peer did not have all that lacks: another may. */
void resume_from_next(const struct link *l, struct view user);
/* A peer that is not thin lacks messages. */
void resume_admit_thin(struct peers *p);
/* The disk has refused messages.  They are fetched again as soon as it has more space. */
void resume_await_space(struct peers *p);
/* How many users' messages have not all come. */
uint64_t resume_lacking(struct peers *p);

/* need.c */
/* Asks one peer after the other for the objects of `n` that have not come. */
void need_repair(struct peers *p, struct need *n);
/* Whether the answer that comes next is to a need, when a fetch waits for its answer of that number. */
bool need_is_next(const struct link *l, uint64_t number);
void need_object(struct link *l, const struct wire_object *o);
void need_link_closed(struct link *l);
void repair_begin(struct peers *p);

/* walk.c: looks at what came, and notes what is wanted next; at the end f->blobs are in the order in which they are to come.
 * Blocks on disk: in a job. */
enum walk_kind {
	WALK_COMMIT, WALK_ROOT, WALK_MAILBOX, WALK_NODE, WALK_PENDING, WALK_PENDING_LEAF, WALK_TABLES, WALK_RECORDS, WALK_TEXT,
	WALK_HOME_TABLE, WALK_HOME_RECORD, WALK_DELETED_MAILBOXES, WALK_MAILBOXES, WALK_LINES, WALK_PARTS,
};
void walk_begin(struct fetch *f, const struct oid *ours);
/* FAIL_AGAIN: some are wanted (f->wants), or too much is held (walk_is_full, walk_needs_large_slot).  FAIL_REFUSED: not of our
 * shape, or too much. */
FAIL_CHECK enum fail walk_on(struct fetch *f, struct failure *why);
bool walk_is_full(const struct fetch *f);
bool walk_needs_large_slot(const struct fetch *f);

/* query.c */
void query_take(struct link *l, const struct wire_message *m);
void query_take_answer(struct link *l, const struct wire_message *m);
void query_tick(struct peers *p, int64_t now_ms);
void query_link_closed(struct link *l);

/* serve.c */
void serve_wants(struct link *l, const struct wire_want *wants, unsigned n);
void serve_go_on(struct link *l);
void serve_tick(struct link *l, int64_t now); /* now and then */
void serve_link_closed(struct link *l);

#endif
