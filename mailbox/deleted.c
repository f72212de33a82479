/* mailbox/deleted.c - deleted mail, in memory and on disk (deleted.h).
 *
 * Each entry of an account's table ".deleted" is the whole tree of a mailbox at the time of its deletion:
 *
 *     6f1e…,S=344064,X=57.0,T=1795359399,N=Old%2Fletters
 *     id    bytes    stamp  time         name, escaped */
#include "mailbox/deleted.h"

#include "mailbox/escape.h"
#include "mailbox/state.h"

#include "lib/base/banned.h"

/* Deleted messages of a mailbox. ----------------------------------------------------------------------------------- */

enum fail mailbox_deleted(struct mailbox *m, struct source *s, struct mailbox **out, struct failure *why)
{
	struct node *top = NULL;
	enum fail f = FAIL_NONE;

	if (!m->deleted) {
		if (!oid_is_none(&m->deleted_tree))
			f = node_read(s, &m->deleted_tree, m->deleted_height, &top, why);
		if (f != FAIL_NONE)
			return f;
		m->deleted = mailbox_create(m->info.name, &m->info.id, m->info.uidvalidity, m->created);
		m->deleted->info.uidnext = m->info.uidnext;
		node_unref(&m->deleted->top);
		m->deleted->top = top ? top : node_create(m->deleted_height ? m->deleted_height : 1);
	}
	*out = m->deleted;
	return FAIL_NONE;
}

enum fail mailbox_own_deleted(struct mailbox *m, struct source *s, struct mailbox **out, struct failure *why)
{
	struct mailbox *shared, *own;
	enum fail f = mailbox_deleted(m, s, &shared, why);

	if (f != FAIL_NONE)
		return f;
	if (shared->refs > 1) {
		own = mailbox_copy(shared);
		mailbox_unref(&shared);
		m->deleted = own;
	}
	m->deleted->info.uidnext = m->info.uidnext;
	*out = m->deleted;
	return FAIL_NONE;
}

enum fail mailbox_edit_deleted(struct mailbox *m, const struct edit *edits, size_t n, struct source *s,
			       struct change *c, struct failure *why)
{
	struct mailbox *deleted;
	enum fail f = mailbox_own_deleted(m, s, &deleted, why);

	if (f == FAIL_NONE)
		f = mailbox_edit(deleted, edits, n, s, c, why);
	if (f == FAIL_NONE)
		m->deleted_changed = true;
	return f;
}

static void write_top(struct mailbox *m, struct change *c)
{
	struct source nothing = { 0 }; /* growing a tree reads nothing */
	struct buf b;
	enum fail f;

	m->deleted->info.uidnext = m->info.uidnext;
	f = mailbox_edit(m->deleted, NULL, 0, &nothing, c, NULL);
	assert(f == FAIL_NONE);
	m->deleted_tree = (struct oid){ { 0 } };
	m->deleted_height = m->deleted->top->height;
	m->deleted_changed = false;
	if (!m->deleted->top->present)
		return;
	buf_init(&b, TREE_LEN_MAX);
	node_put_entries(m->deleted->top, &b);
	m->deleted_tree = change_add(c, OBJECT_TREE, buf_view(&b));
	buf_finish(&b);
}

/* Raises the tree to the height of the message tree by adding levels above it, without reading it. */
static void raise_tree(struct mailbox *m, unsigned height, struct change *c)
{
	struct buf b;

	buf_init(&b, TREE_LEN_MAX);
	for (; m->deleted_height < height; m->deleted_height++) {
		if (oid_is_none(&m->deleted_tree))
			continue;
		buf_clear(&b);
		tree_put(&b, &(struct tree_entry){ true, VIEW("00"), m->deleted_tree });
		m->deleted_tree = change_add(c, OBJECT_TREE, buf_view(&b));
	}
	buf_finish(&b);
	mailbox_unref(&m->deleted);
}

void mailbox_write_deleted(struct mailbox *m, struct change *c)
{
	unsigned height = tree_height(m->info.uidnext - 1);

	if (m->deleted_changed)
		write_top(m, c);
	else if (m->deleted_height < height)
		raise_tree(m, height, c);
}

