/* The summary cache: what is put is read, by many at once; what is damaged is made anew and never crashes us. */
#include "unit.h"

#include <fcntl.h>
#include <pthread.h>
#include <stdatomic.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "lib/base/log.h"
#include "lib/base/mem.h"
#include "mime/cache.h"
#include "mime/summarizer.h"

#include "lib/base/banned.h"

struct test {
	char folder[64], path[80];
};

static struct oid key_of(uint32_t n)
{
	struct oid key = { 0 };

	n *= 2654435761u; /* as spread as real ids are */
	memcpy(key.at, &n, sizeof(n));
	return key;
}

/* Some octets that tell which they are. */
static struct view value_of(uint32_t n, uint8_t *room, size_t len)
{
	uint32_t noise = n;

	for (size_t i = 0; i < len; i += sizeof(noise)) { /* incompressible */
		noise = noise * 1664525u + 1013904223u;
		memcpy(room + i, &noise, len - i < sizeof(noise) ? len - i : sizeof(noise));
	}
	memcpy(room, &n, sizeof(n));
	return view_of(room, len);
}

/* Texts are a third of their summary. */
static struct view texts_of(uint32_t n, uint8_t *room, size_t len)
{
	return value_of(~n, room, len / 3);
}

static struct summary_cache *open_cache(struct test *t)
{
	return summary_cache_open(t->path);
}

static void put(struct summary_cache *c, uint32_t first, uint32_t n, size_t len)
{
	struct summary_entry *entries = mem_array(n, sizeof(*entries));
	uint8_t *room = mem_array(n, 2 * len);
	struct failure why;

	for (uint32_t i = 0; i < n; i++)
		entries[i] = (struct summary_entry){ key_of(first + i), value_of(first + i, room + 2 * i * len, len),
						     texts_of(first + i, room + (2 * i + 1) * len, len) };
	if (summary_cache_put(c, entries, n, &why) != FAIL_NONE)
		fail_msg("%s", why.text);
	mem_free(room);
	mem_free(entries);
}

struct counted {
	uint32_t summaries, texts;
};

/* How many of the n are there; each must be right. */
static struct counted count_each(struct summary_cache *c, uint32_t first, uint32_t n, size_t len)
{
	uint8_t *room = mem_alloc(len);
	struct counted found = { 0 };
	struct summary_reader r;

	summary_reader_begin(c, &r);
	for (uint32_t i = 0; i < n; i++) {
		struct oid key = key_of(first + i);
		struct view got;

		if (summary_reader_get(&r, CACHED_SUMMARY, &key, &got)) {
			assert_true(view_equal(got, value_of(first + i, room, len)));
			found.summaries++;
		}
		if (summary_reader_get(&r, CACHED_TEXTS, &key, &got)) {
			assert_true(view_equal(got, texts_of(first + i, room, len)));
			found.texts++;
		}
	}
	summary_reader_end(&r);
	mem_free(room);
	return found;
}

/* The same where nothing but all of one transaction may be missing. */
static uint32_t count(struct summary_cache *c, uint32_t first, uint32_t n, size_t len)
{
	struct counted found = count_each(c, first, n, len);

	assert_int_equal(found.summaries, found.texts);
	return found.summaries;
}

static char *in_folder(struct test *t, const char *name, char room[128])
{
	snprintf(room, 128, "%s/%s", t->path, name);
	return room;
}

static void what_is_put_is_read_and_survives_reopening(void **state)
{
	struct test *t = *state;
	struct summary_cache *c = open_cache(t);

	put(c, 0, 1000, 700);
	assert_int_equal(count(c, 0, 1001, 700), 1000);
	summary_cache_close(&c);
	assert_null(c);
	c = open_cache(t);
	assert_int_equal(count(c, 0, 1000, 700), 1000);
	summary_cache_close(&c);
	summary_cache_close(&c);
}

static void a_value_that_is_replaced_under_a_reader_is_no_damage(void **state)
{
	struct summary_cache *c = open_cache(*state);
	struct summary_entry entry = { .blob = key_of(1), .outline = VIEW("first") };
	struct summary_reader r;
	struct view got;
	unsigned generation;

	assert_int_equal(summary_cache_put(c, &entry, 1, NULL), FAIL_NONE);
	generation = summary_cache_generation(c);
	summary_reader_begin(c, &r);
	entry.outline = VIEW("second");
	assert_int_equal(summary_cache_put(c, &entry, 1, NULL), FAIL_NONE);
	assert_false(summary_reader_get(&r, CACHED_OUTLINE, &entry.blob, &got));
	summary_reader_end(&r);
	assert_int_equal(summary_cache_generation(c), generation);
	summary_cache_close(&c);
}

