/* admin/remote/ldap_accounts.h - answers questions about the account that a new user would get, by tasks on the
 * servers (call.h): for an LDAP plan, and for commands. */
#ifndef ADMIN_REMOTE_LDAP_ACCOUNTS_H
#define ADMIN_REMOTE_LDAP_ACCOUNTS_H

#include "admin/command_table.h"
#include "services/ldap/plan.h"

extern const struct ldap_accounts remote_ldap_accounts;

/* As find_removed, for a user who is not in the node's directory yet.  It asks other servers only if users are placed.
 */
enum fail remote_find_left_mail(struct command_ctx *ctx, const struct directory_user *user, json_t **answers,
				struct failure *why);

#endif
