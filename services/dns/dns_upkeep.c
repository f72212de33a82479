#include "services/dns/dns_upkeep.h"

#include <pthread.h>
#include <uthash.h>

#include "lib/base/clock_trust.h"
#include "lib/base/log.h"
#include "lib/base/periodic.h"
#include "lib/net/own_address.h"
#include "services/dns/dkim_keys.h"
#include "services/dns/dns_check.h"
#include "services/dns/dns_failover.h"
#include "services/dns/dns_publish.h"
#include "services/dns/host_roles.h"

#include "lib/base/banned.h"

/* All are ours. */
#define LOOK_S      5              /* between looks for changes in the cluster */
#define REFRESH_S   21600          /* between comparisons with the provider when nothing has changed here */
#define RETRY_S     300            /* after a failure: as long as Cloudflare blocks a client that sent too much */
#define KEY_AGE_S   (180 * 86400L) /* of a DKIM key that is replaced */
#define KEY_GRACE_S 60             /* for the key of a new domain to come from the node that added the domain */

/* The last attempt for a domain. */
struct upkeep_result {
	UT_hash_handle hh;
	char *domain;
	struct oid inputs; /* a hash of what its records depend on */
	int64_t due_s;     /* of the next attempt, on the monotonic clock */
	struct failure failure;
	bool is_wanted; /* in this run of the job */
};

struct dns_upkeep {
	struct node_host *host;
	struct periodic *job;
	struct dns_failover *failover;
	atomic_bool must_retry;
	int64_t keyless_s; /* since when some domain has had no key, on the monotonic clock; 0: all have one */
	struct table_records domains, nodes, keys;
	pthread_mutex_t lock; /* for changes of `results`, and for other threads */
	struct upkeep_result *results;
};

static int64_t steady_s(const struct dns_upkeep *u)
{
	return u->host->clock->steady_ms(u->host->clock) / 1000;
}

static void log_failure(struct view domain, const struct failure *why)
{
	struct log_line l;

	log_begin(&l, LOG_WARN, "dns-publish-failed");
	log_view(&l, "domain", domain);
	log_text(&l, "error", why->text);
	log_end(&l);
}

/* Keys. ------------------------------------------------------------------------------------------------------------ */

/* (U3).  Counts from the creation if it can: any node that sends mail may have activated the key, by its own clock. */
static bool is_old(const struct dns_upkeep *u, const struct signing_key *key, int64_t created_s)
{
	struct node_host *host = u->host;
	const int64_t from_s = clock_is_future(created_s, clock_unix_s(host->clock)) ? key->since : created_s;

	return signing_key_is_active(key) && from_s <= clock_trust_for_age(host->trust, KEY_AGE_S) - KEY_AGE_S;
}

/* True if the key is old, and has no successor yet. */
static bool is_rotation_due(const struct dns_upkeep *u, const struct signing_key *key, int64_t created_s)
{
	struct signing_key other;

	if (!is_old(u, key, created_s))
		return false;
	for (size_t i = 0; dkim_keys_next(&u->keys, key->domain, &i, &other);)
		if (other.until == 0 && view_equal(other.type, key->type) &&
		    !is_old(u, &other, record_created(u->keys.at[i - 1])))
			return false;
	return true;
}

static enum fail rotate_keys(struct dns_upkeep *u, struct view domain, struct arena *arena, struct failure *why)
{
	struct signing_key key, fresh;
	enum fail f = FAIL_NONE;

	for (size_t i = 0; f == FAIL_NONE && dkim_keys_next(&u->keys, domain, &i, &key);)
		if (is_rotation_due(u, &key, record_created(u->keys.at[i - 1])))
			f = dkim_keys_create(u->host, domain, key.type, arena, &fresh, why);
	return f;
}

static bool has_key(const struct dns_upkeep *u, struct view domain)
{
	struct signing_key key;
	size_t i = 0;

	return dkim_keys_next(&u->keys, domain, &i, &key);
}

/* True if a domain has had no key for a while: it was added by a stopped or limited node. */
static bool lacks_keys(struct dns_upkeep *u, const struct plan_line *domain)
{
	while (domain && has_key(u, domain->text))
		domain = domain->next;
	u->keyless_s = !domain ? 0 : u->keyless_s ? u->keyless_s : steady_s(u);
	return domain && steady_s(u) - u->keyless_s >= KEY_GRACE_S;
}

