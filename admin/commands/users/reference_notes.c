#include "admin/commands/users/reference_notes.h"

#include "admin/commands/users/alias_check.h"
#include "admin/commands/users/forward_notes.h"
#include "mailbox/alias_rule.h"
#include "mailbox/users/absence.h"
#include "mailbox/users/devices.h"
#include "mailbox/users/local_senders.h"

#include "lib/base/banned.h"

struct fate_notes {
	struct command_ctx *ctx;
	const struct directory *before;
	struct directory *after;
	struct view address;
	enum user_fate fate;
	struct arena arena;
};

static struct view holder_of(const struct fate_notes *n, const struct reference *ref)
{
	return directory_record_address(n->before, ref->record);
}

static void note_target(struct fate_notes *n, const struct reference *ref)
{
	const struct record *alias = alias_named(n->after, ref->record->name);
	struct buf name;

	buf_init(&name, SIZE_MAX);
	alias_put_name(&name, ref->record);
	if (alias && record_has(alias, "target", ref->line->value) && n->fate == USER_LEFT)
		command_err(n->ctx, "note: %.*s still leads to this account\n", VIEW_FMT(buf_view(&name)));
	else if (alias && !alias_is_undeliverable(n->after, alias) && !record_has(alias, "target", ref->line->value))
		command_out(n->ctx, "done: alias remove %.*s %.*s\n", VIEW_FMT(buf_view(&name)), VIEW_FMT(ref->name));
	buf_finish(&name);
}

/* True if a line of the user's own record is in another user's now. */
static bool has_passed_on(struct fate_notes *n, const struct reference *ref)
{
	const char *key = arena_str(&n->arena, ref->line->key);
	struct directory_targets to = { 0 };
	struct directory_user heir;

	(void)!directory_resolve(n->after, ref->name, &n->arena, &to, NULL);
	for (unsigned i = 0; i < to.n; i++)
		if (directory_user(n->after, to.at[i].user, &heir) && record_has(heir.record, key, ref->line->value))
			return true;
	return false;
}

static void note_device(struct fate_notes *n, const struct reference *ref)
{
	struct device device;

	if (!has_passed_on(n, ref) && device_next(ref->record, &(size_t){ ref->line - ref->record->lines }, &device))
		command_err(n->ctx, "note: the device '%.*s' sent as %.*s, and can no longer send\n",
			    VIEW_FMT(device.name), VIEW_FMT(device.from));
}

static void note_local_sender(struct fate_notes *n, const struct reference *ref)
{
	struct local_sender sender;

	if (!has_passed_on(n, ref) &&
	    local_sender_next(ref->record, &(size_t){ ref->line - ref->record->lines }, &sender))
		command_err(n->ctx, "note: the local account %.*s can no longer send as %.*s\n",
			    VIEW_FMT(sender.account),
			    VIEW_FMT(view_equal(sender.address, LOCAL_SENDER_ANY) ? n->address : sender.address));
}

static void note_forward(struct fate_notes *n, const struct reference *ref)
{
	struct directory_user user;
	struct absence a;

	if (!directory_user(n->after, ref->record->name, &user) || !absence_read(user.record, &n->arena, &a) ||
	    (a.last_s != 0 && a.last_s < clock_unix_s(n->ctx->host->clock)))
		return;
	if (absence_forward_is_dead(n->after, user.record, &a))
		command_err(n->ctx, "note: the absence of %.*s forwards to %.*s, which nobody reads\n",
			    VIEW_FMT(user.address), VIEW_FMT(a.forward));
	else
		command_err(n->ctx, "note: the absence of %.*s still forwards to this account\n",
			    VIEW_FMT(user.address));
}

static void note_reference(void *notes, const struct reference *ref)
{
	struct fate_notes *n = notes;

	switch (ref->kind) {
	case REFERENCE_TARGET:
		note_target(n, ref);
		break;
	case REFERENCE_OWNER:
		command_err(n->ctx, "note: the group %.*s has no owner now, so postmaster gets its bounces\n",
			    VIEW_FMT(ref->record->name));
		break;
	case REFERENCE_DELEGATE:
		command_out(n->ctx, "done: delegate remove %.*s %.*s\n", VIEW_FMT(holder_of(n, ref)),
			    VIEW_FMT(n->address));
		forward_notes_print(n->ctx, ref->record->name);
		break;
	case REFERENCE_DEVICE:
		note_device(n, ref);
		break;
	case REFERENCE_LOCAL_SENDER:
		note_local_sender(n, ref);
		break;
	case REFERENCE_FORWARD:
		note_forward(n, ref);
		break;
	case REFERENCE_SENDER:
		if (reference_ends_at(n->before, ref, n->fate))
			command_out(n->ctx, "done: sender remove %.*s %.*s\n", VIEW_FMT(holder_of(n, ref)),
				    VIEW_FMT(ref->name));
		else
			command_err(n->ctx, "note: %.*s can still send as %.*s\n", VIEW_FMT(holder_of(n, ref)),
				    VIEW_FMT(ref->name));
		break;
	case REFERENCE_ARCHIVE:
		command_err(n->ctx, "note: the copies of the mail of %.*s are held, because this was their archive\n",
			    VIEW_FMT(ref->record->name));
		break;
	}
}

void reference_notes_print(struct command_ctx *ctx, const struct directory *before, struct view key,
			   enum user_fate fate)
{
	struct fate_notes n = { ctx, before, ctx->host->directory(ctx->host), directory_address(before, key), fate };

	arena_init(&n.arena);
	references_each(before, key, note_reference, &n);
	arena_finish(&n.arena);
	directory_unref(&n.after);
}
