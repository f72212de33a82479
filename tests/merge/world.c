#include "world.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>

#include "forms.h"
#include "mailbox/op.h"
#include "mailbox/seal/seal.h"
#include "mailbox/state.h"
#include "merge/merge.h"
#include "private.h"
#include "tables.h"
#include "world_state.h"
#include "objstore/format.h"

#include "../unit/lanes_help.h"

#include "lib/base/banned.h"

char broken_text[600];

static uint32_t below(struct world *w, uint32_t n)
{
	uint32_t r;

	w->rng.rng.fill(&w->rng.rng, &r, sizeof(r));
	return r % n;
}

/* Instances. ------------------------------------------------------------------------------------------------------- */

static void note(struct instances *s, const struct message *m)
{
	if (s->n == s->room) {
		s->room = s->room ? s->room * 2 : 64;
		s->at = mem_grow(s->at, s->room, sizeof(s->at[0]));
	}
	s->at[s->n++] = (struct instance){ .guid = m->guid, .origin = m->origin };
}

static bool has_guid(const struct instances *s, const struct guid *g)
{
	for (size_t i = 0; i < s->n; i++)
		if (guid_equal(&s->at[i].guid, g))
			return true;
	return false;
}

static bool has_instance(const struct instances *s, const struct instance *x)
{
	for (size_t i = 0; i < s->n; i++)
		if (guid_equal(&s->at[i].guid, &x->guid) && s->at[i].origin.clock == x->origin.clock &&
		    s->at[i].origin.lane == x->origin.lane)
			return true;
	return false;
}

/* Has every way in which the message came into a mailbox been taken back?  Two ways that met in one mailbox are one
 * message with the newer origin, so one of them alone says nothing. */
static bool is_dead(const struct world *w, const struct guid *guid)
{
	for (size_t i = 0; i < w->made.n; i++)
		if (guid_equal(&w->made.at[i].guid, guid) && !has_instance(&w->removed, &w->made.at[i]))
			return false;
	return true;
}

/* What nodes do. --------------------------------------------------------------------------------------------------- */

static const char *const box_names[] = { "INBOX", "INBOX", "INBOX", "INBOX", "A",   "B",
					 "A/x",   "A/y",   "B/x",   "C/d/e", "Sent" };
#define N_NAMES (sizeof(box_names) / sizeof(box_names[0]))

static struct view some_name(struct world *w)
{
	return view_str(box_names[below(w, N_NAMES)]);
}

static uint32_t table_below(struct world *w, uint32_t n)
{
	return (uint32_t)rng_below(&w->table_rng.rng, n);
}

static uint16_t reachable(const struct world *w, unsigned i)
{
	uint16_t mask = 0;

	for (unsigned k = 0; k < w->n_nodes; k++)
		if (w->group[k] == w->group[i])
			mask |= (uint16_t)(1u << k);
	return mask;
}

static struct op *made_on(struct world *w, unsigned i, struct op *op)
{
	op->time = 1732287159 + (int64_t)w->steps_done;
	op->author = VIEW("a@example.org");
	op->node = VIEW("north");
	op->lane = (uint8_t)i;
	op->writer = (uint8_t)i;
	op->reachable = lane_set_of_bits(reachable(w, i));
	w->rng.rng.fill(&w->rng.rng, op->seed.at, GUID_LEN);
	return op;
}

static struct op *op_on(struct world *w, unsigned i, enum op_kind kind)
{
	return made_on(w, i, op_create(kind));
}

/* Calls note() for what is in a mailbox of `h`, less what is in the same of `without` too. */
static void note_messages(struct world *w, struct instances *to, struct mailbox *m, struct mailbox *without)
{
	struct mailbox_cursor c;
	const struct pending *pending;
	struct message msg, same;

	mailbox_seek_uid(m, 1, &c);
	while (mailbox_next(&c, &w->memory.source, &msg, NULL, NULL) == FAIL_NONE)
		if (!without || mailbox_message(without, &w->memory.source, msg.uid, &same, NULL) != FAIL_NONE)
			note(to, &msg);
	if (without || mailbox_pending(m, &w->memory.source, &pending, NULL) != FAIL_NONE)
		return;
	for (size_t k = 0; k < pending->n; k++) {
		pending_message(&pending->at[k], &msg);
		note(to, &msg);
	}
}

