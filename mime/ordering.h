/* mime/ordering.h - a message's sort keys for SORT and THREAD (RFC 5256, RFC 5957), and its THREADID (RFC
 * 8474).
 *
 * These keys, an "ordering", are built from the header alone, so they are cheap.  They are cached separately from the
 * summary (cache.h): sorting a mailbox reads the orderings of all its messages, which should be stored close together.
 *
 * Texts are normalized for i;unicode-casemap (RFC 5051): in title case, decomposed, and without NULs.  Ids are hashes,
 * because they are only compared for equality; 0 means none.  Safe from any thread. */
#ifndef MIME_ORDERING_H
#define MIME_ORDERING_H

#include "lib/base/buf.h"
#include "lib/base/fail.h"

enum ordering_text {
	ORDERING_SUBJECT, /* the base subject (RFC 5256 2.1)                                */
	ORDERING_FROM,    /* the local part of the first address */
	ORDERING_TO,
	ORDERING_CC,
	ORDERING_DISPLAYFROM, /* its display name, or else "mailbox@host" (RFC 5957 3) */
	ORDERING_DISPLAYTO,
	ORDERING_TEXTS,
};

#define THREAD_ID_LEN 16u /* bytes */

struct ordering {
	int64_t sent;        /* the Date field, seconds since 1970; INT64_MIN: missing or invalid */
	uint64_t id;         /* of the Message-ID                        */
	uint64_t subject;    /* of the whole base subject                */
	struct view thread;  /* THREAD_ID_LEN bytes: the computed thread id, which thread_table.h may override */
	bool is_reply;       /* "Re:", "Fwd:" or similar was removed */
	uint32_t references; /* number of referenced ids, oldest first; see ordering_reference */
	struct view reference_octets;
	struct view text[ORDERING_TEXTS]; /* each truncated to ORDERING_TEXT_MAX bytes */
};

#define ORDERING_TEXT_MAX       1000u /* bytes; ours */
#define ORDERING_REFERENCES_MAX 100u  /* ours; beyond that, the first and the last ones are kept */
#define ORDERING_LEN_MAX        8192u /* bytes of a whole ordering */

/* Appends the ordering of a message that begins with `header`.  Never fails, whatever the input. */
void ordering_build(struct view header, struct buf *out);

/* Parses an ordering.  FAIL_CORRUPT: not an ordering of this version. */
enum fail ordering_open(struct view octets, struct ordering *out);
uint64_t ordering_reference(const struct ordering *o, uint32_t i);

/* True if the header has an In-Reply-To or References field. */
bool ordering_has_references(struct view header);
/* Returns the first id in In-Reply-To, or 0.  An ordering lacks it if the message has References. */
uint64_t ordering_in_reply_to(struct view header);

/* Returns the base subject (RFC 5256 2.1) of an unfolded subject in title case.  Sets `is_reply` if a reply or forward
 * marker was removed. */
struct view subject_base(struct view subject, bool *is_reply);
/* Returns the *topic* of a base subject: without the prefixes of other languages too, such as "AW:" and "SV:".
 * Conversations go by it (threader.h); SORT and THREAD must not. */
struct view subject_topic(struct view base);
/* Returns the id of a message's topic. */
uint64_t ordering_topic(const struct ordering *o);
/* Computes the thread id that a reply would have with "Re:" for such prefixes.  For other messages, it is o->thread. */
void ordering_topic_thread(const struct ordering *o, uint8_t out[THREAD_ID_LEN]);

#endif
