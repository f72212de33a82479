/* jmapd/email_changes.h - the Emails that have changed since an older state of an account.  Internal to jmapd/. */
#ifndef JMAPD_EMAIL_CHANGES_H
#define JMAPD_EMAIL_CHANGES_H

#include "jmapd/email_index.h"

/* The change to an Email between two states. */
struct mail_change {
	struct oid blob;
	uint8_t thread[THREAD_ID_LEN];
	uint64_t modseq; /* highest of the existing copies; 0: none exists */
	bool was, is;    /* the Email exists in the old state; in the new state */
};
struct mail_changes {
	struct mail_change *at; /* sorted by modseq and blob */
	size_t n, room;
};
/* Lists the changes from the older state `was` to the index's state. */
enum fail email_index_changes(const struct email_index *m, struct home *was, struct source *s, struct mail_changes *out,
			      struct failure *why);
void mail_changes_finish(struct mail_changes *c);

#endif
