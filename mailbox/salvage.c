/* mailbox/salvage.c - a new state of what can still be read (salvage.h).
 *
 * Everything works on the versions of one path: the ids that it has in the ref's commits, newest first.  The commits
 * are found by their author, since a lost commit hides its parents.  The first version that can be read is the one that
 * counts; the others are looked at only below an entry that is damaged. */
#include "mailbox/salvage.h"

#include "lib/base/array.h"
#include "lib/base/limits.h"
#include "mailbox/directory.h"
#include "mailbox/escape.h"
#include "mailbox/state.h"
#include "mailbox/table.h"
#include "objstore/cold.h"
#include "objstore/repair.h"

#include "lib/base/banned.h"

#define DEPTH_MAX 17u /* of trees; ours are at most 15 deep */

struct versions {
	struct oid *at; /* newest first */
	size_t n;
};

struct salvaging {
	const struct salvage *order;
	struct source source;
	struct buf path;
	struct buf scratch;
};

/* Returns the id that is to stand for a damaged entry; zeros: none. */
typedef struct oid entry_salvage(struct salvaging *s, const struct tree_entry *e, const struct versions *v,
				 unsigned depth);

static const struct oid none;

static void tell(struct salvaging *s, enum salvage_loss loss)
{
	s->order->tell(s->order->ctx, loss, buf_view(&s->path));
}

/* Appends `name` to the path, and returns the path's previous length. */
static size_t enter(struct salvaging *s, struct view name)
{
	size_t before = s->path.len;

	if (before)
		buf_putc(&s->path, '/');
	buf_put(&s->path, name);
	return before;
}

/* Versions. -------------------------------------------------------------------------------------------------------- */

static void add_version(struct versions *v, const struct oid *id)
{
	if (v->n && oid_equal(&v->at[v->n - 1], id))
		return;
	v->at = mem_grow(v->at, v->n + 1, sizeof(v->at[0]));
	v->at[v->n++] = *id;
}

static bool read_object(struct salvaging *s, const struct oid *id, struct buf *out)
{
	buf_clear(out);
	return objstore_read(s->order->store, id, NULL, out, NULL) == FAIL_NONE;
}

/* Reads the newest readable version, and reports a loss if a newer one exists.  Returns it and the older versions. */
static struct versions read_newest(struct salvaging *s, const struct versions *v, struct buf *out)
{
	size_t i = 0;

	while (i < v->n && !read_object(s, &v->at[i], out))
		i++;
	if (i == v->n) {
		tell(s, SALVAGE_DROPPED);
		return (struct versions){ 0 };
	}
	if (i > 0)
		tell(s, SALVAGE_REVERTED);
	return (struct versions){ v->at + i, v->n - i };
}

/* Returns the versions of an entry in these trees; the caller frees them. */
static struct versions versions_of(struct salvaging *s, const struct versions *trees, const struct tree_entry *entry)
{
	struct versions v = { 0 };

	for (size_t i = 0; i < trees->n; i++) {
		struct view rest = read_object(s, &trees->at[i], &s->scratch) ? buf_view(&s->scratch) : VIEW_NONE;
		struct tree_entry e;
		bool bad = false;

		while (tree_next(&rest, &e, &bad))
			if (e.is_tree == entry->is_tree && view_equal(e.name, entry->name))
				add_version(&v, &e.id);
	}
	return v;
}

/* Trees. ----------------------------------------------------------------------------------------------------------- */

/* NOLINTBEGIN(misc-no-recursion): DEPTH_MAX bounds it */

static bool is_intact(struct salvaging *s, const struct tree_entry *entry, unsigned depth)
{
	struct tree_entry e;
	struct buf bytes;
	struct view rest;
	bool intact, bad = false;

	if (objstore_is_cold(s->order->store, &entry->id)) /* an outage of the bucket is no loss */
		return true;
	buf_init(&bytes, OBJECT_LEN_MAX);
	intact = depth < DEPTH_MAX && read_object(s, &entry->id, &bytes);
	for (rest = buf_view(&bytes); intact && entry->is_tree && tree_next(&rest, &e, &bad);)
		intact = is_intact(s, &e, depth + 1);
	buf_finish(&bytes);
	return intact && !bad;
}

