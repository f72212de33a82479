/* mailbox/containers.c - finds the messages in which two states of an account differ (containers.h). */
#include "mailbox/containers.h"

#include "lib/base/array.h"

#include "lib/base/banned.h"

#define NEW_CHECKED 64u /* messages of a mailbox; ours: about two leaf trees */

/* Holders. --------------------------------------------------------------------------------------------------------- */

static void add_container(struct containers *l, struct mailbox *m, int64_t deleted_time)
{
	ARRAY_RESERVE(l->at, l->n, l->capacity, 8);
	l->at[l->n++] = (struct container){ .mailbox = mailbox_ref(m), .deleted_time = deleted_time };
}

static void add_live(void *ctx, struct mailbox *m)
{
	add_container(ctx, m, NOT_DELETED);
}

static enum fail add_deleted(struct deleted_mailboxes *all, const struct deleted_mailboxes *other, struct source *s,
			     struct containers *out, struct failure *why)
{
	enum fail f = FAIL_NONE;

	for (unsigned i = 0; i < deleted_mailboxes_count(all) && f == FAIL_NONE; i++) {
		const struct deleted_mailbox *same = other ? deleted_mailboxes_find(other, &all->at[i].id) : NULL;
		struct mailbox *m;
		int64_t time;

		if (same && same->time == all->at[i].time && oid_equal(&same->tree, &all->at[i].tree))
			continue;
		f = deleted_mailbox(all, i, s, &m, &time, why);
		if (f == FAIL_NONE && (time == NOT_DELETED || !guid_equal(&m->info.id, &all->at[i].id)))
			f = fail_with(why, FAIL_REFUSED, "the entry of a deleted mailbox is malformed");
		if (f == FAIL_NONE)
			add_container(out, m, time);
	}
	return f;
}

static enum fail list_deleted(struct home *h, struct home *other, struct source *s, struct containers *out,
			      struct failure *why)
{
	const struct home_table *table = home_table(h, DELETED_TABLE);
	const struct home_table *other_table = other ? home_table(other, DELETED_TABLE) : NULL;
	struct deleted_mailboxes *all = NULL, *others = NULL;
	enum fail f;

	if (!table || (other_table && oid_equal(&table->tree, &other_table->tree)))
		return FAIL_NONE;
	f = home_deleted(h, s, &all, why);
	if (f == FAIL_NONE && other_table)
		f = home_deleted(other, s, &others, why);
	if (f == FAIL_NONE)
		f = add_deleted(all, others, s, out, why);
	deleted_mailboxes_destroy(&others);
	deleted_mailboxes_destroy(&all);
	return f;
}

static int later_first(int64_t a, int64_t b)
{
	return (a < b) - (a > b);
}

static int container_order(const void *x, const void *y)
{
	const struct container *a = x, *b = y;
	int order = memcmp(a->mailbox->info.id.at, b->mailbox->info.id.at, GUID_LEN);

	return order ? order : later_first(a->deleted_time, b->deleted_time);
}

enum fail containers_list(struct home *h, struct home *other, struct source *s, struct containers *out,
			  struct failure *why)
{
	enum fail f = home_changed(h, other, WITH_COLLECTIONS, s, add_live, out, why);

	if (f == FAIL_NONE)
		f = list_deleted(h, other, s, out, why);
	if (out->n > 0)
		qsort(out->at, out->n, sizeof(out->at[0]), container_order);
	return f;
}

struct container *containers_find(const struct containers *l, const struct guid *id, bool deleted_only)
{
	size_t low = 0, high = l->n;

	while (low < high) {
		size_t middle = low + (high - low) / 2;

		if (memcmp(l->at[middle].mailbox->info.id.at, id->at, GUID_LEN) < 0)
			low = middle + 1;
		else
			high = middle;
	}
	for (; low < l->n && guid_equal(&l->at[low].mailbox->info.id, id); low++)
		if (!l->at[low].is_paired && !(deleted_only && l->at[low].deleted_time == NOT_DELETED))
			return &l->at[low];
	return NULL;
}

