/* mailbox/users/placement.c - reads placement from the directory's records (placement.h). */
#include "mailbox/users/placement.h"

#include "mailbox/directory_index.h"
#include "mailbox/directory_state.h"
#include "mailbox/system_account.h"
#include "mailbox/users/delegates.h"
#include "mailbox/users/user_names.h"

#include "lib/base/banned.h"

/* Lists. ----------------------------------------------------------------------------------------------------------- */

struct placement_list placement_list_of(const struct record *user, const char *key)
{
	struct view text = record_value(user, key);
	struct placement_list l = { 0 };
	struct node_id id;

	while (text.len > 0 && l.n < PLACEMENT_HOLDERS_MAX)
		if (node_id_of_hex(view_cut(&text, ' '), &id) && !placement_list_has(&l, &id))
			l.at[l.n++] = id;
	return l;
}

static bool has_line(const struct record *r, const char *key)
{
	return r && record_value(r, key).len > 0;
}

struct placement_list placement_goal(const struct record *user)
{
	return placement_list_of(user, has_line(user, MOVE_KEY) ? MOVE_KEY : HOLDERS_KEY);
}

bool placement_list_has(const struct placement_list *l, const struct node_id *id)
{
	for (unsigned i = 0; i < l->n; i++)
		if (node_id_equal(&l->at[i], id))
			return true;
	return false;
}

bool placement_list_equal(const struct placement_list *a, const struct placement_list *b)
{
	for (unsigned i = 0; i < a->n; i++)
		if (!placement_list_has(b, &a->at[i]))
			return false;
	return a->n == b->n;
}

size_t placement_load(const struct directory *d, const struct node_id *id)
{
	return directory_count_placed(d, view_str(node_hex(id).s));
}

unsigned placement_wanted(const struct directory *d, struct view user)
{
	const struct record *domain = user_domain(d, user);
	uint64_t n;

	return domain && view_decimal(record_value(domain, HOLDERS_KEY), PLACEMENT_HOLDERS_MAX, &n) ? (unsigned)n : 0;
}

/* Nodes.  These are asked for each change and each message, so they read single lines. ----------------------------- */

static const struct record *node_record(const struct directory *d, const struct node_id *id)
{
	return directory_find(d, DIRECTORY_NODES, view_str(node_hex(id).s));
}

static bool is_server(const struct record *node)
{
	return node && !has_line(node, "left") && !has_line(node, "grant") && !has_line(node, "thin");
}

static enum placement_drain drain_of(const struct record *node)
{
	const struct view value = record_value(node, DRAIN_KEY);

	if (view_equal(value, VIEW("started")))
		return DRAIN_STARTED;
	return view_equal(value, VIEW("done")) ? DRAIN_DONE : DRAIN_NONE;
}

enum placement_drain placement_drain(const struct directory_node *n)
{
	return drain_of(n->record);
}

bool placement_accepts(const struct directory_node *n)
{
	return directory_node_is_server(n) && placement_drain(n) == DRAIN_NONE;
}

static bool refuses_spool(const struct record *node)
{
	return record_has(node, SPOOL_KEY, VIEW("no")) && is_server(node) && drain_of(node) != DRAIN_NONE;
}

bool placement_refuses_spool(const struct directory_node *n)
{
	return refuses_spool(n->record);
}

bool placement_may_spool(const struct directory *d)
{
	for (size_t i = 0; i < directory_count(d, DIRECTORY_NODES); i++)
		if (refuses_spool(directory_record(d, DIRECTORY_NODES, i)))
			return false;
	return true;
}

/* True if `all` includes this server.  A drained one counts again when no other is left. */
static bool is_among_all(const struct directory *d, const struct record *server)
{
	for (size_t i = 0; drain_of(server) == DRAIN_DONE && i < directory_count(d, DIRECTORY_NODES); i++) {
		const struct record *other = directory_record(d, DIRECTORY_NODES, i);

		if (is_server(other) && drain_of(other) != DRAIN_DONE)
			return false;
	}
	return true;
}

static bool has_server(const struct directory *d, const struct placement_list *l)
{
	for (unsigned i = 0; i < l->n; i++)
		if (is_server(node_record(d, &l->at[i])))
			return true;
	return l->n == 0;
}

static bool includes(const struct directory *d, const struct placement_list *l, const struct node_id *server)
{
	return l->n > 0 ? placement_list_has(l, server) : is_among_all(d, node_record(d, server));
}

/* Roles. ----------------------------------------------------------------------------------------------------------- */

