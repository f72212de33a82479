/* tests/sim/bodies.c - messages in parts, and where their bodies are (bodies.h).
 *
 * Messages are small, and are cut here instead of by mime/pieces.c, so that seeds stay fast.
 *
 * A body may be lost with a disk (within.h, L1).  That of mail which users have removed may also go when a merge drops
 * deleted mail (docs/internals/merge.md, "Deleted mail"), or a server forgets it before it knows of a thin node.  To
 * tell those from broken rules, a ledger records how each body has left the servers' states.
 *
 * A thin node may also delete a mailbox while a server forgets deleted mail in it.  A deleted mailbox is merged as a
 * whole, so those entries return with it, *expired*: their bodies were not forgotten too early. */
#include "bodies.h"

#include <stdio.h>
#include <stdlib.h>

#include "mailbox/presence.h"
#include "mailbox/seal/seal_progress.h"
#include "mailbox/state.h"
#include "mailbox/thin/orphans.h"
#include "mailbox/thin/receipts.h"
#include "objstore/oid_list.h"
#include "objstore/promise.h"
#include "within.h"

#include "lib/base/banned.h"

#define ATTACHMENTS    4u /* different ones */
#define ATTACHMENT_LEN 700u

struct body {
	UT_hash_handle hh;
	struct oid blob;
	struct node_set named; /* the nodes that may have had it */
	bool was_on_lost_disk;
	bool released;           /* an op on a server has removed its last entry there */
	struct node_set known;   /* the thin nodes that all such servers knew of */
	struct node_set left;    /* the servers whose states it has left; a new one may still get an old state */
	bool dropped;            /* it has left a server's state in another way first */
	struct stamp *deletions; /* of its entries that a server has had as deleted mail of a live mailbox */
	size_t n_deletions;
	struct node_set held; /* (S1) the servers that have had a form of it, and have named it ever since */
	unsigned user;        /* whose message it is, once `held` has a node */
};

/* Messages. -------------------------------------------------------------------------------------------------------- */

static void put_attachment(unsigned which, size_t width, struct buf *out)
{
	uint8_t bytes[ATTACHMENT_LEN * ATTACHMENTS];
	struct rng_seeded rng;
	struct buf text;

	rng_seed(&rng, which);
	rng.rng.fill(&rng.rng, bytes, sizeof(bytes));
	buf_init(&text, SIZE_MAX);
	buf_base64(&text, view_of(bytes, (size_t)ATTACHMENT_LEN * (which + 1)));
	for (size_t at = 0; at < text.len; at += width) {
		buf_puts(out, at ? "\r\n" : "");
		buf_put(out, view_head(view_from(buf_view(&text), at), width));
	}
	buf_finish(&text);
}

/* The header is one piece, and the body another. */
static struct parts *cut(struct view message)
{
	size_t body_at = view_search(message, 0, VIEW("\r\n\r\n")) + 4;
	const struct parts_range ranges[] = { { .len = body_at }, { body_at, message.len - body_at, true } };

	return parts_create(message, ranges, message.len > body_at ? 2 : 1);
}

void bodies_add_message(struct sim *sim, struct op *op)
{
	unsigned which = sim_below(sim, ATTACHMENTS + 2);
	struct buf text;

	buf_init(&text, MESSAGE_LEN_MAX);
	buf_printf(&text, "Subject: message %u\r\n\r\n", sim->made++);
	if (which < ATTACHMENTS)
		put_attachment(which, sim_below(sim, 2) ? 76 : 72, &text);
	else
		buf_printf(&text, "%llx\r\n", (unsigned long long)rng_u64(&sim->rng.rng));
	op_add_message(op, blob_create(buf_view(&text)), 1732287159 - (int64_t)sim_below(sim, 4) * 86400,
		       sim_below(sim, 3)   ? 0
		       : sim_below(sim, 3) ? FLAG_SEEN
					   : FLAG_DRAFT,
		       NULL, 0);
	if (which < ATTACHMENTS && sim_below(sim, 3))
		op->messages[op->n_messages - 1].parts = cut(buf_view(&text));
	buf_finish(&text);
}

