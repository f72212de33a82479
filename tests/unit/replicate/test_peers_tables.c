/* Replication between two nodes: data that accompanies a state besides its messages, and partial states. */
#include "mailbox/state.h"
#include "replicate/peers_state.h"
#include "tests/merge/tables.h"
#include "tests/unit/peers_help.h"

#include "lib/base/banned.h"

/* Tables. ---------------------------------------------------------------------------------------------------------- */

static struct home *load(struct side *s)
{
	struct oid head = side_head(s, ANNA);
	struct failure why;
	struct home *h;

	if (home_load(&s->source, &head, &h, &why) != FAIL_NONE)
		fail_msg("%s", why.text);
	return h;
}

static struct oid put_record(struct side *s, const struct table_edit *e)
{
	struct home *was = load(s), *is;
	struct change *c = change_create();
	struct failure why;
	struct oid head;
	char ref[REF_NAME_MAX + 1];

	is = table_edit(was, &s->source, s->lane, e, c);
	head = *home_commit(is);
	home_ref_name(ANNA, ref);
	change_move_ref(c, ref, home_commit(was), &head);
	if (objstore_commit(s->files->store, c, &why) != FAIL_NONE)
		fail_msg("%s", why.text);
	change_destroy(&c);
	home_unref(&was);
	home_unref(&is);
	return head;
}

/* Creates n records, as a later version would, each with a blob of `len` bytes. */
static struct oid make_records(struct side *s, unsigned n, size_t len)
{
	char *octets = mem_zalloc(len + 1);
	struct rng_seeded rng;
	struct oid head = { { 0 } };

	rng_seed(&rng, len);
	for (unsigned i = 0; i < n; i++) {
		char name[16];

		snprintf(name, sizeof(name), "%u", i);
		for (size_t k = 0; k < len; k++)
			octets[k] = (char)(' ' + rng_below(&rng.rng, 90));
		head = put_record(s, &(struct table_edit){ ".queue", name, "to", name, octets });
	}
	mem_free(octets);
	return head;
}

static void assert_same_table(struct world *w, size_t least)
{
	struct buf told[2];

	for (unsigned i = 0; i < 2; i++) {
		struct home *h = load(&w->sides[i]);

		buf_init(&told[i], OBJECT_LEN_MAX);
		table_tell(h, &w->sides[i].source, ".queue", &told[i]);
		home_unref(&h);
	}
	assert_true(told[0].len >= least);
	assert_true(view_equal(buf_view(&told[0]), buf_view(&told[1])));
	buf_finish(&told[0]);
	buf_finish(&told[1]);
}

static void a_table_that_nobody_knows_comes_with_its_octets(void **state)
{
	struct world *w = *state;
	struct oid head;
	uint64_t before;

	side_deliver(north(w), ANNA, 3, 1000);
	head = make_records(north(w), 20, 1000);
	link_and_fetch(w, &head);
	world_settle(w);
	assert_same_table(w, 20000);
	assert_int_equal(objstore_checkpoint(south(w)->files->store, NULL), FAIL_NONE);
	free(store_shell(south(w)->files, "git fsck --strict"));
	side_reopen(south(w));
	world_cut(w);
	assert_same_table(w, 20000);
	head = make_records(north(w), 1, 2000);
	before = octets_of(w);
	link_and_fetch(w, &head);
	world_settle(w);
	assert_same_table(w, 21000);
	assert_true(octets_of(w) - before < 9000); /* the diff and the greeting, not all 20 */
}

/* Deleted mail. */

static struct oid change(struct side *s, enum op_kind kind, const char *name, const char *target)
{
	static struct uid_range all = { 1, UID_LAST };
	struct home *was = load(s), *is = NULL;
	struct change *c = change_create();
	struct op *op = op_create(kind);
	struct op_result result;
	struct failure why;
	struct oid head;
	char ref[REF_NAME_MAX + 1];

