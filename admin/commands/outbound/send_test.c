/* admin/commands/outbound/send_test.c - tests outbound mail: queues a small message like any other, and shows its
 * progress. */
#include <stdio.h>

#include "admin/commands/queue/queue_find.h"
#include "admin/commands/queue/queue_status.h"
#include "admin/remote/dispatch.h"
#include "admin/typos.h"
#include "lib/base/domain.h"
#include "lib/base/limits.h"
#include "lib/base/user_input.h"
#include "mailbox/address.h"
#include "mailbox/system_account.h"
#include "queue/notice_header.h"
#include "queue/outbound/queue_trace.h"
#include "queue/reason.h"
#include "queue/route.h"
#include "replicate/cluster/trace.h"
#include "services/system/cluster_table.h"

#include "lib/base/banned.h"

#define PATIENCE_S 60    /* after which delivery continues in the background */
#define LOOK_MS    300   /* polling interval, unless a trace event arrives first */
#define KEPT_S     86400 /* so that `queue show` still knows it */

struct trial {
	struct command_ctx *ctx;
	struct arena arena;
	struct view from, to;
	struct view user;    /* the account that queues the message */
	struct view readers; /* the recipients of replies; or empty */
	struct view id;
	struct trace_listener *story;
	struct queue_recipient result;
};

static enum fail check_running(struct command_ctx *ctx, struct failure *why)
{
	if (ctx->host->change_home)
		return FAIL_NONE;
	return fail_with(why, FAIL_LATER, "the node is not running; start it: %s", called_start());
}

static void make_id(struct trial *t)
{
	struct buf id;

	buf_init(&id, QUEUE_ID_LEN);
	queue_id_put(t->ctx->host->rng, VIEW_NONE, &id);
	t->id = arena_copy(&t->arena, buf_view(&id));
	buf_finish(&id);
}

/* Sender and recipient. -------------------------------------------------------------------------------------------- */

static enum fail read_recipient(struct trial *t, const struct directory *d, const char *word, struct failure *why)
{
	struct directory_targets targets;
	struct address address;
	enum fail f = typos_check_form(view_str(word), why);

	if (f == FAIL_NONE)
		f = address_read(view_str(word), &t->arena, &address, why);
	if (f != FAIL_NONE)
		return f;
	if (!address_local_is_valid(address.local) || !domain_is_valid(address.domain))
		return fail_with(why, FAIL_REFUSED, "'%s' is not a full address, such as ada@example.net", word);
	t->to = address.whole;
	if (directory_resolve(d, t->to, &t->arena, &targets, NULL) == FAIL_REFUSED)
		return FAIL_NONE;
	return fail_with(
		why, FAIL_REFUSED,
		"%.*s is in a local domain, so the test would not leave the cluster.  Specify an external address",
		VIEW_FMT(t->to));
}

/* Uses the postmaster of the first domain as the sender, whether or not that address has a mailbox. */
static enum fail take_postmaster(struct trial *t, const struct directory *d, struct failure *why)
{
	struct buf address;

	if (directory_count(d, DIRECTORY_DOMAINS) == 0)
		return fail_with(why, FAIL_REFUSED, "there is no domain to send from; add one: %s domain add",
				 called());
	buf_init(&address, SMTP_PATH_MAX);
	buf_printf(&address, "postmaster@%.*s", VIEW_FMT(directory_record(d, DIRECTORY_DOMAINS, 0)->name));
	t->from = arena_copy(&t->arena, buf_view(&address));
	buf_finish(&address);
	return FAIL_NONE;
}

static void find_readers(struct trial *t, const struct directory *d, const struct directory_targets *targets)
{
	struct buf names;

	buf_init(&names, SIZE_MAX);
	for (unsigned i = 0; i < targets->n; i++) {
		const struct directory_target *to = &targets->at[i];

		buf_puts(&names, i > 0 ? ", " : "");
		printable_put(&names, to->user.len > 0 ? directory_address(d, to->user) : to->address);
	}
	t->readers = arena_copy(&t->arena, buf_view(&names));
	buf_finish(&names);
}

static enum fail read_sender(struct trial *t, const struct directory *d, const char *word, struct failure *why)
{
	struct directory_targets targets = { 0 };
	struct address from;
	enum fail f =
		word ? directory_read_address(d, view_str(word), &t->arena, &from, why) : take_postmaster(t, d, why);

	if (f == FAIL_NONE && word)
		t->from = from.whole;
	if (f == FAIL_NONE)
		f = directory_resolve(d, t->from, &t->arena, &targets, why);
	find_readers(t, d, &targets);
	for (unsigned i = 0; i < targets.n && t->user.len == 0; i++)
		t->user = targets.at[i].user;
	if (t->user.len > 0)
		return FAIL_NONE;
	if (word)
		return f != FAIL_NONE ? f : fail_with(why, FAIL_REFUSED, "'%s' is not a local user", word);
	t->user = CLUSTER_HOME;
	return t->from.len > 0 ? cluster_table_check(t->ctx->host, why) : f;
}

