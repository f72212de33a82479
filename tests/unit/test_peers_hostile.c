/* A peer that breaks the protocol, or keeps to it and lies: what it may cost (replicate/peers.h P1, P2). */
#include "peers_help.h"

#include "lib/base/limits.h"
#include "replicate/peers_state.h"

#include "lib/base/banned.h"

/* A peer whose messages the test makes: its link is that of the second side, whose own logic has no part in it. */
struct stranger {
	struct world *world;
	struct side *side; /* who is spoken to */
	struct wire_context *to, *from;
	struct buf heard;
	uint64_t octets; /* sent to the side */
	struct wire_message answer;
	bool has_answer;
	struct thing { /* what it serves */
		struct oid id;
		enum object_type type;
		struct buf octets;
		uint64_t len; /* that it says the whole has; 0: it does not lie */
	} things[24];
	unsigned n_things;
};

static int meet(void **state, void *w)
{
	struct stranger *p = mem_zalloc(sizeof(*p));

	p->world = w;
	p->side = &p->world->sides[0];
	p->to = wire_context_create();
	p->from = wire_context_create();
	buf_init(&p->heard, (size_t)256 << 20);
	p->side->link = link_open(p->side->peers, &p->world->sides[1].id, false);
	*state = p;
	return 0;
}

static int setup(void **state)
{
	void *w;

	world_setup(&w);
	return meet(state, w);
}

static int setup_large(void **state)
{
	void *w;

	world_setup_large(&w);
	return meet(state, w);
}

static int teardown(void **state)
{
	struct stranger *p = *state;
	void *w = p->world;

	if (p->has_answer)
		wire_message_finish(&p->answer);
	for (unsigned i = 0; i < p->n_things; i++)
		buf_finish(&p->things[i].octets);
	wire_context_destroy(&p->to);
	wire_context_destroy(&p->from);
	buf_finish(&p->heard);
	world_teardown(&w);
	mem_free(p);
	return 0;
}

static bool say_octets(struct stranger *p, struct view octets)
{
	bool goes_on;

	buf_put(&p->side->in, octets);
	p->octets += octets.len;
	goes_on = link_take(p->side->link, &p->side->in);
	side_run(p->side);
	link_sent(p->side->link);
	side_run(p->side);
	return goes_on;
}

static bool say(struct stranger *p, const struct wire_message *m)
{
	struct buf out;
	bool goes_on;

	buf_init(&out, (size_t)4 << 20);
	assert_true(wire_put(p->to, m, &out));
	goes_on = say_octets(p, buf_view(&out));
	buf_finish(&out);
	return goes_on;
}

/* The next message of that type that the side has sent; NULL: none. */
static const struct wire_message *hear(struct stranger *p, enum wire_type type)
{
	struct buf *out = link_out(p->side->link);
	struct failure why;

	side_run(p->side);
	buf_put(&p->heard, buf_view(out));
	buf_clear(out);
	link_sent(p->side->link);
	side_run(p->side);
	for (;;) {
		if (p->has_answer)
			wire_message_finish(&p->answer);
		p->has_answer = wire_take(p->from, &p->heard, &p->answer, &why) == FAIL_NONE;
		if (!p->has_answer)
			return NULL;
		if (p->answer.type == type)
			return &p->answer;
	}
}

static void assert_shown_the_door(struct stranger *p, const char *words)
{
	const struct wire_message *bye;

	assert_true(link_is_over(p->side->link));
	bye = hear(p, WIRE_BYE);
	assert_non_null(bye);
	if (!strstr(link_why(p->side->link), words))
		fail_msg("%s", link_why(p->side->link));
	assert_true(view_equal(bye->text, view_str(link_why(p->side->link))));
}

static bool greet(struct stranger *p)
{
	return say(p, &(struct wire_message){ .type = WIRE_HELLO, .hello = { WIRE_VERSION, WIRE_VERSION, FORMAT_MAX } });
}

/* Greeting. ----------------------------------------------------------------------------------------------------------
 */

/* Opens another link, and greets on it.  True: the link goes on. */
static bool greet_anew(struct stranger *p, struct wire_hello hello)
{
	link_close(&p->side->link);
	p->side->link = link_open(p->side->peers, &p->world->sides[1].id, false);
	return say(p, &(struct wire_message){ .type = WIRE_HELLO, .hello = hello });
}

