/* tests/sim/state.h - what sim.h keeps opaque.  For tests/sim/ alone. */
#ifndef TESTS_SIM_STATE_H
#define TESTS_SIM_STATE_H

#include <uthash.h>

#include "lib/base/rng.h"
#include "mailbox/directory.h"
#include "objstore/oid_set.h"
#include "replicate/exchange.h"
#include "sim.h"

#include "../crash/disk_sim.h"

#define WANDERERS 2u
#define SAID_MAX  60u  /* steps that are told when something breaks */
#define SAID_LEN  160u

struct sim_clock {
	struct clock clock; /* first */
	struct sim *sim;
	int64_t steady, wall; /* ms past the simulation's */
};

struct id_list {
	struct oid *at;
	size_t n;
};

/* A node, up or down. */
struct sim_node {
	struct sim *sim;
	unsigned index;
	bool exists, up;
	bool gone;                /* for ever */
	bool offline;             /* up or not, it has no network */
	bool parted;              /* it has left, and talks to nobody */
	unsigned grants;          /* users that it holds (bits); 0: all */
	int64_t removed_at;       /* 0: it is not */
	struct directory *known;  /* as it is on its disk, also while it is down, and when it is gone */
	struct disk_image *image; /* NULL: none */
	struct directory *image_known; /* as above, then */
	int64_t image_at;
	bool image_has_failed;    /* its last write had failed then */
	int64_t restarted_ms;     /* by its clock, the first start after the image was made; 0: there was none */
	bool reuses_stamps;       /* it went on from its image, and no run shows that */
	struct lanes worked;      /* all with which it has worked on disks that are gone */
	struct lanes forgotten;   /* with which it worked, and of which nobody heard any more */
	bool restored;            /* set back, and not at rest since */
	bool moved;               /* its folder is noted as a copy: cluster/place.h */
	unsigned unshown;         /* users (bits) whose last durable state could not be read, as the power failed just then */
	bool is_cloned;           /* another node has its id (clones.c) */
	struct hold_policy hold;
	bool was_thin, was_complete; /* at any time */
	bool dying;               /* what it still says is heard by nobody */
	char name[16];
	struct node_key key;
	struct evp_pkey_st *private_key; /* see node_signer */
	struct node_id id;
	struct sim_clock clock;
	struct rng_seeded rng;
	struct disk_sim *disk;
	/* While it is up. */
	struct objstore *store;
	struct jobs *jobs;
	struct runq worker_q, links_q;
	struct directory *directory;
	struct keeper_env env;
	struct peers_host host;
	struct peers *peers;
	struct exchange exchange;
	struct exchange_worker worker, *workers[1];
	struct membership_host membership_host;
	struct membership membership;
	struct keeper *keepers[SIM_USERS_MAX];
	struct source source;
	struct oid_set reached;   /* by its refs, in the turn `reached_in` (bodies.c) */
	uint64_t reached_in;
	unsigned n_readings;      /* of clients, under way (thin.c) */
	struct id_list named[SIM_USERS_MAX]; /* the messages of its newest states, … */
	bool is_named_known[SIM_USERS_MAX];  /* … if it has shown one since its start, … */
	struct id_list just_left; /* … and those that the last change has removed (bodies.c) */
	struct sim_account {      /* placed.h */
		struct oid head;  /* on its disk at `observed_at`; zeros: none */
		struct oid mark;  /* refs/partial/ then, which each batch of bodies moves */
		bool is_away; /* it was erased, and is not back yet */
		bool has_no_clients; /* it was erased, and no state has been shown since */
		int64_t session_ends;
		int64_t hold_began; /* since when clients are shown an earlier state; 0: they are not */
		int64_t served_at; /* when it last served the account, and had it */
	} accounts[SIM_USERS_MAX];
	int64_t observed_at;
	int64_t merges_directory_at; /* until then, each merge of a peer's directory fails */
	bool may_commit;          /* something was submitted, perhaps */
	int64_t commit_at;
	bool ticking;
	int64_t tick_at, links_tick_at, mover_tick_at;
	int64_t grown_at;
	int64_t substitutes_at;   /* when it next looks for missing forms (sealed.c) */
	struct { /* of each other node */
		int64_t at;
		unsigned tries;
	} dials[SIM_NODES_MAX];
	struct conn **conns;      /* with an end here, the newest last */
	unsigned n_conns;
	bool stirred;             /* some of them may have something to send, or be over */
	int64_t turn_at;          /* of a large cluster: when there is something to do */
};

