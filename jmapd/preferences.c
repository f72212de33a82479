/* jmapd/preferences.c - Preferences (an extension of ours): a singleton whose `values` are a client's settings.
 *
 * Each key is one line in the table ".preferences", so changes on both sides of a partition merge key by key.  The
 * line's key is a hash of the preference's key, whose first digit names the record:
 *
 *     3f2a91bc0c3f5e9a1b2d4c6e ["language","de"] 41.0 */
#include "jmapd/preferences.h"

#include <stdio.h>

#include "jmapd/method.h"
#include "jmapd/preferences_read.h"
#include "mailbox/table.h"

#include "lib/base/banned.h"

#define PREFERENCES_TABLE VIEW(".preferences")
#define SINGLETON         "singleton"
#define RECORDS           16u
#define LINE_KEY_LEN      24         /* hexadecimal digits */
#define KEY_MAX           512u       /* bytes; ours: a prefix and an address */
#define VALUE_MAX         16384u     /* bytes; ours */
#define KEYS_MAX          20000u     /* ours */
#define TOTAL_MAX         (1u << 20) /* bytes of all keys and values; ours */

uint64_t preferences_version(const struct home *h)
{
	uint64_t version = 0;
	struct oid table;

	if (home_table_id(h, PREFERENCES_TABLE, &table))
		for (size_t i = 0; i < sizeof(version); i++)
			version = version << 8 | table.at[i];
	return version;
}

json_t *preferences_describe(const struct jmap_login *login, const struct jmap_account *account)
{
	(void)login;
	(void)account;
	return json_pack("{s:i, s:i, s:i, s:i}", "maxKeys", (int)KEYS_MAX, "maxSizeKey", (int)KEY_MAX, "maxSizeValue",
			 (int)VALUE_MAX, "maxSizeValues", (int)TOTAL_MAX);
}

static json_t *preferences_state(struct call *c)
{
	return json_sprintf("%llu", (unsigned long long)preferences_version(c->mails->home));
}

/* Preferences/get. ------------------------------------------------------------------------------------------------- */

static void add_lines(json_t *values, const struct record *r)
{
	for (size_t i = 1; i < r->n; i++) { /* the first line is `created` */
		json_t *pair = json_loadb((const char *)r->lines[i].value.at, r->lines[i].value.len, 0, NULL);

		if (json_is_string(json_array_get(pair, 0)) && json_is_string(json_array_get(pair, 1)))
			(void)json_object_set(values, json_string_value(json_array_get(pair, 0)),
					      json_array_get(pair, 1));
		json_decref(pair);
	}
}

enum fail preferences_read(const struct home *h, struct source *s, json_t **out, struct failure *why)
{
	struct table_records records = { 0 };
	const enum fail f = home_read_table(h, s, PREFERENCES_TABLE, &records, why);

	if (f == FAIL_NONE)
		*out = json_object();
	for (size_t i = 0; f == FAIL_NONE && i < records.n; i++)
		add_lines(*out, records.at[i]);
	table_records_finish(&records);
	return f;
}

/* Returns a new {key: value}.  NULL: the call has failed. */
static json_t *read_values(struct call *c)
{
	json_t *values = NULL;
	struct failure why;
	const enum fail f = preferences_read(c->mails->home, c->host->source, &values, &why);

	if (f != FAIL_NONE)
		call_fail_with(c, f, &why);
	return values;
}

static json_t *put_singleton(struct call *c, struct view id, void *ctx)
{
	json_t *values = view_equal(id, VIEW(SINGLETON)) ? read_values(c) : NULL;

	(void)ctx;
	return values ? json_pack("{s:s, s:o}", "id", SINGLETON, "values", values) : NULL;
}

static void put_all(struct call *c, json_t *list, void *ctx)
{
	(void)json_array_append_new(list, put_singleton(c, VIEW(SINGLETON), ctx));
}

void preferences_get(struct call *c)
{
	call_get(c, &(struct getting){ .put = put_singleton, .all = put_all, .properties = "values" });
	if (!c->error)
		(void)json_object_set_new(c->out, "state", preferences_state(c));
}

/* Preferences/set. ------------------------------------------------------------------------------------------------- */

/* Sets the key that a JSON Pointer token names (RFC 6901), or removes it if `value` is null. */
static void patch_key(json_t *values, const char *token, json_t *value)
{
	struct buf key;

	buf_init(&key, SIZE_MAX);
	put_pointer_token(&key, view_str(token));
	buf_putc(&key, '\0');
	if (json_is_null(value))
		(void)json_object_del(values, (const char *)key.at);
	else
		(void)json_object_set(values, (const char *)key.at, value);
	buf_finish(&key);
}