struct op *bodies_store_op(struct sim_node *n, const struct mailbox *m, const struct message *msg)
{
	struct op *op = NULL;
	struct buf text;

	buf_init(&text, MESSAGE_LEN_MAX);
	if (oid_is_none(&msg->parts) && content_read(&n->source, &msg->blob, &text, NULL) == FAIL_NONE) {
		op = op_create(OP_STORE);
		op->mailbox = mailbox_info(m)->id;
		op->uids = arena_alloc(&op->arena, sizeof(op->uids[0]));
		op->uids[op->n_uids++] = (struct uid_range){ msg->uid, msg->uid };
		op_add_form(op, &msg->blob, cut(buf_view(&text)));
	}
	buf_finish(&text);
	return op;
}

void bodies_check_bytes(struct sim_node *n, const struct oid *blob, struct view bytes)
{
	struct oid id = object_id(OBJECT_BLOB, bytes);

	if (!oid_equal(&id, blob))
		sim_broken(n->sim, "B1: message %.8s has other bytes on %s", oid_hex(blob).s, n->name);
}

/* Walking. --------------------------------------------------------------------------------------------------------- */

static void each_in_mailbox(struct sim_node *n, struct mailbox *m, void (*each)(void *ctx, const struct message *m),
			    void *ctx)
{
	const struct pending *pending = NULL;
	struct mailbox_cursor c;
	struct mailbox *deleted;
	struct message msg;

	mailbox_seek_uid(m, 1, &c);
	while (mailbox_next(&c, &n->source, &msg, NULL, NULL) == FAIL_NONE)
		if (msg.size > 0)
			each(ctx, &msg);
	if (mailbox_pending(m, &n->source, &pending, NULL) == FAIL_NONE)
		for (size_t i = 0; i < pending->n; i++) {
			pending_message(&pending->at[i], &msg);
			each(ctx, &msg);
		}
	if (mailbox_info(m)->deleted_mail.octets > 0 && mailbox_deleted(m, &n->source, &deleted, NULL) == FAIL_NONE)
		each_in_mailbox(n, deleted, each, ctx);
}

static void each_in_live_mailboxes(struct sim_node *n, unsigned user, void (*each)(void *ctx, const struct message *m),
				   void *ctx)
{
	struct home *h = sim_home(n->sim, n->index, user);
	struct mailbox *m;

	for (unsigned i = 0; h && i < home_mailboxes(h, ONLY_MAIL); i++)
		if (home_mailbox(h, &n->source, i, &m, NULL) == FAIL_NONE)
			each_in_mailbox(n, m, each, ctx);
}

static void each_in_deleted_mailboxes(struct sim_node *n, unsigned user,
				      void (*each)(void *ctx, const struct message *m), void *ctx)
{
	struct home *h = sim_home(n->sim, n->index, user);
	struct deleted_mailboxes *deleted = NULL;
	struct mailbox *m;
	int64_t time;

	if (!h || home_deleted(h, &n->source, &deleted, NULL) != FAIL_NONE)
		return;
	for (unsigned i = 0; i < deleted_mailboxes_count(deleted); i++)
		if (deleted_mailbox(deleted, i, &n->source, &m, &time, NULL) == FAIL_NONE)
			each_in_mailbox(n, m, each, ctx);
	deleted_mailboxes_destroy(&deleted);
}

void bodies_each(struct sim_node *n, unsigned user, void (*each)(void *ctx, const struct message *m), void *ctx)
{
	each_in_live_mailboxes(n, user, each, ctx);
	each_in_deleted_mailboxes(n, user, each, ctx);
}

static void note_reached(struct sim_node *n, const struct oid *id)
{
	enum object_type type = OBJECT_BLOB;
	struct commit commit;
	struct tree_entry e;
	struct buf bytes;
	bool is_new, bad;

	(void)oid_set_add(&n->reached, id, &is_new);
	buf_init(&bytes, OBJECT_LEN_MAX);
	if (is_new && objstore_read(n->store, id, &type, &bytes, NULL) != FAIL_NONE)
		type = OBJECT_BLOB;
	if (type == OBJECT_COMMIT && commit_parse(buf_view(&bytes), &commit, NULL) == FAIL_NONE)
		note_reached(n, &commit.tree);
	for (struct view rest = buf_view(&bytes); type == OBJECT_TREE && tree_next(&rest, &e, &bad);)
		if (e.is_tree)
			note_reached(n, &e.id);
		else
			(void)oid_set_add(&n->reached, &e.id, NULL);
	buf_finish(&bytes);
}

