#include "helper/tasks.h"

#include "helper/process.h"
#include "lib/base/limits.h"
#include "reports/mail.h"

#include "lib/base/banned.h"

#define FEATURES_ANSWER_MAX (sizeof(uint32_t) * (FEATURES_MAX + 1))
#define REPORT_ANSWER_MAX   (32u << 20)        /* bytes; ours: twice REPORT_UNPACKED_MAX */
#define REPORT_LINE_MAX     8192u              /* bytes of a row or another text, which the report cuts further */
#define REPORT_TIME_MAX_S   (INT64_C(1) << 38) /* beyond the year 9999 */

/* Tokenizing: the number of features, and each of them. ------------------------------------------------------------ */

void helper_put_features(struct view message, struct buf *out)
{
	struct features f;

	features_read(message, &f);
	packet_put_u32(out, f.n);
	buf_put(out, view_of(f.at, f.n * sizeof(f.at[0])));
	features_finish(&f);
}

void helper_decode_features(struct packet_reader *r, struct features *out)
{
	out->n = packet_u32(r, FEATURES_MAX);
	out->at = mem_array(out->n + 1, sizeof(out->at[0]));
	for (size_t i = 0; i < out->n; i++) {
		out->at[i] = packet_u32(r, UINT32_MAX);
		packet_require(r, i == 0 || out->at[i] > out->at[i - 1]);
	}
}

bool helper_serve_tokenize(struct packet_reader *arguments, struct view message, struct buf *answer)
{
	helper_put_features(message, answer);
	return packet_is_complete(arguments);
}

static bool decode_tokens(void *features, struct view answer)
{
	struct packet_reader r = { answer };

	helper_decode_features(&r, features);
	return packet_is_complete(&r);
}

enum fail helper_tokenize(struct helper_pool *pool, struct view message, struct features *out, struct failure *why)
{
	struct features features = { 0 };
	struct buf answer;
	const struct helper_call call = { .role = HELPER_TRAIN,
					  .party = parse_party(),
					  .task = HELPER_TOKENIZE,
					  .message = message,
					  .answer = &answer,
					  .decode = decode_tokens,
					  .ctx = &features };
	enum fail f;

	buf_init(&answer, FEATURES_ANSWER_MAX);
	f = helper_pool_call(pool, &call, why);
	buf_finish(&answer);
	if (f == FAIL_NONE)
		*out = features;
	else
		features_finish(&features);
	return f;
}

/* Reports: the class of the result and the report's id; then the error's text, or the rest of the report. ---------- */

static void put_report(struct report *r, struct buf *out)
{
	const struct report_row *rows = report_rows(r, &r->arena);
	struct buf line;

	packet_put_u32(out, r->kind);
	packet_put_bytes(out, r->domain);
	packet_put_bytes(out, r->organization);
	packet_put_bytes(out, r->contact);
	packet_put_i64(out, r->begin_s);
	packet_put_i64(out, r->end_s);
	packet_put_u32(out, report_count_rows(r));
	buf_init(&line, SIZE_MAX);
	for (size_t i = 0; i < report_count_rows(r); i++) {
		buf_clear(&line);
		report_row_put(&rows[i], &line);
		packet_put_bytes(out, buf_view(&line));
	}
	buf_finish(&line);
}

bool helper_serve_report(struct packet_reader *arguments, struct view message, struct buf *answer)
{
	struct failure why;
	struct report report;
	struct buf rest;
	enum fail f;

	report_init(&report, REPORT_DMARC);
	buf_init(&rest, REPORT_ANSWER_MAX - REPORT_LINE_MAX);
	f = report_mail_read(message, clock_system(), &report, &why);
	if (f == FAIL_NONE)
		put_report(&report, &rest);
	if (!buf_fits(&rest))
		f = fail_with(&why, FAIL_REFUSED, "its records are too large");
	packet_put_u32(answer, f);
	packet_put_bytes(answer, report.id);
	if (f == FAIL_NONE)
		buf_put(answer, buf_view(&rest));
	else
		packet_put_bytes(answer, view_str(why.text));
	buf_finish(&rest);
	report_finish(&report);
	return packet_is_complete(arguments);
}

