/* node/http/page_mail_transfer.c - a user's export and import of mail (docs/reference/jmap.md).
 *
 * Both need the session cookie and a request from the same origin, and act on that session's user; an administrator
 * may name another.  They take minutes, and a thread and temporary files meanwhile, so a request is admitted before its
 * body is read. */
#include <ctype.h>
#include <limits.h>
#include <stdlib.h>
#include <sys/statvfs.h>
#include <time.h>

#include "admin/audit/audit.h"
#include "admin/command.h"
#include "admin/export/download.h"
#include "import/engine/upload.h"
#include "lib/base/json_make.h"
#include "lib/base/log.h"
#include "node/http/api.h"
#include "node/http/relay.h"
#include "node/http/stream.h"
#include "node/http/transfer.h"
#include "node/http/upstreams.h"
#include "node/http/web_user.h"
#include "node/login/unlock.h"
#include "node/requests.h"
#include "replicate/cluster/sealed_users.h"
#include "replicate/cluster/user_address.h"

#include "lib/base/banned.h"

#define PROGRESS_MS         250          /* between two reports; ours */
#define UNREADABLE_NAMED    20u          /* files and messages whose error is reported; ours */
#define UNPACKED_DISK_SHARE 8u           /* an archive may unpack to this fraction of the free disk space; ours */
#define SEALED_FILE_MAX     (128u << 20) /* bytes of a sealed user's upload, which stays in memory; ours */
#define NO_DISK             "the server has no disk space for this file"

struct mail_transfer {
	struct node *node;
	struct arena arena; /* holds the views */
	struct view cookie, address;
	struct view asked;   /* the parameter `user`; empty: the session's own account */
	struct view user;    /* of the session; set once the request is admitted */
	struct view account; /* whose mail it is; likewise */
	bool is_sealed;      /* the account is; likewise */
	unsigned refusal;    /* an HTTP status, with `why`; 0: none */
	struct failure why;
	struct stream *stream;
	bool is_export, is_passed;
	struct audit_action action;
	struct unlocked unlocked; /* for an export */

	/* Of an import: */
	uint64_t upload_len;
	struct spool *body;
	struct view file_name;
	struct upload_import import;
	int64_t reported_ms;
	json_t *errors;
	uint64_t unreadable;
};

/* Admission. ------------------------------------------------------------------------------------------------------- */

static struct limiter *limiter_of(const struct mail_transfer *t)
{
	return t->node->requests->limiters[REQUEST_MAIL_TRANSFER];
}

static bool refuse(struct mail_transfer *t, unsigned status, const char *text)
{
	t->refusal = status;
	(void)fail_with(&t->why, FAIL_REFUSED, "%s", text);
	return false;
}

/* False: the request is refused.  Only an administrator learns whether a user exists. */
static bool find_account(struct mail_transfer *t, const struct web_user *person)
{
	struct directory *dir = node_directory(t->node);
	struct directory_user user = { .name = person->session.user };
	const bool exists = t->asked.len == 0 || directory_user_by_address(dir, t->asked, &user);

	t->account = exists ? arena_copy(&t->arena, user.name) : VIEW_NONE;
	directory_unref(&dir);
	if (!person->is_admin && !view_equal(t->account, person->session.user))
		return refuse(t, 403, "only administrators may do this");
	return exists || refuse(t, 404, "there is no such user");
}

/* False: the request is refused. */
static bool find_user(struct mail_transfer *t, struct web_user *out)
{
	if (!web_user_find(t->node, t->cookie, out))
		return t->is_passed ? refuse(t, 503, UPSTREAM_UNAVAILABLE) : refuse(t, 401, API_NO_SESSION);
	if (find_account(t, out))
		return true;
	web_user_finish(out);
	return false;
}

/* False: the request has been answered. */
static bool may_proceed(struct http_exchange *x, const struct mail_transfer *t)
{
	if (http_is_answered(x))
		return false;
	if (t->refusal)
		api_refuse(x, t->refusal, t->why.text);
	return !t->refusal;
}

