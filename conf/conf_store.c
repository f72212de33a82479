#include "conf/conf_store.h"

#include <jansson.h>
#include <stdlib.h>

#include "mailbox/mailbox.h"
#include "mailbox/system_account.h"

#include "lib/base/banned.h"

#define CHANGE_KEY       "each-change"
#define REPORT_PREFIX    "seen-"
#define LOGGED_VALUE_MAX 300u /* bytes; the logs of two sides of a partition must fit one record */

struct settings_record_name conf_store_name(const struct node_id *node)
{
	struct settings_record_name name = { "all" };

	if (node)
		(void)snprintf(name.s, sizeof(name.s), "%s", node_hex(node).s);
	return name;
}

struct settings_record_name conf_store_report_name(const struct node_id *node)
{
	struct settings_record_name name;

	(void)snprintf(name.s, sizeof(name.s), REPORT_PREFIX "%s", node_hex(node).s);
	return name;
}

static const struct record *find_record(const struct table_records *table, struct settings_record_name name)
{
	for (size_t i = 0; i < table->n; i++)
		if (view_equal(table->at[i]->name, view_str(name.s)))
			return table->at[i];
	return NULL;
}

static const struct record_line *find_line(const struct record *r, const char *key)
{
	for (size_t i = 1; r && i < r->n; i++)
		if (view_equal(r->lines[i].key, view_str(key)))
			return &r->lines[i];
	return NULL;
}

enum fail conf_store_load(struct objstore *store, struct table_records *out, struct failure *why)
{
	struct home *home = NULL;
	struct source source;
	enum fail f;

	source_blocking(&source, store);
	f = home_load_user(&source, CLUSTER_HOME, &home, why);
	if (home)
		f = home_read_table(home, &source, SETTINGS_TABLE, out, why);
	home_unref(&home);
	return f;
}

struct view conf_store_value(const struct table_records *table, const struct node_id *node, const struct conf_key *key)
{
	const struct record_line *l = find_line(find_record(table, conf_store_name(node)), key->record_name);

	return l && !view_equal(l->value, CONF_UNSET) ? l->value : VIEW_NONE;
}

struct conf_lines conf_store_lines(const struct table_records *table, const struct node_id *node, struct arena *arena)
{
	const struct record *of[2] = { find_record(table, conf_store_name(NULL)),
				       node ? find_record(table, conf_store_name(node)) : NULL };
	struct conf_lines lines = { 0 };

	lines.at = arena_alloc(arena, ((of[0] ? of[0]->n : 0) + (of[1] ? of[1]->n : 0) + 1) * sizeof(lines.at[0]));
	for (unsigned k = 0; k < 2; k++) {
		for (size_t i = 1; of[k] && i < of[k]->n; i++) {
			const struct record_line *l = &of[k]->lines[i];

			if (!record_key_is_set(l->key) && !view_equal(l->value, CONF_UNSET))
				lines.at[lines.n++] = (struct conf_line){ l->key, l->value, .of_node = k == 1 };
		}
	}
	return lines;
}

struct conf *conf_store_apply(const struct table_records *table, const struct node_id *node, const struct conf *file)
{
	struct conf_lines lines;
	struct arena arena;
	struct conf *conf;

	arena_init(&arena);
	lines = conf_store_lines(table, node, &arena);
	conf = conf_with_stored(file, &lines);
	arena_finish(&arena);
	return conf;
}

/* Changes. --------------------------------------------------------------------------------------------------------- */

static json_t *json_text(struct view text)
{
	const struct view head = view_head(text, LOGGED_VALUE_MAX);

	return text.len ? json_sprintf("%.*s%s", VIEW_FMT(head), head.len < text.len ? "…" : "") : NULL;
}

static json_int_t stamp_number(struct stamp stamp)
{
	return (json_int_t)modseq_of(stamp);
}

