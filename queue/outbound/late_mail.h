/* queue/outbound/late_mail.h - *late mail*: what a node accepted for a user after another node had removed that user
 * with the mail.  It may be meant for the former user or for the next user with that address, so neither gets it.
 *
 * (L1) Before the account is purged again, each late message becomes a failed forward in the system account, and so is
 *      bounced.  Postmaster gets nothing of it (forward_failed.h).
 * (L2) The entry's id follows from the account and the message, so a retry or a second node adds no other.  Connected
 *      holders take turns: two that added it at the same moment would each own it, and send the bounce.
 * (L3) A limited node cannot bounce, so it purges no late mail: it waits for a server to do that.
 * (L4) No node can read a sealed message, so its sender is taken from its label (mailbox/seal/sender_label.h).  A
 *      limited node also writes the lines of its own labels into the account, and a server that lacks the key waits.
 * (L5) A record of the system account tells the health check, also of the messages that cannot be bounced.
 * (L6) Clocks can be wrong, so a delivery that the purge has not seen is late whatever its date, unless the former user
 *      has read or moved it.
 * (L7) The bounce quotes the whole message, or a stand-in if the message is sealed, is Junk, is dated before the
 *      removal, or is from an address that has changed hands too.
 * (L8) A body that every member has denied (replicate/cluster/missing.h) is not waited for.  Its only holder may be
 *      lost, or may have erased it while another node, which still lacked it, copied the message.
 * (L9) A message whose body or sender may still arrive holds up only itself: the others are bounced, and removed from
 *      the account.  Once a server has waited 30 days for the same messages, they count as not bounced. */
#ifndef QUEUE_OUTBOUND_LATE_MAIL_H
#define QUEUE_OUTBOUND_LATE_MAIL_H

#include "replicate/cluster/host.h"

/* (L5) The name of the record is the prefix and a hash of the user's key. */
#define LATE_MAIL_TABLE          VIEW(".health")
#define LATE_MAIL_PREFIX         "late-"
#define LATE_MAIL_USER_KEY       "user"
#define LATE_MAIL_TIME_KEY       "at"
#define LATE_MAIL_UNRETURNED_KEY "unreturned"

/* Returns to their senders the late messages of an account that was purged at `removed_s` (Unix time), and logs how
 * many others it has.  *n: all messages in its mailboxes, and one more if it has deleted mail.  Blocks.  FAIL_LATER:
 * (L3), or a body or a label's key has not arrived yet. */
enum fail late_mail_return(struct node_host *host, struct view user, int64_t removed_s, size_t *n, struct failure *why);

#endif
