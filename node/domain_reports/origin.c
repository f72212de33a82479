#include "node/domain_reports/origin.h"

#include "lib/base/network.h"
#include "lib/mailauth/spf.h"
#include "lib/net/own_address.h"
#include "node/domain_reports/system_table.h"
#include "queue/route.h"
#include "queue/signing.h"

#include "lib/base/banned.h"

#define HOSTS_MAX      64u /* names of ours that are looked up; ours, as are these: */
#define ADDRESSES_MAX  256u
#define SPF_CHECKS_MAX 16u /* for one report */

/* What is ours. */
struct our_site {
	struct node *node;
	const struct dns_source *dns;
	struct view domain;
	struct arena *arena;
	struct view hosts[HOSTS_MAX];
	struct network addresses[ADDRESSES_MAX];
	unsigned n_hosts, n_addresses, spf_checks;
	struct table_records keys;
};

/* `bytes`: 4 or 16 */
static void add_address(struct our_site *s, struct view bytes)
{
	struct network address = { .at = { [10] = 0xff, [11] = 0xff }, .bits = 8 * sizeof(address.at) };

	if (bytes.len == 0 || bytes.len > sizeof(address.at) || s->n_addresses == ADDRESSES_MAX)
		return;
	memcpy(address.at + sizeof(address.at) - bytes.len, bytes.at, bytes.len);
	s->addresses[s->n_addresses++] = address;
}

static bool is_our_host(const struct our_site *s, struct view name)
{
	for (unsigned i = 0; i < s->n_hosts; i++)
		if (view_equal_nocase(s->hosts[i], name))
			return true;
	return false;
}

static bool is_our_address(const struct our_site *s, struct view text)
{
	struct network address;

	if (!network_read(text, &address))
		return false;
	for (unsigned i = 0; i < s->n_addresses; i++)
		if (network_overlaps(&s->addresses[i], &address))
			return true;
	return false;
}

static void add_addresses(struct our_site *s, struct view name, enum dns_type type)
{
	struct dns_answer answer;

	s->dns->ask(s->dns->ctx, name, type, s->arena, &answer);
	for (size_t i = 0; i < answer.n; i++)
		add_address(s, answer.at[i].data);
}

static void add_host(struct our_site *s, struct view name)
{
	struct network literal;

	if (name.len == 0 || s->n_hosts == HOSTS_MAX || is_our_host(s, name))
		return;
	s->hosts[s->n_hosts++] = arena_copy(s->arena, name);
	if (network_read(name, &literal)) {
		add_address(s, view_of(literal.at, sizeof(literal.at)));
		return;
	}
	add_addresses(s, name, DNS_A);
	add_addresses(s, name, DNS_AAAA);
}

static void add_nodes(struct our_site *s)
{
	struct directory *d = node_directory(s->node);
	struct directory_node member;
	uint8_t own[16];

	add_address(s, own_address_of_version(4, own));
	add_address(s, own_address_of_version(16, own));
	add_host(s, view_str(s->node->name));
	for (size_t i = 0; i < directory_count(d, DIRECTORY_NODES); i++)
		if (directory_node_at(d, i, &member) && !member.left && member.n_grants == 0)
			add_host(s, member.name);
	directory_unref(&d);
}

static void add_mx_hosts(struct our_site *s)
{
	struct dns_answer answer;

	s->dns->ask(s->dns->ctx, s->domain, DNS_MX, s->arena, &answer);
	for (size_t i = 0; i < answer.n; i++)
		add_host(s, answer.at[i].name);
}

static enum fail add_relays_and_keys(struct our_site *s, struct failure *why)
{
	struct table_records routes = { 0 };
	enum fail f = system_table_read(s->node, ROUTES_TABLE, VIEW(""), &routes, why);
	struct route route;

	for (size_t i = 0; i < routes.n && f == FAIL_NONE; i++)
		if (route_read(routes.at[i], &route))
			add_host(s, route.host);
	table_records_finish(&routes);
	return f == FAIL_NONE ? system_table_read(s->node, DKIM_TABLE, s->domain, &s->keys, why) : f;
}

/* Rows. ------------------------------------------------------------------------------------------------------------ */

