/* ical/itip_send.c - which scheduling messages a change calls for (itip.h; RFC 6638 3.2). */
#include <stdlib.h>

#include "ical/fields.h"
#include "ical/itip.h"
#include "ical/occurrences.h"
#include "ical/zones.h"

#include "lib/base/banned.h"

#define WHEN_NAMES "DTSTART DTEND DURATION DUE"
/* Attendees are told when one of these changes. */
#define SHARED_NAMES                                                                                                   \
	WHEN_NAMES " RRULE RDATE EXDATE RECURRENCE-ID SEQUENCE STATUS SUMMARY DESCRIPTION LOCATION URL ATTACH CLASS "  \
		   "CONFERENCE"
#define REPLY_NAMES    WHEN_NAMES " UID RECURRENCE-ID SEQUENCE SUMMARY ORGANIZER"
#define PERSONAL_NAMES "X-MOZ-LASTACK X-MOZ-SNOOZE-TIME X-MOZ-GENERATION X-MOZ-SEND-INVITATIONS ACKNOWLEDGED"

struct ical_line *itip_find_own(const struct ical_component *instance, const struct itip_party *party)
{
	ICAL_EACH_NAMED(l, instance, "ATTENDEE")
		if (party->is_own(party->ctx, ical_address(l)))
			return l;
	return NULL;
}

struct ical_line *itip_find_attendee(const struct ical_component *instance, struct view address)
{
	ICAL_EACH_NAMED(l, instance, "ATTENDEE")
		if (view_equal_nocase(ical_address(l), address))
			return l;
	return NULL;
}

bool itip_is_organizer(const struct ical_component *instance, const struct itip_party *party)
{
	return party->is_own(party->ctx, ical_address(ical_find(instance, "ORGANIZER")));
}

struct view itip_answer(const struct ical_line *attendee)
{
	const struct view answer = attendee ? ical_param(attendee, "PARTSTAT") : VIEW_NONE;

	return answer.len > 0 ? answer : VIEW("NEEDS-ACTION");
}

bool itip_is_cancelled(const struct ical_component *instance)
{
	return ical_is(view_trim(ical_value(instance, "STATUS")), "CANCELLED");
}

/* One side of a change. -------------------------------------------------------------------------------------------- */

struct side {
	struct ical_component *calendar;
	struct instance {
		struct ical_component *c;
		uint64_t key, shared; /* hashes of RECURRENCE-ID's value, 0 for the master; and of SHARED_NAMES */
		bool is_chosen;       /* for the message at hand */
	} *at;                        /* sorted by key */
	size_t n;
};

static int by_key(const void *a, const void *b)
{
	const uint64_t x = ((const struct instance *)a)->key, y = ((const struct instance *)b)->key;

	return (x > y) - (x < y);
}

static struct side read_side(struct ical_component *calendar, struct arena *arena)
{
	struct ical_component **all = calendar ? ical_list_instances(calendar, arena) : NULL;
	struct side s = { .calendar = calendar };

	while (all && all[s.n])
		s.n++;
	s.at = arena_alloc(arena, (s.n + 1) * sizeof(s.at[0]));
	for (size_t i = 0; all && i < s.n; i++) {
		const struct view id = ical_value(all[i], "RECURRENCE-ID");

		s.at[i] = (struct instance){ all[i], id.at ? ical_hash_nocase(id, 0) | 1 : 0,
					     ical_hash_lines(all[i], SHARED_NAMES) };
	}
	qsort(s.at, s.n, sizeof(s.at[0]), by_key);
	return s;
}

static struct instance *find_instance(const struct side *s, uint64_t key)
{
	return bsearch(&(struct instance){ .key = key }, s->at, s->n, sizeof(s->at[0]), by_key);
}

/* Returns what stood for that occurrence: its override, or else the master. */
static struct ical_component *find_counterpart(const struct side *s, uint64_t key)
{
	const struct instance *found = find_instance(s, key);

	found = found ? found : find_instance(s, 0);
	return found ? found->c : NULL;
}

