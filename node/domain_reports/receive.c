#include "node/domain_reports/receive.h"

#include "helper/tasks.h"
#include "helper/verify.h"
#include "lib/base/domain.h"
#include "lib/base/log.h"
#include "lib/base/network.h"
#include "mailbox/subaddress.h"
#include "mailbox/system_account.h"
#include "mime/field.h"
#include "node/domain_reports/origin.h"
#include "node/domain_reports/system_table.h"
#include "reports/mail.h"
#include "reports/stored.h"
#include "smtpd/authors.h"

#include "lib/base/banned.h"

#define AHEAD_MAX_S (2 * REPORT_DAY_S) /* how far in the future a report's period may end */

struct receiving {
	struct node *node;
	const struct report_arrival *arrival;
	struct view message;
	struct dns_source dns;
	int64_t deadline_ms;  /* steady: for DNS queries */
	struct view author;   /* the domain of the From header field */
	struct view reporter; /* its Organizational Domain */
	bool is_signed;       /* as a whole, by the reporter; or written by a trusted client */
	struct view domain;   /* ours, which the report is about */
	struct report report; /* its arena has all the above */
};

bool report_is_our_address(struct node *n, struct view address)
{
	struct directory *d = node_directory(n);
	const struct view local = view_cut(&address, '@'), base = subaddress_base(d, local, address);

	directory_unref(&d);
	return view_equal_nocase(base, VIEW("postmaster")) && system_table_is_usable(n);
}

static void ask(void *ctx, struct view name, enum dns_type type, struct arena *arena, struct dns_answer *out)
{
	const struct receiving *r = ctx;
	struct node *n = r->node;

	if (n->clock->steady_ms(n->clock) < r->deadline_ms && !atomic_load(&n->draining))
		dns_await(n->dns, name, type, arena, out);
	else
		*out = (struct dns_answer){ .outcome = DNS_TEMPFAIL, .trouble = "timed out" };
}

/* The reporter. ---------------------------------------------------------------------------------------------------- */

static struct view domain_of(struct view address)
{
	while (view_find(address, 0, '@') < address.len)
		(void)view_cut(&address, '@');
	return address;
}

static bool find_author(struct receiving *r)
{
	struct smtp_authors *authors = arena_alloc(&r->report.arena, sizeof(*authors));
	const char *ascii;

	if (!smtp_authors_read(r->message, &r->report.arena, authors) || authors->n != 1)
		return false;
	ascii = dns_ascii_name(domain_of(authors->at[0]), &r->report.arena);
	r->author = r->reporter = report_copy_name(&r->report, view_str(ascii ? ascii : ""));
	return domain_is_valid(r->author);
}

/* A trusted gateway also passes on the mail of strangers, to which it adds a Received field, as this node does. */
static bool is_written_by_trusted_client(const struct receiving *r)
{
	unsigned hops = 0;
	struct field f;
	size_t at = 0;

	while (field_next(r->message, &at, &f))
		hops += view_equal_nocase(f.name, VIEW("Received"));
	return r->arrival->is_trusted && hops <= 1;
}

/* RFC 7489 7.2.1.1 asks for an aligned pass.  That does not depend on the reporter's publishing a policy. */
static enum fail authenticate(struct receiving *r, struct failure *why)
{
	const struct smtp_delivery *d = r->arrival->delivery;
	struct network client = { 0 };
	const struct verify_request q = { .input = { .client = { .address = view_of(client.at, sizeof(client.at)),
								 .helo = d->client,
								 .sender = d->reverse_path,
								 .here = view_str(r->node->name),
								 .unix_s = clock_unix_s(r->node->clock) },
						     .message = r->message },
					  .organization_of = r->author };
	struct verify_result verified;
	const struct auth_results *results = &verified.results;
	enum fail f;

	(void)network_read(r->arrival->client, &client);
	f = helper_verify(r->node->helpers, &r->dns, &q, &r->report.arena, &verified, why);
	if (f != FAIL_NONE)
		return f;
	if (verified.organization.len == 0)
		return fail_with(why, FAIL_LATER, "a DNS query about its sender failed");
	r->reporter = verified.organization;
	for (const struct dkim_result *s = results->dkim; s < results->dkim + results->n_dkim; s++)
		r->is_signed |=
			s->verdict == VERDICT_PASS && !s->has_length && domain_is_within(s->domain, r->reporter);
	if (r->is_signed || (results->spf == VERDICT_PASS && domain_is_within(results->sender, r->reporter)))
		return FAIL_NONE;
	return fail_with(why, FAIL_REFUSED, "neither DKIM nor SPF shows that %.*s sent it", VIEW_FMT(r->reporter));
}

static enum fail find_reporter(struct receiving *r, struct failure *why)
{
	if (!find_author(r))
		return fail_with(why, FAIL_REFUSED, "its From header field has no single valid address");
	r->is_signed = is_written_by_trusted_client(r);
	return r->is_signed ? FAIL_NONE : authenticate(r, why);
}

/* The report. ------------------------------------------------------------------------------------------------------ */

/* Returns the longest local domain that `name` is within; empty if there is none. */
static struct view find_local_domain(struct receiving *r, struct view name)
{
	struct directory *d = node_directory(r->node);
	struct view best = VIEW_NONE;

