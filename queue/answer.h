/* queue/answer.h - the last reply for a recipient, as stored in the queue.  queue/reason.h interprets it.
 *
 * An answer is a reply such as "550 5.1.1 no such user".  A locally detected error has no three-digit code: "5.1.3 this
 * is not an address", "no answer for 5 minutes".  Nothing here blocks. */
#ifndef QUEUE_ANSWER_H
#define QUEUE_ANSWER_H

#include "lib/base/buf.h"

/* Prefix for the text of a local user's Sieve `reject` (RFC 5429 2.2). */
#define ANSWER_SIEVE_REJECT "5.7.1 the recipient's mail filter rejected the message: "

/* Mail that another server of the cluster must connect for: the prefix, the servers' names with " or " between them,
 * and a cause after ": ". */
#define ANSWER_AWAITS_SERVER "waiting to be sent through "
#define ANSWER_LINK_IS_DOWN  ": the link is down"

/* What the server replied to, in the order of an SMTP session. */
enum answer_stage {
	ANSWER_STAGE_UNKNOWN, /* older versions do not record it */
	ANSWER_TO_CONNECT,
	ANSWER_TO_EHLO,
	ANSWER_TO_STARTTLS,
	ANSWER_TO_AUTH,
	ANSWER_TO_MAIL,
	ANSWER_TO_RCPT,
	ANSWER_TO_DATA,
	ANSWER_TO_DOT,
};

struct answer {
	unsigned code;      /* 550; 0: not a server's reply */
	struct view status; /* "5.1.1" (RFC 3463); empty: none */
	struct view text;   /* the rest of the reply */
};

void answer_read(struct view said, struct answer *out);

/* Appends " (in reply to RCPT TO)" if `said` is a server's 4yz or 5yz reply and the stage is known. */
void answer_put_stage(struct buf *b, struct view said, enum answer_stage stage);
/* Cuts what answer_put_stage appended off the end of `said`, and returns the stage. */
enum answer_stage answer_cut_stage(struct view *said);

/* Appends " (sent through NAME)", unless `server` is empty.  It precedes the stage. */
void answer_put_through(struct buf *b, struct view server);
/* Cuts that off the end of `said`, and returns the name. */
struct view answer_cut_through(struct view *said);

/* True if the answer begins with ANSWER_AWAITS_SERVER. */
bool answer_awaits_server(struct view said);
/* Returns its names if the cause is ANSWER_LINK_IS_DOWN; else empty. */
struct view answer_awaited_links(struct view said);

/* Appends untrusted text as a single line.  Control characters become spaces; invalid UTF-8, or with `ascii` any
 * non-ASCII character, becomes '?'. */
void answer_put(struct buf *b, struct view text, bool ascii);

#endif
