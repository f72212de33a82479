/* migrate/mailbox_names.c - renames mailboxes whose names are not in Unicode Normalization Form C (steps.h).
 *
 * Every protocol composes the names that clients send (RFC 9051 5.1), so such a mailbox is listed but cannot be opened.
 * Earlier releases made them, by import from macOS and by JMAP.
 *
 * The repair consists of ordinary renames and subscriptions, so a mailbox keeps its id, UIDs and sharing.  The new name
 * follows from the account alone, so the repairs of several nodes merge. */
#include "lib/base/log.h"
#include "lib/base/user_input.h"
#include "mailbox/op.h"
#include "migrate/steps.h"

#include "lib/base/banned.h"

#define TWINS_MAX 100u /* highest numeric suffix tried for a name that is taken; ours */

struct repair {
	struct node_host *host;            /* a running node, which commits each op; or else NULL, and … */
	const struct migration *migration; /* … all ops are committed at the end, as … */
	struct change *change;             /* … this */
	struct view user;
	struct source source;
	struct home *home;  /* with the ops so far */
	struct buf renamed; /* the new names, each with a NUL */
	struct arena arena;
};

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

static enum fail add_to_change(struct repair *r, struct op *op, struct home **next, struct failure *why)
{
	const struct migration *m = r->migration;
	struct op_result result;
	enum fail f;

	op->time = clock_unix_s(m->clock);
	op->author = r->user;
	op->node = m->node;
	op->lane = op->writer = directory_lane(*m->directory, m->id);
	op->run = run_start_in(m->store, r->home, *m->directory, r->user, op->lane);
	m->rng->fill(m->rng, op->seed.at, GUID_LEN);
	f = home_apply(r->home, &r->source, op, next, r->change, &result, why);
	if (f == FAIL_NONE)
		arena_finish(&result.arena);
	op_unref(&op);
	return f;
}

static enum fail submit(struct repair *r, struct op *op, struct home **next, struct failure *why)
{
	unsigned unused;
	const enum fail f = r->host->change_home(r->host, r->user, op, &unused, why);

	return f == FAIL_NONE ? home_load_user(&r->source, r->user, next, why) : f;
}

/* Applies the op to r->home, and takes the reference. */
static enum fail apply(struct repair *r, struct op *op, struct failure *why)
{
	struct home *next = NULL;
	const enum fail f = r->host ? submit(r, op, &next, why) : add_to_change(r, op, &next, why);

	if (next) {
		home_unref(&r->home);
		r->home = next;
	}
	return f;
}

static struct op *create_op(enum op_kind kind, struct view name)
{
	struct op *op = op_create(kind);

	op->name = arena_copy(&op->arena, name);
	return op;
}

static enum fail move_subscription(struct repair *r, struct view from, struct view to, struct failure *why)
{
	struct op *subscribe = create_op(OP_SUBSCRIBE, to);
	enum fail f;

	subscribe->on = true;
	f = apply(r, subscribe, why);
	return f == FAIL_NONE ? apply(r, create_op(OP_SUBSCRIBE, from), why) : f;
}

/* Moves the subscriptions of a renamed mailbox and of its children. */
static enum fail move_subscriptions(struct repair *r, struct view from, struct view to, struct failure *why)
{
	struct home *before = home_ref(r->home);
	enum fail f = FAIL_NONE;

	for (unsigned i = 0; i < home_subscriptions(before) && f == FAIL_NONE; i++) {
		const struct view name = home_subscription(before, i);

		if (view_starts(name, from) && (name.len == from.len || name.at[from.len] == '/'))
			f = move_subscription(r, name, joined(&r->arena, to, view_from(name, from.len)), why);
	}
	home_unref(&before);
	return f;
}

static enum fail try_rename(struct repair *r, struct view from, struct view to, struct failure *why)
{
	struct op *op = create_op(OP_RENAME, from);

	op->target = arena_copy(&op->arena, to);
	return apply(r, op, why);
}

/* Two mailboxes are never mixed: if the composed name is taken, this one becomes "NAME (2)". */
static enum fail rename_mailbox(struct repair *r, struct view from, struct failure *why)
{
	const struct view composed = text_compose(from, &r->arena);
	struct view to = composed;
	enum fail f = try_rename(r, from, to, why);

