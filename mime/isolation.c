/* mime/isolation.c - scopes, batches and calls (isolation.h, parse_task.h). */
#include "mime/isolation.h"

#include <assert.h>
#include <stdatomic.h>
#include <xxhash.h>

#include "lib/base/array.h"
#include "lib/base/clock_steady.h"
#include "lib/base/stack_local.h"
#include "mime/parse_task.h"

#include "lib/base/banned.h"

/* A header can have thousands of words that each hang a helper.  The pool remembers them, so a retry gets further. */
#define LOST_MAX_MS 60000

#define TOGETHER_MAX (1u << 20) /* bytes of inputs that are copied into one request */

/* Isolation is a property of the process, like its seccomp filter. */
static parse_backend *backend;
static void *backend_ctx;

void parsers_isolate(parse_backend *run, void *ctx)
{
	backend = run;
	backend_ctx = ctx;
}

bool parsers_are_isolated(void)
{
	return backend != NULL;
}

/* Scopes. ---------------------------------------------------------------------------------------------------------- */

void parse_scope_enter(struct parse_scope *s, struct view party)
{
	*s = (struct parse_scope){ .outer = stack_local_get(), .party = party };
	stack_local_set(s);
}

void parse_scope_enter_deferred(struct parse_scope *s, struct parse_batch *batch)
{
	parse_scope_enter(s, PARSE_ALONE);
	s->is_deferred = true;
	s->batch = batch;
}

void parse_scope_leave(struct parse_scope *s)
{
	assert(stack_local_get() == s);
	stack_local_set(s->outer);
}

struct view parse_party(void)
{
	const struct parse_scope *s = stack_local_get();

	assert(s);
	return s->party;
}

enum fail parse_check(struct failure *why)
{
	const struct parse_scope *s = stack_local_get();

	if (!s || s->result == FAIL_NONE)
		return FAIL_NONE;
	return fail_with(why, s->result, "no helper process is available to parse mail; try again later");
}

unsigned parse_substitutes(void)
{
	const struct parse_scope *s = stack_local_get();

	return s ? s->substitutes : 0;
}

static enum fail call_helper(struct parse_scope *s, struct parse_call *const *calls, size_t n)
{
	static atomic_ullong serials;
	const int64_t began_ms = clock_system_steady_ms();
	enum fail f;

	if (s->result == FAIL_LATER || s->lost_ms > LOST_MAX_MS)
		return FAIL_LATER;
	if (s->party.len == 0 && s->serial == 0)
		s->serial = atomic_fetch_add(&serials, 1) + 1;
	f = backend(backend_ctx, s->party, s->serial, calls, n);
	if (f != FAIL_NONE)
		s->lost_ms += clock_system_steady_ms() - began_ms;
	return f;
}

/* Batches. --------------------------------------------------------------------------------------------------------- */

struct batched_call {
	struct parse_call call; /* it owns its input, of which only the length remains once it is answered */
	XXH128_hash_t input_hash;
	enum fail result;
	bool was_used;
};

static struct batched_call *find_answer(struct parse_batch *b, const struct parse_call *c, XXH128_hash_t hash)
{
	for (size_t i = 0; i < b->n_answered; i++) {
		struct batched_call *known = &b->calls[b->next++ % b->n_answered];

		if (XXH128_isEqual(known->input_hash, hash) && known->call.input.len == c->input.len &&
		    known->call.task == c->task &&
		    view_equal(buf_view(&known->call.arguments), buf_view(&c->arguments)))
			return known;
	}
	return NULL;
}

static enum fail call_batch(struct parse_batch *b, struct parse_call *c)
{
	const XXH128_hash_t hash = XXH3_128bits(c->input.at, c->input.len);
	struct batched_call *known = find_answer(b, c, hash);

	if (known) {
		known->was_used = true;
		buf_put(&c->answer, buf_view(&known->call.answer));
		return known->result;
	}
	if (b->is_unavailable)
		return FAIL_LATER;
	ARRAY_RESERVE(b->calls, b->n, b->capacity, 4);
	known = &b->calls[b->n++];
	*known = (struct batched_call){ .input_hash = hash };
	parse_call_init(&known->call, c->task, view_of(mem_str(c->input), c->input.len));
	buf_put(&known->call.arguments, buf_view(&c->arguments));
	return FAIL_AGAIN;
}

static void drop_input(struct parse_call *c)
{
	mem_free((void *)c->input.at);
	c->input.at = NULL;
}

bool parse_batch_is_due(const struct parse_batch *b)
{
	return b->n > b->n_answered;
}

/* Saves two context switches for each call.  False: they must be made one by one. */
static bool call_together(struct parse_scope *s, struct parse_batch *b)
{
	const size_t n = b->n - b->n_answered;
	struct parse_call **calls = mem_array(n, sizeof(struct parse_call *));
	size_t bytes = 0;
	bool is_done;

	for (size_t i = 0; i < n; i++) {
		calls[i] = &b->calls[b->n_answered + i].call;
		bytes += calls[i]->input.len;
	}
	is_done = n > 1 && bytes <= TOGETHER_MAX && call_helper(s, calls, n) == FAIL_NONE;
	mem_free((void *)calls);
	return is_done;
}

void parse_batch_run(struct parse_batch *b, struct view party)
{
	struct parse_scope scope;
	size_t n = 0;
	bool is_done;

	parse_scope_enter(&scope, party);
	is_done = call_together(&scope, b);
	for (size_t i = 0; i < b->n; i++) {
		struct batched_call one = b->calls[i];

		if (i >= b->n_answered) {
			one.result = is_done ? FAIL_NONE : parse_call_run(&one.call);
			drop_input(&one.call);
		} else if (!one.was_used) {
			parse_call_finish(&one.call);
			continue;
		}
		one.was_used = false;
		b->calls[n++] = one;
	}
	parse_scope_leave(&scope);
	b->n = b->n_answered = n;
	b->is_unavailable = scope.result != FAIL_NONE;
}

void parse_batch_finish(struct parse_batch *b)
{
	for (size_t i = 0; i < b->n; i++) {
		drop_input(&b->calls[i].call);
		parse_call_finish(&b->calls[i].call);
	}
	mem_free(b->calls);
	*b = (struct parse_batch){ 0 };
}

/* Calls. ----------------------------------------------------------------------------------------------------------- */

void parse_call_init(struct parse_call *c, enum parse_task task, struct view input)
{
	*c = (struct parse_call){ .task = task, .input = input };
	buf_init(&c->arguments, SIZE_MAX);
	buf_init(&c->answer, SIZE_MAX);
}

enum fail parse_call_run(struct parse_call *c)
{
	struct parse_scope alone = { 0 }, *s = stack_local_get(); /* (I1) */
	enum fail f;

	s = s ? s : &alone;
	if (s->is_deferred) /* (I4) */
		f = s->batch ? call_batch(s->batch, c) : FAIL_AGAIN;
	else
		f = call_helper(s, &c, 1);
	if (f != FAIL_NONE) {
		buf_release(&c->answer);
		s->substitutes++;
		s->result = f == FAIL_CORRUPT ? s->result : f;
	}
	c->reader = (struct packet_reader){ buf_view(&c->answer) };
	return f;
}

void parse_call_finish(struct parse_call *c)
{
	buf_finish(&c->arguments);
	buf_finish(&c->answer);
}
