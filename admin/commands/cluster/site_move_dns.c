/* admin/commands/cluster/site_move_dns.c - the steps that take clients and senders to the new server.
 *
 * The old server's address must be gone from `client_host` before it leaves, because a client that is refused tries no
 * other address.  Its MX record may stay: a sender that gets 451 goes on to the next host.  The servers publish the
 * records where they can (services/dns/dns_upkeep.h), so these steps only look at what a resolver sees. */
#include "admin/commands/cluster/site_move_steps.h"
#include "lib/base/clock_steady.h"
#include "replicate/cluster/abilities.h"
#include "services/dns/dns_check.h"
#include "services/dns/dns_leads.h"
#include "services/dns/dns_publish.h"

#include "lib/base/banned.h"

/* Looks them up once in a round.  NULL for a server on loopback; also after a failure, and the step then waits. */
static const struct dns_lead *find_leads(struct site_move_round *r)
{
	struct failure why;

	if (!r->leads && r->host->n_services > 0 &&
	    dns_leads_find(r->host, r->cancel, &r->move.from, &r->move.to, &r->arena, &r->leads, &why) != FAIL_NONE)
		site_move_wait(r, "%s", why.text);
	return r->leads;
}

/* A server that the Internet cannot reach has not been announced. */
static bool may_be_announced(const struct site_move_round *r, bool as_mx)
{
	const struct abilities a = ability_table_get(r->host->abilities, &r->move.from);

	return (as_mx ? a.accepts : a.serves) != ABILITY_NO;
}

/* The name for clients. -------------------------------------------------------------------------------------------- */

void site_move_take_name(struct site_move_round *r)
{
	const struct view name = dns_check_client_host(r->host, &r->arena);
	const struct view own = dns_check_host_name(view_str(r->host->name), &r->arena);
	const struct dns_lead *lead;

	if (r->host->n_services == 0)
		return;
	if (!may_be_announced(r, false)) {
		if (name.len > 0)
			site_move_note(
				r,
				"if the office router has an entry for %.*s, it must no longer lead to the old server",
				VIEW_FMT(name));
		return;
	}
	if (name.len == 0 || view_equal(name, own)) {
		site_move_wait(r, "mail clients know the old server by its own name, %.*s, which goes with it",
			       VIEW_FMT(own));
		site_move_fix(
			r,
			"set client_host to a name for all servers, and enter that in the clients; to spare them the change, rename the old server, and set client_host to its former name");
		return;
	}
	lead = find_leads(r);
	if (lead && !lead->is_mx && !lead->is_unknown && !lead->is_host_entry && !lead->to_server &&
	    !lead->to_successor) {
		site_move_wait(r, "%.*s leads to neither the old server nor the new one", VIEW_FMT(name));
		site_move_fix(
			r,
			"publish its address; if it leads to a load balancer or a floating address, point that at %s, and skip this step",
			r->to);
	}
}

/* The records. ----------------------------------------------------------------------------------------------------- */

static bool is_published_by_servers(struct site_move_round *r, struct view name)
{
	struct dns_publication p;
	struct failure why;
	bool is;

	dns_publication_init(&p, r->host, r->cancel);
	p.is_unattended = true;
	is = dns_publication_load_around(&p, name, &why) == FAIL_NONE;
	dns_publication_finish(&p);
	return is;
}

/* Several domains need the same records of the servers. */
static void list_record(struct site_move_round *r, const struct zone_entry *e)
{
	const bool replaces =
		e->state == ZONE_DIFFERS && (strcmp(e->type, "TXT") == 0 || strcmp(e->type, "CNAME") == 0);
	json_t *record = json_pack("{s:s, s:o, s:s, s:o}", "action", replaces ? "change" : "add", "name",
				   json_make_text(e->name), "type", e->type, "value",
				   json_make_text(e->value.len > 0 ? e->value : VIEW("…")));
	const json_t *each;
	size_t i;

	json_array_foreach(r->records, i, each) {
		if (json_equal(each, record)) {
			json_decref(record);
			return;
		}
	}
	(void)json_array_append_new(r->records, record);
}

static struct view mx_host(struct view value)
{
	(void)view_cut(&value, ' ');
	return value;
}

/* The move does not wait for records that the site has done without. */
static bool is_for_move(const struct zone_entry *e, struct view to, const struct dns_lead *mx,
			const struct dns_lead *shared)
{
	const bool is_spf = e->merged.len > 0, is_sts = view_starts(e->name, VIEW("_mta-sts."));

	if (e->server)
		return view_equal(e->server->name, to) && shared && shared->to_server && !shared->is_host_entry;
	if (strcmp(e->type, "MX") == 0)
		return view_equal(mx_host(e->value), to) && mx->to_server;
	if (is_spf || is_sts)
		return e->state == ZONE_DIFFERS && (is_spf || mx->to_server);
	return view_equal(e->name, to) && (mx->to_server || (shared && shared->to_server));
}

