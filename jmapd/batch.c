#include "jmapd/batch.h"

#include <stdlib.h>
#include <utlist.h>

#include "jmapd/access.h"
#include "lib/base/array.h"

#include "lib/base/banned.h"

struct batch {
	struct op *op;
	struct one {
		uint32_t uid;
		const char *key;
	} *at;
	size_t n, room;
	struct batch *next;
};

struct batches {
	struct call *call;
	struct batch *all;
};

struct batches *batches_create(struct call *c)
{
	struct batches *b = mem_zalloc(sizeof(*b));

	b->call = c;
	return b;
}

static bool is_same(const struct op *a, const struct op *b)
{
	if (a->kind != b->kind || !guid_equal(&a->mailbox, &b->mailbox) || a->flag_mode != b->flag_mode ||
	    a->flags != b->flags || a->n_keywords != b->n_keywords || a->on != b->on ||
	    !view_equal(a->target, b->target))
		return false;
	for (unsigned i = 0; i < a->n_keywords; i++)
		if (!view_equal(a->keywords[i], b->keywords[i]))
			return false;
	return true;
}

void batches_add(struct batches *b, const char *key, const struct mail_copy *copy, struct op *op)
{
	struct batch *batch;

	op->mailbox = b->call->mails->boxes[copy->box].id;
	LL_FOREACH(b->all, batch)
		if (is_same(batch->op, op))
			break;
	if (batch) {
		op_unref(&op);
	} else {
		batch = mem_zalloc(sizeof(*batch));
		batch->op = op;
		LL_APPEND(b->all, batch);
	}
	ARRAY_RESERVE(batch->at, batch->n, batch->room, 8);
	batch->at[batch->n++] = (struct one){ copy->uid, key };
}

static int by_uid(const void *one, const void *other)
{
	const struct one *a = one, *b = other;

	return a->uid < b->uid ? -1 : a->uid > b->uid;
}

/* Sets the op's UIDs, skipping Emails that have already failed. */
static void name_messages(struct batch *batch, const json_t *errors)
{
	struct op *op = batch->op;

	qsort(batch->at, batch->n, sizeof(batch->at[0]), by_uid);
	op->uids = arena_alloc(&op->arena, batch->n * sizeof(op->uids[0]));
	for (size_t i = 0; i < batch->n; i++) {
		const uint32_t uid = batch->at[i].uid;

		if (json_object_get(errors, batch->at[i].key))
			continue;
		if (op->n_uids > 0 && uid <= op->uids[op->n_uids - 1].last + 1)
			op->uids[op->n_uids - 1].last = uid;
		else
			op->uids[op->n_uids++] = (struct uid_range){ uid, uid };
	}
}

/* Takes the reference to `error`, which may be NULL. */
static void fail_all(const struct batch *batch, json_t *error, json_t *errors)
{
	for (size_t i = 0; error && i < batch->n; i++)
		if (!json_object_get(errors, batch->at[i].key))
			(void)json_object_set(errors, batch->at[i].key, error);
	json_decref(error);
}

static void run(struct batches *b, struct batch *batch, json_t *errors)
{
	name_messages(batch, errors);
	if (batch->op->n_uids == 0)
		op_unref(&batch->op);
	else
		fail_all(batch, call_change(b->call, batch->op), errors);
}

/* Returns the op's rank in the order of application: \Deleted and the expunge come last. */
static int phase(const struct op *op)
{
	switch (op->kind) {
	case OP_FLAGS:
		return op->flags & FLAG_DELETED ? 3 : 0;
	case OP_COPY:
		return 1;
	case OP_MOVE:
		return 2;
	default:
		return 4;
	}
}

static int by_phase(const struct batch *a, const struct batch *b)
{
	return phase(a->op) - phase(b->op);
}

void batches_run(struct batches **at, json_t *errors)
{
	struct batches *b = *at;
	struct batch *batch, *next;

	*at = NULL;
	LL_SORT(b->all, by_phase);
	LL_FOREACH(b->all, batch)
		fail_all(batch, call_check_op(b->call, batch->op), errors);
	LL_FOREACH_SAFE(b->all, batch, next) {
		run(b, batch, errors);
		mem_free(batch->at);
		mem_free(batch);
	}
	mem_free(b);
}
