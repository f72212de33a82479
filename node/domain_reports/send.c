#include "node/domain_reports/send.h"

#include "lib/base/log.h"
#include "lib/net/fetch.h"
#include "mime/encode.h"
#include "node/domain_reports/system_table.h"
#include "queue/notice_header.h"
#include "queue/outbound/notice.h"
#include "queue/signing.h"
#include "reports/dmarc_xml.h"
#include "reports/pack.h"
#include "reports/rua.h"
#include "reports/tls_json.h"

#include "lib/base/banned.h"

#define BOUNDARY "=_report" /* neither base64 nor our text has a line that begins with "--" */

/* One report while it is being sent. */
struct report_sending {
	struct node *node;
	struct report_period period;
	struct report *report; /* its arena is used for all else */
	struct view submitter;
	const atomic_bool *stop;
	struct buf file; /* compressed */
};

static void ask(void *dns, struct view name, enum dns_type type, struct arena *arena, struct dns_answer *out)
{
	dns_ask(dns, name, type, arena, out);
}

/* Moves the text into the arena. */
static struct view keep(struct arena *arena, struct buf *text)
{
	const struct view kept = arena_copy(arena, buf_view(text));

	buf_finish(text);
	return kept;
}

/* The submitter. --------------------------------------------------------------------------------------------------- */

/* The queue activates a pending key when it first finds the key's record. */
static bool will_sign(struct node *n, const struct signing_key *key, struct arena *arena)
{
	struct dns_answer answer;
	struct buf name;

	if (!signing_key_is_pending(key))
		return signing_key_is_active(key);
	buf_init(&name, SIZE_MAX);
	buf_printf(&name, "%.*s._domainkey.%.*s", VIEW_FMT(key->selector), VIEW_FMT(key->domain));
	dns_ask(n->dns, keep(arena, &name), DNS_TXT, arena, &answer);
	return answer.n > 0;
}

static const struct record *find_domain(const struct directory *d, struct view name)
{
	for (size_t i = 0; i < directory_count(d, DIRECTORY_DOMAINS); i++)
		if (view_equal_nocase(directory_record(d, DIRECTORY_DOMAINS, i)->name, name))
			return directory_record(d, DIRECTORY_DOMAINS, i);
	return NULL;
}

enum fail reports_find_submitter(struct node *n, struct arena *arena, struct view *out, struct failure *why)
{
	struct directory *d = node_directory(n);
	struct table_records keys = { 0 };
	enum fail f = system_table_read(n, DKIM_TABLE, VIEW(""), &keys, why);
	const struct record *oldest = NULL;
	struct signing_key key;

	for (size_t i = 0; i < keys.n && f == FAIL_NONE; i++) {
		const struct record *domain = signing_key_read(keys.at[i], &key) ? find_domain(d, key.domain) : NULL;

		if (domain && (!oldest || record_origin(domain).clock < record_origin(oldest).clock) &&
		    will_sign(n, &key, arena))
			oldest = domain;
	}
	if (oldest)
		*out = arena_copy(arena, oldest->name);
	else if (f == FAIL_NONE)
		f = fail_with(why, FAIL_NOTFOUND, "no domain has a published DKIM key to sign them with");
	table_records_finish(&keys);
	directory_unref(&d);
	return f;
}

/* The report. ------------------------------------------------------------------------------------------------------ */

/* The id is the same whichever node makes the report, so that the receiver can discard a second copy. */
static void describe(const struct report_sending *s)
{
	struct report *r = s->report;
	struct buf text;

	r->organization = s->submitter;
	r->begin_s = s->period.day * REPORT_DAY_S;
	r->end_s = r->begin_s + REPORT_DAY_S - 1;
	buf_init(&text, SIZE_MAX);
	buf_printf(&text, "postmaster@%.*s", VIEW_FMT(s->submitter));
	r->contact = keep(&r->arena, &text);
	buf_init(&text, SIZE_MAX);
	buf_printf(&text, "%s.%lld.%.*s@%.*s", report_kind_name(r->kind), (long long)r->begin_s, VIEW_FMT(r->domain),
		   VIEW_FMT(s->submitter));
	r->id = keep(&r->arena, &text);
}

