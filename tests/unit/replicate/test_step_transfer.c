/* Steps that refer to their messages, and the question whether a peer has a body (replicate/step_transfer.c,
 * copy_check.c). */
#include "tests/unit/peers_help.h"

#include "lib/base/banned.h"

static struct blob *noise(struct world *w, size_t len)
{
	uint8_t *bytes = mem_alloc(len);
	struct rng_seeded rng;
	struct blob *blob;

	rng_seed(&rng, ++w->seed);
	rng.rng.fill(&rng.rng, bytes, len);
	blob = blob_create(view_of(bytes, len));
	mem_free(bytes);
	return blob;
}

static void store(struct side *s, struct blob *blob)
{
	struct change *c = change_create();
	struct failure why;

	change_add_blob(c, blob);
	assert_int_equal(objstore_commit(s->files->store, c, &why), FAIL_NONE);
	change_destroy(&c);
}

/* Returns a new body that north has. */
static struct blob *stored_noise(struct world *w, size_t len)
{
	struct blob *blob = noise(w, len);

	store(north(w), blob);
	return blob;
}

static struct world *linked(void **state)
{
	world_link(*state);
	world_settle(*state);
	return *state;
}

/* North sends a delivery of the message.  Returns the result of these steps. */
static struct oid send_steps(struct world *w, struct view user, struct blob *message)
{
	const struct oid result = object_id(OBJECT_COMMIT, view_of(&w->seed, sizeof(w->seed)));
	struct replica_message *m = replica_message_create(WIRE_STEPS, &result);

	w->seed++;
	m->base = message->id;
	m->steps = mem_array(m->n = 1, sizeof(m->steps[0]));
	m->steps[0].op = op_create(OP_DELIVER);
	op_add_message(m->steps[0].op, blob_ref(message), 0, 0, NULL, 0);
	peers_send(north(w)->peers, north(w)->slot, user, m);
	return result;
}

static void all_ranges_of_a_body_are_requested_at_once(void **state)
{
	struct world *w = linked(state);
	struct blob *message = stored_noise(w, 3 * MB);
	uint64_t requests;

	(void)send_steps(w, ANNA, message);
	(void)world_step(w);
	requests = south(w)->octets;
	assert_int_equal(south(w)->messages, 0);
	world_settle(w);
	assert_int_equal(south(w)->octets, requests);
	assert_int_equal(south(w)->last, WIRE_STEPS);
	assert_int_equal(south(w)->step_octets, 3 * MB);
	blob_unref(&message);
}

static void a_body_for_two_users_crosses_once_and_one_that_is_there_never(void **state)
{
	struct world *w = linked(state);
	struct blob *shared = stored_noise(w, MB), *known = stored_noise(w, MB);

	store(south(w), known);
	(void)send_steps(w, ANNA, shared);
	(void)send_steps(w, BEN, shared);
	(void)send_steps(w, ANNA, known);
	world_settle(w);
	assert_int_equal(south(w)->step_octets, 3 * MB);
	assert_in_range(north(w)->octets, MB, MB + MB / 10);
	blob_unref(&shared);
	blob_unref(&known);
}

static void later_steps_wait_behind_a_transfer(void **state)
{
	struct world *w = linked(state);
	struct blob *large = stored_noise(w, MB), *small = noise(w, 100);
	const struct oid first = send_steps(w, ANNA, large), second = send_steps(w, ANNA, small);
	const struct oid other = send_steps(w, BEN, small);

	world_settle(w);
	assert_oid(&south(w)->heads[2], &other);
	assert_oid(&south(w)->heads[1], &first);
	assert_oid(&south(w)->heads[0], &second);
	blob_unref(&large);
	blob_unref(&small);
}

