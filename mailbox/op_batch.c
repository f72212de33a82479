/* mailbox/op_batch.c - several changes of mailboxes in one commit (op.h).
 *
 * Every commit rewrites a part of the account's list of mailboxes, most also rewrite one of ".home", and each waits for
 * the disk.  A batch pays for that once.
 *
 *  (B1) All steps have the same stamp.  So a batch never both creates and deletes: a merge could not tell the order.
 *  (B2) A batch has the kind of one of its steps, for which the op gets its seed or its setting for deleted mail.
 *  (B3) A batch is replicated as a state, not as an op. */
#include <assert.h>

#include "mailbox/acl.h"
#include "mailbox/draft.h"

#include "lib/base/banned.h"

#define NAMES_MIN 200u /* mailboxes and subscriptions; ours: below that, each change has a line in the log */

bool op_batch_pays_off(const struct home *h, size_t n_new)
{
	return home_mailboxes(h, WITH_COLLECTIONS) + home_subscriptions(h) + n_new >= NAMES_MIN;
}

static bool changes_mailboxes(enum op_kind kind)
{
	return kind == OP_CREATE || kind == OP_DELETE;
}

bool op_batch_add(struct op **batch, const struct op_step *step)
{
	struct op *op = *batch;

	if (!op) {
		op = *batch = op_create(step->kind);
		op->on = step->on;
	}
	if (op->n_steps == OP_STEPS_MAX)
		return false;
	if (changes_mailboxes(step->kind) && step->kind != op->kind) {
		if (changes_mailboxes(op->kind))
			return false;  /* (B1) */
		op->kind = step->kind; /* (B2) */
		op->on = false;
	}
	if ((op->n_steps & (op->n_steps - 1)) == 0)
		op->steps = mem_grow(op->steps, op->n_steps ? 2 * (size_t)op->n_steps : 1, sizeof(op->steps[0]));
	op->steps[op->n_steps++] = (struct op_step){ step->kind, arena_copy(&op->arena, step->name),
						     arena_copy(&op->arena, step->value), step->on };
	return true;
}

/* Puts the mailboxes that a step created into the account, where the next step finds them. */
static void keep_created(struct draft *d)
{
	for (unsigned i = 0; i < d->n_touched; i++) {
		mailbox_write(d->touched[i], d->change);
		home_put_mailbox(d->next, d->touched[i]);
		mailbox_unref(&d->touched[i]);
	}
	d->n_created += d->n_touched;
	d->n_touched = 0;
}

/* Drops the parents that a step created before it failed. */
static void drop_created(struct draft *d)
{
	while (d->n_touched > 0) {
		struct mailbox **m = &d->touched[--d->n_touched];

		acl_forget(d->next, &(*m)->info.id);
		mailbox_unref(m);
	}
}

static enum fail run_kind(struct draft *d, struct failure *why)
{
	switch (d->op->kind) {
	case OP_CREATE:
		return run_create(d, why);
	case OP_DELETE:
		return run_delete(d, why);
	case OP_SUBSCRIBE:
		return run_subscribe(d, why);
	default:
		assert(d->op->kind == OP_SETTING);
		return run_setting(d, why);
	}
}

/* Leaves in d->result->changed whether the step changed anything. */
static enum fail run_step(struct draft *d, const struct op_step *step, struct op_step_result *out)
{
	const struct op *batch = d->op;
	const struct op one = { .kind = step->kind,
				.time = batch->time,
				.seed = batch->seed,
				.lane = batch->lane,
				.name = step->name,
				.value = step->value,
				.on = step->on };
	struct failure why;

	d->op = &one;
	d->result->changed = true;
	out->class = run_kind(d, &why);
	d->op = batch;
	if (out->class != FAIL_NONE) {
		out->why = out->class == FAIL_AGAIN ? "" : arena_str(&d->result->arena, view_str(why.text));
		d->result->changed = false;
		drop_created(d);
	} else if (step->kind == OP_CREATE) {
		out->created = d->touched[d->n_touched - 1]->info.id;
		keep_created(d);
	}
	return out->class;
}

enum fail run_batch(struct draft *d, struct failure *why)
{
	const struct op *op = d->op;
	struct view first = VIEW_NONE;
	bool again = false;

	d->result->steps = arena_alloc(&d->result->arena, op->n_steps * sizeof(d->result->steps[0]));
	d->in_batch = true;
	for (unsigned i = 0; i < op->n_steps && !(again && d->source->n_missing == MISSING_MAX); i++) {
		again |= run_step(d, &op->steps[i], &d->result->steps[i]) == FAIL_AGAIN; /* collects what is missing */
		d->n_steps_done += d->result->changed;
		if (d->result->changed && !first.at && op->steps[i].kind == op->kind)
			first = op->steps[i].name;
	}
	if (again)
		return fail_with(why, FAIL_AGAIN, "a mailbox is not in memory");
	d->where = first;
	d->result->changed = d->n_steps_done > 0;
	return d->deleted ? home_put_deleted(d->next, d->deleted, d->change, why) : FAIL_NONE;
}
