/* mime/cache.c - the summary cache on disk.
 *
 * In its folder:
 *     records              the values (cache_records.c)
 *     data.mdb, lock.mdb   LMDB; key: a blob id (20); value: the extent of each kind of record (struct entry).  The value
 *                          of END_KEY is the length of `records` at the last commit (8).  A FILLED_KEY has 1 byte.
 *     mark                 one line, told below
 *
 * LMDB writes without sync here.  A process may then be killed at any instant and lose nothing, as its writes are with
 * the kernel in their order; but a power cut may leave later pages on disk without earlier ones, and LMDB trusts what
 * it maps.  So the mark says how far the files may be trusted.  It is durable before the first write that it speaks
 * for:
 *
 *  (C1) "PHC9 clean SIZE SECONDS NANOSECONDS": synced and closed, with data.mdb of that size and time of change.  If they
 *       still agree, the files are as they were.
 *  (C2) "PHC9 open BOOT": open, or left open, under that boot of the machine.  If it still runs, no power cut came between,
 *       but the process died of something: the pages are checked first (cache_check.h).
 *  (C3) Anything else: the files are removed.
 *
 * A failing disk changes pages behind that mark, so:
 *
 *  (C4) LMDB writes only to a file whose pages were checked since it was opened, and since anybody else wrote to it.  A
 *       large file is checked by the first put, so that the node starts at once.
 *  (C5) A reader that meets a damaged page does not crash (mapped.h), and a value counts only if its sum fits its key.
 *
 * LMDB leaves copies of what it held in free pages and in the gaps of used ones, so it never holds text:
 *
 *  (C6) Each record is named by an entry, or has been overwritten with zeros, or lies beyond the length under END_KEY,
 *       where the next transaction overwrites it.  If an entry is damaged, the files are removed.
 *
 * A transaction appends its records kind by kind.  Messages are mostly read in the order in which they were put, so a
 * reader tries the record after its last one before it asks LMDB.
 *
 * The maps grow by doubling, while nobody reads: whoever begins to read meanwhile finds nothing and does without, so
 * that no event loop ever waits here; and if one reader takes too long, the writer does without.  Idle read
 * transactions are kept, as beginning one anew costs a lock on the table that LMDB shares between processes. */
#include "mime/cache.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <lmdb.h>
#include <pthread.h>
#include <stdatomic.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>
#include <xxhash.h>

#include "lib/base/banned.h"
#include "lib/base/log.h"
#include "lib/base/machine_memory.h"
#include "lib/base/mem.h"
#include "mime/cache_check.h"
#include "mime/cache_files.h"
#include "mime/cache_records.h"
#include "mime/mapped.h"

#define MAP_LEN_FIRST   ((size_t)64 << 20) /* octets */
#define MAP_LEN_MAX     ((size_t)1 << 40)  /* octets */
#define READERS_MAX     256u               /* transactions at once */
#define BUFFER_KEPT     (64u << 10)        /* bytes of a buffer that an idle reader keeps */
#define PUT_MAX         16u   /* entries per transaction: each copies a page, and the file keeps three such sets */
#define LISTED_MAX      1024u /* keys per transaction of a sweep */
#define FOLDER_MODE     0700
#define CHECKED_AT_OPEN ((off_t)256 << 20) /* bytes; a larger file is checked later (C4) */
#define READERS_WAIT_MAX 2   /* seconds, for readers to end */
#define LOCK_LEN        (64u << 10) /* octets: more than that many readers need */

#define UNREADABLE "a page cannot be read"
#define DAMAGED    "damaged"

#define FILLED_KEY "filled user " /* and a hash of the name (8) */
#define END_KEY    "the end of \"records\""
static_assert(sizeof(END_KEY) - 1 == OID_LEN, "all keys have one length");

struct entry {
	struct record_extent extents[CACHED_KINDS];
	uint64_t sum; /* entry_sum */
};

