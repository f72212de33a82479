/* mailbox/op.c - home_apply: from a state and an op to the next state and its commit.
 *
 * An op works on a draft: a copy of the home, and a copy of each mailbox that it touches, once.  A function an op kind
 * does the work; what is common, the stamp before and trees and commit after, is done here.
 *
 *  (O1) A state's clock is one past that of the state before, or the floor of the op's run; every message, mailbox, name, flag
 *       that the op touches takes the stamp (clock, lane), and every mailbox that it touches the HIGHESTMODSEQ of that stamp.
 *  (O2) UIDs only grow: a message that comes in takes uidnext or, once lanes give UIDs, the next of the maker's lane past
 *       it, if the maker is the mailbox's writer; otherwise it is pending.  None is below the floor of the op's run.
 *  (O3) Counts in ".mailbox" are those of the messages in the tree. */
#include <assert.h>

#include "mailbox/draft.h"

#include "lib/base/banned.h"

/* A client knows an account by its address, and UIDVALIDITYs run ahead of the clock by some strides of a lane.  So those
 * of the next user with an address begin this much later; ours. */
#define SUCCESSOR_LEAD_S 16384u
#define SUCCESSOR_FORMAT 6u /* the first state of an older user record has no such lead */

struct op *op_create(enum op_kind kind)
{
	struct op *op = mem_zalloc(sizeof(*op));

	op->refs = 1;
	op->kind = kind;
	arena_init(&op->arena);
	return op;
}

struct op *op_ref(struct op *op)
{
	__atomic_add_fetch(&op->refs, 1, __ATOMIC_RELAXED);
	return op;
}

size_t op_octets(const struct op *op)
{
	size_t octets = sizeof(*op) + op->n_uids * sizeof(op->uids[0]) +
			op->n_blobs * sizeof(op->blobs[0]) + op->n_arrivals * sizeof(op->arrivals[0]) + op->name.len + op->target.len + op->value.len + op->edits.len;

	for (unsigned i = 0; i < op->n_messages; i++)
		octets += sizeof(op->messages[i]) + (op->messages[i].promised ? 0 : op->messages[i].blob->len) +
			  (op->messages[i].parts ? parts_size(op->messages[i].parts) : 0);
	return octets;
}

void op_keep_asked(struct op *op, const struct op_result *result)
{
	lane_set_unref(&op->reachable);
	op->reachable = result->asks ? lane_set_create(&result->asked, 1) : NULL;
	op->run.refused = NULL;
	if (!result->used_run)
		op->run = (struct run_start){ 0 };
}

void op_unref(struct op **at)
{
	struct op *op = *at;

	*at = NULL;
	if (!op || __atomic_sub_fetch(&op->refs, 1, __ATOMIC_ACQ_REL) > 0)
		return;
	for (unsigned i = 0; i < op->n_messages; i++) {
		blob_unref(&op->messages[i].blob);
		parts_unref(&op->messages[i].parts);
	}
	for (unsigned i = 0; i < op->n_forms; i++) {
		parts_unref(&op->forms[i].parts);
		blob_unref(&op->forms[i].whole);
	}
	mem_free(op->forms);
	mem_free(op->messages);
	mem_free(op->arrivals);
	mem_free(op->steps);
	mem_free(op->removals);
	op_unref(&op->next_record);
	lane_set_unref(&op->reachable);
	arena_finish(&op->arena);
	mem_free(op);
}

void op_add_message(struct op *op, struct blob *blob, int64_t date, unsigned flags, const struct view *keywords,
		    unsigned n_keywords)
{
	struct op_message *m;

	op->messages = mem_grow(op->messages, op->n_messages + 1, sizeof(*op->messages));
	m = &op->messages[op->n_messages++];
	*m = (struct op_message){ .blob = blob, .date = date, .flags = flags, .n_keywords = n_keywords };
	m->keywords = arena_alloc(&op->arena, n_keywords * sizeof(struct view));
	for (unsigned i = 0; i < n_keywords; i++)
		m->keywords[i] = arena_copy(&op->arena, keywords[i]);
}

void op_add_form(struct op *op, const struct oid *blob, struct parts *parts)
{
	op->forms = mem_grow(op->forms, op->n_forms + 1, sizeof(*op->forms));
	op->forms[op->n_forms++] = (struct op_form){ *blob, parts, NULL };
}

void op_add_whole_form(struct op *op, struct blob *whole)
{
	op_add_form(op, &whole->id, NULL);
	op->forms[op->n_forms - 1].whole = whole;
}

