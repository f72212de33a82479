/* node/jobs/ability_watch.c - the two jobs of ability_watch.h.
 *
 * Beside the verdicts, the server's record has two lines that the rules need after a restart:
 *
 *     seen-as     the public address that the verdicts were found at
 *     connected   when a sender last connected, to the day, while that alone is the reason for `accepts yes` */
#include "node/jobs/ability_watch.h"

#include <netinet/in.h>
#include <pthread.h>

#include "lib/base/backoff.h"
#include "lib/base/clock_steady.h"
#include "lib/base/log.h"
#include "lib/base/periodic.h"
#include "lib/dnscheck/address.h"
#include "mailbox/system_account.h"
#include "node/client_address.h"
#include "node/jobs/ability_probe.h"
#include "replicate/cluster/election.h"
#include "services/system/cluster_table.h"

#include "lib/base/banned.h"

/* All are ours. */
#define LOOK_S            5       /* between looks for a reason to probe */
#define CATCH_UP_MS       250     /* the same while a new link is being compared */
#define RETRY_MS          10000   /* after the records could not be read or written */
#define SOON_MS           60000   /* between rounds after a change; it doubles up to: */
#define LOSING_MS         300000  /* while a `yes` is contradicted */
#define LACKING_MS        900000  /* while an ability is missing, which an administrator may be fixing */
#define ABLE_MS           3600000 /* otherwise */
#define EVIDENCE_GAP_MS   60000   /* between rounds for one kind of evidence */
#define CONNECTED_STEP_S  86400
#define IPV6_NETWORK_SIZE 8u /* bytes */

struct ability_watch {
	struct node_host *host;
	struct periodic *copy_job, *probe_job;
	struct ability_prober prober;

	pthread_mutex_t copy_lock; /* so that an older read does not replace a newer one */
	bool is_unreadable;        /* under the lock */
	struct oid table;          /* as last noted; only the system account's worker uses it */

	/* The rest belongs to the probe job.  Times in milliseconds are on the monotonic clock. */
	struct ability_state state;
	bool is_copy;      /* the data directory has come from elsewhere, and no round has been decided since */
	struct oid inputs; /* a hash of the links and the peers' abilities at the last round */
	int64_t due_ms, interval_ms;
	int64_t evidence_s[EVIDENCE_KINDS]; /* at the last round */
	int64_t evidence_due_ms[EVIDENCE_KINDS];
};

/* The copy in memory. ---------------------------------------------------------------------------------------------- */

/* Reads only this node's disk, so it also works before the links do.  False: the copy is unchanged. */
static bool load_copy(struct ability_watch *w)
{
	struct table_records records = {};
	struct home *home = NULL;
	struct source source;
	struct failure why;
	enum fail f;

	pthread_mutex_lock(&w->copy_lock);
	source_blocking(&source, w->host->store);
	f = home_load_user(&source, CLUSTER_HOME, &home, &why);
	if (home)
		f = home_read_table(home, &source, DNS_NODES_TABLE, &records, &why);
	if (f == FAIL_NONE)
		ability_table_load(w->host->abilities, &records);
	else if (!w->is_unreadable)
		log_say(LOG_WARN, "abilities-failed", "error", why.text, NULL);
	w->is_unreadable = f != FAIL_NONE;
	pthread_mutex_unlock(&w->copy_lock);
	table_records_finish(&records);
	home_unref(&home);
	return f == FAIL_NONE;
}

static void follow_records(void *ctx)
{
	struct ability_watch *w = ctx;

	if (!load_copy(w))
		periodic_next_in(w->copy_job, RETRY_MS);
	periodic_wake(w->probe_job);
}

void ability_watch_note_account(struct ability_watch *w, struct view user, const struct home *h)
{
	struct oid table = {};

	if (!view_equal(user, CLUSTER_HOME))
		return;
	(void)home_table_id(h, DNS_NODES_TABLE, &table);
	if (!oid_equal(&table, &w->table))
		periodic_wake(w->copy_job);
	else if (!ability_table_is_checked(w->host->abilities))
		periodic_wake(w->probe_job); /* a first link brings changes, and `setup` waits for the verdicts */
	w->table = table;
}

/* This server's record. -------------------------------------------------------------------------------------------- */

static struct abilities own_abilities(const struct ability_watch *w)
{
	return ability_table_get(w->host->abilities, identity_id(w->host->identity));
}

static bool is_same(struct abilities a, struct abilities b)
{
	return a.accepts == b.accepts && a.serves == b.serves && a.sends == b.sends;
}

