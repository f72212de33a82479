/* mailbox/fanout.c - the hash trie of a long list (fanout.h).
 *
 * An item's hash is the id of a blob with its key.  The top has depth 0, and a shard of depth d passes an item on to
 * the child named by byte d of the hash, modulo SLOTS.
 *
 *  (F1) Below the top, a shard is divided if and only if it has more than FANOUT_LEAF_MAX items and is above
 *       FANOUT_DEPTH_MAX.
 *  (F2) No shard is empty, and each item is in the shard that its hash names.  So no object can stand in two places,
 *       and a few small objects cannot pose as a huge list.
 *  (F3) A shard with more than one reference never changes, and its id is known. */
#include "mailbox/fanout.h"

#include "lib/base/limits.h"

#include "lib/base/banned.h"

#define SLOTS 8u /* ours: with more, a full read has too many small leaves */

struct shard {
	unsigned refs; /* atomically */
	bool is_divided;
	struct oid id;           /* zeros: changed since it was written, or the top */
	size_t count, len;       /* items, and bytes of leaves, in and below it */
	struct sorted_set items; /* of a leaf */
	struct shard *children[SLOTS];
};

/* NOLINTBEGIN(misc-no-recursion): FANOUT_DEPTH_MAX bounds it */

/* Shards. ---------------------------------------------------------------------------------------------------------- */

static struct shard *shard_create(const struct fanout_kind *kind)
{
	struct shard *s = mem_zalloc(sizeof(*s));

	s->refs = 1;
	s->items.kind = kind->items;
	return s;
}

static struct shard *shard_ref(struct shard *s)
{
	if (s)
		__atomic_add_fetch(&s->refs, 1, __ATOMIC_RELAXED);
	return s;
}

static void shard_unref(struct shard **at)
{
	struct shard *s = *at;

	*at = NULL;
	if (!s || __atomic_sub_fetch(&s->refs, 1, __ATOMIC_ACQ_REL) > 0)
		return;
	for (unsigned i = 0; i < SLOTS; i++)
		shard_unref(&s->children[i]);
	sorted_finish(&s->items);
	mem_free(s);
}

/* Calls each(set, item) for all items in and below the shard, which may be NULL. */
static void for_items(const struct shard *s, void (*each)(struct sorted_set *set, void *item), struct sorted_set *set)
{
	for (size_t i = 0; s && i < sorted_count(&s->items); i++)
		each(set, sorted_at(&s->items, i));
	for (unsigned i = 0; s && i < SLOTS; i++)
		for_items(s->children[i], each, set);
}

/* (F1) */
static bool should_divide(const struct shard *s, unsigned depth)
{
	return depth == 0 || (s->count > FANOUT_LEAF_MAX && depth < FANOUT_DEPTH_MAX);
}

static struct oid hash_of(const struct fanout_kind *kind, const void *item)
{
	struct oid hash;
	struct buf key;

	buf_init(&key, SIZE_MAX);
	kind->put_key(&key, item);
	hash = object_id(OBJECT_BLOB, buf_view(&key));
	buf_finish(&key);
	return hash;
}

static unsigned slot_of(const struct oid *hash, unsigned depth)
{
	return hash->at[depth] % SLOTS;
}

static struct view shard_name(unsigned slot)
{
	static const char names[] = ".%0.%1.%2.%3.%4.%5.%6.%7";

	return view_of(names + (size_t)3 * slot, 3);
}

/* Returns SLOTS if the name is not a shard's. */
static unsigned slot_named(struct view name)
{
	uint64_t slot;

	return name.len == 3 && view_hex(view_from(name, 2), SLOTS - 1, &slot) &&
			       view_equal(name, shard_name((unsigned)slot))
		       ? (unsigned)slot
		       : SLOTS;
}

bool fanout_is_shard(struct view name)
{
	return slot_named(name) < SLOTS;
}

