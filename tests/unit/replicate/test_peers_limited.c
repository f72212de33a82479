/* A limited peer can fetch and name only what its own accounts reach (replicate/access.h).  North is the server; south
 * holds only Anna's mail. */
#include "tests/unit/peers_help.h"

#include "mailbox/op.h"

#include "lib/base/banned.h"

#define SECRET  VIEW("Subject: salaries\r\n\r\nconfidential")
#define UNKNOWN VIEW("Subject: salaries\r\n\r\nnobody's mail") /* no store has it */
#define OWN     VIEW("Subject: holidays\r\n\r\nAnna's mail.")  /* as long as SECRET */
#define FORWARD VIEW("Subject: Fwd: pay\r\n\r\nconfidential")  /* the body of SECRET */
#define HEADER  21u                                            /* bytes of each */

static struct oid id_of(struct view text)
{
	return object_id(OBJECT_BLOB, text);
}

static struct oid piece_of(struct view text)
{
	return id_of(view_from(text, HEADER));
}

static struct parts *cut(struct view text)
{
	return parts_create(text, &(struct parts_range){ .at = HEADER, .len = text.len - HEADER }, 1);
}

/* Takes ownership of `parts`, which may be NULL. */
static struct op *delivery(struct view text, struct parts *parts)
{
	struct op *op = op_create(OP_DELIVER);

	op_add_message(op, blob_create(text), 1000, 0, NULL, 0);
	op->messages[0].parts = parts;
	return op;
}

/* Consumes the op.  A side that `forgets` stores none of the blobs. */
static struct oid commit(struct side *s, struct view user, struct op *op)
{
	struct change *c = change_create();
	struct home *was = NULL, *is;
	char ref[REF_NAME_MAX + 1];
	struct op_result result;
	struct oid head;

	assert_int_equal(home_load_user(&s->source, user, &was, NULL), FAIL_NONE);
	was = was ? was : home_empty();
	op->author = user;
	op->node = VIEW("node");
	op->lane = s->lane;
	op->seed.at[0] = (uint8_t)++s->world->seed;
	assert_int_equal(home_apply(was, &s->source, op, &is, c, &result, NULL), FAIL_NONE);
	while (s->forgets && c->n_blobs)
		blob_unref(&c->blobs[--c->n_blobs]);
	head = *home_commit(is);
	home_ref_name(user, ref);
	change_move_ref(c, ref, home_commit(was), &head);
	assert_int_equal(objstore_commit(s->files->store, c, NULL), FAIL_NONE);
	arena_finish(&result.arena);
	change_destroy(&c);
	home_unref(&was);
	home_unref(&is);
	op_unref(&op);
	return head;
}

static int setup(void **state)
{
	world_setup(state);
	north(*state)->peer_limited = true;
	north(*state)->holds_only = ANNA;
	return 0;
}

/* Fetching. -------------------------------------------------------------------------------------------------------- */

static void need_done(struct need *n)
{
	(void)n;
}

/* Returns whether south gets the object, and the bytes of north's answer. */
static bool south_gets(struct world *w, struct oid id, uint64_t *answer_len)
{
	const uint64_t before = north(w)->octets;
	bool came = false;
	struct need need = { .ids = &id, .came = &came, .n = 1, .done = need_done };

	peers_need(south(w)->peers, &need);
	world_settle(w);
	*answer_len = north(w)->octets - before;
	return came;
}

static void another_users_objects_do_not_exist_for_it(void **state)
{
	struct world *w = *state;
	struct parts *parts = cut(SECRET);
	const struct oid forbidden[] = { commit(north(w), BEN, delivery(SECRET, NULL)), id_of(SECRET), parts->id,
					 piece_of(SECRET) };
	uint64_t absent_len, len;

	(void)commit(north(w), BEN, delivery(SECRET, parts));
	(void)commit(north(w), ANNA, delivery(OWN, cut(OWN)));
	(void)side_deliver(north(w), ANNA, 100, 10);
	world_link(w);
	world_settle(w);
	assert_false(south_gets(w, id_of(UNKNOWN), &absent_len));
	for (size_t i = 0; i < sizeof(forbidden) / sizeof(forbidden[0]); i++) {
		assert_true(objstore_has(north(w)->files->store, &forbidden[i]));
		assert_false(south_gets(w, forbidden[i], &len));
		assert_int_equal(len, absent_len);
	}
	assert_true(south_gets(w, piece_of(OWN), &len));
	(void)commit(north(w), ANNA, delivery(SECRET, cut(SECRET)));
	assert_true(south_gets(w, piece_of(SECRET), &len));
}

