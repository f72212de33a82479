#include "queue/outbound/liveness.h"

#include "lib/base/array.h"
#include "lib/base/clock_steady.h"
#include "lib/base/fiber.h"
#include "mailbox/users/placement.h"
#include "queue/outbound/port_check.h"
#include "queue/schedule.h"
#include "replicate/cluster/election.h"

#include "lib/base/banned.h"

/* All ours. */
#define ROUNDS_PER_TAKEOVER 20
#define INTERVAL_MIN_MS     1000 /* between two rounds of probes */
#define INTERVAL_MAX_MS     30000
#define HURRIED_MS          100     /* between two looks at the peers while a message waits */
#define BLIND_MIN_MS        3000    /* a shorter gap is only a busy machine */
#define RELINK_MS           30000   /* after a pause, the links that this node had are back by then */
#define WAIT_MAX_MS         60000   /* then an attempt is deferred */
#define HOLD_MAX_MS         3600000 /* then mail is sent although a peer answers without a link */

/* Times are steady, but for `parted_s`. */
struct watched {
	struct node_id id;
	bool is_connected;
	bool is_behind;       /* (L2) */
	bool answers;         /* as of the newest round that has a result */
	int64_t parted_s;     /* Unix time; it cannot know mail that was queued since then */
	int64_t heard_ms;     /* last sign of life: on the link, or an answer */
	int64_t mutual_ms;    /* the same, while this node answered too */
	int64_t returned_ms;  /* first sign of life since this node is behind; 0: none */
	int64_t paused_ms;    /* end of a pause of this node that the link has not been seen to survive; or 0 */
	int64_t probed_ms;    /* start of the newest round */
	int64_t concluded_ms; /* start of the newest round that has a result */
};

struct liveness {
	const struct attempt_env *env;
	struct fiber_loop *loop;
	int64_t started_ms, started_s;

	pthread_mutex_t lock;
	struct fiber_cond wake, changed;
	bool has_begun;
	int64_t looked_ms, looked_s; /* the last look at the peers; 0: none */
	int64_t wanted_ms;           /* a message waits for a round that starts at this time or later */
	unsigned n_waiting;
	struct watched self, *peers;
	size_t n, room;
};

/* The probes of one node's ports, which run side by side. */
struct probe_round {
	struct liveness *liveness;
	struct node_id id;
	char name[SMTP_DOMAIN_MAX + 1];
	int64_t started_ms;
	unsigned n_taken, n_running; /* the fibers share one thread */
	bool has_answer;
};

static struct node_host *host_of(const struct liveness *l)
{
	return l->env->node.host;
}

static int64_t steady_ms(const struct liveness *l)
{
	return host_of(l)->clock->steady_ms(host_of(l)->clock);
}

static int64_t takeover_s(const struct liveness *l)
{
	return l->env->node.takeover_s(host_of(l));
}

/* Even with `takeover = never`, local recipients are taken over. */
static int64_t patience_ms(const struct liveness *l)
{
	const int64_t seconds = takeover_s(l);

	return (seconds == QUEUE_NEVER ? QUEUE_TAKEOVER_S : seconds) * 1000;
}

static int64_t interval_ms(const struct liveness *l)
{
	const int64_t ms = patience_ms(l) / ROUNDS_PER_TAKEOVER;

	return ms < INTERVAL_MIN_MS ? INTERVAL_MIN_MS : ms > INTERVAL_MAX_MS ? INTERVAL_MAX_MS : ms;
}

/* (L2) */
static bool is_long_gap(const struct liveness *l, int64_t ms)
{
	return ms >= BLIND_MIN_MS && ms >= patience_ms(l) / 2;
}

/* A suspended machine's steady clock stands still, so only the time of day shows that pause. */
static bool was_paused(const struct liveness *l)
{
	return l->looked_ms > 0 && (is_long_gap(l, steady_ms(l) - l->looked_ms) ||
				    is_long_gap(l, (clock_unix_s(host_of(l)->clock) - l->looked_s) * 1000));
}

static struct watched *find_peer(struct liveness *l, const struct node_id *id)
{
	for (struct watched *w = l->peers; w < l->peers + l->n; w++)
		if (node_id_equal(&w->id, id))
			return w;
	return NULL;
}

static void raise_to(int64_t *at, int64_t other)
{
	if (other > *at)
		*at = other;
}

/* Probes. ---------------------------------------------------------------------------------------------------------- */

