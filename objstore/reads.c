/* objstore/reads.c - the times of reads, and the file "body-reads" that keeps them across restarts (reads.h).
 *
 * Integers are big-endian:
 *     0     8   the latest date of a message whose body was dropped, in seconds
 *     8    28n  for each body: its id, and the time of its last read in milliseconds
 *   8+28n   8   XXH3-64 of all before
 *
 * The file affects only the order of eviction, so a crash may lose the latest reads. */
#include "objstore/reads.h"

#include <uthash.h>
#include <xxhash.h>

#include "lib/base/log.h"
#include "objstore/evict.h"
#include "objstore/octets.h"
#include "objstore/promise.h"
#include "objstore/store.h"

#include "lib/base/banned.h"

#define RECORD_FILE "body-reads"
#define FILE_MAX    (1u << 30) /* bytes */
#define REQUEST_MS  1000       /* reads so close together probably belong to one request */
#define AWAITED_MS  3600000    /* a body may take so long over a slow link */
#define FUTURE_S    300        /* by which the clocks of nodes may differ */

enum { NUMBER_LEN = 8, ROW_LEN = OID_LEN + NUMBER_LEN };

struct body_read {
	UT_hash_handle hh;
	struct oid id;
	int64_t at_ms;
	bool missed; /* the last read did not find it */
};

void reads_init(struct reads *r, struct clock *clock)
{
	*r = (struct reads){ .clock = clock };
	pthread_mutex_init(&r->saving, NULL);
	pthread_mutex_init(&r->lock, NULL);
}

static void drop_row(struct reads *r, struct body_read *row)
{
	HASH_DEL(r->table, row);
	mem_free(row);
}

void reads_finish(struct reads *r)
{
	struct body_read *row, *next;

	HASH_ITER(hh, r->table, row, next)
		drop_row(r, row);
	pthread_mutex_destroy(&r->lock);
	pthread_mutex_destroy(&r->saving);
}

static struct body_read *find_row(const struct reads *r, const struct oid *id)
{
	struct body_read *row;

	HASH_FIND(hh, r->table, id->at, OID_LEN, row);
	return row;
}

static struct body_read *add_row(struct reads *r, const struct oid *id)
{
	struct body_read *row = find_row(r, id);

	if (!row) {
		row = mem_zalloc(sizeof(*row));
		row->id = *id;
		HASH_ADD(hh, r->table, id.at, OID_LEN, row);
	}
	return row;
}

void reads_note(struct reads *r, const struct oid *id, bool missed)
{
	int64_t now = r->clock->unix_ms(r->clock);
	struct body_read *row;

	pthread_mutex_lock(&r->lock);
	row = add_row(r, id);
	row->at_ms = now;
	row->missed = missed;
	if (missed)
		r->missed = *id;
	if (oid_equal(&r->missed, id))
		r->missed_ms = missed ? now : 0;
	r->changed = true;
	pthread_mutex_unlock(&r->lock);
}

void objstore_note_read(struct objstore *s, const struct oid *id)
{
	if (objstore_is_promisor(s))
		reads_note(&s->reads, id, false);
}

static bool is_within(int64_t a_ms, int64_t b_ms, int64_t most_ms)
{
	return a_ms - b_ms < most_ms && b_ms - a_ms < most_ms;
}

/* A reader that waits for one piece of a message will read the others again when that one has come. */
static bool is_in_use(const struct reads *r, const struct body_read *row, int64_t now)
{
	if (row->missed || is_within(row->at_ms, r->missed_ms, REQUEST_MS))
		return is_within(row->at_ms, now, AWAITED_MS);
	return is_within(row->at_ms, now, REQUEST_MS);
}

/* A read by a clock that was ahead counts as made now, and ages from there. */
struct last_read reads_last(struct reads *r, const struct oid *id)
{
	int64_t now = r->clock->unix_ms(r->clock);
	struct last_read last = { 0 };
	struct body_read *row;

	pthread_mutex_lock(&r->lock);
	row = find_row(r, id);
	if (row) {
		last.in_use = is_in_use(r, row, now);
		last.at_ms = row->at_ms = row->at_ms < now ? row->at_ms : now;
	}
	pthread_mutex_unlock(&r->lock);
	return last;
}

