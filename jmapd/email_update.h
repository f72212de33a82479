/* jmapd/email_update.h - changes the keywords and mailboxes of stored Emails, and destroys them (RFC 8621 4.6). */
#ifndef JMAPD_EMAIL_UPDATE_H
#define JMAPD_EMAIL_UPDATE_H

#include "jmapd/batch.h"
#include "jmapd/email.h"

/* The `update_many` and `destroy_many` of Email/set (struct setting). */
void email_update_many(struct call *c, const json_t *all, json_t *errors);
void email_destroy_many(struct call *c, const json_t *all, json_t *errors);

/* Applies a patch (RFC 8620 5.3) to a set such as {"$seen": true}: either the whole property `name`, or "name/member"
 * entries.  False: the patch is invalid. */
bool email_patch_set(json_t *set, const json_t *patch, const char *name);
/* True for the keywords of system flags too. */
bool email_keyword_is_valid(const char *keyword);
/* Adds to `op` the keywords that are in `set` and not in `other`.  False: a keyword is invalid. */
bool email_put_keywords(struct op *op, const json_t *set, const json_t *other);

/* True if the Email has a copy in `box`. */
bool email_is_in(const struct email_index *m, const struct email *e, const struct email_index_mailbox *box);
/* Returns a copy of the mailbox set with creation ids ("#id") resolved. */
json_t *email_resolve_mailboxes(struct call *c, const json_t *asked);
/* Puts the Email into the requested mailboxes, by moving unwanted copies or else by copying.  Returns an error, or
 * NULL. */
json_t *email_file(struct call *c, struct batches *b, const char *key, const struct email *e, const json_t *asked);
/* Checks the quota for the copies that email_file would add to `e`, which has no copies if it is new.  Adds all of them
 * to *usage, or none.  Returns an error, or NULL. */
json_t *email_admit(struct call *c, struct quota_usage *usage, const struct email *e, uint64_t size,
		    const json_t *asked);

#endif
