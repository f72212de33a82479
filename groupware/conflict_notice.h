/* groupware/conflict_notice.h - the mail that gives a user the values that lost in a merge. */
#ifndef GROUPWARE_CONFLICT_NOTICE_H
#define GROUPWARE_CONFLICT_NOTICE_H

#include "groupware/collection.h"
#include "ical/merge.h"

/* Sends the owner each of the `n` merged versions that has losses, durably.  Several nodes send one and the same mail.
 * In a subscription nothing is lost, since its source has the truth. */
enum fail conflict_notice_send(struct collection *c, const struct version *versions, size_t n,
			       const struct version_merge *merge, struct failure *why);

#endif
