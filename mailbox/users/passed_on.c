#include "mailbox/users/passed_on.h"

#include "mailbox/directory_index.h"
#include "mailbox/users/groups.h"
#include "mailbox/users/user_names.h"

#include "lib/base/banned.h"

/* A rename has no time, so a key that was given up by one counts until its successor was created. */
static int64_t passed_on_at(const struct directory *d, struct view address)
{
	const enum directory_match match = directory_match(d, address);
	const struct record *alias = directory_alias(d, address);
	struct directory_user user, former;
	struct user_removal last = { 0 };

	if (match == DIRECTORY_MATCH_NONE || match == DIRECTORY_MATCH_OUTSIDE)
		return 0;
	(void)user_next_predecessor(d, address, &last);
	if (directory_user_by_address(d, address, &user) && !view_equal(user.name, user.address) &&
	    (directory_user(d, user.address, &former) || user_is_retired(d, user.address)))
		return user.created > last.retired_s ? user.created : last.retired_s;
	if (last.key.len == 0 && alias && user_is_retired(d, address) &&
	    !directory_next_naming(d, DIRECTORY_USERS, address, &(size_t){ 0 })) { /* not a rename's alias */
		const int64_t retired_s = user_retired_at(d, address);

		return record_created(alias) < retired_s ? record_created(alias) : retired_s;
	}
	return last.retired_s;
}

int64_t address_passed_on_at(const struct directory *d, struct view address, struct arena *arena)
{
	struct view names[DIRECTORY_NAMES_TRIED];
	int64_t passed_on_s = 0;
	struct address read;
	size_t n = 0;

	if (directory_read_address(d, address, arena, &read, NULL) == FAIL_NONE)
		n = directory_names_tried(d, &read, arena, names);
	for (size_t i = 0; i < n && passed_on_s == 0; i++)
		passed_on_s = passed_on_at(d, names[i]);
	return passed_on_s;
}
