/* jmapd/snoozed.h - the Email property `snoozed`, and the sort `snoozedUntil`, after draft-ietf-extra-email-snooze.
 * Internal to jmapd/. */
#ifndef JMAPD_SNOOZED_H
#define JMAPD_SNOOZED_H

#include "jmapd/email.h"

#define CAPABILITY_SNOOZE "urn:posthorn:jmap:snooze"

/* Returns the property, a new reference: when the Email returns from Snoozed or, for some weeks, when it did. */
json_t *snoozed_get(const struct email_index *m, const struct email *e);
/* Returns the sort key of the Email whose first copy this is: that time, or receivedAt if that is later. */
int64_t snoozed_sort_key(const struct email_index *m, const struct mail_copy *first);
/* Returns a new array of the n copies, which are newest first, in descending order of that key.  NULL: it is the same.
 */
const struct mail_copy **snoozed_reorder(const struct email_index *m, const struct mail_copy *const *copies, size_t n);

/* The times that one Email/set changes. */
struct snoozing;
struct snoozing *snoozing_create(struct call *c);
/* Notes the value that a patch gives the property.  `mailbox_ids`: those of the Email after the patch.  `key`, the
 * client's id of the Email, is borrowed.  Returns an error, or NULL. */
json_t *snoozing_add(struct snoozing *s, const char *key, const struct email *e, const json_t *value,
		     const json_t *mailbox_ids);
/* Stores the times, and frees *s.  Call it before the Emails are moved, so that none is ever in Snoozed without its
 * time. Skips the Emails in `errors`, and adds {key: error} for each failure. */
void snoozing_run(struct snoozing **s, json_t *errors);

#endif
