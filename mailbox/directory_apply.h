/* mailbox/directory_apply.h - one op on the directory while it is applied.  For mailbox/directory_*.c alone. */
#ifndef MAILBOX_DIRECTORY_APPLY_H
#define MAILBOX_DIRECTORY_APPLY_H

#include "mailbox/directory_state.h"
#include "mailbox/users/references.h"

struct directory_apply {
	struct directory *next; /* a copy, to be edited */
	struct arena arena;
	const struct directory_op *op;
	struct address name; /* of the op */
	struct view address; /* of the user that directory_find_user has found, for messages */
	struct stamp stamp;
	enum directory_table table;
	struct buf subject; /* of the commit */
};

/* The kinds of op on nodes (directory_nodes.c).  Each edits a->next and writes the subject. */
FAIL_CHECK enum fail directory_node_found(struct directory_apply *a, struct failure *why);
FAIL_CHECK enum fail directory_node_add(struct directory_apply *a, struct failure *why);
FAIL_CHECK enum fail directory_node_joined(struct directory_apply *a, struct failure *why);
FAIL_CHECK enum fail directory_node_leave(struct directory_apply *a, struct failure *why);
FAIL_CHECK enum fail directory_node_lane(struct directory_apply *a, struct failure *why);
FAIL_CHECK enum fail directory_node_give(struct directory_apply *a, struct failure *why);
FAIL_CHECK enum fail directory_node_format(struct directory_apply *a, struct failure *why);
FAIL_CHECK enum fail directory_node_vouch(struct directory_apply *a, struct failure *why);
FAIL_CHECK enum fail directory_node_restore(struct directory_apply *a, struct failure *why);
FAIL_CHECK enum fail directory_node_thin(struct directory_apply *a, struct failure *why);
FAIL_CHECK enum fail directory_node_address(struct directory_apply *a, struct failure *why);

/* The user that the op names; sets a->name.  FAIL_NOTFOUND: there is none. */
FAIL_CHECK enum fail directory_find_user(struct directory_apply *a, struct record **out, struct failure *why);
/* Applies op->lines to the record of that name in a->table. */
FAIL_CHECK enum fail directory_set_lines(struct directory_apply *a, struct view name, struct failure *why);
/* Reads an address that a user is to have, into a->name. */
FAIL_CHECK enum fail directory_read_user_name(struct directory_apply *a, struct view typed, struct failure *why);
/* Renames (user_rename.c). */
FAIL_CHECK enum fail directory_user_rename(struct directory_apply *a, struct failure *why);
/* Returns the key for a new user with the address a->name; and gives that address to the record once it is added. */
struct view directory_key_for(struct directory_apply *a);
FAIL_CHECK enum fail directory_name_added_user(struct directory_apply *a, struct view key, struct failure *why);
/* These keep N5 of user_names.h: before a user is removed, and before the domain a->name is. */
FAIL_CHECK enum fail directory_note_removed_user(struct directory_apply *a, const struct record *user,
						 struct failure *why);
FAIL_CHECK enum fail directory_keep_removed_users(struct directory_apply *a, struct failure *why);
/* Removes the domains' lines that note the removal of this key. */
void directory_forget_removal(struct directory_apply *a, struct view key);
/* Lends the record, of table *t, that takes such lines for a domain that is gone or is `except`; or returns NULL. */
const struct record *directory_removals_heir(const struct directory *d, const struct record *except,
					     enum directory_table *t);
/* Retired keys (user_retire.c).  The second adds a line of USER_REMOVED_KEY to `r`, of table `t`. */
FAIL_CHECK enum fail directory_user_retire(struct directory_apply *a, struct failure *why);
FAIL_CHECK enum fail directory_put_removal(struct directory_apply *a, enum directory_table t, const struct record *r,
					   struct view value, struct failure *why);
