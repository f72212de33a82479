#include "search/pattern.h"

#include <glib.h>

#include "lib/base/limits.h"
#include "lib/regex/regex.h"
#include "mime/parse_task.h"
#include "mime/summary.h"
#include "mime/text.h"
#include "mime/text_reader.h"

#include "lib/base/banned.h"

#define UTF8_CHAR_MAX   6     /* bytes that g_unichar_to_utf8 may write */
#define COMBINING_FIRST 0xccu /* the first byte of U+0300: nothing below it composes with its predecessor */

struct pattern {
	struct regex *compiled;
	struct view text; /* for a helper, which compiles it again */
};

/* Preparing text. -------------------------------------------------------------------------------------------------- */

/* Replaces the last character of `out` by its composition with the character `next`.  False: they have none. */
static bool compose_last(struct buf *out, struct view next)
{
	char utf8[UTF8_CHAR_MAX];
	gunichar composed;
	size_t last = out->len - 1;

	while (last > 0 && out->len - last < 4 && (out->at[last] & 0xc0) == 0x80)
		last--;
	if (view_char(view_from(buf_view(out), last)) != out->len - last ||
	    !g_unichar_compose(g_utf8_get_char((const char *)out->at + last), g_utf8_get_char((const char *)next.at),
			       &composed))
		return false;
	out->len = last;
	buf_put(out, view_of(utf8, (size_t)g_unichar_to_utf8(composed, utf8)));
	return true;
}

/* Appends the text composed, and without CRs.  text_compose is not linear in time. */
static void put_composed(struct view text, struct buf *out)
{
	while (text.len > 0) {
		size_t len = 0;

		while (len < text.len && text.at[len] != '\r' && text.at[len] < COMBINING_FIRST)
			len++;
		buf_put(out, view_sub(text, 0, len));
		text = view_from(text, len);
		len = text.len > 0 ? view_char(text) : 0;
		if (len > 1 && (out->len == 0 || !compose_last(out, text)))
			buf_put(out, view_sub(text, 0, len));
		text = view_from(text, len > 0 ? len : 1);
	}
}

static void fold_character(uint32_t c, struct buf *out)
{
	char utf8[UTF8_CHAR_MAX];
	struct buf folded;

	buf_init(&folded, SIZE_MAX);
	text_fold_utf8(view_of(utf8, (size_t)g_unichar_to_utf8(c, utf8)), &folded);
	put_composed(buf_view(&folded), out);
	buf_finish(&folded);
}

enum fail pattern_compile(struct pattern_work *work, struct view text, struct arena *arena, const struct pattern **out,
			  struct failure *why)
{
	struct buf composed;
	struct pattern *re;
	enum fail f;

	if (++work->patterns > PATTERNS_MAX)
		return fail_with(why, FAIL_REFUSED, "the search has too many regular expressions");
	buf_init(&composed, SIZE_MAX);
	put_composed(text, &composed);
	re = arena_alloc(arena, sizeof(*re));
	re->text = arena_copy(arena, text);
	f = regex_create_for_search(buf_view(&composed), fold_character, arena, &re->compiled, why);
	buf_finish(&composed);
	if (f == FAIL_NONE)
		*out = re;
	return f;
}

/* Matching. -------------------------------------------------------------------------------------------------------- */

enum fail pattern_check_work(const struct pattern_work *work, struct failure *why)
{
	if (work->is_exhausted)
		return fail_with(why, FAIL_REFUSED,
				 "the regular expression takes too much work; use smaller repetitions");
	return FAIL_NONE;
}

static uint64_t allowance_of(const struct pattern_work *work)
{
	return PATTERN_STEPS_FREE + PATTERN_STEPS_PER_BYTE * work->bytes;
}

bool pattern_matches(struct pattern_work *work, const struct pattern *re, struct view folded)
{
	uint64_t allowed, left;
	struct buf text;
	size_t groups;
	bool is_found;

	if (work->is_exhausted)
		return false;
	work->bytes += folded.len + 1;
	left = allowed = allowance_of(work) - work->steps;
	buf_init(&text, SIZE_MAX);
	put_composed(folded, &text);
	if (text.len > 0 && text.at[text.len - 1] == '\n') /* no empty line follows */
		text.len--;
	is_found = regex_match(re->compiled, buf_view(&text), NULL, 0, &groups, &left);
	buf_finish(&text);
	work->steps += allowed - left;
	work->is_exhausted = left == 0;
	return is_found;
}