struct summary_cursor {
	MDB_txn *txn;
	uint64_t next[CACHED_KINDS]; /* offset of the record after the last one read */
	struct buf values[CACHED_KINDS];
};

struct summary_cache {
	char *path;
	MDB_env *env; /* NULL: there was no room for it, or the like; under `writing` */
	MDB_dbi entries;
	struct records records; /* open if `env` is */
	size_t map_len;         /* of both files */
	struct timespec checked; /* data.mdb's time of change when it was known to be sound (C4); under `writing` */
	bool told_damage;        /* atomically: a wrong sum was logged */
	unsigned generation;     /* atomically */
	_Atomic size_t erasing;  /* the id of the last write transaction that has overwritten an entry's record */
	pthread_mutex_t writing;

	pthread_mutex_t lock; /* of what follows */
	pthread_cond_t no_reader;
	size_t readers;
	bool open, growing;
	const char *useless; /* why it is to be made anew, by the next put; or NULL */
	struct summary_cursor *idle[READERS_MAX];
	size_t idles;
};

/* ---- checking ---- */

static struct stat stat_data(const char *folder)
{
	struct stat st = { 0 };

	(void)stat(cache_file(folder, "data.mdb").s, &st);
	return st;
}

/* Without `pages`, only as far as opening it needs. */
static bool check_file(struct summary_cache *c, bool pages)
{
	struct timespec changed = stat_data(c->path).st_mtim;
	int fd = open(cache_file(c->path, "data.mdb").s, O_RDONLY | O_CLOEXEC);
	bool sound = fd >= 0 && (pages ? cache_check_pages(fd, OID_LEN) : cache_check_header(fd));

	if (fd >= 0)
		close(fd);
	if (sound && pages)
		c->checked = changed;
	return sound;
}

/* (C4) */
static bool may_be_written(struct summary_cache *c)
{
	struct timespec changed = stat_data(c->path).st_mtim;

	return (changed.tv_sec && changed.tv_sec == c->checked.tv_sec && changed.tv_nsec == c->checked.tv_nsec) ||
	       check_file(c, true);
}

static void on_lmdb_assertion(MDB_env *env, const char *text)
{
	(void)env;
	(void)text;
	mapped_give_up();
}

/* ---- opening and closing ---- */

static size_t map_len_for(const char *folder)
{
	const size_t first = machine_memory_counts_mappings() ? MAP_LEN_FIRST / 8 : MAP_LEN_FIRST;
	size_t len = first, largest = cache_largest_file(folder);

	while (len < largest + first / 2 && len < MAP_LEN_MAX)
		len *= 2;
	return len;
}

/* An LMDB error is an errno if it is positive. */
static enum fail fail_lmdb(struct failure *why, int error, const char *folder)
{
	if (error > 0)
		return fail_errno(why, error, "summary cache %s", folder);
	return fail_with(why, error == MDB_MAP_FULL ? FAIL_FULL : FAIL_LATER, "summary cache %s: %s", folder,
			 mdb_strerror(error));
}

static int open_env(struct summary_cache *c)
{
	MDB_txn *txn;
	int error;

	c->map_len = map_len_for(c->path);
	if ((error = mdb_env_create(&c->env)))
		return error;
	if ((error = mdb_env_set_assert(c->env, on_lmdb_assertion)) || (error = mdb_env_set_mapsize(c->env, c->map_len)) ||
	    (error = mdb_env_set_maxreaders(c->env, READERS_MAX)) ||
	    (error = mdb_env_open(c->env, c->path, MDB_NOSYNC | MDB_NOTLS, CACHE_FILE_MODE)) ||
	    (error = mdb_txn_begin(c->env, NULL, 0, &txn)))
		goto failed;
	if ((error = mdb_dbi_open(txn, NULL, 0, &c->entries))) {
		mdb_txn_abort(txn);
		goto failed;
	}
	if ((error = mdb_txn_commit(txn)) || (error = records_open(&c->records, cache_file(c->path, "records").s, c->map_len)))
		goto failed;
	return 0;
failed:
	mdb_env_close(c->env);
	c->env = NULL;
	return error;
}