/* The name of the domain's record, or what it is to be, in ASCII: sets a->name.whole. */
FAIL_CHECK enum fail directory_read_domain(struct directory_apply *a, struct failure *why);
/* How much mail may be kept (quota.c). */
FAIL_CHECK enum fail directory_user_set(struct directory_apply *a, struct failure *why);
FAIL_CHECK enum fail directory_domain_set(struct directory_apply *a, struct failure *why);
FAIL_CHECK enum fail directory_user_add(struct directory_apply *a, struct failure *why);
/* Migration (gradual_migration.c).  The second applies op->old_server to the domain a->name. */
FAIL_CHECK enum fail directory_user_migrate(struct directory_apply *a, struct failure *why);
FAIL_CHECK enum fail directory_set_old_server(struct directory_apply *a, struct failure *why);
/* FAIL_EXISTS: the user, who may be NULL, is still on an old server. */
FAIL_CHECK enum fail directory_check_migrated(const struct directory_apply *a, const struct record *user,
					      struct failure *why);
/* Placement (placement_apply.c). */
FAIL_CHECK enum fail directory_place(struct directory_apply *a, struct failure *why);
FAIL_CHECK enum fail directory_node_drain(struct directory_apply *a, struct failure *why);
/* Returns the list of holders for a new user; no bytes: all servers. */
struct view directory_holders_for(struct directory_apply *a, struct view user);
/* Suspension (suspension.c). */
FAIL_CHECK enum fail directory_user_suspend(struct directory_apply *a, struct failure *why);
/* Applies op->alias_of to the domain a->name (domain_alias.c). */
FAIL_CHECK enum fail directory_set_alias_of(struct directory_apply *a, struct failure *why);
/* App passwords (apps.c). */
FAIL_CHECK enum fail directory_app_add(struct directory_apply *a, struct failure *why);
FAIL_CHECK enum fail directory_app_remove(struct directory_apply *a, struct failure *why);
/* Passkeys (passkeys.c). */
FAIL_CHECK enum fail directory_passkey_add(struct directory_apply *a, struct failure *why);
FAIL_CHECK enum fail directory_passkey_remove(struct directory_apply *a, struct failure *why);
/* As whom a user may send (senders.c). */
FAIL_CHECK enum fail directory_sender_add(struct directory_apply *a, struct failure *why);
FAIL_CHECK enum fail directory_sender_remove(struct directory_apply *a, struct failure *why);
/* The settings that name a user (references.h).  Ends those that the fate ends. */
enum fail directory_references_end(struct directory_apply *a, struct view key, enum user_fate fate, struct failure *why);
/* Ends them, and removes the user's record if there is one. */
enum fail directory_drop_user(struct directory_apply *a, struct view key, struct failure *why);
/* Rewrites them, once the user has given up the address that `before` has. */
enum fail directory_references_follow(struct directory_apply *a, const struct directory *before, struct view key,
				      struct failure *why);
/* Rewrites those that name a user by this former address, before the op changes where it leads. */
enum fail directory_references_vacate(struct directory_apply *a, const struct directory *before, struct view address,
				      struct failure *why);
/* FAIL_REFUSED: the op has handed mail to a user who has left. */
enum fail directory_references_check_new(struct directory_apply *a, const struct directory *before, struct failure *why);
/* As whom a local account may send (local_senders.c). */
FAIL_CHECK enum fail directory_local_sender_add(struct directory_apply *a, struct failure *why);
FAIL_CHECK enum fail directory_local_sender_remove(struct directory_apply *a, struct failure *why);
/* Who may open a user's mail (delegates.c). */
FAIL_CHECK enum fail directory_delegate_add(struct directory_apply *a, struct failure *why);
FAIL_CHECK enum fail directory_delegate_remove(struct directory_apply *a, struct failure *why);
/* Logins by browser (browsers.c). */
FAIL_CHECK enum fail directory_user_browser(struct directory_apply *a, struct failure *why);
/* Devices (devices.c). */
FAIL_CHECK enum fail directory_device_add(struct directory_apply *a, struct failure *why);
FAIL_CHECK enum fail directory_device_remove(struct directory_apply *a, struct failure *why);

#endif
