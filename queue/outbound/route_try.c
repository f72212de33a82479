#include "queue/outbound/route_try.h"

#include <stdio.h>

#include "queue/outbound/direct.h"
#include "queue/outbound/old_server.h"
#include "queue/outbound/smtp/pool.h"
#include "queue/reason.h"

#include "lib/base/banned.h"

/* What a result means for the other routes. */
enum verdict {
	VERDICT_FINAL,   /* for this attempt: the route did its part */
	VERDICT_FAILED,  /* the route does not work now */
	VERDICT_REFUSED, /* the route will never take this message, but another may */
};

/* Results. --------------------------------------------------------------------------------------------------------- */

void route_try_trace(const struct route_try *w, const char *what, struct view about)
{
	trace_printf(w->env->node.host->stories, w->id, "%s%.*s", what, VIEW_FMT(about));
}

enum answer_stage route_try_stage(enum smtp_client_stage stage)
{
	static const enum answer_stage stages[] = {
		[CLIENT_GREETING] = ANSWER_TO_CONNECT, [CLIENT_HELO] = ANSWER_TO_EHLO,
		[CLIENT_TLS] = ANSWER_TO_STARTTLS,     [CLIENT_AUTH] = ANSWER_TO_AUTH,
		[CLIENT_MAIL] = ANSWER_TO_MAIL,        [CLIENT_RCPT] = ANSWER_TO_RCPT,
		[CLIENT_DATA] = ANSWER_TO_DATA,        [CLIENT_DOT] = ANSWER_TO_DOT,
	};

	return stages[stage];
}

bool route_try_is_sender_refused(const struct smtp_client_recipient *r)
{
	struct answer a;

	answer_read(view_str(r->reply), &a);
	return r->stage == CLIENT_MAIL && a.code >= 500;
}

bool route_try_needs_next_transaction(const struct smtp_client_mail *m, const struct smtp_client_recipient *r)
{
	struct answer a;

	answer_read(view_str(r->reply), &a);
	if (r->result != CLIENT_LATER || r->stage != CLIENT_RCPT)
		return false;
	if (a.code != 552 && !(a.code == 452 && (a.status.len == 0 || view_equal(a.status, VIEW("4.5.3")))))
		return false;
	for (unsigned i = 0; i < m->n; i++)
		if (m->recipients[i].result == CLIENT_ACCEPTED)
			return true;
	return false;
}

static enum verdict judge_relay(const struct reason *why, const struct smtp_client_recipient *r)
{
	switch (why->cause) {
	case REASON_THROTTLED:
	case REASON_ACCOUNT:
	case REASON_LOGIN:
	case REASON_LOGIN_REQUIRED:
	case REASON_TLS:
		return VERDICT_FAILED; /* also after a 5yz: it is transient, or the administrator fixes it */
	case REASON_SENDER:
	case REASON_SIZE:
		if (r->result == CLIENT_NEVER)
			return VERDICT_REFUSED;
		break;
	default:
		break;
	}
	if (r->stage > CLIENT_MAIL)
		return VERDICT_FINAL;
	return r->result == CLIENT_NEVER || route_try_is_sender_refused(r) ? VERDICT_REFUSED : VERDICT_FAILED;
}

static enum verdict judge(const struct route_try *w, const struct smtp_client_recipient *r)
{
	struct reason why;

	if (r->result == CLIENT_ACCEPTED || r->result == CLIENT_IN_DOUBT)
		return VERDICT_FINAL;
	if (w->is_blocked)
		return VERDICT_FAILED;
	reason_find(view_str(r->reply), route_try_stage(r->stage), w->route, &why);
	if (route_is_relay(w->route))
		return judge_relay(&why, r);
	if (r->result == CLIENT_NEVER || r->stage > CLIENT_MAIL)
		return VERDICT_FINAL;
	/* A server that insists on TLS refuses MAIL FROM only because a handshake has just failed. */
	return route_try_is_sender_refused(r) && why.cause != REASON_TLS ? VERDICT_REFUSED : VERDICT_FAILED;
}

bool route_try_reopen(struct route_try *w,
		      bool (*goes_on)(const struct route_try *w, const struct smtp_client_recipient *r))
{
	struct smtp_client_mail *m = w->mail;
	const char *said = NULL;
	unsigned open = 0;

	if (w->is_over || w->outgoing->result != FAIL_NONE || attempt_is_ending(w->env))
		return false;
	for (unsigned i = 0; i < m->n; i++) {
		if (!goes_on(w, &m->recipients[i]))
			continue;
		m->recipients[i].result = CLIENT_OPEN;
		said = m->recipients[i].reply;
		open++;
	}
	if (open == 0)
		return false;
	route_try_trace(w, "attempt failed: ", view_str(said));
	if ((open == m->n && !w->has_ended) || w->checkpoint(w->ctx))
		return true;
	w->is_over = true;
	for (unsigned i = 0; i < m->n; i++)
		if (m->recipients[i].result == CLIENT_OPEN)
			m->recipients[i].result = CLIENT_LATER;
	return false;
}

