/* mailbox/seal/seal_progress.c - counts an account's stored forms, and keeps the record of erasures (seal_progress.h).
 *
 *     due-NODE       RANDOM     renewed before that node converts plain mail
 *     done-NODE-LANE ROUND N    that node has erased in ROUND, and knew of N nodes that had, itself included
 *     done-NODE-LANE ROUND      it has found plaintext since
 *
 * Each node writes only its own lines, so a merge loses none.  ROUND is a hash of SEAL_PERIOD and all `due` lines. */
#include "mailbox/seal/seal_progress.h"

#include "mailbox/containers.h"
#include "mailbox/parts.h"
#include "mailbox/table.h"

#include "lib/base/banned.h"

#define ERASURE_TABLE  VIEW(".plaintext")
#define ERASURE_RECORD VIEW("erasure")
#define DUE            "due-"
#define DONE           "done-"

/* Conversion. ------------------------------------------------------------------------------------------------------ */

enum fail seal_each_message(struct home *h, struct home *since, struct source *s,
			    enum fail (*each)(void *ctx, const struct guid *mailbox, const struct message *m,
					      struct failure *why),
			    void *ctx, struct failure *why)
{
	struct held_messages differing[2] = { 0 };
	struct containers was = { 0 }, is = { 0 };
	enum fail f = containers_list(h, since, s, &is, why);

	if (f == FAIL_NONE && since)
		f = containers_list(since, h, s, &was, why);
	for (size_t i = 0; i < is.n && f == FAIL_NONE; i++) {
		const struct guid *id = &is.at[i].mailbox->info.id;
		const struct container *const pair[2] = { containers_find(&was, id, false), &is.at[i] };

		differing[0].n = differing[1].n = 0;
		f = containers_compare(pair, s, differing, why);
		for (size_t k = 0; k < differing[1].n && f == FAIL_NONE; k++)
			f = each(ctx, id, &differing[1].at[k].message, why);
	}
	mem_free(differing[0].at);
	mem_free(differing[1].at);
	containers_finish(&was);
	containers_finish(&is);
	return f;
}

bool seal_form_is_stored(struct source *s, const struct message *m)
{
	struct piece_list pieces = { 0 };
	struct buf none;
	bool has_all;

	if (oid_is_none(&m->parts))
		return objstore_has(s->store, &m->blob);
	buf_init(&none, OBJECT_LEN_MAX);
	has_all = content_open(s, &m->parts, &pieces, &none, NULL) == FAIL_NONE;
	for (size_t i = 0; i < pieces.n && has_all; i++)
		has_all = objstore_has(s->store, &pieces.at[i].blob);
	piece_list_finish(&pieces);
	buf_finish(&none);
	return has_all;
}

static enum fail count_form(void *census, const struct guid *mailbox, const struct message *m, struct failure *why)
{
	struct seal_census *c = census;

	(void)mailbox;
	(void)why;
	if (message_is_sealed(m))
		c->sealed++;
	else
		c->plain++;
	return FAIL_NONE;
}

enum fail seal_census_take(struct home *h, struct source *s, struct seal_census *out, struct failure *why)
{
	struct seal_census c = { 0 };
	enum fail f = seal_each_message(h, NULL, s, count_form, &c, why);

	if (f == FAIL_NONE)
		*out = c;
	return f;
}

/* Erasure. --------------------------------------------------------------------------------------------------------- */

/* `state` may be NULL. */
static void compute_round(struct seal_erasure *e, const struct record *state)
{
	const struct record *r = e->record;
	struct buf text;

	buf_init(&text, SIZE_MAX);
	if (state)
		buf_put(&text, record_value(state, SEAL_PERIOD));
	for (size_t i = 0; r && i < r->n; i++)
		if (view_starts(r->lines[i].key, VIEW(DUE)))
			buf_printf(&text, " %.*s", VIEW_FMT(r->lines[i].value));
	e->is_born_sealed = text.len == 0;
	e->round = guid_of_text(e->is_born_sealed ? VIEW("-") : buf_view(&text));
	buf_finish(&text);
}

