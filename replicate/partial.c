/* replicate/partial.c - refs/partial/USER, which says that messages of that user may be lacking (objstore.h).
 *
 * Each commit of it is about nothing but that; its tree lists the trees that are in the store ahead of the state that names them,
 * and its parents those before.  Once messages come, the state is ours, and reaches them itself.  No two fetches make equal commits:
 * each finds out that another has moved the ref.
 *
 * While states are retained (partial.h), the tree has two entries instead: `ahead`, the list above, and `retained`, which every
 * move carries over. */
#include "replicate/partial.h"

#include <assert.h>

#include "lib/base/units.h"
#include "replicate/peers_state.h"

#include "lib/base/banned.h"

#define AHEAD VIEW("ahead")

static void ref_name(struct view user, char out[REF_NAME_MAX + 1])
{
	char mail[REF_NAME_MAX + 1];
	struct buf b = { .at = (uint8_t *)out, .room = REF_NAME_MAX, .max = REF_NAME_MAX };

	home_ref_name(user, mail);
	buf_puts(&b, OBJSTORE_PARTIAL);
	buf_puts(&b, mail + strlen("refs/mail/"));
	assert(buf_fits(&b)); /* a user's name is far shorter */
	out[b.len] = '\0';
}

bool peers_is_partial(struct objstore *store, struct view user)
{
	char ref[REF_NAME_MAX + 1];
	struct oid at;

	ref_name(user, ref);
	return objstore_ref(store, ref, &at);
}

struct oid partial_mark_of(struct objstore *store, struct view user)
{
	char ref[REF_NAME_MAX + 1];
	struct oid at;

	ref_name(user, ref);
	return objstore_ref(store, ref, &at) ? at : (struct oid){ 0 };
}

void partial_put_mark(struct view user, const struct oid *trees, struct oid *mark, struct change *c)
{
	const struct commit commit = { .tree = *trees,
				       .author = VIEW("posthorn <posthorn> 0 +0000"),
				       .committer = VIEW("posthorn <posthorn> 0 +0000"),
				       .message = VIEW("messages are lacking\n") };
	char ref[REF_NAME_MAX + 1];
	struct buf whole;
	struct oid next;

	buf_init(&whole, COMMIT_LEN_MAX);
	commit_put(&whole, &commit);
	next = change_add(c, OBJECT_COMMIT, buf_view(&whole));
	buf_finish(&whole);
	ref_name(user, ref);
	change_move_ref(c, ref, mark, &next);
	*mark = next;
}

enum fail partial_complete(struct objstore *store, struct view user, const struct oid *mark, struct failure *why)
{
	char ref[REF_NAME_MAX + 1];
	struct change *c;
	enum fail f = objstore_checkpoint(store, why);

	if (f != FAIL_NONE || oid_is_none(mark))
		return f;
	ref_name(user, ref);
	c = change_create();
	change_move_ref(c, ref, mark, &(struct oid){ 0 });
	f = objstore_commit(store, c, why);
	change_destroy(&c);
	return f;
}

enum fail partial_discard(struct objstore *store, struct view user, struct failure *why)
{
	char ref[REF_NAME_MAX + 1];
	struct change *c;
	struct oid at;
	enum fail f;

	ref_name(user, ref);
	if (!objstore_ref(store, ref, &at))
		return FAIL_NONE;
	c = change_create();
	change_move_ref(c, ref, &at, &(struct oid){ 0 });
	c->frees = true;
	f = objstore_commit(store, c, why);
	change_destroy(&c);
	return f;
}

/* Retained states. ------------------------------------------------------------------------------------------------- */

/* Returns the entry `retained` of a commit of the ref, or zeros. */
static struct oid retained_in(struct objstore *store, const struct oid *id)
{
	struct oid list = { 0 };
	struct commit commit;
	struct tree_entry e;
	struct buf bytes, tree;
	bool bad = false;

	buf_init(&bytes, COMMIT_LEN_MAX);
	buf_init(&tree, OBJECT_LEN_MAX);
	if (objstore_read(store, id, NULL, &bytes, NULL) == FAIL_NONE &&
	    commit_parse(buf_view(&bytes), &commit, NULL) == FAIL_NONE &&
	    objstore_read(store, &commit.tree, NULL, &tree, NULL) == FAIL_NONE)
		for (struct view rest = buf_view(&tree); tree_next(&rest, &e, &bad);)
			if (view_equal(e.name, OBJSTORE_RETAINED))
				list = e.id;
	buf_finish(&tree);
	buf_finish(&bytes);
	return list;
}

struct oid partial_retained(struct objstore *store, struct view user)
{
	const struct oid at = partial_mark_of(store, user);

	return oid_is_none(&at) ? at : retained_in(store, &at);
}

/* Appends f->displaced to the list.  Each name is the entry's offset, so the tree stays sorted. */
static enum fail retain(struct fetch *f, struct change *c, struct failure *why)
{
	char name[2 * sizeof(size_t) + 1];
	enum fail fail = FAIL_NONE;
	struct buf list;

	buf_init(&list, OBJECT_LEN_MAX);
	if (!oid_is_none(&f->retained))
		fail = objstore_read(f->store, &f->retained, NULL, &list, why);
	if (fail == FAIL_NONE) {
		(void)snprintf(name, sizeof(name), "%08zx", list.len);
		tree_put(&list, &(struct tree_entry){ true, view_str(name), f->displaced });
		f->retained = change_add(c, OBJECT_TREE, buf_view(&list));
		change_rely_on(c, &f->fetched->held, f->fetched->owner);
	}
	buf_finish(&list);
	return fail;
}

