/* msgtrace/file.c - one file of the trace (file.h).
 *
 * `entries` has a row for each entry, numbered in order of arrival.  Row n of `blocks` has the signatures of the
 * entries from n * BLOCK_ENTRIES on, and bounds for their times.  Both change in one transaction.  The journal is a
 * rollback journal, because a write-ahead log would keep the text of removed entries. */
#include "msgtrace/file.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <sqlite3.h>
#include <unistd.h>

#include "lib/base/banned.h"

#define VERSION        1
#define BLOCK_ENTRIES  120 /* so that a block fits a page of 4 KiB */
#define BUSY_MS        2000
#define ENTRY_OVERHEAD 100u /* bytes in the file beyond an entry's text */
#define FIRST_TEXT     3    /* the column, after time_ms, outcome and blob */
#define NUMBER         16   /* the column; texts that were added later follow it */

#define COLUMNS                                                                                                        \
	"time_ms, outcome, blob, id, sender, author, recipient, user, target, account, message_id, subject, mailbox, " \
	"client, remote, reason"

static const char schema[] = "CREATE TABLE entries(" COLUMNS ", number INTEGER PRIMARY KEY);"
			     "CREATE TABLE blocks(number INTEGER PRIMARY KEY, oldest_ms, newest_ms, signatures);"
			     "PRAGMA user_version = 1";

/* An open file.  After the first error, further steps do nothing. */
struct trace_file {
	const char *path;
	sqlite3 *db;
	int error;     /* an SQLite result code */
	bool is_blank; /* it has no tables yet */
};

struct signature_block {
	int64_t number, oldest_ms, newest_ms;
	int n;
	struct msgtrace_signature signatures[BLOCK_ENTRIES];
};

/* SQLite. ---------------------------------------------------------------------------------------------------------- */

static void note(struct trace_file *f, int code)
{
	if (f->error == SQLITE_OK && code != SQLITE_ROW && code != SQLITE_DONE)
		f->error = code;
}

static void execute(struct trace_file *f, const char *sql)
{
	if (f->error == SQLITE_OK)
		note(f, sqlite3_exec(f->db, sql, NULL, NULL, NULL));
}

/* Returns NULL after an error. */
static sqlite3_stmt *prepare(struct trace_file *f, const char *sql)
{
	sqlite3_stmt *s = NULL;

	if (f->error == SQLITE_OK)
		note(f, sqlite3_prepare_v2(f->db, sql, -1, &s, NULL));
	return s;
}

/* True if there is a row. */
static bool step(struct trace_file *f, sqlite3_stmt *s)
{
	int code = f->error == SQLITE_OK ? sqlite3_step(s) : f->error;

	note(f, code);
	return code == SQLITE_ROW;
}

static int64_t select_number(struct trace_file *f, const char *sql)
{
	sqlite3_stmt *s = prepare(f, sql);
	int64_t number = step(f, s) ? sqlite3_column_int64(s, 0) : 0;

	(void)sqlite3_finalize(s);
	return number;
}

static void open_file(struct trace_file *f, const char *path)
{
	int64_t version;

	*f = (struct trace_file){ .path = path };
	note(f, sqlite3_open_v2(path, &f->db, SQLITE_OPEN_READWRITE | SQLITE_OPEN_NOMUTEX, NULL));
	if (f->error == SQLITE_OK)
		note(f, sqlite3_busy_timeout(f->db, BUSY_MS));
	execute(f, "PRAGMA journal_mode = TRUNCATE; PRAGMA synchronous = NORMAL; PRAGMA temp_store = MEMORY;"
		   "PRAGMA cell_size_check = ON");
	version = select_number(f, "PRAGMA user_version");
	f->is_blank = version == 0;
	if (!f->is_blank && version != VERSION)
		note(f, SQLITE_NOTADB);
}

