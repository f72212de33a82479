/* popd/session.h - POP3 session internals, private to the files that implement the commands.
 *
 * One command runs at a time.  `run` is called repeatedly until it returns POP_DONE, and may replace itself with
 * another function.
 *
 *     COMMAND ── a line ──▶ RUNNING ── POP_DONE ──▶ COMMAND
 *        │                    │  ▲ └── POP_LINE ──▶ RESPONSE ── a line ──▶ RUNNING   (AUTH)
 *        └─ too long ─▶ SKIP  └──┘ POP_MORE, POP_AGAIN, POP_WAIT: the next step continues
 *
 * (P1) Only QUIT removes messages: a broken connection or a timeout does not.
 * (P2) Between commands a session holds no memory but its own struct, the state of INBOX and its marks. */
#ifndef POPD_SESSION_H
#define POPD_SESSION_H

#include "lib/base/limits.h"
#include "lib/base/log.h"
#include "lib/base/mem.h"
#include "popd/maildrop.h"
#include "popd/popd.h"

enum pop_state { /* RFC 1939 3; bit flags for the command table */
		 POP_AUTHORIZATION = 1,
		 POP_TRANSACTION = 2,
		 POP_ANY = 3,
};

enum pop_phase {
	POP_PHASE_COMMAND,
	POP_PHASE_SKIP,     /* discarding the rest of an overlong line */
	POP_PHASE_RESPONSE, /* the client's next line is a SASL response */
	POP_PHASE_RUNNING,
	POP_PHASE_TLS, /* the connection is doing the TLS handshake */
	POP_PHASE_CLOSED,
};

enum pop_run {
	POP_DONE,
	POP_MORE,  /* time slice over or output full: call again */
	POP_AGAIN, /* FAIL_AGAIN: call again once the missing objects are loaded */
	POP_WAIT,  /* wait for the host */
	POP_LINE,  /* wait for the client's next line */
};

struct pop_session;
typedef enum pop_run pop_runner(struct pop_session *s, struct buf *out);

/* A command's parsed arguments. */
struct pop_arguments {
	struct view text;       /* the whole text; valid during the first call only */
	uint32_t number, lines; /* message number; body lines */
	bool has_number;
};

struct pop_session {
	const struct pop_settings *settings;
	struct pop_host *host;
	struct clock *clock;
	struct rng *rng;
	char *address, *id; /* for the log */
	char *user;         /* NULL until authenticated */
	bool secure, loopback, draining;
	enum pop_state state;
	enum pop_phase phase;
	pop_runner *run;
	struct pop_arguments arguments;
	unsigned waiting;      /* outstanding host requests */
	unsigned bad_commands; /* consecutive */
	int64_t step_began;    /* steady clock, in ms */
	struct oid stuck;      /* the first missing object at the last attempt */
	unsigned stuck_times;  /* consecutive retries for that object */

	char *name;                 /* from USER */
	struct sasl_exchange *auth; /* during AUTH; otherwise NULL */
	enum fail answered;         /* the host's result; of several, the first failure */
	struct failure why;         /* its error text */

	struct maildrop maildrop;
	struct mailbox_cursor cursor;    /* LIST, UIDL, QUIT */
	struct pop_retrieval *retrieval; /* RETR, TOP; else NULL */
	struct pop_update *update;       /* QUIT; else NULL */
};

/* True if the command should yield: the output buffer is full, or the time slice is over. */
bool pop_should_yield(const struct pop_session *s, const struct buf *out);
#define POP_REPLY_MAX 512u /* octets with CRLF; RFC 2449 4 */
/* Appends "+OK text", and returns POP_DONE. */
enum pop_run pop_ok(struct pop_session *s, struct buf *out, const char *fmt, ...) __attribute__((format(printf, 3, 4)));
/* Appends "-ERR text" for an invalid command, and returns POP_DONE. */
enum pop_run pop_error(struct pop_session *s, struct buf *out, const char *text);
/* Appends the response for a failure, with its code (RFC 2449 8, RFC 3206).  Returns POP_AGAIN for FAIL_AGAIN. */
enum pop_run pop_fail(struct pop_session *s, enum fail class, const struct failure *why, struct buf *out);
void pop_log_begin(const struct pop_session *s, struct log_line *l, enum log_level level, const char *event);

/* commands.c: parses `line`, given without its CRLF, and starts the command. */
enum pop_run pop_command(struct pop_session *s, struct view line, struct buf *out);
/* True if plaintext passwords are allowed on this connection. */
static inline bool pop_takes_passwords(const struct pop_session *s)
{
	return s->secure || s->loopback;
}

/* login.c */
pop_runner pop_run_user, pop_run_pass, pop_run_auth;
enum pop_run pop_auth_respond(struct pop_session *s, struct view line, struct buf *out);
void pop_put_sasl_capability(const struct pop_session *s, struct buf *out);

/* lists.c */
pop_runner pop_run_stat, pop_run_list, pop_run_uidl;

/* retrieve.c */
pop_runner pop_run_retr, pop_run_top;
void pop_retrieval_end(struct pop_session *s);

/* quit.c */
pop_runner pop_run_quit;
void pop_update_end(struct pop_session *s);

#endif
