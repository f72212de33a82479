/* admin/commands/trace/trace_query.c - filters and trace entries as JSON, and the merge of the nodes' answers by time.
 *
 * A request has the members of struct msgtrace_filter.  An answer is {"entries": […], "more": BOOL}, newest first, with
 * "error" if a part of the node's trace is unreadable.  Between nodes, empty text is omitted. */
#include "admin/commands/trace/trace_query.h"

#include <stddef.h>

#include "admin/command_table.h"
#include "lib/base/json_get.h"

#include "lib/base/banned.h"

#define ENTRIES_BYTES_MAX (QUERY_ANSWER_MAX - 4096u) /* leaves room for the other members of an answer */

/* A member of type struct view.  A table of them ends without a key. */
struct text_field {
	const char *key;
	size_t offset;
};

#define FILTER_FIELD(name) { #name, offsetof(struct msgtrace_filter, name) }
#define ENTRY_FIELD(name)  { #name, offsetof(struct msgtrace_entry, name) }

static const struct text_field filter_fields[] = {
	FILTER_FIELD(from),   FILTER_FIELD(to), FILTER_FIELD(message_id), FILTER_FIELD(id), FILTER_FIELD(user),
	FILTER_FIELD(search), { NULL },
};

static const struct text_field entry_fields[] = {
	ENTRY_FIELD(id),        ENTRY_FIELD(sender),     ENTRY_FIELD(from),
	ENTRY_FIELD(recipient), ENTRY_FIELD(user),       ENTRY_FIELD(target),
	ENTRY_FIELD(account),   ENTRY_FIELD(message_id), ENTRY_FIELD(subject),
	ENTRY_FIELD(mailbox),   ENTRY_FIELD(client),     ENTRY_FIELD(remote),
	ENTRY_FIELD(reason),    ENTRY_FIELD(from_name),  { NULL },
};

static json_t *with_fields(json_t *object, const void *values, const struct text_field *fields)
{
	for (const struct text_field *f = fields; f->key; f++) {
		const struct view *text = (const struct view *)((const char *)values + f->offset);

		if (text->len > 0)
			(void)json_object_set_new(object, f->key, json_make_text(*text));
	}
	return object;
}

/* Answering. ------------------------------------------------------------------------------------------------------- */

struct collector {
	json_t *entries;
	unsigned limit;
	size_t bytes;
	bool has_more;
};

static void collect(void *ctx, const struct msgtrace_entry *e)
{
	struct collector *c = ctx;
	json_t *json;

	c->has_more |= json_array_size(c->entries) == c->limit;
	if (c->has_more)
		return;
	json = with_fields(json_pack("{s:I, s:s}", "time_ms", (json_int_t)e->time_ms, "outcome",
				     msgtrace_outcome_name(e->outcome)),
			   e, entry_fields);
	c->bytes += json_dumpb(json, NULL, 0, JSON_COMPACT) + 1;
	c->has_more = c->bytes > ENTRIES_BYTES_MAX;
	if (!c->has_more)
		(void)json_array_append(c->entries, json);
	json_decref(json);
}

enum fail trace_query_answer(struct node_host *h, const json_t *request, json_t **answer, struct failure *why)
{
	int64_t limit = json_get_number(request, "limit");
	struct msgtrace_filter filter = { .since_ms = json_get_number(request, "since_ms"),
					  .until_ms = json_get_number(request, "until_ms"),
					  .outcomes = (uint32_t)json_get_number(request, "outcomes") };
	struct collector c = { .limit = (unsigned)limit };
	struct directory *d;
	struct failure error;
	enum fail f;

	if (limit < 1 || limit > TRACE_QUERY_LIMIT_MAX)
		return fail_with(why, FAIL_REFUSED, "it returns 1 to %u entries", TRACE_QUERY_LIMIT_MAX);
	for (const struct text_field *field = filter_fields; field->key; field++)
		*(struct view *)((char *)&filter + field->offset) = json_get_text(request, field->key);
	filter.limit = c.limit + 1; /* the last shows whether there are more */
	c.entries = json_array();
	filter.directory = d = filter.search.len ? h->directory(h) : NULL;
	f = h->msgtrace ? msgtrace_query(h->msgtrace, &filter, collect, &c, &error)
			: msgtrace_query_stopped(h->data, &filter, collect, &c, &error);
	directory_unref(&d);
	*answer = json_pack("{s:o, s:b}", "entries", c.entries, "more", c.has_more);
	if (f != FAIL_NONE)
		(void)json_object_set_new(*answer, "error", json_make_text(view_str(error.text)));
	return FAIL_NONE;
}