/* Naming. ---------------------------------------------------------------------------------------------------------- */

/* North fetches the state that the op makes on south.  Returns it, or NULL if the fetch fails. */
static const struct fetched *offer(struct world *w, struct op *op)
{
	const struct oid head = commit(south(w), ANNA, op);
	const unsigned before = north(w)->n_fetched;

	if (!north(w)->link)
		world_link(w);
	north(w)->busy = true;
	world_settle(w);
	side_fetch(north(w), ANNA, &head);
	world_settle(w);
	return north(w)->n_fetched > before ? north(w)->fetched[before] : NULL;
}

static void a_guessed_body_is_as_unproven_as_an_absent_one(void **state)
{
	struct world *w = *state;
	struct parts *parts = cut(SECRET);
	const struct oid unproven[] = { id_of(SECRET), id_of(UNKNOWN), parts->id };
	const struct oid own = id_of(OWN);
	const struct fetched *f;

	(void)commit(north(w), BEN, delivery(SECRET, NULL));
	(void)commit(north(w), BEN, delivery(SECRET, parts_ref(parts)));
	(void)commit(north(w), ANNA, delivery(OWN, NULL));
	south(w)->forgets = true;
	(void)commit(south(w), ANNA, delivery(SECRET, NULL));
	(void)commit(south(w), ANNA, delivery(SECRET, parts));
	(void)commit(south(w), ANNA, delivery(OWN, NULL));
	f = offer(w, delivery(UNKNOWN, NULL));
	assert_non_null(f);
	for (size_t i = 0; i < sizeof(unproven) / sizeof(unproven[0]); i++)
		assert_non_null(oid_set_find(&f->unproven, &unproven[i]));
	assert_null(oid_set_find(&f->unproven, &own));
	assert_int_equal(f->objects->n_blobs, 1);
	assert_false(side_is_partial(north(w), ANNA));
}

static void an_amended_state_keeps_its_trees_without_its_commit(void **state)
{
	struct world *w = *state;
	struct fetched *f = (struct fetched *)offer(w, delivery(OWN, NULL));
	const size_t n = f->objects->n_objects;
	const struct oid amendment = change_add(f->objects, OBJECT_COMMIT, VIEW("amendment"));

	assert_non_null(fetched_find(f, &f->commit));
	fetched_drop_commits(f, &amendment);
	assert_null(fetched_find(f, &f->commit));
	assert_non_null(fetched_find(f, &amendment));
	assert_int_equal(f->objects->n_objects, n);
	for (size_t i = 0; i < n; i++)
		assert_ptr_equal(fetched_find(f, &f->objects->objects[i].id), &f->objects->objects[i]);
}

static void a_body_that_it_sends_is_proven(void **state)
{
	struct world *w = *state;
	const struct fetched *f;

	(void)commit(north(w), BEN, delivery(SECRET, cut(SECRET)));
	f = offer(w, delivery(SECRET, cut(SECRET)));
	assert_non_null(f);
	assert_int_equal(f->unproven.n, 0);
}

/* As after a purge, while the cache of what the account reaches is older. */
static void a_reached_piece_that_is_gone_is_fetched_again(void **state)
{
	struct world *w = *state;
	const struct fetched *f;

	north(w)->forgets = true;
	(void)commit(north(w), ANNA, delivery(SECRET, cut(SECRET)));
	f = offer(w, delivery(FORWARD, cut(FORWARD)));
	assert_non_null(f);
	assert_int_equal(f->unproven.n, 0);
}

static void a_false_message_id_is_refused(void **state)
{
	assert_int_equal(SECRET.len, OWN.len);
	assert_null(offer(*state, delivery(SECRET, cut(OWN))));
	assert_int_equal(north(*state)->fetches_broken, 1);
}