void op_release_parts(struct op *op)
{
	for (unsigned i = 0; i < op->n_messages; i++) {
		if (!op->messages[i].parts || parts_is_sealed_piece(op->messages[i].parts))
			continue;
		op->messages[i].released = op->messages[i].parts->id;
		parts_unref(&op->messages[i].parts);
	}
}

const struct oid *op_message_stored(const struct op_message *m)
{
	return m->parts ? &m->parts->id : oid_is_none(&m->released) ? &m->blob->id : &m->released;
}

void op_message_add_to_change(const struct op_message *m, struct change *c)
{
	if (m->parts)
		parts_add_to_change(m->parts, c);
	else if (!m->promised)
		change_add_blob(c, m->blob);
}

void op_add_arrival(struct op *op, const struct op_arrival *a)
{
	struct view *keywords = arena_alloc(&op->arena, a->n_keywords * sizeof(*keywords));

	for (unsigned i = 0; i < a->n_keywords; i++)
		keywords[i] = arena_copy(&op->arena, a->keywords[i]);
	if ((op->n_arrivals & (op->n_arrivals - 1)) == 0)
		op->arrivals = mem_grow(op->arrivals, op->n_arrivals ? 2 * (size_t)op->n_arrivals : 1, sizeof(*op->arrivals));
	op->arrivals[op->n_arrivals] = *a;
	op->arrivals[op->n_arrivals++].keywords = keywords;
}

/* Drafts. ------------------------------------------------------------------------------------------------------------- */

/* The draft's own copy of `m`, made when it is first touched (O1). */
struct mailbox *draft_touch(struct draft *d, struct mailbox *m)
{
	for (unsigned i = 0; i < d->n_touched; i++)
		if (d->touched[i] == m || d->originals[i] == m)
			return d->touched[i];
	assert(d->n_touched < DRAFT_TOUCHED_MAX);
	d->originals[d->n_touched] = mailbox_ref(m);
	d->touched[d->n_touched] = mailbox_copy(m);
	if (mailbox_has_had_mail(m))
		draft_record_removals(d, d->touched[d->n_touched]);
	d->touched[d->n_touched]->info.highestmodseq = modseq_of(d->stamp);
	return d->touched[d->n_touched++];
}

struct mailbox *draft_add(struct draft *d, struct mailbox *m)
{
	assert(d->n_touched < DRAFT_TOUCHED_MAX);
	d->originals[d->n_touched] = NULL;
	d->touched[d->n_touched] = m;
	m->info.highestmodseq = modseq_of(d->stamp);
	return d->touched[d->n_touched++];
}

enum fail draft_named(struct draft *d, struct view name, struct mailbox **out, struct failure *why)
{
	struct mailbox *m;
	enum fail f = home_find(d->next, d->source, name, &m, why);

	if (f == FAIL_NONE)
		*out = m;
	return f;
}

/* The mailbox that an op on messages means. */
enum fail draft_selected(struct draft *d, struct mailbox **out, struct failure *why)
{
	if (guid_is_none(&d->op->mailbox))
		return draft_named(d, d->op->name, out, why);
	return home_find_id(d->next, d->source, &d->op->mailbox, out, why);
}

/* Edits. -------------------------------------------------------------------------------------------------------------- */

void edits_add(struct edits *e, uint32_t uid, struct view name, const struct oid *blob)
{
	if (e->n == e->room) {
		e->room = e->room ? e->room * 2 : 16;
		e->at = mem_grow(e->at, e->room, sizeof(e->at[0]));
	}
	e->at[e->n++] = (struct edit){ uid, name, blob ? *blob : (struct oid){ { 0 } } };
}

enum fail draft_edit(struct draft *d, struct mailbox *m, struct edits *e, struct failure *why)
{
	enum fail f = mailbox_edit(m, e->at, e->n, d->source, d->change, why);

	if (f != FAIL_NONE)
		return f;
	e->n = 0;
	if (e == &d->added)
		arena_reset(&d->entries);
	return FAIL_NONE;
}

struct view draft_entry(struct draft *d, const struct message *msg, const struct flag_set *set)
{
	struct buf b;
	struct view name;

	buf_init(&b, TREE_LEN_MAX);
	message_put(&b, msg, set);
	name = arena_copy(&d->entries, buf_view(&b));
	buf_finish(&b);
	return name;
}

/* The whole. ---------------------------------------------------------------------------------------------------------- */