static void list_ref(void *list, const char *name, const struct oid *id)
{
	(void)name;
	oid_list_add(list, id);
}

static bool is_reached(struct sim_node *n, const struct oid *id)
{
	struct oid_list refs = { 0 };

	if (n->reached_in != n->sim->turns) {
		n->reached_in = n->sim->turns;
		oid_set_clear(&n->reached);
		objstore_each_ref(n->store, "refs/", list_ref, &refs);
	}
	for (size_t i = 0; i < refs.n; i++)
		note_reached(n, &refs.at[i]);
	oid_list_finish(&refs);
	return oid_set_find(&n->reached, id);
}

static bool has_copy(struct sim_node *n, const struct oid *id)
{
	return n->up && objstore_has(n->store, id) && is_reached(n, id);
}

bool bodies_is_anywhere(struct sim *sim, const struct oid *id)
{
	for (unsigned i = 0; i < sim->n_nodes; i++)
		if (has_copy(&sim->nodes[i], id))
			return true;
	return false;
}

struct search {
	const struct sim_node *node;
	struct oid_list *absent;
};

static void note_lack(void *search, const struct oid *id, enum object_type type, enum presence presence)
{
	const struct search *s = search;

	(void)type;
	(void)presence;
	if (!objstore_has(s->node->store, id))
		oid_list_add(s->absent, id);
}

/* Adds the objects of the message that the node does not have. */
static void list_absent(const struct sim_node *n, const struct message *m, struct oid_list *absent)
{
	struct search s = { n, absent };

	(void)presence_of(&(struct presence_probe){ .store = n->store, .lacks = note_lack, .ctx = &s }, m);
}

struct missing bodies_missing(struct sim_node *n, const struct message *m)
{
	struct missing missing = { false, false };
	struct oid_list absent = { 0 };

	list_absent(n, m, &absent);
	for (size_t i = 0; i < absent.n; i++)
		*(bodies_is_anywhere(n->sim, &absent.at[i]) ? &missing.elsewhere : &missing.nowhere) = true;
	oid_list_finish(&absent);
	return missing;
}

/* Tracing. --------------------------------------------------------------------------------------------------------- */

static void put_entry(void *text, const struct message *m)
{
	buf_printf(text, " %u:%.8s@", m->uid, oid_hex(&m->blob).s);
	put_stamp_text(text, m->origin);
	if (m->deleted.clock == 0)
		return;
	buf_puts(text, ",X=");
	put_stamp_text(text, m->deleted);
}

static void say_mailbox(struct sim_node *n, struct mailbox *m, const struct stamp *deleted)
{
	const struct mailbox_info *info = mailbox_info(m);
	struct buf text;

	buf_init(&text, SIZE_MAX);
	if (deleted) {
		buf_puts(&text, ",X=");
		put_stamp_text(&text, *deleted);
	}
	each_in_mailbox(n, m, put_entry, &text);
	if (text.len > 0)
		printf("\t\t%.*s/%02x%02x%.*s\n", VIEW_FMT(info->name), info->id.at[0], info->id.at[1],
		       VIEW_FMT(buf_view(&text)));
	buf_finish(&text);
}

