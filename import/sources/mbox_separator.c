#include "import/sources/mbox_separator.h"

#include <xxhash.h>

#include "lib/base/calendar.h"
#include "lib/base/text.h"
#include "mime/date.h"
#include "mime/field.h"

#include "lib/base/banned.h"

#define FROM          VIEW("From ")
#define SEPARATOR_MAX 1000u /* bytes, as for any line of mail; RFC 5322 2.1.1 */
#define ID_LEN_MIN    8u    /* bytes of a number too long for a year, price or time; ours */
#define ZONE_LEN_MAX  5u    /* letters of a zone's name; ours */
#define SHA1_HEX_LEN  40u
#define PATCH_DATE    VIEW("Mon Sep 17 00:00:00 2001") /* constant in the output of git format-patch */

/* The header that follows. ----------------------------------------------------------------------------------------- */

enum header {
	HEADER_NONE,
	HEADER_UNKNOWN, /* fields up to an empty line, but no well-known one */
	HEADER_LIKELY,  /* one well-known field */
	HEADER_SURE,    /* two or more */
};

static bool is_well_known(struct view name)
{
	/* clang-format off */
	static const char *const names[] = {
		"From", "Sender", "Reply-To", "To", "Cc", "Bcc", "Subject", "Date", "Message-ID", "In-Reply-To",
		"References", "Received", "Return-Path", "Delivered-To", "Envelope-To", "Delivery-Date", "Received-SPF",
		"Authentication-Results", "DKIM-Signature", "MIME-Version", "User-Agent", "Status", "Path", "Newsgroups",
	};
	/* clang-format on */
	static const char *const prefixes[] = { "X-", "Content-", "List-", "Resent-", "ARC-" };

	for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++)
		if (view_equal_nocase(name, view_str(names[i])))
			return true;
	for (size_t i = 0; i < sizeof(prefixes) / sizeof(prefixes[0]); i++)
		if (view_starts_nocase(name, view_str(prefixes[i])))
			return true;
	return false;
}

/* `text` may end anywhere.  Delivery agents keep an earlier separator as ">From …" above the header. */
static enum header rate_header(struct view text)
{
	enum header rating = HEADER_NONE;
	struct field field;
	size_t at = 0;

	if (view_starts(text, VIEW(">From ")))
		view_cut(&text, '\n');
	text = text_without_bom(text);
	while (rating < HEADER_SURE && field_next(text, &at, &field)) {
		if (field.name.len == 0)
			return rating == HEADER_UNKNOWN ? HEADER_NONE : rating;
		if (is_well_known(field.name))
			rating = rating == HEADER_LIKELY ? HEADER_SURE : HEADER_LIKELY;
		else if (rating == HEADER_NONE)
			rating = HEADER_UNKNOWN;
	}
	return rating;
}

bool mbox_begins_with_header(struct view text)
{
	return rate_header(text) == HEADER_SURE;
}

/* The line itself. ------------------------------------------------------------------------------------------------- */

enum shape {
	SHAPE_PROSE,
	SHAPE_POSSIBLE, /* a word that may be a login name, a sender with more words */
	SHAPE_SENDER,   /* an address, a dash or a long number alone, or a time */
};

static bool consists_of(struct view word, struct view characters)
{
	for (size_t i = 0; i < word.len; i++)
		if (!is_one_of(word.at[i], characters))
			return false;
	return true;
}

/* mime/date.h skips words that it does not know, but here they show that the line is prose. */
static bool is_only_date(struct view words)
{
	unsigned numbers = 0, offsets = 0;

	while (words.len > 0 && words.at[0] != '(') {
		struct view word = view_cut(&words, ' ');

		word.len -= word.len > 0 && word.at[word.len - 1] == ',';
		if (view_starts(word, VIEW("GMT")))
			word = view_from(word, strlen("GMT"));
		if (word.len == 3 && (calendar_find_weekday(word) >= 0 || calendar_find_month(word) >= 0))
			continue;
		if (word.len <= ZONE_LEN_MAX && consists_of(word, VIEW("ABCDEFGHIJKLMNOPQRSTUVWXYZ")))
			continue;
		if (consists_of(word, VIEW("0123456789:")))
			numbers++;
		else if (consists_of(word, VIEW("+-0123456789")) && !ascii_is_digit(word.at[0]))
			offsets++;
		else
			return false;
	}
	return numbers == 3 && offsets <= 1; /* the day, the time and the year */
}

static bool read_date(struct view words, int64_t *date)
{
	const size_t remote = view_search(words, 0, VIEW(" remote from ")); /* as UUCP has it */

	if (remote != SIZE_MAX)
		words.len = remote;
	for (; words.len > 0; view_cut(&words, ' '))
		if (calendar_find_weekday(words) >= 0 && is_only_date(words)) {
			*date = date_instant_local(words);
			if (*date != INT64_MIN)
				return true;
		}
	return false;
}

static bool has_digit(struct view text)
{
	for (size_t i = 0; i < text.len; i++)
		if (ascii_is_digit(text.at[i]))
			return true;
	return false;
}

/* "10:00:00" */
static bool has_time(struct view text)
{
	for (size_t i = 1; i + 4 < text.len; i++)
		if (text.at[i] == ':' && text.at[i + 3] == ':' && ascii_is_digit(text.at[i - 1]) &&
		    ascii_is_digit(text.at[i + 1]) && ascii_is_digit(text.at[i + 4]))
			return true;
	return false;
}

/* `words` follow "From ". */
static enum shape shape_of(struct view words, int64_t *date)
{
	struct view rest = words;
	const struct view first = view_cut(&rest, ' ');
	const bool is_sender = view_starts(first, VIEW("-")) || view_find(first, 0, '@') < first.len ||
			       view_equal_nocase(first, VIEW("MAILER-DAEMON")) || view_equal(first, VIEW("<>"));