static bool has_any_no(struct abilities a)
{
	return a.accepts == ABILITY_NO || a.serves == ABILITY_NO || a.sends == ABILITY_NO;
}

static struct view read_line(const struct record *r, const char *key)
{
	return r ? record_value(r, key) : VIEW_NONE;
}

static int64_t read_connected_s(const struct record *r)
{
	uint64_t at_s;

	return view_decimal(read_line(r, "connected"), INT64_MAX, &at_s) ? (int64_t)at_s : 0;
}

static void put_verdicts(struct buf *edits, struct abilities a)
{
	table_put_edit(edits, '+', "accepts", view_str(ability_name(a.accepts)));
	table_put_edit(edits, '+', "serves", view_str(ability_name(a.serves)));
	table_put_edit(edits, '+', "sends", view_str(ability_name(a.sends)));
}

static void put_connected(struct buf *edits, const struct ability_state *s, const struct record *stored, int64_t at_s)
{
	const int64_t stored_s = read_connected_s(stored);
	const bool is_needed = s->verdicts.accepts == ABILITY_YES && s->accepts.failing_s > 0 &&
			       at_s > s->accepts.passed_s && at_s >= s->moved_s;
	char text[24];

	(void)snprintf(text, sizeof(text), "%lld", (long long)at_s);
	if (is_needed && (at_s < stored_s || at_s - stored_s >= CONNECTED_STEP_S))
		table_put_edit(edits, '+', "connected", view_str(text));
	else if (!is_needed && stored_s > 0)
		table_put_edit(edits, '-', "connected", read_line(stored, "connected"));
}

static enum fail change_record(struct ability_watch *w, struct view edits, struct failure *why)
{
	const struct abilities before = own_abilities(w);
	const enum fail f = cluster_table_change(w->host, DNS_NODES_TABLE,
						 view_str(node_hex(identity_id(w->host->identity)).s), edits, why);
	struct abilities after;

	(void)load_copy(w);
	after = own_abilities(w);
	if (!is_same(before, after))
		log_say(LOG_INFO, "abilities-changed", "accepts", ability_name(after.accepts), "serves",
			ability_name(after.serves), "sends", ability_name(after.sends), NULL);
	return f;
}

/* Verdicts that nobody can check any more would stay for ever. */
static enum fail drop_verdicts(struct ability_watch *w, struct failure *why)
{
	struct buf edits;
	enum fail f;

	if (is_same(own_abilities(w), (struct abilities){}))
		return FAIL_NONE;
	w->state = (struct ability_state){};
	buf_init(&edits, SIZE_MAX);
	put_verdicts(&edits, w->state.verdicts);
	f = change_record(w, buf_view(&edits), why);
	buf_finish(&edits);
	return f;
}

/* A round. --------------------------------------------------------------------------------------------------------- */

static bool is_ipv6_text(struct view address)
{
	return view_find(address, 0, ':') < address.len;
}

/* Returns the address to store.  Links may use either IP version, so only one of the same version replaces `old`. */
static struct view choose_seen_as(const struct ability_probes *probes, struct view old)
{
	struct view chosen = old;

	for (const struct view *seen = probes->seen_as; seen < probes->seen_as + probes->n_peers; seen++) {
		if (seen->len > 0 && view_equal(*seen, old))
			return old;
		if (seen->len > 0 && (old.len == 0 || is_ipv6_text(*seen) == is_ipv6_text(old)))
			chosen = *seen;
	}
	return chosen;
}

static enum fail decide(struct ability_watch *w, const struct ability_probes *probes, const struct record *stored,
			struct failure *why)
{
	const struct view was_seen_as = read_line(stored, "seen-as"), seen_as = choose_seen_as(probes, was_seen_as);
	struct ability_round round = { .now_s = clock_unix_s(w->host->clock),
				       .peers = probes->peers,
				       .n_peers = probes->n_peers,
				       .has_moved = (w->is_copy && probes->n_reports > 0) ||
						    (was_seen_as.len > 0 && !view_equal(seen_as, was_seen_as)) };
	struct ability_state next = w->state;
	enum fail f = FAIL_NONE;
	struct buf edits;

	for (enum ability_evidence kind = 0; kind < EVIDENCE_KINDS; kind++)
		round.evidence_s[kind] = w->evidence_s[kind] = ability_table_noted_s(w->host->abilities, kind);
	if (round.evidence_s[EVIDENCE_CONNECTED] == 0)
		round.evidence_s[EVIDENCE_CONNECTED] = read_connected_s(stored);
	next.verdicts = abilities_of_record(stored);
	ability_rules_apply(&next, &round);

