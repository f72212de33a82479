/* imapd/url.h - URLs of messages on this server, for CATENATE (RFC 4469; RFC 5092 5; URL-PARTIAL: RFC 5550 3.6).
 *
 *     /Drafts;UIDVALIDITY=385759045/;UID=20/;SECTION=1.2/;PARTIAL=0.1024
 *     ;UID=20                                                          in the selected mailbox */
#ifndef IMAPD_URL_H
#define IMAPD_URL_H

#include "imapd/fetch.h"

struct imap_url {
	struct view mailbox;  /* .at NULL: the selected mailbox */
	uint32_t uidvalidity; /* 0: any */
	uint32_t uid;
	struct imap_fetch_item section;
};

/* Parses a URL.  *out points into the command.  FAIL_REFUSED: the URL has none of the forms above. */
enum fail url_parse(struct imap_command *c, struct view text, struct imap_url *out, struct failure *why);
/* Appends the bytes that `url` refers to, read through `r`.  `message` must stay valid while `r` is in use.
 * FAIL_NOTFOUND: no such message or part.  After FAIL_AGAIN, repeat the call. */
enum fail url_read(struct imap_session *s, const struct imap_url *url, struct reading *r, struct message *message,
		   struct buf *out, struct failure *why);

#endif