static void a_value_may_be_put_again_and_be_long(void **state)
{
	struct test *t = *state;
	struct summary_cache *c = open_cache(t);

	put(c, 0, 3, 100);
	put(c, 0, 3, 300000);
	assert_int_equal(count(c, 0, 3, 300000), 3);
	summary_cache_close(&c);
}

/* One reader may ask in any order, and again after the end. */
static void what_is_asked_for_out_of_order_is_found(void **state)
{
	struct test *t = *state;
	struct summary_cache *c = open_cache(t);
	uint8_t room[700];

	put(c, 0, 1000, 700);
	for (unsigned round = 0; round < 3; round++) {
		struct summary_reader r;

		summary_reader_begin(c, &r);
		for (uint32_t i = 0; i < 2000; i++) {
			uint32_t n = i * 7919 % 2000; /* a thousand are not there */
			struct oid key = key_of(n);
			struct view got;

			assert_int_equal(summary_reader_get(&r, CACHED_SUMMARY, &key, &got), n < 1000);
			assert_true(n >= 1000 || view_equal(got, value_of(n, room, 700)));
			if (n % 3 == round)
				continue;
			assert_int_equal(summary_reader_get(&r, CACHED_TEXTS, &key, &got), n < 1000);
			assert_true(n >= 1000 || view_equal(got, texts_of(n, room, 700)));
		}
		summary_reader_end(&r);
	}
	summary_cache_close(&c);
}

struct readers {
	struct summary_cache *cache;
	atomic_bool stop;
};

static void *read_on(void *ctx)
{
	struct readers *r = ctx;

	while (!atomic_load(&r->stop))
		count_each(r->cache, 0, 50, 1000);
	return NULL;
}

static void it_grows_while_others_read(void **state)
{
	struct test *t = *state;
	struct readers readers = { .cache = open_cache(t) };
	pthread_t threads[4];
	struct stat st;
	char name[128];

	for (size_t i = 0; i < 4; i++)
		assert_int_equal(pthread_create(&threads[i], NULL, read_on, &readers), 0);
	put(readers.cache, 0, 50, 1000);
	for (uint32_t i = 1; i <= 70; i++)
		put(readers.cache, i * 100, 100, 10000);
	atomic_store(&readers.stop, true);
	for (size_t i = 0; i < 4; i++)
		pthread_join(threads[i], NULL);
	assert_int_equal(stat(in_folder(t, "records", name), &st), 0);
	assert_true(st.st_size > 80 << 20); /* the first map was 64 MiB */
	assert_int_equal(count(readers.cache, 100, 7000, 10000), 7000);
	summary_cache_close(&readers.cache);
}

/* Another process opens it, puts, and ends without closing. */
static void put_and_die(struct test *t, uint32_t first, uint32_t n)
{
	pid_t child = fork();
	int status;

	assert_true(child >= 0);
	if (child == 0) {
		put(open_cache(t), first, n, 700);
		_exit(0);
	}
	assert_int_equal(waitpid(child, &status, 0), child);
	assert_int_equal(status, 0);
}

static void a_killed_process_loses_nothing(void **state)
{
	struct test *t = *state;
	struct summary_cache *c;

	put_and_die(t, 0, 500);
	put_and_die(t, 500, 500);
	c = open_cache(t);
	assert_int_equal(count(c, 0, 1000, 700), 1000);
	summary_cache_close(&c);
}

static void overwrite(struct test *t, const char *name, off_t at, const void *octets, size_t len)
{
	char path[128];
	int fd = open(in_folder(t, name, path), O_WRONLY | O_CREAT, 0600);

	assert_true(fd >= 0);
	assert_int_equal(pwrite(fd, octets, len, at), len);
	close(fd);
}

