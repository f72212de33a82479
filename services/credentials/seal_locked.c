#include "services/credentials/seal_locked.h"

#include "mailbox/delete_empty.h"
#include "mailbox/seal/seal.h"
#include "mailbox/table.h"

#include "lib/base/banned.h"

#define LOCKED        "Locked"
#define LOCKED_PREFIX LOCKED "/"

static enum fail set_locked(struct seal_account *a, const char *edit, struct failure *why)
{
	return seal_account_change(a, op_create_record(SEAL_TABLE, SEAL_STATE, view_str(edit)), why);
}

static enum fail create_mailbox(struct seal_account *a, struct view name, struct failure *why)
{
	struct op *op = op_create(OP_CREATE);

	op->name = arena_copy(&op->arena, name);
	return seal_account_change(a, op, why);
}

static enum fail move_messages(struct seal_account *a, const struct mailbox_info *from, struct view to,
			       struct failure *why)
{
	struct op *op;
	enum fail f;

	if (from->messages == 0)
		return FAIL_NONE;
	f = create_mailbox(a, to, why);
	if (f != FAIL_NONE && f != FAIL_EXISTS)
		return f;
	op = op_create(OP_MOVE);
	op->mailbox = from->id;
	op->target = arena_copy(&op->arena, to);
	op->uids = arena_alloc(&op->arena, sizeof(op->uids[0]));
	op->uids[op->n_uids++] = (struct uid_range){ 1, from->uidnext - 1 };
	return seal_account_change(a, op, why);
}

static enum fail move_away(struct seal_account *a, const struct mailbox_info *info, struct failure *why)
{
	struct buf name;
	enum fail f;

	if (view_starts(info->name, VIEW(LOCKED_PREFIX)))
		return FAIL_NONE;
	buf_init(&name, SIZE_MAX);
	buf_puts(&name, LOCKED_PREFIX);
	buf_put(&name, info->name);
	f = move_messages(a, info, buf_view(&name), why);
	buf_finish(&name);
	return f;
}

static enum fail move_back(struct seal_account *a, const struct mailbox_info *info, struct failure *why)
{
	enum fail f = FAIL_NONE;

	if (view_starts(info->name, VIEW(LOCKED_PREFIX)))
		f = move_messages(a, info, view_from(info->name, strlen(LOCKED_PREFIX)), why);
	else if (!view_equal(info->name, VIEW(LOCKED)) || info->messages > 0)
		return FAIL_NONE;
	return f == FAIL_NONE ? seal_account_change(a, op_create_delete_empty(info->name), why) : f;
}

/* Children come before their parents. */
static enum fail each_mailbox(struct seal_account *a,
			      enum fail (*each)(struct seal_account *a, const struct mailbox_info *info,
						struct failure *why),
			      struct failure *why)
{
	enum fail f = FAIL_NONE;
	struct source source;
	struct mailbox *m;

	source_blocking(&source, a->host->store);
	for (unsigned i = home_mailboxes(a->home, ONLY_MAIL); i-- > 0 && f == FAIL_NONE;) {
		f = home_mailbox(a->home, &source, i, &m, why);
		if (f == FAIL_NONE)
			f = each(a, mailbox_info(m), why);
	}
	return f;
}

enum fail seal_locked_move_away(struct seal_account *a, struct failure *why)
{
	const enum fail f = set_locked(a, "+" SEAL_LOCKED " yes\n", why);

	return f == FAIL_NONE ? each_mailbox(a, move_away, why) : f;
}

enum fail seal_locked_move_back(struct seal_account *a, struct failure *why)
{
	const enum fail f = each_mailbox(a, move_back, why);

	return f == FAIL_NONE ? set_locked(a, "+" SEAL_LOCKED " no\n", why) : f;
}
