/* ical/invitation_apply.c - applies an organizer's message to an attendee's copy (invitation.h; RFC 6638 4.1).
 *
 * Our requests are *complete*: they have all overrides.  Google and Outlook send the series and each changed date as
 * messages of their own, so each has a rank of its own. */
#include "ical/fields.h"
#include "ical/invitation.h"
#include "ical/itip_people.h"
#include "ical/owners.h"
#include "ical/zones.h"

#include "lib/base/banned.h"

struct requesting {
	struct itip_arrival *arrival;
	struct invitation *stored;
	struct meeting *message;
	struct ledger *ledger;
	uint64_t rank;    /* of the message's first instance */
	uint64_t refresh; /* its number; 0 for other messages */
	bool is_native, is_complete;
	bool is_published; /* it is a ticket or the like, which nobody answers */
	bool takes_series;

	struct ical_component *next;
};

/* Which instances are news. ---------------------------------------------------------------------------------------- */

/* A copy that a client has made is as new as its SEQUENCE; clients rewrite the DTSTAMP of what they answer. */
static uint64_t known_rank(const struct invitation *stored, int64_t id, bool is_published)
{
	const struct meeting_date *d = meeting_find(stored->answers->m, id);
	const uint64_t heard = invitation_rank(stored, id);

	if (heard || !d || !meeting_has_instance(d) || invitation_rank(stored, MEETING_SERIES))
		return heard;
	return is_published ? rank_of_instance(d->part->c) : rank_of(ical_sequence(d->part->c), 1) - 1;
}

/* The user may add again what they have deleted. */
static bool is_news(const struct requesting *r, int64_t id, uint64_t rank)
{
	const enum itip_source source = r->arrival->source;
	const uint64_t known = known_rank(r->stored, id, r->is_published);

	if (source == ITIP_FROM_USER && !r->arrival->stored)
		return rank >= known && rank >= ledger_fact(r->ledger, FACT_OFFERED, id);
	return rank > known || (rank == known && r->refresh && r->refresh >= ledger_fact(r->ledger, FACT_REFRESHED, 0));
}

static bool takes_override(const struct requesting *r, const struct meeting_date *d)
{
	const uint64_t rank = rank_of_instance(d->part->c),
		       cancelled = ledger_fact(r->ledger, FACT_CANCELLED, MEETING_SERIES);

	if (r->takes_series)
		return r->is_native || rank >= invitation_rank(r->stored, d->id);
	return !r->is_native && is_news(r, d->id, rank) && rank_time(rank) > rank_time(cancelled) &&
	       rank_time(rank) >= rank_time(ledger_fact(r->ledger, FACT_COMPLETE, 0));
}

static bool keeps_override(const struct requesting *r, const struct meeting_date *was)
{
	const uint64_t rank = invitation_rank(r->stored, was->id);

	if (!r->takes_series)
		return true;
	if (r->arrival->stored && meeting_is_off(r->stored->answers->m))
		return false;
	if (r->is_complete)
		return !r->is_native && rank_time(rank) > rank_time(r->rank);
	return rank || !meeting_is_plain(was);
}

/* The next copy. --------------------------------------------------------------------------------------------------- */

/* A sender decides whether a new event is private or takes up time, but sets nobody's alarms. */
static void drop_senders_own(const struct requesting *r, struct ical_component *c)
{
	struct arena *arena = r->message->arena;
	struct ical_component *kept = ical_create(c->name, arena);

	ICAL_EACH_LINE(l, c)
		if (ical_is(l->name, "CLASS") || (ical_is(l->name, "TRANSP") && !r->arrival->party.is_room))
			(void)ical_add_line(kept, l, arena);
	fields_replace(c, FIELDS_PERSONAL, kept, arena);
}

/* A member of a group that the organizer's node does not know is not listed, and could not answer. */
static void add_own_line(const struct requesting *r, struct ical_component *c)
{
	const struct meeting *stored = r->stored->answers->m;
	const struct meeting_date *first = meeting_next(stored, stored->series);
	const struct meeting_guest *own = first ? meeting_find_guest(first->part, WHO_SELF) : NULL;
	const struct view address = own ? ical_address(own->line) : r->arrival->party.address;

	ical_add(c, "ATTENDEE", ical_mailto(address, stored->arena), stored->arena)->params =
		VIEW(";PARTSTAT=NEEDS-ACTION;RSVP=TRUE");
}