static bool lacks_tls(const struct route_try *w, const struct smtp_client_recipient *r)
{
	(void)w;
	return r->result == CLIENT_LATER && r->stage == CLIENT_TLS && !answer_awaits_server(view_str(r->reply));
}

void route_try_send_to(struct route_try *w, const struct connection_env *calls, struct connection_plan *plan)
{
	w->server = arena_copy(w->arena, view_str(plan->to.text));
	pool_send(w->env->pool, calls, plan, w->mail);
	if (!plan->needs_tls && route_try_reopen(w, lacks_tls)) {
		plan->in_the_clear = true;
		pool_send(w->env->pool, calls, plan, w->mail);
	}
	outgoing_release(w->outgoing);
}

/* Relays. ---------------------------------------------------------------------------------------------------------- */

static const struct record *find(const struct table_records *all, struct view name)
{
	for (size_t i = 0; i < all->n; i++)
		if (view_equal_nocase(all->at[i]->name, name))
			return all->at[i];
	return NULL;
}

static bool find_relay(const struct route_try *w, struct view name, struct route *out)
{
	const struct record *r = find(w->routes, name);

	return r && route_read(r, out);
}

struct connection_plan route_try_plan(const struct route *route)
{
	bool is_ipv6 = view_find(route->host, 0, ':') < route->host.len;
	struct connection_plan plan = { .tls = { .trust = TLS_NAMED, .name = route->host },
					.needs_tls = route->tls != ROUTE_OFF,
					.tls_at_once = route->tls == ROUTE_TLS,
					.is_here = route->tls == ROUTE_OFF,
					.user = route->user,
					.password = route->password };

	(void)snprintf(plan.to.text, sizeof(plan.to.text), is_ipv6 ? "[%.*s]:%u" : "%.*s:%u", VIEW_FMT(route->host),
		       route->port);
	return plan;
}

/* Refuses messages that the provider is known not to send. */
static enum fail check_provider(const struct route_try *w, const struct provider *p, struct failure *why)
{
	size_t len;

	if (p->size_max && outgoing_measure(w->outgoing, &len) && len > p->size_max)
		return fail_with(
			why, FAIL_REFUSED,
			"5.3.4 the message is too large: it has %zu KB, but the relay (%s) takes only up to %zu KB",
			(len + 999) / 1000, p->name, p->size_max / 1000);
	if (p->drops_forwards && !w->is_proven)
		return fail_with(why, FAIL_REFUSED, "5.1.7 the relay (%s) does not forward mail from other domains",
				 p->name);
	return FAIL_NONE;
}

static void send_by_relay(struct route_try *w, const struct connection_env *calls, const struct route *route)
{
	struct connection_plan plan = route_try_plan(route);
	struct failure why;

	if (check_provider(w, provider_find(route->preset), &why) == FAIL_NONE)
		route_try_send_to(w, calls, &plan);
	else
		smtp_client_settle(w->mail, CLIENT_NEVER, CLIENT_MAIL, why.text);
	if (w->old_route.len > 0 && w->mail->n > 0) /* such mail has one recipient */
		w->is_blocked =
			old_server_blocks_node(w->env->node.host, calls, &plan, w->old_route, w->mail->recipients);
}

void route_try_note_relay(const struct attempt_env *env, struct view relay, enum smtp_client_stage stage,
			  const char *failure)
{
	struct reason why;
	enum fail class = FAIL_NONE;

	if (failure) {
		reason_find(view_str(failure), route_try_stage(stage), relay, &why);
		class = stage == CLIENT_AUTH && why.cause != REASON_THROTTLED ? FAIL_REFUSED : FAIL_LATER;
	}
	pthread_mutex_lock(env->lock);
	route_note_outcome(env->health, relay, class, failure);
	pthread_mutex_unlock(env->lock);
}

/* Routes. ---------------------------------------------------------------------------------------------------------- */

static struct via via_of(const struct route_try *w)
{
	const struct record *r = find(w->via, attempt_dns_domain(w->domain, w->arena));
	struct via via;

	if (w->old_route.len > 0)
		return (struct via){ .domain = w->domain, .routes = { { w->old_route, 1 } }, .n = 1 };
	if (!r)
		r = w->sender_rule ? w->sender_rule : find(w->via, VIA_OTHERS);
	return r && via_read(r, &via) ? via : via_direct();
}

unsigned route_try_recipients_max(const struct route_try *w)
{
	struct via via = via_of(w);
	unsigned least = UINT32_MAX;

	if (w->is_fixed) {
		via.routes[0].name = w->route;
		via.n = 1;
	}
	for (unsigned i = 0; i < via.n; i++) {
		struct route route;
		unsigned most = find_relay(w, via.routes[i].name, &route) ? route.recipients : ROUTE_RECIPIENTS;

		least = most < least ? most : least;
	}
	return least;
}

