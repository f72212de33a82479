/* queue/outbound/label_keys.c - makes, finds and removes the keys of sender labels (label_keys.h). */
#include "queue/outbound/label_keys.h"

#include <pthread.h>
#include <stdlib.h>

#include "lib/base/clock_trust.h"
#include "lib/base/log.h"
#include "lib/base/periodic.h"
#include "mailbox/seal/sender_label.h"
#include "queue/outbound/label_key_file.h"
#include "replicate/cluster/account_index.h"

#include "lib/base/banned.h"

#define USED_S     (7 * 86400)  /* (K2) */
#define KEPT_S     (14 * 86400) /* (K2) */
#define SETTLED_S  600          /* (K2); a purge that fails counts as stalled before that */
#define HELD_MS    3600000      /* (K2) */
#define STALLED_MS 60000        /* of failures, after which the administrator is told */
#define SKEW_S     3600         /* between the clocks of nodes */
#define ARRIVED_S  60           /* of a link, after which the peer's keys and removals are here */
#define INTERVAL_S 600
#define RETRY_MS   5000

struct label_keys {
	struct node_host *host;
	struct periodic *job;
	int64_t started_ms;           /* monotonic */
	int64_t failing_ms;           /* monotonic, since when the job fails; 0: it does not */
	bool is_loaded;               /* the file's keys are among the facts */
	struct label_key_list stored; /* what the file has */
	pthread_mutex_t lock;         /* protects the rest, which only the job changes */
	struct label_key current;
	struct failure trouble;
};

/* Other nodes. ----------------------------------------------------------------------------------------------------- */

static bool is_full_member(const struct directory_node *n)
{
	return !n->left && n->n_grants == 0;
}

/* (K4) */
static bool is_needed(struct node_host *host)
{
	struct directory *d = host->directory(host);
	const struct node_id *me = identity_id(host->identity);
	struct directory_node n;
	bool has_other = false;

	for (size_t i = 0; i < directory_count(d, DIRECTORY_NODES) && !has_other; i++)
		has_other = directory_node_at(d, i, &n) && is_full_member(&n) && !node_id_equal(&n.id, me);
	directory_unref(&d);
	return has_other;
}

/* What this node knows of the other full nodes. */
struct contact {
	int64_t in_step_s; /* for how long all have been connected; 0 while something is arriving */
	int64_t heard_s;   /* Unix time up to which the changes of all are here */
};

static struct contact find_contact(struct node_host *host)
{
	struct directory *d = host->directory(host);
	const unsigned room = (unsigned)directory_count(d, DIRECTORY_NODES) + 1;
	struct peer_status *peers = mem_array(room, sizeof(peers[0]));
	const unsigned n = host->peers(host, peers, room);
	struct contact c = { INT64_MAX, clock_unix_s(host->clock) };

	for (const struct peer_status *p = peers; p < peers + n && p < peers + room; p++) {
		const bool is_arriving = p->is_comparing || p->cluster_home_comes || p->incoming_users > 0;
		const int64_t in_step_s = is_arriving ? 0 : p->connected_ms / 1000;
		const int64_t heard_s = p->connected && p->connected_ms / 1000 < ARRIVED_S ? 0 : p->heard;
		struct directory_node member;

		if (!directory_node(d, &p->id, &member) || !is_full_member(&member))
			continue;
		c.in_step_s = in_step_s < c.in_step_s ? in_step_s : c.in_step_s;
		c.heard_s = heard_s < c.heard_s ? heard_s : c.heard_s;
	}
	mem_free(peers);
	directory_unref(&d);
	return c;
}

int64_t label_keys_needed_since(struct node_host *host)
{
	return find_contact(host).heard_s - SKEW_S;
}

/* Keys as facts: the subject is the key, and the rank says when it was made. --------------------------------------- */

static void announce(struct node_host *host, const struct label_key *key)
{
	const struct fact fact = { .kind = FACT_LABEL_KEY,
				   .subject = view_of(key->secret.at, AGE_KEY_LEN),
				   .rank = (uint64_t)key->made_s,
				   .until_s = FACT_NO_EXPIRY };

	(void)facts_note(host->facts, &fact, clock_unix_s(host->clock));
}

