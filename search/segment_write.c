#include <errno.h>
#include <fcntl.h>
#include <unistd.h>
#include <xxhash.h>

#include "lib/base/array.h"
#include "objstore/octets.h"
#include "search/postings.h"
#include "search/segment_file.h"

#include "lib/base/banned.h"

#define FILE_MODE 0600
#define OUT_LEN   (1u << 20) /* bytes per write */

uint64_t segment_checksum(struct view octets)
{
	return XXH3_64bits(octets.at, octets.len);
}

uint32_t segment_prefix(struct view term, uint8_t pad)
{
	uint32_t prefix = 0;

	for (size_t i = 0; i < sizeof(prefix); i++)
		prefix = prefix << 8 | (i < term.len ? term.at[i] : pad);
	return prefix;
}

static void write_at(struct segment_writer *w, struct view octets, uint64_t at)
{
	while (octets.len > 0 && !w->error) {
		ssize_t n = pwrite(w->fd, octets.at, octets.len, (off_t)at);

		if (n < 0 && errno != EINTR)
			w->error = errno;
		if (n > 0) {
			octets = view_from(octets, (size_t)n);
			at += (uint64_t)n;
		}
	}
}

static void flush(struct segment_writer *w)
{
	write_at(w, buf_view(&w->out), w->at);
	w->at += w->out.len;
	buf_clear(&w->out);
}

static void put_le(struct buf *out, uint64_t n, unsigned octets)
{
	uint8_t at[8];

	put_le64(at, n);
	buf_put(out, view_of(at, octets));
}

void segment_writer_begin(struct segment_writer *w, const char *path, const struct age_key *key, uint32_t n_messages)
{
	*w = (struct segment_writer){ .path = path, .at = SEGMENT_HEAD_LEN, .n_messages = n_messages };
	buf_init(&w->out, SIZE_MAX);
	buf_init(&w->terms, SIZE_MAX);
	buf_init(&w->lists, SIZE_MAX);
	buf_init(&w->list, SIZE_MAX);
	w->fd = open(path, O_RDWR | O_CREAT | O_TRUNC | O_CLOEXEC, FILE_MODE);
	if (w->fd < 0)
		w->error = errno;
	if (key) {
		rng_system()->fill(rng_system(), buf_reserve(&w->out, SEGMENT_SALT_LEN), SEGMENT_SALT_LEN);
		w->out.len = SEGMENT_SALT_LEN;
		segment_cipher_init(&w->cipher, key, buf_view(&w->out));
	}
}

static void end_block(struct segment_writer *w, struct buf *block)
{
	const size_t start = w->out.len;

	if (block->len == 0)
		return;
	ARRAY_RESERVE(w->blocks, w->n_blocks, w->room, 64);
	w->blocks[w->n_blocks++] = (struct segment_place){ w->at + w->out.len, w->first };
	put_le(&w->out, segment_checksum(buf_view(block)), SEGMENT_SUM_LEN);
	buf_put(&w->out, buf_view(block));
	segment_cipher_encrypt(&w->cipher, w->at + start, &w->out, start);
	buf_clear(block);
	if (w->out.len >= OUT_LEN)
		flush(w);
}

static void end_pair(struct segment_writer *w)
{
	end_block(w, &w->terms);
	end_block(w, &w->lists);
}

void segment_writer_put(struct segment_writer *w, struct view term, const uint32_t *numbers, uint32_t n)
{
	if (w->terms.len == 0)
		w->first = segment_prefix(term, 0);
	buf_putc(&w->terms, (uint8_t)term.len);
	buf_put(&w->terms, term);
	buf_clear(&w->list);
	postings_put(&w->list, numbers, n, w->n_messages);
	varint_put(&w->lists, n - 1);
	varint_put(&w->lists, (uint32_t)w->list.len);
	buf_put(&w->lists, buf_view(&w->list));
	if (w->terms.len + w->lists.len >= SEGMENT_BLOCK_LEN)
		end_pair(w);
}

static void end_table(struct segment_writer *w, size_t start)
{
	put_le(&w->out, segment_checksum(view_from(buf_view(&w->out), start)), SEGMENT_SUM_LEN);
	segment_cipher_encrypt(&w->cipher, w->at + start, &w->out, start);
}

static void put_tables(struct segment_writer *w, const struct segment_message *messages)
{
	size_t start = w->out.len;

	for (uint32_t i = 0; i < w->n_messages; i++) {
		put_le(&w->out, messages[i].uid, 4);
		put_le(&w->out, messages[i].mark, 4);
	}
	end_table(w, start);
	start = w->out.len;
	for (uint32_t i = 0; i < w->n_blocks; i++) {
		put_le(&w->out, w->blocks[i].at, 8);
		put_le(&w->out, w->blocks[i].first, 4);
	}
	end_table(w, start);
}

static void put_head(struct segment_writer *w, uint64_t tables)
{
	struct buf head;

	buf_init(&head, SEGMENT_HEAD_LEN);
	buf_puts(&head, w->cipher.tag_len ? SEGMENT_MAGIC_SEALED : SEGMENT_MAGIC);
	put_le(&head, w->n_messages, 4);
	put_le(&head, w->n_blocks, 4);
	put_le(&head, tables, 8);
	put_le(&head, segment_checksum(buf_view(&head)), SEGMENT_SUM_LEN);
	write_at(w, buf_view(&head), 0);
	buf_finish(&head);
}

enum fail segment_writer_end(struct segment_writer *w, const struct segment_message *messages, struct failure *why)
{
	enum fail f = FAIL_NONE;

	if (messages) {
		uint64_t tables;

		end_pair(w);
		tables = w->at + w->out.len;
		put_tables(w, messages);
		flush(w);
		put_head(w, tables);
	}
	if (w->error)
		f = fail_errno(why, w->error, "search index %s", w->path);
	if (w->fd >= 0) {
		close(w->fd);
		if (!messages || f != FAIL_NONE)
			unlink(w->path);
	}
	age_forget(&w->cipher.key);
	buf_finish(&w->out);
	buf_finish(&w->terms);
	buf_finish(&w->lists);
	buf_finish(&w->list);
	mem_free(w->blocks);
	return f;
}