void containers_finish(struct containers *l)
{
	for (size_t i = 0; i < l->n; i++)
		mailbox_unref(&l->at[i].mailbox);
	mem_free(l->at);
	*l = (struct containers){ 0 };
}

/* Messages. -------------------------------------------------------------------------------------------------------- */

struct comparing {
	const struct container *const *of;
	struct held_messages *out;
};

/* A deleted mailbox is forgotten as a whole, with the mail that had been deleted in it. */
static int64_t deleted_time_of(const struct container *h, const struct message *m)
{
	return h->deleted_time == NOT_DELETED && m->deleted.clock ? m->deleted_time : h->deleted_time;
}

static void add_message(const struct comparing *c, unsigned side, const struct message *m)
{
	struct held_messages *l = &c->out[side];

	if (!m || (m->size == 0 && !l->has_tombstones))
		return;
	ARRAY_RESERVE(l->at, l->n, l->capacity, 16);
	l->at[l->n++] = (struct held_message){ *m, c->of[side], deleted_time_of(c->of[side], m) };
}

static void add_pair(void *ctx, const struct message *a, const struct message *b)
{
	if (a && b && oid_equal(&a->blob, &b->blob) && oid_equal(&a->parts, &b->parts) && a->size == b->size &&
	    a->deleted_time == b->deleted_time && (a->size > 0 || guid_equal(&a->guid, &b->guid)))
		return;
	add_message(ctx, 0, a);
	add_message(ctx, 1, b);
}

static enum fail diff_trees(struct tree_diff *diff, struct mailbox *const of[2], struct failure *why)
{
	struct node *top[2];
	unsigned height = 1;
	enum fail f;

	for (unsigned i = 0; i < 2; i++)
		if (of[i] && of[i]->top->height > height)
			height = of[i]->top->height;
	for (unsigned i = 0; i < 2; i++)
		top[i] = of[i] ? node_raise(of[i]->top, height) : node_create(height);
	f = node_diff(diff, top[0], top[1], 0, why);
	node_unref(&top[0]);
	node_unref(&top[1]);
	return f;
}

static enum fail compare_trees(struct comparing *c, struct mailbox *const of[2], struct source *s, struct failure *why)
{
	return diff_trees(&(struct tree_diff){ .each = add_pair, .ctx = c, .source = s, .exact = true }, of, why);
}

static enum fail compare_deleted(struct comparing *c, struct mailbox *const of[2], struct source *s,
				 struct failure *why)
{
	struct mailbox *deleted[2] = { NULL, NULL };
	enum fail f = FAIL_NONE;

	for (unsigned i = 0; i < 2 && f == FAIL_NONE; i++)
		if (of[i])
			f = mailbox_deleted(of[i], s, &deleted[i], why);
	return f == FAIL_NONE ? compare_trees(c, deleted, s, why) : f;
}

/* There are few, so all are listed if any differs. */
static enum fail compare_pending(struct comparing *c, struct mailbox *const of[2], struct source *s,
				 struct failure *why)
{
	if (of[0] && of[1] && oid_equal(&of[0]->pending_tree, &of[1]->pending_tree))
		return FAIL_NONE;
	for (unsigned i = 0; i < 2; i++) {
		const struct pending *pending = NULL;
		enum fail f = of[i] ? mailbox_pending(of[i], s, &pending, why) : FAIL_NONE;

		if (f != FAIL_NONE)
			return f;
		for (size_t k = 0; pending && k < pending->n; k++) {
			struct message m;

			pending_message(&pending->at[k], &m);
			add_message(c, i, &m);
		}
	}
	return FAIL_NONE;
}

enum fail containers_compare(const struct container *const of[2], struct source *s, struct held_messages out[2],
			     struct failure *why)
{
	struct mailbox *const mailboxes[2] = { of[0] ? of[0]->mailbox : NULL, of[1] ? of[1]->mailbox : NULL };
	struct comparing c = { of, out };
	enum fail f = compare_trees(&c, mailboxes, s, why);

