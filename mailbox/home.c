/* mailbox/home.c - all of a user's mailboxes, in memory: immutable and counted, by name and by id.
 *
 * How they are kept is in home_commit.c, the lines of ".home" in home_lines.c. */
#include <assert.h>

#include "mailbox/account_ref.h"
#include "mailbox/collection.h"
#include "mailbox/escape.h"
#include "mailbox/state.h"
#include "objstore/format.h"

#include "lib/base/banned.h"

/* Life. --------------------------------------------------------------------------------------------------------------- */

#define GARBAGE_MIN 4096u /* bytes of a home_text that are not worth a copy */

static void entry_ref(void *e)
{
	((struct home_entry *)e)->refs++;
}

static void entry_unref(void *item)
{
	struct home_entry *e = item;

	if (--e->refs > 0)
		return;
	mailbox_unref(&e->mailbox);
	mem_free(e);
}

static int git_order(const void *a, const void *b)
{
	return home_entry_order(((const struct home_entry *)a)->escaped, ((const struct home_entry *)b)->escaped);
}

/* By bytes, with INBOX first and collections last. */
static int name_order(const void *a, const void *b)
{
	struct view x = ((const struct home_entry *)a)->name, y = ((const struct home_entry *)b)->name;
	bool x_inbox = view_equal(x, VIEW("INBOX")), y_inbox = view_equal(y, VIEW("INBOX"));

	if (x_inbox != y_inbox)
		return x_inbox ? -1 : 1;
	if (mailbox_name_is_collection(x) != mailbox_name_is_collection(y))
		return mailbox_name_is_collection(x) ? 1 : -1;
	return view_compare(x, y);
}

/* Then by name: a damaged account may have an id twice. */
static int id_order(const void *a, const void *b)
{
	const struct home_entry *x = a, *y = b;
	int order = memcmp(x->mailbox->info.id.at, y->mailbox->info.id.at, GUID_LEN);

	return order ? order : view_compare(x->name, y->name);
}

const struct sorted_kind home_entries_in_git_order = { git_order, entry_ref, entry_unref };
static const struct sorted_kind entries_by_name = { name_order, entry_ref, entry_unref };
static const struct sorted_kind entries_by_id = { id_order, entry_ref, entry_unref };

static struct home_text *text_create(void)
{
	struct home_text *t = mem_zalloc(sizeof(*t));

	t->refs = 1;
	arena_init(&t->arena);
	return t;
}

static void text_unref(struct home_text *t)
{
	if (--t->refs > 0)
		return;
	arena_finish(&t->arena);
	mem_free(t);
}

struct home *home_empty(void)
{
	struct home *h = mem_zalloc(sizeof(*h));

	h->refs = 1;
	h->text = text_create();
	h->lines.kind = &home_lines_by_key;
	h->entries.kind = h->unindexed.kind = &home_entries_in_git_order;
	h->by_name.kind = &entries_by_name;
	h->by_id.kind = &entries_by_id;
	return h;
}

struct home *home_ref(struct home *h)
{
	h->refs++;
	return h;
}

void home_unref(struct home **at)
{
	struct home *h = *at;

	*at = NULL;
	if (!h || --h->refs > 0)
		return;
	sorted_finish(&h->entries);
	sorted_finish(&h->lines);
	fanout_finish(&h->entry_shards);
	fanout_finish(&h->line_shards);
	mem_free(h->tables);
	lanes_finish(&h->seen);
	runs_unref(&h->runs);
	sorted_finish(&h->by_name);
	sorted_finish(&h->by_id);
	sorted_finish(&h->unindexed);
	text_unref(h->text);
	mem_free(h);
}

static void *copy_array(const void *from, size_t n, size_t each)
{
	void *to = mem_grow(NULL, n + 1, each); /* one more is put, as a rule */

	return n > 0 ? memcpy(to, from, n * each) : to;
}

