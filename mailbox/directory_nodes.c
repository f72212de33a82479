/* mailbox/directory_nodes.c - the ops that change who is in the cluster, and who owns which lane (nodes.h, N1 to N3).
 */
#include <assert.h>

#include "lib/base/domain.h"
#include "mailbox/directory_apply.h"
#include "mailbox/voucher.h"

#include "lib/base/banned.h"

/* A record that is being made of lines; NULL once it has become too long. */
static void set_line(struct directory_apply *a, struct record **r, const char *key, struct view value)
{
	struct record *next = record_with(*r, key, value, a->stamp);

	assert(next); /* all that stands in a node's record is bounded, far below RECORD_LEN_MAX */
	record_unref(r);
	*r = next;
}

static void drop_line(struct record **r, const char *key, struct view value)
{
	struct record *next = record_without(*r, key, value);

	assert(next); /* `created` stays */
	record_unref(r);
	*r = next;
}

struct lane_text {
	char s[12];
};

static struct view lane_view(struct lane_text *text, uint32_t lane)
{
	(void)snprintf(text->s, sizeof(text->s), "%u", lane);
	return view_str(text->s);
}

static void set_lane(struct directory_apply *a, struct record **r, const char *key, uint32_t lane)
{
	struct lane_text text;

	set_line(a, r, key, lane_view(&text, lane));
}

static void drop_lane(struct record **r, uint32_t lane)
{
	struct lane_text text;

	drop_line(r, "lane", lane_view(&text, lane));
}

static void say(struct directory_apply *a, const char *what, const struct node_id *id, struct view name)
{
	buf_printf(&a->subject, "node %s %s ", what, node_hex(id).s);
	buf_put(&a->subject, name);
}

/* Addresses and names come from other machines, too: all that a record holds is checked here. */
static enum fail check_texts(const struct directory_op *op, struct failure *why)
{
	if (op->n_targets > NODE_ADDRESSES_MAX)
		return fail_with(why, FAIL_REFUSED, "a node can have at most %u addresses", NODE_ADDRESSES_MAX);
	for (unsigned i = 0; i < op->n_targets; i++)
		if (!record_may_hold(op->targets[i]) || op->targets[i].len > SMTP_DOMAIN_MAX + 8)
			return fail_with(why, FAIL_REFUSED, "not a valid node address");
	return FAIL_NONE;
}

static enum fail check_new(const struct directory_apply *a, struct failure *why)
{
	const struct directory_op *op = a->op;
	const struct node_id id = node_id_of_key(&op->key);

	if (!node_id_equal(&id, &op->id))
		return fail_with(why, FAIL_REFUSED, "the id of a node must be the hash of its key");
	if (!domain_is_valid(op->name))
		return fail_with(why, FAIL_REFUSED, "%.*s is not a host name", VIEW_FMT(op->name));
	if (directory_count(a->next, DIRECTORY_NODES) >= NODES_MAX)
		return fail_with(why, FAIL_REFUSED, "a cluster can have at most %u nodes, including removed nodes",
				 NODES_MAX);
	return check_texts(op, why);
}

/* Release 1.1 reads the lines `speaks` and `format`; this program only writes them. */
static void set_format(struct directory_apply *a, struct record **r, const char *key)
{
	const char digit = '0' + FORMAT_MAX;

	set_line(a, r, key, view_of(&digit, 1));
}

/* The record of the op's node, with all but its lanes. */
static struct record *make_record(struct directory_apply *a)
{
	const struct directory_op *op = a->op;
	struct record *r = record_create(view_str(node_hex(&op->id).s), op->time, a->stamp);
	struct buf key;

	buf_init(&key, (size_t)2 * NODE_KEY_LEN);
	buf_hex(&key, view_of(op->key.at, NODE_KEY_LEN));
	set_line(a, &r, "key", buf_view(&key));
	buf_finish(&key);
	set_line(a, &r, "name", op->name);
	set_format(a, &r, "speaks");
	for (unsigned i = 0; i < op->n_targets; i++)
		set_line(a, &r, "address", op->targets[i]);
	return r;
}

enum fail directory_node_found(struct directory_apply *a, struct failure *why)
{
	enum fail f = check_new(a, why);
	struct record *r;

	if (f == FAIL_NONE && directory_count(a->next, DIRECTORY_NODES) > 0)
		f = fail_with(why, FAIL_EXISTS, "a cluster already exists");
	if (f != FAIL_NONE)
		return f;
	r = make_record(a);
	for (uint32_t lane = 0; lane < LANES; lane++)
		set_lane(a, &r, "lane", lane);
	set_lane(a, &r, "works", 0);
	set_format(a, &r, "format"); /* in no other new record: release 1.1 infers that no older format was ever used */
	directory_put(a->next, DIRECTORY_NODES, r);
	say(a, "found", &a->op->id, a->op->name);
	return FAIL_NONE;
}

