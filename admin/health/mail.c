#include "admin/health/mail.h"

#include "lib/base/limits.h"
#include "lib/base/log.h"
#include "mailbox/system_account.h"
#include "queue/notice_header.h"
#include "replicate/cluster/election.h"
#include "services/system/cluster_table.h"
#include "services/system/node_report.h"

#include "lib/base/banned.h"

#define DAY_S   86400
#define RETRY_S 600 /* after the mail could not be delivered */
#define TURNS   3u  /* consecutive runs in which this node is responsible, so that a link change has settled */
#define TABLE   VIEW(".health")
#define MAILED  VIEW("mailed")

bool health_mail_is_possible(const struct health *h)
{
	for (size_t i = 0; i < h->n; i++)
		if (h->at[i].check <= HEALTH_WRITE_FAILED)
			return false;
	return directory_holds(h->directory, identity_id(h->host->identity), CLUSTER_HOME);
}

/* Whether it is due. ----------------------------------------------------------------------------------------------- */

static bool is_mailed(const struct health_finding *f)
{
	return f->lasting && f->severity != HEALTH_ADVICE;
}

static bool can_mail(const struct election *e, const struct election_candidate *c, const void *ctx)
{
	json_t *report = c->is_connected ? node_report_read(e->host, &c->node.id) : NULL;
	const bool mails = json_is_true(json_object_get(report, "mails"));

	(void)ctx;
	json_decref(report);
	return mails;
}

bool health_mail_is_our_turn(const struct health *h)
{
	const struct election e = { h->host, h->directory, h->peers, h->n_peers };

	return health_mail_is_possible(h) && cluster_rank(&e, can_mail, NULL) == 0;
}

/* A time in the future counts as unknown, and does not suppress the mail. */
static bool was_mailed_today(const struct health *h)
{
	struct table_records all = { 0 };
	const struct record *r = NULL;
	struct failure why;
	uint64_t at_s = 0;

	if (cluster_table_read(h->host, TABLE, &all, &why) == FAIL_NONE)
		r = cluster_table_find(&all, MAILED);
	if (r)
		(void)view_decimal(record_value(r, "at"), INT64_MAX, &at_s);
	table_records_finish(&all);
	return (int64_t)at_s <= h->now_s + PEER_CLOCK_S && h->now_s - (int64_t)at_s < DAY_S;
}

static enum fail note_mailed(const struct health *h, struct failure *why)
{
	struct buf edits;
	char at[24];
	enum fail f;

	(void)snprintf(at, sizeof(at), "%lld", (long long)h->now_s);
	buf_init(&edits, RECORD_LEN_MAX);
	table_put_edit(&edits, '+', "at", view_str(at));
	f = cluster_table_change(h->host, TABLE, MAILED, buf_view(&edits), why);
	buf_finish(&edits);
	return f;
}

/* The message. ----------------------------------------------------------------------------------------------------- */

static void put_message(const struct health *h, struct view to, struct view domain, const struct guid *id,
			struct buf *out)
{
	const char *node = h->host->name;
	const struct health_finding *first = NULL;
	struct notice_header header = {
		.from_name = "Mail system", .to = to, .date_s = h->now_s, .id = *id, .domain = domain
	};
	struct buf subject;
	unsigned n = 0;

	for (const struct health_finding *f = h->at; f < h->at + h->n; f++)
		if (is_mailed(f) && n++ == 0)
			first = f;
	buf_init(&subject, SIZE_MAX);
	buf_printf(&subject, "The mail server needs attention: %s", first->name);
	if (n > 1)
		buf_printf(&subject, " and %u more", n - 1);
	header.subject = buf_view(&subject);
	notice_header_put(&header, out);
	buf_finish(&subject);
	buf_printf(out, "These health checks fail, as seen from %s:\r\n\r\n", node);
	for (const struct health_finding *f = h->at; f < h->at + h->n; f++) {
		if (is_mailed(f)) {
			health_put_finding(f, "\r\n", out);
			buf_puts(out, "\r\n");
		}
	}
	buf_puts(out, "This mail is sent once a day until they pass.  `posthorn status` shows the current list.\r\n");
}

static enum fail send_to(const struct health *h, struct view domain, struct failure *why)
{
	struct node_host *host = h->host;
	char to[sizeof("postmaster@") + SMTP_DOMAIN_MAX], name[64];
	struct guid seed;
	struct buf text;
	enum fail f;

	(void)snprintf(to, sizeof(to), "postmaster@%.*s", VIEW_FMT(domain));
	(void)snprintf(name, sizeof(name), "health %s %lld", node_hex(identity_id(host->identity)).s,
		       (long long)(h->now_s / DAY_S));
	seed = guid_of_text(view_str(name));
	buf_init(&text, SIZE_MAX);
	put_message(h, view_str(to), domain, &seed, &text);
	f = host->send_notice(host, view_str(to), buf_view(&text), &seed, why);
	buf_finish(&text);
	return f;
}

/* To the postmaster of the oldest domain that has one: the domain that the site was set up with. */
static enum fail send_mail(const struct health *h, struct failure *why)
{
	const struct record *oldest = NULL;
	struct arena arena;

	arena_init(&arena);
	for (size_t i = 0; i < directory_count(h->directory, DIRECTORY_DOMAINS); i++) {
		const struct record *domain = directory_record(h->directory, DIRECTORY_DOMAINS, i);
		char address[sizeof("postmaster@") + SMTP_DOMAIN_MAX];
		struct directory_targets targets;

		(void)snprintf(address, sizeof(address), "postmaster@%.*s", VIEW_FMT(domain->name));
		if ((!oldest || record_origin(domain).clock < record_origin(oldest).clock) &&
		    directory_resolve(h->directory, view_str(address), &arena, &targets, NULL) == FAIL_NONE)
			oldest = domain;
	}
	arena_finish(&arena);
	return oldest ? send_to(h, oldest->name, why) : fail_with(why, FAIL_NOTFOUND, "postmaster has no mailbox");
}

void health_mail_tend(struct health_mail *m, const struct health *h)
{
	struct clock *clock = h->host->clock;
	int64_t now_ms = clock->steady_ms(clock);
	struct failure why;
	bool any = false;

	for (size_t i = 0; i < h->n; i++)
		any |= is_mailed(&h->at[i]);
	if (!any || now_ms < m->not_before_ms || !health_mail_is_our_turn(h) || was_mailed_today(h)) {
		m->turns = 0;
		return;
	}
	if (h->n_peers > 0 && ++m->turns < TURNS)
		return;
	if (send_mail(h, &why) != FAIL_NONE) {
		log_say(LOG_WARN, "postmaster-not-told", "error", why.text, "meaning", "health checks fail", NULL);
		m->not_before_ms = now_ms + INT64_C(1000) * RETRY_S;
	} else if (note_mailed(h, &why) != FAIL_NONE) { /* as on a full disk */
		m->not_before_ms = now_ms + INT64_C(1000) * DAY_S;
	}
}