/* Appends the keys of all nodes.  One from a clock that was ahead is dated anew, or it would stay until that time. */
static void list_announced(struct node_host *host, struct label_key_list *out)
{
	const int64_t now_s = clock_unix_s(clock_trust_for_stamps(host->trust));
	struct known_fact *all;

	facts_cap_rank(host->facts, FACT_LABEL_KEY, (uint64_t)(now_s + USED_S));
	for (size_t i = facts_list(host->facts, FACT_LABEL_KEY, now_s, &all); i-- > 0;) {
		struct label_key key = { .made_s = (int64_t)all[i].rank };

		memcpy(key.secret.at, all[i].subject, AGE_KEY_LEN);
		label_key_list_add(out, key);
	}
	mem_free(all);
}

enum fail label_keys_find(struct node_host *host, struct view name, struct age_key *out, struct failure *why)
{
	const bool may_arrive = find_contact(host).in_step_s < ARRIVED_S;
	struct label_key_list all = { 0 };
	const enum fail f = label_key_file_read(host->data, &all, why);
	bool is_found = false;

	facts_share_label_keys(host->facts); /* the other servers then send theirs */
	list_announced(host, &all);
	for (size_t i = 0; i < all.n && !is_found; i++) {
		is_found = view_equal(name, view_str(label_key_name(&all.at[i].secret).s));
		if (is_found)
			*out = all.at[i].secret;
	}
	label_key_list_finish(&all);
	if (is_found)
		return FAIL_NONE;
	if (f != FAIL_NONE)
		return fail_with(why, FAIL_LATER, "the file label-keys cannot be read");
	return fail_with(why, may_arrive ? FAIL_LATER : FAIL_NOTFOUND,
			 "the key to the sender of a sealed message has not arrived yet");
}

/* The job. --------------------------------------------------------------------------------------------------------- */

static int64_t now_ms(const struct label_keys *k)
{
	return k->host->clock->steady_ms(k->host->clock);
}

static struct label_key make_key(struct node_host *host)
{
	struct label_key key = { .made_s = clock_unix_s(host->clock) };

	age_make_key(host->rng, &key.secret);
	return key;
}

static bool is_same_key(const struct label_key *a, const struct label_key *b)
{
	return memcmp(a->secret.at, b->secret.at, AGE_KEY_LEN) == 0;
}

static bool is_renewal_due(const struct label_keys *k)
{
	return llabs(clock_unix_s(k->host->clock) - k->current.made_s) >= USED_S;
}

static void use_key(struct label_keys *k, struct label_key key)
{
	announce(k->host, &key); /* (K1) */
	pthread_mutex_lock(&k->lock);
	k->current = key;
	pthread_mutex_unlock(&k->lock);
}

static enum fail load_keys(struct label_keys *k, struct failure *why)
{
	const enum fail f = label_key_file_read(k->host->data, &k->stored, why);

	for (size_t i = 0; i < k->stored.n; i++)
		announce(k->host, &k->stored.at[i]);
	if (k->stored.n > 0)
		use_key(k, k->stored.at[k->stored.n - 1]);
	else if (!k->current.made_s)
		use_key(k, make_key(k->host));
	k->is_loaded = f == FAIL_NONE;
	return f;
}

/* (K2) */
static bool may_remove(const struct label_keys *k)
{
	struct node_status status;

	if (now_ms(k) - k->started_ms < (int64_t)SETTLED_S * 1000) /* a node has no status while it starts */
		return false;
	k->host->status(k->host, &status);
	return status.purging.class == FAIL_NONE && find_contact(k->host).in_step_s >= SETTLED_S;
}

static int64_t held_until_ms(const struct label_keys *k, const struct label_key *key)
{
	for (size_t i = 0; i < k->stored.n; i++)
		if (is_same_key(&k->stored.at[i], key))
			return k->stored.at[i].held_until_ms;
	return now_ms(k) + HELD_MS;
}

/* (K2) Forgets the expired keys, and appends the others, with `own` last. */
static void select_keys(struct label_keys *k, const struct label_key *own, struct label_key_list *out)
{
	const int64_t before_s = clock_trust_for_age(k->host->trust, KEPT_S) - KEPT_S;
	struct label_key_list all = { 0 };

	list_announced(k->host, &all);
	for (size_t i = 0; i < all.n; i++) {
		struct label_key *key = &all.at[i];

		key->held_until_ms = held_until_ms(k, key);
		if (key->made_s <= before_s && key->held_until_ms <= now_ms(k) && !is_same_key(key, &k->current) &&
		    may_remove(k))
			facts_forget(k->host->facts, FACT_LABEL_KEY, view_of(key->secret.at, AGE_KEY_LEN));
		else if (!is_same_key(key, own))
			label_key_list_add(out, *key);
	}
	label_key_list_add(out, *own);
	label_key_list_finish(&all);
}