static enum fail class_of(int code)
{
	switch (code) {
	case SQLITE_OK:
		return FAIL_NONE;
	case SQLITE_FULL:
		return FAIL_FULL;
	case SQLITE_CORRUPT:
	case SQLITE_NOTADB:
	case SQLITE_CONSTRAINT: /* the two tables disagree */
	case SQLITE_READONLY:   /* as a damaged header can demand */
	case SQLITE_ERROR:      /* our statements do not fit the schema */
		return FAIL_CORRUPT;
	default:
		return FAIL_LATER;
	}
}

/* Rolls back an open transaction, and returns the first error. */
static enum fail close_file(struct trace_file *f, struct failure *why)
{
	(void)sqlite3_close(f->db);
	if (f->error == SQLITE_OK)
		return FAIL_NONE;
	return fail_with(why, class_of(f->error), "%s: %s", f->path, sqlite3_errstr(f->error));
}

static struct view column_view(sqlite3_stmt *s, int column)
{
	const void *at = sqlite3_column_blob(s, column);

	return view_of(at, (size_t)sqlite3_column_bytes(s, column));
}

static int text_column(unsigned i)
{
	const int column = FIRST_TEXT + (int)i;

	return column < NUMBER ? column : column + 1;
}

/* Blocks. ---------------------------------------------------------------------------------------------------------- */

/* Reads the next row of `s`, which selects whole rows of `blocks`.  False if there is none. */
static bool read_block(struct trace_file *f, sqlite3_stmt *s, struct signature_block *b)
{
	struct view bytes;

	if (!step(f, s))
		return false;
	b->number = sqlite3_column_int64(s, 0);
	b->oldest_ms = sqlite3_column_int64(s, 1);
	b->newest_ms = sqlite3_column_int64(s, 2);
	bytes = column_view(s, 3);
	if (bytes.len == 0 || bytes.len > sizeof(b->signatures) || b->number < 0 || b->number > INT_MAX) {
		note(f, SQLITE_CORRUPT);
		return false;
	}
	b->n = (int)(bytes.len / sizeof(b->signatures[0]));
	memcpy(b->signatures, bytes.at, bytes.len);
	return true;
}

static void write_block(struct trace_file *f, sqlite3_stmt *replace, const struct signature_block *b)
{
	if (f->error != SQLITE_OK)
		return;
	(void)sqlite3_bind_int64(replace, 1, b->number);
	(void)sqlite3_bind_int64(replace, 2, b->oldest_ms);
	(void)sqlite3_bind_int64(replace, 3, b->newest_ms);
	(void)sqlite3_bind_blob(replace, 4, b->signatures, b->n * (int)sizeof(b->signatures[0]), SQLITE_STATIC);
	(void)step(f, replace);
	(void)sqlite3_reset(replace);
}

/* Appending. ------------------------------------------------------------------------------------------------------- */

static void insert_entry(struct trace_file *f, sqlite3_stmt *insert, const struct msgtrace_entry *e,
			 struct signature_block *b)
{
	if (b->n == BLOCK_ENTRIES) {
		b->number++;
		b->n = 0;
	}
	(void)sqlite3_bind_int64(insert, 1, e->time_ms);
	(void)sqlite3_bind_int(insert, 2, (int)e->outcome);
	(void)sqlite3_bind_blob(insert, 3, e->blob.at, oid_is_none(&e->blob) ? 0 : OID_LEN, SQLITE_STATIC);
	for (unsigned i = 0; i < MSGTRACE_TEXTS; i++) {
		struct view text = msgtrace_text(e, i);

		(void)sqlite3_bind_text(insert, 1 + text_column(i), (const char *)text.at, (int)text.len,
					SQLITE_STATIC);
	}
	(void)sqlite3_bind_int64(insert, 1 + NUMBER, b->number * BLOCK_ENTRIES + b->n);
	(void)step(f, insert);
	(void)sqlite3_reset(insert);
	if (b->n == 0 || e->time_ms < b->oldest_ms)
		b->oldest_ms = e->time_ms;
	if (b->n == 0 || e->time_ms > b->newest_ms)
		b->newest_ms = e->time_ms;
	b->signatures[b->n++] = msgtrace_sign(e);
}

