#include <assert.h>

#include "lib/base/banned.h"
#include "lib/regex/regex_code.h"

#define DFA_TEXT_MIN 512u /* bytes from which building an automaton pays */
#define THREAD_STEPS 4u   /* the cost of advancing one thread by one character */

uint32_t regex_char(struct view text, size_t *len)
{
	static const uint8_t bits[] = { 0, 0x7f, 0x1f, 0x0f, 0x07 };
	size_t n = text.at[0] < 0x80 ? 1 : view_char(text);
	uint32_t c;

	*len = n ? n : 1;
	if (n == 0)
		return 0xdc00u + text.at[0];
	c = text.at[0] & bits[n];
	for (size_t i = 1; i < n; i++)
		c = c << 6 | (text.at[i] & 0x3fu);
	return c;
}

bool regex_is_word(uint32_t c)
{
	return c == '_' || (c < 0x80 ? ascii_is_digit((uint8_t)c) ||
					       (ascii_lower((uint8_t)c) >= 'a' && ascii_lower((uint8_t)c) <= 'z')
				     : c >= 0xc0);
}

/* The program positions reached before the same character, in order of priority. */
struct threads {
	uint32_t *at;
	uint32_t *marks; /* `n_marks` for each */
	size_t n;
};

struct undone { /* a position still to follow, or a mark to restore */
	uint32_t place;
	uint32_t mark, old; /* mark NO_PLACE: follow `place` */
};

#define UNDONE_LEN     (sizeof(struct undone) / sizeof(uint32_t))
#define HERE_MAX       1024u /* elements that fit on the stack: most expressions are small */
#define CLEARING_STEPS 8u    /* for each HERE_MAX elements */

struct matcher {
	const struct regex *re;
	struct view text;
	size_t n_marks; /* marks wanted: 0, or at least 2 */
	struct threads now, next;
	uint32_t *seen; /* for each position: the turn in which it was last reached */
	uint32_t turn;
	uint32_t *marks; /* of the path being followed */
	struct undone *stack;
	uint32_t *best;
	uint64_t visited; /* positions, since the last character was charged */
	bool found;
};

static uint32_t char_at(struct view text, size_t at)
{
	size_t len;

	return regex_char(view_from(text, at), &len);
}

static uint32_t char_before(struct view text, size_t at)
{
	size_t from = at - 1;

	while (from > 0 && at - from < 4 && (text.at[from] & 0xc0) == 0x80)
		from--;
	return char_at(text, from);
}

static bool holds_for_words(struct view text, size_t at, enum regex_op op)
{
	bool before = at > 0 && regex_is_word(char_before(text, at));
	bool after = at < text.len && regex_is_word(char_at(text, at));

	switch (op) {
	case OP_EDGE:
		return before != after;
	case OP_INNER:
		return before == after;
	case OP_WORD_BEGIN:
		return !before && after;
	default:
		return before && !after;
	}
}

bool regex_holds(const struct regex *re, enum regex_op op, struct view text, size_t at)
{
	if (op != OP_BEGIN && op != OP_END)
		return holds_for_words(text, at, op);
	if (at == (op == OP_BEGIN ? 0 : text.len))
		return true;
	return re->is_search && text.at[op == OP_BEGIN ? at - 1 : at] == '\n';
}

static void add_thread(struct matcher *m, struct threads *t, uint32_t place)
{
	if (m->n_marks)
		memcpy(t->marks + t->n * m->n_marks, m->marks, m->n_marks * sizeof(*m->marks));
	t->at[t->n++] = place;
}

/* Follows all steps from `place` that consume no character, and adds the resulting threads to `t`. */
static void follow(struct matcher *m, struct threads *t, uint32_t place, size_t at)
{
	size_t depth = 0;

	m->stack[depth++] = (struct undone){ place, NO_PLACE, 0 };
	while (depth > 0) {
		struct undone u = m->stack[--depth];
		const struct regex_step *s = &m->re->steps[u.place];

		if (u.mark != NO_PLACE) {
			m->marks[u.mark] = u.old;
			continue;
		}
		if (m->seen[u.place] == m->turn)
			continue;
		m->seen[u.place] = m->turn;
		m->visited++;
		switch (s->op) {
		case OP_SPLIT:
			m->stack[depth++] = (struct undone){ s->b, NO_PLACE, 0 };
			m->stack[depth++] = (struct undone){ s->a, NO_PLACE, 0 };
			break;
		case OP_JUMP:
			m->stack[depth++] = (struct undone){ s->a, NO_PLACE, 0 };
			break;
		case OP_SAVE:
			if (s->a < m->n_marks) {
				m->stack[depth++] = (struct undone){ u.place, s->a, m->marks[s->a] };
				m->marks[s->a] = (uint32_t)at;
			}
			m->stack[depth++] = (struct undone){ u.place + 1, NO_PLACE, 0 };
			break;
		case OP_BEGIN:
		case OP_END:
		case OP_EDGE:
		case OP_INNER:
		case OP_WORD_BEGIN:
		case OP_WORD_END:
			if (regex_holds(m->re, s->op, m->text, at))
				m->stack[depth++] = (struct undone){ u.place + 1, NO_PLACE, 0 };
			break;
		default:
			add_thread(m, t, u.place);
		}
	}
}

static bool in_ranges(const struct regex_set *set, uint32_t c)
{
	for (size_t i = 0; i < set->n; i++)
		if (c >= set->ranges[i].first && c <= set->ranges[i].last)
			return true;
	return false;
}