/* Only its owner can export a sealed account.  False: the request is refused. */
static bool unlock_account(struct mail_transfer *t, const struct web_user *user)
{
	enum fail f;

	if (!view_equal(t->account, user->session.user))
		return !t->is_sealed || refuse(t, 403, "this account is sealed: only its user can export the mail");
	f = unlock_session(t->node, &user->session, &t->unlocked, &t->why);
	if (f != FAIL_NONE)
		t->refusal = f == FAIL_LATER ? 503 : f == FAIL_NOTFOUND ? 401 : 403;
	return f == FAIL_NONE;
}

static void acquire(struct mail_transfer *t, struct view user)
{
	if (limiter_acquire(limiter_of(t), user, &t->why) == FAIL_NONE)
		t->user = arena_copy(&t->arena, user);
	else
		t->refusal = 429;
}

static void admit(void *ctx)
{
	struct mail_transfer *t = ctx;
	struct web_user user;

	if (!find_user(t, &user))
		return;
	if (!upstream_is_needed(t->node, t->account)) { /* else the holder admits it */
		t->is_sealed = sealed_users_include(t->node->host, t->account);
		if (!t->is_export || unlock_account(t, &user))
			acquire(t, user.session.user);
	}
	web_user_finish(&user);
}

static void admitted(struct http_exchange *x, void *ctx)
{
	struct mail_transfer *t = ctx;

	if (!t->refusal && t->is_sealed && t->upload_len > SEALED_FILE_MAX)
		(void)refuse(t, 413, "a sealed account imports files of up to 128 MiB; split the file");
	if (!may_proceed(x, t))
		return;
	page_note_login(x);
	if (t->user.len > 0)
		relay_or_resume(x, t->account);
	else
		relay_request(x, t->account);
}

static void put_output(void *ctx, struct view bytes)
{
	stream_put(((struct mail_transfer *)ctx)->stream, bytes);
}

static bool is_closed(void *ctx)
{
	return stream_is_closed(((struct mail_transfer *)ctx)->stream);
}

static void begin_transfer(struct http_exchange *x, bool is_export)
{
	struct mail_transfer *t;

	if (!api_is_same_origin(x)) {
		api_refuse(x, 403, "cross-site requests are not allowed");
		return;
	}
	t = mem_zalloc(sizeof(*t));
	arena_init(&t->arena);
	t->node = page_node(x);
	t->is_export = is_export;
	t->is_passed = page_is_passed(x);
	t->upload_len = is_export ? 0 : http_request(x)->length;
	t->cookie = arena_copy(&t->arena, api_cookie(x));
	t->address = api_address(x, &t->arena);
	t->asked = api_query_param(x, "user", &t->arena);
	http_set_ctx(x, t);
	http_pause(x);
	page_work(x, admit, admitted, t);
}

void page_export_begin(struct http_exchange *x)
{
	begin_transfer(x, true);
}

void page_import_begin(struct http_exchange *x)
{
	if (!view_equal_nocase(http_field(x, "content-type"), VIEW("application/octet-stream"))) /* as in api.h */
		api_refuse(x, 403, "a request must have the Content-Type application/octet-stream");
	else if (http_request(x)->length == HTTP_UNKNOWN)
		api_refuse(x, 411, "a request must have a Content-Length");
	else
		begin_transfer(x, false);
}

void page_mail_transfer_gone(struct http_exchange *x)
{
	struct mail_transfer *t = http_ctx(x);

	if (!t)
		return;
	if (t->user.len > 0)
		limiter_release(limiter_of(t), t->user);
	spool_destroy(&t->body);
	unlocked_finish(&t->unlocked);
	arena_finish(&t->arena);
	mem_free(t);
}

