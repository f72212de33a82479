/* search/checkpoint.c - saves indexing progress for the next process.  Without it, every startup would compare
 * all mailboxes, whose trees are large, with their segments.
 *
 * The file "state" in a user's directory has one line for the account's commit, and one for each fully indexed mailbox:
 *
 *     commit VERSION ID [KEYID]
 *     MAILBOXID UIDVALIDITY TREE INDEXED DEAD DEAD_UNTIL SEGMENT…
 *     sum CHECKSUM
 *
 * A mailbox's line is valid only if exactly these segments exist; a copy of a live directory may have others.
 * VERSION is that of the segments (segment_file.h); segments of another version are rebuilt.  KEYID names the
 * key of a sealed account for which they are encrypted.
 *
 * The file is overwritten in place, since the checksum reveals a torn write.  Renaming a new file over it would cost an
 * inode for each run, and makes ext4 start a write to the disk. */
#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

#include "search/index_state.h"
#include "search/segment_file.h"

#include "lib/base/banned.h"

#define READ_LEN 16384u
#define BEGIN    "commit " SEGMENT_VERSION " "

static void path_of(const struct search_index *ix, const struct indexed_user *u, char out[SEARCH_PATH_MAX])
{
	(void)snprintf(out, SEARCH_PATH_MAX, "%s/%s/" SEARCH_STATE, ix->folder, u->name);
}

static void put_mailbox(struct buf *out, const struct indexed_mailbox *m)
{
	guid_put(out, &m->id);
	buf_printf(out, " %u %s %u %u ", m->uidvalidity, oid_hex(&m->tree).s, m->indexed, m->dead);
	buf_decimal(out, (uint64_t)m->dead_s);
	for (unsigned i = 0; i < m->n_files; i++)
		buf_printf(out, " %u", m->files[i]);
	buf_putc(out, '\n');
}

/* The last line: a checksum of all text before it. */
struct sum_line {
	char s[sizeof("sum 0123456789abcdef\n")];
};

static struct sum_line sum_line(struct view text)
{
	struct sum_line line;

	(void)snprintf(line.s, sizeof(line.s), "sum %016llx\n", (unsigned long long)segment_checksum(text));
	return line;
}

/* Returns the text without the checksum line, or VIEW_NONE if the checksum is wrong. */
static struct view verified(struct view text)
{
	size_t len = sizeof(struct sum_line) - 1;
	struct view before = view_sub(text, 0, text.len > len ? text.len - len : 0);

	return view_equal(view_from(text, before.len), view_str(sum_line(before).s)) ? before : VIEW_NONE;
}

void search_checkpoint_write(const struct search_index *ix, const struct indexed_user *u)
{
	char path[SEARCH_PATH_MAX];
	struct buf text;
	int fd;

	buf_init(&text, SIZE_MAX);
	buf_printf(&text, BEGIN "%s", oid_hex(&u->commit).s);
	if (!seal_key_id_is_none(&u->key)) {
		buf_putc(&text, ' ');
		buf_hex(&text, view_of(u->key.at, sizeof(u->key.at)));
	}
	buf_putc(&text, '\n');
	for (const struct indexed_mailbox *m = u->mailboxes; m; m = m->hh.next)
		if (m->whole && m->useful)
			put_mailbox(&text, m);
	buf_puts(&text, sum_line(buf_view(&text)).s);
	path_of(ix, u, path);
	fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
	if (fd >= 0) { /* otherwise there is no index, or the next process repeats some work */
		if (write(fd, text.at, text.len) != (ssize_t)text.len || ftruncate(fd, (off_t)text.len) != 0)
			(void)unlink(path);
		close(fd);
	}
	buf_finish(&text);
}

static bool has_file(const struct indexed_mailbox *m, uint64_t number)
{
	for (unsigned i = 0; i < m->n_files; i++)
		if (m->files[i] == number)
			return true;
	return false;
}

/* True if `numbers` lists exactly the mailbox's segments. */
static bool has_just(const struct indexed_mailbox *m, struct view numbers)
{
	unsigned n = 0;

	while (numbers.len > 0) {
		uint64_t number;

		if (!view_decimal(view_cut(&numbers, ' '), UINT32_MAX, &number) || !has_file(m, number))
			return false;
		n++;
	}
	return n == m->n_files;
}

/* Applies a mailbox's line.  False: the line is malformed. */
static bool take_mailbox(struct indexed_user *u, struct view line)
{
	struct view id = view_cut(&line, ' '), validity = view_cut(&line, ' '), tree = view_cut(&line, ' ');
	struct view indexed = view_cut(&line, ' '), dead = view_cut(&line, ' '), until = view_cut(&line, ' ');
	uint64_t numbers[4];
	struct indexed_mailbox *m;
	struct guid guid;
	struct oid oid;

	if (!guid_of_hex(id, &guid) || !oid_of_hex(tree, &oid) || !view_decimal(validity, UINT32_MAX, &numbers[0]) ||
	    !view_decimal(indexed, UINT32_MAX, &numbers[1]) || !view_decimal(dead, numbers[1], &numbers[2]) ||
	    !view_decimal(until, INT64_MAX, &numbers[3]))
		return false;
	m = search_find_mailbox(u, &guid);
	if (!m || m->uidvalidity != numbers[0] || !has_just(m, line))
		return true;
	m->tree = oid;
	m->indexed = (uint32_t)numbers[1];
	m->dead = (uint32_t)numbers[2];
	m->messages = m->indexed - m->dead;
	m->dead_s = (int64_t)numbers[3];
	m->whole = m->remembered = true;
	return true;
}

/* Applies the first line.  False: it is malformed. */
static bool take_commit(struct indexed_user *u, struct view line)
{
	struct buf key = { .at = u->key.at, .room = sizeof(u->key.at), .max = sizeof(u->key.at) };

	if (!view_starts(line, VIEW(BEGIN)))
		return false;
	line = view_from(line, strlen(BEGIN));
	return oid_of_hex(view_cut(&line, ' '), &u->commit) && (line.len == 0 || buf_unhex(&key, line));
}

void search_read_file(const char *path, struct buf *out)
{
	int fd = open(path, O_RDONLY | O_CLOEXEC);
	ssize_t n = 1;
	uint8_t *to;

	if (fd < 0)
		return;
	while (n > 0 && (to = buf_reserve(out, READ_LEN))) {
		n = read(fd, to, READ_LEN);
		out->len += n > 0 ? (size_t)n : 0;
	}
	close(fd);
}

void search_checkpoint_read(const struct search_index *ix, struct indexed_user *u)
{
	char path[SEARCH_PATH_MAX];
	struct view left;
	struct buf text;

	path_of(ix, u, path);
	buf_init(&text, SIZE_MAX);
	search_read_file(path, &text);
	left = verified(buf_view(&text));
	if (take_commit(u, view_cut(&left, '\n')))
		while (left.len > 0 && take_mailbox(u, view_cut(&left, '\n')))
			;
	buf_finish(&text);
}
