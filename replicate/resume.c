/* replicate/resume.c - messages whose coming was interrupted.
 *
 * While refs/partial/USER stands, messages of that user may be lacking (fetch.c).  One link at a time has them brought; when it
 * has ended, or its peer did not have them all, another has its turn. */
#include "lib/base/backoff.h"
#include "mailbox/account_ref.h"
#include "replicate/mover_state.h"
#include "replicate/peers_state.h"

#include "lib/base/banned.h"

#define AGAIN_FROM_MS 15000  /* before peers that may not have them all are asked again, twice as long each time, … */
#define AGAIN_MAX_MS  300000 /* … up to this */

#define SPACE_CHECK_MS 1000       /* ours */
#define SPACE_GAIN     (1u << 20) /* bytes that make another attempt worthwhile: one batch of messages */

struct resuming {
	char **users;
	size_t n;
};

static void note_partial(void *ctx, const char *name, const struct oid *id)
{
	struct resuming *r = ctx;
	struct buf user;

	(void)id;
	buf_init(&user, USER_NAME_MAX);
	if (account_of_ref(name, &user)) {
		r->users = mem_grow(r->users, r->n + 1, sizeof(r->users[0]));
		r->users[r->n++] = mem_str(buf_view(&user));
	}
	buf_finish(&user);
}

static void find_partial(struct peers *p, struct resuming *r)
{
	*r = (struct resuming){ 0 };
	objstore_each_ref(p->o.store, OBJSTORE_PARTIAL, note_partial, r);
}

static void forget_partial(struct resuming *r)
{
	for (size_t i = 0; i < r->n; i++)
		mem_free(r->users[i]);
	mem_free(r->users);
}

uint64_t resume_lacking(struct peers *p)
{
	struct resuming r;
	uint64_t n;

	find_partial(p, &r);
	n = r.n;
	forget_partial(&r);
	return n;
}

bool resume_is_coming(const struct peers *p, struct view user)
{
	for (unsigned slot = 0; slot < PEERS_MAX; slot++)
		if (p->slots[slot] && fetch_brings(p->slots[slot], user))
			return true;
	return false;
}

/* A thin peer has little besides its own messages, and may be behind a slow link.  So it is the last resort. */
static bool has_turn(const struct link *l)
{
	const struct link *server = bodies_supplier(l->peers, 0);

	return !l->thin || l->peers->resume_thin || !server || server->member.limited;
}

void resume_admit_thin(struct peers *p)
{
	if (!p->resume_thin)
		p->resume_ms = 0;
	p->resume_thin = true;
}

/* An account's only holder needs a link too, if only to find that nothing is missing any more. */
static bool is_last_resort(const struct link *l, struct view user)
{
	const struct peers *p = l->peers;
	struct peers_host *h = p->o.host;
	struct peer_member me;

	for (unsigned slot = 0; slot < PEERS_MAX; slot++)
		if (p->slots[slot] && h->holds(h, &p->slots[slot]->id, user))
			return false;
	return p->mover && !l->member.limited && h->member(h, &p->o.me, &me) && !me.limited &&
	       h->holds(h, &p->o.me, user);
}

/* False if the link cannot be asked for the user, or if the messages are already being fetched.  Without a state, its
 * trees come first, and the messages with them. */
static bool resume_user(struct link *l, struct view user)
{
	struct peers_host *h = l->peers->o.host;

	if (!account_is_stored(l->peers->o.store, user) || resume_is_coming(l->peers, user) ||
	    !(h->holds(h, &l->id, user) || backlog_has(&l->offers, user) || is_last_resort(l, user)))
		return false;
	fetch_again(l, user);
	return true;
}

void resume_note_offer(struct link *l, struct view user)
{
	if (peers_is_partial(l->peers->o.store, user) && backlog_put(&l->offers, user, &(struct replica_message){ 0 }))
		(void)resume_user(l, user);
}

static void resume_users(struct link *l, const struct resuming *r)
{
	if (!has_turn(l))
		return;
	for (size_t i = 0; i < r->n; i++)
		(void)resume_user(l, view_str(r->users[i]));
}

void resume_link(struct link *l)
{
	struct resuming r;

	l->peers->resume_wait_ms = AGAIN_FROM_MS / 2;
	find_partial(l->peers, &r);
	resume_users(l, &r);
	forget_partial(&r);
}

void resume_elsewhere(struct link *l)
{
	for (unsigned slot = 0; slot < PEERS_MAX; slot++) {
		struct link *other = l->peers->slots[slot];

		if (other && other != l && !other->over)
			resume_link(other);
	}
}

/* A fetch that was under way as the user moved on may have left its ref after the mover had looked. */
static void note_strays(struct peers *p, const struct resuming *r)
{
	for (size_t i = 0; i < r->n && p->mover; i++) {
		const struct view user = view_str(r->users[i]);

		if (!account_is_stored(p->o.store, user) && !p->o.host->holds(p->o.host, &p->o.me, user))
			mover_note_stray(p->mover, user);
	}
}

/* Each user over the first link that may bring what lacks; the next time another is the first. */
static void resume_in_turn(struct peers *p)
{
	unsigned from = p->resume_from + 1;
	struct resuming r;
	bool any = false;

	find_partial(p, &r);
	note_strays(p, &r);
	p->resume_thin &= r.n > 0;
	for (unsigned i = 0; r.n && i < PEERS_MAX; i++) {
		unsigned slot = (from + i) % PEERS_MAX;
		struct link *l = p->slots[slot];

		if (!l || l->over)
			continue;
		if (!any)
			p->resume_from = slot;
		any = true;
		resume_users(l, &r);
	}
	forget_partial(&r);
}

void peers_resume_soon(struct peers *p)
{
	p->resume_ms = 0;
}

void resume_await_space(struct peers *p)
{
	struct objstore_stats store;

	objstore_stats(p->o.store, &store);
	p->resume_free = store.room.free + SPACE_GAIN;
}

static bool has_gained_space(struct peers *p, int64_t now_ms)
{
	struct objstore_stats store;

	if (p->resume_free == 0 || now_ms < p->resume_check_ms)
		return false;
	p->resume_check_ms = now_ms + SPACE_CHECK_MS;
	objstore_stats(p->o.store, &store);
	if (store.read_only && store.room.free < p->resume_free)
		return false;
	p->resume_free = 0;
	p->resume_check_ms = now_ms + AGAIN_FROM_MS; /* free space also comes and goes with collections */
	return true;
}

void resume_tick(struct peers *p, int64_t now_ms)
{
	if (now_ms < p->resume_ms && !has_gained_space(p, now_ms))
		return;
	p->resume_wait_ms = backoff_add(p->resume_wait_ms, p->resume_wait_ms, AGAIN_MAX_MS);
	p->resume_ms = now_ms + p->resume_wait_ms;
	resume_in_turn(p);
}

/* Each user goes through the links separately.  With a shared position, two users could skip the same link in every
 * round. */
void resume_from_next(const struct link *l, struct view user)
{
	struct peers *p = l->peers;

	if (!peers_is_partial(p->o.store, user))
		return;
	for (unsigned slot = (l->slot + 1) % PEERS_MAX; slot != p->resume_from; slot = (slot + 1) % PEERS_MAX) {
		struct link *next = p->slots[slot];

		if (next && !next->over && has_turn(next) && resume_user(next, user))
			return;
	}
}
