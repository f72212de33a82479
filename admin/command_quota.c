/* admin/command_quota.c - how much mail users may keep (mailbox/quota.h). */
#include "admin/command_table.h"
#include "mailbox/quota.h"
#include "mailbox/typed.h"

#include "base/banned.h"

#define LIMIT_LEN 24u /* octets, of a number with its NUL */

static bool is_word(const char *value)
{
	return strcmp(value, "none") == 0 || strcmp(value, "default") == 0;
}

/* What the directory is to hold, into `number` if that is one; NULL: nothing was given. */
static enum fail read_limit(const char *option, const char *value, bool is_size, char *number, struct view *out,
			    struct failure *why)
{
	uint64_t n = 0;
	bool good;

	if (!value || is_word(value)) {
		*out = value ? view_str(value) : VIEW_NONE;
		return FAIL_NONE;
	}
	good = is_size ? typed_size(view_str(value), INT64_MAX, &n) : view_decimal(view_str(value), INT64_MAX, &n);
	if (!good || n == 0)
		return fail_with(why, FAIL_REFUSED, "%s must be %s, none or default, not '%s'", option,
				 is_size ? "a size such as 5G" : "a number", value);
	(void)snprintf(number, LIMIT_LEN, "%llu", (unsigned long long)n);
	*out = view_str(number);
	return FAIL_NONE;
}

static int set(struct command_ctx *ctx, const struct command_args *args, enum directory_op_kind kind)
{
	struct directory_op op = { .kind = kind, .name = view_str(args->words[0]) };
	char storage[LIMIT_LEN], messages[LIMIT_LEN];
	struct failure why;
	enum fail f = FAIL_NONE;

	if (!args->quota && !args->messages)
		f = fail_with(&why, FAIL_REFUSED,
			      kind == DIRECTORY_USER_SET ? "give --quota SIZE, --messages N or --admin on|off"
							 : "give --quota SIZE or --messages N");
	if (f == FAIL_NONE)
		f = read_limit("--quota", args->quota, true, storage, &op.quota_storage, &why);
	if (f == FAIL_NONE)
		f = read_limit("--messages", args->messages, false, messages, &op.quota_messages, &why);
	return f == FAIL_NONE ? command_change(ctx, &op) : command_refused(ctx, &why);
}

int command_user_set(struct command_ctx *ctx, const struct command_args *args)
{
	if (args->admin) {
		int code = command_set_admin(ctx, args);

		if (code != COMMAND_DONE || (!args->quota && !args->messages))
			return code;
	}
	return set(ctx, args, DIRECTORY_USER_SET);
}

int command_domain_set(struct command_ctx *ctx, const struct command_args *args)
{
	return set(ctx, args, DIRECTORY_DOMAIN_SET);
}

/* Lists. ----------------------------------------------------------------------------------------------------------- */

static struct quota limit_of(struct command_ctx *ctx, enum directory_table t, const struct record *r)
{
	struct quota limit = { QUOTA_NONE, QUOTA_NONE };
	struct directory *d;

	if (t == DIRECTORY_DOMAINS) {
		(void)quota_line(r, QUOTA_STORAGE_KEY, &limit.octets);
		(void)quota_line(r, QUOTA_MESSAGES_KEY, &limit.messages);
		return limit;
	}
	d = ctx->host->directory(ctx->host);
	limit = directory_quota(d, r->name);
	directory_unref(&d);
	return limit;
}

/* What the user has.  False: that is not known here. */
static bool find_used(struct command_ctx *ctx, enum directory_table t, const struct record *r, struct quota *out)
{
	char *user = mem_str(r->name);
	struct command_source source;
	struct home *home = NULL;
	bool found = t == DIRECTORY_USERS &&
		     command_home(ctx, user, command_source(&source, ctx), &home, NULL) == FAIL_NONE &&
		     home_used(home, &source.source, out, NULL) == FAIL_NONE;

	home_unref(&home);
	mem_free(user);
	return found;
}

static void put_messages(struct buf *b, const struct quota *limit, const struct quota *used, const char *before)
{
	buf_puts(b, before);
	if (used)
		buf_printf(b, "%llu of ", (unsigned long long)used->messages);
	buf_printf(b, "%llu messages", (unsigned long long)limit->messages);
}

/* The line is there already, with its end. */
void command_put_quota(struct command_ctx *ctx, enum directory_table t, const struct record *r, struct buf *b)
{
	struct quota limit = limit_of(ctx, t, r), used;
	bool known;

	if (!quota_is_set(&limit))
		return;
	known = find_used(ctx, t, r, &used);
	b->len--;
	buf_puts(b, " (");
	if (limit.octets != QUOTA_NONE && known) {
		quota_put_size(b, used.octets);
		buf_puts(b, " of ");
	}
	if (limit.octets != QUOTA_NONE)
		quota_put_size(b, limit.octets);
	if (limit.messages != QUOTA_NONE)
		put_messages(b, &limit, known ? &used : NULL, limit.octets != QUOTA_NONE ? ", " : "");
	buf_puts(b, ")\n");
}

static json_t *json_limit(uint64_t limit)
{
	return limit == QUOTA_NONE ? json_null() : json_integer((json_int_t)limit);
}

json_t *command_json_quota(struct command_ctx *ctx, enum directory_table t, const struct record *r)
{
	struct quota limit = limit_of(ctx, t, r), used;
	json_t *json;

	if (!quota_is_set(&limit))
		return json_null();
	json = json_pack("{s:o, s:o}", "storage", json_limit(limit.octets), "messages", json_limit(limit.messages));
	if (find_used(ctx, t, r, &used)) {
		(void)json_object_set_new(json, "storage_used", json_integer((json_int_t)used.octets));
		(void)json_object_set_new(json, "messages_used", json_integer((json_int_t)used.messages));
	}
	return json;
}
