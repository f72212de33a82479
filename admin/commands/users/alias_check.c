#include "admin/commands/users/alias_check.h"

#include "admin/typos.h"
#include "lib/base/domain.h"
#include "lib/base/user_input.h"
#include "mailbox/alias_rule.h"
#include "mailbox/directory_index.h"
#include "mailbox/users/devices.h"
#include "mailbox/users/references.h"
#include "mailbox/users/senders.h"
#include "mailbox/webhook_address.h"

#include "lib/base/banned.h"

void alias_put_name(struct buf *out, const struct record *alias)
{
	if (view_starts(alias->name, VIEW("@")))
		buf_putc(out, '*');
	printable_put(out, alias->name);
}

/* Reads the first target at or after line *at, and advances past it.  False if there is none. */
static bool next_target(const struct record *alias, size_t *at, struct view *out)
{
	for (; *at < alias->n; ++*at)
		if (view_equal(alias->lines[*at].key, VIEW("target"))) {
			*out = alias->lines[(*at)++].value;
			return true;
		}
	return false;
}

static bool leads_nowhere(const struct directory *d, struct view address, struct arena *arena)
{
	struct directory_targets targets;
	struct failure why;

	return directory_resolve(d, address, arena, &targets, &why) == FAIL_NOTFOUND && !alias_has_refused(&why);
}

bool alias_is_undeliverable(const struct directory *d, const struct record *alias)
{
	const bool is_catch_all = view_starts(alias->name, VIEW("@")) || alias_is_pattern(alias->name);
	struct arena arena;
	struct view target;
	bool nowhere = true;

	arena_init(&arena);
	if (!is_catch_all)
		nowhere = leads_nowhere(d, alias->name, &arena);
	for (size_t at = 0; is_catch_all && nowhere && next_target(alias, &at, &target);)
		nowhere = reference_is_waiting(d, alias, &alias->lines[at - 1]) ||
			  (!directory_is_wildcard(d, target) && alias_action_of(target) == ALIAS_DELIVERS &&
			   leads_nowhere(d, target, &arena));
	arena_finish(&arena);
	return nowhere;
}

/* Adding. ---------------------------------------------------------------------------------------------------------- */

struct adding {
	struct command_ctx *ctx;
	const struct directory *d; /* with the alias added */
	struct view typed;         /* the alias name as typed */
	struct address name;
	struct arena arena;
};

static bool has_star(struct view local)
{
	return view_find(local, 0, '*') < local.len;
}

static int check_wildcard(struct adding *a, const struct address *target)
{
	if (view_equal(target->domain, a->name.domain))
		return command_error(
			a->ctx,
			"the target %.*s keeps the local part, so mail would come back to this alias; give "
			"another domain, or a user",
			VIEW_FMT(target->whole));
	return COMMAND_DONE;
}

static int check_outside(struct adding *a, struct view text, const struct address *target)
{
	struct failure why;

	if (typos_check_outside(a->d, text, &a->arena, &why) != FAIL_NONE) {
		const int code = command_doubt(a->ctx, "%s", why.text);

		if (code == COMMAND_DONE)
			command_err(a->ctx, "note: it is added as typed; to undo that: %s alias remove %.*s %.*s\n",
				    called(), VIEW_FMT(a->typed), VIEW_FMT(text));
		return code;
	}
	if (view_find(target->domain, 0, '.') == target->domain.len || domain_is_numeric(target->domain))
		return command_doubt(a->ctx,
				     "%.*s is not an Internet domain; give a full address, such as %.*s@example.net",
				     VIEW_FMT(target->domain), VIEW_FMT(target->local));
	command_err(a->ctx, "note: %.*s is not in a local domain: mail for %.*s is forwarded there\n", VIEW_FMT(text),
		    VIEW_FMT(a->typed));
	return COMMAND_DONE;
}

/* A target that only the catch-all accepts is fine if that forwards to the old server, unless it looks mistyped. */
static int check_unknown(struct adding *a, struct view text, enum directory_match match)
{
	const char *meant = typos_similar_name(a->d, text, &a->arena);

	if (meant && !view_equal(view_str(meant), a->name.whole))
		return command_doubt(a->ctx, "there is no user or alias %.*s yet; did you mean %s?", VIEW_FMT(text),
				     meant);
	if (match == DIRECTORY_MATCH_CATCH_ALL && directory_leads_outside(a->d, text))
		return COMMAND_DONE;
	return command_doubt(a->ctx, "there is no user or alias %.*s yet; correct the address, or add that user",
			     VIEW_FMT(text));
}

