/* import/sources/imap.h - an account on an IMAP server, as a source (source.h).  The caller provides the
 * connection: this module has no sockets. */
#ifndef IMPORT_SOURCES_IMAP_H
#define IMPORT_SOURCES_IMAP_H

#include "import/sources/source.h"

/* A connection to the server.  Calls block.  The first member of its owner's struct. */
struct import_transport {
	/* Appends the received data, at least one byte. */
	enum fail (*read)(struct import_transport *w, struct buf *in, struct failure *why);
	enum fail (*write)(struct import_transport *w, struct view octets, struct failure *why);
	/* Starts TLS, after STARTTLS. */
	enum fail (*secure)(struct import_transport *w, struct failure *why);
	/* Reconnects after FAIL_LATER.  FAIL_LATER: the server is still unreachable after a wait. */
	enum fail (*again)(struct import_transport *w, struct failure *why);
	/* Tells the user the reason, and waits before a retry. */
	void (*pause)(struct import_transport *w, uint32_t ms, const struct failure *reason);
	bool is_secure; /* the password may be sent: TLS is active, or not required */
};

#define IMPORT_TOKEN_MAX (12u << 10) /* bytes; Microsoft's have 2,000 to 4,000 */

/* A supply of access tokens.  The first member of its owner's struct. */
struct import_token_provider {
	/* Lends a fresh token until the next call.  Called for each login; blocks.  FAIL_LATER: worth a retry. */
	enum fail (*get)(struct import_token_provider *t, struct view *token, struct failure *why);
};

struct import_login {
	struct view user;   /* the owner of the mail */
	struct view master; /* the master user that logs in for `user`; empty: none */
	struct view password;
	bool is_token;                        /* the password is an access token (XOAUTH2) */
	struct import_token_provider *tokens; /* with is_token: replaces `password`; NULL: none */
};

/* Logs in.  `w` and the data that `login` points to must outlive the source.  FAIL_REFUSED: the login was rejected;
 * `why` has the server's text.  This call and those of the source wait while the server throttles, and need a `why`. */
enum fail import_source_open_imap(struct import_transport *w, const struct import_login *login,
				  struct import_source **out, struct failure *why);
/* Announces the UIDs that will be read next, in ascending order, so that they are prefetched.  Otherwise each message
 * takes a round trip. */
void import_source_imap_prefetch(struct import_source *s, const uint32_t *uids, size_t n);

#endif
