#include "replicate/cluster/sealed_users.h"

#include "lib/auth/password.h"
#include "mailbox/seal/seal.h"
#include "mailbox/users/migration.h"
#include "mailbox/users/released.h"
#include "msgtrace/entry.h"
#include "replicate/cluster/account_index.h"

#include "lib/base/banned.h"

static enum fail read_cached(struct source *s, const struct oid *id, enum object_type *type, struct buf *out,
			     struct failure *why)
{
	return objstore_read_nowait(s->store, id, type, out, why);
}

/* Asked for every message, so it does not decode the keys: MECHANISM$ITERATIONS:SALT$KEYS. */
static bool has_sealed_iterations(struct view scram)
{
	uint64_t iterations;

	(void)view_cut(&scram, '$');
	return view_decimal(view_cut(&scram, ':'), UINT32_MAX, &iterations) && iterations == PASSWORD_SEALED_ITERATIONS;
}

/* A server without the account can tell by the password, which has more iterations if it also protects mail. */
static bool is_sealed_elsewhere(struct node_host *host, struct view user)
{
	struct directory *d = host->directory(host);
	struct directory_user known;
	const bool is = directory_user(d, user, &known) && has_sealed_iterations(known.scram) &&
			account_is_elsewhere(host->store, d, identity_id(host->identity), user);

	directory_unref(&d);
	return is;
}

bool sealed_users_include(struct node_host *host, struct view user)
{
	struct source source = { .read = read_cached, .store = host->store };
	struct home *h = NULL;
	struct failure why;
	struct age_key key;
	enum fail f;

	if (user.len > 0 && is_sealed_elsewhere(host, user))
		return true;
	if (user.len == 0 || (host->accounts && !account_index_may_have(host->accounts, user, ACCOUNT_SEALED)))
		return false;
	if (!host->accounts) /* a stopped node has no event loop */
		source_blocking(&source, host->store);
	f = home_load_user(&source, user, &h, &why);
	if (f != FAIL_NONE)
		return true;
	f = h ? seal_current_key(h, &source, &key, &why) : FAIL_NOTFOUND;
	home_unref(&h);
	return f != FAIL_NOTFOUND;
}

struct view sealed_users_find(struct node_host *host, struct view address, struct arena *arena)
{
	struct directory_targets targets = { 0 };
	struct view found = VIEW_NONE;
	struct directory *d;

	if (address.len == 0)
		return found;
	d = host->directory(host);
	if (directory_resolve(d, address, arena, &targets, NULL) == FAIL_NONE)
		for (unsigned i = 0; i < targets.n && found.len == 0; i++)
			if (sealed_users_include(host, migration_target_user(&targets.at[i])))
				found = arena_copy(arena, migration_target_user(&targets.at[i]));
	directory_unref(&d);
	return found;
}

bool sealed_users_receive(struct node_host *host, struct view address)
{
	struct arena arena;
	bool found;

	arena_init(&arena);
	found = sealed_users_find(host, address, &arena).len > 0;
	arena_finish(&arena);
	return found;
}

bool sealed_users_are_traced(void *node_host, const struct msgtrace_entry *entry)
{
	if (sealed_users_include(node_host, entry->account))
		return true;
	return entry->user.len > 0 ? sealed_users_include(node_host, entry->user)
				   : sealed_users_receive(node_host, entry->recipient);
}