	if (words.len == 0 || read_date(words, date))
		return SHAPE_SENDER;
	if (is_one_of(words.at[words.len - 1], VIEW(":,.!?")) && !view_equal(words, VIEW("???@???")))
		return SHAPE_PROSE;
	if (view_equal(first, VIEW("-")))
		return SHAPE_SENDER;
	if (has_time(words))
		return is_sender || ascii_is_digit(words.at[words.len - 1]) ? SHAPE_SENDER : SHAPE_POSSIBLE;
	if (rest.len == 0)
		return is_sender || (first.len >= ID_LEN_MIN && has_digit(first)) ? SHAPE_SENDER : SHAPE_POSSIBLE;
	if (is_sender && (has_digit(rest) || !is_one_of(' ', view_trim(rest))))
		return SHAPE_POSSIBLE;
	return words.at[words.len - 1] == '>' ? SHAPE_POSSIBLE : SHAPE_PROSE; /* Ada <ada@example.org> */
}

static uint64_t hash_of(struct view words)
{
	return XXH3_64bits(words.at, words.len) | 1;
}

static bool is_patch(struct view words)
{
	const struct view commit = view_cut(&words, ' ');

	return commit.len >= SHA1_HEX_LEN && view_equal(words, PATCH_DATE);
}

/* The decision. ---------------------------------------------------------------------------------------------------- */

/* True for the placeholder that programs write when the sender is unknown. */
static bool is_anonymous(struct view words)
{
	return view_starts(words, VIEW("MAILER-DAEMON "));
}

/* An empty message has the next separator directly after its own.  A message without a header has no sender. */
static bool may_lack_header(const struct mbox_splitter *s, struct view words, struct view next)
{
	return (view_starts(next, FROM) && has_time(view_cut(&next, '\n'))) ||
	       (is_anonymous(words) && s->last_was_anonymous);
}

static bool is_separator(const struct mbox_splitter *s, struct view words, struct view next, int64_t *date)
{
	const enum header header = rate_header(next);
	enum shape shape = shape_of(words, date);

	if (s->last_hash == 0)
		return header != HEADER_NONE || *date != INT64_MIN;
	if ((s->after_empty && s->part_is_message) || (is_patch(words) && !s->last_was_patch))
		return false;
	if (hash_of(words) == s->last_hash)
		shape = SHAPE_SENDER;
	if (!s->after_empty)
		return shape == SHAPE_SENDER && !s->after_colon &&
		       header >= (*date == INT64_MIN ? HEADER_SURE : HEADER_LIKELY);
	if (shape == SHAPE_SENDER)
		return header >= HEADER_LIKELY || (*date != INT64_MIN && may_lack_header(s, words, next));
	return shape == SHAPE_POSSIBLE && header == HEADER_SURE;
}

/* True if the line begins with "From "; *words is the rest.  Concatenated files may each have a byte order mark. */
static bool is_candidate(struct view line, struct view *words)
{
	line = text_without_bom(line);
	if (!view_starts(line, FROM) || line.len > SEPARATOR_MAX)
		return false;
	*words = view_trim(view_from(line, FROM.len));
	return view_find(*words, 0, '\r') == words->len;
}

static bool declares_message(struct view line)
{
	static const struct view name = VIEW("Content-Type:");

	return view_starts_nocase(line, name) &&
	       view_starts_nocase(view_trim(view_from(line, name.len)), VIEW("message/rfc822"));
}

static void note_text(struct mbox_splitter *s, const struct line *line)
{
	const struct view text = view_trim(line->text);

	s->part_is_message = (s->part_is_message && !s->after_empty) || (line->begins && declares_message(text));
	s->after_empty = line->begins && text.len == 0;
	s->after_colon = text.len > 0 && text.at[text.len - 1] == ':';
}

enum mbox_line mbox_splitter_take(struct mbox_splitter *s, const struct line *line, int64_t *date)
{
	struct view words;
	const bool may_be = line->begins && is_candidate(line->text, &words);
	bool is_doubtful;

	*date = INT64_MIN;
	if (may_be && is_separator(s, words, line->next, date)) {
		*s = (struct mbox_splitter){ .last_hash = hash_of(words),
					     .last_was_patch = is_patch(words),
					     .last_was_anonymous = is_anonymous(words),
					     .after_empty = true }; /* if another follows at once */
		return MBOX_LINE_SEPARATOR;
	}
	is_doubtful = may_be && !s->part_is_message && mbox_begins_with_header(line->next);
	note_text(s, line);
	return is_doubtful ? MBOX_LINE_DOUBTFUL : MBOX_LINE_TEXT;
}

/* Consumes the first line of `text`.  True if it is a separator. */
static bool cut_separator(const struct mbox_splitter *s, struct view *text)
{
	struct view line = view_cut(text, '\n'), words;
	int64_t date = INT64_MIN;

	line.len -= line.len > 0 && line.at[line.len - 1] == '\r';
	return is_candidate(line, &words) && is_separator(s, words, *text, &date);
}

bool mbox_splitter_would_split(const struct mbox_splitter *s, struct view text)
{
	const struct mbox_splitter then = { s->last_hash, s->last_was_patch, s->last_was_anonymous,
					    .after_empty = true };

	return cut_separator(&then, &text);
}

bool mbox_skip_first_separator(struct view *text)
{
	struct view rest = *text;

	if (!cut_separator(&(struct mbox_splitter){ 0 }, &rest))
		return false;
	*text = rest;
	return true;
}