static size_t insert_entries(struct trace_file *f, const struct msgtrace_copy *c, uint64_t room)
{
	sqlite3_stmt *last = prepare(f, "SELECT * FROM blocks ORDER BY number DESC LIMIT 1");
	sqlite3_stmt *insert = prepare(f, "INSERT INTO entries VALUES(?,?,?,?,?,?,?,?,?,?,?,?,?,?,?,?,?,?)");
	sqlite3_stmt *replace = prepare(f, "REPLACE INTO blocks VALUES(?,?,?,?)");
	struct signature_block b = { 0 };
	uint64_t used = 0;
	size_t n = 0;

	(void)read_block(f, last, &b);
	(void)sqlite3_finalize(last);
	for (; c && (n == 0 || used < room) && f->error == SQLITE_OK; c = c->next, n++) {
		insert_entry(f, insert, &c->entry, &b);
		used += c->size - sizeof(*c) + ENTRY_OVERHEAD;
		if (b.n == BLOCK_ENTRIES)
			write_block(f, replace, &b);
	}
	if (b.n < BLOCK_ENTRIES)
		write_block(f, replace, &b);
	(void)sqlite3_finalize(insert);
	(void)sqlite3_finalize(replace);
	return n;
}

enum fail msgtrace_file_append(const char *path, const struct msgtrace_copy *first, uint64_t room, size_t *n,
			       struct failure *why)
{
	int fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600); /* SQLite would let everybody read it */
	struct trace_file f;
	size_t written;
	enum fail result;

	if (fd < 0)
		return fail_errno(why, errno, "cannot open %s", path);
	close(fd);
	open_file(&f, path);
	execute(&f, "BEGIN IMMEDIATE");
	if (f.is_blank)
		execute(&f, schema);
	if (select_number(&f, "SELECT count(*) FROM pragma_table_info('entries')") == NUMBER + 1)
		execute(&f, "ALTER TABLE entries ADD COLUMN author_name");
	written = insert_entries(&f, first, room);
	execute(&f, "COMMIT");
	result = close_file(&f, why);
	if (result == FAIL_NONE)
		*n = written;
	return result;
}

/* Scanning. -------------------------------------------------------------------------------------------------------- */

/* True if entry `number` matches. */
static bool offer_row(struct trace_file *f, sqlite3_stmt *row, int64_t number, struct msgtrace_selector *selector)
{
	struct msgtrace_entry e = { 0 };
	struct view blob;

	(void)sqlite3_reset(row);
	(void)sqlite3_bind_int64(row, 1, number);
	if (!step(f, row) || (uint64_t)sqlite3_column_int64(row, 1) >= MSGTRACE_OUTCOMES) {
		note(f, SQLITE_CORRUPT);
		return false;
	}
	e.time_ms = sqlite3_column_int64(row, 0);
	e.outcome = (enum msgtrace_outcome)sqlite3_column_int(row, 1);
	blob = column_view(row, 2);
	if (blob.len == OID_LEN)
		memcpy(e.blob.at, blob.at, OID_LEN);
	for (unsigned i = 0; i < MSGTRACE_TEXTS && text_column(i) < sqlite3_column_count(row); i++)
		msgtrace_set_text(&e, i, column_view(row, text_column(i)));
	return msgtrace_offer(selector, &e);
}