/* Writes the tree again, with salvage() deciding on each entry that is not intact.  Zeros: nothing is left of it. */
static struct oid salvage_tree(struct salvaging *s, const struct versions *all, entry_salvage *salvage, unsigned depth)
{
	struct oid id = none;
	struct buf old, new;
	struct versions trees;
	struct tree_entry e;
	struct view rest;
	bool bad = false;

	buf_init(&old, TREE_LEN_MAX);
	buf_init(&new, TREE_LEN_MAX);
	trees = read_newest(s, all, &old);
	for (rest = buf_view(&old); trees.n && depth < DEPTH_MAX && tree_next(&rest, &e, &bad);) {
		if (!is_intact(s, &e, depth)) {
			struct versions v = versions_of(s, &trees, &e);
			size_t back = enter(s, e.name);

			e.id = salvage(s, &e, &v, depth + 1);
			s->path.len = back;
			mem_free(v.at);
		}
		if (!oid_is_none(&e.id))
			tree_put(&new, &e);
	}
	if (new.len)
		id = change_add(s->order->change, OBJECT_TREE, buf_view(&new));
	buf_finish(&new);
	buf_finish(&old);
	return id;
}

/* A table of records, or a record. */
static struct oid salvage_plain(struct salvaging *s, const struct tree_entry *e, const struct versions *v,
				unsigned depth)
{
	struct table_entry attachment;
	struct versions readable;

	if (e->is_tree && table_entry_read(e, &attachment) && attachment.is_beside) {
		tell(s, SALVAGE_DROPPED); /* a message that has lost a piece */
		return none;
	}
	if (e->is_tree)
		return salvage_tree(s, v, salvage_plain, depth);
	readable = read_newest(s, v, &s->scratch);
	return readable.n ? readable.at[0] : none;
}

/* Mailboxes. ------------------------------------------------------------------------------------------------------- */

struct found_messages {
	struct edit *at;
	size_t n, room;
	struct arena names;
};

/* A message that has lost a piece is dropped, never shortened. */
static void note_message(struct salvaging *s, const struct tree_entry *e, struct found_messages *found)
{
	struct message msg;

	if (!leaf_entry_parse(e, &msg) || !is_intact(s, e, 0)) {
		tell(s, SALVAGE_DROPPED);
		return;
	}
	ARRAY_RESERVE(found->at, found->n, found->room, 64);
	found->at[found->n++] = (struct edit){ msg.uid, arena_copy(&found->names, e->name), e->id };
}

/* Collects the messages below one tree of the fan-out, whose bytes are given. */
static void find_messages(struct salvaging *s, const struct versions *trees, struct view rest,
			  struct found_messages *found, unsigned depth)
{
	struct tree_entry e;
	struct buf bytes;
	bool bad = false;

	buf_init(&bytes, TREE_LEN_MAX);
	while (depth < DEPTH_MAX && tree_next(&rest, &e, &bad)) {
		size_t back = enter(s, e.name);

		if (e.is_tree && slot_of_name(e.name) >= 0) {
			struct versions all = versions_of(s, trees, &e), readable = read_newest(s, &all, &bytes);

			if (readable.n)
				find_messages(s, &readable, buf_view(&bytes), found, depth + 1);
			mem_free(all.at);
		} else if (e.name.at[0] != '.') {
			note_message(s, &e, found);
		} else if (e.is_tree) {
			tell(s, SALVAGE_DROPPED); /* deleted mail */
		}
		s->path.len = back;
	}
	buf_finish(&bytes);
}

/* NOLINTEND(misc-no-recursion) */

static int by_uid(const void *a, const void *b)
{
	uint32_t x = ((const struct edit *)a)->uid, y = ((const struct edit *)b)->uid;

	return (x > y) - (x < y);
}