static void adopt(struct requesting *r, const struct meeting_date *d)
{
	struct ical_component *c = ical_copy(d->part->c, r->message->arena);

	if (!r->is_published) {
		drop_senders_own(r, c);
		if (!meeting_find_guest(d->part, WHO_SELF))
			add_own_line(r, c);
	}
	ical_add_child(r->next, c);
	if (!r->is_native)
		(void)ledger_raise(r->ledger, itip_request_key(r->stored->organizer, d->id), rank_of_instance(c));
}

/* False: the message has nothing new. */
static bool compose(struct requesting *r)
{
	const struct meeting *stored = r->stored->answers->m, *message = r->message;
	bool *is_taken = arena_alloc(message->arena, (size_t)(message->end - message->series));
	bool has_news = r->takes_series;

	for (const struct meeting_date *d = message->series + 1; d < message->end; d++)
		has_news |= is_taken[d - message->series] = meeting_has_instance(d) && takes_override(r, d);
	if (!has_news)
		return false;
	r->next = ical_create_calendar(message->arena);
	if (r->takes_series && message->series->part)
		adopt(r, message->series);
	else if (!r->takes_series && stored->series->part)
		ical_add_child(r->next, ical_copy(stored->series->part->c, message->arena));
	for (const struct meeting_date *was = stored->series + 1; was < stored->end; was++) {
		const struct meeting_date *said = meeting_find(message, was->id);

		if (meeting_has_instance(was) && !(said && is_taken[said - message->series]) && keeps_override(r, was))
			ical_add_child(r->next, ical_copy(was->part->c, message->arena));
	}
	for (const struct meeting_date *d = message->series + 1; d < message->end; d++)
		if (is_taken[d - message->series])
			adopt(r, d);
	ical_add_zones(r->next, message->calendar, message->arena);
	ical_add_zones(r->next, stored->calendar, message->arena);
	return true;
}

static void note_series(struct requesting *r)
{
	(void)ledger_raise(r->ledger, itip_request_key(r->stored->organizer, MEETING_SERIES), r->rank);
	(void)ledger_raise(r->ledger, ledger_key(FACT_REFRESHED, 0), r->refresh);
	if (r->is_complete)
		(void)ledger_raise(r->ledger, ledger_key(FACT_COMPLETE, 0), r->rank);
	if (r->is_native)
		(void)ledger_raise(r->ledger, ledger_key(FACT_NATIVE, 0), r->rank);
}

/* Answers. --------------------------------------------------------------------------------------------------------- */

/* An invitation that was deleted comes back if its guest asks for it.  A room decides again about what it has
 * declined, and about everything once it has given the time away; but not about what a member has freed. */
static bool is_reopened(const struct requesting *r, const struct meeting_date *d, enum partstat answer)
{
	const struct itip_arrival *a = r->arrival;

	if (answer == PARTSTAT_DELETED)
		return !a->stored && a->source == ITIP_FROM_USER;
	if (!a->party.is_room || a->source == ITIP_FROM_REFRESH ||
	    ical_is(view_trim(ical_value(d->part->c, "TRANSP")), "TRANSPARENT"))
		return false;
	return answer == PARTSTAT_DECLINED ||
	       (answer != PARTSTAT_NEEDS_ACTION && meeting_is_off(r->stored->answers->m));
}

static bool has_answered(const struct answers *next)
{
	MEETING_EACH(d, next->m)
	if (answers_get(next, WHO_SELF, d) != PARTSTAT_NEEDS_ACTION)
		return true;
	return false;
}

/* Release 1.1 and clients keep no ledger of the dates that a guest has deleted.  Those are excluded in the copy, and
 * declined in the organizer's first request. */