static void create_first_keys(struct dns_upkeep *u, const struct plan_line *domain)
{
	struct failure why;

	for (; domain && !periodic_is_stopping(u->job); domain = domain->next)
		if (!has_key(u, domain->text) && dkim_keys_create_first(u->host, domain->text, &why) != FAIL_NONE)
			log_say(LOG_WARN, "dkim-key-waits", "error", why.text, NULL);
	u->keyless_s = 0;
}

/* Records. --------------------------------------------------------------------------------------------------------- */

static void put_blob(struct buf *b, const struct record *r)
{
	buf_put(b, view_of(&r->blob, sizeof(r->blob)));
}

static struct oid hash_inputs(struct dns_upkeep *u, const struct record *settings, struct arena *arena)
{
	struct directory *d = u->host->directory(u->host);
	struct plan_line *expired = NULL;
	struct signing_key key;
	struct oid hash;
	struct buf b;

	buf_init(&b, SIZE_MAX);
	buf_put(&b, record_value(settings, "account"));
	buf_put(&b, record_value(settings, "mta-sts"));
	buf_put(&b, dns_check_client_host(u->host, arena));
	for (size_t i = 0; i < directory_count(d, DIRECTORY_NODES); i++)
		put_blob(&b, directory_record(d, DIRECTORY_NODES, i));
	for (size_t i = 0; i < u->nodes.n; i++)
		put_blob(&b, u->nodes.at[i]);
	for (size_t i = 0; dkim_keys_next(&u->keys, settings->name, &i, &key);) {
		buf_put(&b, key.selector);
		buf_putc(&b, is_rotation_due(u, &key, record_created(u->keys.at[i - 1])));
	}
	dns_publish_list_expired_keys(u->host, &u->keys, settings->name, arena, &expired);
	for (; expired; expired = expired->next)
		buf_put(&b, expired->text);
	hash = object_id(OBJECT_BLOB, buf_view(&b));
	buf_finish(&b);
	directory_unref(&d);
	return hash;
}

/* A node without peers cannot tell whether it has moved, or is a copy of a node that is still running. */
static enum fail check_not_moved(const struct dns_upkeep *u, const struct provider_change *c, struct failure *why)
{
	while (c && !(c->before && c->after &&
		      (c->after->type == DNS_A || c->after->type == DNS_AAAA || c->after->type == DNS_MX)))
		c = c->next;
	if (!c || dns_publish_quorum(u->host, &u->nodes).members > 1)
		return FAIL_NONE;
	return fail_with(
		why, FAIL_CONFLICT,
		"the %s record of %.*s is %.*s, which is not this node; publish only if this node replaces that host",
		provider_type_name(c->before->type), VIEW_FMT(c->before->name), VIEW_FMT(c->before->value));
}

static enum fail publish(struct dns_upkeep *u, const char *domain, struct failure *why)
{
	struct dns_publication p;
	enum fail f;

	dns_publication_init(&p, u->host, periodic_cancel(u->job));
	p.is_unattended = true;
	f = dns_publication_load(&p, domain, why);
	if (f == FAIL_NONE)
		f = rotate_keys(u, p.domain.name, &p.arena, why);
	if (f == FAIL_NONE)
		f = dns_publication_plan(&p, why);
	if (f == FAIL_NONE)
		f = check_not_moved(u, p.plan.changes, why);
	if (f == FAIL_NONE)
		f = dns_publication_apply(&p, why);
	if (f == FAIL_NONE)
		dkim_keys_note_shown(u->host, p.domain.name);
	for (const struct plan_notice *n = p.plan.notices; n && f == FAIL_NONE; n = n->next)
		if (n->reason == PLAN_PROXIED)
			f = fail_with(why, FAIL_CONFLICT, "the %s record of %.*s is proxied; set it to DNS only",
				      n->type, VIEW_FMT(n->name));
		else if (n->is_blocking)
			f = fail_with(why, FAIL_CONFLICT, "the %s record of %.*s conflicts with an existing record",
				      n->type, VIEW_FMT(n->name));
	dns_publication_finish(&p);
	return f;
}