static void write_commit(struct draft *d)
{
	const struct op *op = d->op;
	struct buf subject, trailers;

	buf_init(&subject, COMMIT_LEN_MAX);
	buf_init(&trailers, COMMIT_LEN_MAX);
	subject_put(&subject, d);
	buf_printf(&trailers, "Op: %s\nStamp: ", op_name(op->kind));
	put_stamp_text(&trailers, d->stamp);
	buf_putc(&trailers, '\n');
	home_write_commit(d->next, &d->was->commit, oid_is_none(&d->was->commit) ? 0 : 1, op->author, op->node, op->time,
			  buf_view(&subject), buf_view(&trailers), d->change);
	buf_finish(&subject);
	buf_finish(&trailers);
}

static enum fail write_state(struct draft *d, struct failure *why)
{
	enum fail f;

	for (unsigned i = 0; i < d->n_touched; i++) {
		mailbox_write(d->touched[i], d->change);
		home_put_mailbox(d->next, d->touched[i]);
	}
	f = home_write(d->next, d->change, why);
	if (f == FAIL_NONE)
		write_commit(d);
	return f;
}

static enum fail run(struct draft *d, struct failure *why)
{
	if (d->op->steps)
		return run_batch(d, why);
	switch (d->op->kind) {
	case OP_DELIVER:
	case OP_APPEND:
		return d->op->places ? run_sorted(d, why) : run_add(d, why);
	case OP_COPY:
	case OP_MOVE:
		return run_copy(d, why);
	case OP_FLAGS:
		return run_flags(d, why);
	case OP_EXPUNGE:
		return run_expunge(d, why);
	case OP_CREATE:
		return run_create(d, why);
	case OP_DELETE:
		return run_delete(d, why);
	case OP_RENAME:
		return run_rename(d, why);
	case OP_SUBSCRIBE:
		return run_subscribe(d, why);
	case OP_SPECIAL_USE:
		return run_special_use(d, why);
	case OP_SETTING:
		return run_setting(d, why);
	case OP_FIRST:
		return run_first(d, why);
	case OP_SETTLE:
		return run_settle(d, why);
	case OP_SHARE:
		return run_share(d, why);
	case OP_FORMAT:
		d->result->changed = false;
		return FAIL_NONE;
	case OP_UNDELETE:
		return run_undelete(d, why);
	case OP_FORGET:
		return run_forget(d, why);
	case OP_PURGE:
		return run_purge(d, why);
	case OP_PURGED:
		return run_purged(d, why);
	case OP_RECORD:
		return run_record(d, why);
	case OP_IMPORT:
		return run_import(d, why);
	case OP_STORE:
		return run_store(d, why);
	case OP_REPLACE:
		return run_replace(d, why);
	}
	assert(false);
	return FAIL_REFUSED;
}

static void draft_begin(struct draft *d, struct home *h, const struct op *op, struct change *c, struct op_result *result)
{
	bool used_run;

	*d = (struct draft){ .op = op, .was = home_ref(h), .next = home_copy(h), .change = c, .result = result };
	arena_init(&d->arena);
	arena_init(&d->entries);
	arena_init(&d->graves);
	used_run = home_advance(d->next, op->lane, &op->run);
	d->stamp = (struct stamp){ d->next->clock, op->lane };
	d->uid_floor = op->run.floor;
	d->shared = home_is_shared(h);
	d->keeps = op->on;
	*result = (struct op_result){ .changed = true, .modseq = modseq_of(d->stamp), .used_run = used_run };
	result->skips_numbers = op->run.refused && op->run.refused->clock > h->clock;
	arena_init(&result->arena);
}

static void draft_end(struct draft *d)
{
	for (unsigned i = 0; i < d->n_touched; i++) {
		mailbox_unref(&d->originals[i]);
		mailbox_unref(&d->touched[i]);
	}
	mem_free(d->added.at);
	mem_free(d->removed.at);
	mem_free(d->buried.at);
	mailbox_unref(&d->apart);
	deleted_mailboxes_destroy(&d->deleted);
	pending_unref(&d->pending);
	home_unref(&d->next);
	home_unref(&d->was);
	arena_finish(&d->entries);
	arena_finish(&d->graves);
	arena_finish(&d->arena);
}

/* Forgets what a failed attempt put into the change, so that it may be made again. */
static void undo(struct change *c, size_t n_objects, size_t n_blobs)
{
	c->n_objects = n_objects;
	while (c->n_blobs > n_blobs)
		blob_unref(&c->blobs[--c->n_blobs]);
}

/* Pieces. ------------------------------------------------------------------------------------------------------------- */

