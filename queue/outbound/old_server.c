#include "queue/outbound/old_server.h"

#include <stdio.h>

#include "mailbox/system_account.h"
#include "mailbox/users/gradual_migration.h"
#include "mailbox/users/user_names.h"
#include "mime/field.h"
#include "queue/outbound/account_io.h"
#include "queue/outbound/route_try.h"
#include "queue/outbound/sender_state.h"
#include "queue/reason.h"

#include "lib/base/banned.h"

#define MARK_FIELD      "X-Posthorn-Passed-On"
#define TEST_TIMEOUT_MS 30000

/* An alias that has been given the address meanwhile is expanded here, even if it leads to the old server. */
struct old_server_place old_server_find_place(struct node_host *host, struct view address, struct arena *arena)
{
	struct directory *d = host->directory(host);
	struct old_server_place place = { 0 };
	struct directory_target target;

	if (migration_find_target(d, address, arena, &target) && directory_match(d, address) != DIRECTORY_MATCH_ALIAS) {
		place.route = arena_copy(arena, target.old_route);
		place.is_switching = migration_state(d, target.waiting_user) == MIGRATION_SWITCHING;
	}
	directory_unref(&d);
	return place;
}

/* Loops. ----------------------------------------------------------------------------------------------------------- */

/* The address is hashed, because it need not be ASCII, and the field must survive a conversion to 7 bits. */
static struct oid_hex mark_of(struct view address)
{
	struct buf lower;
	struct oid id;

	buf_init(&lower, SIZE_MAX);
	for (size_t i = 0; i < address.len; i++)
		buf_putc(&lower, ascii_lower(address.at[i]));
	id = object_id(OBJECT_BLOB, buf_view(&lower));
	buf_finish(&lower);
	return oid_hex(&id);
}

void old_server_put_mark(struct view address, struct buf *out)
{
	buf_printf(out, MARK_FIELD ": %s\r\n", mark_of(address).s);
}

bool old_server_has_mark(struct view message, struct view address)
{
	const struct view header = view_sub(message, 0, MIME_HEADER_MAX);
	const struct oid_hex mark = mark_of(address);
	struct field f;

	for (size_t at = 0; field_next(header, &at, &f);)
		if (view_equal_nocase(f.name, VIEW(MARK_FIELD)) && view_equal(view_trim(f.value), view_str(mark.s)))
			return true;
	return false;
}

/* Callouts. -------------------------------------------------------------------------------------------------------- */

bool old_server_lacks_recipient(const struct smtp_client_recipient *r)
{
	struct reason why;

	if (r->result != CLIENT_NEVER || r->stage != CLIENT_RCPT)
		return false;
	reason_find(view_str(r->reply), ANSWER_TO_RCPT, ROUTE_DIRECT, &why);
	return why.cause == REASON_NO_USER;
}

/* What a reply alone says about a block of this node. */
enum block_sign {
	BLOCK_NONE,
	BLOCK_POSSIBLE, /* a refusal that names no cause */
	BLOCK_LIKELY,   /* one that names only "policy" */
	BLOCK_CERTAIN,
};

/* Mail keeps its sender (O1), so SPF fails for as long as the server does not trust this node. */
static enum block_sign block_sign_of(const struct smtp_client_recipient *r)
{
	struct reason why;

	reason_find(view_str(r->reply), route_try_stage(r->stage), ROUTE_DIRECT, &why);
	if (why.answer.code < 400)
		return BLOCK_NONE;
	if (reason_is_our_host(&why) || why.cause == REASON_DMARC)
		return BLOCK_CERTAIN;
	if (r->stage == CLIENT_DOT)
		return BLOCK_NONE;
	if (why.cause == REASON_RELAYING || why.cause == REASON_SPAM)
		return BLOCK_CERTAIN;
	if (why.cause != REASON_UNCLEAR || view_starts(why.answer.status, VIEW("5.1.")) ||
	    view_starts(why.answer.status, VIEW("5.2.")))
		return BLOCK_NONE;
	if (!view_starts(why.answer.status, VIEW("5.7.")))
		return BLOCK_POSSIBLE;
	return r->stage == CLIENT_DATA ? BLOCK_CERTAIN : BLOCK_LIKELY; /* a callout ends before DATA */
}

static void defer(struct smtp_client_recipient *r, const char *text)
{
	r->result = CLIENT_LATER;
	r->stage = CLIENT_GREETING;
	(void)snprintf(r->reply, sizeof(r->reply), "%s", text);
}

static void ask(const struct connection_env *env, const struct connection_plan *plan, struct smtp_client_recipient *r)
{
	struct smtp_client_mail mail = { .recipients = r, .n = 1, .is_callout = true };
	struct failure why;
	struct call *call = connection_open(env, plan, &why);

	if (!call) {
		defer(r, why.text);
		return;
	}
	r->result = CLIENT_OPEN;
	(void)connection_send(call, env, plan, &mail);
	connection_close(&call);
}

/* A server that wants a login or TLS, or that is this node, may say so only at RCPT.  The sender of a callout is ours
 * too. */