/* Notes what the op takes out of mailboxes, and what the rename of INBOX makes. */
static void note_removed(struct world *w, unsigned i, const struct op *op, struct home *next)
{
	struct mailbox *m, *after = NULL, *made;

	if (op->kind != OP_EXPUNGE && op->kind != OP_MOVE && op->kind != OP_DELETE && op->kind != OP_RENAME)
		return;
	if (home_find(w->nodes[i], &w->memory.source, op->name, &m, NULL) != FAIL_NONE)
		return;
	if (home_find_id(next, &w->memory.source, &mailbox_info(m)->id, &after, NULL) != FAIL_NONE)
		after = NULL;
	note_messages(w, &w->removed, m, after);
	if (op->kind == OP_DELETE)
		box_of(w, mailbox_info(m))->deleted = true;
	if (op->kind == OP_RENAME && mailbox_name_is_inbox(op->name) &&
	    home_find(next, &w->memory.source, op->target, &made, NULL) == FAIL_NONE)
		note_messages(w, &w->made, made, NULL);
}

/* Notes what the op has put into deleted mail with its octets. */
static void note_buried(struct world *w, const struct op *op, struct home *next)
{
	struct mailbox *m, *deleted;
	struct mailbox_cursor c;
	struct message msg;

	if (op->kind != OP_EXPUNGE || home_find(next, &w->memory.source, op->name, &m, NULL) != FAIL_NONE)
		return;
	deleted = deleted_of(w, m);
	mailbox_seek_uid(deleted, 1, &c);
	while (mailbox_next(&c, &w->memory.source, &msg, NULL, NULL) == FAIL_NONE)
		if (msg.deleted.clock == next->clock && msg.size) {
			note(&w->buried, &msg);
			w->buried.at[w->buried.n - 1].mailbox = mailbox_info(m)->id;
		} else if (msg.deleted.clock == next->clock) {
			note(&w->drafts, &msg);
		}
}

static void note_made(struct world *w, const struct op_result *r, const struct home *next, unsigned i)
{
	for (unsigned k = 0; k < r->n; k++)
		note(&w->made, &(struct message){ .guid = r->guids[k], .origin = { next->clock, (uint8_t)i } });
}

static void run(struct world *w, unsigned i, struct op *op)
{
	struct change *c = change_create();
	struct op_result result;
	struct home *next = NULL;
	struct failure why = { 0 };

	if (home_apply(w->nodes[i], &w->memory.source, op, &next, c, &result, &why) == FAIL_NONE) {
		memory_take(&w->memory, c);
		if (op->kind == OP_STORE)
			forms_check_store(w, op, w->nodes[i], next);
		else
			note_made(w, &result, next, i);
		for (unsigned k = 0; op->kind == OP_DELIVER && op->on && k < result.n; k++)
			note(&w->again, &(struct message){ .guid = result.guids[k] });
		note_removed(w, i, op, next);
		note_buried(w, op, next);
		arena_finish(&result.arena);
		show(w, i, next);
	} else if (why.class != FAIL_NOTFOUND && why.class != FAIL_EXISTS && why.class != FAIL_REFUSED) {
		BREAK(w, "an op failed: %s", why.text);
	}
	change_destroy(&c);
	op_unref(&op);
}

static void do_deliver(struct world *w, unsigned i)
{
	struct op *op = op_on(w, i, below(w, 2) ? OP_DELIVER : OP_APPEND);
	struct view words[2] = { VIEW("$Junk"), below(w, 2) ? VIEW("work") : VIEW("Work") };
	char text[40];

	op->name = some_name(w);
	if (op->kind == OP_DELIVER && w->last.mailbox.len > 0 && below(w, 4) == 0) { /* one guid, other octets */
		op->seed = w->last.seed;
		op->name = w->last.mailbox;
		op->on = true;
	}
	w->last.seed = op->seed;
	w->last.mailbox = op->name;
	for (unsigned k = 0, n = 1 + below(w, 3); k < n; k++) {
		snprintf(text, sizeof(text), "message %u", below(w, 1000000));
		op_add_message(op, blob_create(view_str(text)), 1000, below(w, 2) ? FLAG_SEEN : 0, words, below(w, 3));
	}
	forms_cut_some(w, i, op);
	run(w, i, op);
}

