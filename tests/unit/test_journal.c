/* The journal's spare segments: who waits for one, and for how long. */
#include "unit.h"

#include <sched.h>
#include <unistd.h>

#include "lib/base/mem.h"
#include "objstore/spares.h"

#include "lib/base/banned.h"

struct journal_test {
	char path[64];
	struct disk *disk;
	struct rng_seeded rng;
	struct journal journal;
	pthread_mutex_t lock;
	pthread_cond_t moved;
	unsigned begun; /* segments that were begun to be made */
	bool got;       /* whoever waited for a spare one has it */
};

static struct journal_test *test;
static enum fail (*reserve_really)(struct disk *d, struct disk_file *f, uint64_t len, bool *kept, struct failure *why);

static bool is_waited_for(struct journal *j)
{
	bool waited;

	pthread_mutex_lock(&j->lock);
	waited = j->spare_wanted > 0;
	pthread_mutex_unlock(&j->lock);
	return waited;
}

/* The first segment is made once somebody waits for it, the second once he has it. */
static enum fail reserve(struct disk *d, struct disk_file *f, uint64_t len, bool *kept, struct failure *why)
{
	struct journal_test *t = test;
	unsigned number;

	pthread_mutex_lock(&t->lock);
	number = ++t->begun;
	pthread_cond_broadcast(&t->moved);
	while (number == 2 && !t->got)
		pthread_cond_wait(&t->moved, &t->lock);
	pthread_mutex_unlock(&t->lock);
	while (number == 1 && !is_waited_for(&t->journal))
		sched_yield();
	return reserve_really(d, f, len, kept, why);
}

static int setup(void **state)
{
	struct journal_test *t = test = mem_zalloc(sizeof(*t));

	snprintf(t->path, sizeof(t->path), "/tmp/posthorn-test-XXXXXX");
	assert_non_null(mkdtemp(t->path));
	rng_seed(&t->rng, 1);
	pthread_mutex_init(&t->lock, NULL);
	pthread_cond_init(&t->moved, NULL);
	assert_int_equal(disk_open_folder(t->path, &t->disk, NULL), FAIL_NONE);
	assert_int_equal(t->disk->make_folder(t->disk, "journal", NULL), FAIL_NONE);
	assert_int_equal(journal_open(&t->journal, t->disk, &t->rng.rng, &(struct journal_lens){ 1u << 20, 0 }, 0, NULL, NULL,
				      NULL),
			 FAIL_NONE);
	reserve_really = t->disk->reserve;
	t->disk->reserve = reserve;
	*state = t;
	return 0;
}

static int teardown(void **state)
{
	struct journal_test *t = *state;
	char command[128];

	journal_close(&t->journal);
	t->disk->close_disk(&t->disk);
	pthread_mutex_destroy(&t->lock);
	pthread_cond_destroy(&t->moved);
	snprintf(command, sizeof(command), "rm -rf %s", t->path);
	assert_int_equal(system(command), 0);
	mem_free(t);
	return 0;
}

static void *make_ahead(void *arg)
{
	struct journal_test *t = arg;

	assert_int_equal(spares_make_ahead(&t->journal, true, NULL), FAIL_NONE);
	return NULL;
}

/* The committer waited until all that are made ahead were there, which takes seconds for each. */
static void nobody_waits_for_more_than_one(void **state)
{
	struct journal_test *t = *state;
	pthread_t thread;

	t->journal.filled = 2; /* busy: three spare ones are wanted */
	assert_int_equal(pthread_create(&thread, NULL, make_ahead, t), 0);
	pthread_mutex_lock(&t->lock);
	while (!t->begun)
		pthread_cond_wait(&t->moved, &t->lock);
	pthread_mutex_unlock(&t->lock);
	assert_int_equal(spares_make(&t->journal, &(struct spare_want){ 0 }, NULL), FAIL_NONE);
	pthread_mutex_lock(&t->lock);
	t->got = true;
	pthread_cond_broadcast(&t->moved);
	pthread_mutex_unlock(&t->lock);
	pthread_join(thread, NULL);
	assert_int_equal(t->begun, 3);
}

static void *remove_spares(void *arg)
{
	struct journal_test *t = arg;

	while (!__atomic_load_n(&t->got, __ATOMIC_RELAXED))
		if (!spares_remove_extra(&t->journal))
			sched_yield();
	return NULL;
}

/* The collector removes spare segments when the disk is nearly full. */
static void a_segment_that_is_created_for_a_rotation_is_not_removed_first(void **state)
{
	struct journal_test *t = *state;
	enum fail f = FAIL_NONE;
	pthread_t thread;

	t->disk->reserve = reserve_really;
	t->journal.segment_len = 4 * BLOCK_LEN;
	assert_int_equal(pthread_create(&thread, NULL, remove_spares, t), 0);
	for (unsigned i = 0; i < 200 && f == FAIL_NONE; i++)
		f = journal_rotate(&t->journal, &(struct spare_want){ 0 }, NULL);
	__atomic_store_n(&t->got, true, __ATOMIC_RELAXED);
	pthread_join(thread, NULL);
	assert_int_equal(f, FAIL_NONE);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(nobody_waits_for_more_than_one, setup, teardown),
		cmocka_unit_test_setup_teardown(a_segment_that_is_created_for_a_rotation_is_not_removed_first, setup,
						teardown),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