/* A peer's answer shows that the peer sees this node only if this node answers too: a NAT may hide it. */
static void note_result(struct liveness *l, struct watched *w, const struct probe_round *r)
{
	const int64_t now_ms = steady_ms(l);

	if (r->started_ms < w->concluded_ms)
		return;
	w->concluded_ms = r->started_ms;
	w->answers = r->has_answer;
	if (w->answers)
		w->heard_ms = now_ms;
	if (w->answers && l->self.answers)
		w->mutual_ms = now_ms;
	else if (!w->is_connected && (!w->answers || l->self.concluded_ms > w->mutual_ms))
		w->is_behind |= is_long_gap(l, r->started_ms - w->mutual_ms);
	if (!w->answers && !w->is_connected)
		w->returned_ms = 0;
	else if (w->is_behind && w->returned_ms == 0)
		w->returned_ms = now_ms;
}

static void conclude_round(const struct probe_round *r)
{
	struct liveness *l = r->liveness;
	struct watched *w;

	pthread_mutex_lock(&l->lock);
	w = node_id_equal(&r->id, &l->self.id) ? &l->self : find_peer(l, &r->id);
	if (w && !attempt_is_ending(l->env)) /* a canceled probe proves nothing */
		note_result(l, w, r);
	fiber_cond_broadcast(&l->changed);
	pthread_mutex_unlock(&l->lock);
}

/* Probes one service of the round. */
static void run_probe(void *round)
{
	struct probe_round *r = round;
	const struct attempt_env *env = r->liveness->env;
	const struct node_host *host = env->node.host;
	const struct dial_policy policy = { .dns = env->node.dns, .cancel_fd = env->ending };
	const unsigned i = r->n_taken++;

	if (i < host->n_services && port_greets_as(&policy, &host->services[i], r->name) && !r->has_answer) {
		r->has_answer = true;
		conclude_round(r);
	}
	if (--r->n_running > 0)
		return;
	if (!r->has_answer)
		conclude_round(r);
	mem_free(r);
}

static void probe_if_due(struct liveness *l, struct watched *w, const char *name)
{
	const unsigned n_fibers = host_of(l)->n_services > 0 ? host_of(l)->n_services : 1;
	const int64_t now_ms = steady_ms(l);
	const bool is_wanted = w->probed_ms < l->wanted_ms;
	const bool is_idle = w->concluded_ms == w->probed_ms;
	struct probe_round *r;

	if (now_ms - w->probed_ms < (!is_wanted ? interval_ms(l) : is_idle ? HURRIED_MS : INTERVAL_MIN_MS))
		return;
	r = mem_alloc(sizeof(*r));
	*r = (struct probe_round){ .liveness = l, .id = w->id, .started_ms = now_ms, .n_running = n_fibers };
	(void)snprintf(r->name, sizeof(r->name), "%s", name);
	w->probed_ms = now_ms;
	for (unsigned i = 0; i < n_fibers; i++)
		fiber_start(l->loop, run_probe, r);
}

/* Links. ----------------------------------------------------------------------------------------------------------- */

/* What a peer did before this node's start is unknown. */
static struct watched *add_peer(struct liveness *l, const struct node_id *id)
{
	ARRAY_RESERVE(l->peers, l->n, l->room, 4);
	l->peers[l->n] = (struct watched){ .id = *id,
					   .is_behind = true,
					   .parted_s = l->started_s,
					   .heard_ms = l->started_ms,
					   .mutual_ms = l->started_ms };
	return &l->peers[l->n++];
}

/* A link that is older than a pause may have been closed by the peer long ago. */
static bool is_link_proven(const struct watched *w, const struct peer_status *p, int64_t now_ms)
{
	const int64_t since_ms = now_ms - w->paused_ms;

	return w->paused_ms == 0 || p->is_complete || p->connected_ms < since_ms ||
	       since_ms > (int64_t)QUEUE_STALLED_LINK_S * 1000;
}

static void note_link(const struct liveness *l, struct watched *w, const struct peer_status *p)
{
	const int64_t now_ms = steady_ms(l);

	w->is_connected = p->connected;
	if (p->heard_ms_ago >= 0) {
		raise_to(&w->heard_ms, now_ms - p->heard_ms_ago);
		raise_to(&w->mutual_ms, now_ms - p->heard_ms_ago);
	}
	if (!p->connected) {
		if (p->since > 0)
			w->parted_s = p->since + 1;
		return;
	}
	w->answers = false;
	if (w->paused_ms > 0)
		w->parted_s = clock_unix_s(host_of(l)->clock) + 1;
	if (w->returned_ms == 0)
		w->returned_ms = now_ms;
	if (is_link_proven(w, p, now_ms) && p->compared && p->incoming_users == 0) {
		w->is_behind = false;
		w->returned_ms = w->paused_ms = 0;
	}
}

