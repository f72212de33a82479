/* search/query.h - the query tree and its evaluator, for IMAP SEARCH (RFC 9051 6.4.4) and JMAP Email/query
 * (RFC 8621 4.4.1).
 *
 * A protocol adds nodes in prefix order and calls query_link.  Each node then names its successor for a match and for a
 * mismatch, with the cheapest operands first.  The state of an evaluation is therefore a single node number: it can be
 * suspended between any two nodes, and uses no stack however deeply the query nests.
 *
 * Nothing here does I/O.  Messages are read through struct query_reader, and searched by a helper if this is a node
 * (mime/isolation.h).  One thread at a time per query. */
#ifndef SEARCH_QUERY_H
#define SEARCH_QUERY_H

#include <limits.h>

#include "lib/base/mem.h"
#include "mime/mime.h"
#include "search/index.h"
#include "search/pattern.h"

enum query_op {
	QUERY_AND,      /* all operands match; true if there are none */
	QUERY_OR,       /* at least one operand matches */
	QUERY_NOT,      /* no operand matches */
	QUERY_UIDS,     /* the UID is in `uids` */
	QUERY_SIZE,     /* the size in bytes is in `range` */
	QUERY_RECEIVED, /* the arrival time is in `range` */
	QUERY_SENT,     /* midnight of the Date header field is in `range` */
	QUERY_SUMMARY,  /* all terms occur in the summary text `field` */
	QUERY_HEADER,   /* the header field `name` exists and contains all terms */
	QUERY_BODY,     /* all terms occur in text parts */
	QUERY_TEXT,     /* all terms occur in text parts or headers */
	QUERY_CUSTOM,   /* depends on the protocol's view of a message: query_reader.test decides */
};

/* What has to be read to evaluate a node, cheapest first. */
enum query_cost {
	QUERY_COST_METADATA,
	QUERY_COST_KEYWORDS,
	QUERY_COST_THREAD, /* metadata of the other messages in the thread */
	QUERY_COST_SUMMARY,
	QUERY_COST_HEADER,
	QUERY_COST_TEXT,
	QUERY_COST_STRUCTURE, /* the message is parsed again */
};

#define QUERY_UNINDEXED UINT_MAX

/* A search string. */
struct query_term {
	struct view folded; /* as mime_fold returns it */
	struct view joined; /* the same with runs of blanks collapsed, for header fields */
	unsigned slot;      /* set by query_add: position in search_question.texts, or QUERY_UNINDEXED */
	bool is_loose;      /* see query_term_loosen */
};

/* Both bounds are exclusive.  Times are seconds since 1970. */
struct query_range {
	int64_t above, below;
};
#define QUERY_ABOVE(n) ((struct query_range){ (n), INT64_MAX })
#define QUERY_BELOW(n) ((struct query_range){ INT64_MIN, (n) })

/* All pointers are borrowed, and must outlive the query. */
struct query_node {
	enum query_op op;
	enum query_cost cost; /* raised to the cost of `op` by query_add, and of the operands by query_link */
	unsigned parent;      /* an earlier node; ignored for the root, node 0 */
	enum summary_text field;
	struct query_range range;
	struct view name;
	const struct uid_range *uids; /* ascending and disjoint */
	struct query_term *terms;
	unsigned n_uids, n_terms;
	/* In place of terms, for QUERY_SUMMARY, QUERY_BODY and QUERY_TEXT.  Of the header, it sees only the summary
	 * texts: most patterns would match somewhere in trace fields and signatures. */
	const struct pattern *pattern;
	const void *arg; /* for query_reader.test */

	/* Set by query_link. */
	unsigned first, sibling; /* the cheapest operand; the parent's next operand; 0: none */
	unsigned next[2];        /* the successor after a mismatch, and after a match */
	bool required;           /* every result matches this node */
};

struct query {
	struct query_node *nodes;
	unsigned n, capacity;
	unsigned n_slots, slots_max; /* terms to look up in the index */
	struct view header_name;     /* the field of the current message that is decoded in … */
	struct buf header_values;
	struct pattern_work work; /* a caller that adds patterns checks it after each message (pattern_check_work) */
};

/* Building. -------------------------------------------------------------------------------------------------------- */

/* Starts an empty query.  Only the first `slots_max` indexable terms are looked up in the index. */
void query_init(struct query *q, unsigned slots_max);
/* Frees the nodes.  Accepts a zeroed struct. */
void query_finish(struct query *q);
/* Folds `text` into `arena`.  Fails as mime_fold does, with an output limit of `max` bytes. */
enum fail query_term_fold(struct view charset, struct view text, size_t max, struct arena *arena,
			  struct query_term *out);
/* Makes a folded term match as in webmail, not as in IMAP: regardless of accents (mime/accents.h), and for
 * QUERY_TEXT only in the header fields that a reader sees. */
void query_term_loosen(struct query_term *term, struct arena *arena);
/* Appends a copy of `node` and returns its number.  Invalidates pointers into q->nodes. */
unsigned query_add(struct query *q, const struct query_node *node);
/* Fixes the order of evaluation.  Call it once, after the last query_add; there must be a root. */
void query_link(struct query *q);
/* Returns the first QUERY_UIDS node that every result must match, or NULL. */
const struct query_node *query_required_uids(const struct query *q);
/* Fills in out->texts, allocated in `arena`, and out->n with the terms to look up in the index. */
void query_fill_question(const struct query *q, struct arena *arena, struct search_question *out);
/* What the index knows about a term in a message. */
enum query_hint { QUERY_UNKNOWN, QUERY_ABSENT, QUERY_PRESENT };
enum query_hint query_index_hint(const struct search_question *answer, unsigned slot, uint32_t uid);

/* Evaluating. ------------------------------------------------------------------------------------------------------ */

/* Access to the current message.  Results are borrowed until the next call.  Failures are passed to the caller of
 * query_step. */
struct query_reader {
	enum fail (*texts)(void *ctx, struct summary_texts *out, struct failure *why);
	enum fail (*header)(void *ctx, struct view *out, struct failure *why);
	/* The message's excerpt (mime/excerpt.h) is enough. */
	enum fail (*content)(void *ctx, struct view *bytes, struct summary *summary, struct failure *why);
	/* Returns query_index_hint for the term in `slot`.  If the hints decide a node, the message is not read. */
	enum query_hint (*hint)(void *ctx, unsigned slot);
	/* Evaluates a QUERY_CUSTOM node. */
	enum fail (*test)(void *ctx, const struct query_node *node, bool *match, struct failure *why);
};

struct query_message {
	uint32_t uid;
	uint64_t size;
	int64_t received;
	const struct query_reader *reader;
	void *ctx;
};

/* Final positions of an evaluation.  All node numbers are smaller. */
#define QUERY_MISMATCH (UINT_MAX - 1)
#define QUERY_MATCH    UINT_MAX

/* Starts on a new message, and returns the first position. */
unsigned query_begin(struct query *q);
/* Evaluates the node *at and advances *at.  If the reader or parse_check fails, the step can be repeated. */
enum fail query_step(struct query *q, const struct query_message *m, unsigned *at, struct failure *why);
/* Evaluates the whole query.  A node for which the reader fails counts as a mismatch. */
bool query_matches(struct query *q, const struct query_message *m);
/* True if `value` lies strictly between the bounds. */
bool query_in_range(struct query_range range, int64_t value);

#endif
