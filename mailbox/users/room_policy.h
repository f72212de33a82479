/* mailbox/users/room_policy.h - which mail is deleted to make room in an account that is near its quota (quota.h).
 *
 * The policy is a line of the user's record, or else of the domain's: `off`, or `on` and the escaped names (escape.h)
 * of further mailboxes.
 *
 *     make-room on Lists%2FNews Archive 9.0
 *
 * (R1) Nothing goes below QUOTA_WARN_PERCENT of the quota.  From there on, mail goes until usage is below
 *      ROOM_TARGET_PERCENT.
 * (R2) Trash is emptied first, then Junk, then each named mailbox in turn, without its children.  Drafts is left
 *      alone, because its messages are not retained as deleted mail.
 * (R3) Within a mailbox, mail goes by INTERNALDATE, then UID.  So nodes with the same state choose the same mail.
 *      A date in the future says nothing about age; such a message counts as received with the next one.
 * (R4) INBOX keeps its newest mail, ROOM_INBOX_PERCENT of the quota.  Otherwise an account whose other mailboxes are
 *      full would accept every message, and delete it unread.
 *
 * Nothing here blocks, except the source. */
#ifndef MAILBOX_USERS_ROOM_POLICY_H
#define MAILBOX_USERS_ROOM_POLICY_H

#include "mailbox/quota.h"

#define ROOM_POLICY_KEY     "make-room"
#define ROOM_TARGET_PERCENT 80u
#define ROOM_INBOX_PERCENT  10u
#define ROOM_FOLDERS_MAX    32 /* named by one policy; ours */

struct room_policy {
	bool is_on;
	struct view folders; /* for room_policy_next_folder; borrowed from the record */
};

/* Reads the policy in the record of a user or domain, which may be NULL.  False: it has none. */
bool room_policy_read(const struct record *r, struct room_policy *out);
/* Returns the policy that applies to a user, who need not exist. */
struct room_policy directory_room_policy(const struct directory *d, struct view user);
/* Takes the next name from *folders, and puts it into `name`, which is cleared first.  False: there are no more. */
bool room_policy_next_folder(struct view *folders, struct buf *name);
/* Calls `each` for the users whose policy or quota may differ from that in `was`; for all if it is NULL. */
void room_each_changed_user(const struct directory *was, const struct directory *is,
			    void (*each)(void *ctx, struct view user), void *ctx);

/* Returns at most how much the policy can free.  Reads no message. */
enum fail room_reclaimable(struct room_policy policy, const struct quota *limit, struct home *h, struct source *s,
			   struct quota *out, struct failure *why);
/* Reads the usage by which deliveries are admitted: without the mail that the user's policy can free. */
enum fail room_usage_read(const struct directory *d, struct view user, struct home *h, struct source *s,
			  struct quota_usage *out, struct failure *why);

/* The mail that goes from one mailbox. */
struct room_step {
	const struct mailbox_info *mailbox; /* lives as long as the account's state */
	struct uid_range *uids;             /* ascending */
	unsigned n_uids;
	struct quota freed;
	struct room_step *next;
};

/* Chooses the mail that is to go now; *out is a list in `arena`, or NULL.  The source must block. */
enum fail room_plan(struct room_policy policy, const struct quota *limit, struct home *h, struct source *s,
		    int64_t now_s, struct arena *arena, struct room_step **out, struct failure *why);

#endif