static struct upkeep_result *find_result(struct dns_upkeep *u, struct view domain)
{
	struct upkeep_result *r;

	HASH_FIND(hh, u->results, domain.at, domain.len, r);
	if (r)
		return r;
	r = mem_zalloc(sizeof(*r));
	r->domain = mem_str(domain);
	pthread_mutex_lock(&u->lock);
	HASH_ADD_KEYPTR(hh, u->results, r->domain, domain.len, r);
	pthread_mutex_unlock(&u->lock);
	return r;
}

static void keep_up(struct dns_upkeep *u, const struct record *settings, bool retries, struct arena *arena)
{
	struct upkeep_result *r = find_result(u, settings->name);
	const struct oid inputs = hash_inputs(u, settings, arena);
	struct failure why;
	enum fail f;

	r->is_wanted = true;
	if (oid_equal(&inputs, &r->inputs) && steady_s(u) < r->due_s && !(retries && r->failure.class != FAIL_NONE))
		return;
	f = publish(u, r->domain, &why);
	if (periodic_is_stopping(u->job) || node_host_is_draining(u->host))
		return;
	if (f != FAIL_NONE)
		log_failure(settings->name, &why);
	r->inputs = inputs;
	r->due_s = steady_s(u) + (f == FAIL_NONE ? REFRESH_S : RETRY_S);
	pthread_mutex_lock(&u->lock);
	r->failure = f == FAIL_NONE ? (struct failure){ 0 } : why;
	pthread_mutex_unlock(&u->lock);
}

/* Forgets the domains that this run has not looked after. */
static void sweep_results(struct dns_upkeep *u)
{
	struct upkeep_result *r, *next;

	pthread_mutex_lock(&u->lock);
	r = u->results;
	HASH_CLEAR(hh, u->results);
	for (; r; r = next) {
		next = r->hh.next;
		if (r->is_wanted) {
			r->is_wanted = false;
			HASH_ADD_KEYPTR(hh, u->results, r->domain, strlen(r->domain), r);
		} else {
			mem_free(r->domain);
			mem_free(r);
		}
	}
	pthread_mutex_unlock(&u->lock);
}

/* The job. --------------------------------------------------------------------------------------------------------- */

/* (U1).  True if the table already had this node as it is; else the next run goes on. */
static bool register_node(struct dns_upkeep *u)
{
	const struct node_hex me = node_hex(identity_id(u->host->identity));
	const struct record *r = cluster_table_find(&u->nodes, view_str(me.s));
	uint8_t bytes[16];
	const struct view address = own_address(bytes);
	struct buf value, edits;
	struct failure why;
	bool is_there;

	buf_init(&value, SIZE_MAX);
	buf_init(&edits, SIZE_MAX);
	if (address.len > 0 && !zone_address_is_private(address))
		buf_hex(&value, address);
	else
		buf_putc(&value, '-');
	table_put_edit(&edits, '+', "address", buf_view(&value));
	is_there = r && record_has(r, "address", buf_view(&value));
	buf_clear(&value);
	buf_decimal(&value, dns_failover_port(u->host));
	table_put_edit(&edits, '+', DNS_FAILOVER_PORT_KEY, buf_view(&value));
	is_there = is_there && record_has(r, DNS_FAILOVER_PORT_KEY, buf_view(&value));
	if (!is_there &&
	    cluster_table_change(u->host, DNS_NODES_TABLE, view_str(me.s), buf_view(&edits), &why) != FAIL_NONE)
		log_say(LOG_DEBUG, "dns-publish-failed", "error", why.text, NULL); /* the store has its own checks */
	buf_finish(&value);
	buf_finish(&edits);
	return is_there;
}

static struct plan_line *list_domains(struct node_host *host, struct arena *arena)
{
	struct directory *d = host->directory(host);
	struct plan_line *first = NULL;

	for (size_t i = 0; i < directory_count(d, DIRECTORY_DOMAINS); i++)
		plan_line_add(&first, dns_check_host_name(directory_record(d, DIRECTORY_DOMAINS, i)->name, arena),
			      arena);
	directory_unref(&d);
	return first;
}

