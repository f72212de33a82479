/* davd/text_match.h - compares text under a collation (RFC 4790, RFC 6352 10.5.4).  Nothing here blocks. */
#ifndef DAVD_TEXT_MATCH_H
#define DAVD_TEXT_MATCH_H

#include "davd/call.h"

struct text_match {
	enum { COLLATION_OCTET, COLLATION_ASCII, COLLATION_UNICODE } collation;
	enum { MATCH_CONTAINS, MATCH_EQUALS, MATCH_STARTS, MATCH_ENDS } type;
	bool is_negated;
	struct view folded;
};

/* Reads a CALDAV:text-match, a CARDDAV:text-match or a DAV:match. */
enum fail text_match_read(struct dav_call *call, const struct xml_element *e, struct text_match *out);
bool text_match_test(const struct text_match *m, struct view text);

#endif
