#include "node/jobs/mailbox_repair.h"

#include "lib/base/log.h"
#include "lib/base/user_input.h"
#include "node/node_accounts.h"

#include "lib/base/banned.h"

#define TWINS_MAX 100u /* highest numeric suffix tried for a name that is taken; ours */

struct repair {
	struct node *node;
	struct view user;
	const struct home *home; /* as it was before the repair */
	struct arena arena;
};

bool mailbox_repair_is_due(const struct home *h)
{
	return !home_names_are_composed(h);
}

/* Returns the name up to the end of its first decomposed level; empty if it has none. */
static struct view decomposed_part(struct view name)
{
	for (struct view rest = name; rest.len > 0;) {
		const struct view level = view_cut(&rest, '/');

		if (!user_input_is_composed(level))
			return view_sub(name, 0, (size_t)(level.at - name.at) + level.len);
	}
	return VIEW_NONE;
}

static struct view joined(struct arena *arena, struct view a, struct view b)
{
	uint8_t *both = arena_room(arena, a.len + b.len);

	memcpy(both, a.at, a.len);
	memcpy(both + a.len, b.at, b.len);
	return view_of(both, a.len + b.len);
}

static enum fail change(const struct repair *r, enum op_kind kind, struct view name, struct view target, bool on,
			struct failure *why)
{
	struct op *op = op_create(kind);

	op->name = arena_copy(&op->arena, name);
	op->target = arena_copy(&op->arena, target);
	op->on = on;
	return node_change_home(r->node, r->user, op, NULL, why);
}

static enum fail move_subscription(const struct repair *r, struct view from, struct view to, struct failure *why)
{
	enum fail f = change(r, OP_SUBSCRIBE, to, VIEW_NONE, true, why);

	return f == FAIL_NONE ? change(r, OP_SUBSCRIBE, from, VIEW_NONE, false, why) : f;
}

/* Moves the subscriptions of a renamed mailbox and of its children. */
static enum fail move_subscriptions(struct repair *r, struct view from, struct view to, struct failure *why)
{
	const unsigned n = home_subscriptions(r->home);
	enum fail f = FAIL_NONE;

	for (unsigned i = 0; i < n && f == FAIL_NONE; i++) {
		const struct view name = home_subscription(r->home, i);

		if (view_starts(name, from) && (name.len == from.len || name.at[from.len] == '/'))
			f = move_subscription(r, name, joined(&r->arena, to, view_from(name, from.len)), why);
	}
	return f;
}

/* FAIL_NOTFOUND: it was renamed meanwhile, with a sibling or by another node. */
static enum fail rename_mailbox(struct repair *r, struct view from, struct failure *why)
{
	const struct view composed = text_compose(from, &r->arena);
	struct view to = composed;
	enum fail f = change(r, OP_RENAME, from, to, false, why);

	for (unsigned number = 2; f == FAIL_EXISTS && number <= TWINS_MAX; number++) { /* (N2) */
		char suffix[16];

		(void)snprintf(suffix, sizeof(suffix), " (%u)", number);
		to = joined(&r->arena, composed, view_str(suffix));
		f = change(r, OP_RENAME, from, to, false, why);
	}
	if (f != FAIL_NONE)
		return f;
	log_say(LOG_INFO, "mailbox-name-repaired", "user", arena_str(&r->arena, r->user), "mailbox",
		arena_str(&r->arena, to), NULL);
	return move_subscriptions(r, from, to, why);
}

/* Continues with the other mailboxes if one cannot be renamed.  *any: at least one needed the repair. */
static enum fail rename_mailboxes(struct repair *r, bool *any, struct failure *why)
{
	struct view last = VIEW_NONE;
	enum fail worst = FAIL_NONE;

	for (unsigned i = 0; i < home_mailboxes(r->home, ONLY_MAIL) && worst != FAIL_LATER; i++) {
		const struct view from = decomposed_part(home_mailbox_name(r->home, i));
		struct failure one;

		if (from.len == 0 || view_equal(from, last))
			continue;
		last = from;
		if (rename_mailbox(r, from, &one) != FAIL_NONE && one.class != FAIL_NOTFOUND)
			worst = fail_with(why, one.class, "cannot repair the name of mailbox \"%.*s\": %s",
					  VIEW_FMT(view_head(from, 100)), one.text);
	}
	*any = last.len > 0;
	return worst;
}

/* Normalizes subscriptions to deleted mailboxes, and those left by a crash after a rename. */
static enum fail compose_subscriptions(struct repair *r, struct failure *why)
{
	const unsigned n = home_subscriptions(r->home);
	enum fail f = FAIL_NONE;

	for (unsigned i = 0; i < n && f == FAIL_NONE; i++) {
		const struct view name = home_subscription(r->home, i);

		if (!user_input_is_composed(name))
			f = move_subscription(r, name, text_compose(name, &r->arena), why);
	}
	return f;
}

enum fail mailbox_repair_run(struct node *n, struct view user, const struct home *h, struct failure *why)
{
	struct repair r = { .node = n, .user = user, .home = h };
	bool any;
	enum fail f;

	arena_init(&r.arena);
	f = rename_mailboxes(&r, &any, why);
	if (f == FAIL_NONE && !any)
		f = compose_subscriptions(&r, why);
	arena_finish(&r.arena);
	return f;
}