static void make_file(struct report_sending *s, const struct dmarc_record *policy)
{
	struct buf text;

	describe(s);
	buf_init(&text, SIZE_MAX);
	if (s->report->kind == REPORT_DMARC)
		dmarc_xml_put(s->report, policy, &text);
	else
		tls_json_put(s->report, &text);
	report_gzip(buf_view(&text), &s->file);
	buf_finish(&text);
}

/* Identifies the sending of this report to this recipient. */
static struct guid seed_of(const struct report_sending *s, const struct rua *to)
{
	struct buf text;

	buf_init(&text, SIZE_MAX);
	counts_put_prefix(s->period, &text);
	buf_printf(&text, "report\n%.*s\n%.*s", VIEW_FMT(s->report->domain), VIEW_FMT(to->target));
	return guid_of_text(keep(&s->report->arena, &text));
}

/* By mail: RFC 7489 7.2.1.1, RFC 8460 5.3. ------------------------------------------------------------------------- */

static void put_header(const struct report_sending *s, const struct notice *notice, struct buf *out)
{
	struct report *r = s->report;
	struct notice_header header = { .to = notice->to,
					.date_s = clock_unix_s(s->node->clock),
					.id = notice->seed,
					.domain = s->submitter,
					.content_type = VIEW("multipart/mixed; boundary=\"" BOUNDARY "\"") };
	struct buf subject;

	buf_init(&subject, SIZE_MAX);
	buf_printf(&subject, "Report Domain: %.*s Submitter: %.*s\r\n Report-ID: <%.*s>", VIEW_FMT(r->domain),
		   VIEW_FMT(s->submitter), VIEW_FMT(r->id));
	header.subject = keep(&r->arena, &subject);
	if (r->kind == REPORT_TLS) {
		buf_printf(out, "TLS-Report-Domain: %.*s\r\nTLS-Report-Submitter: %.*s\r\n", VIEW_FMT(r->domain),
			   VIEW_FMT(s->submitter));
		header.content_type = VIEW("multipart/report; report-type=\"tlsrpt\"; boundary=\"" BOUNDARY "\"");
	}
	notice_header_put(&header, out);
}

static void put_body(const struct report_sending *s, struct buf *out)
{
	const struct report *r = s->report;
	const bool is_tls = r->kind == REPORT_TLS;

	buf_printf(out,
		   "--" BOUNDARY "\r\nContent-Type: text/plain; charset=us-ascii\r\n\r\n"
		   "This is %s report from %.*s about %.*s.\r\n\r\n",
		   is_tls ? "an SMTP TLS" : "a DMARC aggregate", VIEW_FMT(s->submitter), VIEW_FMT(r->domain));
	buf_printf(out,
		   "--" BOUNDARY "\r\nContent-Type: application/%s\r\nContent-Transfer-Encoding: base64\r\n"
		   "Content-Disposition: attachment;\r\n filename=\"%.*s!%.*s!%lld!%lld.%s.gz\"\r\n\r\n",
		   is_tls ? "tlsrpt+gzip" : "gzip", VIEW_FMT(s->submitter), VIEW_FMT(r->domain), (long long)r->begin_s,
		   (long long)r->end_s, is_tls ? "json" : "xml");
	encode_base64(buf_view(&s->file), true, out);
	buf_puts(out, "--" BOUNDARY "--\r\n");
}

static enum fail send_by_mail(const struct report_sending *s, const struct rua *to, struct failure *why)
{
	struct notice notice = { .to = to->target,
				 .seed = seed_of(s, to),
				 .remember = true,
				 .report = s->report->kind == REPORT_TLS ? QUEUE_TLS_REPORT : QUEUE_DMARC_REPORT };
	struct buf text;
	enum fail f;

	buf_init(&text, SIZE_MAX);
	put_header(s, &notice, &text);
	put_body(s, &text);
	notice.text = buf_view(&text);
	if (text.len > to->size_max)
		f = fail_with(why, FAIL_REFUSED, "the report has %zu bytes, more than the address accepts", text.len);
	else if ((f = sender_send_notice(s->node->sender, &notice, why)) != FAIL_NONE)
		f = FAIL_FULL; /* whatever the class, the failure is this node's */
	buf_finish(&text);
	return f;
}

