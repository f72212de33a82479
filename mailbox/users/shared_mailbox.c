#include "mailbox/users/shared_mailbox.h"

#include "mailbox/directory_index.h"
#include "mailbox/directory_state.h"
#include "mailbox/users/delegates.h"
#include "mailbox/users/senders.h"
#include "mailbox/users/user_names.h"

#include "lib/base/banned.h"

bool user_is_shared_mailbox(const struct record *user)
{
	return record_value(user, SHARED_MAILBOX_KEY).len > 0;
}

bool directory_is_shared_mailbox(const struct directory *d, struct view user)
{
	const struct record *r = directory_find(d, DIRECTORY_USERS, user);

	return r && user_is_shared_mailbox(r);
}

bool user_is_room(const struct record *user)
{
	return user_is_shared_mailbox(user) && view_equal(record_value(user, ROOM_KEY), VIEW("yes"));
}

bool directory_is_room(const struct directory *d, struct view user)
{
	const struct record *r = directory_find(d, DIRECTORY_USERS, user);

	return r && user_is_room(r);
}

bool shared_mailbox_has_member(const struct directory *d, struct view mailbox, struct view user)
{
	return directory_is_shared_mailbox(d, mailbox) && directory_may_open(d, mailbox, user);
}

/* Groups and catch-alls do not count: a member may send private mail from those, which must not be filed for all. */
struct view shared_mailbox_sending_account(const struct directory *d, struct view user, struct view address)
{
	const struct record *mailbox;

	for (size_t at = 0; address.len > 0 && (mailbox = directory_next_user_with_delegate(d, user, &at));)
		if (shared_mailbox_has_member(d, mailbox->name, user) &&
		    directory_is_address_of(d, address, mailbox->name))
			return mailbox->name;
	return user;
}

enum fail shared_mailbox_refuse_login(const struct record *user, struct failure *why)
{
	if (user_is_shared_mailbox(user))
		return fail_with(why, FAIL_REFUSED, "a shared mailbox has no login; its members use their own");
	return FAIL_NONE;
}

enum fail shared_mailbox_refuse_address(const struct directory *d, struct view address, struct failure *why)
{
	const struct record *user = user_with_address(d, address);

	if (!user || !user_is_shared_mailbox(user))
		return FAIL_NONE;
	return fail_with(why, FAIL_EXISTS, "the shared mailbox %.*s already exists", VIEW_FMT(address));
}
