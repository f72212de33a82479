/* mailbox/old_uids.h - an account's table of the UIDs that messages had before a merge renumbered them
 * (docs/internals/format.md, "Tables of a home").  Calls block and fail only as the source does; after FAIL_AGAIN,
 * start over. */
#ifndef MAILBOX_OLD_UIDS_H
#define MAILBOX_OLD_UIDS_H

#include "mailbox/renumbering.h"

#define OLD_UIDS_TABLE       VIEW(".old-uids")
#define OLD_UIDS_DAYS        30u   /* for which a record is kept; ours, like the rest */
#define OLD_UIDS_RECORDS_MAX 2048u /* beyond that, the oldest go sooner */
#define OLD_UIDS_LINES_MAX   4096u /* messages of one record: well within RECORD_LEN_MAX */

/* Changes of the table, a reference each.  Empty when zeroed. */
struct old_uid_ops {
	struct op **at;
	size_t n, room;
};
void old_uid_ops_finish(struct old_uid_ops *ops);

/* Adds the ops that record what one state of a mailbox has lost in a merge; `r` is sorted by `from`.  Such an op fails
 * with FAIL_EXISTS if another node has recorded the same. */
void old_uids_record(const struct guid *mailbox, const struct renumberings *r, int64_t now_s, struct old_uid_ops *out);
/* Adds ops that remove the oldest records that are due: a few more than `out` has ops. */
enum fail old_uids_expire(const struct home *h, struct source *s, int64_t now_s, struct old_uid_ops *out,
			  struct failure *why);

bool home_has_old_uids(const struct home *h);
/* Calls each() for the mailbox's records that may list one of `uids`.  Each is sorted by `from`, and has no `to`. */
enum fail old_uids_each(const struct home *h, struct source *s, const struct guid *mailbox,
			const struct uid_range *uids, unsigned n,
			void (*each)(void *ctx, const struct renumberings *record), void *ctx, struct failure *why);

#endif