static void do_select(struct world *w, unsigned i, enum op_kind kind)
{
	struct op *op = op_on(w, i, kind);
	struct mailbox *m = NULL;
	struct uid_range range;
	struct view words[] = { below(w, 2) ? VIEW("work") : VIEW("WORK"), VIEW("$Junk") };
	struct view name = some_name(w);
	uint32_t uidnext;

	op->name = name;
	if (home_find(w->nodes[i], &w->memory.source, op->name, &m, NULL) != FAIL_NONE) {
		op_unref(&op);
		return;
	}
	uidnext = mailbox_info(m)->uidnext;
	range.first = 1 + below(w, uidnext);
	range.last = range.first + below(w, 40);
	op->uids = &range;
	op->n_uids = 1;
	op->target = some_name(w);
	op->flag_mode = (enum flag_mode)below(w, 3);
	op->flags = 1u << below(w, 5);
	op->keywords = words;
	op->n_keywords = below(w, 3);
	op->on = w->keeps || table_below(w, 8) > 0;
	if (kind == OP_EXPUNGE) {
		op->kind = OP_FLAGS;
		op->flag_mode = FLAGS_ADD;
		op->flags = FLAG_DELETED;
		op->n_keywords = 0;
	}
	run(w, i, op);
	if (kind != OP_EXPUNGE)
		return;
	op = op_on(w, i, OP_EXPUNGE);
	op->on = w->keeps || table_below(w, 8) > 0;
	op->name = name;
	op->uids = &range;
	op->n_uids = 1;
	run(w, i, op);
}

static void do_mailboxes(struct world *w, unsigned i)
{
	static const enum op_kind kinds[] = { OP_CREATE, OP_CREATE,    OP_DELETE,  OP_RENAME,
					      OP_RENAME, OP_SUBSCRIBE, OP_SETTING, OP_SPECIAL_USE };
	struct op *op;

	if (w->n_boxes > BOXES_MAX - FILLERS + w->n_fillers - 8)
		return;
	op = op_on(w, i, kinds[below(w, sizeof(kinds) / sizeof(kinds[0]))]);
	op->name = some_name(w);
	op->target = some_name(w);
	op->on = below(w, 2);
	op->on |= w->keeps && op->kind == OP_DELETE;
	op->special_use = below(w, 3) ? SPECIAL_NONE : SPECIAL_SENT;
	op->value = below(w, 3) ? some_name(w) : VIEW_NONE;
	run(w, i, op);
}

static void settle(struct world *w, unsigned i, bool impatient)
{
	for (unsigned k = 0; k < home_mailboxes(w->nodes[i], ONLY_MAIL); k++) {
		struct mailbox *m = NULL;
		unsigned writer;

		if (home_mailbox(w->nodes[i], &w->memory.source, k, &m, NULL) != FAIL_NONE || !mailbox_has_pending(m))
			continue;
		writer = mailbox_writer(m);
		if (writer == i || !(reachable(w, i) >> writer & 1) || impatient) {
			struct op *op = op_on(w, i, OP_SETTLE);

			op->mailbox = mailbox_info(m)->id;
			run(w, i, op);
		}
	}
}

/* Tables. ---------------------------------------------------------------------------------------------------------- */

static void edit(struct world *w, unsigned i, const struct table_edit *e)
{
	struct change *c = change_create();
	struct home *next = table_edit(w->nodes[i], &w->memory.source, i, e, c);

	memory_take(&w->memory, c);
	change_destroy(&c);
	show(w, i, next);
}

static void name_record(unsigned record, char out[24])
{
	snprintf(out, 24, "record %u", record);
}

/* Takes deleted mail of some mailbox back, or forgets what is old. */
static void do_deleted(struct world *w, unsigned i)
{
	static struct uid_range range;
	struct op *op;

	if (!w->keeps && table_below(w, 3) == 0) {
		op = op_on(w, i, OP_FORGET);
		op->before = op->time - (int64_t)table_below(w, 100);
	} else {
		op = op_on(w, i, OP_UNDELETE);
		op->mailbox = w->boxes[table_below(w, w->n_boxes)].id;
		range.first = 1 + table_below(w, 600);
		range.last = table_below(w, 3) ? range.first + 40 : UID_LAST;
		op->on = table_below(w, 2);
		op->uids = &range;
		op->n_uids = 1;
	}
	run(w, i, op);
}

