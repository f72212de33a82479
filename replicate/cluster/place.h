/* cluster/place.h - whether the data folder is the one that this node had when it ran last, or a copy of it.
 *
 * A node does not know what it gave since a copy of its folder was made.  The file "place" there says which one is the
 * original. All of it blocks. */
#ifndef CLUSTER_PLACE_H
#define CLUSTER_PLACE_H

#include <stdbool.h>

#include "lib/base/buf.h"
#include "lib/base/fail.h"

/* Appends a line that identifies this directory; place_matches is false for it in a copy. */
FAIL_CHECK enum fail place_describe(const char *data, struct buf *out, struct failure *why);
bool place_matches(const char *data, struct view noted);

/* Whether this is a copy.  A folder without that note is none, and gets it. */
FAIL_CHECK enum fail place_has_moved(const char *data, bool *out, struct failure *why);
/* From now on this is the original; or it is a copy, until then. */
FAIL_CHECK enum fail place_note(const char *data, struct failure *why);
FAIL_CHECK enum fail place_forget(const char *data, struct failure *why);
/* As place_forget, for a copy whose UIDs mail programs do not know any more (mailbox/renew.h). */
FAIL_CHECK enum fail place_renew(const char *data, struct failure *why);
FAIL_CHECK enum fail place_is_renewed(const char *data, bool *out, struct failure *why);

/* Whether place_forget was said last.  Of a node that runs this tells that it has no lane: a key that is replaced under
 * it is no copy before it starts again. */
FAIL_CHECK enum fail place_is_forgotten(const char *data, bool *out, struct failure *why);

/* Marks a data directory that a recovery is about to fill, until place_forget. */
FAIL_CHECK enum fail place_mark_incomplete(const char *data, struct failure *why);
/* FAIL_REFUSED: it has that mark, so its store must not be opened. */
FAIL_CHECK enum fail place_check_complete(const char *data, struct failure *why);

#endif
