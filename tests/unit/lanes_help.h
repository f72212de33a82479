/* tests/unit/lanes_help.h - a node's first 16 lanes as a bit mask, for compact assertions. */
#ifndef TESTS_UNIT_LANES_HELP_H
#define TESTS_UNIT_LANES_HELP_H

#include "mailbox/directory.h"

static inline uint64_t bits_of(const uint32_t *lanes, unsigned n)
{
	uint64_t bits = 0;

	for (unsigned i = 0; i < n; i++)
		bits |= UINT64_C(1) << lanes[i];
	return bits;
}

static inline struct lane_set *lane_set_of_bits(uint64_t bits)
{
	uint32_t lanes[64];
	unsigned n = 0;

	for (; bits; bits &= bits - 1)
		lanes[n++] = (uint32_t)__builtin_ctzll(bits);
	return lane_set_create(lanes, n);
}

static inline uint64_t own_bits(const struct directory *d, const struct directory_node *n)
{
	uint32_t lanes[NODE_LANES_MAX];

	return bits_of(lanes, directory_own_lanes(d, n, lanes));
}

/* Returns the lanes that the node has used before. */
static inline uint64_t used_bits(const struct directory_node *n)
{
	uint32_t lanes[NODE_LANES_MAX];

	return bits_of(lanes, directory_used_lanes(n, lanes));
}

#endif
