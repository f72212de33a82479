#include "services/dns/dns_failover.h"

#include <pthread.h>

#include "conf/conf_certificate.h"
#include "lib/base/backoff.h"
#include "lib/base/clock_steady.h"
#include "lib/base/log.h"
#include "lib/base/periodic.h"
#include "lib/net/port_probe.h"
#include "replicate/cluster/election.h"
#include "services/dns/dns_check.h"
#include "services/dns/dns_publish.h"
#include "services/dns/host_roles.h"
#include "services/system/node_host.h"

#include "lib/base/banned.h"

/* All are ours. */
#define LOOK_S        5      /* between looks for changes in the cluster */
#define WATCH_MS      15000  /* between comparisons with the provider, while a server is missing … */
#define REFRESH_MS    300000 /* … and while none is */
#define QUIET_MS      5000   /* without a word from a linked server: it is pinged … */
#define DEAD_LINK_MS  12000  /* … and its link counts as lost */
#define PROBE_S       4u
#define MAJORITY_MS   60000 /* (F2), also for the half with the lowest id */
#define OTHER_HALF_MS 90000
#define MINORITY_MS   120000
#define OUTAGE_TRIES  3u /* failed comparisons in a row that count as an outage of this node (F5) */

/* The listed addresses that are down. */
struct outages {
	struct outage {
		uint8_t address[16];
		size_t len;
		int64_t since_ms;
	} at[ZONE_ADDRESSES_MAX];
	size_t n;
};

struct dns_failover {
	struct node_host *host;
	struct periodic *job;
	atomic_bool must_retry;
	struct oid inputs; /* a hash of what the last comparison depended on */
	int64_t due_ms;    /* of the next one; all times are on the monotonic clock */
	unsigned failures; /* in a row */
	bool was_away;     /* (F5): it has not been listed since its outage */
	struct outages outages;

	pthread_mutex_t lock; /* for the rest */
	char domain[SMTP_DOMAIN_MAX + 1];
	struct failure problem;
};

/* What is known of a listed address.  If servers share it, the last of their states counts. */
enum address_state {
	ADDRESS_FORMER,  /* it is no server's */
	ADDRESS_BARRED,  /* its server must not be listed (F7) */
	ADDRESS_SILENT,  /* its server has no link, and does not answer */
	ADDRESS_ANSWERS, /* its server has no link, but answers or cannot be probed */
	ADDRESS_LINKED,
	ADDRESS_OWN,
};

/* One run of the job. */
struct failover_round {
	struct dns_failover *failover;
	struct dns_publication publication;
	struct election cluster;
	struct table_records nodes;
	struct view name;
	bool has_certificate; /* for the name */
	bool awaits_verdict;  /* (F8) */
	int64_t began_ms;

	struct zone_addresses listed, own, wanted;
	enum address_state states[ZONE_ADDRESSES_MAX]; /* of `listed` */
	struct failure obstacle;                       /* that needs the administrator */
};

unsigned dns_failover_port(const struct node_host *host)
{
	unsigned port = 0;

	for (const struct node_service *s = host->services; s < host->services + host->n_services; s++)
		if (strcmp(s->name, "imaps") == 0 || (port == 0 && strcmp(s->name, "imap") == 0))
			port = s->port;
	return port;
}

static void compare_again_by(struct failover_round *r, int64_t at_ms)
{
	if (at_ms < r->failover->due_ms)
		r->failover->due_ms = at_ms;
}

/* Which servers are up. -------------------------------------------------------------------------------------------- */

static void ping_quiet_servers(struct node_host *host)
{
	struct peer_query q = { .kind = VIEW("ping"), .request = VIEW("null") };
	struct election e;

	election_init(&e, host);
	q.answers = mem_zalloc((e.n_peers + 1) * sizeof(q.answers[0]));
	for (const struct peer_status *p = e.peers; p < e.peers + e.n_peers; p++)
		if (p->connected && p->heard_ms_ago >= QUIET_MS && !directory_is_limited(e.directory, &p->id))
			q.answers[q.n++].id = p->id;
	if (q.n > 0)
		host->query(host, &q);
	for (unsigned i = 0; i < q.n; i++)
		buf_finish(&q.answers[i].body);
	mem_free(q.answers);
	election_finish(&e);
}

