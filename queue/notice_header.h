/* queue/notice_header.h - the header of every message that a node writes itself: bounces, warnings, test messages. */
#ifndef QUEUE_NOTICE_HEADER_H
#define QUEUE_NOTICE_HEADER_H

#include "lib/base/buf.h"
#include "mailbox/message.h"

enum notice_origin {
	NOTICE_GENERATED, /* Auto-Submitted: auto-generated (RFC 3834 5) */
	NOTICE_REPLIED,   /* Auto-Submitted: auto-replied */
	NOTICE_MANUAL,    /* a user asked for this message: no Auto-Submitted */
};

struct notice_header {
	const char *from_name;   /* display name, ASCII without specials; NULL: none */
	struct view from_phrase; /* instead of that: any name, in UTF-8 */
	struct view from;        /* empty: postmaster at `domain` */
	struct view to;
	const struct view *also_to; /* further addresses for the To field */
	size_t n_also_to;
	struct view subject; /* UTF-8, on one line */
	int64_t date_s;
	struct guid id;          /* the Message-ID is <id@domain> */
	struct view domain;      /* is written in its ASCII form, if it has one */
	struct view in_reply_to; /* a valid Message-ID with < and >; empty: none */
	enum notice_origin origin;
	struct view content_type; /* empty: plain text in UTF-8 */
};

/* Appends the header and the empty line that ends it.  Does not block or fail; overflow shows in buf_fits(out). */
void notice_header_put(const struct notice_header *h, struct buf *out);

#endif