static bool is_fault_of_route(const struct smtp_client_recipient *r, struct view route)
{
	struct reason why;

	if (r->result == CLIENT_ACCEPTED)
		return false;
	reason_find(view_str(r->reply), route_try_stage(r->stage), route, &why);
	return r->stage < CLIENT_RCPT || why.cause == REASON_LOGIN || why.cause == REASON_LOGIN_REQUIRED ||
	       why.cause == REASON_TLS || why.cause == REASON_SENDER || why.cause == REASON_THROTTLED ||
	       view_equal(why.answer.status, VIEW("4.4.6"));
}

/* True unless the server accepts the address, or refuses it for a reason of its own. */
static bool fails_test(const struct smtp_client_recipient *r, struct view route)
{
	struct reason why;

	reason_find(view_str(r->reply), route_try_stage(r->stage), route, &why);
	return (r->result == CLIENT_LATER && why.cause != REASON_FULL) || is_fault_of_route(r, route) ||
	       block_sign_of(r) != BLOCK_NONE;
}

/* Servers often exempt these from their rules (RFC 2142). */
static bool is_role_address(struct view address)
{
	return view_starts(address, VIEW("postmaster@")) || view_starts(address, VIEW("abuse@"));
}

/* Returns the address of a user who is still there, or else postmaster's.  Empty: the route leads to no old server. */
static struct view find_test_address(struct node_host *host, struct view route, struct buf *out)
{
	struct directory *d = host->directory(host);
	const struct record *domain = old_server_find_route(d, route);

	for (size_t i = 0; domain && i < directory_count(d, DIRECTORY_USERS) && out->len == 0; i++) {
		const struct record *user = directory_record(d, DIRECTORY_USERS, i);

		if (migration_state_of(d, user) == MIGRATION_WAITING && user_domain(d, user->name) == domain &&
		    !is_role_address(directory_address(d, user->name)))
			buf_put(out, directory_address(d, user->name));
	}
	if (domain && out->len == 0)
		buf_printf(out, "postmaster@%.*s", VIEW_FMT(domain->name));
	directory_unref(&d);
	return buf_view(out);
}

/* An administrator can refuse one address with any text.  A block also hits an address that should exist. */
bool old_server_blocks_node(struct node_host *host, const struct connection_env *calls,
			    const struct connection_plan *plan, struct view route,
			    const struct smtp_client_recipient *r)
{
	const enum block_sign sign = block_sign_of(r);
	struct smtp_client_recipient test = { 0 };
	bool is_blocked = sign >= BLOCK_LIKELY;
	struct buf address;

	if (sign == BLOCK_NONE || sign == BLOCK_CERTAIN)
		return is_blocked;
	buf_init(&address, SIZE_MAX);
	test.address = find_test_address(host, route, &address);
	if (test.address.len > 0 && (sign == BLOCK_POSSIBLE || !is_role_address(test.address))) {
		ask(calls, plan, &test);
		is_blocked = fails_test(&test, route);
	}
	buf_finish(&address);
	return is_blocked;
}

static void ask_route(const struct attempt_env *env, const struct route *route, int64_t deadline_ms,
		      struct smtp_client_recipient *r)
{
	struct connection_env calls = route_try_connection_env(env, VIEW("callout"));
	struct connection_plan plan = route_try_plan(route);
	bool has_failed;

	calls.deadline_ms = deadline_ms;
	ask(&calls, &plan, r);
	if (r->stage == CLIENT_TLS && !plan.needs_tls) { /* as route_try_send_to does */
		plan.in_the_clear = true;
		ask(&calls, &plan, r);
	}
	has_failed = is_fault_of_route(r, route->name) ||
		     old_server_blocks_node(env->node.host, &calls, &plan, route->name, r);
	if (has_failed)
		r->result = CLIENT_LATER;
	route_try_note_relay(env, route->name, r->stage, has_failed ? r->reply : NULL);
}

void old_server_call_out(struct sender *s, struct view route, int64_t deadline_ms, struct smtp_client_recipient *r)
{
	const struct attempt_env *env = sender_attempt_env(s);
	struct record *record = NULL;
	struct failure why;
	struct route relay;

	if (account_io_await_record(env, CLUSTER_HOME, ROUTES_TABLE, route, &record, &why) == FAIL_NONE &&
	    route_read(record, &relay))
		ask_route(env, &relay, deadline_ms, r);
	else
		defer(r, "the route to the old server is missing or cannot be read");
	record_unref(&record);
}

enum fail old_server_test(struct sender *s, const struct route *route, struct failure *why)
{
	const struct attempt_env *env = sender_attempt_env(s);
	struct smtp_client_recipient r = { .result = CLIENT_ACCEPTED };
	enum fail f = FAIL_NONE;
	struct buf address;

	buf_init(&address, SIZE_MAX);
	r.address = find_test_address(env->node.host, route->name, &address);
	if (r.address.len > 0)
		ask_route(env, route, env->node.host->clock->steady_ms(env->node.host->clock) + TEST_TIMEOUT_MS, &r);
	if (fails_test(&r, route->name))
		f = fail_with(why, FAIL_LATER, "the old server takes no mail for %.*s from this node: %s",
			      VIEW_FMT(r.address), r.reply);
	buf_finish(&address);
	return f;
}
