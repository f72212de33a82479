/* jmapd/email.h - one Email (RFC 8621 4.1).  Internal to jmapd/. */
#ifndef JMAPD_EMAIL_H
#define JMAPD_EMAIL_H

#include "jmapd/method.h"

/* The copies of an Email; filled in by email_find. */
struct email {
	const struct mail_copy *copies;
	size_t n;
};

/* These find an Email by its blob, or by its id.  False: there is none. */
bool email_find(const struct email_index *m, const struct oid *blob, struct email *out);
bool email_find_id(const struct email_index *m, struct view id, struct email *out);
/* Returns the union of the copies' keywords, {"$seen": true, …}.  NULL: the call has failed. */
json_t *email_keywords(struct call *c, const struct email *e);
/* Returns the system flag for a keyword such as "$seen", or 0. */
enum message_flag email_flag(const char *keyword);
/* Returns receivedAt: the earliest arrival time of the copies. */
int64_t email_received_at(const struct email *e);
json_t *email_mailbox_ids(const struct email_index *m, const struct email *e);
/* True if `name` is an Email property. */
bool email_has_property(const char *name);
/* Returns a new reference to a property, as Email/get returns it by default.  NULL: the call has failed. */
json_t *email_property(struct call *c, const struct email *e, const char *name);
/* True if the property has `value`, as Email/get returns it by default. */
bool email_property_is(struct call *c, const struct email *e, const char *name, const json_t *value);
/* Stores a message from another account, with the mailboxIds, keywords and receivedAt of `asked`.  Returns a new
 * SetError, or NULL; *out is then the Email's entry in `created`. */
json_t *email_add_copy(struct call *c, struct view message, const json_t *asked, json_t **out);
/* Appends the raw message.  False: the call has failed. */
bool email_read(struct call *c, const struct oid *blob, struct buf *out);

#endif