static struct guid rendezvous_weight(const struct record *node, struct view user)
{
	char text[2 * NODE_ID_LEN + USER_NAME_MAX + 2];

	(void)snprintf(text, sizeof(text), "%.*s %.*s", VIEW_FMT(node->name), VIEW_FMT(user));
	return guid_of_text(view_str(text));
}

/* The mail of a removed user has no record to name its holders, so rendezvous hashing chooses them. */
static bool keeps_removed(const struct directory *d, const struct record *server, struct view user)
{
	const unsigned wanted = placement_wanted(d, user);
	unsigned ahead = 0;
	struct guid own;

	if (wanted == 0 || !is_among_all(d, server))
		return is_among_all(d, server);
	own = rendezvous_weight(server, user);
	for (size_t i = 0; i < directory_count(d, DIRECTORY_NODES) && ahead < wanted; i++) {
		const struct record *other = directory_record(d, DIRECTORY_NODES, i);

		if (is_server(other) && is_among_all(d, other))
			ahead += memcmp(rendezvous_weight(other, user).at, own.at, GUID_LEN) < 0;
	}
	return ahead < wanted;
}

/* If all holders are gone, the targets of the move take their place; without those, all servers do. */
static struct placement_list holders_of(const struct directory *d, const struct record *user)
{
	struct placement_list l = placement_list_of(user, HOLDERS_KEY);

	if (has_server(d, &l))
		return l;
	l = placement_list_of(user, MOVE_KEY);
	return has_server(d, &l) ? l : (struct placement_list){ 0 };
}

static bool is_target(const struct directory *d, const struct node_id *server, const struct record *user)
{
	const struct placement_list targets = placement_list_of(user, MOVE_KEY);

	return has_line(user, MOVE_KEY) && includes(d, &targets, server);
}

static enum placement_role own_role(const struct directory *d, const struct node_id *server, const struct record *user)
{
	const struct placement_list holders = holders_of(d, user);

	if (includes(d, &holders, server))
		return PLACEMENT_HOLDER;
	return is_target(d, server, user) ? PLACEMENT_INCOMING : PLACEMENT_NONE;
}

static bool hosts_guest(const struct directory *d, const struct node_id *server, const struct record *owner)
{
	for (size_t i = 0; i < owner->n; i++) {
		const struct view name = directory_guest_of_line(&owner->lines[i]);
		const struct record *guest = name.at ? directory_find(d, DIRECTORY_USERS, name) : NULL;

		if (guest && own_role(d, server, guest) != PLACEMENT_NONE)
			return true;
		if (view_starts(name, VIEW("@"))) /* a domain or a group, whose users may be on any server */
			return drain_of(node_record(d, server)) == DRAIN_NONE;
	}
	return false;
}

static bool is_holder(const struct directory *d, const struct node_id *server, struct view user)
{
	const struct record *record = directory_find(d, DIRECTORY_USERS, user);

	if (record)
		return own_role(d, server, record) == PLACEMENT_HOLDER;
	return view_equal(user, CLUSTER_HOME) || keeps_removed(d, node_record(d, server), user);
}

enum placement_role placement_role(const struct directory *d, const struct node_id *node, struct view user)
{
	const struct record *record;

	if (!is_server(node_record(d, node)))
		return directory_may_have(d, node, user) ? PLACEMENT_HOLDER : PLACEMENT_NONE;
	if (is_holder(d, node, user))
		return PLACEMENT_HOLDER;
	record = directory_find(d, DIRECTORY_USERS, user);
	if (record && is_target(d, node, record))
		return PLACEMENT_INCOMING;
	return record && hosts_guest(d, node, record) ? PLACEMENT_GUEST_COPY : PLACEMENT_NONE;
}

bool placement_excludes(const struct directory *d, const struct node_id *node, struct view user)
{
	return is_server(node_record(d, node)) && placement_role(d, node, user) == PLACEMENT_NONE;
}

static bool next_server(const struct directory *d, size_t *at, struct node_id *out)
{
	while (*at < directory_count(d, DIRECTORY_NODES)) {
		const struct record *node = directory_record(d, DIRECTORY_NODES, (*at)++);

		if (is_server(node) && node_id_of_hex(node->name, out))
			return true;
	}
	return false;
}

bool placement_next_holder(const struct directory *d, struct view user, size_t *at, struct directory_node *out)
{
	for (struct node_id id; next_server(d, at, &id);)
		if (is_holder(d, &id, user) && directory_node(d, &id, out))
			return true;
	return false;
}