static void note_pause(struct liveness *l, struct watched *w, const struct peer_status *p)
{
	w->is_behind = true;
	w->returned_ms = 0;
	if (p->connected || p->since > l->looked_s + interval_ms(l) / 1000) /* the link lasted until the pause */
		w->paused_ms = steady_ms(l);
}

static void note_peers(struct liveness *l, const struct directory *d, const struct peer_status *peers, unsigned n)
{
	const bool is_after_pause = was_paused(l);

	for (const struct peer_status *p = peers; p < peers + n; p++) {
		struct watched *w = find_peer(l, &p->id);
		struct directory_node node;

		if (!directory_node(d, &p->id, &node) || node.left || node.n_grants > 0)
			continue;
		if (!w)
			w = add_peer(l, &p->id);
		if (is_after_pause)
			note_pause(l, w, p);
		note_link(l, w, p);
		if (p->connected)
			continue;
		probe_if_due(l, &l->self, host_of(l)->name);
		probe_if_due(l, w, p->name);
	}
}

/* Called with the lock held; releases it temporarily. */
static void look(struct liveness *l)
{
	struct node_host *host = host_of(l);
	const bool is_after_pause = was_paused(l);
	struct directory *d = host->directory(host);
	const unsigned room = (unsigned)directory_count(d, DIRECTORY_NODES) + 1;
	struct peer_status *peers = mem_array(room, sizeof(peers[0]));
	unsigned n;

	pthread_mutex_unlock(&l->lock);
	if (is_after_pause)
		host->ping(host);
	n = host->peers(host, peers, room);
	pthread_mutex_lock(&l->lock);
	if (is_after_pause == was_paused(l)) { /* else the status may be from before a pause, so the next look counts */
		note_peers(l, d, peers, n);
		l->looked_ms = steady_ms(l);
		l->looked_s = clock_unix_s(host->clock);
	}
	fiber_cond_broadcast(&l->changed);
	mem_free(peers);
	directory_unref(&d);
}

static void watch_peers(void *liveness)
{
	struct liveness *l = liveness;

	pthread_mutex_lock(&l->lock);
	while (!attempt_is_ending(l->env)) {
		look(l);
		if (!attempt_is_ending(l->env))
			(void)fiber_cond_wait(&l->wake, &l->lock,
					      clock_system_steady_ms() + (l->n_waiting ? HURRIED_MS : interval_ms(l)));
	}
	fiber_cond_broadcast(&l->changed);
	pthread_mutex_unlock(&l->lock);
}

/* Lifecycle. ------------------------------------------------------------------------------------------------------- */

struct liveness *liveness_create(const struct attempt_env *env)
{
	struct liveness *l = mem_zalloc(sizeof(*l));

	l->env = env;
	l->loop = fiber_loop_create("liveness");
	l->started_ms = steady_ms(l);
	l->started_s = clock_unix_s(host_of(l)->clock);
	l->self.id = *identity_id(host_of(l)->identity);
	pthread_mutex_init(&l->lock, NULL);
	return l;
}

void liveness_begin(struct liveness *l)
{
	pthread_mutex_lock(&l->lock);
	if (!l->has_begun)
		fiber_start(l->loop, watch_peers, l);
	else if (steady_ms(l) - l->looked_ms > interval_ms(l)) /* as after a change of `takeover` */
		fiber_cond_signal(&l->wake);
	l->has_begun = true;
	pthread_mutex_unlock(&l->lock);
}

void liveness_stop(struct liveness *l)
{
	pthread_mutex_lock(&l->lock);
	fiber_cond_signal(&l->wake);
	pthread_mutex_unlock(&l->lock);
	fiber_loop_destroy(&l->loop);
}

void liveness_destroy(struct liveness **l)
{
	pthread_mutex_destroy(&(*l)->lock);
	mem_free((*l)->peers);
	mem_free(*l);
	*l = NULL;
}

/* Questions. ------------------------------------------------------------------------------------------------------- */

