#include "mailbox/lanes.h"

#include <string.h>

#include "lib/base/mem.h"

#include "lib/base/banned.h"

bool lane_of_text(struct view v, uint32_t *out)
{
	uint64_t lane;

	if (!view_decimal(v, LANE_MAX, &lane) || !lane_is_valid(lane))
		return false;
	*out = (uint32_t)lane;
	return true;
}

/* Returns the index of the lane, or its insertion point. */
static unsigned find(const struct lanes *l, uint32_t lane)
{
	unsigned from = 0, to = l->n;

	while (from < to) {
		unsigned middle = from + (to - from) / 2;

		if (l->at[middle].lane < lane)
			from = middle + 1;
		else
			to = middle;
	}
	return from;
}

void lanes_finish(struct lanes *l)
{
	mem_free(l->at);
	*l = (struct lanes){ 0 };
}

void lanes_copy(struct lanes *to, const struct lanes *from)
{
	*to = (struct lanes){ from->n, from->n ? mem_array(from->n, sizeof(to->at[0])) : NULL };
	if (from->n)
		memcpy(to->at, from->at, from->n * sizeof(to->at[0]));
}

uint64_t lanes_get(const struct lanes *l, uint32_t lane)
{
	unsigned i = find(l, lane);

	return i < l->n && l->at[i].lane == lane ? l->at[i].number : 0;
}

void lanes_set(struct lanes *l, uint32_t lane, uint64_t number)
{
	unsigned i = find(l, lane);
	bool there = i < l->n && l->at[i].lane == lane;

	if (!there && number) {
		l->at = mem_grow(l->at, l->n + 1, sizeof(l->at[0]));
		memmove(&l->at[i + 1], &l->at[i], (l->n - i) * sizeof(l->at[0]));
		l->n++;
	} else if (there && !number) {
		l->n--;
		memmove(&l->at[i], &l->at[i + 1], (l->n - i) * sizeof(l->at[0]));
	}
	if (number)
		l->at[i] = (struct lane_number){ lane, number };
}

bool lanes_equal(const struct lanes *a, const struct lanes *b)
{
	return lanes_cover(a, b) && lanes_cover(b, a);
}

bool lanes_cover(const struct lanes *a, const struct lanes *b)
{
	for (unsigned i = 0; i < b->n; i++)
		if (b->at[i].number > lanes_get(a, b->at[i].lane))
			return false;
	return true;
}

void lanes_raise(struct lanes *l, const struct lanes *other)
{
	for (unsigned i = 0; i < other->n; i++)
		if (other->at[i].number > lanes_get(l, other->at[i].lane))
			lanes_set(l, other->at[i].lane, other->at[i].number);
}

void lanes_keep_newest(struct lanes *l, struct lanes *rest)
{
	while (l->n > LANES) {
		struct lane_number least = l->at[0];

		for (unsigned i = 1; i < l->n; i++)
			if (l->at[i].number < least.number)
				least = l->at[i];
		if (rest && least.number > lanes_get(rest, least.lane))
			lanes_set(rest, least.lane, least.number);
		lanes_set(l, least.lane, 0);
	}
}

/* Sets. ------------------------------------------------------------------------------------------------------------ */

struct lane_set *lane_set_create(const uint32_t *lanes, unsigned n)
{
	struct lane_set *s = n ? mem_alloc(sizeof(*s) + n * sizeof(s->at[0])) : NULL;

	if (!s)
		return NULL;
	s->refs = 1;
	s->n = n;
	memcpy(s->at, lanes, n * sizeof(s->at[0]));
	return s;
}

struct lane_set *lane_set_of(struct lanes *l)
{
	struct lane_set *s = l->n ? mem_alloc(sizeof(*s) + l->n * sizeof(s->at[0])) : NULL;

	if (s) {
		s->refs = 1;
		s->n = l->n;
		for (unsigned i = 0; i < l->n; i++)
			s->at[i] = l->at[i].lane;
	}
	lanes_finish(l);
	return s;
}

uint64_t lane_set_bits(const struct lane_set *s)
{
	uint64_t bits = 0;

	for (unsigned i = 0; s && i < s->n && s->at[i] < 64; i++)
		bits |= UINT64_C(1) << s->at[i];
	return bits;
}

struct lane_set *lane_set_ref(struct lane_set *s)
{
	if (s)
		(void)__atomic_add_fetch(&s->refs, 1, __ATOMIC_RELAXED);
	return s;
}

void lane_set_unref(struct lane_set **at)
{
	struct lane_set *s = *at;

	*at = NULL;
	if (s && __atomic_sub_fetch(&s->refs, 1, __ATOMIC_ACQ_REL) == 0)
		mem_free(s);
}

bool lane_set_has(const struct lane_set *s, uint32_t lane)
{
	for (unsigned i = 0; s && i < s->n && s->at[i] <= lane; i++)
		if (s->at[i] == lane)
			return true;
	return false;
}

bool lane_set_equal(const struct lane_set *a, const struct lane_set *b)
{
	if (a == b || !a || !b)
		return a == b;
	return a->n == b->n && memcmp(a->at, b->at, a->n * sizeof(a->at[0])) == 0;
}
