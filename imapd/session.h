/* imapd/session.h - the insides of an IMAP session: for the files that run its commands, and for no others.
 *
 * One command is under way at a time.  Its row in the table (imapd/commands.h) has the function that runs it, which is
 * called again and again until it says RUN_DONE; what it must know in between is its *work*, in the command's arena.
 * Then comes the news of the mailbox (imapd/news.h), then the tagged answer.
 *
 *     READING ── a command ──▶ RUNNING ── RUN_DONE ──▶ NEWS ── RUN_DONE ──▶ tagged answer, READING
 *        │                     │     ▲                     (only with a mailbox)
 *        │                     └─────┴── RUN_MORE, RUN_WARM, RUN_WAIT: the next step goes on
 *        │                     └── RUN_LINE ──▶ INPUT ── a line ──▶ RUNNING        (IDLE, AUTHENTICATE)
 *        └── an APPEND ──▶ DECIDING ── RUN_LINE ──▶ INPUT ── its message ──▶ RUNNING, or DECIDING about another
 *                                   └─ RUN_DONE ──▶ tagged answer, READING
 *
 * (S1) A run function that was not done may be called again at any time; what it put into `out` stands.
 * (S2) Between commands a session holds no memory but its own struct, what it shows (and of which state of the home it is)
 * and what of that is recent, "$", and the user's name; for a guest, the home as they see it. */
#ifndef IMAPD_SESSION_H
#define IMAPD_SESSION_H

#include "lib/auth/sasl.h"
#include "lib/base/log.h"
#include "imapd/command.h"
#include "imapd/imapd.h"
#include "imapd/lex.h"
#include "imapd/news.h"
#include "imapd/ranges.h"
#include "imapd/read_ahead.h"
#include "imapd/rights.h"
#include "imapd/run.h"
#include "imapd/shown.h"
#include "imapd/together.h"
#include "mime/isolation.h"
#include "mime/mime.h"
#include "mime/ordering.h"
#include "mime/outline.h"
#include "mailbox/renumbering.h"

enum imap_state { /* RFC 9051 3, as bits for the table */
		  STATE_NOT_AUTHENTICATED = 1,
		  STATE_AUTHENTICATED = 2,
		  STATE_SELECTED = 4,
};

enum imap_stage {
	STAGE_READING,  /* no command is under way */
	STAGE_DECIDING, /* an APPEND's message is announced: is it wanted? */
	STAGE_INPUT,    /* the command goes on when the client has sent more of it */
	STAGE_RUNNING,
	STAGE_NEWS,
};

enum imap_ending { ENDING_NOT, ENDING_STARTTLS, ENDING_DEFLATE, ENDING_CLOSE }; /* after the tagged answer */

enum answer_status { ANSWER_OK, ANSWER_NO, ANSWER_BAD };

struct imap_session {
	const struct imap_settings *settings;
	struct imap_host *host;
	struct clock *clock;
	struct rng *rng;
	char *address, *id; /* for the log */
	char *user;         /* NULL until authenticated */
	bool secure, loopback;
	bool deflated; /* COMPRESS has been said */
	bool condstore, qresync, rev2, utf8_accept; /* what the client has switched on; qresync only with condstore */
	bool utf8;                                  /* either of the latter two */
	bool draining;
	enum imap_state state;

	enum imap_stage stage;
	enum imap_ending ending;
	unsigned waiting; /* for so many answers of the host */
	bool idling;  /* IDLE: news is welcome at any time */
	struct imap_reader reader;
	enum imap_read ahead; /* what the reader said when it was asked for a command to run along … */
	bool has_ahead;       /* … and what comes next is that */
	struct view line;      /* .at set: what the client said after RUN_LINE, or behind a message */
	unsigned bad_commands; /* in a row */
	int64_t step_began;    /* steady ms */
	int64_t lent;          /* octets of memory that the host gave for large output */
	struct summary_reader summaries;
	bool reads_summaries; /* `summaries` is open: within a step */
	struct parse_batch parsing; /* what the command has asked of helpers */
	struct read_ahead read_ahead;
	bool parses_selected;       /* … about the selected mailbox, whichever account the command is for */
	struct oid stuck;     /* first of what was missing the last time … */
	unsigned stuck_times; /* … and so often without getting on */

