#include "node/shared_mailboxes.h"

#include "mailbox/account_ref.h"
#include "mailbox/directory_index.h"
#include "mailbox/users/placement.h"
#include "mailbox/users/shared_mailbox.h"
#include "node/account_hold.h"

#include "lib/base/banned.h"

/* An account actor writes the first state as soon as it is used. */
static void create_if_due(void *node, struct view user)
{
	struct node *n = node;
	struct directory *d = node_directory(n);

	if (directory_is_shared_mailbox(d, user) && placement_begins_at(d, &n->id, user) &&
	    !account_is_stored(n->store, user)) {
		struct account_hold *hold = account_hold_create(n, user);

		account_hold_destroy(&hold);
	}
	directory_unref(&d);
}

void shared_mailboxes_start(struct node *n)
{
	struct directory *d = node_directory(n);

	for (size_t i = 0; i < directory_count(d, DIRECTORY_USERS); i++)
		create_if_due(n, directory_record(d, DIRECTORY_USERS, i)->name);
	directory_unref(&d);
}

void shared_mailboxes_note_directory(struct node *n, const struct directory *was, const struct directory *is)
{
	directory_each_change(was, is, DIRECTORY_USERS, create_if_due, n);
}
