#include "groupware/room.h"

#include <stdlib.h>

#include "groupware/edit.h"
#include "groupware/schedule.h"
#include "lib/base/array.h"

#include "lib/base/banned.h"

#define HORIZON_S ((int64_t)ROOM_HORIZON_DAYS * ICAL_DAY_S)

struct booking {
	struct collection *calendar;
	const struct resource *resource;
	uint64_t first_stamp;
	struct view *answers; /* by instance: those to be given; NULL: there are none */
	size_t n_instances;
	struct view comment; /* why it is declined */
	struct booking *next;
};

struct claim {
	struct booking *booking;
	uint32_t instance;
	enum { CLAIM_ENTERED, CLAIM_ACCEPTED, CLAIM_OPEN } state;
	bool is_unbounded;                /* not all of its occurrences are known */
	const struct ical_occurrence *at; /* those that are */
	size_t n;
};

struct room_plan {
	struct groupware_account *account;
	struct itip_party party;
	int64_t now;
	struct booking *bookings;
	struct claim *claims;
	size_t n_claims, claims_capacity;
	struct ical_span *taken; /* sorted and disjoint */
	size_t n_taken, taken_capacity;
	struct arena scratch; /* for one event */
};

/* Claims. ---------------------------------------------------------------------------------------------------------- */

static int by_instance(const void *a, const void *b)
{
	const uint32_t x = ((const struct ical_occurrence *)a)->instance,
		       y = ((const struct ical_occurrence *)b)->instance;

	return (x > y) - (x < y);
}

static void add_claim(struct room_plan *p, const struct ical_component *instance, struct claim claim)
{
	const struct ical_line *own =
		itip_is_organizer(instance, &p->party) ? NULL : itip_find_own(instance, &p->party);

	if (itip_is_cancelled(instance) || ical_is(itip_answer(own), "DECLINED") ||
	    ical_is(view_trim(ical_value(instance, "TRANSP")), "TRANSPARENT"))
		return;
	claim.state = !own ? CLAIM_ENTERED : ical_is(itip_answer(own), "NEEDS-ACTION") ? CLAIM_OPEN : CLAIM_ACCEPTED;
	ARRAY_RESERVE(p->claims, p->n_claims, p->claims_capacity, 64);
	p->claims[p->n_claims++] = claim;
}

static enum fail add_booking(struct room_plan *p, struct collection *c, const struct resource *r,
			     const struct ical_component *zone, struct failure *why)
{
	const int64_t first = r->extent.first.to > r->extent.all.from ? r->extent.first.to : r->extent.all.from;
	const int64_t begins = first > p->now ? first : p->now;
	const struct ical_window window = { { p->now, begins + HORIZON_S }, .zone = zone };
	struct arena *arena = &p->account->arena;
	struct ical_component **instances;
	struct ical_occurrences found;
	struct booking *b;
	struct version v;
	size_t at = 0;
	enum fail f = resource_read(c, r, &p->scratch, &v, why);

	if (f == FAIL_NONE)
		f = resource_find_occurrences(c, r, &window, arena, &found, why);
	if (f != FAIL_NONE)
		return f;
	b = arena_alloc(arena, sizeof(*b));
	*b = (struct booking){ c, r, v.seen.at[0].key, .next = p->bookings };
	p->bookings = b;
	if (found.n > 0)
		qsort(found.at, found.n, sizeof(found.at[0]), by_instance);
	instances = ical_list_instances(v.resource.root, &p->scratch);
	for (uint32_t i = 0; instances[i]; i++) {
		struct claim claim = { b, i, .is_unbounded = found.is_incomplete };

		for (; at < found.n && found.at[at].instance == i; at++)
			claim.at = claim.n++ == 0 ? &found.at[at] : claim.at;
		if (claim.n > 0 || claim.is_unbounded)
			add_claim(p, instances[i], claim);
		b->n_instances++;
	}
	return FAIL_NONE;
}

static enum fail add_bookings(struct room_plan *p, struct collection *c, struct failure *why)
{
	struct collection_properties properties;
	const struct ical_component *zone;
	struct resources all = { 0 };
	enum fail f = collection_read_properties(c, &properties, why);

	if (f != FAIL_NONE || (ical_is(collection_property(properties, PROPERTY_TRANSP), "transparent") &&
			       !collection_is_default(c->name)))
		return f;
	f = collection_zone(c, &zone, why);
	if (f == FAIL_NONE)
		f = resource_list(c, &(struct ical_span){ p->now, ICAL_TIME_MAX }, &all, why);
	for (size_t i = 0; i < all.n && f == FAIL_NONE; i++) {
		if (all.at[i].kind == ICAL_EVENT)
			f = add_booking(p, c, &all.at[i], zone, why);
		arena_reset(&p->scratch);
	}
	return f;
}

/* The time that is taken. ------------------------------------------------------------------------------------------ */

/* Returns the index of the first span that ends after `time`. */
static size_t find_taken(const struct room_plan *p, int64_t time)
{
	size_t low = 0, high = p->n_taken;

	while (low < high) {
		const size_t middle = low + (high - low) / 2;

		if (p->taken[middle].to > time)
			high = middle;
		else
			low = middle + 1;
	}
	return low;
}

