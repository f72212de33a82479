/* jmapd/mailbox.h - helpers shared by the Mailbox methods.  Internal to jmapd/. */
#ifndef JMAPD_MAILBOX_H
#define JMAPD_MAILBOX_H

#include "jmapd/method.h"

#define SORT_ORDER_MAX 0x7fffffff /* RFC 8621 2 */

/* Returns the last component of a full mailbox name. */
struct view jmap_mailbox_leaf_name(struct view name);
/* Returns the parent of the mailbox with this full name, or NULL. */
const struct email_index_mailbox *jmap_mailbox_parent(const struct email_index *m, struct view name);

/* Returns a new Mailbox object.  Call email_index_build_threads first. */
json_t *jmap_mailbox_describe(struct call *c, const struct email_index_mailbox *box);

/* Returns sortOrder: the setting "order/ID", or a default that depends on the role. */
uint64_t jmap_mailbox_sort_order(const struct home *h, const struct mailbox_info *info);
/* Appends the name of the mailbox's sortOrder setting. */
void jmap_mailbox_sort_setting(const struct guid *mailbox, struct buf *out);

/* Changes to mailboxes: references to arrays of ids, each sorted by mailbox name. */
struct jmap_mailbox_diff {
	json_t *created, *updated, *destroyed;
	bool more; /* an updated mailbox changed in more than its counts */
};
/* Compares an older state with c->mails.  False: the call has failed; `out` is filled even then. */
bool jmap_mailbox_diff(struct call *c, struct home *was, struct jmap_mailbox_diff *out);

#endif
