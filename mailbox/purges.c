/* mailbox/purges.c - purge records (purges.h). */
#include "mailbox/purges.h"

#include <assert.h>

#include "lib/base/limits.h"
#include "mailbox/op.h"
#include "mailbox/state.h"

#include "lib/base/banned.h"

#define BLOB     "each-blob"
#define DONE     "each-done"
#define ORIGIN   "origin"
#define PIECE    "each-piece"
#define UNLISTED "unlisted"

bool home_has_purges(const struct home *h)
{
	return home_table(h, PURGES_TABLE) != NULL;
}

static struct oid *read_ids(const struct record *r, struct view key, struct arena *arena, unsigned *n)
{
	struct oid *ids = arena_alloc(arena, r->n * sizeof(ids[0]));

	for (size_t i = 0; i < r->n; i++)
		if (view_equal(r->lines[i].key, key) && oid_of_hex(r->lines[i].value, &ids[*n]))
			++*n;
	return ids;
}

static bool cut_stamp(struct view *text, struct stamp *out)
{
	uint64_t clock, lane;

	if (!view_decimal(view_cut(text, ' '), CLOCK_MAX, &clock) ||
	    !view_decimal(view_cut(text, ' '), UINT32_MAX, &lane))
		return false;
	*out = (struct stamp){ clock, (uint32_t)lane };
	return true;
}

void purge_read(const struct record *r, struct arena *arena, struct purge *out)
{
	struct view origin = record_value(r, ORIGIN);

	*out = (struct purge){ .name = r->name, .created = record_created(r) };
	if (!cut_stamp(&origin, &out->origin))
		out->origin = record_origin(r);
	out->blobs = read_ids(r, VIEW(BLOB), arena, &out->n_blobs);
	out->pieces = read_ids(r, VIEW(PIECE), arena, &out->n_pieces);
	out->unlisted = record_has(r, UNLISTED, VIEW("yes"));
}

bool purge_is_done_by(const struct record *r, const struct node_id *node)
{
	return record_has(r, DONE, view_str(node_hex(node).s));
}

bool purge_lists_piece(const struct record *r, const struct oid *id)
{
	return record_has(r, PIECE, view_str(oid_hex(id).s));
}

static void put_line(struct buf *b, const char *key, struct view value, struct stamp stamp)
{
	buf_printf(b, "%s %.*s ", key, VIEW_FMT(value));
	put_stamp_text(b, stamp);
	buf_putc(b, '\n');
}

struct record *purge_record(struct view name, int64_t created, const struct oid *blobs, unsigned n, struct stamp stamp)
{
	char time[24];
	struct record *r;
	struct buf text;

	buf_init(&text, RECORD_LEN_MAX);
	(void)snprintf(time, sizeof(time), "%lld", (long long)created);
	put_line(&text, "created", view_str(time), stamp);
	for (unsigned i = 0; i < n; i++)
		if (i == 0 || !oid_equal(&blobs[i - 1], &blobs[i]))
			put_line(&text, BLOB, view_str(oid_hex(&blobs[i]).s), stamp);
	r = record_read(name, buf_view(&text));
	assert(r); /* PURGE_MAX of them fit */
	buf_finish(&text);
	return r;
}

struct record *purge_with_pieces(const struct record *r, const struct oid *pieces, unsigned n, bool unlisted,
				 struct stamp stamp)
{
	struct record_line *lines = mem_array(r->n + n + 1, sizeof(lines[0]));
	struct oid_hex *values = mem_array(n + 1, sizeof(values[0]));
	size_t n_lines = r->n, listed = 0;
	struct record *next;

	memcpy(lines, r->lines, r->n * sizeof(lines[0]));
	for (size_t i = 0; i < r->n; i++)
		listed += view_equal(r->lines[i].key, VIEW(PIECE));
	for (unsigned i = 0; i < n; i++) {
		values[i] = oid_hex(&pieces[i]);
		if (purge_lists_piece(r, &pieces[i]))
			continue;
		if (listed++ < PURGE_PIECES_MAX)
			lines[n_lines++] = (struct record_line){ VIEW(PIECE), view_str(values[i].s), stamp };
		else
			unlisted = true;
	}
	if (unlisted && !record_has(r, UNLISTED, VIEW("yes")))
		lines[n_lines++] = (struct record_line){ VIEW(UNLISTED), VIEW("yes"), stamp };
	next = n_lines > r->n ? record_of_lines(r->name, lines, n_lines) : NULL;
	mem_free(values);
	mem_free(lines);
	return next;
}

struct op *purge_erased_op(const struct purge *p)
{
	struct buf edits;
	struct op *op;

	buf_init(&edits, RECORD_LEN_MAX);
	for (unsigned i = 0; i < p->n_blobs; i++)
		table_put_edit(&edits, '+', BLOB, view_str(oid_hex(&p->blobs[i]).s));
	buf_printf(&edits, "+" ORIGIN " %llu %u\n", (unsigned long long)p->origin.clock, p->origin.lane);
	op = op_create_record(ERASED_TABLE, p->name, buf_view(&edits));
	buf_finish(&edits);
	return op;
}

struct purge_level home_purge_level(const struct home *h)
{
	struct view text = home_setting(h, PURGE_LEVEL_KEY);
	struct stamp origin;
	uint64_t created;

	if (!cut_stamp(&text, &origin) || !view_decimal(text, INT64_MAX / 2000, &created))
		return (struct purge_level){ 0 };
	return (struct purge_level){ origin, (int64_t)created };
}

struct op *purge_level_op(struct purge_level level)
{
	struct op *op = op_create(OP_SETTING);
	char text[64];

	(void)snprintf(text, sizeof(text), "%llu %u %lld", (unsigned long long)level.origin.clock, level.origin.lane,
		       (long long)level.created);
	op->name = arena_copy(&op->arena, PURGE_LEVEL_KEY);
	op->value = arena_copy(&op->arena, view_str(text));
	return op;
}

bool home_predates_purge(const struct home *old, const struct home *h)
{
	const struct stamp purge = home_purge_level(h).origin;

	return purge.clock > 0 && !past_has(home_past(old), purge);
}
