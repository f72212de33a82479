#include "services/dns/dns_publish.h"

#include "lib/base/clock_trust.h"
#include "lib/base/domain.h"
#include "lib/base/log.h"
#include "lib/base/progname.h"
#include "mailbox/system_account.h"
#include "replicate/cluster/election.h"
#include "services/dns/dkim_keys.h"
#include "services/dns/dns_check.h"
#include "services/dns/our_domain.h"

#include "lib/base/banned.h"

/* The cluster. ----------------------------------------------------------------------------------------------------- */

static bool can_publish(const struct election *e, const struct election_candidate *c, const void *capable)
{
	return c->is_current && directory_holds(e->directory, &c->node.id, CLUSTER_HOME) &&
	       cluster_table_find(capable, view_str(node_hex(&c->node.id).s));
}

struct dns_quorum dns_publish_quorum(struct node_host *host, const struct table_records *capable)
{
	struct cluster_quorum q;
	struct election e;
	bool is_first;

	election_init(&e, host);
	q = cluster_count_quorum(&e);
	is_first = cluster_rank(&e, can_publish, capable) == 0;
	election_finish(&e);
	return (struct dns_quorum){ .members = q.members, .current = q.current, .is_first = is_first };
}

/* What is obsolete. ------------------------------------------------------------------------------------------------ */

/* `until` is by the clock of whichever node retired the key, so the creation of the newest key bounds it from below.
 * A node that is out of reach may not know of the retirement, and still sign with the key. */
void dns_publish_list_expired_keys(struct node_host *host, const struct table_records *keys, struct view domain,
				   struct arena *arena, struct plan_line **names)
{
	const int64_t limit_s = host->trust ? clock_trust_for_age(host->trust, KEY_RECORD_S) - KEY_RECORD_S : 0;
	const struct dns_quorum q = dns_publish_quorum(host, &(struct table_records){ 0 });
	struct signing_key key;
	struct buf name;

	for (size_t i = 0; dkim_keys_next(keys, domain, &i, &key);)
		if (signing_key_is_active(&key) && record_created(keys->at[i - 1]) > limit_s)
			return;
	buf_init(&name, SIZE_MAX);
	for (size_t i = 0; q.current == q.members && dkim_keys_next(keys, domain, &i, &key);) {
		if (key.until == 0 || key.until >= limit_s)
			continue;
		buf_clear(&name);
		buf_printf(&name, "%.*s._domainkey.%.*s", VIEW_FMT(key.selector), VIEW_FMT(domain));
		plan_line_add(names, buf_view(&name), arena);
	}
	buf_finish(&name);
}

/* A new node may have taken over the name of a removed one. */
static void list_removed_nodes(struct dns_publication *p, const struct zone_facts *facts, struct plan_line **names)
{
	struct directory *d = p->host->directory(p->host);

	for (size_t i = 0; i < directory_count(d, DIRECTORY_NODES); i++) {
		struct directory_node n;
		struct view name;

		if (!directory_node_at(d, i, &n) || !n.left)
			continue;
		name = dns_check_host_name(n.name, &p->arena);
		if (!zone_find_host(facts, name))
			plan_line_add(names, name, &p->arena);
	}
	directory_unref(&d);
}

/* A single node has no record in the directory, so only its MX claim is left of it after a rename or a restore. */
static void list_former_names(struct dns_publication *p, const struct zone_facts *facts, struct plan_line **names)
{
	if (dns_publish_quorum(p->host, &(struct table_records){ 0 }).members > 1)
		return;
	for (const struct plan_line *claim = p->domain.claims; claim; claim = claim->next) {
		const struct view host = plan_claimed_mx_host(claim->text);

		if (host.len > 0 && !zone_find_host(facts, host))
			plan_line_add(names, host, &p->arena);
	}
}

/* A publication. --------------------------------------------------------------------------------------------------- */

void dns_publication_init(struct dns_publication *p, struct node_host *host, struct cancel cancel)
{
	*p = (struct dns_publication){ .host = host, .cancel = cancel };
	arena_init(&p->arena);
}

