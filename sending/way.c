#include "sending/way.h"

#include <arpa/inet.h>
#include <stdio.h>

#include "queue/target.h"
#include "sending/calls.h"
#include "sending/policies.h"

#include "base/banned.h"

#define SMTP_PORT 25u

static void ask(void *ctx, struct view name, enum dns_type type, struct arena *arena, struct dns_answer *out)
{
	dns_ask(ctx, name, type, arena, out);
}

static void put_address(struct view address, struct host_port *out)
{
	char text[INET6_ADDRSTRLEN] = "";

	(void)inet_ntop(address.len == 4 ? AF_INET : AF_INET6, address.at, text, sizeof(text));
	(void)snprintf(out->text, sizeof(out->text), address.len == 4 ? "%s:%u" : "[%s]:%u", text, SMTP_PORT);
}

static void fail_open(struct smtp_client_mail *m, enum fail f, const char *text)
{
	for (unsigned i = 0; i < m->n; i++) {
		struct smtp_client_recipient *r = &m->recipients[i];

		if (r->result != CLIENT_OPEN)
			continue;
		r->result = f == FAIL_REFUSED ? CLIENT_NEVER : CLIENT_LATER;
		(void)snprintf(r->reply, sizeof(r->reply), "%s", text);
	}
}

static void tell(const struct way *w, const char *what, struct view about)
{
	story_tell(w->world->node.host->stories, w->id, "%s%.*s", what, VIEW_FMT(about));
}

/* Whether another server may be tried: none has the message, and it was not the message's own fault.  What the last one
 * said stays in the reply. */
static bool goes_on(struct way *w)
{
	const char *said = NULL;

	for (unsigned i = 0; i < w->mail->n && !w->has_ended; i++) {
		struct smtp_client_recipient *r = &w->mail->recipients[i];

		if (r->result == CLIENT_LATER && r->stage < CLIENT_RCPT) {
			r->result = CLIENT_OPEN;
			said = r->reply;
		}
	}
	if (said)
		tell(w, "that did not work: ", view_str(said));
	return said;
}

/* Did TLS fail, with a server that might as well have offered none? */
static bool lacks_only_tls(const struct way *w, const struct call_plan *plan)
{
	for (unsigned i = 0; i < w->mail->n && !plan->needs_tls; i++)
		if (w->mail->recipients[i].result == CLIENT_OPEN && w->mail->recipients[i].stage == CLIENT_TLS)
			return true;
	return false;
}

static bool send_to(struct way *w, const struct call_world *calls, struct call_plan *plan)
{
	bool open;

	calls_send(w->world->calls, calls, plan, w->mail);
	open = goes_on(w);
	if (open && !plan->in_the_clear && lacks_only_tls(w, plan)) { /* RFC 7435 3: some do not get it right */
		plan->in_the_clear = true;
		open = send_to(w, calls, plan);
	}
	return open;
}

static void send_direct(struct way *w, const struct call_world *calls)
{
	struct view own = view_str(w->world->node.hostname);
	struct target_world world = {
		.ask = ask, .ctx = w->world->dns, .rng = w->world->node.host->rng, .own = &own, .n_own = 1
	};
	struct target target;
	struct failure why;
	enum fail f = target_find(&world, w->domain, w->arena, &target, &why);
	bool open = true;

	if (f == FAIL_NONE)
		f = policies_apply(w->world, w->domain, &target, &why);
	if (f != FAIL_NONE) {
		fail_open(w->mail, f, why.text);
		return;
	}
	for (size_t i = 0; i < target.n && open; i++) {
		const struct target_host *h = &target.hosts[i];

		for (size_t k = 0; k < h->n_addresses && open; k++) {
			struct call_plan plan = { .tls = h->tls, .needs_tls = h->needs_tls };

			tell(w, "their mail server: ", h->name);
			put_address(h->addresses[k], &plan.to);
			open = send_to(w, calls, &plan);
		}
	}
}

static const struct record *find(const struct table_records *all, struct view name)
{
	for (size_t i = 0; i < all->n; i++)
		if (view_equal_nocase(all->at[i]->name, name))
			return all->at[i];
	return NULL;
}

struct call_plan way_plan(const struct route *route)
{
	bool is_ipv6 = view_find(route->host, 0, ':') < route->host.len;
	struct call_plan plan = { .tls = { .trust = TLS_NAMED, .name = route->host },
				  .needs_tls = route->tls != ROUTE_OFF,
				  .tls_at_once = route->tls == ROUTE_TLS,
				  .is_here = route->tls == ROUTE_OFF,
				  .user = route->user,
				  .password = route->password };