/* Appends the numbers of the matches, each an int64_t, to `numbers` unless that is NULL. */
static void scan(struct trace_file *f, struct msgtrace_selector *selector, struct buf *numbers)
{
	sqlite3_stmt *blocks =
		prepare(f, "SELECT * FROM blocks WHERE newest_ms >= ? AND oldest_ms < ? ORDER BY number DESC");
	sqlite3_stmt *row = prepare(f, "SELECT * FROM entries WHERE number = ?");
	struct signature_block b;

	if (f->error == SQLITE_OK) {
		(void)sqlite3_bind_int64(blocks, 1, selector->since_ms ? selector->since_ms : INT64_MIN);
		(void)sqlite3_bind_int64(blocks, 2, selector->until_ms ? selector->until_ms : INT64_MAX);
	}
	while (selector->room > 0 && read_block(f, blocks, &b)) {
		for (int i = b.n - 1; i >= 0 && selector->room > 0; i--) {
			const int64_t number = b.number * BLOCK_ENTRIES + i;

			if (b.signatures[i].outcome != 0 && selector->may_match(selector->ctx, &b.signatures[i]) &&
			    offer_row(f, row, number, selector) && numbers)
				buf_put(numbers, view_of(&number, sizeof(number)));
		}
	}
	(void)sqlite3_finalize(blocks);
	(void)sqlite3_finalize(row);
}

enum fail msgtrace_file_scan(const char *path, struct msgtrace_selector *selector, struct failure *why)
{
	struct trace_file f;

	open_file(&f, path);
	if (!f.is_blank)
		scan(&f, selector, NULL);
	return close_file(&f, why);
}

/* Removing. -------------------------------------------------------------------------------------------------------- */

static void clear_signature(struct trace_file *f, int64_t number)
{
	static const struct msgtrace_signature removed;
	sqlite3_blob *blob = NULL;

	if (f->error == SQLITE_OK)
		note(f, sqlite3_blob_open(f->db, "main", "blocks", "signatures", number / BLOCK_ENTRIES, 1, &blob));
	if (f->error == SQLITE_OK)
		note(f, sqlite3_blob_write(blob, &removed, sizeof(removed),
					   (int)(number % BLOCK_ENTRIES) * (int)sizeof(removed)));
	note(f, sqlite3_blob_close(blob));
}

/* secure_delete overwrites the rows at once; VACUUM also removes the stale copies that page splits have left. */
static void delete_rows(struct trace_file *f, const int64_t *numbers, size_t n)
{
	sqlite3_stmt *delete;

	execute(f, "PRAGMA secure_delete = ON; BEGIN IMMEDIATE");
	delete = prepare(f, "DELETE FROM entries WHERE number = ?");
	for (size_t i = 0; i < n && f->error == SQLITE_OK; i++) {
		(void)sqlite3_bind_int64(delete, 1, numbers[i]);
		(void)step(f, delete);
		(void)sqlite3_reset(delete);
		clear_signature(f, numbers[i]);
	}
	(void)sqlite3_finalize(delete);
	execute(f, "DELETE FROM blocks WHERE signatures = zeroblob(length(signatures)); COMMIT; VACUUM");
}

enum fail msgtrace_file_remove(const char *path, struct msgtrace_selector *selector, struct failure *why)
{
	struct trace_file f;
	struct buf numbers;
	bool is_emptied;
	enum fail result;
	size_t n;

	buf_init(&numbers, SIZE_MAX);
	open_file(&f, path);
	if (!f.is_blank)
		scan(&f, selector, &numbers);
	n = numbers.len / sizeof(int64_t);
	is_emptied = f.is_blank || (n > 0 && (int64_t)n == select_number(&f, "SELECT count(*) FROM entries"));
	if (n > 0 && !is_emptied)
		delete_rows(&f, (const void *)numbers.at, n);
	buf_finish(&numbers);
	result = close_file(&f, why);
	return result == FAIL_NONE && is_emptied ? msgtrace_file_delete(path, why) : result;
}

enum fail msgtrace_file_delete(const char *path, struct failure *why)
{
	char journal[PATH_MAX];

	(void)snprintf(journal, sizeof(journal), "%s-journal", path);
	if ((unlink(journal) != 0 && errno != ENOENT) || (unlink(path) != 0 && errno != ENOENT))
		return fail_errno(why, errno, "cannot remove %s", path);
	return FAIL_NONE;
}