void dns_publication_finish(struct dns_publication *p)
{
	provider_close(&p->zone);
	arena_finish(&p->arena);
}

enum fail dns_publication_load(struct dns_publication *p, const char *word, struct failure *why)
{
	struct view name;
	const enum fail f = our_domain_find(p->host, word, &p->arena, &name, why);

	return f == FAIL_NONE ? dns_table_read(p->host, name, &p->arena, &p->domain, why) : f;
}

enum fail dns_publication_load_around(struct dns_publication *p, struct view name, struct failure *why)
{
	struct table_records all = { 0 };
	const enum fail f = cluster_table_read(p->host, DNS_TABLE, &all, why);

	for (size_t i = 0; i < all.n && f == FAIL_NONE; i++) {
		struct dns_domain d;

		dns_table_parse(all.at[i], all.at[i]->name, &p->arena, &d);
		if (d.zone.len > p->domain.zone.len && domain_is_within(name, d.zone) &&
		    (d.is_automatic || !p->is_unattended))
			p->domain = d;
	}
	table_records_finish(&all);
	if (f == FAIL_NONE && !p->domain.account.provider)
		return fail_with(why, FAIL_NOTFOUND, "the zone of %.*s has no DNS provider", VIEW_FMT(name));
	return f;
}

static bool is_interrupted(void *ctx)
{
	const struct dns_publication *p = ctx;

	return node_host_is_draining(p->host) || cancel_is_set(p->cancel);
}

enum fail dns_publication_open(struct dns_publication *p, struct view name, struct failure *why)
{
	if (!p->domain.account.provider)
		return fail_with(why, FAIL_REFUSED, "%.*s has no DNS provider yet; see: %s dns connect --help",
				 VIEW_FMT(p->domain.name), called());
	return provider_open(&p->domain.account, name, (struct cancel){ is_interrupted, p }, &p->zone, why);
}

static enum fail make_plan(void *arg, const struct dns_source *resolver, const struct zone_facts *facts,
			   struct failure *why)
{
	struct dns_publication *p = arg;
	struct plan_request request = { p->zone, resolver, facts, p->domain.claims, NULL, p->is_unattended };
	struct table_records keys = { 0 };
	struct plan_line *obsolete = NULL;
	enum fail f = cluster_table_read(p->host, DKIM_TABLE, &keys, why);

	if (f == FAIL_NONE) {
		list_removed_nodes(p, facts, &obsolete);
		list_former_names(p, facts, &obsolete);
		dns_publish_list_expired_keys(p->host, &keys, facts->domain, &p->arena, &obsolete);
		request.obsolete = obsolete;
		f = plan_make(&request, &p->arena, &p->plan, why);
	}
	table_records_finish(&keys);
	return f;
}

enum fail dns_publication_plan(struct dns_publication *p, struct failure *why)
{
	const enum fail f = dns_publication_open(p, p->domain.name, why);

	if (f != FAIL_NONE)
		return f;
	return dns_check_with_facts(p->host, p->cancel, arena_str(&p->arena, p->domain.name), &p->arena, make_plan, p,
				    why);
}

static void log_change(const struct provider_change *c)
{
	const struct provider_record *r = c->after ? c->after : c->before;
	struct log_line l;

	log_begin(&l, LOG_INFO, "dns-published");
	log_view(&l, "name", r->name);
	log_text(&l, "type", provider_type_name(r->type));
	if (c->before)
		log_view(&l, "removed", c->before->value);
	if (c->after)
		log_view(&l, "added", c->after->value);
	log_end(&l);
}

/* In the order of (P3). */
enum fail dns_publication_apply(struct dns_publication *p, struct failure *why)
{
	enum fail f = dns_table_change_claims(p->host, p->domain.name, '+', p->plan.new_claims, why);

	if (f == FAIL_NONE)
		f = provider_apply(p->zone, p->plan.changes, why);
	if (f != FAIL_NONE)
		return f;
	for (const struct provider_change *c = p->plan.changes; c; c = c->next)
		log_change(c);
	return dns_table_change_claims(p->host, p->domain.name, '-', p->plan.old_claims, why);
}
