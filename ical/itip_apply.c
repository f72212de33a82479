/* ical/itip_apply.c - applies a scheduling message to the stored event (itip.h; RFC 6638 4).
 *
 * Programs name an occurrence in different zones, so RECURRENCE-IDs are compared in UTC. */
#include <stdlib.h>

#include "ical/fields.h"
#include "ical/itip.h"
#include "ical/occurrences.h"
#include "ical/zones.h"

#include "lib/base/banned.h"

#define HEARD_TIME_BITS 34u

struct applying_itip {
	struct itip_arrival *arrival;
	struct view method;
	struct arena *arena;
	struct ical_component *calendar; /* a copy of the stored one, which is edited */
	bool is_private;                 /* the stored one */
	bool has_changed;
	struct failure *why;
};

/* One instance of the message, and what it is about. */
struct target {
	struct ical_component *said;
	int64_t id;                    /* in UTC; ICAL_TIME_MIN for the master */
	struct ical_component *stored; /* its counterpart; NULL: there is no such occurrence */
	bool is_regular;               /* `stored` is the master, but `said` means one `occurrence` of it */
	struct ical_occurrence occurrence;
};

static enum fail find_id(struct applying_itip *a, const struct ical_component *calendar,
			 struct ical_component *override, int64_t *out)
{
	const struct ical_window always = { .range = { ICAL_TIME_MIN, ICAL_TIME_MAX }, .is_by_id = true };
	struct ical_component *alone = ical_create(calendar->name, a->arena),
			      *c = ical_create(override->name, a->arena);
	struct ical_occurrences found = { 0 };
	enum fail f;

	(void)ical_add_line(c, ical_find(override, "RECURRENCE-ID"), a->arena);
	ical_add_child(alone, c);
	ical_add_zones(alone, calendar, a->arena);
	f = ical_find_occurrences(alone, &always, a->arena, &found, a->why);
	*out = found.n > 0 ? found.at->id : ICAL_TIME_MAX;
	return f;
}

/* Outlook names a day of an all-day series by its midnight in the organizer's zone. */
static void match_type_of_id(struct applying_itip *a, struct ical_component *said)
{
	struct ical_time start, id;

	if (ical_time_of(ical_main(a->calendar), "DTSTART", &start) && start.is_date &&
	    ical_time_of(said, "RECURRENCE-ID", &id) && !id.is_utc)
		ical_set(said, "RECURRENCE-ID", view_sub(ical_value(said, "RECURRENCE-ID"), 0, 8), a->arena)->params =
			VIEW(";VALUE=DATE");
}

static enum fail find_target(struct applying_itip *a, struct ical_component *said, struct target *t)
{
	struct ical_occurrences found = { 0 };
	enum fail f;

	*t = (struct target){ .said = said, .id = ICAL_TIME_MIN };
	if (!ical_find(said, "RECURRENCE-ID")) {
		t->stored = ical_master(a->calendar);
		return FAIL_NONE;
	}
	match_type_of_id(a, said);
	f = find_id(a, a->arrival->message, said, &t->id);
	if (f == FAIL_NONE)
		f = ical_find_occurrences(a->calendar, &(struct ical_window){ { t->id, t->id + 1 }, .is_by_id = true },
					  a->arena, &found, a->why);
	if (f != FAIL_NONE || found.n == 0)
		return f;
	t->occurrence = *found.at;
	t->stored = ical_list_instances(a->calendar, a->arena)[found.at->instance];
	t->is_regular = !ical_find(t->stored, "RECURRENCE-ID");
	return FAIL_NONE;
}

/* (T2) True if the instance is news, which is then noted. */
static bool note_if_news(struct applying_itip *a, const struct target *t, bool is_reply)
{
	struct version_map *heard = &a->arrival->heard;
	const uint64_t series = ical_hash_nocase(a->arrival->from, (uint64_t)ICAL_TIME_MIN);
	struct version_pair said = { ical_hash_nocase(a->arrival->from, (uint64_t)t->id) };
	struct ical_time stamp = { 0 };
	uint64_t last = version_map_get(heard, said.key);

	(void)ical_time_of(t->said, "DTSTAMP", &stamp);
	said.value = (uint64_t)ical_sequence(t->said) << HEARD_TIME_BITS |
		     (stamp.wall > 0 && stamp.wall >> HEARD_TIME_BITS == 0 ? (uint64_t)stamp.wall : 1);
	if (said.value < last || (said.value == last && !is_reply))
		return false;
	/* An attendee's client may raise the SEQUENCE of its copy, which says nothing about the organizer's. */
	if (t->stored && ical_sequence(t->said) < ical_sequence(t->stored) &&
	    (is_reply || !version_map_get(heard, series)))
		return false;
	if (!is_reply && t->id != ICAL_TIME_MIN && said.value < version_map_get(heard, series) && t->is_regular)
		return false;
	/* An organizer who undoes a deletion stores the meeting with the SEQUENCE from before its cancellation. */
	if (ical_is(a->method, "CANCEL") && said.value >> HEARD_TIME_BITS > last >> HEARD_TIME_BITS)
		said.value -= UINT64_C(1) << HEARD_TIME_BITS;
	*heard = version_map_unite(*heard, (struct version_map){ &said, 1 }, a->arena);
	return true;
}

