/* sendmail/identity.h - what the addresses in mail from a local account mean, and as which it may send
 * (docs/reference/sendmail.md).
 *
 * A *machine address* has no domain, or a name of this machine that is no mail domain: `root`, `root@localhost`.
 * A sender at any private host name, such as `root@web1`, is one too.
 * Calls may block as those of account.h do.  Results live in the arena or the directory. */
#ifndef SENDMAIL_IDENTITY_H
#define SENDMAIL_IDENTITY_H

#include "sendmail/account.h"

struct local_identity {
	const struct directory *directory;
	const struct local_account *account;
	struct arena *arena;
	struct local_host host;
	struct view domain;     /* that completes machine addresses */
	struct view postmaster; /* of that domain */
	struct view address;    /* the account's own, which needs no permission */
	struct view mailbox;    /* the address that gets the account's mail */
};

/* FAIL_LATER: there is no postmaster yet. */
enum fail local_identity_init(struct local_identity *id, const struct directory *d, const char *node_name,
			      const struct local_account *account, struct arena *arena, struct failure *why);

/* Returns the address that gets mail for `address`. */
struct view local_identity_recipient(const struct local_identity *id, struct view address);
/* Returns the full form of a machine address if the account may send as that, or else the account's own.  Other
 * addresses are returned as they are. */
struct view local_identity_sender(const struct local_identity *id, struct view address);
/* Checks that the account may send as the full `address`.  Sets *user if that takes a user's permission.
 * FAIL_REFUSED: `why` names the command that grants it. */
enum fail local_identity_check(const struct local_identity *id, struct view address, struct view *user,
			       struct failure *why);

#endif