/* Such as that of the MTA-STS policy.  It differs once the old server is unlisted. */
static bool is_alias_of(const struct zone_entry *e, struct view server)
{
	return strcmp(e->type, "CNAME") == 0 && view_equal(e->found, server);
}

/* Lists what the domain lacks for the new server.  True if that concerns its mail. */
static bool list_missing(struct site_move_round *r, const struct dns_lead *mx, const struct dns_lead *shared)
{
	const struct view to = dns_check_host_name(view_str(r->to), &r->arena);
	const struct view from = dns_check_host_name(view_str(r->host->name), &r->arena);
	bool concerns_mail = false;
	struct dns_check check;
	struct failure why;

	if (dns_check_run(r->host, r->cancel, arena_str(&r->arena, mx->name), r->host->draining, &check, &why) !=
	    FAIL_NONE)
		site_move_wait(r, "%s", why.text);
	for (const struct zone_entry *e = check.first; e; e = e->next) {
		if ((e->state != ZONE_MISSING && e->state != ZONE_DIFFERS) || e->only_advice)
			continue;
		if (strcmp(e->type, "PTR") == 0 && view_equal(e->value, to))
			site_move_note(r, "the address of %s has no matching reverse DNS yet; its provider sets that",
				       r->to);
		if (!is_for_move(e, to, mx, shared) && !is_alias_of(e, from))
			continue;
		list_record(r, e);
		concerns_mail |= !e->server;
	}
	dns_check_finish(&check);
	return concerns_mail;
}

static void await_domain(struct site_move_round *r, const struct dns_lead *mx, const struct dns_lead *shared)
{
	const bool lacks_records = list_missing(r, mx, shared);

	if (!mx->to_server && !mx->to_successor && may_be_announced(r, true))
		site_move_note(
			r,
			"the MX records of %.*s do not lead to the old server; if another host passes its mail on, point that at %s",
			VIEW_FMT(mx->name), r->to);
	if (!lacks_records && !(mx->only_to_server && !mx->to_successor))
		return;
	if (is_published_by_servers(r, mx->name)) {
		site_move_wait(r, "the servers publish the new records of %.*s, which are not visible yet",
			       VIEW_FMT(mx->name));
	} else {
		site_move_wait(r, "%.*s lacks records for %s", VIEW_FMT(mx->name), r->to);
		site_move_fix(r, "make the changes below at your DNS provider");
	}
}

/* The old address is given up only once the name has another. */
static void await_shared_name(struct site_move_round *r, const struct dns_lead *shared)
{
	if (!shared->to_server) {
		if (shared->to_successor) /* so that nobody publishes the old address again */
			(void)site_move_set(r, '+', DNS_UNLISTED_KEY, "yes");
		return;
	}
	if (shared->is_host_entry) {
		site_move_wait(r, "the router's entry for %.*s leads to the old server", VIEW_FMT(shared->name));
		site_move_fix(r, "remove it; if the new server is in the same office, enter its address instead");
		return;
	}
	if (!site_move_set(r, shared->only_to_server ? '-' : '+', DNS_UNLISTED_KEY, "yes"))
		return;
	if (is_published_by_servers(r, shared->name)) {
		site_move_wait(r, "the servers change the addresses of %.*s, which still leads to the old server",
			       VIEW_FMT(shared->name));
	} else {
		site_move_wait(r, "%.*s still leads to the old server", VIEW_FMT(shared->name));
		site_move_fix(r, "at your DNS provider, give it the address of %s, and remove that of %s", r->to,
			      r->host->name);
	}
}

void site_move_take_dns(struct site_move_round *r)
{
	const struct dns_lead *first = find_leads(r), *shared = first && !first->is_mx ? first : NULL;

	for (const struct dns_lead *l = first; l && !cancel_is_set(r->cancel); l = l->next) {
		const bool may_be_cached = l->to_server || (l->to_successor && may_be_announced(r, l->is_mx));

		if (may_be_cached && l->ttl_s > r->memory->ttl_s)
			r->memory->ttl_s = l->ttl_s;
		if (l->is_unknown) {
			site_move_wait(r, "the DNS lookup of %.*s failed", VIEW_FMT(l->name));
			site_move_fix(r, "remove the cause; the move tries again by itself");
		} else if (l->is_mx) {
			await_domain(r, l, shared);
		} else {
			await_shared_name(r, l);
		}
	}
}

/* The time counts from the moment that this node's resolver has the new records.  Others may have fetched the old ones
 * just before.  After a restart, it counts again. */
void site_move_take_ttl(struct site_move_round *r)
{
	const int64_t now_ms = clock_steady_ms(r->host->clock);
	struct site_move_memory *memory = r->memory;
	int64_t passed_s;

	if (memory->published_ms == 0)
		memory->published_ms = now_ms;
	passed_s = (now_ms - memory->published_ms) / 1000;
	if (passed_s >= memory->ttl_s)
		return;
	site_move_wait(r, "resolvers may still have the old records");
	r->progress = json_pack("{s:I, s:I}", "done", (json_int_t)passed_s, "total", (json_int_t)memory->ttl_s);
}
