/* What the object store frees, what it keeps, and what still works when the disk is full. */
#include "tests/unit/unit.h"

#include "lib/base/limits.h"
#include "objstore/collect.h"
#include "objstore/writable.h"
#include "tests/unit/store_help.h"

#include "lib/base/banned.h"

#define REF       "refs/mail/a@example.org"
#define OTHER     "refs/mail/b@example.org"
#define PIECE_LEN (64u << 10)
#define LONG_LEN  20000u

static void sweep(struct store_test *t)
{
	struct failure why = { 0 };

	if (objstore_sweep(t->store, &why))
		fail_msg("%s", why.text);
}

static struct objstore_room room(struct store_test *t)
{
	struct objstore_stats s;

	objstore_stats(t->store, &s);
	return s.room;
}

/* Stores an incompressible message of `len` bytes and returns its blob id. */
static struct oid put(struct store_test *t, const char *ref, struct oid *at, size_t len)
{
	uint8_t *octets = mem_alloc(len);
	struct oid id;

	t->rng.rng.fill(&t->rng.rng, octets, len);
	id = object_id(OBJECT_BLOB, view_of(octets, len));
	assert_int_equal(store_put(t->store, ref, at, "1", view_of(octets, len)), FAIL_NONE);
	mem_free(octets);
	return id;
}

static void deleted_mail_comes_back_and_the_log_stays(void **state)
{
	struct store_test *t = *state;
	struct oid at = { 0 }, first, old, new;

	old = put(t, REF, &at, LONG_LEN);
	first = at;
	new = put(t, REF, &at, LONG_LEN);
	assert_int_equal(objstore_checkpoint(t->store, NULL), FAIL_NONE);
	assert_true(objstore_has(t->store, &old));
	sweep(t);
	assert_false(objstore_has(t->store, &old));
	assert_true(objstore_has(t->store, &new));
	assert_true(objstore_has(t->store, &first));
	assert_true(room(t).mail < 2 * LONG_LEN);
	put(t, REF, &at, 3 * LONG_LEN);
	sweep(t);
	sweep(t);
	assert_false(objstore_has(t->store, &new));
	assert_true(objstore_has(t->store, &first));
	free(store_shell(t, "git fsck --strict --full"));
}

static void history_keeps_a_little_that_was_deleted(void **state)
{
	struct store_test *t = *state;
	struct oid at = { 0 }, other = { 0 }, old;
	char *out;

	put(t, OTHER, &other, LONG_LEN);
	old = put(t, REF, &at, 100);
	put(t, REF, &at, 100);
	sweep(t);
	assert_true(objstore_has(t->store, &old));
	assert_true(room(t).history > 100);
	out = store_shell(t, "git log --stat --format=%s " REF " | grep -c deliver");
	assert_string_equal(out, "2\n");
	free(out);
}

static void what_is_pinned_stays(void **state)
{
	struct store_test *t = *state;
	struct oid at = { 0 }, first, old;

	old = put(t, REF, &at, LONG_LEN);
	first = at;
	objstore_pin(t->store, &first, PIN_REQUEST);
	put(t, REF, &at, LONG_LEN);
	sweep(t);
	assert_true(objstore_has(t->store, &old));
	objstore_unpin(t->store, &first, PIN_REQUEST);
	sweep(t);
	assert_false(objstore_has(t->store, &old));
}

static void a_journal_that_is_emptied_early_has_one_spare_segment(void **state)
{
	struct store_test *t = *state;
	struct oid at = { 0 };
	uint64_t journal;

	t->options.piece_len = PIECE_LEN;
	store_reopen(t);
	put(t, REF, &at, 1);
	assert_int_equal(objstore_checkpoint(t->store, NULL), FAIL_NONE);
	housekeepers_work(t->store);
	journal = room(t).journal;
	for (unsigned i = 0; i < 8; i++) {
		put(t, REF, &at, 1);
		assert_int_equal(objstore_checkpoint(t->store, NULL), FAIL_NONE);
		housekeepers_work(t->store);
	}
	assert_int_equal(room(t).journal, journal);
}

static enum fail nothing_free(struct disk *d, struct disk_room *out, struct failure *why)
{
	(void)d;
	(void)why;
	*out = (struct disk_room){ 0, 100u << 20 };
	return FAIL_NONE;
}

static void on_a_full_disk_mail_is_refused_and_deleting_works(void **state)
{
	struct store_test *t = *state;
	struct oid at = { 0 }, none = { 0 }, other = { 0 }, before;
	struct change *c;
	enum fail result = FAIL_NONE;

	t->options.piece_len = PIECE_LEN;
	store_reopen(t);
	put(t, REF, &at, LONG_LEN);
	put(t, OTHER, &other, LONG_LEN);
	assert_int_equal(room(t).held, 4 * PIECE_LEN);
	t->disk->room = nothing_free;
	for (unsigned i = 0; i < 1000 && !result; i++) {
		char text[LONG_LEN] = "";

		snprintf(text, sizeof(text), "%u", i);
		before = at;
		result = store_put(t->store, REF, &at, "1", view_of((uint8_t *)text, sizeof(text)));
	}
	assert_int_equal(result, FAIL_FULL);
	assert_true(oid_equal(&at, &before));
	c = change_create();
	change_move_ref(c, OTHER, &other, &none);
	assert_int_equal(objstore_commit(t->store, c, NULL), FAIL_NONE);
	change_destroy(&c);
	assert_false(objstore_ref(t->store, OTHER, &other));
	sweep(t);
	store_reopen(t);
	assert_false(objstore_ref(t->store, OTHER, &other));
	put(t, REF, &at, LONG_LEN);
}

static uint64_t free_now;

static enum fail as_told(struct disk *d, struct disk_room *out, struct failure *why)
{
	(void)d;
	(void)why;
	*out = (struct disk_room){ free_now, UINT64_C(100) << 30 };
	return FAIL_NONE;
}

static enum fail over_quota(struct disk *d, struct disk_file *f, struct view octets, uint64_t at, struct failure *why)
{
	(void)d;
	(void)f;
	(void)octets;
	(void)at;
	return fail_with(why, FAIL_FULL, "the quota is exceeded");
}

static void free_space_ends_a_full_disk_only_if_writes_work(void **state)
{
	struct store_test *t = *state;
	const struct disk working = *t->disk;
	struct oid at = { 0 };

	free_now = UINT64_C(10) << 30;
	t->disk->room = as_told;
	put(t, REF, &at, 1);
	housekeepers_work(t->store);
	t->disk->write = over_quota;
	for (unsigned i = 0; i < 10 && !t->store->full; i++)
		assert_int_equal(store_put(t->store, REF, &at, "1", VIEW("refused")), FAIL_FULL);
	assert_true(t->store->full);
	free_now *= 2;
	commit_check_space(t->store);
	assert_true(objstore_is_read_only(t->store));
	t->disk->write = working.write;
	commit_check_space(t->store);
	assert_false(objstore_is_read_only(t->store));
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, store_setup, store_teardown)
	const struct CMUnitTest tests[] = {
		TEST(deleted_mail_comes_back_and_the_log_stays),
		TEST(history_keeps_a_little_that_was_deleted),
		TEST(what_is_pinned_stays),
		TEST(a_journal_that_is_emptied_early_has_one_spare_segment),
		TEST(on_a_full_disk_mail_is_refused_and_deleting_works),
		TEST(free_space_ends_a_full_disk_only_if_writes_work),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
