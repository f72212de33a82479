#include "admin/commands/users/sender_notes.h"

#include "mailbox/subaddress.h"
#include "mailbox/users/devices.h"
#include "mailbox/users/references.h"
#include "queue/sender_route.h"
#include "services/system/cluster_table.h"

#include "lib/base/banned.h"

struct permission_notes {
	struct command_ctx *ctx;
	struct directory *directory;
	struct directory_user user;
};

static void note_permission(void *notes, const struct reference *ref)
{
	const struct permission_notes *n = notes;
	const struct view name = directory_record_address(n->directory, ref->record);

	if (ref->kind == REFERENCE_SENDER && ref->record != n->user.record)
		command_err(n->ctx, "note: %.*s can send as %.*s; to revoke that: %s sender remove %.*s %.*s\n",
			    VIEW_FMT(name), VIEW_FMT(ref->name), called(), VIEW_FMT(name), VIEW_FMT(ref->name));
}

void sender_note_permissions(struct command_ctx *ctx, struct view address)
{
	struct permission_notes n = { ctx, ctx->host->directory(ctx->host) };

	if (directory_user_by_address(n.directory, address, &n.user))
		references_each(n.directory, n.user.name, note_permission, &n);
	directory_unref(&n.directory);
}

/* True if `name` is the address `sender` with any +detail, or is in the domain `sender`. */
static bool belongs_to(struct command_ctx *ctx, struct view name, struct view sender)
{
	struct directory *d = ctx->host->directory(ctx->host);
	const struct view domain = sender_route_domain(sender), base = subaddress_stored_base(d, name);

	directory_unref(&d);
	if (!view_equal(sender_route_domain(name), domain))
		return false;
	return sender.len == domain.len || view_equal(name, sender) ||
	       (name.len > domain.len && view_equal(base, view_cut(&sender, '@')));
}

void sender_note_devices(struct command_ctx *ctx, const struct record *user, struct view former)
{
	struct device device;

	for (size_t at = 0; device_next(user, &at, &device);)
		if (belongs_to(ctx, device.from, former))
			command_err(ctx, "note: the device '%.*s' still sends as %.*s, and needs that alias\n",
				    VIEW_FMT(device.name), VIEW_FMT(device.from));
}

void sender_note_routes(struct command_ctx *ctx, struct view sender)
{
	struct table_records rules = { 0 };
	struct failure why;
	struct arena arena;

	arena_init(&arena);
	sender = sender_route_name(sender, &arena);
	if (cluster_table_read(ctx->host, SENDER_VIA_TABLE, &rules, &why) == FAIL_NONE)
		for (size_t i = 0; i < rules.n; i++)
			if (belongs_to(ctx, rules.at[i]->name, sender))
				command_err(ctx,
					    "note: a routing rule still names the sender %.*s; to remove it: "
					    "%s route use --from %.*s --via -\n",
					    VIEW_FMT(rules.at[i]->name), called(), VIEW_FMT(rules.at[i]->name));
	table_records_finish(&rules);
	arena_finish(&arena);
}
