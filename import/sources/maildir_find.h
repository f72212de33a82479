/* import/sources/maildir_find.h - finds the mailboxes of a Maildir, in any of these layouts.
 *
 *     Maildir++     cur/  .Sent/cur/  .Work.2024/cur/           Dovecot, Courier; cPanel calls it mail/
 *     fs            cur/  Sent/cur/   Work/2024/cur/            Dovecot with LAYOUT=fs; Work/ may be no mailbox itself
 *     side by side  INBOX/cur/  Sent/cur/  Work/.2024/cur/      mbsync, offlineimap; also INBOX.Work.2024/cur/
 */
#ifndef IMPORT_SOURCES_MAILDIR_FIND_H
#define IMPORT_SOURCES_MAILDIR_FIND_H

#include "import/sources/folders.h"
#include "lib/base/fail.h"

/* Finds the mailboxes and subscriptions at `path`, or in its Maildir/ or mail/ if it is a home directory.
 * FAIL_NOTFOUND: there is no mailbox.  FAIL_REFUSED: `path` holds the mail of several users. */
enum fail maildir_find(const char *path, struct folders *out, struct failure *why);

#endif
