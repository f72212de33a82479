/* mailbox/nodes_lanes.c - determines which node owns each lane, or part of a lane (nodes.h, N1 to N3).
 *
 * The LANE_STRIDE_MAX narrowest lanes are arranged in bit-reversed order, so that each wider lane is a contiguous
 * interval, its "row".  The ends of all rows divide the range into pieces.  Each record line is then painted over the
 * pieces of its row: first the `lane` lines in stamp order, so that the newer wins, then the lanes that a node uses or
 * has used. */
#include <stdlib.h>
#include <string.h>

#include "mailbox/directory_state.h"

#include "lib/base/banned.h"

#define SCRAP       16u   /* a lane narrower than 1/n of a node's total is too narrow to use */
#define POOR        16u   /* a node is short of lanes with less than 1/n of another's spare lanes */
#define POOR_LAPTOP 1024u /* the same, for a node limited to some users */

/* A line with a lane: `lane`, `works` or `used`. */
struct lane_line {
	uint32_t lane;
	struct stamp since;
	size_t owner; /* its record, in the table */
	bool worked;  /* a node uses it or has used it */
};

struct lane_map {
	struct lane_line *lines;
	size_t n;
	uint32_t *cuts; /* start of each piece, ascending, then LANE_STRIDE_MAX */
	size_t pieces;
	uint16_t *painted; /* the winning line of each piece; 0: none, 1: lines[0] … */
};

/* Returns the start of the lane's row, whose length is lane_measure. */
static uint32_t row_of(uint32_t lane)
{
	uint32_t first = 0;

	for (unsigned i = 0; i < lane_bits(lane); i++)
		first |= (lane >> i & 1) << (LANE_BITS_MAX - 1 - i);
	return first;
}

static int paint_order(const void *a, const void *b)
{
	const struct lane_line *x = a, *y = b;

	if (x->worked != y->worked)
		return x->worked ? 1 : -1;
	if (stamp_is_newer(x->since, y->since) != stamp_is_newer(y->since, x->since))
		return stamp_is_newer(x->since, y->since) ? 1 : -1;
	return x->lane < y->lane ? -1 : x->lane > y->lane;
}

static bool is_worked(const struct record_line *line)
{
	return view_equal(line->key, VIEW("works")) || view_equal(line->key, VIEW("used"));
}

static void add_record(struct lane_map *m, const struct record *r, size_t owner)
{
	for (size_t i = 0; i < r->n && m->n < UINT16_MAX; i++) {
		struct lane_line line = { .since = r->lines[i].stamp, .owner = owner };

		line.worked = is_worked(&r->lines[i]);
		if ((!line.worked && !view_equal(r->lines[i].key, VIEW("lane"))) ||
		    !lane_of_text(r->lines[i].value, &line.lane))
			continue;
		m->lines[m->n++] = line;
	}
}

static int number_order(const void *a, const void *b)
{
	const uint32_t *x = a, *y = b;

	return *x < *y ? -1 : *x > *y;
}

static void cut(struct lane_map *m)
{
	uint32_t *cuts = mem_array(2 * m->n + 2, sizeof(cuts[0]));
	size_t n = 0;

	cuts[n++] = 0;
	cuts[n++] = LANE_STRIDE_MAX;
	for (size_t i = 0; i < m->n; i++) {
		cuts[n++] = row_of(m->lines[i].lane);
		cuts[n] = cuts[n - 1] + lane_measure(m->lines[i].lane);
		n++;
	}
	qsort(cuts, n, sizeof(cuts[0]), number_order);
	m->pieces = 0;
	for (size_t i = 1; i < n; i++)
		if (cuts[i] != cuts[m->pieces])
			cuts[++m->pieces] = cuts[i];
	m->cuts = cuts;
	m->painted = mem_array(m->pieces, sizeof(m->painted[0]));
	memset(m->painted, 0, m->pieces * sizeof(m->painted[0]));
}

/* Returns the piece that contains position `at`. */
static size_t piece_of(const struct lane_map *m, uint32_t at)
{
	size_t low = 0, high = m->pieces;

	while (high - low > 1) {
		size_t middle = low + (high - low) / 2;

		if (m->cuts[middle] <= at)
			low = middle;
		else
			high = middle;
	}
	return low;
}