static void recognize_deletions(const struct requesting *r, struct answers *next)
{
	if (version_map_get(&r->arrival->heard, ledger_key(FACT_NATIVE, 0)))
		return;
	for (const struct meeting_date *d = next->m->series + 1; d < next->m->end; d++) {
		const struct meeting_date *was = meeting_find(r->stored->answers->m, d->id);
		const struct meeting_guest *own =
			meeting_has_instance(d) ? meeting_find_guest(d->part, WHO_SELF) : NULL;

		if (own && partstat_of(own->line) == PARTSTAT_DECLINED && was && was->exdate.len > 0 &&
		    !answers_has_own(next, WHO_SELF, d))
			answers_impose(next, WHO_SELF, d, PARTSTAT_DELETED);
	}
}

static void settle_answers(const struct requesting *r, struct answers *next)
{
	const struct answers *before = r->stored->answers;
	const uint32_t least = answers_since(before, before->m->series) + 1;
	const uint32_t said = ical_sequence(ical_main(r->message->calendar));

	if (r->is_native) {
		answers_take_since(next);
		answers_keep_series(next, before->m);
	} else if (before->m->calendar) {
		answers_reschedule(next, before, said > least ? said : least);
	}
	answers_register_since(next, 0);
	recognize_deletions(r, next);
	if (!r->arrival->party.is_room && (!before->m->calendar || next->m->series->is_gone) && !has_answered(next))
		answers_seed(next, WHO_SELF); /* what the organizer says stands, as for a booking */
	MEETING_EACH(d, next->m)
	if ((d == next->m->series || next->m->recurs) && is_reopened(r, d, answers_get(next, WHO_SELF, d)))
		answers_impose(next, WHO_SELF, d, PARTSTAT_NEEDS_ACTION);
	MEETING_EACH_DATE(d, next->m)
	if (answers_own(next, WHO_SELF, d) == PARTSTAT_DELETED)
		invitation_note_deletion(&(struct invitation){ next, r->stored->organizer }, d);
	(void)answers_write(next, WHO_SELF);
}

/* REQUEST. --------------------------------------------------------------------------------------------------------- */

/* True if the copy has what the message says, less the dates that its owner has deleted. */
static bool says_the_same(const struct requesting *r)
{
	const struct meeting *stored = r->stored->answers->m;
	const struct answers said = { r->ledger, r->message };

	if (r->message->series->part && meeting_hash_rule(r->message) != meeting_hash_rule(stored))
		return false;
	for (const struct meeting_date *d = r->message->series + 1; d < r->message->end; d++) {
		const struct meeting_date *has = meeting_find_kept(stored, d->id);

		if (d->is_gone ? has && d->parent
		    : has      ? meeting_hash_date(has) != meeting_hash_date(d)
			       : answers_get(&said, WHO_SELF, d) != PARTSTAT_DELETED)
			return false;
	}
	return true;
}

static bool is_called_off(const struct requesting *r, const struct meeting *copy)
{
	if (!copy->calendar)
		return ledger_fact(r->ledger, FACT_CANCELLED, MEETING_SERIES) >= r->rank;
	if (r->message->series->part)
		return meeting_is_off(copy);
	MEETING_EACH(d, r->message)
	if (meeting_is_on(copy, meeting_find(copy, d->id)) || !ledger_fact(r->ledger, FACT_CANCELLED, d->id))
		return meeting_is_off(copy);
	return true;
}

static enum itip_standing standing_of_old(const struct requesting *r, int64_t id)
{
	const struct meeting *stored = r->stored->answers->m;
	const uint64_t known = known_rank(r->stored, r->is_native ? MEETING_SERIES : id, r->is_published);

	if (is_called_off(r, stored))
		return ITIP_CANCELLED;
	return stored->calendar && (known == r->rank || says_the_same(r)) ? ITIP_ADDED : ITIP_OUTDATED;
}

static void conclude(const struct requesting *r, const struct answers *next)
{
	const struct meeting *stored = r->stored->answers->m;
	struct itip_arrival *a = r->arrival;

	ICAL_EACH_INSTANCE(c, r->next)
		ical_remove(c, TIME_SEQUENCE_NAME);
	a->outcome.is_minor = meeting_hash_content(next->m) == meeting_hash_content(stored);
	a->result = a->stored || !(meeting_is_off(next->m) || answers_are_all_deleted(next)) ? r->next : NULL;
	a->is_deleted = a->stored && answers_leave_nothing(next);
	a->outcome.is_accepted = !a->stored && a->result && !r->is_published &&
				 partstat_is_yes(answers_get(next, WHO_SELF, meeting_next(next->m, next->m->series)));
	a->standing = a->stored && !a->outcome.is_minor ? ITIP_WAITING
		      : is_called_off(r, next->m)       ? ITIP_CANCELLED
		      : a->stored                       ? ITIP_ADDED
							: ITIP_NEW;
}