static void another_release_is_told_which_node_to_upgrade(void **state)
{
	static const struct {
		struct wire_hello hello;
		enum peer_release release;
		const char *words;
	} cases[] = {
		{ { 1, 1, 1, { { 'd' } } }, PEER_IS_OUTDATED, "upgrade there (protocol 1, format 1) to the release of here" },
		{ { 8, 1, 1 }, PEER_IS_OUTDATED, "upgrade there (protocol 8, format 1)" },
		{ { 9, 1, 1, { { 'd' } } }, PEER_IS_OUTDATED, "upgrade there (protocol 9, format 1)" },
		{ { 9, 1, 5 }, PEER_IS_OUTDATED, "upgrade there (protocol 9, format 5)" },
		{ { 9, 9, 7, { { 'd' } } }, PEER_IS_TOO_NEW, "upgrade here (protocol 9, format 6) to the release of there" },
		{ { 11, 10, 6, { { 'd' } } }, PEER_IS_TOO_NEW, "of there (protocol 11, format 6)" },
	};
	struct stranger *p = *state;

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		assert_false(greet_anew(p, cases[i].hello));
		assert_shown_the_door(p, cases[i].words);
		assert_int_equal(link_peer_release(p->side->link), cases[i].release);
	}
	assert_int_equal(p->side->ups, 0);
}

static void a_release_that_speaks_our_version_too_is_welcome(void **state)
{
	assert_true(greet_anew(*state, (struct wire_hello){ 9, 1, 6 }));
	assert_true(greet_anew(*state, (struct wire_hello){ 10, 9, 6 }));
}

static void a_rescue_connection_needs_no_format(void **state)
{
	assert_true(greet_anew(*state, (struct wire_hello){ 9, 1, 1 }));
}

static void a_peer_that_is_still_outdated_gets_no_hello(void **state)
{
	struct stranger *p = *state;

	p->side->peer_was_outdated = true;
	assert_false(greet_anew(p, (struct wire_hello){ 9, 1, 5, { { 'd' } } }));
	assert_null(hear(p, WIRE_HELLO));
}

static void a_node_has_63_links_and_no_more(void **state)
{
	struct stranger *p = *state;
	struct link *links[PEERS_MAX + 1];
	struct buf hello;

	buf_init(&hello, 1024);
	for (unsigned i = 0; i <= PEERS_MAX; i++) {
		struct wire_context *c = wire_context_create();

		assert_true(wire_put(c, &(struct wire_message){ .type = WIRE_HELLO, .hello = { WIRE_VERSION, WIRE_VERSION, FORMAT_MAX } }, &hello));
		wire_context_destroy(&c);
		links[i] = link_open(p->side->peers, &(struct node_id){ { 100, (uint8_t)i } }, false);
		assert_int_equal(link_take(links[i], &hello), i < 63);
		assert_int_equal(link_slot(links[i]), i);
	}
	assert_non_null(strstr(link_why(links[PEERS_MAX]), "no more than 63 links"));
	for (unsigned i = 0; i <= PEERS_MAX; i++)
		link_close(&links[i]);
	assert_int_equal(p->side->downs, 63);
	buf_finish(&hello);
}

static void who_is_no_member_is_refused(void **state)
{
	struct stranger *p = *state;

	p->side->no_member = true;
	assert_false(greet(p));
	assert_shown_the_door(p, "not a member");
}

static void hello_comes_once_and_first(void **state)
{
	struct stranger *p = *state;

	assert_true(greet(p));
	assert_false(greet(p));
	assert_shown_the_door(p, "duplicate HELLO");
	link_close(&p->side->link);
	assert_int_equal(p->side->downs, 1);
	p->side->link = link_open(p->side->peers, &p->world->sides[1].id, false);
	wire_context_destroy(&p->to);
	p->to = wire_context_create();
	assert_false(say(p, &(struct wire_message){ .type = WIRE_PING, .number = 1 }));
	assert_true(link_is_over(p->side->link));
}