/* An action has no effect beside another target. */
static int check_action(struct adding *a, struct view name)
{
	const struct record *alias = alias_named(a->d, name);
	bool has_action = false;
	struct view target;
	size_t n = 0;

	for (size_t at = 0; alias && next_target(alias, &at, &target); n++)
		has_action |= alias_action_of(target) != ALIAS_DELIVERS;
	if (has_action && n > 1)
		return command_error(a->ctx, "an alias that discards or refuses mail can have no other target");
	return COMMAND_DONE;
}

static int check_target(struct adding *a, struct view text)
{
	const enum directory_match match = directory_match(a->d, text);
	struct address target;

	if (directory_read_address(a->d, text, &a->arena, &target, NULL) != FAIL_NONE ||
	    match == DIRECTORY_MATCH_USER || webhook_address_is(text) || alias_action_of(text) != ALIAS_DELIVERS)
		return COMMAND_DONE;
	if (directory_is_wildcard(a->d, target.whole) && !view_starts(text, VIEW("\"")))
		return check_wildcard(a, &target);
	if (has_star(target.local) && !view_starts(text, VIEW("\"")))
		return command_error(a->ctx,
				     "%.*s cannot be a target: * stands only for a whole local part, as in *@%.*s",
				     VIEW_FMT(text), VIEW_FMT(target.domain));
	if (view_equal(target.whole, a->name.whole))
		return command_doubt(
			a->ctx,
			"%.*s is an alias and has no mailbox, so it keeps no copy as its own target; give a user",
			VIEW_FMT(text));
	if (match == DIRECTORY_MATCH_OUTSIDE)
		return check_outside(a, text, &target);
	return match == DIRECTORY_MATCH_ALIAS ? COMMAND_DONE : check_unknown(a, text, match);
}

static int check_alias(struct adding *a, const struct directory_op *op)
{
	const bool is_catch_all = view_starts(a->typed, VIEW("*@")) || view_starts(a->typed, VIEW("@"));
	int code;

	if (directory_read_address(a->d, a->typed, &a->arena, &a->name, NULL) != FAIL_NONE)
		return COMMAND_DONE;
	if (!is_catch_all && view_equal(a->name.local, VIEW("*")))
		return command_error(a->ctx, "%.*s cannot be an alias; for a catch-all, give *@%.*s",
				     VIEW_FMT(a->typed), VIEW_FMT(a->name.domain));
	if (!is_catch_all && directory_is_closed_loop(a->d, a->typed))
		return command_error(a->ctx,
				     "mail for %.*s would loop between aliases; give a user or an external address "
				     "as a target",
				     VIEW_FMT(a->typed));
	code = check_action(a, view_from(a->name.whole, is_catch_all ? a->name.local.len : 0));
	for (unsigned i = 0; i < op->n_targets && code == COMMAND_DONE; i++)
		code = check_target(a, typed_trim(op->targets[i]));
	return code;
}

int alias_check_add(struct command_ctx *ctx, const struct directory_op *op)
{
	struct adding a = { .ctx = ctx, .typed = typed_trim(op->name) };
	struct directory *next;
	int code = command_preview(ctx, op, &next);

	if (code != COMMAND_DONE)
		return code;
	a.d = next;
	arena_init(&a.arena);
	code = check_alias(&a, op);
	arena_finish(&a.arena);
	directory_unref(&next);
	return code;
}

/* Removing. -------------------------------------------------------------------------------------------------------- */

static int tell_orphan(struct command_ctx *ctx, const struct record *alias)
{
	int code = COMMAND_DONE;
	struct buf name;

	buf_init(&name, SIZE_MAX);
	alias_put_name(&name, alias);
	if (ctx->strict)
		code = command_error(ctx,
				     "the alias %.*s would have no valid target; first remove it, or give it "
				     "another target",
				     VIEW_FMT(buf_view(&name)));
	else
		command_err(ctx, "note: the alias %.*s now has no valid target; to remove it: %s alias remove %.*s\n",
			    VIEW_FMT(buf_view(&name)), called(), VIEW_FMT(buf_view(&name)));
	buf_finish(&name);
	return code;
}

struct removal {
	struct command_ctx *ctx;
	const struct directory *before, *after;
	int code;
};

static void check_orphan(void *ctx, const struct record *alias)
{
	struct removal *r = ctx;

	if (r->code == COMMAND_DONE && alias_is_undeliverable(r->after, alias) &&
	    !alias_is_undeliverable(r->before, alias))
		r->code = tell_orphan(r->ctx, alias);
}

static void check_above(void *ctx, struct view name)
{
	directory_each_alias_above(((struct removal *)ctx)->after, name, check_orphan, ctx);
}

static void check_above_user(void *ctx, struct view key)
{
	const struct removal *r = ctx;

	if (!directory_user(r->after, key, &(struct directory_user){ 0 }))
		check_above(ctx, directory_address(r->before, key));
}