void conf_store_put_change(struct buf *edits, const struct table_records *table, const struct node_id *node,
			   const struct conf_key *key, struct view value, const struct settings_author *by)
{
	const struct record_line *last = find_line(find_record(table, conf_store_name(node)), key->record_name);
	struct arena arena;
	json_t *change;
	char *text;

	arena_init(&arena);
	change = json_pack("{s:s, s:o*, s:o*, s:I, s:o*, s:o*, s:I}", "key", key->name, "value",
			   json_text(conf_value_public(key, value, &arena)), "was",
			   json_text(conf_value_public(key, conf_store_value(table, node, key), &arena)), "time",
			   (json_int_t)by->time, "node", json_text(by->node), "user", json_text(by->user), "after",
			   last ? stamp_number(last->stamp) : 0);
	text = json_dumps(change, JSON_COMPACT);
	table_put_edit(edits, '+', key->record_name, value.len ? value : CONF_UNSET);
	table_put_edit(edits, '+', CHANGE_KEY, view_str(text));
	free(text);
	json_decref(change);
	arena_finish(&arena);
}

void conf_store_put_trim(struct buf *edits, const struct table_records *table, const struct node_id *node)
{
	const struct record *r = find_record(table, conf_store_name(node));

	for (size_t i = 1; r && i < r->n; i++) {
		unsigned newer = 0;

		if (!view_equal(r->lines[i].key, VIEW(CHANGE_KEY)))
			continue;
		for (size_t k = 1; k < r->n; k++)
			newer += view_equal(r->lines[k].key, VIEW(CHANGE_KEY)) &&
				 stamp_is_newer(r->lines[k].stamp, r->lines[i].stamp);
		if (newer + 1 >= SETTINGS_LOG_MAX)
			table_put_edit(edits, '-', CHANGE_KEY, r->lines[i].value);
	}
}

static const char *member(const json_t *object, const char *name, struct arena *arena)
{
	const char *text = json_string_value(json_object_get(object, name));

	return text ? arena_str(arena, view_str(text)) : NULL;
}

/* A change is lost if it is not the newest of its key, and no later one was made in view of it. */
static void mark_lost(struct settings_change *changes, const json_int_t *after, size_t n)
{
	for (size_t i = 0; i < n; i++) {
		bool has_newer = false, was_seen = false;

		for (size_t k = 0; k < n; k++) {
			if (strcmp(changes[k].key, changes[i].key) != 0)
				continue;
			has_newer |= stamp_is_newer(changes[k].stamp, changes[i].stamp);
			was_seen |= after[k] == stamp_number(changes[i].stamp);
		}
		changes[i].is_lost = has_newer && !was_seen;
	}
}

static size_t read_changes(const struct record *r, struct arena *arena, struct settings_change *out)
{
	json_int_t *after = mem_array(r->n, sizeof(after[0]));
	size_t n = 0;

	for (const struct record_line *l = r->lines; l < r->lines + r->n; l++) {
		json_t *json = view_equal(l->key, VIEW(CHANGE_KEY))
				       ? json_loadb((const char *)l->value.at, l->value.len, 0, NULL)
				       : NULL;

		after[n] = json_integer_value(json_object_get(json, "after"));
		out[n] = (struct settings_change){ .record = r->name,
						   .key = member(json, "key", arena),
						   .value = member(json, "value", arena),
						   .was = member(json, "was", arena),
						   .time = json_integer_value(json_object_get(json, "time")),
						   .node = member(json, "node", arena),
						   .user = member(json, "user", arena),
						   .stamp = l->stamp };
		n += out[n].key && out[n].node;
		json_decref(json);
	}
	mark_lost(out, after, n);
	mem_free(after);
	return n;
}

static int newest_first(const void *a, const void *b)
{
	const struct settings_change *x = a, *y = b;

	if (stamp_is_newer(x->stamp, y->stamp))
		return -1;
	return stamp_is_newer(y->stamp, x->stamp) ? 1 : strcmp(x->key, y->key);
}

size_t conf_store_changes(const struct table_records *table, struct arena *arena, struct settings_change **out)
{
	size_t room = 1, n = 0;

	for (size_t i = 0; i < table->n; i++)
		room += table->at[i]->n;
	*out = arena_alloc(arena, room * sizeof(**out));
	for (size_t i = 0; i < table->n; i++)
		n += read_changes(table->at[i], arena, *out + n);
	qsort(*out, n, sizeof(**out), newest_first);
	return n;
}

/* Reports. --------------------------------------------------------------------------------------------------------- */

struct report_key {
	char s[64]; /* the longest key of a record */
};

static struct report_key report_key(const char *prefix, struct view key)
{
	struct report_key out;

	(void)snprintf(out.s, sizeof(out.s), "%s-%.*s", prefix, VIEW_FMT(key));
	return out;
}