bool fanout_is_divided(struct view tree)
{
	struct tree_entry e;
	bool bad = false;

	return tree_next(&tree, &e, &bad) && fanout_is_shard(e.name);
}

bool fanout_applies(const struct sorted_set *items)
{
	return sorted_count(items) > FANOUT_PLAIN_MAX;
}

struct fanout fanout_copy(const struct fanout *f)
{
	return (struct fanout){ shard_ref(f->top), sorted_copy(&f->items) };
}

void fanout_finish(struct fanout *f)
{
	shard_unref(&f->top);
	sorted_finish(&f->items);
}

/* Writing. --------------------------------------------------------------------------------------------------------- */

/* Returns the shard at `at`, created or copied (F3) so that it can be changed. */
static struct shard *touch(const struct fanout_kind *kind, struct shard **at)
{
	struct shard *old = *at, *s;

	if (old && __atomic_load_n(&old->refs, __ATOMIC_ACQUIRE) == 1) {
		old->id = (struct oid){ 0 };
		return old;
	}
	*at = s = shard_create(kind);
	if (!old)
		return s;
	s->is_divided = old->is_divided;
	s->count = old->count;
	s->items = sorted_copy(&old->items);
	for (unsigned i = 0; i < SLOTS; i++)
		s->children[i] = shard_ref(old->children[i]);
	shard_unref(&old);
	return s;
}

/* Replaces `was` by `is` below a touched shard; either may be NULL.  (F1) is restored later, by reshape(). */
static void replace(const struct fanout_kind *kind, struct shard *s, unsigned depth, const void *was, void *is)
{
	const struct oid hash = hash_of(kind, is ? is : was);

	for (;; s = touch(kind, &s->children[slot_of(&hash, depth++)])) {
		s->count = s->count + (is != NULL) - (was != NULL);
		if (!s->is_divided)
			break;
	}
	if (is)
		sorted_put(&s->items, is);
	else
		sorted_remove(&s->items, was);
}

/* Divides a touched leaf, or unites a touched shard's children, as (F1) demands. */
static void reshape(const struct fanout_kind *kind, struct shard *s, unsigned depth)
{
	if (s->is_divided == should_divide(s, depth))
		return;
	s->is_divided = !s->is_divided;
	if (s->is_divided) {
		s->count = 0;
		for (size_t i = 0; i < sorted_count(&s->items); i++)
			replace(kind, s, depth, NULL, sorted_at(&s->items, i));
		sorted_finish(&s->items);
		return;
	}
	for (unsigned i = 0; i < SLOTS; i++) {
		for_items(s->children[i], sorted_put, &s->items);
		shard_unref(&s->children[i]);
	}
}

static enum object_type type_of(const struct fanout_kind *kind, const struct shard *s)
{
	return s->is_divided ? OBJECT_TREE : kind->leaf_type;
}

static bool write_shard(const struct fanout_kind *kind, struct shard *s, unsigned depth, struct change *c);

/* Writes the touched children of a divided shard, and appends the entries of all. */
static bool write_children(const struct fanout_kind *kind, struct shard *s, unsigned depth, struct change *c,
			   struct buf *tree)
{
	s->len = 0;
	for (unsigned i = 0; i < SLOTS; i++) {
		struct shard *child = s->children[i];

		if (!child || child->count == 0) {
			shard_unref(&s->children[i]); /* (F2) */
			continue;
		}
		if (oid_is_none(&child->id) && !write_shard(kind, child, depth + 1, c))
			return false;
		s->len += child->len;
		tree_put(tree, &(struct tree_entry){ type_of(kind, child) == OBJECT_TREE, shard_name(i), child->id });
	}
	return s->len <= kind->len_max;
}

static bool write_shard(const struct fanout_kind *kind, struct shard *s, unsigned depth, struct change *c)
{
	struct buf content;
	bool fits;

	reshape(kind, s, depth);
	buf_init(&content, TREE_LEN_MAX);
	if (s->is_divided) {
		fits = write_children(kind, s, depth, c, &content);
	} else {
		kind->put_leaf(&content, &s->items);
		s->len = content.len;
		fits = buf_fits(&content);
	}
	if (fits)
		s->id = change_add(c, type_of(kind, s), buf_view(&content));
	buf_finish(&content);
	return fits;
}