static void begin_audit(struct mail_transfer *t, const char *verb)
{
	const struct audit_actor actor = { .is_browser = true, .user = t->user, .client = t->address };
	struct buf words;

	buf_init(&words, SIZE_MAX);
	buf_printf(&words, "%s %s", verb, user_address(t->node->host, t->account).s);
	audit_begin(&t->action, t->node->host, &actor, buf_view(&words));
	buf_finish(&words);
}

static void log_transfer(struct mail_transfer *t, const char *event, bool is_done, const struct failure *why)
{
	struct log_line line;

	log_begin(&line, LOG_INFO, event);
	log_view(&line, "user", t->user);
	if (!view_equal(t->account, t->user))
		log_view(&line, "account", t->account);
	log_view(&line, "address", t->address);
	if (!is_done)
		log_text(&line, "error", why->text);
	log_end(&line);
	audit_end(&t->action, is_done ? COMMAND_DONE : COMMAND_FAILED);
}

/* Export. ---------------------------------------------------------------------------------------------------------- */

static enum fail write_archive(struct stream *s, void *ctx, struct failure *why)
{
	struct mail_transfer *t = ctx;
	enum fail f;

	t->stream = s;
	begin_audit(t, "export");
	f = export_download(t->node->host, (struct download_sink){ put_output, is_closed, t },
			    arena_str(&t->arena, t->account), t->unlocked.keys, why);
	log_transfer(t, "web-export", f == FAIL_NONE, why);
	return f;
}

/* "mail-ada@example.org-2026-12-24.zip" */
static struct view archive_name(struct mail_transfer *t)
{
	const time_t now = (time_t)clock_unix_s(t->node->host->clock);
	const struct view address = user_address_copy(t->node->host, t->account, &t->arena);
	struct view name;
	struct tm day;
	struct buf b;

	buf_init(&b, SIZE_MAX);
	buf_puts(&b, "mail-");
	for (size_t i = 0; i < address.len; i++) {
		const uint8_t c = address.at[i];

		buf_putc(&b, c < 0x80 && (isalnum(c) || c == '@' || c == '.' || c == '-') ? c : '_');
	}
	if (localtime_r(&now, &day))
		buf_printf(&b, "-%04d-%02d-%02d", day.tm_year + 1900, day.tm_mon + 1, day.tm_mday);
	buf_puts(&b, ".zip");
	name = arena_copy(&t->arena, buf_view(&b));
	buf_finish(&b);
	return name;
}

void page_export(struct http_exchange *x)
{
	struct mail_transfer *t = http_ctx(x);

	stream_answer(x, &(struct stream_writer){ "application/zip", archive_name(t), write_archive, t });
}

/* Import. ---------------------------------------------------------------------------------------------------------- */

/* Sends a line of the response, taking the reference to `json`. */
static void put_line(struct mail_transfer *t, json_t *json)
{
	char *text = json_dumps(json, JSON_COMPACT);

	stream_put(t->stream, view_str(text));
	stream_put(t->stream, VIEW("\n"));
	free(text);
	json_decref(json);
}

static void report_progress(struct upload_import *u, struct view mailbox, uint64_t done, uint64_t total)
{
	struct mail_transfer *t = u->ctx;
	struct clock *clock = t->node->host->clock;
	const int64_t now_ms = clock->steady_ms(clock);

	if (done > 1 && now_ms - t->reported_ms < PROGRESS_MS)
		return;
	t->reported_ms = now_ms;
	put_line(t, json_pack("{s:o, s:I, s:I}", "folder", json_make_text(mailbox), "done", (json_int_t)done, "total",
			      (json_int_t)total));
}

static void note_unreadable(struct upload_import *u, const char *text)
{
	struct mail_transfer *t = u->ctx;

	if (t->unreadable++ < UNREADABLE_NAMED)
		(void)json_array_append_new(t->errors, json_make_text(view_str(text)));
}

