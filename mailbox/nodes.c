/* mailbox/nodes.c - the members of a cluster, read from the directory's records (nodes.h). */
#include "mailbox/nodes.h"

#include <openssl/sha.h>

#include "lib/base/progname.h"
#include "mailbox/directory_state.h"
#include "mailbox/users/placement.h"

#include "lib/base/banned.h"

#define NODE_RECORD_MAX (256u << 10) /* octets: more than its bounded lines take, less than RECORD_LEN_MAX */

struct node_hex node_hex(const struct node_id *id)
{
	static const char digits[] = "0123456789abcdef";
	struct node_hex hex = { { 0 } };

	for (unsigned i = 0; i < NODE_ID_LEN; i++) {
		hex.s[2 * i] = digits[id->at[i] >> 4];
		hex.s[2 * i + 1] = digits[id->at[i] & 15];
	}
	return hex;
}

/* 16: it is none. */
static unsigned digit_of(uint8_t c)
{
	if (c >= '0' && c <= '9')
		return c - '0';
	return c >= 'a' && c <= 'f' ? c - 'a' + 10u : 16u;
}

/* Exactly `len` octets from hexadecimal digits, lower case. */
static bool octets_of_hex(struct view hex, uint8_t *to, size_t len)
{
	if (hex.len != 2 * len)
		return false;
	for (size_t i = 0; i < len; i++) {
		unsigned high = digit_of(hex.at[2 * i]), low = digit_of(hex.at[2 * i + 1]);

		if (high > 15 || low > 15)
			return false;
		to[i] = (uint8_t)(high << 4 | low);
	}
	return true;
}

bool node_id_of_hex(struct view hex, struct node_id *out)
{
	struct node_id id;

	if (!octets_of_hex(hex, id.at, sizeof(id.at)))
		return false;
	*out = id;
	return true;
}

struct node_id node_id_of_key(const struct node_key *key)
{
	uint8_t hash[SHA256_DIGEST_LENGTH];
	struct node_id id;

	(void)SHA256(key->at, sizeof(key->at), hash);
	memcpy(id.at, hash, sizeof(id.at));
	return id;
}

/* Records. --------------------------------------------------------------------------------------------------------- */

static void take_line(struct directory_node *n, const struct record_line *line)
{
	if (view_equal(line->key, VIEW("address")) && n->n_addresses < NODE_ADDRESSES_MAX)
		n->addresses[n->n_addresses++] = line->value;
	else if (view_equal(line->key, VIEW("grant")))
		n->n_grants++;
}

/* A record does not change, and is read again and again: its key is hashed once. */
static bool is_of_key(const struct record *r, const struct directory_node *n)
{
	struct node_id of_key;

	if (atomic_load_explicit(&r->checked, memory_order_relaxed))
		return true;
	of_key = node_id_of_key(&n->key);
	if (!node_id_equal(&of_key, &n->id))
		return false;
	atomic_store_explicit(&((struct record *)(uintptr_t)r)->checked, true, memory_order_relaxed);
	return true;
}

static bool read_node(const struct record *r, struct directory_node *out)
{
	struct directory_node n = { .record = r, .created = record_created(r) };

	if (r->text.len > NODE_RECORD_MAX || !node_id_of_hex(r->name, &n.id) ||
	    !octets_of_hex(record_value(r, "key"), n.key.at, sizeof(n.key.at)) ||
	    !lane_of_text(record_value(r, "works"), &n.lane))
		return false;
	if (!is_of_key(r, &n))
		return false;
	for (size_t i = 0; i < r->n; i++)
		take_line(&n, &r->lines[i]);
	n.name = record_value(r, "name");
	n.left = record_value(r, "left").len > 0;
	n.thin = record_value(r, "thin").len > 0;
	n.joining = record_value(r, "joining").len > 0;
	*out = n;
	return true;
}

bool directory_node_at(const struct directory *d, size_t i, struct directory_node *out)
{
	return read_node(directory_record(d, DIRECTORY_NODES, i), out);
}

static const struct record *find_node(const struct directory *d, const struct node_id *id)
{
	return directory_find(d, DIRECTORY_NODES, view_str(node_hex(id).s));
}

bool directory_node(const struct directory *d, const struct node_id *id, struct directory_node *out)
{
	const struct record *r = find_node(d, id);

	return r && read_node(r, out);
}

/* Looking up. ------------------------------------------------------------------------------------------------------ */