/* As election_init, but only servers that respond count as connected: an idle link takes two minutes to time out. */
static void find_linked_servers(struct election *e, struct node_host *host)
{
	ping_quiet_servers(host);
	election_init(e, host);
	for (struct peer_status *p = e->peers; p < e->peers + e->n_peers; p++)
		if (p->heard_ms_ago >= DEAD_LINK_MS || directory_is_limited(e->directory, &p->id))
			p->connected = false;
}

static bool answers(const struct failover_round *r, struct view address, unsigned port)
{
	return periodic_is_stopping(r->failover->job) || port_probe(address, port, PROBE_S);
}

/* Prefers a connected node to a lost one of the same name. */
static const struct peer_status *find_peer(struct failover_round *r, struct view name)
{
	const struct peer_status *found = NULL;

	for (const struct peer_status *p = r->cluster.peers; p < r->cluster.peers + r->cluster.n_peers; p++)
		if ((!found || p->connected) &&
		    view_equal(dns_check_host_name(view_str(p->name), &r->publication.arena), name))
			found = p;
	return found;
}

static enum address_state examine_peer(struct failover_round *r, struct view name,
				       const struct zone_addresses *addresses)
{
	const struct peer_status *peer = find_peer(r, name);
	const struct record *registered = peer ? cluster_table_find(&r->nodes, view_str(node_hex(&peer->id).s)) : NULL;
	uint64_t port;

	if (peer && peer->connected)
		return ADDRESS_LINKED;
	compare_again_by(r, r->began_ms + WATCH_MS);
	if (!registered || !view_decimal(record_value(registered, DNS_FAILOVER_PORT_KEY), UINT16_MAX, &port) ||
	    port == 0)
		return ADDRESS_ANSWERS;
	for (size_t i = 0; i < addresses->n; i++)
		if (zone_addresses_have(&r->listed, addresses->at[i]) && answers(r, addresses->at[i], (unsigned)port))
			return ADDRESS_ANSWERS;
	return ADDRESS_SILENT;
}

/* (F7) */
static bool is_barred(const struct zone_host *h)
{
	return h->fitness[ZONE_SERVER] == ZONE_UNFIT || h->is_unlisted;
}

/* Fills in r->listed, r->own and r->states. */
static enum fail examine(struct failover_round *r, const struct plan_request *request, struct failure *why)
{
	const struct zone_facts *facts = request->facts;
	struct arena *arena = &r->publication.arena;
	enum fail f = plan_read_addresses(request, r->name, arena, &r->listed, why);

	for (const struct zone_host *h = facts->hosts; f == FAIL_NONE && h < facts->hosts + facts->n_hosts; h++) {
		struct zone_addresses addresses;
		enum address_state state;

		if (!h->takes_mail && !is_barred(h))
			continue;
		f = plan_read_addresses(request, h->name, arena, &addresses, why);
		if (f != FAIL_NONE)
			break;
		if (is_barred(h))
			state = ADDRESS_BARRED;
		else
			state = view_equal(h->name, facts->self) ? ADDRESS_OWN : examine_peer(r, h->name, &addresses);
		if (state == ADDRESS_OWN)
			r->own = addresses;
		for (size_t i = 0; i < r->listed.n; i++)
			if (state > r->states[i] && zone_addresses_have(&addresses, r->listed.at[i]))
				r->states[i] = state;
	}
	return f;
}

static size_t count_listed(const struct failover_round *r, enum address_state state)
{
	size_t n = 0;

	for (size_t i = 0; i < r->listed.n; i++)
		n += r->states[i] == state;
	return n;
}

