/* replicate/peers.h - the links of a node (docs/replication.md): hello, who is there, what users' keepers send and ask,
 * objects served and fetched.
 *
 * A link is a machine that eats octets and makes octets; who holds its socket calls link_take when some came, and sends what
 * link_out has.  All of it belongs to one thread; what waits for the disk is a job.  Users' states are the business of their
 * keepers, to which and from which messages travel as calls of the host.
 *
 *  (P1) A link that lags costs a fixed amount of memory: past a part of it users' heads are told alone, past all of it the link
 *       ends.
 *  (P2) Whatever a peer sends is bounded before it is kept, and believed only by its hash.
 *  (P3) One link a pair of nodes; of two the one that the node with the lesser id dialled stays, of two alike the newer.
 *  (P4) A link needs WIRE_VERSION and FORMAT_MAX.  A node of another release is partitioned until one of the two is upgraded. */
#ifndef REPLICATE_PEERS_H
#define REPLICATE_PEERS_H

#include "lib/base/clock.h"
#include "lib/base/jobs.h"
#include "lib/base/log.h"
#include "mailbox/directory.h"
#include "replicate/gossip.h"
#include "replicate/fetched.h"
#include "replicate/hold.h"
#include "replicate/link_activity.h"
#include "replicate/peer_release.h"
#include "replicate/query.h"
#include "replicate/replica.h"

struct peers;
struct link;
struct projections;
struct summarizer;

/* What the directory has of a member. */
struct peer_member {
	uint32_t lane;
	bool limited; /* holds some users alone */
	char name[NODE_NAME_MAX + 1];
	bool thin; /* in link_up: as its HELLO says, which holds for as long as the link lasts */
	bool takes_references; /* in link_up: steps to it may refer to their messages (step_bodies.h) */
	bool was_outdated; /* its last HELLO was PEER_IS_OUTDATED */
	unsigned n_leavers; /* among the users of a limited member (mailbox/thin/leaver.h) */
};

struct peers_host {
	bool (*member)(struct peers_host *h, const struct node_id *id, struct peer_member *out);
	bool (*holds)(struct peers_host *h, const struct node_id *id, struct view user);
	/* To all keepers. */
	void (*link_up)(struct peers_host *h, unsigned slot, const struct node_id *id, const struct peer_member *m);
	void (*link_down)(struct peers_host *h, unsigned slot);
	/* `slot` PEERS_MAX: the lanes that can be asked for UIDs.  Else: those of the nodes with which the peer there is linked.  Lent. */
	void (*reach)(struct peers_host *h, unsigned slot, struct lane_set *lanes);
	void (*compared)(struct peers_host *h, unsigned slot); /* it holds all users, and has told of all heads that differ */
	/* To one user's, which is loaded if need be. */
	void (*message)(struct peers_host *h, unsigned slot, struct view user, struct replica_message *m);
	void (*fetched)(struct peers_host *h, unsigned slot, struct view user, struct fetched *f, bool whole);
	/* Zeros: all that was fetched from there before. */
	void (*filled)(struct peers_host *h, unsigned slot, struct view user, const struct oid *commit);
	/* Another directory is there, whole; taken over.  Then peers_directory_moved, if it made a difference. */
	void (*directory)(struct peers_host *h, struct fetched *f);
	/* The link has something to send, or is to be closed. */
	void (*stirred)(struct peers_host *h, struct link *l);
	/* As leaver_is (mailbox/thin/leaver.h); asked only about members whose n_leavers is not 0. */
	bool (*is_leaver)(struct peers_host *h, struct view user);
};

struct peers_options {
	struct peers_host *host;
	struct objstore *store;
	struct jobs *jobs;
	struct runq *home; /* of the thread that all of this belongs to */
	struct clock *clock;
	struct node_id me;
	size_t out_max;      /* 0: PEER_OUT_MAX_DEFAULT */
	int64_t patience_ms; /* how long another node that steps in for one that was lost is left alone with it */
	size_t held_max;     /* 0: FETCH_HELD_MAX; less, that a test sees more of it */
	bool as_is;          /* nothing is deflated: for many nodes in one process */
	struct projections *projections; /* for limited peers; NULL: they get refs/cluster itself */
	struct facts *facts; /* told in passing; NULL: none are */
	struct clock_trust *trust; /* is told the peers' clocks; may be NULL */
	const struct hold_policy *hold; /* copied; NULL: the node is not thin */
	struct summarizer *summarizer;  /* keeps the outlines of a thin node; NULL: none are fetched */
	query_handler *answer;          /* of the peers' queries; NULL: all are refused */
	void *answer_ctx;
	struct link_activity *activity; /* by slot; may be NULL */
};

/* Adds to a line which node it is about: `peer=ID`, and `name=NAME` if it is a member. */
void peers_log_node(struct log_line *line, struct peers_host *h, const struct node_id *id);

struct peers *peers_create(const struct peers_options *o);
/* All links must be closed. */
void peers_destroy(struct peers **p);
/* Whether jobs are under way: destroy waits for none of them, its caller does. */
bool peers_is_idle(const struct peers *p);

/* True if this node may lack bodies on purpose: its policy is thin, or it was and not all bodies are back yet.
 * Links end when this changes.  Other threads ask objstore_is_promisor. */
bool peers_is_thin(const struct peers *p);
/* Returns the number of sealed accounts that have kept this server from becoming thin for some seconds.  Any thread. */
size_t peers_overdue_handover(const struct peers *p);
/* Replaces `patience_ms` of the options. */
void peers_set_patience(struct peers *p, int64_t patience_ms);
/* Replaces the policy (copied). */
void peers_set_hold(struct peers *p, const struct hold_policy *policy);

/* Links.  ---------------------------------------------------------------------------------------------------------- */

