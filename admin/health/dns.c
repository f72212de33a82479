#include "admin/health/dns.h"

#include <pthread.h>
#include <uthash.h>

#include "admin/health/checks.h"
#include "admin/health/monitor.h"
#include "conf/conf.h"
#include "lib/base/clock_steady.h"
#include "lib/base/periodic.h"
#include "mailbox/system_account.h"
#include "replicate/cluster/abilities.h"
#include "services/dns/dkim_keys.h"
#include "services/dns/dns_check.h"
#include "services/dns/dns_upkeep.h"

#include "lib/base/banned.h"

#define LOOK_S        10    /* interval between scans for new domains and due checks */
#define GOOD_AGAIN_S  21600 /* recheck interval for a domain with correct records */
#define BAD_AGAIN_S   900   /* recheck interval for other domains */
#define ASKED_GOOD_S  60    /* the same two when the status is requested; all four are our choice */
#define ASKED_BAD_S   2
#define RECORDS_MAX_B 500u /* bytes in the list of a domain's wrong records */

struct verdict {
	UT_hash_handle hh;
	char *domain;
	int64_t checked_ms; /* monotonic clock */
	char *wrong;        /* "MX example.org is missing, …"; "": all are correct */
	char *source;       /* an address of this node that lacks a record, or "" */
	char *stale;        /* "MX example.org, …": the records that are to be removed, or "" */
	char *web_hosts;    /* the names at which this node answers HTTPS, each followed by a space */
	bool unknown;       /* the lookup of a required record got no answer */
	bool is_outdated;   /* the servers or their abilities have changed since */
};

struct dns_watch {
	struct node_host *host;
	struct periodic *job;
	atomic_bool asked;
	struct oid servers; /* a hash of the members and their abilities at the last run */
	pthread_mutex_t lock;
	struct verdict *verdicts;
};

/* Results. --------------------------------------------------------------------------------------------------------- */

static struct verdict *find(const struct dns_watch *w, struct view domain)
{
	struct verdict *v;

	HASH_FIND(hh, w->verdicts, domain.at, domain.len, v);
	return v;
}

/* What one check has found, as in struct verdict. */
struct dns_findings {
	struct view wrong, source, stale, web_hosts;
	bool unknown;
};

/* If the DNS did not answer and nothing was found, the previous text is kept. */
static void keep_text(char **kept, struct view found, bool unknown)
{
	if (*kept && found.len == 0 && unknown)
		return;
	mem_free(*kept);
	*kept = mem_str(found);
}

static void keep(struct dns_watch *w, struct view domain, struct dns_findings found)
{
	struct verdict *v;

	pthread_mutex_lock(&w->lock);
	v = find(w, domain);
	if (!v) {
		v = mem_zalloc(sizeof(*v));
		v->domain = mem_str(domain);
		HASH_ADD_KEYPTR(hh, w->verdicts, v->domain, domain.len, v);
	}
	keep_text(&v->wrong, found.wrong, found.unknown);
	keep_text(&v->source, found.source, found.unknown);
	keep_text(&v->stale, found.stale, found.unknown);
	keep_text(&v->web_hosts, found.web_hosts, found.unknown);
	v->unknown = found.unknown;
	v->is_outdated = false;
	v->checked_ms = clock_steady_ms(w->host->clock);
	pthread_mutex_unlock(&w->lock);
}

/* Lists a set of records once: a domain has an MX record for each node. */
static void put_once(struct buf *list, const char *text)
{
	if (view_search(buf_view(list), 0, view_str(text)) == SIZE_MAX)
		buf_printf(list, "%s%s", list->len ? ", " : "", text);
}

static void put_wrong_record(const struct zone_entry *e, struct buf *list)
{
	char text[RECORDS_MAX_B];

	(void)snprintf(text, sizeof(text), "%s %.*s is %s", e->type, VIEW_FMT(e->name),
		       e->state == ZONE_MISSING ? "missing" : "wrong");
	put_once(list, text);
}

static void put_stale_record(const struct zone_entry *e, struct buf *list)
{
	char text[RECORDS_MAX_B];

	(void)snprintf(text, sizeof(text), "%s %.*s", e->type, VIEW_FMT(e->name));
	put_once(list, text);
}

