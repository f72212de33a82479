/* msgtrace/erase.h - removes the entries of purged mail from this node's trace, bytes included. */
#ifndef MSGTRACE_ERASE_H
#define MSGTRACE_ERASE_H

#include "lib/base/fail.h"
#include "msgtrace/entry.h"

struct msgtrace;

struct msgtrace_erasure {
	struct view user;      /* whose mail is purged */
	const struct oid *ids; /* blobs of the messages, and fingerprints of their Message-IDs; other ids do no harm */
	size_t n;              /* 0: all of the user's mail */
	int64_t until_ms;      /* later entries stay; 0: no bound */
};

/* Removes the entries of these messages, and those that share a trace id with them, such as their bounces.  Entries
 * that concern only other users stay, as those users' copies do.  Any thread.  Blocks.  FAIL_LATER: call again. */
enum fail msgtrace_erase(struct msgtrace *t, const struct msgtrace_erasure *what, struct failure *why);
/* The same on a stopped node, whose data directory is `data`. */
enum fail msgtrace_erase_stopped(const char *data, const struct msgtrace_erasure *what, struct failure *why);

#endif