static uint64_t hash_told(const struct side *s)
{
	uint64_t hash = 0;

	for (const struct instance *i = s->at; i < s->at + s->n; i++) {
		hash += i->shared;
		ICAL_EACH_NAMED(l, i->c, "ATTENDEE")
			hash += ical_hash_nocase(ical_address(l), i->key);
	}
	return hash;
}

bool itip_tells_the_same(struct ical_component *a, struct ical_component *b, struct arena *arena)
{
	const struct side x = read_side(a, arena), y = read_side(b, arena);

	return hash_told(&x) == hash_told(&y);
}

static bool is_ours_to_tell(const struct ical_line *l)
{
	const struct view agent = ical_param(l, "SCHEDULE-AGENT");

	return (!agent.at || ical_is(agent, "SERVER")) && ical_address(l).len > 0;
}

static bool is_forced(const struct ical_line *l)
{
	return l && ical_param(l, "SCHEDULE-FORCE-SEND").at;
}

/* Messages. -------------------------------------------------------------------------------------------------------- */

struct planning {
	struct itip_change *change;
	struct arena *arena;
	struct side before, after;
	struct view organizer;
	uint64_t contents[ITIP_MESSAGES_MAX]; /* a hash for each message, to find it for the next attendee */
	struct itip_message *messages[ITIP_MESSAGES_MAX];
	unsigned n_messages;
	bool is_too_much;
};

static void clean_instance(const struct planning *p, struct ical_component *c)
{
	ICAL_EACH_CHILD(child, c)
		if (ical_is(child->name, "VALARM"))
			ical_remove_child(c, child);
	ical_remove(c, PERSONAL_NAMES);
	ICAL_EACH_LINE(l, c)
		if (ical_is_any(l->name, "ORGANIZER ATTENDEE")) {
			ical_set_param(l, "SCHEDULE-AGENT", VIEW_NONE, p->arena);
			ical_set_param(l, "SCHEDULE-STATUS", VIEW_NONE, p->arena);
			ical_set_param(l, "SCHEDULE-FORCE-SEND", VIEW_NONE, p->arena);
		}
	(void)ical_set(c, "DTSTAMP", ical_utc_write(p->change->time, p->arena), p->arena);
}

static struct itip_message *add_message(struct planning *p, enum itip_kind kind, struct view from)
{
	struct itip_message *m = arena_alloc(p->arena, sizeof(*m));

	*m = (struct itip_message){ .kind = kind,
				    .from = from,
				    .to = arena_alloc(p->arena, ITIP_ATTENDEES_MAX * sizeof(m->to[0])),
				    .calendar = ical_create_calendar(p->arena),
				    .next = p->change->messages };
	(void)ical_add(m->calendar, "METHOD",
		       view_str(kind == ITIP_REPLY          ? "REPLY"
				: kind == ITIP_CANCELLATION ? "CANCEL"
							    : "REQUEST"),
		       p->arena);
	p->change->messages = m;
	return m;
}

/* The organizer. --------------------------------------------------------------------------------------------------- */

static bool was_moved(const struct side *before, const struct instance *is)
{
	const struct instance *was = find_instance(before, is->key);

	if (was)
		return ical_hash_lines(was->c, WHEN_NAMES) != ical_hash_lines(is->c, WHEN_NAMES);
	return is->key != 0 && !view_equal(ical_value(is->c, "DTSTART"), ical_value(is->c, "RECURRENCE-ID"));
}

/* RFC 6638 3.2.8: answers were given for a time, and RFC 5546 2.1.4: a new time has a new SEQUENCE. */
static void reschedule(struct planning *p, struct instance *is)
{
	const struct ical_component *was = find_counterpart(&p->before, is->key);
	const bool is_moved = was && !p->change->is_merged && was_moved(&p->before, is);

	if (p->change->is_merged || (is_moved && ical_sequence(is->c) <= ical_sequence(was))) {
		ical_set_sequence(is->c, ical_sequence(is_moved ? was : is->c) + 1, p->arena);
		is->shared = ical_hash_lines(is->c, SHARED_NAMES);
		p->change->is_edited = true;
	}
	ICAL_EACH_NAMED(l, is->c, "ATTENDEE")
		if (is_moved && is_ours_to_tell(l) && !ical_is(itip_answer(l), "NEEDS-ACTION") &&
		    !p->change->party.is_own(p->change->party.ctx, ical_address(l))) {
			ical_set_param(l, "PARTSTAT", VIEW("NEEDS-ACTION"), p->arena);
			p->change->is_edited = true;
		}
}

