/* replicate/gossip.h - gossip between nodes: short facts that expire, such as a ban or a counter
 * (docs/internals/replication.md, "In passing").
 *
 * A node keeps facts in memory.  It sends them to all linked peers at once, and to other peers when they connect.  A
 * restarted node gets them back from its peers.
 *
 * (F1) Of two facts about one subject, the greater rank wins; with equal ranks, the greater text.  The later expiry
 *      always wins.  So the order of arrival does not matter.
 * (F2) There are at most FACTS_MAX facts of a kind.  Beyond that, the least recently changed one is evicted.
 * (F3) A limited node is sent no label keys, no facts about users, and reports only as gossip_report.h restricts them.
 *      Nothing but label keys is accepted from it, and too few of those to evict any.
 * (F4) A label key does not expire, so that a wrong clock cannot keep it from a peer.  Each node forgets it by itself.
 * (F5) Label keys are sent only after facts_share_label_keys, or once a peer has sent one.  So they cost a cluster
 *      without sealed mail no traffic.
 *
 * Thread-safe.  Nothing here blocks. */
#ifndef REPLICATE_GOSSIP_H
#define REPLICATE_GOSSIP_H

#include "lib/base/buf.h"
#include "lib/base/limits.h"
#include "mailbox/nodes.h"

/* These numbers are part of the wire protocol.  A node skips unknown kinds. */
enum fact_kind {
	FACT_BAN = 1,   /* a banned network: bans.h */
	FACT_LOGIN,     /* a recent login from a network */
	FACT_COUNT,     /* an event counter; each node counts separately */
	FACT_SEEN,      /* a sender and recipient pair, for greylisting */
	FACT_CHALLENGE, /* a pending ACME challenge, by token (lib/acme/acme.h) */
	FACT_SPENT,     /* a used two-factor code, or a revoked browser session */
	FACT_REPORT,    /* part of a node's report about itself (services/system/node_report.h) */
	FACT_PUSHED,    /* up to which change of an account push messages were sent (node/push/announce.h) */
	FACT_LDAP,      /* a node has synchronized with LDAP lately (services/ldap/service.h) */
	FACT_LABEL_KEY, /* a key of sender labels (queue/outbound/label_keys.h) */
	FACT_KINDS,
};

#define FACT_NO_EXPIRY       INT64_MAX /* (F4) */
#define COUNT_OF_NETWORK_MAX 3         /* a FACT_COUNT whose subject begins with a greater byte is about a user */

struct fact {
	enum fact_kind kind;
	struct node_id by;   /* the node that counts; zeros: any node may state the fact */
	struct view subject; /* at most FACT_SUBJECT_MAX bytes */
	struct view text;    /* at most FACT_TEXT_MAX bytes */
	uint64_t rank;
	int64_t until_s; /* expiry, Unix time */
};

/* A copy of a stored fact. */
struct known_fact {
	uint64_t rank;
	int64_t until_s;
	uint8_t subject[FACT_SUBJECT_MAX], text[FACT_TEXT_MAX];
	size_t subject_len, text_len;
};

struct facts;
struct facts *facts_create(void);
void facts_destroy(struct facts **f);

/* Merges a fact into the table (F1).  True if the table has changed. */
bool facts_note(struct facts *f, const struct fact *fact, int64_t now_s);
/* Looks up a subject; false if it is unknown.  `out` may be NULL. */
bool facts_find(struct facts *f, enum fact_kind kind, struct view subject, int64_t now_s, struct known_fact *out);
/* Copies all facts of a kind, most recently changed first, and returns their number.  Free *out with mem_free. */
size_t facts_list(struct facts *f, enum fact_kind kind, int64_t now_s, struct known_fact **out);

/* Removes a fact, on this node only. */
void facts_forget(struct facts *f, enum fact_kind kind, struct view subject);
/* Lowers the ranks of a kind that exceed `max`, on this node only. */
void facts_cap_rank(struct facts *f, enum fact_kind kind, uint64_t max);
/* Begins to send label keys (F5). */
void facts_share_label_keys(struct facts *f);
/* Sets a callback that runs, on the links' thread, when a peer has sent a new label key.  NULL removes it. */
void facts_watch_label_keys(struct facts *f, void (*arrived)(void *ctx), void *ctx);

/* True if a new fact of this kind would evict another. */
bool facts_is_full(struct facts *f, enum fact_kind kind, int64_t now_s);

/* Adds `n`, which may be 0, to the counter of node `by` for `subject`.  Returns the sum over all nodes. */
uint64_t facts_count(struct facts *f, const struct node_id *by, struct view subject, uint64_t n, int64_t until_s,
		     int64_t now_s);

/* For the links. ------------------------------------------------------------------------------------------------- */

/* Sets a callback that runs, on any thread, when this node has new facts for its peers.  NULL removes it. */
void facts_watch(struct facts *f, void (*news)(void *ctx), void *ctx);

/* The last change of each kind that was sent to a peer.  Zeros: nothing yet. */
struct facts_told {
	uint64_t upto[FACT_KINDS];
};

struct facts_peer {
	struct node_id id;
	bool is_limited; /* (F3) */
};

/* Appends the facts not yet sent to the peer, at most FACTS_FRAME_MAX bytes.  False: there are none. */
bool facts_tell(struct facts *f, struct facts_peer peer, struct facts_told *told, int64_t now_s, struct buf *out);
/* Merges the facts that a peer has sent.  False: the data is malformed. */
bool facts_take(struct facts *f, struct facts_peer peer, struct view octets, int64_t now_s);

#endif
