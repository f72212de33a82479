/* jmapd/email_query.c - Email/query (RFC 8621 4.4): filters and sorts Emails. */
#include <stdlib.h>

#include "jmapd/email_changes.h"
#include "jmapd/filter.h"
#include "jmapd/overview.h"
#include "jmapd/snoozed.h"
#include "lib/base/array.h"
#include "mime/ordering.h"

#include "lib/base/banned.h"

/* Order. ----------------------------------------------------------------------------------------------------------- */

enum sort {
	SORT_RECEIVED,
	SORT_SNOOZED,
	SORT_SIZE,
	SORT_OWN_KEYWORD,
	SORT_ALL_KEYWORD,
	SORT_SOME_KEYWORD,
	SORT_SENT,
	SORT_FROM,
	SORT_TO,
	SORT_SUBJECT,
	SORTS
};
/* The keyword sorts have the same names and meanings as filter conditions. */
static const char *const sorts[SORTS] = {
	"receivedAt", "snoozedUntil", "size", "hasKeyword", "allInThreadHaveKeyword", "someInThreadHaveKeyword",
	"sentAt",     "from",         "to",   "subject"
};

#define SORTS_MAX 4u /* comparators per query; ours */

struct found {
	const struct mail_copy *email;
	const struct order {
		struct {
			enum sort by;
			bool down;
			const char *keyword; /* NULL: not a keyword sort */
		} at[SORTS_MAX];
		unsigned n;
		bool asks_threads;
	} *order;
	struct {
		int64_t number;
		struct view text;
	} keys[SORTS_MAX];
};

static int compare(const void *one, const void *other)
{
	const struct found *a = one, *b = other;

	for (unsigned i = 0; i < a->order->n; i++) {
		int by = a->keys[i].number != b->keys[i].number ? (a->keys[i].number < b->keys[i].number ? -1 : 1)
								: view_compare(a->keys[i].text, b->keys[i].text);

		if (by != 0)
			return a->order->at[i].down ? -by : by;
	}
	return memcmp(a->email->blob.at, b->email->blob.at, OID_LEN); /* a deterministic tie-break */
}

/* False: the call has failed. */
static bool read_order(struct call *c, struct order *out)
{
	const json_t *sort = call_arg(c, "sort", JSON_ARRAY), *one;
	size_t i;

	*out = (struct order){ .at = { { SORT_RECEIVED, true } }, .n = sort ? 0 : 1 };
	json_array_foreach(sort, i, one) {
		const struct view property = text_of_json(json_object_get(one, "property"));
		unsigned by = 0;

		while (by < SORTS && !view_equal(property, view_str(sorts[by])))
			by++;
		if (by == SORTS || out->n == SORTS_MAX || !is_our_collation(one)) {
			call_fail(c, "unsupportedSort", "unsupported sort property or collation");
			return false;
		}
		if (by >= SORT_OWN_KEYWORD && by <= SORT_SOME_KEYWORD) {
			out->at[out->n].keyword = json_string_value(json_object_get(one, "keyword"));
			if (!out->at[out->n].keyword || !out->at[out->n].keyword[0])
				call_fail(c, "invalidArguments", "sorting by %s requires a keyword", sorts[by]);
			out->asks_threads = out->asks_threads || by != SORT_OWN_KEYWORD;
		}
		out->at[out->n].by = (enum sort)by;
		out->at[out->n++].down = json_is_false(json_object_get(one, "isAscending"));
	}
	return !c->error;
}

