/* mailbox/renew.h - mailboxes go on after an old copy of them.
 *
 * A node that nobody can tell what it gave since an old copy of it was made gives UIDs and MODSEQs again that clients
 * have seen.  A new UIDVALIDITY says to them that all they know of a mailbox is of another one (RFC 9051 2.3.1.1).  If the
 * copy is not very old, it is enough to go on far past all that may have been given since: they keep what they have. */
#ifndef MAILBOX_RENEW_H
#define MAILBOX_RENEW_H

#include "mailbox/mailbox.h"
#include "mailbox/run_start.h"

struct renewal {
	int64_t time;     /* of the commit, seconds since 1970, and of the new UIDVALIDITYs */
	uint32_t lane;     /* of the node */
	struct view user; /* the author */
	struct view node; /* the committer's name */
	bool skips;       /* RENEW_SKIPPED changes, and as many UIDs in each mailbox, instead of a new UIDVALIDITY; the home is
	                     shared from then on */
	struct run_start run;
};

#define RENEW_SKIPPED (1u << 20) /* more than a mailbox gets between two backups */

/* Gives each mailbox of `h` a UIDVALIDITY that is larger than all before, or skips UIDs where there are enough.  `*next` is the new state, a reference; `c`
 * has its objects and commit, but for the ref, which the caller moves.  This is no op: no other node does the same.
 * FAIL_REFUSED: the user's changes have used up all numbers.  Else as the source. */
FAIL_CHECK enum fail home_renew(struct home *h, struct source *s, const struct renewal *by, struct home **next,
				struct change *c, struct failure *why);

#endif
