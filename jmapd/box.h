/* jmapd/box.h - what the methods of Mailbox share: for jmapd/ alone. */
#ifndef JMAPD_BOX_H
#define JMAPD_BOX_H

#include "jmapd/method.h"

#define SORT_ORDER_MAX 0x7fffffff /* RFC 8621 2 */

/* The Mailbox as clients see it, a reference.  Needs mails_by_thread. */
json_t *box_describe(struct call *c, const struct mail_box *box);

/* Where the user wants it among the others: the setting "order/ID", or what suits its role. */
uint64_t box_sort_order(const struct home *h, const struct mailbox_info *info);
/* Appends the name of that setting. */
void box_sort_setting(const struct guid *mailbox, struct buf *out);

#endif
