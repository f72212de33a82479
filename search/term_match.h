/* search/term_match.h - looks for a search string in a message.  In a node, a helper does. */
#ifndef SEARCH_TERM_MATCH_H
#define SEARCH_TERM_MATCH_H

#include "search/query.h"

/* True if the term occurs in a text part; with `in_headers`, also if it does in a header. */
bool term_matches(const struct query_term *term, bool in_headers, struct view message, const struct summary *summary);

#endif