/* The answers to what our buckets asked for come before the PONG to the PING behind them, but not before an earlier one. */
static void only_the_pong_to_the_newest_ping_ends_the_comparison(void **state)
{
	struct stranger *p = *state;
	struct link_stats stats;
	uint64_t first, second;

	link_close(&p->side->link);
	p->side->link = link_open(p->side->peers, &p->world->sides[1].id, true);
	assert_true(greet(p));
	link_tick(p->side->link);
	first = hear(p, WIRE_PING)->number;
	assert_true(say(p, &(struct wire_message){ .type = WIRE_DIGEST, .digest.sums = { 1 } }));
	second = hear(p, WIRE_PING)->number;
	p->world->now_ms += 3;
	assert_true(say(p, &(struct wire_message){ .type = WIRE_PONG, .number = first }));
	link_stats(p->side->link, &stats);
	assert_int_equal(p->side->compared, 0);
	assert_int_equal(stats.rtt_us, -1);
	assert_true(say(p, &(struct wire_message){ .type = WIRE_PONG, .number = second }));
	link_stats(p->side->link, &stats);
	assert_int_equal(p->side->compared, 1);
	assert_int_equal(stats.rtt_us, 3000);
}

/* A node that begins would take it that nobody knows more of any user. */
static void one_that_holds_some_users_does_not_end_the_comparison(void **state)
{
	struct stranger *p = *state;
	uint64_t ping;

	p->side->peer_limited = true;
	link_close(&p->side->link);
	p->side->link = link_open(p->side->peers, &p->world->sides[1].id, true);
	assert_true(greet(p));
	assert_true(say(p, &(struct wire_message){ .type = WIRE_DIGEST, .digest.sums = { 1 } }));
	ping = hear(p, WIRE_PING)->number;
	assert_true(say(p, &(struct wire_message){ .type = WIRE_PONG, .number = ping }));
	assert_int_equal(p->side->compared, 0);
	assert_true(peers_any(p->side->peers));
	assert_false(peers_any_whole(p->side->peers));
	assert_false(peers_any_compared(p->side->peers));
}

static void who_does_not_greet_is_not_waited_for(void **state)
{
	struct stranger *p = *state;

	p->world->now_ms += PEER_HELLO_MS + 1;
	link_tick(p->side->link);
	assert_true(link_is_over(p->side->link));
}

static void garbage_ends_the_link_and_nothing_else(void **state)
{
	struct stranger *p = *state;
	struct rng_seeded rng;

	rng_seed(&rng, 7);
	for (unsigned i = 0; i < 300; i++) {
		uint8_t octets[2000];

		wire_context_destroy(&p->to);
		p->to = wire_context_create();
		if (i % 2)
			(void)greet(p);
		rng.rng.fill(&rng.rng, octets, sizeof(octets));
		octets[0] = (uint8_t)rng_below(&rng.rng, 128);        /* a short frame, */
		octets[1] = (uint8_t)rng_below(&rng.rng, WIRE_TYPES); /* of a type that there is */
		(void)say_octets(p, view_of(octets, sizeof(octets)));
		link_close(&p->side->link);
		side_run(p->side);
		buf_clear(&p->side->in);
		p->side->link = link_open(p->side->peers, &p->world->sides[1].id, false);
	}
}

/* Floods. ------------------------------------------------------------------------------------------------------------
 */

static void assert_bounded(const struct stranger *p)
{
	assert_true(link_out(p->side->link)->room <= 2 * PEER_OUT_MAX_DEFAULT + 8 * MB);
}

static void pings_that_are_not_listened_to_end_the_link(void **state)
{
	struct stranger *p = *state;
	struct buf out;

	assert_true(greet(p));
	buf_init(&out, MB);
	while (out.len < MB / 2)
		assert_true(wire_put(p->to, &(struct wire_message){ .type = WIRE_PING, .number = UINT64_MAX }, &out));
	while (say_octets(p, buf_view(&out)))
		assert_true(p->octets < (size_t)256 << 20);
	assert_bounded(p);
	buf_finish(&out);
}

