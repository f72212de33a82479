/* ical/invitation.c - brings an attendee's copy in line with its ledger (invitation.h). */
#include "ical/invitation.h"

#include "ical/fields.h"
#include "ical/itip_people.h"
#include "ical/owners.h"
#include "ical/zones.h"

#include "lib/base/banned.h"

uint64_t invitation_rank(const struct invitation *copy, int64_t id)
{
	return ledger_get(copy->answers->ledger, itip_request_key(copy->organizer, id));
}

uint64_t itip_last_request(const struct ical_component *calendar, struct version_map ledger)
{
	return version_map_get(&ledger, itip_request_key(itip_organizer(calendar), MEETING_SERIES));
}

uint64_t invitation_deletion_key(struct view organizer, int64_t id)
{
	return ical_hash_numbers(itip_request_key(organizer, id), 1, 0, 0) >> 1;
}

uint64_t invitation_deleted_time_key(struct view organizer, const struct meeting_date *d)
{
	return ical_hash_numbers(itip_request_key(organizer, d->id), 2, (uint64_t)d->span.from, (uint64_t)d->span.to) >>
	       1;
}

void invitation_note_deletion(struct invitation *copy, const struct meeting_date *d)
{
	if (invitation_rank(copy, d->id))
		(void)ledger_raise(copy->answers->ledger, invitation_deleted_time_key(copy->organizer, d),
				   invitation_rank(copy, d->id));
	(void)ledger_raise(copy->answers->ledger, invitation_deletion_key(copy->organizer, d->id),
			   invitation_rank(copy, MEETING_SERIES));
}

/* Personal fields. ------------------------------------------------------------------------------------------------- */

static void copy_personal(struct meeting *m, struct meeting_date *d, const struct meeting_part *from)
{
	fields_replace(d->part->c, FIELDS_PERSONAL, from->c, m->arena);
	meeting_read_part(m, d->part->c, d->part);
}

void invitation_take_personal(struct meeting *to, const struct meeting *from)
{
	const struct meeting_date *usual = meeting_next(from, from->series);

	MEETING_EACH(d, to)
	{
		const struct meeting_date *own = meeting_find_kept(from, d->id);

		if (meeting_has_instance(d) && usual) {
			copy_personal(to, d, (own ? own : usual)->part);
		} else if (own && own->parent && own->part->extra != own->parent->extra && to->recurs) {
			meeting_single_out(to, d);
			copy_personal(to, d, own->part);
			meeting_tidy(to, d);
		}
	}
}

/* Cancellations. --------------------------------------------------------------------------------------------------- */

/* A cancelled event stays, so that its attendee sees what has happened.  A cancelled date of a series goes. */
static void mark_cancelled(struct meeting *m, struct meeting_date *d, uint64_t rank)
{
	(void)ical_set(d->part->c, "STATUS", VIEW("CANCELLED"), m->arena);
	if (rank_sequence(rank) > ical_sequence(d->part->c))
		ical_set_sequence(d->part->c, rank_sequence(rank), m->arena);
	meeting_read_part(m, d->part->c, d->part);
}

static void mark_all_cancelled(struct meeting *m, uint64_t rank)
{
	for (struct meeting_date *d = m->series; d < m->end; d++)
		if (meeting_has_instance(d))
			mark_cancelled(m, d, rank);
}

/* Instances count their SEQUENCE apart, so messages about different ones are ordered by time. */
static bool is_later(uint64_t a, uint64_t b)
{
	return rank_time(a) != rank_time(b) ? rank_time(a) > rank_time(b) : a > b;
}

/* Single dates to which the attendee was invited afterwards remain. */
static void cancel_series(struct invitation *copy, uint64_t rank)
{
	struct meeting *m = copy->answers->m;
	bool has_remainder = false;

	for (const struct meeting_date *d = m->series + 1; d < m->end; d++)
		has_remainder |= meeting_has_instance(d) && is_later(invitation_rank(copy, d->id), rank);
	if (!has_remainder) {
		mark_all_cancelled(m, rank);
		return;
	}
	for (struct meeting_date *d = m->series + 1; d < m->end; d++)
		if (is_later(invitation_rank(copy, d->id), rank))
			d->is_gone = !meeting_has_instance(d);
		else
			meeting_revert(m, d);
	meeting_drop_series(m);
}

/* Google and Outlook send a series without its exceptions, so only a higher SEQUENCE brings a date back. */
static bool is_revoked(const struct invitation *copy, int64_t id, uint64_t cancellation)
{
	const uint64_t series = invitation_rank(copy, MEETING_SERIES);

	return invitation_rank(copy, id) > cancellation ||
	       is_later(ledger_fact(copy->answers->ledger, FACT_COMPLETE, 0), cancellation) ||
	       (rank_sequence(series) > rank_sequence(cancellation) && is_later(series, cancellation));
}

static void cancel_date(struct meeting *m, struct meeting_date *d, uint64_t rank)
{
	if (m->series->is_gone)
		mark_cancelled(m, d, rank);
	else if (m->recurs)
		meeting_exclude(m, d);
	else
		mark_cancelled(m, m->series, rank);
}

