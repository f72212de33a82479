/* services/credentials/seal_change.h - the changes of a sealed account that involve its password, by the rules of
 * seal_account.h.
 *
 * Calls block, and take the CPU time of key derivations.  After a change, `a` is out of date. */
#ifndef SERVICES_CREDENTIALS_SEAL_CHANGE_H
#define SERVICES_CREDENTIALS_SEAL_CHANGE_H

#include "services/credentials/seal_account.h"

/* What a user's secrets have opened. */
struct seal_opened {
	struct seal_keys *keys;
	bool has_failed; /* some secret was wrong */
	bool has_identity;
	struct age_key identity; /* of the last password that opened any */
};

void seal_opened_init(struct seal_opened *o);
void seal_opened_finish(struct seal_opened *o);
/* True if the text is meant as a recovery key, though it may be mistyped. */
bool seal_is_recovery_key(struct view text);
/* Adds the keys that a recovery key, or a current or earlier password, opens.  FAIL_REFUSED: none. */
enum fail seal_open(const struct seal_account *a, struct view secret, struct seal_opened *o, struct failure *why);

/* Adds keys to those that are open on this node, if it is running. */
void seal_keep_open(const struct seal_account *a, const struct seal_keys *keys);

/* Makes `password` the user's, with the opened keys.  If it already is, its hash and the sessions stay. */
enum fail seal_set_password(struct seal_account *a, struct view password, bool is_current, const struct seal_opened *o,
			    struct failure *why);

/* Returns whether the account could be sealed now.  FAIL_REFUSED: it is
 * shared. */
enum fail seal_check(const struct seal_account *a, struct failure *why);
/* Seals the account with a new key, which is added to o->keys, and retires earlier recovery keys.  If `password` is not
 * the current one, it replaces that, and no earlier login gets the new key. */
enum fail seal_begin(struct seal_account *a, struct view password, bool is_current, const struct age_key *recovery,
		     struct seal_opened *o, struct failure *why);
/* Makes a new key current, and adds it to `keys`.  Needs no secret.  FAIL_LOCKED: the password lacks the old key. */
enum fail seal_rotate(struct seal_account *a, struct seal_keys *keys, struct failure *why);
/* Stops sealing new mail, and opens `keys` on this node, so that old mail is decrypted. */
enum fail seal_end(struct seal_account *a, const struct seal_keys *keys, struct failure *why);

/* Removes the slots of a login that has been revoked, if the user has any.  No credential: of all logins of that kind.
 */
enum fail seal_revoke(struct node_host *host, struct view user, enum slot_kind kind, struct view credential,
		      struct failure *why);

#endif
