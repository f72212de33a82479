/* mailbox/users/groups.h - tells a group's address from a personal one, and applies a group's settings.
 *
 * An address is a group's if it leads to several users, or through an alias that is marked by one of the first three
 * of these lines.  Its members may send as it (senders.h), but nothing does so on their behalf: no reply, vacation
 * reply or answer to an invitation.
 *
 *     group on 9.0
 *     senders members 9.0                  or domain: the group is closed
 *     list on 9.0                          outside members get list mail (queue/list.h)
 *     owner ada@example.org 9.0            the key of the user who gets members' bounces
 *     left-5c1f09… fay@example.com 9.0     has unsubscribed, even if a member through another alias or LDAP
 *
 * Nothing here blocks. */
#ifndef MAILBOX_USERS_GROUPS_H
#define MAILBOX_USERS_GROUPS_H

#include "mailbox/directory.h"

#define GROUP_KEY         "group"
#define GROUP_SENDERS_KEY "senders"
#define GROUP_LIST_KEY    "list"
#define GROUP_OWNER_KEY   "owner"

/* Lends the alias with that very name; NULL if there is none. */
const struct record *directory_alias(const struct directory *d, struct view typed);
/* Users count through nested aliases and catch-alls, and while their mail is still on an old server. */
bool directory_is_group(const struct directory *d, struct view address);

/* For these, `alias` may be NULL. */
bool group_is_marked(const struct record *alias);
bool group_is_closed(const struct record *alias);
bool group_is_list(const struct record *alias);
/* Returns the op that marks an alias as a group. */
struct directory_op group_mark(struct view alias);

/* Closed groups. --------------------------------------------------------------------------------------------------- */

/* The proven author of a message.  Both are empty if there is no proof. */
struct group_poster {
	struct view user;    /* the key of the user who has submitted it */
	struct view address; /* or its From address, if that is aligned with SPF or DKIM */
};

/* True if the poster may write to the closed group.  Its members and its owner always may. */
bool group_admits(const struct directory *d, const struct record *alias, const struct group_poster *poster);
/* Removes from `targets`, which `address` has resolved to, those behind groups that do not admit the poster.
 * targets->closed is then one of these groups, or NULL.  `to_catch_all`: they are from directory_resolve_catch_all. */
void directory_restrict_targets(const struct directory *d, struct view address, bool to_catch_all,
				const struct group_poster *poster, struct arena *arena,
				struct directory_targets *targets);
/* Returns FAIL_REFUSED, with a text for the poster. */
enum fail group_refuse(const struct record *alias, struct failure *why);

/* Bounces and unsubscribing. --------------------------------------------------------------------------------------- */

/* Returns who gets the bounces for the targets of `address`, instead of the sender: the owner or postmaster.  Empty
 * unless it is a group or has several outside targets. */
struct view group_bounce_address(const struct directory *d, struct view address, struct arena *arena);

/* Returns the line that stops a list's mail to an outside address. */
struct directory_line group_leaving_line(struct view address, struct arena *arena);
/* True if the list has that line, and no administrator has made the address its direct target since. */
bool group_was_left(const struct record *list, struct view address, struct arena *arena);

#endif
