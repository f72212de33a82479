/* replicate/step_bodies.c - turns the messages of an op into references (step_bodies.h). */
#include "replicate/step_bodies.h"

#include <assert.h>

#include "replicate/wire.h"

#include "lib/base/banned.h"

struct blob *step_blob_without_bytes(const struct oid *id, size_t len)
{
	struct blob *blob = blob_create(VIEW_NONE);

	blob->id = *id;
	blob->len = len;
	return blob;
}

struct parts *step_parts_without_bytes(struct view tree, size_t message_len)
{
	struct parts *parts = mem_zalloc(sizeof(*parts));
	struct message_piece piece;
	struct tree_entry e;
	uint64_t len = 0;
	bool bad = false;

	*parts = (struct parts){ .refs = 1, .id = object_id(OBJECT_TREE, tree), .is_promised = true };
	buf_init(&parts->tree, tree.len);
	buf_put(&parts->tree, tree);
	while (!bad && tree_next(&tree, &e, &bad)) {
		bad = !piece_parse(&e, (unsigned)parts->n, &piece) ||
		      (parts->n > 0 && !seal_key_id_equal(&piece.key, &parts->key));
		if (bad)
			break;
		parts->key = piece.key;
		parts->pieces = mem_grow(parts->pieces, parts->n + 1, sizeof(struct blob *));
		parts->pieces[parts->n++] = step_blob_without_bytes(&piece.blob, piece.size);
		len += piece_length(&piece);
	}
	if (bad || parts->n == 0 || len != message_len)
		parts_unref(&parts);
	return parts;
}

bool step_is_reference(const struct op_message *m)
{
	if (!wire_blob_fits(m->blob->len))
		return true;
	return m->parts && !(parts_is_sealed_piece(m->parts) && wire_blob_fits(m->parts->pieces[0]->len));
}

static bool has_references(const struct op *op)
{
	for (unsigned i = 0; i < op->n_messages; i++)
		if (step_is_reference(&op->messages[i]))
			return true;
	return false;
}

bool step_is_extended(const struct op *op)
{
	return op->places || has_references(op);
}

static void add_message(struct op *op, const struct op_message *m)
{
	op_add_message(op, blob_ref(m->blob), m->date, m->flags, m->keywords, m->n_keywords);
	op->messages[op->n_messages - 1].promised = m->promised;
	op->messages[op->n_messages - 1].parts = m->parts ? parts_ref(m->parts) : NULL;
}

/* Only deliver, append and record have messages.  The copy has what op_code.c sends of these. */
static struct op *copy_op(const struct op *op)
{
	struct op *copy = op_create(op->kind);

	copy->time = op->time;
	copy->seed = op->seed;
	copy->lane = op->lane;
	copy->run = op->run;
	copy->reachable = lane_set_ref(op->reachable);
	copy->node = arena_copy(&copy->arena, op->node);
	copy->note = arena_copy(&copy->arena, op->note);
	copy->name = arena_copy(&copy->arena, op->name);
	copy->target = arena_copy(&copy->arena, op->target);
	copy->edits = arena_copy(&copy->arena, op->edits);
	if (op->places)
		copy->places = arena_alloc(&copy->arena, op->n_messages * sizeof(copy->places[0]));
	for (unsigned i = 0; i < op->n_messages; i++) {
		add_message(copy, &op->messages[i]);
		if (op->places) {
			copy->places[i] = op->places[i];
			copy->places[i].name = arena_copy(&copy->arena, op->places[i].name);
		}
	}
	return copy;
}

static void drop_bytes(struct op_message *m)
{
	struct op_message was = *m;

	m->promised = true;
	m->blob = step_blob_without_bytes(&was.blob->id, was.blob->len);
	m->parts = was.parts ? step_parts_without_bytes(buf_view(&was.parts->tree), was.blob->len) : NULL;
	assert(m->parts || !was.parts);
	blob_unref(&was.blob);
	parts_unref(&was.parts);
}

struct op *step_for_trail(struct op *op)
{
	struct op *copy;

	if (!has_references(op))
		return op_ref(op);
	copy = copy_op(op);
	for (unsigned i = 0; i < copy->n_messages; i++)
		if (step_is_reference(&copy->messages[i]))
			drop_bytes(&copy->messages[i]);
	return copy;
}

void step_each_lacking(struct op *op, void (*each)(void *ctx, struct blob **body), void *ctx)
{
	for (unsigned i = 0; i < op->n_messages; i++) {
		struct op_message *m = &op->messages[i];

		if (!m->parts && m->promised)
			each(ctx, &m->blob);
		for (size_t k = 0; m->parts && m->parts->is_promised && k < m->parts->n; k++)
			each(ctx, &m->parts->pieces[k]);
	}
}

static void count_body(void *ctx, struct blob **body)
{
	struct body_count *count = ctx;

	count->n++;
	count->bytes += (*body)->len;
}

bool step_count_lacking(struct op *op, struct body_count *count)
{
	step_each_lacking(op, count_body, count);
	return count->n <= STEP_BODIES_MAX && count->bytes <= STEP_BODY_BYTES_MAX;
}

void step_note_supplied(struct op *op)
{
	for (unsigned i = 0; i < op->n_messages; i++) {
		if (op->messages[i].parts)
			op->messages[i].parts->is_promised = false;
		else
			op->messages[i].promised = false;
	}
}