static void end_reading(struct summary_cursor *cursor)
{
	mdb_txn_abort(cursor->txn);
	for (unsigned i = 0; i < CACHED_KINDS; i++)
		buf_finish(&cursor->values[i]);
	mem_free(cursor);
}

static void discard(const char *folder, const char *reason)
{
	log_say(LOG_WARN, "summary-cache-discarded", "path", folder, "reason", reason, NULL);
	cache_remove_files(folder);
}

/* Leaves only what may be trusted. */
static void discard_distrusted(struct summary_cache *c)
{
	enum cache_trust trust = cache_read_mark(c->path);

	if (trust == TRUST_NOTHING_THERE)
		cache_remove_files(c->path);
	else if (trust == TRUST_NONE)
		discard(c->path, "modified, not closed at shutdown, or written by another release");
	else if (!check_file(c, trust == TRUST_AFTER_READING || stat_data(c->path).st_size <= CHECKED_AT_OPEN))
		discard(c->path, DAMAGED);
}

/* LMDB writes to a map of that file, and where there was no room for a page of it we would be killed. */
static int make_lock_file(const char *folder)
{
	int fd = open(cache_file(folder, "lock.mdb").s, O_RDWR | O_CREAT | O_CLOEXEC, CACHE_FILE_MODE), error;

	if (fd < 0)
		return errno;
	error = posix_fallocate(fd, 0, LOCK_LEN);
	close(fd);
	return error;
}

/* What is there may be trusted.  An errno, or an error of LMDB's: it can be tried again. */
static int open_trusted(struct summary_cache *c)
{
	int error;

	c->erasing = 0; /* a new file counts its transactions anew */
	if (mkdir(c->path, FOLDER_MODE) != 0 && errno != EEXIST)
		return errno;
	if (!cache_mark_open(c->path))
		return errno;
	if ((error = make_lock_file(c->path)) || (error = open_env(c)) >= 0)
		return error;
	discard(c->path, mdb_strerror(error)); /* not a database of this version */
	if (!cache_mark_open(c->path))
		return errno;
	error = make_lock_file(c->path);
	return error ? error : open_env(c);
}

static void end_idle(struct summary_cache *c)
{
	while (c->idles)
		end_reading(c->idle[--c->idles]);
}

static void note_loss(struct summary_cache *c)
{
	__atomic_add_fetch(&c->generation, 1, __ATOMIC_RELAXED);
}

static void give_up(struct summary_cache *c, const char *reason)
{
	pthread_mutex_lock(&c->lock);
	c->open = false;
	c->useless = reason;
	pthread_mutex_unlock(&c->lock);
	note_loss(c);
}

/* Waits until nobody reads, with c->lock held; false if somebody still does. */
static bool wait_for_readers(struct summary_cache *c)
{
	struct timespec until;

	clock_gettime(CLOCK_REALTIME, &until);
	until.tv_sec += READERS_WAIT_MAX;
	while (c->readers)
		if (pthread_cond_timedwait(&c->no_reader, &c->lock, &until) == ETIMEDOUT)
			break;
	return c->readers == 0;
}

/* If it was given up.  An errno: somebody still reads. */
static int make_anew(struct summary_cache *c)
{
	const char *reason;
	bool idle = true;

	pthread_mutex_lock(&c->lock);
	reason = c->useless;
	if (reason)
		idle = wait_for_readers(c);
	if (idle)
		c->useless = NULL;
	pthread_mutex_unlock(&c->lock);
	if (!reason || !idle)
		return idle ? 0 : EBUSY;
	(void)make_lock_file(c->path); /* closing writes to it, and somebody may have cut it off */
	end_idle(c);
	mdb_env_close(c->env);
	c->env = NULL;
	records_close(&c->records);
	discard(c->path, reason);
	return 0;
}

