#include <sys/eventfd.h>
#include <unistd.h>

#include "lib/base/clock_steady.h"
#include "lib/base/clock_trust.h"
#include "lib/base/json_get.h"
#include "lib/base/json_make.h"
#include "lib/base/periodic.h"
#include "mailbox/system_account.h"
#include "replicate/cluster/election.h"
#include "services/ldap/service_state.h"
#include "services/system/node_host.h"

#include "lib/base/banned.h"

#define TRIES            3u     /* if the directory changes meanwhile; ours, as are these: */
#define STAGGER_MS       2000   /* between the turns of servers, in the order of their ids */
#define LEASE_SLACK_S    10     /* a synchronization counts as recent for two intervals and this long */
#define LOGIN_FAILING_MS 600000 /* how long a failed login is reported */
#define SKIPPED_LOGGED   20u

/* Synchronizing. --------------------------------------------------------------------------------------------------- */

/* The plan is made for the directory as it was before LDAP was read.  Otherwise it could undo what another node has
 * done by a newer snapshot.  FAIL_CONFLICT: it no longer applies. */
static enum fail synchronize_once(struct ldap_service *s, const struct conf *conf, const struct ldap_request *request,
				  struct ldap_plan *plan, struct failure *why)
{
	struct directory_op op = { DIRECTORY_BATCH, VIEW("ldap sync") };
	struct directory *d = s->host->directory(s->host);
	struct ldap_snapshot snapshot = { 0 };
	enum fail f = directory_check_heard(d, identity_id(s->host->identity), &op, why);

	if (f == FAIL_NONE)
		f = ldap_snapshot_read(conf, &s->failover, &snapshot, why);
	if (f == FAIL_NONE)
		f = ldap_plan_make(plan, s->host, s->accounts, d, &snapshot, request, why);
	op.batch = plan->ops;
	op.n_batch = plan->n_ops;
	if (f == FAIL_NONE && !request->is_dry_run && op.n_batch > 0)
		f = s->host->change(s->host, &op, why);
	ldap_snapshot_finish(&snapshot);
	directory_unref(&d);
	return f == FAIL_EXISTS || f == FAIL_NOTFOUND ? FAIL_CONFLICT : f;
}

/* Skipped entries are logged only when their list changes.  Under the lock. */
static void log_plan(const struct ldap_service *s, const struct ldap_plan *plan)
{
	const size_t n_skipped = json_equal(plan->skipped, s->skipped) ? 0 : json_array_size(plan->skipped);

	for (size_t i = 0; i < n_skipped && i < SKIPPED_LOGGED; i++) {
		const json_t *entry = json_array_get(plan->skipped, i);

		log_say(LOG_WARN, "ldap-skipped", "dn", json_get_string(entry, "dn"), "reason",
			json_get_string(entry, "reason"), NULL);
	}
	for (size_t i = 0; i < json_array_size(plan->changes); i++) {
		const json_t *change = json_array_get(plan->changes, i);

		log_say(LOG_INFO, "ldap-changed", "action", json_get_string(change, "action"), "address",
			json_get_string(change, "address"), "detail", json_get_string(change, "detail"), NULL);
	}
}

static void note_success(struct ldap_service *s, const struct conf *conf, const struct ldap_plan *plan)
{
	const int64_t now_s = clock_unix_s(s->host->clock);
	const struct fact fact = { .kind = FACT_LDAP,
				   .subject = view_of(identity_id(s->host->identity)->at, NODE_ID_LEN),
				   .text = VIEW(""),
				   .rank = (uint64_t)now_s,
				   .until_s = now_s + 2 * conf->ldap.interval_ms / 1000 + LEASE_SLACK_S };

	(void)facts_note(s->host->facts, &fact, now_s);
	pthread_mutex_lock(&s->lock);
	log_plan(s, plan);
	s->sync_failure = s->login_failure = (struct failure){ 0 };
	s->synchronized_s = now_s;
	json_decref(s->skipped);
	s->skipped = json_deep_copy(plan->skipped);
	pthread_mutex_unlock(&s->lock);
}