bool fanout_write(struct fanout *f, const struct fanout_kind *kind, const struct sorted_set *items, struct change *c,
		  struct buf *tree)
{
	struct sorted_diff diff = { .of = { &f->items, items } };
	struct shard *top = touch(kind, &f->top);
	void *pair[2];

	top->is_divided = true;
	while (sorted_diff_next(&diff, pair))
		replace(kind, top, 0, pair[0], pair[1]);
	sorted_finish(&f->items);
	f->items = sorted_copy(items);
	return write_children(kind, top, 0, c, tree);
}

/* Reading. --------------------------------------------------------------------------------------------------------- */

struct reading {
	const struct fanout_reader *reader;
	struct sorted_set items;         /* those of the known list, replaced shard by shard */
	unsigned path[FANOUT_DEPTH_MAX]; /* the slots that lead to the current shard */
	size_t len;                      /* bytes of the leaves that were read */
	bool is_canonical;
};

static enum fail malformed(struct failure *why)
{
	return fail_with(why, FAIL_CORRUPT, "a shard of a long list is malformed");
}

static void remove_item(struct sorted_set *set, void *item)
{
	sorted_remove(set, item);
}

/* (F2) */
static bool is_in_place(const struct reading *r, const void *item, unsigned depth)
{
	const struct oid hash = hash_of(r->reader->kind, item);

	while (depth-- > 0)
		if (slot_of(&hash, depth) != r->path[depth])
			return false;
	return true;
}

static enum fail read_leaf(struct reading *r, struct shard *s, unsigned depth, struct view content, struct failure *why)
{
	enum fail f = r->reader->kind->read_leaf(r->reader->ctx, content, &s->items, why);

	if (f != FAIL_NONE)
		return f;
	s->count = sorted_count(&s->items);
	s->len = content.len;
	r->len += content.len;
	for (size_t i = 0; i < s->count; i++)
		if (!is_in_place(r, sorted_at(&s->items, i), depth))
			return malformed(why);
	for_items(s, sorted_put, &r->items);
	return s->count > 0 && r->len <= r->reader->kind->len_max ? FAIL_NONE : malformed(why);
}

static enum fail read_shard(struct reading *r, const struct tree_entry *e, unsigned depth, struct shard *known,
			    struct shard **out, struct failure *why);

/* Reads the shards at the start of `tree` into a divided shard; `known` is divided too, or NULL.  It continues after
 * FAIL_AGAIN, so that the source can record as many missing objects as possible. */
static enum fail read_children(struct reading *r, struct shard *s, unsigned depth, const struct shard *known,
			       struct view *tree, struct failure *why)
{
	enum fail worst = FAIL_NONE;

	for (unsigned i = 0; i < SLOTS; i++) {
		struct shard *old = known ? known->children[i] : NULL;
		struct view rest = *tree;
		struct tree_entry e;
		bool bad = false;
		enum fail f;

		if (!tree_next(&rest, &e, &bad) || slot_named(e.name) != i) {
			for_items(old, remove_item, &r->items);
			continue;
		}
		*tree = rest;
		r->path[depth] = i;
		f = read_shard(r, &e, depth + 1, old, &s->children[i], why);
		if (f != FAIL_NONE && (f != FAIL_AGAIN || r->reader->source->n_missing == MISSING_MAX))
			return f;
		worst = f == FAIL_AGAIN ? f : worst;
		s->count += s->children[i]->count;
		s->len += s->children[i]->len;
	}
	return worst;
}

static enum fail parse_shard(struct reading *r, struct shard *s, unsigned depth, const struct shard *known,
			     struct view content, struct failure *why)
{
	enum fail f;

