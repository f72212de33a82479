#include "node/http/jmap_accounts.h"

#include <utlist.h>

#include "mime/isolation.h"
#include "mime/outline.h"
#include "node/http/jmap_account_view.h"
#include "node/http/jmap_summaries.h"
#include "node/login/keyring.h"
#include "node/requests.h"
#include "objstore/octets.h"
#include "replicate/peers.h"

#include "lib/base/banned.h"

#define KEPT_MS    300000 /* cache lifetime after a user's last request; ours */
#define PEOPLE_MAX 64u    /* cached accounts; ours */

struct jmap_desk {
	struct node *node;
	pthread_mutex_t lock;
	struct account_view *views; /* least recently used first */
	unsigned n;                 /* of those, the cached ones */
};

/* Turns. ----------------------------------------------------------------------------------------------------------- */

static void await_turn(void *view)
{
	struct account_view *v = view;
	struct jmap_desk *d = v->node->jmap;

	pthread_mutex_lock(&d->lock);
	while (v->is_taken)
		(void)fiber_cond_wait(&v->returned, &d->lock, FIBER_FOREVER);
	v->is_taken = true;
	pthread_mutex_unlock(&d->lock);
}

static void take_turn(struct account_view *v)
{
	struct jmap_desk *d = v->node->jmap;
	bool is_first;

	pthread_mutex_lock(&d->lock);
	is_first = v->contenders++ == 0;
	v->is_taken |= is_first;
	pthread_mutex_unlock(&d->lock);
	if (!is_first)
		resumable_wait(await_turn, v);
}

static void end_turn(struct account_view *v)
{
	struct jmap_desk *d = v->node->jmap;

	pthread_mutex_lock(&d->lock);
	v->contenders--;
	v->is_taken = false;
	fiber_cond_signal(&v->returned);
	pthread_mutex_unlock(&d->lock);
}

struct suspended_request account_view_suspend(struct account_view *v)
{
	const struct suspended_request s = { v->host.login, v->host.address, v->host.memory, v->current,
					     v->source.keys };

	v->source.keys = NULL;
	end_turn(v);
	return s;
}

void account_view_resume(struct account_view *v, const struct suspended_request *s)
{
	take_turn(v);
	v->host.login = s->login;
	v->host.address = s->address;
	v->host.memory = s->memory;
	v->current = s->snapshot;
	v->source.keys = s->keys;
}

static void await_write(void *view)
{
	struct account_view *v = view;
	struct jmap_desk *d = v->node->jmap;

	pthread_mutex_lock(&d->lock);
	while (v->has_writer)
		(void)fiber_cond_wait(&v->written, &d->lock, FIBER_FOREVER);
	v->has_writer = true;
	pthread_mutex_unlock(&d->lock);
}

void account_view_begin_write(struct jmap_host *h)
{
	struct account_view *v = (struct account_view *)h;
	struct jmap_desk *d = v->node->jmap;
	struct suspended_request s;
	bool is_first;

	pthread_mutex_lock(&d->lock);
	is_first = !v->has_writer;
	v->has_writer = true;
	pthread_mutex_unlock(&d->lock);
	if (is_first)
		return;
	s = account_view_suspend(v);
	resumable_wait(await_write, v);
	account_view_resume(v, &s);
}

void account_view_end_write(struct jmap_host *h)
{
	struct account_view *v = (struct account_view *)h;
	struct jmap_desk *d = v->node->jmap;

	pthread_mutex_lock(&d->lock);
	v->has_writer = false;
	fiber_cond_signal(&v->written);
	pthread_mutex_unlock(&d->lock);
}

/* The account cache. ----------------------------------------------------------------------------------------------- */

bool account_view_is_incomplete(const struct account_view *v)
{
	return peers_is_partial(v->node->store, v->host.user);
}

static void read_ordering(void *ctx, const struct mail_copy *c, struct buf *out)
{
	struct account_view *v = ctx;

	if (jmap_summaries_read(v->node, v->source.keys, c, CACHED_ORDERING, out))
		return;
	v->awaits_bodies = v->awaits_bodies || account_view_is_incomplete(v) || parse_check(NULL) != FAIL_NONE;
	if (source_has_remote_bodies(&v->source) && v->n_unthreaded < UNTHREADED_MAX)
		v->unthreaded[v->n_unthreaded++] = mail_copy_cache_address(c, NULL).id;
}

