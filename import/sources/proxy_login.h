/* import/sources/proxy_login.h - logs in to an IMAP or POP3 server for a client, which then takes over the
 * connection.  The server is told the client's address if it offers ID or XCLIENT, as Dovecot does.
 *
 * Both calls wait as the transport does.  FAIL_REFUSED: the user name or the password is wrong.  FAIL_LATER: any other
 * failure, including a server without TLS. */
#ifndef IMPORT_SOURCES_PROXY_LOGIN_H
#define IMPORT_SOURCES_PROXY_LOGIN_H

#include "import/sources/imap.h"

#define PROXY_LOGIN_INPUT_MAX (64u << 10) /* bytes from the server until the login is complete; ours */

struct proxy_login {
	struct view user, password;
	struct view client; /* an IP address; or empty */

	/* The results, in unbounded buffers of the caller's: */
	struct buf reply;  /* the line that tells the client of its login, with CRLF; in IMAP without the tag */
	struct buf unread; /* what the server has sent since */
};

enum fail proxy_login_imap(struct import_transport *w, struct proxy_login *l, struct failure *why);
enum fail proxy_login_pop3(struct import_transport *w, struct proxy_login *l, struct failure *why);

#endif
