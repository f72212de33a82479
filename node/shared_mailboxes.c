#include "node/shared_mailboxes.h"

#include "lib/base/log.h"
#include "mailbox/account_ref.h"
#include "mailbox/directory_index.h"
#include "mailbox/users/placement.h"
#include "mailbox/users/shared_mailbox.h"
#include "node/account_hold.h"
#include "node/node_accounts.h"

#include "lib/base/banned.h"

static void log_failure(void *ctx, struct view user, enum fail class, const struct op_result *result,
			const struct failure *why)
{
	struct log_line line;

	(void)ctx;
	(void)result;
	if (class == FAIL_NONE)
		return;
	log_begin(&line, LOG_WARN, "shared-mailbox-delayed");
	log_view(&line, "user", user);
	log_text(&line, "error", why->text);
	log_end(&line);
}

/* A first state is not announced, and only holders may derive it.  So the members' other servers need a change. */
static void make_first_change(struct node *n, struct view user)
{
	struct op *op = op_create(OP_SETTING);

	op->name = VIEW(SHARED_MAILBOX_KEY);
	op->value = VIEW("created");
	node_post_op(n, user, op, log_failure, NULL);
}

/* An account actor does so as soon as it is used.  A change would hide that a new node still lacks the account. */
static void derive_first_state(struct node *n, struct view user)
{
	struct account_hold *hold = account_hold_create(n, user);

	account_hold_destroy(&hold);
}

static void create_if_due(void *node, struct view user)
{
	struct node *n = node;
	struct directory *d = node_directory(n);
	struct directory_node me;

	if (directory_is_shared_mailbox(d, user) && placement_begins_at(d, &n->id, user) &&
	    !account_is_stored(n->store, user)) {
		if (placement_is_listed(d, user) && directory_node(d, &n->id, &me) && directory_node_is_server(&me))
			make_first_change(n, user);
		else
			derive_first_state(n, user);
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
