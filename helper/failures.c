#include "helper/failures.h"

#include "lib/base/clock_steady.h"
#include "lib/base/limits.h"
#include "lib/base/log.h"
#include "lib/base/printable.h"
#include "mime/field.h"

#include "lib/base/banned.h"

#define MESSAGE_ID_SHOWN_MAX 100u /* bytes */

void helper_failures_init(struct helper_failures *all, struct helper_users users)
{
	*all = (struct helper_failures){ .users = users };
	pthread_mutex_init(&all->lock, NULL);
}

void helper_failures_finish(struct helper_failures *all)
{
	pthread_mutex_destroy(&all->lock);
}

/* Naming a message. ------------------------------------------------------------------------------------------------ */

static bool has_user(const struct helper_call *call)
{
	return call->party.len > 0 && !view_equal(call->party, PARSE_INBOUND);
}

static struct view message_id_of(struct view message)
{
	struct field f;

	for (size_t at = 0; field_next(view_sub(message, 0, MIME_HEADER_MAX), &at, &f);)
		if (view_equal_nocase(f.name, VIEW("Message-ID")))
			return view_head(view_from(f.value, view_find(f.value, 0, '<')), MESSAGE_ID_SHOWN_MAX);
	return VIEW_NONE;
}

/* A message that may be sealed is named by its size alone. */
static void put_name(const struct helper_users *users, const struct helper_call *call, struct buf *out)
{
	const bool is_private = has_user(call) ? users->is_sealed(users->ctx, call->party) : call->party.len == 0;
	const struct view id = is_private ? VIEW_NONE : message_id_of(call->message);

	if (id.len > 0)
		printable_put(out, id);
	else
		buf_printf(out, "a message of %zu bytes", call->message.len);
	if (has_user(call)) {
		buf_puts(out, " of ");
		users->put_address(users->ctx, call->party, out);
	}
}

/* The caller has the lock. */
static void add_message(struct helper_failures *all, struct view name)
{
	struct failed_message *m = all->messages;
	size_t newer = 0;

	while (newer + 1 < FAILURES_NAMED_MAX && !view_equal(view_str(m[newer].name), name))
		newer++;
	memmove(m + 1, m, newer * sizeof(*m));
	(void)snprintf(m->name, sizeof(m->name), "%.*s", VIEW_FMT(name));
	m->failed_ms = all->last_ms;
}

/* Noting. ---------------------------------------------------------------------------------------------------------- */

/* Background work is the first to starve on a busy machine, and loses nothing by it: it is tried again. */
static bool is_put_off(const struct helper_call *call, const struct failure *why)
{
	return why->class == FAIL_LATER && helper_role_is_background(call->role);
}

/* Returns for how long the health check reports the failure. */
static int64_t reported_s(const struct helper_call *call, const struct failure *why)
{
	if (is_put_off(call, why))
		return 0;
	return why->class == FAIL_CORRUPT ? HELPER_WARNING_S : HELPER_NOTICE_S;
}

static void note_failure(struct helper_failures *all, const struct helper_call *call, const struct failure *why,
			 struct view name, const char *meaning)
{
	const int64_t reported_ms = reported_s(call, why) * 1000;
	struct log_line l;

	pthread_mutex_lock(&all->lock);
	all->counts[call->role]++;
	(void)fail_with(&all->last, why->class, "%s helper: %s", helper_role_name(call->role), why->text);
	all->last_ms = clock_system_steady_ms();
	if (all->reported_until_ms < all->last_ms + reported_ms)
		all->reported_until_ms = all->last_ms + reported_ms;
	if (name.len > 0)
		add_message(all, name);
	pthread_mutex_unlock(&all->lock);
	log_begin(&l, LOG_WARN, "helper-failed");
	log_text(&l, "role", helper_role_name(call->role));
	if (has_user(call))
		log_view(&l, "user", call->party);
	if (name.len > 0)
		log_view(&l, "mail", name);
	log_text(&l, "error", why->text);
	log_text(&l, "meaning", meaning);
	log_end(&l);
}

void helper_failures_note_replaced(struct helper_failures *all, const struct helper_call *call,
				   const struct failure *why)
{
	note_failure(all, call, why, VIEW_NONE, "a new helper takes over");
}

void helper_failures_note(struct helper_failures *all, const struct helper_call *call, const struct failure *why)
{
	static const char *const losses[HELPER_TASKS] = {
		[HELPER_VERIFY] = "one message skips some or all checks",
		[HELPER_TOKENIZE] = "the spam filter does not learn from one message",
		[HELPER_EXTRACT] = "one message is not indexed; searches read it instead",
		[HELPER_REPORT] = "one report is delivered as ordinary mail",
		[HELPER_PARSE] = "one message is not parsed; it can be downloaded",
		[HELPER_PARSE_MANY] = "several messages are tried again, one by one",
	};
	struct buf name;

	buf_init(&name, FAILURE_NAME_MAX - 1);
	if (why->class == FAIL_CORRUPT && call->message.len > 0 && !call->is_nameless)
		put_name(&all->users, call, &name);
	note_failure(all, call, why, buf_view(&name),
		     is_put_off(call, why) ? "the work is put off" : losses[call->task]);
	buf_finish(&name);
}

/* Reporting. ------------------------------------------------------------------------------------------------------- */

static bool is_recent(int64_t failed_ms)
{
	return clock_system_steady_ms() - failed_ms <= (int64_t)HELPER_WARNING_S * 1000;
}

void helper_failures_report(struct helper_failures *all, struct helper_status *out)
{
	struct buf text;

	buf_init(&text, FAILURE_TEXT_MAX - 1);
	pthread_mutex_lock(&all->lock);
	memcpy(out->failures, all->counts, sizeof(out->failures));
	buf_puts(&text, all->last.text);
	for (size_t i = 0; i < FAILURES_NAMED_MAX && all->messages[i].name[0] && is_recent(all->messages[i].failed_ms);
	     i++)
		buf_printf(&text, "%s%s", i == 0 ? "; affected mail: " : ", ", all->messages[i].name);
	if (all->last.class != FAIL_NONE && clock_system_steady_ms() < all->reported_until_ms)
		(void)fail_with(&out->last, all->last.class, "%.*s", VIEW_FMT(buf_view(&text)));
	pthread_mutex_unlock(&all->lock);
	buf_finish(&text);
}
