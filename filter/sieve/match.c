#include "filter/sieve/match.h"

#include <assert.h>

#include "lib/base/banned.h"
#include "lib/base/limits.h"
#include "lib/regex/regex.h"
#include "mime/text.h"

#define PLACES_MAX (64u << 10) /* bytes of a body in which "?" takes a character as it was before folding */

/* Comparators. ----------------------------------------------------------------------------------------------------- */

static struct view fold_ascii(struct view text, struct arena *arena)
{
	uint8_t *to = arena_room(arena, text.len + 1);

	for (size_t i = 0; i < text.len; i++)
		to[i] = ascii_upper(text.at[i]);
	return view_of(to, text.len);
}

static struct view fold_unicode(struct view text, struct arena *arena)
{
	struct buf folded;
	struct view kept;

	buf_init(&folded, SIZE_MAX);
	text_title_utf8(text, &folded);
	kept = arena_copy(arena, buf_view(&folded));
	buf_finish(&folded);
	return kept;
}

/* Returns the text normalized for bytewise comparison. */
static struct view fold(enum comparator c, struct view text, struct arena *arena)
{
	switch (c) {
	case COMPARE_CASEMAP:
		return fold_ascii(text, arena);
	case COMPARE_UNICODE:
		return fold_unicode(text, arena);
	default:
		return text;
	}
}

static struct view folded_value(struct match m, struct value *v, struct arena *arena)
{
	struct view *kept = &v->folded[m.comparator == COMPARE_UNICODE];

	if (m.comparator == COMPARE_OCTET || m.comparator == COMPARE_NUMERIC)
		return v->text;
	if (!kept->at)
		*kept = fold(m.comparator, v->text, arena);
	return *kept;
}

/* Finds the leading digits, without leading zeros (RFC 4790 9.1).  Returns false if there are none; such a text is
 * greater than any number. */
static bool read_digits(struct view text, struct view *digits)
{
	size_t n = 0;

	while (n < text.len && ascii_is_digit(text.at[n]))
		n++;
	*digits = view_sub(text, 0, n);
	while (digits->len > 1 && digits->at[0] == '0')
		*digits = view_from(*digits, 1);
	return n > 0;
}

static int compare_numbers(struct view a, struct view b)
{
	bool a_is = read_digits(a, &a), b_is = read_digits(b, &b);

	if (!a_is || !b_is)
		return (int)b_is - (int)a_is;
	if (a.len != b.len)
		return a.len < b.len ? -1 : 1;
	return view_compare(a, b);
}

static int compare(enum comparator c, struct view a, struct view b)
{
	return c == COMPARE_NUMERIC ? compare_numbers(a, b) : view_compare(a, b);
}

static bool is_so(enum relation r, int order)
{
	switch (r) {
	case RELATION_GT:
		return order > 0;
	case RELATION_GE:
		return order >= 0;
	case RELATION_LT:
		return order < 0;
	case RELATION_LE:
		return order <= 0;
	case RELATION_EQ:
		return order == 0;
	default:
		return order != 0;
	}
}

/* Wildcards. ------------------------------------------------------------------------------------------------------- */

/* `text` is the normalized text, and `whole` the original, from which match values are taken.  Offsets in both are
 * equal, unless `places` maps them. */
struct wild {
	struct view text, whole;
	const uint32_t *places;
	bool octets; /* "?" matches one byte instead of one character */
	struct match_values *values;
	size_t from[MATCH_VALUES], to[MATCH_VALUES], n;
};

/* Returns the offset in `text` at which the original character at `at` ends. */
static size_t char_end(const struct wild *w, size_t at)
{
	size_t end = at + 1;

	if (w->octets)
		return end;
	if (w->places) {
		while (end < w->text.len && w->places[end] == w->places[at])
			end++;
		return end;
	}
	end = view_char(view_from(w->text, at));
	return at + (end ? end : 1);
}

static void note_wild(struct wild *w, size_t number, size_t from, size_t to)
{
	w->n = number + 1;
	if (number < MATCH_VALUES) {
		w->from[number] = from;
		w->to[number] = to;
	}
}

static void keep_values(const struct wild *w)
{
	struct match_values *v = w->values;

	if (!v)
		return;
	v->at[0] = w->whole;
	v->n = 1;
	for (size_t i = 0; i < w->n && v->n < MATCH_VALUES; i++) {
		size_t from = w->places ? w->places[w->from[i]] : w->from[i];
		size_t to = w->places ? w->places[w->to[i]] : w->to[i];

		v->at[v->n++] = view_sub(w->whole, from, to - from);
	}
}

/* "*" matches as little as possible (RFC 5229 3.2).  On a mismatch, the last "*" takes one more character; backtracking
 * to an earlier one cannot help. */