static void wants_are_served_as_fast_as_they_are_read(void **state)
{
	struct stranger *p = *state;
	struct wire_want *wants = mem_array(WIRE_WANTS_MAX, sizeof(*wants));
	static uint8_t noise[64 << 10];
	struct oid head = { 0 };
	unsigned n = 0;

	/* The same noise over and over, further apart than deflate looks back. */
	p->side->files->rng.rng.fill(&p->side->files->rng.rng, noise, sizeof(noise));
	assert_int_equal(store_put(p->side->files->store, "refs/noise", &head, "x", view_of(noise, sizeof(noise))), FAIL_NONE);
	wants[0] = (struct wire_want){ .id = object_id(OBJECT_BLOB, view_of(noise, sizeof(noise))) };
	for (unsigned i = 1; i < WIRE_WANTS_MAX; i++)
		wants[i] = wants[0];
	assert_true(greet(p));
	for (; n < 100 && say(p, &(struct wire_message){ .type = WIRE_WANT, .wants = wants, .n = WIRE_WANTS_MAX }); n++)
		;
	assert_true(n < 10);
	assert_true(link_is_over(p->side->link));
	assert_bounded(p);
	mem_free(wants);
}

/* Some that came while a job read, some while too much was on its way out to read more. */
static void wants_are_answered_in_their_order(void **state)
{
	struct stranger *p = *state;
	static const char *const names[] = { "refs/first", "refs/second", "refs/third" };
	struct wire_want wants[3][16];
	struct oid heads[3] = { 0 };
	const struct wire_message *m;
	struct buf large, out;
	unsigned n = 0;

	buf_init(&large, WIRE_PIECE_MAX);
	p->side->files->rng.rng.fill(&p->side->files->rng.rng, buf_reserve(&large, WIRE_PIECE_MAX), WIRE_PIECE_MAX);
	large.len = WIRE_PIECE_MAX;
	for (unsigned i = 0; i < 3; i++) {
		struct view octets = i ? view_str(names[i]) : buf_view(&large);

		assert_int_equal(store_put(p->side->files->store, names[i], &heads[i], "x", octets), FAIL_NONE);
		for (unsigned k = 0; k < 16; k++)
			wants[i][k] = (struct wire_want){ .id = object_id(OBJECT_BLOB, octets) };
	}
	assert_true(greet(p));
	buf_init(&out, MB);
	assert_true(wire_put(p->to, &(struct wire_message){ .type = WIRE_WANT, .wants = wants[0], .n = 16 }, &out));
	assert_true(wire_put(p->to, &(struct wire_message){ .type = WIRE_WANT, .wants = wants[1], .n = 1 }, &out));
	assert_true(say_octets(p, buf_view(&out)));
	assert_true(say(p, &(struct wire_message){ .type = WIRE_WANT, .wants = wants[2], .n = 1 }));
	while ((m = hear(p, WIRE_OBJECTS)))
		for (unsigned i = 0; i < m->n; i++, n++)
			assert_true(oid_equal(&m->objects[i].id, &wants[n < 16 ? 0 : n - 15][0].id));
	assert_int_equal(n, 18);
	buf_finish(&large);
	buf_finish(&out);
}

static void of_an_object_there_is_nothing_past_its_end(void **state)
{
	struct stranger *p = *state;
	struct oid head = side_deliver(p->side, ANNA, 1, 100);
	const struct wire_message *m;
	struct buf commit;

	buf_init(&commit, COMMIT_LEN_MAX);
	assert_int_equal(objstore_read(p->side->files->store, &head, NULL, &commit, NULL), FAIL_NONE);
	assert_true(greet(p));
	for (unsigned more = 0; more < 2; more++) {
		struct wire_want want = { .id = head, .from = commit.len - 1 + more };

		assert_true(say(p, &(struct wire_message){ .type = WIRE_WANT, .wants = &want, .n = 1 }));
		m = hear(p, WIRE_OBJECTS);
		assert_non_null(m);
		assert_int_equal(m->objects[0].lacking, more > 0);
	}
	buf_finish(&commit);
}

static void digests_come_once(void **state)
{
	struct stranger *p = *state;
	struct wire_message m = { .type = WIRE_DIGEST, .digest = { .level = 1 } };

	assert_true(greet(p));
	assert_true(say(p, &m));
	assert_false(say(p, &m));
	assert_shown_the_door(p, "duplicate DIGEST");
}

