#include "mime/summary_check.h"

#include "lib/base/limits.h"
#include "mime/summary.h"

#include "lib/base/banned.h"

/* A multipart or message that reaches a limit of the scanner still has a part. */
#define ENTITIES_MAX (2 * MIME_PARTS_MAX)
#define DEPTH_MAX    (MIME_DEPTH_MAX + 2)

/* IMAP syntax (RFC 9051 4).  These return the length of the item that `text` begins with; 0: it is malformed. ------ */

static size_t quoted_len(struct view text)
{
	for (size_t i = 1; i < text.len; i++) {
		const uint8_t c = text.at[i];

		if (c == '"')
			return i + 1;
		if (c == 0 || c == '\r' || c == '\n' || c >= 0x80)
			return 0;
		if (c == '\\' && (++i == text.len || (text.at[i] != '"' && text.at[i] != '\\')))
			return 0;
	}
	return 0;
}

static size_t literal_len(struct view text)
{
	const size_t brace = view_find(text, 0, '}'), begin = brace + strlen("}\r\n");
	uint64_t len;

	if (!view_starts(view_from(text, brace), VIEW("}\r\n")) ||
	    !view_decimal(view_sub(text, 1, brace - 1), text.len - begin, &len))
		return 0;
	return view_find(view_sub(text, begin, len), 0, 0) == len ? begin + len : 0;
}

static size_t token_len(struct view text)
{
	const uint8_t c = text.at[0];

	if (c == '"')
		return quoted_len(text);
	if (c == '{')
		return literal_len(text);
	if (c == '(' || c == ')' || c == ' ' || ascii_is_digit(c))
		return 1;
	return view_starts(text, VIEW("NIL")) ? strlen("NIL") : 0;
}

static bool is_one_list(struct view text)
{
	size_t depth = 0;

	if (!view_starts(text, VIEW("(")))
		return false;
	do {
		const size_t len = token_len(text);

		if (len == 0)
			return false;
		depth += text.at[0] == '(';
		depth -= text.at[0] == ')';
		text = view_from(text, len);
	} while (depth > 0 && text.len > 0);
	return depth == 0 && text.len == 0;
}

/* The parts. ------------------------------------------------------------------------------------------------------- */

/* Leaves do not overlap, so reading all of them costs no more than reading the message. */
static bool is_one_tree(const struct summary *s)
{
	const uint32_t n = summary_entities(s);
	uint32_t ends[DEPTH_MAX + 1] = { n };
	uint64_t leaf_bytes = 0;
	unsigned depth = 0;

	for (uint32_t i = 0; i < n; i++) {
		struct summary_entity e;

		while (ends[depth] == i)
			depth--;
		if (!summary_entity(s, i, &e) || i + e.size > ends[depth] || depth == DEPTH_MAX ||
		    (i > 0 && depth == 0))
			return false;
		if (e.kind != SUMMARY_MULTIPART && e.kind != SUMMARY_MESSAGE) {
			leaf_bytes += e.part.body_len;
			if (e.size > 1)
				return false;
		}
		ends[++depth] = i + e.size;
	}
	return leaf_bytes <= s->message_len;
}

bool summary_is_well_formed(struct view bytes, size_t message_len)
{
	struct summary s;

	return summary_open(bytes, &s) == FAIL_NONE && s.message_len == message_len &&
	       summary_entities(&s) <= ENTITIES_MAX && is_one_tree(&s) && is_one_list(s.envelope) &&
	       is_one_list(s.body) && is_one_list(s.bodystructure);
}