void dns_watch_note(struct dns_watch *w, struct view domain, const struct zone_entry *first)
{
	struct dns_findings found = { 0 };
	struct buf wrong, stale, web_hosts;

	buf_init(&web_hosts, SIZE_MAX);
	buf_init(&wrong, RECORDS_MAX_B);
	buf_init(&stale, RECORDS_MAX_B);
	for (const struct zone_entry *e = first; e; e = e->next) {
		if (e->is_served_here)
			buf_printf(&web_hosts, "%.*s ", VIEW_FMT(e->name));
		if (e->state == ZONE_STALE)
			put_stale_record(e, &stale);
		if (e->group != ZONE_NEEDED && e->source.len == 0)
			continue;
		found.unknown |= e->state == ZONE_UNKNOWN && e->found.len == 0;
		if (e->state != ZONE_MISSING && e->state != ZONE_DIFFERS)
			continue;
		if (e->source.len == 0)
			put_wrong_record(e, &wrong);
		else if (found.source.len == 0)
			found.source = e->source;
	}
	found.wrong = buf_view(&wrong);
	found.stale = buf_view(&stale);
	found.web_hosts = buf_view(&web_hosts);
	keep(w, domain, found);
	buf_finish(&web_hosts);
	buf_finish(&stale);
	buf_finish(&wrong);
}

/* The thread. ------------------------------------------------------------------------------------------------------ */

static bool is_wanted(const struct node_host *host, const struct directory *d, const struct node_policy *p)
{
	return dns_check_is_wanted(host) && !health_is_ignored(p, HEALTH_DNS) &&
	       directory_holds(d, identity_id(host->identity), CLUSTER_HOME);
}

static struct view ascii_name(const struct directory *d, size_t i, struct arena *arena)
{
	struct view name = directory_record(d, DIRECTORY_DOMAINS, i)->name, ascii, utf8;

	return address_domain_forms(name, arena, &ascii, &utf8) ? ascii : name;
}

static bool is_due(struct dns_watch *w, struct view domain, bool asked)
{
	const struct verdict *v;
	bool due = true;

	pthread_mutex_lock(&w->lock);
	v = find(w, domain);
	if (v && v->is_outdated)
		v = NULL;
	if (v && (v->wrong[0] || v->source[0] || v->stale[0] || v->unknown))
		due = (clock_steady_ms(w->host->clock) - v->checked_ms) / 1000 >= (asked ? ASKED_BAD_S : BAD_AGAIN_S);
	else if (v)
		due = (clock_steady_ms(w->host->clock) - v->checked_ms) / 1000 >= (asked ? ASKED_GOOD_S : GOOD_AGAIN_S);
	pthread_mutex_unlock(&w->lock);
	return due;
}

/* A stopped node shows a key's record without noting that. */
static void note_published_keys(struct dns_watch *w, const struct dns_check *check)
{
	const struct zone_entry *e = check->first;

	while (e && !(e->state == ZONE_CORRECT && view_starts(e->value, VIEW("v=DKIM1"))))
		e = e->next;
	if (e)
		dkim_keys_note_shown(w->host, check->domain);
}

/* Returns false if the resolver does not answer.  An unusable host name is reported by health_check_setup. */
static bool check_domain(struct dns_watch *w, struct view domain, struct arena *arena)
{
	struct dns_check check;
	struct failure why;
	enum fail f = dns_check_run(w->host, periodic_cancel(w->job), arena_str(arena, domain),
				    periodic_stop_flag(w->job), &check, &why);
	bool answers = !check.silent;

	if (f == FAIL_NONE) {
		note_published_keys(w, &check);
		dns_watch_note(w, domain, check.first);
	} else {
		keep(w, domain, (struct dns_findings){ 0 });
	}
	dns_check_finish(&check);
	return answers;
}

static struct oid hash_servers(struct node_host *host, const struct directory *d)
{
	struct directory_node m;
	struct oid hash;
	struct buf b;

	buf_init(&b, SIZE_MAX);
	for (size_t i = 0; i < directory_count(d, DIRECTORY_NODES); i++) {
		if (directory_node_at(d, i, &m) && m.n_grants == 0) {
			const struct abilities a = ability_table_get(host->abilities, &m.id);

			buf_printf(&b, "%.*s %d %d%d%d\n", VIEW_FMT(m.name), m.left, a.accepts, a.serves, a.sends);
		}
	}
	hash = object_id(OBJECT_BLOB, buf_view(&b));
	buf_finish(&b);
	return hash;
}

/* Which records are needed depends on the servers. */
static void follow_servers(struct dns_watch *w, const struct directory *d)
{
	const struct oid servers = hash_servers(w->host, d);

	if (oid_equal(&servers, &w->servers))
		return;
	w->servers = servers;
	pthread_mutex_lock(&w->lock);
	for (struct verdict *v = w->verdicts; v; v = v->hh.next)
		v->is_outdated = true;
	pthread_mutex_unlock(&w->lock);
}

