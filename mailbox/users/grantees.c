#include "mailbox/users/grantees.h"

#include "mailbox/directory_state.h"
#include "mailbox/users/gradual_migration.h"
#include "mailbox/users/groups.h"

#include "lib/base/banned.h"

static bool is_address(struct view name)
{
	return !view_starts(name, VIEW("@")) && view_find(name, 0, '@') < name.len;
}

static bool is_group(struct view who)
{
	return view_starts(who, VIEW("@")) && is_address(view_from(who, 1));
}

struct acl_person grantee_of_group(const struct record *alias, struct arena *arena)
{
	uint8_t *name = arena_room(arena, 1 + alias->name.len);

	name[0] = '@';
	memcpy(name + 1, alias->name.at, alias->name.len);
	return (struct acl_person){ view_of(name, 1 + alias->name.len), record_created(alias) };
}

bool grantee_find_group(const struct directory *d, struct view typed, bool is_revoked, struct arena *arena,
			struct acl_person *out)
{
	const struct record *alias = directory_alias(d, typed);

	if (!alias || !is_address(alias->name) || !(is_revoked || directory_is_group(d, alias->name)))
		return false;
	*out = grantee_of_group(alias, arena);
	return true;
}

struct view grantee_address(const struct directory *d, const struct acl_grant *grant)
{
	const struct record *alias;
	struct directory_user user;

	if (!view_starts(grant->who, VIEW("@")))
		return directory_user(d, grant->who, &user) && grant->since >= user.created ? user.address : VIEW("");
	if (!is_group(grant->who))
		return grant->who;
	alias = directory_find(d, DIRECTORY_ALIASES, view_from(grant->who, 1));
	return alias && grant->since >= record_created(alias) ? alias->name : VIEW("");
}

struct directory_targets grantee_members(const struct directory *d, const struct acl_grant *grant, struct arena *arena)
{
	const struct view group = is_group(grant->who) ? grantee_address(d, grant) : VIEW("");
	struct directory_targets members;

	if (group.len == 0 || directory_resolve(d, group, arena, &members, NULL) != FAIL_NONE)
		return (struct directory_targets){ 0 };
	return members;
}

static bool has_member(const struct directory *d, const struct acl_grant *grant, struct view key)
{
	struct directory_targets members;
	struct arena arena;
	bool is_member = false;

	arena_init(&arena);
	members = grantee_members(d, grant, &arena);
	for (unsigned i = 0; i < members.n; i++)
		is_member |= view_equal(migration_target_user(&members.at[i]), key);
	arena_finish(&arena);
	return is_member;
}

bool grantee_includes(const struct directory *d, const struct acl_grant *grant, struct view key)
{
	const struct view named = grantee_address(d, grant), address = directory_address(d, key);
	size_t domain = address.len;

	if (named.len == 0 || !view_starts(grant->who, VIEW("@")))
		return named.len > 0 && view_equal(grant->who, key);
	if (is_group(grant->who))
		return has_member(d, grant, key);
	while (domain > 0 && address.at[--domain] != '@')
		continue;
	return view_equal(view_from(address, domain), named);
}
