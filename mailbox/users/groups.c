#include "mailbox/users/groups.h"

#include "mailbox/directory_state.h"
#include "mailbox/users/domain_alias.h"
#include "mailbox/users/gradual_migration.h"
#include "mailbox/users/ldap_link.h"
#include "mailbox/users/suspension.h"
#include "mailbox/webhook_address.h"

#include "lib/base/banned.h"

const struct record *directory_alias(const struct directory *d, struct view typed)
{
	const struct record *alias = NULL;
	struct arena arena;
	struct address a;

	arena_init(&arena);
	if (directory_read_address(d, typed, &arena, &a, NULL) == FAIL_NONE)
		alias = directory_find(d, DIRECTORY_ALIASES, a.whole);
	arena_finish(&arena);
	return alias;
}

bool group_is_closed(const struct record *alias)
{
	return alias && record_value(alias, GROUP_SENDERS_KEY).len > 0;
}

bool group_is_list(const struct record *alias)
{
	return alias && record_value(alias, GROUP_LIST_KEY).len > 0;
}

bool group_is_marked(const struct record *alias)
{
	return alias && (record_value(alias, GROUP_KEY).len > 0 || group_is_closed(alias) || group_is_list(alias));
}

struct directory_op group_mark(struct view alias)
{
	static const struct directory_line line = { GROUP_KEY, VIEW("on") };

	return (struct directory_op){ DIRECTORY_ALIAS_SET, alias, .lines = &line, .n_lines = 1 };
}

/* One user may be several targets, with different details. */
static bool form_group(const struct directory_targets *targets)
{
	struct view first = VIEW_NONE;

	for (unsigned i = 0; i < targets->n; i++) {
		const struct view user = migration_target_user(&targets->at[i]);

		if (targets->at[i].alias)
			return true;
		if (first.len == 0)
			first = user;
		else if (user.len > 0 && !view_equal(user, first))
			return true;
	}
	return false;
}

bool directory_is_group(const struct directory *d, struct view address)
{
	struct directory_targets targets;
	struct arena arena;
	bool is_group;

	arena_init(&arena);
	is_group = directory_resolve(d, address, &arena, &targets, NULL) == FAIL_NONE && form_group(&targets);
	arena_finish(&arena);
	return is_group;
}

/* Closed groups. --------------------------------------------------------------------------------------------------- */

static bool is_outside(const struct directory_target *t)
{
	return migration_target_user(t).len == 0 && !webhook_address_is(t->address);
}

static bool is_member(const struct directory *d, const struct record *alias, const struct group_poster *poster,
		      struct arena *arena)
{
	struct directory_targets members;

	if (poster->user.len > 0 && record_has(alias, GROUP_OWNER_KEY, poster->user))
		return true;
	if (directory_resolve(d, alias->name, arena, &members, NULL) != FAIL_NONE)
		return false;
	for (const struct directory_target *t = members.at; t < members.at + members.n; t++)
		if (poster->user.len > 0 ? view_equal(migration_target_user(t), poster->user)
					 : is_outside(t) && view_equal_nocase(t->address, poster->address))
			return true;
	return false;
}

bool group_admits(const struct directory *d, const struct record *alias, const struct group_poster *poster)
{
	struct group_poster known = *poster;
	struct directory_user user;
	struct arena arena;
	bool admits;

	if (poster->user.len > 0)
		known.address = directory_address(d, poster->user);
	else if (directory_user_by_address(d, poster->address, &user))
		known.user = user.name;
	else if (poster->address.len == 0 || directory_is_group(d, poster->address)) /* a list signs strangers' mail */
		return false;
	if (record_has(alias, GROUP_SENDERS_KEY, VIEW("domain")) &&
	    directory_primary_domain(d, known.address) == directory_primary_domain(d, alias->name))
		return true;
	arena_init(&arena);
	admits = is_member(d, alias, &known, &arena);
	arena_finish(&arena);
	return admits;
}

enum fail group_refuse(const struct record *alias, struct failure *why)
{
	if (record_has(alias, GROUP_SENDERS_KEY, VIEW("domain")))
		return fail_with(why, FAIL_REFUSED,
				 "%.*s accepts mail only from its own domain, proven by login or DMARC",
				 VIEW_FMT(alias->name));
	return fail_with(why, FAIL_REFUSED, "%.*s accepts mail only from its members, proven by login or DMARC",
			 VIEW_FMT(alias->name));
}

/* Bounces and unsubscribing. --------------------------------------------------------------------------------------- */

struct view group_bounce_address(const struct directory *d, struct view address, struct arena *arena)
{
	const struct record *domain = directory_primary_domain(d, address), *group;
	struct directory_targets targets;
	struct directory_user owner;
	unsigned n_outside = 0;

	if (!domain || directory_resolve(d, address, arena, &targets, NULL) != FAIL_NONE)
		return VIEW_NONE;
	for (unsigned i = 0; i < targets.n; i++)
		n_outside += is_outside(&targets.at[i]);
	if (n_outside < 2 && !form_group(&targets))
		return VIEW_NONE;
	group = directory_alias(d, address);
	if (!group_is_marked(group))
		group = targets.at->alias;
	if (group && directory_user(d, record_value(group, GROUP_OWNER_KEY), &owner) &&
	    !user_is_suspended(owner.record))
		return arena_copy(arena, owner.address);
	return directory_join_address(VIEW("postmaster"), domain->name, arena);
}

struct directory_line group_leaving_line(struct view address, struct arena *arena)
{
	const struct oid sum = object_id(OBJECT_BLOB, address);
	char key[sizeof("left-") + 16];

	(void)snprintf(key, sizeof(key), "left-%.16s", oid_hex(&sum).s);
	return (struct directory_line){ arena_str(arena, view_str(key)), address };
}

bool group_was_left(const struct record *list, struct view address, struct arena *arena)
{
	return record_has(list, group_leaving_line(address, arena).key, address) &&
	       (record_is_from_ldap(list) || !record_has(list, "target", address));
}