	op->name = view_str(name);
	op->target = view_str(target);
	op->author = ANNA;
	op->lane = s->lane;
	op->uids = &all;
	op->n_uids = 1;
	op->flags = FLAG_DELETED;
	op->on = true;
	if (home_apply(was, &s->source, op, &is, c, &result, &why) != FAIL_NONE)
		fail_msg("%s", why.text);
	head = *home_commit(is);
	home_ref_name(ANNA, ref);
	change_move_ref(c, ref, home_commit(was), &head);
	if (objstore_commit(s->files->store, c, &why) != FAIL_NONE)
		fail_msg("%s", why.text);
	arena_finish(&result.arena);
	change_destroy(&c);
	op_unref(&op);
	home_unref(&was);
	home_unref(&is);
	return head;
}

/* Returns the total bytes of the messages that are present. */
static uint64_t read_all(struct side *s, struct mailbox *m)
{
	struct mailbox_cursor c;
	struct message msg;
	struct failure why;
	uint64_t octets = 0;

	mailbox_seek_uid(m, 1, &c);
	while (mailbox_next(&c, &s->source, &msg, NULL, &why) == FAIL_NONE) {
		struct buf b;

		buf_init(&b, OBJECT_LEN_MAX);
		assert_int_equal(objstore_read(s->files->store, &msg.blob, NULL, &b, &why), FAIL_NONE);
		assert_int_equal(b.len, msg.size);
		octets += b.len;
		buf_finish(&b);
	}
	return octets;
}

static void deleted_mail_comes_with_its_octets(void **state)
{
	struct world *w = *state;
	struct deleted_mailboxes *gone = NULL;
	struct mailbox *m = NULL, *deleted = NULL;
	struct failure why;
	struct home *h;
	struct oid head;
	int64_t time;

	side_deliver(north(w), ANNA, 40, 1000);
	change(north(w), OP_CREATE, "Old letters", "");
	change(north(w), OP_COPY, "INBOX", "Old letters");
	change(north(w), OP_CREATE, "From", "");
	change(north(w), OP_CREATE, "To", "");
	change(north(w), OP_COPY, "INBOX", "From");
	change(north(w), OP_MOVE, "From", "To");
	change(north(w), OP_FLAGS, "INBOX", "");
	change(north(w), OP_EXPUNGE, "INBOX", "");
	side_deliver(north(w), ANNA, 2, 500);
	head = change(north(w), OP_DELETE, "Old letters", "");
	link_and_fetch(w, &head);
	world_settle(w);
	assert_int_equal(objstore_checkpoint(south(w)->files->store, NULL), FAIL_NONE);
	free(store_shell(south(w)->files, "git fsck --strict"));
	side_reopen(south(w));
	h = load(south(w));
	assert_int_equal(home_find(h, &south(w)->source, VIEW("INBOX"), &m, &why), FAIL_NONE);
	assert_int_equal(read_all(south(w), m), 1000);
	assert_int_equal(mailbox_deleted(m, &south(w)->source, &deleted, &why), FAIL_NONE);
	assert_int_equal(read_all(south(w), deleted), 40000);
	assert_int_equal(home_find(h, &south(w)->source, VIEW("From"), &m, &why), FAIL_NONE);
	assert_int_equal(mailbox_deleted(m, &south(w)->source, &deleted, &why), FAIL_NONE);
	assert_int_equal(mailbox_load(deleted, &south(w)->source, &why), FAIL_NONE);
	assert_int_equal(deleted->top->messages, 40);
	assert_int_equal(read_all(south(w), deleted), 0); /* names only */
	assert_int_equal(home_deleted(h, &south(w)->source, &gone, &why), FAIL_NONE);
	assert_int_equal(deleted_mailboxes_count(gone), 1);
	assert_int_equal(deleted_mailbox(gone, 0, &south(w)->source, &m, &time, &why), FAIL_NONE);
	assert_int_equal(read_all(south(w), m), 40000);
	deleted_mailboxes_destroy(&gone);
	home_unref(&h);
}