/* Which addresses the name should have. ---------------------------------------------------------------------------- */

/* (F6).  A foreign address beside those of servers is probably a mistake. */
static bool is_managed_elsewhere(struct failover_round *r, const struct plan_request *request)
{
	struct arena *arena = &r->publication.arena;

	if (!view_equal(r->listed.canonical, r->name))
		return true;
	for (size_t i = 0; i < r->listed.n; i++) {
		if (r->states[i] != ADDRESS_FORMER || plan_claims_client_address(request, r->listed.at[i], arena))
			continue;
		if (count_listed(r, ADDRESS_FORMER) < r->listed.n)
			(void)fail_with(&r->obstacle, FAIL_CONFLICT,
					"%.*s has the address %.*s, which is no server's; remove that record",
					VIEW_FMT(r->name), VIEW_FMT(zone_address_text(r->listed.at[i], arena)));
		return true;
	}
	return false;
}

static void want(struct failover_round *r, struct view address)
{
	if (r->wanted.n < ZONE_ADDRESSES_MAX && !zone_addresses_have(&r->wanted, address))
		r->wanted.at[r->wanted.n++] = address;
}

/* (F2) */
static int64_t withdrawal_delay_ms(const struct election *cluster)
{
	const struct cluster_quorum q = cluster_count_quorum(cluster);

	if (2 * q.current == q.members)
		return q.has_lowest ? MAJORITY_MS : OTHER_HALF_MS;
	return 2 * q.current > q.members ? MAJORITY_MS : MINORITY_MS;
}

/* Adds the address to the outages, and returns since when it has been down. */
static int64_t note_outage(struct failover_round *r, const struct outages *before, struct view address)
{
	struct outages *now = &r->failover->outages;
	struct outage *o = &now->at[now->n++];

	*o = (struct outage){ .len = address.len, .since_ms = r->began_ms };
	memcpy(o->address, address.at, address.len);
	for (const struct outage *old = before->at; old < before->at + before->n; old++)
		if (view_equal(view_of(old->address, old->len), address))
			return o->since_ms = old->since_ms;
	log_say(LOG_INFO, "client-address-down", "address",
		arena_str(&r->publication.arena, zone_address_text(address, &r->publication.arena)), NULL);
	return o->since_ms;
}

/* (F2), (F3).  A former address gets the same delay, in case it is that of a server which is not yet known here. */
static void keep_living(struct failover_round *r, const struct outages *before)
{
	const int64_t delay_ms = withdrawal_delay_ms(&r->cluster);

	for (size_t i = 0; i < r->listed.n; i++) {
		const struct view address = r->listed.at[i];
		int64_t end_ms;

		if (r->states[i] == ADDRESS_BARRED)
			continue;
		end_ms = r->states[i] > ADDRESS_SILENT ? INT64_MAX : note_outage(r, before, address) + delay_ms;
		compare_again_by(r, end_ms);
		if (r->began_ms < end_ms)
			want(r, address);
	}
}

/* If a former address still answers, this node may be a copy of the server there. */
static bool is_unlinked_server_up(const struct failover_round *r)
{
	for (size_t i = 0; i < r->listed.n; i++)
		if (r->states[i] == ADDRESS_ANSWERS ||
		    (r->states[i] == ADDRESS_FORMER &&
		     answers(r, r->listed.at[i], dns_failover_port(r->failover->host))))
			return true;
	return false;
}

/* (F1), (F4), (F5), (F8) */
static bool may_return(struct failover_round *r)
{
	const size_t linked = count_listed(r, ADDRESS_LINKED);

	if (r->awaits_verdict && zone_addresses_have_public(&r->own)) /* a private network gives none */
		return false;
	if (linked > 0 && !r->has_certificate)
		return false;
	if (linked + count_listed(r, ADDRESS_BARRED) == r->listed.n)
		return true;
	if (is_unlinked_server_up(r))
		return false;
	if (linked == 0 && !r->failover->was_away)
		(void)fail_with(&r->obstacle, FAIL_CONFLICT,
				"%.*s leads only to servers that this node cannot reach; publish here if they are down",
				VIEW_FMT(r->name));
	return r->failover->was_away;
}

