/* imapd/fetch_retry.h - workarounds for clients that mishandle NO [UNAVAILABLE] in answer to a FETCH. */
#ifndef IMAPD_FETCH_RETRY_H
#define IMAPD_FETCH_RETRY_H

#include "imapd/reading.h"

/* Reads the whole message if the client must not get its header without its body.  Fails only with FAIL_AGAIN or
 * FAIL_LATER. */
enum fail fetch_retry_check_body(struct reading *r, struct failure *why);

/* Turns a temporary error into the response after which the client retries.  Call it once when any command has run. */
void fetch_retry_adapt_answer(struct imap_session *s, struct buf *out);

#endif
