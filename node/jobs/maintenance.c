#include "node/jobs/maintenance.h"

#include <pthread.h>
#include <uthash.h>

#include "lib/base/log.h"
#include "lib/base/periodic.h"
#include "mailbox/expiry.h"
#include "mailbox/op.h"
#include "mailbox/thin/receipts.h"
#include "mailbox/users/released.h"
#include "mailbox/users/room_policy.h"
#include "node/jobs/clock_record.h"
#include "node/jobs/lost_bodies.h"
#include "node/jobs/make_room.h"
#include "node/jobs/quota_notice.h"
#include "node/node_accounts.h"
#include "replicate/cluster/account_index.h"
#include "replicate/cluster/user_stats.h"

#include "lib/base/banned.h"

#define DAY_S   86400
#define PARTS   30     /* visits per user within the shortest expiry period */
#define SOON_S  3600   /* the first visit is within this time after startup */
#define AWAY_S  10     /* grace period for the responsible node */
#define LOOK_MS 10000  /* maximum delay until changes of configuration or users are noticed */
#define SAVE_MS 600000 /* between saves of the clock record and the account index; a crash loses this much */

struct soon {
	UT_hash_handle hh;
	size_t len;
	uint8_t name[] COUNTED_BY(len);
};

struct upkeep {
	struct node *node;
	struct periodic *job;
	pthread_mutex_t lock;        /* protects `soon` */
	struct soon *soon;           /* uthash by name, in FIFO order; each user once */
	struct directory *directory; /* as the job last saw it */
	bool has_run;
	size_t next;               /* index of the round's next user; wraps around */
	int64_t due_ms;            /* monotonic: when that user is due */
	int64_t saved_ms;          /* monotonic: when the clock record was saved */
	int64_t accounts_saved_ms; /* the same for the account index */
};

static int64_t now_ms(const struct upkeep *u)
{
	return u->node->clock->steady_ms(u->node->clock);
}

static int64_t step_s(const struct expiry *e)
{
	int64_t step = DAY_S;

	for (unsigned i = 0; i < e->n; i++)
		if (e->rules[i].after_s > 0 && e->rules[i].after_s / PARTS < step)
			step = e->rules[i].after_s / PARTS;
	return step > 0 ? step : 1;
}

/* One user. -------------------------------------------------------------------------------------------------------- */

struct visit {
	struct upkeep *upkeep;
	const struct directory *directory;
	const struct expiry *expiry;
	struct view user;
	struct home *home;
	struct source source;
	int64_t patience_s; /* how long work is left to the responsible node */
};

static void log_mailbox(const struct visit *v, const char *event, const struct mailbox_info *info, unsigned messages)
{
	struct log_line l;

	log_begin(&l, LOG_INFO, event);
	log_view(&l, "user", v->user);
	log_view(&l, "mailbox", info->name);
	log_number(&l, "messages", messages);
	log_end(&l);
}

/* An empty value removes the setting. */
static enum fail set(const struct visit *v, struct view name, struct view value, struct failure *why)
{
	struct op *op = op_create(OP_SETTING);

	op->name = arena_copy(&op->arena, name);
	op->value = arena_copy(&op->arena, value);
	return node_change_home(v->upkeep->node, v->user, op, NULL, why);
}

static enum fail begin_expiry(const struct visit *v, const struct mailbox_info *info, struct failure *why)
{
	int64_t now = clock_unix_s(clock_trust_for_stamps(v->upkeep->node->host->trust));
	char name[EXPIRY_NAME_MAX];
	struct buf value;
	enum fail f;

	expiry_setting(&info->id, name);
	buf_init(&value, 24);
	buf_decimal(&value, (uint64_t)now);
	f = set(v, view_str(name), buf_view(&value), why);
	buf_finish(&value);
	if (f == FAIL_NONE)
		log_mailbox(v, "expiry-begins", info, info->messages);
	return f;
}

static enum fail remove_expired(const struct visit *v, const struct mailbox_info *info, const struct expired *e,
				struct failure *why)
{
	const enum fail f = node_expunge(v->upkeep->node, v->user, &info->id, e->uids, e->n, why);

	if (f == FAIL_NONE)
		log_mailbox(v, "mail-expired", info, e->messages);
	return f;
}

/* True if expiry has not begun, or began by a clock that was ahead. */
static bool must_begin(const struct visit *v, const struct expired *found)
{
	struct clock_trust *trust = v->upkeep->node->host->trust;

	return found->since == 0 || (clock_is_future(found->since, clock_unix_s(clock_trust_for_stamps(trust))) &&
				     !clock_trust_doubt(trust).is_disputed);
}

static enum fail expire_mailbox(struct visit *v, struct mailbox *m, struct failure *why)
{
	const struct mailbox_info *info = mailbox_info(m);
	int64_t after_s = expiry_of(v->expiry, info), now;
	struct expired found;
	struct arena arena;
	enum fail f;