/* Fills in r->wanted.  False: nothing is to be changed. */
static bool choose_addresses(struct failover_round *r, const struct plan_request *request)
{
	const struct outages before = r->failover->outages;

	r->failover->outages.n = 0;
	if (is_managed_elsewhere(r, request))
		return false;
	if (count_listed(r, ADDRESS_OWN) > 0) {
		r->failover->was_away = false;
		keep_living(r, &before);
	} else {
		compare_again_by(r, r->began_ms + WATCH_MS);
		if (r->own.n == 0 || !may_return(r))
			return false;
		r->wanted = r->listed;
	}
	for (size_t i = 0; i < r->own.n; i++)
		want(r, r->own.at[i]);
	return true;
}

static enum fail make_plan(void *arg, const struct dns_source *resolver, const struct zone_facts *facts,
			   struct failure *why)
{
	struct failover_round *r = arg;
	struct dns_publication *p = &r->publication;
	const struct plan_request request = {
		.zone = p->zone, .resolver = resolver, .facts = facts, .claims = p->domain.claims
	};
	const struct zone_host *self = zone_find_host(facts, facts->self);
	enum fail f;

	if (!zone_has_shared_name(facts) || !view_equal(facts->client_host, r->name))
		return FAIL_NONE;
	if (self && is_barred(self)) {
		r->failover->outages.n = 0;
		r->failover->was_away = true; /* the listed servers may fail meanwhile (F5) */
		return FAIL_NONE;
	}
	f = examine(r, &request, why);
	if (f != FAIL_NONE || !choose_addresses(r, &request))
		return f;
	return plan_make_client_addresses(&request, &r->wanted, &p->arena, &p->plan, why);
}

/* The job. --------------------------------------------------------------------------------------------------------- */

static void set_problem(struct dns_failover *f, struct view domain, const struct failure *problem)
{
	pthread_mutex_lock(&f->lock);
	(void)snprintf(f->domain, sizeof(f->domain), "%.*s", VIEW_FMT(domain));
	if (problem->class != FAIL_NONE && strcmp(problem->text, f->problem.text) != 0)
		log_say(LOG_WARN, "dns-publish-failed", "domain", f->domain, "error", problem->text, NULL);
	f->problem = *problem;
	pthread_mutex_unlock(&f->lock);
}

/* A first failure is retried at once, and not reported: another server may have changed the records meanwhile. */
static void compare(struct failover_round *r)
{
	struct dns_failover *f = r->failover;
	struct dns_publication *p = &r->publication;
	struct failure why;

	f->due_ms = r->began_ms + REFRESH_MS;
	if (dns_publication_open(p, r->name, &why) == FAIL_NONE &&
	    dns_check_with_facts(f->host, p->cancel, arena_str(&p->arena, p->domain.name), &p->arena, make_plan, r,
				 &why) == FAIL_NONE &&
	    dns_publication_apply(p, &why) == FAIL_NONE) {
		f->failures = 0;
		set_problem(f, p->domain.name, &r->obstacle);
	} else if (!node_host_is_draining(f->host)) {
		f->due_ms = r->began_ms + backoff_after(f->failures++, WATCH_MS, REFRESH_MS);
		f->was_away = f->was_away || f->failures >= OUTAGE_TRIES;
		if (f->failures > 1)
			set_problem(f, p->domain.name, &why);
	}
}

/* The claims change whenever another server changes a record. */
static struct oid hash_inputs(const struct failover_round *r)
{
	struct oid hash;
	struct buf b;

