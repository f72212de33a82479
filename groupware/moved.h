/* groupware/moved.h - tells events and contacts that were deleted from those that were moved to another collection.
 *
 * Both leave their versions in the collection's deleted mail.  MOVE keeps the stamps, but many clients store a new
 * resource and delete the old one.  So a version was moved if another collection has, or later had, its UID with the
 * same first stamp, or with one from about the time of the deletion or later.  Restored collections and subscriptions
 * have only copies, and do not count. */
#ifndef GROUPWARE_MOVED_H
#define GROUPWARE_MOVED_H

#include "groupware/groupware.h"

struct deleted_version {
	struct view collection; /* a message of another mailbox is ignored */
	struct oid stored;      /* for content_read */
	int64_t deleted_s;
	bool was_moved; /* the result; false if the version cannot be read, as in a sealed account */
};

/* Compares the versions with each other, and with the account's resources.  Blocks. */
enum fail moved_mark(struct groupware_account *a, struct deleted_version *all, size_t n, struct failure *why);

#endif
