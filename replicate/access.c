/* replicate/access.c - which objects a limited peer may fetch, or name without sending them (access.h). */
#include "replicate/access.h"

#include <assert.h>
#include <pthread.h>
#include <utlist.h>

#include "mailbox/account_ref.h"
#include "mailbox/parts.h"
#include "mailbox/tree.h"
#include "objstore/oid_list.h"
#include "objstore/oid_set.h"
#include "replicate/projections.h"

#include "lib/base/banned.h"

#define ANNOUNCED_MAX 8u       /* states of an account that a peer may still be about to fetch; ours */
#define REACHED_MS    3600000  /* lifetime of what a walk has found, which includes outdated trees */
#define IDLE_MS       600000   /* the same, since its last use */
#define SENT_MS       86400000 /* lifetime of the ids that a peer has sent, since their last use */

enum reached_mark { REACHED, REACHED_UNREAD };

struct reachable {
	struct reachable *next;
	unsigned refs; /* of accesses; on the links' thread */
	char *ref;
	pthread_mutex_t lock; /* protects the rest; held during a walk */
	struct oid_set reached, sent;
	struct oid_list unread;    /* a stack of commits and trees, some of which may have been read since */
	int64_t began_ms, used_ms; /* monotonic clock */
};

struct access_account {
	struct reachable *reachable;
	struct oid announced[ANNOUNCED_MAX]; /* a ring; zeros: unused */
	unsigned n_announced;
	bool is_withheld; /* its user has left: the peer may name its objects, but not fetch them */
};

struct access {
	unsigned refs;
	const struct peers_options *o;
	struct reachable **cache;
	struct node_id peer;
	bool has_leavers;
	pthread_mutex_t lock; /* protects the accounts; never held while reading */
	struct access_account *accounts;
	size_t n_accounts;
};

/* The walk. -------------------------------------------------------------------------------------------------------- */

static void reach(struct reachable *r, const struct oid *id, enum reached_mark mark)
{
	bool added;
	struct oid_slot *slot = oid_set_add(&r->reached, id, &added);

	if (!added || mark == REACHED)
		return;
	slot->mark = (uint8_t)mark;
	oid_list_add(&r->unread, id);
}

/* Returns the key of a message in parts.  No object has this id, because these bytes are no commit. */
static struct oid form_key(const struct message *m)
{
	const struct {
		struct oid blob, parts;
		struct seal_key_id key;
	} form = { m->blob, m->parts, m->key };

	return object_id(OBJECT_COMMIT, view_of(&form, sizeof(form)));
}

static void reach_entries(struct reachable *r, struct view tree)
{
	struct tree_entry e;
	struct message m;
	bool bad = false;

	while (tree_next(&tree, &e, &bad)) {
		reach(r, &e.id, e.is_tree ? REACHED_UNREAD : REACHED);
		if (e.is_tree && leaf_entry_parse(&e, &m)) {
			const struct oid key = form_key(&m);

			reach(r, &key, REACHED);
		}
	}
}

/* Adds the children of a reached object, unless that was done. */
static void read_children(struct reachable *r, struct objstore *store, const struct oid *id)
{
	struct oid_slot *slot = oid_set_find(&r->reached, id);
	enum object_type type;
	struct commit commit;
	struct buf bytes;

	if (slot->mark != REACHED_UNREAD)
		return;
	slot->mark = REACHED;
	buf_init(&bytes, TREE_LEN_MAX);
	if (objstore_read(store, id, &type, &bytes, NULL) != FAIL_NONE)
		type = OBJECT_BLOB; /* an older state was collected, or the store is damaged */
	if (type == OBJECT_TREE)
		reach_entries(r, buf_view(&bytes));
	else if (type == OBJECT_COMMIT && commit_parse(buf_view(&bytes), &commit, NULL) == FAIL_NONE)
		reach(r, &commit.tree, REACHED_UNREAD);
	buf_finish(&bytes);
}

static void walk_until(struct reachable *r, struct objstore *store, const struct oid *id)
{
	struct oid head;

	if (!objstore_pin_ref(store, r->ref, PIN_REQUEST, &head))
		return;
	reach(r, &head, REACHED_UNREAD);
	while (r->unread.n > 0 && !oid_set_find(&r->reached, id)) {
		const struct oid next = r->unread.at[--r->unread.n];

		read_children(r, store, &next);
	}
	objstore_unpin(store, &head, PIN_REQUEST);
}