void bodies_say_state(struct sim_node *n, struct home *h)
{
	struct deleted_mailboxes *deleted = NULL;
	struct node_id node;
	struct mailbox *m;
	int64_t time;

	printf("\t\t%s, %s, keeps deleted mail: %s\n", n->hold.is_thin ? "thin" : "complete",
	       n->grants ? "limited" : "full", n->env.keeps_deleted ? "yes" : "no");
	for (unsigned i = 0; i < home_settings(h); i++)
		if (receipt_node(home_setting_name(h, i), &node))
			printf("\t\t%.*s %.*s\n", VIEW_FMT(home_setting_name(h, i)),
			       VIEW_FMT(home_setting(h, home_setting_name(h, i))));
	for (unsigned i = 0; i < home_mailboxes(h, ONLY_MAIL); i++)
		if (home_mailbox(h, &n->source, i, &m, NULL) == FAIL_NONE)
			say_mailbox(n, m, NULL);
	if (home_deleted(h, &n->source, &deleted, NULL) != FAIL_NONE)
		return;
	for (unsigned i = 0; i < deleted_mailboxes_count(deleted); i++)
		if (deleted_mailbox(deleted, i, &n->source, &m, &time, NULL) == FAIL_NONE)
			say_mailbox(n, m, &deleted->at[i].deleted);
	deleted_mailboxes_destroy(&deleted);
}

/* The ledger. ------------------------------------------------------------------------------------------------------ */

static struct body *body_of(struct sim *sim, const struct oid *blob)
{
	struct body *b;

	HASH_FIND(hh, sim->bodies, blob, sizeof(*blob), b);
	if (b)
		return b;
	b = mem_zalloc(sizeof(*b));
	b->blob = *blob;
	HASH_ADD(hh, sim->bodies, blob, sizeof(b->blob), b);
	return b;
}

void bodies_note_named(struct sim_node *n, const struct oid *blob)
{
	node_set_add(&body_of(n->sim, blob)->named, n->index);
}

void bodies_note_handed_over(const struct sim_node *n)
{
	for (struct body *b = n->sim->bodies; b; b = b->hh.next)
		for (unsigned i = 0; node_set_has(&b->named, n->index) && i < n->sim->n_nodes; i++)
			if (!n->sim->nodes[i].grants)
				node_set_add(&b->named, i);
}

bool bodies_was_on_lost_disk(struct sim *sim, const struct oid *blob)
{
	const bool was = body_of(sim, blob)->was_on_lost_disk;

	if (was)
		limits_note(sim, LIMIT_NO_COPY);
	return was;
}

static void add_id(struct id_list *l, const struct oid *id)
{
	if (!(l->n & (l->n - 1))) /* it is full */
		l->at = mem_grow(l->at, l->n ? 2 * l->n : 1, sizeof(l->at[0]));
	l->at[l->n++] = *id;
}

static void add_blob(void *list, const struct message *m)
{
	add_id(list, &m->blob);
}

static bool has_id(const struct id_list *l, const struct oid *id)
{
	for (size_t i = 0; i < l->n; i++)
		if (oid_equal(&l->at[i], id))
			return true;
	return false;
}

static void clear_ids(struct id_list *l)
{
	mem_free(l->at);
	*l = (struct id_list){ 0 };
}

/* What has left the node's last state was not removed by its own op. */
static void note_dropped(struct sim_node *n)
{
	for (size_t i = 0; i < n->just_left.n; i++) {
		struct body *b = body_of(n->sim, &n->just_left.at[i]);

		b->dropped |= !b->released;
	}
	clear_ids(&n->just_left);
}

/* True if a message with this body was acknowledged, and nobody has removed it. */
static bool is_promised(const struct sim *sim, const struct oid *blob)
{
	for (const struct letter *l = sim->letters; l; l = l->hh.next)
		if (l->acked && !l->may_go && oid_equal(&l->blob, blob))
			return true;
	return false;
}

static bool may_be_lost(struct sim *sim, const struct oid *blob)
{
	const struct body *b = body_of(sim, blob);
	bool unknown = false;

	for (unsigned i = 0; i < sim->n_nodes && b->released; i++)
		unknown |= sim->nodes[i].was_thin && !node_set_has(&b->known, i);
	return ((b->dropped || unknown) && !is_promised(sim, blob)) || bodies_was_on_lost_disk(sim, blob);
}

static bool has_deletion(const struct body *b, struct stamp deleted)
{
	for (size_t i = 0; i < b->n_deletions; i++)
		if (b->deletions[i].clock == deleted.clock && b->deletions[i].lane == deleted.lane)
			return true;
	return false;
}

static void note_deletion(void *sim, const struct message *m)
{
	struct body *b = body_of(sim, &m->blob);

	if (m->deleted.clock == 0 || has_deletion(b, m->deleted))
		return;
	b->deletions = mem_grow(b->deletions, b->n_deletions + 1, sizeof(b->deletions[0]));
	b->deletions[b->n_deletions++] = m->deleted;
}

