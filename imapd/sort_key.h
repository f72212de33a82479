/* imapd/sort_key.h - encodes a message's SORT criteria (RFC 5256 3) as one byte string.
 *
 * A number takes eight bytes.  A text is NUL-terminated and contains no other NUL.  REVERSE inverts the bytes. */
#ifndef IMAPD_SORT_KEY_H
#define IMAPD_SORT_KEY_H

#include "imapd/command.h"

/* True if SORT or THREAD needs the message's ordering (mime/ordering.h).  Otherwise `o` below is ignored. */
bool sort_needs_ordering(const struct imap_search *search);
void sort_key_put(const struct imap_search *search, const struct message *m, const struct ordering *o, struct buf *key);
/* Returns the sent date, or the arrival time if the message has none (RFC 5256 2.2). */
int64_t sort_date(const struct message *m, const struct ordering *o);

#endif