/* Gives `h`, whose tables point into `shared`, a reference to that or a text of its own. */
static void take_text(struct home *h, struct home_text *shared)
{
	struct arena *arena;

	if (shared->live == 0)
		shared->live = shared->arena.used;
	if (shared->arena.used <= 2 * shared->live + GARBAGE_MIN) {
		h->text = shared;
		shared->refs++;
		return;
	}
	h->text = text_create();
	arena = &h->text->arena;
	for (unsigned i = 0; i < h->n_tables; i++)
		h->tables[i].name = arena_copy(arena, h->tables[i].name);
}

struct home *home_copy(const struct home *h)
{
	struct home *copy = mem_alloc(sizeof(*copy));

	*copy = *h;
	copy->refs = 1;
	lanes_copy(&copy->seen, &h->seen);
	copy->runs = runs_ref(h->runs);
	copy->tables = h->n_tables ? copy_array(h->tables, h->n_tables, sizeof(h->tables[0])) : NULL;
	take_text(copy, h->text);
	copy->entries = sorted_copy(&h->entries);
	copy->lines = sorted_copy(&h->lines);
	copy->entry_shards = fanout_copy(&h->entry_shards);
	copy->line_shards = fanout_copy(&h->line_shards);
	copy->by_name = sorted_copy(&h->by_name);
	copy->by_id = sorted_copy(&h->by_id);
	copy->unindexed = sorted_copy(&h->unindexed);
	return copy;
}

const struct oid *home_commit(const struct home *h)
{
	return &h->commit;
}

const struct oid *home_tree(const struct home *h)
{
	return &h->tree;
}

uint64_t home_clock(const struct home *h)
{
	return h->clock;
}

uint64_t home_modseq(const struct home *h)
{
	return h->modseq;
}

const struct lanes *home_seen(const struct home *h)
{
	return &h->seen;
}

struct past home_past(const struct home *h)
{
	return (struct past){ &h->seen, h->runs };
}

bool home_is_shared(const struct home *h)
{
	return home_line(h, "shared", view_of("", 0)) != NULL;
}

uint64_t home_shared_since(const struct home *h)
{
	const struct home_line *l = home_line(h, "shared", view_of("", 0));

	return l ? l->stamp.clock : 0;
}

/* The mark of format 2 is the value of an unnamed line; each later format has a line of its own. */
static struct home_line mark_of(unsigned format)
{
	const struct view digit = view_sub(VIEW("0123456789"), format, 1), none = VIEW("");

	return (struct home_line){ .key = VIEW("format"), .name = format == 2 ? none : digit, .value = format == 2 ? digit : none };
}

static const struct home_line *find_mark(const struct home *h, unsigned format)
{
	return home_line(h, "format", mark_of(format).name);
}

bool home_is_marked(const struct home *h)
{
	return find_mark(h, FORMAT_MAX) != NULL;
}

void home_add_marks(struct home *h, unsigned format, struct stamp stamp, uint64_t undated_clock)
{
	for (unsigned n = 2; n <= format; n++) {
		struct home_line mark = mark_of(n);

		mark.stamp = (struct stamp){ n == 3 ? undated_clock : stamp.clock, stamp.lane };
		if (!find_mark(h, n))
			home_put_line(h, &mark);
	}
}

/* Mail from before format 3 has no arrival time. */
int64_t home_time_saved(const struct home *h, const struct message *m)
{
	const struct home_line *l = find_mark(h, 3);

	if (m->saved)
		return m->saved;
	return l && m->origin.clock > l->stamp.clock ? m->date : 0;
}

/* Names of joins from before format 2 have tags that are those of lanes now (docs/merge.md, "What a state holds"). */
static bool is_lane_s(const struct home *h, uint64_t modseq)
{
	unsigned tag = modseq_tag(modseq);
	const struct home_line *l;

	if (tag < JOIN_TAG_FIRST || tag >= JOIN_TAG_FIRST_2)
		return tag < JOIN_TAG_FIRST;
	l = find_mark(h, 2);
	return l && modseq_clock(modseq) >= l->stamp.clock;
}

