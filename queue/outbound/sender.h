/* queue/outbound/sender.h - sends the mail that is queued in users' accounts (queue/entry.h).
 *
 * The sender scans an account when it has changed or a message in it is due, and reads only the messages concerned.
 * Each destination of a message is a separate attempt (queue/outbound/runqueue.h).
 *
 * Attempts are fibers on the `outbound` loops, which never block.  Work that involves no other server (forwarding, the
 * copies in Sent and Outbox, DSNs) runs in fibers on the loop `queue`.  Those read the disk and process whole messages
 * on their loop, which delays only other such work.
 *
 * (Q1) Everything before the final dot can safely be repeated.  Before the dot is sent, the account records, on another
 *      node too, that the server may have the message.  This write fails if the message was canceled or is being sent
 *      elsewhere.
 * (Q2) A message that a server may have goes to no other server.
 * (Q3) The outcome is recorded before the next server is tried.  At the end of an attempt, its fiber does not wait for
 *      that write. */
#ifndef QUEUE_OUTBOUND_SENDER_H
#define QUEUE_OUTBOUND_SENDER_H

#include "lib/net/dial.h"
#include "lib/net/dns.h"
#include "replicate/cluster/host.h"
#include "smtpd/smtpd.h"

#define SENDER_ATTEMPTS_MAX 4096u /* in progress at once, given enough file descriptors; ours */
/* One for each attempt, and as many for idle connections, MTA-STS fetches and temporary files. */
#define SENDER_DESCRIPTORS (2 * SENDER_ATTEMPTS_MAX)

struct account_hold;
struct delivery_envelope;
struct fetch;
struct fetch_status;
struct queue_entry;
struct report_row;
struct sender;

struct sender_node {
	struct node_host *host;    /* of a running node */
	struct jobs *jobs;         /* for reads from the disk while mail is being queued */
	const char *hostname;      /* for EHLO */
	struct dns *dns;           /* the node's resolver; lent until sender_destroy */
	atomic_bool *cancel_dns;   /* its `cancelled`, which sender_stop sets */
	unsigned long descriptors; /* how many the sender may use; it needs at most SENDER_DESCRIPTORS */
	bool is_copy;              /* the data directory is an old copy, or was restored (replicate/cluster/place.h) */
	/* Return the settings in force: the IP versions to dial, and the time until the mail of a silent node is taken
	 * over, or QUEUE_NEVER.  Any thread; they do not block. */
	enum dial_versions (*ip_versions)(struct node_host *host);
	int64_t (*takeover_s)(struct node_host *host);
	/* Called when a server has permanently rejected a recipient of the user's mail.  Any thread; does not block. */
	void (*refused)(struct node_host *host, struct view user);
	/* True if Junk may be forwarded to other domains.  Any thread; does not block. */
	bool (*forwards_junk)(struct node_host *host);
	/* True if forwards get an ARC set.  Any thread; does not block. */
	bool (*adds_arc_sets)(struct node_host *host);
	/* Counts a session for TLS reports (reports/report.h).  Any thread; does not block. */
	void (*count_tls)(struct node_host *host, const struct report_row *row);
	/* Delivers to local recipients, whose results are final on return.  Waits (lib/base/fiber.h). */
	void (*deliver)(struct node_host *host, struct smtp_delivery *d);
	/* The same for spooled mail. */
	void (*deliver_envelope)(struct node_host *host, struct delivery_envelope *e);
	/* Keep a move from releasing the account (node/account_hold.h).  Any thread; they do not block. */
	struct account_hold *(*hold)(struct node_host *host, struct view account);
	void (*end_hold)(struct account_hold **hold);
	/* Passes the JSON that is posted for the entry's message to `take`, in pieces.  Any thread; only computes. */
	void (*write_payload)(struct node_host *host, const struct queue_entry *e, struct view message,
			      void (*take)(void *ctx, struct view piece), void *ctx);
	/* As fetch_status, under the node's address guard. */
	enum fail (*post)(struct node_host *host, const struct fetch *request, struct fetch_status *out,
			  struct failure *why);
};

struct sender *sender_start(const struct sender_node *node);
/* Begins to answer holders that want to take over queued mail (handover.h). */
void sender_serve_handovers(struct sender *s);
/* Begins to connect to MX hosts for other servers (smtp/through_peer.h). */
void sender_serve_dials(struct sender *s);
/* Tells the sender that the user's account, which has queued mail, has changed to `commit`.  Does not block. */
void sender_look(struct sender *s, struct view user, const struct oid *commit);
/* Ends all attempts.  The node must still accept changes.  Blocks. */
void sender_stop(struct sender *s);
/* Frees the sender, after sender_stop and once it has no callers. */
void sender_destroy(struct sender **s);

/* As test_route in replicate/cluster/host.h.  Waits (lib/base/resumable.h). */
enum fail sender_test_route(struct sender *s, struct view route, struct view id, struct failure *why);
/* As check_route in replicate/cluster/host.h. */
enum fail sender_check_route(struct sender *s, struct view route, struct failure *why);
/* As is_sending in replicate/cluster/host.h. */
bool sender_is_sending(struct sender *s, struct view account, struct view id, struct view address);
/* As may_take_over in replicate/cluster/host.h. */
bool sender_may_take_over(struct sender *s, const struct node_id *server, int64_t created_s);

/* As account_is_elsewhere, by the newest directory: its queue and its deliveries are left to a holder. */
bool sender_leaves_account(struct node_host *host, struct view account);
/* True if the account has queued mail, or copies in Sent that a client's may replace. */
bool sender_concerns(const struct home *h);

#endif
