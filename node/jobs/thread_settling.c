#include "node/jobs/thread_settling.h"

#include <uthash.h>

#include "lib/base/log.h"
#include "mime/threader.h"
#include "node/login/keyring.h"
#include "replicate/cluster/host.h"

#include "lib/base/banned.h"

struct settled_account {
	UT_hash_handle hh;
	atomic_uint refs;
	pthread_mutex_t lock; /* of the threader; held while it reads the disk */
	struct threader *threader;
	char *name;
};

struct thread_settling {
	struct node *node;
	pthread_mutex_t lock;
	struct settled_account *accounts; /* uthash by name; a reference each */
};

struct thread_settling *thread_settling_create(struct node *n)
{
	struct thread_settling *s = mem_zalloc(sizeof(*s));

	s->node = n;
	pthread_mutex_init(&s->lock, NULL);
	return s;
}

static void account_unref(struct settled_account *a)
{
	if (!a || atomic_fetch_sub(&a->refs, 1) > 1)
		return;
	threader_destroy(&a->threader);
	pthread_mutex_destroy(&a->lock);
	mem_free(a->name);
	mem_free(a);
}

void thread_settling_destroy(struct thread_settling **at)
{
	struct thread_settling *s = *at;
	struct settled_account *a;

	*at = NULL;
	if (!s)
		return;
	a = s->accounts;
	HASH_CLEAR(hh, s->accounts);
	for (struct settled_account *next; a; a = next) {
		next = a->hh.next;
		account_unref(a);
	}
	pthread_mutex_destroy(&s->lock);
	mem_free(s);
}

/* Returns a reference. */
static struct settled_account *open_account(struct thread_settling *s, struct view user)
{
	struct settled_account *a;

	pthread_mutex_lock(&s->lock);
	HASH_FIND(hh, s->accounts, user.at, user.len, a);
	if (!a) {
		a = mem_zalloc(sizeof(*a));
		atomic_init(&a->refs, 1);
		pthread_mutex_init(&a->lock, NULL);
		a->name = mem_str(user);
		a->threader = threader_create(s->node->threading, view_str(a->name), rng_u64(s->node->rng));
		HASH_ADD_KEYPTR(hh, s->accounts, a->name, user.len, a);
	}
	atomic_fetch_add(&a->refs, 1);
	pthread_mutex_unlock(&s->lock);
	return a;
}

void thread_settling_forget(struct thread_settling *s, struct view user)
{
	struct settled_account *a;

	pthread_mutex_lock(&s->lock);
	HASH_FIND(hh, s->accounts, user.at, user.len, a);
	if (a)
		HASH_DEL(s->accounts, a);
	pthread_mutex_unlock(&s->lock);
	account_unref(a);
}

static void log_failure(struct view user, const struct failure *why)
{
	struct log_line l;

	log_begin(&l, LOG_WARN, "threading-failed");
	log_view(&l, "user", user);
	log_text(&l, "error", why->text);
	log_text(&l, "meaning", "a reply may be shown apart from its conversation");
	log_end(&l);
}

/* `keys` may be NULL. */
static void plan(struct thread_settling *s, struct view user, struct seal_keys *keys, struct thread_edits *out)
{
	struct settled_account *a = open_account(s, user);
	struct seal_keys *still_open;
	struct failure why;

	pthread_mutex_lock(&a->lock);
	if (threader_settle(a->threader, keys, out, &why) != FAIL_NONE)
		log_failure(user, &why);
	pthread_mutex_unlock(&a->lock);
	account_unref(a);
	if (!(still_open = keyring_find(s->node->keyring, user))) /* they may have closed before open_account */
		thread_settling_forget(s, user);
	seal_keys_unref(&still_open);
}

void thread_settling_plan(struct thread_settling *s, struct view user, struct thread_edits *out)
{
	struct seal_keys *keys = keyring_find(s->node->keyring, user);

	if (keys)
		plan(s, user, keys, out);
	seal_keys_unref(&keys);
}

static void plan_and_apply(struct thread_settling *s, struct view user, struct seal_keys *keys)
{
	struct thread_edits *edits = mem_alloc(sizeof(*edits));
	struct node_host *host = s->node->host;
	enum fail f = FAIL_NONE;
	struct failure why;
	struct op *op;
	unsigned came;

	thread_edits_init(edits);
	plan(s, user, keys, edits);
	while (f == FAIL_NONE && (op = thread_edits_take_op(edits)))
		f = host->change_home(host, user, op, &came, &why);
	if (f != FAIL_NONE)
		log_failure(user, &why);
	thread_edits_finish(edits);
	mem_free(edits);
}

void thread_settling_run(struct thread_settling *s, struct view user)
{
	struct seal_keys *keys = keyring_find(s->node->keyring, user);

	if (keys)
		plan_and_apply(s, user, keys);
	seal_keys_unref(&keys);
}

void thread_settling_conceal(struct thread_settling *s, struct view user)
{
	struct seal_keys *keys = keyring_find(s->node->keyring, user);

	plan_and_apply(s, user, keys);
	seal_keys_unref(&keys);
}
