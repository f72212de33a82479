/* admin/commands/seal/seal.h - what other commands, and the command line, need of sealing (docs/sealing.md).
 *
 * A command's input has one secret a line, two at most.  A recovery key is recognized by its prefix. */
#ifndef ADMIN_COMMANDS_SEAL_SEAL_H
#define ADMIN_COMMANDS_SEAL_SEAL_H

#include "admin/command_table.h"

/* With COMMAND_ASK, a command prints this if it needs one more secret than usual, because the user is sealed. */
#define COMMAND_NEEDS_SECRET "the user's mail is sealed\n"

#define COMMAND_RECOVERY_ADVICE                                                                                        \
	"Keep this recovery key in a safe place; it is shown only once.  Without it, a forgotten password "            \
	"loses all mail.\n"

/* True if a user whose account is on other servers has key slots.  If no holder answers, the directory decides: a
 * password that has a slot has stronger SCRAM keys. */
bool command_seal_needs_holder(struct command_ctx *ctx, const struct directory_user *user);
/* Runs `passwd` for a user whose password is guarded, or with --new-key. */
int command_seal_passwd(struct command_ctx *ctx, const struct command_args *args);
/* Call it when a user has got a first password, which is empty for an imported hash.  Seals the account if its domain
 * says so, or opens the sealed mail that a removed user of that name has left.  `is_added`: by this command. */
int command_seal_new_user(struct command_ctx *ctx, const char *user, struct view password, bool is_added);

/* Gets the keys for a new app password: from the input, the browser's session, or the keyring.  *keys is NULL if the
 * user is not sealed.  FAIL_LOCKED: none of these has them. */
enum fail command_seal_find_keys(struct command_ctx *ctx, const char *user, struct seal_keys **keys,
				 struct failure *why);
/* Gives them to an app password, before it is added to the directory. */
enum fail command_seal_add_app(struct command_ctx *ctx, const char *user, struct view letters, struct view hash,
			       const struct seal_keys *keys, struct failure *why);
/* Removes the slots of an app password by its hash, or of a browser session by its id; no id: of all sessions.  The
 * login is revoked already, so a failure is only a note. */
void command_seal_revoke_app(struct command_ctx *ctx, const char *user, struct view hash);
void command_seal_revoke_session(struct command_ctx *ctx, const char *user, struct view id);

/* FAIL_REFUSED: the user is sealed, and so cannot have a delegate. */
enum fail command_seal_check_delegate(struct command_ctx *ctx, const char *user, struct failure *why);

#endif
