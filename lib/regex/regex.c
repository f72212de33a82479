/* Parses an expression into a tree, and generates the program from it.  Counted repetitions are unrolled, so
 * SIEVE_REGEX_MAX bounds the total. */
#include "lib/regex/regex_code.h"

#include "lib/base/array.h"
#include "lib/base/banned.h"
#include "lib/base/limits.h"

enum tree_kind { TREE_EMPTY, TREE_STEP, TREE_GROUP, TREE_BOTH, TREE_EITHER, TREE_REPEAT };

struct tree {
	enum tree_kind kind;
	struct regex_step step; /* STEP */
	uint32_t group;         /* GROUP */
	unsigned min, max;      /* REPEAT; max NO_END: any number */
	struct tree *a, *b;
};

#define NO_END       UINT32_MAX
#define REPEAT_MAX   32767u /* glibc's RE_DUP_MAX */
#define RANGES_MAX   256u   /* of one set; ours */
#define ALPHABET_MAX 128u   /* characters of a range that is folded; wider ones have both cases; ours */
#define SEARCH_MAX   2000u  /* replaces SIEVE_REGEX_MAX for a search, which reads many messages; ours */

struct reader {
	struct regex *re;
	struct arena *arena;
	struct arena trees; /* freed once the program is written */
	struct view v;
	regex_fold *fold; /* NULL unless it is for a search */
	unsigned depth;
	const char *wrong;                     /* the first error message, or NULL */
	struct regex_range ranges[RANGES_MAX]; /* of the set being parsed */
	size_t n_ranges;
};

static struct tree *make(struct reader *r, struct tree t)
{
	struct tree *made = arena_room(&r->trees, sizeof(*made));

	*made = t;
	return made;
}

static struct tree *make_step(struct reader *r, enum regex_op op, uint32_t a)
{
	return make(r, (struct tree){ .kind = TREE_STEP, .step = { op, a, 0 } });
}

static struct tree *refuse(struct reader *r, const char *wrong)
{
	r->wrong = r->wrong ? r->wrong : wrong;
	r->v = VIEW_NONE;
	return make(r, (struct tree){ .kind = TREE_EMPTY });
}

static bool at(const struct reader *r, uint8_t c)
{
	return r->v.len && r->v.at[0] == c;
}

static bool skip(struct reader *r, uint8_t c)
{
	if (!at(r, c))
		return false;
	r->v = view_from(r->v, 1);
	return true;
}

static uint32_t read_char(struct reader *r)
{
	size_t len;
	uint32_t c = regex_char(r->v, &len);

	r->v = view_from(r->v, len);
	return c;
}

/* Characters. ------------------------------------------------------------------------------------------------------ */

static struct tree *make_plain_char(struct reader *r, uint32_t c)
{
	return make_step(r, OP_CHAR, r->re->nocase && c < 0x80 ? ascii_lower((uint8_t)c) : c);
}

/* Folding may yield several characters: "ß" becomes "ss". */
static struct tree *make_char(struct reader *r, uint32_t c)
{
	struct tree *t = NULL;
	struct buf folded;

	buf_init(&folded, SIZE_MAX);
	if (r->fold && c >= 0x80)
		r->fold(c, &folded);
	for (size_t i = 0, len = 0; i < folded.len; i += len) {
		struct tree *next = make_plain_char(r, regex_char(view_from(buf_view(&folded), i), &len));

		t = t ? make(r, (struct tree){ .kind = TREE_BOTH, .a = t, .b = next }) : next;
	}
	buf_finish(&folded);
	return t ? t : make_plain_char(r, c);
}

/* Returns the character that a backslash and `c` stand for. */
static uint32_t unescape(struct reader *r, uint32_t c)
{
	if (!r->fold || c >= 0x80 || c == '_' || !regex_is_word(c))
		return c;
	if (c != 'n' && c != 't')
		(void)refuse(r, "unknown escape sequence");
	return c == 'n' ? '\n' : '\t';
}

/* Sets. ------------------------------------------------------------------------------------------------------------ */

static void put_range(struct reader *r, uint32_t first, uint32_t last)
{
	if (r->n_ranges == RANGES_MAX)
		(void)refuse(r, "a bracket expression is too large");
	else
		r->ranges[r->n_ranges++] = (struct regex_range){ first, last };
}