	for (unsigned number = 2; f == FAIL_EXISTS && number <= TWINS_MAX; number++) {
		char suffix[16];

		(void)snprintf(suffix, sizeof(suffix), " (%u)", number);
		to = joined(&r->arena, composed, view_str(suffix));
		f = try_rename(r, from, to, why);
	}
	if (f != FAIL_NONE)
		return f;
	buf_put(&r->renamed, to);
	buf_putc(&r->renamed, '\0');
	return move_subscriptions(r, from, to, why);
}

/* Composes the outermost decomposed level of each name.  A mailbox that cannot be renamed holds up no other. */
static enum fail rename_one_level(struct repair *r, struct failure *why)
{
	struct home *before = home_ref(r->home);
	struct view last = VIEW_NONE;
	enum fail f = FAIL_NONE;

	for (unsigned i = 0; i < home_mailboxes(before, ONLY_MAIL); i++) {
		const struct view from = decomposed_part(home_mailbox_name(before, i));
		struct failure one;

		if (from.len == 0 || view_equal(from, last))
			continue;
		last = from;
		/* Not found: it was renamed with a sibling. */
		if (rename_mailbox(r, from, &one) != FAIL_NONE && one.class != FAIL_NOTFOUND)
			f = fail_with(why, one.class, "cannot repair the name of mailbox \"%.*s\": %s",
				      VIEW_FMT(view_head(from, 100)), one.text);
	}
	home_unref(&before);
	return f;
}

/* Composes what is left: the subscriptions to deleted mailboxes. */
static enum fail compose_subscriptions(struct repair *r, struct failure *why)
{
	struct home *before = home_ref(r->home);
	enum fail f = FAIL_NONE;

	for (unsigned i = 0; i < home_subscriptions(before) && f == FAIL_NONE; i++) {
		const struct view name = home_subscription(before, i);

		if (!user_input_is_composed(name))
			f = move_subscription(r, name, text_compose(name, &r->arena), why);
	}
	home_unref(&before);
	return f;
}

static enum fail compose_all(struct repair *r, struct failure *why)
{
	size_t done;
	enum fail f;

	do {
		done = r->renamed.len;
		f = rename_one_level(r, why);
	} while (r->renamed.len > done);
	return f == FAIL_NONE ? compose_subscriptions(r, why) : f;
}

static enum fail commit(struct repair *r, const struct oid *from, struct failure *why)
{
	char ref[REF_NAME_MAX + 1];

	if (r->host || oid_equal(home_commit(r->home), from))
		return FAIL_NONE;
	home_ref_name(r->user, ref);
	change_move_ref(r->change, ref, from, home_commit(r->home));
	return objstore_commit(r->source.store, r->change, why);
}

static void log_renamed(struct repair *r)
{
	for (struct view rest = buf_view(&r->renamed); rest.len > 0;)
		log_say(LOG_INFO, "mailbox-name-repaired", "user", arena_str(&r->arena, r->user), "mailbox",
			(const char *)view_cut(&rest, '\0').at, NULL);
}

static enum fail repair_account(struct repair *r, struct objstore *store, struct failure *why)
{
	struct oid head;
	enum fail f;

	source_blocking(&r->source, store);
	f = home_load_user(&r->source, r->user, &r->home, why);
	if (!r->home)
		return f;
	head = *home_commit(r->home);
	r->change = change_create();
	buf_init(&r->renamed, SIZE_MAX);
	arena_init(&r->arena);
	f = compose_all(r, why);
	if (commit(r, &head, why) == FAIL_NONE)
		log_renamed(r);
	else
		f = why->class;
	arena_finish(&r->arena);
	buf_finish(&r->renamed);
	change_destroy(&r->change);
	home_unref(&r->home);
	return f;
}

enum fail migrate_mailbox_names(const struct migration *m, struct view user, struct failure *why)
{
	return repair_account(&(struct repair){ .migration = m, .user = user }, m->store, why);
}

enum fail migrate_account(struct node_host *host, struct view user, struct failure *why)
{
	return repair_account(&(struct repair){ .host = host, .user = user }, host->store, why);
}
