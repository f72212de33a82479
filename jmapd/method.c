/* jmapd/method.c - the generic X/get and X/query methods (RFC 8620 5). */
#include "jmapd/method.h"

#include <stdckdint.h>

#include "jmapd/memory.h"

#include "lib/base/banned.h"

bool is_wanted(const json_t *properties, const char *name)
{
	const json_t *one;
	size_t i;

	if (!properties)
		return true;
	json_array_foreach(properties, i, one)
		if (view_equal(text_of_json(one), view_str(name)))
			return true;
	return false;
}

bool is_our_collation(const json_t *comparator)
{
	const json_t *named = json_object_get(comparator, "collation");

	return !named || json_is_null(named) || view_equal(text_of_json(named), VIEW(COLLATION));
}

bool is_listed(const char *names, struct view name)
{
	for (struct view rest = view_str(names); rest.len > 0;)
		if (view_equal(view_cut(&rest, ' '), name))
			return true;
	return false;
}

/* X/get. ----------------------------------------------------------------------------------------------------------- */

static void get_these(struct call *c, const struct getting *g, const json_t *ids, json_t *list, json_t *lacking)
{
	json_t *seen = json_object(), *one;
	size_t i;

	json_array_foreach(ids, i, one) {
		const struct view id = call_id(c, text_of_json(one));
		json_t *found = NULL;

		if (!json_is_string(one)) {
			call_fail(c, "invalidArguments", "ids must be strings");
			break;
		}
		if (json_object_get(seen, json_string_value(one)))
			continue;
		(void)json_object_set_new(seen, json_string_value(one), json_true());
		if (id.at)
			found = g->put(c, id, g->ctx);
		if (!c->error)
			call_count_answer(c, found);
		if (c->error) {
			json_decref(found);
			break;
		}
		if (found)
			(void)json_array_append_new(list, found);
		else
			(void)json_array_append(lacking, one);
	}
	json_decref(seen);
}

static void check_properties(struct call *c, const json_t *wanted, const char *known)
{
	for (size_t i = 0; i < json_array_size(wanted); i++) {
		const struct view name = text_of_json(json_array_get(wanted, i));

		if (!view_equal(name, VIEW("id")) && !is_listed(known, name))
			call_fail(c, "invalidArguments", "the properties are: id %s", known);
	}
}

static void keep_wanted(json_t *object, const json_t *wanted)
{
	const char *name;
	json_t *value;
	void *next;

	json_object_foreach_safe(object, next, name, value)
		if (strcmp(name, "id") != 0 && !is_wanted(wanted, name))
			(void)json_object_del(object, name);
}

void call_get(struct call *c, const struct getting *g)
{
	const json_t *ids = call_arg(c, "ids", JSON_ARRAY), *wanted = call_arg(c, "properties", JSON_ARRAY);
	json_t *list, *lacking;

	if (g->properties)
		check_properties(c, wanted, g->properties);
	if (!c->error && json_array_size(ids) > OBJECTS_MAX)
		call_fail(c, "requestTooLarge", "too many objects; the limit is %u", OBJECTS_MAX);
	if (c->error || !call_mails(c))
		return;
	list = json_array();
	lacking = json_array();
	if (ids)
		get_these(c, g, ids, list, lacking);
	else if (g->all)
		g->all(c, list, g->ctx);
	else
		call_fail(c, "requestTooLarge", "ids must not be null for this type; list the ids");
	for (size_t i = 0; g->properties && i < json_array_size(list); i++)
		keep_wanted(json_array_get(list, i), wanted);
	(void)json_object_set_new(c->out, "state", id_of_state(c->mails));
	(void)json_object_set_new(c->out, "list", list);
	(void)json_object_set_new(c->out, "notFound", lacking);
}

/* X/query. --------------------------------------------------------------------------------------------------------- */

size_t call_query_limit(struct call *c)
{
	const json_t *position = call_arg(c, "position", JSON_INTEGER);
	const uint64_t limit = call_number(c, "limit", SIZE_MAX);
	const json_int_t from = position ? json_integer_value(position) : 0;
	size_t end;

	if (from < 0 || call_arg(c, "anchor", JSON_STRING) || ckd_add(&end, from, limit))
		return SIZE_MAX;
	return end;
}

/* Returns the index of the first result, from `position`, or `anchor` and `anchorOffset`. */
static size_t find_begin(struct call *c, const struct querying *q)
{
	const json_t *anchor = call_arg(c, "anchor", JSON_STRING);
	const json_t *by = call_arg(c, anchor ? "anchorOffset" : "position", JSON_INTEGER);
	const json_int_t n = (json_int_t)q->n;
	json_int_t from = by ? json_integer_value(by) : 0;

	if (anchor) {
		const size_t at = q->find(q->ctx, call_id(c, text_of_json(anchor)));

		if (at == q->n)
			call_fail(c, "anchorNotFound", "the anchor is not among the results");
		from += (json_int_t)at;
	} else if (from < 0) {
		from += n;
	}
	return from < 0 ? 0 : (size_t)(from < n ? from : n);
}

void call_query_many(struct call *c, const struct querying *q)
{
	const size_t begin = find_begin(c, q);
	const uint64_t limit = call_number(c, "limit", UINT64_MAX);
	json_t *part = json_array();

	for (size_t i = begin; i < q->n && i - begin < limit; i++)
		(void)json_array_append_new(part, q->put(q->ctx, i));
	(void)json_object_set_new(c->out, "queryState", id_of_state(c->mails));
	(void)json_object_set_new(c->out, "canCalculateChanges", json_boolean(q->has_moved));
	(void)json_object_set_new(c->out, "position", json_integer((json_int_t)begin));
	(void)json_object_set_new(c->out, "ids", part);
	if (call_flag(c, "calculateTotal", false))
		(void)json_object_set_new(c->out, "total", json_integer((json_int_t)q->n + (json_int_t)q->n_unlisted));
}

void call_query_changes(struct call *c, const struct querying *q, json_t *removed)
{
	const uint64_t most = call_number(c, "maxChanges", UINT64_MAX);
	json_t *added = json_array();

	for (size_t i = 0; i < q->n; i++)
		if (q->has_moved(q->ctx, i))
			(void)json_array_append_new(
				added, json_pack("{s:o, s:I}", "id", q->put(q->ctx, i), "index", (json_int_t)i));
	if (json_array_size(removed) + json_array_size(added) > most)
		call_fail(c, "tooManyChanges", "there are more changes than maxChanges");
	(void)json_object_set(c->out, "oldQueryState", json_object_get(c->args, "sinceQueryState"));
	(void)json_object_set_new(c->out, "newQueryState", id_of_state(c->mails));
	(void)json_object_set_new(c->out, "removed", removed);
	(void)json_object_set_new(c->out, "added", added);
	if (call_flag(c, "calculateTotal", false))
		(void)json_object_set_new(c->out, "total", json_integer((json_int_t)q->n));
}

static json_t *put_listed(const void *ctx, size_t i)
{
	return json_incref(json_array_get(ctx, i));
}

static size_t find_listed(const void *ctx, struct view id)
{
	size_t i = 0;

	while (i < json_array_size(ctx) && !view_equal(text_of_json(json_array_get(ctx, i)), id))
		i++;
	return i;
}

void call_query(struct call *c, json_t *ids)
{
	call_query_many(
		c, &(struct querying){ .n = json_array_size(ids), .put = put_listed, .find = find_listed, .ctx = ids });
	json_decref(ids);
}