/* REPLY. ----------------------------------------------------------------------------------------------------------- */

static void take_reply(struct applying_itip *a, struct target *t)
{
	const struct ical_line *said = itip_find_attendee(t->said, a->arrival->from); /* (T1) */
	const struct ical_line *known = t->stored ? itip_find_attendee(t->stored, a->arrival->from) : NULL;
	const struct view answer = itip_answer(said);

	if (!said || !known ||
	    !ical_is_any(answer, "NEEDS-ACTION ACCEPTED DECLINED TENTATIVE DELEGATED COMPLETED IN-PROCESS") ||
	    !note_if_news(a, t, true) || view_equal_nocase(answer, itip_answer(known)))
		return;
	if (t->is_regular) {
		t->stored = ical_single_out(t->stored, &t->occurrence, a->arena);
		ical_add_child(a->calendar, t->stored);
	}
	ical_set_param(itip_find_attendee(t->stored, a->arrival->from), "PARTSTAT", answer, a->arena);
	a->has_changed = true;
}

/* CANCEL. ---------------------------------------------------------------------------------------------------------- */

static void mark_cancelled(struct applying_itip *a, struct ical_component *c, uint32_t sequence)
{
	(void)ical_set(c, "STATUS", VIEW("CANCELLED"), a->arena);
	if (sequence > ical_sequence(c))
		ical_set_sequence(c, sequence, a->arena);
}

/* A cancelled event stays, so that its attendee sees what has happened.  A cancelled occurrence goes. */
static void take_cancel(struct applying_itip *a, struct target *t)
{
	struct ical_component *master = ical_master(a->calendar);

	if ((t->id != ICAL_TIME_MIN && !t->stored) || !note_if_news(a, t, false))
		return;
	a->has_changed = true;
	if (t->id == ICAL_TIME_MIN) {
		ICAL_EACH_INSTANCE(c, a->calendar)
			mark_cancelled(a, c, ical_sequence(t->said));
	} else if (master) {
		const struct ical_component *single = ical_single_out(t->stored, &t->occurrence, a->arena);

		if (ical_find(single, "RECURRENCE-ID"))
			ical_add_line(master, ical_find(single, "RECURRENCE-ID"), a->arena)->name = VIEW("EXDATE");
		if (!t->is_regular)
			ical_remove_child(a->calendar, t->stored);
	} else {
		mark_cancelled(a, t->stored, ical_sequence(t->said));
	}
}

/* REQUEST. --------------------------------------------------------------------------------------------------------- */

static bool has_same_time(const struct ical_component *a, const struct ical_component *b)
{
	return ical_hash_lines(a, "DTSTART DTEND DURATION DUE") == ical_hash_lines(b, "DTSTART DTEND DURATION DUE");
}

/* A room's answer stands only for the very times for which it was given. */
static void adopt_for_room(struct applying_itip *a, const struct target *t, struct ical_component *c,
			   struct ical_line *own)
{
	static const char times[] = ICAL_TIME_NAMES " RDATE EXDATE";
	const bool stands = t->stored && !itip_is_cancelled(t->stored) &&
			    ical_hash_lines(c, times) == ical_hash_lines(t->stored, times);

	ical_remove(c, "TRANSP");
	if (own)
		ical_set_param(own, "PARTSTAT",
			       itip_answer(stands ? itip_find_own(t->stored, &a->arrival->party) : NULL), a->arena);
}

static void keep_personal(struct applying_itip *a, const struct ical_component *stored, struct ical_component *c)
{
	static const char *const names[] = { "TRANSP", "CATEGORIES", "COLOR" };

	ICAL_EACH_CHILD(child, stored)
		if (ical_is(child->name, "VALARM"))
			ical_add_child(c, ical_copy(child, a->arena));
	for (size_t i = 0; i < sizeof(names) / sizeof(names[0]) && !itip_is_cancelled(stored); i++) {
		if (ical_find(stored, names[i]))
			ical_remove(c, names[i]);
		ICAL_EACH_NAMED(l, stored, names[i])
			(void)ical_add_line(c, l, a->arena);
	}
}

