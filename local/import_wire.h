/* local/import_wire.h - the connection to an old IMAP server, for moving/imap.h. */
#ifndef LOCAL_IMPORT_WIRE_H
#define LOCAL_IMPORT_WIRE_H

#include "moving/imap.h"

/* Connects to "HOST" or "HOST:PORT": under TLS from the first octet; or, at port 143, after STARTTLS.  The certificate
 * must be valid for that name, unless `any_certificate` or the server is this machine.  FAIL_REFUSED: that is no host.
 * FAIL_LATER: it does not answer.  Blocks. */
FAIL_CHECK enum fail import_wire_open(const char *host, bool any_certificate, struct moving_wire **out,
				      struct failure *why);
void import_wire_close(struct moving_wire **w);

#endif
