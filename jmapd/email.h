/* jmapd/email.h - one Email (RFC 8621 4.1): for jmapd/ alone. */
#ifndef JMAPD_EMAIL_H
#define JMAPD_EMAIL_H

#include "jmapd/method.h"

/* Its copies; made by email_find. */
struct email {
	const struct mail_copy *copies;
	size_t n;
};

bool email_find(const struct mails *m, const struct oid *blob, struct email *out);
/* {"$seen": true, …}: what any of its copies has.  NULL: the call has failed. */
json_t *email_keywords(struct call *c, const struct email *e);
/* The flag that a keyword is: "$seen".  0: none. */
enum message_flag email_flag(const char *keyword);
/* receivedAt: of the copies, the first. */
int64_t email_came_at(const struct email *e);
json_t *email_boxes(const struct mails *m, const struct email *e);
/* Does an Email have a property of this name? */
bool email_has_property(const char *name);
/* Is that its value, as Email/get gives it by default? */
bool email_property_is(struct call *c, const struct email *e, const char *name, const json_t *value);
/* Its octets.  False: the call has failed. */
bool email_read(struct call *c, const struct oid *blob, struct buf *out);

#endif