static void left_open_in_another_boot_it_is_made_anew(void **state)
{
	static const char other[] = "PHC7 open 00000000-0000-0000-0000-000000000000\n";
	struct test *t = *state;
	struct summary_cache *c;

	put_and_die(t, 0, 100);
	overwrite(t, "mark", 0, other, sizeof(other) - 1);
	c = open_cache(t);
	assert_int_equal(count(c, 0, 100, 700), 0);
	put(c, 0, 100, 700);
	assert_int_equal(count(c, 0, 100, 700), 100);
	summary_cache_close(&c);
}

/* In what earlier versions kept, a value means something else. */
static void an_earlier_version_is_made_anew(void **state)
{
	struct test *t = *state;
	struct summary_cache *c = open_cache(t);

	put(c, 0, 100, 700);
	summary_cache_close(&c);
	overwrite(t, "mark", 0, "PHC4", 4);
	c = open_cache(t);
	assert_int_equal(count(c, 0, 100, 700), 0);
	summary_cache_close(&c);
}

enum damage { TRUNCATED, GARBAGE_ALL, GARBAGE_PAGE, GARBAGE_MARK, NO_MARK, DAMAGES };

static void damage(struct test *t, enum damage how, unsigned seed)
{
	const char *name = seed % 4 == 3 ? "records" : "data.mdb";
	uint8_t garbage[4096];
	struct stat st;
	char path[128];

	for (size_t i = 0; i < sizeof(garbage); i++)
		garbage[i] = (uint8_t)((i * 2654435761u + seed * 40503u) >> 13);
	in_folder(t, name, path);
	assert_int_equal(stat(path, &st), 0);
	switch (how) {
	case TRUNCATED:
		assert_int_equal(truncate(path, st.st_size * (seed % 9) / 9), 0);
		break;
	case GARBAGE_ALL:
		for (off_t at = 0; at < st.st_size; at += (off_t)sizeof(garbage))
			overwrite(t, name, at, garbage, sizeof(garbage));
		break;
	case GARBAGE_PAGE:
		overwrite(t, name, (off_t)(seed % (unsigned)(st.st_size / 4096)) * 4096, garbage,
			  sizeof(garbage));
		break;
	case GARBAGE_MARK:
		overwrite(t, "mark", 0, garbage, 64);
		break;
	default:
		assert_int_equal(unlink(in_folder(t, "mark", path)), 0);
		break;
	}
}

/* Whatever happened: it opens, what it then gives is right, and it takes new entries. */
static void assert_usable(struct test *t)
{
	struct summary_cache *c = open_cache(t);

	count_each(c, 0, 300, 700);
	put(c, 0, 300, 700);
	assert_int_equal(count(c, 0, 300, 700), 300);
	summary_cache_close(&c);
}

static void damage_after_a_clean_close_is_met(void **state)
{
	struct test *t = *state;

	for (unsigned how = 0; how < DAMAGES; how++) {
		for (unsigned seed = 0; seed < 10; seed++) {
			assert_usable(t);
			damage(t, (enum damage)how, seed);
			assert_usable(t);
		}
	}
}

static void damage_after_a_kill_is_met(void **state)
{
	struct test *t = *state;

	for (unsigned how = 0; how < DAMAGES; how++) {
		for (unsigned seed = 0; seed < 40; seed++) {
			put_and_die(t, 0, 300);
			damage(t, (enum damage)how, seed);
			assert_usable(t);
		}
	}
}

/* As a failing disk does it: the mark still fits.  The first bytes of a page say where everything else on it is. */
static void a_flipped_bit_behind_a_clean_mark_is_met(void **state)
{
	struct test *t = *state;
	char path[128];

	in_folder(t, "data.mdb", path);
	for (unsigned round = 0; round < 160; round++) {
		unsigned page = round < 80 ? round % 2 : round * 7919u;
		struct stat st;
		uint8_t byte;
		off_t at;
		int fd;

		assert_usable(t);
		fd = open(path, O_RDWR);
		assert_int_equal(fstat(fd, &st), 0);
		at = (off_t)(page % (unsigned)(st.st_size / 4096)) * 4096 + (round < 80 ? round * 2 : 8 + round % 16);
		assert_int_equal(pread(fd, &byte, 1, at), 1);
		byte ^= (uint8_t)(1u << round % 7);
		assert_int_equal(pwrite(fd, &byte, 1, at), 1);
		assert_int_equal(futimens(fd, (struct timespec[]){ st.st_atim, st.st_mtim }), 0);
		close(fd);
	}
	assert_usable(t);
}