/* Applies a patch (RFC 8620 5.3) to `values`.  Returns an error, or NULL. */
static json_t *patch_values(json_t *values, const json_t *patch)
{
	static const char prefix[] = "values/";
	const bool has_whole = json_object_get(patch, "values");
	const char *path;
	json_t *value;

	json_object_foreach((json_t *)patch, path, value) {
		if (view_starts(view_str(path), view_str(prefix))) {
			if (has_whole || strchr(path + strlen(prefix), '/'))
				return set_error("invalidPatch", "a path must name either all values or one key");
			patch_key(values, path + strlen(prefix), value);
		} else if (strcmp(path, "values") == 0 && (json_is_object(value) || json_is_null(value))) {
			(void)json_object_clear(values);
			(void)json_object_update(values, value);
		} else if (strcmp(path, "id") != 0 || !view_equal(text_of_json(value), VIEW(SINGLETON))) {
			return invalid_property(path, "only `values` can be set, to an object of strings");
		}
	}
	return NULL;
}

static size_t total_size(json_t *values)
{
	const char *key;
	json_t *value;
	size_t total = 0;

	json_object_foreach(values, key, value)
		total += strlen(key) + json_string_length(value);
	return total;
}

/* Returns an error, or NULL.  A merge can exceed the totals, so a change that does not add to them is accepted. */
static json_t *check_values(json_t *was, json_t *is)
{
	char text[FAILURE_TEXT_MAX];
	const char *key;
	json_t *value;

	json_object_foreach(is, key, value) {
		if (!key[0] || !json_is_string(value) || strlen(json_string_value(value)) != json_string_length(value))
			return invalid_property("values", "a preference needs a key, and a string as its value");
		if (strlen(key) <= KEY_MAX && json_string_length(value) <= VALUE_MAX)
			continue;
		(void)snprintf(text, sizeof(text),
			       "a preference is too long; the limits are %u bytes for a key and %u for a value",
			       KEY_MAX, VALUE_MAX);
		return set_error("tooLarge", text);
	}
	if ((json_object_size(is) <= KEYS_MAX || json_object_size(is) <= json_object_size(was)) &&
	    (total_size(is) <= TOTAL_MAX || total_size(is) <= total_size(was)))
		return NULL;
	(void)snprintf(text, sizeof(text), "there are too many preferences; the limits are %u and %u KiB; remove some",
		       KEYS_MAX, TOTAL_MAX >> 10);
	return set_error("overQuota", text);
}

/* Appends an edit of the key's line to the edits of its record. */
static void put_edit(struct buf edits[RECORDS], char kind, const char *key, json_t *value)
{
	const struct oid hash = object_id(OBJECT_BLOB, view_str(key));
	json_t *pair = json_pack("[s, O]", key, value);
	char line_key[LINE_KEY_LEN + 1];
	struct buf line;

	(void)snprintf(line_key, sizeof(line_key), "%.*s", LINE_KEY_LEN, oid_hex(&hash).s);
	buf_init(&line, SIZE_MAX);
	put_record_json(&line, pair);
	table_put_edit(&edits[hash.at[0] >> 4], kind, line_key, buf_view(&line));
	buf_finish(&line);
	json_decref(pair);
}

static void put_edits(struct buf edits[RECORDS], json_t *was, json_t *is)
{
	const char *key;
	json_t *value;

	json_object_foreach(was, key, value)
		if (!json_object_get(is, key))
			put_edit(edits, '-', key, value);
	json_object_foreach(is, key, value)
		if (!json_equal(json_object_get(was, key), value))
			put_edit(edits, '+', key, value);
}

/* Returns an error, or NULL. */
static json_t *store_values(struct call *c, json_t *was, json_t *is)
{
	struct buf edits[RECORDS];
	json_t *error = NULL;

	for (unsigned i = 0; i < RECORDS; i++)
		buf_init(&edits[i], RECORD_LEN_MAX);
	put_edits(edits, was, is);
	for (unsigned i = 0; i < RECORDS && !error; i++)
		if (!buf_fits(&edits[i]))
			error = set_error("tooLarge", "the change is too large; set fewer preferences at a time");
	for (unsigned i = 0; i < RECORDS; i++) {
		const struct view name = view_sub(VIEW("0123456789abcdef"), i, 1);

		if (!error && edits[i].len > 0)
			error = call_change(c, op_create_record(PREFERENCES_TABLE, name, buf_view(&edits[i])));
		buf_finish(&edits[i]);
	}
	return error;
}

static json_t *update_singleton(struct call *c, struct view id, const json_t *patch)
{
	json_t *was, *is, *error;

	if (!view_equal(id, VIEW(SINGLETON)))
		return set_error("notFound", "the id of the Preferences is \"" SINGLETON "\"");
	was = read_values(c);
	if (!was)
		return set_error("serverUnavailable", c->text);
	is = json_copy(was);
	error = patch_values(is, patch);
	if (!error)
		error = check_values(was, is);
	if (!error)
		error = store_values(c, was, is);
	json_decref(was);
	json_decref(is);
	return error;
}

static json_t *refuse_create(struct call *c, const json_t *asked, json_t **out)
{
	(void)c;
	(void)asked;
	(void)out;
	return set_error("singleton", NULL);
}

static json_t *refuse_destroy(struct call *c, struct view id)
{
	(void)c;
	(void)id;
	return set_error("singleton", NULL);
}

void preferences_set(struct call *c)
{
	call_set(c, &(struct setting){ .state = preferences_state,
				       .create = refuse_create,
				       .update = update_singleton,
				       .destroy = refuse_destroy });
}