/* An earlier version of a tree may have covered more UIDs than the lost one. */
static void sort_unique(struct found_messages *found)
{
	size_t kept = 0;

	if (found->n)
		qsort(found->at, found->n, sizeof(found->at[0]), by_uid);
	for (size_t i = 0; i < found->n; i++)
		if (kept == 0 || found->at[kept - 1].uid != found->at[i].uid)
			found->at[kept++] = found->at[i];
	found->n = kept;
}

/* Returns an empty mailbox with the id and settings of the newest readable ".mailbox"; without one, with a new id. */
static struct mailbox *recreate_mailbox(struct salvaging *s, struct view name, const struct versions *trees)
{
	struct versions texts = versions_of(s, trees, &(struct tree_entry){ .name = VIEW(".mailbox") });
	struct mailbox *m = NULL;
	struct guid id;

	memcpy(id.at, trees->at[0].at, GUID_LEN);
	for (size_t i = 0; !m; i++) {
		m = mailbox_create(name, &id, 1, (struct stamp){ 1, 0 });
		if (i < texts.n && mailbox_read_text(m, &s->source, &texts.at[i], NULL) != FAIL_NONE)
			mailbox_unref(&m);
	}
	m->info.messages = m->info.unseen = m->info.deleted = 0;
	m->info.octets = 0;
	m->info.deleted_mail = (struct mailbox_deleted){ 0 };
	mem_free(texts.at);
	return m;
}

static void count_found(struct mailbox *m, const struct edit *edit)
{
	struct keyword keyword, spelling;
	struct message msg;

	if (!message_parse(edit->name, &edit->blob, &msg))
		return;
	count_message(m, &msg, msg.flags, 1);
	if (msg.uid >= m->info.uidnext)
		m->info.uidnext = msg.uid + 1;
	while (keyword_next(&msg.keywords, &keyword)) /* they all fitted before */
		(void)!mailbox_learn_keyword(m, view_of(keyword.at, keyword.len), &spelling, NULL);
}

static struct oid write_mailbox(struct salvaging *s, struct view name, const struct versions *trees,
				const struct found_messages *found)
{
	struct mailbox *m = recreate_mailbox(s, name, trees);
	struct oid id = none;

	for (size_t i = 0; i < found->n; i++)
		count_found(m, &found->at[i]);
	if (mailbox_edit(m, found->at, found->n, &s->source, s->order->change, NULL) == FAIL_NONE) {
		mailbox_write(m, s->order->change);
		id = m->tree;
	} else {
		tell(s, SALVAGE_DROPPED);
	}
	mailbox_unref(&m);
	return id;
}

/* Builds the mailbox again from its messages, so that its counts are right whatever is left out. */
static struct oid salvage_mailbox(struct salvaging *s, struct view escaped, const struct versions *all, unsigned depth)
{
	struct found_messages found = { 0 };
	struct oid id = none;
	struct versions trees;
	struct buf top, name;

	arena_init(&found.names);
	buf_init(&top, TREE_LEN_MAX);
	buf_init(&name, MAILBOX_NAME_MAX);
	trees = read_newest(s, all, &top);
	if (trees.n && unescape_name(&name, escaped)) {
		find_messages(s, &trees, buf_view(&top), &found, depth);
		sort_unique(&found);
		id = write_mailbox(s, buf_view(&name), &trees, &found);
	}
	buf_finish(&name);
	buf_finish(&top);
	arena_finish(&found.names);
	mem_free(found.at);
	return id;
}

static struct oid salvage_account_entry(struct salvaging *s, const struct tree_entry *e, const struct versions *v,
					unsigned depth)
{
	if (view_equal(e->name, VIEW(".deleted"))) {
		tell(s, SALVAGE_DROPPED);
		return none;
	}
	if (e->is_tree && fanout_is_shard(e->name))
		return salvage_tree(s, v, salvage_account_entry, depth);
	return e->name.at[0] == '.' ? salvage_plain(s, e, v, depth) : salvage_mailbox(s, e->name, v, depth);
}