/* Lanes. ----------------------------------------------------------------------------------------------------------- */

/* Passes the lanes from one record to the other: consumes and replaces both references. */
static void pass_lanes(struct directory_apply *a, const uint32_t *lanes, unsigned n, struct record **from,
		       struct record **to)
{
	for (unsigned i = 0; i < n; i++) {
		drop_lane(from, lanes[i]);
		set_lane(a, to, "lane", lanes[i]);
	}
}

/* A member, for the person who asked. */
static enum fail find_member(struct directory_apply *a, const struct node_id *id, struct directory_node *out,
			     struct failure *why)
{
	if (!directory_node(a->next, id, out))
		return fail_with(why, FAIL_NOTFOUND, "%s is not a node of this cluster", node_hex(id).s);
	if (out->left)
		return fail_with(why, FAIL_REFUSED, "%.*s has left the cluster", VIEW_FMT(out->name));
	return FAIL_NONE;
}

/* Adding. ---------------------------------------------------------------------------------------------------------- */

static enum fail check_grants(struct directory_apply *a, struct failure *why)
{
	const struct directory_op *op = a->op;

	if (op->n_grants > NODE_GRANTS_MAX)
		return fail_with(why, FAIL_REFUSED, "a node that is limited to some users can hold at most %u",
				 NODE_GRANTS_MAX);
	for (unsigned i = 0; i < op->n_grants; i++)
		if (!directory_find(a->next, DIRECTORY_USERS, op->grants[i]))
			return fail_with(why, FAIL_NOTFOUND, "there is no user %.*s", VIEW_FMT(op->grants[i]));
	return FAIL_NONE;
}

static enum fail check_absent(struct directory_apply *a, struct failure *why)
{
	struct directory_node n;

	if (!directory_node(a->next, &a->op->id, &n))
		return FAIL_NONE;
	if (!n.left)
		return fail_with(why, FAIL_EXISTS, "%.*s is already a member", VIEW_FMT(n.name));
	return fail_with(why, FAIL_REFUSED,
			 "this node has left the cluster permanently; to rejoin, start with an empty data directory: "
			 "posthorn init");
}

/* An inviter gives an eighth of what it has, or a 64th: of the narrowest lane that is as wide as that, its end.  What it would work
 * with next it keeps, unless all else is narrower than half of that. */
static unsigned part_of_lane(bool limited, uint32_t spare[NODE_LANES_MAX], unsigned n)
{
	unsigned own = n ? lane_next_of(spare, n) : 0, bits = LANE_BITS_MAX, best = n;
	uint32_t all = 0, lane;

	for (unsigned i = 0; i < n; i++)
		all += lane_measure(spare[i]);
	for (all /= limited ? 64 : 8; all > 1 && bits > 4; all /= 2)
		bits--;
	for (unsigned i = 0; i < n; i++)
		if (i != own && (best == n || (lane_bits(spare[i]) <= bits ? lane_bits(spare[i]) >= lane_bits(spare[best]) ||
										     lane_bits(spare[best]) > bits
									   : lane_bits(spare[i]) <= lane_bits(spare[best]))))
			best = i;
	if (n == 0 || (best == n && lane_bits(spare[own]) == LANE_BITS_MAX))
		return 0;
	lane = best == n || lane_bits(spare[best]) > lane_bits(spare[own]) + 1 ? lane_half(spare[own], true) : spare[best];
	while (lane_bits(lane) < bits)
		lane = lane_half(lane, true);
	spare[0] = lane;
	return 1;
}

static bool is_among(uint32_t lane, const uint32_t *lanes, unsigned n)
{
	while (n > 0 && lanes[n - 1] != lane)
		n--;
	return n > 0;
}

/* The spare lanes of who makes the change; halves that came back one after the other are one lane again.  That has a new line,
 * so what the node would work with next stays as it is (N2). */