/* A server without a port for remote clients is a test installation, which gets no verdict. */
static bool awaits_verdict(struct dns_upkeep *u)
{
	struct directory *d = u->host->directory(u->host);
	bool awaits = false;

	for (size_t i = 0; i < directory_count(d, DIRECTORY_NODES) && !awaits; i++) {
		struct directory_node m;
		const struct record *r;

		if (!directory_node_at(d, i, &m))
			continue;
		r = cluster_table_find(&u->nodes, view_str(node_hex(&m.id).s));
		awaits = host_roles_awaits_verdict(&m, r, clock_unix_s(u->host->clock)) &&
			 !(r && record_has(r, DNS_FAILOVER_PORT_KEY, VIEW("0")));
	}
	directory_unref(&d);
	return awaits;
}

static void look_after(struct dns_upkeep *u, bool retries, struct arena *arena)
{
	const struct plan_line *domains = list_domains(u->host, arena);
	const bool needs_keys = lacks_keys(u, domains);
	struct dns_quorum q;

	if ((!needs_keys && u->domains.n == 0) || !register_node(u))
		return;
	q = dns_publish_quorum(u->host, &u->nodes);
	if (!q.is_first || 2 * q.current <= q.members) /* (U1), (U2) */
		return;
	if (needs_keys)
		create_first_keys(u, domains);
	if (q.members > 1 && awaits_verdict(u)) /* (U4) */
		return;
	for (; domains && !periodic_is_stopping(u->job); domains = domains->next) {
		const struct record *settings = cluster_table_find(&u->domains, domains->text);
		struct dns_domain d;

		dns_table_parse(settings, domains->text, arena, &d);
		if (d.is_automatic)
			keep_up(u, settings, retries, arena);
	}
}

static void run_upkeep(void *ctx)
{
	struct dns_upkeep *u = ctx;
	const bool retries = atomic_exchange(&u->must_retry, false);
	struct failure why;
	struct arena arena;

	arena_init(&arena);
	if (cluster_table_check(u->host, &why) == FAIL_NONE &&
	    cluster_table_read(u->host, DNS_TABLE, &u->domains, &why) == FAIL_NONE &&
	    cluster_table_read(u->host, DNS_NODES_TABLE, &u->nodes, &why) == FAIL_NONE &&
	    cluster_table_read(u->host, DKIM_TABLE, &u->keys, &why) == FAIL_NONE)
		look_after(u, retries, &arena);
	sweep_results(u);
	table_records_finish(&u->domains);
	table_records_finish(&u->nodes);
	table_records_finish(&u->keys);
	u->domains = u->nodes = u->keys = (struct table_records){ 0 };
	arena_finish(&arena);
}

struct dns_upkeep *dns_upkeep_create(struct node_host *host)
{
	const struct periodic_job job = { .name = "dns-upkeep", .interval_s = LOOK_S, .run = run_upkeep };
	struct dns_upkeep *u = mem_zalloc(sizeof(*u));

	u->host = host;
	pthread_mutex_init(&u->lock, NULL);
	scheduler_add(u->host->scheduler, job, u, &u->job);
	u->failover = dns_failover_create(host);
	return u;
}

void dns_upkeep_destroy(struct dns_upkeep **at)
{
	struct dns_upkeep *u = *at;

	*at = NULL;
	dns_failover_destroy(&u->failover);
	sweep_results(u);
	pthread_mutex_destroy(&u->lock);
	mem_free(u);
}

void dns_upkeep_retry(struct dns_upkeep *u)
{
	atomic_store(&u->must_retry, true);
	dns_failover_retry(u->failover);
}

void dns_upkeep_each_failure(struct dns_upkeep *u, void (*each)(void *ctx, const char *domain, const char *error),
			     void *ctx)
{
	char domain[SMTP_DOMAIN_MAX + 1];
	struct failure why;
	const bool has_failed = dns_failover_check(u->failover, domain, &why) != FAIL_NONE;

	if (has_failed)
		each(ctx, domain, why.text);
	pthread_mutex_lock(&u->lock);
	for (const struct upkeep_result *r = u->results; r; r = r->hh.next)
		if (r->failure.class != FAIL_NONE && !(has_failed && strcmp(r->domain, domain) == 0))
			each(ctx, r->domain, r->failure.text);
	pthread_mutex_unlock(&u->lock);
}
