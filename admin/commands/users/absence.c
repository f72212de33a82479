#include "admin/commands/users/absence.h"

#include <time.h>

#include "admin/typos.h"
#include "lib/base/domain.h"
#include "lib/base/rfc3339.h"
#include "lib/base/user_input.h"
#include "mailbox/users/absence.h"
#include "mailbox/users/groups.h"
#include "mailbox/users/readers.h"
#include "mailbox/users/suspension.h"

#include "lib/base/banned.h"

/* Reading the options. --------------------------------------------------------------------------------------------- */

/* A day is one of the node's time zone. */
static bool parse_day(const char *text, bool is_last, int64_t *out)
{
	struct tm day = { .tm_isdst = -1 }, normal;
	const char *end = strptime(text, "%Y-%m-%d", &day);

	normal = day;
	if (!end || *end || mktime(&normal) <= 0 || normal.tm_mday != day.tm_mday)
		return false;
	day.tm_mday += is_last;
	*out = mktime(&day) - is_last;
	return true;
}

static enum fail read_bound(const char *typed, bool is_last, struct arena *arena, int64_t *out, struct failure *why)
{
	const struct view text = typed_trim(view_str(typed ? typed : ""));

	if (text.len == 0 || parse_day(arena_str(arena, text), is_last, out) ||
	    (rfc3339_parse(text, RFC3339_ISO8601, out, NULL) && *out > 0))
		return FAIL_NONE;
	return fail_with(why, FAIL_REFUSED, "'%s' is not a date such as 2027-03-01", typed);
}

static enum fail read_period(const struct command_args *args, int64_t now_s, struct arena *arena, struct absence *a,
			     struct failure *why)
{
	if (read_bound(args->from, false, arena, &a->first_s, why) != FAIL_NONE ||
	    read_bound(args->team.until, true, arena, &a->last_s, why) != FAIL_NONE)
		return FAIL_REFUSED;
	if (a->last_s && a->last_s < a->first_s)
		return fail_with(why, FAIL_REFUSED, "the last day is before the first");
	return a->last_s && a->last_s < now_s ? fail_with(why, FAIL_REFUSED, "the last day has passed") : FAIL_NONE;
}

static enum fail read_forward(const struct directory *d, struct view user, bool leaves_groups, struct arena *arena,
			      struct absence *a, struct failure *why)
{
	struct directory_targets targets = { 0 };
	struct address address;

	if (directory_read_address(d, a->forward, arena, &address, NULL) != FAIL_NONE ||
	    !address_local_is_valid(address.local) || !domain_is_valid(address.domain))
		return fail_with(why, FAIL_REFUSED, "'%.*s' is not a mail address", VIEW_FMT(a->forward));
	a->forward = arena_copy(arena, address.whole);
	if (typos_check_outside(d, a->forward, arena, why) != FAIL_NONE)
		return FAIL_REFUSED;
	if (directory_resolve(d, a->forward, arena, &targets, why) == FAIL_NOTFOUND)
		return FAIL_NOTFOUND;
	if (directory_check_present(d, a->forward, why) != FAIL_NONE)
		return FAIL_REFUSED;
	if (address_is_unread(d, a->forward))
		return fail_with(why, FAIL_REFUSED, "nobody reads the mail of %.*s", VIEW_FMT(a->forward));
	if (leaves_groups && directory_is_group(d, a->forward))
		return FAIL_NONE;
	for (unsigned i = 0; i < targets.n; i++)
		if (view_equal(targets.at[i].user, user))
			return fail_with(why, FAIL_REFUSED, "%.*s leads back to the user, who would get all mail twice",
					 VIEW_FMT(a->forward));
	return FAIL_NONE;
}

static enum fail read_absence(struct command_ctx *ctx, const struct command_args *args, bool leaves_groups,
			      struct arena *arena, struct absence *a, struct failure *why)
{
	struct directory_user user;
	struct directory *d;
	enum fail f;

	*a = (struct absence){ .forward = typed_trim(view_str(args->team.forward ? args->team.forward : "")),
			       .reply = typed_trim(view_str(args->team.reply ? args->team.reply : "")) };
	if (a->forward.len == 0 && a->reply.len == 0)
		return fail_with(why, FAIL_REFUSED, "an absence needs a reply, a forward, or both");
	if (a->reply.len > ABSENCE_REPLY_MAX || !view_is_utf8(a->reply))
		return fail_with(why, FAIL_REFUSED, "the reply must be UTF-8 text of at most %u bytes",
				 ABSENCE_REPLY_MAX);
	d = ctx->host->directory(ctx->host);
	f = command_find_user(ctx, d, args->words[0], &user, why);
	if (f == FAIL_NONE && a->forward.len > 0)
		f = read_forward(d, user.name, leaves_groups, arena, a, why);
	directory_unref(&d);
	return f == FAIL_NONE ? read_period(args, clock_unix_s(ctx->host->clock), arena, a, why) : f;
}

