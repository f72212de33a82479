/* mailbox/acl.h - access control lists (RFC 4314): other users' rights on a user's mailboxes.
 *
 * A grant is a setting of the owner's account (docs/internals/format.md, "Grants"):
 *
 *     setting acl/6f1e0c…/bob@example.org lrs%201795359399%200c3f5e9a1b2d4c6e 9.0
 *
 * Its value holds the rights, the time of the grant (seconds since 1970), and a hash of the owner's state at that time:
 * the mailboxes absorbed into this mailbox, and the grantee's last revocation.  The word `collection` may follow.
 *
 *  (A1) A grant is valid only while its hash is current.  So a merge never exposes private mail: neither a mailbox that
 *       is absorbed into a shared one, nor a mailbox whose grant was revoked on another node.
 *  (A2) A grant does not apply to a user created after it, who may be someone else with the same name.
 *
 * Nothing here blocks, except the source. */
#ifndef MAILBOX_ACL_H
#define MAILBOX_ACL_H

#include "mailbox/op.h"

enum acl_right {                        /* RFC 4314 2.1, in output order */
		 ACL_LOOKUP = 1,        /* l */
		 ACL_READ = 2,          /* r */
		 ACL_SEEN = 4,          /* s */
		 ACL_WRITE = 8,         /* w: all flags but \Seen and \Deleted */
		 ACL_INSERT = 16,       /* i */
		 ACL_POST = 32,         /* p: stored, but has no effect */
		 ACL_CREATE = 64,       /* k: child mailboxes */
		 ACL_DELETE = 128,      /* x: the mailbox */
		 ACL_MARK = 256,        /* t: \Deleted */
		 ACL_EXPUNGE = 512,     /* e */
		 ACL_ADMINISTER = 1024, /* a */
		 ACL_ALL = 2047,
};

#define ACL_TO_REMOVE (ACL_MARK | ACL_EXPUNGE)   /* a message from a mailbox */
#define ACL_TO_MOVE   (ACL_READ | ACL_TO_REMOVE) /* on the source; the target needs ACL_INSERT */
#define ACL_OF_MEMBER (ACL_ALL - ACL_ADMINISTER)

static inline bool acl_has(unsigned rights, unsigned needed)
{
	return (rights & needed) == needed;
}

/* Returns the system flags that these rights allow to change.  Keywords need ACL_WRITE. */
unsigned acl_flags(unsigned rights);

#define ACL_ENTRIES_MAX 1000u /* grants and revocations per account; ours */

/* Parses a rights string, including the obsolete "c" (kx) and "d" (et) of RFC 4314 2.1.1.  False: unknown right. */
bool acl_read_rights(struct view letters, unsigned *out);
/* Appends a rights string, with "c" and "d" if any right that they stand for is set. */
void acl_put_rights(struct buf *out, unsigned rights);

struct acl_person {
	struct view name; /* in the directory */
	int64_t created;  /* seconds since 1970 */
	bool is_member;   /* of the account, a shared mailbox: has ACL_OF_MEMBER everywhere, without a grant */
};

struct acl_grant {
	struct view who;
	unsigned rights; /* never 0 */
	int64_t since;
	bool is_on_collection; /* no mail protocol takes notice of it; `who` may then be a set (users/grantees.h) */
};

/* Reads the mailbox's next valid grant (A1), starting at line *at, and advances *at.  False: no more grants. */
bool acl_next(const struct home *h, const struct guid *mailbox, unsigned *at, struct acl_grant *out);
/* Returns the user's rights on the mailbox. */
unsigned acl_rights(const struct home *h, const struct guid *mailbox, const struct acl_person *person);
/* True if any mailbox with mail is shared with the user. */
bool acl_shares_any(const struct home *h, const struct acl_person *person);
/* Gets the user's rights on the nearest existing ancestor of the mailbox `name`; if there is none, only a member
 * has any.  Fails as the source does. */
enum fail acl_rights_above(struct home *h, struct source *s, struct view name, const struct acl_person *person,
			   unsigned *out, struct failure *why);
/* True if the user's rights allow the op.  A kind of op that no right covers is never allowed.  `s` must block. */
bool acl_permits(struct home *h, struct source *s, const struct acl_person *person, const struct op *op);
/* Calls each() for every valid grant of the account. */
void acl_each_grant(const struct home *h, void (*each)(void *ctx, const struct acl_grant *grant), void *ctx);
/* Returns an id that two stored states share only if they have the same grants. */
const struct oid *acl_version(const struct home *h);
/* Returns the number of ACL entries. */
unsigned acl_entries(const struct home *h);
/* True if the limit on entries forbids setting these rights.  Revoking, with rights 0, is always allowed. */
bool acl_is_over_limit(const struct home *h, unsigned rights);

/* Return ops that replace a user's rights in the state `h`, or revoke them all.  `now` is in seconds since 1970; `seed`
 * is random. */
struct op *acl_op_grant(const struct home *h, const struct guid *mailbox, const struct acl_person *person,
			unsigned rights, int64_t now);
struct op *acl_op_grant_collection(const struct home *h, const struct guid *collection, const struct acl_person *person,
				   unsigned rights, int64_t now);
struct op *acl_op_revoke(const struct guid *mailbox, struct view who, const struct guid *seed);

/* Builds the account as `person` sees it: the mailboxes on which they have any of `rights`, all subscribed, and no
 * settings.  Mail clients require an INBOX: if it is not shared, an empty one with the id `inbox` is substituted,
 * unless `inbox` is NULL.  May return FAIL_AGAIN.  Unreadable mailboxes are omitted. */
enum fail acl_account_view(struct home *h, struct source *s, const struct acl_person *person, unsigned rights,
			   const struct guid *inbox, struct home **out, struct failure *why);

/* Builds an account that can be shown to `person` without further checks.  It has the mailboxes that they may list,
 * with those mailboxes' ACLs; one that they may not read is empty.  It has no other settings, and no table but that of
 * thread ids.  Its MODSEQ
 * is that of acl_guest_state.  Fails as acl_account_view. */
enum fail acl_guest_view(struct home *h, struct source *s, const struct acl_person *person, struct home **out,
			 struct failure *why);
/* Computes a nonzero hash of what `person` can see of the account.  Unlike the account's MODSEQ, it does not reveal
 * changes to private mail.  Fails as the source does. */
enum fail acl_guest_state(struct home *h, struct source *s, const struct acl_person *person, uint64_t *out,
			  struct failure *why);

/* acl_add_shared_mailboxes returns an account that also has other users' mailboxes, for listing.  Their names get a
 * prefix. */
struct acl_others {
	struct home *home; /* made by acl_account_view */
	struct view prefix;
	bool is_subscribed; /* all its mailboxes */
};
struct home *acl_add_shared_mailboxes(struct home *h, const struct acl_others *others, unsigned n);

/* For mailbox/acl_op.c.  Parses the name of a grant or a revocation.  False: it names another setting. */
bool acl_parse_setting_name(struct view name, struct guid *mailbox, bool *is_grant);

/* For mailbox/op_mailboxes.c.  Removes the grants of a deleted mailbox. */
void acl_forget(struct home *h, const struct guid *mailbox);
/* Copies the parent's grants to a new mailbox (RFC 4314 4). */
void acl_inherit(struct home *h, const struct guid *above, const struct guid *mailbox, struct stamp stamp);

#endif