static bool has_worked_with(const struct record *r, uint32_t lane)
{
	uint32_t seen;

	for (size_t i = 0; i < r->n; i++)
		if ((view_equal(r->lines[i].key, VIEW("works")) || view_equal(r->lines[i].key, VIEW("used"))) &&
		    lane_of_text(r->lines[i].value, &seen) && seen == lane)
			return true;
	return false;
}

bool directory_node_of_lane(const struct directory *d, uint32_t lane, struct directory_node *out)
{
	for (size_t i = 0; i < directory_count(d, DIRECTORY_NODES); i++)
		if (has_worked_with(directory_record(d, DIRECTORY_NODES, i), lane))
			return directory_node_at(d, i, out);
	return false;
}

/* All of the name, or what comes before one of its dots; or the beginning of the id. */
static bool is_named(const struct directory_node *n, struct view name)
{
	bool begins = view_starts_nocase(n->name, name);

	if (name.len == 0)
		return false;
	return (begins && (n->name.len == name.len || n->name.at[name.len] == '.')) ||
	       view_starts_nocase(n->record->name, name);
}

enum fail directory_node_named(const struct directory *d, struct view name, struct directory_node *out,
			       struct failure *why)
{
	unsigned found = 0;

	name.len -= name.len > 1 && name.at[name.len - 1] == '.'; /* as in a zone file */
	for (size_t i = 0; i < directory_count(d, DIRECTORY_NODES); i++) {
		struct directory_node n;

		if (!directory_node_at(d, i, &n) || n.left || !is_named(&n, name))
			continue;
		if (found++ == 0)
			*out = n;
	}
	if (found == 1)
		return FAIL_NONE;
	if (found > 1)
		return fail_with(why, FAIL_REFUSED,
				 "%.*s matches %u nodes; give more digits of the id; to list ids: %s cluster status",
				 VIEW_FMT(name), found, called());
	return fail_with(why, FAIL_NOTFOUND, "%.*s is not a node of this cluster; to list nodes: %s cluster status",
			 VIEW_FMT(name), called());
}

unsigned directory_members(const struct directory *d)
{
	unsigned members = 0;

	for (size_t i = 0; i < directory_count(d, DIRECTORY_NODES); i++) {
		struct directory_node n;

		members += read_node(directory_record(d, DIRECTORY_NODES, i), &n) && !n.left;
	}
	return members;
}

bool directory_has_member(const struct directory *d, const struct node_key *key)
{
	const struct node_id id = node_id_of_key(key);
	struct directory_node n;

	return directory_node(d, &id, &n) && !n.left && memcmp(n.key.at, key->at, sizeof(key->at)) == 0;
}

bool directory_has_record(const struct directory *d, const struct node_key *key)
{
	const struct node_id id = node_id_of_key(key);

	return find_node(d, &id) != NULL;
}

static bool record_holds(const struct record *r, struct view user)
{
	return record_value(r, "left").len == 0 &&
	       (record_value(r, "grant").len == 0 || record_has(r, "grant", user));
}

bool directory_holds(const struct directory *d, const struct node_id *id, struct view user)
{
	return placement_role(d, id, user) != PLACEMENT_NONE;
}

bool directory_may_have(const struct directory *d, const struct node_id *id, struct view user)
{
	const struct record *r = find_node(d, id);

	return !r || record_holds(r, user);
}

bool directory_is_limited(const struct directory *d, const struct node_id *id)
{
	const struct record *r = find_node(d, id);

	return r && record_value(r, "grant").len > 0;
}

bool directory_shares(const struct directory *d, const struct node_id *me, const struct node_id *peer, struct view user)
{
	return find_node(d, peer) && directory_holds(d, peer, user) && directory_holds(d, me, user);
}

static bool has_other_server(const struct directory *d, const struct node_id *id)
{
	struct directory_node n;

	for (size_t i = 0; i < directory_count(d, DIRECTORY_NODES); i++)
		if (directory_node_at(d, i, &n) && directory_node_is_server(&n) && !node_id_equal(&n.id, id))
			return true;
	return false;
}

enum fail directory_check_may_leave(const struct directory *d, const struct directory_node *n, struct failure *why)
{
	struct directory_node thin;
	size_t at = 0;

	if (!directory_node_is_server(n) || !directory_next_thin(d, VIEW_NONE, &at, &thin) ||
	    has_other_server(d, &n->id))
		return FAIL_NONE;
	return fail_with(why, FAIL_REFUSED,
			 "%.*s is the last node that holds all mail, and the thin node %.*s depends on it: add another "
			 "server first",
			 VIEW_FMT(n->name), VIEW_FMT(thin.name));
}

