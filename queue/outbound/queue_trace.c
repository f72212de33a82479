/* queue/outbound/queue_trace.c - records queued mail in the message trace (queue_trace.h). */
#include "queue/outbound/queue_trace.h"

#include "mailbox/parts.h"
#include "mailbox/system_account.h"
#include "msgtrace/msgtrace.h"

#include "lib/base/banned.h"

#define UNDO_MAX_S 60 /* a shorter delay is webmail's time to undo, which the sender has not chosen */

/* A forward is shown with its original envelope, not with the one that SRS has made. */
static struct msgtrace_entry describe(struct view account, const struct queue_entry *e, struct arena *arena)
{
	const bool is_notice = e->no_copy && e->from.len == 0 && !e->is_for_archive;
	struct msgtrace_entry t = { .id = arena_copy(arena, e->trace_id), .blob = e->blob };

	t.sender = arena_copy(arena, queue_is_forward(e) ? e->passed.author : e->from);
	if (queue_is_forward(e)) {
		t.recipient = arena_copy(arena, e->passed.address);
		t.user = e->passed.by_alias ? VIEW_NONE : t.recipient;
	} else if (!is_notice) {
		t.account = arena_copy(arena, view_equal(account, CLUSTER_HOME) ? e->passed.address : account);
	}
	return t;
}

void queue_trace_record(struct node_host *host, struct msgtrace_entry entry, struct view address)
{
	if (entry.recipient.len > 0)
		entry.target = address;
	else
		entry.recipient = address;
	if (host->msgtrace) /* a stopped node records none */
		msgtrace_record(host->msgtrace, &entry);
}

static void describe_added(const struct queue_entry *e, const struct queue_recipient *r, struct msgtrace_entry *t,
			   struct buf *reason)
{
	t->outcome = r->state == QUEUE_FAILED                   ? MSGTRACE_BOUNCED
		     : queue_is_forward(e) && e->spool.len == 0 ? MSGTRACE_FORWARDED
								: MSGTRACE_QUEUED;
	if (r->state == QUEUE_FAILED)
		buf_put(reason, r->answer);
	else if (e->spool.len > 0)
		buf_printf(reason, "spooled as %.*s until a server that holds the user takes it", VIEW_FMT(e->id));
	else if (e->passed.to_old_server)
		buf_printf(reason, "queued as %.*s for %.*s on the old server", VIEW_FMT(e->id), VIEW_FMT(r->address));
	else if (queue_is_forward(e))
		buf_printf(reason, "forwarded to %.*s by %s, and queued as %.*s", VIEW_FMT(r->address),
			   e->passed.by_alias ? "an alias" : "the Sieve script or an absence", VIEW_FMT(e->id));
	else
		buf_printf(reason, "queued as %.*s", VIEW_FMT(e->id));
	if (r->state == QUEUE_HELD)
		buf_printf(reason, ", and held: %.*s", VIEW_FMT(r->answer));
	else if (e->is_for_archive)
		buf_puts(reason, "; a copy for the domain's archive");
	else if (r->later > e->created + UNDO_MAX_S)
		buf_puts(reason, ", to be sent at the time that its sender chose");
	t->reason = buf_view(reason);
}

int64_t queue_trace_now_ms(const struct node_host *host)
{
	return host->msgtrace ? msgtrace_now_ms(host->msgtrace) : 0;
}

void queue_trace_added(struct node_host *host, struct view account, const struct queue_entry *e, struct view message,
		       struct queue_origin origin)
{
	struct msgtrace_entry t;
	struct arena arena;
	struct buf reason;

	arena_init(&arena);
	buf_init(&reason, SIZE_MAX);
	t = describe(account, e, &arena);
	t.time_ms = origin.time_ms;
	t.client = origin.client;
	if (origin.account.len > 0)
		t.account = origin.account;
	msgtrace_read_header(message, &arena, &t);
	if (e->spool.len > 0)
		t.user = e->to->address;
	for (unsigned i = 0; i < e->n; i++) {
		if (e->to[i].state == QUEUE_SENT) /* to a mailbox, at once */
			continue;
		buf_clear(&reason);
		describe_added(e, &e->to[i], &t, &reason);
		if (origin.is_repeated) {
			t.outcome = MSGTRACE_DUPLICATE;
			t.reason = VIEW("the message was queued before, and is not sent again");
		}
		queue_trace_record(host, t, e->spool.len > 0 ? VIEW_NONE : e->to[i].address);
	}
	buf_finish(&reason);
	arena_finish(&arena);
}

struct msgtrace_entry queue_trace_begin(struct node_host *host, struct view account, const struct queue_entry *e,
					struct arena *arena)
{
	struct msgtrace_entry t = describe(account, e, arena);
	struct source source;
	struct buf header;

	source_blocking(&source, host->store);
	source.may_be_gone = true;
	buf_init(&header, OBJECT_LEN_MAX);
	if (!oid_is_none(&e->stored) &&
	    content_read_range(&source, &e->stored, 0, MSGTRACE_HEADER_MAX, &header, NULL) == FAIL_NONE)
		msgtrace_read_header(buf_view(&header), arena, &t);
	buf_finish(&header);
	return t;
}

void queue_trace_dropped(struct node_host *host, struct view account, const struct queue_entry *e, const char *reason)
{
	struct msgtrace_entry t;
	struct arena arena;

	if (e->is_event)
		return;
	arena_init(&arena);
	t = queue_trace_begin(host, account, e, &arena);
	t.outcome = MSGTRACE_DROPPED;
	t.reason = view_str(reason);
	for (unsigned i = 0; i < e->n; i++)
		if (e->to[i].state == QUEUE_PENDING || e->to[i].state == QUEUE_HELD)
			queue_trace_record(host, t, e->to[i].address);
	arena_finish(&arena);
}