/* Merging. --------------------------------------------------------------------------------------------------------- */

/* Returns the entry as `trace --json` prints it: with every member, whatever the node has sent. */
static json_t *complete_entry(const json_t *entry, const char *node)
{
	int64_t time_ms = json_get_number(entry, "time_ms");
	json_t *json = json_pack("{s:o, s:I, s:o, s:o}", "time", json_make_time(time_ms / 1000), "time_ms",
				 (json_int_t)time_ms, "node", json_make_text(view_str(node)), "outcome",
				 json_make_text(json_get_text(entry, "outcome")));

	for (const struct text_field *f = entry_fields; json && f->key; f++)
		(void)json_object_set_new(json, f->key, json_make_text(json_get_text(entry, f->key)));
	return json;
}

static const json_t *entry_at(const struct cluster_answer *a, size_t i)
{
	return json_array_get(json_object_get(a->json, "entries"), i);
}

/* Returns the node whose next entry is the newest, or answers->n at the end.  That is also where the entries of a node
 * that has more run out: going on would leave a gap. */
static unsigned pick_newest(const struct cluster_answers *answers, const size_t *next, bool *has_more)
{
	unsigned best = answers->n;
	int64_t best_ms = 0;

	for (unsigned i = 0; i < answers->n; i++) {
		const json_t *entry = entry_at(&answers->at[i], next[i]);

		if (!entry && json_get_bool(answers->at[i].json, "more")) {
			*has_more = true;
			return answers->n;
		}
		if (entry && (best == answers->n || json_get_number(entry, "time_ms") > best_ms)) {
			best = i;
			best_ms = json_get_number(entry, "time_ms");
		}
	}
	return best;
}

static json_t *merge_entries(const struct cluster_answers *answers, unsigned limit, bool *has_more)
{
	size_t *next = mem_zalloc(answers->n * sizeof(*next));
	json_t *merged = json_array();

	for (unsigned i; !*has_more && (i = pick_newest(answers, next, has_more)) < answers->n; next[i]++) {
		*has_more = json_array_size(merged) == limit;
		if (!*has_more)
			(void)json_array_append_new(
				merged, complete_entry(entry_at(&answers->at[i], next[i]), answers->at[i].node));
	}
	mem_free(next);
	return merged;
}

static json_t *list_unreached(const struct cluster_answers *answers)
{
	json_t *unreached = json_array();

	for (unsigned i = 0; i < answers->n; i++) {
		const struct cluster_answer *a = &answers->at[i];
		struct view reason = a->json ? json_get_text(a->json, "error") : view_str(a->why.text);

		if (!a->json || reason.len > 0)
			(void)json_array_append_new(unreached,
						    json_pack("{s:o, s:o}", "node", json_make_text(view_str(a->node)),
							      "reason", json_make_text(reason)));
	}
	return unreached;
}

json_t *trace_query(struct node_host *h, const struct msgtrace_filter *filter)
{
	json_t *request = json_pack("{s:I, s:I, s:I, s:I}", "since_ms", (json_int_t)filter->since_ms, "until_ms",
				    (json_int_t)filter->until_ms, "outcomes", (json_int_t)filter->outcomes, "limit",
				    (json_int_t)filter->limit);
	struct cluster_answers answers;
	json_t *entries, *result;
	bool has_more = false;

	cluster_query(h, filter->search.len ? TRACE_SEARCH_QUERY : "trace", with_fields(request, filter, filter_fields),
		      &answers);
	entries = merge_entries(&answers, filter->limit, &has_more);
	result = json_pack("{s:o, s:b, s:o}", "entries", entries, "more", has_more, "unreached",
			   list_unreached(&answers));
	cluster_answers_finish(&answers);
	json_decref(request);
	return result;
}