/* Reads N of a `done` line, or 0 if it has none.  False: the line is not of this round. */
static bool read_confirmation(const struct seal_erasure *e, struct view value, uint64_t *n)
{
	struct guid round;

	if (!guid_of_hex(view_cut(&value, ' '), &round) || !guid_equal(&round, &e->round))
		return false;
	if (!view_decimal(value, UINT32_MAX, n))
		*n = 0;
	return true;
}

enum fail seal_erasure_read(const struct home *h, struct source *s, struct seal_erasure *out, struct failure *why)
{
	struct seal_erasure e = { 0 };
	struct record *state = NULL;
	uint64_t n;
	enum fail f = home_read_record(h, s, SEAL_TABLE, SEAL_STATE, &state, why);

	if (f == FAIL_NONE || f == FAIL_NOTFOUND)
		f = home_read_record(h, s, ERASURE_TABLE, ERASURE_RECORD, &e.record, why);
	compute_round(&e, state);
	record_unref(&state);
	if (f != FAIL_NONE && f != FAIL_NOTFOUND)
		return f;
	for (size_t i = 0; e.record && i < e.record->n; i++)
		e.n_confirmed += view_starts(e.record->lines[i].key, VIEW(DONE)) &&
				 read_confirmation(&e, e.record->lines[i].value, &n);
	*out = e;
	return FAIL_NONE;
}

void seal_erasure_finish(struct seal_erasure *e)
{
	record_unref(&e->record);
}

struct seal_eraser seal_eraser_of(const struct directory *d, const struct node_id *node)
{
	return (struct seal_eraser){ *node, directory_lane(d, node) };
}

struct line_key {
	char s[sizeof(DONE) + sizeof(struct node_hex) + sizeof("-4294967295")];
};

static struct line_key done_key(const struct seal_eraser *who)
{
	struct line_key key;

	(void)snprintf(key.s, sizeof(key.s), DONE "%s-%u", node_hex(&who->node).s, (unsigned)who->lane);
	return key;
}

bool seal_erasures_are_equal(const struct home *a, const struct home *b)
{
	struct oid ids[2];
	const bool has_table = home_table_id(a, ERASURE_TABLE, &ids[0]);

	return has_table == home_table_id(b, ERASURE_TABLE, &ids[1]) && (!has_table || oid_equal(&ids[0], &ids[1]));
}

static bool find_confirmation(const struct seal_erasure *e, const struct seal_eraser *who, uint64_t *n)
{
	return e->record && read_confirmation(e, record_value(e->record, done_key(who).s), n);
}

enum seal_erasure_stage seal_erasure_stage_of(const struct seal_erasure *e, const struct seal_eraser *who)
{
	uint64_t n;

	if (!find_confirmation(e, who, &n))
		return e->is_born_sealed ? SEAL_ERASURE_UNCHECKED : SEAL_ERASURE_DUE;
	if (n == 0)
		return SEAL_ERASURE_DUE;
	return n < e->n_confirmed ? SEAL_ERASURE_UNCHECKED : SEAL_ERASURE_DONE;
}

/* `n` 0: the value is the guid alone. */
static struct op *set_line(struct line_key key, const struct guid *guid, unsigned n)
{
	struct buf value, edits;
	struct op *op;

	buf_init(&value, SIZE_MAX);
	buf_init(&edits, SIZE_MAX);
	guid_put(&value, guid);
	if (n > 0)
		buf_printf(&value, " %u", n);
	table_put_edit(&edits, '+', key.s, buf_view(&value));
	op = op_create_record(ERASURE_TABLE, ERASURE_RECORD, buf_view(&edits));
	buf_finish(&edits);
	buf_finish(&value);
	return op;
}

struct op *seal_erasure_begin_round(const struct node_id *node, struct rng *rng)
{
	struct line_key key;
	struct guid random;

	(void)snprintf(key.s, sizeof(key.s), DUE "%s", node_hex(node).s);
	rng->fill(rng, random.at, sizeof(random.at));
	return set_line(key, &random, 0);
}

struct op *seal_erasure_confirm(const struct seal_erasure *e, const struct seal_eraser *who)
{
	uint64_t n;

	return set_line(done_key(who), &e->round, e->n_confirmed + !find_confirmation(e, who, &n));
}

struct op *seal_erasure_reopen(const struct seal_erasure *e, const struct seal_eraser *who)
{
	return set_line(done_key(who), &e->round, 0);
}