struct expiry {
	const struct body *body;
	bool in_live_mailbox, has_new_entry;
};

static void look_in_live(void *expiry, const struct message *m)
{
	struct expiry *e = expiry;

	e->in_live_mailbox |= oid_equal(&m->blob, &e->body->blob);
}

static void look_in_deleted(void *expiry, const struct message *m)
{
	struct expiry *e = expiry;

	e->has_new_entry |= oid_equal(&m->blob, &e->body->blob) && !has_deletion(e->body, m->deleted);
}

/* True if a server has forgotten the body, and the node names it only by old deleted mail inside deleted mailboxes. */
static bool is_expired(struct sim_node *n, unsigned user, const struct oid *blob)
{
	struct expiry e = { .body = body_of(n->sim, blob) };

	each_in_live_mailboxes(n, user, look_in_live, &e);
	each_in_deleted_mailboxes(n, user, look_in_deleted, &e);
	return e.body->released && !e.in_live_mailbox && !e.has_new_entry;
}

/* (B2) A sweep may not have removed the body yet, but that is luck. */
static void check_newly_named(struct sim_node *n, unsigned user, const struct oid *blob)
{
	struct sim *sim = n->sim;

	if (!body_of(sim, blob)->released || !node_set_has(&body_of(sim, blob)->left, n->index))
		return;
	for (unsigned i = 0; i < sim->n_nodes; i++) {
		const struct sim_node *other = &sim->nodes[i];

		if (other->was_complete && (!other->is_named_known[user] || has_id(&other->named[user], blob)))
			return;
	}
	if (!is_expired(n, user, blob) && !may_be_lost(sim, blob))
		sim_broken(sim, "B2: message %.8s comes back on %s after all servers have forgotten it",
			   oid_hex(blob).s, n->name);
}

struct holding {
	struct sim_node *node;
	unsigned user;
};

static void note_if_stored(void *holding, const struct message *m)
{
	const struct holding *h = holding;
	struct body *b = body_of(h->node->sim, &m->blob);

	b->user = h->user;
	if (!node_set_has(&b->held, h->node->index) && seal_form_is_stored(&h->node->source, m))
		node_set_add(&b->held, h->node->index);
}

/* (S1) `named`: the messages of the node's state. */
static void note_held(struct sim_node *n, unsigned user, const struct id_list *named)
{
	for (struct body *b = n->sim->bodies; b; b = b->hh.next)
		if (b->user == user && !has_id(named, &b->blob))
			node_set_drop(&b->held, n->index);
	if (sim_is_server(n))
		bodies_each(n, user, note_if_stored, &(struct holding){ n, user });
}

/* (S1) */
static void check_not_held(struct sim *sim, const struct oid *blob)
{
	for (unsigned i = 0; i < sim->n_nodes; i++)
		if (node_set_has(&body_of(sim, blob)->held, i) && !sim->nodes[i].was_thin)
			sim_broken(sim, "S1: message %.8s is lost, although %s had it", oid_hex(blob).s,
				   sim->nodes[i].name);
}

void bodies_disk_lost(struct sim_node *n)
{
	for (struct body *b = n->sim->bodies; b; b = b->hh.next) {
		b->was_on_lost_disk |= node_set_has(&b->named, n->index);
		node_set_drop(&b->held, n->index);
	}
}

void bodies_note_state(struct sim_node *n, unsigned user)
{
	struct id_list *was = &n->named[user], is = { 0 };

	note_dropped(n);
	bodies_each(n, user, add_blob, &is);
	for (size_t i = 0; i < is.n; i++)
		bodies_note_named(n, &is.at[i]);
	each_in_live_mailboxes(n, user, note_deletion, n->sim);
	for (size_t i = 0; i < was->n; i++)
		if (!has_id(&is, &was->at[i]))
			add_id(&n->just_left, &was->at[i]);
	for (size_t i = 0; i < n->just_left.n; i++)
		node_set_add(&body_of(n->sim, &n->just_left.at[i])->left, n->index);
	if (n->sim->o.sealed)
		note_held(n, user, &is);
	for (size_t i = 0; i < is.n; i++)
		if (!has_id(was, &is.at[i]))
			check_newly_named(n, user, &is.at[i]);
	n->is_named_known[user] = true;
	clear_ids(was);
	*was = is;
}