/* Commits. --------------------------------------------------------------------------------------------------------- */

struct found_commits {
	struct view author; /* a prefix of the author line */
	struct oid tip;
	struct found_commit {
		uint64_t clock; /* of the tip: UINT64_MAX */
		struct oid id, tree;
	} *at;
	size_t n;
};

/* From the trailer "Stamp: 41.0" or "Join: 41". */
static uint64_t clock_of(struct view message)
{
	uint64_t clock = 0;

	while (message.len > 0) {
		struct view value = view_cut(&message, '\n'), key = view_cut(&value, ' ');

		if (view_equal(key, VIEW("Stamp:")) || view_equal(key, VIEW("Join:")))
			(void)view_decimal(view_cut(&value, '.'), CLOCK_MAX, &clock);
	}
	return clock;
}

static void note_commit(void *ctx, const struct oid *id, const struct commit *c)
{
	struct found_commits *found = ctx;
	bool is_tip = oid_equal(id, &found->tip);

	if (!is_tip && !view_starts(c->author, found->author))
		return;
	found->at = mem_grow(found->at, found->n + 1, sizeof(found->at[0]));
	found->at[found->n++] = (struct found_commit){ is_tip ? UINT64_MAX : clock_of(c->message), *id, c->tree };
}

static int newest_first(const void *a, const void *b)
{
	uint64_t x = ((const struct found_commit *)a)->clock, y = ((const struct found_commit *)b)->clock;

	return (x < y) - (x > y);
}

/* A copy of `model` with another tree and no parents: it keeps the clocks. */
static struct oid write_commit(struct salvaging *s, const struct oid *model, const struct oid *tree)
{
	struct commit commit;
	struct buf text;
	struct oid id;

	if (!read_object(s, model, &s->scratch) || commit_parse(buf_view(&s->scratch), &commit, NULL) != FAIL_NONE)
		return none;
	commit.tree = *tree;
	commit.n_parents = 0;
	buf_init(&text, COMMIT_LEN_MAX);
	commit_put(&text, &commit);
	id = change_add(s->order->change, OBJECT_COMMIT, buf_view(&text));
	buf_finish(&text);
	return id;
}

static struct oid salvage_ref(const struct salvage *order, const char *ref, struct view author, entry_salvage *salvage)
{
	struct salvaging s = { .order = order };
	struct found_commits found = { .author = author };
	struct versions roots = { 0 };
	struct oid id;

	source_blocking(&s.source, order->store);
	buf_init(&s.path, TREE_LEN_MAX);
	buf_init(&s.scratch, OBJECT_LEN_MAX);
	(void)objstore_ref(order->store, ref, &found.tip);
	objstore_each_commit(order->store, note_commit, &found);
	if (found.n)
		qsort(found.at, found.n, sizeof(found.at[0]), newest_first);
	if (found.n == 0 || found.at[0].clock != UINT64_MAX)
		add_version(&roots, &none); /* the tree of the lost tip */
	for (size_t i = 0; i < found.n; i++)
		add_version(&roots, &found.at[i].tree);
	id = salvage_tree(&s, &roots, salvage, 0);
	if (found.n && !oid_is_none(&id))
		id = write_commit(&s, &found.at[0].id, &id);
	mem_free(roots.at);
	mem_free(found.at);
	buf_finish(&s.scratch);
	buf_finish(&s.path);
	return id;
}

struct oid salvage_directory(const struct salvage *s)
{
	return salvage_ref(s, DIRECTORY_REF, VIEW("posthorn <posthorn@"), salvage_plain);
}

struct oid salvage_account(const struct salvage *s, struct view user)
{
	char ref[REF_NAME_MAX + 1];
	struct buf author;
	struct oid id;

	home_ref_name(user, ref);
	buf_init(&author, COMMIT_LEN_MAX);
	buf_printf(&author, "%.*s <", VIEW_FMT(user));
	id = salvage_ref(s, ref, buf_view(&author), salvage_account_entry);
	buf_finish(&author);
	return id;
}
