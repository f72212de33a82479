/* queue/entry.h - a queued message, stored as a record in its sender's account (docs/internals/format.md, "Mail that
 * waits to be sent").
 *
 * Records are spread over QUEUE_TABLES tables, so that the cost of changing one does not grow with the queue.  The
 * message is a blob beside the record.  Each recipient's state is a separate line, so both sides of a partition can
 * advance it.  If a recipient has several lines after the merge, the precedence is:
 *
 *     sent, failed, dot (may have been sent), dropped, then the newest of the rest
 *
 * Nothing here blocks or reads a clock. */
#ifndef QUEUE_ENTRY_H
#define QUEUE_ENTRY_H

#include "lib/base/buf.h"
#include "lib/base/rng.h"
#include "mailbox/record.h"
#include "queue/answer.h"

#define QUEUE_TABLES     16u
#define QUEUE_ID_LEN     32u  /* hexadecimal digits */
#define QUEUE_KEY_LEN    24u  /* digits of an id that identify the message */
#define QUEUE_ANSWER_MAX 400u /* bytes kept of a server's reply */

/* The route of a local address that also forwards to remote ones, whose replies are not recorded in this entry. */
#define QUEUE_ALIAS VIEW("alias")

enum queue_state {
	QUEUE_PENDING, /* next attempt at `at` */
	QUEUE_HELD,    /* until it is released */
	QUEUE_DROPPED, /* canceled by a user or the administrator */
	QUEUE_DOT,     /* the final dot was sent, and the server has not replied */
	QUEUE_FAILED,
	QUEUE_SENT,
};
#define QUEUE_STATES (QUEUE_SENT + 1u)

/* RFC 3461 4.1; the values match those in queue/outbound/smtp/smtp_client.h. */
enum queue_notify { NOTIFY_NEVER = 1, NOTIFY_SUCCESS = 2, NOTIFY_FAILURE = 4, NOTIFY_DELAY = 8 };

/* The last hold or cancel request for a recipient, which the sending node may not have received. */
enum queue_recall { RECALL_NONE, RECALL_HELD, RECALL_DROPPED };

/* Whether the recipient was dropped while the sending node was unreachable.  If so, the sender is told the outcome. */
enum queue_apart {
	APART_NO,
	APART_DROPPED,
	APART_UNSURE, /* dropped, but a server already had the message and never replied */
};

struct queue_recipient {
	struct view address;
	struct view orcpt;   /* as given by the mail client; or empty */
	struct view route;   /* of the last attempt; QUEUE_ALIAS; or empty */
	struct view answer;  /* of the last attempt: "451 4.7.1 come back later", "no answer for 5 minutes" */
	struct view through; /* the other server of the cluster that made the connection for `answer`; or empty */
	int64_t at;          /* Unix time of the next attempt if pending, else of entering the state */
	int64_t later;       /* equals `at` while the recipient waits for a scheduled send; else 0 or past */
	enum queue_state state;
	enum answer_stage stage; /* of `answer` */
	unsigned tries;
	unsigned notify;          /* of enum queue_notify; 0: failures and delays */
	bool told_late, told_end; /* the delay DSN, the final DSN was sent or is not needed */
	enum queue_recall recall; /* a server may have the message nevertheless */
	enum queue_apart apart;
};

/* The origin of a message that an alias or a Sieve script forwards; needed if delivery fails. */
struct queue_forward_origin {
	struct view address; /* the original, local recipient; empty: not a forward */
	struct view author;  /* the original reverse path */
	bool forged;         /* `author` seems forged and must get no bounce */
	bool only_copy;      /* `address` is a user whose script kept no copy */
	bool junk;
	bool by_alias;          /* `address` was an alias at the time; older versions do not record this */
	bool postmaster_has_it; /* `address` also delivers to a postmaster mailbox */
	bool is_late;           /* mail for a removed user, or its bounce (queue/outbound/late_mail.h) */

	struct view auth_results; /* as in struct smtp_delivery */
	bool to_old_server; /* not a forward, but mail for a domain's old server (mailbox/users/gradual_migration.h) */
	bool has_catch_all; /* as in struct directory_target */
	bool for_member;    /* of a group: the entry's reverse path gets the bounce, and `author` gets none */
	struct view list;   /* the list that it is sent as (queue/list.h), or empty; */
	struct view leave_token; /* and with which the recipient unsubscribes */
};

/* A report is worth no attention of postmaster's: if it cannot be delivered, it is dropped. */
enum queue_report { QUEUE_NO_REPORT, QUEUE_DMARC_REPORT, QUEUE_TLS_REPORT };

