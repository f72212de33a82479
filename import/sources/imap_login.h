/* import/sources/imap_login.h - logs in to the source IMAP server.  Internal to import/sources/imap*.c. */
#ifndef IMPORT_SOURCES_IMAP_LOGIN_H
#define IMPORT_SOURCES_IMAP_LOGIN_H

#include "import/sources/imap_protocol.h"

/* The server's capabilities. */
struct imap_server_capabilities {
	bool starttls, plain, tokens, no_login, special_use, extended_list, namespaces, gmail;
	bool uidonly, x_uidonly; /* RFC 9586, and Yahoo's earlier name for it */
	bool partial;            /* RFC 9394 */
	uint32_t message_limit;  /* messages that one command may cover (RFC 9738); 0: any number */
};

/* Reads the greeting, starts TLS if needed, and logs in.  FAIL_REFUSED: the login was rejected; `why` has the server's
 * text. */
enum fail imap_login(struct imap_protocol_stream *t, const struct import_login *l, struct imap_server_capabilities *a,
		     struct failure *why);

#endif
