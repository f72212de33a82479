#include "services/dns/dns_leads.h"

#include "lib/dnscheck/lead.h"
#include "services/dns/dns_check.h"

#include "lib/base/banned.h"

struct lead_search {
	struct directory *directory;
	struct arena *arena;
	struct view server, successor; /* their names; empty: there is no such member */
	struct dns_lead **last;
};

static void add_lead(struct lead_search *s, const struct zone_facts *facts, struct view name, enum zone_role role,
		     struct zone_lead found)
{
	struct dns_lead *lead = arena_alloc(s->arena, sizeof(*lead));
	bool to_other = false;

	*lead = (struct dns_lead){ .name = name,
				   .is_mx = role == ZONE_RECEIVER,
				   .ttl_s = found.ttl_s,
				   .is_unknown = found.is_unknown,
				   .is_host_entry = found.is_host_entry };
	for (size_t i = 0; i < facts->n_hosts; i++) {
		const struct zone_host *h = &facts->hosts[i];

		if (!found.to[i])
			continue;
		lead->to_successor |= view_equal(h->name, s->successor);
		if (view_equal(h->name, s->server))
			lead->to_server = true;
		else
			to_other |= h->fitness[role] != ZONE_UNFIT;
	}
	lead->only_to_server = lead->to_server && !to_other;
	*s->last = lead;
	s->last = &lead->next;
}

static enum fail search_leads(void *arg, const struct dns_source *resolver, const struct zone_facts *facts,
			      struct failure *why)
{
	struct lead_search *s = arg;

	(void)why;
	if (facts->client_host.len > 0)
		add_lead(s, facts, facts->client_host, ZONE_SERVER,
			 zone_lead_of_client_host(resolver, facts, s->arena));
	for (size_t i = 0; i < directory_count(s->directory, DIRECTORY_DOMAINS); i++) {
		const struct view domain =
			dns_check_host_name(directory_record(s->directory, DIRECTORY_DOMAINS, i)->name, s->arena);

		add_lead(s, facts, domain, ZONE_RECEIVER, zone_lead_of_mail(resolver, facts, domain, s->arena));
	}
	return FAIL_NONE;
}

/* A node without a cluster is not in its directory. */
static struct view member_name(struct node_host *host, const struct lead_search *s, const struct node_id *id)
{
	struct directory_node m;

	if (id && directory_node(s->directory, id, &m))
		return dns_check_host_name(m.name, s->arena);
	return id && node_id_equal(id, identity_id(host->identity))
		       ? dns_check_host_name(view_str(host->name), s->arena)
		       : VIEW_NONE;
}

enum fail dns_leads_find(struct node_host *host, struct cancel cancel, const struct node_id *server,
			 const struct node_id *successor, struct arena *arena, struct dns_lead **first,
			 struct failure *why)
{
	struct dns_lead *found = NULL;
	struct lead_search s = { .directory = host->directory(host), .arena = arena, .last = &found };
	enum fail f = FAIL_NONE;

	s.server = member_name(host, &s, server);
	s.successor = member_name(host, &s, successor);
	if (dns_check_is_wanted(host))
		f = dns_check_with_hosts(host, cancel, arena, search_leads, &s, why);
	directory_unref(&s.directory);
	if (f != FAIL_NONE && f != FAIL_REFUSED)
		return f;
	*first = found;
	return FAIL_NONE;
}