static struct lane_map *map_create(const struct directory *d)
{
	struct lane_map *m = mem_zalloc(sizeof(*m));
	size_t room = 1;

	for (size_t i = 0; i < directory_count(d, DIRECTORY_NODES); i++)
		room += directory_record(d, DIRECTORY_NODES, i)->n;
	m->lines = mem_array(room, sizeof(m->lines[0]));
	for (size_t i = 0; i < directory_count(d, DIRECTORY_NODES); i++)
		add_record(m, directory_record(d, DIRECTORY_NODES, i), i);
	if (m->n)
		qsort(m->lines, m->n, sizeof(m->lines[0]), paint_order);
	cut(m);
	for (size_t i = 0; i < m->n; i++) {
		uint32_t first = row_of(m->lines[i].lane), end = first + lane_measure(m->lines[i].lane);

		for (size_t at = piece_of(m, first); m->cuts[at] < end; at++)
			m->painted[at] = (uint16_t)(i + 1);
	}
	return m;
}

static void map_destroy(struct lane_map *m)
{
	mem_free(m->painted);
	mem_free(m->cuts);
	mem_free(m->lines);
	mem_free(m);
}

/* Adds what remains of a line's lane to `out`, as the fewest lanes that cover it, sorted by lane. */
static unsigned add_free(const struct lane_map *m, size_t line, uint32_t lane, uint32_t out[NODE_LANES_MAX], unsigned n)
{
	uint32_t first = row_of(lane), end = first + lane_measure(lane);
	bool all = true, any = false;

	for (size_t at = piece_of(m, first); m->cuts[at] < end; at++) {
		all &= m->painted[at] == line + 1;
		any |= m->painted[at] == line + 1;
	}
	if (!any || n == NODE_LANES_MAX)
		return n;
	if (all) {
		out[n] = lane;
		return n + 1;
	}
	n = add_free(m, line, lane_half(lane, false), out, n);
	return add_free(m, line, lane_half(lane, true), out, n);
}

unsigned directory_spare_lanes(const struct directory *d, const struct directory_node *n, uint32_t out[NODE_LANES_MAX])
{
	struct lane_map *m = map_create(d);
	unsigned spare = 0;

	for (size_t i = 0; i < m->n && !m->lines[i].worked; i++) {
		const struct record *owner = directory_record(d, DIRECTORY_NODES, m->lines[i].owner);
		unsigned before = spare;

		if (!view_equal(owner->name, n->record->name))
			continue;
		spare = add_free(m, i, m->lines[i].lane, out, spare);
		qsort(out + before, spare - before, sizeof(out[0]), number_order);
	}
	map_destroy(m);
	return spare;
}

unsigned directory_own_lanes(const struct directory *d, const struct directory_node *n, uint32_t out[NODE_LANES_MAX])
{
	unsigned own = directory_spare_lanes(d, n, out);

	if (n->left)
		return own;
	if (own == NODE_LANES_MAX)
		own--;
	out[own++] = n->lane;
	qsort(out, own, sizeof(out[0]), number_order);
	return own;
}

unsigned directory_used_lanes(const struct directory_node *n, uint32_t out[NODE_LANES_MAX])
{
	const struct record *r = n->record;
	unsigned used = 0;

	for (size_t i = 0; i < r->n && used < NODE_LANES_MAX; i++)
		if (view_equal(r->lines[i].key, VIEW("used")) && lane_of_text(r->lines[i].value, &out[used]))
			used++;
	qsort(out, used, sizeof(out[0]), number_order);
	return used;
}