void bodies_note_own_op(struct sim_node *n)
{
	struct node_set known = { { 0 } };

	for (unsigned i = 0; i < n->sim->n_nodes; i++)
		if (directory_is_thin(n->env.directory, &n->sim->nodes[i].id))
			node_set_add(&known, i);
	for (size_t i = 0; i < n->just_left.n; i++) {
		struct body *b = body_of(n->sim, &n->just_left.at[i]);

		b->known = b->released ? node_set_common(&b->known, &known) : known;
		b->released = true;
	}
	clear_ids(&n->just_left);
}

void bodies_node_stops(struct sim_node *n)
{
	note_dropped(n);
	for (unsigned user = 0; user < SIM_USERS_MAX; user++)
		clear_ids(&n->named[user]);
	memset(n->is_named_known, 0, sizeof(n->is_named_known)); /* more may be durable than it has shown */
}

void bodies_finish(struct sim *sim)
{
	struct body *b, *next;

	HASH_ITER(hh, sim->bodies, b, next) {
		HASH_DEL(sim->bodies, b);
		mem_free(b->deletions);
		mem_free(b);
	}
}

/* Lost bodies. ----------------------------------------------------------------------------------------------------- */

struct giving_up {
	struct sim *sim;
	unsigned user;
	const struct orphans *lost;
};

static void let_go(void *ctx, const struct message *m)
{
	const struct giving_up *g = ctx;

	for (size_t i = 0; i < g->lost->n; i++)
		if (oid_equal(&g->lost->at[i].blob, &m->blob))
			shown_letter(g->sim, &m->guid, g->user)->may_go = true;
}

/* True if no node has the stored form, or one of its pieces. */
static bool is_nowhere(struct sim *sim, const struct orphan *o)
{
	struct message m = { .blob = o->blob };

	if (!oid_equal(&o->missing, &o->blob))
		m.parts = o->missing;
	for (unsigned i = 0; i < sim->n_nodes; i++)
		if (has_copy(&sim->nodes[i], &o->missing))
			return bodies_missing(&sim->nodes[i], &m).nowhere;
	return true;
}

void bodies_note_unproven(struct sim_node *n, unsigned user, const struct orphans *dropped)
{
	struct sim *sim = n->sim;

	for (size_t i = 0; i < dropped->n; i++) {
		const struct orphans one = { &dropped->at[i], 1 };

		if (!is_nowhere(sim, one.at) || !may_be_lost(sim, &one.at->blob))
			continue;
		sim->counts.given_up++;
		for (unsigned k = 0; k < sim->n_nodes; k++)
			if (sim->nodes[k].up && sim_holds(sim, k, user))
				bodies_each(&sim->nodes[k], user, let_go, &(struct giving_up){ sim, user, &one });
	}
}

static void give_up_on(struct sim_node *n, unsigned user, struct home *h)
{
	struct sim *sim = n->sim;
	struct orphans o;
	struct failure why;
	size_t lost = 0;

	if (orphans_find(h, &n->source, n->directory, &o, &why) != FAIL_NONE)
		sim_broken(sim, "%s cannot look for orphans: %s", n->name, why.text);
	for (size_t i = 0; i < o.n; i++) {
		if (bodies_is_anywhere(sim, &o.at[i].missing))
			continue;
		if (!may_be_lost(sim, &o.at[i].blob) && !is_expired(n, user, &o.at[i].blob))
			sim_broken(sim, "B2: no node has the body of message %.8s, which a thin node has named",
				   oid_hex(&o.at[i].blob).s);
		check_not_held(sim, &o.at[i].blob);
		o.at[lost++] = o.at[i];
	}
	o.n = lost;
	if (lost > 0) {
		sim_say(sim, "%s gives up %zu messages of %s", n->name, lost, sim_users[user]);
		sim->counts.given_up += lost;
		bodies_each(n, user, let_go, &(struct giving_up){ sim, user, &o });
		sim_submit(sim, n->index, user, orphans_removal(&o));
	}
	mem_free(o.at);
}

