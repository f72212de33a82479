/* services/credentials/seal_locked.h - moves mail that the password cannot read below Locked/, and back, so that mail
 * clients do not stumble over it.  Both calls block, and can be repeated after a failure. */
#ifndef SERVICES_CREDENTIALS_SEAL_LOCKED_H
#define SERVICES_CREDENTIALS_SEAL_LOCKED_H

#include "services/credentials/seal_account.h"

/* Moves the messages that a->home has.  Their mailboxes stay, with their special uses and subscriptions. */
enum fail seal_locked_move_away(struct seal_account *a, struct failure *why);
/* Moves them back, and deletes the mailboxes below Locked/.  FAIL_EXISTS: one of them has mail that a->home lacks,
 * and stays. */
enum fail seal_locked_move_back(struct seal_account *a, struct failure *why);

#endif