static bool has_overrides(const struct meeting *m)
{
	for (const struct meeting_date *d = m->series + 1; d < m->end; d++)
		if (meeting_has_instance(d))
			return true;
	return false;
}

static int64_t first_id(const struct meeting *m)
{
	const struct meeting_date *first = meeting_next(m, m->series);

	return first ? first->id : MEETING_SERIES;
}

enum fail invitation_take_request(struct itip_arrival *a, const struct meeting_frame *frame, struct invitation *stored,
				  struct meeting *message, struct failure *why)
{
	const struct meeting_date *series = message->series, *was = stored->answers->m->series;
	struct requesting r = { a,
				stored,
				message,
				stored->answers->ledger,
				rank_of_instance(ical_main(message->calendar)),
				.is_native = itip_is_native(message->calendar) };
	struct meeting m;
	struct answers next = { r.ledger, &m };
	enum fail f;

	if (!a->stored && a->source == ITIP_FROM_OUTSIDE) {
		(void)ledger_raise(r.ledger, ledger_key(FACT_OFFERED, r.is_native ? MEETING_SERIES : first_id(message)),
				   r.rank);
		a->standing = ITIP_NEW;
		return FAIL_NONE;
	}
	r.is_published = !ical_is(view_trim(ical_value(message->calendar, "METHOD")), "REQUEST");
	if (a->source == ITIP_FROM_REFRESH)
		(void)view_hex(ical_value(message->calendar, REFRESH_NAME), UINT64_MAX, &r.refresh);
	r.is_complete = r.is_native || (series->part && (has_overrides(message) ||
							 (was->part && !meeting_same_span(was->span, series->span))));
	r.takes_series = (series->part || r.is_native) && is_news(&r, MEETING_SERIES, r.rank) &&
			 r.rank > ledger_fact(r.ledger, FACT_CANCELLED, MEETING_SERIES);
	if (!compose(&r)) {
		a->standing = standing_of_old(&r, first_id(message));
		return FAIL_NONE;
	}
	f = meeting_read(frame, r.next, &m, why);
	if (f != FAIL_NONE)
		return f;
	if (r.takes_series)
		note_series(&r);
	invitation_settle_dates(&(struct invitation){ &next, stored->organizer });
	invitation_take_personal(&m, stored->answers->m);
	settle_answers(&r, &next);
	conclude(&r, &next);
	return FAIL_NONE;
}

/* CANCEL. ---------------------------------------------------------------------------------------------------------- */

static bool stays_invited(const struct meeting *message, const struct meeting_date *d)
{
	ICAL_EACH_NAMED(l, d->part->c, REMAINING_NAME)
		if (itip_reaches(message->party, ical_address(l), message->arena))
			return true;
	return false;
}

void invitation_take_cancel(struct itip_arrival *a, struct invitation *stored, const struct meeting *message)
{
	struct meeting *m = stored->answers->m;
	const uint64_t content = meeting_hash_content(m);
	bool is_off = true;

	MEETING_EACH(d, message)
	{
		const uint64_t rank = rank_of_instance(d->part->c);

		if (!stays_invited(message, d) && rank >= known_rank(stored, d->id, false))
			(void)ledger_raise(stored->answers->ledger,
					   ledger_key(d->part->is_range ? FACT_CANCELLED_FROM : FACT_CANCELLED, d->id),
					   rank);
		if (d == message->series)
			break;
	}
	if (m->calendar)
		invitation_settle_dates(stored);
	MEETING_EACH(d, message)
	is_off &= d == message->series ? meeting_is_off(m) : !meeting_is_on(m, meeting_find(m, d->id));
	a->result = meeting_hash_content(m) != content ? m->calendar : NULL;
	a->outcome.is_minor = !a->result;
	a->standing = a->result ? ITIP_WAITING : is_off ? ITIP_CANCELLED : ITIP_OUTDATED;
}
