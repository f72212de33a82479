/* msgtrace/stream.h - the entries of one kind: numbered files in DATA/trace, and those that are not written yet.
 * Internal to msgtrace/.
 *
 * Each kind has its own share of the size bound, so a flood of refusals pushes out nothing but older refusals.  The
 * files are listed anew by each call, so they may be deleted at any time.  A damaged file is deleted and logged, unless
 * the stream is read-only.  Calls block; the caller lets only one run at a time. */
#ifndef MSGTRACE_STREAM_H
#define MSGTRACE_STREAM_H

#include "lib/base/fail.h"
#include "msgtrace/copy.h"
#include "msgtrace/signature.h"

enum msgtrace_kind {
	MSGTRACE_KIND_MAIL,    /* accepted mail, and all that a user has sent */
	MSGTRACE_KIND_REFUSED, /* mail for a user that was refused or greylisted */
	MSGTRACE_KIND_STRAY,   /* other refusals: connections, unknown recipients, relaying */
	MSGTRACE_KINDS,
};

enum msgtrace_kind msgtrace_kind_of(const struct msgtrace_entry *entry);
/* Returns the part of `total` that the kind may use. */
uint64_t msgtrace_share(enum msgtrace_kind kind, uint64_t total);

struct msgtrace_stream {
	const char *data; /* the data directory; borrowed */
	enum msgtrace_kind kind;
	bool is_read_only;
	struct msgtrace_copy *pending; /* not written yet, oldest first */
	size_t released;               /* counts up the bytes of entries that have left `pending` */
};

/* Sets up a stream of each kind.  Does not touch the disk. */
void msgtrace_streams_init(struct msgtrace_stream streams[MSGTRACE_KINDS], const char *data, bool is_read_only);
/* Writes the pending entries, and deletes the oldest files beyond `bound` bytes.  What fails stays pending. */
enum fail msgtrace_stream_write(struct msgtrace_stream *s, uint64_t bound, struct failure *why);
/* Deletes the oldest files until the rest fit into `bound` bytes. */
enum fail msgtrace_stream_trim(struct msgtrace_stream *s, uint64_t bound, struct failure *why);
/* Offers all entries to the selector, newest first.  Goes on after a failure. */
enum fail msgtrace_stream_scan(struct msgtrace_stream *s, struct msgtrace_selector *selector, struct failure *why);
/* Removes the entries that match.  `at_any_cost`: a file that cannot be rewritten on a full disk is deleted. */
enum fail msgtrace_stream_remove(struct msgtrace_stream *s, struct msgtrace_selector *selector, bool at_any_cost,
				 struct failure *why);
void msgtrace_stream_drop_pending(struct msgtrace_stream *s);

#endif