/* North is offered OWN with the pieces of `text`.  It must refuse the tree, before it asks for any piece. */
static void assert_pieces_are_refused(struct world *w, struct view text)
{
	const struct oid piece = piece_of(text);

	north(w)->peer_limited = false; /* or the proof of the message's id would catch it too */
	assert_null(offer(w, delivery(OWN, cut(text))));
	assert_false(objstore_has(north(w)->files->store, &piece));
}

static void pieces_shorter_than_their_message_are_refused(void **state)
{
	assert_pieces_are_refused(*state, view_head(OWN, OWN.len - 1));
}

static void pieces_longer_than_their_message_are_refused(void **state)
{
	assert_pieces_are_refused(*state, UNKNOWN);
}

static struct op *queued(void)
{
	struct op *op = op_create(OP_RECORD);

	op->target = VIEW(".queue-0");
	op->name = VIEW("0");
	op->edits = VIEW("+from <>\n");
	return op;
}

static void a_guessed_attachment_of_a_record_is_refused(void **state)
{
	struct world *w = *state;
	struct op *op = queued();

	(void)commit(north(w), BEN, delivery(SECRET, NULL));
	op_add_message(op, blob_create(SECRET), 0, 0, NULL, 0);
	south(w)->forgets = true;
	assert_null(offer(w, op));
}

static void a_guessed_id_in_a_record_is_refused(void **state)
{
	struct world *w = *state;
	const struct oid id = id_of(SECRET);
	struct op *op = queued();
	char edits[64];

	(void)commit(north(w), BEN, delivery(SECRET, NULL));
	(void)snprintf(edits, sizeof(edits), "+blob %s\n", oid_hex(&id).s);
	op->edits = view_str(edits);
	assert_null(offer(w, op));
}

static void an_interrupted_upload_is_resumed(void **state)
{
	struct world *w = *state;
	struct oid head;

	(void)side_deliver(south(w), ANNA, 12, MB / 2);
	head = side_deliver(south(w), ANNA, 12, MB / 2);
	world_link(w);
	world_settle(w);
	side_fetch(north(w), ANNA, &head);
	w->step_octets = MB / 4;
	while (south(w)->octets < 10 * MB)
		assert_true(world_step(w));
	world_cut(w);
	world_settle(w);
	assert_int_equal(north(w)->fetches_whole, 0);
	assert_int_equal(objstore_checkpoint(north(w)->files->store, NULL), FAIL_NONE);
	world_link(w);
	world_settle(w);
	side_fetch(north(w), ANNA, &head);
	world_settle(w);
	assert_int_equal(side_count(north(w), ANNA), 24);
	assert_true(south(w)->octets < 15 * MB);
}

/* A server learns a limited node's lane only from its HELLO. */
static void it_reconnects_if_its_lane_changes_during_the_handshake(void **state)
{
	struct world *w = *state;

	world_cut(w);
	south(w)->is_limited = true;
	world_link(w);
	south(w)->lane += 2;
	peers_directory_moved(south(w)->peers);
	world_settle(w);
	assert_true(link_is_over(south(w)->link));
	world_cut(w);
	world_link(w);
	world_settle(w);
	assert_false(link_is_over(south(w)->link));
	assert_int_equal(link_lane(north(w)->link), south(w)->lane);
}

#define CLAIM(name) cmocka_unit_test_setup_teardown(name, setup, world_teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		CLAIM(another_users_objects_do_not_exist_for_it),
		CLAIM(a_guessed_body_is_as_unproven_as_an_absent_one),
		CLAIM(an_amended_state_keeps_its_trees_without_its_commit),
		CLAIM(a_body_that_it_sends_is_proven),
		CLAIM(a_reached_piece_that_is_gone_is_fetched_again),
		CLAIM(a_false_message_id_is_refused),
		CLAIM(pieces_shorter_than_their_message_are_refused),
		CLAIM(pieces_longer_than_their_message_are_refused),
		CLAIM(a_guessed_attachment_of_a_record_is_refused),
		CLAIM(a_guessed_id_in_a_record_is_refused),
		CLAIM(an_interrupted_upload_is_resumed),
		CLAIM(it_reconnects_if_its_lane_changes_during_the_handshake),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