/* A connection to that member stands, both sides' keys are verified. */
struct link *link_open(struct peers *p, const struct node_id *id, bool dialled);
/* Reports the shortest round trip that the connection has seen.  Until then, the peer counts as distant. */
void link_note_least_rtt(struct link *l, uint32_t rtt_us);
/* Reports that bytes have arrived, even if they are only a part of a TLS record.  link_take does so itself. */
void link_note_input(const struct link *l);
void link_close(struct link **l);
/* Takes the whole frames at the front of `in`.  False: the link is to be closed once link_out is sent; `link_why` says why. */
bool link_take(struct link *l, struct buf *in);
struct buf *link_out(struct link *l);
/* Some of link_out went out. */
void link_sent(struct link *l);
bool link_is_over(const struct link *l);
const char *link_why(const struct link *l);
const struct node_id *link_id(const struct link *l);
unsigned link_slot(const struct link *l); /* PEERS_MAX: not greeted yet */
/* The lane that the peer works with, as it greeted; 0: not greeted yet. */
uint32_t link_lane(const struct link *l);
/* What the peer's HELLO has shown.  Unless it is PEER_IS_COMPATIBLE, the link has ended. */
enum peer_release link_peer_release(const struct link *l);
/* True if the peer's HELLO says that it is thin. */
bool link_is_thin(const struct link *l);
/* Asks of how many users the peer lacks messages; link_lacking is true once it has answered that. */
void link_ask_lacking(struct link *l);
bool link_lacking(const struct link *l, uint64_t *users);
/* True if the peer has leavers, has had time to learn that, and has no change that is not durable here, with its messages. */
bool link_has_handed_in(const struct link *l);
/* Every second or so, of each link. */
void link_tick(struct link *l);
/* The peer's refs/cluster, as it told last. */
const struct oid *link_directory(const struct link *l);
/* Whether the peer has ended the link because this node is no member any more. */
bool link_dismissed(const struct link *l);
/* Whether all that the peer's directory had is in ours: when link_await_directory was called last, or else when it greeted.
 * That it has gone on since makes no difference. */
bool link_directory_is_joined(struct link *l);
void link_await_directory(struct link *l);
/* NULL: no link with that node; in that slot. */
struct link *peers_link(struct peers *p, const struct node_id *id);
struct link *peers_slot(struct peers *p, unsigned slot);
bool peers_any(const struct peers *p);          /* is any linked? */
bool peers_any_whole(const struct peers *p);    /* … that holds all users? */
bool peers_any_compared(const struct peers *p); /* … and has told of all heads that differ? */

struct link_stats {
	int64_t opened_ms, heard_ms; /* steady */
	int64_t rtt_us;              /* -1: not known */
	int64_t clock_ahead_s;       /* the peer's clock, before ours */
	uint64_t fetches, fills;     /* users that are still to come */
	uint64_t fill_messages, fill_octets;
	uint64_t unconfirmed; /* users whose head of the comparison the peer has not answered: it may still lack them */
	uint64_t prefetches, prefetch_bytes; /* outlines and bodies that this thin node has yet to fetch over the link */
	const char *prefetch_failure;        /* why that has failed for a minute, or NULL; valid until the loop continues */
	bool dialled;
	bool is_comparing; /* the peer, also a limited one, has yet to tell of all heads that differ */
	bool compared; /* the peer holds all users, and has told of all heads that differ */
	bool cluster_home_comes; /* it has told a state of it that is not durable here yet, fetched or not */
};
void link_stats(const struct link *l, struct link_stats *out);

/* Objects. --------------------------------------------------------------------------------------------------------- */

/* Objects that are lacking here, or damaged, and are wanted of whoever has them (need.c). */
struct need {
	struct oid *ids;
	bool *came;                   /* of each, once done: it is here, durable */
	unsigned n;
	const struct oid *outlines;   /* if not NULL, the outlines of these messages are wanted; `ids` are their stored forms */
	struct view user;             /* whose outlines they are */
	bool are_promised;            /* they were absent, not damaged: one that is here meanwhile has come */
	void (*done)(struct need *n); /* once; may be called before peers_need returns */
	void (*denied)(struct need *n, const struct node_id *peer, const struct oid *id); /* it lacks that; may be NULL */
	/* The peers': */
	struct need *next;
	uint64_t asked_slots;         /* bit: the link in that slot was asked */
	unsigned askings;             /* not ended yet */
	int64_t since_ms, moved_ms, asked_ms; /* steady: when it began, something came, a link was asked */
};

/* `came` is all false.  `n` is the peers' until it is done.  On a thin node, that takes as long as bytes arrive. */
void peers_need(struct peers *p, struct need *n);
/* Has the next tick look for the messages of incomplete accounts, without the usual pause. */
void peers_resume_soon(struct peers *p);
/* Every second or so. */
void peers_tick(struct peers *p);

/* From keepers. ---------------------------------------------------------------------------------------------------- */

void peers_send(struct peers *p, unsigned slot, struct view user, struct replica_message *m);
void peers_fetch(struct peers *p, unsigned slot, struct view user, struct fetched *f);
/* A client now waits for the user's background fetch, if there is one. */
void peers_hurry(struct peers *p, unsigned slot, struct view user);
/* A state that was fetched whole is the user's now, or never will be. */
void peers_fill(struct peers *p, unsigned slot, struct view user, const struct oid *commit, bool ours);
/* Whether messages of that user may be lacking here: refs/partial/USER stands. */
bool peers_is_partial(struct objstore *store, struct view user);
/* There are new facts: tells all peers. */
void peers_tell_facts(struct peers *p);
/* refs/cluster has moved: tells all peers; members that left are cut off. */
void peers_directory_moved(struct peers *p);

#endif
