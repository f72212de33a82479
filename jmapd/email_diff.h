/* jmapd/email_diff.h - the copies (email_index.h) that one state of an account has and another lacks.  Internal to
 * jmapd/. */
#ifndef JMAPD_EMAIL_DIFF_H
#define JMAPD_EMAIL_DIFF_H

#include "jmapd/email_index.h"

struct copy_list {
	struct mail_copy *at;
	size_t n, room;
	uint32_t box; /* the mailbox that is being compared */
};

/* Zeroed at first.  A changed copy is in both lists.  Thread ids are not set. */
struct email_diff {
	struct copy_list came, went;
	bool with_forms; /* a change of the stored form counts too */
};

/* A qsort comparator for copies: by blob, box and UID. */
int mail_copy_compare(const void *one, const void *other);
void copy_list_add(struct copy_list *l, const struct mail_copy *c);

/* Adds the differences between two states of the mailbox with the index `box`.  `was` is NULL for a new mailbox, `is`
 * for a deleted mailbox.  May block. */
enum fail email_diff_add_mailbox(struct email_diff *d, uint32_t box, struct mailbox *was, struct mailbox *is,
				 struct source *s, struct failure *why);
/* Sorts both lists by mail_copy_compare. */
void email_diff_sort(struct email_diff *d);
void email_diff_finish(struct email_diff *d);

#endif
