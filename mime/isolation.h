/* mime/isolation.h - keeps the MIME scanner, the charset converters and the HTML reader out of a serving node.
 *
 * Once parsers_isolate has been called, those parsers assert that they are not run, and the functions that would run
 * them, such as scan_init, summary_build and text_to_utf8, wait for a helper process instead (parse_task.h).  Text in
 * ASCII or UTF-8 needs no converter, and so no helper.  Helpers, commands and unit tests parse in their own process.
 *
 * Those functions lie deep below their callers, and have no way to fail.  So the caller enters a *scope*, which says
 * whose mail is read, and collects what went wrong.  A scope belongs to the current stack: it follows a resumable job
 * to other threads, and fibers do not share it.
 *
 * (I1) A helper serves one party.  A call outside any scope gets a helper that nothing else uses.
 * (I2) Nothing falls back to the node.  Without an answer, the result is a *substitute*: a message is one opaque part,
 *      and text keeps only its ASCII.
 * (I3) A substitute is never cached.  It is shown only if the input is at fault, which parse_check tells.
 * (I4) An event loop never waits.  Its calls are collected in a batch, a job makes them, and the loop repeats them. */
#ifndef MIME_ISOLATION_H
#define MIME_ISOLATION_H

#include "lib/base/buf.h"
#include "lib/base/fail.h"

/* True in a serving node. */
bool parsers_are_isolated(void);

/* A party is a user's key, a webhook's address, or one of these. */
#define PARSE_INBOUND VIEW("*") /* mail in transit that concerns no sealed user: the shared check helpers */
#define PARSE_ALONE   VIEW("")  /* a helper for this scope alone; starting it takes a few milliseconds */

/* The calls of an event loop, and their answers.  Starts as zeros. */
struct parse_batch {
	struct batched_call *calls;
	size_t n, capacity;
	size_t n_answered;   /* these come first */
	size_t next;         /* the answer that is probably wanted next */
	bool is_unavailable; /* no helper could be had, and none is tried again */
};

/* All fields are private. */
struct parse_scope {
	struct parse_scope *outer;
	struct view party;
	uint64_t serial; /* names the helper of PARSE_ALONE; 0: it has none yet */
	bool is_deferred;
	struct parse_batch *batch;
	enum fail result;
	unsigned substitutes;
	int64_t lost_ms; /* in helpers that failed */
};

/* Enters a scope whose calls block.  `party` is borrowed.  Scopes nest, and share nothing. */
void parse_scope_enter(struct parse_scope *s, struct view party);
/* Enters a scope whose calls are answered from `batch`, or else added to it (I4).  NULL: they are only refused. */
void parse_scope_enter_deferred(struct parse_scope *s, struct parse_batch *batch);
void parse_scope_leave(struct parse_scope *s);

/* Returns the party of the current scope, which must exist. */
struct view parse_party(void);
/* Tells whether the results of the current scope so far may be used.  FAIL_LATER: no helper could be had.  FAIL_AGAIN:
 * run the batch, and repeat the calls in a new scope. */
enum fail parse_check(struct failure *why);
/* Returns the number of substitutes in the current scope so far.  Compare it before and after a call. */
unsigned parse_substitutes(void);

/* True if the batch has calls without answers. */
bool parse_batch_is_due(const struct parse_batch *b);
/* Makes those calls, and drops the answers that were not used since the last run.  Blocks. */
void parse_batch_run(struct parse_batch *b, struct view party);
/* Empties the batch. */
void parse_batch_finish(struct parse_batch *b);

#endif
