#include "admin/commands/webhooks/webhook_table.h"

#include "conf/conf.h"
#include "lib/base/limits.h"
#include "lib/base/user_input.h"
#include "lib/net/fetch.h"
#include "mailbox/alias_rule.h"

#include "lib/base/banned.h"

#define SCHEME VIEW("https://")

/* URLs. ------------------------------------------------------------------------------------------------------------ */

/* No address has a colon before its '@', unless it is quoted. */
bool webhook_table_is_url(struct view word)
{
	word = typed_trim(word);
	return !view_starts(word, VIEW("\"")) && alias_action_of(word) == ALIAS_DELIVERS &&
	       view_search(word, 0, VIEW(":/")) < view_find(word, 0, '@');
}

enum fail webhook_table_read_url(struct view word, struct arena *arena, struct view *out, struct failure *why)
{
	struct buf origin;
	enum fail f;
	char *url;

	word = typed_trim(word);
	if (!view_starts_nocase(word, SCHEME))
		return fail_with(why, FAIL_REFUSED, "a webhook's URL must begin with https://");
	if (word.len > WEBHOOK_URL_MAX)
		return fail_with(why, FAIL_REFUSED, "a webhook's URL may have at most %u characters", WEBHOOK_URL_MAX);
	url = arena_str(arena, word);
	memcpy(url, SCHEME.at, SCHEME.len);
	buf_init(&origin, SIZE_MAX);
	f = fetch_check_url(url, NULL, &origin, why);
	buf_finish(&origin);
	if (f == FAIL_NONE)
		*out = view_of(url, word.len);
	return f;
}

/* Creating. -------------------------------------------------------------------------------------------------------- */

/* Only a literal address can be judged here.  Each node checks the addresses of a name as it connects. */
static enum fail check_address(struct command_ctx *ctx, struct view url, struct failure *why)
{
	struct conf *conf = node_host_conf(ctx->host);
	char *text = mem_str(url);
	struct buf origin;
	enum fail f;

	buf_init(&origin, SIZE_MAX);
	f = fetch_check_url(text, &conf->outbound_guard, &origin, why);
	buf_finish(&origin);
	mem_free(text);
	conf_unref(&conf);
	if (f == FAIL_NONE)
		return f;
	return fail_with(why, f, "the URL has a private address; first permit it in the setting http.allow_outbound");
}

enum fail webhook_table_create(struct command_ctx *ctx, struct view url, struct failure *why)
{
	const struct webhook_id id = webhook_id_of(url);
	struct buf edits;
	enum fail f = cluster_table_check(ctx->host, why);

	if (f == FAIL_NONE)
		f = check_address(ctx, url, why);
	if (f != FAIL_NONE)
		return f;
	buf_init(&edits, RECORD_LEN_MAX);
	webhook_put_new(url, ctx->host->rng, &edits);
	f = cluster_table_change(ctx->host, WEBHOOKS_TABLE, view_str(id.s), buf_view(&edits), why);
	buf_finish(&edits);
	return f == FAIL_EXISTS ? FAIL_NONE : f;
}

/* Finding. --------------------------------------------------------------------------------------------------------- */

/* Returns an empty id if the word cannot name a webhook. */
static struct webhook_id read_id(struct view word)
{
	struct webhook_id id = { "" };
	struct view url = VIEW_NONE;
	struct arena arena;

	arena_init(&arena);
	word = typed_trim(word);
	if (webhook_table_read_url(word, &arena, &url, NULL) == FAIL_NONE)
		id = webhook_id_of(url);
	else if (webhook_address_is(word))
		word = webhook_address_id(word);
	for (size_t i = 0; i < word.len && word.len == WEBHOOK_ID_LEN && !webhook_table_is_url(word); i++)
		id.s[i] = (char)ascii_lower(word.at[i]);
	arena_finish(&arena);
	return id;
}

enum fail webhook_table_find(struct command_ctx *ctx, struct view word, struct record **record, struct webhook *out,
			     struct failure *why)
{
	const struct webhook_id id = read_id(word);
	struct record *r = NULL;
	enum fail f =
		id.s[0] ? cluster_table_read_record(ctx->host, WEBHOOKS_TABLE, view_str(id.s), &r, why) : FAIL_NONE;

	if (f != FAIL_NONE)
		return f;
	if (!r || !webhook_read(r, out)) {
		record_unref(&r);
		return fail_with(why, FAIL_NOTFOUND, "there is no such webhook; to see all: %s webhook list", called());
	}
	*record = r;
	return FAIL_NONE;
}