	if (f == FAIL_NONE)
		f = compare_deleted(&c, mailboxes, s, why);
	return f == FAIL_NONE ? compare_pending(&c, mailboxes, s, why) : f;
}

struct tracing {
	struct mailbox *is;
	struct source *source;
	bool may_lack;
	enum fail fail;
	struct failure *why;
};

/* Goes on after FAIL_AGAIN, so that the source learns of as many missing trees as it can note. */
static void trace_message(void *ctx, const struct message *was, const struct message *is)
{
	struct tracing *t = ctx;
	struct mailbox *deleted;
	struct message entry;
	enum fail f;

	if (!was || t->may_lack || (is && guid_equal(&was->guid, &is->guid)) || (t->fail && t->fail != FAIL_AGAIN))
		return;
	f = mailbox_deleted(t->is, t->source, &deleted, t->why);
	if (f == FAIL_NONE)
		f = mailbox_message(deleted, t->source, was->uid, &entry, t->why);
	if (f == FAIL_NONE || f == FAIL_NOTFOUND)
		t->may_lack = f == FAIL_NOTFOUND || !guid_equal(&was->guid, &entry.guid);
	else
		t->fail = f;
}

static enum fail trace_mailbox(struct tracing *t, struct mailbox *was, struct home *is)
{
	struct tree_diff diff = {
		.each = trace_message, .ctx = t, .source = t->source, .end = was->info.uidnext, .exact = true
	};
	enum fail f = home_find_id(is, t->source, &was->info.id, &t->is, t->why);

	if (f != FAIL_NONE && f != FAIL_NOTFOUND)
		return f;
	t->may_lack = f == FAIL_NOTFOUND ||
		      (mailbox_has_pending(was) && !oid_equal(&was->pending_tree, &t->is->pending_tree));
	if (t->may_lack)
		return FAIL_NONE;
	f = diff_trees(&diff, (struct mailbox *const[2]){ was, t->is }, t->why);
	return f == FAIL_NONE ? t->fail : f;
}

enum fail containers_may_lack(struct home *was, struct home *is, struct source *s, bool *out, struct failure *why)
{
	struct tracing t = { .source = s, .why = why };
	struct containers changed = { 0 };
	enum fail f = home_changed(was, is, WITH_COLLECTIONS, s, add_live, &changed, why);

	for (size_t i = 0; i < changed.n && f == FAIL_NONE && !t.may_lack; i++)
		f = trace_mailbox(&t, changed.at[i].mailbox, is);
	containers_finish(&changed);
	*out = t.may_lack;
	return f;
}

struct contradicting {
	const struct mailbox_info *earlier;
	bool is_found;
};

static void note_contradiction(void *ctx, const struct message *was, const struct message *is)
{
	struct contradicting *c = ctx;
	const bool is_same = was && is && guid_equal(&was->guid, &is->guid);

	if (!is || (is_same && was->flags == is->flags && view_equal(was->keywords, is->keywords)))
		return;
	c->is_found |= (!is_same && is->uid < c->earlier->uidnext) || is->modseq <= c->earlier->highestmodseq;
}

/* Stamps that were used twice belong to the oldest of the new messages, so the others need not be read. */
static enum fail check_first_new(struct contradicting *c, struct mailbox *later, struct source *s, struct failure *why)
{
	struct mailbox_cursor cursor;
	struct message m;
	enum fail f = FAIL_NONE;

	mailbox_seek_uid(later, c->earlier->uidnext, &cursor);
	for (unsigned i = 0; i < NEW_CHECKED && (f = mailbox_next(&cursor, s, &m, NULL, why)) == FAIL_NONE; i++)
		note_contradiction(c, NULL, &m);
	return f == FAIL_NOTFOUND ? FAIL_NONE : f;
}

