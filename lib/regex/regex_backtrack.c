/* lib/regex/regex_backtrack.c - matches an expression with backreferences by trying one path after another.  That can
 * take exponential time, so every step is charged. */
#include "lib/base/array.h"
#include "lib/regex/regex_code.h"

#include "lib/base/banned.h"

#define TRAIL_MAX (1u << 20) /* entries; ours: 12 MiB */

struct backtracker {
	const struct regex *re;
	struct view text;
	uint32_t place, at;
	uint32_t *slots; /* text offsets: two for each group, then where the path last passed each OP_SPLIT */
	struct trail_entry {
		uint32_t slot, old;
		uint32_t other; /* the branch still to try; or NO_PLACE */
	} *trail;
	size_t n, room;
	uint64_t *steps;
};

static void set_slot(struct backtracker *b, uint32_t slot, uint32_t other)
{
	ARRAY_RESERVE(b->trail, b->n, b->room, 64);
	b->trail[b->n++] = (struct trail_entry){ slot, b->slots[slot], other };
	b->slots[slot] = b->at;
	if (b->n == TRAIL_MAX)
		*b->steps = 0;
}

/* Returns to the latest untried branch.  False: there is none. */
static bool go_back(struct backtracker *b)
{
	for (; b->n > 0; b->n--) {
		struct trail_entry *e = &b->trail[b->n - 1];

		if (e->other != NO_PLACE) {
			b->at = b->slots[e->slot];
			b->place = e->other;
			e->other = NO_PLACE;
			return true;
		}
		b->slots[e->slot] = e->old;
	}
	return false;
}

static bool repeat_group(struct backtracker *b, size_t group)
{
	const uint32_t from = b->slots[2 * group], to = b->slots[2 * group + 1];
	struct view first, again;

	if (to == NO_PLACE || to < from || !regex_charge(b->steps, (to - from) / 16))
		return false;
	first = view_sub(b->text, from, to - from);
	again = view_sub(b->text, b->at, first.len);
	b->at += (uint32_t)again.len;
	return b->re->nocase ? view_equal_nocase(first, again) : view_equal(first, again);
}

/* False: the path ends here. */
static bool take_step(struct backtracker *b)
{
	const uint32_t passed = (uint32_t)(2 * b->re->groups) + b->place;
	const struct regex_step *s = &b->re->steps[b->place++];
	size_t len;

	switch (s->op) {
	case OP_CHAR:
	case OP_ANY:
	case OP_SET:
		if (b->at == b->text.len || !regex_takes(b->re, s, regex_char(view_from(b->text, b->at), &len)))
			return false;
		b->at += (uint32_t)len;
		return true;
	case OP_SPLIT:
		if (b->slots[passed] == b->at) /* a loop has consumed nothing */
			return false;
		set_slot(b, passed, s->b);
		b->place = s->a;
		return true;
	case OP_JUMP:
		b->place = s->a;
		return true;
	case OP_SAVE:
		set_slot(b, s->a, NO_PLACE);
		return true;
	case OP_BACKREF:
		return repeat_group(b, s->a);
	case OP_MATCH:
		return false;
	default:
		return regex_holds(b->re, s->op, b->text, b->at);
	}
}

static bool match_from(struct backtracker *b, size_t at, uint32_t *best, size_t n_best)
{
	bool is_found = false;

	b->place = 0;
	b->at = (uint32_t)at;
	do {
		if (b->re->steps[b->place].op != OP_MATCH)
			continue;
		if (n_best == 0)
			return true;
		if (!is_found || b->at > best[1])
			memcpy(best, b->slots, n_best * sizeof(*best));
		is_found = true;
	} while (regex_charge(b->steps, 1) && (take_step(b) || go_back(b)));
	return is_found;
}

bool regex_backtrack(const struct regex *re, struct view text, uint32_t *best, size_t n_best, uint64_t *steps)
{
	const size_t n_slots = 2 * re->groups + re->n;
	struct backtracker b = { .re = re, .text = text, .steps = steps };
	bool is_found = false;

	b.slots = mem_array(n_slots, sizeof(*b.slots));
	for (size_t i = 0; i < n_slots; i++)
		b.slots[i] = NO_PLACE;
	for (size_t at = 0, len = 1; at <= text.len && !is_found && *steps > 0; at += len) {
		if (at < text.len)
			(void)regex_char(view_from(text, at), &len);
		is_found = (at == text.len || re->starts[text.at[at]]) && match_from(&b, at, best, n_best);
	}
	mem_free(b.trail);
	mem_free(b.slots);
	return is_found && *steps > 0;
}
