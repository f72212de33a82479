/* replicate/keeper_cut.c - gives the messages of an op their stored form (mailbox/parts.h), off the event loop: large
 * ones are cut into pieces, and in a sealed account all are encrypted.
 *
 * The account's later ops wait, so their order is kept.  An op whose messages come already cut, as those of a delivery
 * do, needs no job unless they must be sealed.
 *
 * (F1) No op is applied to a sealed account with a message that is not sealed to its current key, so plaintext reaches
 *      neither the journal nor peers.
 * (F2) Small messages are sealed as soon as their op is submitted, several at a time.  (F1) is checked again at the
 *      op's turn, since the key may have changed. */
#include "mailbox/table.h"
#include "mime/isolation.h"
#include "mime/pieces.h"
#include "replicate/keeper_state.h"

#include "lib/base/banned.h"

struct cutting {
	struct job job;         /* first: it is cast back */
	struct flight *flight;  /* NULL: it was refused meanwhile */
	struct keeper *waiting; /* for this job; NULL: the op's turn has not come */
	struct op *op;          /* a reference */
	char *user;
	struct age_key public, label_key;
	bool is_labelled;
	struct rng *rng; /* NULL: nothing is sealed */
};

static void cut_op(struct job *j)
{
	struct cutting *c = (struct cutting *)j;
	struct parse_scope scope;

	parse_scope_enter(&scope, view_str(c->user));
	if (c->rng && pieces_sealing_is_due(c->op, &c->public))
		pieces_seal_op(c->op, &c->public, c->is_labelled ? &c->label_key : NULL, c->rng);
	else
		pieces_cut_op(c->op);
	parse_scope_leave(&scope);
}

static void end_cutting(struct job *j)
{
	struct cutting *c = (struct cutting *)j;
	struct keeper *k = c->waiting;

	if (c->flight)
		c->flight->cutting = NULL;
	op_unref(&c->op);
	mem_free(c->user);
	mem_free(c);
	if (!k)
		return;
	k->warming = false;
	keeper_go_on(k);
}

static void count_pieces(struct flight *p, size_t bytes)
{
	if (bytes != p->piece_bytes && p->keeper->env->count_pieces)
		p->keeper->env->count_pieces(p->keeper->env, (int64_t)bytes - (int64_t)p->piece_bytes);
	p->piece_bytes = bytes;
}

void keeper_abandon_cutting(struct flight *p)
{
	if (p->cutting)
		p->cutting->flight = NULL;
	count_pieces(p, 0);
}

static void begin_cutting(struct keeper *k, struct flight *p)
{
	count_pieces(p, op_octets(p->op)); /* pieces are hardly larger than their message */
	p->cutting = mem_alloc(sizeof(*p->cutting));
	*p->cutting = (struct cutting){ .job = { .work = cut_op, .done = end_cutting, .home = k->env->home },
					.flight = p,
					.op = op_ref(p->op),
					.user = mem_str(view_str(k->user)),
					.public = k->seal.public,
					.rng = k->seal.is_on ? k->env->rng : NULL };
	p->cutting->is_labelled =
		k->seal.is_on && k->env->label_key && k->env->label_key(k->env, &p->cutting->label_key);
	jobs_submit(k->env->jobs, &p->cutting->job);
}

/* True if sealed mail is delivered again after a rollback.  Without its plaintext, it keeps its stored form. */
static bool lacks_plaintext(const struct op *op)
{
	for (unsigned i = 0; i < op->n_messages; i++)
		if (op->messages[i].promised)
			return true;
	return false;
}

static bool must_seal(const struct keeper *k, const struct op *op)
{
	return k->seal.is_on && !lacks_plaintext(op) && pieces_sealing_is_due(op, &k->seal.public);
}

void keeper_seal_ahead(struct keeper *k, struct flight *p)
{
	if (must_seal(k, p->op) && op_octets(p->op) < PARTS_BODY_MIN) /* (F2) */
		begin_cutting(k, p);
}

/* Brings k->seal up to the newest state. */
static enum fail read_seal(struct keeper *k, struct failure *why)
{
	struct fetched_source room;
	struct oid table = { 0 };
	enum fail f;

	(void)home_table_id(k->tip, SEAL_TABLE, &table);
	if (oid_equal(&table, &k->seal.table))
		return FAIL_NONE;
	f = seal_current_key(k->tip, keeper_source(k, &room), &k->seal.public, why);
	if (f != FAIL_NONE && f != FAIL_NOTFOUND)
		return f;
	k->seal.table = table;
	k->seal.is_on = f == FAIL_NONE;
	return FAIL_NONE;
}

/* The op may have been applied before, or prepared for a state that has changed since. */
static void drop_unsuited_forms(const struct keeper *k, struct op *op)
{
	for (unsigned i = 0; i < op->n_messages; i++) {
		struct op_message *m = &op->messages[i];

		m->released = (struct oid){ 0 };
		if (m->parts && !k->seal.is_on && !seal_key_id_is_none(&m->parts->key))
			parts_unref(&m->parts);
	}
}

static bool must_cut(struct flight *p)
{
	const bool is_due = !p->is_cut && pieces_are_due(p->op);

	p->is_cut |= is_due; /* a message may stay whole */
	return is_due;
}

enum fail keeper_prepare_forms(struct keeper *k, struct flight *p)
{
	const bool brings_mail = op_fills_mailbox(p->op);
	enum fail f = brings_mail && !p->cutting ? read_seal(k, &p->why) : FAIL_NONE;

	if (f == FAIL_AGAIN)
		keeper_warm_source(k);
	if (f != FAIL_NONE || lacks_plaintext(p->op))
		return f;
	if (!p->cutting) {
		drop_unsuited_forms(k, p->op);
		if (brings_mail && k->seal.is_on)
			p->op->note = VIEW_NONE;          /* the commit would quote the subject and the sender */
		if (!must_seal(k, p->op) && !must_cut(p)) /* (F1) */
			return FAIL_NONE;
		begin_cutting(k, p);
	}
	p->cutting->waiting = k;
	k->warming = true;
	return FAIL_AGAIN;
}