	if (after_s == 0 || info->messages == 0)
		return FAIL_NONE;
	after_s += v->patience_s;
	now = clock_trust_for_age(v->upkeep->node->host->trust, after_s);
	arena_init(&arena);
	f = expiry_find(v->home, m, &v->source, after_s, now, &arena, &found, why);
	if (f == FAIL_NONE && must_begin(v, &found))
		f = begin_expiry(v, info, why);
	else if (f == FAIL_NONE && found.n > 0)
		f = remove_expired(v, info, &found, why);
	arena_finish(&arena);
	return f;
}

/* True if the setting is the receipt of a node that has left, or is no longer thin. */
static bool is_stale_receipt(const struct visit *v, struct view name)
{
	struct directory_node n;
	struct node_id id;

	return receipt_node(name, &id) && directory_node(v->directory, &id, &n) && (n.left || !n.thin) &&
	       !node_id_equal(&id, &v->upkeep->node->id);
}

/* Removes the expiry settings of deleted mailboxes, and stale receipts. */
static enum fail tidy(struct visit *v, struct failure *why)
{
	struct view prefix = VIEW(EXPIRY_SETTING);
	enum fail f = FAIL_NONE;

	for (unsigned i = 0; i < home_settings(v->home) && f == FAIL_NONE; i++) {
		struct view name = home_setting_name(v->home, i);
		struct mailbox *m;
		struct guid id;

		if (is_stale_receipt(v, name))
			f = set(v, name, VIEW_NONE, why);
		if (!view_starts(name, prefix) || !guid_of_hex(view_from(name, prefix.len), &id))
			continue;
		f = home_find_id(v->home, &v->source, &id, &m, why);
		if (f == FAIL_NOTFOUND)
			f = set(v, name, VIEW_NONE, why);
	}
	return f;
}

static enum fail expire(struct visit *v, struct failure *why)
{
	enum fail f = FAIL_NONE;

	for (unsigned i = 0; i < home_mailboxes(v->home, ONLY_MAIL) && f == FAIL_NONE; i++) {
		struct mailbox *m;

		f = home_mailbox(v->home, &v->source, i, &m, why);
		if (f == FAIL_NONE)
			f = expire_mailbox(v, m, why);
	}
	return f == FAIL_NONE ? tidy(v, why) : f;
}

/* True if this node assigns the UIDs in the user's INBOX. */
static bool is_ours(struct visit *v)
{
	struct mailbox *inbox;

	return home_find(v->home, &v->source, VIEW("INBOX"), &inbox, NULL) == FAIL_NONE &&
	       mailbox_writer(inbox) == directory_lane(v->directory, &v->upkeep->node->id);
}

static enum fail look_at_home(struct visit *v, bool in_round, struct failure *why)
{
	const bool in_server_round = in_round && !directory_is_limited(v->directory, &v->upkeep->node->id);
	const bool ours = is_ours(v);
	enum fail f = FAIL_NONE;

	if (ours || in_server_round)
		f = make_room_run(v->upkeep->node, v->directory, v->user, &v->home, &v->source, why);
	if (f == FAIL_NONE && (ours || in_round))
		f = quota_notice_send(v->upkeep->node, v->directory, v->user, v->home, &v->source, why);
	if (ours)
		v->patience_s = 0;
	if (f == FAIL_NONE && in_server_round)
		f = expire(v, why); /* the servers' rules apply */
	return f;
}

static void look_at(struct upkeep *u, const struct directory *d, const struct expiry *e, struct view user,
		    bool in_round)
{
	struct visit v = { .upkeep = u, .directory = d, .expiry = e, .user = user, .patience_s = step_s(e) + AWAY_S };
	struct failure why;
	enum fail f;

	if (!account_is_served(u->node->store, d, &u->node->id, user))
		return;
	source_blocking(&v.source, u->node->store);
	f = home_load_user(&v.source, user, &v.home, &why);
	if (f == FAIL_CORRUPT || f == FAIL_NOTFOUND)
		account_index_note_unreadable(u->node->host->accounts, user);
	if (v.home)
		f = look_at_home(&v, in_round, &why);
	if (f != FAIL_NONE && f != FAIL_LATER) { /* FAIL_LATER is transient: the next round retries */
		struct log_line l;

		log_begin(&l, LOG_WARN, "upkeep-failed");
		log_view(&l, "user", user);
		log_text(&l, "error", why.text);
		log_text(&l, "meaning", "a deletion or quota warning did not complete; it will be retried");
		log_end(&l);
	}
	home_unref(&v.home);
}

/* The job. --------------------------------------------------------------------------------------------------------- */

/* Dequeues the first user in `soon`, and returns the name; VIEW_NONE if there is none.  Under the lock. */
static struct view take_soon(struct upkeep *u, struct arena *arena)
{
	struct soon *first = u->soon;
	struct view name;

	if (!first)
		return VIEW_NONE;
	name = arena_copy(arena, view_of(first->name, first->len));
	HASH_DEL(u->soon, first);
	mem_free(first);
	return name;
}

/* Returns the round's next user, if one is due. */
static struct view take_next(struct upkeep *u, const struct directory *d, const struct expiry *e)
{
	size_t n = directory_count(d, DIRECTORY_USERS);
	int64_t now = now_ms(u), pause = step_s(e) * 1000 / (int64_t)(n ? n : 1);