bool pattern_matches_field(struct pattern_work *work, const struct pattern *re, const struct summary_texts *texts,
			   enum summary_text field)
{
	struct view rest = texts->text[field];
	bool is_found = pattern_matches(work, re, rest);

	while (!is_found && field != SUMMARY_SUBJECT && view_find(rest, 0, '<') < rest.len) {
		(void)view_cut(&rest, '<');
		is_found = pattern_matches(work, re, view_cut(&rest, '>'));
	}
	return is_found;
}

struct pattern_reader {
	struct text_reader reader; /* first: it is cast back */
	struct pattern_work *work;
	const struct pattern *re;
};

static bool take_whole(struct text_reader *r, struct view text)
{
	const struct pattern_reader *p = (struct pattern_reader *)r;

	return text.len > 0 && pattern_matches(p->work, p->re, text);
}

/* A match can have any length, so the chunks of a part are collected. */
static bool take_chunk(struct text_reader *r, struct buf *window)
{
	bool is_found;

	if (!r->is_last_chunk && window->len < r->keeps_max)
		return false;
	is_found = take_whole(r, buf_view(window));
	buf_clear(window);
	return is_found;
}

/* In a helper, each message has a fresh allowance.  The answer is the verdict, and the work that it took. */
static void serve_pattern(struct packet_reader *arguments, struct view message, struct buf *answer)
{
	const struct summary summary = summary_unpack_parts(arguments);
	struct pattern_work work = { 0 };
	const struct pattern *re = NULL;
	struct arena arena;

	arena_init(&arena);
	if (pattern_compile(&work, packet_bytes(arguments, UINT32_MAX), &arena, &re, NULL) == FAIL_NONE) {
		packet_put_u32(answer, pattern_matches_body(&work, re, message, &summary));
		packet_put_u32(answer, work.is_exhausted);
		packet_put_i64(answer, (int64_t)work.bytes);
		packet_put_i64(answer, (int64_t)work.steps);
	}
	arena_finish(&arena);
}

static bool read_verdict(struct packet_reader *r, struct pattern_work *work)
{
	const bool is_found = packet_bool(r);

	work->is_exhausted |= packet_bool(r);
	work->bytes += (uint64_t)packet_i64(r, 0, UINT32_MAX);
	work->steps += (uint64_t)packet_i64(r, 0, (int64_t)UINT32_MAX * PATTERN_STEPS_PER_BYTE);
	work->is_exhausted |= work->steps >= allowance_of(work);
	return is_found;
}

static void check_pattern(struct packet_reader *arguments, struct view message, struct packet_reader *answer)
{
	(void)arguments;
	(void)message;
	(void)read_verdict(answer, &(struct pattern_work){ 0 });
}

const struct parse_handler parse_handler_pattern = { serve_pattern, check_pattern };

static bool ask_pattern(struct pattern_work *work, const struct pattern *re, struct view message,
			const struct summary *summary)
{
	struct parse_call c;
	bool is_found;

	parse_call_init(&c, PARSE_PATTERN, message);
	summary_pack_parts(summary, &c.arguments);
	packet_put_bytes(&c.arguments, re->text);
	is_found = !work->is_exhausted && parse_call_run(&c) == FAIL_NONE && read_verdict(&c.reader, work);
	parse_call_finish(&c);
	return is_found;
}

bool pattern_matches_body(struct pattern_work *work, const struct pattern *re, struct view message,
			  const struct summary *summary)
{
	struct pattern_reader p = {
		{ .take = take_chunk,
		  .take_ascii = take_whole,
		  .ascii = regex_is_ascii(re->compiled),
		  .keeps_max = MIME_TEXT_MAX },
		work,
		re,
	};

	return parsers_are_isolated() ? ask_pattern(work, re, message, summary)
				      : texts_read(message, summary, &p.reader);
}