/* The organizer may not have had the answer yet; and does not list a member of an invited group at all. */
static void keep_answer(struct applying_itip *a, const struct ical_component *stored, struct ical_component *c)
{
	const struct ical_line *earlier = itip_find_own(stored, &a->arrival->party);
	struct ical_line *own = itip_find_own(c, &a->arrival->party);

	if (!earlier || itip_is_cancelled(stored) || !has_same_time(c, stored) ||
	    ical_is(itip_answer(earlier), "NEEDS-ACTION"))
		return;
	if (own)
		ical_set_param(own, "PARTSTAT", itip_answer(earlier), a->arena);
	else
		(void)ical_add_line(c, earlier, a->arena);
}

/* What is private stays so: only the attendee decides what the guests of their calendar see. */
static struct ical_component *adopt(struct applying_itip *a, const struct target *t)
{
	struct ical_component *c = ical_copy(t->said, a->arena);

	ICAL_EACH_CHILD(child, c)
		if (ical_is(child->name, "VALARM"))
			ical_remove_child(c, child);
	if (a->is_private && (!ical_find(c, "CLASS") || ical_is(view_trim(ical_value(c, "CLASS")), "PUBLIC")))
		(void)ical_set(c, "CLASS", VIEW("PRIVATE"), a->arena);
	if (a->arrival->party.is_room) {
		adopt_for_room(a, t, c, itip_find_own(c, &a->arrival->party));
	} else if (t->stored) {
		keep_personal(a, t->stored, c);
		keep_answer(a, t->stored, c);
	}
	return c;
}

static void take_request(struct applying_itip *a, struct target *t)
{
	if (!note_if_news(a, t, false))
		return;
	ical_add_child(a->calendar, adopt(a, t));
	if (t->stored && !t->is_regular)
		ical_remove_child(a->calendar, t->stored);
	a->has_changed = true;
}

static bool names_occurrence(const struct ical_component *c, const char *name, struct view id)
{
	ICAL_EACH_NAMED(l, c, name)
		if (view_search(l->value, 0, id) != SIZE_MAX)
			return true;
	return false;
}

/* A calendar's instances, sorted by RECURRENCE-ID as it is written. */
struct written_ids {
	struct written_id {
		struct view id;
		struct ical_component *instance;
	} *at;
	size_t n;
};

static int by_written_id(const void *a, const void *b)
{
	return view_compare(((const struct written_id *)a)->id, ((const struct written_id *)b)->id);
}

static struct written_ids list_written(const struct ical_component *calendar, struct arena *arena)
{
	struct ical_component **all = ical_list_instances(calendar, arena);
	struct written_ids ids = { 0 };

	while (all[ids.n])
		ids.n++;
	ids.at = arena_alloc(arena, (ids.n + 1) * sizeof(ids.at[0]));
	for (size_t i = 0; i < ids.n; i++)
		ids.at[i] = (struct written_id){ ical_value(all[i], "RECURRENCE-ID"), all[i] };
	qsort(ids.at, ids.n, sizeof(ids.at[0]), by_written_id);
	return ids;
}

static struct ical_component *find_written_alike(struct written_ids ids, const struct ical_component *c)
{
	const struct written_id wanted = { ical_value(c, "RECURRENCE-ID") };
	const struct written_id *found = bsearch(&wanted, ids.at, ids.n, sizeof(ids.at[0]), by_written_id);

	return found ? found->instance : NULL;
}

/* Google and Outlook send a series without its overrides, which stay unless the series has moved.  We send all. */
static void keep_unmentioned(struct applying_itip *a, const struct target *series, struct ical_component *next)
{
	const struct written_ids mentioned = list_written(next, a->arena);

	if (!series->stored || !has_same_time(series->said, series->stored) ||
	    view_equal(ical_value(a->arrival->message, "PRODID"), VIEW(ICAL_PRODID)))
		return;
	ICAL_EACH_INSTANCE(c, a->calendar)
		if (c != series->stored && !find_written_alike(mentioned, c) &&
		    !names_occurrence(series->said, "EXDATE", ical_value(c, "RECURRENCE-ID")))
			ical_add_child(next, ical_copy(c, a->arena));
}

