/* jmapd/email_order.h - the sort orders of the copies in email_index.h, as arrays of pointers.  They are maintained
 * incrementally, because sorting 100,000 copies takes 50 ms. */
#ifndef JMAPD_EMAIL_ORDER_H
#define JMAPD_EMAIL_ORDER_H

#include "jmapd/email_index.h"

/* qsort comparators for such an array. */
typedef int email_order_compare(const void *one, const void *other);
email_order_compare email_order_by_blob, email_order_by_thread, email_order_by_date;

/* Returns a new sorted array of all copies. */
const struct mail_copy **email_order_create(const struct email_index *m, email_order_compare *compare);
/* Returns the first position whose copy does not sort before `c`. */
size_t email_order_find(const struct mail_copy *const *order, size_t n, const struct mail_copy *c,
			email_order_compare *compare);
/* These change m->n and each order that exists. */
void email_order_insert(struct email_index *m, const struct mail_copy *row);
void email_order_remove(struct email_index *m, const struct mail_copy *row);

/* How an update has moved the copies within their array. */
struct email_order_shift {
	const struct mail_copy *was, *is; /* the arrays before and after */
	size_t n_was, room;               /* copies before; room of the new orders */
	uint32_t *to;                     /* new index of each old row, or EMAIL_ORDER_REMOVED */
	uint32_t *came;                   /* indexes of the added copies */
	size_t n_came;
};
#define EMAIL_ORDER_REMOVED UINT32_MAX
/* Updates the sorted array *at for `s`.  Does nothing if *at is NULL. */
void email_order_update(const struct mail_copy ***at, const struct email_order_shift *s, email_order_compare *compare);

#endif