void deleted_mail_lacks(struct mailbox_deleted *d, uint64_t modseq)
{
	if (modseq >= d->since) {
		d->since = modseq;
		d->untraced = 0;
	} else if (d->untraced && modseq > d->untraced) {
		d->untraced = modseq;
	}
}

void mailbox_note_nameless(struct mailbox *m, uint64_t modseq)
{
	if (m->info.deleted_mail.since)
		deleted_mail_lacks(&m->info.deleted_mail, modseq);
}

void mailbox_note_pending_removed(struct mailbox *m, uint64_t modseq)
{
	m->info.highestmodseq = modseq;
	mailbox_note_nameless(m, modseq);
}

/* Mailboxes. ------------------------------------------------------------------------------------------------------- */

struct deleted_mailboxes *deleted_mailboxes_create(void)
{
	struct deleted_mailboxes *d = mem_zalloc(sizeof(*d));

	arena_init(&d->arena);
	return d;
}

void deleted_mailboxes_destroy(struct deleted_mailboxes **at)
{
	struct deleted_mailboxes *d = *at;

	*at = NULL;
	if (!d)
		return;
	for (unsigned i = 0; i < d->n; i++)
		mailbox_unref(&d->at[i].mailbox);
	mem_free(d->at);
	arena_finish(&d->arena);
	mem_free(d);
}

/* Cuts ",K=VALUE" off the front, up to the next comma. */
static struct view take_part(struct view *v, char key)
{
	if (v->len < 2 || v->at[0] != (uint8_t)key || v->at[1] != '=')
		return VIEW_NONE;
	*v = view_from(*v, 2);
	return view_cut(v, ',');
}

bool deleted_mailbox_read(const struct tree_entry *e, struct arena *arena, struct deleted_mailbox *out)
{
	struct deleted_mailbox m = { .tree = e->id };
	struct view rest = e->name, id = view_cut(&rest, ',');
	struct buf name;
	uint64_t time;
	bool good = e->is_tree && guid_of_hex(id, &m.id) &&
		    view_decimal(take_part(&rest, 'S'), UINT64_MAX, &m.octets) &&
		    stamp_of_text(take_part(&rest, 'X'), &m.deleted) &&
		    view_decimal(take_part(&rest, 'T'), INT64_MAX, &time) && view_starts(rest, VIEW("N="));

	if (!good)
		return false;
	m.time = (int64_t)time;
	buf_init(&name, MAILBOX_NAME_MAX);
	good = unescape_name(&name, view_from(rest, 2)) && mailbox_name_may_be_stored(buf_view(&name));
	if (good) {
		m.name = arena_copy(arena, buf_view(&name));
		*out = m;
	}
	buf_finish(&name);
	return good;
}

static void put_entry(struct buf *tree, const struct deleted_mailbox *m)
{
	struct buf name;

	buf_init(&name, 3 * MAILBOX_NAME_MAX + 200);
	guid_put(&name, &m->id);
	buf_printf(&name, ",S=%llu,X=", (unsigned long long)m->octets);
	put_stamp_text(&name, m->deleted);
	buf_printf(&name, ",T=%lld,N=", (long long)m->time);
	escape_name(&name, m->name);
	tree_put(tree, &(struct tree_entry){ true, buf_view(&name), m->tree });
	buf_finish(&name);
}

static bool read_entries(struct deleted_mailboxes *d, struct view tree)
{
	struct deleted_mailbox m;
	struct tree_entry e;
	bool bad = false;

	while (tree_next(&tree, &e, &bad)) {
		if (!deleted_mailbox_read(&e, &d->arena, &m) ||
		    (d->n && memcmp(d->at[d->n - 1].id.at, m.id.at, GUID_LEN) >= 0))
			return false;
		deleted_mailboxes_put(d, &m);
	}
	return !bad;
}

enum fail deleted_mailboxes_read(struct source *s, const struct oid *id, struct deleted_mailboxes **out,
				 struct failure *why)
{
	struct deleted_mailboxes *d = deleted_mailboxes_create();
	enum object_type type;
	struct buf tree;
	enum fail f;

