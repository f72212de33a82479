/* mailbox/quota.h - quota limits and usage.
 *
 * A limit is a line of the user's record, or else of the domain's (directory.h):
 *
 *     quota-messages none 9.0
 *     quota-storage 5368709120 9.0
 *
 * The value is a number of messages or bytes, or `none`.  Usage is the sum of the mailboxes' counts.  There is no
 * separate counter, so a deletion frees quota at once, and a merge has nothing to correct.  Recoverable deleted mail is
 * not counted.
 *
 * quota_admit is the only check.  Everything that adds mail to an account calls it first: SMTP and LMTP at RCPT, Sieve
 * for copies after the first, IMAP, JMAP, import, undelete and restore.  Ops do not check, so accepted mail is kept,
 * including all that two nodes accepted during a partition.  Nothing here blocks, except the source. */
#ifndef MAILBOX_QUOTA_H
#define MAILBOX_QUOTA_H

#include "mailbox/directory.h"
#include "mailbox/mailbox.h"

#define QUOTA_STORAGE_KEY  "quota-storage"
#define QUOTA_MESSAGES_KEY "quota-messages"
#define QUOTA_NONE         UINT64_MAX
#define QUOTA_WARN_PERCENT 90u
/* Bytes.  A lower limit is a mistake, usually a missing unit: servers must accept messages of this size (RFC 5321
 * 4.5.3.1.7). */
#define QUOTA_USABLE_MIN (64u << 10)
/* Drafts and Sent may exceed the limit by this much: clients save there unasked, so a refusal would lose a text. */
#define QUOTA_GRACE_PERCENT 10u

struct quota {
	uint64_t octets, messages; /* as a limit, QUOTA_NONE means unlimited */
};

/* Reads a limit from the record of a user or domain, without inheritance.  False: the key is not set. */
bool quota_line(const struct record *r, const char *key, uint64_t *out);
/* Returns the limits of a user, who need not exist. */
struct quota directory_quota(const struct directory *d, struct view user);
bool quota_is_set(const struct quota *limit);

/* Returns the total usage of all mailboxes. */
enum fail home_used(struct home *h, struct source *s, struct quota *out, struct failure *why);

/* An account's limits, and what counts against them. */
struct quota_usage {
	struct quota limit, used;
};

/* Reads the usage of `h`.  Without a limit nothing is read, and `used` is zero.  Fails as the source does. */
enum fail quota_usage_read(struct quota limit, struct home *h, struct source *s, struct quota_usage *out,
			   struct failure *why);

/* Subtracts what the current command removes, such as the draft that it replaces (RFC 8508 3.4). */
void quota_release(struct quota_usage *usage, struct quota freed);

/* Mail for one mailbox.  Each copy of a message counts; a move within the account adds nothing. */
struct quota_change {
	struct quota adds;
	enum special_use into; /* of that mailbox */
};

/* Admits a change if it adds no message, or if the account is within both limits afterwards; usage->used then includes
 * it.  FAIL_FULL: over quota; `why` gives the numbers. */
enum fail quota_admit(struct quota_usage *usage, const struct quota_change *change, struct failure *why);

/* Returns `percent` of one limit, rounded up. */
uint64_t quota_share(uint64_t limit, unsigned percent);
/* True if at least `percent` of either limit is used. */
bool quota_is_used(const struct quota *limit, const struct quota *used, unsigned percent);

#endif
