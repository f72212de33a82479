/* mailbox/home_commit.c - a home as the tree of a commit on refs/mail/USER (docs/format.md, "Trees of mail"): read and written.
 *
 * The tree has a tree for each mailbox, under its escaped name (mailbox/escape.h), the blob ".home" (home_lines.c), and a tree
 * for each table (table.h).  Many mailboxes are in shards instead (fanout.h). */
#include "mailbox/escape.h"
#include "mailbox/state.h"

#include "lib/base/banned.h"

/* Adds a mailbox's entry to `out`, behind those that are there.  If `was` (may be NULL) has an equal entry, that is
 * shared.  False: the entry is malformed or out of order. */
static bool read_mailbox_entry(const struct tree_entry *e, const struct home *was, struct sorted_set *out)
{
	const struct home_entry key = { .escaped = e->name };
	struct home_entry *old = was ? sorted_find(&was->entries, &key) : NULL;
	const size_t n = sorted_count(out);
	struct buf name;
	bool good;

	if (!e->is_tree || (n > 0 && out->kind->compare(sorted_at(out, n - 1), &key) >= 0))
		return false;
	if (old && oid_equal(&old->tree, &e->id)) {
		sorted_put(out, old);
		return true;
	}
	buf_init(&name, MAILBOX_NAME_MAX);
	good = unescape_name(&name, e->name) && mailbox_name_may_be_stored(buf_view(&name));
	if (good)
		home_entries_add(out, buf_view(&name), &e->id);
	buf_finish(&name);
	return good;
}

static enum fail read_shard(void *was, struct view tree, struct sorted_set *out, struct failure *why)
{
	struct tree_entry e;
	bool bad = false;

	while (!bad && tree_next(&tree, &e, &bad))
		bad = !read_mailbox_entry(&e, was, out);
	return bad ? fail_with(why, FAIL_CORRUPT, "a tree of mailboxes is malformed") : FAIL_NONE;
}

static void put_name(struct buf *b, const void *entry)
{
	buf_put(b, ((const struct home_entry *)entry)->escaped);
}

/* Appends the entries with indexes `first` up to, but not including, `end`. */
static void put_range(struct buf *b, const struct sorted_set *entries, size_t first, size_t end)
{
	for (size_t i = first; i < end; i++) {
		const struct home_entry *e = sorted_at(entries, i);

		buf_put(b, view_of(e->bytes, e->stored_len));
	}
}

static void put_shard(struct buf *b, const struct sorted_set *entries)
{
	put_range(b, entries, 0, sorted_count(entries));
}

static const struct fanout_kind stored_mailboxes = {
	&home_entries_in_git_order, OBJECT_TREE, TREE_LEN_MAX, put_name, put_shard, read_shard,
};

static bool read_entry(struct home *h, const struct tree_entry *e, const struct home *was, bool divided)
{
	if (view_equal(e->name, VIEW(".home"))) {
		h->settings = e->id;
		h->settings_divided = e->is_tree;
		return true;
	}
	if (e->is_tree && view_starts(e->name, VIEW(".")))
		return home_add_table(h, e->name, &e->id);
	return !divided && home_mailboxes(h, WITH_COLLECTIONS) < HOME_ENTRIES_MAX && read_mailbox_entry(e, was, &h->entries);
}

static bool read_trailer(struct home *h, struct view line)
{
	struct view value;
	struct stamp stamp;
	uint64_t tag;

	if (view_starts(line, VIEW("Stamp: "))) {
		if (!stamp_of_text(view_from(line, 7), &stamp))
			return false;
		h->clock = stamp.clock;
		h->modseq = modseq_of(stamp);
	} else if (view_starts(line, VIEW("Join: "))) {
		value = view_from(line, 6);
		if (!view_decimal(view_cut(&value, '.'), CLOCK_MAX, &h->clock) ||
		    !view_decimal(value, MODSEQ_TAG_MAX, &tag) || tag < JOIN_TAG_FIRST)
			return false;
		h->modseq = modseq_of_join(h->clock, (unsigned)tag);
		h->joined = true;
	} else if (view_starts(line, VIEW("Seen: "))) {
		return lanes_of_text(view_from(line, 6), CLOCK_MAX, &h->seen);
	}
	return true;
}