/* Finds a signature with one of our selectors. */
static bool find_our_signature(const struct our_site *s, const struct report_row *row, struct report_signature *out)
{
	struct view list = row->field[REPORT_SIGNATURES];
	struct signing_key key;

	while (report_next_signature(&list, out))
		for (size_t i = 0; i < s->keys.n; i++)
			if (signing_key_read(s->keys.at[i], &key) && view_equal_nocase(key.domain, out->domain) &&
			    view_equal_nocase(key.selector, out->selector))
				return true;
	return false;
}

/* A provider's relay sends from other addresses than those of its name; our SPF record includes them. */
static bool is_allowed_by_spf(struct our_site *s, struct view source)
{
	struct spf_client client = { .helo = s->domain,
				     .here = view_str(s->node->name),
				     .unix_s = clock_unix_s(s->node->clock) };
	struct network address;
	struct view explanation;

	if (!network_read(source, &address) || s->spf_checks == SPF_CHECKS_MAX)
		return false;
	s->spf_checks++;
	client.address = view_of(address.at, sizeof(address.at));
	return spf_check(s->dns, &client, s->arena, &explanation) == VERDICT_PASS;
}

static bool is_said_to_be_forwarded(const struct report_row *row)
{
	const struct view reason = row->field[REPORT_REASON];

	return view_equal_nocase(reason, VIEW("forwarded")) || view_equal_nocase(reason, VIEW("mailing_list")) ||
	       view_equal_nocase(reason, VIEW("trusted_forwarder"));
}

/* A forwarder can break a signature, but cannot make its key unusable, which is what "permerror" means. */
static enum report_origin judge_dmarc(struct our_site *s, const struct report_row *row)
{
	struct report_signature signature;

	if (is_our_address(s, row->field[REPORT_SOURCE]))
		return REPORT_OWN;
	if (is_said_to_be_forwarded(row))
		return REPORT_FORWARDED;
	if (!find_our_signature(s, row, &signature))
		return REPORT_OTHER;
	if (view_equal(row->field[REPORT_SPF], VIEW("pass")) || view_equal(signature.result, VIEW("permerror")) ||
	    is_allowed_by_spf(s, row->field[REPORT_SOURCE]))
		return REPORT_OWN;
	return REPORT_FORWARDED;
}

/* Successes and failures of a policy name no host. */
static enum report_origin judge_tls(const struct our_site *s, const struct report_row *row)
{
	const struct view mx = row->field[REPORT_MX], address = row->field[REPORT_MX_ADDRESS];

	return mx.len + address.len == 0 || is_our_host(s, mx) || is_our_address(s, address) ? REPORT_OWN
											     : REPORT_OTHER;
}

/* The SPF checks go to the rows that matter most. */
static int compare_urgency(const void *a, const void *b)
{
	const struct report_row *x = a, *y = b;
	const int order = report_row_failed(REPORT_DMARC, y) - report_row_failed(REPORT_DMARC, x);

	return order != 0 ? order : (x->count < y->count) - (x->count > y->count);
}

static void judge_rows(struct our_site *s, struct report *r)
{
	const size_t n = report_count_rows(r);
	struct report_row *rows = report_rows(r, s->arena);

	qsort(rows, n, sizeof(rows[0]), compare_urgency);
	report_clear_rows(r);
	for (struct report_row *row = rows; row < rows + n; row++) {
		row->field[REPORT_ORIGIN] =
			report_origin_name(r->kind == REPORT_DMARC ? judge_dmarc(s, row) : judge_tls(s, row));
		(void)report_add(r, row);
	}
}

enum fail origin_judge_rows(struct node *n, const struct dns_source *dns, struct view domain, struct report *r,
			    struct failure *why)
{
	struct our_site *s = arena_alloc(&r->arena, sizeof(*s));
	enum fail f = FAIL_NONE;

	*s = (struct our_site){ .node = n, .dns = dns, .domain = domain, .arena = &r->arena };
	add_nodes(s);
	if (r->kind == REPORT_DMARC)
		f = add_relays_and_keys(s, why);
	else
		add_mx_hosts(s);
	if (f == FAIL_NONE)
		judge_rows(s, r);
	table_records_finish(&s->keys);
	return f;
}
