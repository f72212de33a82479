/* mailbox/lanes.h - lanes, sets of lanes, and maps from a lane to a number such as its newest change or the last UID
 * that it assigned (docs/internals/merge.md, "What a state holds"). */
#ifndef MAILBOX_LANES_H
#define MAILBOX_LANES_H

#include "lib/base/view.h"

/* A lane owns the numbers that have certain low bits.  Lanes 0 to 15 own those whose low four bits equal the lane; lane
 * 2^k + s, for 5 <= k <= LANE_BITS_MAX, owns those whose low k bits are s.  So a lane can be halved repeatedly, and two
 * lanes share no number unless one contains the other. */
#define LANES           16u
#define LANE_BITS_MAX   17u
#define LANE_STRIDE_MAX (1u << LANE_BITS_MAX)
#define LANE_MAX        (2 * LANE_STRIDE_MAX - 1)

static inline bool lane_is_valid(uint64_t lane)
{
	return lane < LANES || (lane >= 2 * LANES && lane <= LANE_MAX);
}

static inline unsigned lane_bits(uint32_t lane)
{
	return lane < LANES ? 4 : 31u - (unsigned)__builtin_clz(lane);
}

/* Returns the lane's width, in units of the narrowest lane. */
static inline uint32_t lane_measure(uint32_t lane)
{
	return LANE_STRIDE_MAX >> lane_bits(lane);
}

/* Returns the half of a lane whose next higher bit is 0, or 1 if `upper`.  The lane must have fewer than LANE_BITS_MAX
 * bits. */
static inline uint32_t lane_half(uint32_t lane, bool upper)
{
	unsigned bits = lane_bits(lane);
	uint32_t stride = UINT32_C(1) << bits;

	return 2 * stride + lane % stride + (upper ? stride : 0);
}

/* True if the lanes are equal, or one contains the other. */
static inline bool lanes_overlap(uint32_t a, uint32_t b)
{
	unsigned bits = lane_bits(a) < lane_bits(b) ? lane_bits(a) : lane_bits(b);

	return ((a ^ b) & ((UINT32_C(1) << bits) - 1)) == 0;
}

/* Returns the lane's first number that is at least `n`. */
static inline uint64_t lane_next_number(uint32_t lane, uint64_t n)
{
	uint64_t stride = UINT64_C(1) << lane_bits(lane);

	return n + (stride + lane % stride - n % stride) % stride;
}

bool lane_of_text(struct view v, uint32_t *out); /* decimal */

struct lane_number {
	uint32_t lane;
	uint64_t number; /* never 0 */
};

/* A map from lane to number, sorted by lane.  All zeros: empty. */
struct lanes {
	unsigned n;
	struct lane_number *at; /* owned */
};

void lanes_finish(struct lanes *l);
/* `to` is overwritten. */
void lanes_copy(struct lanes *to, const struct lanes *from);
/* Returns the lane's number, or 0 if it has none. */
uint64_t lanes_get(const struct lanes *l, uint32_t lane);
void lanes_set(struct lanes *l, uint32_t lane, uint64_t number); /* 0 removes the lane */
bool lanes_equal(const struct lanes *a, const struct lanes *b);
/* True if no lane has a greater number in `b` than in `a`. */
bool lanes_cover(const struct lanes *a, const struct lanes *b);
/* Raises each number of `l` to that of `other`. */
void lanes_raise(struct lanes *l, const struct lanes *other);
/* Keeps in `l` the LANES lanes with the greatest numbers; on a tie, the greater lane.  The others are raised in `rest`,
 * unless it is NULL. */
void lanes_keep_newest(struct lanes *l, struct lanes *rest);

/* An immutable set of lanes, ascending.  Any thread may read it.  NULL is the empty set. */
struct lane_set {
	unsigned refs; /* atomic */
	unsigned n;
	uint32_t at[] COUNTED_BY(n);
};

struct lane_set *lane_set_create(const uint32_t *lanes, unsigned n); /* ascending */
/* Returns the set of lanes that have a number in `l`, and frees `l`. */
struct lane_set *lane_set_of(struct lanes *l);
/* Returns the lanes 0 to 63 as a bitmap. */
uint64_t lane_set_bits(const struct lane_set *s);
struct lane_set *lane_set_ref(struct lane_set *s);
void lane_set_unref(struct lane_set **s);
bool lane_set_has(const struct lane_set *s, uint32_t lane);
bool lane_set_equal(const struct lane_set *a, const struct lane_set *b);

#endif