struct queue_entry {
	struct view id;
	struct view trace_id; /* in the message trace and the log; stored only if it is not `id` */
	int64_t created;
	int64_t release;   /* time of a scheduled send; 0: immediately */
	int64_t retried;   /* time of the last manual retry, which overrides earlier host failures; or 0 */
	int64_t told_held; /* the queue_held_since of which the sender was last notified; or 0 */
	struct oid blob;   /* none: the entry is complete and the message was removed */
	struct oid stored; /* its stored form, for content_read: `blob` is only its identity */
	struct view from;  /* reverse path, without <> */
	struct view owner; /* the sending node, 16 hexadecimal digits; empty: any eligible node */
	struct view envid; /* RFC 3461 4.4 */
	bool ret_full;     /* RET=FULL: a bounce quotes the whole message (RFC 3461 4.3) */
	bool ret_headers;  /* RET=HDRS: only the header; neither: unspecified */
	bool eight_bit, utf8;
	bool proven;         /* in the system account: written by a local user or a node, so it is signed */
	bool filed;          /* a copy is in Sent, or the sender keeps one */
	bool no_copy;        /* written by a device or a node: no copy goes into Sent or Outbox */
	bool is_event;       /* not mail, but an event for a webhook (queue/webhook.h) */
	bool is_for_archive; /* a domain's copy of a message (queue/outbound/archive_copy.h) */
	struct oid copy;     /* the blob of the Sent copy, if a node filed it; else none */
	int64_t until;       /* a complete entry is kept until then, for queries and deduplication; or 0 */
	bool shown;          /* a copy is in Outbox; removing it cancels the message */
	struct oid draft;    /* the source Email of a JMAP submission */
	struct view jmap;    /* further ids that JMAP reports; or empty */
	struct oid recalled; /* the stored form, if any recipient has a recall; outlives `stored` */
	struct view spool;   /* the envelope of a spool entry (queue/outbound/spool.h); else empty */
	enum queue_report report;
	struct queue_forward_origin passed;
	struct queue_recipient *to;
	unsigned n;
};

/* Appends a new id.  `key`: QUEUE_KEY_LEN digits that are the same for every submission of a message; or empty. */
void queue_id_put(struct rng *rng, struct view key, struct buf *out);
bool queue_id_has_key(struct view id, struct view key);

/* The name of an entry's table: ".queue-7".  Ids with the same key share a table. */
struct queue_table {
	char s[12];
};
struct queue_table queue_table_of(struct view id);
struct queue_table queue_table_at(unsigned i); /* 0 … QUEUE_TABLES - 1 */

/* Parses the record; `out` borrows from it.  Returns false if it is not a valid entry. */
bool queue_entry_read(const struct record *r, struct arena *arena, struct queue_entry *out);
/* Returns a reference to a copy of the valid entry `r` that lacks all recipients except the `n` in `which`, so that its
 * size does not depend on the others.  It serves as `r` for the edits of these recipients. */
struct record *queue_excerpt(const struct record *r, const unsigned *which, unsigned n);
/* Parses an excerpt; the recipients that it lacks are zeros. */
void queue_excerpt_read(const struct record *r, struct arena *arena, struct queue_entry *out);
/* Appends the edits (mailbox/table.h) that create the entry's record. */
void queue_entry_put(const struct queue_entry *e, struct buf *edits);

/* True if an alias or a Sieve redirect forwards the message. */
bool queue_is_forward(const struct queue_entry *e);
/* True if all recipients were dropped. */
bool queue_is_canceled(const struct queue_entry *e);
/* Returns the earliest time at which the message could have been sent. */
int64_t queue_since(const struct queue_entry *e);
/* Returns the time of the latest hold that still lasts; 0 if no recipient is held. */
int64_t queue_held_since(const struct queue_entry *e);

/* Appends the edits that set recipient i to the state of `next`.  The op fails with FAIL_EXISTS if the recipient's
 * state or the owner no longer matches `r`. */
void queue_put_state(const struct record *r, unsigned i, const struct queue_recipient *next, struct buf *edits);
/* Appends the edits that assign the message to a node, or to none.  They require the owner to be unchanged. */
void queue_put_owner(const struct record *r, struct view owner, struct buf *edits);
/* Appends unconditional edits that mark the sender as notified. */
void queue_put_notified(unsigned i, bool end, struct buf *edits);
/* Appends the edits that mark the sender as notified of the current hold.  They require the entry's message. */
void queue_put_told_held(const struct queue_entry *e, struct buf *edits);
/* Appends unconditional edits that replace the recall of recipient i. */
void queue_put_recall(const struct record *r, unsigned i, enum queue_recall recall, struct buf *edits);
/* Appends unconditional edits that record `apart`, which must not be APART_NO. */
void queue_put_apart(unsigned i, enum queue_apart apart, struct buf *edits);

/* Appends unconditional edits that record a manual retry. */
void queue_put_retried(int64_t now, struct buf *edits);

/* Appends the precondition that the entry still has its message. */
void queue_put_expect_blob(const struct queue_entry *e, struct buf *edits);
/* Appends the edits that remove the blob from a complete entry. */
void queue_put_remove_blob(const struct record *r, struct buf *edits);

/* True if the recipient's outcome is not final yet. */
bool queue_is_open(const struct queue_recipient *r);
/* True if the recipient waits for the time that the sender has chosen; that time may have come. */
bool queue_is_scheduled(const struct queue_recipient *r);
/* True if the recipient was dropped while its delivery was in doubt, and the sender has not been notified. */
bool queue_is_doubtful(const struct queue_recipient *r);
/* True if the outcome is final and the sender has yet to be notified. */
bool queue_needs_dsn(const struct queue_recipient *r);
/* True if the entry is complete: nothing is left to send or report. */
bool queue_entry_is_complete(const struct queue_entry *e);
const char *queue_state_name(enum queue_state s); /* "waits", "held", … */

#endif
