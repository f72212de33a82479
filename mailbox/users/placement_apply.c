/* mailbox/users/placement_apply.c - the directory's ops that place users (placement.h). */
#include <assert.h>
#include <stdlib.h>

#include "lib/base/progname.h"
#include "mailbox/directory_apply.h"
#include "mailbox/users/placement.h"

#include "lib/base/banned.h"

/* Choosing. -------------------------------------------------------------------------------------------------------- */

/* Finds the server with the fewest users among those that accept more and are not in `taken`. */
static bool least_loaded(const struct directory *d, const struct placement_list *taken, struct node_id *out)
{
	size_t least = SIZE_MAX;
	struct directory_node n;

	for (size_t i = 0; i < directory_count(d, DIRECTORY_NODES); i++) {
		if (!directory_node_at(d, i, &n) || !placement_accepts(&n) || placement_list_has(taken, &n.id) ||
		    placement_load(d, &n.id) >= least)
			continue;
		least = placement_load(d, &n.id);
		*out = n.id;
	}
	return least != SIZE_MAX;
}

/* Returns the user's goal with other servers for those that accept no users.  A lost node that cannot be replaced stays
 * in the list, so that the next server to join takes its place. */
static struct placement_list with_replacements(const struct directory *d, const struct record *user)
{
	const struct placement_list goal = placement_goal(user);
	struct placement_list l = goal;
	bool has_server = false;

	for (unsigned i = l.n; i-- > 0;) {
		struct directory_node n;
		struct node_id id = l.at[i];
		const bool is_server = directory_node(d, &id, &n) && directory_node_is_server(&n);

		if ((is_server && placement_accepts(&n)) || least_loaded(d, &l, &id)) {
			l.at[i] = id;
			has_server = true;
		} else if (is_server) {
			l.at[i] = l.at[--l.n];
		}
	}
	return has_server ? l : goal;
}

bool placement_needs_replacement(const struct directory *d, const struct record *user)
{
	const struct placement_list goal = placement_goal(user), replaced = with_replacements(d, user);

	return !placement_list_equal(&goal, &replaced);
}

/* Lines. ----------------------------------------------------------------------------------------------------------- */

static int compare_node_ids(const void *a, const void *b)
{
	return memcmp(a, b, NODE_ID_LEN);
}

static struct view list_text(struct directory_apply *a, struct placement_list l)
{
	struct view text;
	struct buf b;

	qsort(l.at, l.n, sizeof(l.at[0]), compare_node_ids);
	buf_init(&b, SIZE_MAX);
	for (unsigned i = 0; i < l.n; i++)
		buf_printf(&b, "%s%s", i > 0 ? " " : "", node_hex(&l.at[i]).s);
	text = l.n > 0 ? arena_copy(&a->arena, buf_view(&b)) : VIEW(PLACEMENT_ALL);
	buf_finish(&b);
	return text;
}

/* Replaces *r by the result of an edit, which is NULL if the record would be too long. */
static enum fail replace_record(struct record **r, struct record *edited, struct failure *why)
{
	if (!edited)
		return fail_with(why, FAIL_REFUSED, "the directory's record of %.*s is full", VIEW_FMT((*r)->name));
	record_unref(r);
	*r = edited;
	return FAIL_NONE;
}

static enum fail set_list(struct directory_apply *a, struct record **r, const char *key, struct placement_list l,
			  struct failure *why)
{
	return replace_record(r, record_with(*r, key, list_text(a, l), a->stamp), why);
}

static enum fail drop_line(struct record **r, const char *key, struct failure *why)
{
	const struct view value = record_value(*r, key);

	return value.len > 0 ? replace_record(r, record_without(*r, key, value), why) : FAIL_NONE;
}

struct view directory_holders_for(struct directory_apply *a, struct view user)
{
	const unsigned wanted = placement_wanted(a->next, user);
	struct placement_list l = { 0 };