bool home_knows(const struct home *h, uint64_t modseq)
{
	unsigned tag = modseq_tag(modseq);
	const struct home_line *l;
	struct view names;
	uint64_t name;

	if (tag == 0)
		return modseq == 0;
	if (is_lane_s(h, modseq))
		return past_has(home_past(h), (struct stamp){ modseq_clock(modseq), tag - 1 });
	l = home_line(h, "joins", view_of("", 0));
	names = l ? l->value : VIEW_NONE;
	while (names.len)
		if (view_decimal(view_cut(&names, ','), UINT64_MAX, &name) && name == modseq)
			return true;
	return false;
}

/* False if the clock lies between the runs of every lane: a run that a rollback has undone may have used it. */
static bool has_clock(const struct home *h, uint64_t clock)
{
	bool has = !h->runs || clock <= 1;

	for (unsigned i = 0; i < h->seen.n && !has; i++)
		has = past_has(home_past(h), (struct stamp){ clock, h->seen.at[i].lane });
	return has;
}

bool home_covers(const struct home *h, uint64_t modseq)
{
	return home_knows(h, modseq) || (!home_is_shared(h) && modseq <= h->modseq && has_clock(h, modseq_clock(modseq)));
}

/* Names. -------------------------------------------------------------------------------------------------------------- */

bool mailbox_name_is_inbox(struct view name)
{
	return view_equal_nocase(view_sub(name, 0, view_find(name, 0, '/')), VIEW("INBOX"));
}

void mailbox_name_normal(struct view name, struct buf *out)
{
	if (mailbox_name_is_inbox(name)) {
		buf_puts(out, "INBOX");
		name = view_from(name, 5);
	}
	buf_put(out, name);
}

static bool level_is_good(struct view level)
{
	return level.len && !view_equal(level, VIEW(".")) && !view_equal(level, VIEW(".."));
}

enum fail mailbox_name_check(struct view name, struct failure *why)
{
	struct view rest = name;
	unsigned levels = 0;

	if (name.len == 0 || name.len > MAILBOX_NAME_MAX)
		return fail_with(why, FAIL_REFUSED, "a mailbox name must be 1 to %u bytes long", MAILBOX_NAME_MAX);
	if (!view_is_utf8(name))
		return fail_with(why, FAIL_REFUSED, "a mailbox name must be UTF-8");
	for (size_t i = 0; i < name.len; i++)
		if (name.at[i] < ' ' || name.at[i] == 0x7f)
			return fail_with(why, FAIL_REFUSED, "a mailbox name must not contain control characters");
	if (name.at[name.len - 1] == '/')
		return fail_with(why, FAIL_REFUSED, "a mailbox name must not end in '/'");
	while (rest.len) {
		if (!level_is_good(view_cut(&rest, '/')))
			return fail_with(why, FAIL_REFUSED, "no level of a mailbox name may be empty, \".\" or \"..\"");
		levels++;
	}
	if (levels > MAILBOX_DEPTH_MAX)
		return fail_with(why, FAIL_REFUSED, "a mailbox name can have at most %u levels", MAILBOX_DEPTH_MAX);
	return FAIL_NONE;
}

bool mailbox_name_may_be_stored(struct view name)
{
	return (mailbox_name_is_collection(name) ? collection_name_check : mailbox_name_check)(name, NULL) == FAIL_NONE;
}

enum fail mailbox_name_check_new(struct view name, struct failure *why)
{
	enum fail f = mailbox_name_check(name, why);

	for (size_t i = 0; f == FAIL_NONE && i + 1 < name.len; i++) {
		const uint8_t *c = name.at + i;
		bool c1 = c[0] == 0xc2 && c[1] < 0xa0;
		bool separator = i + 2 < name.len && c[0] == 0xe2 && c[1] == 0x80 && (c[2] == 0xa8 || c[2] == 0xa9);

		if (c1 || separator)
			f = fail_with(why, FAIL_REFUSED, "a mailbox name must not contain control characters");
	}
	return f;
}