static void try_route(struct route_try *w, const struct connection_env *calls)
{
	struct route route = { 0 };
	bool is_relay = find_relay(w, w->route, &route);

	w->outgoing->request.provider = provider_find(route.preset);
	w->through = VIEW_NONE;
	route_try_trace(w, "route: ", w->route);
	if (is_relay)
		send_by_relay(w, calls, &route);
	else if (view_equal(w->route, ROUTE_DIRECT))
		direct_send(w, calls);
	else
		smtp_client_settle(w->mail, CLIENT_LATER, CLIENT_GREETING, "that route is not known any more");
	outgoing_release(w->outgoing);
}

/* Returns the best verdict among the recipients, and one recipient that has it. */
static enum verdict judge_route(const struct route_try *w, const struct smtp_client_recipient **example)
{
	enum verdict best = VERDICT_REFUSED;

	for (unsigned i = 0; i < w->mail->n; i++) {
		enum verdict v = judge(w, &w->mail->recipients[i]);

		if (v > best)
			continue;
		best = v;
		*example = &w->mail->recipients[i];
	}
	return best;
}

/* A relay that rejects one message stays healthy.  A domain that rejects our address does not. */
static void note_health(struct route_try *w, int64_t began_ms)
{
	struct clock *clock = w->env->node.host->clock;
	const struct smtp_client_recipient *r = NULL;
	enum verdict verdict = judge_route(w, &r);
	int64_t now = clock->steady_ms(clock);

	if (!r || (route_is_relay(w->route) && verdict == VERDICT_REFUSED))
		return;
	if (route_is_relay(w->route))
		route_try_note_relay(w->env, w->route, r->stage, verdict == VERDICT_FINAL ? NULL : r->reply);
	pthread_mutex_lock(w->env->lock);
	if (verdict == VERDICT_FINAL)
		route_note_sent(w->env->health, w->route, w->domain, now - began_ms);
	else
		route_note_failed(w->env->health, w->route, w->domain, now);
	pthread_mutex_unlock(w->env->lock);
}

static bool needs_next_route(const struct route_try *w, const struct smtp_client_recipient *r)
{
	return judge(w, r) != VERDICT_FINAL;
}

static bool has_failed(const struct route_try *w)
{
	for (unsigned i = 0; i < w->mail->n; i++)
		if (judge(w, &w->mail->recipients[i]) == VERDICT_FAILED)
			return true;
	return false;
}

/* What the last route rejected bounces, unless another route may accept it later. */
static void conclude(struct route_try *w, bool is_route_left)
{
	for (unsigned i = 0; i < w->mail->n; i++) {
		struct smtp_client_recipient *r = &w->mail->recipients[i];
		enum verdict verdict = judge(w, r);

		if (verdict != VERDICT_FINAL)
			r->result = verdict == VERDICT_REFUSED && !is_route_left ? CLIENT_NEVER : CLIENT_LATER;
	}
}

/* One route after the other, within one attempt. */
static void try_routes(struct route_try *w, const struct connection_env *calls)
{
	struct clock *clock = w->env->node.host->clock;
	struct via via = via_of(w);
	struct view routes[VIA_ROUTES_MAX];
	unsigned n, tried = 0;
	bool any_failed = false;

	if (w->sender_rule && view_equal(via.domain, w->sender_rule->name))
		route_try_trace(w, "rule: mail from ", via.domain);
	pthread_mutex_lock(w->env->lock);
	n = route_choose(&via, w->domain, w->env->health, clock->steady_ms(clock), w->env->node.host->rng, routes);
	pthread_mutex_unlock(w->env->lock);
	if (w->is_fixed) { /* (Q2) */
		routes[0] = w->route;
		n = via.n = 1;
	}
	do {
		int64_t began_ms = clock->steady_ms(clock);

		w->route = arena_copy(w->arena, routes[tried++]);
		try_route(w, calls);
		note_health(w, began_ms);
		any_failed |= has_failed(w);
	} while (tried < n && route_try_reopen(w, needs_next_route));
	conclude(w, any_failed || tried < via.n);
}

/* (Q1) */
static bool may_end(void *ctx)
{
	struct route_try *w = ctx;

	outgoing_release(w->outgoing);
	w->has_ended = w->may_end(w->ctx);
	w->is_over = !w->has_ended;
	return w->has_ended;
}

struct connection_env route_try_connection_env(const struct attempt_env *env, struct view id)
{
	return (struct connection_env){ .hostname = env->node.hostname,
					.clock = env->node.host->clock,
					.tls = env->tls,
					.dial = { .dns = env->node.host->dns.n_servers ? env->node.dns : NULL,
						  .versions = env->node.ip_versions(env->node.host),
						  .cancel_fd = env->ending },
					.through_peer = env->through_peer,
					.stories = env->node.host->stories,
					.id = id };
}

void route_try_run(struct route_try *w)
{
	struct connection_env calls = route_try_connection_env(w->env, w->id);

	calls.may_end = may_end;
	calls.ctx = w;
	try_routes(w, &calls);
}