unsigned summary_cache_generation(struct summary_cache *c)
{
	return __atomic_load_n(&c->generation, __ATOMIC_RELAXED);
}

static int open_if_closed(struct summary_cache *c)
{
	int error = make_anew(c);

	if (!error && !c->env)
		error = open_trusted(c);

	if (error)
		return error;
	pthread_mutex_lock(&c->lock);
	c->open = true;
	pthread_mutex_unlock(&c->lock);
	return 0;
}

struct summary_cache *summary_cache_open(const char *path)
{
	struct summary_cache *c = mem_zalloc(sizeof(*c));
	struct failure why;
	int error;

	c->path = mem_str(view_str(path));
	pthread_mutex_init(&c->writing, NULL);
	pthread_mutex_init(&c->lock, NULL);
	pthread_cond_init(&c->no_reader, NULL);
	discard_distrusted(c);
	error = open_if_closed(c);
	if (error) {
		(void)fail_lmdb(&why, error, path);
		log_say(LOG_WARN, "summary-cache-not-opened", "error", why.text, NULL);
	}
	return c;
}

static void close_files(struct summary_cache *c)
{
	bool synced = !c->useless && fdatasync(c->records.fd) == 0 && mdb_env_sync(c->env, 1) == 0;

	mdb_env_close(c->env);
	records_close(&c->records);
	if (c->useless)
		discard(c->path, c->useless);
	else if (synced && !cache_mark_clean(c->path))
		log_say(LOG_WARN, "summary-cache-left-open", "path", c->path, NULL);
}

void summary_cache_close(struct summary_cache **cache)
{
	struct summary_cache *c = *cache;

	if (!c)
		return;
	*cache = NULL;
	if (c->env)
		(void)make_lock_file(c->path); /* as in make_anew */
	end_idle(c);
	if (c->env)
		close_files(c);
	pthread_cond_destroy(&c->no_reader);
	pthread_mutex_destroy(&c->lock);
	pthread_mutex_destroy(&c->writing);
	mem_free(c->path);
	mem_free(c);
}

/* ---- reading ---- */

/* Counts a reader in, unless there is nothing to read or the map is growing, and lends it a transaction's cursor if one is idle. */
static bool enter(struct summary_cache *c, struct summary_cursor **idle)
{
	bool entered;

	pthread_mutex_lock(&c->lock);
	entered = c->open && !c->growing && c->readers < READERS_MAX;
	if (entered)
		c->readers++;
	*idle = entered && c->idles ? c->idle[--c->idles] : NULL;
	pthread_mutex_unlock(&c->lock);
	return entered;
}

static void leave(struct summary_cache *c, struct summary_cursor *idle)
{
	pthread_mutex_lock(&c->lock);
	if (idle) {
		assert(c->idles < READERS_MAX);
		c->idle[c->idles++] = idle;
	}
	if (--c->readers == 0)
		pthread_cond_signal(&c->no_reader);
	pthread_mutex_unlock(&c->lock);
}

static struct summary_cursor *begin_reading(struct summary_cache *c)
{
	struct summary_cursor *cursor;
	MDB_txn *txn;

	if (mdb_txn_begin(c->env, NULL, MDB_RDONLY, &txn) != 0)
		return NULL;
	cursor = mem_zalloc(sizeof(*cursor));
	cursor->txn = txn;
	for (unsigned i = 0; i < CACHED_KINDS; i++)
		buf_init(&cursor->values[i], SIZE_MAX);
	return cursor;
}

struct beginning {
	struct summary_cache *cache;
	struct summary_cursor *cursor; /* an idle one, or NULL */
};

static void get_cursor(void *ctx)
{
	struct beginning *b = ctx;

	if (b->cursor && mdb_txn_renew(b->cursor->txn) != 0) {
		end_reading(b->cursor);
		b->cursor = NULL;
	}
	if (!b->cursor)
		b->cursor = begin_reading(b->cache);
}