static const char *skip_prefix(bool of_node)
{
	return of_node ? "skips-own" : "skips";
}

static void add_line(struct conf_lines *lines, struct report_key key, struct view value, struct arena *arena)
{
	lines->at[lines->n++] =
		(struct conf_line){ arena_copy(arena, view_str(key.s)), record_may_hold(value) ? value : VIEW("?") };
}

static struct conf_lines make_report(const struct conf *conf, struct arena *arena)
{
	struct conf_lines lines = { arena_alloc(arena,
						(conf_key_count() + conf->skipped.n + 1) * sizeof(lines.at[0])) };

	lines.at[lines.n++] = (struct conf_line){ VIEW("version"), VIEW("1") };
	for (unsigned i = 0; i < conf_key_count(); i++) {
		const struct conf_key key = conf_key_at(i);
		const struct conf_in_file *set = &conf->in_file[i];

		if (set->line > 0)
			add_line(&lines, report_key(set->adds ? "adds" : "file", view_str(key.record_name)),
				 conf_value_public(&key, set->value, arena), arena);
	}
	for (const struct conf_line *l = conf->skipped.at; l < conf->skipped.at + conf->skipped.n; l++)
		add_line(&lines, report_key(skip_prefix(l->of_node), l->key), l->value, arena);
	return lines;
}

static struct conf_lines read_report(const struct record *r, struct arena *arena)
{
	struct conf_lines lines = { arena_alloc(arena, (r ? r->n : 1) * sizeof(lines.at[0])) };

	for (size_t i = 1; r && i < r->n; i++)
		lines.at[lines.n++] = (struct conf_line){ r->lines[i].key, r->lines[i].value };
	return lines;
}

static struct view report_value(const struct conf_lines *report, struct view key)
{
	for (size_t i = 0; i < report->n; i++)
		if (view_equal(report->at[i].key, key))
			return report->at[i].value;
	return VIEW_NONE;
}

void conf_store_put_report(struct buf *edits, const struct table_records *table, const struct node_id *node,
			   const struct conf *conf)
{
	struct conf_lines was, now;
	struct arena arena;

	arena_init(&arena);
	was = read_report(find_record(table, conf_store_report_name(node)), &arena);
	now = make_report(conf, &arena);
	for (const struct conf_line *l = was.at; l < was.at + was.n; l++)
		if (report_value(&now, l->key).len == 0)
			table_put_edit(edits, '-', arena_str(&arena, l->key), l->value);
	for (const struct conf_line *l = now.at; l < now.at + now.n; l++)
		if (!view_equal(report_value(&was, l->key), report_value(&now, l->key)))
			table_put_edit(edits, '+', arena_str(&arena, l->key), report_value(&now, l->key));
	arena_finish(&arena);
}

bool conf_store_has_report(const struct table_records *table, const struct node_id *node)
{
	return find_record(table, conf_store_report_name(node)) != NULL;
}

static struct view reported(const struct conf_lines *report, const char *prefix, const struct conf_key *key)
{
	return report_value(report, view_str(report_key(prefix, view_str(key->record_name)).s));
}

struct conf_resolved conf_store_resolve(const struct table_records *table, const struct node_id *node,
					const struct conf *conf, const struct conf_key *key, struct arena *arena)
{
	const struct conf_lines report =
		conf ? make_report(conf, arena) : read_report(find_record(table, conf_store_report_name(node)), arena);
	const struct view file = reported(&report, "file", key), adds = reported(&report, "adds", key);
	struct conf_resolved r = { view_str(key->preset), CONF_FROM_DEFAULT };

	for (unsigned of_node = 0; of_node < 2; of_node++) {
		const struct view stored = conf_store_value(table, of_node ? node : NULL, key);
		const struct view skipped = reported(&report, skip_prefix(of_node), key);

		if (stored.len > 0 && skipped.len > 0)
			r.skipped = skipped;
		else if (stored.len > 0)
			r = (struct conf_resolved){ conf_value_public(key, stored, arena),
						    of_node ? CONF_FROM_NODE : CONF_FROM_CLUSTER };
	}
	if (file.len > 0 || adds.len > 0) {
		r.value = file.len > 0 ? file : conf_value_append(key, r.value, adds, arena);
		r.source = CONF_FROM_FILE;
	}
	return r;
}
