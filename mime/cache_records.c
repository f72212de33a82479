/* mime/cache_records.c - the records of the summary cache.
 *
 * Integers are little-endian.  A record:
 *
 *      0  8  XXH3-64 of the value, seeded with the record's name
 *      8  3  length of the record
 *     11  3  length of the value
 *     14  2  the highest bits of the name, to reject other records cheaply
 *     16  n  the value, as an LZ4 block that may refer to `dictionary`
 *
 * The checksum is verified after decompression, so a reader also notices a record that is erased under it. */
#include "mime/cache_records.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <lz4.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>
#include <xxhash.h>

#include "mime/cache_files.h"
#include "objstore/octets.h"

#include "lib/base/banned.h"

#define HEAD_LEN  16u
#define LEN_BITS  24u
#define LEN_MASK  ((1u << LEN_BITS) - 1)
#define TAG_SHIFT (2 * LEN_BITS)

/* Phrases that recur in BODYSTRUCTURE and ENVELOPE.  Changing them requires a new cache version (cache.c). */
static const char dictionary[] =
	"(\"application\" \"octet-stream\" (\"name\" \"(\"application\" \"pdf\" (\"name\" \"(\"image\" \"png\" "
	"(\"image\" \"jpeg\" (\"message\" \"rfc822\" (\"application\" \"pgp-signature\" NIL NIL NIL \"base64\" "
	" NIL (\"attachment\" (\"filename\" \" NIL (\"inline\" NIL) NIL NIL) \"related\" \"mixed\" (\"boundary\" \""
	" \"alternative\" (\"boundary\" \"----=_NextPart_000_\" \"format\" \"flowed\") NIL NIL \"8bit\" "
	"(\"text\" \"html\" (\"charset\" \"utf-8\") NIL NIL \"quoted-printable\" "
	"(\"text\" \"plain\" (\"charset\" \"UTF-8\") NIL NIL \"8bit\" =?UTF-8?Q?=?utf-8?B?"
	"(\"text\" \"html\" (\"charset\" \"iso-8859-1\") NIL NIL \"7bit\" \"windows-1252\" \"US-ASCII\" "
	"(\"text\" \"plain\" (\"charset\" \"ISO-8859-1\") NIL NIL \"7bit\" "
	"@gmail.com>\" \"gmail.com\" \"outlook.com\" \"hotmail.com\" \"yahoo.com\" \"noreply\" +0000\" \"Re: "
	".org\")) ((NIL NIL \".net\")) NIL NIL \"<.com\")) ((\".com\")) NIL NIL NIL \"<"
	">\")(\"text\" \"plain\" (\"charset\" \"us-ascii\") NIL NIL \"7bit\" NIL NIL NIL NIL)\0\0\0\1\0\0\0\0\0\0";

/* The file. -------------------------------------------------------------------------------------------------------- */

int records_open(struct records *r, const char *path, size_t map_len)
{
	int fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, CACHE_FILE_MODE);
	void *map = MAP_FAILED;
	struct stat st;

	if (fd < 0)
		return errno;
	if (fstat(fd, &st) == 0)
		map = mmap(NULL, map_len, PROT_READ, MAP_SHARED, fd, 0);
	if (map == MAP_FAILED) {
		int error = errno;

		close(fd);
		return error;
	}
	r->fd = fd;
	r->map = map;
	r->map_len = map_len;
	r->len = (uint64_t)st.st_size < map_len ? (uint64_t)st.st_size : map_len;
	return 0;
}

int records_remap(struct records *r, size_t map_len)
{
	void *map = mmap(NULL, map_len, PROT_READ, MAP_SHARED, r->fd, 0);

	if (map == MAP_FAILED)
		return errno;
	munmap((void *)r->map, r->map_len);
	r->map = map;
	r->map_len = map_len;
	return 0;
}

void records_close(struct records *r)
{
	if (!r->map)
		return;
	munmap((void *)r->map, r->map_len);
	close(r->fd);
	r->map = NULL;
}

/* Writing. --------------------------------------------------------------------------------------------------------- */

void record_encode(uint64_t name, struct view value, struct buf *out)
{
	int bound = value.len <= LEN_MASK ? LZ4_compressBound((int)value.len) : 0, len;
	LZ4_stream_t stream;
	uint8_t *record;

	if (bound == 0 || HEAD_LEN + (unsigned)bound > LEN_MASK)
		return;
	record = buf_reserve(out, HEAD_LEN + (size_t)bound);
	assert(record);
	LZ4_loadDict(LZ4_initStream(&stream, sizeof(stream)), dictionary, sizeof(dictionary));
	len = LZ4_compress_fast_continue(&stream, (const char *)value.at, (char *)record + HEAD_LEN, (int)value.len,
					 bound, 1);
	assert(len > 0);
	put_le64(record, XXH3_64bits_withSeed(value.at, value.len, name));
	put_le64(record + 8,
		 name >> TAG_SHIFT << TAG_SHIFT | (uint64_t)value.len << LEN_BITS | (HEAD_LEN + (size_t)len));
	out->len += HEAD_LEN + (size_t)len;
}

/* Advances *at by the number of bytes written. */
static int write_at(int fd, struct view bytes, uint64_t *at)
{
	while (bytes.len > 0) {
		ssize_t n = pwrite(fd, bytes.at, bytes.len, (off_t)*at);

		if (n < 0 && errno != EINTR)
			return errno;
		if (n > 0) {
			bytes = view_from(bytes, (size_t)n);
			*at += (uint64_t)n;
		}
	}
	return 0;
}

int records_append(struct records *r, struct view encoded)
{
	uint64_t end = r->len;
	int error;

	assert(encoded.len <= r->map_len - end);
	error = write_at(r->fd, encoded, &end);
	r->len = end;
	return error;
}

int records_erase(struct records *r, uint64_t at, uint64_t len)
{
	static const uint8_t zeros[4096];
	uint64_t end = at + len;
	int error = 0;

	while (at < end && !error)
		error = write_at(r->fd, view_sub(view_of(zeros, sizeof(zeros)), 0, end - at), &at);
	return error;
}

/* Reading. --------------------------------------------------------------------------------------------------------- */

struct record_head {
	uint64_t sum;
	uint32_t len, value_len;
};

/* False: no record of that name lies at `at`, within the file. */
static bool read_head(const struct records *r, uint64_t at, uint64_t name, struct record_head *out)
{
	uint64_t file_len = r->len, word;

	if (at + HEAD_LEN > file_len)
		return false;
	word = get_le64(r->map + at + 8);
	*out = (struct record_head){ get_le64(r->map + at), word & LEN_MASK, word >> LEN_BITS & LEN_MASK };
	return word >> TAG_SHIFT == name >> TAG_SHIFT && out->len > HEAD_LEN && at + out->len <= file_len &&
	       out->value_len > 0;
}

uint64_t records_read(const struct records *r, uint64_t at, uint64_t name, struct buf *value)
{
	struct record_head head;
	uint8_t *to;

	buf_clear(value);
	if (!read_head(r, at, name, &head) || !(to = buf_reserve(value, head.value_len)))
		return 0;
	if (LZ4_decompress_safe_usingDict((const char *)r->map + at + HEAD_LEN, (char *)to, (int)(head.len - HEAD_LEN),
					  (int)head.value_len, dictionary, sizeof(dictionary)) != (int)head.value_len ||
	    XXH3_64bits_withSeed(to, head.value_len, name) != head.sum)
		return 0;
	value->len = head.value_len;
	return at + head.len;
}