/* "alpha" of [[:alpha:]], and what "\w" and others stand for. */
static bool put_class(struct reader *r, struct view name)
{
	static const struct {
		const char *name;
		struct regex_range ranges[5];
	} classes[] = {
		{ "alpha", { { 'a', 'z' }, { 'A', 'Z' }, { 0xc0, 0x1fff }, { 0x2c00, 0x10ffff } } },
		{ "digit", { { '0', '9' } } },
		{ "alnum", { { 'a', 'z' }, { 'A', 'Z' }, { '0', '9' }, { 0xc0, 0x1fff }, { 0x2c00, 0x10ffff } } },
		{ "word", { { 'a', 'z' }, { 'A', 'Z' }, { '0', '9' }, { '_', '_' }, { 0xc0, 0x10ffff } } },
		{ "upper", { { 'A', 'Z' } } },
		{ "lower", { { 'a', 'z' } } },
		{ "space", { { '\t', '\r' }, { ' ', ' ' } } },
		{ "blank", { { '\t', '\t' }, { ' ', ' ' } } },
		{ "punct", { { '!', '/' }, { ':', '@' }, { '[', '`' }, { '{', '~' } } },
		{ "print", { { ' ', '~' }, { 0xa0, 0x10ffff } } },
		{ "graph", { { '!', '~' }, { 0xa1, 0x10ffff } } },
		{ "cntrl", { { 1, 0x1f }, { 0x7f, 0x7f } } },
		{ "xdigit", { { '0', '9' }, { 'a', 'f' }, { 'A', 'F' } } },
	};

	for (size_t i = 0; i < sizeof(classes) / sizeof(*classes); i++) {
		if (!view_equal(name, view_str(classes[i].name)))
			continue;
		for (size_t j = 0; j < 5 && classes[i].ranges[j].last; j++)
			put_range(r, classes[i].ranges[j].first, classes[i].ranges[j].last);
		return true;
	}
	return false;
}

/* Makes a step that matches the set in r->ranges. */
static struct tree *make_set(struct reader *r, bool not)
{
	struct regex_set *s = &r->re->sets[r->re->n_sets];

	*s = (struct regex_set){ .not = not, .n = r->n_ranges };
	s->ranges = arena_room(r->arena, s->n * sizeof(*s->ranges));
	memcpy(s->ranges, r->ranges, s->n * sizeof(*s->ranges));
	r->n_ranges = 0;
	return make_step(r, OP_SET, (uint32_t)r->re->n_sets++);
}

/* Reads what follows "[:", "[." or "[=" in a set; `kind` is the second character. */
static void read_named(struct reader *r, uint8_t kind)
{
	const uint8_t closing[] = { kind, ']' };
	size_t end;
	struct view name;

	r->v = view_from(r->v, 2);
	end = view_search(r->v, 0, view_of(closing, 2));
	name = view_sub(r->v, 0, end);
	if (kind != ':' && end == 1)
		put_range(r, name.at[0], name.at[0]);
	if (end == SIZE_MAX || (kind == ':' ? !put_class(r, name) : end != 1))
		(void)refuse(r, "unknown character class; example: [[:alpha:]]");
	else
		r->v = view_from(r->v, end + 2);
}

/* Reads "\d", "\s" or "\w" in the set of a search.  False: something else is next. */
static bool read_escaped_class(struct reader *r)
{
	static const char *const names[] = { "digit", "space", "word" };

	for (size_t i = 0; i < sizeof(names) / sizeof(*names); i++)
		if (r->fold && at(r, '\\') && r->v.len > 1 && r->v.at[1] == (uint8_t)names[i][0]) {
			r->v = view_from(r->v, 2);
			return put_class(r, view_str(names[i]));
		}
	return false;
}

static uint32_t read_member(struct reader *r)
{
	return r->fold && r->v.len > 1 && skip(r, '\\') ? unescape(r, read_char(r)) : read_char(r);
}

/* Adds what the characters of a range fold to.  Returns `longer`, with a single member as one more alternative if it
 * folds to several characters. */
static struct tree *put_folded(struct reader *r, uint32_t from, uint32_t to, struct tree *longer)
{
	for (uint32_t c = from < 0x80 ? 0x80 : from; c <= to && to - from < ALPHABET_MAX; c++) {
		struct tree *t = make_char(r, c);

		if (t->kind == TREE_STEP && (t->step.a < from || t->step.a > to))
			put_range(r, t->step.a, t->step.a);
		else if (t->kind != TREE_STEP && from == to)
			return longer ? make(r, (struct tree){ .kind = TREE_EITHER, .a = longer, .b = t }) : t;
	}
	return longer;
}