static unsigned spare_of_maker(struct directory_apply *a, struct directory_node *maker, uint32_t spare[NODE_LANES_MAX])
{
	unsigned n = directory_spare_lanes(a->next, maker, spare), own, n_united;
	uint32_t united[NODE_LANES_MAX];
	struct record *r;

	if (n < 2)
		return n;
	own = lane_next_of(spare, n);
	memmove(spare + own, spare + own + 1, (n - own - 1) * sizeof(spare[0]));
	memcpy(united, spare, (n - 1) * sizeof(spare[0]));
	n_united = lanes_unite(united, n - 1);
	r = record_ref((struct record *)maker->record);
	for (unsigned i = 0; i < n - 1; i++)
		if (!is_among(spare[i], united, n_united))
			drop_lane(&r, spare[i]);
	for (unsigned i = 0; i < n_united; i++)
		if (!is_among(united[i], spare, n - 1))
			set_lane(a, &r, "lane", united[i]);
	directory_put(a->next, DIRECTORY_NODES, r);
	(void)directory_node(a->next, &maker->id, maker); /* which lends what was put back */
	return directory_spare_lanes(a->next, maker, spare);
}

/* What the inviter gives a new node (N2): to lanes[0] and on.  Returns how many. */
static unsigned choose_lanes(struct directory_apply *a, struct directory_node *giver, bool limited,
			     uint32_t lanes[NODE_LANES_MAX], struct failure *why)
{
	unsigned n = spare_of_maker(a, giver, lanes);

	n = part_of_lane(limited, lanes, n);
	if (n == 0)
		(void)fail_with(why, FAIL_REFUSED,
				"%.*s has no spare UID range for a new node: invite from a node that has at least 2 "
				"spare ranges: posthorn cluster status --verbose",
				VIEW_FMT(giver->name));
	return n;
}

static void add_with(struct directory_apply *a, const struct directory_node *giver, const uint32_t *lanes, unsigned n)
{
	uint32_t lowest = lanes[0];
	struct record *from = record_ref((struct record *)giver->record), *to = make_record(a);

	for (unsigned i = 0; i < a->op->n_grants; i++)
		set_line(a, &to, "grant", a->op->grants[i]);
	if (a->op->joining && a->op->n_grants == 0)
		set_line(a, &to, "joining", VIEW("yes"));
	pass_lanes(a, lanes, n, &from, &to);
	for (unsigned i = 1; i < n; i++)
		lowest = lanes[i] < lowest ? lanes[i] : lowest;
	set_lane(a, &to, "works", lane_to_work_with(a->op->n_grants > 0, lowest));
	directory_put(a->next, DIRECTORY_NODES, from);
	directory_put(a->next, DIRECTORY_NODES, to);
}

/* Gives the op's node a new voucher.  False: its record does not fit one. */
static bool set_voucher(struct directory_apply *a)
{
	struct directory_node n;
	struct buf text;
	bool is_signed;

	buf_init(&text, VOUCHER_LEN_MAX);
	is_signed = directory_node(a->next, &a->op->id, &n) && voucher_sign(a->next, &n, a->op->signer, &text);
	if (is_signed) {
		struct record *r = record_ref((struct record *)n.record);

		set_line(a, &r, VOUCHER_KEY, buf_view(&text));
		directory_put(a->next, DIRECTORY_NODES, r);
	}
	buf_finish(&text);
	return is_signed;
}

enum fail directory_node_add(struct directory_apply *a, struct failure *why)
{
	struct directory_node giver;
	uint32_t lanes[NODE_LANES_MAX];
	unsigned n;
	enum fail f = check_new(a, why);

	if (f == FAIL_NONE)
		f = check_grants(a, why);
	if (f == FAIL_NONE)
		f = check_absent(a, why);
	if (f == FAIL_NONE)
		f = find_member(a, &a->op->other, &giver, why);
	if (f == FAIL_NONE && giver.thin) /* its invitation is older than that */
		f = fail_with(why, FAIL_REFUSED, "%.*s is a thin node, and cannot admit others: invite from a server",
			      VIEW_FMT(giver.name));
	if (f != FAIL_NONE)
		return f;
	n = choose_lanes(a, &giver, a->op->n_grants > 0, lanes, why);
	if (n == 0)
		return FAIL_REFUSED;
	add_with(a, &giver, lanes, n);
	if (a->op->signer)
		(void)set_voucher(a);
	say(a, "add", &a->op->id, a->op->name);
	return FAIL_NONE;
}

enum fail directory_node_joined(struct directory_apply *a, struct failure *why)
{
	struct directory_node n;
	struct record *r;
	enum fail f = find_member(a, &a->op->id, &n, why);

	if (f != FAIL_NONE)
		return f;
	say(a, "joined", &n.id, n.name);
	r = record_ref((struct record *)n.record);
	drop_line(&r, "joining", VIEW("yes"));
	directory_put(a->next, DIRECTORY_NODES, r);
	return FAIL_NONE;
}

