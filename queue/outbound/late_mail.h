/* queue/outbound/late_mail.h - *late mail*: what a node accepted for a user after another node had removed that user
 * with the mail.  It may be meant for the former user or for the next user with that address, so neither gets it.
 *
 * (L1) Before the account is purged again, each late message becomes a failed forward in the system account.  So it is
 *      bounced in full, or goes to postmaster if it cannot be bounced (forward_failed.h).
 * (L2) The entry's id follows from the account and the message, so a retry or a second node adds no other.
 * (L3) A limited node cannot bounce, so it purges no late mail: it waits for a server to do that. */
#ifndef QUEUE_OUTBOUND_LATE_MAIL_H
#define QUEUE_OUTBOUND_LATE_MAIL_H

#include "replicate/cluster/host.h"

/* Returns to their senders the account's messages that were delivered after `removed_s` (Unix time), and logs how many
 * others it has.  *n: all messages in its mailboxes.  Blocks.  FAIL_LATER: (L3), or a body has not arrived yet. */
FAIL_CHECK enum fail late_mail_return(struct node_host *host, struct view user, int64_t removed_s, size_t *n,
				      struct failure *why);

#endif