static void do_sharing(struct world *w, unsigned i)
{
	struct op *op = private_op(w->nodes[i], &w->memory.source, &w->sharing_rng.rng);

	if (!op)
		return;
	op->time = 1732287159 + (int64_t)w->steps_done;
	op->author = VIEW("a@example.org");
	op->node = VIEW("north");
	op->lane = (uint8_t)i;
	run(w, i, op);
}

static void do_store(struct world *w, unsigned i)
{
	struct op *op = op_on(w, i, OP_STORE);

	forms_fill_store(w, i, op);
	run(w, i, op);
}

static void do_key(struct world *w, unsigned i)
{
	run(w, i, made_on(w, i, forms_key_op(w)));
}

/* Some records have one maker, and are checked at the end; others are made everywhere. */
static void do_table(struct world *w, unsigned i)
{
	static const char *const keys[] = { "state", "next", "each-recipient" }, *const values[] = { "a", "b", "c" };
	static const char *const common[] = { "x", "y" }, *const octets[] = { NULL, NULL, "one", "another" };
	struct table_edit e = { .table = ".queue",
				.key = keys[table_below(w, 3)],
				.value = values[table_below(w, 3)],
				.beside = octets[table_below(w, 4)] };
	unsigned record = table_below(w, RECORDS_MAX);
	bool is_new = record >= w->n_records;
	char name[24];

	if (table_below(w, 3) == 0) {
		e.table = table_below(w, 2) ? ".queue" : ".a";
		e.name = common[table_below(w, 2)];
		e.value = table_below(w, 3) ? e.value : NULL;
		edit(w, i, &e);
		return;
	}
	if (is_new)
		record = w->n_records++;
	name_record(record, name);
	e.name = name;
	if (!is_new) {
		if (!table_has(w->nodes[i], &w->memory.source, e.table, name))
			return;
		if (table_below(w, 2)) {
			e.value = NULL;
			w->record_removed[record] = true;
		}
	}
	edit(w, i, &e);
}

/* P3. */
static void check_records(struct world *w)
{
	for (unsigned record = 0; record < w->n_records; record++) {
		char name[24];

		name_record(record, name);
		if (table_has(w->nodes[0], &w->memory.source, ".queue", name) == w->record_removed[record])
			BREAK(w, "P3: %s %s", name, w->record_removed[record] ? "came back from the dead" : "was lost");
	}
}

/* Hearing. --------------------------------------------------------------------------------------------------------- */

static struct home *join_of(struct world *w, struct home *x, struct home *y)
{
	struct change *c = change_create();
	struct join_report report;
	struct home *out = NULL;
	struct failure why = { 0 };

	if (home_join(x, y, &w->memory.source, &out, c, &report, &why) != FAIL_NONE) {
		BREAK(w, "a join failed: %s", why.text);
		out = home_ref(x);
	} else if (report.retired) {
		BREAK(w, "a UID was given twice");
	}
	memory_take(&w->memory, c);
	change_destroy(&c);
	return out;
}

/* As the store has it, it is the same. */
static void check_stored(struct world *w, struct home *h)
{
	struct home *read = NULL;
	struct failure why = { 0 };

	if (home_load(&w->memory.source, home_commit(h), &read, &why) != FAIL_NONE)
		BREAK(w, "a joined state cannot be read: %s", why.text);
	else if (read->clock != h->clock || read->modseq != h->modseq || read->time != h->time ||
		 !lanes_equal(&read->seen, &h->seen) || read->uidvalidity != h->uidvalidity ||
		 !home_knows(read, home_modseq(h)))
		BREAK(w, "a joined state is read as another");
	home_unref(&read);
}

static void check_private(struct world *w, struct home *joined, struct home *x, struct home *y)
{
	struct home *const sides[2] = { x, y };
	struct buf why;

	buf_init(&why, 1000);
	if (private_is_open(joined, sides, &w->memory.source, &why))
		BREAK(w, "A1: %.*s", VIEW_FMT(buf_view(&why)));
	buf_finish(&why);
}