	for (size_t i = 0; i < directory_count(d, DIRECTORY_DOMAINS); i++) {
		struct view domain = directory_record(d, DIRECTORY_DOMAINS, i)->name, utf8;

		if (!view_is_ascii(domain))
			(void)address_domain_forms(domain, &r->report.arena, &domain, &utf8);
		if (domain.len > best.len && domain_is_within(name, domain))
			best = arena_copy(&r->report.arena, domain);
	}
	directory_unref(&d);
	return best;
}

/* A TLS report may have policies of several domains.  With DANE, such a domain is the name of an MX host. */
static bool has_foreign_policy(struct receiving *r)
{
	const struct report_row *rows = report_rows(&r->report, &r->report.arena);

	for (size_t i = 0; i < report_count_rows(&r->report); i++)
		if (!domain_is_within(rows[i].field[REPORT_DOMAIN], r->domain) &&
		    !view_equal(rows[i].field[REPORT_POLICY_TYPE], VIEW("tlsa")))
			return true;
	return false;
}

static enum fail check_report(struct receiving *r, struct failure *why)
{
	const struct report *report = &r->report;

	if (!report_mail_is_announced(r->message) && !domain_is_within(domain_of(report->contact), r->reporter))
		return fail_with(why, FAIL_NOTFOUND, "somebody has forwarded the report");
	if (report->kind == REPORT_TLS && !r->is_signed) /* RFC 8460 3 */
		return fail_with(why, FAIL_REFUSED,
				 "a TLS report needs a DKIM signature of %.*s without l=", VIEW_FMT(r->reporter));
	r->domain = find_local_domain(r, report->domain);
	if (r->domain.len == 0 || (report->kind == REPORT_TLS && has_foreign_policy(r)))
		return fail_with(why, FAIL_REFUSED, "it is about a domain that is not local");
	if (report->end_s > clock_unix_s(r->node->clock) + AHEAD_MAX_S)
		return fail_with(why, FAIL_REFUSED, "its period ends in the future");
	return FAIL_NONE;
}

static enum fail admit(struct node *n, struct view name, struct failure *why)
{
	struct objstore_stats stats;
	struct home *h = NULL;
	struct source s;
	enum fail f;

	objstore_stats(n->store, &stats);
	if (stats.full) /* a record would be written to the reserve, which is for deleting */
		return fail_with(why, FAIL_FULL, "the disk is full");
	source_blocking(&s, n->store);
	f = home_load_user(&s, CLUSTER_HOME, &h, why);
	if (h)
		f = stored_reports_admit(h, &s, name, why);
	home_unref(&h);
	return f;
}

static enum fail store(struct receiving *r, struct failure *why)
{
	struct buf name, edits;
	enum fail f;

	buf_init(&name, SIZE_MAX);
	buf_init(&edits, SIZE_MAX);
	stored_report_put(&r->report, r->domain, r->reporter, &name, &edits);
	f = admit(r->node, buf_view(&name), why);
	if (f == FAIL_NONE)
		f = system_table_change(r->node, REPORTS_TABLE, buf_view(&name), buf_view(&edits), why);
	buf_finish(&edits);
	buf_finish(&name);
	return f;
}

static enum fail receive(struct receiving *r, struct failure *why)
{
	enum fail f = find_reporter(r, why); /* (I2) */

	if (f == FAIL_NONE)
		f = helper_read_report(r->node->helpers, r->message, &r->report, why);
	if (f == FAIL_NONE)
		f = check_report(r, why);
	if (f == FAIL_NONE)
		f = origin_judge_rows(r->node, &r->dns, r->domain, &r->report, why);
	return f == FAIL_NONE ? store(r, why) : f;
}

static void log_stored(const struct receiving *r, bool is_duplicate)
{
	struct log_line l;

	log_begin(&l, LOG_INFO, is_duplicate ? "report-repeated" : "report-stored");
	log_view(&l, "id", r->arrival->delivery->id);
	log_text(&l, "kind", report_kind_name(r->report.kind));
	log_view(&l, "domain", r->domain);
	log_view(&l, "reporter", r->reporter);
	log_view(&l, "trace", r->arrival->delivery->trace_id);
	log_end(&l);
}

static void log_not_stored(const struct receiving *r, const struct failure *why)
{
	struct log_line l;

	log_begin(&l, LOG_INFO, "report-not-stored");
	log_view(&l, "id", r->arrival->delivery->id);
	log_text(&l, "error", why->text);
	log_text(&l, "meaning", "the message is delivered as ordinary mail");
	log_view(&l, "trace", r->arrival->delivery->trace_id);
	log_end(&l);
}

enum fail report_receive(struct node *n, const struct report_arrival *a, struct failure *outcome)
{
	struct receiving r = { .node = n,
			       .arrival = a,
			       .message = view_of(a->delivery->message->at, a->delivery->message->len),
			       .dns = { ask, &r },
			       .deadline_ms = n->clock->steady_ms(n->clock) + REPORT_DNS_TIMEOUT_MS };
	enum fail f;

	report_init(&r.report, REPORT_DMARC);
	f = receive(&r, outcome);
	if (f == FAIL_NONE || f == FAIL_EXISTS) {
		log_stored(&r, f == FAIL_EXISTS);
		(void)fail_with(outcome, f, "%s report of %.*s about %.*s; it is shown under Reports",
				r.report.kind == REPORT_DMARC ? "DMARC" : "TLS", VIEW_FMT(r.reporter),
				VIEW_FMT(r.domain));
	} else if (r.report.id.len > 0 || report_mail_is_announced(r.message)) {
		log_not_stored(&r, outcome);
	}
	report_finish(&r.report);
	return f;
}
