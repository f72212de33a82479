#include "search/postings.h"

#include "objstore/octets.h"

#include "lib/base/banned.h"

void varint_put(struct buf *out, uint32_t n)
{
	for (; n >= 0x80; n >>= 7)
		buf_putc(out, (uint8_t)(n | 0x80u));
	buf_putc(out, (uint8_t)n);
}

bool varint_cut(struct view *v, uint32_t *out)
{
	uint64_t n = 0;

	for (unsigned i = 0; i < 5 && i < v->len; i++) {
		n |= (uint64_t)(v->at[i] & 0x7fu) << (7 * i);
		if (v->at[i] >= 0x80)
			continue;
		*v = view_from(*v, i + 1);
		*out = (uint32_t)n;
		return n <= UINT32_MAX;
	}
	return false;
}

/* Truncated binary: of `range` (at least 2) values, the first `n_short` take `bits` bits, and the others one more. Bits
 * are stored least significant first. */
struct binary_code {
	unsigned bits;
	uint32_t n_short;
};

static struct binary_code code_for(uint32_t range)
{
	unsigned bits = 31 - (unsigned)__builtin_clz(range);

	return (struct binary_code){ bits, (uint32_t)((UINT64_C(2) << bits) - range) };
}

/* NOLINTBEGIN(misc-no-recursion): each level halves the list */

/* Writing. --------------------------------------------------------------------------------------------------------- */

struct bit_writer {
	uint8_t *at;
	uint64_t word;
	unsigned n; /* bits in `word`: below 8 between two calls */
};

static void put_value(struct bit_writer *w, uint32_t value, uint32_t range)
{
	struct binary_code code = code_for(range);
	bool is_long = value >= code.n_short;
	uint64_t sum = (uint64_t)value + code.n_short;

	w->word |= (is_long ? sum >> 1 | (sum & 1) << code.bits : value) << w->n;
	w->n += code.bits + is_long;
	put_le64(w->at, w->word);
	w->at += w->n / 8;
	w->word >>= w->n / 8 * 8;
	w->n %= 8;
}

/* Writes `n` numbers of [low, end). */
static void put_list(struct bit_writer *w, const uint32_t *numbers, uint32_t n, uint32_t low, uint32_t end)
{
	while (n > 0 && n < end - low) {
		uint32_t half = n / 2, middle = numbers[half];

		put_value(w, middle - low - half, end - low - n + 1);
		put_list(w, numbers, half, low, middle);
		numbers += half + 1;
		n -= half + 1;
		low = middle + 1;
	}
}

void postings_put(struct buf *out, const uint32_t *numbers, uint32_t n, uint32_t end)
{
	uint8_t *start = buf_reserve(out, n * sizeof(*numbers) + sizeof(uint64_t));
	struct bit_writer w = { .at = start };

	if (!start)
		return;
	put_list(&w, numbers, n, 0, end);
	out->len += (size_t)(w.at - start) + (w.n > 0);
}

/* Reading. --------------------------------------------------------------------------------------------------------- */

struct bit_reader {
	struct view bytes;
	uint64_t at; /* in bits */
};

/* Returns the next 57 bits or more.  Bits past the end are zeros. */
static uint64_t peek(const struct bit_reader *r)
{
	uint64_t first = r->at / 8, word = 0;

	if (first + sizeof(word) <= r->bytes.len)
		return get_le64(r->bytes.at + first) >> r->at % 8;
	for (uint64_t i = first; i < r->bytes.len; i++)
		word |= (uint64_t)r->bytes.at[i] << 8 * (i - first);
	return word >> r->at % 8;
}

static uint32_t get_value(struct bit_reader *r, uint32_t range)
{
	struct binary_code code = code_for(range);
	uint64_t word = peek(r), value = word & ((UINT64_C(1) << code.bits) - 1);
	bool is_long = value >= code.n_short;

	r->at += code.bits + is_long;
	return (uint32_t)(is_long ? (value << 1 | (word >> code.bits & 1)) - code.n_short : value);
}

static void get_list(struct bit_reader *r, uint32_t *numbers, uint32_t n, uint32_t low, uint32_t end)
{
	while (n > 0 && n < end - low) {
		uint32_t half = n / 2, middle = low + half + get_value(r, end - low - n + 1);

		numbers[half] = middle;
		get_list(r, numbers, half, low, middle);
		numbers += half + 1;
		n -= half + 1;
		low = middle + 1;
	}
	for (uint32_t i = 0; i < n; i++)
		numbers[i] = low + i;
}

/* NOLINTEND(misc-no-recursion) */

bool postings_get(struct view octets, uint32_t *numbers, uint32_t n, uint32_t end)
{
	struct bit_reader r = { .bytes = octets };

	if (n > end)
		return false;
	get_list(&r, numbers, n, 0, end);
	return r.at <= 8 * (uint64_t)octets.len;
}
