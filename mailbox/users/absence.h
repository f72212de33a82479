/* mailbox/users/absence.h - the reply and the forward that an administrator has set for a user.
 *
 * They are apart from the user's Sieve scripts, in one line of the user's record, so that a merge takes all or nothing:
 *
 *     absence 1798761600 1799366399 bob@example.org Back%20on%20Monday. 9.0
 *
 * Nothing here blocks. */
#ifndef MAILBOX_USERS_ABSENCE_H
#define MAILBOX_USERS_ABSENCE_H

#include "mailbox/directory.h"

#define ABSENCE_KEY       "absence"
#define ABSENCE_REPLY_MAX 8192u /* bytes; ours */

struct absence {
	int64_t first_s, last_s;    /* both included; 0: no bound */
	struct view forward, reply; /* one may be empty */
};

/* Reads the user's absence, whatever its dates, into the arena.  False: there is none. */
bool absence_read(const struct record *user, struct arena *arena, struct absence *out);
/* True if the user whom the forward named was removed, whoever has the address now (references.h). */
bool absence_forward_has_ended(const struct directory *d, const struct record *user);
/* True if `a`, the user's absence, has a forward that has ended or that nobody reads (readers.h). */
bool absence_forward_is_dead(const struct directory *d, const struct record *user, const struct absence *a);
/* Appends the value of the line. */
void absence_put(const struct absence *a, struct buf *out);
/* Lends the record of the user with this key, if an absence is in force at that time; otherwise NULL. */
const struct record *directory_absent_user(const struct directory *d, struct view user, int64_t now_s);

#endif