static void cancel_from(struct meeting *m, int64_t id, uint64_t rank)
{
	MEETING_EACH_DATE(d, m)
	{
		if (d->id < id)
			continue;
		if (m->series->is_gone)
			mark_cancelled(m, d, rank);
		else if (d->id <= m->series->span.from)
			mark_all_cancelled(m, rank);
		else
			meeting_end_before(m, d);
	}
}

/* Of several ranges, the earliest counts. */
static void apply_cancellations(struct invitation *copy)
{
	const struct ledger *ledger = copy->answers->ledger;
	const uint64_t whole = ledger_fact(ledger, FACT_CANCELLED, MEETING_SERIES);
	struct meeting *m = copy->answers->m;
	int64_t first = ICAL_TIME_MAX;

	LEDGER_EACH(from, ledger, FACT_CANCELLED_FROM)
		if (from->time < first &&
		    !is_revoked(copy, from->time, ledger_fact(ledger, FACT_CANCELLED_FROM, from->time)))
			first = from->time;
	cancel_from(m, first, ledger_fact(ledger, FACT_CANCELLED_FROM, first));
	MEETING_EACH_DATE(d, m)
	{
		const uint64_t rank = ledger_fact(ledger, FACT_CANCELLED, d->id);

		if (rank && !is_revoked(copy, d->id, rank))
			cancel_date(m, d, rank);
	}
	if (whole && whole >= invitation_rank(copy, MEETING_SERIES))
		cancel_series(copy, whole);
}

/* Its entry has the rank of the request that has moved the date; or more, once the organizer has dropped the date. */
static uint64_t moved_key(const struct invitation *copy, int64_t id)
{
	return ical_hash_numbers(itip_request_key(copy->organizer, id), 0, 0, 0) >> 1;
}

/* An attendee who deletes a moved date deletes its override too.  A series that comes without its exceptions must not
 * bring the date back at its regular time. */
static void keep_moved_dates_deleted(struct invitation *copy)
{
	struct ledger *ledger = copy->answers->ledger;
	const int64_t complete = rank_time(ledger_fact(ledger, FACT_COMPLETE, 0));
	struct meeting *m = copy->answers->m;

	MEETING_EACH_DATE(d, m)
	{
		const uint64_t key = moved_key(copy, d->id);
		const uint64_t rank = invitation_rank(copy, d->id);

		if (!rank || !d->parent || rank_time(rank) < complete)
			continue;
		if (!meeting_same_span(d->span, d->regular.span))
			(void)ledger_raise(ledger, key, rank);
		else if (!meeting_has_instance(d) && ledger_get(ledger, key) == rank)
			meeting_exclude(m, d);
	}
}

/* An override that is newer than the series may have overtaken the series that has its date. */
void invitation_settle_dates(struct invitation *copy)
{
	struct meeting *m = copy->answers->m;

	for (struct meeting_date *d = m->series + 1; d < m->end; d++) {
		const uint64_t rank = d->is_gone && meeting_has_instance(d) ? invitation_rank(copy, d->id) : 0;

		if (is_later(rank, invitation_rank(copy, MEETING_SERIES)) && !d->part->is_cancelled) {
			if (d->exdate.len > 0)
				meeting_include(m, d);
		} else if (d->is_gone && (!d->parent || d->exdate.len > 0)) {
			if (rank && !d->parent)
				(void)ledger_raise(copy->answers->ledger, moved_key(copy, d->id), rank + 1);
			meeting_revert(m, d);
		} else if (d->is_gone && answers_get(copy->answers, WHO_SELF, d) == PARTSTAT_DELETED) {
			if (!invitation_rank(copy, d->id))
				invitation_note_deletion(copy, d);
			meeting_exclude(m, d); /* its own STATUS would mean nothing in a cancelled series */
		}
	}
	keep_moved_dates_deleted(copy);
	apply_cancellations(copy);
}

bool invitation_keep_early(struct invitation *copy, const struct meeting *before)
{
	struct meeting *m = copy->answers->m;
	bool has_added = false;

	for (const struct meeting_date *d = before->series + 1; d < before->end; d++)
		if (d->is_gone && !d->parent && meeting_has_instance(d) && !meeting_find(m, d->id) &&
		    is_later(invitation_rank(copy, d->id), invitation_rank(copy, MEETING_SERIES))) {
			ical_add_child(m->calendar, ical_copy(d->part->c, m->arena));
			has_added = true;
		}
	if (has_added)
		ical_add_zones(m->calendar, before->calendar, m->arena);
	return has_added;
}

bool invitation_begin(struct invitation *copy)
{
	struct ledger *ledger = copy->answers->ledger;
	struct meeting *m = copy->answers->m;
	const uint64_t whole = ledger_fact(ledger, FACT_CANCELLED, MEETING_SERIES);

	if (!whole || whole < invitation_rank(copy, MEETING_SERIES))
		return false;
	if (rank_sequence(whole) > ical_sequence(ical_main(m->calendar))) {
		mark_all_cancelled(m, whole);
		return true;
	}
	(void)ledger_raise(ledger, itip_request_key(copy->organizer, MEETING_SERIES), whole + 1);
	return false;
}