static void begin_use(const struct access *a, struct reachable *r)
{
	pthread_mutex_lock(&r->lock);
	r->used_ms = a->o->clock->steady_ms(a->o->clock);
	if (r->reached.n == 0)
		r->began_ms = r->used_ms;
}

static bool reaches(const struct access *a, const struct access_account *account, const struct oid *id, bool may_walk)
{
	struct reachable *r = account->reachable;
	bool found;

	begin_use(a, r);
	for (unsigned i = 0; i < ANNOUNCED_MAX && i < account->n_announced; i++)
		reach(r, &account->announced[i], REACHED_UNREAD);
	if (may_walk && !oid_set_find(&r->reached, id))
		walk_until(r, a->o->store, id);
	found = oid_set_find(&r->reached, id) != NULL;
	if (found)
		read_children(r, a->o->store, id); /* they are probably next */
	pthread_mutex_unlock(&r->lock);
	return found;
}

/* Questions. ------------------------------------------------------------------------------------------------------- */

static void ref_name(struct view user, char out[REF_NAME_MAX + 1])
{
	if (user.len > 0)
		home_ref_name(user, out);
	else
		memcpy(out, DIRECTORY_REF, sizeof(DIRECTORY_REF));
}

/* The caller has the lock. */
static struct access_account *find_account(const struct access *a, const char *ref)
{
	for (size_t i = 0; i < a->n_accounts; i++)
		if (strcmp(a->accounts[i].reachable->ref, ref) == 0)
			return &a->accounts[i];
	return NULL;
}

/* Returns a copy of an account that access_note has added. */
static struct access_account account_of(struct access *a, struct view user)
{
	char ref[REF_NAME_MAX + 1];
	struct access_account copy;
	const struct access_account *found;

	ref_name(user, ref);
	pthread_mutex_lock(&a->lock);
	found = find_account(a, ref);
	assert(found);
	copy = *found;
	pthread_mutex_unlock(&a->lock);
	return copy;
}

static bool account_at(struct access *a, size_t i, struct access_account *out)
{
	bool exists;

	pthread_mutex_lock(&a->lock);
	exists = i < a->n_accounts;
	if (exists)
		*out = a->accounts[i];
	pthread_mutex_unlock(&a->lock);
	return exists;
}

static bool any_reaches(struct access *a, const struct oid *id, bool may_walk)
{
	struct access_account account;
	struct oid projection;

	for (size_t i = 0; account_at(a, i, &account); i++) {
		if (strcmp(account.reachable->ref, DIRECTORY_REF) == 0 &&
		    projections_commit(a->o->projections, &a->peer, &projection))
			continue;
		if (!account.is_withheld && reaches(a, &account, id, may_walk))
			return true;
	}
	return false;
}

bool access_read(struct access *a, const struct oid *id, enum object_type *type, struct buf *out)
{
	return projections_read(a->o->projections, &a->peer, id, type, out) ||
	       ((any_reaches(a, id, false) || any_reaches(a, id, true)) &&
		objstore_read(a->o->store, id, type, out, NULL) == FAIL_NONE);
}

void access_put_owner(struct access *a, const struct oid *id, struct buf *user)
{
	struct access_account account;

	for (size_t i = 0; account_at(a, i, &account); i++)
		if (reaches(a, &account, id, false) && account_of_ref(account.reachable->ref, user))
			return;
}

bool access_id_is_guessable(enum object_type type, struct view bytes)
{
	struct message_piece piece;
	struct tree_entry e;
	bool bad = false;

	return type == OBJECT_BLOB ||
	       (type == OBJECT_TREE && tree_next(&bytes, &e, &bad) && piece_parse(&e, 0, &piece));
}

bool access_read_base(struct access *a, const struct oid *id, struct buf *out)
{
	enum object_type type;

	if (projections_read(a->o->projections, &a->peer, id, &type, out))
		return buf_fits(out);
	return objstore_read(a->o->store, id, &type, out, NULL) == FAIL_NONE &&
	       (!access_id_is_guessable(type, buf_view(out)) || any_reaches(a, id, false));
}

bool access_allows_in(struct access *a, struct view user, const struct oid *id)
{
	const struct access_account account = account_of(a, user);
	bool was_sent;

	begin_use(a, account.reachable);
	was_sent = oid_set_find(&account.reachable->sent, id) != NULL;
	pthread_mutex_unlock(&account.reachable->lock);
	return was_sent || reaches(a, &account, id, true);
}

bool access_has_form(struct access *a, struct view user, const struct message *m)
{
	const struct access_account account = account_of(a, user);
	const struct oid key = form_key(m);

	return reaches(a, &account, &key, true);
}

