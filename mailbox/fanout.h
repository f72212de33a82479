/* mailbox/fanout.h - stores a long list as a hash trie of git objects (docs/internals/format.md, "Long lists").
 *
 * The lists are an account's mailboxes, the lines of its ".home", and the directory's tables.  A short list is one
 * object.  A long one is divided into shards, so that a change writes, sends and reads O(log n) bytes.
 * The layout depends on the items alone, never on their history. */
#ifndef MAILBOX_FANOUT_H
#define MAILBOX_FANOUT_H

#include "mailbox/mailbox.h"
#include "mailbox/sorted_set.h"

/* These are part of the format. */
#define FANOUT_PLAIN_MAX 128u /* items of a list that is not divided */
#define FANOUT_LEAF_MAX  64u  /* items of a shard that is not divided further */
#define FANOUT_DEPTH_MAX 5u   /* levels of shards */

/* How the items of a list are stored. */
struct fanout_kind {
	const struct sorted_kind *items;
	enum object_type leaf_type; /* OBJECT_TREE or OBJECT_BLOB */
	size_t len_max;             /* bytes of all leaves together */
	/* Appends the text whose hash places the item. */
	void (*put_key)(struct buf *out, const void *item);
	/* Appends the content of a leaf, or of an undivided list. */
	void (*put_leaf)(struct buf *out, const struct sorted_set *items);
	/* Adds the items of such content to the empty set `out`. */
	enum fail (*read_leaf)(void *ctx, struct view content, struct sorted_set *out, struct failure *why);
};

/* The shards of a list as it was last read or written.  Zeros: none.  Copies share memory, as sorted sets do. */
struct fanout {
	struct shard *top;
	struct sorted_set items;
};

struct fanout fanout_copy(const struct fanout *f);
void fanout_finish(struct fanout *f);

/* True if the list is written in shards.  Before format 4 none was, and such lists are still read. */
bool fanout_applies(const struct sorted_set *items);
/* True if a tree entry with this name is a shard: ".%0" to ".%7".  In a tree, shards come first. */
bool fanout_is_shard(struct view name);
/* True if the tree begins with a shard. */
bool fanout_is_divided(struct view tree);

/* Brings `f` up to date with `items`, adds the shards that change to `c`, and appends the entries of the top shards to
 * `tree`.  False: the list is longer than kind->len_max, and `f` is only good for fanout_finish. */
bool fanout_write(struct fanout *f, const struct fanout_kind *kind, const struct sorted_set *items, struct change *c,
		  struct buf *tree);

struct fanout_reader {
	const struct fanout_kind *kind;
	struct source *source;
	void *ctx;                  /* of read_leaf */
	const struct fanout *known; /* another state of the list, whose shards are not read again; may be NULL */
};

/* Reads the shards at the start of `tree`, and cuts their entries off.  `out` and `items` must be empty.  A layout that
 * fanout_write would not produce, as a salvage leaves it, is accepted: `out` stays empty, so that the next write
 * replaces it.  Fails as the source and read_leaf; FAIL_CORRUPT: a shard is malformed, or an item is in the wrong one.
 */
enum fail fanout_read(const struct fanout_reader *r, struct view *tree, struct fanout *out, struct sorted_set *items,
		      struct failure *why);

/* Finds the entry `name` in a tree that may be divided; *out is zeros if there is none.  If a shard on the way is no
 * longer stored, *out is its id, which changes at least whenever the entry does.  Blocks.  Fails as objstore_read. */
enum fail fanout_find(struct objstore *s, const struct oid *tree, struct view name, struct oid *out,
		      struct failure *why);

#endif
