#include "node/http/upstreams.h"

#include <uthash.h>

#include "lib/base/log.h"
#include "mailbox/users/released.h"
#include "objstore/promise.h"
#include "replicate/cluster/host.h"

#include "lib/base/banned.h"

struct upload_holder {
	UT_hash_handle hh;
	struct node_id id;
	int64_t until_ms; /* steady */
	uint8_t user[];
};

struct upstreams {
	pthread_mutex_t lock;
	struct upload_holder *holders; /* uthash by user, the oldest first */
};

bool upstream_is_needed(struct node *n, struct view user)
{
	struct directory *d = node_directory(n);
	const bool is_needed = account_is_elsewhere(n->store, d, &n->id, user);

	directory_unref(&d);
	return is_needed;
}

bool upstream_may_be_needed(struct node *n, struct view user)
{
	struct directory *d = node_directory(n);
	const bool may_be =
		(directory_is_limited(d, &n->id) || directory_is_thin(d, &n->id) || objstore_is_promisor(n->store)) &&
		account_is_served(n->store, d, &n->id, user);

	directory_unref(&d);
	return may_be;
}

/* Under the lock. */
static void expire(struct upstreams *u, int64_t now_ms)
{
	while (u->holders && u->holders->until_ms <= now_ms) {
		struct upload_holder *h = u->holders;

		HASH_DEL(u->holders, h); /* NOLINT(clang-analyzer-unix.Malloc): the head has no predecessor */
		mem_free(h);
	}
}

/* Replaces the user's entry by `next`, which may be NULL. */
static void replace(struct upstreams *u, struct view user, struct upload_holder *next)
{
	struct upload_holder *old;

	pthread_mutex_lock(&u->lock);
	HASH_FIND(hh, u->holders, user.at, user.len, old);
	if (old)
		HASH_DEL(u->holders, old);
	if (next)
		HASH_ADD_KEYPTR(hh, u->holders, next->user, user.len, next);
	pthread_mutex_unlock(&u->lock);
	mem_free(old);
}

void upstream_note_upload(struct node *n, struct view user, const struct node_id *holder)
{
	struct upload_holder *h = mem_zalloc(sizeof(*h) + user.len);

	h->id = *holder;
	h->until_ms = n->clock->steady_ms(n->clock) + PIN_UPLOAD_S * INT64_C(1000);
	memcpy(h->user, user.at, user.len);
	replace(n->upstreams, user, h);
}

static bool find_upload_holder(struct node *n, struct view user, struct node_id *out)
{
	struct upstreams *u = n->upstreams;
	struct upload_holder *h;

	pthread_mutex_lock(&u->lock);
	expire(u, n->clock->steady_ms(n->clock));
	HASH_FIND(hh, u->holders, user.at, user.len, h);
	if (h)
		*out = h->id;
	pthread_mutex_unlock(&u->lock);
	return h != NULL;
}

static bool is_holder(struct node *n, const struct node_id *id, struct view user)
{
	struct directory *d = node_directory(n);
	const enum placement_role role = placement_role(d, id, user);

	directory_unref(&d);
	return role == PLACEMENT_HOLDER;
}

enum fail upstream_open(struct node *n, const struct pass_request *r, struct pass_conn **out, struct failure *why)
{
	struct node_id id;

	if (find_upload_holder(n, r->user, &id)) {
		if (is_holder(n, &id, r->user) && pass_open_node(n->host->pass, &id, r, out, why) == FAIL_NONE)
			return FAIL_NONE;
		replace(n->upstreams, r->user, NULL);
	}
	return pass_open(n->host->pass, r, out, why);
}

void upstream_log_failure(struct view user, const struct failure *why)
{
	struct log_line line;

	log_begin(&line, LOG_WARN, "http-not-passed");
	log_view(&line, "user", user);
	log_text(&line, "error", why->text);
	log_end(&line);
}

struct upstreams *upstreams_create(void)
{
	struct upstreams *u = mem_zalloc(sizeof(*u));

	pthread_mutex_init(&u->lock, NULL);
	return u;
}

void upstreams_destroy(struct upstreams **at)
{
	struct upstreams *u = *at;

	*at = NULL;
	if (!u)
		return;
	expire(u, INT64_MAX);
	pthread_mutex_destroy(&u->lock);
	mem_free(u);
}