int64_t reads_credible_date(int64_t date_s, int64_t now_s)
{
	return date_s < 0 || date_s > now_s + FUTURE_S ? 0 : date_s;
}

static int64_t newest_dropped_locked(const struct reads *r)
{
	return reads_credible_date(r->newest_dropped_s, clock_unix_s(r->clock));
}

void reads_note_dropped(struct reads *r, int64_t date_s)
{
	pthread_mutex_lock(&r->lock);
	r->drops++;
	if (date_s > newest_dropped_locked(r)) {
		r->newest_dropped_s = date_s;
		r->changed = true;
	}
	pthread_mutex_unlock(&r->lock);
}

int64_t reads_newest_dropped_s(struct reads *r)
{
	int64_t date_s;

	pthread_mutex_lock(&r->lock);
	date_s = newest_dropped_locked(r);
	pthread_mutex_unlock(&r->lock);
	return date_s;
}

uint64_t reads_count_drops(struct reads *r)
{
	uint64_t drops;

	pthread_mutex_lock(&r->lock);
	drops = r->drops;
	pthread_mutex_unlock(&r->lock);
	return drops;
}

/* The file. -------------------------------------------------------------------------------------------------------- */

static bool is_intact(struct view file)
{
	return file.len >= 2 * NUMBER_LEN && (file.len - 2 * NUMBER_LEN) % ROW_LEN == 0 &&
	       get_be64(file.at + file.len - NUMBER_LEN) == XXH3_64bits(file.at, file.len - NUMBER_LEN);
}

/* Returns a time that is safe to compute with. */
static int64_t get_time(const uint8_t *at)
{
	return (int64_t)(get_be64(at) & (UINT64_MAX >> 8));
}

void reads_load(struct objstore *s)
{
	struct reads *r = &s->reads;
	struct buf file;

	buf_init(&file, FILE_MAX);
	if (file_read(s->disk, RECORD_FILE, &file, NULL) == FAIL_NONE && is_intact(buf_view(&file))) {
		r->newest_dropped_s = get_time(file.at);
		for (size_t at = NUMBER_LEN; at + ROW_LEN < file.len; at += ROW_LEN) {
			struct oid id;

			memcpy(id.at, file.at + at, OID_LEN);
			add_row(r, &id)->at_ms = get_time(file.at + at + OID_LEN);
		}
	}
	buf_finish(&file);
}

/* Forgets the bodies that are neither here nor awaited. */
static void put_rows(struct objstore *s, struct buf *out)
{
	struct reads *r = &s->reads;
	int64_t now = r->clock->unix_ms(r->clock);
	struct body_read *row, *next;

	HASH_ITER(hh, r->table, row, next) {
		if (objstore_has(s, &row->id)) {
			buf_put(out, view_of(row->id.at, OID_LEN));
			buf_put_be64(out, (uint64_t)row->at_ms);
		} else if (!is_within(row->at_ms, now, AWAITED_MS)) {
			drop_row(r, row);
		}
	}
}

/* False: nothing has changed. */
static bool take_snapshot(struct objstore *s, struct buf *out)
{
	struct reads *r = &s->reads;
	bool changed;

	pthread_mutex_lock(&r->lock);
	changed = r->changed;
	r->changed = false;
	if (changed) {
		buf_put_be64(out, (uint64_t)r->newest_dropped_s);
		put_rows(s, out);
		buf_put_be64(out, XXH3_64bits(out->at, out->len));
	}
	pthread_mutex_unlock(&r->lock);
	return changed;
}

void objstore_save_reads(struct objstore *s)
{
	struct failure why;
	struct buf file;

	buf_init(&file, FILE_MAX);
	pthread_mutex_lock(&s->reads.saving);
	if (take_snapshot(s, &file) && file_write(s->disk, ".", RECORD_FILE, buf_view(&file), &why))
		log_say(LOG_INFO, "reads-not-recorded", "error", why.text, "meaning",
			"after a restart, recently read mail may be dropped from this node early", NULL);
	pthread_mutex_unlock(&s->reads.saving);
	buf_finish(&file);
}