const char *command_send_test_account(struct command_ctx *ctx, const struct command_args *args, struct arena *arena)
{
	struct directory *d = ctx->host->directory(ctx->host);
	struct trial t = { .ctx = ctx };
	struct failure why;
	const char *account;

	arena_init(&t.arena);
	account = read_sender(&t, d, args->from, &why) == FAIL_NONE ? arena_str(arena, t.user) : NULL;
	arena_finish(&t.arena);
	directory_unref(&d);
	return account;
}

/* The message. ----------------------------------------------------------------------------------------------------- */

static void put_message(const struct trial *t, int64_t now, struct buf *out)
{
	const char *node = t->ctx->host->name;
	struct notice_header header = { .from = t->from,
					.to = t->to,
					.date_s = now,
					.id = guid_of_text(t->id),
					.domain = view_str(node),
					.origin = NOTICE_MANUAL };
	char subject[sizeof("Test from ") + SMTP_DOMAIN_MAX];

	(void)snprintf(subject, sizeof(subject), "Test from %s", node);
	header.subject = view_str(subject);
	notice_header_put(&header, out);
	buf_printf(out, "This message tests outbound mail from %s.  The test succeeded.\r\n", node);
}

static bool this_node_sends(struct node_host *h)
{
	struct directory *d = h->directory(h);
	struct directory_node me;
	bool sends = !directory_node(d, identity_id(h->identity), &me) || me.n_grants == 0;

	directory_unref(&d);
	return sends;
}

static enum fail hand_in(struct trial *t, struct failure *why)
{
	struct node_host *h = t->ctx->host;
	int64_t now = clock_unix_s(h->clock);
	struct node_hex me = node_hex(identity_id(h->identity));
	struct queue_recipient to = { .address = t->to, .state = QUEUE_PENDING, .at = now };
	struct queue_entry e = { .id = t->id,
				 .trace_id = t->id,
				 .created = now,
				 .retried = now,
				 .from = t->from,
				 .owner = this_node_sends(h) ? view_str(me.s) : VIEW_NONE,
				 .utf8 = !view_is_ascii(t->to) || !view_is_ascii(t->from),
				 .eight_bit = !view_is_ascii(t->to) || !view_is_ascii(t->from),
				 .filed = true,
				 .until = now + KEPT_S,
				 .to = &to,
				 .n = 1 };
	struct op *op;
	struct buf edits, message;
	const struct queue_origin origin = { .time_ms = queue_trace_now_ms(h) };
	unsigned came;
	enum fail f;

	buf_init(&edits, RECORD_LEN_MAX);
	buf_init(&message, OBJECT_LEN_MAX);
	queue_entry_put(&e, &edits);
	put_message(t, now, &message);
	op = op_create_record(view_str(queue_table_of(t->id).s), t->id, buf_view(&edits));
	op_add_message(op, blob_create(buf_view(&message)), now, 0, NULL, 0);
	buf_finish(&edits);
	f = h->change_home(h, t->user, op, &came, why);
	if (f == FAIL_NONE)
		queue_trace_added(h, t->user, &e, buf_view(&message), origin);
	buf_finish(&message);
	return f;
}

/* Following the delivery. ------------------------------------------------------------------------------------------ */

static void note_result(void *arg, const struct queue_found *f)
{
	struct trial *t = arg;

	t->result = f->entry.to[0];
	t->result.answer = arena_copy(&t->arena, t->result.answer);
	t->result.through = arena_copy(&t->arena, t->result.through);
	t->result.route = arena_copy(&t->arena, t->result.route);
}

static bool is_decided(const struct queue_recipient *r)
{
	return r->state != QUEUE_PENDING ? r->state != QUEUE_DOT || r->tries > 0 : r->tries > 0;
}

static void show_steps(struct trial *t, unsigned wait_ms)
{
	struct buf lines, plain;
	struct view rest;

	buf_init(&lines, TRACE_UNREAD_MAX);
	buf_init(&plain, 4 * TRACE_UNREAD_MAX);
	trace_read(t->story, wait_ms, &lines);
	rest = buf_view(&lines);
	while (rest.len) {
		printable_put(&plain, view_cut(&rest, '\n'));
		buf_putc(&plain, '\n');
	}
	if (plain.len)
		t->ctx->out(t->ctx, buf_view(&plain));
	buf_finish(&lines);
	buf_finish(&plain);
}

/* Shows progress until there is a result, or the timeout expires. */
static enum fail follow(struct trial *t, struct failure *why)
{
	struct clock *clock = t->ctx->host->clock;
	int64_t end_ms = clock->steady_ms(clock) + PATIENCE_S * INT64_C(1000);
	enum fail f = FAIL_NONE;

	while (f == FAIL_NONE && !is_decided(&t->result) && clock->steady_ms(clock) < end_ms &&
	       !command_is_interrupted(t->ctx)) {
		show_steps(t, LOOK_MS);
		f = queue_each_in(t->ctx->host, command_cancel(t->ctx), t->user, t->id, note_result, t, why);
	}
	show_steps(t, 0);
	return f;
}