	for (struct node_id id; l.n < wanted && least_loaded(a->next, &l, &id);)
		l.at[l.n++] = id;
	return wanted > 0 && l.n == wanted ? list_text(a, l) : VIEW_NONE;
}

/* Users. ----------------------------------------------------------------------------------------------------------- */

static enum fail find_server(const struct directory *d, const struct node_id *id, struct directory_node *out,
			     struct failure *why)
{
	if (!directory_node(d, id, out) || out->left)
		return fail_with(why, FAIL_REFUSED, "node %s is not in this cluster", node_hex(id).s);
	if (!directory_node_is_server(out))
		return fail_with(why, FAIL_REFUSED, "%.*s is a %s node, and users are placed only on servers",
				 VIEW_FMT(out->name), out->thin ? "thin" : "limited");
	return FAIL_NONE;
}

static enum fail check_targets(const struct directory *d, const struct placement_list *l, struct failure *why)
{
	struct directory_node n;
	enum fail f = FAIL_NONE;

	for (unsigned i = 0; i < l->n && f == FAIL_NONE; i++) {
		f = find_server(d, &l->at[i], &n, why);
		if (f == FAIL_NONE && !placement_accepts(&n))
			f = fail_with(why, FAIL_REFUSED,
				      "%.*s is drained; to use it again: %s cluster drain --cancel %.*s",
				      VIEW_FMT(n.name), called(), VIEW_FMT(n.name));
	}
	return f;
}

/* A cancellation is a move to the present holders: it must win over a holder that completes the move meanwhile. */
static enum fail start_move(struct directory_apply *a, struct record **r, struct placement_list to, struct failure *why)
{
	const struct placement_list goal = placement_goal(*r);

	return placement_list_equal(&goal, &to) ? FAIL_NONE : set_list(a, r, MOVE_KEY, to, why);
}

static enum fail complete_move(struct directory_apply *a, struct record **r, const struct placement_list *to,
			       struct failure *why)
{
	const struct placement_list goal = placement_goal(*r);
	enum fail f;

	if (record_value(*r, MOVE_KEY).len == 0 || !placement_list_equal(&goal, to))
		return FAIL_NONE;
	f = set_list(a, r, HOLDERS_KEY, goal, why);
	return f == FAIL_NONE ? drop_line(r, MOVE_KEY, why) : f;
}

static bool names_guest(const struct placement_edit *e, unsigned n, struct view name)
{
	for (unsigned i = 0; i < n; i++)
		if (view_equal(e->guests[i], name))
			return true;
	return false;
}

static enum fail set_guests(struct directory_apply *a, struct record **r, const struct placement_edit *e,
			    struct failure *why)
{
	struct record_line *lines = arena_alloc(&a->arena, ((*r)->n + e->n_guests) * sizeof(lines[0]));
	size_t n = 0;

	for (size_t i = 0; i < (*r)->n; i++)
		if (!view_equal((*r)->lines[i].key, VIEW(GUEST_KEY)) ||
		    names_guest(e, e->n_guests, (*r)->lines[i].value))
			lines[n++] = (*r)->lines[i];
	for (unsigned i = 0; i < e->n_guests; i++)
		if (record_may_hold(e->guests[i]) && !record_has(*r, GUEST_KEY, e->guests[i]) &&
		    !names_guest(e, i, e->guests[i]))
			lines[n++] = (struct record_line){ VIEW(GUEST_KEY), e->guests[i], a->stamp };
	return replace_record(r, record_of_lines((*r)->name, lines, n), why);
}

static enum fail edit_user(struct directory_apply *a, struct record **r, const struct placement_edit *e,
			   struct failure *why)
{
	enum fail f;

