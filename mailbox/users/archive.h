/* mailbox/users/archive.h - the address that gets a copy of all of a domain's mail, a line of the domain's record:
 *
 *     copy-to archive@example.org 9.0
 *     each-former-archive ada@example.org 9.0       its queued copies now go to the one above
 *
 * Alias domains inherit it.  queue/outbound/archive_copy.h sends the copies.  Nothing here blocks. */
#ifndef MAILBOX_USERS_ARCHIVE_H
#define MAILBOX_USERS_ARCHIVE_H

#include "mailbox/directory.h"

#define ARCHIVE_KEY        "copy-to"
#define FORMER_ARCHIVE_KEY "each-former-archive"

/* True if any domain has an archive. */
bool archive_is_used(const struct directory *d);
/* These lend the archive of a domain, which may be NULL, or of an address's domain; empty if there is none. */
struct view domain_archive(const struct directory *d, const struct record *domain);
struct view archive_of(const struct directory *d, struct view address);
/* Checks that an address is outside, a user who has not left, or an open alias of users.  FAIL_REFUSED: it is not. */
enum fail archive_check(const struct directory *d, struct view archive, struct failure *why);
/* The same for the address in a domain's record or in a queued copy, which must not have changed hands since. */
enum fail archive_check_stored(const struct directory *d, struct view archive, struct failure *why);
/* Lends the archive that has replaced this one in all domains that had it; empty if they have none, or several. */
struct view archive_successor(const struct directory *d, struct view archive);

#endif