	if (known && !(s->is_divided && known->is_divided)) {
		for_items(known, remove_item, &r->items);
		known = NULL;
	}
	if (!s->is_divided)
		return read_leaf(r, s, depth, content, why);
	if (depth == FANOUT_DEPTH_MAX)
		return malformed(why);
	f = read_children(r, s, depth, known, &content, why);
	return f == FAIL_NONE && content.len > 0 ? malformed(why) : f;
}

/* Sets *out even if it fails. */
static enum fail read_shard(struct reading *r, const struct tree_entry *e, unsigned depth, struct shard *known,
			    struct shard **out, struct failure *why)
{
	const struct fanout_kind *kind = r->reader->kind;
	enum object_type type;
	struct buf content;
	struct shard *s;
	enum fail f;

	if (known && oid_equal(&known->id, &e->id) && e->is_tree == (type_of(kind, known) == OBJECT_TREE)) {
		*out = shard_ref(known);
		return FAIL_NONE;
	}
	*out = s = shard_create(kind);
	s->id = e->id;
	buf_init(&content, TREE_LEN_MAX);
	f = r->reader->source->read(r->reader->source, &e->id, &type, &content, why);
	s->is_divided = e->is_tree && fanout_is_divided(buf_view(&content));
	if (f == FAIL_NONE && (type != type_of(kind, s) || e->is_tree != (type == OBJECT_TREE)))
		f = malformed(why);
	if (f == FAIL_NONE)
		f = parse_shard(r, s, depth, known, buf_view(&content), why);
	r->is_canonical &= s->is_divided == should_divide(s, depth);
	buf_finish(&content);
	return f;
}

/* NOLINTEND(misc-no-recursion) */

enum fail fanout_read(const struct fanout_reader *reader, struct view *tree, struct fanout *out,
		      struct sorted_set *items, struct failure *why)
{
	const struct shard *known = reader->known ? reader->known->top : NULL;
	struct reading r = { .reader = reader, .items.kind = reader->kind->items, .is_canonical = true };
	struct shard *top = shard_create(reader->kind);
	enum fail f;

	if (known)
		r.items = sorted_copy(&reader->known->items);
	top->is_divided = true;
	f = read_children(&r, top, 0, known, tree, why);
	if (f == FAIL_NONE && (top->len > reader->kind->len_max || fanout_is_divided(*tree)))
		f = malformed(why);
	if (f == FAIL_NONE && r.is_canonical)
		*out = (struct fanout){ shard_ref(top), sorted_copy(&r.items) };
	if (f == FAIL_NONE)
		*items = sorted_copy(&r.items);
	sorted_finish(&r.items);
	shard_unref(&top);
	return f;
}

/* Returns zeros if the tree has no such entry. */
static struct oid entry_id(struct view tree, struct view name)
{
	struct tree_entry e;
	bool bad = false;

	while (tree_next(&tree, &e, &bad))
		if (view_equal(e.name, name))
			return e.id;
	return (struct oid){ 0 };
}

enum fail fanout_find(struct objstore *s, const struct oid *tree, struct view name, struct oid *out,
		      struct failure *why)
{
	const struct oid hash = object_id(OBJECT_BLOB, name);
	struct oid id = *tree;
	struct buf content;
	enum fail f = FAIL_NONE;
	bool is_shard = true;

	buf_init(&content, TREE_LEN_MAX);
	for (unsigned depth = 0; is_shard && (depth == 0 || objstore_has(s, &id)); depth++) {
		buf_clear(&content);
		f = objstore_read(s, &id, NULL, &content, why);
		is_shard = f == FAIL_NONE && depth < FANOUT_DEPTH_MAX && fanout_is_divided(buf_view(&content));
		id = entry_id(buf_view(&content), is_shard ? shard_name(slot_of(&hash, depth)) : name);
	}
	buf_finish(&content);
	if (f == FAIL_NONE)
		*out = id;
	return f;
}