static void check_due_domains(void *ctx)
{
	struct dns_watch *w = ctx;
	struct node_host *host = w->host;
	struct directory *d = host->directory(host);
	bool asked = atomic_exchange(&w->asked, false), answers = true;
	struct node_policy policy;
	struct arena arena;
	size_t n;

	host->policy(host, &policy);
	n = is_wanted(host, d, &policy) ? directory_count(d, DIRECTORY_DOMAINS) : 0;
	conf_unref(&policy.conf);
	follow_servers(w, d);
	arena_init(&arena);
	for (size_t i = 0; i < n && !periodic_is_stopping(w->job); i++) {
		struct view domain = ascii_name(d, i, &arena);

		if (is_due(w, domain, asked) && answers)
			answers = check_domain(w, domain, &arena);
		else if (is_due(w, domain, asked))
			keep(w, domain, (struct dns_findings){ .unknown = true });
		arena_reset(&arena);
	}
	arena_finish(&arena);
	directory_unref(&d);
}

struct dns_watch *dns_watch_start(struct node_host *host)
{
	const struct periodic_job job = { .name = "dns-check", .interval_s = LOOK_S, .run = check_due_domains };
	struct dns_watch *w = mem_zalloc(sizeof(*w));

	w->host = host;
	pthread_mutex_init(&w->lock, NULL);
	scheduler_add(host->scheduler, job, w, &w->job);
	return w;
}

void dns_watch_destroy(struct dns_watch **at)
{
	struct dns_watch *w = *at;
	struct verdict *v = w->verdicts, *next;

	*at = NULL;
	HASH_CLEAR(hh, w->verdicts);
	for (; v; v = next) {
		next = v->hh.next;
		mem_free(v->domain);
		mem_free(v->wrong);
		mem_free(v->source);
		mem_free(v->stale);
		mem_free(v->web_hosts);
		mem_free(v);
	}
	pthread_mutex_destroy(&w->lock);
	mem_free(w);
}

/* The check. ------------------------------------------------------------------------------------------------------- */

static void report_domain(struct health *h, struct view domain, const struct verdict *v)
{
	if (v)
		health_check_web_hosts(h, view_str(v->web_hosts));
	if (v && v->source[0])
		health_fix(
			h,
			health_report(h, HEALTH_DNS_SOURCE, domain,
				      "this node's source address %s lacks reverse DNS, or SPF for %.*s", v->source,
				      VIEW_FMT(domain)),
			"disable its IP version with outbound_ip, or publish the records that this node lists: %s dns %.*s",
			called(), VIEW_FMT(domain));
	if (v && v->stale[0])
		health_fix(h,
			   health_report(h, HEALTH_DNS_STALE, domain,
					 "DNS records of %.*s lead to a server that has left or cannot be reached: %s",
					 VIEW_FMT(domain), v->stale),
			   "remove the stale records listed by: %s dns %.*s", called(), VIEW_FMT(domain));
	if (v && v->wrong[0])
		health_fix(h,
			   health_report(h, HEALTH_DNS, domain, "required DNS records for %.*s are incorrect: %s",
					 VIEW_FMT(domain), v->wrong),
			   "publish the records listed by: %s dns %.*s", called(), VIEW_FMT(domain));
	else if (!v || v->unknown)
		health_fix(h,
			   health_report(h, HEALTH_DNS_UNKNOWN, domain, "the DNS records of %.*s %s", VIEW_FMT(domain),
					 v ? "cannot be checked, because the resolver does not answer"
					   : "are being checked"),
			   "check them now: %s dns %.*s", called(), VIEW_FMT(domain));
}

void health_check_dns(struct health *h)
{
	struct node_host *host = h->host;
	struct dns_watch *w = host->health ? health_monitor_dns(host->health) : NULL;

	if (!w || !is_wanted(host, h->directory, &h->policy))
		return;
	pthread_mutex_lock(&w->lock);
	for (size_t i = 0; i < directory_count(h->directory, DIRECTORY_DOMAINS); i++) {
		struct view domain = ascii_name(h->directory, i, &h->arena);

		report_domain(h, domain, find(w, domain));
	}
	pthread_mutex_unlock(&w->lock);
	if (!h->background) {
		atomic_store(&w->asked, true);
		periodic_wake(w->job);
	}
}

static void report_unpublished(void *ctx, const char *domain, const char *error)
{
	struct health *h = ctx;

	health_fix(h,
		   health_report(h, HEALTH_DNS_PUBLISH, view_str(domain),
				 "the DNS records of %s cannot be kept up to date: %s", domain, error),
		   "after fixing the cause: %s dns publish %s", called(), domain);
}

void health_check_dns_upkeep(struct health *h)
{
	if (h->host->health)
		dns_upkeep_each_failure(health_monitor_dns_upkeep(h->host->health), report_unpublished, h);
}
