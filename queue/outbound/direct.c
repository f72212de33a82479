/* queue/outbound/direct.c - which MX host is tried next (direct.h).
 *
 * As in Postfix's smtp(8), a recipient goes on to the next host after any temporary failure: no connection, a refused
 * greeting, or a 4yz reply up to and including the final dot.  Postfix stops at a 5yz reply to MAIL FROM.  We still ask
 * the other hosts, but the refusal stands unless one of them accepts the sender.
 *
 * Many hosts have an address without PTR or SPF (source_address.h).  Where the domain has both IP versions:
 *
 * (V1) A faulty IPv6 address is not used, unless the IPv4 address is worse.
 * (V2) A faulty IPv4 address gives way to a good IPv6 address, unless no host answers there: AAAA records are often
 *      dead.
 *
 * The only address that can reach a domain is always tried, since many receivers check nothing.
 *
 * Another server of the cluster may make the connections (egress.h).  A node that connects by itself tries an address
 * through another server as soon as it has failed, because a port that is silently blocked would otherwise cost a
 * timeout for each address of the domain.  Private addresses are always dialled by this node. */
#include "queue/outbound/direct.h"

#include <stdio.h>

#include "queue/mx.h"
#include "queue/outbound/egress.h"
#include "queue/outbound/smtp/dead_hosts.h"
#include "queue/outbound/smtp/sts_cache.h"
#include "queue/outbound/smtp/tls_result.h"
#include "queue/outbound/source_address.h"
#include "queue/reason.h"

#include "lib/base/banned.h"

#define SMTP_PORT 25u
/* Sessions in one attempt that get as far as MAIL FROM.  Postfix's limit is 2 in all; with that, a broken host that has
 * two addresses would hide the next host. */
#define SESSIONS_MAX      5u
#define HOST_SESSIONS_MAX 2u

struct direct {
	struct route_try *way;
	const struct connection_env *calls;
	struct tls_destination destination;
	unsigned addresses, sessions;       /* so far */
	struct smtp_client_trouble refusal; /* a 5yz reply to MAIL FROM; empty: none */
	bool is_sender_accepted;
	size_t spare_len; /* of the addresses of the IP version that is the second choice; 0: there is no choice */
	struct smtp_client_recipient *deferrals; /* for each recipient, the temporary failure at the latest stage */
	unsigned n_deferrals;
	const struct through_server *through; /* connects to public addresses; NULL: this node does */
	struct source_bytes peer_source;      /* of the last session through it */
	struct egress preferred, fallback;
	bool has_fallback; /* it was looked up */
	bool is_reached;   /* a host has answered */
	bool is_waiting;   /* the call to `through` has failed */
};

static void ask(void *ctx, struct view name, enum dns_type type, struct arena *arena, struct dns_answer *out)
{
	dns_ask(ctx, name, type, arena, out);
}

/* Returns the recipient that got furthest in the last session. */
static const struct smtp_client_recipient *furthest(const struct smtp_client_mail *m)
{
	const struct smtp_client_recipient *best = m->recipients;

	for (unsigned i = 1; i < m->n; i++)
		if (m->recipients[i].stage > best->stage)
			best = &m->recipients[i];
	return best;
}

static struct smtp_client_trouble trouble_of(const struct smtp_client_recipient *r)
{
	struct smtp_client_trouble t = { .stage = r->stage };

	memcpy(t.reply, r->reply, sizeof(t.reply));
	return t;
}

static bool needs_next_host(const struct route_try *w, const struct smtp_client_recipient *r)
{
	if (r->result != CLIENT_LATER || route_try_needs_next_transaction(w->mail, r))
		return false;
	return r->stage < CLIENT_RCPT || !w->is_fixed; /* (Q2) */
}

static bool is_host_dead(const struct smtp_client_recipient *r)
{
	struct answer a;

	answer_read(view_str(r->reply), &a);
	return r->stage <= CLIENT_HELO || (r->stage == CLIENT_MAIL && r->result == CLIENT_LATER && a.code == 0);
}

