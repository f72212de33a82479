/* jmapd/email_rows.h - keeps the rows of an email_index, and the counts of its mailboxes, in step with changes. */
#ifndef JMAPD_EMAIL_ROWS_H
#define JMAPD_EMAIL_ROWS_H

#include "jmapd/email_diff.h"

/* Applies a sorted diff whose added copies have their threads.  Pointers to rows become invalid. */
void email_rows_apply(struct email_index *m, const struct email_diff *d);
/* Gives the empty index `to` the copies of `from`. */
void email_rows_copy(struct email_index *to, const struct email_index *from);
/* Counts the threads of each mailbox anew.  Needs m->by_thread. */
void email_rows_count_threads(struct email_index *m);
/* Returns the number of copies of a thread, which begin at m->by_thread[*first]. */
size_t email_rows_find_thread(const struct email_index *m, const uint8_t thread[THREAD_ID_LEN], size_t *first);

#endif