	struct imap_command command;
	const struct imap_row *row;
	struct together together;
	struct op *batch; /* of the commands in `together`, or NULL (imapd/mailbox_batch.h) */
	enum { CATCH_UP_UNDECIDED, CATCH_UP_WAITED, CATCH_UP_OVER } catch_up; /* imapd/catch_up.h */
	struct renumberings followed; /* old UIDs that the command has named, sorted by `to` (imapd/old_uids.h) */
	bool has_followed;            /* those, or others by the account actor */
	void *work;
	void (*finish_work)(void *work);
	enum answer_status status;
	bool names_modseq; /* an OK says HIGHESTMODSEQ, as it is after the news (RFC 7162 3.2.7) */
	struct buf answer; /* "[CODE] text"; UIDs of all messages fit */

	/* The answer to an op or a login. */
	void (*op_done)(struct imap_session *s, const struct op_result *r);
	enum fail answered;

	/* The selected mailbox. */
	struct shown shown;
	struct guid mailbox;
	bool read_only;
	struct ranges saved;  /* "$" (RFC 9051 6.4.4.1): UIDs */
	struct ranges recent; /* UIDs that this session was the first to be told of (imapd/recent.h) */
	struct ranges removed; /* UIDs that lead nowhere in this session (imapd/old_uids.h) */
	bool owes_exists;      /* a renumbering was reported where a client may not listen for EXISTS */
	struct news news;

	struct notify *notify; /* the last NOTIFY command, or NULL */
	struct rights rights;

	/* Mailboxes of others (imapd/others.h): hosts. */
	struct imap_host *own;      /* the person's */
	struct imap_host *selected; /* of the selected mailbox */
	struct imap_host *target;   /* where COPY puts messages, if that is another one */
	bool entered;               /* the command under way has its host */
};

/* How it reads commands now. */
struct imap_dialect session_dialect(const struct imap_session *s);

/* Work. ------------------------------------------------------------------------------------------------------------ */

/* The work of the command under way, zeroed at its first call.  finish (or NULL) frees what lies outside the arena. */
void *session_work(struct imap_session *s, size_t len, void (*finish)(void *work));
/* Hands the op over; `done` (may be NULL) is told of a result once it is durable, and the command is run again: then
 * s->answered says how it went.  If it failed, the tagged answer is there already. */
FAIL_CHECK enum run session_submit(struct imap_session *s, struct op *op,
				   void (*done)(struct imap_session *s, const struct op_result *r));
/* The same of several at once, in their order: it is run again when all are answered. */
FAIL_CHECK enum run session_submit_all(struct imap_session *s, struct op *const *ops, unsigned n,
				       void (*done)(struct imap_session *s, const struct op_result *r));
/* A new op, on the selected mailbox if there is one; and the messages that it is for. */
struct op *session_op(const struct imap_session *s, enum op_kind kind);
void session_op_uids(struct op *op, const struct uid_range *uids, unsigned n);
/* Raises the session's reservation to `octets`, for output; it ends at the next step that finds little output waiting.
 * False: the node is short of it. */
bool session_borrow(struct imap_session *s, uint64_t octets);
/* Is there nothing to expunge, as far as anybody was promised? */
bool session_nothing_deleted(struct imap_session *s);
/* Has this step taken its time? */
bool session_is_late(const struct imap_session *s);
/* Is it time to let the holder write? */
static inline bool session_is_full(const struct buf *out)
{
	return out->len >= IMAP_OUT_HIGH;
}
/* What a set of the client's means here.  FAIL_REFUSED: a sequence number that is not there: BAD. */
FAIL_CHECK enum fail session_resolve(struct imap_session *s, const struct imap_set *set, bool uids,
				     struct uid_range **out, unsigned *n, struct failure *why);
/* Was a message of the selected mailbox expunged, though the client has not been told yet?  FAIL_AGAIN. */
FAIL_CHECK enum fail session_is_expunged(struct imap_session *s, uint32_t uid, bool *out, struct failure *why);
/* The octets of a message, from memory.  FAIL_AGAIN: named in source->missing.  FAIL_NOTFOUND: it was `expunged`, and they are gone. */
FAIL_CHECK enum fail session_read(struct imap_session *s, const struct message *m, bool expunged, struct buf *out,
				  struct failure *why);
/* The same for a range of it, and for its excerpt (mime/excerpt.h). */
FAIL_CHECK enum fail session_read_range(struct imap_session *s, const struct message *m, bool expunged, uint64_t at,
					uint64_t len, struct buf *out, struct failure *why);
