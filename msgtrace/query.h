/* msgtrace/query.h - searches the message trace of this node.  Both calls block on the disk. */
#ifndef MSGTRACE_QUERY_H
#define MSGTRACE_QUERY_H

#include "lib/base/fail.h"
#include "msgtrace/entry.h"

#define MSGTRACE_LIMIT_MAX 10000u /* entries in one answer; ours */

struct directory;
struct msgtrace;

/* An entry must match every member that is set.  Text may be as people type it: with blanks or <> around it, in any
 * case. An address may also be a domain ("example.org" or "@example.org"); a domain may be in Unicode or in Punycode.
 */
struct msgtrace_filter {
	struct view from;       /* matches `sender` or `from`; "<>" matches the null sender */
	struct view to;         /* matches `recipient`, `user` or `target` */
	struct view message_id; /* case-sensitive */
	struct view id;
	/* Each of these words must be a part of the subject, an address or a name, in any case and normalization form.
	 */
	struct view search;
	const struct directory *directory; /* for `search`: the users' addresses and full names */
	/* A user's exact name in the directory: only mail to or from that user, and only what the user may know of it.
	 * Where the user is only the sender, the recipient's Sieve script, mailboxes, quota and alias targets stay
	 * hidden. */
	struct view user;
	int64_t since_ms, until_ms; /* since_ms <= time_ms < until_ms; 0: no bound */
	uint32_t outcomes;          /* bits of 1u << outcome; 0: all */
	unsigned limit;             /* 0 or above MSGTRACE_LIMIT_MAX: MSGTRACE_LIMIT_MAX */
};

/* Receives one entry, whose text lasts until it returns. */
typedef void msgtrace_visitor(void *ctx, const struct msgtrace_entry *entry);

/* Calls `visit` for each match, newest first.  Sees everything that was recorded before the call.  Any thread.
 * FAIL_CORRUPT, FAIL_LATER: a part of the trace cannot be read; the matches in the rest have been visited. */
enum fail msgtrace_query(struct msgtrace *t, const struct msgtrace_filter *filter, msgtrace_visitor *visit, void *ctx,
			 struct failure *why);
/* The same on a stopped node, whose data directory is `data`. */
enum fail msgtrace_query_stopped(const char *data, const struct msgtrace_filter *filter, msgtrace_visitor *visit,
				 void *ctx, struct failure *why);

#endif