void access_note_sent(struct access *a, struct view user, const struct oid *id)
{
	struct reachable *r = account_of(a, user).reachable;

	begin_use(a, r);
	(void)oid_set_add(&r->sent, id, NULL);
	pthread_mutex_unlock(&r->lock);
}

/* The cache. ------------------------------------------------------------------------------------------------------- */

static struct reachable *use_reachable(const struct access *a, const char *ref)
{
	struct reachable *r = *a->cache;
	uint64_t secret;

	while (r && strcmp(r->ref, ref) != 0)
		r = r->next;
	if (!r) {
		r = mem_zalloc(sizeof(*r));
		r->ref = mem_str(view_str(ref));
		r->used_ms = a->o->clock->steady_ms(a->o->clock);
		secret = (uint64_t)(uintptr_t)r ^ (uint64_t)r->used_ms; /* a peer knows neither */
		oid_set_init(&r->reached, secret);
		oid_set_init(&r->sent, secret);
		pthread_mutex_init(&r->lock, NULL);
		LL_PREPEND(*a->cache, r);
	}
	r->refs++;
	return r;
}

/* True if nothing is left.  The caller has the lock. */
static bool expire(struct reachable *r, int64_t now_ms)
{
	if (now_ms - r->used_ms > IDLE_MS || now_ms - r->began_ms > REACHED_MS) {
		oid_set_finish(&r->reached);
		oid_list_finish(&r->unread);
	}
	if (now_ms - r->used_ms > SENT_MS)
		oid_set_finish(&r->sent);
	return r->reached.n == 0 && r->sent.n == 0;
}

void access_expire(struct reachable **cache, int64_t now_ms)
{
	while (*cache) {
		struct reachable *r = *cache;
		bool is_empty = false;

		if (pthread_mutex_trylock(&r->lock) == 0) {
			is_empty = expire(r, now_ms);
			pthread_mutex_unlock(&r->lock);
		}
		if (!is_empty || r->refs > 0) {
			cache = &r->next;
			continue;
		}
		*cache = r->next;
		pthread_mutex_destroy(&r->lock);
		mem_free(r->ref);
		mem_free(r);
	}
}

/* Life. ------------------------------------------------------------------------------------------------------------ */

void access_note(struct access *a, struct view user, const struct oid *commit)
{
	char ref[REF_NAME_MAX + 1];
	struct access_account *account;

	ref_name(user, ref);
	pthread_mutex_lock(&a->lock);
	account = find_account(a, ref);
	if (!account) {
		a->accounts = mem_grow(a->accounts, a->n_accounts + 1, sizeof(a->accounts[0]));
		account = &a->accounts[a->n_accounts++];
		*account = (struct access_account){ .reachable = use_reachable(a, ref) };
		account->is_withheld = a->has_leavers && user.len > 0 && a->o->host->is_leaver(a->o->host, user);
	}
	if (commit)
		account->announced[account->n_announced++ % ANNOUNCED_MAX] = *commit;
	pthread_mutex_unlock(&a->lock);
}

static void note_if_held(void *ctx, const char *name, const struct oid *id)
{
	struct access *a = ctx;
	struct buf user;

	(void)id;
	buf_init(&user, USER_NAME_MAX);
	if (account_of_ref(name, &user) && a->o->host->holds(a->o->host, &a->peer, buf_view(&user)))
		access_note(a, buf_view(&user), NULL);
	buf_finish(&user);
}

struct access *access_create(const struct peers_options *o, struct reachable **cache, const struct node_id *peer)
{
	struct access *a = mem_zalloc(sizeof(*a));
	struct peer_member member;

	*a = (struct access){ .refs = 1, .o = o, .cache = cache, .peer = *peer };
	a->has_leavers = o->host->member(o->host, peer, &member) && member.n_leavers > 0;
	pthread_mutex_init(&a->lock, NULL);
	objstore_each_ref(o->store, OBJSTORE_MAIL, note_if_held, a);
	access_note(a, VIEW_NONE, NULL);
	return a;
}

struct access *access_ref(struct access *a)
{
	if (a)
		a->refs++;
	return a;
}

void access_unref(struct access **at)
{
	struct access *a = *at;

	*at = NULL;
	if (!a || --a->refs > 0)
		return;
	for (size_t i = 0; i < a->n_accounts; i++)
		a->accounts[i].reachable->refs--;
	pthread_mutex_destroy(&a->lock);
	mem_free(a->accounts);
	mem_free(a);
}