static int check_aliases(struct command_ctx *ctx, const struct directory *before, const struct directory *after)
{
	struct removal r = { .ctx = ctx, .before = before, .after = after, .code = COMMAND_DONE };

	if (directory_count(after, DIRECTORY_USERS) == 0) { /* postmaster, which no alias need name, is gone too */
		for (size_t i = 0; i < directory_count(after, DIRECTORY_ALIASES); i++)
			check_orphan(&r, directory_record(after, DIRECTORY_ALIASES, i));
		return r.code;
	}
	if (directory_count(after, DIRECTORY_USERS) < directory_count(before, DIRECTORY_USERS))
		directory_each_change(before, after, DIRECTORY_USERS, check_above_user, &r);
	else
		directory_each_change(before, after, DIRECTORY_ALIASES, check_above, &r);
	return r.code;
}

/* A device may send only while its address resolves to the user who owns the device. */
static bool device_can_send(const struct directory *d, const struct device *was)
{
	const struct record *user;
	struct device device;

	for (size_t i = 0; (user = directory_next_user_with(d, DEVICE_KEY, &i));)
		for (size_t at = 0; device_next(user, &at, &device);)
			if (view_equal(device.name, was->name) && view_equal(device.from, was->from) &&
			    directory_resolves_to(d, device.from, user->name))
				return true;
	return false;
}

static int check_devices(struct command_ctx *ctx, const struct directory *before, const struct directory *after)
{
	const struct record *user;
	int code = COMMAND_DONE;

	for (size_t i = 0; (user = directory_next_user_with(before, DEVICE_KEY, &i));) {
		struct device device;

		if (!ctx->strict && !directory_user(after, user->name, &(struct directory_user){ 0 }))
			continue; /* reference_notes.h names the devices that go with their user */
		for (size_t at = 0; code == COMMAND_DONE && device_next(user, &at, &device);)
			if (directory_resolves_to(before, device.from, user->name) &&
			    !directory_resolves_to(after, device.from, user->name) && !device_can_send(after, &device))
				code = command_doubt(ctx,
						     "the device '%.*s' cannot send once %.*s no longer leads to %.*s; "
						     "remove the device, and add it with another address",
						     VIEW_FMT(device.name), VIEW_FMT(device.from),
						     VIEW_FMT(directory_record_address(before, user)));
	}
	return code;
}

int alias_check_remove(struct command_ctx *ctx, const struct directory_op *op)
{
	struct directory *before, *after;
	int code = command_preview(ctx, op, &after);

	if (code != COMMAND_DONE)
		return code;
	before = ctx->host->directory(ctx->host);
	code = check_aliases(ctx, before, after);
	if (code == COMMAND_DONE)
		code = check_devices(ctx, before, after);
	directory_unref(&before);
	directory_unref(&after);
	return code;
}

/* Domains. --------------------------------------------------------------------------------------------------------- */

/* Returns NULL if a target's change needs no note. */
static const char *describe_change(enum directory_match was, enum directory_match is)
{
	if (was == is)
		return NULL;
	if (is == DIRECTORY_MATCH_OUTSIDE)
		return "is now external: its mail is forwarded";
	if (was == DIRECTORY_MATCH_OUTSIDE && is == DIRECTORY_MATCH_NONE)
		return "is now local: it receives no mail until you add it as a user or alias";
	if (was == DIRECTORY_MATCH_OUTSIDE)
		return "is now local: its mail is delivered here";
	if (is == DIRECTORY_MATCH_NONE)
		return "no longer exists: it receives no mail until you add it as a user or alias";
	return is == DIRECTORY_MATCH_CATCH_ALL ? "now leads to the catch-all" : NULL;
}

void alias_note_domain_change(struct command_ctx *ctx, const struct directory *before)
{
	struct directory *after = ctx->host->directory(ctx->host);

	for (size_t i = 0; i < directory_count(after, DIRECTORY_ALIASES); i++) {
		const struct record *alias = directory_record(after, DIRECTORY_ALIASES, i);
		struct view target;

		for (size_t at = 0; next_target(alias, &at, &target);) {
			const char *change =
				describe_change(directory_match(before, target), directory_match(after, target));

			if (change && alias_action_of(target) == ALIAS_DELIVERS)
				command_err(ctx, "note: %.*s, a target of %.*s, %s\n", VIEW_FMT(target),
					    VIEW_FMT(alias->name), change);
		}
	}
	directory_unref(&after);
}

enum fail alias_check_primary(const char *value, struct view *out, struct failure *why)
{
	*out = typed_trim(view_str(value));
	if (out->len == 0)
		return fail_with(why, FAIL_REFUSED, "--alias-of needs a domain");
	return FAIL_NONE;
}