/* True if the host has said nothing at all. */
static bool is_unreached(const struct smtp_client_recipient *r)
{
	struct answer a;

	answer_read(view_str(r->reply), &a);
	return r->result == CLIENT_LATER && r->stage == CLIENT_GREETING && a.code == 0;
}

/* Replaces the result of all deferred recipients. */
static void defer_with(struct smtp_client_mail *m, const struct smtp_client_trouble *trouble)
{
	for (unsigned i = 0; i < m->n; i++)
		if (m->recipients[i].result == CLIENT_LATER)
			m->recipients[i].result = CLIENT_OPEN;
	smtp_client_settle(m, CLIENT_LATER, trouble->stage, trouble->reply);
}

static struct smtp_client_recipient *find_deferral(const struct direct *d, struct view address)
{
	for (unsigned i = 0; i < d->n_deferrals; i++)
		if (view_equal(d->deferrals[i].address, address))
			return &d->deferrals[i];
	return NULL;
}

static void note_deferrals(struct direct *d)
{
	const struct smtp_client_mail *m = d->way->mail;

	for (const struct smtp_client_recipient *r = m->recipients; r < m->recipients + m->n; r++) {
		struct smtp_client_recipient *kept = find_deferral(d, r->address);

		if (r->result != CLIENT_LATER || route_try_is_sender_refused(r) || (kept && kept->stage > r->stage))
			continue;
		*(kept ? kept : &d->deferrals[d->n_deferrals++]) = *r;
	}
}

/* "452 mailbox full" from the first host says more than a backup host that is down, or that refuses the sender. */
static void restore_deferrals(const struct direct *d)
{
	const struct smtp_client_mail *m = d->way->mail;

	for (struct smtp_client_recipient *r = m->recipients; r < m->recipients + m->n; r++) {
		const struct smtp_client_recipient *kept = find_deferral(d, r->address);

		if (r->result == CLIENT_LATER && kept && kept->stage > r->stage)
			*r = *kept;
	}
}

/* Times are whole seconds, so a session that a `queue retry` has caused is dated after it. */
static int64_t session_start_s(const struct route_try *w)
{
	const int64_t now_s = clock_unix_s(w->env->node.host->clock);

	return now_s > w->retried_s ? now_s : w->retried_s + 1;
}

/* True if the other IP version may deliver later, or if the receiver misses a record that the administrator has yet to
 * publish.  The SPF record of a forward's sender may not be ours. */
static bool is_curable(const struct direct *d, const struct reason *why)
{
	enum source_state state;

	if (d->destination.address.len == d->spare_len)
		return reason_is_our_host(why) || why->cause == REASON_DMARC;
	if (why->cause != REASON_PTR && (why->cause != REASON_DMARC || !d->way->is_proven))
		return false;
	if (d->way->through.len > 0)
		state = source_address_check_peer(d->way, view_of(d->peer_source.at, d->peer_source.len),
						  d->way->through);
	else
		state = source_address_check(d->way, d->destination.address);
	return state > SOURCE_HIDDEN && state != SOURCE_NO_ROUTE;
}

static void defer_refusals_of_address(const struct direct *d)
{
	struct smtp_client_mail *m = d->way->mail;

	for (struct smtp_client_recipient *r = m->recipients; r < m->recipients + m->n; r++) {
		const struct smtp_client_trouble said = trouble_of(r);
		struct reason why;

		reason_find(view_str(said.reply), route_try_stage(r->stage), ROUTE_DIRECT, &why);
		if (why.answer.code < 500 || !is_curable(d, &why))
			continue;
		r->result = CLIENT_LATER;
		(void)snprintf(r->reply, sizeof(r->reply), "our IPv%d address was refused: %.*s",
			       d->destination.address.len == 4 ? 4 : 6, (int)sizeof(r->reply) / 2, said.reply);
	}
}

