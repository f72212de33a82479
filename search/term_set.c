#include "search/term_set.h"

#include <xxhash.h>

#include "lib/base/mem.h"
#include "lib/base/rng.h"

#include "lib/base/banned.h"

#define SLOTS_FIRST 2048u /* a power of two */

void term_set_finish(struct term_set *s)
{
	mem_free(s->entries);
	mem_free(s->slots);
	buf_finish(&s->keys);
	*s = (struct term_set){ 0 };
}

struct view term_set_key(const struct term_set *s, uint32_t number)
{
	return view_of(s->keys.at + s->entries[number].offset, s->entries[number].len);
}

/* Returns the key's slot, or the free slot for it. */
static uint32_t *slot_of(const struct term_set *s, struct view key, uint32_t hash)
{
	for (uint32_t at = hash;; at++) {
		uint32_t *slot = &s->slots[at & (s->n_slots - 1)];

		if (*slot == 0 || (s->entries[*slot - 1].hash == hash && view_equal(term_set_key(s, *slot - 1), key)))
			return slot;
	}
}

static void grow(struct term_set *s)
{
	if (s->n_slots == 0) {
		rng_system()->fill(rng_system(), &s->seed, sizeof(s->seed));
		buf_init(&s->keys, SIZE_MAX);
	}
	s->n_slots = s->n_slots ? 2 * s->n_slots : SLOTS_FIRST;
	s->entries = mem_grow(s->entries, s->n_slots / 2, sizeof(*s->entries));
	mem_free(s->slots);
	s->slots = mem_array(s->n_slots, sizeof(*s->slots));
	for (uint32_t i = 0; i < s->n; i++)
		*slot_of(s, term_set_key(s, i), s->entries[i].hash) = i + 1;
}

struct term_entry *term_set_add(struct term_set *s, struct view key)
{
	uint32_t hash, *slot;

	if (s->n >= s->n_slots / 2)
		grow(s);
	hash = (uint32_t)XXH3_64bits_withSeed(key.at, key.len, s->seed);
	slot = slot_of(s, key, hash);
	if (*slot == 0) {
		s->entries[s->n++] = (struct term_entry){ (uint32_t)s->keys.len, (uint32_t)key.len, hash, 0 };
		buf_put(&s->keys, key);
		*slot = s->n;
	}
	return &s->entries[*slot - 1];
}
