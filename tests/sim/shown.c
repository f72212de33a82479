/* tests/sim/shown.c - what nodes have shown, and what they promised: each durable state is held against it (sim.h). */
#include <assert.h>
#include <stdio.h>

#include "../merge/private.h"
#include "mailbox/acl.h"
#include "mailbox/state.h"
#include "bodies.h"
#include "placed.h"
#include "within.h"

#include "lib/base/banned.h"

#define FLAGS_CHECKED (FLAG_SEEN | FLAG_FLAGGED | FLAG_ANSWERED | FLAG_DRAFT)

/* Who and what. ---------------------------------------------------------------------------------------------------- */

static struct box *box_of(struct sim *sim, unsigned user, const struct mailbox_info *info)
{
	struct box *b;

	for (size_t i = 0; i < sim->n_boxes; i++) {
		b = &sim->boxes[i];
		if (b->user != user)
			continue;
		if (guid_equal(&b->id, &info->id)) {
			if (b->uidvalidity != info->uidvalidity)
				sim_broken(sim, "P1: UIDVALIDITY of %.*s changed", VIEW_FMT(info->name));
			return b;
		}
		if (b->uidvalidity == info->uidvalidity)
			sim_broken(sim, "P1: two mailboxes have UIDVALIDITY %u", info->uidvalidity);
	}
	sim->boxes = mem_grow(sim->boxes, sim->n_boxes + 1, sizeof(sim->boxes[0]));
	b = &sim->boxes[sim->n_boxes++];
	*b = (struct box){ .user = user, .id = info->id, .uidvalidity = info->uidvalidity };
	return b;
}

