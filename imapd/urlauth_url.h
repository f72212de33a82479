/* imapd/urlauth_url.h - parses a URL with URLAUTH (RFC 5092 6.1), and reads the part of a message that it names.
 *
 *     imap://ada%40example.org@mail.example.org/INBOX/;UID=20/;SECTION=2;EXPIRE=…;URLAUTH=submit+ada:internal:01…
 *
 * Independent of sessions, and safe from any thread. */
#ifndef IMAPD_URLAUTH_URL_H
#define IMAPD_URLAUTH_URL_H

#include "mailbox/mailbox.h"
#include "mime/url_request.h"

#define URLAUTH_URL_MAX 8000u /* bytes without the token; RFC 9110 4.1 */

enum url_access { URL_ACCESS_SUBMIT, URL_ACCESS_USER, URL_ACCESS_AUTHUSER, URL_ACCESS_ANONYMOUS }; /* RFC 4467 3 */

/* Names are percent-decoded. */
struct urlauth_url {
	struct view rump;  /* up to the access identifier, as written */
	struct view token; /* .at NULL: the URL is only a rump */
	struct view issuer, host;
	struct view mailbox;  /* in NFC */
	uint32_t uidvalidity; /* 0: any */
	uint32_t uid;
	int64_t expires; /* seconds since 1970; INT64_MAX: never */
	enum url_access access;
	struct view grantee; /* of "submit+" and "user+"; otherwise empty */
};

/* *out borrows from `text`.  FAIL_REFUSED: `why` says what is wrong. */
enum fail urlauth_url_create(struct view text, struct urlauth_url **out, struct failure *why);
void urlauth_url_destroy(struct urlauth_url **url);

/* Appends r->items of the URL's section of `m` to the answer in `r`.  Reads no other attachment.  `s` must block.
 * FAIL_NOTFOUND: there is no such part.  Otherwise fails as content_read does. */
enum fail urlauth_url_read(const struct urlauth_url *url, struct source *s, const struct message *m,
			   struct url_request *r, struct failure *why);

#endif
