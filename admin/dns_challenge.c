#include "admin/dns_challenge.h"

#include "admin/dns_check.h"
#include "admin/dns_publish.h"
#include "lib/base/domain.h"

#include "lib/base/banned.h"

#define CHALLENGE_TTL_S 60u /* the least that Cloudflare accepts */

/* Sets p->domain to a domain with the closest zone around `name`. */
static enum fail find_account(struct dns_publication *p, struct view name, struct failure *why)
{
	struct table_records all = { 0 };
	const enum fail f = cluster_table_read(p->ctx, DNS_TABLE, &all, why);

	for (size_t i = 0; i < all.n && f == FAIL_NONE; i++) {
		struct dns_domain d;

		dns_table_parse(all.at[i], all.at[i]->name, &p->arena, &d);
		if (d.zone.len > p->domain.zone.len && domain_is_within(name, d.zone))
			p->domain = d;
	}
	table_records_finish(&all);
	if (f == FAIL_NONE && !p->domain.account.provider)
		return fail_with(why, FAIL_NOTFOUND, "the zone of %.*s has no DNS provider", VIEW_FMT(name));
	return f;
}

bool dns_challenge_is_possible(struct node_host *host, const char *name)
{
	struct command_ctx ctx = { .host = host };
	struct dns_publication p;
	struct failure why;
	enum fail f;

	dns_publication_init(&p, &ctx);
	f = find_account(&p, dns_check_host_name(view_str(name), &p.arena), &why);
	dns_publication_finish(&p);
	return f == FAIL_NONE;
}

enum fail dns_challenge_set(struct node_host *host, const char *name, struct view value, struct failure *why)
{
	struct provider_record record = { .type = DNS_TXT, .value = value, .ttl_s = CHALLENGE_TTL_S };
	struct command_ctx ctx = { .host = host };
	struct dns_publication p;
	struct view ascii;
	struct buf owner;
	enum fail f;

	dns_publication_init(&p, &ctx);
	ascii = dns_check_host_name(view_str(name), &p.arena);
	buf_init(&owner, SIZE_MAX);
	buf_printf(&owner, DNS_CHALLENGE_PREFIX "%.*s", VIEW_FMT(ascii));
	record.name = buf_view(&owner);
	f = find_account(&p, ascii, why);
	if (f == FAIL_NONE)
		f = dns_publication_open(&p, ascii, why);
	if (f == FAIL_NONE)
		f = plan_make_text(&(struct plan_request){ .zone = p.zone, .claims = p.domain.claims }, record,
				   &p.arena, &p.plan, why);
	if (f == FAIL_NONE)
		f = dns_publication_apply(&p, why);
	buf_finish(&owner);
	dns_publication_finish(&p);
	return f;
}
