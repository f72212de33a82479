#include "queue/outbound/sender.h"

#include <assert.h>
#include <fcntl.h>
#include <unistd.h>

#include "lib/base/fiber.h"
#include "lib/base/limits.h"
#include "lib/net/tls.h"
#include "mailbox/system_account.h"
#include "mailbox/table.h"
#include "mailbox/users/released.h"
#include "queue/outbound/account_io.h"
#include "queue/outbound/attempt.h"
#include "queue/outbound/housekeeping.h"
#include "queue/outbound/liveness.h"
#include "queue/outbound/local.h"
#include "queue/outbound/missed_states.h"
#include "queue/outbound/outbox.h"
#include "queue/outbound/outgoing.h"
#include "queue/outbound/parsed_entries.h"
#include "queue/outbound/routing_cache.h"
#include "queue/outbound/runqueue.h"
#include "queue/outbound/scanner.h"
#include "queue/outbound/sender_state.h"
#include "queue/outbound/sent_copy.h"
#include "queue/outbound/smtp/dead_hosts.h"
#include "queue/outbound/smtp/pool.h"
#include "queue/outbound/smtp/sts_cache.h"
#include "queue/outbound/smtp/through_peer.h"
#include "queue/transient.h"
#include "replicate/cluster/watch.h"

#include "lib/base/banned.h"

#define OUTBOUND_LOOPS  4u   /* on one, all connections fall into step, and wait for their syncs together */
#define JOB_THREADS     3u   /* for disk reads and signatures */
#define DESCRIPTORS_MIN 64u  /* used even if the node has fewer to spare */
#define REST_MS         100  /* between two scans of an account */
#define RETRY_MS        5000 /* after an attempt's outcome could not be stored */
#define PACE_MS         5    /* between checks whether the resolver has caught up */
#define PACE_MAX_MS     100  /* then an attempt starts anyway */

struct sender {
	struct attempt_env env;
	struct watch *watch;
	struct runqueue *tasks;
	struct missed_states *missed;
	struct queue_scanner *scanner;
	struct copy_ids *copy_ids;
	struct fiber_loop *outbound_loops[OUTBOUND_LOOPS], *queue_loop;
	struct forward_queue forwards;
	atomic_size_t transit_bytes;
	struct jobs *notices; /* under `lock`; NULL once the sender has stopped */
	struct runq ended;    /* finished `notices`, which are only freed */
	int pipe[2];
	pthread_mutex_t lock;
};

bool sender_concerns(const struct home *h)
{
	struct oid tree;

	for (unsigned i = 0; i < QUEUE_TABLES; i++) {
		struct queue_table t = queue_table_at(i);

		if (home_table_id(h, view_str(t.s), &tree))
			return true;
	}
	return home_has_transient(h) || sent_copy_was_filed(h);
}

bool sender_leaves_account(struct node_host *host, struct view account)
{
	const struct node_id *me = identity_id(host->identity);
	struct directory *d = host->directory(host);
	const bool leaves = account_is_elsewhere(host->store, d, me, account);

	directory_unref(&d);
	return leaves;
}

/* Tasks. ----------------------------------------------------------------------------------------------------------- */

/* (Q3) Only now may another attempt start.  If the outcome could not be stored, as on a full disk, the task repeats
 * until it is: otherwise the delivery would be in doubt, and the message sent again. */
static void noted(struct home_change *c, enum fail class, const struct failure *why)
{
	struct queue_task *e = (struct queue_task *)((uint8_t *)c - offsetof(struct queue_task, change));
	struct sender *s = e->ctx;

	/* The account was released, so the attempt had sent no final dot, and a holder may repeat it. */
	if (class == FAIL_LATER && !account_io_exists(s->env.node.host, e->user))
		class = FAIL_NOTFOUND;
	attempt_log_failure(class, why);
	if (class == FAIL_NONE || class == FAIL_NOTFOUND || class == FAIL_EXISTS)
		runqueue_end(s->tasks, e);
	else
		runqueue_again(s->tasks, e);
}