/* Somebody cuts the file off under us: nothing is found, nobody crashes, and the next put makes it anew. */
static void a_file_that_is_cut_off_is_made_anew(void **state)
{
	struct test *t = *state;
	struct summary_cache *c = open_cache(t);
	struct summary_entry e = { key_of(5000), VIEW("a summary"), VIEW("texts") };
	struct oid key = key_of(1);
	char path[128];

	for (unsigned i = 0; i < 4; i++) {
		struct summary_reader r;
		struct view seen;

		in_folder(t, i < 2 ? "records" : "data.mdb", path);
		put(c, 0, 100, 700);
		summary_reader_begin(c, &r);
		assert_true(summary_reader_get(&r, CACHED_SUMMARY, &key, &seen));
		if (i % 2 == 0) /* in the middle of reading, or before */
			summary_reader_end(&r);
		assert_int_equal(truncate(path, 0), 0);
		if (i % 2 == 0)
			summary_reader_begin(c, &r);
		assert_false(summary_reader_get(&r, CACHED_SUMMARY, &key, &seen));
		summary_reader_end(&r);
	}
	put(c, 0, 100, 700);
	assert_int_equal(truncate(path, 0), 0);
	assert_int_equal(summary_cache_put(c, &e, 1, NULL), FAIL_NONE);
	summary_cache_close(&c);
	assert_usable(t);
}

static bool is_in_a_file(struct test *t, const char *text)
{
	char command[200];

	snprintf(command, sizeof(command), "grep -rq '%s' %s", text, t->path);
	return system(command) == 0;
}

static void put_secret(struct summary_cache *c, uint32_t n, const char *text)
{
	struct summary_entry e = { key_of(n), view_str(text), view_str(text), view_str(text) };

	assert_int_equal(summary_cache_put(c, &e, 1, NULL), FAIL_NONE);
}

static void erase(struct summary_cache *c, uint32_t n)
{
	struct oid blob = key_of(n);

	assert_int_equal(summary_cache_erase(c, &blob, 1, NULL), FAIL_NONE);
}

static off_t file_len(struct test *t, const char *name)
{
	struct stat st;
	char path[128];

	assert_int_equal(stat(in_folder(t, name, path), &st), 0);
	return st.st_size;
}

/* Also an earlier value of the entry, and one that was put twice at once. */
static void an_erased_entry_is_in_no_file_and_the_others_stay(void **state)
{
	struct test *t = *state;
	struct summary_cache *c = open_cache(t);
	struct summary_entry twice[] = { { key_of(9000), VIEW("nine hidden owls") }, { key_of(9000), VIEW("ten hidden owls") } };

	put(c, 0, 500, 700);
	put_secret(c, 9000, "seven hidden foxes");
	put(c, 500, 500, 700);
	assert_int_equal(summary_cache_put(c, twice, 2, NULL), FAIL_NONE);
	assert_true(is_in_a_file(t, "hidden"));
	erase(c, 9000);
	erase(c, 9000);
	assert_false(is_in_a_file(t, "hidden"));
	assert_int_equal(count(c, 9000, 1, 700), 0);
	assert_int_equal(count(c, 0, 1000, 700), 1000);
	summary_cache_close(&c);
}

static void an_entry_that_is_put_again_takes_no_space(void **state)
{
	struct test *t = *state;
	struct summary_cache *c = open_cache(t);
	off_t len;

	put(c, 0, 100, 700);
	len = file_len(t, "records");
	put(c, 0, 100, 700);
	assert_int_equal(file_len(t, "records"), len);
	summary_cache_close(&c);
}

/* A process was killed between appending a record and committing its entry. */
static void an_uncommitted_record_is_erased_too(void **state)
{
	struct test *t = *state;
	struct summary_cache *c;

	put_and_die(t, 0, 100);
	overwrite(t, "records", file_len(t, "records"), "hidden foxes", 12);
	c = open_cache(t);
	erase(c, 9000);
	assert_false(is_in_a_file(t, "hidden"));
	assert_int_equal(count(c, 0, 100, 700), 100);
	summary_cache_close(&c);
}

