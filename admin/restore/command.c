/* admin/restore/command.c - `posthorn restore`: restores mail from an earlier time, beside the current mail. */
#include <time.h>

#include "admin/restore/point_in_time.h"
#include "admin/restore/restore_append.h"
#include "lib/base/limits.h"
#include "lib/base/parse_time.h"
#include "mailbox/unreadable.h"
#include "objstore/cold.h"
#include "objstore/promise.h"

#include "lib/base/banned.h"

struct restoring {
	struct command_ctx *ctx;
	const struct command_args *args;
	struct node_host_source source;
	struct point_in_time past;
	struct restore_append bring;
	json_t *array; /* NULL: text */
	size_t came;
	size_t unread; /* messages that could not be read */
};

static bool is_dry(const struct restoring *r)
{
	return r->args->given[OPTION_DRY_RUN];
}

/* Restores one message.  An unreadable message is reported and skipped. */
static enum fail bring_one(struct restoring *r, const struct point_in_time_message *m, struct failure *why)
{
	struct restore_content content;
	enum fail f = restore_read(&r->bring, &r->source.source, &m->stored, &m->blob, m->size, &content, why);

	if (f == FAIL_NONE) {
		f = restore_append_message(&r->bring, &content, m->date, m->flags, m->keywords, why);
	} else {
		(void)command_failed(r->ctx, why);
		r->unread++;
		f = FAIL_NONE;
	}
	restore_content_finish(&content);
	return f;
}

static enum fail bring(struct restoring *r, const struct point_in_time_message *m, size_t n, struct failure *why)
{
	enum fail f = FAIL_NONE;

	for (size_t i = 0; i < n && f == FAIL_NONE; i++) {
		if (command_is_gone(r->ctx))
			return fail_with(why, FAIL_LATER, "interrupted");
		f = bring_one(r, &m[i], why);
	}
	return f == FAIL_NONE ? restore_append_flush(&r->bring, why) : f;
}

/* Output. ---------------------------------------------------------------------------------------------------------- */

static void list(struct restoring *r, const struct point_in_time_message *m, size_t n)
{
	struct source *s = &r->source.source;
	json_t *one;

	for (size_t i = 0; i < n && !command_is_gone(r->ctx); i++) {
		const struct command_mail mail = { .mailbox = r->past.folders[m[i].folder].name,
						   .uid = m[i].uid,
						   .time = m[i].date,
						   .size = m[i].size,
						   .blob = m[i].blob,
						   .stored = m[i].stored };

		if (!r->array) {
			command_put_mail(r->ctx, s, &mail);
			continue;
		}
		one = command_json_mail(s, &mail, "date");
		(void)json_object_set_new(one, "into", json_make_text(buf_view(&r->bring.into)));
		(void)json_array_append_new(r->array, one);
	}
}

static void tell(struct restoring *r, struct view folder, size_t n)
{
	struct buf line;

	buf_init(&line, 8 * MAILBOX_NAME_MAX);
	restore_append_put_summary(&r->bring, folder, n, is_dry(r), &line);
	r->ctx->out(r->ctx, buf_view(&line));
	buf_finish(&line);
}

/* True if the time is midnight in this process's time zone. */
static bool begins_day(int64_t unix_s)
{
	time_t t = (time_t)unix_s;
	struct tm tm;

	return localtime_r(&t, &tm) && tm.tm_hour == 0 && tm.tm_min == 0 && tm.tm_sec == 0;
}

/* Returns the number of the user's listed messages whose content has not reached this node, or is known to be damaged.
 */
static size_t count_unreadable(const struct restoring *r)
{
	struct objstore *store = r->ctx->host->store;
	struct unreadable_list l = { 0 };
	size_t n = 0;

	if (!objstore_is_promisor(store) &&
	    unreadable_find(store, view_str(r->args->words[0]), false, &l, NULL) == FAIL_NONE)
		n = unreadable_count_messages(&l);
	unreadable_finish(&l);
	return n;
}

/* Prints the summary, with a hint after midnight: users who say "yesterday" also mean mail that arrived that day. */
static void tell_rest(struct restoring *r)
{
	size_t unreadable;
	struct buf then;

	if (r->array)
		return;
	buf_init(&then, 64);
	rfc3339_put(&then, r->past.at);
	unreadable = count_unreadable(r);
	if (unreadable > 0)
		command_out(r->ctx, "Messages that are listed but unreadable: %zu.  To repair them: %s fsck --repair\n",
			    unreadable, called());
	else if (r->past.folder.len > 0)
		command_out(
			r->ctx,
			"%s mail that was in %s or its subfolders at %.*s is still in place, or was already restored.  "
			"No other folder was checked.\n",
			r->came > 0 ? "Other" : "All", r->args->folder, VIEW_FMT(buf_view(&then)));
	else
		command_out(r->ctx, "%s mail that existed at %.*s is still in place, or was already restored.\n",
			    r->came > 0 ? "Other" : "All", VIEW_FMT(buf_view(&then)));
	if (begins_day(r->past.at))
		command_out(r->ctx, "That time is the start of the day.  For mail that arrived during the day, add a "
				    "time, as in --at 'yesterday 18:00'.\n");
	buf_finish(&then);
}

/* The command. ----------------------------------------------------------------------------------------------------- */

