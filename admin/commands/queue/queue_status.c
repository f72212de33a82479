#include "admin/commands/queue/queue_status.h"

#include <time.h>

#include "admin/command_table.h"
#include "queue/reason.h"
#include "queue/route.h"
#include "queue/schedule.h"
#include "queue/steps.h"

#include "lib/base/banned.h"

#define QUOTED_MAX 200u /* bytes of a reply in `queue list`; `queue show` has all of it */

void queue_put_time(int64_t unix_s, int64_t now, struct buf *b)
{
	time_t at = (time_t)unix_s, today = (time_t)now;
	struct tm tm = { .tm_mday = 1 }, tm_now = { .tm_mday = 1 };
	char text[40];

	(void)localtime_r(&at, &tm);
	(void)localtime_r(&today, &tm_now);
	if (strftime(text, sizeof(text),
		     tm.tm_year == tm_now.tm_year && tm.tm_yday == tm_now.tm_yday ? "%H:%M" : "%Y-%m-%d %H:%M",
		     &tm) > 0)
		buf_puts(b, text);
}

static void put_through(const struct queue_recipient *r, struct buf *b)
{
	if (r->through.len == 0)
		return;
	buf_puts(b, " (through ");
	printable_put(b, r->through);
	buf_putc(b, ')');
}

static void put_reason(const struct queue_recipient *r, bool quotes, struct buf *b)
{
	struct reason why;
	struct view quoted;

	if (r->answer.len == 0)
		return;
	reason_find(r->answer, r->stage, r->route, &why);
	buf_puts(b, ": ");
	printable_put(b, why.happened[0] ? view_str(why.happened) : why.answer.text);
	if (why.answer.code == 0)
		return;
	quoted = quotes ? view_trim(view_from(r->answer, sizeof("451"))) : VIEW_NONE;
	buf_printf(b, " (%u)%s", why.answer.code, quoted.len ? ": " : "");
	printable_put(b, view_head(quoted, QUOTED_MAX));
	if (quoted.len > QUOTED_MAX)
		buf_puts(b, "…");
}

static void put_unsure(const struct queue_recipient *r, int64_t now, struct buf *b)
{
	bool unsure = queue_is_in_doubt(r, now);
	bool direct = r->route.len == 0 || view_equal(r->route, VIEW("direct"));

	buf_puts(b, unsure ? "in doubt: " : "sending: ");
	printable_put(b, direct ? VIEW("the remote server") : r->route);
	buf_puts(b, " received the message at ");
	queue_put_time(r->at, now, b);
	put_through(r, b);
	buf_puts(b, unsure ? " and did not answer; a retry may send it twice" : " and has not answered yet");
}

/* Returns the status of a local recipient that the accepting node cannot deliver to itself, or not yet (`undo`). */
static const char *words_inside(const struct queue_recipient *r, int64_t now)
{
	if (!view_equal(r->route, ROUTE_LOCAL))
		return NULL;
	if (r->state == QUEUE_PENDING && r->tries == 0 && r->at <= now)
		return "queued for a node that stores all accounts";
	return r->state == QUEUE_DOT ? "delivering" : NULL;
}

static void put_state(const struct queue_recipient *r, int64_t now, bool quotes, struct buf *b)
{
	static const char *const words[QUEUE_STATES] = { [QUEUE_PENDING] = "deferred until ",
							 [QUEUE_HELD] = "held since ",
							 [QUEUE_DROPPED] = "dropped at ",
							 [QUEUE_FAILED] = "failed at ",
							 [QUEUE_SENT] = "sent at " };
	const char *inside = words_inside(r, now);

	if (inside) {
		buf_puts(b, inside);
		return;
	}
	if (r->state == QUEUE_DOT) {
		put_unsure(r, now, b);
		return;
	}
	if (queue_awaits_link(r)) { /* it leaves as soon as the link is back */
		printable_put(b, r->answer);
		return;
	}
	if (r->state == QUEUE_PENDING && r->at <= now) {
		buf_puts(b, "due now");
	} else {
		buf_puts(b, queue_is_scheduled(r) ? "scheduled for " : words[r->state]);
		queue_put_time(r->at, now, b);
	}
	if (r->state != QUEUE_HELD && r->state != QUEUE_DROPPED)
		put_through(r, b);
	if (r->state != QUEUE_SENT && r->state != QUEUE_DROPPED)
		put_reason(r, quotes, b);
}

void queue_put_status(const struct queue_recipient *r, int64_t now, struct buf *b)
{
	put_state(r, now, true, b);
}

void queue_put_summary(const struct queue_recipient *r, int64_t now, struct buf *b)
{
	put_state(r, now, false, b);
}