	(void)snprintf(plan.to.text, sizeof(plan.to.text), is_ipv6 ? "[%.*s]:%u" : "%.*s:%u", VIEW_FMT(route->host),
		       route->port);
	return plan;
}

static void send_by_relay(struct way *w, const struct call_world *calls)
{
	const struct record *r = find(w->routes, w->route);
	struct call_plan plan;
	struct route route;

	if (!r || !route_read(r, &route)) {
		fail_open(w->mail, FAIL_LATER, "that route is not known any more");
		return;
	}
	plan = way_plan(&route);
	calls_send(w->world->calls, calls, &plan, w->mail);
}

static struct via via_of(const struct way *w)
{
	const struct record *r = find(w->via, w->domain);
	struct via via;

	if (!r)
		r = find(w->via, VIA_OTHERS);
	return r && via_read(r, &via) ? via : via_direct();
}

/* Whether the route did its part: what a server says of a message or a recipient is no fault of it. */
static bool has_worked(const struct smtp_client_mail *m)
{
	for (unsigned i = 0; i < m->n; i++) {
		const struct smtp_client_recipient *r = &m->recipients[i];

		if (r->stage >= CLIENT_RCPT || (r->result != CLIENT_OPEN && r->result != CLIENT_LATER))
			return true;
	}
	return false;
}

void way_note_relay(const struct attempt_world *world, struct view relay, enum smtp_client_stage stage,
		    const char *failure)
{
	enum fail class = stage == CLIENT_AUTH ? FAIL_REFUSED : FAIL_LATER;

	pthread_mutex_lock(world->lock);
	route_note_outcome(world->health, relay, failure ? class : FAIL_NONE, failure);
	pthread_mutex_unlock(world->lock);
}

static void note_relay(const struct way *w)
{
	const struct smtp_client_recipient *r = &w->mail->recipients[0];

	way_note_relay(w->world, w->route, r->stage, has_worked(w->mail) ? NULL : r->reply);
}

static void note_health(struct way *w, int64_t began_ms)
{
	struct clock *clock = w->world->node.host->clock;
	int64_t now = clock->steady_ms(clock);

	pthread_mutex_lock(w->world->lock);
	if (has_worked(w->mail))
		route_note_sent(w->world->health, w->route, w->domain, now - began_ms);
	else
		route_note_failed(w->world->health, w->route, w->domain, now);
	pthread_mutex_unlock(w->world->lock);
}

/* One route after the other, within one attempt. */
static void try_routes(struct way *w, const struct call_world *calls)
{
	struct clock *clock = w->world->node.host->clock;
	struct via via = via_of(w);
	struct view routes[VIA_ROUTES_MAX];
	bool open = true;
	unsigned n;

	pthread_mutex_lock(w->world->lock);
	n = route_choose(&via, w->domain, w->world->health, clock->steady_ms(clock), w->world->node.host->rng, routes);
	pthread_mutex_unlock(w->world->lock);
	if (w->is_fixed) { /* (Q2) */
		routes[0] = w->route;
		n = 1;
	}
	for (unsigned i = 0; i < n && open; i++) {
		int64_t began_ms = clock->steady_ms(clock);

		w->route = arena_copy(w->arena, routes[i]);
		tell(w, "route: ", w->route);
		if (view_equal(w->route, ROUTE_DIRECT))
			send_direct(w, calls);
		else
			send_by_relay(w, calls);
		if (!view_equal(w->route, ROUTE_DIRECT))
			note_relay(w);
		note_health(w, began_ms);
		open = i + 1 < n && goes_on(w);
	}
}

/* (Q1) */
static bool may_end(void *ctx)
{
	struct way *w = ctx;

	w->has_ended = w->may_end(w->ctx);
	return w->has_ended;
}

void way_go(struct way *w)
{
	struct call_world calls = { .hostname = w->world->node.hostname,
				    .clock = w->world->node.host->clock,
				    .tls = w->world->tls,
				    .ending = w->world->ending,
				    .stories = w->world->node.host->stories,
				    .id = w->id,
				    .may_end = may_end,
				    .ctx = w };

	try_routes(w, &calls);
	for (unsigned i = 0; i < w->mail->n; i++)
		if (w->mail->recipients[i].result == CLIENT_OPEN)
			w->mail->recipients[i].result = CLIENT_LATER;
}
