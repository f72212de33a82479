#include "jmapd/few.h"

#include <stdlib.h>

#include "base/banned.h"

#define LISTED_MAX 64u /* objects; of more, the state is one hash */
#define SUM_LEN    10u /* hexadecimal digits */

/* States: "ID:SUM,ID:SUM". ------------------------------------------------------------------------------------------
 */

static struct oid sum_of(const json_t *json)
{
	char *text = json_dumps(json, JSON_COMPACT | JSON_SORT_KEYS);
	const struct oid sum = object_id(OBJECT_BLOB, view_str(text));

	free(text);
	return sum;
}

static json_t *state_of(const json_t *all)
{
	const json_t *one;
	struct oid sum;
	struct buf text;
	json_t *state;
	size_t i;

	if (json_array_size(all) > LISTED_MAX) {
		sum = sum_of(all);
		return json_string(oid_hex(&sum).s);
	}
	buf_init(&text, SIZE_MAX);
	json_array_foreach(all, i, one)
	{
		sum = sum_of(one);
		buf_printf(&text, "%s%s:%.*s", i ? "," : "", json_string_value(json_object_get(one, "id")),
			   (int)SUM_LEN, oid_hex(&sum).s);
	}
	state = json_of_text(buf_view(&text));
	buf_finish(&text);
	return state;
}

json_t *few_state(json_t *all)
{
	json_t *state = all ? state_of(all) : NULL;

	json_decref(all);
	return state;
}

/* {ID: SUM}; NULL: the state lists nothing. */
static json_t *read_state(struct view state)
{
	json_t *sums = json_object();

	while (state.len > 0) {
		struct view sum = view_cut(&state, ','), id = view_cut(&sum, ':');

		if (id.len == 0 || sum.len != SUM_LEN) {
			json_decref(sums);
			return NULL;
		}
		(void)json_object_setn_new(sums, (const char *)id.at, id.len, json_of_text(sum));
	}
	return sums;
}

/* X/get. ----------------------------------------------------------------------------------------------------------- */

static json_t *put_wanted(struct call *c, json_t *object)
{
	const json_t *properties = json_object_get(c->args, "properties");
	json_t *wanted = json_object(), *value;
	const char *name;

	json_object_foreach(object, name, value)
	{
		if (strcmp(name, "id") == 0 || !json_is_array(properties) || is_wanted(properties, name))
			(void)json_object_set(wanted, name, value);
	}
	return wanted;
}

static json_t *put(struct call *c, struct view id, void *all)
{
	json_t *one;
	size_t i;

	json_array_foreach((json_t *)all, i, one)
	{
		if (view_equal(text_of_json(json_object_get(one, "id")), id))
			return put_wanted(c, one);
	}
	return NULL;
}

static void put_all(struct call *c, json_t *list, void *all)
{
	json_t *one;
	size_t i;

	json_array_foreach((json_t *)all, i, one)
	{
		(void)json_array_append_new(list, put_wanted(c, one));
	}
}

void few_get(struct call *c, json_t *all)
{
	if (!all)
		return;
	call_get(c, &(struct getting){ .put = put, .all = put_all, .ctx = all });
	(void)json_object_set_new(c->out, "state", state_of(all));
	json_decref(all);
}

/* X/changes. ------------------------------------------------------------------------------------------------------- */

void few_changes(struct call *c, json_t *all)
{
	const json_t *since = call_arg(c, "sinceState", JSON_STRING);
	json_t *state = all ? state_of(all) : NULL, *was = read_state(text_of_json(since)),
	       *is = read_state(text_of_json(state)), *created = json_array(), *updated = json_array(),
	       *destroyed = json_array(), *sum;
	const char *id;

	if (all && !c->error && !since)
		call_fail(c, "invalidArguments", "sinceState is missing");
	else if (all && !c->error && (!was || !is) && !json_equal(since, state))
		call_fail(c, "cannotCalculateChanges", "sinceState names no state that lists what there was");
	json_object_foreach(is, id, sum)
	{
		const json_t *before = json_object_get(was, id);

		if (!before)
			(void)json_array_append_new(created, json_string(id));
		else if (!json_equal(before, sum))
			(void)json_array_append_new(updated, json_string(id));
	}
	json_object_foreach(was, id, sum)
	{
		if (!json_object_get(is, id))
			(void)json_array_append_new(destroyed, json_string(id));
	}
	json_decref(was);
	json_decref(is);
	json_decref(all);
	call_changes(c, created, updated, destroyed);
	(void)json_object_set_new(c->out, "newState", state ? state : json_null());
}
