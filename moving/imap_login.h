/* moving/imap_login.h - who we are at an old IMAP server.  For moving/imap.c alone. */
#ifndef MOVING_IMAP_LOGIN_H
#define MOVING_IMAP_LOGIN_H

#include "moving/imap_talk.h"

/* What the server can do. */
struct imap_abilities {
	bool starttls, plain, tokens, no_login, special_use, extended_list, namespaces, gmail;
};

/* Hears the greeting, goes on under TLS if need be, and logs in.  FAIL_REFUSED: the server does not let us in; in its
 * words. */
FAIL_CHECK enum fail imap_login(struct imap_talk *t, const struct moving_login *l, struct imap_abilities *a,
				struct failure *why);

#endif
