/* objstore/pack_stream.c - streams packs (pack_stream.h), and encodes the entries for pack_write.c. */
#include "objstore/pack_stream.h"

#include <assert.h>
#include <libdeflate.h>

#include "lib/base/mem.h"
#include "objstore/octets.h"

#include "lib/base/banned.h"

#define LEVEL        6      /* git's default: these packs are sent over the network */
#define DEFLATED_MIN 512u   /* bytes; ours: smaller objects hardly shrink, and each call has a large fixed cost */
#define STORED_MAX   65535u /* bytes in a stored block; RFC 1951 3.2.4 */

struct pack_stream {
	struct libdeflate_compressor *deflate;
	struct object_hash hash;
	uint32_t lacking; /* objects that are still to come */
};

/* Entries. --------------------------------------------------------------------------------------------------------- */

static void put_entry_header(struct buf *b, unsigned type, size_t len)
{
	uint8_t octet = (uint8_t)(type << 4 | (len & 15));

	for (len >>= 4; len; len >>= 7) {
		buf_putc(b, octet | 0x80);
		octet = (uint8_t)(len & 0x7f);
	}
	buf_putc(b, octet);
}

/* A zlib stream (RFC 1950) of stored blocks. */
static void put_stored(struct buf *b, struct view octets)
{
	uint32_t sum = libdeflate_adler32(1, octets.at, octets.len);

	buf_put(b, VIEW("\x78\x01"));
	do {
		struct view block = view_sub(octets, 0, STORED_MAX);
		uint8_t header[5];

		octets = view_from(octets, block.len);
		header[0] = octets.len == 0;
		put_le16(header + 1, (uint16_t)block.len);
		put_le16(header + 3, (uint16_t)~block.len);
		buf_put(b, view_of(header, sizeof(header)));
		buf_put(b, block);
	} while (octets.len);
	buf_put_be32(b, sum);
}

void pack_put_entry(struct buf *out, struct libdeflate_compressor *deflate, enum object_type type, struct view octets)
{
	uint8_t *to;
	size_t len = 0;

	put_entry_header(out, type, octets.len);
	if (deflate && octets.len > 0) {
		to = buf_reserve(out, octets.len);
		len = to ? libdeflate_zlib_compress(deflate, octets.at, octets.len, to, octets.len) : 0;
	}
	if (len > 0)
		out->len += len;
	else
		put_stored(out, octets);
}

/* Packs. ----------------------------------------------------------------------------------------------------------- */

static void sum_up(struct pack_stream *s, const struct buf *out, size_t from)
{
	assert(buf_fits(out));
	object_hash_add(&s->hash, view_from(buf_view(out), from));
}

struct pack_stream *pack_stream_begin(uint32_t n, struct buf *out)
{
	struct pack_stream *s = mem_zalloc(sizeof(*s));
	size_t from = out->len;

	s->deflate = libdeflate_alloc_compressor(LEVEL);
	assert(s->deflate);
	s->lacking = n;
	sha1_begin(&s->hash);
	buf_puts(out, "PACK");
	buf_put_be32(out, 2);
	buf_put_be32(out, n);
	sum_up(s, out, from);
	return s;
}

void pack_stream_add(struct pack_stream *s, enum object_type type, struct view octets, struct buf *out)
{
	size_t from = out->len;

	assert(s->lacking > 0);
	s->lacking--;
	pack_put_entry(out, octets.len >= DEFLATED_MIN ? s->deflate : NULL, type, octets);
	sum_up(s, out, from);
}

void pack_stream_end(struct pack_stream **at, struct buf *out)
{
	struct pack_stream *s = *at;
	struct oid sum;

	if (!s)
		return;
	sum = object_hash_end(&s->hash);
	if (out) {
		assert(s->lacking == 0);
		buf_put(out, view_of(sum.at, OID_LEN));
	}
	libdeflate_free_compressor(s->deflate);
	mem_free(s);
	*at = NULL;
}
