/* tests/imap/host.h - a node for sessions of one user: the real store and the real mailboxes in a folder that goes with
 * it, a clock that stands still, and a disk that can be slow.
 *
 * Ops are applied and made durable one by one, in the order in which they came.  All sessions of the node are of the
 * same user, by whatever password `secret` is; host_user begins anew with another one. */
#ifndef TESTS_IMAP_HOST_H
#define TESTS_IMAP_HOST_H

#include "lib/base/clock.h"
#include "imapd/claims.h"
#include "imapd/sort_cache.h"
#include "imapd/imapd.h"
#include "imapd/together.h"

#define HOST_START_UNIX_S 1795360306 /* Sun, 22 Nov 2026 15:11:46 +0000 */
#define HOST_WARM_MAX     256u
#define HOST_LANE_AWAY    8u
#define HOST_USER         "fred"
#define HOST_PASSWORD     "secret"
#define HOST_GUEST        "bob"

struct node {
	char path[64];
	struct objstore *store;
	struct summary_cache *cache;
	struct search_index *index; /* made when it is first asked … */
	bool index_rests;           /* … and brought up to date then, but for this */
	struct rng_seeded rng;       /* of sessions and ops: begins anew with each user */
	struct rng_seeded store_rng;
	struct clock clock;
	int64_t now_ms;    /* since its start, at which the wall clock showed HOST_START_UNIX_S */
	unsigned users;    /* so far: the last one's ref is refs/mail/fredN */
	struct home *home; /* newest durable state */
	struct home *away; /* the same of a second node, of lane HOST_LANE_AWAY, while the two cannot talk; else NULL */
	struct oid damaged;          /* an object that cannot be read; zeros: none */
	struct claims claims;
	struct orders *orders;
	struct scram_keys keys;
	bool slow; /* answers wait until host_answer, and nothing is in memory until it is warmed; hosts that are
	            * made then have a search index */
	struct oid warm[HOST_WARM_MAX]; /* … the last of what was */
	unsigned n_warm;
	uint32_t lane;                 /* of the node, and … */
	uint16_t reachable;           /* … bit i: it can ask lane i's for UIDs */
	enum fail trouble;            /* what the disk says to the next op */
	int64_t room_left, room_held; /* octets of messages under way */
	struct quota quota;           /* of the user; 0: no limit */
	struct summary_to_keep *to_keep;
};

void node_init(struct node *n);
void node_finish(struct node *n);
/* A new user: without mailboxes, or as a state of another. */
void node_user(struct node *n, struct home *begin);
/* From here on there is a second node that this one cannot reach; until they meet again and join what they have. */
void node_part(struct node *n);
void node_meet(struct node *n);
/* The node begins anew, and cannot read that mailbox. */
void node_damage(struct node *n, struct view mailbox);
/* Applies the op, takes it over; asserts that this works. */
void node_apply(struct node *n, struct op *op);
/* Makes the account one that was written in that format (old_states.h). */
void node_make_old(struct node *n, unsigned format);
/* Applies the op there (`away`: at the second node), takes it over.  On FAIL_NONE the result is the caller's to finish. */
FAIL_CHECK enum fail node_try(struct node *n, bool away, struct op *op, struct op_result *result, struct failure *why);
/* What a session's host needs: a disk that may be slow, what is read ahead of it, memory for messages. */
FAIL_CHECK enum fail node_read_cold(struct node *n, struct source *s, const struct oid *id, enum object_type *type,
			       struct buf *out, struct failure *why);
void node_warm(struct node *n, struct source *s);
bool node_lend(struct node *n, int64_t octets);
/* All messages so far have been shown: none of them is recent. */
void node_claim_all(struct node *n);
/* Puts into the cache what sessions built: between their steps. */
void node_keep_summaries(struct node *n);

/* One session's host. */
struct host {
	struct imap_host imap;
	struct node *node;
	struct source source;
	struct imap_session *session;
	bool away; /* at the second node, while there is one */
	enum { HOST_NOTHING, HOST_LOGIN, HOST_WARM, HOST_OP, HOST_INDEX } waits;
	struct search_question *question;
	enum fail login; /* its answer */
	struct op *ops[TOGETHER_PARTS_MAX]; /* the session's, in their order … */
	unsigned n_ops, next_op;      /* … and the one that is answered next */
};

void host_init(struct host *h, struct node *n);
/* Answers what the session waits for; false if that is nothing. */
bool host_answer(struct host *h);

#endif