/* Tells sets of keys apart.  Their number does not: `passwd --new-key` replaces one key by another. */
static uint64_t sum_key_ids(const struct seal_keys *keys)
{
	struct seal_key_id id;
	uint64_t sum = 0;

	for (size_t i = 0; seal_keys_at(keys, i, &id); i++)
		sum += get_le64(id.at);
	return sum;
}

void account_view_note_keys(struct account_view *v)
{
	v->current->key_ids = sum_key_ids(v->source.keys);
}

static struct account_snapshot *create_snapshot(struct account_view *v)
{
	struct account_snapshot *s = mem_zalloc(sizeof(*s));

	s->mails = email_index_create(&(struct mail_orderings){ read_ordering, v, &v->source });
	return s;
}

/* With other keys, other Emails are locked, and so are in other threads. */
static bool has_same_keys(const struct account_view *v, const struct account_snapshot *s)
{
	return s->key_ids == sum_key_ids(v->source.keys);
}

/* Returns a copy of a snapshot that is in use, with a pin of its own. */
static struct account_snapshot *clone_snapshot(struct account_view *v, const struct account_snapshot *from)
{
	struct account_snapshot *s;

	if (oid_is_none(&from->pinned) || !has_same_keys(v, from))
		return create_snapshot(v);
	s = mem_alloc(sizeof(*s));
	*s = (struct account_snapshot){ .whole = home_ref(from->whole),
					.mails = email_index_clone(from->mails),
					.pinned = from->pinned,
					.key_ids = from->key_ids };
	objstore_pin(v->node->store, &s->pinned, PIN_REQUEST);
	return s;
}

static void destroy_snapshot(struct account_view *v, struct account_snapshot *s)
{
	email_index_destroy(&s->mails);
	home_unref(&s->whole);
	if (!oid_is_none(&s->pinned))
		objstore_unpin(v->node->store, &s->pinned, s->is_in_use ? PIN_REQUEST : PIN_JMAP_CACHE);
	mem_free(s);
}

static void destroy_view(struct account_view *v)
{
	destroy_snapshot(v, v->cached);
	mem_free(v->user);
	mem_free((void *)v->guest.name.at);
	mem_free(v);
}

static void clear_cached(struct account_view *v)
{
	v->n_unthreaded = 0;
	v->awaits_bodies = false;
	destroy_snapshot(v, v->cached);
	v->cached = create_snapshot(v);
}

static bool has_new_headers(const struct account_view *v)
{
	for (unsigned i = 0; i < v->n_unthreaded; i++)
		if (outline_is_kept(v->node->cache, &v->unthreaded[i]))
			return true;
	return v->awaits_bodies && !account_view_is_incomplete(v);
}

/* Updating a snapshot compares its state with the newest.  If that state has expired, or headers or keys have come
 * that decide threads, all is read again. */
static void revalidate_cached(struct account_view *v)
{
	struct objstore *store = v->node->store;
	const struct oid *state = &v->cached->pinned;

	if (oid_is_none(state))
		return;
	if (!has_new_headers(v) && has_same_keys(v, v->cached) &&
	    objstore_pin_if_held(store, state, PIN_JMAP_CACHE, PIN_REQUEST)) {
		objstore_unpin(store, state, PIN_JMAP_CACHE);
		return;
	}
	clear_cached(v);
}

static void begin_request(struct account_view *v)
{
	if (v->cached->is_in_use)
		v->cached = clone_snapshot(v, v->cached); /* (D4) */
	else
		revalidate_cached(v);
	v->current = v->cached;
	v->current->is_in_use = true;
}

static void end_request(struct account_view *v)
{
	struct account_snapshot *s = v->current;

	v->current = NULL;
	if (s != v->cached) {
		destroy_snapshot(v, s);
		return;
	}
	s->is_in_use = false;
	if (!oid_is_none(&s->pinned))
		objstore_pass_pin(v->node->store, &s->pinned, PIN_REQUEST, PIN_JMAP_CACHE);
}

static struct account_view *create_view(struct node *n, struct view user, const struct acl_person *guest)
{
	struct account_view *v = mem_zalloc(sizeof(*v));