static void a_record_with_a_damaged_length_is_erased_too(void **state)
{
	struct test *t = *state;
	struct summary_cache *c = open_cache(t);

	put_secret(c, 9000, "seven hidden foxes");
	put(c, 0, 100, 700);
	overwrite(t, "records", 8, "\x11", 1);
	erase(c, 9000);
	assert_false(is_in_a_file(t, "hidden"));
	assert_int_equal(count(c, 0, 100, 700), 100);
	summary_cache_close(&c);
}

static void a_damaged_entry_is_erased_with_the_whole_cache(void **state)
{
	struct test *t = *state;
	struct summary_cache *c = open_cache(t);
	struct oid blob = key_of(9000);
	uint8_t file[16 * 4096];
	char path[128];
	ssize_t len;
	size_t at;
	int fd;

	put_secret(c, 9000, "seven hidden foxes");
	fd = open(in_folder(t, "data.mdb", path), O_RDONLY);
	len = read(fd, file, sizeof(file));
	close(fd);
	at = view_search(view_of(file, (size_t)len), 0, view_of(blob.at, OID_LEN));
	assert_in_range(at, 1, len);
	overwrite(t, "data.mdb", (off_t)at + OID_LEN, "\x20", 1); /* the offset of the summary */
	erase(c, 9000);
	assert_false(is_in_a_file(t, "hidden"));
	summary_cache_close(&c);
}

static void a_cache_that_cannot_be_opened_is_erased_too(void **state)
{
	struct test *t = *state;
	struct summary_cache *c = open_cache(t);
	char in_the_way[128];

	put_secret(c, 9000, "seven hidden foxes");
	summary_cache_close(&c);
	assert_int_equal(mkdir(in_folder(t, "mark.new", in_the_way), 0700), 0);
	c = open_cache(t);
	erase(c, 9000);
	assert_false(is_in_a_file(t, "hidden"));
	summary_cache_close(&c);
	assert_int_equal(rmdir(in_the_way), 0);
}

static bool is_odd(void *ctx, const struct oid *blob)
{
	(void)ctx;
	return blob->at[0] % 2;
}

static void a_sweep_reaches_every_entry(void **state)
{
	struct test *t = *state;
	struct summary_cache *c = open_cache(t);

	put(c, 0, 3000, 100);
	put_secret(c, 9001, "seven hidden foxes");
	assert_int_equal(summary_cache_sweep(c, is_odd, NULL, NULL), FAIL_NONE);
	assert_false(is_in_a_file(t, "hidden"));
	for (uint32_t n = 0; n < 3000; n++)
		assert_int_equal(count(c, n, 1, 100), n % 2 == 0);
	summary_cache_close(&c);
}

static void a_flipped_bit_in_a_value_is_not_given_out(void **state)
{
	struct test *t = *state;
	struct summary_cache *c = open_cache(t);
	struct counted found;

	put(c, 7, 1, 700);
	put(c, 8, 1, 700);
	overwrite(t, "records", 200, "damage", 6); /* in the first summary */
	found = count_each(c, 7, 2, 700);
	assert_int_equal(found.summaries, 1);
	assert_int_equal(found.texts, 2);
	put(c, 7, 1, 700);
	assert_int_equal(count(c, 7, 2, 700), 2);
	summary_cache_close(&c);
}

/* As on a full disk; what was there before is there again. */
static void one_that_cannot_be_opened_is_opened_by_a_later_put(void **state)
{
	struct summary_entry entry = { .blob = key_of(3) };
	struct test *t = *state;
	struct summary_cache *c = open_cache(t);
	char in_the_way[128];

	put(c, 0, 100, 700);
	summary_cache_close(&c);
	assert_int_equal(mkdir(in_folder(t, "mark.new", in_the_way), 0700), 0);
	c = open_cache(t);
	assert_int_equal(count(c, 0, 100, 700), 0);
	assert_int_not_equal(summary_cache_put(c, &entry, 1, NULL), FAIL_NONE);
	summary_cache_close(&c);
	c = open_cache(t);
	assert_int_equal(rmdir(in_the_way), 0);
	put(c, 100, 1, 700);
	assert_int_equal(count(c, 0, 101, 700), 101);
	summary_cache_close(&c);
}