	buf_init(&tree, TREE_LEN_MAX);
	f = s->read(s, id, &type, &tree, why);
	if (f == FAIL_NONE && (type != OBJECT_TREE || !read_entries(d, buf_view(&tree))))
		f = fail_with(why, FAIL_CORRUPT, "tree %s of deleted mailboxes is malformed", oid_hex(id).s);
	buf_finish(&tree);
	if (f == FAIL_NONE)
		*out = d;
	else
		deleted_mailboxes_destroy(&d);
	return f;
}

/* Returns the index of the id, or its insertion point. */
static unsigned place(const struct deleted_mailboxes *d, const struct guid *id, bool *there)
{
	unsigned low = 0, high = d->n;

	while (low < high) {
		unsigned mid = (low + high) / 2;

		if (memcmp(d->at[mid].id.at, id->at, GUID_LEN) < 0)
			low = mid + 1;
		else
			high = mid;
	}
	*there = low < d->n && guid_equal(&d->at[low].id, id);
	return low;
}

struct deleted_mailbox *deleted_mailboxes_find(const struct deleted_mailboxes *d, const struct guid *id)
{
	bool there;
	unsigned i = place(d, id, &there);

	return there ? &d->at[i] : NULL;
}

void deleted_mailboxes_remove(struct deleted_mailboxes *d, const struct guid *id)
{
	bool there;
	unsigned i = place(d, id, &there);

	if (!there)
		return;
	mailbox_unref(&d->at[i].mailbox);
	d->n--;
	memmove(d->at + i, d->at + i + 1, (d->n - i) * sizeof(d->at[0]));
}

void deleted_mailboxes_remove_oldest(struct deleted_mailboxes *d)
{
	const struct deleted_mailbox *oldest = &d->at[0];
	struct guid id;

	for (unsigned i = 1; i < d->n; i++)
		if (d->at[i].time < oldest->time)
			oldest = &d->at[i];
	id = oldest->id;
	deleted_mailboxes_remove(d, &id);
}

void deleted_mailboxes_put(struct deleted_mailboxes *d, const struct deleted_mailbox *m)
{
	struct deleted_mailbox copy = *m;
	bool there;
	unsigned i;

	copy.name = arena_copy(&d->arena, m->name);
	if (copy.mailbox)
		(void)mailbox_ref(copy.mailbox);
	deleted_mailboxes_remove(d, &copy.id);
	i = place(d, &copy.id, &there);
	if ((d->n & (d->n - 1)) == 0) /* capacity is the next power of two */
		d->at = mem_grow(d->at, d->n ? (size_t)d->n * 2 : 1, sizeof(d->at[0]));
	memmove(d->at + i + 1, d->at + i, (d->n - i) * sizeof(d->at[0]));
	d->n++;
	d->at[i] = copy;
}

enum fail home_put_deleted(struct home *h, const struct deleted_mailboxes *d, struct change *c, struct failure *why)
{
	struct buf tree;
	struct oid id;
	bool fits;

	buf_init(&tree, TREE_LEN_MAX);
	for (unsigned i = 0; i < d->n; i++)
		put_entry(&tree, &d->at[i]);
	fits = buf_fits(&tree);
	if (fits && d->n)
		id = change_add(c, OBJECT_TREE, buf_view(&tree));
	buf_finish(&tree);
	if (fits && home_put_table(h, DELETED_TABLE, d->n ? &id : NULL))
		return FAIL_NONE;
	return fail_with(why, FAIL_REFUSED, "too many mailboxes were deleted recently");
}

enum fail home_deleted(struct home *h, struct source *s, struct deleted_mailboxes **out, struct failure *why)
{
	const struct home_table *t = home_table(h, DELETED_TABLE);

	*out = NULL;
	return t ? deleted_mailboxes_read(s, &t->tree, out, why) : FAIL_NONE;
}

unsigned deleted_mailboxes_count(const struct deleted_mailboxes *d)
{
	return d ? d->n : 0;
}

enum fail deleted_mailbox(struct deleted_mailboxes *d, unsigned i, struct source *s, struct mailbox **out,
			  int64_t *time, struct failure *why)
{
	struct deleted_mailbox *m = &d->at[i];
	enum fail f = m->mailbox ? FAIL_NONE : mailbox_read(s, m->name, &m->tree, &m->mailbox, why);

	if (f != FAIL_NONE)
		return f;
	*out = m->mailbox;
	*time = m->time;
	return FAIL_NONE;
}