	if (u->due_ms > now + pause) /* users were added, or mail expires sooner */
		u->due_ms = now + pause;
	if (now < u->due_ms)
		return VIEW_NONE;
	u->due_ms = now + pause;
	if (n == 0)
		return VIEW_NONE;
	return directory_record(d, DIRECTORY_USERS, u->next++ % n)->name;
}

/* Visits one user.  Returns false if none is due. */
static bool visit_next(struct upkeep *u)
{
	struct directory *d = node_directory(u->node);
	struct conf *conf = node_conf(u->node);
	struct arena arena;
	struct view user;
	bool in_round;

	arena_init(&arena);
	pthread_mutex_lock(&u->lock);
	user = take_soon(u, &arena);
	pthread_mutex_unlock(&u->lock);
	in_round = user.len == 0;
	if (in_round)
		user = take_next(u, d, &conf->expiry);
	if (user.len > 0)
		look_at(u, d, node_may_remove_by(u->node, conf, "expire") ? &conf->expiry : &(struct expiry){ 0 }, user,
			in_round);
	arena_finish(&arena);
	conf_unref(&conf);
	directory_unref(&d);
	return user.len > 0;
}

static void save_clock(void *ctx)
{
	struct upkeep *u = ctx;

	clock_record_save(u->node->host->data, u->node->host->trust);
	u->saved_ms = now_ms(u);
}

static void save_accounts(struct upkeep *u)
{
	account_index_save(u->node->host->accounts);
	u->accounts_saved_ms = now_ms(u);
}

static void add_soon(struct upkeep *u, struct view user)
{
	struct soon *known;

	pthread_mutex_lock(&u->lock);
	HASH_FIND(hh, u->soon, user.at, user.len, known);
	if (!known) {
		known = mem_zalloc(sizeof(*known) + user.len);
		known->len = user.len;
		memcpy(known->name, user.at, user.len);
		HASH_ADD_KEYPTR(hh, u->soon, known->name, known->len, known);
		periodic_wake(u->job);
	}
	pthread_mutex_unlock(&u->lock);
}

static void note_user_change(void *ctx, struct view user)
{
	struct upkeep *u = ctx;
	const struct quota limit = directory_quota(u->directory, user);

	if (quota_is_set(&limit) && directory_room_policy(u->directory, user).is_on)
		add_soon(u, user);
}

/* A new policy or a lower quota may call for room in an account that has not changed. */
static void follow_directory(struct upkeep *u)
{
	struct directory *was = u->directory, *d = node_directory(u->node);

	u->directory = d;
	room_each_changed_user(was, d, note_user_change, u);
	directory_unref(&was);
}

static void run_maintenance(void *ctx)
{
	struct upkeep *u = ctx;
	int64_t delay_ms;

	if (!u->has_run || now_ms(u) - u->accounts_saved_ms >= SAVE_MS)
		save_accounts(u);
	user_stats_maintain(u->node->host->user_stats);
	u->has_run = true;
	if (periodic_is_stopping(u->job))
		return;
	follow_directory(u);
	delay_ms = visit_next(u) ? 0 : u->due_ms - now_ms(u);
	periodic_next_in(u->job, delay_ms < LOOK_MS ? delay_ms : LOOK_MS);
	if (now_ms(u) - u->saved_ms >= SAVE_MS || clock_trust_has_changed(u->node->host->trust))
		save_clock(u);
}

struct upkeep *upkeep_start(struct node *n)
{
	const struct periodic_job job = {
		.name = "upkeep", .run = run_maintenance, .finish = save_clock, .is_resident = true
	};
	struct upkeep *u = mem_zalloc(sizeof(*u));

	u->node = n;
	save_clock(u);
	u->next = (size_t)rng_below(n->rng, 1u << 20); /* a random start, in case the node is restarted daily */
	u->due_ms = now_ms(u) + (int64_t)rng_below(n->rng, SOON_S * 1000);
	pthread_mutex_init(&u->lock, NULL);
	scheduler_add(n->host->scheduler, job, u, &u->job);
	lost_bodies_start(n);
	return u;
}

/* If the check needs objects that are not in memory, it is left to the job, which may block. */
void upkeep_look(struct upkeep *u, struct view user, struct home *h, struct source *s)
{
	struct directory *d = node_directory(u->node);
	unsigned n_missing = s->n_missing;
	bool due = false;
	enum fail f = quota_notice_is_due(d, user, h, s, &due, NULL);

	if (f == FAIL_NONE && !due)
		f = make_room_is_due(d, user, h, s, &due, NULL);
	s->n_missing = n_missing;
	if (due || f == FAIL_AGAIN)
		add_soon(u, user);
	directory_unref(&d);
}

void upkeep_wake(struct upkeep *u)
{
	periodic_wake(u->job);
}

void upkeep_destroy(struct upkeep **at)
{
	struct upkeep *u = *at;
	struct soon *s, *next;

	*at = NULL;
	HASH_ITER(hh, u->soon, s, next) {
		HASH_DEL(u->soon, s);
		mem_free(s);
	}
	directory_unref(&u->directory);
	pthread_mutex_destroy(&u->lock);
	mem_free(u);
}