static void directories_without_end_are_fetched_one_at_a_time(void **state)
{
	struct stranger *p = *state;
	unsigned wants = 0;

	assert_true(greet(p));
	for (unsigned i = 0; i < 10000; i++) {
		struct wire_message m = { .type = WIRE_HEAD };

		m.commit.at[0] = 1;
		m.commit.at[1] = (uint8_t)i;
		m.commit.at[2] = (uint8_t)(i >> 8);
		assert_true(say(p, &m));
	}
	while (hear(p, WIRE_WANT))
		wants++;
	assert_int_equal(wants, 1);
}

static void a_user_that_it_does_not_hold_is_not_heard_of(void **state)
{
	struct stranger *p = *state;

	p->side->holds_only = VIEW("ben@example.org");
	assert_true(greet(p));
	for (unsigned i = 0; i < 3; i++)
		assert_true(say(p, &(struct wire_message){
					   .type = WIRE_HEAD, .ref = ANNA, .commit = { { 1 } }, .want = true }));
	assert_int_equal(p->side->messages, 0);
}

/* A server may know of a move sooner than a laptop, or later. */
static void only_a_limited_node_is_logged_for_a_user_that_it_does_not_hold(void **state)
{
	struct stranger *p = *state;

	p->side->peer_holds_none = true;
	assert_true(greet(p));
	for (unsigned limited = 0; limited <= 1; limited++) {
		p->side->link->member.limited = limited;
		assert_true(say(p, &(struct wire_message){ .type = WIRE_HEAD, .ref = ANNA, .commit = { { 1 } } }));
		assert_int_equal(p->side->link->overstepped, limited);
	}
	assert_int_equal(p->side->messages, 0);
}

static void a_limited_node_does_not_change_the_directory(void **state)
{
	struct stranger *p = *state;

	p->side->peer_limited = true;
	assert_true(greet(p));
	assert_true(say(p, &(struct wire_message){ .type = WIRE_HEAD, .commit = { { 1 } } }));
	assert_null(hear(p, WIRE_WANT));
}

/* Objects. -----------------------------------------------------------------------------------------------------------
 */

static struct oid have(struct stranger *p, enum object_type type, struct view octets)
{
	struct thing *t = &p->things[p->n_things++];

	*t = (struct thing){ .id = object_id(type, octets), .type = type };
	buf_init(&t->octets, 64 * MB);
	buf_put(&t->octets, octets);
	return t->id;
}

static struct oid have_commit(struct stranger *p, const struct oid *tree)
{
	struct commit c = { .tree = *tree,
			    .author = VIEW("a <a> 0 +0000"),
			    .committer = VIEW("a <a> 0 +0000"),
			    .message = VIEW("x\n") };
	struct buf b;
	struct oid id;

	buf_init(&b, COMMIT_LEN_MAX);
	commit_put(&b, &c);
	id = have(p, OBJECT_COMMIT, buf_view(&b));
	buf_finish(&b);
	return id;
}

static struct oid have_tree(struct stranger *p, const struct tree_entry *entries, unsigned n)
{
	struct buf b;
	struct oid id;

	buf_init(&b, TREE_LEN_MAX);
	for (unsigned i = 0; i < n; i++)
		tree_put(&b, &entries[i]);
	id = have(p, OBJECT_TREE, buf_view(&b));
	buf_finish(&b);
	return id;
}

static const struct thing *thing_of(const struct stranger *p, const struct oid *id)
{
	for (unsigned i = 0; i < p->n_things; i++)
		if (oid_equal(&p->things[i].id, id))
			return &p->things[i];
	return NULL;
}

/* Answers what is wanted until nothing is any more, or the link is over.  Returns how many answers there were. */
static unsigned serve(struct stranger *p)
{
	const struct wire_message *m;
	unsigned answers = 0;

	while (!link_is_over(p->side->link) && (m = hear(p, WIRE_WANT))) {
		for (unsigned i = 0; i < m->n && !link_is_over(p->side->link); i++) {
			const struct thing *t = thing_of(p, &m->wants[i].id);
			struct wire_object o = { .id = m->wants[i].id, .lacking = !t };

			if (t) {
				o.type = t->type;
				o.len = t->len ? t->len : t->octets.len;
				o.from = m->wants[i].from;
				o.octets = view_sub(view_from(buf_view(&t->octets), o.from), 0, WIRE_PIECE_MAX);
			}
			(void)say(p, &(struct wire_message){ .type = WIRE_OBJECTS, .objects = &o, .n = 1 });
			answers++;
		}
	}
	return answers;
}

