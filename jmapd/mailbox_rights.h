/* jmapd/mailbox_rights.h - a Mailbox's myRights and shareWith (RFC 8621 2, draft-ietf-jmap-mail-sharing): its ACL
 * (mailbox/acl.h) in JMAP's terms.  Internal to jmapd/. */
#ifndef JMAPD_MAILBOX_RIGHTS_H
#define JMAPD_MAILBOX_RIGHTS_H

#include "jmapd/method.h"

/* Returns a new myRights object.  `box` is NULL for a new mailbox. */
json_t *jmap_mailbox_rights(const struct call *c, const struct email_index_mailbox *box);
/* Returns a new shareWith object; null if the mailbox is private, or if the user may not share it. */
json_t *jmap_mailbox_share_with(struct call *c, const struct guid *mailbox);
/* True if myRights and shareWith were the same in the older state `was`, given that the parent is the same. */
bool jmap_mailbox_has_same_rights(const struct call *c, const struct home *was, const struct mailbox_info *info);

/* True if `key` of a patch is shareWith or a path into it. */
bool is_share_with(const char *key);
/* These check and apply what a patch says about shareWith.  They return a new SetError, or NULL.  `mailbox` is NULL for
 * a check before creation. */
json_t *jmap_mailbox_check_sharing(struct call *c, const struct guid *mailbox, const json_t *patch);
json_t *jmap_mailbox_share(struct call *c, struct guid mailbox, const json_t *patch);

#endif