/* Chooses the instances to which the attendee is invited, and returns a hash of what they may know; 0: there are none.
 */
static uint64_t choose_invited(struct side *s, struct view attendee)
{
	uint64_t known = 0, omitted = 0;

	for (struct instance *i = s->at; i < s->at + s->n; i++) {
		i->is_chosen = itip_find_attendee(i->c, attendee) && !itip_is_cancelled(i->c);
		known += i->is_chosen ? i->shared | 1 : 0;
		omitted += i->is_chosen ? 0 : i->key;
	}
	return known + (s->n > 0 && s->at->key == 0 && s->at->is_chosen ? omitted : 0);
}

static void exclude_others(const struct planning *p, const struct side *s, struct ical_component *master)
{
	for (const struct instance *i = s->at + 1; i < s->at + s->n; i++)
		if (!i->is_chosen) {
			struct ical_line *l = ical_add_line(master, ical_find(i->c, "RECURRENCE-ID"), p->arena);

			l->name = VIEW("EXDATE");
			ical_set_param(l, "RANGE", VIEW_NONE, p->arena);
		}
}

/* While the meeting goes on, a higher SEQUENCE than its own would make the attendee ignore a new invitation. */
static uint32_t cancelling_sequence(const struct planning *p, const struct instance *was)
{
	const struct ical_component *is = find_counterpart(&p->after, was->key);

	if (!is)
		return ical_sequence(was->c) + 1;
	return ical_sequence(ical_sequence(is) > ical_sequence(was->c) ? is : was->c);
}

static void add_chosen(const struct planning *p, const struct side *s, struct itip_message *m)
{
	for (const struct instance *i = s->at; i < s->at + s->n; i++) {
		struct ical_component *copy = i->is_chosen ? ical_copy(i->c, p->arena) : NULL;

		if (!copy)
			continue;
		clean_instance(p, copy);
		if (m->kind == ITIP_CANCELLATION) {
			(void)ical_set(copy, "STATUS", VIEW("CANCELLED"), p->arena);
			ical_set_sequence(copy, cancelling_sequence(p, i), p->arena);
		} else if (i->key == 0) {
			exclude_others(p, s, copy);
		}
		ical_add_child(m->calendar, copy);
	}
	ical_add_zones(m->calendar, s->calendar, p->arena);
}

/* Has the chosen instances sent to the attendee. */
static void send_chosen(struct planning *p, enum itip_kind kind, const struct side *s, struct view attendee)
{
	uint64_t content = 0;
	unsigned i = 0;

	for (size_t k = 0; k < s->n; k++)
		content += s->at[k].is_chosen ? (s->at[k].key | 2) * (2 * kind + 1) : 0;
	while (i < p->n_messages && p->contents[i] != content)
		i++;
	p->is_too_much |= content != 0 && i == ITIP_MESSAGES_MAX;
	if (content == 0 || p->is_too_much)
		return;
	if (i == p->n_messages) {
		p->contents[p->n_messages++] = content;
		p->messages[i] = add_message(p, kind, p->organizer);
		add_chosen(p, s, p->messages[i]);
	}
	p->messages[i]->to[p->messages[i]->n_to++] = attendee;
}

