#include "lib/mailauth/dmarc.h"

#include "lib/base/domain.h"

#include "lib/base/banned.h"

/* The check of one Author Domain. */
struct evaluation {
	const struct dns_source *dns;
	struct arena *arena;
	struct view author;
	struct dmarc_found found;
	struct view organization; /* of the author; empty until it is needed */
	bool uncertain;           /* a DNS failure may have hidden a pass */
};

/* Returns the form in which domains are compared: A-labels in lower case, no final dot (RFC 9989 5.3.1, RFC 8616). */
static struct view normalize(struct view domain, struct arena *arena)
{
	const char *ascii = dns_ascii_name(domain, arena);

	return domain_normalize(ascii ? view_str(ascii) : domain, arena);
}

/* Alignment. ------------------------------------------------------------------------------------------------------- */

static struct view top_level(struct view domain)
{
	while (view_find(domain, 0, '.') < domain.len)
		(void)view_cut(&domain, '.');
	return domain;
}

static bool find_organization(struct evaluation *e, struct view domain, struct view *out)
{
	const bool found = dmarc_find_organization(e->dns, domain, e->arena, out);

	e->uncertain = e->uncertain || !found;
	return found;
}

/* A domain outside the author's organization is never looked up.  Otherwise a forger could turn "fail" into
 * "temperror" with a name server that does not answer. */
static bool is_aligned(struct evaluation *e, struct view domain, bool strict)
{
	struct view organization;

	if (view_equal(domain, e->author))
		return true;
	if (strict || !view_equal(top_level(domain), top_level(e->author)))
		return false;
	if (e->organization.len == 0 && !find_organization(e, e->author, &e->organization))
		return false;
	return domain_is_within(domain, e->organization) && find_organization(e, domain, &organization) &&
	       view_equal(organization, e->organization);
}

/* True if SPF or DKIM passed for a domain that is aligned with the author. */
static bool authenticates(struct evaluation *e, enum verdict v, struct view domain, bool strict)
{
	if ((v != VERDICT_PASS && v != VERDICT_TEMPERROR) || !is_aligned(e, normalize(domain, e->arena), strict))
		return false;
	e->uncertain = e->uncertain || v == VERDICT_TEMPERROR;
	return v == VERDICT_PASS;
}

static bool passes_spf(struct evaluation *e, const struct dmarc_input *q)
{
	return authenticates(e, q->spf, q->sender, e->found.record.strict_spf);
}

static bool passes_dkim(struct evaluation *e, const struct dmarc_input *q)
{
	bool passed = false;

	for (unsigned i = 0; i < q->n_dkim && !passed; i++)
		passed = authenticates(e, q->dkim[i].verdict, q->dkim[i].domain, e->found.record.strict_dkim);
	return passed;
}

/* The policy. ------------------------------------------------------------------------------------------------------ */

/* Only NXDOMAIN for the name itself counts, not for the target of its CNAME (RFC 9989 A.4, RFC 8020). */
static bool author_exists(struct evaluation *e)
{
	struct dns_answer answer;

	e->dns->ask(e->dns->ctx, e->author, DNS_A, e->arena, &answer);
	e->uncertain = e->uncertain || answer.outcome == DNS_TEMPFAIL || answer.outcome == DNS_BOGUS;
	return answer.outcome != DNS_NO_NAME || (answer.canonical.len > 0 && !view_equal(answer.canonical, e->author));
}

/* RFC 9989 4.10.1 */
static enum dmarc_policy requested_policy(struct evaluation *e)
{
	const struct dmarc_record *r = &e->found.record;

	if (view_equal(e->found.domain, e->author))
		return r->p;
	return r->np == r->sp || author_exists(e) ? r->sp : r->np;
}

/* Test mode lowers the policy by one level (RFC 9989 4.7), as does falling outside pct= (RFC 7489 6.6.4). */
static enum dmarc_policy applied_policy(enum dmarc_policy requested, const struct dmarc_record *r, unsigned dice)
{
	return requested != DMARC_NOTHING && (r->testing || dice >= r->percent) ? requested - 1 : requested;
}

enum verdict dmarc_check(const struct dns_source *dns, const struct dmarc_input *q, struct arena *arena,
			 enum dmarc_policy *policy)
{
	struct evaluation e = { .dns = dns, .arena = arena, .author = normalize(q->from, arena) };
	const enum verdict v = dmarc_find_record(dns, e.author, arena, &e.found);
	enum dmarc_policy requested;

	*policy = DMARC_NOTHING;
	if (v != VERDICT_PASS || passes_spf(&e, q) || passes_dkim(&e, q))
		return v;
	requested = requested_policy(&e);
	if (e.uncertain) /* RFC 9989 5.3.6 */
		return VERDICT_TEMPERROR;
	*policy = applied_policy(requested, &e.found.record, q->dice);
	return VERDICT_FAIL;
}

bool dmarc_explain(const struct dns_source *dns, const struct dmarc_input *q, struct arena *arena,
		   struct dmarc_detail *out)
{
	struct evaluation e = { .dns = dns, .arena = arena, .author = normalize(q->from, arena) };

	if (dmarc_find_record(dns, e.author, arena, &e.found) != VERDICT_PASS)
		return false;
	*out = (struct dmarc_detail){ .author = e.author, .found = e.found };
	out->spf_aligned = passes_spf(&e, q);
	out->dkim_aligned = passes_dkim(&e, q);
	if (!out->spf_aligned && !out->dkim_aligned)
		out->requested = requested_policy(&e);
	return true;
}