void summary_reader_begin(struct summary_cache *c, struct summary_reader *r)
{
	struct beginning b = { .cache = c };

	*r = (struct summary_reader){ c, NULL };
	if (!enter(c, &b.cursor))
		return;
	if (!mapped_try(get_cursor, &b)) {
		give_up(c, UNREADABLE);
		leave(c, b.cursor);
	} else if (b.cursor) {
		r->cursor = b.cursor;
	} else {
		leave(c, NULL);
	}
}

static uint64_t record_name(enum cached_kind kind, const struct oid *blob)
{
	return XXH3_64bits_withSeed(blob->at, OID_LEN, kind);
}

/* Copies the value of a key, which must have `len` bytes.  Leaves `out` unchanged if there is none. */
static int get_value(struct summary_cache *c, MDB_txn *txn, const void *key, void *out, size_t len)
{
	MDB_val at = { OID_LEN, (void *)key }, value;
	int error = mdb_get(txn, c->entries, &at, &value);

	if (error)
		return error == MDB_NOTFOUND ? 0 : error;
	if (value.mv_size != len)
		return MDB_CORRUPTED;
	memcpy(out, value.mv_data, len);
	return 0;
}

static uint64_t entry_sum(const struct entry *e, const struct oid *blob)
{
	return XXH3_64bits_withSeed(e->extents, sizeof(e->extents), record_name(CACHED_KINDS, blob));
}

struct getting {
	struct summary_reader *reader;
	enum cached_kind kind;
	const struct oid *blob;
	bool found, wrong_sum;
};

static void look_up(void *ctx)
{
	struct getting *g = ctx;
	struct summary_cache *c = g->reader->cache;
	struct summary_cursor *cursor = g->reader->cursor;
	struct buf *value = &cursor->values[g->kind];
	uint64_t name = record_name(g->kind, g->blob);
	uint64_t next = records_read(&c->records, cursor->next[g->kind], name, value);
	struct entry e = { 0 };

	if (!next && get_value(c, cursor->txn, g->blob->at, &e, sizeof(e)) == 0 && e.extents[g->kind].len > 0) {
		next = records_read(&c->records, e.extents[g->kind].at, name, value);
		atomic_thread_fence(memory_order_acquire);
		g->wrong_sum = !next && c->erasing <= mdb_txn_id(cursor->txn); /* `records` has no snapshots */
	}
	g->found = next > 0;
	if (g->found)
		cursor->next[g->kind] = next;
}

bool summary_reader_get(struct summary_reader *r, enum cached_kind kind, const struct oid *blob, struct view *out)
{
	struct getting g = { .reader = r, .kind = kind, .blob = blob };

	if (r->cursor && !mapped_try(look_up, &g))
		give_up(r->cache, UNREADABLE);
	if (g.wrong_sum && kind == CACHED_OUTLINE)
		note_loss(r->cache);
	if (g.wrong_sum && !__atomic_exchange_n(&r->cache->told_damage, true, __ATOMIC_RELAXED))
		log_say(LOG_WARN, "summary-cache-damaged", "path", r->cache->path, "meaning",
			"damaged entries are rebuilt from their messages", NULL);
	if (g.found)
		*out = buf_view(&r->cursor->values[kind]);
	return g.found;
}

void summary_reader_end(struct summary_reader *r)
{
	if (r->cursor) {
		mdb_txn_reset(r->cursor->txn);
		for (unsigned i = 0; i < CACHED_KINDS; i++)
			if (r->cursor->values[i].room > BUFFER_KEPT)
				buf_release(&r->cursor->values[i]);
		leave(r->cache, r->cursor);
	}
	*r = (struct summary_reader){ 0 };
}

/* ---- writing ---- */

/* A write transaction.  `work` may be run again after MDB_MAP_FULL. */
struct writing {
	struct summary_cache *cache;
	int (*work)(struct writing *w);
	const struct summary_entry *entries; /* to put */
	const struct oid *blobs;             /* to erase */
	struct oid *listed;                  /* LISTED_MAX keys */
	unsigned generation;                 /* in which an account was filled */
	size_t n;
	MDB_txn *txn;
	struct buf encoded, value;
	int error;
};

