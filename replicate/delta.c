#include "replicate/delta.h"

#include <stdckdint.h>

#include "replicate/code.h"

#include "lib/base/banned.h"

#define MATCH_MIN  8u /* bytes: a shorter copy saves too little */
#define TABLE_BITS 13u

static unsigned hash_at(struct view v, size_t at)
{
	uint64_t bytes;

	memcpy(&bytes, v.at + at, sizeof(bytes));
	return (unsigned)(bytes * UINT64_C(0x9e3779b97f4a7c15) >> (64 - TABLE_BITS));
}

static size_t match_length(struct view base, size_t from, struct view target, size_t at)
{
	size_t n = 0;

	while (from + n < base.len && at + n < target.len && base.at[from + n] == target.at[at + n])
		n++;
	return n;
}

static void put_insertion(struct buf *out, struct view bytes)
{
	if (bytes.len == 0)
		return;
	code_put_varint(out, bytes.len * 2);
	buf_put(out, bytes);
}

/* Greedy.  At each position it tries two places: where the base goes on if bytes were replaced, and the last with the
 * same hash. */
bool delta_create(struct view base, struct view target, struct buf *out)
{
	uint16_t table[1u << TABLE_BITS] = { 0 };
	size_t start = out->len, done = 0, copied = 0; /* bytes of the target that are encoded; end of the last copy */

	if (base.len > DELTA_OBJECT_MAX || target.len > DELTA_OBJECT_MAX)
		return false;
	for (size_t at = 0; at + MATCH_MIN <= base.len; at++)
		table[hash_at(base, at)] = (uint16_t)at;
	for (size_t at = 0; at + MATCH_MIN <= target.len;) {
		size_t from = copied + (at - done), len = match_length(base, from, target, at);
		size_t other = table[hash_at(target, at)], other_len = match_length(base, other, target, at);

		if (other_len > len) {
			from = other;
			len = other_len;
		}
		if (len < MATCH_MIN) {
			at++;
			continue;
		}
		for (; at > done && from > 0 && base.at[from - 1] == target.at[at - 1]; at--, from--)
			len++;
		put_insertion(out, view_sub(target, done, at - done));
		code_put_varint(out, len * 2 + 1);
		code_put_signed(out, (int64_t)from - (int64_t)copied);
		copied = from + len;
		done = at += len;
	}
	put_insertion(out, view_from(target, done));
	return buf_fits(out) && out->len - start < target.len;
}

bool delta_apply(struct view base, struct view delta, struct buf *out)
{
	struct reader r = { .rest = delta };
	uint64_t copied = 0, total = 0;

	while (r.rest.len) {
		uint64_t head = code_take_varint(&r, DELTA_OBJECT_MAX * 2 + 1), len = head / 2, from;

		total += len;
		if (len == 0 || total > DELTA_OBJECT_MAX)
			return false;
		if (head % 2 == 0) {
			buf_put(out, code_take_octets(&r, len));
			continue;
		}
		from = copied + (uint64_t)code_take_signed(&r);
		if (ckd_add(&copied, from, len) || copied > base.len)
			return false;
		buf_put(out, view_sub(base, from, len));
	}
	return !r.bad && buf_fits(out);
}
