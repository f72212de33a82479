/* mailbox/parts.h - messages stored in parts (docs/internals/format.md, "Messages in parts").
 *
 * A large message is a tree of *pieces*, blobs that give back its bytes when they are joined in order.  An attachment
 * is a piece of its own, decoded, so all messages that carry it share one object:
 *
 *     000,S=812              bytes of the message, as they are
 *     001,S=3000000,W=76     stands for its base64 in lines of 76 characters, separated by CRLF
 *     002,S=48
 *
 * The pieces of a *sealed* message, however small it is, are compressed and encrypted (seal_piece.h):
 *
 *     000,S=733,P=812,K=5f0c2a9e41d7b386     812 bytes, for the key with that id
 *
 * A message's identity is the id that it would have as one blob (message.blob), whatever its *stored form*. */
#ifndef MAILBOX_PARTS_H
#define MAILBOX_PARTS_H

#include "mailbox/mailbox.h"

#define PARTS_BODY_MIN      (64u << 10) /* bytes of a body that is worth an object of its own; ours */
#define MESSAGE_PIECES_MAX  4096u       /* pieces of a message: three hexadecimal digits */
#define PIECE_SEPARATOR_MAX 4u          /* bytes between two lines of base64: two CRLF; ours */

struct age_key;
struct rng;

/* One entry of the tree. */
struct message_piece {
	struct oid blob;
	uint64_t size;                           /* bytes of the blob */
	uint64_t plain_size;                     /* bytes that it holds if it is sealed; else 0 */
	struct seal_key_id key;                  /* that it is sealed to */
	uint64_t width;                          /* characters of a base64 line; 0: the blob is not encoded */
	char separator[PIECE_SEPARATOR_MAX + 1]; /* white space between the lines; empty: CRLF */
	bool is_unpadded;                        /* the final '=' characters are missing */
};

/* Parses entry number `index` of a tree of pieces.  False if it is not in canonical form. */
bool piece_parse(const struct tree_entry *e, unsigned index, struct message_piece *out);
/* Returns the bytes between two lines of an encoded piece. */
struct view piece_separator(const struct message_piece *p);
/* Returns the bytes of the piece's content: the blob, or what it holds if it is sealed. */
uint64_t piece_content_size(const struct message_piece *p);
/* Returns the number of message bytes that the piece stands for. */
uint64_t piece_length(const struct message_piece *p);

/* Writing. --------------------------------------------------------------------------------------------------------- */

/* The stored form of one message, in memory.  Immutable; any thread may take a reference. */
struct parts {
	unsigned refs;
	struct oid id;          /* of `tree` */
	struct seal_key_id key; /* that the pieces are sealed to, if any */
	struct buf tree;
	struct blob **pieces;
	size_t n;
	bool is_promised; /* on a thin node: the pieces have ids and lengths, but no bytes */
};

/* A range of a message that becomes a piece of its own. */
struct parts_range {
	size_t at, len;
	bool is_base64; /* as declared; it is decoded only if that is reversible */
};

/* Cuts `message` at the ranges, which ascend and do not overlap.  The result is checked to give back the message.
 * Takes some milliseconds per MB: run it in a job. */
struct parts *parts_create(struct view message, const struct parts_range *ranges, size_t n);
/* Returns the same pieces, each encrypted to `public`.  `plain` must not be sealed.  Run it in a job, too. */
struct parts *parts_seal(const struct parts *plain, const struct age_key *public, struct rng *rng);
/* Returns a message of `plain_size` bytes that is sealed in one piece, which it takes over. */
struct parts *parts_of_sealed_piece(struct blob *piece, bool is_promised, uint64_t plain_size,
				    const struct seal_key_id *key);
/* True if it is such a message. */
bool parts_is_sealed_piece(const struct parts *p);
struct parts *parts_ref(struct parts *p);
void parts_unref(struct parts **p);
/* Returns the bytes of memory that the pieces and their tree take. */
size_t parts_size(const struct parts *p);
/* Adds the pieces and their tree to the change. */
void parts_add_to_change(const struct parts *p, struct change *c);

/* Reading.  All readers of messages use these, with the id from message_stored. --------------------------------------
 */

/* Appends the message whose stored form is `stored`.  Fails as the source does, and then leaves `out` as it was; after
 * FAIL_AGAIN the source has noted the missing pieces.  FAIL_CORRUPT: the object is no message.  FAIL_REFUSED: it is
 * longer than `out` may grow; no piece was read.  FAIL_LOCKED: it is sealed, and source.keys lacks its key. */
enum fail content_read(struct source *s, const struct oid *stored, struct buf *out, struct failure *why);
/* The same for at most `len` bytes from offset `at`.  Reads only the pieces that overlap them.  A large piece is handed
 * to source.keep, since clients read an attachment range by range. */
enum fail content_read_range(struct source *s, const struct oid *stored, uint64_t at, uint64_t len, struct buf *out,
			     struct failure *why);

/* Returns FAIL_LOCKED, and tells a user why the message cannot be read. */
enum fail piece_fail_locked(struct failure *why);

/* True if the source's store lacks message bodies on purpose (objstore/promise.h). */
bool source_is_thin(const struct source *s);
/* True if it keeps older bodies in a bucket (objstore/cold.h). */
bool source_has_bucket(const struct source *s);
/* True in either case.  Such a node lists mail from outlines. */
bool source_has_remote_bodies(const struct source *s);

/* For readers that choose pieces themselves. */
struct piece_list {
	struct message_piece *at;
	size_t n; /* 0: the message is stored whole */
};
/* Reads the stored form of a message in parts as it is, so a sealed one needs no key.  Fails as content_read does. */
enum fail parts_read(struct source *s, const struct oid *stored, struct parts **out, struct failure *why);

/* Lists the pieces of a message in parts, or appends a message that is stored whole.  Fails as content_read does. */
enum fail content_open(struct source *s, const struct oid *stored, struct piece_list *pieces, struct buf *whole,
		       struct failure *why);
void piece_list_finish(struct piece_list *pieces);
/* Appends the bytes of the message that the piece stands for.  Fails as content_read does. */
enum fail piece_read(struct source *s, const struct message_piece *p, struct buf *out, struct failure *why);

#endif
