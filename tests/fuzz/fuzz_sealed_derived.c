/* Any bytes as what is derived from sealed mail: a record of thread ids, a box, and the head and units of a search
 * segment. Reading them must not crash, and nothing that was not made with the key may be accepted. */
#include <assert.h>
#include <sys/mman.h>
#include <unistd.h>

#include "mailbox/seal/seal_box.h"
#include "mime/thread_table.h"
#include "objstore/octets.h"
#include "search/segment_file.h"
#include "tests/fuzz/fuzz.h"

#include "lib/base/banned.h"

static const struct age_key key = { { 1 } };

static void check_line(void *ctx, const struct thread_line *line)
{
	(void)ctx;
	assert(line->kind != THREAD_LINE_DECIDED || seal_key_id_is_none(&line->sealed_to));
}

static void read_thread_record(struct view text)
{
	static struct seal_keys *keys;
	struct thread_table table = { .records = mem_zalloc(THREAD_TABLE_RECORDS * sizeof(table.records[0])) };

	if (!keys) {
		keys = seal_keys_create();
		seal_keys_add(keys, &key);
	}
	table.records[0].lines = record_read(VIEW("00"), text);
	thread_table_each(&table, keys, check_line, NULL);
	thread_table_finish(&table);
}

static void open_box(struct view box)
{
	uint8_t *value = mem_alloc(box.len + 1);
	const bool is_open = seal_box_open(&key, VIEW("context"), box, value);

	assert(!is_open);
	mem_free(value);
}

/* The head's checksum is no secret, so it is made to fit. */
static void open_segment(struct view bytes)
{
	const size_t summed = SEGMENT_HEAD_LEN - SEGMENT_SUM_LEN;
	const int fd = memfd_create("segment", MFD_CLOEXEC);
	struct segment *s = NULL;
	struct buf file;
	char path[32];
	ssize_t written;
	enum fail f;

	buf_init(&file, SIZE_MAX);
	buf_puts(&file, SEGMENT_MAGIC_SEALED);
	buf_put(&file, bytes);
	if (file.len >= SEGMENT_HEAD_LEN)
		put_le64(file.at + summed, segment_checksum(view_of(file.at, summed)));
	written = write(fd, file.at, file.len);
	assert(written == (ssize_t)file.len);
	(void)snprintf(path, sizeof(path), "/proc/self/fd/%d", fd);
	f = segment_open(path, &key, &s, NULL);
	assert(f == FAIL_CORRUPT);
	close(fd);
	buf_finish(&file);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
	read_thread_record(view_of(data, len));
	open_box(view_of(data, len));
	open_segment(view_of(data, len));
	return 0;
}