static void receive(struct world *w, unsigned i, struct home *other)
{
	struct home *one = join_of(w, w->nodes[i], other), *two = join_of(w, other, w->nodes[i]);

	if (!oid_equal(home_commit(one), home_commit(two)))
		BREAK(w, "P6: a join depends on which side comes first");
	home_unref(&two);
	two = join_of(w, one, other);
	if (!oid_equal(home_commit(one), home_commit(two)))
		BREAK(w, "P6: a join changes when one of its sides arrives again");
	check_stored(w, one);
	check_private(w, one, w->nodes[i], other);
	if (w->has_forms)
		forms_check_join(w, one, w->nodes[i], other);
	home_unref(&two);
	if (oid_equal(home_commit(one), home_commit(w->nodes[i])))
		home_unref(&one);
	else
		show(w, i, one);
}

static void send(struct world *w, unsigned i)
{
	unsigned to = below(w, w->n_nodes);

	if (to == i || w->group[to] != w->group[i] || w->n_flying == FLYING_MAX)
		return;
	w->flying[w->n_flying].state = home_ref(w->nodes[i]);
	w->flying[w->n_flying++].to = to;
}

static void arrive(struct world *w)
{
	unsigned k;
	struct home *state;

	if (!w->n_flying)
		return;
	k = below(w, w->n_flying);
	state = w->flying[k].state;
	if (below(w, 10))
		receive(w, w->flying[k].to, state);
	home_unref(&state);
	w->flying[k] = w->flying[--w->n_flying];
}

/* The whole. ------------------------------------------------------------------------------------------------------- */

static void first_states(struct world *w)
{
	bool twice = below(w, 4) == 0; /* the user was made on both sides of a cut */

	for (unsigned i = 0; i < w->n_nodes; i++) {
		struct change *c = change_create();
		struct stamp origin = { 1, (uint8_t)(twice && i % 2) };
		struct home *h;

		home_first(VIEW("a@example.org"), &(struct home_beginning){ origin, 1732287159, true, w->format }, &h, c);
		memory_take(&w->memory, c);
		change_destroy(&c);
		show(w, i, h);
	}
}

static void create_fillers(struct world *w)
{
	for (unsigned i = 0; i < 2 * w->n_fillers; i++) {
		struct op *op = op_on(w, 0, i % 2 ? OP_SUBSCRIBE : OP_CREATE);
		char name[32];

		(void)snprintf(name, sizeof(name), "filler%u", i / 2);
		op->name = arena_copy(&op->arena, view_str(name));
		op->on = i % 2;
		run(w, 0, op);
	}
}

/* The state, read back with the help of another, has the tree that it would have without a history. */
static void check_layout(struct world *w, const struct home *h, const struct home *known)
{
	struct change *c = change_create();
	struct home *read = NULL;

	if (home_load_after(&w->memory.source, home_commit(h), known, &read, NULL) == FAIL_NONE) {
		fanout_finish(&read->entry_shards);
		fanout_finish(&read->line_shards);
		read->settings = (struct oid){ 0 };
	}
	if (!read || home_write(read, c, NULL) != FAIL_NONE || !oid_equal(home_tree(read), home_tree(h)))
		BREAK(w, "the layout of a state depends on its history");
	home_unref(&read);
	change_destroy(&c);
}