static void read_keys(struct call *c, struct found *f, struct arena *arena)
{
	struct ordering o = { 0 };
	struct buf octets;

	buf_init(&octets, ORDERING_LEN_MAX);
	for (unsigned i = 0; i < f->order->n; i++) {
		const enum sort by = f->order->at[i].by;

		if (by >= SORT_SENT && octets.len == 0) {
			c->mails->orderings.read(c->mails->orderings.ctx, f->email, &octets);
			if (octets.len == 0)
				overview_fail_if_unavailable(c, f->email);
			if (ordering_open(arena_copy(arena, buf_view(&octets)), &o) != FAIL_NONE)
				o = (struct ordering){ 0 };
		}
		if (by == SORT_RECEIVED)
			f->keys[i].number = f->email->date;
		else if (by == SORT_SNOOZED)
			f->keys[i].number = snoozed_sort_key(c->mails, f->email);
		else if (by == SORT_SIZE)
			f->keys[i].number = (int64_t)f->email->size;
		else if (by == SORT_SENT)
			f->keys[i].number = o.sent;
		else if (by > SORT_SENT)
			f->keys[i].text = o.text[by == SORT_FROM ? ORDERING_DISPLAYFROM
						 : by == SORT_TO ? ORDERING_DISPLAYTO
								 : ORDERING_SUBJECT];
	}
	buf_finish(&octets);
}

/* Computes the keyword sort key number `key` for all results. */
static void read_marks(struct call *c, const struct order *order, unsigned key, struct found *all, size_t n)
{
	json_t *condition = json_pack("{s:s}", sorts[order->at[key].by], order->at[key].keyword);
	struct filter *filter = filter_create(c, condition);

	for (size_t i = 0; filter && i < n; i++) {
		struct email email;

		email.copies = email_index_copies_of(c->mails, all[i].email, &email.n);
		all[i].keys[key].number = filter_matches(filter, &email);
	}
	filter_destroy(&filter);
	json_decref(condition);
}

/* Re-sorts the results, which are newest first. */
static void sort(struct call *c, const struct order *order, const struct mail_copy **found, size_t n)
{
	struct found *all = mem_array(n + 1, sizeof(all[0]));
	struct arena arena;

	arena_init(&arena);
	for (size_t i = 0; i < n; i++) {
		all[i] = (struct found){ .email = found[i], .order = order };
		read_keys(c, &all[i], &arena);
	}
	for (unsigned i = 0; i < order->n; i++)
		if (order->at[i].keyword)
			read_marks(c, order, i, all, n);
	qsort(all, n, sizeof(all[0]), compare);
	for (size_t i = 0; i < n; i++)
		found[i] = all[i].email;
	mem_free(all);
	arena_finish(&arena);
}

/* Collapsing threads. ---------------------------------------------------------------------------------------------- */

/* A hash set with one Email per thread; `room` is a power of 2. */
struct threads {
	const struct mail_copy **at;
	size_t room, n;
};

/* Returns the slot of the Email's thread, or the free slot for it. */
static const struct mail_copy **find_place(const struct threads *t, const struct mail_copy *email)
{
	uint64_t digits;
	size_t i;

	memcpy(&digits, email->thread, sizeof(digits)); /* the id is already a hash */
	for (i = digits & (t->room - 1); t->at[i]; i = (i + 1) & (t->room - 1))
		if (memcmp(t->at[i]->thread, email->thread, THREAD_ID_LEN) == 0)
			break;
	return &t->at[i];
}

static void make_room(struct threads *t)
{
	struct threads more = { .room = t->room ? 4 * t->room : 256, .n = t->n };

	more.at = mem_zalloc(more.room * sizeof(more.at[0]));
	for (size_t i = 0; i < t->room; i++)
		if (t->at[i])
			*find_place(&more, t->at[i]) = t->at[i];
	mem_free((void *)t->at);
	*t = more;
}

/* Records the Email's thread.  True if the thread was not seen before. */
static bool is_new(struct threads *t, const struct mail_copy *email)
{
	const struct mail_copy **place;

	if (2 * t->n >= t->room)
		make_room(t);
	place = find_place(t, email);
	if (*place)
		return false;
	*place = email;
	t->n++;
	return true;
}

/* Keeps only the first Email of each thread. */
static size_t collapse(const struct mail_copy **found, size_t n)
{
	struct threads threads = { 0 };
	size_t kept = 0;

	for (size_t i = 0; i < n; i++)
		if (is_new(&threads, found[i]))
			found[kept++] = found[i];
	mem_free((void *)threads.at);
	return kept;
}

/* Email/query. ----------------------------------------------------------------------------------------------------- */