static enum fail store_keys(struct label_keys *k, struct failure *why)
{
	const struct label_key own = is_renewal_due(k) ? make_key(k->host) : k->current;
	struct label_key_list kept = { 0 };
	enum fail f;

	select_keys(k, &own, &kept);
	f = label_key_file_write(k->host->data, &kept, why);
	if (f != FAIL_NONE) {
		label_key_list_finish(&kept);
		return f;
	}
	label_key_list_finish(&k->stored);
	k->stored = kept;
	use_key(k, own); /* (K3) */
	return FAIL_NONE;
}

static void note_outcome(struct label_keys *k, enum fail f, const struct failure *why)
{
	if (f == FAIL_NONE) {
		k->failing_ms = 0;
	} else if (!k->failing_ms) {
		k->failing_ms = now_ms(k);
		log_say(f == FAIL_LATER ? LOG_INFO : LOG_WARN, "sealing-waits", "error", why->text, "meaning",
			"the keys of sender labels could not be updated; it is retried automatically", NULL);
	}
	pthread_mutex_lock(&k->lock);
	k->trouble = f != FAIL_NONE && now_ms(k) - k->failing_ms >= STALLED_MS ? *why : (struct failure){ 0 };
	pthread_mutex_unlock(&k->lock);
}

static void update_keys(struct label_keys *k)
{
	struct failure why;
	enum fail f = k->is_loaded ? FAIL_NONE : load_keys(k, &why);

	if (f == FAIL_NONE)
		f = store_keys(k, &why);
	note_outcome(k, f, &why);
}

static bool share_keys(void *facts, struct view sealed_user)
{
	(void)sealed_user;
	facts_share_label_keys(facts);
	return false;
}

static void run_job(void *label_keys)
{
	struct label_keys *k = label_keys;

	update_keys(k);
	if (is_needed(k->host))
		(void)account_index_each(k->host->accounts, ACCOUNT_SEALED, share_keys, k->host->facts);
	if (k->failing_ms)
		periodic_next_in(k->job, RETRY_MS);
}

static void wake_job(void *job)
{
	periodic_wake(job);
}

static void finish_job(void *label_keys)
{
	const struct label_keys *k = label_keys;

	facts_watch_label_keys(k->host->facts, NULL, NULL);
}

/* ------------------------------------------------------------------------------------------------------------------ */

bool label_keys_current(struct label_keys *k, struct age_key *out)
{
	if (!is_needed(k->host))
		return false;
	facts_share_label_keys(k->host->facts);
	pthread_mutex_lock(&k->lock);
	if (is_renewal_due(k) && k->trouble.class == FAIL_NONE)
		periodic_wake(k->job);
	*out = k->current.secret;
	pthread_mutex_unlock(&k->lock);
	return true;
}

void label_keys_status(struct label_keys *k, struct failure *out)
{
	pthread_mutex_lock(&k->lock);
	*out = k->trouble;
	pthread_mutex_unlock(&k->lock);
}

struct label_keys *label_keys_start(struct node_host *host)
{
	const struct periodic_job job = {
		.name = "label-keys", .interval_s = INTERVAL_S, .run = run_job, .finish = finish_job
	};
	struct label_keys *k = mem_alloc(sizeof(*k));

	*k = (struct label_keys){ .host = host,
				  .started_ms = host->clock->steady_ms(host->clock),
				  .lock = PTHREAD_MUTEX_INITIALIZER };
	update_keys(k); /* (K3) */
	scheduler_add(host->scheduler, job, k, &k->job);
	facts_watch_label_keys(host->facts, wake_job, k->job);
	return k;
}

void label_keys_destroy(struct label_keys **at)
{
	struct label_keys *k = *at;

	*at = NULL;
	age_forget(&k->current.secret);
	label_key_list_finish(&k->stored);
	pthread_mutex_destroy(&k->lock);
	mem_free(k);
}