static void step(struct world *w)
{
	unsigned i = below(w, w->n_nodes), dice = below(w, 100);

	if (dice < 20)
		do_deliver(w, i);
	else if (dice < 34)
		do_select(w, i, OP_FLAGS);
	else if (dice < 39)
		do_select(w, i, OP_EXPUNGE);
	else if (dice < 45)
		do_select(w, i, below(w, 2) ? OP_MOVE : OP_COPY);
	else if (dice < 52)
		do_mailboxes(w, i);
	else if (dice < 76)
		send(w, i);
	else if (dice < 90)
		arrive(w);
	else if (dice < 93)
		settle(w, i, below(w, 10) == 0);
	else if (dice < 97)
		wander(w, i);
	else
		for (unsigned k = 0; k < w->n_nodes; k++)
			w->group[k] = below(w, 2);
	if (table_below(w, 8) == 0)
		do_table(w, table_below(w, w->n_nodes));
	if (table_below(w, 20) == 0)
		do_deleted(w, table_below(w, w->n_nodes));
	if (rng_below(&w->sharing_rng.rng, 12) == 0)
		do_sharing(w, (unsigned)rng_below(&w->sharing_rng.rng, w->n_nodes));
	if (w->has_forms && rng_below(&w->form_rng.rng, 8) == 0)
		do_store(w, (unsigned)rng_below(&w->form_rng.rng, w->n_nodes));
	if (w->keys && rng_below(&w->form_rng.rng, 16) == 0)
		do_key(w, (unsigned)rng_below(&w->form_rng.rng, w->n_nodes));
	if (w->n_fillers > 0)
		check_layout(w, w->nodes[i], w->nodes[(i + 1) % w->n_nodes]);
	w->steps_done++;
}

static bool is_done(struct world *w)
{
	for (unsigned i = 1; i < w->n_nodes; i++)
		if (!oid_equal(home_commit(w->nodes[0]), home_commit(w->nodes[i])))
			return false;
	for (unsigned k = 0; k < home_mailboxes(w->nodes[0], ONLY_MAIL); k++) {
		struct mailbox *m = NULL;

		if (home_mailbox(w->nodes[0], &w->memory.source, k, &m, NULL) != FAIL_NONE || mailbox_has_pending(m))
			return false;
	}
	return true;
}

static void heal(struct world *w)
{
	memset(w->group, 0, sizeof(w->group));
	for (unsigned round = 0; !is_done(w) && !w->broken; round++) {
		if (round == ROUNDS_MAX)
			BREAK(w, "P6: the nodes do not converge");
		for (unsigned k = 0; k < w->n_nodes * w->n_nodes; k++) {
			unsigned a = below(w, w->n_nodes), b = below(w, w->n_nodes);

			if (a != b)
				receive(w, b, w->nodes[a]);
		}
		for (unsigned i = 0; i < w->n_nodes; i++)
			settle(w, i, false);
	}
}

/* P3. */
static void check_messages(struct world *w)
{
	struct instances left = { 0 };

	for (unsigned k = 0; k < home_mailboxes(w->nodes[0], ONLY_MAIL); k++) {
		struct mailbox *m = NULL;
		struct mailbox_cursor c;
		struct message msg;

		if (home_mailbox(w->nodes[0], &w->memory.source, k, &m, NULL) != FAIL_NONE)
			continue;
		mailbox_seek_uid(m, 1, &c);
		while (mailbox_next(&c, &w->memory.source, &msg, NULL, NULL) == FAIL_NONE) {
			note(&left, &msg);
			if (is_dead(w, &msg.guid) && !has_guid(&w->again, &msg.guid))
				BREAK(w, "P3: UID %u of %.*s (%02x%02x) came back from the dead", msg.uid,
				      VIEW_FMT(mailbox_info(m)->name), msg.guid.at[0], msg.guid.at[1]);
		}
	}
	for (size_t i = 0; i < w->made.n; i++)
		if (!has_guid(&w->removed, &w->made.at[i].guid) && !has_guid(&left, &w->made.at[i].guid))
			BREAK(w, "P3: message %02x%02x was lost", w->made.at[i].guid.at[0], w->made.at[i].guid.at[1]);
	mem_free(left.at);
}

static void note_octets(struct world *w, struct instances *to, struct mailbox *m)
{
	const struct pending *pending;
	struct mailbox_cursor c;
	struct message msg;

	mailbox_seek_uid(m, 1, &c);
	while (mailbox_next(&c, &w->memory.source, &msg, NULL, NULL) == FAIL_NONE)
		if (msg.size)
			note(to, &msg);
	if (mailbox_pending(m, &w->memory.source, &pending, NULL) != FAIL_NONE)
		return;
	for (size_t k = 0; k < pending->n; k++) {
		pending_message(&pending->at[k], &msg);
		note(to, &msg);
	}
}

static bool was_deleted(const struct world *w, const struct guid *mailbox)
{
	for (unsigned i = 0; i < w->n_boxes; i++)
		if (guid_equal(&w->boxes[i].id, mailbox))
			return w->boxes[i].deleted;
	return true;
}