int64_t ident_time(struct view ident)
{
	size_t end = ident.len;
	struct view seconds;
	uint64_t time = 0;

	while (end > 0 && ident.at[end - 1] != '>')
		end--;
	seconds = view_from(ident, end + 1);
	(void)view_decimal(view_cut(&seconds, ' '), INT64_MAX, &time);
	return (int64_t)time;
}

static enum fail read_commit(struct home *h, struct source *s, const struct oid *id, struct failure *why)
{
	enum object_type type;
	struct commit c;
	struct buf b;
	enum fail f;

	buf_init(&b, COMMIT_LEN_MAX);
	f = s->read(s, id, &type, &b, why);
	if (f == FAIL_NONE && type != OBJECT_COMMIT)
		f = fail_with(why, FAIL_CORRUPT, "object %s is not a commit", oid_hex(id).s);
	if (f == FAIL_NONE)
		f = commit_parse(buf_view(&b), &c, why);
	if (f == FAIL_NONE) {
		h->commit = *id;
		h->tree = c.tree;
		h->time = ident_time(c.committer);
		while (c.message.len && f == FAIL_NONE)
			if (!read_trailer(h, view_cut(&c.message, '\n')))
				f = fail_with(why, FAIL_CORRUPT, "commit %s has bad trailers", oid_hex(id).s);
		if (f == FAIL_NONE && h->clock == 0)
			f = fail_with(why, FAIL_CORRUPT, "commit %s has no stamp", oid_hex(id).s);
	}
	buf_finish(&b);
	return f;
}

static enum fail read_root(struct home *h, struct source *s, const struct home *was, struct failure *why)
{
	const struct fanout_reader reader = { &stored_mailboxes, s, (void *)was, was ? &was->entry_shards : NULL };
	struct tree_entry e;
	enum object_type type;
	struct buf b;
	struct view tree;
	bool divided, bad = false;
	enum fail f;

	buf_init(&b, TREE_LEN_MAX);
	f = s->read(s, &h->tree, &type, &b, why);
	tree = buf_view(&b);
	divided = f == FAIL_NONE && fanout_is_divided(tree);
	if (divided)
		f = fanout_read(&reader, &tree, &h->entry_shards, &h->entries, why);
	while (f == FAIL_NONE && !bad && tree_next(&tree, &e, &bad))
		bad = !read_entry(h, &e, was, divided);
	if (f == FAIL_NONE && (bad || type != OBJECT_TREE || home_mailboxes(h, WITH_COLLECTIONS) > HOME_ENTRIES_MAX))
		f = fail_with(why, FAIL_CORRUPT, "the tree of commit %s is malformed", oid_hex(&h->commit).s);
	buf_finish(&b);
	return f;
}

enum fail home_load(struct source *s, const struct oid *commit, struct home **out, struct failure *why)
{
	return home_load_after(s, commit, NULL, out, why);
}

enum fail home_load_after(struct source *s, const struct oid *commit, const struct home *was, struct home **out,
			  struct failure *why)
{
	struct home *h = home_empty();
	enum fail f = read_commit(h, s, commit, why);

	if (f == FAIL_NONE)
		f = read_root(h, s, was, why);
	if (f == FAIL_NONE)
		f = home_read_lines(h, s, was, why);
	if (f != FAIL_NONE) {
		home_unref(&h);
		return f;
	}
	home_index_entries(h, was);
	*out = h;
	return FAIL_NONE;
}

/* The entries that are no mailboxes, in git's order: ".home" and the tables. */
static unsigned list_others(const struct home *h, struct tree_entry out[HOME_TABLES_MAX + 1])
{
	struct tree_entry settings = { h->settings_divided, VIEW(".home"), h->settings };
	bool settings_lack = !oid_is_none(&settings.id);
	unsigned n = 0;

	for (unsigned i = 0; i < h->n_tables; i++) {
		struct tree_entry e = { true, h->tables[i].name, h->tables[i].tree };

		if (settings_lack && tree_order(&settings, &e) < 0) {
			out[n++] = settings;
			settings_lack = false;
		}
		out[n++] = e;
	}
	if (settings_lack)
		out[n++] = settings;
	return n;
}

