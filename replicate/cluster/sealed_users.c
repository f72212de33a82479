#include "replicate/cluster/sealed_users.h"

#include "lib/auth/password.h"
#include "mailbox/seal/seal.h"
#include "mailbox/seal/seal_password.h"
#include "mailbox/users/gradual_migration.h"
#include "mailbox/users/released.h"
#include "msgtrace/entry.h"
#include "replicate/cluster/account_index.h"

#include "lib/base/banned.h"

_Static_assert(SEAL_PASSWORD_ITERATIONS == PASSWORD_SEALED_ITERATIONS, "sealed users are recognized by this number");

static enum fail read_cached(struct source *s, const struct oid *id, enum object_type *type, struct buf *out,
			     struct failure *why)
{
	return objstore_read_nowait(s->store, id, type, out, why);
}

/* A node without the account can tell by the password.  `is_keyless`: no state here was ever sealed. */
static bool is_sealed_elsewhere(struct node_host *host, struct view user, bool is_keyless)
{
	struct directory *d = host->directory(host);
	const bool is = seal_password_is_set(d, user) &&
			((is_keyless && directory_members(d) > 1) ||
			 account_is_elsewhere(host->store, d, identity_id(host->identity), user));

	directory_unref(&d);
	return is;
}

bool sealed_users_include(struct node_host *host, struct view user)
{
	struct source source = { .read = read_cached, .store = host->store };
	struct home *h = NULL;
	struct failure why;
	struct age_key key;
	bool is;

	if (user.len == 0)
		return false;
	if (host->accounts && !account_index_may_have(host->accounts, user, ACCOUNT_SEALED))
		return is_sealed_elsewhere(host, user, true);
	if (!host->accounts) /* a stopped node has no event loop */
		source_blocking(&source, host->store);
	if (home_load_user(&source, user, &h, &why) != FAIL_NONE)
		return true;
	is = is_sealed_elsewhere(host, user, !h || !home_was_ever_sealed(h)) ||
	     (h && seal_current_key(h, &source, &key, &why) != FAIL_NOTFOUND);
	home_unref(&h);
	return is;
}

static bool has_sent_all(const struct peer_status *peers, unsigned n, const struct node_id *server)
{
	for (unsigned i = 0; i < n; i++)
		if (node_id_equal(&peers[i].id, server))
			return peers[i].connected && peers[i].compared && !peers[i].is_comparing &&
			       peers[i].incoming_users == 0;
	return false;
}

static bool awaits_holder(struct node_host *host, const struct directory *d, struct view user)
{
	struct peer_status *peers = mem_array(NODES_MAX, sizeof(peers[0]));
	const unsigned n = host->peers ? host->peers(host, peers, NODES_MAX) : 0;
	struct directory_node holder;
	bool awaits = false;

	for (size_t at = 0; !awaits && placement_next_holder(d, user, &at, &holder);)
		awaits = !node_id_equal(&holder.id, identity_id(host->identity)) && !has_sent_all(peers, n, &holder.id);
	mem_free(peers);
	return awaits;
}

enum fail sealed_users_check_arrival(struct node_host *host, struct view user, const struct home *h,
				     struct failure *why)
{
	struct directory *d = host->directory(host);
	const bool is_early = seal_password_is_ahead(d, user, h) && awaits_holder(host, d, user);

	directory_unref(&d);
	return is_early ? seal_password_defer(why) : FAIL_NONE;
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