static void note_failure(struct ldap_service *s, const struct failure *why)
{
	log_say(LOG_WARN, "ldap-sync-failed", "error", why->text, NULL);
	pthread_mutex_lock(&s->lock);
	s->sync_failure = *why;
	pthread_mutex_unlock(&s->lock);
}

enum fail ldap_service_synchronize(struct ldap_service *s, const struct ldap_request *request, struct ldap_plan *plan,
				   struct failure *why)
{
	enum fail f = FAIL_CONFLICT;
	struct conf *conf;

	pthread_mutex_lock(&s->synchronizing);
	conf = node_host_conf(s->host);
	for (unsigned i = 0; i < TRIES && f == FAIL_CONFLICT; i++) {
		ldap_plan_finish(plan);
		ldap_plan_init(plan);
		f = synchronize_once(s, conf, request, plan, why);
	}
	if (s->job && !request->is_dry_run && conf_ldap_is_on(conf) && !node_host_is_draining(s->host)) {
		if (f == FAIL_NONE)
			note_success(s, conf, plan);
		else if (request->n_adopted == 0)
			note_failure(s, why);
	}
	conf_unref(&conf);
	pthread_mutex_unlock(&s->synchronizing);
	return f;
}

/* The job. --------------------------------------------------------------------------------------------------------- */

/* Returns when the node synchronized, if that was lately; otherwise 0. */
static int64_t synchronized_by(struct node_host *host, const struct node_id *id)
{
	const int64_t now_s = clock_unix_s(host->clock);
	struct known_fact fact;

	if (!host->facts || !facts_find(host->facts, FACT_LDAP, view_of(id->at, NODE_ID_LEN), now_s, &fact))
		return 0;
	return clock_is_future((int64_t)fact.rank, now_s) ? 0 : (int64_t)fact.rank;
}

struct turn {
	unsigned rank;   /* connected servers with a lower id */
	bool is_skipped; /* one of them has synchronized lately, or this node is no server */
};

static bool can_synchronize(const struct election *e, const struct election_candidate *c, const void *ctx)
{
	(void)ctx;
	return c->is_connected && directory_holds(e->directory, &c->node.id, CLUSTER_HOME);
}

static bool has_synchronized(const struct election *e, const struct election_candidate *c, const void *ctx)
{
	return can_synchronize(e, c, ctx) && synchronized_by(e->host, &c->node.id) != 0;
}

static struct turn find_turn(struct node_host *host)
{
	struct election e;
	struct turn turn;

	election_init(&e, host);
	turn.rank = cluster_rank(&e, can_synchronize, NULL);
	turn.is_skipped = directory_is_limited(e.directory, identity_id(host->identity)) ||
			  cluster_rank(&e, has_synchronized, NULL) > 0;
	election_finish(&e);
	return turn;
}

static void forget_outcome(struct ldap_service *s)
{
	pthread_mutex_lock(&s->lock);
	s->sync_failure = (struct failure){ 0 };
	(void)json_array_clear(s->skipped);
	pthread_mutex_unlock(&s->lock);
}

static void synchronize_unattended(struct ldap_service *s)
{
	struct ldap_plan plan;
	struct failure why;

	ldap_plan_init(&plan);
	(void)!ldap_service_synchronize(s, &(struct ldap_request){ 0 }, &plan, &why); /* it reports its failure */
	ldap_plan_finish(&plan);
}

/* The first turn comes after a whole interval, which leaves time to finish the settings and to catch up with peers. */
static void take_turn(struct ldap_service *s, int64_t interval_ms)
{
	const struct turn turn = find_turn(s->host);
	const int64_t wait_ms = interval_ms + (int64_t)turn.rank * STAGGER_MS;

	if (!s->turn_ms)
		s->turn_ms = clock_steady_ms(s->host->clock);
	if (clock_steady_ms(s->host->clock) - s->turn_ms >= wait_ms) {
		(turn.is_skipped ? forget_outcome : synchronize_unattended)(s);
		s->turn_ms = clock_steady_ms(s->host->clock);
	}
	periodic_next_in(s->job, s->turn_ms + wait_ms - clock_steady_ms(s->host->clock));
}