void bodies_reassemble(struct sim_node *n)
{
	for (unsigned user = 0; user < n->sim->o.users; user++) {
		struct home *h = sim_home(n->sim, n->index, user);
		struct failure why;
		size_t stored = 0;

		if (!h || !sim_is_server(n) || !peers_is_partial(n->store, view_str(sim_users[user])))
			continue;
		if (orphans_reassemble(h, &n->source, &n->rng.rng, &stored, &why) != FAIL_NONE)
			sim_say(n->sim, "%s reassembles nothing: %s", n->name, why.text);
		else if (stored > 0)
			sim_say(n->sim, "%s reassembles %zu messages", n->name, stored);
	}
}

/* (O3) of node/jobs/lost_bodies.h. */
static bool has_caught_up(struct sim *sim, unsigned user, const struct home *h)
{
	for (unsigned i = 0; i < sim->n_nodes; i++) {
		const struct home *theirs = sim_home(sim, i, user);

		if (theirs && sim_is_server(&sim->nodes[i]) && !lanes_cover(home_seen(h), home_seen(theirs)))
			return false;
	}
	return true;
}

/* As in node/jobs/lost_bodies.c, a missing form is replaced by another before any message is given up. */
void bodies_give_up_lost(struct sim *sim)
{
	if (sealed_has_substitutes(sim))
		return;
	for (unsigned i = 0; i < sim->n_nodes; i++)
		if (sim->nodes[i].up)
			note_dropped(&sim->nodes[i]);
	for (unsigned i = 0; i < sim->n_nodes; i++)
		for (unsigned user = 0; user < sim->o.users; user++) {
			struct sim_node *n = &sim->nodes[i];
			struct home *h = sim_home(sim, i, user);

			if (h && sim_is_server(n) && peers_is_partial(n->store, view_str(sim_users[user])) &&
			    has_caught_up(sim, user, h))
				give_up_on(n, user, h);
		}
}

struct inquiry {
	struct need need; /* first: it is cast back */
	const struct sim_node *node;
	struct oid_list absent;
};

static void note_absent(void *inquiry, const struct message *m)
{
	struct inquiry *q = inquiry;

	list_absent(q->node, m, &q->absent);
}

static void end_inquiry(struct need *need)
{
	struct inquiry *q = (struct inquiry *)need;

	oid_list_finish(&q->absent);
	mem_free(need->came);
	mem_free(q);
}

void bodies_ask_all_members(struct sim_node *n)
{
	struct inquiry *q = mem_zalloc(sizeof(*q));

	q->node = n;
	for (unsigned user = 0; user < n->sim->o.users; user++)
		if (peers_is_partial(n->store, view_str(sim_users[user])))
			bodies_each(n, user, note_absent, q);
	q->need = (struct need){ .ids = q->absent.at,
				 .came = mem_zalloc(q->absent.n + 1),
				 .n = (unsigned)q->absent.n,
				 .done = end_inquiry };
	if (q->absent.n > 0)
		peers_need(n->peers, &q->need);
	else
		end_inquiry(&q->need);
}

static void check_readable(void *node, const struct message *m)
{
	struct sim_node *n = node;
	struct failure why;
	struct buf text;

	buf_init(&text, MESSAGE_LEN_MAX);
	if (content_read(&n->source, message_stored(m), &text, &why) == FAIL_NONE)
		bodies_check_bytes(n, &m->blob, buf_view(&text));
	else if (!bodies_missing(n, m).nowhere || !bodies_was_on_lost_disk(n->sim, &m->blob))
		sim_broken(n->sim, "B1: message %.8s cannot be read on %s: %s", oid_hex(&m->blob).s, n->name, why.text);
	else
		check_not_held(n->sim, &m->blob);
	buf_finish(&text);
}

void bodies_check_end(struct sim_node *n)
{
	for (unsigned user = 0; user < n->sim->o.users && !objstore_is_promisor(n->store); user++)
		bodies_each(n, user, check_readable, n);
}