static void bodies_wait_until_earlier_ones_are_durable(void **state)
{
	struct world *w = linked(state);
	struct blob *one = noise(w, 17 * MB), *other = noise(w, 17 * MB);
	struct oid first;

	objstore_pin(north(w)->files->store, &one->id, PIN_REQUEST); /* so much starts a collection */
	objstore_pin(north(w)->files->store, &other->id, PIN_REQUEST);
	store(north(w), one);
	store(north(w), other);
	first = send_steps(w, ANNA, one);
	(void)send_steps(w, BEN, other);
	world_settle(w);
	assert_int_equal(south(w)->step_octets, 17 * MB);
	peers_send(south(w)->peers, south(w)->slot, ANNA, replica_message_create(WIRE_ACK, &first));
	world_settle(w);
	assert_int_equal(south(w)->step_octets, 34 * MB);
	objstore_unpin(north(w)->files->store, &one->id, PIN_REQUEST);
	objstore_unpin(north(w)->files->store, &other->id, PIN_REQUEST);
	blob_unref(&one);
	blob_unref(&other);
}

static void steps_whose_body_is_gone_become_a_head(void **state)
{
	struct world *w = linked(state);
	struct blob *message = noise(w, 2 * MB);
	const struct oid result = send_steps(w, ANNA, message);

	world_settle(w);
	assert_int_equal(south(w)->last, WIRE_HEAD);
	assert_oid(&south(w)->heads[0], &result);
	assert_false(link_is_over(south(w)->link));
	blob_unref(&message);
}

static void a_body_of_another_length_ends_the_link(void **state)
{
	struct world *w = linked(state);
	struct blob *message = stored_noise(w, MB), *claim = noise(w, MB + 1);

	claim->id = message->id;
	(void)send_steps(w, ANNA, claim);
	world_settle(w);
	assert_true(link_is_over(south(w)->link));
	assert_int_equal(south(w)->messages, 0);
	blob_unref(&message);
	blob_unref(&claim);
}

static void a_limited_peer_cannot_name_a_body_that_is_here(void **state)
{
	struct world *w = *state;
	struct blob *secret = noise(w, MB);

	south(w)->peer_limited = true;
	store(south(w), secret);
	(void)send_steps(linked(state), ANNA, secret);
	world_settle(w);
	assert_int_equal(south(w)->last, WIRE_HEAD);
	blob_unref(&secret);
}

static void a_link_may_end_during_a_transfer(void **state)
{
	struct world *w = linked(state);
	struct blob *message = stored_noise(w, 2 * MB);

	w->step_octets = MB / 2;
	(void)send_steps(w, ANNA, message);
	while (north(w)->octets < MB)
		(void)world_step(w);
	world_cut(w);
	world_settle(w);
	assert_int_equal(south(w)->messages, 0);
	blob_unref(&message);
}

static void a_peer_is_a_copy_once_it_has_read_the_body(void **state)
{
	struct world *w = *state;
	struct blob *body = noise(w, MB);
	struct replica_message *m = replica_message_create(WIRE_WANT, &body->id);

	(void)linked(state);
	m->wants = mem_array(m->n_wants = 1, sizeof(m->wants[0]));
	m->wants[0] = (struct wire_want){ .id = body->id, .from = body->len - 1 };
	peers_send(north(w)->peers, north(w)->slot, ANNA, m);
	world_settle(w);
	assert_int_equal(north(w)->messages, 0);
	store(south(w), body);
	link_tick(north(w)->link);
	world_settle(w);
	assert_int_equal(north(w)->last, WIRE_OBJECTS);
	assert_true(south(w)->octets < 1000);
	blob_unref(&body);
}

int main(void)
{
	static const struct CMUnitTest tests[] = {
#define CLAIM(f) cmocka_unit_test_setup_teardown(f, world_setup, world_teardown)
		CLAIM(all_ranges_of_a_body_are_requested_at_once),
		CLAIM(a_body_for_two_users_crosses_once_and_one_that_is_there_never),
		CLAIM(later_steps_wait_behind_a_transfer),
		cmocka_unit_test_setup_teardown(bodies_wait_until_earlier_ones_are_durable, world_setup_large,
						world_teardown),
		CLAIM(steps_whose_body_is_gone_become_a_head),
		CLAIM(a_body_of_another_length_ends_the_link),
		CLAIM(a_limited_peer_cannot_name_a_body_that_is_here),
		CLAIM(a_link_may_end_during_a_transfer),
		CLAIM(a_peer_is_a_copy_once_it_has_read_the_body),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
