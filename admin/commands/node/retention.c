#include "admin/commands/node/retention.h"

#include "admin/remote/tasks.h"
#include "lib/base/json_get.h"
#include "mailbox/expiry.h"

#include "lib/base/banned.h"

struct census {
	const struct conf *now, *next;
	struct source *source;
	const struct home *home;
	int64_t now_s;
	uint64_t messages;
};

/* Returns the mailbox's new expiry period if it is shorter; else 0. */
static int64_t shorter_expiry(const struct conf *now, const struct conf *next, const struct mailbox_info *info)
{
	const int64_t before = expiry_of(&now->expiry, info), after = expiry_of(&next->expiry, info);

	return before == 0 || after < before ? after : 0;
}

bool retention_is_shorter(const struct conf *now, const struct conf *next)
{
	bool is_shorter = next->keep_deleted_s < now->keep_deleted_s;

	for (const struct expiry_rule *r = next->expiry.rules; r < next->expiry.rules + next->expiry.n; r++)
		is_shorter |=
			shorter_expiry(now, next, &(struct mailbox_info){ .name = r->name, .special_use = r->use }) > 0;
	return is_shorter;
}

/* Counts the messages that were deleted, or else saved, at least `age_s` ago. */
static enum fail count_older(struct census *c, struct mailbox *m, bool is_deleted, int64_t age_s, struct failure *why)
{
	struct mailbox_cursor cursor;
	struct message msg;
	enum fail f;

	mailbox_seek_uid(m, 1, &cursor);
	while ((f = mailbox_next(&cursor, c->source, &msg, NULL, why)) == FAIL_NONE)
		c->messages += msg.size > 0 &&
			       c->now_s - (is_deleted ? msg.deleted_time : home_time_saved(c->home, &msg)) >= age_s;
	return f == FAIL_NOTFOUND ? FAIL_NONE : f;
}

static enum fail count_deleted(struct census *c, struct mailbox *m, struct failure *why)
{
	struct mailbox *deleted;
	enum fail f;

	if (c->next->keep_deleted_s >= c->now->keep_deleted_s || mailbox_info(m)->deleted_mail.octets == 0)
		return FAIL_NONE;
	f = mailbox_deleted(m, c->source, &deleted, why);
	return f == FAIL_NONE ? count_older(c, deleted, true, c->next->keep_deleted_s, why) : f;
}

static enum fail count_deleted_mailboxes(struct census *c, struct home *h, struct failure *why)
{
	struct deleted_mailboxes *gone = NULL;
	enum fail f = home_deleted(h, c->source, &gone, why);

	for (unsigned i = 0; i < deleted_mailboxes_count(gone) && f == FAIL_NONE; i++) {
		struct mailbox *m;
		int64_t time;

		f = deleted_mailbox(gone, i, c->source, &m, &time, why);
		if (f == FAIL_NONE && c->now_s - time >= c->next->keep_deleted_s)
			c->messages += mailbox_info(m)->messages;
		if (f == FAIL_NONE)
			f = count_deleted(c, m, why);
	}
	deleted_mailboxes_destroy(&gone);
	return f;
}

static enum fail count_account(struct census *c, struct home *h, struct failure *why)
{
	enum fail f = FAIL_NONE;

	c->home = h;
	if (c->next->keep_deleted_s < c->now->keep_deleted_s)
		f = count_deleted_mailboxes(c, h, why);
	for (unsigned i = 0; i < home_mailboxes(h, WITH_COLLECTIONS) && f == FAIL_NONE; i++) {
		struct mailbox *m;
		int64_t after_s;

		f = home_mailbox(h, c->source, i, &m, why);
		if (f != FAIL_NONE)
			break;
		after_s = shorter_expiry(c->now, c->next, mailbox_info(m));
		f = count_deleted(c, m, why);
		if (f == FAIL_NONE && after_s > 0)
			f = count_older(c, m, false, after_s, why);
	}
	return f;
}

static enum fail count_here(struct command_ctx *ctx, const struct conf_lines *before, const struct conf_lines *after,
			    uint64_t *out, struct failure *why)
{
	struct conf *now = conf_of_stored(before), *next = conf_of_stored(after);
	struct directory *d = ctx->host->directory(ctx->host);
	struct node_host_source source;
	struct census c = { now, next, node_host_source(&source, ctx->host), .now_s = clock_unix_s(ctx->host->clock) };
	enum fail f = FAIL_NONE;

	for (size_t i = 0; i < directory_count(d, DIRECTORY_USERS) && f == FAIL_NONE; i++) {
		const struct view user = directory_record(d, DIRECTORY_USERS, i)->name;
		struct home *h = NULL;

		if (remote_is_assigned(ctx, d, user))
			f = home_load_user(c.source, user, &h, why);
		if (h)
			f = count_account(&c, h, why);
		home_unref(&h);
		if (f == FAIL_NONE && command_is_gone(ctx))
			f = fail_with(why, FAIL_LATER, "interrupted; nothing was changed");
	}
	directory_unref(&d);
	conf_unref(&next);
	conf_unref(&now);
	if (f == FAIL_NONE)
		*out = c.messages;
	return f;
}

/* Accounts on other servers. --------------------------------------------------------------------------------------- */

static json_t *encode_lines(const struct conf_lines *lines)
{
	json_t *array = json_array();

	for (size_t i = 0; i < lines->n; i++)
		(void)json_array_append_new(array, json_pack("{s:o, s:o, s:b}", "key", json_make_text(lines->at[i].key),
							     "value", json_make_text(lines->at[i].value), "of_node",
							     lines->at[i].of_node));
	return array;
}

/* The caller frees `at`. */
static struct conf_lines decode_lines(const json_t *array)
{
	struct conf_lines lines = { .at = mem_array(json_array_size(array) + 1, sizeof(lines.at[0])) };
	const json_t *line;

	json_array_foreach(array, lines.n, line)
		lines.at[lines.n] = (struct conf_line){ json_get_text(line, "key"), json_get_text(line, "value"),
							json_get_bool(line, "of_node") };
	return lines;
}

enum fail task_retention(struct command_ctx *ctx, const json_t *request, json_t **answer, struct failure *why)
{
	const struct conf_lines now = decode_lines(json_object_get(request, "now"));
	const struct conf_lines next = decode_lines(json_object_get(request, "next"));
	uint64_t messages = 0;
	const enum fail f = count_here(ctx, &now, &next, &messages, why);

	*answer = json_integer((json_int_t)messages);
	mem_free(next.at);
	mem_free(now.at);
	return f;
}

static void add_count(void *sum, const struct node_id *node, json_t *answer)
{
	(void)node;
	*(uint64_t *)sum += (uint64_t)json_integer_value(answer);
}

enum fail retention_count(struct command_ctx *ctx, const struct conf_lines *now, const struct conf_lines *next,
			  uint64_t *out, struct failure *why)
{
	struct remote_call call = { .task = "retention",
				    .request = json_pack("{s:o, s:o}", "now", encode_lines(now), "next",
							 encode_lines(next)) };
	uint64_t messages = 0;
	enum fail f = count_here(ctx, now, next, &messages, why);

	if (f == FAIL_NONE)
		f = remote_call_all(ctx, &call, add_count, &messages, why);
	if (f == FAIL_NONE)
		*out = messages;
	remote_call_finish(&call);
	return f;
}