/* Record blobs arrive after the state, as messages do; trees may be stored before it. */
static void of_a_large_table_the_records_come_first(void **state)
{
	struct world *w = *state;
	struct oid head;

	side_deliver(north(w), ANNA, 300, 100);
	head = make_records(north(w), 100, 100000);
	south(w)->held_max = 10000;
	side_reopen(south(w));
	link_and_fetch(w, &head);
	while (south(w)->fetches_whole == 0)
		assert_true(world_step(w));
	assert_true(side_is_partial(south(w), ANNA));
	assert_int_equal(objstore_checkpoint(south(w)->files->store, NULL), FAIL_NONE);
	world_settle(w);
	assert_false(side_is_partial(south(w), ANNA));
	assert_same_table(w, 100 * 100000);
}

static void a_state_that_is_refused_keeps_no_other_from_coming(void **state)
{
	struct world *w = *state;
	struct oid head = side_deliver(north(w), ANNA, 90, 100000);

	south(w)->refuses = true;
	link_and_fetch(w, &head);
	world_settle(w);
	assert_int_equal(south(w)->fetches_whole, 1);
	south(w)->refuses = false;
	side_fetch(south(w), ANNA, &head);
	world_settle(w);
	assert_false(side_is_partial(south(w), ANNA));
	assert_int_equal(side_count(south(w), ANNA), 90);
}

static void a_state_comes_without_a_message_that_the_peer_lacks(void **state)
{
	struct world *w = *state;
	uint64_t seed = w->seed;
	struct oid head;

	north(w)->forgets = true;
	side_deliver(north(w), ANNA, 1, 1000);
	north(w)->forgets = false;
	head = side_deliver(north(w), ANNA, 9, 1000);
	link_and_fetch(w, &head);
	world_settle(w);
	assert_int_equal(south(w)->downs, 0);
	assert_int_equal(south(w)->fetches_whole, 1);
	assert_true(side_is_partial(south(w), ANNA));
	w->seed = seed;
	side_deliver(north(w), BEN, 1, 1000); /* the same bytes: now it has them */
	w->now_ms += 60000;
	peers_tick(south(w)->peers);
	world_settle(w);
	assert_false(side_is_partial(south(w), ANNA));
	assert_int_equal(side_count(south(w), ANNA), 10);
}

/* (F4) */
static void the_ref_stays_until_a_state_that_may_lack_is_taken_in(void **state)
{
	struct world *w = *state;
	struct oid head = side_deliver(north(w), ANNA, 90, 100000);

	link_and_fetch(w, &head);
	while (south(w)->fetches_whole == 0)
		assert_true(world_step(w));
	head = side_deliver(north(w), ANNA, 1, 1000);
	side_fetch(south(w), ANNA, &head);
	south(w)->busy = true;
	world_settle(w);
	assert_int_equal(south(w)->fetches_whole, 2);
	assert_true(side_is_partial(south(w), ANNA));
	south(w)->busy = false;
	world_settle(w);
	assert_false(side_is_partial(south(w), ANNA));
	assert_int_equal(side_count(south(w), ANNA), 91);
}

static void a_state_that_may_lack_is_not_handed_over_without_the_ref(void **state)
{
	struct world *w = *state;
	struct oid head = side_deliver(north(w), ANNA, 1, 1000), none = { { 0 } };
	struct fetched *f = fetched_create(south(w)->files->store, &head, &none);

	f->doubted = true;
	world_link(w);
	while (south(w)->ups == south(w)->downs)
		assert_true(world_step(w));
	peers_fetch(south(w)->peers, south(w)->slot, ANNA, f);
	world_settle(w);
	assert_int_equal(south(w)->fetches_whole, 0);
	assert_int_equal(south(w)->fetches_broken, 1);
	side_fetch(south(w), ANNA, &head);
	world_settle(w);
	assert_int_equal(side_count(south(w), ANNA), 1);
}

/* An action to run during south's garbage collection, between its scan and its write. */
static struct {
	struct world *world; /* NULL: nothing */
	enum fail (*open)(struct disk *d, const char *path, unsigned how, struct disk_file **out, struct failure *why);
} meanwhile;