struct applying {
	struct draft draft;
	size_t n_objects, n_blobs; /* of the change before */
	bool made;                 /* the result is the caller's */
};

struct applying *applying_create(struct home *h, const struct op *op, struct change *c, struct op_result *result)
{
	struct applying *a = mem_alloc(sizeof(*a));

	draft_begin(&a->draft, h, op, c, result);
	a->n_objects = c->n_objects;
	a->n_blobs = c->n_blobs;
	a->made = false;
	return a;
}

static void begin_anew(struct applying *a)
{
	struct draft was = a->draft;

	undo(was.change, a->n_objects, a->n_blobs);
	arena_finish(&was.result->arena);
	draft_begin(&a->draft, was.was, was.op, was.change, was.result);
	draft_end(&was);
}

enum fail applying_run(struct applying *a, struct source *s, struct home **next, struct failure *why)
{
	struct draft *d = &a->draft;
	enum fail f;

	if (d->was->clock >= CLOCK_MAX)
		return fail_with(why, FAIL_REFUSED, "the account's change counter is exhausted");
	d->source = s;
	d->rests = false;
	f = run(d, why);
	if (f == FAIL_NONE && d->result->changed)
		f = write_state(d, why);
	if (f == FAIL_AGAIN && !d->pass.mailbox)
		begin_anew(a);
	if (f != FAIL_NONE)
		return f;
	a->made = true;
	if (d->result->changed) {
		d->change->frees |= d->op->kind == OP_FORGET || d->op->kind == OP_PURGE || d->op->kind == OP_STORE ||
				    (!d->keeps && (d->op->kind == OP_EXPUNGE || d->op->kind == OP_DELETE || d->op->kind == OP_REPLACE));
		*next = home_ref(d->next);
		return FAIL_NONE;
	}
	undo(d->change, a->n_objects, a->n_blobs);
	d->result->modseq = 0;
	*next = home_ref(d->was);
	return FAIL_NONE;
}

void applying_destroy(struct applying **at)
{
	struct applying *a = *at;

	*at = NULL;
	if (!a)
		return;
	if (!a->made) {
		undo(a->draft.change, a->n_objects, a->n_blobs);
		arena_finish(&a->draft.result->arena);
	}
	draft_end(&a->draft);
	mem_free(a);
}

enum fail home_apply(struct home *h, struct source *s, const struct op *op, struct home **next, struct change *c,
		     struct op_result *result, struct failure *why)
{
	struct applying *a = applying_create(h, op, c, result);
	enum fail f;

	do
		f = applying_run(a, s, next, why);
	while (f == FAIL_AGAIN && a->draft.rests);
	applying_destroy(&a);
	return f;
}

/* Returns how many accounts had the address before the one with this key: 1 for ada+2@example.org (user_names.h). */
static uint32_t count_predecessors(struct view key)
{
	struct view local = view_cut(&key, '@');
	uint64_t number;

	(void)view_cut(&local, '+');
	return view_decimal(local, UINT16_MAX, &number) && number > 0 ? (uint32_t)number - 1 : 0;
}

uint32_t home_first_lead(struct view user, uint32_t lane)
{
	return count_predecessors(user) * SUCCESSOR_LEAD_S + (FIRST_MAILBOXES << lane_bits(lane));
}

void home_first(struct view user, const struct home_beginning *from, struct home **out, struct change *c)
{
	struct home *empty = home_empty();
	struct source nothing = { 0 }; /* there is nothing to be read */
	struct op *op = op_create(OP_FIRST);
	struct op_result result;
	struct buf name;
	struct oid sum;
	enum fail f;

	buf_init(&name, 4096);
	buf_put(&name, user);
	buf_printf(&name, " %lld ", (long long)from->created);
	put_stamp_text(&name, from->origin);
	sum = object_id(OBJECT_BLOB, buf_view(&name));
	memcpy(op->seed.at, sum.at, GUID_LEN);
	buf_finish(&name);
	op->time = from->created;
	op->author = user;
	op->node = VIEW("posthorn");
	op->lane = from->origin.lane;
	op->on = from->shared;
	op->format = from->format;
	if (from->format >= SUCCESSOR_FORMAT && count_predecessors(user) > 0)
		empty->uidvalidity = (uint32_t)from->created + count_predecessors(user) * SUCCESSOR_LEAD_S;
	f = home_apply(empty, &nothing, op, out, c, &result, NULL);
	assert(f == FAIL_NONE);
	arena_finish(&result.arena);
	op_unref(&op);
	home_unref(&empty);
}
