/* jmapd/query_terms.h - splits a user's search text into terms (RFC 8621 4.4.1).  Internal to jmapd/.
 *
 *     invoice "Ada Lovelace"      a word and a phrase; '…' also quotes, and \ escapes within quotes
 *
 * Each term matches as in IMAP SEARCH. */
#ifndef JMAPD_QUERY_TERMS_H
#define JMAPD_QUERY_TERMS_H

#include "search/query.h"

#define WORDS_MAX 64u /* terms per text; the rest is ignored; ours */

/* Allocates the terms of `text` in `arena`, and returns their number. */
unsigned query_terms_parse(struct view text, struct arena *arena, struct query_term **out);

#endif
