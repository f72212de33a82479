#include "replicate/fetched.h"

#include <assert.h>
#include <stdio.h>

#include "mailbox/tree.h"

#include "lib/base/banned.h"

struct fetched *fetched_create(struct objstore *store, const struct oid *commit, const struct oid *held)
{
	struct fetched *f = mem_zalloc(sizeof(*f));

	f->commit = *commit;
	f->held = *held;
	f->store = store;
	f->owner = PIN_FETCH;
	if (!oid_is_none(held))
		objstore_pin(store, held, f->owner);
	f->objects = change_create();
	oid_set_init(&f->unproven, (uint64_t)(uintptr_t)f);
	return f;
}

void fetched_destroy(struct fetched **at)
{
	struct fetched *f = *at;

	*at = NULL;
	if (!f)
		return;
	if (!oid_is_none(&f->held))
		objstore_unpin(f->store, &f->held, f->owner);
	for (size_t i = 0; i < f->n_ahead; i++)
		objstore_unpin(f->store, &f->ahead[i], f->owner);
	mem_free(f->ahead);
	oid_set_finish(&f->unproven);
	change_destroy(&f->objects);
	mem_free(f->slots);
	mem_free(f);
}

/* 0 is `held`, the others are those ahead. */
static const struct oid *pinned_at(const struct fetched *f, size_t i)
{
	return i == 0 ? &f->held : &f->ahead[i - 1];
}

bool fetched_pin_for_merge(struct fetched *f)
{
	size_t first = oid_is_none(&f->held), end = first;
	bool all;

	while (end <= f->n_ahead && objstore_pin_if_held(f->store, pinned_at(f, end), PIN_FETCH, PIN_MERGE))
		end++;
	all = end > f->n_ahead;
	for (size_t i = first; i < end; i++)
		objstore_unpin(f->store, pinned_at(f, i), all ? PIN_FETCH : PIN_MERGE);
	if (all)
		f->owner = PIN_MERGE;
	return all;
}

void fetched_rely_on_pins(struct fetched *f)
{
	for (size_t i = oid_is_none(&f->held); i <= f->n_ahead; i++)
		change_rely_on(f->objects, pinned_at(f, i), f->owner);
}

/* The id's slot, or the free one where it would be: ids are hashes already. */
static struct fetched_slot *slot_of(const struct fetched *f, const struct oid *id)
{
	size_t at;

	memcpy(&at, id->at, sizeof(at));
	for (;; at++) {
		struct fetched_slot *s = &f->slots[at & (f->n_slots - 1)];

		if (s->index == 0 || oid_equal(&f->objects->objects[s->index - 1].id, id))
			return s;
	}
}

static void grow(struct fetched *f)
{
	mem_free(f->slots);
	f->n_slots = f->n_slots ? f->n_slots * 2 : 64;
	f->slots = mem_array(f->n_slots, sizeof(f->slots[0]));
	for (size_t i = 0; i < f->objects->n_objects; i++)
		slot_of(f, &f->objects->objects[i].id)->index = (uint32_t)(i + 1);
}

void fetched_add(struct fetched *f, enum object_type type, const struct oid *id, struct view octets)
{
	struct oid made;

	if (fetched_find(f, id))
		return;
	made = change_add(f->objects, type, octets);
	assert(oid_equal(&made, id)); /* whoever took it from the peer has checked it */
	f->octets += octets.len;
	if (f->objects->n_objects * 2 > f->n_slots)
		grow(f);
	else
		slot_of(f, id)->index = (uint32_t)f->objects->n_objects;
}

const struct change_object *fetched_find(const struct fetched *f, const struct oid *id)
{
	const struct fetched_slot *s = f->n_slots ? slot_of(f, id) : NULL;

	return s && s->index ? &f->objects->objects[s->index - 1] : NULL;
}

void fetched_drop_commits(struct fetched *f, const struct oid *kept)
{
	struct change *c = f->objects;
	size_t n = 0;

	for (size_t i = 0; i < c->n_objects; i++)
		if (c->objects[i].type != OBJECT_COMMIT || oid_equal(&c->objects[i].id, kept))
			c->objects[n++] = c->objects[i];
	c->n_objects = n;
	for (f->n_slots = 1; f->n_slots < n;) /* a merge has added objects without slots */
		f->n_slots *= 2;
	grow(f);
}