static void link_anew(struct stranger *p)
{
	link_close(&p->side->link);
	side_run(p->side);
	p->side->link = link_open(p->side->peers, &p->world->sides[1].id, false);
	wire_context_destroy(&p->to);
	wire_context_destroy(&p->from);
	p->to = wire_context_create();
	p->from = wire_context_create();
	buf_clear(&p->heard);
}

/* The state is not believed. */
static void assert_refused(struct stranger *p, const struct oid *commit)
{
	assert_true(greet(p));
	side_fetch(p->side, ANNA, commit);
	assert_true(serve(p) > 0);
	link_anew(p);
	assert_int_equal(p->side->fetches_whole, 0);
	assert_int_equal(p->side->fetches_broken, 1);
	assert_true(greet(p)); /* and others are served as before */
}

static void objects_that_nobody_asked_for_end_the_link(void **state)
{
	struct stranger *p = *state;
	struct wire_object o = { .id = { { 1 } }, .type = OBJECT_BLOB, .len = 1, .octets = VIEW("x") };

	assert_true(greet(p));
	assert_false(say(p, &(struct wire_message){ .type = WIRE_OBJECTS, .objects = &o, .n = 1 }));
	assert_shown_the_door(p, "not requested");
}

/* Each piece that is still to come is remembered: a message of 72 MiB, an octet at a time, would take some 6 GB. */
static void an_object_does_not_come_in_crumbs(void **state)
{
	struct stranger *p = *state;
	struct oid id = have(p, OBJECT_COMMIT, VIEW("tree x"));
	struct wire_object o = { .id = id, .type = OBJECT_COMMIT, .len = 6, .octets = VIEW("t") };

	assert_true(greet(p));
	side_fetch(p->side, ANNA, &id);
	assert_non_null(hear(p, WIRE_WANT));
	assert_false(say(p, &(struct wire_message){ .type = WIRE_OBJECTS, .objects = &o, .n = 1 }));
	assert_shown_the_door(p, "pieces");
}

static void a_wrong_hash_is_not_believed(void **state)
{
	struct stranger *p = *state;
	struct oid id = have(p, OBJECT_COMMIT, VIEW("tree x"));

	p->things[0].octets.at[0] ^= 1;
	assert_refused(p, &id);
}

static void what_is_no_commit_is_not_believed(void **state)
{
	struct stranger *p = *state;
	struct oid id = have(p, OBJECT_COMMIT, VIEW("tree x"));

	assert_refused(p, &id);
}

static void a_tree_of_another_shape_is_not_believed(void **state)
{
	struct stranger *p = *state;
	struct tree_entry e = { true, VIEW("..x"), { { 9 } } };
	struct oid id = have_tree(p, &e, 1);

	id = have_commit(p, &id);
	assert_refused(p, &id);
}

static void assert_table_refused(struct stranger *p, const char *name, const struct tree_entry *entries, unsigned n)
{
	struct oid id = have_tree(p, entries, n);

	id = have_tree(p, &(struct tree_entry){ true, view_str(name), id }, 1);
	id = have_commit(p, &id);
	link_anew(p);
	p->side->fetches_broken = 0;
	assert_refused(p, &id);
}

static void a_table_of_another_shape_is_not_believed(void **state)
{
	struct stranger *p = *state;
	struct oid good = have(p, OBJECT_BLOB, VIEW("created 1 1.0\n")), bad = have(p, OBJECT_BLOB, VIEW("created 1\n"));
	struct tree_entry entries[2] = { { false, VIEW("a"), good }, { false, VIEW("b%,S=14"), good } };

	assert_table_refused(p, ".Queue", entries, 1);
	assert_table_refused(p, ".queue", entries, 2); /* octets beside another record */
	entries[1].name = VIEW("a%,S=x");
	assert_table_refused(p, ".queue", entries, 2);
	entries[1] = (struct tree_entry){ false, VIEW("b"), bad };
	assert_table_refused(p, ".queue", entries, 2);
	entries[1] = (struct tree_entry){ true, VIEW("b"), good };
	assert_table_refused(p, ".queue", entries, 2);
}

