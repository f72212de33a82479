/* jmapd/mailbox_query.c - Mailbox/query and /queryChanges (RFC 8621 2.3, 2.4). */
#include <stdlib.h>

#include "jmapd/mailbox.h"
#include "mime/text.h"

#include "lib/base/banned.h"

#define DEPTH_MAX 16 /* nesting of filters; ours */

/* Filters. --------------------------------------------------------------------------------------------------------- */

/* A case-insensitive substring test. */
static bool contains(struct view text, struct view part)
{
	struct buf a, b;
	bool found;

	buf_init(&a, SIZE_MAX);
	buf_init(&b, SIZE_MAX);
	text_fold_utf8(text, &a);
	text_fold_utf8(part, &b);
	found = b.len == 0 || view_search(buf_view(&a), 0, buf_view(&b)) != SIZE_MAX;
	buf_finish(&a);
	buf_finish(&b);
	return found;
}

static bool meets(struct call *c, const json_t *whole, const json_t *filter)
{
	const char *key;
	json_t *want;
	bool good = true;

	json_object_foreach((json_t *)filter, key, want) {
		const json_t *has = json_object_get(whole, key);

		if (strcmp(key, "hasAnyRole") == 0) {
			good = good && json_is_null(json_object_get(whole, "role")) != json_is_true(want);
		} else if (strcmp(key, "name") == 0) {
			good = good && json_is_string(want) && contains(text_of_json(has), text_of_json(want));
		} else if (strcmp(key, "parentId") == 0 && json_is_string(want)) {
			good = good && json_is_string(has) &&
			       view_equal(text_of_json(has), call_id(c, text_of_json(want)));
		} else if (is_listed("parentId role isSubscribed", view_str(key))) {
			good = good && json_equal(has, want);
		} else {
			call_fail(c, "unsupportedFilter", "mailboxes cannot be filtered by %s", key);
			break;
		}
	}
	return good;
}

static bool fits(struct call *c, const json_t *whole, const json_t *filter, int depth)
{
	const struct view how = text_of_json(json_object_get(filter, "operator"));
	const bool any = view_equal(how, VIEW("OR")), none = view_equal(how, VIEW("NOT"));
	const json_t *one;
	size_t i;

	if (!how.at)
		return meets(c, whole, filter);
	if (depth > DEPTH_MAX || (!any && !none && !view_equal(how, VIEW("AND")))) {
		call_fail(c, "unsupportedFilter", "the filter is malformed or nested too deeply");
		return false;
	}
	json_array_foreach(json_object_get(filter, "conditions"), i, one)
		if (fits(c, whole, one, depth + 1) == (any || none))
			return any;
	return !any;
}

/* Order. ----------------------------------------------------------------------------------------------------------- */

struct box_order {
	struct {
		bool by_name, down;
	} at[2];
	size_t n;
	bool as_tree;
};

struct sorted {
	const struct box_order *order;
	const struct email_index_mailbox *box;
	const struct sorted *parent; /* NULL at the top level */
	unsigned depth;
	struct buf name; /* last component, folded for i;unicode-casemap */
	uint64_t rank;
	bool fits; /* matches the filter */
};

static int compare_own(const struct sorted *a, const struct sorted *b)
{
	int by = 0;

	for (size_t i = 0; by == 0 && i < a->order->n; i++) {
		by = a->order->at[i].by_name ? view_compare(buf_view(&a->name), buf_view(&b->name))
					     : (a->rank > b->rank) - (a->rank < b->rank);
		by = a->order->at[i].down ? -by : by;
	}
	if (by == 0)
		by = view_compare(buf_view(&a->name), buf_view(&b->name));
	return by != 0 ? by : view_compare(mailbox_info(a->box->mailbox)->name, mailbox_info(b->box->mailbox)->name);
}

/* In tree order a parent precedes its children; other pairs compare as their ancestors that are siblings. */
static int compare(const void *one, const void *other)
{
	const struct sorted *a = *(const struct sorted *const *)one, *b = *(const struct sorted *const *)other;
	const int by_depth = (a->depth > b->depth) - (a->depth < b->depth);

	if (!a->order->as_tree)
		return compare_own(a, b);
	while (a->depth > b->depth)
		a = a->parent;
	while (b->depth > a->depth)
		b = b->parent;
	if (a == b)
		return by_depth;
	while (a->parent != b->parent) {
		a = a->parent;
		b = b->parent;
	}
	return compare_own(a, b);
}

/* Parses the sort order, by default sortOrder.  False: the call has failed. */
static bool read_order(struct call *c, struct box_order *out)
{
	const json_t *sort = call_arg(c, "sort", JSON_ARRAY), *one;
	size_t i;

	*out = (struct box_order){ .n = json_array_size(sort) == 0, .as_tree = call_flag(c, "sortAsTree", false) };
	json_array_foreach(sort, i, one) {
		const struct view by = text_of_json(json_object_get(one, "property"));

		if (out->n == 2 || !is_our_collation(one) ||
		    (!view_equal(by, VIEW("name")) && !view_equal(by, VIEW("sortOrder")))) {
			call_fail(c, "unsupportedSort",
				  "mailboxes can only be sorted by name and sortOrder, with collation " COLLATION);
			break;
		}
		out->at[out->n].by_name = view_equal(by, VIEW("name"));
		out->at[out->n++].down = json_is_false(json_object_get(one, "isAscending"));
	}
	return !c->error;
}