	buf_init(&edits, SIZE_MAX);
	if (!is_same(next.verdicts, abilities_of_record(stored)))
		put_verdicts(&edits, next.verdicts);
	if (!view_equal(seen_as, was_seen_as))
		table_put_edit(&edits, '+', "seen-as", seen_as);
	put_connected(&edits, &next, stored, round.evidence_s[EVIDENCE_CONNECTED]);
	if (edits.len > 0)
		f = change_record(w, buf_view(&edits), why);
	if (f == FAIL_NONE) {
		w->state = next;
		w->is_copy = w->is_copy && !round.has_moved;
	}
	if (edits.len > 0)
		w->interval_ms = 0;
	buf_finish(&edits);
	return f;
}

/* Without a report, real mail may still correct a `no`; a cluster whose other servers never answer gets no verdicts. */
static enum fail run_round(struct ability_watch *w, struct failure *why)
{
	const struct node_hex me = node_hex(identity_id(w->host->identity));
	struct ability_probes probes;
	struct record *stored = NULL;
	struct arena arena;
	enum fail f;

	arena_init(&arena);
	f = ability_probe_round(w->host, &arena, &probes, why);
	if (f == FAIL_NONE)
		f = cluster_table_read_record(w->host, DNS_NODES_TABLE, view_str(me.s), &stored, why);
	if (f == FAIL_NONE && (probes.n_reports > 0 || has_any_no(abilities_of_record(stored))))
		f = decide(w, &probes, stored, why);
	atomic_store(&w->prober.sends_passed_s, w->state.sends.passed_s);
	atomic_store(&w->prober.accepts_passed_s, w->state.accepts.passed_s);
	record_unref(&stored);
	arena_finish(&arena);
	return f;
}

/* When to probe. --------------------------------------------------------------------------------------------------- */

static int64_t longest_interval_ms(const struct ability_state *s)
{
	const struct abilities all = { ABILITY_YES, ABILITY_YES, ABILITY_YES };
	const bool is_failing = s->accepts.failing_s > 0 || s->serves.failing_s > 0 || s->sends.failing_s > 0;

	if (s->accepts.n_losing + s->serves.n_losing + s->sends.n_losing > 0)
		return LOSING_MS;
	return is_failing || !is_same(s->verdicts, all) ? LACKING_MS : ABLE_MS;
}

/* True if real mail has shown something since the last round that the verdicts do not say yet. */
static bool take_evidence(struct ability_watch *w, int64_t now_ms)
{
	const struct abilities own = own_abilities(w);
	const bool would_change[EVIDENCE_KINDS] = { [EVIDENCE_GREETED] = own.sends != ABILITY_YES,
						    [EVIDENCE_PEER_REACHED] = own.sends != ABILITY_NO,
						    [EVIDENCE_CONNECTED] = own.accepts != ABILITY_YES };
	bool is_new = false;

	for (enum ability_evidence kind = 0; kind < EVIDENCE_KINDS; kind++) {
		if (!would_change[kind] || now_ms < w->evidence_due_ms[kind] ||
		    ability_table_noted_s(w->host->abilities, kind) == w->evidence_s[kind])
			continue;
		w->evidence_due_ms[kind] = now_ms + EVIDENCE_GAP_MS;
		is_new = true;
	}
	return is_new;
}

/* The other servers, as far as a round depends on them. */
struct server_links {
	unsigned n_linked;
	bool is_current; /* one of them has brought this node's system account up to date */
	struct oid hash;
};

static struct server_links survey_links(struct node_host *host)
{
	struct server_links links = {};
	struct election cluster;
	struct buf b;

	election_init(&cluster, host);
	buf_init(&b, SIZE_MAX);
	for (const struct peer_status *p = cluster.peers; p < cluster.peers + cluster.n_peers; p++) {
		const struct abilities a = ability_table_get(host->abilities, &p->id);

		if (!p->connected || directory_is_limited(cluster.directory, &p->id))
			continue;
		links.n_linked++;
		links.is_current |= p->compared && !p->cluster_home_comes;
		buf_printf(&b, "%s %lld %d%d%d\n", p->address, (long long)p->since, a.accepts, a.serves, a.sends);
	}
	links.hash = object_id(OBJECT_BLOB, buf_view(&b));
	buf_finish(&b);
	election_finish(&cluster);
	return links;
}

static enum fail probe_if_due(struct ability_watch *w, struct failure *why)
{
	const struct server_links links = survey_links(w->host);
	const int64_t now_ms = clock_steady_ms(w->host->clock);
	enum fail f;

