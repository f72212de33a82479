#include "node/sharing.h"

#include <assert.h>
#include <uthash.h>
#include <utlist.h>

#include "lib/base/resumable.h"
#include "mailbox/users/shared_mailbox.h"
#include "replicate/cluster/account_index.h"

#include "lib/base/banned.h"

/* A valid grant with the right "l".  It is on the lists of its owner and its grantee; one owner's shares are adjacent
 * on the grantee's. */
struct share {
	struct share_owner *owner;
	struct grantee *grantee;
	unsigned rights;
	int64_t since;
	bool is_of_collection;
	struct share *prev, *next; /* of the grantee */
	struct share *next_of_owner;
};

struct share_owner {
	UT_hash_handle hh;
	uint64_t clock;     /* of the indexed state */
	struct oid version; /* acl_version of that state */
	struct share *shares;
	size_t len;
	uint8_t name[] COUNTED_BY(len);
};

struct grantee {
	UT_hash_handle hh;
	struct share *shares; /* never empty */
	size_t len;
	uint8_t name[] COUNTED_BY(len);
};

struct sharing {
	struct node *node;
	struct sharing_listener listener;
	pthread_t thread; /* reads each account that shares something, once */
	atomic_bool ending;
	pthread_mutex_t lock;
	struct fiber_cond completed;
	bool complete; /* the scan is done */
	struct share_owner *owners;
	struct grantee *grantees;
	struct visited **visited; /* one table per worker */
};

/* The index; under the lock. --------------------------------------------------------------------------------------- */

struct indexed_owner {
	struct sharing *sharing;
	struct share_owner *owner;
};

static void add_share(void *ctx, const struct acl_grant *grant)
{
	const struct indexed_owner *to = ctx;
	struct share *share;
	struct grantee *g;

	if (!(grant->rights & ACL_LOOKUP))
		return;
	HASH_FIND(hh, to->sharing->grantees, grant->who.at, grant->who.len, g);
	if (!g) {
		g = mem_zalloc(sizeof(*g) + grant->who.len);
		g->len = grant->who.len;
		memcpy(g->name, grant->who.at, g->len);
		HASH_ADD(hh, to->sharing->grantees, name, g->len, g);
	}
	share = mem_alloc(sizeof(*share));
	*share = (struct share){ .owner = to->owner,
				 .grantee = g,
				 .rights = grant->rights,
				 .since = grant->since,
				 .is_of_collection = grant->is_on_collection };
	DL_APPEND(g->shares, share);
	LL_PREPEND2(to->owner->shares, share, next_of_owner);
}

static struct share_owner *add_owner(struct sharing *s, struct view user, const struct home *h)
{
	struct share_owner *o = mem_zalloc(sizeof(*o) + user.len);

	o->version = *acl_version(h);
	o->len = user.len;
	memcpy(o->name, user.at, user.len);
	acl_each_grant(h, add_share, &(struct indexed_owner){ s, o });
	HASH_ADD(hh, s->owners, name, o->len, o);
	return o;
}

static void forget_share(struct sharing *s, struct share *share)
{
	struct grantee *g = share->grantee;

	DL_DELETE(g->shares, share);
	mem_free(share);
	if (g->shares)
		return;
	assert(s->grantees);
	HASH_DEL(s->grantees, g);
	mem_free(g);
}

static void forget_owner(struct sharing *s, struct share_owner *o)
{
	struct share *share, *next;

	LL_FOREACH_SAFE2(o->shares, share, next, next_of_owner)
	forget_share(s, share);
	HASH_DEL(s->owners, o);
	mem_free(o);
}

static void notify_grantees(const struct sharing *s, const struct share_owner *o)
{
	for (const struct share *share = o->shares; share; share = share->next_of_owner)
		s->listener.grantee_affected(s->node, view_of(share->grantee->name, share->grantee->len));
}

static void note(struct sharing *s, struct view user, const struct home *h)
{
	struct share_owner *o;

	HASH_FIND(hh, s->owners, user.at, user.len, o);
	if (o && o->clock > home_clock(h))
		return;
	if (o && !oid_equal(&o->version, acl_version(h))) {
		notify_grantees(s, o);
		forget_owner(s, o);
		o = NULL;
	}
	if (acl_entries(h) == 0)
		return;
	if (!o)
		o = add_owner(s, user, h);
	o->clock = home_clock(h);
	notify_grantees(s, o);
}

/* Updates and lookups. --------------------------------------------------------------------------------------------- */

/* Under the lock. */
static bool is_indexed(struct sharing *s, struct view user, const struct home *h)
{
	struct share_owner *o;

	HASH_FIND(hh, s->owners, user.at, user.len, o);
	return o ? oid_equal(&o->version, acl_version(h)) : acl_entries(h) == 0;
}

static bool is_shared_mailbox(struct node *n, struct view user)
{
	struct directory *d = node_directory(n);
	const bool is = directory_is_shared_mailbox(d, user);

	directory_unref(&d);
	return is;
}

bool sharing_note(struct sharing *s, struct view user, const struct home *h)
{
	bool shares = acl_entries(h) > 0, may_differ;

	pthread_mutex_lock(&s->lock);
	may_differ = !s->complete || ((shares || s->owners) && !is_indexed(s, user, h));
	if (shares || s->owners)
		note(s, user, h);
	pthread_mutex_unlock(&s->lock);
	if (shares || is_shared_mailbox(s->node, user))
		s->listener.owner_changed(s->node, user);
	return may_differ;
}