enum fail home_load_user(struct source *s, struct view user, struct home **out, struct failure *why)
{
	struct oid commit;

	if (account_head(s->store, user, &commit))
		return home_load(s, &commit, out, why);
	*out = NULL;
	return FAIL_NONE;
}

void home_ref_name(struct view user, char *out)
{
	struct buf b = { .at = (uint8_t *)out, .room = REF_NAME_MAX, .max = REF_NAME_MAX };

	assert(user.len <= USER_NAME_MAX);
	buf_puts(&b, "refs/mail/");
	escape_name(&b, user);
	assert(buf_fits(&b));
	out[b.len] = '\0';
}

/* Mailboxes. ---------------------------------------------------------------------------------------------------------- */

static struct home_entry *entry_create(struct view name, const struct oid *tree)
{
	struct buf escaped, stored;
	struct home_entry *e;

	buf_init(&escaped, name.len * 3 + 1);
	buf_init(&stored, SIZE_MAX);
	escape_name(&escaped, name);
	tree_put(&stored, &(struct tree_entry){ true, buf_view(&escaped), *tree });
	e = mem_zalloc(sizeof(*e) + stored.len + name.len + 1);
	e->refs = 1;
	e->tree = *tree;
	e->stored_len = stored.len;
	memcpy(e->bytes, stored.at, stored.len);
	e->escaped = view_of(e->bytes + stored.len - OID_LEN - 1 - escaped.len, escaped.len); /* before NUL and id */
	e->name = view_of(memcpy(e->bytes + stored.len, name.at, name.len), name.len);
	buf_finish(&stored);
	buf_finish(&escaped);
	return e;
}

int home_entry_order(struct view a, struct view b)
{
	struct tree_entry x = { .is_tree = true, .name = a }, y = { .is_tree = true, .name = b };

	return tree_order(&x, &y);
}

void home_entries_add(struct sorted_set *entries, struct view name, const struct oid *tree)
{
	struct home_entry *e = entry_create(name, tree);

	sorted_put(entries, e);
	entry_unref(e);
}

/* Returns NULL if there is no such mailbox. */
static struct home_entry *entry_named(const struct home *h, struct view name)
{
	struct buf normal, escaped;
	struct home_entry *e;

	buf_init(&normal, name.len + 1);
	buf_init(&escaped, name.len * 3 + 1);
	mailbox_name_normal(name, &normal);
	escape_name(&escaped, buf_view(&normal));
	e = sorted_find(&h->entries, &(struct home_entry){ .escaped = buf_view(&escaped) });
	buf_finish(&escaped);
	buf_finish(&normal);
	return e;
}

int home_index(const struct home *h, struct view name)
{
	const struct home_entry *e = entry_named(h, name);

	return e ? (int)sorted_rank(&h->entries, e) : -1;
}

static enum fail entry_mailbox(struct home_entry *e, struct source *s, struct mailbox **out, struct failure *why)
{
	enum fail f = FAIL_NONE;

	if (!e->mailbox)
		f = mailbox_read(s, e->name, &e->tree, &e->mailbox, why);
	if (f == FAIL_NONE)
		*out = e->mailbox;
	return f;
}

static enum fail no_such_mailbox(struct view name, struct failure *why)
{
	return fail_with(why, FAIL_NOTFOUND, "no mailbox \"%.*s\"", VIEW_FMT(view_head(name, 100)));
}

enum fail home_find_any(struct home *h, struct source *s, struct view name, struct mailbox **out, struct failure *why)
{
	struct home_entry *e = entry_named(h, name);

	return e ? entry_mailbox(e, s, out, why) : no_such_mailbox(name, why);
}