static enum fail check_uids(struct mailbox *was, struct home *is, struct source *s, bool *contradicts,
			    struct failure *why)
{
	struct contradicting c = { .earlier = &was->info };
	struct tree_diff diff = {
		.each = note_contradiction, .ctx = &c, .source = s, .end = was->info.uidnext, .exact = true
	};
	struct mailbox *later;
	enum fail f = home_find_id(is, s, &was->info.id, &later, why);

	if (f != FAIL_NONE)
		return f == FAIL_NOTFOUND ? FAIL_NONE : f;
	c.is_found = later->info.uidnext < was->info.uidnext || later->info.highestmodseq < was->info.highestmodseq;
	if (!c.is_found)
		f = diff_trees(&diff, (struct mailbox *const[2]){ was, later }, why);
	if (f == FAIL_NONE && !c.is_found)
		f = check_first_new(&c, later, s, why);
	*contradicts = c.is_found;
	return f;
}

enum fail containers_contradict(struct home *was, struct home *is, struct source *s, bool *out, struct failure *why)
{
	struct containers changed = { 0 };
	enum fail f = home_changed(was, is, WITH_COLLECTIONS, s, add_live, &changed, why);

	*out = false;
	for (size_t i = 0; i < changed.n && f == FAIL_NONE && !*out; i++)
		f = check_uids(changed.at[i].mailbox, is, s, out, why);
	containers_finish(&changed);
	return f;
}

/* A message that has crossed over in a merge has another MODSEQ there (J4). */
static enum fail note_common(struct mailbox *a, struct mailbox *b, struct source *s, struct lanes *out,
			     struct failure *why)
{
	const uint32_t first = a->info.messages > NEW_CHECKED ? a->info.messages - NEW_CHECKED + 1 : 1;
	struct mailbox_cursor cursor;
	struct message ours, theirs;
	enum fail f = mailbox_seek_seq(a, s, first, &cursor, why);

	while (f == FAIL_NONE && (f = mailbox_next(&cursor, s, &ours, NULL, why)) == FAIL_NONE) {
		f = mailbox_message(b, s, ours.uid, &theirs, why);
		if (f == FAIL_NOTFOUND)
			f = FAIL_NONE;
		else if (f == FAIL_NONE && guid_equal(&ours.guid, &theirs.guid) && ours.modseq == theirs.modseq &&
			 !stamp_is_seen(out, ours.origin))
			lanes_set(out, ours.origin.lane, ours.origin.clock);
	}
	return f;
}

enum fail containers_common_past(struct home *a, struct home *b, struct source *s, struct lanes *out,
				 struct failure *why)
{
	for (unsigned i = 0; i < home_mailboxes(a, WITH_COLLECTIONS); i++) {
		struct mailbox *ours, *theirs;
		enum fail f = home_mailbox(a, s, i, &ours, why);

		if (f == FAIL_NONE && ours->info.messages == 0)
			continue;
		if (f == FAIL_NONE)
			f = home_find_any(b, s, ours->info.name, &theirs, why);
		if (f == FAIL_NONE)
			f = note_common(ours, theirs, s, out, why);
		if (f != FAIL_NONE && f != FAIL_NOTFOUND)
			return f;
	}
	return FAIL_NONE;
}

static int message_order(const void *x, const void *y)
{
	const struct held_message *a = x, *b = y;
	int order = memcmp(a->message.blob.at, b->message.blob.at, OID_LEN);

	return order ? order : later_first(a->deleted_time, b->deleted_time);
}

void held_messages_sort(struct held_messages *l)
{
	if (l->n > 0)
		qsort(l->at, l->n, sizeof(l->at[0]), message_order);
}

const struct held_message *held_messages_find(const struct held_messages *l, const struct oid *blob)
{
	size_t low = 0, high = l->n;

	while (low < high) {
		size_t middle = low + (high - low) / 2;

		if (memcmp(l->at[middle].message.blob.at, blob->at, OID_LEN) < 0)
			low = middle + 1;
		else
			high = middle;
	}
	return low < l->n && oid_equal(&l->at[low].message.blob, blob) ? &l->at[low] : NULL;
}
