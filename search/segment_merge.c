#include "lib/base/mem.h"
#include "search/postings.h"
#include "search/segment_file.h"

#include "lib/base/banned.h"

#define DROPPED UINT32_MAX

/* An input segment, read sequentially. */
struct source {
	const struct segment *segment;
	uint32_t *becomes; /* the new number of each message, or DROPPED */
	uint32_t next;     /* block */
	struct buf terms, lists;
	struct view terms_left, lists_left;
	struct segment_entry entry; /* count 0: there are no more */
};

struct merging {
	struct source *sources;
	size_t n;
	struct segment_message *messages;
	uint32_t n_messages;
	uint32_t *numbers, *read; /* for one term: the merged list; one source's decoded list */
};

/* Finds the source with the lowest remaining UID.  False: all sources are exhausted. */
static bool next_message(struct merging *m, uint32_t *at, size_t *source)
{
	bool any = false;

	for (size_t i = 0; i < m->n; i++) {
		const struct segment *s = m->sources[i].segment;

		if (at[i] < s->n_messages &&
		    (!any || s->messages[at[i]].uid < m->sources[*source].segment->messages[at[*source]].uid)) {
			*source = i;
			any = true;
		}
	}
	return any;
}

static void number_messages(struct merging *m, const struct segment_part *parts)
{
	uint32_t *at = mem_array(m->n + 1, sizeof(*at));
	size_t i = 0;

	while (next_message(m, at, &i)) {
		struct source *s = &m->sources[i];
		uint32_t old = at[i]++;

		s->becomes[old] = parts[i].drop && parts[i].drop[old] ? DROPPED : m->n_messages;
		if (s->becomes[old] != DROPPED)
			m->messages[m->n_messages++] = s->segment->messages[old];
	}
	mem_free(at);
}

static void begin(struct merging *m, const struct segment_part *parts, size_t n)
{
	size_t all = 0;

	m->sources = mem_array(n + 1, sizeof(*m->sources));
	m->n = n;
	for (size_t i = 0; i < n; i++) {
		m->sources[i].segment = parts[i].segment;
		m->sources[i].becomes = mem_array((size_t)parts[i].segment->n_messages + 1, sizeof(uint32_t));
		buf_init(&m->sources[i].terms, SIZE_MAX);
		buf_init(&m->sources[i].lists, SIZE_MAX);
		all += parts[i].segment->n_messages;
	}
	m->messages = mem_array(all + 1, sizeof(*m->messages));
	m->numbers = mem_array(all + 1, sizeof(*m->numbers));
	m->read = mem_array(all + 1, sizeof(*m->read));
	number_messages(m, parts);
}

static void finish(struct merging *m)
{
	for (size_t i = 0; i < m->n; i++) {
		buf_finish(&m->sources[i].terms);
		buf_finish(&m->sources[i].lists);
		mem_free(m->sources[i].becomes);
	}
	mem_free(m->sources);
	mem_free(m->messages);
	mem_free(m->numbers);
	mem_free(m->read);
}

/* Moves on to the source's next entry. */
static enum fail next_entry(struct source *s, struct failure *why)
{
	enum fail f;

	if (s->terms_left.len == 0) {
		s->entry = (struct segment_entry){ 0 };
		if (s->next == s->segment->n_blocks)
			return FAIL_NONE;
		if ((f = segment_read_block(s->segment, s->next, &s->terms, why)) != FAIL_NONE ||
		    (f = segment_read_block(s->segment, s->next + 1, &s->lists, why)) != FAIL_NONE)
			return f;
		s->next += 2;
		s->terms_left = buf_view(&s->terms);
		s->lists_left = buf_view(&s->lists);
	}
	return segment_entry_cut(&s->terms_left, &s->lists_left, &s->entry) ? FAIL_NONE : segment_invalid_entry(why);
}

static int compare_numbers(const void *a, const void *b)
{
	uint32_t x = *(const uint32_t *)a, y = *(const uint32_t *)b;

	return x < y ? -1 : x > y;
}

/* Appends the renumbered messages of the source's entry to the *n in m->numbers. */
static enum fail add_numbers(struct merging *m, const struct source *s, uint32_t *n, bool *in_order,
			     struct failure *why)
{
	if (!postings_get(s->entry.numbers, m->read, s->entry.count, s->segment->n_messages))
		return segment_invalid_entry(why);
	for (uint32_t i = 0; i < s->entry.count; i++) {
		uint32_t number = s->becomes[m->read[i]];

		if (number == DROPPED)
			continue;
		*in_order &= *n == 0 || m->numbers[*n - 1] < number;
		m->numbers[(*n)++] = number;
	}
	return FAIL_NONE;
}

/* Merges all entries of one term. */
static enum fail merge_term(struct merging *m, struct view term, struct segment_writer *w, struct failure *why)
{
	enum fail f = FAIL_NONE;
	bool in_order = true;
	uint32_t n = 0;

	for (size_t i = 0; i < m->n && f == FAIL_NONE; i++) {
		struct source *s = &m->sources[i];

		if (s->entry.count == 0 || !view_equal(s->entry.term, term))
			continue;
		f = add_numbers(m, s, &n, &in_order, why);
		if (f == FAIL_NONE)
			f = next_entry(s, why);
	}
	if (!in_order)
		qsort(m->numbers, n, sizeof(*m->numbers), compare_numbers);
	if (f == FAIL_NONE && n > 0)
		segment_writer_put(w, term, m->numbers, n);
	return f;
}

/* Returns a copy of the least term in `copy`; it is empty if no term is left. */
static struct view least_term(const struct merging *m, uint8_t copy[UINT8_MAX])
{
	struct view least = VIEW("");

	for (size_t i = 0; i < m->n; i++) {
		const struct segment_entry *e = &m->sources[i].entry;

		if (e->count > 0 && (least.len == 0 || view_compare(e->term, least) < 0))
			least = e->term;
	}
	return view_of(memcpy(copy, least.at, least.len), least.len);
}

static enum fail merge_all(struct merging *m, struct segment_writer *w, const atomic_bool *stop, struct failure *why)
{
	enum fail f = FAIL_NONE;
	uint8_t copy[UINT8_MAX];
	struct view term;

	for (size_t i = 0; i < m->n && f == FAIL_NONE; i++)
		f = next_entry(&m->sources[i], why);
	while (f == FAIL_NONE && !w->error && (term = least_term(m, copy)).len > 0)
		f = atomic_load(stop) ? fail_with(why, FAIL_AGAIN, "stopped") : merge_term(m, term, w, why);
	return f;
}

enum fail segment_merge(const struct segment_part *parts, size_t n, const char *path, const struct age_key *key,
			const atomic_bool *stop, struct failure *why)
{
	struct segment_writer w;
	struct merging m = { 0 };
	enum fail f, ended;

	begin(&m, parts, n);
	segment_writer_begin(&w, path, key, m.n_messages);
	f = merge_all(&m, &w, stop, why);
	ended = segment_writer_end(&w, f == FAIL_NONE ? m.messages : NULL, f == FAIL_NONE ? why : NULL);
	finish(&m);
	return f != FAIL_NONE ? f : ended;
}
