/* jmapd/reference.c - paths are JSON Pointers (RFC 6901), extended by "*" for every element of an array. */
#include "jmapd/reference.h"

#include "jmapd/ids.h"

#include "lib/base/banned.h"

#define FOUND_MAX 100000u /* elements per reference; ours */

static json_t *member(const json_t *object, struct view key)
{
	json_t *found;
	struct buf name;

	buf_init(&name, SIZE_MAX);
	put_pointer_token(&name, key);
	found = name.len ? json_object_getn(object, (const char *)name.at, name.len) : json_object_get(object, "");
	buf_finish(&name);
	return found;
}

/* Returns a new reference to the value at `path` below `at`, or NULL. */
static json_t *follow(json_t *at, struct view path)
{
	while (path.len > 0) {
		struct view rest = view_from(path, 1), key = view_cut(&rest, '/');
		json_t *all, *one, *found;
		uint64_t number;
		size_t i;

		path = rest.at ? view_of(rest.at - 1, rest.len + 1) : VIEW_NONE;
		if (json_is_object(at)) {
			at = member(at, key);
		} else if (json_is_array(at) && view_equal(key, VIEW("*"))) {
			all = json_array();
			json_array_foreach(at, i, one) {
				found = follow(one, path);
				if (!found || json_array_size(all) > FOUND_MAX) {
					json_decref(found);
					json_decref(all);
					return NULL;
				}
				if (json_is_array(found))
					(void)json_array_extend(all, found);
				else
					(void)json_array_append(all, found);
				json_decref(found);
			}
			return all;
		} else {
			at = json_is_array(at) && view_decimal(key, SIZE_MAX, &number)
				     ? json_array_get(at, (size_t)number)
				     : NULL;
		}
		if (!at)
			return NULL;
	}
	return json_incref(at);
}

static json_t *resolve(const json_t *reference, const json_t *answers)
{
	const struct view of = text_of_json(json_object_get(reference, "resultOf"));
	const struct view name = text_of_json(json_object_get(reference, "name"));
	const struct view path = text_of_json(json_object_get(reference, "path"));
	const json_t *answer;
	size_t i;

	if (!of.at || !name.at || !path.at || (path.len > 0 && path.at[0] != '/'))
		return NULL;
	json_array_foreach(answers, i, answer)
		if (view_equal(text_of_json(json_array_get(answer, 2)), of))
			return view_equal(text_of_json(json_array_get(answer, 0)), name)
				       ? follow(json_array_get(answer, 1), path)
				       : NULL;
	return NULL;
}

bool references_resolve(json_t *args, const json_t *answers, const char **error)
{
	const char *key;
	json_t *value;
	void *next;

	json_object_foreach_safe(args, next, key, value) {
		json_t *found;

		if (key[0] != '#')
			continue;
		if (json_object_get(args, key + 1)) {
			*error = "invalidArguments";
			return false;
		}
		found = resolve(value, answers);
		if (!found) {
			*error = "invalidResultReference";
			return false;
		}
		(void)json_object_set_new(args, key + 1, found);
		(void)json_object_del(args, key);
	}
	return true;
}