static void tell_attendee(struct planning *p, const struct ical_line *line)
{
	const struct view attendee = ical_address(line);
	const uint64_t was = choose_invited(&p->before, attendee), is = choose_invited(&p->after, attendee);
	const struct instance *master = find_instance(&p->after, 0);

	if (is && p->change->only_cancels)
		return;
	if (is && (is != was || p->change->is_merged || is_forced(line)))
		send_chosen(p, was ? ITIP_UPDATE : ITIP_INVITATION, &p->after, attendee);
	if (master && master->is_chosen) /* then it has EXDATEs for the rest */
		return;
	for (struct instance *i = p->before.at; i < p->before.at + p->before.n; i++) {
		const struct instance *now = find_instance(&p->after, i->key);

		i->is_chosen &= !now || !now->is_chosen;
	}
	if (is && p->before.n > 0 && p->before.at->key == 0 && p->before.at->is_chosen)
		return; /* the REQUEST for single occurrences cannot replace the series, but cancelling that would end
			   them */
	send_chosen(p, ITIP_CANCELLATION, &p->before, attendee);
}

struct attendee_list {
	const struct ical_line *at[ITIP_ATTENDEES_MAX];
	uint64_t hashes[ITIP_ATTENDEES_MAX];
	size_t n;
};

/* False: there are too many. */
static bool list_attendees(const struct side *s, struct attendee_list *all)
{
	for (size_t i = 0; i < s->n; i++)
		ICAL_EACH_NAMED(l, s->at[i].c, "ATTENDEE") {
			const uint64_t hash = ical_hash_nocase(ical_address(l), 0);
			size_t k = 0;

			while (k < all->n && all->hashes[k] != hash)
				k++;
			if (k == ITIP_ATTENDEES_MAX)
				return false;
			if (k == all->n) {
				all->hashes[all->n++] = hash;
				all->at[k] = l;
			}
		}
	return true;
}

static enum fail plan_as_organizer(struct planning *p, struct failure *why)
{
	struct attendee_list *all = arena_alloc(p->arena, sizeof(*all));
	const struct itip_party *party = &p->change->party;
	bool any = false;

	if (!list_attendees(&p->after, all) || !list_attendees(&p->before, all))
		return fail_with(why, FAIL_REFUSED, "a meeting can have at most %u attendees", ITIP_ATTENDEES_MAX);
	for (size_t i = 0; i < all->n; i++) {
		if (!is_ours_to_tell(all->at[i]) || party->is_own(party->ctx, ical_address(all->at[i])))
			all->at[i] = NULL;
		any |= all->at[i] != NULL;
	}
	for (size_t i = 0; any && i < p->after.n; i++)
		reschedule(p, &p->after.at[i]);
	for (size_t i = 0; i < all->n; i++)
		if (all->at[i])
			tell_attendee(p, all->at[i]);
	return p->is_too_much ? fail_with(why, FAIL_REFUSED,
					  "the attendees of its occurrences differ too much: "
					  "it would take more than %u different messages",
					  ITIP_MESSAGES_MAX)
			      : FAIL_NONE;
}

/* An attendee. ----------------------------------------------------------------------------------------------------- */

static struct ical_component *add_answer(struct planning *p, const struct ical_component *instance,
					 const struct ical_line *own, struct view answer)
{
	struct itip_message *m = p->change->messages;
	struct ical_component *c = ical_create(instance->name, p->arena);

	if (!m) {
		m = add_message(p, ITIP_REPLY, ical_address(own));
		m->to[m->n_to++] = p->organizer;
		m->answer = answer;
	}
	ICAL_EACH_LINE(l, instance)
		if (ical_is_any(l->name, REPLY_NAMES))
			(void)ical_add_line(c, l, p->arena);
	ical_set_param(ical_add_line(c, own, p->arena), "PARTSTAT", answer, p->arena);
	ical_set_param(c->last_line, "RSVP", VIEW_NONE, p->arena);
	clean_instance(p, c);
	ical_add_child(m->calendar, c);
	return c;
}

