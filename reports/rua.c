#include "reports/rua.h"

#include "lib/base/buf.h"
#include "lib/base/domain.h"
#include "lib/base/percent.h"
#include "lib/base/tags.h"
#include "mailbox/address.h"

#include "lib/base/banned.h"

/* URIs. ------------------------------------------------------------------------------------------------------------ */

/* "10m"; RFC 7489 6.2 */
static bool read_size(struct view text, uint64_t *out)
{
	const struct view units = VIEW("kmgt");
	const size_t unit = text.len > 0 ? view_find(units, 0, ascii_lower(text.at[text.len - 1])) : units.len;
	const unsigned shift = unit < units.len ? 10 * ((unsigned)unit + 1) : 0;

	if (!view_decimal(view_sub(text, 0, text.len - (shift > 0)), UINT64_MAX, out))
		return false;
	*out = *out > UINT64_MAX >> shift ? UINT64_MAX : *out << shift;
	return true;
}

static struct view host_of(const struct rua *r)
{
	return view_from(r->target, view_find(r->target, 0, '@') + 1);
}

/* RFC 6068; header fields in the URI are ignored. */
static bool read_mailto(struct view text, struct arena *arena, struct rua *out)
{
	out->target = percent_decode(view_cut(&text, '?'), arena);
	return view_is_ascii(out->target) && domain_is_valid(host_of(out)) && !domain_is_numeric(host_of(out)) &&
	       address_local_is_valid(view_sub(out->target, 0, view_find(out->target, 0, '@')));
}

static bool read_uri(struct view text, bool allows_https, struct arena *arena, struct rua *out)
{
	const struct view mailto = VIEW("mailto:"), uri = view_cut(&text, '!');

	*out = (struct rua){ .target = uri,
			     .is_url = view_starts_nocase(uri, VIEW("https://")),
			     .size_max = UINT64_MAX };
	if (text.len > 0 && !read_size(text, &out->size_max))
		return false;
	if (out->is_url)
		return allows_https && view_find(uri, 0, '\0') == uri.len;
	return view_starts_nocase(uri, mailto) && read_mailto(view_from(uri, mailto.len), arena, out);
}

static void add(struct rua_list *list, const struct rua *r)
{
	for (unsigned i = 0; i < list->n; i++)
		if (view_equal_nocase(list->at[i].target, r->target))
			return;
	if (list->n < RUA_MAX)
		list->at[list->n++] = *r;
}

static struct rua_list read_uris(struct view text, bool allows_https, struct arena *arena)
{
	struct rua_list list = { 0 };
	struct rua r;

	while (text.len > 0)
		if (read_uri(view_trim(view_cut(&text, ',')), allows_https, arena, &r))
			add(&list, &r);
	return list;
}

/* The DNS. --------------------------------------------------------------------------------------------------------- */

/* Queries the TXT records of the name that the three parts form.  False: the query failed. */
static bool ask(const struct dns_source *dns, struct view first, const char *middle, struct view last,
		struct arena *arena, struct dns_answer *out)
{
	struct buf name;

	buf_init(&name, SIZE_MAX);
	buf_put(&name, first);
	buf_puts(&name, middle);
	buf_put(&name, last);
	dns->ask(dns->ctx, arena_copy(arena, buf_view(&name)), DNS_TXT, arena, out);
	buf_finish(&name);
	return out->outcome != DNS_TEMPFAIL && out->outcome != DNS_BOGUS;
}

static enum fail fail_dns(struct view domain, struct failure *why)
{
	return fail_with(why, FAIL_LATER, "a DNS query for the report addresses of %.*s failed", VIEW_FMT(domain));
}

/* The receiver may name other addresses, but only at the same host. */
static void add_confirmed(const struct rua *r, const struct dmarc_record *consent, struct arena *arena,
			  struct rua_list *out)
{
	const struct rua_list others = read_uris(consent->rua, false, arena);

	if (others.n == 0)
		add(out, r);
	for (unsigned i = 0; i < others.n; i++)
		if (!view_equal_nocase(host_of(&others.at[i]), host_of(r)))
			return;
	for (unsigned i = 0; i < others.n; i++)
		add(out, &others.at[i]);
}

/* RFC 7489 7.1.  False: a query failed. */
static bool add_if_authorized(const struct dns_source *dns, struct view domain, const struct rua *r,
			      struct arena *arena, struct rua_list *out)
{
	struct view ours = VIEW_NONE, theirs = VIEW_NONE;
	struct dmarc_record consent;
	struct dns_answer answer;

	if (!view_equal_nocase(host_of(r), domain) && (!dmarc_find_organization(dns, domain, arena, &ours) ||
						       !dmarc_find_organization(dns, host_of(r), arena, &theirs)))
		return false;
	if (view_equal_nocase(ours, theirs)) {
		add(out, r);
		return true;
	}
	if (!ask(dns, domain, "._report._dmarc.", host_of(r), arena, &answer))
		return false;
	for (size_t i = 0; i < answer.n; i++) {
		if (dmarc_record_parse(answer.at[i].data, &consent)) {
			add_confirmed(r, &consent, arena, out);
			break;
		}
	}
	return true;
}

enum fail rua_find_dmarc(const struct dns_source *dns, struct view domain, struct arena *arena,
			 struct dmarc_record *record, struct rua_list *out, struct failure *why)
{
	struct dmarc_found found;
	const enum verdict v = dmarc_find_record(dns, domain, arena, &found);
	bool is_certain = v != VERDICT_TEMPERROR;
	struct rua_list named = { 0 };

	*out = (struct rua_list){ 0 };
	if (v == VERDICT_PASS && view_equal(found.domain, domain)) {
		*record = found.record;
		named = read_uris(record->rua, false, arena);
	}
	for (unsigned i = 0; i < named.n; i++)
		is_certain &= add_if_authorized(dns, domain, &named.at[i], arena, out);
	return is_certain ? FAIL_NONE : fail_dns(domain, why);
}

enum fail rua_find_tls(const struct dns_source *dns, struct view domain, struct arena *arena, struct rua_list *out,
		       struct failure *why)
{
	struct view record = VIEW_NONE;
	struct dns_answer answer;
	unsigned n = 0;

	*out = (struct rua_list){ 0 };
	if (!ask(dns, VIEW_NONE, "_smtp._tls.", domain, arena, &answer))
		return fail_dns(domain, why);
	for (size_t i = 0; i < answer.n; i++) {
		struct view tags = answer.at[i].data;

		if (view_equal(view_trim(view_cut(&tags, ';')), VIEW("v=TLSRPTv1")) && n++ == 0)
			record = tags;
	}
	if (n == 1)
		*out = read_uris(tags_find(record, "rua"), true, arena);
	return FAIL_NONE;
}
