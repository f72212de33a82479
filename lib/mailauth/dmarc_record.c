#include "lib/mailauth/dmarc_record.h"

#include "lib/base/buf.h"

#include "lib/base/banned.h"

#define DNS_NAME_MAX     253u /* bytes as text; RFC 1035 2.3.4 */
#define WALK_QUERIES_MAX 8u   /* RFC 9989 4.10 */

/* Syntax. ---------------------------------------------------------------------------------------------------------- */

/* Returns how many tags have this name, and sets *value to the first.  Unlike in DKIM (lib/base/tags.h), case is
 * ignored.
 */
static unsigned find_tag(struct view text, const char *name, struct view *value)
{
	unsigned n = 0;

	*value = VIEW_NONE;
	while (text.len > 0) {
		struct view tag = view_cut(&text, ';');

		if (view_equal_nocase(view_trim(view_cut(&tag, '=')), view_str(name)) && n++ == 0)
			*value = view_trim(tag);
	}
	return n;
}

static struct view tag_value(struct view text, const char *name)
{
	struct view value;

	(void)find_tag(text, name, &value);
	return value;
}

static bool tag_is(struct view text, const char *name, const char *value)
{
	return view_equal_nocase(tag_value(text, name), view_str(value));
}

const char *dmarc_policy_name(enum dmarc_policy policy)
{
	static const char *const words[] = { [DMARC_NOTHING] = "none",
					     [DMARC_QUARANTINE] = "quarantine",
					     [DMARC_REJECT] = "reject" };

	return words[policy];
}

/* Leaves *policy as it is if the tag is absent.  False: it is invalid or repeated. */
static bool read_policy(struct view text, const char *name, enum dmarc_policy *policy)
{
	struct view value;
	const unsigned n = find_tag(text, name, &value);

	for (enum dmarc_policy p = DMARC_NOTHING; n == 1 && p <= DMARC_REJECT; p++) {
		if (view_equal_nocase(value, view_str(dmarc_policy_name(p)))) {
			*policy = p;
			return true;
		}
	}
	return n == 0;
}

/* sp= defaults to p=, and np= to sp=. */
static bool read_policies(struct view text, struct dmarc_record *out)
{
	if (tag_value(text, "p").len == 0 || !read_policy(text, "p", &out->p))
		return false;
	out->sp = out->p;
	if (!read_policy(text, "sp", &out->sp))
		return false;
	out->np = out->sp;
	return read_policy(text, "np", &out->np);
}

static bool names_uri(struct view list)
{
	while (list.len > 0) {
		struct view rest = view_trim(view_cut(&list, ',')), scheme = view_cut(&rest, ':');

		if (scheme.len > 0 && rest.len > 0)
			return true;
	}
	return false;
}

bool dmarc_record_parse(struct view text, struct dmarc_record *out)
{
	struct view tags = text;
	uint64_t percent = 100;

	if (!view_equal(tag_value(view_cut(&tags, ';'), "v"), VIEW("DMARC1")))
		return false;
	(void)view_decimal(tag_value(tags, "pct"), 100, &percent);
	*out = (struct dmarc_record){ .text = text,
				      .rua = tag_value(tags, "rua"),
				      .wants_reports = names_uri(tag_value(tags, "rua")),
				      .testing = tag_is(tags, "t", "y"),
				      .percent = (unsigned)percent,
				      .strict_dkim = tag_is(tags, "adkim", "s"),
				      .strict_spf = tag_is(tags, "aspf", "s") };
	if (tag_is(tags, "psd", "y"))
		out->psd = DMARC_PSD_YES;
	if (tag_is(tags, "psd", "n"))
		out->psd = DMARC_PSD_NO;
	out->has_policy = read_policies(tags, out);
	if (!out->has_policy)
		out->p = out->sp = out->np = DMARC_NOTHING;
	return true;
}

/* The tree walk. --------------------------------------------------------------------------------------------------- */