/* RFC 6638 3.2.2.3: a new EXDATE declines that occurrence. */
static void decline_excluded(struct planning *p, const struct ical_component *master, const struct ical_line *own)
{
	const struct ical_fields was = ical_fields_of(p->before.calendar, p->arena);
	const struct ical_fields is = ical_fields_of(p->after.calendar, p->arena);
	unsigned n = 0;

	for (const struct ical_field *f = is.at; f < is.at + is.n && n < ITIP_INSTANCES_MAX; f++)
		if (f->kind == FIELD_EXCEPTION && f->is_in_master && !ical_field_find(&was, f->key)) {
			struct ical_component *c = add_answer(p, master, own, VIEW("DECLINED"));

			ical_remove(c, WHEN_NAMES);
			ical_add_line(c, f->pieces->line, p->arena)->name = VIEW("RECURRENCE-ID");
			n++;
		}
}

static void answer_instance(struct planning *p, const struct instance *i, bool is_deleted)
{
	const struct ical_line *own = itip_find_own(i->c, &p->change->party);
	const struct ical_component *was = find_counterpart(&p->before, i->key);
	const struct view answer = is_deleted ? VIEW("DECLINED") : itip_answer(own);

	if (!own || itip_is_cancelled(i->c))
		return;
	if (!view_equal_nocase(answer, itip_answer(was ? itip_find_own(was, &p->change->party) : NULL)) ||
	    (!is_deleted && is_forced(ical_find(i->c, "ORGANIZER"))))
		(void)add_answer(p, i->c, own, answer);
	if (i->key == 0 && was && !is_deleted)
		decline_excluded(p, i->c, own);
}

static void plan_as_attendee(struct planning *p)
{
	const struct side *s = p->change->after ? &p->after : &p->before;

	for (const struct instance *i = s->at; i < s->at + s->n; i++)
		answer_instance(p, i, s == &p->before);
	if (p->change->messages)
		ical_add_zones(p->change->messages->calendar, s->calendar, p->arena);
}

/* Both. ------------------------------------------------------------------------------------------------------------ */

static const struct ical_line *organizer_of(struct ical_component *calendar)
{
	return calendar ? ical_find(ical_main(calendar), "ORGANIZER") : NULL;
}

/* (T3) */
static bool is_to_come(const struct ical_component *calendar, int64_t now, struct arena *arena)
{
	const struct ical_extent extent =
		calendar ? ical_extent(calendar) : (struct ical_extent){ .all.to = ICAL_TIME_MIN };
	const struct ical_window rest = { .range = { now, ICAL_TIME_MAX } };
	struct ical_occurrences left;

	if (extent.all.to < now || extent.is_endless || extent.first.from > now)
		return extent.all.to >= now;
	return ical_find_occurrences(calendar, &rest, arena, &left, NULL) != FAIL_NONE || left.n > 0 ||
	       left.is_incomplete;
}

/* RFC 6638 7.2: the parameter is not stored, or every later change would obey it. */
static void remove_forcing(struct planning *p)
{
	for (size_t i = 0; i < p->after.n; i++)
		ICAL_EACH_LINE(l, p->after.at[i].c)
			if (is_forced(l)) {
				ical_set_param(l, "SCHEDULE-FORCE-SEND", VIEW_NONE, p->arena);
				p->change->is_edited = true;
			}
}

enum fail itip_plan(struct itip_change *c, struct arena *arena, struct failure *why)
{
	const struct ical_line *was = organizer_of(c->before), *is = organizer_of(c->after), *organizer = is ? is : was;
	struct planning p = { .change = c, .arena = arena, .organizer = ical_address(organizer) };
	const bool is_same = view_equal_nocase(ical_address(was), p.organizer);
	enum fail f = FAIL_NONE;

	if (!organizer || !(is_to_come(c->after, c->now, arena) || is_to_come(c->before, c->now, arena)))
		return FAIL_NONE;
	p.before = read_side(is_same ? c->before : NULL, arena);
	p.after = read_side(is ? c->after : NULL, arena);
	if (c->party.is_own(c->party.ctx, p.organizer))
		f = plan_as_organizer(&p, why);
	else if (!c->is_merged && is_ours_to_tell(organizer))
		plan_as_attendee(&p);
	remove_forcing(&p);
	return f;
}
