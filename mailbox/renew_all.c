/* mailbox/renew_all.c - renews the accounts of a restored node (renew_all.h). */
#include "mailbox/renew_all.h"

#include "lib/base/limits.h"
#include "mailbox/escape.h"
#include "mailbox/op.h"
#include "mailbox/state.h"
#include "mailbox/system_account.h"
#include "mailbox/users/released.h"

#include "lib/base/banned.h"

#define MAIL_PREFIX "refs/mail/"

struct renewing {
	struct objstore *store;
	const struct directory *directory;
	const struct renewal *by;
	struct source source;
	struct arena arena;
	struct view *users;
	size_t n_users;
	bool clock_is_behind;
	struct renewed count;
};

static void add_user(struct renewing *r, struct view user)
{
	r->users = mem_grow(r->users, r->n_users + 1, sizeof(r->users[0]));
	r->users[r->n_users++] = arena_copy(&r->arena, user);
}

/* Mail outlives its user. */
static void add_owner(void *ctx, const char *name, const struct oid *id)
{
	struct buf user;

	(void)id;
	buf_init(&user, USER_NAME_MAX);
	if (unescape_name(&user, view_from(view_str(name), sizeof(MAIL_PREFIX) - 1)))
		add_user(ctx, buf_view(&user));
	buf_finish(&user);
}

/* Returns the account's newest commit, or zeros. */
static struct oid head_of(const struct renewing *r, struct view user, char ref[REF_NAME_MAX + 1])
{
	struct oid at = { { 0 } };

	home_ref_name(user, ref);
	(void)objstore_ref(r->store, ref, &at);
	return at;
}

static void find_users(struct renewing *r)
{
	objstore_each_ref(r->store, MAIL_PREFIX, add_owner, r);
	for (size_t i = 0; i < directory_count(r->directory, DIRECTORY_USERS); i++) {
		const struct view user = directory_record(r->directory, DIRECTORY_USERS, i)->name;
		char ref[REF_NAME_MAX + 1];
		const struct oid at = head_of(r, user, ref);

		/* Only the administrator may give up an account that was handed to another node. */
		if (oid_is_none(&at) && !(r->by->skips && released_exists(r->store, user)))
			add_user(r, user);
	}
}

static bool has_commit_after(struct renewing *r, int64_t time)
{
	bool has = false;

	for (size_t i = 0; i < r->n_users && !has; i++) {
		char ref[REF_NAME_MAX + 1];
		const struct oid at = head_of(r, r->users[i], ref);
		struct home *h = NULL;

		has = !oid_is_none(&at) && home_load(&r->source, &at, &h, NULL) == FAIL_NONE && h->time > time;
		home_unref(&h);
	}
	return has;
}

/* An account that was never used is loaded as it will be, since its first UIDVALIDITYs are the same each time. */
static enum fail load(struct renewing *r, struct view user, const struct oid *at, struct change *c, struct home **out,
		      struct failure *why)
{
	struct home_beginning from;

	if (!oid_is_none(at))
		return home_load(&r->source, at, out, why);
	if (!home_beginning_of(r->directory, user, &from))
		return fail_with(why, FAIL_NOTFOUND, "%.*s has no mail here", VIEW_FMT(user));
	home_first(user, &from, out, c);
	return FAIL_NONE;
}

/* A mailbox that cannot be read counts too. */
static bool is_above_floor(struct renewing *r, struct home *h, const struct renewal *by)
{
	const uint32_t floor = home_is_shared(h) ? run_floor_in_lane(by->run.floor, by->lane) : by->run.floor;

	for (unsigned i = 0; i < home_mailboxes(h, WITH_COLLECTIONS); i++) {
		struct mailbox *m;

		if (home_mailbox(h, &r->source, i, &m, NULL) != FAIL_NONE ||
		    (m->info.uidnext > 1 && m->info.uidnext > floor))
			return true;
	}
	return false;
}

/* No other node is left to return the account. */
static enum fail forget_release(struct objstore *s, struct view user, struct failure *why)
{
	struct change *c = change_create();
	enum fail f;

	released_put(s, user, NULL, c);
	f = objstore_commit(s, c, why);
	change_destroy(&c);
	return f;
}

static enum fail renew_account(struct renewing *r, struct view user, struct failure *why)
{
	char ref[REF_NAME_MAX + 1];
	const struct oid at = head_of(r, user, ref);
	struct change *c = change_create();
	struct home *home = NULL, *next = NULL;
	struct renewal by = *r->by;
	enum fail f = load(r, user, &at, c, &home, why);

	by.user = user;
	if (f == FAIL_NONE)
		by.run = run_start_in(r->store, home, r->directory, user, by.lane);
	if (f == FAIL_NONE && (!by.skips || r->clock_is_behind || is_above_floor(r, home, &by)))
		f = home_renew(home, &r->source, &by, &next, c, why);
	if (next) {
		change_move_ref(c, ref, &at, home_commit(next));
		f = objstore_commit(r->store, c, why);
	}
	if (f == FAIL_NONE && !by.skips && released_exists(r->store, user))
		f = forget_release(r->store, user, why);
	if (f == FAIL_NONE && next && !view_equal(user, CLUSTER_HOME)) {
		r->count.mailboxes += home_mailboxes(next, WITH_COLLECTIONS);
		r->count.users++;
	}
	home_unref(&next);
	home_unref(&home);
	change_destroy(&c);
	return f;
}

enum fail renew_all(struct objstore *s, const struct directory *d, const struct renewal *by, struct renewed *count,
		    struct failure *why)
{
	struct renewing r = { .store = s, .directory = d, .by = by };
	enum fail last = FAIL_NONE;

	source_blocking(&r.source, s);
	arena_init(&r.arena);
	find_users(&r);
	r.clock_is_behind = by->skips && has_commit_after(&r, by->time);
	for (size_t i = 0; i < r.n_users; i++) {
		struct failure failure;
		const enum fail f = renew_account(&r, r.users[i], &failure);

		if (f != FAIL_NONE)
			last = fail_with(why, f, "%.*s: %s", VIEW_FMT(r.users[i]), failure.text);
	}
	*count = r.count;
	mem_free(r.users);
	arena_finish(&r.arena);
	return last;
}
