/* services/system/bulk_quota.h - the quota rule (mailbox/quota.h) for import, undelete and restore. */
#ifndef SERVICES_SYSTEM_BULK_QUOTA_H
#define SERVICES_SYSTEM_BULK_QUOTA_H

#include "mailbox/quota.h"
#include "replicate/cluster/host.h"

/* Checks that `adds` fits into the user's account, in a mailbox that need not exist yet.  Blocks.
 * `earlier` is a state of the account or NULL; with it, repeated checks read only the mailboxes that changed.
 * `note` gets a warning for the user if mail may be deleted to make room; otherwise its text is empty.
 * FAIL_FULL: over quota; `why` gives the numbers and the command that raises the limit. */
enum fail bulk_quota_check(struct node_host *host, struct view user, const struct home *earlier, struct view mailbox,
			   struct quota adds, struct failure *note, struct failure *why);

#endif