/* Who is a member by a directory, and who was; the same for all nodes that have it. */
struct roll {
	UT_hash_handle hh;
	struct oid commit;
	struct node_set members, left;
};

/* network.c */
struct chunk {
	struct chunk *next;
	int64_t due;
	size_t len, sent;
	uint8_t at[];
};

struct end {
	unsigned node;
	struct link *link;        /* NULL: closed */
	struct buf in;
	struct chunk *first, **last; /* on their way to this end */
	size_t flying;
	int64_t breaks_at;        /* 0: it does not */
	bool breaks_here;         /* without hearing of the other side */
	bool deaf;                /* what comes until then is lost: nothing may come past a gap */
	int64_t over_at;          /* when it wanted to be closed */
};

struct conn {
	struct conn *next, *prev;
	uint64_t number;          /* greater than that of older ones */
	bool awake;               /* something may happen there without being stirred */
	struct end ends[2];
	int64_t opens_at;         /* 0: it stands */
};

/* shown.c */
struct shown_message {
	uint32_t uid;
	uint64_t flags;
};

struct shown {
	unsigned node;
	struct oid tree;          /* of the mailbox; zeros: it is not there now */
	uint32_t uidnext;
	uint64_t modseq;
	struct shown_message *at;
	size_t n;
	struct instance **held;   /* pending ones too */
	size_t n_held;
	bool awaits_uids;         /* a pending message has had a UID there */
};

/* Where something is, so that it cannot be done otherwise. */
struct disks {
	struct node_set nodes;
	bool doomed;              /* it was done with a lane that may be given again */
};

struct box {
	unsigned user;
	struct guid id;
	uint32_t uidvalidity;
	struct name {             /* that a UID has */
		uint32_t uid;
		struct guid guid;
		struct disks on;
		unsigned first;    /* the node that has shown it first, … */
		int64_t shown_at;  /* … and when */
		bool may_recur;    /* the UID may get another name (within.h, L2) */
	} *names;                 /* ascending by UID */
	size_t n_names;
	struct disks on;          /* or was when it went */
	struct shown **shown;     /* of the nodes that have shown it */
	unsigned n_shown;
	struct shown known[WANDERERS];
};

/* A message in a mailbox, by the change that put it there. */
struct instance {
	UT_hash_handle hh;
	struct instance_key {
		uint64_t clock;
		struct guid guid;
		uint32_t lane, user;
	} key;
	struct holder {           /* a node that has it, and how often */
		unsigned node, count;
	} *holders;
	unsigned n_holders;
	struct node_set lost;     /* nodes that had it and have it no more */
	struct node_set numbered; /* nodes on which it has had a UID */
	const struct shown *left; /* in what it was until the state that is being looked at */
	bool touched;
};

/* A message, wherever it is. */
struct letter {
	UT_hash_handle hh;
	struct guid guid;
	unsigned user;
	bool acked, may_go, moved, here;
	struct oid blob;
	unsigned acked_by;
	int64_t acked_ms;         /* since the start, with the most that any clock has been ahead */
	bool is_late; /* the purge of a removed user's late mail has found it; R3 then replaces K1 */
	struct node_set ever;     /* nodes that have had it */
	struct node_set once;     /* … whatever became of their disks */
	struct node_set imaged;   /* … when an image of them was made */
	struct node_set stored;   /* servers that have its body (placed_checks.c) */
	struct node_set expunged; /* nodes that have recorded its removal (snapshots.c) */
	struct node_set vouching; /* K1: nodes with an unshown state, one of which must turn out to have it */
	int64_t copy_lost_at;     /* when a disk with it was last lost; 0: never */
	unsigned set, cleared;    /* flags that were acknowledged as set; that somebody asked to clear */
	unsigned unset, wanted;   /* … as cleared; that somebody asked to set */
	unsigned shown_set, shown_unset;
};