static int put_value(struct writing *w, const void *key, void *value, size_t len)
{
	return mdb_put(w->txn, w->cache->entries, &(MDB_val){ OID_LEN, (void *)key }, &(MDB_val){ len, value }, 0);
}

/* (C6) */
static int erase_uncommitted(struct writing *w)
{
	struct records *records = &w->cache->records;
	uint64_t end = 0;
	int error = get_value(w->cache, w->txn, END_KEY, &end, sizeof(end));

	if (error)
		return error;
	return end > records->len ? MDB_CORRUPTED : records_erase(records, end, records->len - end);
}

static void run_transaction(void *ctx)
{
	struct writing *w = ctx;

	if ((w->error = mdb_txn_begin(w->cache->env, NULL, 0, &w->txn)) || (w->error = erase_uncommitted(w)) ||
	    (w->error = w->work(w)))
		return;
	w->error = mdb_txn_commit(w->txn);
	w->txn = NULL;
}

static int try_transaction(struct writing *w)
{
	struct summary_cache *c = w->cache;

	buf_init(&w->encoded, SIZE_MAX);
	buf_init(&w->value, SIZE_MAX);
	if (!mapped_try(run_transaction, w)) {
		give_up(c, UNREADABLE);
		w->error = EIO;
	}
	if (w->txn)
		mdb_txn_abort(w->txn);
	w->txn = NULL;
	buf_finish(&w->value);
	buf_finish(&w->encoded);
	c->checked = stat_data(c->path).st_mtim;
	return w->error;
}

static int grow(struct summary_cache *c)
{
	int error = MDB_MAP_FULL;

	if (c->map_len >= MAP_LEN_MAX)
		return error;
	pthread_mutex_lock(&c->lock);
	c->growing = true;
	error = wait_for_readers(c) ? mdb_env_set_mapsize(c->env, c->map_len * 2) : EBUSY;
	if (!error)
		error = records_remap(&c->records, c->map_len * 2);
	if (!error)
		c->map_len *= 2;
	c->growing = false;
	pthread_mutex_unlock(&c->lock);
	return error;
}

static bool is_damage(int error)
{
	return error == MDB_CORRUPTED || error == MDB_PAGE_NOTFOUND || error == MDB_PANIC;
}

/* Under c->writing.  A damaged cache is replaced by an empty one, in which the transaction is repeated. */
static int transact(struct writing *w)
{
	struct summary_cache *c = w->cache;
	int error = MDB_CORRUPTED;

	for (int tries = 0; tries < 2 && is_damage(error); tries++) {
		error = open_if_closed(c);
		if (!error && !may_be_written(c))
			error = MDB_CORRUPTED;
		while (!error && (error = try_transaction(w)) == MDB_MAP_FULL)
			error = grow(c);
		if (is_damage(error))
			give_up(c, DAMAGED);
	}
	return error;
}

/* Leaves `e` zeroed if the blob has no entry.  (C6): only verified extents are overwritten. */
static int get_entry(struct writing *w, const struct oid *blob, struct entry *e)
{
	int error = get_value(w->cache, w->txn, blob->at, e, sizeof(*e));

	return !error && e->sum && e->sum != entry_sum(e, blob) ? MDB_CORRUPTED : error;
}

static int erase_record(struct writing *w, const struct record_extent *extent)
{
	if (extent->len > 0)
		w->cache->erasing = mdb_txn_id(w->txn);
	return records_erase(&w->cache->records, extent->at, extent->len);
}