/* A message with the master replaces the event. */
static void take_series(struct applying_itip *a, struct ical_component *master)
{
	const struct target series = { master, ICAL_TIME_MIN, ical_master(a->calendar) };
	const struct written_ids known = list_written(a->calendar, a->arena);
	struct ical_component *next = ical_create_calendar(a->arena);

	if (!note_if_news(a, &series, false))
		return;
	ICAL_EACH_INSTANCE(c, a->arrival->message) {
		struct ical_component *stored = find_written_alike(known, c);

		ical_add_child(next,
			       adopt(a, &(struct target){ .said = c, .stored = stored ? stored : series.stored }));
	}
	keep_unmentioned(a, &series, next);
	ical_add_zones(next, a->arrival->message, a->arena);
	ical_add_zones(next, a->calendar, a->arena);
	a->calendar = next;
	a->has_changed = true;
}

/* All methods. ----------------------------------------------------------------------------------------------------- */

static enum fail take_each(struct applying_itip *a, void (*take)(struct applying_itip *a, struct target *t))
{
	unsigned n = 0;

	ICAL_EACH_INSTANCE(c, a->arrival->message) {
		const struct ical_line *id = ical_find(c, "RECURRENCE-ID");
		struct target t;

		if (++n > ITIP_INSTANCES_MAX || (id && ical_param(id, "RANGE").at))
			return fail_with(a->why, FAIL_REFUSED, "it is about a range of occurrences, or too many");
		if (find_target(a, c, &t) != FAIL_NONE)
			return FAIL_LATER;
		take(a, &t);
	}
	ical_add_zones(a->calendar, a->arrival->message, a->arena);
	return FAIL_NONE;
}

/* iCloud names a relay as the organizer, and the person in a parameter. */
static bool is_sender(const struct itip_arrival *a, const struct ical_line *organizer)
{
	return organizer && (view_equal_nocase(ical_address(organizer), a->from) ||
			     (a->stored && view_equal_nocase(ical_param(organizer, "EMAIL"), a->from)));
}

/* (T1) */
static enum fail check_sender(const struct itip_arrival *a, struct view method, struct failure *why)
{
	const struct ical_line *claimed = ical_find(ical_main(a->message), "ORGANIZER");
	const struct ical_line *organizer =
		a->stored ? ical_find(ical_main(a->stored->resource.root), "ORGANIZER") : claimed;
	const bool is_organizer = a->party.is_own(a->party.ctx, ical_address(organizer));

	if (!ical_is_any(method, "REQUEST CANCEL REPLY"))
		return fail_with(why, FAIL_REFUSED, "its method is not REQUEST, CANCEL or REPLY");
	if (!a->stored && !ical_is(method, "REQUEST"))
		return fail_with(why, FAIL_REFUSED, "the event is in no calendar");
	if (ical_is(method, "REPLY") != is_organizer)
		return fail_with(why, FAIL_REFUSED, "the recipient is %sthe organizer", is_organizer ? "" : "not ");
	if (!is_organizer &&
	    !(is_sender(a, organizer) && view_equal_nocase(ical_address(claimed), ical_address(organizer))))
		return fail_with(why, FAIL_REFUSED, "its sender is not the organizer");
	ICAL_EACH_INSTANCE(c, a->message)
		ICAL_EACH_NAMED(l, c, "ORGANIZER")
			if (!is_organizer && !view_equal_nocase(ical_address(l), ical_address(organizer)))
				return fail_with(why, FAIL_REFUSED, "it names several organizers");
	return FAIL_NONE;
}

enum fail itip_apply(struct itip_arrival *arrival, struct arena *arena, struct failure *why)
{
	const struct view method = view_trim(ical_value(arrival->message, "METHOD"));
	struct applying_itip a = { .arrival = arrival, .method = method, .arena = arena, .why = why };
	enum fail f = check_sender(arrival, method, why);

	if (f != FAIL_NONE)
		return f;
	a.calendar = arrival->stored ? ical_copy(arrival->stored->resource.root, arena) : ical_create_calendar(arena);
	a.is_private = ical_is_private(a.calendar);
	arrival->heard = arrival->stored ? arrival->stored->heard : (struct version_map){ 0 };
	if (ical_is(method, "REQUEST") && ical_master(arrival->message))
		take_series(&a, ical_master(arrival->message));
	else
		f = take_each(&a, ical_is(method, "REPLY")    ? take_reply
				  : ical_is(method, "CANCEL") ? take_cancel
							      : take_request);
	if (f == FAIL_NONE && !a.has_changed)
		f = fail_with(why, FAIL_REFUSED, "it is out of date, or not from an attendee");
	arrival->result = a.calendar;
	return f;
}