/* After '['. */
static struct tree *read_set(struct reader *r)
{
	bool not = skip(r, '^'), first = true;
	struct tree *set, *longer = NULL;

	for (; first || !at(r, ']'); first = false) {
		uint32_t from, to;

		if (r->v.len == 0)
			return refuse(r, "a ] is missing");
		if (at(r, '[') && r->v.len > 1 && (r->v.at[1] == ':' || r->v.at[1] == '.' || r->v.at[1] == '=')) {
			read_named(r, r->v.at[1]);
			continue;
		}
		if (read_escaped_class(r))
			continue;
		from = to = read_member(r);
		if (r->v.len > 1 && at(r, '-') && r->v.at[1] != ']') {
			(void)skip(r, '-');
			to = read_member(r);
		}
		if (to < from)
			return refuse(r, "a range in a [ ] ends before it begins");
		put_range(r, from, to);
		if (r->fold)
			longer = put_folded(r, from, to, longer);
	}
	(void)skip(r, ']');
	set = make_set(r, not);
	return longer && !not ? make(r, (struct tree){ .kind = TREE_EITHER, .a = set, .b = longer }) : set;
}

/* Atoms. ----------------------------------------------------------------------------------------------------------- */

static struct tree *read_class(struct reader *r, const char *name, bool not)
{
	(void)put_class(r, view_str(name));
	return make_set(r, not);
}

static struct tree *make_backref(struct reader *r, uint32_t group)
{
	if (r->fold)
		return refuse(r, "backreferences such as \\1 are not supported");
	if (group >= r->re->groups)
		return refuse(r, "a backreference has no group before it");
	r->re->has_backrefs = true;
	return make_step(r, OP_BACKREF, group);
}

/* After a backslash. */
static struct tree *read_escape(struct reader *r)
{
	uint32_t c;

	if (r->v.len == 0)
		return refuse(r, "trailing backslash");
	c = read_char(r);
	switch (c) {
	case 'w':
	case 'W':
		return read_class(r, "word", c == 'W');
	case 's':
	case 'S':
		return read_class(r, "space", c == 'S');
	case 'd':
	case 'D':
		return read_class(r, "digit", c == 'D');
	case 'b':
		return make_step(r, OP_EDGE, 0);
	case 'B':
		return make_step(r, OP_INNER, 0);
	case '<':
		return make_step(r, OP_WORD_BEGIN, 0);
	case '>':
		return make_step(r, OP_WORD_END, 0);
	case '`':
		return make_step(r, OP_BEGIN, 0);
	case '\'':
		return make_step(r, OP_END, 0);
	default:
		if (c >= '1' && c <= '9')
			return make_backref(r, c - '0');
		return make_char(r, unescape(r, c));
	}
}

static struct tree *read_either(struct reader *r);

static struct tree *read_group(struct reader *r)
{
	uint32_t number = (uint32_t)r->re->groups++;
	struct tree *inner;

	if (++r->depth > SIEVE_DEPTH_MAX)
		return refuse(r, "groups are nested too deeply");
	if (r->fold && skip(r, '?') && !skip(r, ':'))
		return refuse(r, "lookarounds and flags are not supported");
	inner = read_either(r);
	r->depth--;
	if (!skip(r, ')'))
		return refuse(r, "a ) is missing");
	return make(r, (struct tree){ .kind = TREE_GROUP, .group = number, .a = inner });
}

static struct tree *read_atom(struct reader *r)
{
	if (skip(r, '('))
		return read_group(r);
	if (skip(r, '['))
		return read_set(r);
	if (skip(r, '.'))
		return make_step(r, OP_ANY, 0);
	if (skip(r, '^'))
		return make_step(r, OP_BEGIN, 0);
	if (skip(r, '$'))
		return make_step(r, OP_END, 0);
	if (skip(r, '\\'))
		return read_escape(r);
	if (at(r, '*') || at(r, '+') || at(r, '?'))
		return refuse(r, "a *, + or ? has nothing to repeat");
	return make_char(r, read_char(r));
}

static bool read_number(struct reader *r, unsigned *out)
{
	size_t digits = 0;
	uint64_t n;

	while (digits < r->v.len && ascii_is_digit(r->v.at[digits]))
		digits++;
	if (!view_decimal(view_sub(r->v, 0, digits), REPEAT_MAX, &n))
		return false;
	r->v = view_from(r->v, digits);
	*out = (unsigned)n;
	return true;
}