struct query {
	struct order order;
	bool collapses, is_incomplete;
	size_t most;         /* results needed */
	bool must_be_light;  /* skip the search if it would read message text */
	bool light, threads; /* filter_is_metadata_only; results depend on other Emails in the thread */
	const struct mail_copy **found;
	size_t n;
	struct moved { /* Emails whose position in the results may have changed, sorted by blob */
		struct oid blob;
		bool was; /* existed in the old state */
	} *moved;
	size_t n_moved, room;
};

/* True for the order of email_index.by_date, or its reverse, but for snoozed Emails. */
static bool is_by_date(const struct order *o)
{
	return o->n == 0 || (o->n == 1 && o->at[0].by <= SORT_SNOOZED);
}

/* Collects the matching Emails by date, then sorts and collapses them as requested. */
static void find_all(struct call *c, struct filter *filter, struct query *q)
{
	const bool up = is_by_date(&q->order) && q->order.n == 1 && !q->order.at[0].down;
	const size_t most = is_by_date(&q->order) ? q->most : SIZE_MAX;
	struct threads threads = { 0 };
	size_t n = c->mails->n;
	const struct mail_copy **few = filter_narrow(filter, &n), **all = few, **reordered = NULL;

	if (!few) {
		email_index_build_by_date(c->mails);
		all = c->mails->by_date;
	}
	if (q->order.n == 1 && q->order.at[0].by == SORT_SNOOZED && (reordered = snoozed_reorder(c->mails, all, n)))
		all = reordered;
	for (size_t i = 0; i < n && q->n < most && !c->error; i++) {
		const struct mail_copy *copy = all[up ? n - 1 - i : i];
		struct email email;

		if (!copy->is_first)
			continue;
		email.copies = email_index_copies_of(c->mails, copy, &email.n);
		if (filter_matches(filter, &email) && (most == SIZE_MAX || !q->collapses || is_new(&threads, copy)))
			q->found[q->n++] = copy;
	}
	mem_free((void *)threads.at);
	mem_free((void *)reordered);
	mem_free((void *)few);
	if (!is_by_date(&q->order))
		sort(c, &q->order, q->found, q->n);
	if (q->collapses && most == SIZE_MAX)
		q->n = collapse(q->found, q->n);
}

static json_t *put_id(const void *ctx, size_t i)
{
	return id_of_email(&((const struct query *)ctx)->found[i]->blob);
}

static size_t find_id(const void *ctx, struct view id)
{
	const struct query *q = ctx;
	struct oid blob;

	for (size_t i = 0; email_of_id(id, &blob) && i < q->n; i++)
		if (oid_equal(&q->found[i]->blob, &blob))
			return i;
	return q->n;
}

static int compare_moved(const void *one, const void *other)
{
	return memcmp(((const struct moved *)one)->blob.at, ((const struct moved *)other)->blob.at, OID_LEN);
}

static bool has_moved(const void *ctx, size_t i)
{
	const struct query *q = ctx;
	const struct moved email = { .blob = q->found[i]->blob };

	return q->n_moved > 0 && bsearch(&email, q->moved, q->n_moved, sizeof(q->moved[0]), compare_moved);
}

/* False: the call has failed. */
static bool run(struct call *c, struct query *q, struct querying *out)
{
	struct filter *filter = filter_create(c, call_arg(c, "filter", JSON_OBJECT));

	if (!filter)
		return false;
	q->found = mem_array(c->mails->n + 1, sizeof(q->found[0]));
	q->light = filter_is_metadata_only(filter);
	q->threads = q->collapses || q->order.asks_threads || filter_depends_on_thread(filter);
	if (q->light || !q->must_be_light)
		find_all(c, filter, q);
	q->is_incomplete = filter_is_incomplete(filter);
	*out = (struct querying){
		.n = q->n, .put = put_id, .find = find_id, .has_moved = q->light ? has_moved : NULL, .ctx = q
	};
	filter_destroy(&filter);
	return !c->error;
}

