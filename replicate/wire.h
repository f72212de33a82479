/* replicate/wire.h - the messages between two peers, as octets (docs/replication.md, "Messages").
 *
 * A frame is its length (varint, of what follows), its type (1 octet), its fields.  Varints are LEB128, unsigned, at most
 * 10 octets, shortest form only; a signed number is zigzag first; "text" is a varint length and octets; an id is 20 octets.
 * A frame is at most WIRE_FRAME_MAX octets: what does not fit (large messages) travels in pieces on request (WANT).
 *
 * Much repeats from frame to frame, so each direction of a link has a context that both ends build alike from what passed:
 * users and node names by number, the last mailbox, time and lane of an op, and the last blobs.  A context is bounded, and
 * begins anew with each link.  Whatever is not canonical, too long or out of order is FAIL_REFUSED, and the link ends.
 * Nothing here blocks.
 *
 * This is version 9.  Of a node that does not speak it, only the beginning of HELLO is read, which all versions share. */
#ifndef REPLICATE_WIRE_H
#define REPLICATE_WIRE_H

#include "mailbox/op.h"

#define WIRE_VERSION 9u
#define WIRE_RANGE_MIN 1024u /* bytes: the least `max` of a want */

enum wire_type {
	WIRE_HELLO = 1, /* first in each direction */
	WIRE_BYE,       /* the link ends: text says why, for people */
	WIRE_PING,      /* number; answered by PONG with it */
	WIRE_PONG,      /* … and of how many users messages are still lacking there */
	WIRE_REACH,     /* lanes of nodes that the sender is linked with */
	WIRE_DIGEST,    /* of all heads that both hold: see replicate/digest.c */
	WIRE_HEAD,      /* ref, commit: the sender's is there, durable; `want`: tell me yours */
	WIRE_STEPS,     /* ref, base, steps, result: how the sender's head moved */
	WIRE_ACK,       /* ref, commit: it is durable here; unless `partial`, with all that it names */
	WIRE_WANT,      /* objects, or the rest of them */
	WIRE_OBJECTS,   /* answer to WANT, in its order, perhaps in several frames */
	WIRE_OTHERS,    /* ref, commit, text: which of the lanes that the sender reaches have it durable, too; a bit
	                   for each, in their order, the lowest of an octet first */
	WIRE_FACTS,     /* text: what is told in passing (facts.h) */
	WIRE_QUERY,     /* number, kind, text: a read-only request (query.h) */
	WIRE_ANSWER,    /* that number, text: the answer, or why it has failed */
	WIRE_TYPES,
};

/* HELLO. */
struct wire_hello {
	unsigned version, version_least; /* that the sender speaks: the highest and the lowest */
	unsigned format;                 /* that it writes */
	struct oid directory;            /* the sender's refs/cluster */
	/* Only from a sender that speaks WIRE_VERSION: */
	uint32_t lane;       /* that it works with */
	unsigned format_max; /* the highest format of trees that it can read */
	bool thin;           /* it may lack bodies on purpose */
};

/* True if WIRE_VERSION is among the sender's versions. */
bool wire_hello_has_our_version(const struct wire_hello *h);

/* A digest of heads: `level` 0: one sum over all; 1: WIRE_BUCKETS of them. */
#define WIRE_BUCKETS 256u
struct wire_digest {
	unsigned level;
	uint64_t sums[WIRE_BUCKETS]; /* level 0: one */
};

/* One step of a user's state.  A join's other parent is told by its id: whoever does not know it asks for the objects of
 * the result. */
struct wire_step {
	enum { STEP_OP, STEP_JOIN } kind;
	struct op *op;    /* STEP_OP.  Decoding: the receiver's own, with its blobs; lane, node, time as they were made */
	struct oid other; /* STEP_JOIN */
};

struct wire_steps {
	struct oid base, result;
	struct wire_step *steps;
	unsigned n;
};

struct wire_want {
	struct oid id;
	uint64_t from; /* octets that are here already */
	enum wire_form {
		WANT_WHOLE,
		WANT_RANGE,   /* at most `max` bytes */
		WANT_OUTLINE, /* of the message whose stored form is `id`, as a blob (mime/outline.h) */
		WANT_DELTA,   /* the object, or its difference from `base` (delta.h) */
	} form;
	uint32_t max;
	struct oid base;
};

struct wire_object {
	struct oid id;
	bool lacking;          /* the sender does not have it (any more); nothing follows */
	bool is_unavailable;   /* with `lacking`: the sender has it in a bucket that it cannot read now */
	enum object_type type;
	uint64_t len, from;    /* octets of the whole; where this piece begins */
	struct view octets;    /* the piece */
	bool is_delta;         /* `len`, `from` and `octets` are those of the delta */
};

struct wire_message {
	enum wire_type type;
	struct view ref;       /* HEAD, STEPS, ACK, OTHERS: user's name, or empty: refs/cluster */
	struct oid commit;     /* HEAD, ACK, OTHERS */
	bool want;             /* HEAD */
	bool complete;         /* ACK, to a thin node: the sender has all bodies of the user's mail on disk */
	bool partial;          /* ACK: messages of that user are still to come there */
	uint64_t number;       /* PING, PONG, QUERY, ANSWER */
	struct lane_set *lanes; /* HELLO, REACH: of nodes that the sender is linked with; decoding: a reference */
	uint64_t lacking;      /* PONG: users */
	uint64_t clock_s;      /* PING, PONG: the sender's time, seconds since 1970 */
	struct view text;      /* BYE, OTHERS, FACTS, QUERY, ANSWER */
	struct view kind;      /* QUERY */
	bool failed;           /* ANSWER */
	struct wire_hello hello;
	struct wire_digest digest;
	struct wire_steps steps;
	struct wire_want *wants;
	struct wire_object *objects;
	unsigned n;            /* of wants or objects */
	struct arena arena;    /* decoding: holds all of it */
};

/* One direction's context. */
struct wire_context;
struct wire_context *wire_context_create(void);
void wire_context_destroy(struct wire_context **c);

/* Whether time counts for more than octets from here on: `busy`, messages are deflated in less than half the time, for 5
 * octets more in a hundred. */
void wire_hurry(struct wire_context *c, bool busy);
/* Whether nothing is deflated from here on: the other end takes that as well. */
void wire_send_as_is(struct wire_context *c, bool as_is);

/* From here on, ops only name the messages that they add: the other end is thin. */
void wire_name_messages(struct wire_context *c);

/* Appends the message's frame.  False: it does not fit WIRE_FRAME_MAX or `out`, or an op in it has a part past its bound
 * (base/limits.h), and can only be sent as objects; then nothing was appended and the context is as before. */
bool wire_put(struct wire_context *c, const struct wire_message *m, struct buf *out);

/* Cuts the first whole frame off the front of `in`.  FAIL_AGAIN: there is no whole one yet.  FAIL_REFUSED: the peer broke the
 * protocol.  On FAIL_NONE give the message back with wire_message_finish. */
FAIL_CHECK enum fail wire_take(struct wire_context *c, struct buf *in, struct wire_message *out, struct failure *why);
/* The same from octets that stay where they are: cheaper where many frames lie in one buffer. */
FAIL_CHECK enum fail wire_cut(struct wire_context *c, struct view *in, struct wire_message *out, struct failure *why);
/* Also gives back ops that nobody took (set steps[i].op to NULL to keep one). */
void wire_message_finish(struct wire_message *m);

/* May a blob of this many octets travel in a step? */
bool wire_blob_fits(size_t len);

#endif
