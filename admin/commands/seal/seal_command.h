/* admin/commands/seal/seal_command.h - what the commands on sealed accounts share.  Private to admin/commands/seal/. */
#ifndef ADMIN_COMMANDS_SEAL_SEAL_COMMAND_H
#define ADMIN_COMMANDS_SEAL_SEAL_COMMAND_H

#include "admin/commands/seal/seal.h"
#include "services/credentials/seal_change.h"

struct seal_command {
	struct command_ctx *ctx;
	const struct command_args *args; /* NULL: run for another command */
	struct seal_account account;
	struct seal_opened opened;
	struct view secrets[2]; /* the lines of the input; empty if absent */
};

/* Reads the user's account and runs `step`.  Returns the exit code.  A user's own browser session gets the opened keys.
 */
int seal_command_run(struct command_ctx *ctx, const struct command_args *args, const char *user,
		     enum fail (*step)(struct seal_command *c, struct failure *why));
bool seal_command_has(const struct seal_command *c, enum option option);
/* True if the opened keys include the current one; or, if sealing is off, any. */
bool seal_command_is_open(const struct seal_command *c);
/* Returns FAIL_LOCKED, for a secret that has opened only older keys. */
enum fail seal_command_lacks_current_key(const struct seal_command *c, struct failure *why);
/* Adds the keys of the user's own browser session to the opened ones. */
void seal_command_use_session(struct seal_command *c);

/* Seals the account as seal_begin does, and tells the user what to do.  Without `recovery`, makes such a key and prints
 * it. */
enum fail seal_command_begin(struct seal_command *c, struct view password, bool is_current,
			     const struct age_key *recovery, struct failure *why);
/* Prints a recovery key, as text or in JSON. */
void seal_command_put_recovery_key(struct seal_command *c, const struct age_key *key);
/* Warns if the password is too short to protect mail against offline guessing. */
void seal_command_warn_if_short(struct seal_command *c, struct view password);

#endif
