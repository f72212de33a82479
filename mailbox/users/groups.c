#include "mailbox/users/groups.h"

#include "mailbox/users/migration.h"

#include "lib/base/banned.h"

/* One user may be several targets, with different details. */
static bool has_several_users(const struct directory_targets *targets)
{
	struct view first = VIEW_NONE;

	for (unsigned i = 0; i < targets->n; i++) {
		const struct view user = migration_target_user(&targets->at[i]);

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
	is_group = directory_resolve(d, address, &arena, &targets, NULL) == FAIL_NONE && has_several_users(&targets);
	arena_finish(&arena);
	return is_group;
}