	v->node = n;
	v->user = mem_str(user);
	if (guest)
		v->guest = (struct acl_person){ view_str(mem_str(guest->name)), guest->created };
	v->cached = create_snapshot(v);
	jmap_host_init(v, guest != NULL);
	return v;
}

/* Evicts idle accounts: those not used for KEPT_MS, and others while there are more than PEOPLE_MAX.  Their uploads
 * stay until they expire. */
static void forget_old(struct jmap_desk *d)
{
	const int64_t now = d->node->clock->steady_ms(d->node->clock);
	struct account_view *v, *next;

	DL_FOREACH_SAFE(d->views, v, next) {
		if (v->takers > 0 || (v->is_cached && d->n <= PEOPLE_MAX && now - v->used_ms < KEPT_MS))
			continue;
		d->n -= v->is_cached;
		if (!jmap_uploads_remain(&v->uploads, v->host.clock)) {
			DL_DELETE(d->views, v);
			destroy_view(v);
		} else if (v->is_cached) {
			v->is_cached = false;
			clear_cached(v);
		}
	}
}

static bool is_view_of(const struct account_view *v, struct view user, const struct acl_person *guest)
{
	if (!view_equal(v->host.user, user) || !guest != !v->host.guest)
		return false;
	return !guest || (view_equal(guest->name, v->guest.name) && guest->created == v->guest.created);
}

struct jmap_host *jmap_desk_take(struct jmap_desk *d, struct view user, const struct acl_person *guest,
				 struct seal_keys *keys)
{
	struct account_view *v;

	pthread_mutex_lock(&d->lock);
	DL_FOREACH(d->views, v)
		if (is_view_of(v, user, guest))
			break;
	if (v)
		DL_DELETE(d->views, v);
	else
		v = create_view(d->node, user, guest);
	DL_APPEND(d->views, v);
	d->n += !v->is_cached;
	v->is_cached = true;
	v->takers++;
	forget_old(d);
	pthread_mutex_unlock(&d->lock);
	take_turn(v);
	v->source.keys = keys;
	begin_request(v);
	return &v->host;
}

void jmap_desk_give_back(struct jmap_desk *d, struct jmap_host *h)
{
	struct account_view *v = (struct account_view *)h;

	end_request(v);
	v->source.keys = NULL;
	end_turn(v);
	pthread_mutex_lock(&d->lock);
	v->takers--;
	v->used_ms = d->node->clock->steady_ms(d->node->clock);
	pthread_mutex_unlock(&d->lock);
}

void jmap_desk_age(struct jmap_desk *d)
{
	pthread_mutex_lock(&d->lock);
	forget_old(d);
	pthread_mutex_unlock(&d->lock);
}

void jmap_desk_check(struct jmap_desk *d, const struct directory *dir)
{
	const int64_t expired_ms = d->node->clock->steady_ms(d->node->clock) - KEPT_MS;
	struct account_view *v;

	pthread_mutex_lock(&d->lock);
	DL_FOREACH(d->views, v)
		if (v->is_cached && !directory_holds(dir, &d->node->id, v->host.user))
			v->used_ms = expired_ms;
	forget_old(d);
	pthread_mutex_unlock(&d->lock);
}

static void forget_closed(void *desk, struct view user)
{
	struct jmap_desk *d = desk;
	const int64_t expired_ms = d->node->clock->steady_ms(d->node->clock) - KEPT_MS;
	struct account_view *v;

	pthread_mutex_lock(&d->lock);
	DL_FOREACH(d->views, v)
		if (view_equal(v->host.user, user))
			v->used_ms = expired_ms;
	forget_old(d);
	pthread_mutex_unlock(&d->lock);
}

struct jmap_desk *jmap_desk_create(struct node *n)
{
	struct jmap_desk *d = mem_zalloc(sizeof(*d));

	d->node = n;
	pthread_mutex_init(&d->lock, NULL);
	keyring_listen(n->keyring, (struct keyring_listener){ .closed = forget_closed, .ctx = d });
	return d;
}

void jmap_desk_destroy(struct jmap_desk **at)
{
	struct jmap_desk *d = *at;
	struct account_view *v, *next;

	*at = NULL;
	if (!d)
		return;
	DL_FOREACH_SAFE(d->views, v, next)
		destroy_view(v);
	pthread_mutex_destroy(&d->lock);
	mem_free(d);
}