/* The report cleans all text as it is added. */
static void decode_report_content(struct packet_reader *r, struct report *out)
{
	out->kind = (enum report_kind)packet_u32(r, REPORT_KINDS - 1);
	out->domain = report_copy_name(out, packet_bytes(r, REPORT_LINE_MAX));
	out->organization = report_copy_text(out, packet_bytes(r, REPORT_LINE_MAX));
	out->contact = report_copy_text(out, packet_bytes(r, REPORT_LINE_MAX));
	out->begin_s = packet_i64(r, -REPORT_TIME_MAX_S, REPORT_TIME_MAX_S);
	out->end_s = packet_i64(r, out->begin_s, REPORT_TIME_MAX_S);
	packet_require(r, out->id.len > 0);
	for (size_t n = packet_u32(r, REPORT_RECORDS_MAX); n > 0 && !r->is_malformed; n--) {
		struct report_row row;

		packet_require(r, report_row_read(packet_bytes(r, REPORT_LINE_MAX), &row));
		if (!r->is_malformed)
			(void)report_add(out, &row);
	}
}

bool helper_decode_report(struct view answer, struct report *out, struct failure *outcome)
{
	struct packet_reader r = { answer };
	const enum fail f = (enum fail)packet_u32(&r, FAIL_REFUSED);

	*outcome = (struct failure){ FAIL_NONE };
	out->id = report_copy_text(out, packet_bytes(&r, REPORT_LINE_MAX));
	if (f == FAIL_NONE) {
		decode_report_content(&r, out);
	} else {
		const struct view text = report_copy_text(out, packet_bytes(&r, FAILURE_TEXT_MAX));

		packet_require(&r, f == FAIL_NOTFOUND || f == FAIL_REFUSED);
		(void)fail_with(outcome, f, "%s", arena_str(&out->arena, text));
	}
	return packet_is_complete(&r);
}

struct report_answer {
	struct report *report;
	struct failure outcome;
};

static bool decode_report(void *ctx, struct view answer)
{
	struct report_answer *a = ctx;

	return helper_decode_report(answer, a->report, &a->outcome);
}

enum fail helper_read_report(struct helper_pool *pool, struct view message, struct report *out, struct failure *why)
{
	struct report_answer decoded = { .report = out };
	struct buf answer;
	const struct helper_call call = { .role = HELPER_CHECK,
					  .party = parse_party(),
					  .task = HELPER_REPORT,
					  .message = message,
					  .answer = &answer,
					  .decode = decode_report,
					  .ctx = &decoded };
	enum fail f;

	buf_init(&answer, REPORT_ANSWER_MAX);
	f = helper_pool_call(pool, &call, why);
	buf_finish(&answer);
	if (f == FAIL_NONE && decoded.outcome.class != FAIL_NONE)
		f = fail_with(why, decoded.outcome.class, "%s", decoded.outcome.text);
	return f;
}

/* Extracts: the argument says whether an outline is wanted; search/extract.c has the answer. --------------- */

bool helper_serve_extract(struct packet_reader *arguments, struct view message, struct buf *answer)
{
	const atomic_bool never = false;
	const struct extract_request q = { .message = message, .with_outline = packet_bool(arguments), .stop = &never };

	extract_build(&q, answer);
	return packet_is_complete(arguments);
}

struct extract_answer {
	size_t message_len;
	struct extract *extract;
};

static bool decode_extract(void *ctx, struct view answer)
{
	const struct extract_answer *a = ctx;

	return extract_open(answer, a->message_len, a->extract);
}

static enum fail run_extract(void *pool, const struct extract_request *q, struct buf *packet, struct extract *out,
			     struct failure *why)
{
	const uint32_t with_outline = q->with_outline;
	const struct helper_call call = { .role = HELPER_INDEX,
					  .party = q->user,
					  .task = HELPER_EXTRACT,
					  .arguments = view_of(&with_outline, sizeof(with_outline)),
					  .message = q->message,
					  .cancel = q->stop,
					  .answer = packet,
					  .decode = decode_extract,
					  .ctx = &(struct extract_answer){ q->message.len, out } };

	return helper_pool_call(pool, &call, why);
}

struct extractor helper_extractor(struct helper_pool *pool)
{
	return (struct extractor){ run_extract, pool };
}