FAIL_CHECK enum fail session_read_excerpt(struct imap_session *s, const struct message *m, bool expunged,
					  struct buf *out, struct failure *why);
/* True if this node lacks message bodies on purpose. */
bool session_is_thin(struct imap_session *s);
/* When the message came into its mailbox, seconds since 1970; 0: not known. */
int64_t session_time_saved(struct imap_session *s, const struct message *m);
/* Gives the octets of a blob to the host, for a command to come; `octets` holds none then. */
void session_keep(struct imap_session *s, const struct oid *id, struct buf *octets);
/* The summary of a message, or its texts, from the cache, whose memory lasts until the step's end.  False: it is not
 * there. */
bool session_cached_summary(struct imap_session *s, const struct message *m, struct summary *out);
bool session_cached_texts(struct imap_session *s, const struct message *m, struct summary_texts *out);
/* The same of its ordering (mime/ordering.h). */
bool session_cached_ordering(struct imap_session *s, const struct message *m, struct ordering *out);
bool session_cached_preview(struct imap_session *s, const struct message *m, struct view *out);
/* The same of its outline, which only a thin node has. */
bool session_cached_outline(struct imap_session *s, const struct message *m, struct outline *out);
/* The same of a header that has all its fields of these names. */
bool session_cached_fields(struct imap_session *s, const struct message *m, const struct view *names, size_t n,
			   struct view *out);
void session_build_ordering(struct imap_session *s, const struct message *m, struct view octets, struct buf *ordering);
/* Builds both from the message's octets; the cache is given them, too. */
void session_build_summary(struct imap_session *s, const struct message *m, struct view octets, struct buf *summary,
			   struct buf *texts);

/* After FAIL_AGAIN for a message: names in source->missing what those after it will want too, so that the disk is asked
 * once for many: their octets, or those of them whose summary is not there. */
void session_look_ahead(struct imap_session *s, const struct walk *walk, bool octets);
/* The same: the octets of those whose ordering is not there. */
void session_look_ahead_ordering(struct imap_session *s, const struct walk *walk);

/* Returns the log level for a failure.  It is normal for a thin node to be offline. */
enum log_level session_level_of(struct imap_session *s, enum fail class);

/* Answers: what they return is RUN_DONE. --------------------------------------------------------------------------- */

enum run session_ok(struct imap_session *s, const char *text);
/* The answer to a CREATE, with the id of the new mailbox (RFC 8474 4.1). */
void session_ok_created(struct imap_session *s, const struct guid *mailbox);
enum run session_no(struct imap_session *s, const char *text); /* with a code if it fits: "[CANNOT] …" */
enum run session_bad(struct imap_session *s, const char *text);
/* The answer to a failure, by the one table of classes; RUN_WARM for FAIL_AGAIN. */
enum run session_fail(struct imap_session *s, enum fail class, const struct failure *why);
/* The same where the mailbox named as a target is missing: [TRYCREATE] (RFC 9051 7.1). */
enum run session_fail_target(struct imap_session *s, enum fail class, const struct failure *why);

/* Logging with the session's id, address and user. */
void session_log_begin(struct imap_session *s, struct log_line *l, enum log_level level, const char *event);

/* A mailbox's name as this client reads it: quoted, in UTF-8 or modified UTF-7. */
void session_put_name(struct imap_session *s, struct buf *out, struct view name);
/* "* LIST" of the mailbox that the command named last, and how the client wrote that if we do not (RFC 9051 6.3.2,
 * 6.3.9.7). */
void session_put_own_name(struct imap_session *s, struct buf *out, const struct mailbox_info *info);

/* Becomes the state without a mailbox. */
void session_deselect(struct imap_session *s);
/* The same before another mailbox is selected, also where that is not to be had (RFC 9051 6.3.2): the client is told. */
void session_leave(struct imap_session *s, struct buf *out);
/* CONDSTORE from here on: by ENABLE, or by any command that speaks of it (RFC 7162 3.1). */
void session_enable_condstore(struct imap_session *s, struct buf *out);
/* Appends the AUTH= capabilities, and LOGINDISABLED if it applies, each after a space. */
void session_put_mechanisms(const struct imap_session *s, struct buf *out);
void session_put_capabilities(const struct imap_session *s, struct buf *out);
/* Ends the connection: "* BYE text". */
void session_bye(struct imap_session *s, struct buf *out, const char *text);

#endif
