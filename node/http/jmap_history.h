/* node/http/jmap_history.h - finds an account's older state by its JMAP state string. */
#ifndef NODE_HTTP_JMAP_HISTORY_H
#define NODE_HTTP_JMAP_HISTORY_H

#include "mailbox/acl.h"

/* Gets a reference to the state with this MODSEQ, among the commit `head` and its ancestors.  If `guest` is not NULL,
 * these are the states made by acl_guest_view.  Blocks on disk.  FAIL_NOTFOUND: the state is unknown, or too old. */
enum fail jmap_history_find(struct objstore *store, const struct oid *head, const struct acl_person *guest,
			    uint64_t modseq, struct home **out, struct failure *why);

#endif