bool directory_has_poor(const struct directory *d, const struct node_id *id, struct node_id *out)
{
	size_t n = directory_count(d, DIRECTORY_NODES);
	struct directory_node me, other;
	uint32_t *spare, mine = 0;
	struct lane_map *m;
	bool found = false;

	if (!directory_node(d, id, &me) || me.left || me.n_grants > 0)
		return false;
	m = map_create(d);
	spare = mem_array(n, sizeof(spare[0]));
	memset(spare, 0, n * sizeof(spare[0]));
	for (size_t i = 0; i < m->pieces; i++)
		if (m->painted[i] && !m->lines[m->painted[i] - 1].worked)
			spare[m->lines[m->painted[i] - 1].owner] += m->cuts[i + 1] - m->cuts[i];
	for (size_t i = 0; i < n; i++)
		if (directory_record(d, DIRECTORY_NODES, i) == me.record)
			mine = spare[i];
	for (size_t i = 0; i < n && !found; i++) {
		found = directory_node_at(d, i, &other) && !other.left &&
			spare[i] < mine / (other.n_grants ? POOR_LAPTOP : POOR);
		if (found)
			*out = other.id;
	}
	mem_free(spare);
	map_destroy(m);
	return found;
}

uint32_t lane_to_work_with(bool limited, uint32_t spare)
{
	for (unsigned i = 0; i < (limited ? 1 : 2) && lane_bits(spare) < LANE_BITS_MAX; i++)
		spare = lane_half(spare, false);
	return spare;
}

static int row_order(const void *a, const void *b)
{
	const uint32_t x = row_of(*(const uint32_t *)a), y = row_of(*(const uint32_t *)b);

	return x < y ? -1 : x > y;
}

unsigned lanes_unite(uint32_t *lanes, unsigned n)
{
	unsigned kept = 0;

	qsort(lanes, n, sizeof(lanes[0]), row_order);
	for (unsigned i = 0; i < n; i++) {
		lanes[kept++] = lanes[i];
		while (kept > 1 && lane_bits(lanes[kept - 1]) > 4 &&
		       lanes[kept - 1] == (lanes[kept - 2] ^ 1u << (lane_bits(lanes[kept - 1]) - 1))) {
			unsigned bits = lane_bits(lanes[kept - 1]) - 1;

			lanes[kept - 2] = (lanes[kept - 2] & ((1u << bits) - 1)) | (bits > 4 ? 1u << bits : 0);
			kept--;
		}
	}
	return kept;
}

unsigned lane_next_of(const uint32_t *spare, unsigned n)
{
	uint32_t all = 0, widest = 0;
	unsigned i = 0;

	for (unsigned k = 0; k < n; k++) {
		all += lane_measure(spare[k]);
		widest = lane_measure(spare[k]) > widest ? lane_measure(spare[k]) : widest;
	}
	while (lane_measure(spare[i]) < widest && lane_measure(spare[i]) < all / SCRAP)
		i++;
	return i;
}

bool directory_may_work_with(const struct directory *d, const struct directory_node *n, uint32_t lane)
{
	uint32_t spare[NODE_LANES_MAX];
	unsigned n_spare = directory_spare_lanes(d, n, spare);

	for (unsigned i = 0; i < n_spare; i++)
		if (lanes_overlap(spare[i], lane) && lane_bits(spare[i]) <= lane_bits(lane))
			return true;
	return false;
}

bool directory_lane_is_contested(const struct directory *d, const struct node_id *id, uint32_t lane)
{
	const struct record *own = directory_find(d, DIRECTORY_NODES, view_str(node_hex(id).s));
	uint32_t other;

	for (size_t i = 0; i < directory_count(d, DIRECTORY_NODES); i++) {
		const struct record *r = directory_record(d, DIRECTORY_NODES, i);

		for (const struct record_line *line = r->lines; r != own && line < r->lines + r->n; line++)
			if (is_worked(line) && lane_of_text(line->value, &other) && lanes_overlap(lane, other))
				return true;
	}
	return false;
}

bool directory_lane_next(const struct directory *d, const struct node_id *id, uint32_t *out)
{
	struct directory_node n;
	uint32_t spare[NODE_LANES_MAX];
	unsigned n_spare = directory_node(d, id, &n) ? directory_spare_lanes(d, &n, spare) : 0;

	if (n_spare == 0)
		return false;
	*out = lane_to_work_with(n.n_grants > 0, spare[lane_next_of(spare, n_spare)]);
	return true;
}
