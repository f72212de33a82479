/* queue/outbound/late_mail.h - *late mail*: what a node accepted for a user after another node had removed that user
 * with the mail.  It may be meant for the former user or for the next user with that address, so neither gets it.
 *
 * (L1) Before the account is purged again, each late message becomes a failed forward in the system account.  So it is
 *      bounced in full, or goes to postmaster if it cannot be bounced (forward_failed.h).
 * (L2) The entry's id follows from the account and the message, so a retry or a second node adds no other.
 * (L3) A limited node cannot bounce, so it purges no late mail: it waits for a server to do that.
 * (L4) No node can read a sealed message, so its sender is taken from the message trace of the node that stored it, and
 *      the bounce quotes a stand-in.  While a sender is unknown and a server has not answered, the purge waits.
 * (L5) A record of the system account tells the health check, also of the messages whose senders stay unknown. */
#ifndef QUEUE_OUTBOUND_LATE_MAIL_H
#define QUEUE_OUTBOUND_LATE_MAIL_H

#include <jansson.h>

#include "replicate/cluster/host.h"

/* (L5) The name of the record is the prefix and a hash of the user's key. */
#define LATE_MAIL_TABLE          VIEW(".health")
#define LATE_MAIL_PREFIX         "late-"
#define LATE_MAIL_USER_KEY       "user"
#define LATE_MAIL_TIME_KEY       "at"
#define LATE_MAIL_UNRETURNED_KEY "unreturned"

struct msgtrace_filter;

/* Searches the trace of all nodes, as trace_query (admin/trace_query.h). */
typedef json_t *late_mail_search(struct node_host *host, const struct msgtrace_filter *filter);

/* Returns to their senders the account's messages that were delivered after `removed_s` (Unix time), and logs how many
 * others it has.  *n: all messages in its mailboxes.  Blocks.  FAIL_LATER: (L3), (L4), or a body has not
 * arrived yet. */
FAIL_CHECK enum fail late_mail_return(struct node_host *host, struct view user, int64_t removed_s,
				      late_mail_search *search, size_t *n, struct failure *why);

#endif