/* Drops messages that the target already has, as after an interrupted run.  *left is the number that remain. */
static enum fail leave_out(struct restoring *r, struct point_in_time_message *m, size_t n, size_t *left,
			   struct failure *why)
{
	struct source *s = &r->source.source;
	struct oid_set there;
	struct mailbox *target;
	enum fail f = home_find_any(r->past.now, s, buf_view(&r->bring.into), &target, why);

	*left = n;
	if (f != FAIL_NONE)
		return f == FAIL_NOTFOUND ? FAIL_NONE : f;
	oid_set_init(&there, rng_u64(r->ctx->host->rng));
	f = point_in_time_add_blobs(&there, target, s, why);
	*left = 0;
	for (size_t i = 0; i < n && f == FAIL_NONE; i++)
		if (!oid_set_find(&there, &m[i].blob))
			m[(*left)++] = m[i];
	oid_set_finish(&there);
	return f;
}

static enum fail restore_folder(struct restoring *r, struct point_in_time_message *m, size_t n, struct failure *why)
{
	struct view folder = r->past.folders[m->folder].name;
	size_t unread = r->unread;
	enum fail f = restore_append_set_target(&r->bring, r->args, r->past.at, folder, why);

	if (f == FAIL_NONE)
		f = leave_out(r, m, n, &n, why);
	if (f != FAIL_NONE || n == 0)
		return f;
	if (!is_dry(r))
		f = bring(r, m, n, why);
	if (f != FAIL_NONE)
		return f;
	if (r->array || is_dry(r))
		list(r, m, n);
	if (!r->array)
		tell(r, folder, n - (r->unread - unread));
	r->came += n;
	return FAIL_NONE;
}

static enum fail restore_all(struct restoring *r, struct failure *why)
{
	struct point_in_time *p = &r->past;
	enum fail f = point_in_time_read(p, why);

	for (size_t i = 0, end; i < p->n_messages && f == FAIL_NONE; i = end) {
		for (end = i + 1; end < p->n_messages && p->messages[end].folder == p->messages[i].folder;)
			end++;
		f = restore_folder(r, p->messages + i, end - i, why);
	}
	point_in_time_finish(p);
	if (f == FAIL_NONE && r->unread > 0)
		f = fail_with(why, FAIL_CORRUPT, "%zu messages could not be read and were not restored: %s %s",
			      r->unread, called(),
			      objstore_has_bucket(r->ctx->host->store) ? "bucket status" : "fsck --repair");
	if (f == FAIL_NONE)
		tell_rest(r);
	return f;
}

static enum fail check(struct restoring *r, struct directory *d, struct failure *why)
{
	struct node_host *h = r->ctx->host;
	const char *name = r->args->words[0];
	struct directory_user user;

	if (!r->args->at)
		return fail_with(why, FAIL_REFUSED,
				 "give the time to restore from: --at 2026-12-18, --at '2026-12-18 09:00', --at 2h");
	if (parse_time(view_str(r->args->at), clock_unix_s(h->clock), &r->past.at, why) != FAIL_NONE)
		return FAIL_REFUSED;
	if (restore_append_check_target(r->args, why) != FAIL_NONE)
		return FAIL_REFUSED;
	if (is_dry(r))
		return FAIL_NONE;
	if (!directory_user(d, view_str(name), &user))
		return fail_with(why, FAIL_NOTFOUND, "there is no user %s; to list users: %s user list", name,
				 called());
	r->bring.user = user.name;
	return FAIL_NONE;
}

static int run_restore(struct command_ctx *ctx, const struct command_args *args)
{
	struct directory *d = ctx->host->directory(ctx->host);
	struct restoring r = { .ctx = ctx, .args = args, .past.ctx = ctx };
	struct failure why;
	enum fail f;

	if (args->folder)
		r.past.folder = view_str(args->folder);
	restore_append_init(&r.bring, ctx, VIEW_NONE);
	r.array = args->given[OPTION_JSON] ? json_array() : NULL;
	f = check(&r, d, &why);
	if (f == FAIL_NONE)
		f = command_pin_home(ctx, args->words[0], PIN_RESTORE, node_host_source(&r.source, ctx->host),
				     &r.past.now, &why);
	if (f == FAIL_NONE)
		f = restore_all(&r, &why);
	if (f == FAIL_NONE && r.array)
		(void)command_json(ctx, json_incref(r.array));
	json_decref(r.array);
	command_unpin_home(ctx, PIN_RESTORE, &r.past.now);
	restore_append_finish(&r.bring);
	directory_unref(&d);
	return f == FAIL_NONE ? COMMAND_DONE : command_refused(ctx, &why);
}

COMMAND(restore, "restore", HELP_HISTORY, HOLDER_OF_USER,
	.run = run_restore, .words = "USER", .least = 1, .most = 1,
	.options = TAKES(OPTION_AT, OPTION_FOLDER, OPTION_TARGET, OPTION_DRY_RUN, OPTION_JSON),
	.web = { WEB_ONESELF, .changes = true },
	.summary = "restore a user's mail from a point in time",
	.details = "Messages that have since been moved or deleted are copied, with their dates and\n"
		   "flags, to a mailbox such as \"Restored 2026-12-18/INBOX\".  Nothing else\n"
		   "changes.  --folder includes subfolders.  In a cluster, the node must be running.");