static int make(void **state)
{
	struct test *t = mem_zalloc(sizeof(*t));

	snprintf(t->folder, sizeof(t->folder), "/tmp/posthorn-cache-XXXXXX");
	if (!mkdtemp(t->folder))
		return -1;
	snprintf(t->path, sizeof(t->path), "%s/cache", t->folder);
	log_set_level(LOG_ERROR);
	*state = t;
	return 0;
}

/* Their messages were read before the purge. */
static void late_summaries_of_purged_mail_are_refused(void **state)
{
	struct test *t = *state;
	struct summary_cache *c = open_cache(t);
	struct summarizer *s = summarizer_create(c);
	const struct summary_entry late[] = { { key_of(1), VIEW("seven hidden foxes") }, { key_of(2), VIEW("kept") } };

	for (uint32_t n = 0; n < 2000; n++)
		summarizer_keep(s, &(struct summary_entry){ key_of(2 * n + 1), VIEW("seven hidden foxes") });
	summarizer_put(s, late, 1);
	assert_true(is_in_a_file(t, "hidden"));
	summarizer_refuse(s, is_odd, NULL);
	assert_int_equal(summary_cache_sweep(c, is_odd, NULL, NULL), FAIL_NONE);
	summarizer_put(s, late, 2);
	summarizer_destroy(&s);
	assert_true(is_in_a_file(t, "kept"));
	assert_false(is_in_a_file(t, "hidden"));
	summary_cache_close(&c);
}

static int destroy(void **state)
{
	static const char *const names[] = { "records", "data.mdb", "lock.mdb", "mark", "mark.new" };
	struct test *t = *state;
	char path[128];

	for (size_t i = 0; i < sizeof(names) / sizeof(*names); i++)
		unlink(in_folder(t, names[i], path));
	rmdir(t->path);
	rmdir(t->folder);
	mem_free(t);
	return 0;
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		/* First: before each test, cmocka puts its own handler of signals in the place of ours. */
		cmocka_unit_test_setup_teardown(a_file_that_is_cut_off_is_made_anew, make, destroy),
		cmocka_unit_test_setup_teardown(what_is_put_is_read_and_survives_reopening, make, destroy),
		cmocka_unit_test_setup_teardown(an_erased_entry_is_in_no_file_and_the_others_stay, make, destroy),
		cmocka_unit_test_setup_teardown(an_entry_that_is_put_again_takes_no_space, make, destroy),
		cmocka_unit_test_setup_teardown(a_value_that_is_replaced_under_a_reader_is_no_damage, make, destroy),
		cmocka_unit_test_setup_teardown(an_uncommitted_record_is_erased_too, make, destroy),
		cmocka_unit_test_setup_teardown(a_record_with_a_damaged_length_is_erased_too, make, destroy),
		cmocka_unit_test_setup_teardown(a_cache_that_cannot_be_opened_is_erased_too, make, destroy),
		cmocka_unit_test_setup_teardown(a_damaged_entry_is_erased_with_the_whole_cache, make, destroy),
		cmocka_unit_test_setup_teardown(a_sweep_reaches_every_entry, make, destroy),
		cmocka_unit_test_setup_teardown(late_summaries_of_purged_mail_are_refused, make, destroy),
		cmocka_unit_test_setup_teardown(a_value_may_be_put_again_and_be_long, make, destroy),
		cmocka_unit_test_setup_teardown(what_is_asked_for_out_of_order_is_found, make, destroy),
		cmocka_unit_test_setup_teardown(it_grows_while_others_read, make, destroy),
		cmocka_unit_test_setup_teardown(a_killed_process_loses_nothing, make, destroy),
		cmocka_unit_test_setup_teardown(left_open_in_another_boot_it_is_made_anew, make, destroy),
		cmocka_unit_test_setup_teardown(an_earlier_version_is_made_anew, make, destroy),
		cmocka_unit_test_setup_teardown(damage_after_a_clean_close_is_met, make, destroy),
		cmocka_unit_test_setup_teardown(damage_after_a_kill_is_met, make, destroy),
		cmocka_unit_test_setup_teardown(a_flipped_bit_behind_a_clean_mark_is_met, make, destroy),
		cmocka_unit_test_setup_teardown(a_flipped_bit_in_a_value_is_not_given_out, make, destroy),
		cmocka_unit_test_setup_teardown(one_that_cannot_be_opened_is_opened_by_a_later_put, make, destroy),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
