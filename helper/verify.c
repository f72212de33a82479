#include "helper/verify.h"

#include "helper/verify_packet.h"
#include "lib/base/resumable.h"

#include "lib/base/banned.h"

struct lookups {
	const struct dns_source *dns;
	const struct dns_questions *questions;
	struct buf *transcript;
};

static void look_up(void *arg)
{
	const struct lookups *l = arg;

	dns_replay_extend(l->dns, l->questions, l->transcript);
}

static bool decode(void *verification, struct view answer)
{
	return verification_decode(verification, answer);
}

static enum fail run_round(struct helper_pool *pool, struct verification *v, struct buf *answer, struct failure *why)
{
	struct helper_call call = { .role = HELPER_CHECK,
				    .party = parse_party(),
				    .task = HELPER_VERIFY,
				    .message = v->rounds == 0 ? v->request->input.message : VIEW_NONE,
				    .answer = answer,
				    .decode = decode,
				    .ctx = v };
	struct buf arguments;
	enum fail f;

	buf_init(&arguments, SIZE_MAX);
	verification_put_arguments(v, &arguments);
	call.arguments = buf_view(&arguments);
	f = helper_pool_call(pool, &call, why);
	buf_finish(&arguments);
	return f;
}

enum fail helper_verify(struct helper_pool *pool, const struct dns_source *dns, const struct verify_request *q,
			struct arena *arena, struct verify_result *out, struct failure *why)
{
	struct verification v = { .request = q, .arena = arena };
	struct buf answer, transcript;
	unsigned asked = 0;
	enum fail f;

	buf_init(&answer, VERIFY_ANSWER_MAX);
	buf_init(&transcript, SIZE_MAX);
	while ((f = run_round(pool, &v, &answer, why)) == FAIL_NONE && v.questions.n > 0) {
		resumable_wait(look_up, &(struct lookups){ dns, &v.questions, &transcript });
		asked += v.questions.n;
		v.transcript = buf_view(&transcript);
		v.is_closed = asked >= VERIFY_QUESTIONS_MAX || transcript.len >= VERIFY_TRANSCRIPT_MAX;
	}
	buf_finish(&transcript);
	buf_finish(&answer);
	if (f == FAIL_NONE)
		*out = v.result;
	else
		features_finish(&v.result.features);
	return f;
}