/* By HTTPS: RFC 8460 5.4. ------------------------------------------------------------------------------------------ */

static bool is_stopping(void *sending)
{
	return atomic_load(((const struct report_sending *)sending)->stop);
}

static enum fail post(struct report_sending *s, const struct rua *to, struct failure *why)
{
	static const char *const headers[] = { "Content-Type: application/tlsrpt+gzip", NULL };
	struct conf *conf = node_conf(s->node);
	const struct fetch request = { .url = arena_str(&s->report->arena, to->target),
				       .guard = &conf->outbound_guard,
				       .headers = headers,
				       .body = buf_view(&s->file),
				       .is_cancelled = is_stopping,
				       .ctx = s };
	struct fetch_status status;
	enum fail f = fetch_status(&request, &status, why);

	conf_unref(&conf);
	if (f != FAIL_NONE || status.code / 100 == 2)
		return f;
	return fail_with(why, FAIL_LATER, "the server answered with HTTP status %u", status.code);
}

/* A record does what the queue entry does for mail: it keeps the next round from sending the report again. */
static enum fail send_by_https(struct report_sending *s, const struct rua *to, struct failure *why)
{
	const struct guid seed = seed_of(s, to);
	struct table_records posted = { 0 };
	struct buf name;
	enum fail f;

	buf_init(&name, SIZE_MAX);
	counts_put_prefix(s->period, &name);
	guid_put(&name, &seed);
	f = system_table_read(s->node, COUNTS_TABLE, buf_view(&name), &posted, why);
	if (f == FAIL_NONE && posted.n == 0)
		f = post(s, to, why);
	if (f == FAIL_NONE && posted.n == 0)
		f = system_table_change(s->node, COUNTS_TABLE, buf_view(&name), VIEW("+posted yes\n"), why);
	table_records_finish(&posted);
	buf_finish(&name);
	return f;
}

/* ------------------------------------------------------------------------------------------------------------------ */

static void log_outcome(const struct report_sending *s, struct view to, const struct failure *why)
{
	struct log_line l;

	log_begin(&l, LOG_INFO, why ? "report-not-sent" : "report-sent");
	log_text(&l, "kind", report_kind_name(s->report->kind));
	log_view(&l, "domain", s->report->domain);
	log_view(&l, "to", to);
	if (why)
		log_text(&l, "error", why->text);
	log_end(&l);
}

/* Keeps the failure that matters most: ours, else one that may pass. */
static void note_failure(enum fail f, const struct failure *cause, struct failure *worst)
{
	if (f == FAIL_NONE || f == FAIL_REFUSED || (f == FAIL_LATER && worst->class != FAIL_NONE))
		return;
	(void)fail_with(worst, f, "%s", cause->text);
}

static void send_report(struct report_sending *s, struct failure *worst)
{
	const struct dns_source dns = { ask, s->node->dns };
	struct report *r = s->report;
	struct dmarc_record policy;
	struct rua_list to;
	struct failure why;
	enum fail f = r->kind == REPORT_DMARC ? rua_find_dmarc(&dns, r->domain, &r->arena, &policy, &to, &why)
					      : rua_find_tls(&dns, r->domain, &r->arena, &to, &why);

	if (f != FAIL_NONE)
		log_outcome(s, VIEW_NONE, &why);
	note_failure(f, &why, worst);
	buf_init(&s->file, SIZE_MAX);
	if (to.n > 0)
		make_file(s, &policy);
	for (unsigned i = 0; i < to.n; i++) {
		f = to.at[i].is_url ? send_by_https(s, &to.at[i], &why) : send_by_mail(s, &to.at[i], &why);
		log_outcome(s, to.at[i].target, f == FAIL_NONE ? NULL : &why);
		note_failure(f, &why, worst);
	}
	buf_finish(&s->file);
}

enum fail reports_send(struct node *n, const struct report_counts *c, struct view submitter, const atomic_bool *stop,
		       struct failure *why)
{
	struct report_sending s = { .node = n, .period = c->period, .submitter = submitter, .stop = stop };

	*why = (struct failure){ 0 };
	while (!atomic_load(stop) && (s.report = counts_next(c, s.report)))
		send_report(&s, why);
	return why->class;
}
