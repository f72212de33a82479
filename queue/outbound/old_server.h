/* queue/outbound/old_server.h - mail for a domain's old server (mailbox/users/gradual_migration.h), and callouts to
 * that server.
 *
 * Such mail is queued like a forward (forward.h), with these differences:
 *
 * (O1) It keeps its reverse path, Junk is sent too, and it takes only the domain's route.
 * (O2) Each attempt looks the recipient up again.  Mail for a user who has moved meanwhile is delivered here.
 * (O3) It gets a header field that names the recipient.  A message that has this field already has come back from the
 *      old server: it is accepted, so that the old server writes no bounce, and enters the queue as failed.
 * (O4) If it fails, a remote sender gets no bounce.  It goes to the catch-all if the old server does not know the
 *      recipient, and otherwise to postmaster (forward_failed.h). */
#ifndef QUEUE_OUTBOUND_OLD_SERVER_H
#define QUEUE_OUTBOUND_OLD_SERVER_H

#include "queue/outbound/sender.h"
#include "queue/outbound/smtp/smtp_client.h"
#include "queue/route.h"

struct connection_env;
struct connection_plan;

/* Where queued mail for the old server belongs now (O2). */
struct old_server_place {
	struct view route; /* in the arena; empty: the recipient is served here */
	bool is_switching; /* the mail must wait */
};
struct old_server_place old_server_find_place(struct node_host *host, struct view address, struct arena *arena);

/* (O3) Appends the field for this recipient. */
void old_server_put_mark(struct view address, struct buf *out);
/* (O3) True if the message has it. */
bool old_server_has_mark(struct view message, struct view address);

/* True if the result says that the server has no such recipient, rather than a full or a locked mailbox. */
bool old_server_lacks_recipient(const struct smtp_client_recipient *r);

/* True if the result `r` means that the server of `plan` takes no mail from this node, whoever it is for.  After an
 * ambiguous refusal it tries another recipient there, and waits. */
bool old_server_blocks_node(struct node_host *host, const struct connection_env *calls,
			    const struct connection_plan *plan, struct view route,
			    const struct smtp_client_recipient *r);

/* If `route` leads to an old server, tries a recipient there: Postfix refuses a client only at RCPT.  FAIL_LATER: the
 * server blocks this node.  Waits. */
enum fail old_server_test(struct sender *s, const struct route *route, struct failure *why);

/* Asks the relay `route` whether it accepts r->address from the null sender, and sets the result in `r`.  Only a reply
 * to RCPT gives CLIENT_NEVER.  `deadline_ms` is steady.  Waits (lib/base/fiber.h). */
void old_server_call_out(struct sender *s, struct view route, int64_t deadline_ms, struct smtp_client_recipient *r);

#endif