struct asked {
	struct asked *next;
	struct keeper_wait wait;
	struct sim *sim;
	unsigned node, user;
	enum op_kind kind;
	struct op *op; /* a reference */
	int64_t since;
	char name[MAILBOX_NAME_MAX + 1]; /* of a mailbox that goes */
	char into[MAILBOX_NAME_MAX + 1]; /* to which messages are moved */
	struct guid mailbox;
	struct asked_letter {     /* whose flags are changed, or that is moved */
		uint32_t uid;
		struct letter *letter;
	} *letters;
	size_t n_letters;
	unsigned flags;
	bool on;
	struct sim_ask *out;
	struct inviting *inviting;
	bool was_copied; /* K1: another node had its bytes, and was then rolled back */
};

struct inviting {
	struct sim *sim;
	unsigned inviter, guest;
	enum admission step;
	unsigned open;                /* homes that are being shared */
	bool failed;
	int64_t look_at, gives_up_at; /* while it waits until another has heard of the guest */
};

struct sim {
	struct sim_options o;
	struct rng_seeded rng, more;
	int64_t now;
	struct sim_node *nodes;   /* room for o.nodes_max */
	unsigned n_nodes;
	bool blocked[SIM_NODES_MAX][SIM_NODES_MAX]; /* from, to */
	struct conn *conns;       /* the newest first; and those that are awake, likewise */
	struct conn **awake;
	unsigned n_awake, room_awake;
	uint64_t n_conns;         /* that ever were */
	struct roll *rolls;
	struct asked *asked;
	struct box *boxes;
	size_t n_boxes;
	struct instance *instances, **touched;
	size_t n_touched, room_touched;
	struct letter *letters;
	struct body *bodies;
	int64_t latest_wall;      /* the most that any wall clock has been ahead, in ms */
	struct seal_keys *keys;   /* all that ever seal mail; NULL unless o.sealed */
	bool inviting;
	unsigned limits; /* bits: those that the run was within (within.h) */
	bool disk_lost; /* some node's, or it was set back */
	int64_t disk_lost_at;
	struct inviting *telling; /* NULL: nobody waits until another has heard of a guest */
	unsigned made;            /* messages */
	uint64_t turns;
	struct {
		uint64_t states, acks, joins, renumbered, retired, fetches, lanes, left, lost, restored, shared;
		uint64_t reads, dropped, stored, given_up;
		uint64_t converted, substituted, erased;
		uint64_t moves, released, reused;
	} counts;
	char said[SAID_MAX][SAID_LEN];
	unsigned n_said;
	/* What may be done next. */
	struct choice {
		void (*run)(struct sim *sim, struct choice *c);
		struct sim_node *node;
		struct conn *conn;
		unsigned end;
	} *choices;
	size_t n_choices, room_choices;
	int64_t next; /* when something may be done that may not be yet */
};

/* The accounts' keys, SIM_USERS_MAX of them; set by sim_create. */
extern const char *const *sim_users;

/* True if it has a link with each node that it should have one with. */
bool sim_is_linked(struct sim *sim, struct sim_node *n);

/* It holds all users with all their mail. */
static inline bool sim_is_server(const struct sim_node *n)
{
	return !n->grants && !n->hold.is_thin && !(n->known && directory_is_thin(n->known, &n->id));
}

/* sim.c */
void sim_choice(struct sim *sim, struct choice c);
void sim_later(struct sim *sim, int64_t at);

/* node.c */
void node_init(struct sim *sim, unsigned index);
void node_found(struct sim_node *n);
void node_start(struct sim_node *n);
void node_stop(struct sim_node *n, bool crash);
struct keeper *node_keeper(struct sim_node *n, unsigned user);
void node_choices(struct sim_node *n);
/* In a large cluster: all that the node may do now, and what its links have to send. */
void node_turn(struct sim_node *n);
/* There is something to do then. */
void node_wakes(struct sim_node *n, int64_t at);
void node_commit(struct sim *sim, struct choice *c);
bool node_is_idle(const struct sim_node *n);
enum fail node_change(struct sim_node *n, struct directory_op *op, struct failure *why);
/* Lends the key with which the node signs vouchers. */
struct evp_pkey_st *node_signer(const struct sim_node *n);
void node_finish(struct sim_node *n);

/* members.c */
const struct roll *sim_roll(struct sim *sim, const struct directory *d);
void sim_forget_rolls(struct sim *sim);
bool sim_is_shared_on(struct sim_node *n, unsigned user);
struct node_set sim_known_from(const struct sim *sim, unsigned node);