enum fail home_find(struct home *h, struct source *s, struct view name, struct mailbox **out, struct failure *why)
{
	return mailbox_name_is_collection(name) ? no_such_mailbox(name, why) : home_find_any(h, s, name, out, why);
}

/* Returns NULL if no mailbox in h->by_id has the id. */
static struct mailbox *indexed_mailbox(const struct home *h, const struct guid *id)
{
	struct mailbox wanted = { .info.id = *id };
	size_t i = sorted_rank(&h->by_id, &(struct home_entry){ .name = VIEW(""), .mailbox = &wanted });
	const struct home_entry *e = i < sorted_count(&h->by_id) ? sorted_at(&h->by_id, i) : NULL;

	return e && guid_equal(&e->mailbox->info.id, id) ? e->mailbox : NULL;
}

static void index_by_id(struct home *h, struct home_entry *e)
{
	sorted_put(&h->by_id, e);
	sorted_remove(&h->unindexed, e);
}

/* Indexes the mailboxes that have been read since the last time. */
static void index_read_mailboxes(struct home *h)
{
	for (size_t i = sorted_count(&h->unindexed); i-- > 0;) {
		struct home_entry *e = sorted_at(&h->unindexed, i);

		if (e->mailbox)
			index_by_id(h, e);
	}
}

enum fail home_find_use(struct home *h, struct source *s, enum special_use use, struct mailbox **out,
			struct failure *why)
{
	for (unsigned i = 0; i < home_mailboxes(h, ONLY_MAIL); i++) {
		struct mailbox *m;
		const enum fail f = home_mailbox(h, s, i, &m, why);

		if (f != FAIL_NONE)
			return f;
		if (m->info.special_use == use) {
			*out = m;
			return FAIL_NONE;
		}
	}
	return fail_with(why, FAIL_NOTFOUND, "no mailbox has the use %s", special_use_name(use));
}

enum fail home_find_id(struct home *h, struct source *s, const struct guid *id, struct mailbox **out,
		       struct failure *why)
{
	struct mailbox *m = indexed_mailbox(h, id);

	if (!m) {
		index_read_mailboxes(h);
		m = indexed_mailbox(h, id);
	}
	while (!m || !guid_equal(&m->info.id, id)) { /* a mailbox that nobody has read since the node started */
		struct home_entry *e;
		enum fail f;

		if (sorted_count(&h->unindexed) == 0)
			return fail_with(why, FAIL_NOTFOUND, "the mailbox has been deleted");
		e = sorted_at(&h->unindexed, 0);
		f = entry_mailbox(e, s, &m, why);
		if (f != FAIL_NONE)
			return f;
		index_by_id(h, e);
	}
	*out = m;
	return FAIL_NONE;
}

/* Replaces `was` by `is`, of the same name, in the derived sets.  Either may be NULL. */
static void reindex(struct home *h, const struct home_entry *was, struct home_entry *is)
{
	if (was && was->mailbox)
		sorted_remove(&h->by_id, was);
	if (was)
		sorted_remove(&h->unindexed, was);
	if (!is) {
		sorted_remove(&h->by_name, was);
		return;
	}
	sorted_put(is->mailbox ? &h->by_id : &h->unindexed, is);
	if (sorted_count(&h->by_name) > 0)
		sorted_put(&h->by_name, is);
}

void home_index_entries(struct home *h, const struct home *was)
{
	struct sorted_diff diff = { .of = { was ? &was->entries : NULL, &h->entries } };

	if (!was) {
		h->unindexed = sorted_copy(&h->entries);
		return;
	}
	h->by_name = sorted_copy(&was->by_name);
	h->by_id = sorted_copy(&was->by_id);
	h->unindexed = sorted_copy(&was->unindexed);
	for (void *pair[2]; sorted_diff_next(&diff, pair);)
		reindex(h, pair[0], pair[1]);
}