static void put_result(struct mail_transfer *t, enum upload_outcome outcome, const char *cause)
{
	static const char *const names[] = {
		[UPLOAD_DONE] = "done",           [UPLOAD_NOT_MAIL] = "not-mail",
		[UPLOAD_TOO_LARGE] = "too-large", [UPLOAD_OVER_QUOTA] = "over-quota",
		[UPLOAD_FAILED] = "failed",
	};
	const struct upload_import *u = &t->import;

	put_line(t, json_pack("{s:s, s:o, s:I, s:I, s:I, s:I, s:O}", "outcome", names[outcome], "error",
			      outcome == UPLOAD_FAILED ? json_make_text(view_str(cause)) : json_null(), "imported",
			      (json_int_t)u->imported, "duplicates", (json_int_t)u->duplicates, "removed",
			      (json_int_t)u->removed, "unreadable", (json_int_t)t->unreadable, "errors", t->errors));
}

static uint64_t free_space(const char *directory)
{
	struct statvfs disk;

	return statvfs(directory, &disk) == 0 ? (uint64_t)disk.f_bavail * disk.f_frsize : 0;
}

static bool is_cancelled(void *stream)
{
	return stream_is_closed(stream);
}

static enum fail write_import(struct stream *s, void *ctx, struct failure *why)
{
	struct mail_transfer *t = ctx;
	struct import_upload file = { .len = spool_len(t->body),
				      .name = t->file_name.len > 0 ? arena_str(&t->arena, t->file_name) : "upload",
				      .time = clock_unix_s(t->node->host->clock),
				      .is_cancelled = is_cancelled,
				      .ctx = s };
	enum upload_outcome outcome;
	struct conf *conf;

	if (spool_file(t->body, &file.fd, why) != FAIL_NONE)
		return fail_with(why, FAIL_FULL, NO_DISK);
	conf = node_conf(t->node);
	file.directory = conf->data;
	file.unpacked_max = free_space(conf->data) / UNPACKED_DISK_SHARE + 1;
	t->stream = s;
	t->errors = json_array();
	begin_audit(t, "import");
	outcome = import_upload(&t->import, &file, why);
	log_transfer(t, "web-import", outcome == UPLOAD_DONE, why);
	put_result(t, outcome, why->text);
	json_decref(t->errors);
	conf_unref(&conf);
	return FAIL_NONE;
}

static struct spool *body_of(struct http_exchange *x)
{
	struct mail_transfer *t = http_ctx(x);

	if (!t->body)
		t->body = spool_create(page_worker(x), t->is_sealed ? SPOOL_MEMORY_FILE : SPOOL_PLAIN_FILE,
				       t->upload_len);
	return t->body;
}

void page_import_body(struct http_exchange *x, struct view piece)
{
	struct spool *body = body_of(x);

	if (spool_len(body) > SPOOL_PIECE && !spool_is_on_disk(body))
		api_refuse(x, 503, NO_DISK);
	else
		transfer_receive(x, body, piece, api_refuse);
}

static void check_session(void *ctx)
{
	struct mail_transfer *t = ctx;
	struct web_user user;

	if (upstream_is_needed(t->node, t->account))
		(void)refuse(t, 503, UPSTREAM_UNAVAILABLE);
	else if (find_user(t, &user))
		web_user_finish(&user);
}

static void start_import(struct http_exchange *x, void *ctx)
{
	struct mail_transfer *t = ctx;

	if (!may_proceed(x, t))
		return;
	(void)body_of(x);
	t->file_name = view_head(api_query_param(x, "name", &t->arena), NAME_MAX);
	t->import = (struct upload_import){ .host = t->node->host,
					    .cancel = { is_closed, t },
					    .ctx = t,
					    .user = t->account,
					    .folder = api_query_param(x, "folder", &t->arena),
					    .progress = report_progress,
					    .unreadable = note_unreadable };
	stream_answer(x, &(struct stream_writer){ .type = "application/x-ndjson", .write = write_import, .ctx = t });
}

/* The session may have ended, or the user may have moved, while the body came in. */
void page_import(struct http_exchange *x)
{
	page_work(x, check_session, start_import, http_ctx(x));
}