/* What was expunged is there, or can be had back; but for that of a mailbox that became part of another, or that a node
 * deleted which may not have known of it. */
static void check_buried(struct world *w)
{
	struct deleted_mailboxes *mailboxes = NULL;
	struct instances left = { 0 };
	struct mailbox *m = NULL;
	int64_t time;

	for (unsigned k = 0; k < home_mailboxes(w->nodes[0], ONLY_MAIL); k++) {
		if (home_mailbox(w->nodes[0], &w->memory.source, k, &m, NULL) != FAIL_NONE)
			continue;
		note_octets(w, &left, m);
		note_octets(w, &left, deleted_of(w, m));
	}
	if (home_deleted(w->nodes[0], &w->memory.source, &mailboxes, NULL) != FAIL_NONE)
		BREAK(w, "deleted mailboxes cannot be read");
	for (unsigned k = 0; k < deleted_mailboxes_count(mailboxes); k++) {
		if (deleted_mailbox(mailboxes, k, &w->memory.source, &m, &time, NULL) != FAIL_NONE)
			continue;
		note_octets(w, &left, m);
		note_octets(w, &left, deleted_of(w, m));
	}
	for (size_t i = 0; i < w->buried.n; i++) {
		const struct instance *b = &w->buried.at[i];

		if (!has_guid(&left, &b->guid) && !has_guid(&w->drafts, &b->guid) && !was_deleted(w, &b->mailbox))
			BREAK(w, "expunged message %02x%02x cannot be had back", b->guid.at[0], b->guid.at[1]);
	}
	deleted_mailboxes_destroy(&mailboxes);
	mem_free(left.at);
}

static bool any_absorbed(const struct world *w)
{
	for (unsigned i = 0; i < home_line_count(w->nodes[0]); i++)
		if (view_equal(home_line_at(w->nodes[0], i)->key, VIEW("absorbed")))
			return true;
	return false;
}

static void finish(struct world *w)
{
	for (unsigned i = 0; i < w->n_nodes; i++)
		home_unref(&w->nodes[i]);
	while (w->n_flying)
		home_unref(&w->flying[--w->n_flying].state);
	for (unsigned i = 0; i < w->n_boxes; i++) {
		mem_free(w->boxes[i].names);
		for (unsigned k = 0; k <= WORLD_NODES; k++)
			mem_free(w->boxes[i].shown[k].at);
		for (unsigned k = 0; k < WORLD_NODES; k++)
			mem_free(w->boxes[i].lagging[k].uids);
	}
	mem_free(w->made.at);
	mem_free(w->again.at);
	mem_free(w->removed.at);
	mem_free(w->buried.at);
	mem_free(w->drafts.at);
	seal_keys_unref(&w->keys);
	memory_finish(&w->memory);
}

const char *world_run(uint64_t seed, const struct world_options *o)
{
	static struct world w;

	w = (struct world){ .n_nodes = 2 + (unsigned)(seed % 4), .verbose = o->verbose };
	w.format = 1 + (unsigned)(seed / 16 % FORMAT_MAX);
	w.keeps = seed / 4 % 4 > 1;
	if (seed % 13 == 12) {
		w.n_fillers = FILLERS;
	} else if (seed % 3 == 0) {
		w.has_forms = true;
	}
	rng_seed(&w.form_rng, seed ^ UINT64_C(0xa5a5a5a5));
	rng_seed(&w.rng, seed);
	rng_seed(&w.table_rng, ~seed);
	rng_seed(&w.sharing_rng, seed ^ UINT64_C(0x5a5a5a5a));
	memory_init(&w.memory);
	if (w.has_forms && seed % 9 == 3)
		forms_enable_sealing(&w);
	first_states(&w);
	create_fillers(&w);
	for (unsigned i = 0; i < (o->steps ? o->steps : 250) && !w.broken; i++)
		step(&w);
	if (!w.broken)
		heal(&w);
	if (!w.broken)
		check_messages(&w);
	if (!w.broken)
		check_records(&w);
	if (!w.broken && w.keeps && !any_absorbed(&w))
		check_buried(&w);
	if (!w.broken)
		wander(&w, 0);
	finish(&w);
	return w.broken;
}