static void run_job(void *ctx)
{
	struct ldap_service *s = ctx;
	struct conf *conf = node_host_conf(s->host);

	if (!conf_ldap_is_on(conf))
		forget_outcome(s);
	if (conf_ldap_is_on(conf) && conf->ldap.interval_ms > 0)
		take_turn(s, conf->ldap.interval_ms);
	else
		s->turn_ms = 0;
	conf_unref(&conf);
}

/* Reporting. ------------------------------------------------------------------------------------------------------- */

/* Under the lock. */
static bool are_logins_failing(const struct ldap_service *s)
{
	return s->login_failure.class != FAIL_NONE &&
	       clock_steady_ms(s->host->clock) - s->login_failed_ms < LOGIN_FAILING_MS;
}

static json_t *json_failure(bool has_failed, const struct failure *why)
{
	return has_failed ? json_make_text(view_str(why->text)) : json_null();
}

json_t *ldap_service_status(struct ldap_service *s)
{
	struct directory *d = s->host->directory(s->host);
	struct view name = view_str(s->host->name);
	struct directory_node node;
	int64_t last_s;
	json_t *status;

	pthread_mutex_lock(&s->lock);
	last_s = s->synchronized_s;
	for (size_t i = 0; i < directory_count(d, DIRECTORY_NODES); i++) {
		if (directory_node_at(d, i, &node) && synchronized_by(s->host, &node.id) > last_s) {
			last_s = synchronized_by(s->host, &node.id);
			name = node.name;
		}
	}
	status = json_pack("{s:o, s:o, s:o, s:o, s:o}", "synchronized", json_make_time(last_s), "node",
			   last_s ? json_make_text(name) : json_null(), "error",
			   json_failure(s->sync_failure.class != FAIL_NONE, &s->sync_failure), "login_error",
			   json_failure(are_logins_failing(s), &s->login_failure), "skipped",
			   json_deep_copy(s->skipped));
	pthread_mutex_unlock(&s->lock);
	directory_unref(&d);
	return status;
}

unsigned ldap_service_preferred(struct ldap_service *s)
{
	return atomic_load(&s->failover.preferred);
}

void ldap_service_faults(struct ldap_service *s, struct ldap_faults *out)
{
	pthread_mutex_lock(&s->lock);
	*out = (struct ldap_faults){ .sync = s->sync_failure, .n_skipped = json_array_size(s->skipped) };
	if (are_logins_failing(s))
		out->login = s->login_failure;
	pthread_mutex_unlock(&s->lock);
}

/* Life cycle. ------------------------------------------------------------------------------------------------------ */

struct ldap_service *ldap_service_create(struct node_host *host, const struct ldap_accounts *accounts)
{
	struct ldap_service *s = mem_zalloc(sizeof(*s));

	s->host = host;
	s->accounts = accounts;
	s->failover.cancel_fd = eventfd(0, EFD_CLOEXEC); /* without it, a shutdown waits for the timeouts */
	s->skipped = json_array();
	host->rng->fill(host->rng, s->secret, sizeof(s->secret));
	pthread_mutex_init(&s->synchronizing, NULL);
	pthread_mutex_init(&s->lock, NULL);
	return s;
}

void ldap_service_start(struct ldap_service *s)
{
	scheduler_add(s->host->scheduler, (struct periodic_job){ .name = "ldap", .run = run_job }, s, &s->job);
}

void ldap_service_reconfigure(struct ldap_service *s)
{
	periodic_wake(s->job);
}

void ldap_service_cancel(struct ldap_service *s)
{
	(void)eventfd_write(s->failover.cancel_fd, 1);
}

void ldap_service_destroy(struct ldap_service **at)
{
	struct ldap_service *s = *at;

	*at = NULL;
	if (!s)
		return;
	ldap_service_forget_passwords(s);
	json_decref(s->skipped);
	if (s->failover.cancel_fd >= 0)
		(void)close(s->failover.cancel_fd);
	pthread_mutex_destroy(&s->synchronizing);
	pthread_mutex_destroy(&s->lock);
	mem_free(s);
}
