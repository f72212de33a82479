#include "mime/noise.h"

#include "lib/base/banned.h"

/* All are bytes, and ours. */
#define RUN_LEN_MIN      60u
#define RANDOM_LEN_MIN   20u /* in a row */
#define SEARCHED_LEN_MIN 12u /* of a search string's run with a digit; one of RANDOM_LEN_MIN needs none */

static bool is_letter_or_digit(uint8_t c)
{
	return (c >= 'a' && c <= 'z') || ascii_is_digit(c);
}

static bool is_base64(uint8_t c)
{
	return is_letter_or_digit(c) || c == '+' || c == '/' || c == '-' || c == '_';
}

size_t noise_finished_len(struct view chunk)
{
	while (chunk.len > 0 && (chunk.at[chunk.len - 1] >= 0x80 || is_base64(chunk.at[chunk.len - 1])))
		chunk.len--;
	return chunk.len;
}

/* Returns the length of the longest start of `text` that `accepts` takes, and says if that has a digit. */
static size_t span(struct view text, bool (*accepts)(uint8_t c), bool *has_digit)
{
	size_t len = 0;

	for (*has_digit = false; len < text.len && accepts(text.at[len]); len++)
		*has_digit |= ascii_is_digit(text.at[len]);
	return len;
}

/* A slash also occurs by chance, so shorter codes beside the long one belong to the noise. */
static bool blank_run(uint8_t *run, size_t len)
{
	size_t from = len, to = 0;
	bool is_random = false, has_digit;

	for (size_t at = 0, n; at < len; at += n + 1) {
		n = span(view_of(run + at, len - at), is_letter_or_digit, &has_digit);
		is_random |= has_digit && n >= RANDOM_LEN_MIN;
		if (has_digit && n >= SEARCHED_LEN_MIN) {
			from = from < at ? from : at;
			to = at + n;
		}
	}
	if (!is_random)
		return false;
	while (from > 0 && run[from - 1] != '/')
		from--;
	while (to < len && run[to] != '/')
		to++;
	memset(run + from, 0, to - from);
	return true;
}

/* A long run covers one of every RUN_LEN_MIN positions, so most of ordinary text is not looked at. */
bool noise_blank(struct buf *text, size_t len)
{
	bool has_noise = false;

	for (size_t at = RUN_LEN_MIN - 1; at < len; at += RUN_LEN_MIN) {
		size_t from = at;

		if (!is_base64(text->at[at]))
			continue;
		while (from > 0 && is_base64(text->at[from - 1]))
			from--;
		while (at < len && is_base64(text->at[at]))
			at++;
		if (at - from >= RUN_LEN_MIN)
			has_noise |= blank_run(text->at + from, at - from);
	}
	return has_noise;
}

bool noise_is_searched(struct view string)
{
	for (size_t len; string.len > 0; string = view_from(string, len + 1)) {
		bool has_digit;

		len = span(string, is_base64, &has_digit);
		if (len >= (has_digit ? SEARCHED_LEN_MIN : RANDOM_LEN_MIN))
			return true;
	}
	return false;
}