/* After '{'. */
static bool read_bounds(struct reader *r, struct tree *t)
{
	if (!at(r, ',') && !read_number(r, &t->min))
		return false;
	t->max = t->min;
	if (skip(r, ',')) {
		t->max = NO_END;
		if (!at(r, '}') && !read_number(r, &t->max))
			return false;
	}
	return skip(r, '}') && t->min <= t->max;
}

static struct tree *read_repeated(struct reader *r)
{
	struct tree *t = read_atom(r);

	for (unsigned i = 0; r->v.len && !r->wrong; i++) {
		struct tree outer = { .kind = TREE_REPEAT, .max = NO_END, .a = t };

		if (skip(r, '+'))
			outer.min = 1;
		else if (skip(r, '?'))
			outer.max = 1;
		else if (skip(r, '{')) {
			if (!read_bounds(r, &outer))
				return refuse(r,
					      "a { } must have one or two numbers up to 32767, the smaller one first");
		} else if (!skip(r, '*'))
			break;
		if (i == SIEVE_DEPTH_MAX)
			return refuse(r, "too many nested repetitions");
		if (r->fold) /* a lazy repetition finds the same messages */
			(void)skip(r, '?');
		t = make(r, outer);
	}
	return t;
}

/* Adds `next` after the last element of a list, and returns its place.  Lists nest to the right, so that a loop can
 * write them: the recursion is only as deep as the parentheses. */
static struct tree **append(struct reader *r, enum tree_kind kind, struct tree **last, struct tree *next)
{
	*last = make(r, (struct tree){ .kind = kind, .a = *last, .b = next });
	return &(*last)->b;
}

/* True for "a{0}", which would cost time in each unrolled repetition without filling the program. */
static bool writes_nothing(const struct tree *t)
{
	return t->kind == TREE_REPEAT && (t->max == 0 || writes_nothing(t->a));
}

static struct tree *read_both(struct reader *r)
{
	struct tree *t = make(r, (struct tree){ .kind = TREE_EMPTY }), **last = &t;

	while (r->v.len && !at(r, '|') && (!at(r, ')') || r->depth == 0)) {
		struct tree *next = read_repeated(r);

		if (!writes_nothing(next))
			last = append(r, TREE_BOTH, last, next);
	}
	return t;
}

static struct tree *read_either(struct reader *r)
{
	struct tree *t = read_both(r), **last = &t;

	while (skip(r, '|'))
		last = append(r, TREE_EITHER, last, read_both(r));
	return t;
}

/* The program. ----------------------------------------------------------------------------------------------------- */

static uint32_t put(struct regex *re, enum regex_op op, uint32_t a, uint32_t b)
{
	ARRAY_RESERVE(re->steps, re->n, re->room, 64);
	re->steps[re->n] = (struct regex_step){ op, a, b };
	return (uint32_t)re->n++;
}

static size_t size_max(const struct regex *re)
{
	return re->is_search ? SEARCH_MAX : SIEVE_REGEX_MAX;
}

static bool is_full(const struct regex *re)
{
	return re->n >= size_max(re);
}

static void set_b(struct regex *re, uint32_t step)
{
	re->steps[step].b = (uint32_t)re->n;
}

static void write_tree(struct regex *re, const struct tree *t);

static void write_repeat(struct regex *re, const struct tree *t)
{
	const size_t before = re->n;
	uint32_t split;

	for (unsigned i = 0; i < t->min && !is_full(re); i++) {
		write_tree(re, t->a);
		if (re->n == before) /* "a{0}{255}{255}…" would never fill the program */
			break;
	}
	if (t->max == NO_END) {
		split = put(re, OP_SPLIT, (uint32_t)re->n + 1, 0);
		write_tree(re, t->a);
		(void)put(re, OP_JUMP, split, 0);
		set_b(re, split);
		return;
	}
	for (unsigned i = t->min; i < t->max && !is_full(re); i++) {
		split = put(re, OP_SPLIT, (uint32_t)re->n + 1, 0);
		write_tree(re, t->a);
		set_b(re, split);
	}
}

static void write_either(struct regex *re, const struct tree *t)
{
	uint32_t jump = NO_PLACE; /* until the end is known, each jump points to the previous one */

	for (; t->kind == TREE_EITHER; t = t->b) {
		const uint32_t split = put(re, OP_SPLIT, (uint32_t)re->n + 1, 0);

		write_tree(re, t->a);
		jump = put(re, OP_JUMP, jump, 0);
		set_b(re, split);
	}
	write_tree(re, t);
	while (jump != NO_PLACE) {
		struct regex_step *s = &re->steps[jump];

		jump = s->a;
		s->a = (uint32_t)re->n;
	}
}