/* Mailbox/query. --------------------------------------------------------------------------------------------------- */

/* Fills in all[i].  `all` has one entry for each mailbox of c->mails. */
static void look_at(struct call *c, const struct box_order *order, struct sorted *all, unsigned i)
{
	const struct email_index_mailbox *box = &c->mails->boxes[i];
	const struct mailbox_info *info = mailbox_info(box->mailbox);
	const struct email_index_mailbox *parent = jmap_mailbox_parent(c->mails, info->name);
	json_t *whole = jmap_mailbox_describe(c, box);

	all[i] = (struct sorted){ .order = order,
				  .box = box,
				  .parent = parent ? &all[parent - c->mails->boxes] : NULL,
				  .rank = jmap_mailbox_sort_order(c->mails->home, info),
				  .fits = fits(c, whole, call_arg(c, "filter", JSON_OBJECT), 0) };
	buf_init(&all[i].name, SIZE_MAX);
	text_title_utf8(jmap_mailbox_leaf_name(info->name), &all[i].name);
	json_decref(whole);
}

/* Stores the matching mailboxes in `found`, and returns their number. */
static size_t choose(struct call *c, struct sorted *all, const struct sorted **found)
{
	const bool as_tree = call_flag(c, "filterAsTree", false);
	size_t n = 0;

	for (unsigned i = 0; i < c->mails->n_boxes; i++) {
		bool belongs = all[i].fits;

		for (const struct sorted *up = all[i].parent; up; up = up->parent) {
			all[i].depth++;
			belongs = belongs && (up->fits || !as_tree);
		}
		if (belongs)
			found[n++] = &all[i];
	}
	return n;
}

/* Returns a new array of the matching ids.  NULL: the call has failed. */
static json_t *find_boxes(struct call *c)
{
	const struct sorted **found;
	struct box_order order;
	struct sorted *all;
	json_t *ids;
	size_t n;

	if (!read_order(c, &order) || !call_mails(c))
		return NULL;
	all = mem_zalloc((c->mails->n_boxes + 1) * sizeof(all[0]));
	found = mem_array(c->mails->n_boxes + 1, sizeof(found[0]));
	for (unsigned i = 0; i < c->mails->n_boxes; i++)
		if (c->mails->boxes[i].mailbox)
			look_at(c, &order, all, i);
	n = choose(c, all, found);
	qsort((void *)found, n, sizeof(found[0]), compare);
	ids = json_array();
	for (size_t i = 0; i < n; i++)
		(void)json_array_append_new(ids, id_of_box(&found[i]->box->id));
	for (unsigned i = 0; i < c->mails->n_boxes; i++)
		buf_finish(&all[i].name);
	mem_free((void *)found);
	mem_free(all);
	return ids;
}

struct boxes {
	const json_t *ids, *created, *updated;
};

static json_t *put_id(const void *ctx, size_t i)
{
	return json_incref(json_array_get(((const struct boxes *)ctx)->ids, i));
}

static bool has_moved(const void *ctx, size_t i)
{
	const struct boxes *b = ctx;
	const char *id = json_string_value(json_array_get(b->ids, i));

	return is_wanted(b->created, id) || is_wanted(b->updated, id);
}

void mailbox_query(struct call *c)
{
	json_t *ids = find_boxes(c);

	if (!ids)
		return;
	call_query(c, ids);
	(void)json_object_set_new(c->out, "canCalculateChanges", json_true());
}

/* In a tree, a change to a mailbox may move or hide its descendants, so all mailboxes are reported as updated. */
static void add_all(struct call *c, struct jmap_mailbox_diff *changes)
{
	(void)json_array_clear(changes->updated);
	for (unsigned i = 0; i < c->mails->n_boxes; i++) {
		json_t *id = id_of_box(&c->mails->boxes[i].id);

		if (c->mails->boxes[i].mailbox && !is_wanted(changes->created, json_string_value(id)))
			(void)json_array_append(changes->updated, id);
		json_decref(id);
	}
}

static void tell_changes(struct call *c, struct home *was, const json_t *ids)
{
	struct jmap_mailbox_diff changes;

	if (jmap_mailbox_diff(c, was, &changes)) {
		const struct boxes boxes = { ids, changes.created, changes.updated };

		if (changes.more && (call_flag(c, "sortAsTree", false) || call_flag(c, "filterAsTree", false)))
			add_all(c, &changes);
		(void)json_array_extend(changes.destroyed, changes.updated);
		call_query_changes(
			c,
			&(struct querying){
				.n = json_array_size(ids), .put = put_id, .has_moved = has_moved, .ctx = &boxes },
			json_incref(changes.destroyed));
	}
	json_decref(changes.created);
	json_decref(changes.updated);
	json_decref(changes.destroyed);
}

void mailbox_query_changes(struct call *c)
{
	struct home *was = call_query_since(c);
	json_t *ids = was ? find_boxes(c) : NULL;

	if (ids)
		tell_changes(c, was, ids);
	json_decref(ids);
	home_unref(&was);
}
