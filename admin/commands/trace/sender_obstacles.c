#include "admin/commands/trace/sender_obstacles.h"

#include "admin/commands/trace/trace_query.h"
#include "admin/user_words.h"
#include "lib/base/json_get.h"
#include "services/system/cluster_table.h"

#include "lib/base/banned.h"

#define ENTRIES_MAX 500u /* of the trace that are looked at; ours */

enum obstacle_kind {
	OBSTACLE_NONE,
	OBSTACLE_USER_FILTER,
	OBSTACLE_CLOSED_GROUP,
	OBSTACLE_CONTENT_FILTER,
	OBSTACLE_BLOCK_RULE,
	OBSTACLE_DMARC,
	OBSTACLE_KINDS,
};

static const struct {
	const char *kind, *before_name, *after_name;
} words[OBSTACLE_KINDS] = {
	[OBSTACLE_USER_FILTER] = { "user-filter", "a filter of ", " drops it; that user must change the filter" },
	[OBSTACLE_CLOSED_GROUP] = { "closed-group", "the closed group ",
				    " refuses it; make the sender a member, or open the group" },
	[OBSTACLE_CONTENT_FILTER] = { "content-filter", "a content filter drops it",
				      "; allow the sender in that filter's own settings" },
	[OBSTACLE_BLOCK_RULE] = { "block-rule", "the rule for ", " blocks it; remove that rule" },
	[OBSTACLE_DMARC] = { "dmarc", "it fails DMARC", "; allow its From address with --skip-dmarc and --ip" },
};

struct obstacle {
	enum obstacle_kind kind;
	struct view name; /* of the user, the group or the block rule; else empty */
};

static enum msgtrace_outcome outcome_of(const json_t *entry)
{
	enum msgtrace_outcome outcome = MSGTRACE_OUTCOMES;

	(void)msgtrace_outcome_parse(json_get_text(entry, "outcome"), &outcome);
	return outcome;
}

static bool reason_has(const json_t *entry, const char *text)
{
	return view_search(json_get_text(entry, "reason"), 0, view_str(text)) != SIZE_MAX;
}

/* True if the entry has the last word on a message from another server, for one recipient. */
static bool is_final(const json_t *entry)
{
	const bool is_deferred =
		outcome_of(entry) == MSGTRACE_REFUSED && view_starts(json_get_text(entry, "reason"), VIEW("4"));

	return json_get_text(entry, "account").len == 0 && !is_deferred;
}

/* True if a later message has taken the same way; it then tells how things stand. */
static bool is_outdated(const json_t *entries, const json_t *entry)
{
	const struct view user = json_get_text(entry, "user");

	for (size_t i = 0; i < json_array_size(entries); i++) {
		const json_t *other = json_array_get(entries, i);
		const bool is_later = json_get_number(other, "time_ms") > json_get_number(entry, "time_ms") &&
				      !view_equal(json_get_text(other, "id"), json_get_text(entry, "id"));

		if (is_later && is_final(other) &&
		    view_equal_nocase(json_get_text(other, "recipient"), json_get_text(entry, "recipient")) &&
		    (user.len == 0 || view_equal(json_get_text(other, "user"), user)))
			return true;
	}
	return false;
}

/* Returns the rule that would decide on the entry's message today. */
static struct sender_match match_again(const struct table_records *rules, const json_t *entry, struct arena *arena)
{
	const struct view author = json_get_text(entry, "from");
	struct network client;
	const struct sender_claims claims = { .envelope = json_get_text(entry, "sender"),
					      .authors = &author,
					      .n_authors = author.len > 0,
					      .client = network_read(json_get_text(entry, "client"), &client) ? &client
													      : NULL };
	struct sender_match match;

	sender_rules_match(rules, &claims, arena, &match);
	return match;
}

