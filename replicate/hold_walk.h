/* replicate/hold_walk.h - finds the bodies of a message that a thin node lacks.  Blocks on disk. */
#ifndef REPLICATE_HOLD_WALK_H
#define REPLICATE_HOLD_WALK_H

#include "lib/base/clock_trust.h"
#include "replicate/hold.h"

/* A message that is stored whole, or a piece of a message in parts. */
struct hold_body {
	struct oid id;
	uint64_t size;  /* bytes */
	bool is_text;   /* small, and no decoded attachment */
	bool is_wanted; /* by the policy */
};

/* Calls each() for the bodies of the message that s->store lacks.  `want` is from hold_wants.  Fails as the source
 * does; FAIL_CORRUPT: the tree of pieces is malformed. */
enum fail hold_each_absent(struct source *s, const struct message *m, enum hold_want want,
			   void (*each)(void *ctx, const struct hold_body *b), void *ctx, struct failure *why);

/* The same for all bodies of the message, stored or not. */
enum fail hold_each_body(struct source *s, const struct message *m, enum hold_want want,
			 void (*each)(void *ctx, const struct hold_body *b), void *ctx, struct failure *why);

/* Calls each() for the messages of a mailbox, by UID, until it fails.  Fails as each() or the source does. */
enum fail hold_each_message(struct source *s, struct mailbox *mailbox,
			    enum fail (*each)(void *ctx, const struct message *m, struct failure *why), void *ctx,
			    struct failure *why);

/* Returns the time for hold_wants: the wall clock, unless that has jumped ahead or is ahead of the servers'.  So a
 * wrong clock makes no mail look old.  `trust` may be NULL.  Does not block. */
int64_t hold_now_s(struct clock *clock, struct clock_trust *trust);

#endif