/* Returns the mailbox whose Emails are all that the filter asks for; or NULL. */
static const struct email_index_mailbox *find_listed_mailbox(struct call *c)
{
	const json_t *filter = json_object_get(c->args, "filter");

	return json_object_size(filter) == 1 ? call_find_mailbox(c, text_of_json(json_object_get(filter, "inMailbox")))
					     : NULL;
}

static size_t count_results(struct call *c, const struct query *q, const struct email_index_mailbox *box)
{
	if (!q->collapses)
		return box->emails;
	email_index_build_threads(c->mails);
	return box->threads;
}

void email_query(struct call *c)
{
	const bool wants_total = call_flag(c, "calculateTotal", false);
	const struct email_index_mailbox *box;
	struct query q = { .collapses = call_flag(c, "collapseThreads", false), .most = call_query_limit(c) };
	struct querying answer;

	if (c->error || !read_order(c, &q.order) || !call_mails(c))
		return;
	box = wants_total ? find_listed_mailbox(c) : NULL;
	if (wants_total && !box)
		q.most = SIZE_MAX;
	if (run(c, &q, &answer)) {
		if (box && q.n == q.most)
			answer.n_unlisted = count_results(c, &q, box) - q.n;
		call_query_many(c, &answer);
		(void)json_object_set_new(c->out, "collapseThreads", json_boolean(q.collapses));
		if (q.is_incomplete)
			(void)json_object_set_new(c->out, "isIncomplete", json_true());
	}
	mem_free((void *)q.found);
}

/* Email/queryChanges. ---------------------------------------------------------------------------------------------- */

static void add_moved(struct query *q, const struct oid *blob, bool was)
{
	ARRAY_RESERVE(q->moved, q->n_moved, q->room, 64);
	q->moved[q->n_moved++] = (struct moved){ *blob, was };
}

/* An Email's position depends on its metadata, and possibly on the other Emails in its thread. */
static void find_moved(struct call *c, struct query *q, const struct mail_changes *changes)
{
	size_t kept = 0;

	for (size_t i = 0; i < changes->n; i++) {
		const struct mail_change *one = &changes->at[i];
		const struct mail_copy *const *copies = NULL;
		size_t n = 0;

		add_moved(q, &one->blob, one->was);
		if (q->threads)
			copies = email_index_find_thread(c->mails, view_of(one->thread, THREAD_ID_LEN), &n);
		for (size_t k = 0; copies && k < n; k++)
			if (copies[k]->is_first)
				add_moved(q, &copies[k]->blob, true);
	}
	if (q->n_moved > 0)
		qsort(q->moved, q->n_moved, sizeof(q->moved[0]), compare_moved);
	for (size_t i = 0; i < q->n_moved; i++) {
		if (kept > 0 && oid_equal(&q->moved[kept - 1].blob, &q->moved[i].blob))
			q->moved[kept - 1].was |= q->moved[i].was;
		else
			q->moved[kept++] = q->moved[i];
	}
	q->n_moved = kept;
}

static json_t *list_removed(const struct query *q)
{
	json_t *ids = json_array();

	for (size_t i = 0; i < q->n_moved; i++)
		if (q->moved[i].was)
			(void)json_array_append_new(ids, id_of_email(&q->moved[i].blob));
	return ids;
}

void email_query_changes(struct call *c)
{
	struct query q = { .collapses = call_flag(c, "collapseThreads", false),
			   .most = SIZE_MAX,
			   .must_be_light = true };
	struct home *was = !c->error && read_order(c, &q.order) ? call_query_since(c) : NULL;
	struct mail_changes changes = { 0 };
	struct querying answer;
	struct failure why;
	enum fail f;

	if (was && run(c, &q, &answer)) {
		f = email_index_changes(c->mails, was, c->host->source, &changes, &why);
		find_moved(c, &q, &changes);
		if (f != FAIL_NONE)
			call_fail_with(c, f, &why);
		else if (!q.light)
			call_fail(c, "cannotCalculateChanges",
				  "changes cannot be calculated for a text search; repeat the query");
		else
			call_query_changes(c, &answer, list_removed(&q));
	}
	mail_changes_finish(&changes);
	mem_free((void *)q.found);
	mem_free(q.moved);
	if (was)
		home_unref(&was);
}