/* The index of the first name at or past that UID. */
static size_t lower_name(const struct box *b, uint32_t uid)
{
	size_t low = 0, high = b->n_names;

	while (low < high) {
		size_t middle = low + (high - low) / 2;

		if (b->names[middle].uid < uid)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

struct name *shown_next_name(const struct box *b, uint32_t uid, const struct name *last)
{
	size_t i = last ? (size_t)(last - b->names) + 1 : lower_name(b, uid);

	return i < b->n_names && b->names[i].uid == uid ? &b->names[i] : NULL;
}

static struct name *find_name(const struct box *b, uint32_t uid, const struct guid *guid)
{
	struct name *name = shown_next_name(b, uid, NULL);

	while (name && !guid_equal(&name->guid, guid))
		name = shown_next_name(b, uid, name);
	return name;
}

static struct name *add_name(struct box *b, const struct message *m, const struct sim_node *n)
{
	size_t i = lower_name(b, m->uid);

	if (!(b->n_names & (b->n_names - 1))) /* it is full */
		b->names = mem_grow(b->names, b->n_names ? 2 * b->n_names : 1, sizeof(b->names[0]));
	memmove(b->names + i + 1, b->names + i, (b->n_names++ - i) * sizeof(b->names[0]));
	b->names[i] = (struct name){ .uid = m->uid, .guid = m->guid, .first = n->index, .shown_at = n->sim->now, .may_recur = n->is_cloned };
	return &b->names[i];
}

struct shown *shown_on(const struct box *b, unsigned node)
{
	for (unsigned i = 0; i < b->n_shown; i++)
		if (b->shown[i]->node == node)
			return b->shown[i];
	return NULL;
}

/* What it has shown; nothing at first. */
static struct shown *some_shown(struct box *b, unsigned node)
{
	struct shown *s = shown_on(b, node);

	if (s)
		return s;
	s = mem_zalloc(sizeof(*s));
	s->node = node;
	s->uidnext = 1;
	b->shown = mem_grow(b->shown, b->n_shown + 1, sizeof(b->shown[0]));
	b->shown[b->n_shown++] = s;
	return s;
}

struct box *shown_box(struct sim *sim, unsigned user, const struct guid *id)
{
	for (size_t i = 0; i < sim->n_boxes; i++)
		if (sim->boxes[i].user == user && guid_equal(&sim->boxes[i].id, id))
			return &sim->boxes[i];
	return NULL;
}

struct letter *shown_letter(struct sim *sim, const struct guid *guid, unsigned user)
{
	struct letter *l;

	HASH_FIND(hh, sim->letters, guid, sizeof(*guid), l);
	if (l)
		return l;
	l = mem_zalloc(sizeof(*l));
	l->guid = *guid;
	l->user = user;
	HASH_ADD(hh, sim->letters, guid, sizeof(l->guid), l);
	return l;
}

static struct instance *instance_of(struct sim *sim, unsigned user, const struct message *m)
{
	struct instance_key key = { .clock = m->origin.clock, .guid = m->guid, .lane = m->origin.lane, .user = user };
	struct instance *i;

	HASH_FIND(hh, sim->instances, &key, sizeof(key), i);
	if (i)
		return i;
	i = mem_zalloc(sizeof(*i));
	i->key = key;
	HASH_ADD(hh, sim->instances, key, sizeof(i->key), i);
	return i;
}

static void touch(struct sim *sim, struct instance *i)
{
	if (i->touched)
		return;
	if (sim->n_touched == sim->room_touched) {
		sim->room_touched = sim->room_touched ? sim->room_touched * 2 : 64;
		sim->touched = mem_grow(sim->touched, sim->room_touched, sizeof(sim->touched[0]));
	}
	sim->touched[sim->n_touched++] = i;
	i->touched = true;
}

void shown_untouch(struct sim *sim)
{
	while (sim->n_touched > 0) {
		struct instance *i = sim->touched[--sim->n_touched];

		i->touched = false;
		i->left = NULL;
	}
}

/* How often the node has it; NULL: it has it not. */
static struct holder *holder_of(const struct instance *i, unsigned node)
{
	for (unsigned k = 0; k < i->n_holders; k++)
		if (i->holders[k].node == node)
			return &i->holders[k];
	return NULL;
}

static void count_held(struct instance *i, unsigned node)
{
	struct holder *h = holder_of(i, node);

	if (!h) {
		i->holders = mem_grow(i->holders, i->n_holders + 1, sizeof(i->holders[0]));
		h = &i->holders[i->n_holders++];
		*h = (struct holder){ .node = node };
	}
	h->count++;
}

static void count_unheld(struct instance *i, unsigned node)
{
	struct holder *h = holder_of(i, node);

	assert(h);
	if (--h->count == 0)
		*h = i->holders[--i->n_holders];
}

static uint64_t flags_of(const struct message *m)
{
	struct view rest = m->keywords;
	uint64_t hash = m->flags;
	struct keyword k;

	while (keyword_next(&rest, &k)) {
		uint64_t word = 1469598103934665603u;

		for (size_t i = 0; i < k.len; i++)
			word = (word ^ ascii_lower(k.at[i])) * 1099511628211u;
		hash += word << 8; /* the order of spellings does not matter */
	}
	return hash;
}

static const struct shown_message *find_shown(const struct shown *s, uint32_t uid)
{
	size_t low = 0, high = s->n;

	while (low < high) {
		size_t middle = low + (high - low) / 2;

		if (s->at[middle].uid == uid)
			return &s->at[middle];
		if (s->at[middle].uid < uid)
			low = middle + 1;
		else
			high = middle;
	}
	return NULL;
}

/* One mailbox. ----------------------------------------------------------------------------------------------------- */

struct looking {
	struct sim *sim;
	struct sim_node *node;
	unsigned user;
	const struct home *home;
	struct box *box;
	const struct mailbox_info *info;
	struct shown *was, is;
};

/* P1. */
static void check_name(struct looking *l, const struct message *m)
{
	struct name *name = find_name(l->box, m->uid, &m->guid);

	for (const struct name *other = NULL; !name && (other = shown_next_name(l->box, m->uid, other));) {
		if (!other->may_recur)
			sim_broken(l->sim, "P1: UID %u of %.*s names two messages on %s: %02x%02x… and %02x%02x…", m->uid, VIEW_FMT(l->info->name),
				   l->node->name, other->guid.at[0], other->guid.at[1], m->guid.at[0], m->guid.at[1]);
		limits_note(l->sim, LIMIT_FORMER_SELF);
	}
	if (!name)
		name = add_name(l->box, m, l->node);
	node_set_add(&name->on.nodes, l->node->index);
}

/* Has the other mailbox become part of this one? */
static bool is_absorbed(const struct looking *l, const struct box *other)
{
	const struct home_line *line;
	struct buf id, into;
	bool is;

	buf_init(&id, 2 * GUID_LEN);
	buf_init(&into, 2 * GUID_LEN);
	guid_put(&id, &other->id);
	guid_put(&into, &l->box->id);
	line = home_line(l->home, "absorbed", buf_view(&id));
	is = line && view_search(line->value, 0, buf_view(&into)) != SIZE_MAX;
	buf_finish(&id);
	buf_finish(&into);
	return is;
}

/* Did the mailbox, or one that has become part of it, have the message before, put there by another change? */
static bool was_there(const struct looking *l, const struct guid *guid)
{
	for (size_t t = 0; t < l->sim->n_touched; t++) {
		const struct instance *i = l->sim->touched[t];

		if (!i->left || !guid_equal(&i->key.guid, guid))
			continue;
		for (size_t k = 0; k < l->sim->n_boxes; k++) {
			const struct box *b = &l->sim->boxes[k];

			if (i->left == shown_on(b, l->node->index) && (b == l->box || is_absorbed(l, b)))
				return true;
		}
	}
	return false;
}

static void hold(struct looking *l, const struct message *m, bool is_pending)
{
	struct instance *i = instance_of(l->sim, l->user, m);
	struct letter *letter = shown_letter(l->sim, &m->guid, l->user);
	unsigned node = l->node->index;

	/* Moved to where it was on two sides, expunged by one who knew the one move: it stays for the other's sake, and has
	 * the larger origin as soon as it meets the first again (J4).  Nothing comes back by that. */
	if (node_set_has(&i->lost, node) && was_there(l, &m->guid)) {
		limits_note(l->sim, LIMIT_TWO_EXPUNGES);
		node_set_drop(&i->lost, node);
	}
	letter->blob = m->blob;
	bodies_note_named(l->node, &m->blob);
	if (!is_pending)
		node_set_add(&i->numbered, node);
	else if (!i->left)
		node_set_drop(&i->numbered, node); /* it arrives again, after a rollback or a move of the account */
	l->is.awaits_uids |= is_pending && node_set_has(&i->numbered, node);
	node_set_add(&letter->ever, node);
	node_set_add(&letter->once, node);
	count_held(i, node);
	touch(l->sim, i);
	l->is.held[l->is.n_held++] = i;
}

static void look_at_message(struct looking *l, const struct message *m)
{
	const struct shown_message *known = find_shown(l->was, m->uid);
	uint64_t flags = flags_of(m);

	check_name(l, m);
	if (!known && m->uid < l->was->uidnext)
		sim_broken(l->sim, "P2: UID %u appears in %.*s of %s below UIDNEXT %u", m->uid, VIEW_FMT(l->info->name), l->node->name,
			   l->was->uidnext);
	if ((!known || known->flags != flags) && m->modseq <= l->was->modseq)
		sim_broken(l->sim, "P5: on %s a change of UID %u hides behind an old MODSEQ", l->node->name, m->uid);
	if (m->uid >= l->info->uidnext || m->modseq > l->info->highestmodseq)
		sim_broken(l->sim, "on %s UID %u is past UIDNEXT or HIGHESTMODSEQ", l->node->name, m->uid);
	l->is.at[l->is.n++] = (struct shown_message){ m->uid, flags };
	hold(l, m, false);
}

void shown_unhold(struct sim *sim, struct shown *s)
{
	for (size_t i = 0; i < s->n_held; i++) {
		count_unheld(s->held[i], s->node);
		touch(sim, s->held[i]);
		s->held[i]->left = s;
	}
	mem_free(s->held);
	s->held = NULL;
	s->n_held = 0;
	s->tree = (struct oid){ { 0 } };
}

static void look_at_mailbox(struct sim *sim, struct sim_node *n, unsigned user, const struct home *h, struct mailbox *m)
{
	const struct mailbox_info *info = mailbox_info(m);
	struct box *b = box_of(sim, user, info);
	struct looking l = { sim, n, user, h, b, info, some_shown(b, n->index),
			     { .node = n->index, .uidnext = info->uidnext, .modseq = info->highestmodseq } };
	const struct pending *p = NULL;
	struct mailbox_cursor c;
	struct message msg;
	struct failure why;
	enum fail f;

	node_set_add(&b->on.nodes, n->index);
	if (l.is.uidnext < l.was->uidnext)
		sim_broken(sim, "P2: UIDNEXT of %.*s went back on %s from %u to %u", VIEW_FMT(info->name), n->name, l.was->uidnext, l.is.uidnext);
	if (mailbox_pending(m, &n->source, &p, &why) != FAIL_NONE)
		sim_broken(sim, "what is pending in %.*s cannot be read: %s", VIEW_FMT(info->name), why.text);
	l.is.tree = *mailbox_tree(m);
	l.is.at = mem_array((size_t)info->messages + 1, sizeof(l.is.at[0]));
	l.is.held = mem_array((size_t)info->messages + p->n + 1, sizeof(l.is.held[0]));
	mailbox_seek_uid(m, 1, &c);
	while ((f = mailbox_next(&c, &n->source, &msg, NULL, &why)) == FAIL_NONE && l.is.n < info->messages)
		look_at_message(&l, &msg);
	if (f != FAIL_NOTFOUND || l.is.n != info->messages)
		sim_broken(sim, "%.*s of %s has %zu messages, and says %u", VIEW_FMT(info->name), n->name, l.is.n, info->messages);
	for (size_t i = 0; i < p->n; i++) {
		pending_message(&p->at[i], &msg);
		hold(&l, &msg, true);
	}
	shown_unhold(sim, l.was);
	mem_free(l.was->at);
	*l.was = l.is;
}

/* A whole state. --------------------------------------------------------------------------------------------------- */

/* The box that has shown this very tree on the node. */
static struct box *box_with(struct sim *sim, unsigned node, unsigned user, const struct oid *tree)
{
	for (size_t i = 0; i < sim->n_boxes; i++) {
		const struct shown *s = sim->boxes[i].user == user ? shown_on(&sim->boxes[i], node) : NULL;

		if (s && oid_equal(&s->tree, tree))
			return &sim->boxes[i];
	}
	return NULL;
}

static bool is_there(const struct home *h, const struct oid *tree)
{
	for (unsigned i = 0; i < home_mailboxes(h, ONLY_MAIL); i++)
		if (oid_equal(&home_entry_at(h, i)->tree, tree))
			return true;
	return false;
}

/* What is deleted, or moved by a rename of INBOX, goes with all that the node has of it by then, whose home is `h`. */
static void note_going(struct asked *a, struct sim_node *n, struct home *h)
{
	const struct shown *s;
	struct mailbox *m;
	struct box *b;

	if (!a->name[0] || home_find(h, &n->source, view_str(a->name), &m, NULL) != FAIL_NONE)
		return;
	b = shown_box(a->sim, a->user, &mailbox_info(m)->id);
	s = b ? shown_on(b, n->index) : NULL;
	for (size_t i = 0; s && i < s->n_held; i++) {
		struct letter *l = shown_letter(a->sim, &s->held[i]->key.guid, a->user);

		if (a->kind == OP_DELETE)
			l->may_go = true;
		else
			l->moved = true;
	}
}

/* A crash may leave on the disk what the node never showed: mail that had come from another just before, and went with its
 * mailbox. */
void shown_cut_off(struct asked *a)
{
	for (unsigned i = 0; i < a->sim->n_nodes; i++) {
		struct home *h = sim_home(a->sim, i, a->user);

		if (h)
			note_going(a, &a->sim->nodes[i], h);
	}
}

/* A mailbox that is deleted goes with what is still on its way into it: after a crash both may have been done, and shown at once. */
static void note_going_with(struct asked *deletes)
{
	for (struct asked *a = deletes->sim->asked; a; a = a->next) {
		if (a->node != deletes->node || a->user != deletes->user || a->kind != OP_MOVE || strcmp(a->into, deletes->name) != 0)
			continue;
		for (size_t i = 0; i < a->n_letters; i++)
			a->letters[i].letter->may_go = true;
	}
}

/* P3: what has gone from a node does not come back there. */
static void check_instances(struct sim *sim, struct sim_node *n)
{
	for (size_t t = 0; t < sim->n_touched; t++) {
		struct instance *i = sim->touched[t];

		if (!holder_of(i, n->index))
			node_set_add(&i->lost, n->index);
		else if (node_set_has(&i->lost, n->index))
			sim_broken(sim, "P3: message %02x%02x…, which came in by change %llu.%u, came back on %s", i->key.guid.at[0],
				   i->key.guid.at[1], (unsigned long long)i->key.clock, i->key.lane, n->name);
	}
	shown_untouch(sim);
}

/* The state's name and what made it, for whoever looks for the reason. */
static void say_state(struct sim *sim, struct sim_node *n, const struct home *h)
{
	struct commit commit;
	struct buf octets;

	buf_init(&octets, COMMIT_LEN_MAX);
	if (objstore_read(n->store, &h->commit, NULL, &octets, NULL) == FAIL_NONE &&
	    commit_parse(buf_view(&octets), &commit, NULL) == FAIL_NONE)
		sim_say(sim, "\t%s %.8s %llu.%u: %.*s", n->name, oid_hex(&h->commit).s, (unsigned long long)modseq_clock(h->modseq),
			modseq_tag(h->modseq), VIEW_FMT(view_cut(&commit.message, '\n')));
	buf_finish(&octets);
}

/* A1: of a join whose sides the node has. */
static void check_private(struct sim *sim, struct sim_node *n, struct home *h)
{
	struct home *sides[2] = { NULL, NULL };
	struct commit commit;
	struct buf octets, why;

	buf_init(&octets, COMMIT_LEN_MAX);
	buf_init(&why, COMMIT_LEN_MAX);
	if (h->joined && acl_entries(h) > 0 && objstore_read(n->store, &h->commit, NULL, &octets, NULL) == FAIL_NONE &&
	    commit_parse(buf_view(&octets), &commit, NULL) == FAIL_NONE && commit.n_parents == 2 &&
	    home_load(&n->source, &commit.parents[0], &sides[0], NULL) == FAIL_NONE &&
	    home_load(&n->source, &commit.parents[1], &sides[1], NULL) == FAIL_NONE) {
		sim->counts.shared++;
		if (private_is_open(h, sides, &n->source, &why))
			sim_broken(sim, "A1: by a join on %s, %.*s", n->name, VIEW_FMT(buf_view(&why)));
	}
	home_unref(&sides[0]);
	home_unref(&sides[1]);
	buf_finish(&octets);
	buf_finish(&why);
}

/* K1, for the copies that the node confirmed just before its power failed. */
static void check_unshown(struct sim *sim, struct sim_node *n, unsigned user)
{
	n->unshown &= ~(1u << user);
	for (struct letter *l = sim->letters; l; l = l->hh.next) {
		if (l->user != user || !node_set_has(&l->vouching, n->index))
			continue;
		node_set_drop(&l->vouching, n->index);
		if (node_set_has(&l->once, n->index)) {
			sim_say(sim, "%s has the copy that it confirmed before its crash", n->name);
			l->vouching = (struct node_set){ { 0 } };
		} else if (node_set_is_empty(&l->vouching) && !n->restored) {
			sim_broken(sim, "K1: %s lacks %02x%02x…, which counted as copied", n->name, l->guid.at[0], l->guid.at[1]);
		}
	}
}

static bool awaits_uids(const struct sim_node *n, unsigned user)
{
	struct sim *sim = n->sim;

	for (size_t i = 0; i < sim->n_boxes; i++) {
		const struct shown *s = sim->boxes[i].user == user ? shown_on(&sim->boxes[i], n->index) : NULL;

		if (s && !oid_is_none(&s->tree) && s->awaits_uids)
			return true;
	}
	return false;
}

struct first_login {
	struct keeper_wait wait; /* first: it is cast back */
	struct sim_node *node;
	unsigned user;
	int64_t began;
};

static void check_login(struct keeper_wait *w, enum fail class, const struct op_result *result, const struct failure *why)
{
	struct first_login *l = (struct first_login *)w;
	struct sim_node *n = l->node;

	(void)result;
	(void)why;
	if (class == FAIL_NONE && !n->dying && keeper_home(n->keepers[l->user]) && awaits_uids(n, l->user) &&
	    n->sim->now - l->began < KEEPER_UID_MS)
		sim_broken(n->sim, "H1: a login at %s misses a message of %s that is being renumbered", n->name, sim_users[l->user]);
	mem_free(l);
}

/* An account that comes back has no sessions, so a client logs in at once, and H1 is checked when it is let in. */
static void log_in(struct sim_node *n, unsigned user, struct keeper *k)
{
	struct first_login *l = mem_alloc(sizeof(*l));

	*l = (struct first_login){ { check_login }, n, user, n->sim->now };
	n->accounts[user].hold_began = -KEEPER_UID_MS;
	if (!keeper_catch_up(k, false, &l->wait))
		check_login(&l->wait, FAIL_NONE, NULL, NULL);
}

/* H1. */
void shown_to_clients(struct sim_node *n, unsigned user, struct keeper *k)
{
	struct sim *sim = n->sim;
	int64_t *began = &n->accounts[user].hold_began;
	const bool has_no_clients = n->accounts[user].has_no_clients;

	if (n->unshown >> user & 1)
		return; /* awaits_uids would judge the state before */
	n->accounts[user].has_no_clients = false;
	if (keeper_shown(k) != keeper_home(k))
		*began = *began ? *began : sim->now;
	else if (!awaits_uids(n, user))
		*began = 0;
	else if (has_no_clients)
		log_in(n, user, k);
	else if (!*began || sim->now - *began < KEEPER_UID_MS)
		sim_broken(sim, "H1: clients of %s miss a message of %s that is being renumbered", n->name, sim_users[user]);
}

void shown_state(struct sim *sim, struct sim_node *n, unsigned user, const struct oid *commit)
{
	struct failure why;
	struct home *h = NULL;

	sim->counts.states++;
	if (home_load(&n->source, commit, &h, &why) != FAIL_NONE) {
		n->unshown |= 1u << user;
		if (disk_sim_is_dead(n->disk))
			return; /* the node is about to crash */
		sim_broken(sim, "what %s shows is not in its store: %s", n->name, why.text);
	}
	if (sim->o.verbose)
		say_state(sim, n, h);
	if (sim->o.verbose && sim->o.thin)
		bodies_say_state(n, h);
	for (size_t i = 0; i < sim->n_boxes; i++) {
		struct shown *s = sim->boxes[i].user == user ? shown_on(&sim->boxes[i], n->index) : NULL;

		if (s && !oid_is_none(&s->tree) && !is_there(h, &s->tree))
			shown_unhold(sim, s);
	}
	for (unsigned i = 0; i < home_mailboxes(h, ONLY_MAIL); i++) {
		struct mailbox *m;

		if (box_with(sim, n->index, user, &home_entry_at(h, i)->tree))
			continue;
		if (home_find(h, &n->source, home_entry_at(h, i)->name, &m, &why) != FAIL_NONE)
			sim_broken(sim, "a mailbox of %s cannot be read: %s", n->name, why.text);
		look_at_mailbox(sim, n, user, h, m);
	}
	check_instances(sim, n);
	if (n->unshown >> user & 1)
		check_unshown(sim, n, user);
	check_private(sim, n, h);
	for (struct asked *a = sim->asked; a; a = a->next)
		if (a->node == n->index && a->user == user)
			note_going(a, n, h);
	home_unref(&h);
}

/* Clients that wander. --------------------------------------------------------------------------------------------- */

static void wander_mailbox(struct sim *sim, struct sim_node *n, struct home *h, struct mailbox *m, struct box *b, unsigned wanderer)
{
	struct shown *cache = &b->known[wanderer], is = { .uidnext = mailbox_info(m)->uidnext, .modseq = mailbox_info(m)->highestmodseq };
	bool covers = home_covers(h, cache->modseq);
	struct mailbox_cursor c;
	struct message msg;

	is.at = mem_array((size_t)mailbox_info(m)->messages + 1, sizeof(is.at[0]));
	mailbox_seek_uid(m, 1, &c);
	while (mailbox_next(&c, &n->source, &msg, NULL, NULL) == FAIL_NONE) {
		const struct shown_message *had = find_shown(cache, msg.uid);

		if (covers && msg.modseq <= cache->modseq && (!had || had->flags != flags_of(&msg)))
			sim_broken(sim, "P5: a client that came to %s missed a change of UID %u in %.*s", n->name, msg.uid,
				   VIEW_FMT(mailbox_info(m)->name));
		is.at[is.n++] = (struct shown_message){ msg.uid, flags_of(&msg) };
	}
	mem_free(cache->at);
	*cache = is;
}

void sim_wander(struct sim *sim, unsigned wanderer, unsigned node)
{
	struct sim_node *n = &sim->nodes[node];

	for (unsigned user = 0; n->up && user < sim->o.users; user++) {
		struct home *shown = sim_home(sim, node, user), *h;

		if (!shown || home_load(&n->source, home_commit(shown), &h, NULL) != FAIL_NONE)
			continue;
		for (unsigned i = 0; i < home_mailboxes(h, ONLY_MAIL); i++) {
			struct mailbox *m;

			if (home_mailbox(h, &n->source, i, &m, NULL) == FAIL_NONE)
				wander_mailbox(sim, n, h, m, box_of(sim, user, mailbox_info(m)), wanderer);
		}
		home_unref(&h);
	}
}

/* Answers. --------------------------------------------------------------------------------------------------------- */

/* A node that has just started tells peers what is on its disk before anything there has read it. */
static void show_durable(struct sim *sim, unsigned user)
{
	char ref[REF_NAME_MAX + 1];
	struct oid commit;

	home_ref_name(view_str(sim_users[user]), ref);
	for (unsigned i = 0; i < sim->n_nodes; i++) {
		struct sim_node *n = &sim->nodes[i];

		if (n->up && !n->dying && !disk_sim_is_dead(n->disk) && !n->accounts[user].is_away && objstore_ref(n->store, ref, &commit))
			shown_state(sim, n, user, &commit);
	}
}

static bool others_have(const struct asked *a, const struct letter *l)
{
	struct node_set others = l->once;

	node_set_drop(&others, a->node);
	for (unsigned i = 0; i < a->sim->n_nodes; i++) /* a thin node is no copy */
		if (a->sim->nodes[i].up && a->sim->nodes[i].hold.is_thin && !a->sim->nodes[i].was_complete)
			node_set_drop(&others, i);
	return !node_set_is_empty(&others);
}

/* K1.  What was taken out at once may have come to no other node. */
static void check_copies(struct asked *a, struct letter *l)
{
	struct sim_node *n = &a->sim->nodes[a->node];
	bool owed = !l->may_go && !l->is_late && a->sim->now - a->since < KEEPER_COPY_MS &&
		    replica_prompt(keeper_replica(n->keepers[a->user])) > 0;

	if (!node_set_has(&l->ever, a->node))
		sim_broken(a->sim, "K1: %s says yes to a message that it has not", n->name);
	if (owed && !others_have(a, l))
		show_durable(a->sim, a->user);
	for (unsigned i = 0; owed && !others_have(a, l) && i < a->sim->n_nodes; i++)
		if (i != a->node && !a->sim->nodes[i].gone && a->sim->nodes[i].unshown >> a->user & 1)
			node_set_add(&l->vouching, i);
	if (owed && !others_have(a, l) && node_set_is_empty(&l->vouching))
		sim_broken(a->sim, "K1: %s says yes to %02x%02x…, which no other node has yet", n->name, l->guid.at[0], l->guid.at[1]);
}

static void take_in(struct asked *a, const struct op_result *result)
{
	struct box *b = shown_box(a->sim, a->user, &result->target);

	for (unsigned i = 0; i < result->n; i++) {
		struct letter *l = shown_letter(a->sim, &result->guids[i], a->user);

		check_copies(a, l);
		copies_check_bytes(a, l, i);
		l->acked = true;
		l->acked_by = a->node;
		l->acked_ms = a->sim->now + a->sim->latest_wall;
		if (result->to[i] && !(b && find_name(b, result->to[i], &l->guid)))
			sim_broken(a->sim, "%s says UID %u of a message that has another", a->sim->nodes[a->node].name, result->to[i]);
		if (b && result->uidvalidity != b->uidvalidity)
			sim_broken(a->sim, "%s says a wrong UIDVALIDITY", a->sim->nodes[a->node].name);
	}
}

/* What the node shows now that it has said yes: the UID may have been gone when the op came to it. */
static void note_flags(struct asked *a, const struct asked_letter *l)
{
	const struct box *b = shown_box(a->sim, a->user, &a->mailbox);
	const struct shown *s = b ? shown_on(b, a->node) : NULL;
	const struct shown_message *m = s ? find_shown(s, l->uid) : NULL;

	if (m && a->on)
		l->letter->set |= a->flags & (unsigned)m->flags;
	else if (m)
		l->letter->unset |= a->flags & ~(unsigned)m->flags;
}

void shown_answer(struct asked *a, enum fail class, const struct op_result *result)
{
	if (class != FAIL_NONE)
		return;
	a->sim->counts.acks++;
	if (result->n && a->kind != OP_STORE)
		take_in(a, result);
	for (size_t i = 0; i < a->n_letters && a->kind == OP_FLAGS; i++)
		note_flags(a, &a->letters[i]);
}

/* Before it is handed to the keeper: what it may take out, and what it does with flags. */
static void note_letter(struct asked *a, const struct op *op, uint32_t uid, struct letter *l)
{
	if (op->kind == OP_EXPUNGE)
		l->may_go = true;
	else if (op->kind == OP_MOVE)
		l->moved = true;
	if (op->kind != OP_FLAGS && op->kind != OP_MOVE)
		return;
	a->letters = mem_grow(a->letters, a->n_letters + 1, sizeof(a->letters[0]));
	a->letters[a->n_letters++] = (struct asked_letter){ uid, l };
	if (op->kind == OP_MOVE)
		return;
	if (op->flag_mode == FLAGS_ADD)
		l->wanted |= op->flags;
	else
		l->cleared |= op->flag_mode == FLAGS_REMOVE ? op->flags : ~op->flags;
	if (op->flag_mode == FLAGS_REPLACE)
		l->wanted |= op->flags;
}

/* False if the UID has named several messages, and the node has not shown this one. */
static bool may_mean(const struct box *b, const struct name *name, unsigned node)
{
	return node_set_has(&name->on.nodes, node) || !shown_next_name(b, name->uid, shown_next_name(b, name->uid, NULL));
}

void shown_asked(struct asked *a, const struct op *op)
{
	struct home *h = sim_home(a->sim, a->node, a->user);
	struct box *b = shown_box(a->sim, a->user, &op->mailbox);

	a->kind = op->kind;
	a->mailbox = op->mailbox;
	a->flags = op->flags;
	a->on = op->flag_mode != FLAGS_REMOVE;
	if (op->kind == OP_DELETE || (op->kind == OP_RENAME && mailbox_name_is_inbox(op->name)))
		snprintf(a->name, sizeof(a->name), "%.*s", VIEW_FMT(op->name));
	if (op->kind == OP_MOVE)
		snprintf(a->into, sizeof(a->into), "%.*s", VIEW_FMT(op->target));
	if (op->kind == OP_DELETE)
		note_going_with(a);
	for (unsigned i = 0; i < op->n_messages; i++)
		bodies_note_named(&a->sim->nodes[a->node], &op->messages[i].blob->id);
	if (h)
		note_going(a, &a->sim->nodes[a->node], h);
	for (unsigned i = 0; b && i < op->n_uids; i++)
		for (size_t k = lower_name(b, op->uids[i].first); k < b->n_names && b->names[k].uid <= op->uids[i].last; k++)
			if (may_mean(b, &b->names[k], a->node))
				note_letter(a, op, b->names[k].uid, shown_letter(a->sim, &b->names[k].guid, a->user));
}

/* In the end. ------------------------------------------------------------------------------------------------------ */

static void check_flags(struct sim *sim, const struct letter *l, const struct message *m)
{
	unsigned held = l->set & ~l->cleared & FLAGS_CHECKED, gone = l->unset & ~l->wanted & FLAGS_CHECKED;

	if (l->moved)
		return; /* a flag that is set here is not set there, where it was moved meanwhile */
	if ((m->flags & held) != held || (m->flags & gone))
		sim_broken(sim, "P4: message %02x%02x… has flags %u, was given %u, lost %u", l->guid.at[0], l->guid.at[1], m->flags, held, gone);
}

static void check_letter(struct sim *sim, struct sim_node *n, unsigned user, const struct message *m)
{
	struct instance *i = instance_of(sim, user, m);
	struct letter *l = shown_letter(sim, &m->guid, user);

	if (!node_set_is_empty(&i->lost))
		sim_broken(sim, "P3: message %02x%02x…, which came in by change %llu.%u, was gone on another node, and is there on %s in the end",
			   m->guid.at[0], m->guid.at[1], (unsigned long long)m->origin.clock, m->origin.lane, n->name);
	check_flags(sim, l, m);
	l->here = true;
}

void shown_check_end(struct sim *sim, unsigned node)
{
	struct sim_node *n = &sim->nodes[node];
	struct node_set disks = shown_nodes(sim);

	for (struct letter *l = sim->letters; l; l = l->hh.next)
		l->here = false;
	for (unsigned user = 0; user < sim->o.users; user++) {
		struct home *h = NULL;

		if (!placed_keeps(n, user))
			continue;
		if (!sim_home(sim, node, user) || home_load(&n->source, home_commit(sim_home(sim, node, user)), &h, NULL) != FAIL_NONE)
			sim_broken(sim, "%s shows nothing", n->name);
		for (unsigned i = 0; i < home_mailboxes(h, ONLY_MAIL); i++) {
			struct mailbox_cursor c;
			struct message msg;
			struct mailbox *m = NULL;

			if (home_mailbox(h, &n->source, i, &m, NULL) != FAIL_NONE)
				sim_broken(sim, "a mailbox cannot be read");
			if (mailbox_has_pending(m))
				sim_broken(sim, "messages of %.*s wait for a UID for ever", VIEW_FMT(mailbox_info(m)->name));
			mailbox_seek_uid(m, 1, &c);
			while (mailbox_next(&c, &n->source, &msg, NULL, NULL) == FAIL_NONE) {
				check_letter(sim, n, user, &msg);
				limits_check_retired(n, box_of(sim, user, mailbox_info(m)), &msg);
			}
		}
		home_unref(&h);
	}
	for (struct letter *l = sim->letters; l; l = l->hh.next)
		if (l->acked && !l->may_go && !l->here && node_set_meets(&l->ever, &disks) && placed_keeps(n, l->user) &&
		    !limits_allow_removal(n, l))
			sim_broken(sim, "P3: message %02x%02x… of %s was acknowledged, and is lost", l->guid.at[0], l->guid.at[1],
				   sim_users[l->user]);
}

/* The end of it. ---------------------------------------------------------------------------------------------------- */

void shown_forget(struct sim *sim, struct box *b, unsigned node)
{
	for (unsigned i = 0; i < b->n_shown; i++) {
		struct shown *s = b->shown[i];

		if (s->node != node)
			continue;
		shown_unhold(sim, s);
		mem_free(s->at);
		mem_free(s);
		b->shown[i] = b->shown[--b->n_shown];
		return;
	}
}

void shown_free_box(struct box *b)
{
	mem_free(b->names);
	for (unsigned i = 0; i < b->n_shown; i++) {
		mem_free(b->shown[i]->at);
		mem_free(b->shown[i]->held);
		mem_free(b->shown[i]);
	}
	mem_free(b->shown);
	for (unsigned n = 0; n < WANDERERS; n++)
		mem_free(b->known[n].at);
}

void shown_finish(struct sim *sim)
{
	struct instance *i, *next_i;
	struct letter *l, *next_l;

	for (size_t k = 0; k < sim->n_boxes; k++)
		shown_free_box(&sim->boxes[k]);
	mem_free(sim->boxes);
	HASH_ITER (hh, sim->instances, i, next_i) {
		HASH_DEL(sim->instances, i);
		mem_free(i->holders);
		mem_free(i);
	}
	mem_free(sim->touched);
	HASH_ITER (hh, sim->letters, l, next_l) {
		HASH_DEL(sim->letters, l);
		mem_free(l);
	}
}