static int tell_result(struct trial *t)
{
	const struct queue_recipient *r = &t->result;
	struct reason why;
	struct buf b;

	if (r->state == QUEUE_SENT) {
		command_out(
			t->ctx,
			"Sent: %s accepted the message.  If it does not arrive, check the recipient's spam folder.\n",
			view_equal(r->route, ROUTE_DIRECT) ? "the remote server" : "the relay");
		if (r->through.len > 0)
			command_out(t->ctx, "It left through %.*s.\n", VIEW_FMT(r->through));
		return COMMAND_DONE;
	}
	reason_find(r->answer, r->stage, r->route, &why);
	buf_init(&b, 8192);
	if (!is_decided(r)) {
		buf_puts(&b, "Delivery is taking longer than usual and continues in the background");
	} else {
		buf_puts(&b, "Not sent: ");
		printable_put(&b, t->to);
		buf_puts(&b, "  ");
		queue_put_summary(r, clock_unix_s(t->ctx->host->clock), &b);
		if (answer_awaits_server(r->answer))
			buf_printf(&b, ".  The message stays queued; to check the link: %s cluster status", called());
		else if (why.cause != REASON_SILENT)
			buf_printf(&b, ".  %s", why.advice);
	}
	buf_printf(&b, "\nTo check the status: %s queue show %.*s\n", called(), VIEW_FMT(view_sub(t->id, 0, 10)));
	t->ctx->err(t->ctx, buf_view(&b));
	buf_finish(&b);
	return COMMAND_FAILED;
}

static int run_send_test(struct command_ctx *ctx, const struct command_args *args)
{
	struct directory *d = ctx->host->directory(ctx->host);
	struct trial t = { .ctx = ctx };
	struct failure why;
	enum fail f = check_running(ctx, &why);

	arena_init(&t.arena);
	if (f == FAIL_NONE)
		f = read_recipient(&t, d, args->words[0], &why);
	if (f == FAIL_NONE)
		f = read_sender(&t, d, args->from, &why);
	directory_unref(&d);
	if (f == FAIL_NONE) {
		make_id(&t);
		t.story = trace_subscribe(ctx->host->stories, t.id);
		command_out(ctx, "from %.*s to %.*s\n", VIEW_FMT(t.from), VIEW_FMT(t.to));
		if (t.readers.len > 0)
			command_out(ctx, "Replies go to %.*s.\n", VIEW_FMT(t.readers));
		else
			command_out(ctx, "Replies have no recipient; to receive them: %s alias add %.*s YOU@DOMAIN\n",
				    called(), VIEW_FMT(t.from));
		f = hand_in(&t, &why);
		if (f == FAIL_NONE)
			f = follow(&t, &why);
		trace_unsubscribe(&t.story);
	}
	if (f == FAIL_NONE)
		f = tell_result(&t) == COMMAND_DONE ? FAIL_NONE : FAIL_LATER;
	else
		(void)command_failed(ctx, &why);
	arena_finish(&t.arena);
	return f == FAIL_NONE ? COMMAND_DONE : COMMAND_FAILED;
}

COMMAND(send_test, "send-test", HELP_OUTBOUND, HOLDER_OF_SENDER,
	.run = run_send_test, .words = "ADDRESS", .least = 1, .most = 1,
	.options = TAKES(OPTION_FROM),
	.web = { WEB_ADMINS, .changes = true, .is_slow = true },
	.summary = "send a test message and show the result",
	.details = "The sender is postmaster, or the user given with --from.  The message is routed\n"
		   "like any other.  Exits with 1 if no server accepted it.  The node must be\n"
		   "running.");

/* Testing a relay. ------------------------------------------------------------------------------------------------- */

static int run_route_test(struct command_ctx *ctx, const struct command_args *args)
{
	struct trial t = { .ctx = ctx };
	struct failure why;
	enum fail f = check_running(ctx, &why);
	struct view name;

	arena_init(&t.arena);
	name = typed_name(typed_trim(view_str(args->words[0])), &t.arena);
	if (f == FAIL_NONE)
		f = cluster_table_check(ctx->host, &why);
	if (f == FAIL_NONE) {
		make_id(&t);
		t.story = trace_subscribe(ctx->host->stories, t.id);
		f = ctx->host->test_route(ctx->host, name, t.id, &why);
		show_steps(&t, 0);
		trace_unsubscribe(&t.story);
	}
	if (f == FAIL_NONE)
		command_out(ctx, "The route works.\n");
	else if (f == FAIL_NOTFOUND)
		(void)fail_with(&why, f, "there is no route %.*s; to see them: %s route list", VIEW_FMT(name),
				called());
	if (f != FAIL_NONE)
		(void)command_failed(ctx, &why);
	arena_finish(&t.arena);
	return f == FAIL_NONE ? COMMAND_DONE : COMMAND_FAILED;
}

COMMAND(route_test, "route test", HELP_OUTBOUND, NO_HOLDER,
	.run = run_route_test, .words = "NAME", .least = 1, .most = 1,
	.web = { WEB_ADMINS, .is_slow = true },
	.summary = "connect and log in to a relay, without sending mail",
	.details = "The node must be running.");