static void tables_without_end_are_not_believed(void **state)
{
	struct stranger *p = *state;
	struct oid good = have(p, OBJECT_BLOB, VIEW("created 1 1.0\n")), table, id;
	struct tree_entry *entries = mem_array(TABLE_RECORDS_MAX + 1, sizeof(entries[0]));
	char(*names)[8] = mem_array(TABLE_RECORDS_MAX + 1, sizeof(names[0]));

	for (unsigned i = 0; i <= TABLE_RECORDS_MAX; i++) {
		snprintf(names[i], sizeof(names[i]), "%05u", i % 100000);
		entries[i] = (struct tree_entry){ false, view_str(names[i]), good };
	}
	assert_table_refused(p, ".queue", entries, TABLE_RECORDS_MAX + 1);
	table = have_tree(p, entries, 1);
	for (unsigned i = 0; i <= HOME_TABLES_MAX; i++) {
		snprintf(names[i], sizeof(names[i]), ".%05u", i % 100000);
		entries[i] = (struct tree_entry){ true, view_str(names[i]), table };
	}
	id = have_tree(p, entries, HOME_TABLES_MAX + 1);
	id = have_commit(p, &id);
	link_anew(p);
	p->side->fetches_broken = 0;
	assert_refused(p, &id);
	mem_free(names);
	mem_free(entries);
}

static void a_message_in_the_place_of_others_is_not_believed(void **state)
{
	struct stranger *p = *state;
	struct message m = { .uid = 33, .size = 5, .blob = { { 9 } } };
	struct flag_set set = { 0 };
	struct tree_entry e;
	struct buf name;
	struct oid id;

	buf_init(&name, 4096);
	m.guid.at[0] = 1;
	message_put(&name, &m, &set);
	e = (struct tree_entry){ false, buf_view(&name), m.blob };
	id = have_tree(p, &e, 1);                        /* the leaf of UIDs 32 to 63 … */
	e = (struct tree_entry){ true, VIEW("02"), id }; /* … where those of 64 to 95 are */
	id = have_tree(p, &e, 1);
	e = (struct tree_entry){ true, VIEW("INBOX"), id };
	id = have_tree(p, &e, 1);
	id = have_commit(p, &id);
	assert_refused(p, &id);
	buf_finish(&name);
}

/* Seven objects that name 32 to the power of seven places. */
static void trees_that_fold_upon_themselves_are_not_followed(void **state)
{
	static const char *const names[] = { "00", "01", "02", "03", "04", "05", "06", "07", "08", "09", "0a",
					     "0b", "0c", "0d", "0e", "0f", "10", "11", "12", "13", "14", "15",
					     "16", "17", "18", "19", "1a", "1b", "1c", "1d", "1e", "1f" };
	struct stranger *p = *state;
	struct tree_entry entries[32];
	struct oid id = have(p, OBJECT_TREE, VIEW_NONE);

	for (unsigned level = 0; level < 5; level++) {
		for (unsigned i = 0; i < 32; i++)
			entries[i] = (struct tree_entry){ true, view_str(names[i]), id };
		id = have_tree(p, entries, 32);
	}
	entries[0] = (struct tree_entry){ true, VIEW("INBOX"), id };
	id = have_tree(p, entries, 1);
	id = have_commit(p, &id);
	assert_refused(p, &id);
}