static void note_session(struct direct *d, struct view host, int64_t began_s)
{
	const struct smtp_client_recipient *r = furthest(d->way->mail);
	struct smtp_client_trouble trouble = trouble_of(r);

	d->is_waiting = answer_awaits_server(view_str(r->reply));
	d->is_reached |= !is_unreached(r);
	if (!d->is_waiting)
		dead_hosts_note(d->way->env->dead_hosts, host, began_s, is_host_dead(r) ? &trouble : NULL);
	if (!d->refusal.reply[0])
		defer_refusals_of_address(d);
	d->sessions += r->stage >= CLIENT_MAIL;
	d->is_sender_accepted |= r->stage > CLIENT_MAIL;
	if (route_try_is_sender_refused(r))
		d->refusal = trouble;
	note_deferrals(d);
}

static void note_evidence(const struct direct *d, enum ability_evidence kind)
{
	struct node_host *host = d->way->env->node.host;

	ability_table_note(host->abilities, kind, clock_unix_s(host->clock));
}

/* Returns false if the host was skipped, with its last failure as the result. */
static bool try_session(struct direct *d, const struct mx_host *h, struct view address)
{
	struct route_try *w = d->way;
	struct connection_plan plan = { .to = dial_address(address, SMTP_PORT),
					.through = through_peer_admits(address) ? d->through : NULL,
					.tls = h->tls,
					.needs_tls = h->needs_tls };
	const int64_t began_s = session_start_s(w);
	struct smtp_client_trouble failure;
	char host[3 * HOST_PORT_MAX + 3];

	w->through = plan.through ? view_str(plan.through->name) : VIEW_NONE;
	(void)snprintf(host, sizeof(host), "%.*s %s %s", VIEW_FMT(h->name), plan.to.text,
		       plan.through ? plan.through->name : "");
	if (dead_hosts_find(w->env->dead_hosts, view_str(host), w->retried_s, &failure)) {
		route_try_trace(w, "skipped, because it failed in the last minutes: ", view_str(plan.to.text));
		smtp_client_settle(w->mail, CLIENT_LATER, failure.stage, failure.reply);
		d->is_reached |= !is_unreached(furthest(w->mail));
		return false;
	}
	d->destination.host = h;
	d->destination.address = address;
	if (!plan.through)
		source_address_note(address);
	route_try_send_to(w, d->calls, &plan);
	note_session(d, view_str(host), began_s);
	return true;
}

/* Tries through other servers the address that this node has failed to reach.  The first that reaches it makes all
 * further connections.  If none does, the result is this node's failure. */
static void try_fallback(struct direct *d, const struct mx_host *h, struct view address)
{
	const struct smtp_client_trouble own = trouble_of(furthest(d->way->mail));
	struct egress *fallback = &d->fallback;
	bool is_conclusive = false;

	if (!d->has_fallback)
		egress_find_fallback(d->way, address, fallback);
	d->has_fallback = true;
	for (unsigned i = 0; i < fallback->n && !is_conclusive && route_try_reopen(d->way, needs_next_host);) {
		d->through = &fallback->servers[i];
		(void)try_session(d, h, address);
		if (d->is_reached)
			return;
		is_conclusive = d->through->is_proven && !d->is_waiting;
		if (d->is_waiting) /* another call would cost another timeout */
			memmove(&fallback->servers[i], &fallback->servers[i + 1],
				(--fallback->n - i) * sizeof(fallback->servers[0]));
		else
			i++;
		d->through = NULL;
		d->is_waiting = false;
		d->way->through = VIEW_NONE;
		defer_with(d->way->mail, &own);
	}
}

static bool was_greeted(const struct direct *d)
{
	return d->way->mail->n > 0 && furthest(d->way->mail)->stage > CLIENT_GREETING;
}

/* A failure over IPv6 is no evidence, since many hosts have no route. */
static void try_address(struct direct *d, const struct mx_host *h, struct view address)
{
	const bool is_own_public = !d->through && through_peer_admits(address);
	bool has_dialled;

	route_try_trace(d->way, "mail server: ", h->name);
	has_dialled = try_session(d, h, address);
	if (is_own_public && has_dialled && was_greeted(d))
		note_evidence(d, EVIDENCE_GREETED);
	if (!is_own_public || d->is_reached)
		return;
	try_fallback(d, h, address);
	if (has_dialled && address.len == 4 && was_greeted(d))
		note_evidence(d, EVIDENCE_PEER_REACHED);
}

