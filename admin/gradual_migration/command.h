/* admin/gradual_migration/command.h - the commands of a gradual migration (mailbox/users/gradual_migration.h).  Private
 * to admin/. */
#ifndef ADMIN_GRADUAL_MIGRATION_COMMAND_H
#define ADMIN_GRADUAL_MIGRATION_COMMAND_H

#include "admin/command_table.h"

/* True if `domain set` or `user set` was given an option of a migration. */
bool migration_options_are_given(const struct command_args *args);
/* These apply those options, and return the exit code. */
int migration_set_domain(struct command_ctx *ctx, const struct command_args *args);
int migration_set_user(struct command_ctx *ctx, const struct command_args *args);

/* These add the domain's old server, if it has one, to its entry in `domain list`. */
void migration_put_domain(struct buf *b, const struct record *domain);
void migration_json_domain(json_t *json, const struct record *domain);

#endif