static void note_again(struct sender *s, struct queue_task *e)
{
	struct pollfd ending = { .fd = s->env.ending, .events = POLLIN };

	(void)fiber_poll(&ending, 1, RETRY_MS);
	account_io_begin_change_entry(&s->env.node, e->user, e->id, buf_view(&e->outcome), &e->change);
}

/* Runs a delivery attempt for a domain, or housekeeping if the task has no domain. */
static void run_task(void *ctx, struct queue_task *e)
{
	struct sender *s = ctx;
	struct failure why;

	e->change.done = noted;
	if (e->outcome.len > 0) {
		note_again(s, e);
		return;
	}
	if (sender_leaves_account(s->env.node.host, e->user)) { /* it has moved since the task was added */
		runqueue_end(s->tasks, e);
		return;
	}
	if (e->domain.len == 0)
		attempt_log_failure(housekeeping_run(&s->env, s->copy_ids, e->user, e->id, &why), &why);
	else if (attempt_run(&s->env, e))
		return;
	runqueue_end(s->tasks, e);
}

/* (A5) */
static void await_resolver(void *ctx)
{
	const struct sender *s = ctx;

	for (int ms = 0; ms < PACE_MAX_MS && dns_is_congested(s->env.node.dns); ms += PACE_MS)
		(void)fiber_poll(NULL, 0, PACE_MS);
}

/* Lifecycle. ------------------------------------------------------------------------------------------------------- */

static unsigned count_descriptors(const struct sender_node *node)
{
	if (node->descriptors > SENDER_DESCRIPTORS)
		return SENDER_DESCRIPTORS;
	return node->descriptors > DESCRIPTORS_MIN ? (unsigned)node->descriptors : DESCRIPTORS_MIN;
}

/* If descriptors are scarce, attempts get three quarters. */
static unsigned count_attempts(const struct sender_node *node)
{
	const unsigned attempts = count_descriptors(node) / 4 * 3;

	return attempts < SENDER_ATTEMPTS_MAX ? attempts : SENDER_ATTEMPTS_MAX;
}

/* A call takes two more descriptors at either end. */
static unsigned count_calls(const struct sender_node *node)
{
	const unsigned calls = count_descriptors(node) / 8;

	return calls < THROUGH_PEER_CALLS_MAX ? calls : THROUGH_PEER_CALLS_MAX;
}

struct sender *sender_start(const struct sender_node *node)
{
	struct sender *s = mem_zalloc(sizeof(*s));
	int failed = pipe2(s->pipe, O_CLOEXEC);

	assert(!failed);
	for (unsigned i = 0; i < OUTBOUND_LOOPS; i++)
		s->outbound_loops[i] = fiber_loop_create("outbound");
	s->queue_loop = fiber_loop_create("queue");
	s->forwards = (struct forward_queue){ .loop = s->queue_loop, .lock = PTHREAD_MUTEX_INITIALIZER };
	s->env = (struct attempt_env){
		.node = *node,
		.tls = tls_dial_context(),
		.ending = s->pipe[0],
		.lock = &s->lock,
		.health = route_health_create(),
		.policies = sts_cache_create(),
		.dead_hosts = dead_hosts_create(node->host->clock),
		.routing = routing_cache_create(),
		.entries = parsed_entries_create(),
		.outboxes = outbox_index_create(),
		.forms = outgoing_forms_create(),
		.jobs = jobs_create(JOB_THREADS),
		.large_jobs = jobs_create(1),
		.descriptors = slots_create(count_descriptors(node) - count_attempts(node)),
		.local_deliveries = slots_create(LOCAL_DELIVERIES_MAX),
		.transit_bytes = &s->transit_bytes,
	};
	s->env.pool = pool_create(s->outbound_loops[0], s->env.descriptors);
	s->env.through_peer = through_peer_create(&s->env.node, s->env.ending, count_calls(node));
	s->env.liveness = liveness_create(&s->env);
	pthread_mutex_init(&s->lock, NULL);
	runq_init(&s->ended, NULL, NULL);
	s->notices = jobs_create(1);
	s->missed = missed_states_create();
	s->copy_ids = copy_ids_create();
	s->tasks = runqueue_create(&(struct runqueue_owner){ .run = run_task,
							     .pace = await_resolver,
							     .end_hold = node->end_hold,
							     .ctx = s,
							     .attempts = s->outbound_loops,
							     .n_loops = OUTBOUND_LOOPS,
							     .others = s->queue_loop,
							     .attempts_max = count_attempts(node) });
	s->scanner = queue_scanner_create(&s->env, s->tasks, s->missed, s->copy_ids);
	s->watch = watch_start(&(struct watch_owner){ .host = node->host,
						      .name = "queue-scan",
						      .is_resident = true,
						      .traits = ACCOUNT_HAS_QUEUE,
						      .look = queue_scanner_scan,
						      .forget = queue_scanner_forget,
						      .ctx = s->scanner,
						      .rest_ms = REST_MS });
	return s;
}

