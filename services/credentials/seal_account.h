/* services/credentials/seal_account.h - a sealed account's slots together with the user's credentials in the directory.
 *
 * The two are in different refs, which replicate and merge independently.  These rules keep the user from being locked
 * out, whatever crashes or is partitioned:
 *
 * (K1) A login's slot is durable before its credential is in the directory, and a key's slots before it is current.
 * (K2) A new password's slot holds the old password's identity, if that is at hand.  So it opens a key that was
 *      given to the old password behind a partition.
 * (K3) A password's slot is removed only when the current password has all of its keys, and every node that holds the
 *      account has both refs.  A recovery key's slot is never removed, so neither is a key.
 * (K4) A new key goes only to logins that the directory has now, and to recovery keys that are not retired.
 *
 * Calls that take a host or a `why` block; those that take a password take CPU time. */
#ifndef SERVICES_CREDENTIALS_SEAL_ACCOUNT_H
#define SERVICES_CREDENTIALS_SEAL_ACCOUNT_H

#include "mailbox/seal/seal_slots.h"
#include "replicate/cluster/host.h"

#define SEAL_SINCE  "since"  /* a line of the state: when the current app passwords began to get slots, in Unix time */
#define SEAL_LOCKED "locked" /* "yes" while mail waits below Locked/ */

#define SLOT_GRACE_S       86400     /* a new slot waits this long for its credential (K1); ours */
#define SLOT_NO_CREDENTIAL VIEW("-") /* of a recovery key */

struct seal_account {
	struct node_host *host;
	struct directory *directory;
	struct directory_user user;
	struct home *home; /* NULL: the user has no mail here yet */
	struct oid pinned; /* its state */
	bool is_sealed;    /* false: slots may remain from an earlier time */
	struct age_key current;
	struct seal_key_id current_id;
	int64_t since_s;
	bool has_locked_mail;
	bool is_new; /* set by the caller that has just created the user, if there is no account yet */
	struct seal_slots slots;
};

/* Reads the user's newest durable state.  Finish `a` even on failure.  FAIL_NOTFOUND: no such user. */
enum fail seal_account_init(struct seal_account *a, struct node_host *host, struct view user, struct failure *why);
void seal_account_finish(struct seal_account *a);
/* False if the account has never been sealed.  Much cheaper than seal_account_init for a large account. */
bool seal_account_may_exist(struct node_host *host, struct view user);
/* Counts the messages by their stored form.  Reads all mailboxes. */
enum fail seal_account_count(const struct seal_account *a, uint64_t *plain, uint64_t *sealed, struct failure *why);
/* True if any message is sealed, or that cannot be told. */
bool seal_account_has_sealed_mail(const struct seal_account *a);
/* True if a node has written a slot for the password, whether or not it can be read here. */
bool seal_account_has_sealed_scram(const struct directory_user *user);
/* True if that slot has yet to come from another node. */
bool seal_account_is_arriving(const struct seal_account *a);
/* True if the user's mail is sealed, or some of it still is, so that a new password needs a slot. */
bool seal_account_guards_password(struct node_host *host, const char *user);

/* Applies an op, which it takes over, to the account.  FAIL_LATER: this stopped node has peers. */
enum fail seal_account_change(struct seal_account *a, struct op *op, struct failure *why);
/* Makes the edits of a->slots durable, if there are any. */
enum fail seal_account_save_slots(struct seal_account *a, struct failure *why);

/* Passwords. ------------------------------------------------------------------------------------------------------- */

/* Returns the credential for stored SCRAM keys: "ITERATIONS:SALT", a part of `scram`; empty if there are none. */
struct view seal_password_credential(struct view scram);
void seal_password_identity(const uint8_t client_key[32], struct age_key *out);
/* Returns a slot of the user's current password, or NULL. */
const struct seal_slot *seal_account_password_slot(const struct seal_account *a);
/* True if the current password has the current key. */
bool seal_account_password_works(const struct seal_account *a);
/* Finds the identity of a password that has a slot: the current password, or an earlier one.  False: there is none. */
bool seal_account_find_password(const struct seal_account *a, struct view password, struct age_key *out);

/* App passwords. --------------------------------------------------------------------------------------------------- */

struct seal_app_credential {
	char s[33];
};

/* `hash` is the stored hash of the app password, and `letters` its normalized form. */
struct seal_app_credential seal_app_credential(struct view hash);
void seal_app_identity(struct view letters, struct view hash, struct age_key *out);
/* True if the app password has the current key. */
bool seal_account_app_works(const struct seal_account *a, const struct app *app);

/* Editing a->slots. ------------------------------------------------------------------------------------------------ */

/* Returns the `keep_until_s` of a new slot of a password or an app password (K1). */
int64_t seal_grace_end_s(const struct node_host *host);
/* True if the slot is that of the current password, of an existing app password, or of a recovery key (K4). */
bool seal_account_is_active(const struct seal_account *a, const struct slot_login *login);
/* Gives `keys` to all such logins. */
void seal_account_distribute(struct seal_account *a, const struct seal_keys *keys);
/* Removes all slots of a login. */
void seal_account_remove_login(struct seal_account *a, enum slot_kind kind, struct view credential);
/* Removes the slots that nobody needs at the trusted time `now_s` (K3). */
void seal_account_prune(struct seal_account *a, int64_t now_s);

#endif
