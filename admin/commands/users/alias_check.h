/* admin/commands/users/alias_check.h - checks that mail is still deliverable after a directory change.
 *
 * A change that can never work is refused.  One that may be a step in a script, such as an alias for a user who is
 * added next, gets a warning (command_doubt).  The checks print their own messages and return an exit code. */
#ifndef ADMIN_COMMANDS_USERS_ALIAS_CHECK_H
#define ADMIN_COMMANDS_USERS_ALIAS_CHECK_H

#include "admin/command_table.h"

/* Checks the name and the targets of `alias add`, before the op is applied. */
int alias_check_add(struct command_ctx *ctx, const struct directory_op *op);

/* Checks for aliases and devices that depend on what the op removes, before it is applied. */
int alias_check_remove(struct command_ctx *ctx, const struct directory_op *op);

/* Prints a note for each target that became local, external or unknown because a domain was added, removed or given
 * another primary domain since `before`. */
void alias_note_domain_change(struct command_ctx *ctx, const struct directory *before);

/* Appends an alias name as users write it: "*@example.org" for a catch-all. */
void alias_put_name(struct buf *out, const struct record *alias);

/* True if mail for the alias reaches no user and no external address.  A wildcard target counts as a recipient. */
bool alias_is_undeliverable(const struct directory *d, const struct record *alias);

/* Reads the value of --alias-of.  FAIL_REFUSED: it is empty. */
enum fail alias_check_primary(const char *value, struct view *out, struct failure *why);

#endif