/* Appends the entries that are no mailboxes, and `mailboxes` around them: "%5BGmail%5D" and "-old" lie before. */
static void put_root(struct buf *b, const struct home *h, const struct sorted_set *mailboxes)
{
	const size_t before = sorted_rank(mailboxes, &(struct home_entry){ .escaped = VIEW(".") });
	struct tree_entry others[HOME_TABLES_MAX + 1];
	const unsigned n_others = list_others(h, others);

	put_range(b, mailboxes, 0, before);
	for (unsigned i = 0; i < n_others; i++)
		tree_put(b, &others[i]);
	put_range(b, mailboxes, before, sorted_count(mailboxes));
}

enum fail home_write(struct home *h, struct change *c, struct failure *why)
{
	struct buf b;
	bool fits = true;

	home_set_old_seen(h);
	if (home_line_count(h) > 0 && oid_is_none(&h->settings))
		fits = home_write_lines(h, c);
	buf_init(&b, TREE_LEN_MAX);
	if (fanout_applies(&h->entries)) {
		fits = fits && fanout_write(&h->entry_shards, &stored_mailboxes, &h->entries, c, &b);
		put_root(&b, h, &(struct sorted_set){ &home_entries_in_git_order });
	} else {
		fanout_finish(&h->entry_shards);
		put_root(&b, h, &h->entries);
	}
	h->tree = change_add(c, OBJECT_TREE, buf_view(&b));
	fits = fits && buf_fits(&b);
	buf_finish(&b);
	if (fits)
		return FAIL_NONE;
	return fail_with(why, FAIL_REFUSED, "the total length of mailbox names and subscriptions is too large");
}

static bool is_ident_octet(uint8_t c)
{
	return c > ' ' && c != '<' && c != '>' && c != 0x7f;
}

static void put_ident(struct buf *b, struct view name, const char *mail_user, int64_t time)
{
	struct view word = name.len ? name : VIEW("posthorn");

	for (int twice = 0; twice < 2; twice++) {
		if (twice) {
			buf_puts(b, " <");
			buf_puts(b, mail_user);
		}
		for (size_t i = 0; i < word.len; i++)
			buf_putc(b, is_ident_octet(word.at[i]) ? word.at[i] : '_');
	}
	buf_printf(b, "> %lld +0000", (long long)(time > 0 ? time : 0));
}

void home_write_commit(struct home *h, const struct oid *parents, unsigned n_parents, struct view author,
		       struct view committer, int64_t time, struct view subject, struct view trailers, struct change *c)
{
	struct commit commit = { .tree = h->tree, .n_parents = n_parents };
	struct buf made, kept, message, whole;
	struct lanes newest;

	buf_init(&made, 4096);
	buf_init(&kept, 4096);
	buf_init(&message, COMMIT_LEN_MAX);
	buf_init(&whole, COMMIT_LEN_MAX);
	put_ident(&made, author, "", time);
	put_ident(&kept, committer, "posthorn@", time);
	buf_put(&message, subject);
	buf_puts(&message, "\n\n");
	buf_put(&message, trailers);
	buf_puts(&message, "Seen:");
	lanes_copy(&newest, &h->seen);
	lanes_keep_newest(&newest, NULL);
	put_lanes_text(&message, &newest);
	lanes_finish(&newest);
	buf_putc(&message, '\n');
	for (unsigned i = 0; i < n_parents; i++)
		commit.parents[i] = parents[i];
	commit.author = buf_view(&made);
	commit.committer = buf_view(&kept);
	commit.message = buf_view(&message);
	commit_put(&whole, &commit);
	h->commit = change_add(c, OBJECT_COMMIT, buf_view(&whole));
	h->time = time > 0 ? time : 0;
	buf_finish(&made);
	buf_finish(&kept);
	buf_finish(&message);
	buf_finish(&whole);
}
