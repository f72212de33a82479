/* queue/outbound/notice.c - delivers mail that the node writes itself (notice.h). */
#include "queue/outbound/notice.h"

#include "lib/base/limits.h"
#include "lib/base/log.h"
#include "mailbox/system_account.h"
#include "queue/entry.h"
#include "queue/outbound/account_io.h"
#include "queue/outbound/archive_copy.h"
#include "queue/outbound/local.h"
#include "queue/outbound/sender_state.h"
#include "queue/route.h"

#include "lib/base/banned.h"

#define REMEMBERED_S        86400
#define REPORT_REMEMBERED_S (7 * 86400) /* outlasts every repetition of its round, even after downtime */

/* One notice while it is being sent. */
struct notifying {
	const struct sender_node *node;
	const struct notice *notice;
	struct view id; /* in the queue, and for the log */
	struct view trace_id;
	struct view account; /* whose queue takes it; empty: none does */
	bool is_local;       /* the recipient is in a local domain */
};

static struct view find_account(struct node_host *host, const struct notice *n)
{
	struct directory *d = host->directory(host);
	struct view account = directory_holds(d, identity_id(host->identity), CLUSTER_HOME) ? CLUSTER_HOME : n->account;

	directory_unref(&d);
	return account;
}

static bool is_in_queue(const struct notifying *t)
{
	struct queue_table table = queue_table_of(t->id);
	struct record *r = NULL;
	struct failure why;
	enum fail f = account_io_read_record(t->node->host, t->account, view_str(table.s), t->id, &r, &why);

	record_unref(&r);
	return f == FAIL_NONE;
}

static enum fail deliver_locally(const struct notifying *t, struct failure *why)
{
	struct smtp_recipient to = { .address = t->notice->to };
	struct smtp_delivery d = { .id = t->id,
				   .trace_id = t->trace_id,
				   .lasting_id = t->id,
				   .proven = !t->notice->is_foreign,
				   .forged = t->notice->is_for_archive,
				   .recipients = &to,
				   .n = 1 };

	if (t->notice->is_for_archive)
		(void)snprintf(d.verdict, sizeof(d.verdict), "a copy for the domain's archive");
	local_deliver(t->node, &d, t->notice->text);
	if (to.result != FAIL_NONE)
		*why = to.why;
	return to.result;
}

/* With QUEUE_SENT, the entry has no message and only records the seed. */
static enum fail enqueue(const struct notifying *t, enum queue_state state, struct failure *why)
{
	const struct notice *n = t->notice;
	const struct node_hex me = node_hex(identity_id(t->node->host->identity));
	int64_t now = clock_unix_s(t->node->host->clock);
	struct queue_recipient to = {
		.address = n->to, .state = state, .at = now, .route = t->is_local ? ROUTE_LOCAL : VIEW_NONE
	};
	struct queue_entry e = { .id = t->id,
				 .trace_id = t->trace_id,
				 .created = now,
				 .owner = view_equal(t->account, CLUSTER_HOME) ? view_str(me.s) : VIEW_NONE,
				 .eight_bit = !view_is_ascii(n->text),
				 .utf8 = !view_is_ascii(n->to),
				 .proven = !n->is_foreign,
				 .is_for_archive = n->is_for_archive,
				 .filed = true,
				 .no_copy = true,
				 .passed = { .address = n->sealed_user, .is_late = n->is_late },
				 .report = n->report,
				 .until = now + (n->report ? REPORT_REMEMBERED_S : REMEMBERED_S),
				 .to = &to,
				 .n = 1 };

	return account_io_add_entry(t->node, t->account, &e, state == QUEUE_SENT ? VIEW_NONE : n->text,
				    (struct queue_origin){ 0 }, why);
}

static enum fail deliver_or_enqueue(const struct notifying *t, struct failure *why)
{
	bool has_queue = t->account.len > 0;
	enum fail f;

	if (has_queue && is_in_queue(t)) /* (N4) */
		return FAIL_NONE;
	if (has_queue && t->notice->is_for_archive && !archive_copy_may_go_here(t->node->host, t->notice->to, why))
		return enqueue(t, QUEUE_PENDING, why);
	f = t->is_local ? deliver_locally(t, why)
			: fail_with(why, FAIL_LATER, "this node cannot send mail to other domains");
	if (!has_queue)
		return f;
	if (f != FAIL_NONE) /* (N3) */
		return enqueue(t, QUEUE_PENDING, why);
	return t->notice->remember ? enqueue(t, QUEUE_SENT, why) : FAIL_NONE;
}

enum fail notice_send(const struct sender_node *node, const struct notice *n, struct failure *why)
{
	struct notifying t = { .node = node,
			       .notice = n,
			       .account = find_account(node->host, n),
			       .is_local = local_has_address(node->host, n->to) };
	struct buf id;
	enum fail f;

	buf_init(&id, QUEUE_ID_LEN);
	guid_put(&id, &n->seed);
	t.id = buf_view(&id);
	t.trace_id = n->trace_id.len > 0 ? n->trace_id : t.id;
	f = deliver_or_enqueue(&t, why);
	buf_finish(&id);
	return f;
}

enum fail sender_send_notice(struct sender *s, const struct notice *n, struct failure *why)
{
	return notice_send(sender_node_of(s), n, why);
}

/* In the background. ----------------------------------------------------------------------------------------------- */

struct posted_notice {
	struct job job; /* first: it is cast back */
	struct sender *sender;
	struct notice notice;
	struct arena arena;
};

static void log_not_sent(const struct notice *n, const char *error)
{
	struct log_line l;

	log_begin(&l, LOG_WARN, "notice-not-sent");
	log_view(&l, "to", n->to);
	log_text(&l, "error", error);
	log_end(&l);
}

static void send_posted(struct job *j)
{
	struct posted_notice *p = (struct posted_notice *)j;
	struct failure why;

	if (sender_send_notice(p->sender, &p->notice, &why) != FAIL_NONE)
		log_not_sent(&p->notice, why.text);
}

static void free_posted(struct job *j)
{
	struct posted_notice *p = (struct posted_notice *)j;

	arena_finish(&p->arena);
	mem_free(p);
}

void sender_post_notice(struct sender *s, const struct notice *n)
{
	struct posted_notice *p = mem_zalloc(sizeof(*p));

	arena_init(&p->arena);
	p->job = (struct job){ .work = send_posted, .done = free_posted };
	p->sender = s;
	p->notice = *n;
	p->notice.to = arena_copy(&p->arena, n->to);
	p->notice.text = arena_copy(&p->arena, n->text);
	p->notice.trace_id = arena_copy(&p->arena, n->trace_id);
	p->notice.account = arena_copy(&p->arena, n->account);
	if (sender_submit_notice(s, &p->job))
		return;
	log_not_sent(n, "the node is stopping");
	free_posted(&p->job);
}
