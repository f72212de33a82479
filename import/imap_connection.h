/* import/imap_connection.h - the connection to the source IMAP server, for import/sources/imap.h. */
#ifndef IMPORT_IMAP_CONNECTION_H
#define IMPORT_IMAP_CONNECTION_H

#include "import/observer.h"

struct import_transport;
struct tls;

enum import_tls {
	IMPORT_TLS_AUTO,     /* implicit TLS or STARTTLS, as detected; optional if the server is local */
	IMPORT_TLS_IMPLICIT, /* from the first byte (RFC 8314 3.2) */
	IMPORT_TLS_STARTTLS,
	IMPORT_TLS_OFF,
};

/* Parses the value of --tls.  FAIL_REFUSED. */
enum fail import_tls_parse(const char *word, enum import_tls *out, struct failure *why);

/* Connects to "HOST" or "HOST:PORT"; the default port is 993, or 143 for STARTTLS and no TLS.  The certificate must be
 * valid for that name, unless `any_certificate` is set or the server is local.  Close *out also after a failure.
 * FAIL_REFUSED: invalid host, or the server uses another TLS mode.  FAIL_LATER: the server does not answer.  Blocks.
 * SIGPIPE must be ignored.  `observer` must outlive the connection; its cancellation ends all waits. */
enum fail import_connection_open(const char *host, enum import_tls mode, bool any_certificate,
				 struct import_observer *observer, struct import_transport **out, struct failure *why);
void import_connection_close(struct import_transport **w);

struct import_connection_options {
	enum import_tls tls;
	bool any_certificate;
	bool verifies_local_host; /* a local server needs a valid certificate too */
};

/* As import_connection_open.  With a port it also serves for POP3, and it can wait in a fiber (lib/base/fiber.h). */
enum fail import_connection_open_with(const char *host, const struct import_connection_options *options,
				      struct import_observer *observer, struct import_transport **out,
				      struct failure *why);
/* Frees the transport, and returns its socket and its TLS session (or NULL), which the caller now owns. */
int import_connection_take(struct import_transport **w, struct tls **tls);

#endif
