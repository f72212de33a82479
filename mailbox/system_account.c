#include "mailbox/system_account.h"

#include "mailbox/directory_index.h"

#include "lib/base/banned.h"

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
	return true;
}