/* Returns the claim's earliest occurrence whose time is taken; or NULL. */
static const struct ical_occurrence *find_clash(const struct room_plan *p, const struct claim *c)
{
	const struct ical_occurrence *first = NULL;

	for (const struct ical_occurrence *o = c->at; c->n > 0 && o < c->at + c->n; o++) {
		const size_t next = find_taken(p, o->span.from);

		if (next < p->n_taken && p->taken[next].from < o->span.to &&
		    (!first || o->span.from < first->span.from))
			first = o;
	}
	return first;
}

static struct view explain_refusal(const struct ical_occurrence *clash, struct arena *arena)
{
	const char *digits;
	char text[64];

	if (!clash)
		return VIEW("The room cannot check a meeting that repeats so often.");
	digits = arena_str(arena, ical_time_write((struct ical_time){ clash->span.from + clash->start_shift }, arena));
	(void)snprintf(text, sizeof(text), "The room is taken on %.4s-%.2s-%.2s.", digits, digits + 4, digits + 6);
	return arena_copy(arena, view_str(text));
}

static void take_span(struct room_plan *p, struct ical_span span)
{
	const size_t first = find_taken(p, span.from);
	size_t end = first;

	if (span.to <= span.from)
		return;
	for (; end < p->n_taken && p->taken[end].from < span.to; end++) {
		span.from = p->taken[end].from < span.from ? p->taken[end].from : span.from;
		span.to = p->taken[end].to > span.to ? p->taken[end].to : span.to;
	}
	ARRAY_RESERVE(p->taken, p->n_taken, p->taken_capacity, 64);
	memmove(&p->taken[first + 1], &p->taken[end], (p->n_taken - end) * sizeof(p->taken[0]));
	p->taken[first] = span;
	p->n_taken = p->n_taken + 1 - (end - first);
}

/* Answers. --------------------------------------------------------------------------------------------------------- */

static int by_precedence(const void *a, const void *b)
{
	const struct claim *x = a, *y = b;

	if ((x->state == CLAIM_OPEN) != (y->state == CLAIM_OPEN))
		return x->state == CLAIM_OPEN ? 1 : -1;
	if (x->booking->first_stamp != y->booking->first_stamp)
		return x->booking->first_stamp > y->booking->first_stamp ? 1 : -1;
	return x->booking != y->booking ? view_compare(x->booking->resource->uid, y->booking->resource->uid)
					: (x->instance > y->instance) - (x->instance < y->instance);
}

static void decide_claim(struct room_plan *p, const struct claim *c)
{
	const struct ical_occurrence *clash = find_clash(p, c);
	const bool is_granted = c->state == CLAIM_ENTERED || (!clash && !c->is_unbounded);
	struct booking *b = c->booking;

	for (size_t i = 0; i < c->n && is_granted; i++)
		take_span(p, c->at[i].span);
	if (is_granted && c->state != CLAIM_OPEN)
		return;
	if (!b->answers)
		b->answers = arena_alloc(&p->account->arena, b->n_instances * sizeof(b->answers[0]));
	b->answers[c->instance] = view_str(is_granted ? "ACCEPTED" : "DECLINED");
	if (!is_granted && b->comment.len == 0)
		b->comment = explain_refusal(clash, &p->account->arena);
}

static enum fail store_answers(struct room_plan *p, const struct booking *b, struct failure *why)
{
	struct ical_component **instances, *edited;
	struct ical_resource after;
	struct version v;
	enum fail f = resource_read(b->calendar, b->resource, &p->scratch, &v, why);

	if (f != FAIL_NONE)
		return f;
	edited = ical_copy(v.resource.root, &p->scratch);
	instances = ical_list_instances(edited, &p->scratch);
	for (size_t i = 0; i < b->n_instances; i++)
		if (b->answers[i].len > 0)
			ical_set_param(itip_find_own(instances[i], &p->party), "PARTSTAT", b->answers[i], &p->scratch);
	f = ical_resource_parse(ical_write(edited, &p->scratch), &p->scratch, &after, why);
	return f == FAIL_NONE ? edit_resource(b->calendar,
					      &(struct resource_edit){ b->resource->name, b->resource, &after,
								       .comment = b->comment },
					      why)
			      : f;
}

static enum fail answer_claims(struct room_plan *p, struct failure *why)
{
	enum fail result = FAIL_NONE;

	if (p->n_claims > 0)
		qsort(p->claims, p->n_claims, sizeof(p->claims[0]), by_precedence);
	for (size_t i = 0; i < p->n_claims; i++)
		decide_claim(p, &p->claims[i]);
	for (const struct booking *b = p->bookings; b && result != FAIL_CONFLICT; b = b->next) {
		struct failure cause;
		const enum fail f = b->answers ? store_answers(p, b, &cause) : FAIL_NONE;

		if (f != FAIL_NONE)
			result = fail_with(why, f, "%s", cause.text);
		arena_reset(&p->scratch);
	}
	return result;
}

enum fail room_answer_all(struct groupware_account *a, int64_t now, struct failure *why)
{
	struct room_plan p = { a, schedule_party(a), now };
	struct collection *c = NULL;
	enum fail f = collection_list(a, &c, why);

	arena_init(&p.scratch);
	for (; f == FAIL_NONE && c && c->is_calendar; c = c->next)
		f = add_bookings(&p, c, why);
	if (f == FAIL_NONE)
		f = answer_claims(&p, why);
	arena_finish(&p.scratch);
	mem_free(p.taken);
	mem_free(p.claims);
	return f;
}