enum fail directory_node_vouch(struct directory_apply *a, struct failure *why)
{
	struct directory_node n;
	enum fail f = find_member(a, &a->op->id, &n, why);

	if (f != FAIL_NONE)
		return f;
	say(a, "vouch", &n.id, n.name);
	return set_voucher(a) ? FAIL_NONE : fail_with(why, FAIL_REFUSED, "cannot sign a proof of membership");
}

static void restore_lanes(struct directory_apply *a, struct record **r, const char *key)
{
	uint32_t lane;

	for (struct view rest = a->op->voucher->fields, value; voucher_next_field(&rest, key, &value);)
		if (lane_of_text(value, &lane))
			set_lane(a, r, key, lane);
}

enum fail directory_node_restore(struct directory_apply *a, struct failure *why)
{
	const struct voucher *v = a->op->voucher;
	struct voucher_grants grants;
	struct record *r;
	enum fail f = check_absent(a, why);

	if (f == FAIL_NONE)
		f = check_new(a, why);
	if (f == FAIL_NONE)
		f = voucher_find_grants(a->next, v, &grants, why);
	if (f != FAIL_NONE)
		return f;
	r = make_record(a);
	for (unsigned i = 0; i < grants.n; i++)
		set_line(a, &r, "grant", grants.users[i]);
	restore_lanes(a, &r, "lane");
	restore_lanes(a, &r, "used");
	set_lane(a, &r, "works", v->lane);
	set_line(a, &r, VOUCHER_KEY, v->text);
	directory_put(a->next, DIRECTORY_NODES, r);
	say(a, "restore", &a->op->id, a->op->name);
	return FAIL_NONE;
}

/* The other ops. --------------------------------------------------------------------------------------------------- */

/* Who gets the lanes of a member that goes: of the other servers, the one that has been a member for longest.  So
 * two that take out one node, on two sides of a cut, give its lanes to the same (N2).  False: there is none. */
static bool find_heir(const struct directory_apply *a, const struct directory_node *goes, struct directory_node *out)
{
	bool found = false;

	for (size_t i = 0; i < directory_count(a->next, DIRECTORY_NODES); i++) {
		struct directory_node n;

		if (!directory_node_at(a->next, i, &n) || !directory_node_is_server(&n) || node_id_equal(&n.id, &goes->id) ||
		    (found && !stamp_is_newer(record_origin(out->record), record_origin(n.record))))
			continue;
		*out = n;
		found = true;
	}
	return found;
}

enum fail directory_node_leave(struct directory_apply *a, struct failure *why)
{
	struct directory_node n, heir = { 0 };
	struct record *from, *to;
	uint32_t spare[NODE_LANES_MAX];
	enum fail f = find_member(a, &a->op->id, &n, why);

	if (f == FAIL_NONE && directory_members(a->next) == 1)
		f = fail_with(why, FAIL_REFUSED, "%.*s is the only node of its cluster", VIEW_FMT(n.name));
	if (f == FAIL_NONE)
		f = directory_check_may_leave(a->next, &n, why);
	if (f != FAIL_NONE)
		return f;
	say(a, "leave", &n.id, n.name); /* `n` lends what the puts below give back */
	from = record_ref((struct record *)n.record);
	if (find_heir(a, &n, &heir)) {
		to = record_ref((struct record *)heir.record);
		pass_lanes(a, spare, directory_spare_lanes(a->next, &n, spare), &from, &to);
		directory_put(a->next, DIRECTORY_NODES, to);
	}
	set_line(a, &from, "left", VIEW("yes"));
	directory_put(a->next, DIRECTORY_NODES, from);
	return FAIL_NONE;
}

enum fail directory_node_lane(struct directory_apply *a, struct failure *why)
{
	struct directory_node n;
	struct record *r;
	uint32_t lane = 0;
	enum fail f = find_member(a, &a->op->id, &n, why);

	if (f == FAIL_NONE && a->op->to) {
		lane = a->op->to;
		if (!directory_may_work_with(a->next, &n, lane))
			f = fail_with(why, FAIL_REFUSED, "UID range %u does not belong to %.*s", lane, VIEW_FMT(n.name));
	} else if (f == FAIL_NONE && !directory_lane_next(a->next, &n.id, &lane))
		f = fail_with(why, FAIL_REFUSED, "this node has no unused UID range");
	if (f != FAIL_NONE)
		return f;
	say(a, "lane", &n.id, n.name);
	r = record_ref((struct record *)n.record);
	drop_lane(&r, n.lane);
	set_lane(a, &r, "used", n.lane);
	set_lane(a, &r, "works", lane);
	directory_put(a->next, DIRECTORY_NODES, r);
	return FAIL_NONE;
}