/* meeting.c */
/* Forgotten nodes return.  Then nodes that lost sight of others, which still know them, join again. */
void sim_meet(struct sim *sim);
/* Merges the other node's directory into that of `n`.  False: that has failed. */
bool sim_merge_directory(struct sim_node *n, const struct sim_node *other);

/* forgotten.c */
/* True if the server had no record of `n`, and has readmitted it.  `may_wait`: the call may let time pass. */
bool sim_present_vouchers(struct sim_node *n, struct sim_node *server, bool may_wait);
/* True if the server would accept them, by what is on the two disks. */
bool sim_is_vouched_for(const struct sim_node *n, const struct sim_node *server);

/* node_peers.c: keepers, links and membership */
#define FETCH_HELD_HERE  2000  /* octets: a small mailbox already has trees that go to the store ahead */
#define FETCH_HELD_LARGE 40000 /* in a large cluster just one with some more: each time all is packed */
void node_peers_start(struct sim_node *n);
void node_peers_tick(struct sim_node *n);
/* Of a node that stops: who waits to hear whether it may go on is told no. */
void node_peers_refuse(struct sim_node *n);
void node_note_directory(struct sim_node *n, struct directory *next);
/* Of another node; takes it over. */
bool node_join_directory(struct sim_node *n, struct fetched *theirs);

/* network.c */
void network_choices(struct sim *sim);
/* In a large cluster: all that may be done now at the node's ends.  False: nothing. */
bool network_turn(struct sim_node *n);
void network_dial(struct sim_node *n);
void network_tick(struct sim_node *n);
/* All ends of the node close, and say nothing. */
void network_node_gone(struct sim_node *n);
void network_finish(struct sim *sim);

/* shown.c */
void shown_state(struct sim *sim, struct sim_node *n, unsigned user, const struct oid *commit);
void shown_to_clients(struct sim_node *n, unsigned user, struct keeper *k); /* after shown_state */
void shown_asked(struct asked *a, const struct op *op);
void shown_cut_off(struct asked *a); /* the node crashed over it */
void shown_answer(struct asked *a, enum fail class, const struct op_result *result);
struct letter *shown_letter(struct sim *sim, const struct guid *guid, unsigned user);
struct box *shown_box(struct sim *sim, unsigned user, const struct guid *id);
/* Returns the first name of the UID, or the one after `last`; NULL: there are no more. */
struct name *shown_next_name(const struct box *b, uint32_t uid, const struct name *last);
struct shown *shown_on(const struct box *b, unsigned node); /* NULL: it has shown nothing of it */
void shown_unhold(struct sim *sim, struct shown *s); /* the node does not show what it did there */
void shown_forget(struct sim *sim, struct box *b, unsigned node); /* it never did */
void shown_untouch(struct sim *sim); /* nothing follows from what was held and unheld */
void shown_free_box(struct box *b);
void shown_check_end(struct sim *sim, unsigned node);
void shown_finish(struct sim *sim);

/* shown_lost.c */
/* The node leaves: all that it acknowledged is elsewhere. */
void shown_leaves(struct sim *sim, struct sim_node *n);
void shown_image(struct sim *sim, struct sim_node *n);
/* Makes an image of a running node, and starts a stopped one from it, with its clock as it is (members.c). */
void sim_make_image(struct sim_node *n);
void sim_start_from_image(struct sim_node *n);
/* What was on the node's disk is gone, and what it alone knew with it. */
enum lost { LOST_FOR_EVER, LOST_SINCE_IMAGE };
/* True if that block of UIDs, or that UIDVALIDITY, belongs to one of the lanes. */
bool shown_is_of_lanes(const struct lanes *lanes, uint64_t number);
struct node_set shown_nodes(const struct sim *sim);
void shown_disk_lost(struct sim *sim, struct sim_node *n, enum lost how);
/* The message is promised to nobody any more (within.h, L1). */
void shown_no_copy_is_left(struct sim *sim, struct letter *l);
/* The node has erased the account, and a disk that had confirmed it may be lost. */
void shown_erased(struct sim *sim, struct sim_node *n, unsigned user);
/* Some node that stays knows less than before. */
void shown_forget_unheard(struct sim *sim);

#endif