int64_t liveness_silent_ms(struct liveness *l, const struct node_id *peer)
{
	const struct watched *w;
	int64_t ms = 0;

	pthread_mutex_lock(&l->lock);
	w = find_peer(l, peer);
	if (w && !w->answers)
		raise_to(&ms, w->concluded_ms - w->heard_ms);
	pthread_mutex_unlock(&l->lock);
	return ms;
}

/* (L1) keeps a peer from taking over while both answer. */
bool liveness_may_take_over(struct liveness *l, const struct node_id *peer, int64_t created_s)
{
	const struct watched *w;
	bool may;

	pthread_mutex_lock(&l->lock);
	w = find_peer(l, peer);
	may = !w || w->is_connected || (created_s < w->parted_s && (w->is_behind || !w->answers || !l->self.answers));
	pthread_mutex_unlock(&l->lock);
	return may && takeover_s(l) != QUEUE_NEVER;
}

static bool is_holder(const struct directory *d, const struct node_id *id, struct view account)
{
	struct directory_node node;

	return directory_node(d, id, &node) && !node.left && node.n_grants == 0 &&
	       placement_role(d, id, account) == PLACEMENT_HOLDER;
}

bool liveness_has_rival(struct liveness *l, struct view account, int64_t created_s)
{
	struct election e;
	bool has = false;

	election_init(&e, host_of(l));
	for (const struct peer_status *p = e.peers; p < e.peers + e.n_peers && !has; p++) {
		const bool may_know = p->since == 0 || p->since >= created_s;

		has = !p->connected && may_know && is_holder(e.directory, &p->id, account) &&
		      liveness_may_take_over(l, &p->id, created_s);
	}
	election_finish(&e);
	return has;
}

enum verdict { VERDICT_SEND, VERDICT_WAIT, VERDICT_DEFER };

/* (L3) for a peer that this node is behind, and a message that has waited since `asked_ms`. */
static enum verdict judge_peer(const struct watched *w, int64_t asked_ms, int64_t now_ms)
{
	if (!w->is_connected && w->concluded_ms < asked_ms)
		return VERDICT_WAIT;
	if (!w->is_connected && !w->answers)
		return w->paused_ms > 0 && now_ms - w->paused_ms < RELINK_MS ? VERDICT_WAIT : VERDICT_SEND;
	if (w->returned_ms == 0 || now_ms - w->returned_ms < WAIT_MAX_MS)
		return VERDICT_WAIT;
	return now_ms - w->returned_ms < HOLD_MAX_MS ? VERDICT_DEFER : VERDICT_SEND;
}

static enum verdict judge(const struct liveness *l, struct view account, int64_t created_s, int64_t asked_ms)
{
	struct directory *d = host_of(l)->directory(host_of(l));
	enum verdict worst = VERDICT_SEND;

	if (l->looked_ms == 0 || was_paused(l))
		worst = VERDICT_WAIT;
	for (const struct watched *w = l->peers; w < l->peers + l->n; w++) {
		const bool is_rival = w->is_behind && created_s < w->parted_s && is_holder(d, &w->id, account);
		const enum verdict v = is_rival ? judge_peer(w, asked_ms, steady_ms(l)) : VERDICT_SEND;

		worst = v > worst ? v : worst;
	}
	directory_unref(&d);
	return worst;
}

enum catch_up liveness_catch_up(struct liveness *l, struct view account, int64_t created_s)
{
	const int64_t asked_ms = steady_ms(l), deadline_ms = clock_system_steady_ms() + WAIT_MAX_MS;
	bool has_waited = false, may_wait = true;
	enum verdict v;

	if (takeover_s(l) == QUEUE_NEVER)
		return CATCH_UP_NEEDLESS;
	pthread_mutex_lock(&l->lock);
	while ((v = judge(l, account, created_s, asked_ms)) == VERDICT_WAIT && may_wait && !attempt_is_ending(l->env)) {
		raise_to(&l->wanted_ms, asked_ms);
		if (!has_waited && l->n_waiting++ == 0)
			fiber_cond_signal(&l->wake);
		has_waited = true;
		may_wait = fiber_cond_wait(&l->changed, &l->lock, deadline_ms);
	}
	l->n_waiting -= has_waited;
	pthread_mutex_unlock(&l->lock);
	return v != VERDICT_SEND ? CATCH_UP_PENDING : has_waited ? CATCH_UP_DONE : CATCH_UP_NEEDLESS;
}