/* Some objects that stand for as many messages as are wished. */
static void what_is_named_from_many_places_is_held_once(void **state)
{
	struct stranger *p = *state;
	struct message m = { .size = 5, .blob = { { 9 } } };
	struct flag_set set = { 0 };
	struct tree_entry entries[32], e;
	struct buf names, root;
	struct oid id;

	buf_init(&names, 65536);
	for (m.uid = 32; m.uid < 64; m.uid++) {
		size_t from = names.len;

		(void)buf_reserve(&names, 65536 - names.len); /* so that it stays where it is */
		m.guid.at[0] = m.blob.at[0] = (uint8_t)m.uid;
		message_put(&names, &m, &set);
		entries[m.uid - 32] = (struct tree_entry){ false, view_from(buf_view(&names), from), m.blob };
	}
	id = have_tree(p, entries, 32);
	e = (struct tree_entry){ true, VIEW("01"), id };
	id = have_tree(p, &e, 1);
	buf_init(&root, TREE_LEN_MAX);
	for (unsigned i = 0; i < 10000; i++) {
		char name[8];

		(void)snprintf(name, sizeof(name), "%05u", i);
		tree_put(&root, &(struct tree_entry){ true, view_str(name), id });
	}
	id = have(p, OBJECT_TREE, buf_view(&root));
	id = have_commit(p, &id);
	assert_true(greet(p));
	side_fetch(p->side, ANNA, &id);
	assert_true(serve(p) > 0);
	assert_int_equal(p->side->link->fills->n_blobs, 32);
	assert_true(p->side->link->fills->room_blobs < 1000);
	assert_true(p->side->link->fills->n_looked > 10000 * (names.len / 256)); /* and to look at long trees counts for more */
	buf_finish(&names);
	buf_finish(&root);
}

static void an_object_without_end_is_not_held(void **state)
{
	struct stranger *p = *state;
	struct oid id;
	struct buf b;

	buf_init(&b, 32 * MB);
	memset(buf_reserve(&b, 32 * MB), 'x', 32 * MB);
	b.len = 32 * MB;
	id = have(p, OBJECT_COMMIT, buf_view(&b));
	p->things[0].len = OBJECT_LEN_MAX;
	buf_finish(&b);
	assert_refused(p, &id);
	assert_true(p->octets < 2 * MB); /* the length that it told was enough */
}

int main(void)
{
	static const struct CMUnitTest tests[] = {
#define CLAIM(f) cmocka_unit_test_setup_teardown(f, setup, teardown)
		CLAIM(another_release_is_told_which_node_to_upgrade),
		CLAIM(a_release_that_speaks_our_version_too_is_welcome),
		CLAIM(a_rescue_connection_needs_no_format),
		CLAIM(a_peer_that_is_still_outdated_gets_no_hello),
		CLAIM(a_node_has_63_links_and_no_more),
		CLAIM(who_is_no_member_is_refused),
		CLAIM(hello_comes_once_and_first),
		CLAIM(only_the_pong_to_the_newest_ping_ends_the_comparison),
		CLAIM(one_that_holds_some_users_does_not_end_the_comparison),
		CLAIM(who_does_not_greet_is_not_waited_for),
		CLAIM(garbage_ends_the_link_and_nothing_else),
		CLAIM(pings_that_are_not_listened_to_end_the_link),
		cmocka_unit_test_setup_teardown(wants_are_served_as_fast_as_they_are_read, setup_large, teardown),
		CLAIM(wants_are_answered_in_their_order),
		CLAIM(of_an_object_there_is_nothing_past_its_end),
		CLAIM(digests_come_once),
		CLAIM(directories_without_end_are_fetched_one_at_a_time),
		CLAIM(a_user_that_it_does_not_hold_is_not_heard_of),
		CLAIM(only_a_limited_node_is_logged_for_a_user_that_it_does_not_hold),
		CLAIM(a_limited_node_does_not_change_the_directory),
		CLAIM(objects_that_nobody_asked_for_end_the_link),
		CLAIM(an_object_does_not_come_in_crumbs),
		CLAIM(a_wrong_hash_is_not_believed),
		CLAIM(what_is_no_commit_is_not_believed),
		CLAIM(a_tree_of_another_shape_is_not_believed),
		CLAIM(a_table_of_another_shape_is_not_believed),
		CLAIM(tables_without_end_are_not_believed),
		CLAIM(a_message_in_the_place_of_others_is_not_believed),
		CLAIM(trees_that_fold_upon_themselves_are_not_followed),
		CLAIM(what_is_named_from_many_places_is_held_once),
		CLAIM(an_object_without_end_is_not_held),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