enum fail directory_check_may_be_thin(const struct directory *d, const struct node_id *id, struct failure *why)
{
	if (has_other_server(d, id))
		return FAIL_NONE;
	return fail_with(why, FAIL_REFUSED,
			 "this node cannot be thin, because no other node holds all mail: add a server first, or "
			 "remove the section hold from the configuration");
}

bool directory_is_thin(const struct directory *d, const struct node_id *id)
{
	const struct record *r = find_node(d, id);

	return r && record_value(r, "thin").len > 0;
}

bool directory_next_thin(const struct directory *d, struct view user, size_t *at, struct directory_node *out)
{
	while (*at < directory_count(d, DIRECTORY_NODES)) {
		const struct record *r = directory_record(d, DIRECTORY_NODES, (*at)++);

		if (record_value(r, "thin").len > 0 && read_node(r, out) && !out->left &&
		    (user.len == 0 || record_holds(r, user)))
			return true;
	}
	return false;
}

enum fail directory_check_own(const struct directory *d, const struct node_id *id, struct failure *why)
{
	struct directory_node n;

	if (directory_count(d, DIRECTORY_NODES) == 0 || directory_node(d, id, &n))
		return FAIL_NONE;
	return fail_with(
		why, FAIL_REFUSED,
		"the cluster does not know this node, %s.  If the data directory was copied without node.key, "
		"restore that file; otherwise run: %s fsck --repair",
		node_hex(id).s, called());
}

enum fail directory_check_heard(const struct directory *d, const struct node_id *id, const struct directory_op *op,
				struct failure *why)
{
	bool leaves = op->kind == DIRECTORY_NODE_LEAVE && node_id_equal(&op->id, id);
	struct directory_node n;

	if (leaves || !directory_node(d, id, &n))
		return FAIL_NONE;
	if (n.left && op->kind != DIRECTORY_NODE_LANE)
		return fail_with(
			why, FAIL_REFUSED,
			"this node has left its cluster, so its changes are not replicated.  Run the command on "
			"another node, and stop this node: %s stop",
			called());
	if (n.n_grants == 0 || (op->kind == DIRECTORY_NODE_LANE && node_id_equal(&op->id, id)))
		return FAIL_NONE; /* others write a lane down for it (membership.c) */
	return fail_with(why, FAIL_REFUSED,
			 "this node holds only some users, so it cannot change users, aliases or nodes: run the "
			 "command on another node");
}

uint32_t directory_lane(const struct directory *d, const struct node_id *id)
{
	struct directory_node n;

	return directory_node(d, id, &n) ? n.lane : 0;
}

static bool has_seen_all_but(const struct lanes *theirs, const struct lanes *ours, const struct record *me)
{
	for (unsigned i = 0; i < ours->n; i++)
		if (lanes_get(theirs, ours->at[i].lane) < ours->at[i].number && !has_worked_with(me, ours->at[i].lane))
			return false;
	return true;
}

static unsigned count_servers(const struct directory *d)
{
	struct directory_node n;
	unsigned servers = 0;

	for (size_t i = 0; i < directory_count(d, DIRECTORY_NODES); i++)
		servers += directory_node_at(d, i, &n) && directory_node_is_server(&n);
	return servers;
}

/* False if the node would lose access to mail that it stores, and may have the last copy of. */
static bool keeps_held_users(const struct directory *theirs, const struct directory *ours,
			     const struct directory_node *here)
{
	for (size_t i = 0; i < here->record->n; i++) {
		const struct record_line *line = &here->record->lines[i];
		const struct record *was, *is;

		if (!view_equal(line->key, VIEW("grant")) ||
		    !(was = directory_find(ours, DIRECTORY_USERS, line->value)))
			continue;
		is = directory_find(theirs, DIRECTORY_USERS, line->value);
		if (!is || !stamp_equal(record_origin(is), record_origin(was)) ||
		    !directory_may_have(theirs, &here->id, line->value))
			return false;
	}
	return true;
}

bool directory_replaces(const struct directory *theirs, const struct directory *ours, const struct node_id *me,
			unsigned servers)
{
	struct directory_node there, here;

	if (!directory_node(theirs, me, &there) || !directory_node(ours, me, &here) || there.n_grants == 0 ||
	    there.lane != here.lane)
		return false;
	if (has_seen_all_but(&theirs->seen, &ours->seen, there.record))
		return true;
	return servers > 0 && servers >= count_servers(ours) && keeps_held_users(theirs, ours, &here);
}
