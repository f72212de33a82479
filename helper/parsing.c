#include "helper/parsing.h"

#include <pthread.h>

#include "helper/process.h"
#include "lib/base/clock_steady.h"
#include "lib/base/limits.h"
#include "lib/base/mem.h"
#include "mime/parse_task.h"
#include "objstore/oid.h"

#include "lib/base/banned.h"

/* These limits are ours. */
#define GIVEN_UP_MAX  1024u
#define GIVEN_UP_MS   3600000
#define ANSWER_BASE   ((size_t)3 * MIME_SUMMARY_MAX) /* bytes of an answer, plus this many for each of the input: */
#define ANSWER_GROWTH 6u                             /* a bare LF becomes CRLF, and both are quoted */

static const struct parse_handler *const handlers[PARSE_TASKS] = {
#define X(id, name) [id] = &parse_handler_##name,
	PARSE_TASK_LIST(X)
#undef X
};

struct helper_parsing {
	struct helper_pool *pool;
	pthread_mutex_t lock;
	struct given_up {
		size_t len; /* of the input: most calls need no fingerprint */
		struct oid fingerprint;
		int64_t until_ms;
	} given_up[GIVEN_UP_MAX]; /* a ring */
	size_t n_given_up;
};

/* Packets. --------------------------------------------------------------------------------------------------------- */

void helper_put_parse_arguments(const struct parse_call *c, struct buf *out)
{
	packet_put_u32(out, c->task);
	buf_put(out, buf_view(&c->arguments));
}

bool helper_serve_parse(struct packet_reader *arguments, struct view message, struct buf *answer)
{
	handlers[packet_u32(arguments, PARSE_TASKS - 1)]->serve(arguments, message, answer);
	return !arguments->is_malformed;
}

/* `message` has the arguments and the input of each call. */
bool helper_serve_parse_many(struct packet_reader *arguments, struct view message, struct buf *answer)
{
	struct packet_reader calls = { message };
	struct buf one;

	buf_init(&one, SIZE_MAX);
	while (calls.rest.len > 0 && !calls.is_malformed) {
		struct packet_reader own = { packet_bytes(&calls, UINT32_MAX) };

		buf_clear(&one);
		packet_require(&calls, helper_serve_parse(&own, packet_bytes(&calls, UINT32_MAX), &one));
		packet_put_bytes(answer, buf_view(&one));
	}
	buf_finish(&one);
	return packet_is_complete(arguments) && packet_is_complete(&calls);
}

bool helper_check_parse_answer(const struct parse_call *c)
{
	struct packet_reader answer = { buf_view(&c->answer) };

	handlers[c->task]->check(&(struct packet_reader){ buf_view(&c->arguments) }, c->input, &answer);
	return packet_is_complete(&answer);
}

/* Inputs that were given up. --------------------------------------------------------------------------------------- */

/* A helper that was taken over can fail on purpose, so its failures count only for its own party.  Another search
 * string is no reason to try again, but another charset is. */
static struct oid fingerprint_of(struct view party, const struct parse_call *c)
{
	struct oid id = object_id(OBJECT_BLOB, c->input);
	struct buf all;

	buf_init(&all, SIZE_MAX);
	buf_put(&all, view_of(id.at, OID_LEN));
	packet_put_u32(&all, c->task);
	packet_put_bytes(&all, party);
	if (c->task != PARSE_TERM)
		buf_put(&all, buf_view(&c->arguments));
	id = object_id(OBJECT_BLOB, buf_view(&all));
	buf_finish(&all);
	return id;
}

/* `fingerprint` NULL: any. */
static bool has_given_up(struct helper_parsing *p, size_t len, const struct oid *fingerprint)
{
	bool has = false;

	pthread_mutex_lock(&p->lock);
	for (size_t i = 0; i < p->n_given_up && i < GIVEN_UP_MAX && !has; i++) {
		const struct given_up *g = &p->given_up[i];

		has = g->len == len && (!fingerprint || oid_equal(&g->fingerprint, fingerprint)) &&
		      g->until_ms > clock_system_steady_ms();
	}
	pthread_mutex_unlock(&p->lock);
	return has;
}

