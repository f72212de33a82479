/* mailbox/safeguard/safeguard_queue.c - returns the queued mail that a state has lost without a trace: (G7) of
 * safeguard.h.
 *
 * An entry that was sent or canceled stays as a record without its message, up to the time in its line `until`.  So an
 * entry that vanishes whole before that time was dropped by a merge, which took its stamp for that of another change.
 * Any other entry returns only if its lane has forked: to send it twice is then the lesser harm. */
#include "lib/base/limits.h"
#include "mailbox/safeguard/safeguard_state.h"

#include "lib/base/banned.h"

#define QUEUE_PREFIX VIEW(".queue-") /* of the queue's tables (queue/entry.h) */

/* The record names of a table of the new state, in tree order. */
struct names {
	struct arena arena;
	struct view *at;
	size_t n;
};

static bool note_name(void *names, const struct table_entry *e)
{
	struct names *all = names;

	if (all->n < QUEUE_KEPT_MAX)
		all->at[all->n++] = arena_copy(&all->arena, e->name);
	return false;
}

static bool is_absent(void *names, const struct table_entry *e)
{
	const struct names *all = names;

	for (size_t i = 0; i < all->n; i++)
		if (view_equal(all->at[i], e->name))
			return false;
	return true;
}

/* Either side's clock may be the one that is ahead. */
static bool is_unexpired(const struct amending *a, const struct home *is, const struct record *r)
{
	const int64_t now_s = a->by->time > is->time ? a->by->time : is->time;
	uint64_t until_s;

	return view_decimal(record_value(r, "until"), INT64_MAX, &until_s) &&
	       (int64_t)until_s - TOLERANCE_MAX_S > now_s;
}

static bool has_forked(const struct amending *a, const struct home *side, uint32_t lane)
{
	return lanes_get(&a->forked, lane) || (side == a->was && lanes_get(&a->by->resumed, lane));
}

static enum fail check_lost(const struct amending *a, struct home *side, const struct home *is, const struct record *r,
			    bool *is_lost, struct failure *why)
{
	const bool is_unsent = record_value(r, "blob").len > 0;
	struct lanes common = { 0 };
	enum fail f;

	*is_lost = is_unsent && is_unexpired(a, is, r);
	if (!is_unsent || *is_lost || !has_forked(a, side, record_origin(r).lane))
		return FAIL_NONE;
	f = containers_common_past(side, amending_other_side(a, side), a->source, &common, why);
	*is_lost = !stamp_is_seen(&common, record_origin(r));
	lanes_finish(&common);
	return f;
}

/* Finds the lost entries of one table.  One that is full may have let completed entries go early. */
static enum fail find_lost(const struct amending *a, struct home *side, const struct home *is, struct view table,
			   struct table_records *out, struct failure *why)
{
	struct view at[QUEUE_KEPT_MAX];
	struct names names = { .at = at };
	size_t n = 0;
	enum fail f;

	arena_init(&names.arena);
	f = home_find_entries(is, a->source, table, note_name, &names, out, why);
	if (f == FAIL_NONE && names.n < QUEUE_KEPT_MAX)
		f = home_find_entries(side, a->source, table, is_absent, &names, out, why);
	arena_finish(&names.arena);
	if (f != FAIL_NONE)
		return f;
	for (size_t i = 0; i < out->n; i++) {
		bool is_lost = false;

		if (f == FAIL_NONE)
			f = check_lost(a, side, is, out->at[i], &is_lost, why);
		if (is_lost)
			out->at[n++] = out->at[i];
		else
			record_unref(&out->at[i]);
	}
	out->n = n;
	return f;
}

static bool is_changed_queue(const struct home_table *t, const struct home *is)
{
	struct oid id;

	return view_starts(t->name, QUEUE_PREFIX) && !(home_table_id(is, t->name, &id) && oid_equal(&id, &t->tree));
}

enum fail amending_lacks_queued(const struct amending *a, struct home *side, const struct home *is, bool *out,
				struct failure *why)
{
	enum fail f = FAIL_NONE;

	*out = false;
	for (unsigned i = 0; i < side->n_tables && f == FAIL_NONE && !*out; i++) {
		struct table_records lost = { 0 };

		if (is_changed_queue(&side->tables[i], is))
			f = find_lost(a, side, is, side->tables[i].name, &lost, why);
		*out = f == FAIL_NONE && lost.n > 0;
		table_records_finish(&lost);
	}
	return f;
}

/* Only the origin is new, so that a node which has sent the message meanwhile wins with its lines.  NULL: too large. */
static struct record *renew_origin(struct amending *a, const struct record *lost)
{
	struct record_line *lines = arena_alloc(&a->arena, lost->n * sizeof(lines[0]));

	memcpy(lines, lost->lines, lost->n * sizeof(lines[0]));
	lines[0].stamp = a->stamp;
	return record_of_lines(lost->name, lines, lost->n);
}

/* Returns the record that gets a sealed user's message erased once it is sent.  A full table holds up no mail. */
static enum fail return_transient(struct amending *a, const struct home *side, const struct record *entry,
				  struct failure *why)
{
	const struct table_attachment message = table_attachment_read(record_value(entry, "blob"));
	const struct oid_hex name = oid_hex(&message.id);
	struct record *r = NULL, *lost = NULL;
	enum fail f = home_read_record(a->next, a->source, TRANSIENT_TABLE, view_str(name.s), &r, why);

	if (f == FAIL_NOTFOUND)
		f = home_read_record(side, a->source, TRANSIENT_TABLE, view_str(name.s), &lost, why);
	if (lost)
		r = renew_origin(a, lost);
	if (lost && r)
		f = home_put_record(a->next, a->source, TRANSIENT_TABLE, r->name, r, NULL, a->change, why);
	record_unref(&lost);
	record_unref(&r);
	return f == FAIL_NOTFOUND || f == FAIL_FULL ? FAIL_NONE : f;
}

static enum fail return_entry(struct amending *a, const struct home *side, struct view table, const struct record *lost,
			      struct failure *why)
{
	struct record *r = renew_origin(a, lost);
	enum fail f;

	if (!r)
		return fail_with(why, FAIL_REFUSED, "the queue entry %.*s is too large", VIEW_FMT(lost->name));
	f = home_copy_record(a->next, side, a->source, table, r, a->change, why);
	record_unref(&r);
	if (f != FAIL_NONE)
		return f;
	a->report.returned++;
	verdicts_add(
		&a->report.verdicts,
		(struct message_verdict){ .outcome = VERDICT_RETURNED,
					  .rule = is_unexpired(a, a->next, lost) ? RULE_NOT_SENT : RULE_LANE_FORKED,
					  .mailbox = lost->name,
					  .is_queued = true,
					  .origin = record_origin(lost) });
	return return_transient(a, side, lost, why);
}

enum fail amending_return_queued(struct amending *a, struct home *side, struct failure *why)
{
	enum fail f = FAIL_NONE;

	for (unsigned i = 0; i < side->n_tables && f == FAIL_NONE; i++) {
		const struct home_table *t = &side->tables[i];
		struct table_records lost = { 0 };

		if (is_changed_queue(t, a->next))
			f = find_lost(a, side, a->next, t->name, &lost, why);
		for (size_t k = 0; k < lost.n && f == FAIL_NONE; k++)
			f = return_entry(a, side, t->name, lost.at[k], why);
		table_records_finish(&lost);
	}
	return f;
}