/* Adds a record to w->encoded in place of the one at *extent, unless that has the same value. */
static int replace_record(struct writing *w, uint64_t name, struct view value, struct record_extent *extent)
{
	struct records *records = &w->cache->records;
	size_t before = w->encoded.len;
	int error;

	if (value.len == 0 || (extent->len > 0 && records_read(records, extent->at, name, &w->value) &&
			       view_equal(buf_view(&w->value), value)))
		return 0;
	if ((error = erase_record(w, extent)))
		return error;
	record_encode(name, value, &w->encoded);
	*extent = record_extent_of(records->len + before, w->encoded.len - before);
	return 0;
}

static struct view value_of(const struct summary_entry *e, enum cached_kind kind)
{
	return (struct view[CACHED_KINDS]){ e->summary, e->texts, e->ordering, e->outline, e->header, e->listing }[kind];
}

/* The blobs of w->entries differ. */
static int put_entries(struct writing *w)
{
	struct records *records = &w->cache->records;
	struct entry entries[PUT_MAX] = { 0 };
	uint64_t end;
	int error = 0;

	for (size_t i = 0; i < w->n && !error; i++)
		error = get_entry(w, &w->entries[i].blob, &entries[i]);
	for (enum cached_kind kind = 0; kind < CACHED_KINDS; kind++)
		for (size_t i = 0; i < w->n && !error; i++)
			error = replace_record(w, record_name(kind, &w->entries[i].blob), value_of(&w->entries[i], kind),
					       &entries[i].extents[kind]);
	if (error || w->encoded.len == 0)
		return error;
	end = records->len + w->encoded.len;
	if (end > w->cache->map_len)
		return MDB_MAP_FULL;
	error = put_value(w, END_KEY, &end, sizeof(end));
	for (size_t i = 0; i < w->n && !error; i++) {
		entries[i].sum = entry_sum(&entries[i], &w->entries[i].blob);
		error = put_value(w, w->entries[i].blob.at, &entries[i], sizeof(entries[i]));
	}
	return error ? error : records_append(records, buf_view(&w->encoded));
}

/* Returns how many of the entries go into one transaction.  A repeated blob starts the next one. */
static size_t count_batch(const struct summary_entry *entries, size_t n)
{
	size_t count = 1;

	for (; count < n && count < PUT_MAX; count++)
		for (size_t i = 0; i < count; i++)
			if (oid_equal(&entries[i].blob, &entries[count].blob))
				return count;
	return count;
}

enum fail summary_cache_put(struct summary_cache *c, const struct summary_entry *entries, size_t n, struct failure *why)
{
	struct writing w = { .cache = c, .work = put_entries };
	int error = 0;

	for (size_t done = 0; done < n && !error; done += w.n) {
		w.entries = entries + done;
		w.n = count_batch(w.entries, n - done);
		pthread_mutex_lock(&c->writing);
		error = transact(&w);
		pthread_mutex_unlock(&c->writing);
	}
	return error ? fail_lmdb(why, error, c->path) : FAIL_NONE;
}

/* ---- filled accounts ---- */

static struct oid filled_key(struct view user)
{
	const uint64_t hash = XXH3_64bits(user.at, user.len);
	struct oid key = { FILLED_KEY };

	memcpy(key.at + OID_LEN - sizeof(hash), &hash, sizeof(hash));
	return key;
}

static void look_up_filled(void *ctx)
{
	struct getting *g = ctx;
	uint8_t value = 0;

	g->found = get_value(g->reader->cache, g->reader->cursor->txn, g->blob->at, &value, 1) == 0 && value;
}

bool summary_cache_is_filled(struct summary_cache *c, struct view user)
{
	const struct oid key = filled_key(user);
	struct summary_reader reader;
	struct getting g = { .reader = &reader, .blob = &key };

	summary_reader_begin(c, &reader);
	if (reader.cursor && !mapped_try(look_up_filled, &g))
		give_up(c, UNREADABLE);
	summary_reader_end(&reader);
	return g.found;
}

static int put_filled(struct writing *w)
{
	return w->generation == summary_cache_generation(w->cache) ? put_value(w, w->blobs->at, &(uint8_t){ 1 }, 1) : 0;
}

