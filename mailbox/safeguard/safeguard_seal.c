/* mailbox/safeguard/safeguard_seal.c - undoes a limited node's changes of the table `.seal`: (G5) of safeguard.h.
 *
 * It could otherwise turn sealing off, have new mail encrypted to a key of its own, destroy the slots without which no
 * message can be read, or add a slot that is given the next key.  A browser session's slot is given nothing later, so
 * those may come and go.
 *
 * After a rollback of the server, the limited node may have the only slots of a key, and mail that is sealed to it.  So
 * a recovery key's slot is never dropped.  If that recovery key is not in use here, it is retired, and given nothing
 * later.
 *
 * A line that is put back gets the amendment's stamp, so that it wins later merges with that node. */
#include "mailbox/safeguard/safeguard_state.h"
#include "mailbox/seal/seal.h"
#include "mailbox/seal/seal_slots.h"

#include "lib/base/banned.h"

static bool is_session_slot(const struct record_line *l)
{
	return view_equal(l->key, VIEW(SEAL_SLOT_KEY)) && view_starts(l->value, VIEW("session "));
}

/* `r` may be NULL. */
static bool has_line(const struct record *r, const struct record_line *l)
{
	for (size_t i = 0; r && i < r->n; i++)
		if (modseq_of(r->lines[i].stamp) == modseq_of(l->stamp) && view_equal(r->lines[i].key, l->key) &&
		    view_equal(r->lines[i].value, l->value))
			return true;
	return false;
}

static bool is_recovery_key(const struct seal_slots *known, const struct age_key *recipient)
{
	for (const struct seal_slot *slot = known->at; slot && slot < known->at + known->n; slot++)
		if (slot->login.kind == SLOT_RECOVERY &&
		    memcmp(&slot->login.recipient, recipient, sizeof(*recipient)) == 0)
			return true;
	return false;
}

/* Returns `was` with the slots of recovery keys that only `is` has, or NULL if they do not fit. */
static struct record *add_recovery_slots(struct amending *a, struct record *was, const struct record *is)
{
	struct record *r = record_ref(was);
	struct seal_slots known, theirs;
	struct buf line;

	seal_slots_init(&known, was);
	seal_slots_init(&theirs, view_equal(was->name, SEAL_SLOTS) ? is : NULL);
	buf_init(&line, SIZE_MAX);
	for (const struct seal_slot *slot = theirs.at; r && slot && slot < theirs.at + theirs.n; slot++) {
		struct record *before = r;
		struct view rest = slot->line;

		if ((slot->login.kind != SLOT_RECOVERY && slot->login.kind != SLOT_RETIRED) ||
		    record_has(was, SEAL_SLOT_KEY, slot->line))
			continue;
		(void)view_cut(&rest, ' ');
		buf_clear(&line);
		buf_printf(&line, "%s %.*s", is_recovery_key(&known, &slot->login.recipient) ? "recovery" : "retired",
			   VIEW_FMT(rest));
		r = record_with(before, SEAL_SLOT_KEY, buf_view(&line), a->stamp);
		record_unref(&before);
	}
	buf_finish(&line);
	seal_slots_finish(&theirs);
	seal_slots_finish(&known);
	return r;
}

/* `is` may be NULL. */
static enum fail restore_lines(struct amending *a, const struct record *was, const struct record *is,
			       struct failure *why)
{
	struct record_line *lines = arena_alloc(&a->arena, (was->n + (is ? is->n : 0)) * sizeof(lines[0]));
	bool differs = false;
	struct record *r;
	size_t n = 0;
	enum fail f;

	for (size_t i = 0; i < was->n; i++) {
		if (is_session_slot(&was->lines[i]))
			continue;
		lines[n] = was->lines[i];
		if (!has_line(is, &lines[n])) {
			lines[n].stamp = a->stamp;
			differs = true;
		}
		n++;
	}
	for (size_t i = 0; is && i < is->n; i++) {
		if (is_session_slot(&is->lines[i]))
			lines[n++] = is->lines[i];
		else
			differs |= !has_line(was, &is->lines[i]);
	}
	if (!differs)
		return FAIL_NONE;
	r = record_of_lines(was->name, lines, n);
	if (!r)
		return fail_with(why, FAIL_REFUSED, "it has too many key slots");
	a->report.seal_changes++;
	f = home_put_record(a->next, a->source, SEAL_TABLE, r->name, r, NULL, a->change, why);
	record_unref(&r);
	return f;
}

/* One of the two may be NULL. */
static enum fail restore_record(struct amending *a, struct record *was, const struct record *is, struct failure *why)
{
	struct record *own = was ? record_ref(was) : record_create(is->name, a->by->time, a->stamp);
	struct record *kept = add_recovery_slots(a, own, is);
	enum fail f;

	if (!kept) {
		f = fail_with(why, FAIL_REFUSED, "it has too many key slots");
	} else if (was || kept != own) {
		f = restore_lines(a, kept, is, why);
	} else {
		a->report.seal_changes++;
		f = home_put_record(a->next, a->source, SEAL_TABLE, is->name, NULL, NULL, a->change, why);
	}
	record_unref(&kept);
	record_unref(&own);
	return f;
}

enum fail amending_keep_seal(struct amending *a, struct failure *why)
{
	struct table_records was = { 0 }, is = { 0 };
	struct oid tables[2] = { 0 };
	enum fail f;

	(void)home_table_id(a->was, SEAL_TABLE, &tables[0]);
	(void)home_table_id(a->next, SEAL_TABLE, &tables[1]);
	if (oid_equal(&tables[0], &tables[1]))
		return FAIL_NONE;
	f = home_read_table(a->was, a->source, SEAL_TABLE, &was, why);
	if (f == FAIL_NONE)
		f = home_read_table(a->next, a->source, SEAL_TABLE, &is, why);
	for (size_t i = 0; i < is.n && f == FAIL_NONE; i++)
		if (!amending_find_record(&was, is.at[i]->name))
			f = restore_record(a, NULL, is.at[i], why);
	for (size_t i = 0; i < was.n && f == FAIL_NONE; i++)
		f = restore_record(a, was.at[i], amending_find_record(&is, was.at[i]->name), why);
	table_records_finish(&is);
	table_records_finish(&was);
	return f;
}
