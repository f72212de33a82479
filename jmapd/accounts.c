/* jmapd/accounts.c - the list of a login's accounts (jmapd.h). */
#include <stdio.h>
#include <stdlib.h>
#include <xxhash.h>

#include "jmapd/jmapd.h"
#include "lib/base/array.h"

#include "lib/base/banned.h"

#define SESSION_VERSION "6" /* changes when a release changes the Session object */

void jmap_account_id(struct view user, char out[JMAP_ACCOUNT_LEN + 1])
{
	const struct oid sum = object_id(OBJECT_BLOB, user);

	(void)snprintf(out, JMAP_ACCOUNT_LEN + 1, "u%.*s", (int)JMAP_ACCOUNT_LEN - 1, oid_hex(&sum).s);
}

void jmap_accounts_init(struct jmap_accounts *all, struct view user)
{
	*all = (struct jmap_accounts){ 0 };
	arena_init(&all->arena);
	jmap_accounts_add(all, user, JMAP_OWNER, false);
}

void jmap_accounts_finish(struct jmap_accounts *all)
{
	arena_finish(&all->arena);
	mem_free(all->at);
}

void jmap_accounts_add(struct jmap_accounts *all, struct view owner, enum jmap_access access, bool is_read_only)
{
	ARRAY_RESERVE(all->at, all->n, all->capacity, 4);
	all->at[all->n] = (struct jmap_account){ .owner = arena_copy(&all->arena, owner),
						 .access = access,
						 .is_read_only = is_read_only };
	all->at[all->n].address = all->at[all->n].owner;
	jmap_account_id(owner, all->at[all->n++].id);
}

static int by_owner(const void *one, const void *other)
{
	return view_compare(((const struct jmap_account *)one)->owner, ((const struct jmap_account *)other)->owner);
}

void jmap_accounts_complete(struct jmap_accounts *all)
{
	uint64_t sum = 0;

	qsort(all->at + 1, all->n - 1, sizeof(all->at[0]), by_owner);
	for (size_t i = 1; i < all->n; i++)
		sum = XXH3_64bits_withSeed(all->at[i].id, JMAP_ACCOUNT_LEN,
					   sum + 8 * (uint64_t)all->at[i].is_member + 2 * (uint64_t)all->at[i].access +
						   all->at[i].is_read_only);
	for (const struct jmap_account *a = all->at; a < all->at + all->n; a++)
		if (!view_equal(a->address, a->owner))
			sum = XXH3_64bits_withSeed(a->address.at, a->address.len, sum);
	(void)snprintf(all->state, sizeof(all->state), SESSION_VERSION "-%llx", (unsigned long long)sum);
}

const struct jmap_account *jmap_accounts_find(const struct jmap_accounts *all, struct view owner)
{
	const struct jmap_account key = { .owner = owner };

	return view_equal(owner, all->at[0].owner) ? all->at
						   : bsearch(&key, all->at + 1, all->n - 1, sizeof(key), by_owner);
}