/* The records on the way from a domain to the root, the longest name first. */
struct walk {
	struct dmarc_found at[WALK_QUERIES_MAX];
	unsigned n;
};

static size_t count_labels(struct view domain)
{
	size_t n = domain.len > 0;

	for (size_t i = 0; i < domain.len; i++)
		n += domain.at[i] == '.';
	return n;
}

static struct view last_labels(struct view domain, size_t n)
{
	for (size_t labels = count_labels(domain); labels > n; labels--)
		(void)view_cut(&domain, '.');
	return domain;
}

/* Adds the record at `domain` to the walk.  Several records count as none.  False: the query failed. */
static bool visit(const struct dns_source *dns, struct view domain, struct arena *arena, struct walk *w)
{
	struct dns_answer answer = { .outcome = DNS_NO_NAME };
	struct dmarc_found found = { .domain = domain };
	unsigned n = 0;
	struct buf name;

	buf_init(&name, DNS_NAME_MAX);
	buf_puts(&name, "_dmarc.");
	buf_put(&name, domain);
	if (buf_fits(&name))
		dns->ask(dns->ctx, arena_copy(arena, buf_view(&name)), DNS_TXT, arena, &answer);
	buf_finish(&name);
	if (answer.outcome == DNS_TEMPFAIL || answer.outcome == DNS_BOGUS)
		return false;
	for (size_t i = 0; i < answer.n; i++)
		n += dmarc_record_parse(answer.at[i].data, &found.record);
	if (n == 1)
		w->at[w->n++] = found;
	return true;
}

static const struct dmarc_found *topmost(const struct walk *w)
{
	return w->n > 0 ? &w->at[w->n - 1] : NULL;
}

/* Visits the parents of `domain` until a record has psd=y or psd=n.  False: a query failed.
 *
 * A failure at the top-level domain is ignored if the name below it has a record: a TLD must publish psd=y or nothing
 * (5.2), and both make that name the Organizational Domain. */
static bool visit_parents(const struct dns_source *dns, struct view domain, struct arena *arena, struct walk *w)
{
	size_t labels = count_labels(domain);

	if (labels > WALK_QUERIES_MAX)
		labels = WALK_QUERIES_MAX;
	while (labels-- > 1 && (w->n == 0 || topmost(w)->record.psd == DMARC_PSD_UNKNOWN))
		if (!visit(dns, last_labels(domain, labels), arena, w))
			return labels == 1 && w->n > 0 && count_labels(topmost(w)->domain) == 2;
	return true;
}

static struct view organization_of(struct view domain, const struct walk *w)
{
	const struct dmarc_found *top = topmost(w);

	if (!top)
		return domain;
	return top->record.psd == DMARC_PSD_YES ? last_labels(domain, count_labels(top->domain) + 1) : top->domain;
}

bool dmarc_find_organization(const struct dns_source *dns, struct view domain, struct arena *arena, struct view *out)
{
	struct walk w = { 0 };

	if (!visit(dns, domain, arena, &w) || !visit_parents(dns, domain, arena, &w))
		return false;
	*out = organization_of(domain, &w);
	return true;
}

enum verdict dmarc_find_record(const struct dns_source *dns, struct view domain, struct arena *arena,
			       struct dmarc_found *out)
{
	struct walk w = { 0 };
	struct view organization;

	if (!visit(dns, domain, arena, &w) || (w.n == 0 && !visit_parents(dns, domain, arena, &w)))
		return VERDICT_TEMPERROR;
	if (w.n == 0)
		return VERDICT_NONE;
	organization = organization_of(domain, &w);
	*out = *topmost(&w);
	for (unsigned i = 0; i < w.n; i++)
		if (view_equal(w.at[i].domain, organization))
			*out = w.at[i];
	return out->record.has_policy || out->record.wants_reports ? VERDICT_PASS : VERDICT_PERMERROR;
}