	buf_init(&b, SIZE_MAX);
	buf_put(&b, r->name);
	buf_putc(&b, r->has_certificate);
	buf_putc(&b, r->awaits_verdict);
	for (unsigned i = 0; i < r->cluster.n_peers; i++)
		buf_putc(&b, r->cluster.peers[i].connected);
	for (size_t i = 0; i < r->nodes.n; i++)
		buf_put(&b, view_of(&r->nodes.at[i]->blob, sizeof(struct oid)));
	for (const struct plan_line *claim = r->publication.domain.claims; claim; claim = claim->next)
		buf_put(&b, claim->text);
	hash = object_id(OBJECT_BLOB, buf_view(&b));
	buf_finish(&b);
	return hash;
}

/* The self-signed certificate does not count while one from a CA is expected. */
static bool has_certificate(struct node_host *host, const struct conf *conf)
{
	struct tls_context *tls = host->tls(host);
	const bool has = tls && tls_context_names(tls, view_str(conf->client_host)) &&
			 !(conf->acme_contact && conf_uses_own_certificate(conf));

	tls_context_unref(&tls);
	return has;
}

/* (F8) */
static bool awaits_own_verdict(const struct failover_round *r)
{
	for (unsigned i = 0; i < r->cluster.n_peers; i++)
		if (r->cluster.peers[i].connected)
			return host_roles_awaits_own_verdict(r->failover->host);
	return false;
}

static void compare_if_due(struct failover_round *r, const struct conf *conf)
{
	struct dns_failover *f = r->failover;
	struct oid inputs;

	r->name = view_str(conf->client_host);
	r->has_certificate = has_certificate(f->host, conf);
	find_linked_servers(&r->cluster, f->host);
	r->began_ms = clock_steady_ms(f->host->clock);
	r->awaits_verdict = awaits_own_verdict(r);
	inputs = hash_inputs(r);
	if (atomic_exchange(&f->must_retry, false) || !oid_equal(&inputs, &f->inputs) || r->began_ms >= f->due_ms)
		compare(r);
	f->inputs = inputs;
	election_finish(&r->cluster);
}

static void run_failover(void *ctx)
{
	struct dns_failover *f = ctx;
	struct conf *conf = node_host_conf(f->host);
	struct failover_round r = { .failover = f };
	struct failure why;

	dns_publication_init(&r.publication, f->host, periodic_cancel(f->job));
	r.publication.is_unattended = true;
	if (conf->client_host && dns_failover_port(f->host) != 0 &&
	    dns_publication_load_around(&r.publication, view_str(conf->client_host), &why) == FAIL_NONE &&
	    cluster_table_read(f->host, DNS_NODES_TABLE, &r.nodes, &why) == FAIL_NONE) {
		compare_if_due(&r, conf);
	} else {
		f->outages.n = 0;
		f->due_ms = 0;
		set_problem(f, VIEW(""), &(struct failure){ 0 });
	}
	table_records_finish(&r.nodes);
	dns_publication_finish(&r.publication);
	conf_unref(&conf);
}

struct dns_failover *dns_failover_create(struct node_host *host)
{
	const struct periodic_job job = { .name = "dns-failover", .interval_s = LOOK_S, .run = run_failover };
	struct dns_failover *f = mem_zalloc(sizeof(*f));

	f->host = host;
	f->was_away = true;
	pthread_mutex_init(&f->lock, NULL);
	scheduler_add(host->scheduler, job, f, &f->job);
	return f;
}

void dns_failover_destroy(struct dns_failover **f)
{
	pthread_mutex_destroy(&(*f)->lock);
	mem_free(*f);
	*f = NULL;
}

void dns_failover_retry(struct dns_failover *f)
{
	atomic_store(&f->must_retry, true);
}

enum fail dns_failover_check(struct dns_failover *f, char domain[SMTP_DOMAIN_MAX + 1], struct failure *why)
{
	pthread_mutex_lock(&f->lock);
	memcpy(domain, f->domain, sizeof(f->domain));
	*why = f->problem;
	pthread_mutex_unlock(&f->lock);
	return why->class;
}