/* Returns the tree of the ref's next commit. */
static struct oid put_tree(const struct fetch *f, struct change *c, const struct oid *ahead)
{
	struct buf tree;
	struct oid id;

	if (oid_is_none(&f->retained))
		return *ahead;
	buf_init(&tree, OBJECT_LEN_MAX);
	tree_put(&tree, &(struct tree_entry){ true, AHEAD, *ahead });
	tree_put(&tree, &(struct tree_entry){ true, OBJSTORE_RETAINED, f->retained });
	id = change_add(c, OBJECT_TREE, buf_view(&tree));
	buf_finish(&tree);
	return id;
}

/* Moving the ref. -------------------------------------------------------------------------------------------------- */

/* Whether another fetch of that user, over any link, is such a one. */
static bool any_other(const struct fetch *f, bool (*is_such)(const struct fetch *other))
{
	for (unsigned slot = 0; slot < PEERS_MAX; slot++) {
		const struct link *l = f->peers->slots[slot];
		const struct fetch *lists[] = { l ? l->fetches : NULL, l ? l->fills : NULL };

		for (unsigned i = 0; i < 2; i++)
			for (const struct fetch *other = lists[i]; other; other = other->next)
				if (other != f && strcmp(other->user, f->user) == 0 && is_such(other))
					return true;
	}
	return false;
}

static bool takes_it_away(const struct fetch *f)
{
	return f->phase == FETCH_SEAL && f->large;
}

bool partial_is_going(const struct fetch *f)
{
	return !peers_is_partial(f->store, view_str(f->user)) || any_other(f, takes_it_away);
}

static bool awaits_it(const struct fetch *f)
{
	return f->doubted && f->phase == FETCH_HANDED;
}

bool partial_is_awaited(const struct fetch *f)
{
	return any_other(f, awaits_it);
}

static void move_to(struct fetch *f, struct change *c, const struct oid *next)
{
	char ref[REF_NAME_MAX + 1];

	ref_name(view_str(f->user), ref);
	change_move_ref(c, ref, &f->partial, next);
	f->partial = *next;
}

static void move_on(struct fetch *f, struct change *c, const struct oid *tree)
{
	struct commit commit = { .tree = put_tree(f, c, tree),
				 .author = VIEW("posthorn <posthorn> 0 +0000"),
				 .committer = VIEW("posthorn <posthorn> 0 +0000") };
	struct buf message, whole;
	struct oid next;

	if (f->phase < FETCH_FILL && !oid_is_none(&f->partial))
		commit.parents[commit.n_parents++] = f->partial;
	buf_init(&message, COMMIT_LEN_MAX);
	buf_init(&whole, COMMIT_LEN_MAX);
	buf_printf(&message, "messages are lacking: about %llu octets\n\nFetch: %llu\n", (unsigned long long)f->blob_octets,
		   (unsigned long long)f->number);
	commit.message = buf_view(&message);
	commit_put(&whole, &commit);
	next = change_add(c, OBJECT_COMMIT, buf_view(&whole));
	buf_finish(&message);
	buf_finish(&whole);
	move_to(f, c, &next);
}

/* Before it is moved for the first time. */
static void look(struct fetch *f)
{
	char ref[REF_NAME_MAX + 1];

	if (f->marked)
		return;
	ref_name(view_str(f->user), ref);
	f->beside = objstore_ref(f->store, ref, &f->partial) && !f->resumed;
	if (!oid_is_none(&f->partial))
		f->retained = retained_in(f->store, &f->partial);
	f->marked = true;
}

void partial_move(struct fetch *f, struct change *batch)
{
	struct oid empty = change_add(batch, OBJECT_TREE, VIEW_NONE);

	move_on(f, batch, &empty);
}

enum fail partial_mark(struct fetch *f, struct failure *why)
{
	struct change *c = change_create();
	enum fail fail;

	look(f);
	fail = oid_is_none(&f->displaced) ? FAIL_NONE : retain(f, c, why);
	if (fail == FAIL_NONE) {
		partial_move(f, c);
		fail = objstore_commit(f->store, c, why);
	}
	change_destroy(&c);
	return fail;
}

enum fail partial_put_ahead(struct fetch *f, struct failure *why)
{
	size_t before = f->fetched->octets;
	struct change *c;
	struct oid list;
	enum fail fail;

	if (f->resumed) {
		fetched_drop_ahead(f->fetched);
		f->kept = f->fetched->octets;
		return FAIL_NONE;
	}
	c = change_create();
	look(f);
	list = fetched_put_ahead(f->fetched, c);
	f->kept = f->fetched->octets;
	f->ahead += before - f->kept;
	move_on(f, c, &list);
	fail = f->ahead > FETCH_AHEAD_MAX ?
		       fail_with(why, FAIL_REFUSED, "a state's trees are larger than %s",
				 units_size(FETCH_AHEAD_MAX).s) :
		       objstore_commit(f->store, c, why);
	change_destroy(&c);
	return fail;
}

enum fail partial_remove(struct fetch *f, struct failure *why)
{
	static const struct oid none;
	struct change *c = change_create();
	enum fail fail;

	move_to(f, c, &none);
	fail = objstore_commit(f->store, c, why);
	change_destroy(&c);
	return fail;
}
