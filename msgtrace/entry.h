/* msgtrace/entry.h - one entry of the message trace: what became of one message for one recipient (docs/trace.md).
 * Nothing here blocks. */
#ifndef MSGTRACE_ENTRY_H
#define MSGTRACE_ENTRY_H

#include "lib/base/mem.h"
#include "objstore/oid.h"

/* Longer text is cut when it is recorded.  In bytes. */
#define MSGTRACE_NAME_MAX    320u /* of an address, id or mailbox; RFC 5321 4.5.3.1: 64 + 1 + 255 */
#define MSGTRACE_SUBJECT_MAX 200u /* ours: enough to recognise a message */
#define MSGTRACE_REASON_MAX  500u /* ours: about one reply line, RFC 5321 4.5.3.1.5 */

#define MSGTRACE_HEADER_MAX (64u << 10) /* bytes of a header that are searched for its fields; ours */

/* The numbers are stored: append only. */
enum msgtrace_outcome {
	/* Accepted for a user. */
	MSGTRACE_DELIVERED, /* stored in `mailbox` */
	MSGTRACE_JUNKED,    /* stored in Junk; `reason` has the score and rules */
	MSGTRACE_FILED,     /* stored in `mailbox` by Sieve */
	MSGTRACE_DISCARDED, /* by Sieve or a content filter */
	MSGTRACE_REJECTED,  /* by Sieve */
	MSGTRACE_DUPLICATE, /* not stored or sent again */
	/* In the queue. */
	MSGTRACE_FORWARDED, /* queued for `target`, by an alias or Sieve */
	MSGTRACE_QUEUED,
	MSGTRACE_SENT,     /* `reason` has the reply of the server `remote` */
	MSGTRACE_DEFERRED, /* an attempt failed, and another follows */
	MSGTRACE_BOUNCED,  /* failed permanently, or expired */
	MSGTRACE_DROPPED,  /* removed from the queue unsent */
	/* Not accepted. */
	MSGTRACE_GREYLISTED,
	MSGTRACE_REFUSED, /* `reason` begins with our reply code: 4yz is temporary */
	MSGTRACE_OUTCOMES,
};

/* Text that is unknown or does not apply is empty.  What a query returns is valid UTF-8 without control characters. */
struct msgtrace_entry {
	int64_t time_ms; /* since 1970; msgtrace_record replaces 0 with the current time */
	enum msgtrace_outcome outcome;
	struct view id;         /* the trace id, which the log has as `trace` */
	struct view sender;     /* of the envelope; also empty for <> */
	struct view from;       /* the address in the From header */
	struct view from_name;  /* its display name, decoded */
	struct view recipient;  /* of the envelope, as written */
	struct view user;       /* the local user that `recipient` led to */
	struct view target;     /* the outside address that it led to */
	struct view account;    /* the local user who sent the message */
	struct view message_id; /* without <> */
	struct view subject;    /* decoded */
	struct view mailbox;
	struct view client; /* the IP address that the message came from */
	struct view remote; /* the server that it was offered to */
	struct view reason;
	struct oid blob; /* of the message, for purges; or none */
	/* The header fields From and Subject, if only a helper can decode them.  The trace's writer asks it. */
	struct view undecoded;
};

/* Returns "delivered", "junked", …: the name in commands and JSON. */
const char *msgtrace_outcome_name(enum msgtrace_outcome outcome);
/* Finds the outcome by its name, in any case.  False if there is none. */
bool msgtrace_outcome_parse(struct view name, enum msgtrace_outcome *out);

/* Sets `from`, `from_name`, `message_id` and `subject` from the header that `message` begins with.  The text is in
 * `arena`.  Does not wait for a helper, but sets `undecoded`. */
void msgtrace_read_header(struct view message, struct arena *arena, struct msgtrace_entry *entry);
/* Returns the hash by which a purge names a Message-ID, as msgtrace_read_header gives it; none if that is empty. */
struct oid msgtrace_fingerprint(struct view message_id);

#endif