bool regex_takes(const struct regex *re, const struct regex_step *s, uint32_t c)
{
	const struct regex_set *set;

	if (s->op == OP_ANY)
		return c != '\n' || !re->is_search;
	if (s->op == OP_CHAR)
		return s->a == (re->nocase && c < 0x80 ? ascii_lower((uint8_t)c) : c);
	if (s->op != OP_SET)
		return false;
	set = &re->sets[s->a];
	if (re->nocase && c < 0x80)
		return (in_ranges(set, ascii_lower((uint8_t)c)) || in_ranges(set, ascii_upper((uint8_t)c))) != set->not;
	return in_ranges(set, c) != set->not;
}

/* Keeps the leftmost match, and of those the longest. */
static void note_match(struct matcher *m, const uint32_t *marks)
{
	bool better = !m->found || marks[0] < m->best[0] || (marks[0] == m->best[0] && marks[1] > m->best[1]);

	m->found = true;
	if (better)
		memcpy(m->best, marks, m->n_marks * sizeof(*marks));
}

/* Advances each thread by the character. */
static void read_char(struct matcher *m, uint32_t c, size_t behind)
{
	m->next.n = 0;
	m->turn++;
	for (size_t i = 0; i < m->now.n; i++) {
		const struct regex_step *s = &m->re->steps[m->now.at[i]];

		if (!regex_takes(m->re, s, c))
			continue;
		if (m->n_marks)
			memcpy(m->marks, m->now.marks + i * m->n_marks, m->n_marks * sizeof(*m->marks));
		follow(m, &m->next, m->now.at[i] + 1, behind);
	}
}

/* Records the threads that have matched.  Returns false if the search can stop. */
static bool look_for_matches(struct matcher *m)
{
	for (size_t i = 0; i < m->now.n; i++) {
		if (m->re->steps[m->now.at[i]].op != OP_MATCH)
			continue;
		if (m->n_marks == 0) {
			m->found = true;
			return false;
		}
		note_match(m, m->now.marks + i * m->n_marks);
	}
	return true;
}

static void begin_here(struct matcher *m, size_t at)
{
	for (size_t i = 0; i < m->n_marks; i++)
		m->marks[i] = NO_PLACE;
	follow(m, &m->now, 0, at);
}

/* Charges one character.  False: the steps have run out.  A search reads far more text than a filter, so it also pays
 * for positions that consume no character. */
static bool charge(struct matcher *m, uint64_t *steps)
{
	const uint64_t cost = m->re->is_search ? m->visited : THREAD_STEPS * m->now.n;

	m->visited = 0;
	return regex_charge(steps, cost);
}

static void run(struct matcher *m, uint64_t *steps)
{
	size_t at = 0;

	for (;;) {
		size_t len = 0;
		struct threads kept;
		uint32_t c;

		if (!m->found && m->now.n == 0) {
			while (at < m->text.len && !m->re->starts[m->text.at[at]])
				at++;
			m->turn++;
		}
		if (!m->found)
			begin_here(m, at);
		if (!look_for_matches(m) || at == m->text.len || (m->found && m->now.n == 0))
			return;
		if (!charge(m, steps)) {
			m->found = false;
			return;
		}
		c = regex_char(view_from(m->text, at), &len);
		at += len;
		read_char(m, c, at);
		kept = m->now;
		m->now = m->next;
		m->next = kept;
	}
}

static uint32_t *cut(uint32_t **memory, size_t n)
{
	uint32_t *at = *memory;

	*memory += n;
	return at;
}

bool regex_match(const struct regex *re, struct view text, struct view *groups, size_t n, size_t *used, uint64_t *steps)
{
	struct matcher m = { .re = re, .text = text };
	uint32_t here[HERE_MAX], *memory = here, *rest;
	size_t need;

	assert(text.len < NO_PLACE);
	if (n > re->groups)
		n = re->groups;
	m.n_marks = 2 * n;
	need = 3 * re->n + (2 * re->n + 2) * m.n_marks + UNDONE_LEN * (2 * re->n + 2);
	(void)regex_charge(steps, need / HERE_MAX * CLEARING_STEPS);
	if (need > HERE_MAX)
		memory = mem_array(need, sizeof(*memory));
	else
		memset(here, 0, need * sizeof(*here));
	rest = memory;
	m.seen = cut(&rest, re->n);
	m.now.at = cut(&rest, re->n);
	m.next.at = cut(&rest, re->n);
	m.now.marks = cut(&rest, re->n * m.n_marks);
	m.next.marks = cut(&rest, re->n * m.n_marks);
	m.marks = cut(&rest, m.n_marks);
	m.best = cut(&rest, m.n_marks);
	m.stack = (struct undone *)rest;
	if (re->has_backrefs)
		m.found = regex_backtrack(re, text, m.best, m.n_marks, steps);
	else if (n == 0 && !re->is_search && text.len >= DFA_TEXT_MIN)
		m.found = regex_dfa_match(re, text, steps);
	else
		run(&m, steps);
	for (size_t i = 0; i < n && m.found; i++)
		groups[i] = m.best[2 * i] == NO_PLACE || m.best[2 * i + 1] == NO_PLACE
				    ? view_of("", 0)
				    : view_sub(text, m.best[2 * i], m.best[2 * i + 1] - m.best[2 * i]);
	*used = m.found ? n : 0;
	if (memory != here)
		mem_free(memory);
	return m.found;
}
