/* search/terms.h - the terms under which the search index lists a message.
 *
 * Text is UTF-8, folded as for SEARCH (mime/text.h).  It is cut into *tokens*, which become terms:
 *
 *     a word         a run of letters and digits, or of other non-ASCII characters    the word itself
 *     a code         a very long word, or a long one with a digit, such as base64     each three adjacent characters
 *     ideographs     a run of ideographs and kana                                     each two adjacent characters
 *     a character    one non-blank ASCII character, also within a word                that character
 *
 * Noise (mime/noise.h) has no tokens.  A term of TAG_NOISE says that a message has some, and another names each field
 * of its header that has some.
 *
 * A search string is cut likewise.  If it is one word, then exactly the words that contain it prove a match.  Codes
 * are cut into *grams*, because each would otherwise lengthen the dictionary that searches scan.
 *
 * A term is its tag unless it is a word, then its text, then a byte of places.  In a *list*, a byte with its length
 * precedes each term.  Pure. */
#ifndef SEARCH_TERMS_H
#define SEARCH_TERMS_H

#include "lib/base/buf.h"

#define WORD_LEN_MAX 64u /* bytes; ours */

/* Tags sort before all words. */
enum term_tag { TAG_NONE, TAG_UNINDEXED, TAG_NOISE, TAG_CHARACTER, TAG_GRAM };

/* Where a message has a term.  Loose text is without accents (mime/accents.h). */
enum term_place {
	IN_BODY = 1,
	IN_LOOSE_BODY = 2,
	IN_GUESSED_BODY = 4, /* either, in a charset that is tried only for a non-ASCII search string */
	IN_HEADER = 8,
	IN_VISIBLE_HEADER = 16, /* loose, in a field that a reader sees */
	IN_OTHER_HEADER = 32,   /* loose in any field, or in a summary text */
};

/* The list of a message that may contain any text: TAG_UNINDEXED, in all places. */
#define TERMS_UNINDEXED VIEW("\x02\x01\x3f")

struct search_token {
	enum { BLANK_TOKEN, CHARACTER_TOKEN, WORD_TOKEN, CODE_TOKEN, IDEOGRAPHS_TOKEN } kind;
	struct view text;
};

/* True for the ASCII characters that end a word. */
static inline bool terms_is_separator(uint8_t c)
{
	return c < 0x80 && !ascii_is_digit(c) && (c < 'a' || c > 'z');
}

/* Cuts the first token off a text that is not empty. */
struct search_token terms_cut_token(struct view *folded);
/* Returns the token's first gram, and advances to the next; t->text is empty after the last.  *is_short, if given: the
 * token has too few characters, and was returned whole. */
struct view terms_cut_gram(struct search_token *t, bool *is_short);
/* Cuts the first term off a list.  False: the list is empty or malformed. */
bool terms_cut(struct view *list, struct view *out);

#endif
