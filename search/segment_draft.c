/* search/segment_draft.c - turns the terms of each message into the messages of each term (segment.h). */
#include <stdlib.h>

#include "lib/base/array.h"
#include "search/segment_file.h"

#include "lib/base/banned.h"

/* These limits are ours. */
#define MESSAGES_MAX 4096u
#define PAIRS_MAX    (1u << 20) /* 12 bytes each while the draft is written */
#define TERMS_MAX    200000u    /* about 70 bytes each */

void segment_draft_add(struct segment_draft *d, struct segment_message m, struct view terms)
{
	struct view term;

	ARRAY_RESERVE(d->messages, d->n, d->room, 64);
	d->messages[d->n++] = m;
	while (terms_cut(&terms, &term)) {
		struct term_entry *e = term_set_add(&d->terms, term);

		if (e->value == d->n) /* the list is from a helper process, and may repeat a term */
			continue;
		e->value = d->n;
		ARRAY_RESERVE(d->pairs, d->n_pairs, d->room_pairs, 1024);
		d->pairs[d->n_pairs++] = (struct segment_pair){ (uint32_t)(e - d->terms.entries), d->n - 1 };
	}
}

bool segment_draft_is_full(const struct segment_draft *d)
{
	return d->n >= MESSAGES_MAX || d->n_pairs >= PAIRS_MAX || d->terms.n >= TERMS_MAX;
}

void segment_draft_finish(struct segment_draft *d)
{
	mem_free(d->messages);
	mem_free(d->pairs);
	term_set_finish(&d->terms);
	*d = (struct segment_draft){ 0 };
}

struct drafted_term {
	struct view term;
	uint32_t prefix;
	uint32_t start, n; /* its part of the message numbers */
};

static int compare_terms(const void *left, const void *right)
{
	const struct drafted_term *a = left, *b = right;

	if (a->prefix != b->prefix)
		return a->prefix < b->prefix ? -1 : 1;
	return view_compare(a->term, b->term);
}

/* Returns the terms in order, and groups the message numbers by term in `numbers`. */
static struct drafted_term *invert(const struct segment_draft *d, uint32_t *numbers)
{
	struct drafted_term *all = mem_array((size_t)d->terms.n + 1, sizeof(*all));
	uint32_t start = 0;

	for (size_t i = 0; i < d->n_pairs; i++)
		all[d->pairs[i].term].n++;
	for (uint32_t i = 0; i < d->terms.n; i++) {
		const struct view term = term_set_key(&d->terms, i);
		const uint32_t n = all[i].n;

		all[i] = (struct drafted_term){ term, segment_prefix(term, 0), start, 0 };
		start += n;
	}
	for (size_t i = 0; i < d->n_pairs; i++) {
		struct drafted_term *t = &all[d->pairs[i].term];

		numbers[t->start + t->n++] = d->pairs[i].message;
	}
	qsort(all, d->terms.n, sizeof(*all), compare_terms);
	return all;
}

enum fail segment_write(struct segment_draft *d, const char *path, const struct age_key *key, const atomic_bool *stop,
			struct failure *why)
{
	uint32_t *numbers = mem_array(d->n_pairs + 1, sizeof(*numbers));
	struct drafted_term *all = invert(d, numbers);
	struct segment_writer w;
	enum fail f;

	segment_writer_begin(&w, path, key, d->n);
	for (uint32_t i = 0; i < d->terms.n && !w.error && !atomic_load(stop); i++)
		segment_writer_put(&w, all[i].term, numbers + all[i].start, all[i].n);
	f = segment_writer_end(&w, atomic_load(stop) ? NULL : d->messages, why);
	mem_free(all);
	mem_free(numbers);
	return f == FAIL_NONE && atomic_load(stop) ? fail_with(why, FAIL_AGAIN, "stopped") : f;
}