static enum fail open_pack_late(struct disk *d, const char *path, unsigned how, struct disk_file **out,
				struct failure *why)
{
	struct world *w = meanwhile.world;

	if (w && strstr(path, "new-pack")) {
		struct oid head;

		meanwhile.world = NULL;
		do {
			assert_true(world_step(w));
			head = side_head(south(w), ANNA);
		} while (oid_is_none(&head) || south(w)->peers->jobs);
	}
	return meanwhile.open(d, path, how, out, why);
}

/* A message that was removed here, and that a peer's state references again, is present until the collection. */
static void what_a_collection_leaves_out_while_a_state_comes_is_fetched(void **state)
{
	static const struct oid none;
	struct world *w = *state;
	struct store_test *files = south(w)->files;
	struct change *c = change_create();
	struct oid head, ben = side_deliver(south(w), BEN, 1, 1000);

	change_move_ref(c, "refs/mail/ben@example.org", &ben, &none);
	assert_int_equal(objstore_commit(files->store, c, NULL), FAIL_NONE);
	change_destroy(&c);
	(void)side_deliver(south(w), VIEW("carl@example.org"), 1, 1000);
	(void)side_deliver(north(w), ANNA, 90, 100000);
	w->seed = 0;
	head = side_deliver(north(w), ANNA, 1, 1000); /* same bytes as Ben's message */
	w->step_octets = 100000;
	link_and_fetch(w, &head);
	meanwhile.world = w;
	meanwhile.open = files->disk->open;
	files->disk->open = open_pack_late;
	assert_int_equal(objstore_checkpoint(files->store, NULL), FAIL_NONE);
	assert_null(meanwhile.world);
	assert_true(side_is_partial(south(w), ANNA));
	world_settle(w);
	assert_false(side_is_partial(south(w), ANNA));
	assert_int_equal(side_count(south(w), ANNA), 91);
}

/* A fetch removes the ref only if the ref still has the value that this fetch set. */
static void no_two_fetches_move_the_ref_alike(void **state)
{
	struct world *w = *state;
	struct fetch one = {
		.store = south(w)->files->store, .user = "anna@example.org", .phase = FETCH_FILL, .number = 1
	};
	struct fetch other = one;
	struct change *changes[] = { change_create(), change_create() };

	other.number = 2;
	partial_move(&one, changes[0]);
	partial_move(&other, changes[1]);
	assert_false(oid_equal(&one.partial, &other.partial));
	change_destroy(&changes[0]);
	change_destroy(&changes[1]);
}

static void a_state_that_the_peer_lacks_is_told_as_such(void **state)
{
	struct world *w = *state;
	struct oid nowhere = { { 1, 2, 3 } };

	link_and_fetch(w, &nowhere);
	world_settle(w);
	assert_int_equal(south(w)->fetches_broken, 1);
	assert_false(link_is_over(south(w)->link));
}

static void what_goes_on_and_cannot_is_told_to_nobody(void **state)
{
	struct world *w = *state;
	struct oid head = side_deliver(north(w), ANNA, 90, 100000), empty = { { 0 } };
	char ref[REF_NAME_MAX + 1];

	link_and_fetch(w, &head);
	while (south(w)->fetches_whole == 0)
		assert_true(world_step(w));
	world_cut(w);
	side_run(south(w));
	/* North has forgotten the user meanwhile. */
	home_ref_name(ANNA, ref);
	{
		struct change *c = change_create();

		change_move_ref(c, ref, &head, &empty);
		assert_int_equal(objstore_commit(north(w)->files->store, c, NULL), FAIL_NONE);
		change_destroy(&c);
		assert_int_equal(objstore_checkpoint(north(w)->files->store, NULL), FAIL_NONE);
	}
	world_link(w);
	world_settle(w);
	assert_int_equal(south(w)->fetches_broken, 0);
	assert_true(side_is_partial(south(w), ANNA));
	assert_false(link_is_over(south(w)->link));
}