static bool is_dropped_by_script(const json_t *entry)
{
	const struct view mailbox = json_get_text(entry, "mailbox");

	if (outcome_of(entry) == MSGTRACE_FILED)
		return view_equal(mailbox, VIEW("Trash")) ||
		       (view_equal(mailbox, VIEW("Junk")) && !reason_has(entry, "classified as spam"));
	return outcome_of(entry) == MSGTRACE_REJECTED || reason_has(entry, "discarded by the Sieve script");
}

static struct obstacle find_obstacle(const struct table_records *rules, const json_t *entry, struct arena *arena)
{
	const struct sender_match match = match_again(rules, entry, arena);
	const enum msgtrace_outcome outcome = outcome_of(entry);
	const bool fails_dmarc = reason_has(entry, "DMARC_QUARANTINE=") || reason_has(entry, "DMARC_REJECT=");
	const bool is_excepted = match.rule.skips_dmarc && !match.by_envelope;

	if (match.rule.action == SENDER_BLOCK)
		return (struct obstacle){ OBSTACLE_BLOCK_RULE, match.rule.sender };
	if (is_dropped_by_script(entry))
		return (struct obstacle){ OBSTACLE_USER_FILTER, json_get_text(entry, "user") };
	if (reason_has(entry, "accepts mail only from its")) /* group_refuse */
		return (struct obstacle){ OBSTACLE_CLOSED_GROUP, json_get_text(entry, "recipient") };
	if ((outcome == MSGTRACE_DISCARDED || outcome == MSGTRACE_REFUSED) && reason_has(entry, "content filter "))
		return (struct obstacle){ .kind = OBSTACLE_CONTENT_FILTER };
	if ((outcome == MSGTRACE_JUNKED || outcome == MSGTRACE_REFUSED) && fails_dmarc && !is_excepted)
		return (struct obstacle){ .kind = OBSTACLE_DMARC };
	return (struct obstacle){ .kind = OBSTACLE_NONE };
}

static void add_once(json_t *all, struct obstacle o)
{
	json_t *json = json_pack("{s:s, s:o}", "kind", words[o.kind].kind, "name", json_make_text(o.name));
	bool is_known = false;

	for (size_t i = 0; i < json_array_size(all); i++)
		is_known |= json_equal(json_array_get(all, i), json);
	if (!is_known)
		(void)json_array_append(all, json);
	json_decref(json);
}

json_t *sender_obstacles_find(struct command_ctx *ctx, const struct sender_rule *rule)
{
	const struct msgtrace_filter filter = { .from = rule->sender,
						.outcomes = ~(1u << MSGTRACE_GREYLISTED | 1u << MSGTRACE_DEFERRED |
							      1u << MSGTRACE_DUPLICATE),
						.limit = ENTRIES_MAX };
	json_t *trace = trace_query(ctx->host, &filter), *entries = json_object_get(trace, "entries");
	json_t *all = json_array();
	struct table_records rules = { 0 };
	struct failure why;
	struct arena arena;

	arena_init(&arena);
	user_words_show(ctx, entries, "user");
	if (cluster_table_read(ctx->host, SENDER_RULES_TABLE, &rules, &why) != FAIL_NONE)
		command_err(ctx, "note: the other rules were not checked: %s\n", why.text);
	sender_rules_sort(&rules);
	for (size_t i = 0; i < json_array_size(entries); i++) {
		const json_t *entry = json_array_get(entries, i);
		const struct obstacle o = find_obstacle(&rules, entry, &arena);

		if (o.kind != OBSTACLE_NONE && is_final(entry) && !is_outdated(entries, entry))
			add_once(all, o);
	}
	table_records_finish(&rules);
	arena_finish(&arena);
	json_decref(trace);
	return all;
}

void sender_obstacle_put(struct buf *out, const json_t *obstacle)
{
	for (enum obstacle_kind k = OBSTACLE_NONE + 1; k < OBSTACLE_KINDS; k++) {
		if (!view_equal(json_get_text(obstacle, "kind"), view_str(words[k].kind)))
			continue;
		buf_puts(out, words[k].before_name);
		printable_put(out, json_get_text(obstacle, "name"));
		buf_puts(out, words[k].after_name);
	}
}