void home_remove_entry(struct home *h, const struct home_entry *e)
{
	reindex(h, e, NULL);
	sorted_remove(&h->entries, e);
}

void home_remove_mailbox(struct home *h, struct view name)
{
	const struct home_entry *e = entry_named(h, name);

	assert(e);
	home_remove_entry(h, e);
}

void home_put_mailbox(struct home *h, struct mailbox *m)
{
	struct home_entry *e = entry_create(m->info.name, &m->tree);
	const struct home_entry *was = sorted_find(&h->entries, e);

	e->mailbox = mailbox_ref(m);
	reindex(h, was, e);
	sorted_put(&h->entries, e);
	entry_unref(e);
}

/* Lists. -------------------------------------------------------------------------------------------------------------- */

static const struct sorted_set *by_name(const struct home *h)
{
	struct home *cached = (struct home *)h; /* an order is derived: no change that anybody sees */

	if (sorted_count(&h->by_name) == 0)
		for (unsigned i = 0; i < home_mailboxes(h, WITH_COLLECTIONS); i++)
			sorted_put(&cached->by_name, home_entry_at(h, i));
	return &h->by_name;
}

static struct home_entry *nth(const struct home *h, unsigned i)
{
	return sorted_at(by_name(h), i);
}

bool home_has_children(const struct home *h, struct view name)
{
	struct buf prefix;
	unsigned i;
	bool has;

	buf_init(&prefix, name.len + 1);
	buf_put(&prefix, name);
	buf_putc(&prefix, '/');
	i = (unsigned)sorted_rank(by_name(h), &(struct home_entry){ .name = buf_view(&prefix) });
	has = i < home_mailboxes(h, ONLY_MAIL) && view_starts(nth(h, i)->name, buf_view(&prefix));
	buf_finish(&prefix);
	return has;
}

/* Their escaped names begin with "%2F". */
struct entry_range home_collection_entries(const struct home *h)
{
	return (struct entry_range){ (unsigned)sorted_rank(&h->entries, &(struct home_entry){ .escaped = VIEW("%2F") }),
				     (unsigned)sorted_rank(&h->entries, &(struct home_entry){ .escaped = VIEW("%2G") }) };
}

unsigned home_mailboxes(const struct home *h, enum mailbox_choice which)
{
	const struct entry_range omitted = which == ONLY_MAIL ? home_collection_entries(h) : (struct entry_range){ 0 };

	return (unsigned)sorted_count(&h->entries) - (omitted.end - omitted.first);
}

struct view home_mailbox_name(const struct home *h, unsigned i)
{
	return nth(h, i)->name;
}

enum fail home_mailbox(struct home *h, struct source *s, unsigned i, struct mailbox **out, struct failure *why)
{
	return entry_mailbox(nth(h, i), s, out, why);
}

enum fail home_changed(struct home *h, const struct home *was, enum mailbox_choice which, struct source *s,
		       void (*each)(void *ctx, struct mailbox *m), void *ctx, struct failure *why)
{
	const struct sorted_set nothing = { &home_entries_in_git_order };
	enum fail worst = FAIL_NONE;

	for (int pass = 0; pass < 2 && worst == FAIL_NONE; pass++) {
		struct sorted_diff diff = { .of = { was ? &was->entries : &nothing, &h->entries } };

		for (void *pair[2]; sorted_diff_next(&diff, pair);) {
			struct home_entry *old = pair[0], *e = pair[1];
			struct mailbox *m;
			enum fail f;

			if (!e || (old && oid_equal(&old->tree, &e->tree)) ||
			    (which == ONLY_MAIL && mailbox_name_is_collection(e->name)))
				continue;
			f = entry_mailbox(e, s, &m, why);
			if (f != FAIL_NONE && f != FAIL_AGAIN)
				return f;
			if (f == FAIL_AGAIN)
				worst = f;
			else if (pass)
				each(ctx, m);
		}
	}
	return worst;
}
