#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/base/mem.h"
#include "objstore/octets.h"
#include "search/postings.h"
#include "search/segment_file.h"

#include "lib/base/banned.h"

/* Opening. --------------------------------------------------------------------------------------------------------- */

static enum fail read_octets(int fd, uint64_t at, size_t len, struct buf *out, struct failure *why)
{
	uint8_t *to = buf_reserve(out, len);

	while (len > 0) {
		ssize_t n = to ? pread(fd, to, len, (off_t)at) : 0;

		if (n < 0 && errno == EINTR)
			continue;
		if (n < 0 && errno == EIO)
			return fail_with(why, FAIL_CORRUPT, "search index: disk read error");
		if (n < 0)
			return fail_errno(why, errno, "search index");
		if (n == 0)
			return fail_with(why, FAIL_CORRUPT, "search index: truncated file");
		to += n;
		out->len += (size_t)n;
		at += (uint64_t)n;
		len -= (size_t)n;
	}
	return FAIL_NONE;
}

static enum fail check_sum(struct view octets, const uint8_t *sum, struct failure *why)
{
	return segment_checksum(octets) == get_le64(sum)
		       ? FAIL_NONE
		       : fail_with(why, FAIL_CORRUPT, "search index: checksum mismatch");
}

/* Replaces `out` by the unit that takes `len` bytes of the file. */
static enum fail read_unit(const struct segment *s, uint64_t at, size_t len, struct buf *out, struct failure *why)
{
	enum fail f;

	buf_clear(out);
	f = read_octets(s->fd, at, len, out, why);
	if (f == FAIL_NONE && (!segment_cipher_decrypt(&s->cipher, at, out) || out->len < SEGMENT_SUM_LEN))
		return fail_with(why, FAIL_CORRUPT, "search index: a block is damaged");
	return f;
}

/* Returns the bytes of the file that a table takes. */
static size_t table_len(const struct segment *s, uint32_t rows, size_t row_len)
{
	return rows * row_len + SEGMENT_SUM_LEN + s->cipher.tag_len;
}

/* Reads a table and verifies its trailing checksum. */
static enum fail read_table(const struct segment *s, uint64_t at, size_t len, struct buf *out, struct failure *why)
{
	const enum fail f = read_unit(s, at, len, out, why);

	if (f != FAIL_NONE)
		return f;
	return check_sum(view_of(out->at, out->len - SEGMENT_SUM_LEN), out->at + out->len - SEGMENT_SUM_LEN, why);
}

static void take_messages(struct segment *s, const uint8_t *rows)
{
	s->messages = mem_array((size_t)s->n_messages + 1, sizeof(*s->messages));
	for (uint32_t i = 0; i < s->n_messages; i++, rows += SEGMENT_ROW_LEN)
		s->messages[i] = (struct segment_message){ get_le32(rows), get_le32(rows + 4) };
}

static void take_blocks(struct segment *s, const uint8_t *places, uint64_t end)
{
	s->blocks = mem_array((size_t)s->n_blocks + 1, sizeof(*s->blocks));
	for (uint32_t i = 0; i < s->n_blocks; i++, places += SEGMENT_PLACE_LEN)
		s->blocks[i] = (struct segment_place){ get_le64(places), get_le32(places + 8) };
	s->blocks[s->n_blocks].at = end;
}

/* Sets *tables to their offset. */
static enum fail read_head(struct segment *s, const struct age_key *key, struct buf *b, uint64_t *tables,
			   struct failure *why)
{
	enum fail f = read_table(s, 0, SEGMENT_HEAD_LEN, b, why);

	if (f != FAIL_NONE)
		return f;
	if (!view_starts(buf_view(b), key ? VIEW(SEGMENT_MAGIC_SEALED) : VIEW(SEGMENT_MAGIC)))
		return fail_with(why, FAIL_REFUSED, "search index: unsupported format version");
	s->n_messages = get_le32(b->at + 8);
	s->n_blocks = get_le32(b->at + 12);
	*tables = get_le64(b->at + 16);
	if (key && (f = read_octets(s->fd, SEGMENT_HEAD_LEN, SEGMENT_SALT_LEN, b, why)) == FAIL_NONE)
		segment_cipher_init(&s->cipher, key, view_from(buf_view(b), SEGMENT_HEAD_LEN));
	return f;
}

static enum fail read_all(struct segment *s, const struct age_key *key, struct buf *b, struct failure *why)
{
	size_t messages_len, blocks_len;
	uint64_t tables = 0;
	struct stat st;
	enum fail f = read_head(s, key, b, &tables, why);

	if (f != FAIL_NONE)
		return f;
	messages_len = table_len(s, s->n_messages, SEGMENT_ROW_LEN);
	blocks_len = table_len(s, s->n_blocks, SEGMENT_PLACE_LEN);
	if (fstat(s->fd, &st) != 0 || tables > (uint64_t)st.st_size ||
	    (uint64_t)st.st_size != tables + messages_len + blocks_len || s->n_messages > SEGMENT_MESSAGES_MAX ||
	    s->n_blocks % 2)
		return fail_with(why, FAIL_CORRUPT, "search index: wrong file size");
	if ((f = read_table(s, tables, messages_len, b, why)) != FAIL_NONE)
		return f;
	take_messages(s, b->at);
	f = read_table(s, tables + messages_len, blocks_len, b, why);
	if (f == FAIL_NONE)
		take_blocks(s, b->at, tables);
	return f;
}

enum fail segment_open(const char *path, const struct age_key *key, struct segment **out, struct failure *why)
{
	struct segment *s = mem_zalloc(sizeof(*s));
	struct buf b;
	enum fail f;

	s->fd = open(path, O_RDONLY | O_CLOEXEC);
	buf_init(&b, SIZE_MAX);
	f = s->fd < 0 ? fail_errno(why, errno, "search index %s", path) : read_all(s, key, &b, why);
	buf_finish(&b);
	if (f == FAIL_NONE)
		*out = s;
	else
		segment_close(&s);
	return f;
}

void segment_close(struct segment **at)
{
	struct segment *s = *at;

	*at = NULL;
	if (!s)
		return;
	if (s->fd >= 0)
		close(s->fd);
	age_forget(&s->cipher.key);
	mem_free(s->messages);
	mem_free(s->blocks);
	mem_free(s);
}

uint32_t segment_count(const struct segment *s)
{
	return s->n_messages;
}

const struct segment_message *segment_messages(const struct segment *s)
{
	return s->messages;
}

/* Blocks. ---------------------------------------------------------------------------------------------------------- */

enum fail segment_read_block(const struct segment *s, uint32_t block, struct buf *out, struct failure *why)
{
	uint64_t at = s->blocks[block].at, end = s->blocks[block + 1].at;
	enum fail f = read_unit(s, at, (size_t)(end - at), out, why);

	if (f == FAIL_NONE)
		f = check_sum(view_from(buf_view(out), SEGMENT_SUM_LEN), out->at, why);
	if (f == FAIL_NONE)
		buf_consume(out, SEGMENT_SUM_LEN);
	return f;
}

bool segment_entry_cut(struct view *terms, struct view *lists, struct segment_entry *out)
{
	uint32_t less, len;
	struct view term;

	if (!terms_cut(terms, &term) || !varint_cut(lists, &less) || !varint_cut(lists, &len) || len > lists->len)
		return false;
	*out = (struct segment_entry){ term, less + 1, view_sub(*lists, 0, len) };
	*lists = view_from(*lists, len);
	return true;
}

enum fail segment_invalid_entry(struct failure *why)
{
	return fail_with(why, FAIL_CORRUPT, "search index: invalid posting list");
}