	switch (e->action) {
	case PLACE_MOVE:
		f = check_targets(a->next, &e->list, why);
		return f == FAIL_NONE ? start_move(a, r, e->list, why) : f;
	case PLACE_REPLACE:
		return start_move(a, r, with_replacements(a->next, *r), why);
	case PLACE_COMPLETE:
		return complete_move(a, r, &e->list, why);
	case PLACE_RESET:
		f = drop_line(r, HOLDERS_KEY, why);
		return f == FAIL_NONE ? drop_line(r, MOVE_KEY, why) : f;
	case PLACE_GUESTS:
		break;
	}
	return set_guests(a, r, e, why);
}

enum fail directory_place(struct directory_apply *a, struct failure *why)
{
	enum fail f = FAIL_NONE;

	assert(a->op->n_edits > 0 && a->op->n_edits <= PLACEMENT_EDITS_MAX);
	buf_printf(&a->subject, "place %.*s", VIEW_FMT(a->op->edits[0].user));
	if (a->op->n_edits > 1)
		buf_printf(&a->subject, " and %u more", a->op->n_edits - 1);
	for (unsigned i = 0; i < a->op->n_edits && f == FAIL_NONE; i++) {
		struct record *user = directory_find(a->next, DIRECTORY_USERS, a->op->edits[i].user);

		if (!user)
			continue;
		user = record_ref(user);
		f = edit_user(a, &user, &a->op->edits[i], why);
		directory_put(a->next, DIRECTORY_USERS, user);
	}
	return f;
}

/* Nodes. ----------------------------------------------------------------------------------------------------------- */

static enum fail check_drain(const struct directory_apply *a, const struct directory_node *n, struct failure *why)
{
	const struct placement_list itself = { 1, { n->id } };
	struct node_id other;

	if (a->op->drain == DRAIN_DONE && placement_drain(n) != DRAIN_STARTED)
		return fail_with(why, FAIL_REFUSED, "%.*s is not being drained", VIEW_FMT(n->name));
	if (a->op->drain != DRAIN_DONE && (a->op->drain == DRAIN_NONE) == (placement_drain(n) == DRAIN_NONE))
		return fail_with(why, FAIL_EXISTS, "%.*s is %s drained", VIEW_FMT(n->name),
				 a->op->drain == DRAIN_NONE ? "not" : "already");
	if (a->op->drain != DRAIN_NONE && !least_loaded(a->next, &itself, &other))
		return fail_with(why, FAIL_REFUSED,
				 "no other server can take the users of %.*s; add one first: %s cluster invite",
				 VIEW_FMT(n->name), called());
	return FAIL_NONE;
}

/* The choice of spooling lasts for one drain. */
static enum fail set_drain(struct directory_apply *a, const struct directory_node *n, struct failure *why)
{
	static const char *const words[] = { [DRAIN_NONE] = "no", [DRAIN_STARTED] = "started", [DRAIN_DONE] = "done" };
	struct record *r;
	enum fail f = check_drain(a, n, why);

	if (f != FAIL_NONE)
		return f;
	buf_printf(&a->subject, "node drain %.*s %s", VIEW_FMT(n->name), words[a->op->drain]);
	r = record_ref((struct record *)n->record);
	f = replace_record(&r, record_with(r, DRAIN_KEY, view_str(words[a->op->drain]), a->stamp), why);
	if (f == FAIL_NONE && a->op->drain != DRAIN_DONE)
		f = drop_line(&r, SPOOL_KEY, why);
	directory_put(a->next, DIRECTORY_NODES, r);
	return f;
}

/* An op that starts a drain may bring the line SPOOL_KEY.  If the drain has begun already, only that line changes. */
enum fail directory_node_drain(struct directory_apply *a, struct failure *why)
{
	struct directory_node n;
	enum fail f = find_server(a->next, &a->op->id, &n, why);

	if (f != FAIL_NONE)
		return f;
	if (a->op->n_lines > 0 && placement_drain(&n) != DRAIN_NONE)
		buf_printf(&a->subject, "node spool %.*s", VIEW_FMT(n.name));
	else
		f = set_drain(a, &n, why);
	return f == FAIL_NONE ? directory_set_lines(a, view_str(node_hex(&a->op->id).s), why) : f;
}