void sender_serve_dials(struct sender *s)
{
	through_peer_serve(s->env.through_peer);
}

const struct attempt_env *sender_attempt_env(const struct sender *s)
{
	return &s->env;
}

const struct sender_node *sender_node_of(const struct sender *s)
{
	return &s->env.node;
}

struct forward_queue *sender_forward_queue(struct sender *s)
{
	return &s->forwards;
}

bool sender_is_sending(struct sender *s, struct view account, struct view id, struct view address)
{
	return runqueue_is_running(s->tasks, account, id, attempt_destination(address));
}

bool sender_may_take_over(struct sender *s, const struct node_id *server, int64_t created_s)
{
	return liveness_may_take_over(s->env.liveness, server, created_s);
}

bool sender_has_task(struct sender *s, struct view account, struct view id)
{
	return runqueue_has_message(s->tasks, account, id);
}

bool sender_submit_notice(struct sender *s, struct job *j)
{
	bool runs;

	(void)runq_run(&s->ended);
	j->home = &s->ended;
	pthread_mutex_lock(&s->lock);
	runs = s->notices != NULL;
	if (runs)
		jobs_submit(s->notices, j);
	pthread_mutex_unlock(&s->lock);
	return runs;
}

void sender_look(struct sender *s, struct view user, const struct oid *commit)
{
	missed_states_add(s->missed, user, commit);
	watch_user(s->watch, user);
}

/* `queue_loop` keeps running: a draining session may still bring mail to forward. */
void sender_stop(struct sender *s)
{
	struct jobs *notices;

	close(s->pipe[1]); /* makes the other end readable */
	atomic_store(s->env.node.cancel_dns, true);
	watch_stop(s->watch);
	liveness_stop(s->env.liveness);
	runqueue_stop(s->tasks);
	pthread_mutex_lock(&s->lock);
	notices = s->notices;
	s->notices = NULL;
	pthread_mutex_unlock(&s->lock);
	jobs_destroy(&notices);
}

void sender_destroy(struct sender **at)
{
	struct sender *s = *at;

	*at = NULL;
	pool_destroy(&s->env.pool);
	for (unsigned i = 0; i < OUTBOUND_LOOPS; i++)
		fiber_loop_destroy(&s->outbound_loops[i]);
	fiber_loop_destroy(&s->queue_loop);
	through_peer_destroy(&s->env.through_peer);
	jobs_destroy(&s->env.jobs);
	jobs_destroy(&s->env.large_jobs);
	(void)runq_run(&s->ended);
	watch_destroy(&s->watch);
	queue_scanner_destroy(&s->scanner);
	runqueue_destroy(&s->tasks);
	missed_states_destroy(&s->missed);
	copy_ids_destroy(&s->copy_ids);
	route_health_destroy(&s->env.health);
	sts_cache_destroy(&s->env.policies);
	outgoing_forms_destroy(&s->env.forms);
	slots_destroy(&s->env.descriptors);
	slots_destroy(&s->env.local_deliveries);
	liveness_destroy(&s->env.liveness);
	dead_hosts_destroy(&s->env.dead_hosts);
	routing_cache_destroy(&s->env.routing);
	parsed_entries_destroy(&s->env.entries);
	outbox_index_destroy(&s->env.outboxes);
	tls_context_unref(&s->env.tls);
	runq_finish(&s->ended);
	pthread_mutex_destroy(&s->lock);
	close(s->pipe[0]);
	mem_free(s);
}
