/* mailbox/users/shared_mailbox.h - shared mailboxes: accounts of a team, to which nobody logs in.  A line of the user's
 * record marks one:
 *
 *     shared-mailbox yes 9.0
 *
 * Its *members* are its delegates (delegates.h).  Unlike other delegates, they also reach it from their own IMAP and
 * SMTP sessions.  Membership is not transitive: callers must not apply it to a login of the form MEMBER*WHO.
 * Users are named by key.  Nothing here blocks. */
#ifndef MAILBOX_USERS_SHARED_MAILBOX_H
#define MAILBOX_USERS_SHARED_MAILBOX_H

#include "mailbox/directory.h"

#define SHARED_MAILBOX_KEY "shared-mailbox"
#define ROOM_KEY           "room" /* "yes": the shared mailbox is a room, which answers invitations by itself */

bool user_is_shared_mailbox(const struct record *user);
bool directory_is_shared_mailbox(const struct directory *d, struct view user);
bool user_is_room(const struct record *user);
bool directory_is_room(const struct directory *d, struct view user);
/* False also if `mailbox` is an ordinary user. */
bool shared_mailbox_has_member(const struct directory *d, struct view mailbox, struct view user);

/* Lends the key of the account from which the user sends as `address`: a shared mailbox of theirs, if that is its own
 * address or alias; otherwise `user`. */
struct view shared_mailbox_sending_account(const struct directory *d, struct view user, struct view address);

/* Checks that the user can be given a credential.  FAIL_REFUSED: it is a shared mailbox. */
enum fail shared_mailbox_refuse_login(const struct record *user, struct failure *why);
/* FAIL_EXISTS if a shared mailbox has this address. */
enum fail shared_mailbox_refuse_address(const struct directory *d, struct view address, struct failure *why);

#endif
