/* mime/url_request.h - what IMAP and submission sessions ask of their node for URLAUTH (RFC 4467, RFC 5524) and
 * BURL (RFC 4468).  node/urlauth.h answers. */
#ifndef MIME_URL_REQUEST_H
#define MIME_URL_REQUEST_H

#include "lib/base/buf.h"
#include "lib/base/fail.h"

enum url_action {
	URL_AUTHORIZE, /* GENURLAUTH */
	URL_FETCH,     /* URLFETCH */
	URL_SUBMIT,    /* BURL */
	URL_RESET,     /* RESETKEY */
};

/* What is fetched.  The numbers are part of the protocol between nodes. */
enum url_item {
	URL_BODY = 1,
	URL_BINARY = 2,    /* the same without its transfer encoding */
	URL_STRUCTURE = 4, /* BODYPARTSTRUCTURE */
};

struct url_request {
	enum url_action action;
	struct view user; /* who asks, by the name in the directory */
	struct view text; /* the URL.  For URL_RESET a mailbox name, or .at NULL for all mailboxes */
	unsigned items;   /* of enum url_item */

	/* FAIL_REFUSED: the URL is malformed, or not valid for this user.  FAIL_NOTFOUND: there is no such mailbox,
	 * message or part; only the URL's issuer is told so.  FAIL_LOCKED: the message is sealed.  Others may be
	 * temporary. */
	enum fail result;
	struct failure why;   /* never has the token */
	struct buf content;   /* for URL_AUTHORIZE, the URL with its token */
	struct buf structure; /* as in BODYSTRUCTURE */
	bool is_undecodable;  /* URL_BINARY: the transfer encoding is unknown, so there is no content */
};

/* Frees the answer.  Accepts a zeroed struct. */
static inline void url_request_finish(struct url_request *r)
{
	buf_finish(&r->content);
	buf_finish(&r->structure);
	*r = (struct url_request){ 0 };
}

#endif
