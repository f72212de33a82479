/* search/term_set.h - a hash table of short byte strings, which keeps the order of their insertion. */
#ifndef SEARCH_TERM_SET_H
#define SEARCH_TERM_SET_H

#include "lib/base/buf.h"

/* A zeroed struct is empty. */
struct term_set {
	struct term_entry {
		uint32_t offset, len; /* in `keys` */
		uint32_t hash;
		uint32_t value; /* the caller's; 0 at first */
	} *entries;
	uint32_t n;
	uint32_t *slots, n_slots; /* an entry's number plus 1, or 0 */
	struct buf keys;
	uint64_t seed; /* random, so that no sender can choose words that collide */
};

void term_set_finish(struct term_set *s);
/* Returns the key's entry, which is added if necessary, and is valid until the next call. */
struct term_entry *term_set_add(struct term_set *s, struct view key);
struct view term_set_key(const struct term_set *s, uint32_t number);

#endif
