#include "mailbox/system_account.h"

#include "mailbox/directory_index.h"

#include "lib/base/banned.h"

/* Only `user add` writes the line `shared`.  A merge keeps the newest one, but the oldest origin. */
static bool was_created_twice(const struct record *user)
{
	for (size_t i = 0; i < user->n; i++)
		if (view_equal(user->lines[i].key, VIEW("shared")))
			return !stamp_equal(user->lines[i].stamp, record_origin(user));
	return false;
}

bool home_beginning_of(const struct directory *d, struct view name, struct home_beginning *out)
{
	const struct run_range *range;
	struct directory_user user;

	if (view_equal(name, CLUSTER_HOME)) {
		*out = (struct home_beginning){ .origin = { 1, 0 }, .created = 0, .shared = true, .format = 2 };
		return true;
	}
	if (!directory_user(d, name, &user))
		return false;
	*out = (struct home_beginning){ user.origin, user.created, user.shared, user.format };
	range = runs_find(directory_past(d).runs, user.origin);
	out->run = range && range->first > 0 ? range->id : 0;
	out->has_rivals = was_created_twice(user.record);
	return true;
}