static void write_tree(struct regex *re, const struct tree *t)
{
	if (is_full(re))
		return;
	switch (t->kind) {
	case TREE_EMPTY:
		break;
	case TREE_STEP:
		(void)put(re, t->step.op, t->step.a, 0);
		break;
	case TREE_GROUP:
		(void)put(re, OP_SAVE, 2 * t->group, 0);
		write_tree(re, t->a);
		(void)put(re, OP_SAVE, 2 * t->group + 1, 0);
		break;
	case TREE_BOTH:
		for (; t->kind == TREE_BOTH; t = t->b)
			write_tree(re, t->a);
		write_tree(re, t);
		break;
	case TREE_EITHER:
		write_either(re, t);
		break;
	case TREE_REPEAT:
		write_repeat(re, t);
		break;
	}
}

/* Where a match may begin. ----------------------------------------------------------------------------------------- */

static void note_start(struct regex *re, const struct regex_step *s)
{
	if (s->op == OP_CHAR && s->a < 0x80) {
		re->starts[s->a] = true;
		if (re->nocase)
			re->starts[ascii_upper((uint8_t)s->a)] = true;
		return;
	}
	for (unsigned c = s->op == OP_CHAR ? 0x80 : 0; c < 256; c++)
		re->starts[c] |= s->op != OP_SET || c >= 0x80 || regex_takes(re, s, c);
}

static void find_starts(struct regex *re, struct arena *arena)
{
	bool *seen = arena_alloc(arena, re->n);
	uint32_t *stack = arena_room(arena, (2 * re->n + 1) * sizeof(*stack));
	size_t depth = 0;

	stack[depth++] = 0;
	while (depth > 0) {
		uint32_t place = stack[--depth];
		const struct regex_step *s = &re->steps[place];

		if (seen[place])
			continue;
		seen[place] = true;
		if (s->op <= OP_SET || s->op == OP_MATCH) {
			note_start(re, s);
		} else if (s->op == OP_SPLIT || s->op == OP_JUMP) {
			if (s->op == OP_SPLIT)
				stack[depth++] = s->b;
			stack[depth++] = s->a;
		} else {
			stack[depth++] = place + 1;
		}
	}
}

static enum fail compile(struct view pattern, bool nocase, regex_fold *fold, struct arena *arena, struct regex **out,
			 struct failure *why)
{
	struct regex *re = arena_alloc(arena, sizeof(*re));
	struct reader r = { .re = re, .arena = arena, .v = pattern, .fold = fold };
	struct regex_step *steps;
	struct tree *t;
	size_t sets = 0;

	re->is_search = fold != NULL;
	if (pattern.len > size_max(re))
		return fail_with(why, FAIL_REFUSED, "the regular expression is too long");
	re->nocase = nocase;
	re->is_ascii = view_is_ascii(pattern);
	re->groups = 1;
	for (size_t i = 0; i < pattern.len; i++)
		sets += pattern.at[i] == '[' || pattern.at[i] == '\\';
	re->sets = arena_room(arena, sets * sizeof(*re->sets));
	arena_init(&r.trees);
	t = read_either(&r);
	if (!r.wrong)
		write_tree(re, make(&r, (struct tree){ .kind = TREE_GROUP, .a = t }));
	arena_finish(&r.trees);
	if (r.wrong)
		return fail_with(why, FAIL_REFUSED, "invalid regular expression: %s", r.wrong);
	(void)put(re, OP_MATCH, 0, 0);
	steps = re->steps;
	if (!is_full(re)) {
		re->steps = arena_room(arena, re->n * sizeof(*steps));
		memcpy(re->steps, steps, re->n * sizeof(*steps));
		find_starts(re, arena);
	}
	mem_free(steps);
	if (is_full(re))
		return fail_with(why, FAIL_REFUSED, "the regular expression is too large");
	*out = re;
	return FAIL_NONE;
}

enum fail regex_create(struct view pattern, bool nocase, struct arena *arena, struct regex **out, struct failure *why)
{
	return compile(pattern, nocase, NULL, arena, out, why);
}

enum fail regex_create_for_search(struct view pattern, regex_fold *fold, struct arena *arena, struct regex **out,
				  struct failure *why)
{
	return compile(pattern, true, fold, arena, out, why);
}

bool regex_is_ascii(const struct regex *re)
{
	return re->is_ascii;
}
