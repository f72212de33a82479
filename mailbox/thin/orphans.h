/* mailbox/thin/orphans.h - finds *orphans*: messages that lack their body, and that are deleted mail, or were put into
 * their mailboxes by thin nodes (node/jobs/lost_bodies.h).  Blocks. */
#ifndef MAILBOX_THIN_ORPHANS_H
#define MAILBOX_THIN_ORPHANS_H

#include "mailbox/directory.h"
#include "mailbox/op.h"

#define ORPHANS_MAX 4096u /* of one search: as many as one op can name */

struct orphan {
	struct oid blob;     /* its identity */
	struct oid missing;  /* an object that it needs */
	struct view mailbox; /* one that shows it, as long as the state lives; empty: it is only deleted mail */
	int64_t date;
	uint64_t size;
};

struct orphans {
	struct orphan *at; /* sorted by blob; free it with mem_free */
	size_t n;
};

/* Searches the state `h`, which is in s->store.  Fails as the source does. */
enum fail orphans_find(struct home *h, struct source *s, const struct directory *d, struct orphans *out,
		       struct failure *why);
/* Stores again the missing whole messages of `h` that the account has, or lately had, in parts: a thin node has moved
 * or copied them while a server converted them.  Call it only while refs/partial/ has a ref, so that a collection finds
 * them.  *n: how many.  Fails as the source and objstore_commit do. */
enum fail orphans_reassemble(struct home *h, struct source *s, struct rng *rng, size_t *n, struct failure *why);
/* Returns the op that removes these from all mailboxes and from deleted mail. */
struct op *orphans_removal(const struct orphans *o);

#endif
