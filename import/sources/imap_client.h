/* import/sources/imap_client.h - an authenticated IMAP session that outlasts throttling, transient failures and
 * lost connections.  Internal to import/sources/imap*.c.  All calls block, for as long as the server asks them to
 * wait. */
#ifndef IMPORT_SOURCES_IMAP_CLIENT_H
#define IMPORT_SOURCES_IMAP_CLIENT_H

#include "import/sources/imap_login.h"

/* Pauses between retries last 1 s, 2 s, 4 s and so on.  These are numbers of pauses. */
#define IMAP_PAUSES_TRANSIENT 4u /* 15 s: for one command that the server refuses for now */
#define IMAP_PAUSES_OUTAGE    7u /* 127 s: for a server that refuses everything */

/* What EXAMINE reported. */
struct imap_selected {
	struct view name; /* as the server encodes it; borrowed */
	uint32_t uidvalidity, uidnext;
	uint64_t exists;
	bool has_no_uids; /* UIDNOTSTICKY: they change from session to session */
};

struct imap_client {
	struct imap_protocol_stream talk;
	struct import_login login;
	struct imap_server_capabilities abilities;
	struct imap_selected selected; /* a new connection selects it again */
	bool is_connected;
	bool is_uidonly;     /* UIDONLY is enabled (RFC 9586) */
	bool has_given_up;   /* nothing more is sent, and all commands fail with `last` */
	struct failure last; /* valid once it has given up */
};

/* Failures of one command so far.  Zero it when the command has made progress. */
struct imap_attempts {
	unsigned backoffs, pauses, drops;
};

/* Logs in over a wire that is connected.  Call imap_client_finish in any case.  FAIL_REFUSED, FAIL_LATER. */
enum fail imap_client_start(struct imap_client *s, struct import_transport *w, const struct import_login *l,
			    struct failure *why);
/* Frees the session.  `is_idle`: no command is in progress, so it can log out. */
void imap_client_finish(struct imap_client *s, bool is_idle);

/* Sends a command and passes each untagged response to `each`, with retries; `each` may see a response twice.
 * FAIL_REFUSED: the server kept refusing.  FAIL_LATER: it is unreachable.  FAIL_CONFLICT: see imap_client_resume. */
enum fail imap_client_command(struct imap_client *s, struct view command, void (*each)(void *ctx, struct view response),
			      void *ctx, struct failure *why);
/* Selects a mailbox read-only, and fills in s->selected.  Fails as imap_client_command does. */
enum fail imap_client_examine(struct imap_client *s, struct view name, struct failure *why);

/* Returns how many messages one command may name, `wanted` at most. */
unsigned imap_client_batch(const struct imap_client *s, unsigned wanted);

/* For callers that read responses from s->talk themselves. --------------------------------------------------------- */

/* Makes the session ready for a command: connects, logs in and selects again if needed.  FAIL_LATER: the session has
 * given up.  FAIL_CONFLICT: the selected mailbox is gone, or has a new UIDVALIDITY. */
enum fail imap_client_resume(struct imap_client *s, struct failure *why);
/* Decides whether a command that failed with `f` and `why` is sent again, and waits until it may be.  A backoff time
 * that the server names is always obeyed; otherwise there are at most `pauses_max` pauses. */
bool imap_client_retry(struct imap_client *s, struct imap_attempts *a, enum fail f, unsigned pauses_max,
		       struct failure *why);
/* Returns the `pauses_max` that suits the last reply. */
unsigned imap_client_pauses(const struct imap_client *s);
/* Adopts the MESSAGELIMIT of the last reply.  True if it is lower than the known one. */
bool imap_client_learn_limit(struct imap_client *s);

#endif
