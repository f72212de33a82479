/* filter/sieve/body_isolated.c - has a helper run the `body` tests of a node (mime/parse_task.h).
 *
 * The script itself runs in the node, so a helper can lie about a test, but cannot name an action or an address.
 *
 * A call carries the test that is due and the constant ones that follow it, because scripts have lists of them, and the
 * message is decoded once per call.  The answer has a verdict and the steps used for each test, until the steps run
 * out. */
#include "filter/sieve/words.h"
#include "lib/base/limits.h"
#include "mime/parse_task.h"

#include "lib/base/banned.h"

#define TESTS_MAX       256u  /* in a call */
#define CALL_STEPS      1000u /* the cost of a call, plus one step for: */
#define CALL_STEP_BYTES 512u

struct body_verdicts {
	struct body_verdict {
		const struct node *test;
		bool is_true;
		uint64_t steps;
	} at[TESTS_MAX];
	size_t n;
};

/* The helper. ------------------------------------------------------------------------------------------------------ */

static struct list unpack_list(struct packet_reader *r, struct arena *arena)
{
	struct list l = { .n = packet_u32(r, SIEVE_SCRIPT_MAX) };

	l.at = arena_alloc(arena, (l.n + 1) * sizeof(*l.at));
	for (size_t i = 0; i < l.n; i++)
		l.at[i].text = packet_bytes(r, UINT32_MAX);
	return l;
}

static bool serve_test(struct packet_reader *arguments, struct run *r)
{
	struct option types = { .tag = TAG_CONTENT };
	struct node n = { .tags = (uint64_t)packet_i64(arguments, INT64_MIN, INT64_MAX) };
	struct failure why;
	struct arena arena;
	bool is_true;

	arena_init(&arena);
	n.match.type = (enum match_type)packet_u32(arguments, MATCH_COUNT);
	n.match.comparator = (enum comparator)packet_u32(arguments, COMPARE_UNICODE);
	n.match.relation = (enum relation)packet_u32(arguments, RELATION_NE);
	n.keys = unpack_list(arguments, &arena);
	for (struct string *key = n.keys.at; key < n.keys.at + n.keys.n; key++)
		key->key.ready = key_init(&key->key, n.match, key->text, &arena, &why) == FAIL_NONE;
	if (node_has(&n, TAG_CONTENT)) {
		types.text = unpack_list(arguments, &arena);
		n.options = &types;
	}
	is_true = body_matches(r, &n);
	arena_finish(&arena);
	return is_true;
}

static void serve_body(struct packet_reader *arguments, struct view message, struct buf *answer)
{
	const struct sieve_script script = { 0 };
	struct arena arena;
	struct run r = { .arena = &arena, .frame = &(struct frame){ &script } };
	size_t n = packet_u32(arguments, TESTS_MAX);

	r.steps = (uint64_t)packet_i64(arguments, 1, INT64_MAX);
	arena_init(&arena);
	mail_init(&r.mail, message, &arena);
	for (; n > 0 && r.steps > 0; n--) {
		const uint64_t before = r.steps;
		const bool is_true = serve_test(arguments, &r);

		r.steps = r.state == RUN_FAILED ? 0 : r.steps;
		if (r.steps > 0 || answer->len == 0) { /* a later test gets its own call, with all steps */
			packet_put_u32(answer, is_true);
			packet_put_i64(answer, (int64_t)(before - r.steps));
		}
	}
	mail_finish(&r.mail);
	arena_finish(&arena);
}

/* The node. -------------------------------------------------------------------------------------------------------- */

/* Reads at least one verdict, and at most v->n. */
static void read_verdicts(struct packet_reader *r, struct body_verdicts *v)
{
	size_t n = 0;

	do {
		v->at[n].is_true = packet_bool(r);
		v->at[n].steps = (uint64_t)packet_i64(r, 0, INT64_MAX);
	} while (++n < v->n && r->rest.len > 0);
	v->n = n;
}

static void check_body(struct packet_reader *arguments, struct view message, struct packet_reader *answer)
{
	(void)message;
	read_verdicts(answer, &(struct body_verdicts){ .n = packet_u32(arguments, TESTS_MAX) });
}

const struct parse_handler parse_handler_sieve_body = { serve_body, check_body };

static bool is_constant_test(const struct node *n)
{
	const struct option *types = node_option(n, TAG_CONTENT);

	return list_is_constant(&n->keys) && (!types || list_is_constant(&types->text));
}

/* Adds `due` and the constant tests after it.  The parser limits the depth. */
static void collect_tests(const struct node *n, const struct node *due, struct body_verdicts *v)
{
	for (; n && v->n < TESTS_MAX; n = n->next) {
		if (n == due || (v->n > 0 && n->word->test == test_body && is_constant_test(n)))
			v->at[v->n++].test = n;
		collect_tests(n->tests, due, v);
		collect_tests(n->block, due, v);
	}
}

static void pack_list(struct run *r, const struct list *l, struct buf *out)
{
	packet_put_u32(out, l->n);
	for (size_t i = 0; i < l->n; i++)
		packet_put_bytes(out, run_text(r, &l->at[i]));
}

static void pack_test(struct run *r, const struct node *n, struct buf *out)
{
	packet_put_i64(out, (int64_t)n->tags);
	packet_put_u32(out, n->match.type);
	packet_put_u32(out, n->match.comparator);
	packet_put_u32(out, n->match.relation);
	pack_list(r, &n->keys, out);
	if (node_has(n, TAG_CONTENT))
		pack_list(r, &node_option(n, TAG_CONTENT)->text, out);
}

/* Fills in the verdicts of the tests in `v`.  False: the run has failed. */
static bool ask_helper(struct run *r, struct body_verdicts *v)
{
	const struct node *due = v->at[0].test;
	struct parse_call c;

	if (!run_charge(r, due, CALL_STEPS + r->mail.message.len / CALL_STEP_BYTES))
		return false;
	parse_call_init(&c, PARSE_SIEVE_BODY, r->mail.message);
	packet_put_u32(&c.arguments, v->n);
	packet_put_i64(&c.arguments, (int64_t)r->steps);
	for (size_t i = 0; i < v->n; i++)
		pack_test(r, v->at[i].test, &c.arguments);
	if (parse_call_run(&c) == FAIL_NONE)
		read_verdicts(&c.reader, v);
	else
		run_fail_unparsed(r, due->line);
	parse_call_finish(&c);
	return r->state != RUN_FAILED;
}

static bool use_verdict(struct run *r, const struct body_verdict *v)
{
	return run_charge(r, v->test, v->steps) && v->is_true;
}

static bool test_variable_body(struct run *r, const struct node *n)
{
	struct body_verdicts v = { .at = { { n } }, .n = 1 };
	struct matching unused;

	run_begin_match(r, n, &unused); /* it remarks on invalid keys */
	return ask_helper(r, &v) && use_verdict(r, v.at);
}

bool test_body(struct run *r, const struct node *n)
{
	if (!parsers_are_isolated())
		return body_matches(r, n);
	if (!is_constant_test(n))
		return test_variable_body(r, n);
	if (!r->verdicts)
		r->verdicts = arena_alloc(r->arena, sizeof(*r->verdicts));
	for (size_t i = 0; i < r->verdicts->n; i++)
		if (r->verdicts->at[i].test == n)
			return use_verdict(r, &r->verdicts->at[i]);
	r->verdicts->n = 0;
	collect_tests(r->frame->script->commands, n, r->verdicts);
	return ask_helper(r, r->verdicts) && use_verdict(r, r->verdicts->at);
}
