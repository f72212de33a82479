#include "mime/pieces.h"

#include "mailbox/seal/sender_label.h"
#include "mime/scan.h"
#include "mime/transfer.h"

#include "lib/base/banned.h"

#define RANGES_MAX ((MESSAGE_PIECES_MAX - 1) / 2) /* each may have text before it, and text follows the last */

/* The header is cut off because it differs with each delivery, while all that follows may not. */
static size_t find_ranges(const struct scan *scan, size_t body_min, struct parts_range *out)
{
	size_t n = 0;

	if (scan->at[0].body_at > 0)
		out[n++] = (struct parts_range){ .len = scan->at[0].body_at };
	for (const struct entity *e = scan->at; e < scan->at + scan->n && n < RANGES_MAX; e++)
		if ((e->kind == ENTITY_LEAF || e->kind == ENTITY_ENCODED) && e->body_len >= body_min)
			out[n++] = (struct parts_range){ e->body_at, e->body_len,
							 transfer_encoding(e->kept[KEPT_ENCODING]) == PART_BASE64 };
	return n;
}

struct parts *pieces_cut_from(struct view message, size_t body_min)
{
	struct parts *parts = NULL;
	struct scan scan;

	if (message.len < body_min)
		return NULL;
	scan_init(&scan, message, SCAN_ALL);
	if (scan.at[0].body_len >= body_min) {
		struct parts_range *ranges = arena_alloc(&scan.memory, (scan.n + 1) * sizeof(*ranges));

		parts = parts_create(message, ranges, find_ranges(&scan, body_min, ranges));
	}
	scan_finish(&scan);
	return parts;
}

struct parts *pieces_cut(struct view message)
{
	return pieces_cut_from(message, PARTS_BODY_MIN);
}

/* Ops. ------------------------------------------------------------------------------------------------------------- */

static bool is_due(const struct op *op, const struct op_message *m)
{
	return !m->parts && m->blob->len >= PARTS_BODY_MIN && (op_fills_mailbox(op) || op->attaches_mail);
}

bool pieces_are_due(const struct op *op)
{
	for (unsigned i = 0; i < op->n_messages; i++)
		if (is_due(op, &op->messages[i]))
			return true;
	return false;
}

/* A Sieve script may file one message into several mailboxes. */
void pieces_cut_op(struct op *op)
{
	for (unsigned i = 0; i < op->n_messages; i++) {
		struct op_message *m = &op->messages[i];
		const struct op_message *first = op->messages;

		if (!is_due(op, m))
			continue;
		while (!oid_equal(&first->blob->id, &m->blob->id))
			first++;
		m->parts = first->parts ? parts_ref(first->parts) : pieces_cut(view_of(m->blob->at, m->blob->len));
	}
}

/* Sealing. --------------------------------------------------------------------------------------------------------- */

/* `cut`: the message's plain pieces, if they are at hand. */
static struct parts *seal(struct view message, struct parts *cut, const struct age_key *public,
			  const struct age_key *label_key, struct rng *rng)
{
	struct parts *plain = cut ? parts_ref(cut) : pieces_cut(message), *sealed;
	struct buf label;

	if (!plain)
		plain = parts_create(message, NULL, 0);
	buf_init(&label, SIZE_MAX);
	if (label_key)
		sender_label_put(message, label_key, rng, &label);
	sealed = parts_seal_labelled(plain, public, buf_view(&label), rng);
	buf_finish(&label);
	parts_unref(&plain);
	return sealed;
}

struct parts *pieces_seal(struct view message, const struct age_key *public, struct rng *rng)
{
	return pieces_seal_labelled(message, public, NULL, rng);
}

struct parts *pieces_seal_labelled(struct view message, const struct age_key *public, const struct age_key *label_key,
				   struct rng *rng)
{
	return message.len > 0 ? seal(message, NULL, public, label_key, rng) : NULL;
}

static bool is_sealing_due(const struct op *op, const struct op_message *m, const struct age_key *public)
{
	const struct seal_key_id key = seal_key_id_of(public);

	return op_fills_mailbox(op) && m->blob->len > 0 && !(m->parts && seal_key_id_equal(&m->parts->key, &key));
}

bool pieces_sealing_is_due(const struct op *op, const struct age_key *public)
{
	for (unsigned i = 0; i < op->n_messages; i++)
		if (is_sealing_due(op, &op->messages[i], public))
			return true;
	return false;
}

void pieces_seal_op(struct op *op, const struct age_key *public, const struct age_key *label_key, struct rng *rng)
{
	for (unsigned i = 0; i < op->n_messages; i++) {
		struct op_message *m = &op->messages[i];
		const struct op_message *first = op->messages;
		struct parts *was = m->parts;

		if (!is_sealing_due(op, m, public))
			continue;
		while (!oid_equal(&first->blob->id, &m->blob->id))
			first++;
		if (first < m)
			m->parts = parts_ref(first->parts);
		else
			m->parts = seal(view_of(m->blob->at, m->blob->len),
					was && seal_key_id_is_none(&was->key) ? was : NULL, public, label_key, rng);
		parts_unref(&was);
	}
}