static bool match_wild(struct wild *w, struct view pattern, uint64_t *steps)
{
	size_t p = 0, at = 0, star = SIZE_MAX, star_at = 0, star_number = 0, number = 0;

	for (uint64_t work = 1; p < pattern.len || at < w->text.len; work++) {
		uint8_t c = p < pattern.len ? pattern.at[p] : 0;

		if (work % STEP_OCTETS == 0 && --*steps == 0)
			return false;
		if (p < pattern.len && c == '*') {
			star = ++p;
			star_at = at;
			star_number = number;
			note_wild(w, number++, at, at);
			continue;
		}
		if (p < pattern.len && at < w->text.len && c == '?') {
			size_t end = char_end(w, at);

			note_wild(w, number++, at, end);
			p++;
			at = end;
			continue;
		}
		if (c == '\\' && p + 1 < pattern.len)
			c = pattern.at[p + 1];
		if (p < pattern.len && at < w->text.len && pattern.at[p] != '?' && c == w->text.at[at]) {
			p += pattern.at[p] == '\\' && p + 1 < pattern.len ? 2 : 1;
			at++;
			continue;
		}
		if (star == SIZE_MAX || star_at == w->text.len)
			return false;
		star_at = star == pattern.len ? w->text.len : char_end(w, star_at);
		note_wild(w, star_number, w->from[star_number < MATCH_VALUES ? star_number : 0], star_at);
		at = star_at;
		p = star;
		number = star_number + 1;
	}
	w->n = number;
	keep_values(w);
	return true;
}

/* Appends a folded character to `folded`, and for each of its bytes the original offset to `places`. */
static void fold_char(struct view text, size_t at, size_t len, struct buf *folded, struct buf *places)
{
	size_t before = folded->len;
	uint32_t place = (uint32_t)at;

	text_title_utf8(view_sub(text, at, len), folded);
	for (size_t i = before; i < folded->len; i++)
		buf_put(places, view_of(&place, sizeof(place)));
}

static struct view fold_places(struct view text, struct arena *arena, const uint32_t **places)
{
	struct buf folded, from;
	struct view kept;
	uint32_t end = (uint32_t)text.len;

	buf_init(&folded, SIZE_MAX);
	buf_init(&from, SIZE_MAX);
	for (size_t at = 0, len; at < text.len; at += len) {
		len = view_char(view_from(text, at));
		len = len ? len : 1;
		fold_char(text, at, len, &folded, &from);
	}
	buf_put(&from, view_of(&end, sizeof(end)));
	kept = arena_copy(arena, buf_view(&folded));
	*places = (const uint32_t *)(const void *)arena_copy(arena, buf_view(&from)).at;
	buf_finish(&from);
	buf_finish(&folded);
	return kept;
}

/* False: the steps have run out. */
static bool spend(uint64_t *steps, uint64_t cost)
{
	*steps -= cost < *steps ? cost : *steps;
	return *steps > 0;
}

static bool match_pattern(struct match m, struct value *v, struct view pattern, struct arena *arena,
			  struct match_values *values, uint64_t *steps)
{
	struct wild w = { .whole = v->text, .octets = m.comparator == COMPARE_OCTET, .values = values };
	struct arena scratch;
	bool matches;

	if (m.comparator != COMPARE_UNICODE || (!values && v->text.len > PLACES_MAX) || view_is_ascii(v->text)) {
		w.text = folded_value(m, v, arena);
		return match_wild(&w, pattern, steps);
	}
	if (!spend(steps, v->text.len))
		return false;
	arena_init(&scratch);
	w.text = fold_places(v->text, &scratch, &w.places);
	matches = match_wild(&w, pattern, steps);
	arena_finish(&scratch);
	return matches;
}

/* Keys. ------------------------------------------------------------------------------------------------------------ */

enum fail key_init(struct key *k, struct match m, struct view text, struct arena *arena, struct failure *why)
{
	enum fail f = FAIL_NONE;

	*k = (struct key){ .text = text, .ready = true };
	if (m.type == MATCH_REGEX)
		f = regex_create(text, m.comparator != COMPARE_OCTET, arena, &k->regex, why);
	else if (m.type != MATCH_COUNT)
		k->text = fold(m.comparator, text, arena);
	return f;
}

static bool match_regex(const struct value *v, const struct key *k, struct match_values *values, uint64_t *steps)
{
	struct view groups[MATCH_VALUES];
	size_t n;

	if (!regex_match(k->regex, v->text, groups, values ? MATCH_VALUES : 0, &n, steps))
		return false;
	if (values) {
		memcpy(values->at, groups, n * sizeof(*groups));
		values->n = n;
	}
	return true;
}

bool match_key(struct match m, struct value *v, const struct key *k, struct arena *arena, struct match_values *values,
	       uint64_t *steps)
{
	struct view text;

	assert(k->ready);
	if (!spend(steps, 1 + v->text.len / STEP_OCTETS))
		return false;
	if (m.type == MATCH_REGEX)
		return match_regex(v, k, values, steps);
	if (m.type == MATCH_MATCHES)
		return match_pattern(m, v, k->text, arena, values, steps);
	text = folded_value(m, v, arena);
	if (m.type == MATCH_CONTAINS)
		return k->text.len == 0 || view_search(text, 0, k->text) != SIZE_MAX;
	if (m.type == MATCH_VALUE)
		return is_so(m.relation, compare(m.comparator, text, k->text));
	return m.comparator == COMPARE_NUMERIC ? compare_numbers(text, k->text) == 0 : view_equal(text, k->text);
}

bool match_count(struct match m, uint64_t count, struct view key)
{
	char digits[24];
	int n = snprintf(digits, sizeof(digits), "%llu", (unsigned long long)count);

	return is_so(m.relation, compare_numbers(view_of(digits, (size_t)n), key));
}