/* (F1) One user's messages are in transit when another user's state is requested, at any moment. */
static void a_fetch_comes_in_between_the_messages_of_another(void **state)
{
	struct world *w = *state;

	for (unsigned steps = 0; steps < 30; steps += 3) {
		struct oid anna = side_deliver(north(w), ANNA, 12, 800000), ben = side_deliver(north(w), BEN, 1, 1000);

		world_link(w);
		world_settle(w);
		side_fetch(south(w), ANNA, &anna);
		for (unsigned i = 0; i < steps; i++)
			(void)world_step(w);
		side_fetch(south(w), BEN, &ben);
		world_settle(w);
		assert_false(link_is_over(south(w)->link));
		assert_false(side_is_partial(south(w), ANNA));
		assert_int_equal(side_count(south(w), BEN), steps / 3 + 1);
		world_cut(w);
	}
	assert_int_equal(side_count(south(w), ANNA), 120);
}

static void the_newest_of_many_directories_is_fetched(void **state)
{
	struct world *w = *state;
	struct oid at = { { 0 } };

	world_link(w);
	world_settle(w);
	for (unsigned i = 0; i < 50; i++) {
		char text[16];

		(void)snprintf(text, sizeof(text), "%u", i);
		assert_int_equal(store_put(north(w)->files->store, DIRECTORY_REF, &at, "x", view_str(text)), FAIL_NONE);
		peers_directory_moved(north(w)->peers);
	}
	world_settle(w);
	assert_oid(link_directory(south(w)->link), &at);
	assert_true(south(w)->directories >= 1 && south(w)->directories <= 3);
}

/* A restored node must learn the lane assignments before it receives mail from the peer, not a tick later. */
static void the_directory_that_a_greeting_names_is_fetched_at_once(void **state)
{
	struct world *w = *state;
	struct oid at = { { 0 } };

	assert_int_equal(store_put(north(w)->files->store, DIRECTORY_REF, &at, "x", VIEW("1")), FAIL_NONE);
	world_link(w);
	world_settle(w);
	assert_int_equal(south(w)->directories, 1);
}

/* As if another link had delivered the directory meanwhile. */
static void a_directory_that_moves_between_the_greetings_is_told(void **state)
{
	struct world *w = *state;
	struct oid at[2] = { 0 };

	assert_int_equal(store_put(north(w)->files->store, DIRECTORY_REF, &at[0], "x", VIEW("1")), FAIL_NONE);
	world_link(w);
	assert_int_equal(store_put(south(w)->files->store, DIRECTORY_REF, &at[1], "x", VIEW("1")), FAIL_NONE);
	assert_oid(&at[1], &at[0]);
	peers_directory_moved(south(w)->peers);
	world_settle(w);
	assert_oid(link_directory(north(w)->link), &at[1]);
	assert_oid(link_directory(south(w)->link), &at[0]);
}

int main(void)
{
	static const struct CMUnitTest tests[] = {
#define CLAIM(f) cmocka_unit_test_setup_teardown(f, world_setup, world_teardown)
		CLAIM(a_table_that_nobody_knows_comes_with_its_octets),
		CLAIM(deleted_mail_comes_with_its_octets),
		CLAIM(of_a_large_table_the_records_come_first),
		CLAIM(a_state_that_is_refused_keeps_no_other_from_coming),
		CLAIM(a_state_comes_without_a_message_that_the_peer_lacks),
		CLAIM(the_ref_stays_until_a_state_that_may_lack_is_taken_in),
		CLAIM(a_state_that_may_lack_is_not_handed_over_without_the_ref),
		CLAIM(what_a_collection_leaves_out_while_a_state_comes_is_fetched),
		CLAIM(no_two_fetches_move_the_ref_alike),
		CLAIM(a_state_that_the_peer_lacks_is_told_as_such),
		CLAIM(what_goes_on_and_cannot_is_told_to_nobody),
		CLAIM(a_fetch_comes_in_between_the_messages_of_another),
		CLAIM(the_newest_of_many_directories_is_fetched),
		CLAIM(the_directory_that_a_greeting_names_is_fetched_at_once),
		CLAIM(a_directory_that_moves_between_the_greetings_is_told),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