enum fail directory_node_give(struct directory_apply *a, struct failure *why)
{
	struct directory_node giver, poor;
	uint32_t lanes[NODE_LANES_MAX];
	struct record *from, *to;
	unsigned n;
	enum fail f = find_member(a, &a->op->other, &giver, why);

	if (f == FAIL_NONE)
		f = find_member(a, &a->op->id, &poor, why);
	if (f != FAIL_NONE)
		return f;
	n = choose_lanes(a, &giver, poor.n_grants > 0, lanes, why);
	if (n == 0)
		return FAIL_REFUSED;
	say(a, "give", &poor.id, poor.name);
	from = record_ref((struct record *)giver.record);
	to = record_ref((struct record *)poor.record);
	pass_lanes(a, lanes, n, &from, &to);
	directory_put(a->next, DIRECTORY_NODES, from);
	directory_put(a->next, DIRECTORY_NODES, to);
	return FAIL_NONE;
}

enum fail directory_node_format(struct directory_apply *a, struct failure *why)
{
	(void)why;
	for (size_t i = 0; i < directory_count(a->next, DIRECTORY_NODES); i++) {
		struct directory_node n;
		struct record *r;

		if (!directory_node_at(a->next, i, &n) || n.left || n.n_grants > 0)
			continue;
		r = record_ref((struct record *)n.record);
		set_format(a, &r, "speaks");
		set_format(a, &r, "format");
		directory_put(a->next, DIRECTORY_NODES, r);
	}
	buf_printf(&a->subject, "node format %u", FORMAT_MAX);
	return FAIL_NONE;
}

enum fail directory_node_thin(struct directory_apply *a, struct failure *why)
{
	struct directory_node n;
	struct record *r;
	enum fail f = find_member(a, &a->op->id, &n, why);

	if (f == FAIL_NONE && a->op->thin)
		f = directory_check_may_be_thin(a->next, &n.id, why);
	if (f != FAIL_NONE)
		return f;
	say(a, a->op->thin ? "thin" : "complete", &n.id, n.name);
	r = record_ref((struct record *)n.record);
	if (a->op->thin)
		set_line(a, &r, "thin", VIEW("yes"));
	else
		drop_line(&r, "thin", VIEW("yes"));
	directory_put(a->next, DIRECTORY_NODES, r);
	return FAIL_NONE;
}

/* Sets op->lines.  The value of `lan-address` is an `address` too; the other addresses stay as they are. */
static enum fail set_reach_lines(struct directory_apply *a, const struct directory_node *n, struct failure *why)
{
	const struct view name = arena_copy(&a->arena, n->record->name);
	const struct view was = arena_copy(&a->arena, record_value(n->record, "lan-address"));
	enum fail f = directory_set_lines(a, name, why);
	struct record *r;
	struct view is;

	if (f != FAIL_NONE)
		return f;
	r = record_ref(directory_find(a->next, DIRECTORY_NODES, name));
	is = arena_copy(&a->arena, record_value(r, "lan-address"));
	if (was.len > 0 && !view_equal(was, is))
		drop_line(&r, "address", was);
	if (is.len > 0 && !record_has(r, "address", is))
		set_line(a, &r, "address", is);
	directory_put(a->next, DIRECTORY_NODES, r);
	return FAIL_NONE;
}

enum fail directory_node_address(struct directory_apply *a, struct failure *why)
{
	struct directory_node n;
	struct record *r;
	enum fail f = find_member(a, &a->op->id, &n, why);

	if (f == FAIL_NONE)
		f = check_texts(a->op, why);
	if (f == FAIL_NONE && a->op->name.len > 0 && !domain_is_valid(a->op->name))
		f = fail_with(why, FAIL_REFUSED, "%.*s is not a host name", VIEW_FMT(a->op->name));
	if (f != FAIL_NONE)
		return f;
	say(a, "address", &n.id, n.name);
	if (a->op->n_lines > 0)
		return set_reach_lines(a, &n, why);
	r = record_ref((struct record *)n.record);
	if (record_value(n.record, "lan-address").len > 0)
		drop_line(&r, "lan-address", record_value(n.record, "lan-address"));
	if (a->op->name.len > 0)
		set_line(a, &r, "name", a->op->name);
	for (unsigned i = 0; i < n.n_addresses; i++)
		drop_line(&r, "address", n.addresses[i]);
	for (unsigned i = 0; i < a->op->n_targets; i++)
		set_line(a, &r, "address", a->op->targets[i]);
	directory_put(a->next, DIRECTORY_NODES, r);
	return FAIL_NONE;
}