/* Returns false if no other host is to be tried. */
static bool try_host(struct direct *d, const struct mx_host *h, enum dial_versions versions)
{
	const unsigned before = d->sessions;

	for (size_t i = 0; i < h->n_addresses && d->sessions - before < HOST_SESSIONS_MAX; i++) {
		if (!dial_allows(versions, h->addresses[i]))
			continue;
		if (d->sessions == SESSIONS_MAX || (d->addresses++ > 0 && !route_try_reopen(d->way, needs_next_host)))
			return false;
		try_address(d, h, h->addresses[i]);
		if (d->is_waiting)
			return false;
	}
	return true;
}

static void try_hosts(struct direct *d, const struct mx_hosts *t, enum dial_versions versions)
{
	for (size_t i = 0; i < t->n; i++)
		if (!try_host(d, &t->hosts[i], versions))
			return;
}

/* Empty: no host has an address of `len` bytes. */
static struct view first_address(const struct mx_hosts *t, size_t len)
{
	for (const struct mx_host *h = t->hosts; h < t->hosts + t->n; h++)
		for (size_t i = 0; i < h->n_addresses; i++)
			if (h->addresses[i].len == len)
				return h->addresses[i];
	return VIEW_NONE;
}

static enum dial_versions choose_versions(const struct route_try *w, struct view to4, struct view to6)
{
	const enum source_state ipv6 = source_address_check(w, to6);

	if (ipv6 == SOURCE_NO_ROUTE || ipv6 == SOURCE_HIDDEN)
		return DIAL_BOTH;
	if (ipv6 == SOURCE_GOOD)
		return source_address_check(w, to4) > SOURCE_UNANSWERED ? DIAL_IPV6_ONLY : DIAL_BOTH; /* (V2) */
	return source_address_check(w, to4) > ipv6 ? DIAL_BOTH : DIAL_IPV4_ONLY;                      /* (V1) */
}

static void try_versions(struct direct *d, const struct mx_hosts *t)
{
	const struct view to4 = first_address(t, 4), to6 = first_address(t, 16);
	enum dial_versions versions = d->calls->dial.versions;

	if (versions == DIAL_BOTH && to4.len > 0 && to6.len > 0) {
		versions = choose_versions(d->way, to4, to6);
		d->spare_len = versions == DIAL_IPV6_ONLY ? 4 : 16;
	}
	try_hosts(d, t, versions);
	if (d->spare_len == 4 && d->sessions == 0)
		try_hosts(d, t, DIAL_IPV4_ONLY); /* (V2) */
}

/* The other server's IPv6 address is not known in advance, so it is the last resort (V1). */
static void try_through(struct direct *d, const struct mx_hosts *t, const struct through_server *server)
{
	const unsigned before = d->sessions;

	d->through = server;
	d->is_waiting = false;
	d->spare_len = first_address(t, 4).len > 0 ? 16 : 0;
	try_hosts(d, t, DIAL_IPV4_ONLY);
	if (d->sessions == before && !d->is_waiting)
		try_hosts(d, t, DIAL_IPV6_ONLY);
	d->through = NULL;
	d->spare_len = 0;
}

static bool has_public_address(const struct mx_hosts *t)
{
	for (const struct mx_host *h = t->hosts; h < t->hosts + t->n; h++)
		for (size_t i = 0; i < h->n_addresses; i++)
			if (through_peer_admits(h->addresses[i]))
				return true;
	return false;
}

/* True if the hosts were tried in vain through a server whose port 25 may be blocked.  Neither a failure over IPv6 nor
 * a connection without a greeting suggests that. */
static bool may_be_blocked(const struct direct *d, const struct mx_hosts *t, const struct through_server *server)
{
	const bool has_connected = d->is_reached || d->peer_source.len > 0;

	return !server->is_proven && !has_connected && first_address(t, 4).len > 0;
}