/* Commands. -------------------------------------------------------------------------------------------------------- */

static int set_line(struct command_ctx *ctx, const char *user, struct view value)
{
	const struct directory_line line = { ABSENCE_KEY, value };

	return command_change(
		ctx, &(struct directory_op){ DIRECTORY_USER_SET, view_str(user), .lines = &line, .n_lines = 1 });
}

int command_set_absence(struct command_ctx *ctx, const struct command_args *args, bool is_trial)
{
	struct failure why;
	struct absence a;
	struct arena arena;
	struct buf value;
	int code = COMMAND_DONE;

	arena_init(&arena);
	buf_init(&value, SIZE_MAX);
	if (read_absence(ctx, args, is_trial, &arena, &a, &why) != FAIL_NONE) {
		code = command_failed(ctx, &why);
	} else if (!is_trial) {
		absence_put(&a, &value);
		code = set_line(ctx, args->words[0], buf_view(&value));
	}
	buf_finish(&value);
	arena_finish(&arena);
	return code;
}

static int run_absence_set(struct command_ctx *ctx, const struct command_args *args)
{
	return command_set_absence(ctx, args, false);
}

COMMAND(absence_set, "absence set", HELP_USERS, NO_HOLDER,
	.run = run_absence_set, .words = "USER", .least = 1, .most = 1,
	.options = TAKES(OPTION_REPLY, OPTION_FORWARD, OPTION_FIRST_DAY, OPTION_LAST_DAY),
	.web = { WEB_ADMINS, .changes = true },
	.summary = "answer or forward the mail of a user who is away",
	.details = "Replaces an earlier absence.  The user keeps the mail, and their filters run.");

static int run_absence_end(struct command_ctx *ctx, const struct command_args *args)
{
	return set_line(ctx, args->words[0], VIEW_NONE);
}

COMMAND(absence_end, "absence end", HELP_USERS, NO_HOLDER,
	.run = run_absence_end, .words = "USER", .least = 1, .most = 1,
	.web = { WEB_ONESELF, .for_members = true, .changes = true },
	.summary = "end a user's absence");

static void put_text(struct view address, const struct absence *a, bool is_dead, struct buf *text)
{
	printable_put(text, address);
	if (a->first_s)
		buf_printf(text, " from %s", rfc3339_format(a->first_s).s);
	if (a->last_s)
		buf_printf(text, " until %s", rfc3339_format(a->last_s).s);
	if (a->forward.len > 0)
		buf_printf(text, ", forwarded to %.*s%s", VIEW_FMT(a->forward), is_dead ? ", which nobody reads" : "");
	for (struct view rest = a->reply; rest.len > 0;) {
		buf_puts(text, "\n  ");
		printable_put(text, typed_trim(view_cut(&rest, '\n')));
	}
	buf_putc(text, '\n');
}

static void put_user(const struct directory *d, const struct record *user, json_t *array, struct buf *text)
{
	const struct view address = directory_record_address(d, user);
	struct arena arena;
	struct absence a;

	arena_init(&arena);
	if (absence_read(user, &arena, &a)) {
		const bool is_dead = absence_forward_is_dead(d, user, &a);

		put_text(address, &a, is_dead, text);
		(void)json_array_append_new(array,
					    json_pack("{s:o, s:o, s:o, s:o, s:b, s:o}", "user", json_make_text(address),
						      "from", json_make_time(a.first_s), "until",
						      json_make_time(a.last_s), "forward", json_make_text(a.forward),
						      "forward_is_dead", is_dead, "reply", json_make_text(a.reply)));
	}
	arena_finish(&arena);
}

static int run_absence_show(struct command_ctx *ctx, const struct command_args *args)
{
	return command_list_users(ctx, args, put_user);
}

COMMAND(absence_show, "absence show", HELP_USERS, NO_HOLDER,
	.run = run_absence_show, .words = "[USER]", .most = 1,
	.options = TAKES(OPTION_JSON),
	.web = { WEB_ONESELF, .for_members = true },
	.summary = "list absences, with their dates");