	if (links.n_linked == 0)
		return has_any_no(own_abilities(w)) && take_evidence(w, now_ms) ? run_round(w, why) : FAIL_NONE;
	if (!links.is_current)
		periodic_next_in(w->probe_job, CATCH_UP_MS);
	if (!links.is_current ||
	    (!take_evidence(w, now_ms) && oid_equal(&links.hash, &w->inputs) && now_ms < w->due_ms))
		return FAIL_NONE;
	w->inputs = links.hash;
	f = run_round(w, why);
	if (f == FAIL_NONE) {
		ability_table_set_checked(w->host->abilities);
		log_say(LOG_DEBUG, "abilities-probed", NULL);
	}
	w->interval_ms = backoff_next(w->interval_ms, f == FAIL_NONE ? SOON_MS : RETRY_MS, ABLE_MS);
	if (w->interval_ms > longest_interval_ms(&w->state))
		w->interval_ms = longest_interval_ms(&w->state);
	w->due_ms = now_ms + w->interval_ms;
	return f;
}

static void look(void *ctx)
{
	struct ability_watch *w = ctx;
	const struct node_id *me = identity_id(w->host->identity);
	struct directory *d = w->host->directory(w->host);
	const bool is_server = directory_holds(d, me, CLUSTER_HOME);
	const bool can_probe = cluster_table_is_shared(d, me) && ability_probe_is_possible(w->host);
	struct failure why;

	directory_unref(&d);
	if (!is_server || node_host_is_draining(w->host))
		return;
	/* Links and the store have health checks of their own. */
	if ((can_probe ? probe_if_due(w, &why) : drop_verdicts(w, &why)) != FAIL_NONE)
		log_say(LOG_DEBUG, "abilities-failed", "error", why.text, NULL);
}

/* Senders. --------------------------------------------------------------------------------------------------------- */

/* True for a program on this host, or a device on its IPv6 network: neither has passed the firewall. */
static bool is_neighbour(struct view address, int fd)
{
	struct sockaddr_storage local = {};
	socklen_t len = sizeof(local);
	const struct in6_addr *ipv6 = &((struct sockaddr_in6 *)&local)->sin6_addr;

	if (getsockname(fd, (struct sockaddr *)&local, &len) < 0)
		return true;
	if (local.ss_family == AF_INET)
		return view_equal(address, view_of(&((struct sockaddr_in *)&local)->sin_addr, sizeof(struct in_addr)));
	if (local.ss_family != AF_INET6)
		return false; /* a load balancer has named the client */
	if (address.len == sizeof(struct in_addr))
		return view_equal(address, view_from(view_of(ipv6, sizeof(*ipv6)), NETWORK_IPV4_BITS / 8));
	return memcmp(address.at, ipv6, IPV6_NETWORK_SIZE) == 0;
}

void ability_watch_note_client(struct node_host *host, struct view address, int fd)
{
	struct network client;
	struct view bytes;

	if (!client_address_read(address, &client))
		return;
	bytes = view_from(view_of(client.at, sizeof(client.at)), network_is_ipv4(&client) ? NETWORK_IPV4_BITS / 8 : 0);
	if (!zone_address_is_private(bytes) && !is_neighbour(bytes, fd))
		ability_table_note(host->abilities, EVIDENCE_CONNECTED, clock_unix_s(host->clock));
}

/* Life cycle. ------------------------------------------------------------------------------------------------------ */

struct ability_watch *ability_watch_create(struct node_host *host, bool is_copy)
{
	const bool can_probe = ability_probe_is_possible(host);
	const struct periodic_job copy = { .name = "ability-copy", .run = follow_records };
	const struct periodic_job probe = { .name = "ability-probe",
					    .interval_s = can_probe ? LOOK_S : 0,
					    .run = look };
	struct ability_watch *w = mem_zalloc(sizeof(*w));

	w->host = w->prober.host = host;
	pthread_mutex_init(&w->copy_lock, NULL);
	(void)load_copy(w);
	w->is_copy = is_copy;
	if (!can_probe)
		ability_table_set_checked(host->abilities);
	scheduler_add(host->scheduler, copy, w, &w->copy_job);
	scheduler_add(host->scheduler, probe, w, &w->probe_job);
	ability_table_set_job(host->abilities, w->probe_job);
	ability_probe_serve(&w->prober);
	return w;
}

void ability_watch_destroy(struct ability_watch **w)
{
	pthread_mutex_destroy(&(*w)->copy_lock);
	mem_free(*w);
	*w = NULL;
}