/* Tries the servers that this node prefers to itself.  Returns true if it is to connect by itself nevertheless. */
static bool try_preferred(struct direct *d, const struct mx_hosts *t)
{
	const struct egress *e = &d->preferred;
	bool has_call_failed = false;

	for (const struct through_server *s = e->servers; s < e->servers + e->n; s++) {
		try_through(d, t, s);
		if (!d->is_waiting && !may_be_blocked(d, t, s))
			return false;
		has_call_failed |= d->is_waiting;
	}
	d->is_waiting = false;
	return !e->is_required && !e->absence && !(has_call_failed && e->waits_for_calls);
}

/* A TLS report must arrive despite the failures that it reports (RFC 8460 3). */
static void waive_tls(struct mx_hosts *t)
{
	for (size_t i = 0; i < t->n; i++)
		t->hosts[i].needs_tls = false;
}

/* The purpose of a policy in testing mode is to be told of failures (RFC 8461 5). */
static enum fail apply_sts(struct direct *d, struct mx_hosts *t, struct failure *why)
{
	struct tls_destination *to = &d->destination;
	enum fail f;

	to->domain = sts_cache_find(d->way->env, d->way->domain, d->way->arena, &to->sts);
	for (size_t i = 0; i < t->n && to->sts.mode == STS_TESTING; i++)
		if (t->hosts[i].tls.trust == TLS_ANY)
			t->hosts[i].tls.trust = TLS_AUDIT;
	f = sts_apply(&to->sts, d->way->domain, t, why);
	to->host = t->hosts;
	if (f != FAIL_NONE && d->calls->negotiated)
		tls_result_count_unlisted(to);
	return f;
}

static enum fail find_hosts(struct direct *d, struct mx_hosts *out, struct failure *why)
{
	struct route_try *w = d->way;
	struct view own = view_str(w->env->node.hostname);
	struct mx_env env = {
		.ask = ask, .ctx = w->env->node.dns, .rng = w->env->node.host->rng, .own = &own, .n_own = 1
	};
	enum fail f = mx_find(&env, w->domain, w->arena, out, why);

	if (f != FAIL_NONE)
		return f;
	if (w->report != QUEUE_TLS_REPORT)
		return apply_sts(d, out, why);
	waive_tls(out);
	return FAIL_NONE;
}

void direct_send(struct route_try *w, const struct connection_env *calls)
{
	struct connection_env counted = *calls;
	struct direct d = { .way = w,
			    .calls = &counted,
			    .destination = { .env = w->env },
			    .deferrals = arena_alloc(w->arena, w->mail->n * sizeof(d.deferrals[0])) };
	struct mx_hosts target;
	struct failure why;
	enum fail f;

	if (w->report == QUEUE_NO_REPORT) { /* or two sites would report each other's reports for ever */
		counted.negotiated = tls_result_count;
		counted.negotiated_ctx = &d.destination;
	}
	counted.peer_source = &d.peer_source;
	f = find_hosts(&d, &target, &why);
	w->has_dns_failed = f != FAIL_NONE && f != FAIL_REFUSED;
	/* Without its uplink a node has no DNS either, but the mail waits for the link. */
	if (f == FAIL_NONE ? has_public_address(&target) : w->has_dns_failed && egress_is_unable(w->env->node.host))
		egress_find_preferred(w, &d.preferred);
	if (d.preferred.n == 0 && d.preferred.absence)
		f = fail_with(&why, FAIL_LATER, "%s", d.preferred.absence);
	if (f == FAIL_NONE && try_preferred(&d, &target))
		try_versions(&d, &target);
	if (f == FAIL_NONE && d.addresses == 0)
		f = dial_fail_version(calls->dial.versions, target.hosts[0].name, &why);
	if (f != FAIL_NONE)
		smtp_client_settle(w->mail, f == FAIL_REFUSED ? CLIENT_NEVER : CLIENT_LATER, CLIENT_GREETING, why.text);
	else if (d.refusal.reply[0] && !d.is_sender_accepted)
		defer_with(w->mail, &d.refusal); /* a backup host that is down does not turn it into days of retries */
	else
		restore_deferrals(&d);
}
