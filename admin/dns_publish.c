#include "admin/dns_publish.h"

#include "admin/dkim_keys.h"
#include "admin/dns_check.h"
#include "admin/our_domain.h"
#include "lib/base/clock_trust.h"
#include "lib/base/log.h"
#include "mailbox/system_account.h"

#include "lib/base/banned.h"

/* The cluster. ----------------------------------------------------------------------------------------------------- */

static bool is_current(const struct peer_status *peers, unsigned n, const struct node_id *id)
{
	for (unsigned i = 0; i < n; i++)
		if (node_id_equal(&peers[i].id, id))
			return peers[i].connected && peers[i].compared && !peers[i].cluster_home_comes;
	return false;
}

struct dns_quorum dns_publish_quorum(struct node_host *host, const struct table_records *capable)
{
	const struct node_id *me = identity_id(host->identity);
	struct directory *d = host->directory(host);
	struct peer_status *peers = mem_array(NODES_MAX, sizeof(peers[0]));
	const unsigned n_peers = host->peers ? host->peers(host, peers, NODES_MAX) : 0;
	struct dns_quorum q = { .members = 1, .current = 1, .is_first = true };

	for (size_t i = 0; i < directory_count(d, DIRECTORY_NODES); i++) {
		struct directory_node n;

		if (!directory_node_at(d, i, &n) || node_id_equal(&n.id, me) ||
		    !directory_holds(d, &n.id, CLUSTER_HOME))
			continue;
		q.members++;
		if (!is_current(peers, n_peers, &n.id))
			continue;
		q.current++;
		if (memcmp(n.id.at, me->at, NODE_ID_LEN) < 0 &&
		    cluster_table_find(capable, view_str(node_hex(&n.id).s)))
			q.is_first = false;
	}
	mem_free(peers);
	directory_unref(&d);
	return q;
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

static bool is_host(const struct zone_facts *facts, struct view name)
{
	for (size_t i = 0; i < facts->n_hosts; i++)
		if (view_equal(facts->hosts[i].name, name))
			return true;
	return false;
}

/* A new node may have taken over the name of a removed one. */
static void list_removed_nodes(struct dns_publication *p, const struct zone_facts *facts, struct plan_line **names)
{
	struct directory *d = p->ctx->host->directory(p->ctx->host);

	for (size_t i = 0; i < directory_count(d, DIRECTORY_NODES); i++) {
		struct directory_node n;
		struct view name;

		if (!directory_node_at(d, i, &n) || !n.left)
			continue;
		name = dns_check_host_name(n.name, &p->arena);
		if (!is_host(facts, name))
			plan_line_add(names, name, &p->arena);
	}
	directory_unref(&d);
}

/* A single node has no record in the directory, so only its MX claim is left of it after a rename or a restore. */
static void list_former_names(struct dns_publication *p, const struct zone_facts *facts, struct plan_line **names)
{
	if (dns_publish_quorum(p->ctx->host, &(struct table_records){ 0 }).members > 1)
		return;
	for (const struct plan_line *claim = p->domain.claims; claim; claim = claim->next) {
		const struct view host = plan_claimed_mx_host(claim->text);

		if (host.len > 0 && !is_host(facts, host))
			plan_line_add(names, host, &p->arena);
	}
}

/* A publication. --------------------------------------------------------------------------------------------------- */

void dns_publication_init(struct dns_publication *p, struct command_ctx *ctx)
{
	*p = (struct dns_publication){ .ctx = ctx };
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
	const enum fail f = our_domain_find(p->ctx, word, &p->arena, &name, why);

	return f == FAIL_NONE ? dns_table_read(p->ctx, name, &p->arena, &p->domain, why) : f;
}

static bool is_interrupted(void *ctx)
{
	return command_is_interrupted(ctx);
}

enum fail dns_publication_open(struct dns_publication *p, struct view name, struct failure *why)
{
	if (!p->domain.account.provider)
		return fail_with(why, FAIL_REFUSED, "%.*s has no DNS provider yet; see: %s dns connect --help",
				 VIEW_FMT(p->domain.name), called());
	return provider_open(&p->domain.account, name, (struct provider_cancel){ is_interrupted, p->ctx }, &p->zone,
			     why);
}

static enum fail make_plan(void *arg, const struct dns_source *resolver, const struct zone_facts *facts,
			   struct failure *why)
{
	struct dns_publication *p = arg;
	struct plan_request request = { p->zone, resolver, facts, p->domain.claims, NULL, p->is_unattended };
	struct table_records keys = { 0 };
	struct plan_line *obsolete = NULL;
	enum fail f = cluster_table_read(p->ctx, DKIM_TABLE, &keys, why);

	if (f == FAIL_NONE) {
		list_removed_nodes(p, facts, &obsolete);
		list_former_names(p, facts, &obsolete);
		dns_publish_list_expired_keys(p->ctx->host, &keys, facts->domain, &p->arena, &obsolete);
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
	return dns_check_with_facts(p->ctx, arena_str(&p->arena, p->domain.name), &p->arena, make_plan, p, why);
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
	enum fail f = dns_table_change_claims(p->ctx, p->domain.name, '+', p->plan.new_claims, why);

	if (f == FAIL_NONE)
		f = provider_apply(p->zone, p->plan.changes, why);
	if (f != FAIL_NONE)
		return f;
	for (const struct provider_change *c = p->plan.changes; c; c = c->next)
		log_change(c);
	return dns_table_change_claims(p->ctx, p->domain.name, '-', p->plan.old_claims, why);
}
