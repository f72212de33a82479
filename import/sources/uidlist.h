/* import/sources/uidlist.h - parses the UID lists of a Maildir: dovecot-uidlist and courierimapuiddb.
 *
 *     1 1275660208 25022                                      Courier, and Dovecot before 1.1: UIDVALIDITY, UIDNEXT
 *     24989 1276528487.M364837P9451.kurkku
 *
 *     3 V1275660208 N25022 G3085f01b7f11094c501100008c4a11c1  Dovecot: each field is a letter and a value
 *     25006 W2481 :1276528487.M364837P9451.kurkku,S=2413:2,   W: bytes with CRLF
 */
#ifndef IMPORT_SOURCES_UIDLIST_H
#define IMPORT_SOURCES_UIDLIST_H

#include "lib/base/fail.h"
#include "lib/base/mem.h"

struct uid_line {
	uint32_t uid;
	uint64_t size;   /* bytes with CRLF; 0: not known */
	struct view key; /* of the message, see maildir_name.h */
};

struct uidlist {
	uint32_t uidvalidity, uidnext;
	size_t n;
	struct uid_line *at; /* in order of key; of duplicate keys, the higher UID is kept */
};

/* Parses a list.  The lines are allocated in `arena`, and their keys point into `text`.  An unterminated last line,
 * which the server is still writing, is skipped.  FAIL_CORRUPT: not a UID list, or one that its server would reject
 * too. */
enum fail uidlist_parse(struct view text, struct arena *arena, struct uidlist *out, struct failure *why);
/* Returns the line of a message; NULL if it has none. */
const struct uid_line *uidlist_find(const struct uidlist *list, struct view key);

#endif