static void give_up(struct helper_parsing *p, struct view party, const struct parse_call *c)
{
	const struct given_up g = { c->input.len, fingerprint_of(party, c), clock_system_steady_ms() + GIVEN_UP_MS };

	pthread_mutex_lock(&p->lock);
	p->given_up[p->n_given_up++ % GIVEN_UP_MAX] = g;
	pthread_mutex_unlock(&p->lock);
}

/* Calls. ----------------------------------------------------------------------------------------------------------- */

static bool decode_parsed(void *call, struct view answer)
{
	(void)answer;
	return helper_check_parse_answer(call);
}

static enum fail call_one(struct helper_parsing *p, struct helper_call call, struct parse_call *c)
{
	struct buf arguments;
	enum fail f;

	buf_init(&arguments, SIZE_MAX);
	helper_put_parse_arguments(c, &arguments);
	c->answer.max = ANSWER_BASE + ANSWER_GROWTH * c->input.len;
	call.task = HELPER_PARSE;
	call.arguments = buf_view(&arguments);
	call.message = c->input;
	call.is_nameless = c->task == PARSE_TEXT;
	call.answer = &c->answer;
	call.decode = decode_parsed;
	call.ctx = c;
	f = helper_pool_call(p->pool, &call, NULL);
	if (f == FAIL_CORRUPT)
		give_up(p, call.party, c);
	buf_finish(&arguments);
	return f;
}

struct parse_calls {
	struct parse_call *const *at;
	size_t n;
};

static bool decode_many(void *ctx, struct view answer)
{
	const struct parse_calls *calls = ctx;
	struct packet_reader r = { answer };

	for (size_t i = 0; i < calls->n; i++) {
		buf_put(&calls->at[i]->answer, packet_bytes(&r, UINT32_MAX));
		packet_require(&r, helper_check_parse_answer(calls->at[i]));
	}
	return packet_is_complete(&r);
}

static enum fail call_many(struct helper_parsing *p, struct helper_call call, struct parse_calls calls)
{
	struct buf all, one, answer;
	enum fail f;

	buf_init(&all, SIZE_MAX);
	buf_init(&one, SIZE_MAX);
	for (size_t i = 0; i < calls.n; i++) {
		buf_clear(&one);
		helper_put_parse_arguments(calls.at[i], &one);
		packet_put_bytes(&all, buf_view(&one));
		packet_put_bytes(&all, calls.at[i]->input);
	}
	buf_init(&answer, ANSWER_BASE + ANSWER_GROWTH * all.len);
	call.task = HELPER_PARSE_MANY;
	call.message = buf_view(&all);
	call.is_nameless = true;
	call.answer = &answer;
	call.decode = decode_many;
	call.ctx = &calls;
	f = helper_pool_call(p->pool, &call, NULL);
	buf_finish(&answer);
	buf_finish(&one);
	buf_finish(&all);
	return f;
}

static enum fail run_parse(void *ctx, struct view party, uint64_t serial, struct parse_call *const *calls, size_t n)
{
	const struct helper_call call = { .role = view_equal(party, PARSE_INBOUND) ? HELPER_CHECK : HELPER_READ,
					  .party = party,
					  .serial = serial };
	struct helper_parsing *p = ctx;

	for (size_t i = 0; i < n; i++)
		if (has_given_up(p, calls[i]->input.len, NULL) &&
		    has_given_up(p, calls[i]->input.len, (struct oid[]){ fingerprint_of(party, calls[i]) }))
			return FAIL_CORRUPT;
	return n == 1 ? call_one(p, call, calls[0]) : call_many(p, call, (struct parse_calls){ calls, n });
}

struct helper_parsing *helper_parsing_create(struct helper_pool *pool)
{
	struct helper_parsing *p = mem_zalloc(sizeof(*p));

	p->pool = pool;
	pthread_mutex_init(&p->lock, NULL);
	parsers_isolate(run_parse, p);
	return p;
}

void helper_parsing_destroy(struct helper_parsing **p)
{
	if (!*p)
		return;
	parsers_isolate(NULL, NULL);
	pthread_mutex_destroy(&(*p)->lock);
	mem_free(*p);
	*p = NULL;
}
