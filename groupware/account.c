#include "groupware/account.h"

#include "mailbox/account_ref.h"
#include "mailbox/seal/seal.h"
#include "mailbox/seal/seal_keys.h"
#include "mailbox/users/delegates.h"
#include "objstore/octets.h"

#include "lib/base/banned.h"

struct open_account {
	struct groupware_account account; /* first: it is cast back */
	struct node_host_source source;
	struct parse_scope scope;
	struct cached_account *cached;
	bool is_writing;
	struct home *home_of_user;
};

static struct open_account *whole(struct groupware_account *a)
{
	return (struct open_account *)a;
}

struct cached_account *account_cache(struct groupware_account *a)
{
	return whole(a)->cached;
}

uint64_t account_keys_hash(const struct groupware_account *a)
{
	struct seal_key_id id;
	uint64_t sum = 0;

	for (size_t i = 0; seal_keys_at(a->source->keys, i, &id); i++)
		sum += get_le64(id.at);
	return sum;
}

enum fail account_deny(struct groupware_account *a, const char *cause, struct failure *why)
{
	a->is_denied = true;
	return fail_with(why, FAIL_REFUSED, "%s", cause);
}

/* States. ---------------------------------------------------------------------------------------------------------- */

static void release_state(struct groupware_account *a, struct home **h)
{
	if (*h && !oid_is_none(home_commit(*h)))
		objstore_unpin(a->host->store, home_commit(*h), PIN_REQUEST);
	home_unref(h);
}

/* Replaces *h by the state that the user's clients are shown, pinned. */
static enum fail load_state(struct groupware_account *a, struct view user, struct home **h, struct failure *why)
{
	struct home *next = NULL;
	struct oid commit;
	enum fail f = FAIL_NONE;

	if (account_pin_shown(a->host->store, user, PIN_REQUEST, &commit))
		f = home_load_after(a->source, &commit, *h, &next, why);
	else
		next = home_empty();
	if (f != FAIL_NONE) {
		objstore_unpin(a->host->store, &commit, PIN_REQUEST);
		return f == FAIL_NOTFOUND ? FAIL_LATER : f;
	}
	release_state(a, h);
	*h = next;
	return FAIL_NONE;
}

enum fail account_home_of_user(struct groupware_account *a, struct home **out, struct failure *why)
{
	struct home **h = &whole(a)->home_of_user;
	enum fail f = FAIL_NONE;

	if (a->user.len > 0 && !view_equal(a->user, a->owner))
		f = load_state(a, a->user, h, why);
	*out = *h;
	return f;
}

enum fail groupware_apply(struct groupware_account *a, struct op *op, struct failure *why)
{
	const enum fail f = node_host_change_home(a->host, a->owner, op, NULL, why);
	const enum fail reloaded = load_state(a, a->owner, &a->home, f == FAIL_NONE ? why : NULL);

	return f == FAIL_NONE ? reloaded : f;
}

/* Opening. --------------------------------------------------------------------------------------------------------- */

static enum fail find_owner(struct groupware_account *a, const struct groupware_access *access, struct failure *why)
{
	struct directory_user owner;

	if (!directory_user(a->directory, access->owner, &owner)) {
		a->owner = a->user = arena_copy(&a->arena, access->owner);
		return access->may_be_removed ? FAIL_NONE : fail_with(why, FAIL_NOTFOUND, "there is no such user");
	}
	if (!directory_holds(a->directory, identity_id(a->host->identity), owner.name))
		return fail_with(why, FAIL_NOTFOUND, "this node does not hold the account of %.*s",
				 VIEW_FMT(owner.address));
	a->owner = owner.name;
	a->user = arena_copy(&a->arena, access->user);
	a->is_guest = a->user.len > 0 && !view_equal(a->user, a->owner) &&
		      !directory_may_open(a->directory, a->owner, a->user);
	return a->host->await_account ? a->host->await_account(a->host, a->owner, why) : FAIL_NONE;
}

static enum fail check_sealing(struct groupware_account *a, struct seal_keys *keys, struct failure *why)
{
	const bool is_other = a->user.len > 0 && !view_equal(a->user, a->owner);
	struct seal_state state;
	const enum fail f = seal_read_state(a->home, a->source, &state, why);

	if (f != FAIL_NONE)
		return f;
	a->is_sealed = !seal_key_id_is_none(&state.key);
	a->source->keys = is_other ? NULL : keys;
	if (a->is_sealed && is_other)
		return fail_with(why, FAIL_LOCKED, "this account is sealed: only its owner can read it");
	return FAIL_NONE;
}

enum fail groupware_open(struct node_host *host, const struct groupware_access *access, struct groupware_account **out,
			 struct failure *why)
{
	struct open_account *o = mem_zalloc(sizeof(*o));
	struct groupware_account *a = &o->account;
	enum fail f;

	a->host = host;
	a->directory = host->directory(host);
	a->source = node_host_source(&o->source, host);
	arena_init(&a->arena);
	f = find_owner(a, access, why);
	if (f == FAIL_NONE) {
		parse_scope_enter(&o->scope, a->owner);
		o->cached = cache_acquire(host->groupware, a->owner);
		o->is_writing = access->is_writing;
		if (o->is_writing)
			cache_take_turn(o->cached, TURN_TO_WRITE);
		f = load_state(a, a->owner, &a->home, why);
	}
	if (f == FAIL_NONE)
		f = check_sealing(a, access->keys, why);
	if (f == FAIL_NONE)
		*out = a;
	else
		groupware_close(&a);
	return f;
}

void groupware_close(struct groupware_account **at)
{
	struct groupware_account *a = *at;
	struct open_account *o = whole(a);

	*at = NULL;
	if (!a)
		return;
	if (o->is_writing)
		cache_end_turn(o->cached, TURN_TO_WRITE);
	if (o->cached) {
		cache_release(&o->cached);
		parse_scope_leave(&o->scope);
	}
	release_state(a, &o->home_of_user);
	release_state(a, &a->home);
	arena_finish(&a->arena);
	directory_unref(&a->directory);
	mem_free(o);
}