void sharing_note_placement(struct sharing *s, const struct directory *was, const struct directory *is)
{
	pthread_mutex_lock(&s->lock);
	for (const struct share_owner *o = s->owners; o; o = o->hh.next) {
		const struct view owner = view_of(o->name, o->len);

		if (directory_holds(was, &s->node->id, owner) == directory_holds(is, &s->node->id, owner))
			continue;
		notify_grantees(s, o);
		s->listener.owner_changed(s->node, owner);
	}
	pthread_mutex_unlock(&s->lock);
}

void sharing_forget(struct sharing *s, struct view user)
{
	struct share_owner *o;

	pthread_mutex_lock(&s->lock);
	HASH_FIND(hh, s->owners, user.at, user.len, o);
	if (o)
		forget_owner(s, o);
	pthread_mutex_unlock(&s->lock);
	s->listener.owner_changed(s->node, user);
}

static void each_owner(struct sharing *s, const struct acl_person *person, bool of_collections,
		       void (*each)(void *ctx, struct view owner, unsigned rights), void *ctx)
{
	struct found_owner {
		struct view name;
		unsigned rights;
		struct found_owner *next;
	} *found = NULL;
	const struct share_owner *last = NULL;
	struct arena arena;
	struct grantee *g;

	arena_init(&arena);
	pthread_mutex_lock(&s->lock);
	HASH_FIND(hh, s->grantees, person->name.at, person->name.len, g);
	for (const struct share *share = g ? g->shares : NULL; share; share = share->next) {
		if (share->is_of_collection != of_collections || share->since < person->created) /* acl.h, A2 */
			continue;
		if (!found || share->owner != last) {
			struct found_owner *f = arena_alloc(&arena, sizeof(*f));

			last = share->owner;
			*f = (struct found_owner){ arena_copy(&arena, view_of(last->name, last->len)), 0, found };
			found = f;
		}
		found->rights |= share->rights;
	}
	pthread_mutex_unlock(&s->lock);
	for (; found; found = found->next)
		each(ctx, found->name, found->rights);
	arena_finish(&arena);
}

void sharing_each_owner(struct sharing *s, const struct acl_person *person,
			void (*each)(void *ctx, struct view owner, unsigned rights), void *ctx)
{
	each_owner(s, person, false, each, ctx);
}

void sharing_each_collection_owner(struct sharing *s, const struct acl_person *person,
				   void (*each)(void *ctx, struct view owner, unsigned rights), void *ctx)
{
	each_owner(s, person, true, each, ctx);
}

/* The initial scan. ------------------------------------------------------------------------------------------------ */

static bool look(void *ctx, struct view user)
{
	struct sharing *s = ctx;
	struct home *h = NULL;
	struct source source;

	source_blocking(&source, s->node->store);
	if (home_load_user(&source, user, &h, NULL) == FAIL_NONE && h) {
		pthread_mutex_lock(&s->lock);
		note(s, user, h);
		pthread_mutex_unlock(&s->lock);
	}
	home_unref(&h);
	return !atomic_load(&s->ending);
}

static void *find_owners(void *ctx)
{
	struct sharing *s = ctx;

	(void)pthread_setname_np(pthread_self(), "sharing");
	(void)account_index_each(s->node->host->accounts, ACCOUNT_SHARES, look, s);
	pthread_mutex_lock(&s->lock);
	s->complete = true;
	fiber_cond_broadcast(&s->completed);
	pthread_mutex_unlock(&s->lock);
	return NULL;
}

bool sharing_is_complete(struct sharing *s)
{
	bool complete;

	pthread_mutex_lock(&s->lock);
	complete = s->complete;
	pthread_mutex_unlock(&s->lock);
	return complete;
}

static void await_scan(void *sharing)
{
	struct sharing *s = sharing;

	pthread_mutex_lock(&s->lock);
	while (!s->complete)
		(void)fiber_cond_wait(&s->completed, &s->lock, FIBER_FOREVER);
	pthread_mutex_unlock(&s->lock);
}

void sharing_wait(struct sharing *s)
{
	if (!sharing_is_complete(s))
		resumable_wait(await_scan, s);
}

struct sharing *sharing_start(struct node *n, const struct sharing_listener *listener)
{
	struct sharing *s = mem_zalloc(sizeof(*s));
	int error;

	s->node = n;
	s->listener = *listener;
	s->visited = mem_array(n->n_workers, sizeof(*s->visited));
	pthread_mutex_init(&s->lock, NULL);
	error = pthread_create(&s->thread, NULL, find_owners, s);
	assert(error == 0);
	return s;
}

struct visited **sharing_visited(struct sharing *s, unsigned worker)
{
	return &s->visited[worker];
}

void sharing_stop(struct sharing *s)
{
	atomic_store(&s->ending, true);
	pthread_join(s->thread, NULL);
}

void sharing_destroy(struct sharing **at)
{
	struct sharing *s = *at;

	*at = NULL;
	while (s->owners)
		forget_owner(s, s->owners);
	pthread_mutex_destroy(&s->lock);
	mem_free(s->visited);
	mem_free(s);
}