enum fail summary_cache_note_filled(struct summary_cache *c, struct view user, unsigned generation, struct failure *why)
{
	const struct oid key = filled_key(user);
	int error;

	if (summary_cache_is_filled(c, user))
		return FAIL_NONE;
	pthread_mutex_lock(&c->writing);
	error = transact(&(struct writing){ .cache = c, .work = put_filled, .blobs = &key, .generation = generation });
	pthread_mutex_unlock(&c->writing);
	return error ? fail_lmdb(why, error, c->path) : FAIL_NONE;
}

/* ---- erasing ---- */

static int erase_entries(struct writing *w)
{
	int error = 0;

	for (size_t i = 0; i < w->n && !error; i++) {
		const struct oid *blob = &w->blobs[i];
		struct entry e = { 0 };

		error = get_entry(w, blob, &e);
		for (enum cached_kind kind = 0; kind < CACHED_KINDS && !error; kind++)
			error = erase_record(w, &e.extents[kind]);
		if (!error)
			error = mdb_del(w->txn, w->cache->entries, &(MDB_val){ OID_LEN, (void *)blob->at }, NULL);
		if (error == MDB_NOTFOUND)
			error = 0;
	}
	return error;
}

/* Lists the keys from w->listed[0] on, and sets w->n. */
static int list_keys(struct writing *w)
{
	struct oid first = w->listed[0];
	MDB_val key = { OID_LEN, first.at }, value;
	MDB_cursor *cursor;
	int error = mdb_cursor_open(w->txn, w->cache->entries, &cursor);

	if (error)
		return error;
	w->n = 0;
	for (MDB_cursor_op op = MDB_SET_RANGE; w->n < LISTED_MAX && !error; op = MDB_NEXT) {
		error = mdb_cursor_get(cursor, &key, &value, op);
		if (!error && memcmp(key.mv_data, END_KEY, OID_LEN) != 0 &&
		    !view_starts(view_of(key.mv_data, OID_LEN), VIEW(FILLED_KEY)))
			memcpy(w->listed[w->n++].at, key.mv_data, OID_LEN);
	}
	mdb_cursor_close(cursor);
	return error == MDB_NOTFOUND ? 0 : error;
}

/* Under c->writing, which it releases.  Syncs the zeros; after any failure, removes the files instead. */
static enum fail end_erasure(struct summary_cache *c, int error, struct failure *why)
{
	if (error || fdatasync(c->records.fd) != 0) {
		give_up(c, "purged mail could not be erased from it");
		error = make_anew(c);
	}
	pthread_mutex_unlock(&c->writing);
	return error ? fail_with(why, FAIL_LATER, "summary cache %s is in use", c->path) : FAIL_NONE;
}

enum fail summary_cache_erase(struct summary_cache *c, const struct oid *blobs, size_t n, struct failure *why)
{
	pthread_mutex_lock(&c->writing);
	return end_erasure(c, transact(&(struct writing){ .cache = c, .work = erase_entries, .blobs = blobs, .n = n }), why);
}

enum fail summary_cache_sweep(struct summary_cache *c, bool (*is_gone)(void *ctx, const struct oid *blob), void *ctx,
			      struct failure *why)
{
	struct oid *keys = mem_array(LISTED_MAX, sizeof(*keys));
	struct writing list = { .cache = c, .work = list_keys, .listed = keys, .n = LISTED_MAX };
	int error = 0;

	pthread_mutex_lock(&c->writing);
	while (list.n == LISTED_MAX && !error && !(error = transact(&list))) {
		struct writing erase = { .cache = c, .work = erase_entries, .blobs = keys };
		struct oid last = keys[LISTED_MAX - 1];

		for (size_t i = 0; i < list.n; i++)
			if (is_gone(ctx, &keys[i]))
				keys[erase.n++] = keys[i];
		error = transact(&erase);
		keys[0] = last;
	}
	mem_free(keys);
	note_loss(c);
	return end_erasure(c, error, why);
}