/* Ahead. ------------------------------------------------------------------------------------------------------------- */

/* True for a tree that names no tree, other than trees of pieces that are stored, or will be with it. */
static bool can_go_ahead(const struct fetched *f, const struct change_object *o)
{
	struct view rest = o->octets;
	struct tree_entry e;
	struct message m;
	bool bad = false;

	if (o->type != OBJECT_TREE)
		return false;
	while (tree_next(&rest, &e, &bad))
		if (e.is_tree && (!leaf_entry_parse(&e, &m) || !(fetched_find(f, &e.id) || objstore_has(f->store, &e.id))))
			return false;
	return true;
}

/* Leaves the others; `to` may be NULL. */
static void cut(struct fetched *f, struct change *to)
{
	const struct fetched all = *f;
	struct change *objects = all.objects;

	f->objects = change_create();
	f->slots = NULL;
	f->n_slots = f->octets = 0;
	for (size_t i = 0; i < objects->n_objects; i++) {
		const struct change_object *o = &objects->objects[i];

		if (!can_go_ahead(&all, o))
			fetched_add(f, o->type, &o->id, o->octets);
		else if (to)
			(void)change_add(to, o->type, o->octets);
	}
	mem_free(all.slots);
	change_destroy(&objects);
}

static int object_order(const void *a, const void *b)
{
	const struct change_object *x = a, *y = b;

	return memcmp(x->id.at, y->id.at, OID_LEN);
}

/* Consumes `list`. */
static struct oid pin_list(struct fetched *f, struct buf *list, struct change *to)
{
	struct oid id = change_add(to, OBJECT_TREE, buf_view(list));

	buf_finish(list);
	f->ahead = mem_grow(f->ahead, f->n_ahead + 1, sizeof(f->ahead[0]));
	f->ahead[f->n_ahead++] = id;
	objstore_pin(f->store, &id, f->owner);
	return id;
}

struct oid fetched_put_ahead(struct fetched *f, struct change *to)
{
	struct buf list;

	cut(f, to);
	if (to->n_objects)
		qsort(to->objects, to->n_objects, sizeof(to->objects[0]), object_order);
	buf_init(&list, OBJECT_LEN_MAX);
	for (size_t i = 0; i < to->n_objects; i++) {
		struct oid_hex name = oid_hex(&to->objects[i].id);

		tree_put(&list, &(struct tree_entry){ true, view_str(name.s), to->objects[i].id });
	}
	return pin_list(f, &list, to);
}

struct oid fetched_put_blobs_ahead(struct fetched *f, struct change *to)
{
	struct buf list;

	buf_init(&list, OBJECT_LEN_MAX);
	while (f->objects->n_blobs > 0) {
		struct blob **b = &f->objects->blobs[--f->objects->n_blobs];
		char name[2 * sizeof(size_t) + 1];

		(void)snprintf(name, sizeof(name), "%08zx", to->n_blobs);
		tree_put(&list, &(struct tree_entry){ false, view_str(name), (*b)->id });
		change_add_blob(to, *b);
		blob_unref(b);
	}
	return pin_list(f, &list, to);
}

void fetched_drop_ahead(struct fetched *f)
{
	cut(f, NULL);
}

static enum fail read_over(struct source *s, const struct oid *id, enum object_type *type, struct buf *out,
			   struct failure *why)
{
	struct fetched_source *over = (struct fetched_source *)s;
	const struct change_object *o = fetched_find(over->fetched, id);

	if (!o)
		return over->below->read(over->below, id, type, out, why);
	if (type)
		*type = o->type;
	buf_put(out, o->octets);
	return buf_fits(out) ? FAIL_NONE : fail_with(why, FAIL_REFUSED, "object %s is too large", oid_hex(id).s);
}

void fetched_source(const struct fetched *f, struct source *below, struct fetched_source *out)
{
	*out = (struct fetched_source){ { .read = read_over, .store = below->store }, below, f };
}