bool placement_next_target(const struct directory *d, struct view user, size_t *at, struct directory_node *out)
{
	const struct record *record = directory_find(d, DIRECTORY_USERS, user);

	for (struct node_id id; has_line(record, MOVE_KEY) && next_server(d, at, &id);)
		if (is_target(d, &id, record) && directory_node(d, &id, out))
			return true;
	return false;
}

bool placement_is_listed(const struct directory *d, struct view user)
{
	const struct record *record = directory_find(d, DIRECTORY_USERS, user);

	return record && placement_list_of(record, HOLDERS_KEY).n > 0;
}

bool placement_is_moving(const struct directory *d, struct view user)
{
	return has_line(directory_find(d, DIRECTORY_USERS, user), MOVE_KEY);
}

bool placement_begins_at(const struct directory *d, const struct node_id *node, struct view user)
{
	const struct record *record = directory_find(d, DIRECTORY_USERS, user);

	for (size_t i = 0; record && i < record->n; i++) {
		if (view_equal(record->lines[i].key, VIEW(HOLDERS_KEY)) && is_server(node_record(d, node))) {
			const struct placement_list holders = placement_list_of(record, HOLDERS_KEY);

			return stamp_equal(record->lines[i].stamp, record_origin(record)) &&
			       placement_list_has(&holders, node);
		}
	}
	return placement_role(d, node, user) == PLACEMENT_HOLDER;
}

bool placement_is_used(const struct directory *d)
{
	for (size_t i = 0; i < directory_count(d, DIRECTORY_NODES); i++) {
		const struct record *node = directory_record(d, DIRECTORY_NODES, i);

		if (has_line(node, DRAIN_KEY) || directory_count_placed(d, node->name) > 0)
			return true;
	}
	for (size_t i = 0; i < directory_count(d, DIRECTORY_DOMAINS); i++)
		if (has_line(directory_record(d, DIRECTORY_DOMAINS, i), HOLDERS_KEY))
			return true;
	return directory_count_placed(d, VIEW(PLACEMENT_ALL)) > 0;
}

/* Differences. ----------------------------------------------------------------------------------------------------- */

/* Lends the record's next line that roles depend on, or NULL. */
static const struct record_line *next_relevant(const struct record *r, enum directory_table t, size_t *at)
{
	static const char *const keys[] = { HOLDERS_KEY, MOVE_KEY, GUEST_KEY, DELEGATE_KEY, DRAIN_KEY, "left", "thin" };

	while (r && *at < r->n) {
		const struct record_line *line = &r->lines[(*at)++];

		if (*at == 1 && t != DIRECTORY_DOMAINS) /* `created` */
			return line;
		for (size_t i = 0; i < sizeof(keys) / sizeof(keys[0]); i++)
			if (view_equal(line->key, view_str(keys[i])))
				return line;
	}
	return NULL;
}

/* The stamps show a line that has changed, and changed back. */
static bool differs(const struct record *was, const struct record *is, enum directory_table t)
{
	for (size_t at[2] = { 0, 0 };;) {
		const struct record_line *a = next_relevant(was, t, &at[0]), *b = next_relevant(is, t, &at[1]);

		if (!a || !b)
			return a || b;
		if (!view_equal(a->value, b->value) || !stamp_equal(a->stamp, b->stamp))
			return true;
	}
}

/* Lends the next record of `diff` that differs in such a line, or NULL.  Limited nodes affect nobody else's role. */
static const struct record *next_differing(struct sorted_diff *diff, enum directory_table t)
{
	for (void *pair[2]; sorted_diff_next(diff, pair);)
		if (differs(pair[0], pair[1], t) && !has_line(pair[1], "grant"))
			return pair[1] ? pair[1] : pair[0];
	return NULL;
}

bool placement_each_change(const struct directory *was, const struct directory *is,
			   void (*each)(void *ctx, struct view user), void *ctx)
{
	struct sorted_diff diffs[DIRECTORY_TABLES];
	const struct record *user, *owner;

	for (unsigned t = 0; t < DIRECTORY_TABLES; t++)
		diffs[t] = (struct sorted_diff){ .of = { &was->tables[t].records, &is->tables[t].records } };
	if (next_differing(&diffs[DIRECTORY_NODES], DIRECTORY_NODES) ||
	    next_differing(&diffs[DIRECTORY_DOMAINS], DIRECTORY_DOMAINS))
		return false;
	while ((user = next_differing(&diffs[DIRECTORY_USERS], DIRECTORY_USERS))) {
		each(ctx, user->name);
		for (size_t at = 0; (owner = directory_next_user_with_delegate(is, user->name, &at));)
			each(ctx, owner->name);
	}
	return true;
}
