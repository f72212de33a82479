/* imapd/imapd.h - an IMAP session (RFC 9051, RFC 3501): octets in, octets out, ops to the host.
 *
 * A session shows one state of the selected mailbox, its view; it moves on to the newest durable state only where the RFC
 * lets it (7.5.1, 5.5), by the difference of the two.  Every change is an op for the host, and its tagged OK waits until
 * the op is durable.  No sockets, no threads, no clock of its own.  Nothing here blocks: what is not in memory is asked of
 * the host (warm), and the command goes on where it was. */
#ifndef IMAPD_IMAPD_H
#define IMAPD_IMAPD_H

#include "lib/auth/sasl_exchange.h"
#include "lib/base/buf.h"
#include "lib/base/clock.h"
#include "lib/base/fail.h"
#include "lib/base/rng.h"
#include "lib/base/session.h"
#include "mailbox/acl.h"
#include "mailbox/mailbox.h"
#include "mailbox/op.h"
#include "mailbox/quota.h"
#include "mime/cache.h"
#include "search/index.h"

#define OTHERS "Other Users/" /* what names of other users' mailboxes begin with */

struct imap_session;
struct outline_request;
struct parse_batch;
struct url_request;

/* What a session needs of its node.  Answers may come before a call returns. */
struct imap_host {
	struct sasl_backend auth; /* answers by imap_session_authenticated */

	/* From authentication on: */
	struct home *(*home)(struct imap_host *h);      /* newest durable state; lent until the next step */
	struct source *(*source)(struct imap_host *h);  /* answers FAIL_AGAIN rather than wait            */
	/* Reads source->missing in a job; then imap_session_resume. */
	void (*warm)(struct imap_host *h, struct imap_session *s);
	/* Takes the op over, fills in what is not the client's (time, seed, author, node, lane), applies it after those
	 * before it; imap_session_op_done with its number when it is durable or failed.  Several may be under way. */
	void (*submit)(struct imap_host *h, struct imap_session *s, struct op *op, unsigned number);
	/* The client knows a state that is unknown here: waits for the other nodes, then imap_session_op_done, later than this
	 * returns.  False, or NULL: there are none. */
	bool (*catch_up)(struct imap_host *h);
	/* The first UID of the mailbox that no session has been told of, `uidnext` at most; with `take`, this one is told
	 * of all below `uidnext` (\Recent: RFC 3501 2.3.2).  imapd/claims.h is made for it. */
	uint32_t (*claim_recent)(struct imap_host *h, const struct guid *mailbox, uint32_t uidnext, bool take);
	struct summary_cache *cache;
	struct orders *(*orders)(struct imap_host *h); /* what SORT and THREAD found lately (imapd/orders.h) */
	/* A summary that was not in the cache, and was built: to be kept. */
	void (*keep_summary)(struct imap_host *h, const struct summary_entry *e);
	/* Asks for (or gives back, negative) memory for a message under way; false: the node is short of it. */
	bool (*room)(struct imap_host *h, int64_t octets);
	/* Has the search index answer the question in a job; then imap_session_resume.  NULL: there is no index. */
	void (*ask_index)(struct imap_host *h, struct imap_session *s, struct search_question *q);
	/* On a thin node: asks other nodes for outlines, and keeps those that come; then imap_session_resume. */
	void (*fetch_outlines)(struct imap_host *h, struct imap_session *s, const struct outline_request *r);
	/* Decides the thread ids that a sealed account has deferred; then imap_session_resume.  May be NULL. */
	void (*settle_threads)(struct imap_host *h, struct imap_session *s);
	/* Runs a URLAUTH request (mime/url_request.h); then imap_session_resume.  NULL: URLAUTH is not offered. */
	void (*run_url)(struct imap_host *h, struct imap_session *s, struct url_request *r);
	/* Runs the batch in a job, for the account's owner; then imap_session_resume.  Only a node needs it. */
	void (*parse)(struct imap_host *h, struct parse_batch *batch);
	/* Finds a user by what a client wrote: appends the name in the directory, and says when the user was made. */
	bool (*person)(struct imap_host *h, struct view text, struct buf *name, int64_t *created);
	/* The reverse: appends the address of the user with that name in the directory.  NULL: they are equal. */
	void (*put_address)(struct imap_host *h, struct view name, struct buf *address);
	/* How much mail the user may keep (mailbox/quota.h).  NULL: any. */
	void (*quota)(struct imap_host *h, struct quota *limit);
	/* Who has logged in, if the user only shares some mailboxes with them (imapd/rights.h); NULL: all is theirs. */
	const struct acl_person *guest;
	/* Other users' mailboxes (imapd/others.h).  Calls each() for the users who share any with this one.  False: that is not known
	 * yet; when it is, imap_session_resume comes. */
	bool (*sharers)(struct imap_host *h, void (*each)(void *ctx, struct view user), void *ctx);
	/* Finds the host for such a user's mail, which stays as long as this one.  NULL: no such user. */
	struct imap_host *(*visit)(struct imap_host *h, struct view user);
	/* Of the latter: takes in the newest state.  FAIL_AGAIN; FAIL_NOTFOUND: the user has no mail here. */
	enum fail (*look)(struct imap_host *h, struct failure *why);
	struct imap_host *own;  /* of the latter: the session's own host */
	struct view prefix;     /* "Other Users/ada@example.org/" */
	struct view owner;      /* "ada@example.org" */
};

struct imap_settings {
	const char *hostname;    /* in the greeting                                  */
	size_t message_max;      /* octets of an APPEND                              */
	bool tls_offered;        /* STARTTLS works                                   */
};

struct imap_peer {
	bool secure;             /* TLS                                              */
	bool loopback;           /* passwords may be sent in the clear               */
	struct view address, id; /* for the log                                      */
};

struct imap_session *imap_session_create(const struct imap_settings *settings, struct imap_host *host,
					 const struct imap_peer *peer, struct clock *clock, struct rng *rng);
/* Not while SESSION_WAIT lasts. */
void imap_session_destroy(struct imap_session **s);

void imap_session_greet(struct imap_session *s, struct buf *out);
enum session_want imap_session_step(struct imap_session *s, struct buf *in, struct buf *out);
void imap_session_secured(struct imap_session *s);
void imap_session_deflated(struct imap_session *s); /* after SESSION_DEFLATE */

/* Answers to what the host was asked; then step again. */
/* `host` is the one that the session talks to from now on (its user's worker); `user` is copied. FAIL_REFUSED: wrong.
 * FAIL_FULL: too many logins wait for theirs to be looked at. */
void imap_session_authenticated(struct imap_session *s, enum fail result, struct imap_host *host, struct view user);
void imap_session_resume(struct imap_session *s);
/* `result` is lent, NULL unless `class` is FAIL_NONE.  True: all ops have their answers, the session may be stepped. */
bool imap_session_op_done(struct imap_session *s, unsigned number, enum fail class, const struct op_result *result,
			  const struct failure *why);

/* There is a newer durable state.  True: step now, to show it (IDLE); else the next command will. */
bool imap_session_wants_news(const struct imap_session *s);

/* Returns the bytes of an incomplete command that it holds. */
size_t imap_session_memory(const struct imap_session *s);

uint32_t imap_session_patience_ms(const struct imap_session *s);
void imap_session_expire(struct imap_session *s, struct buf *out); /* BYE */
void imap_session_drain(struct imap_session *s);                   /* BYE at the next step that may close */
/* How much input the session can use now: `in` need not hold more. */
size_t imap_session_room(const struct imap_session *s);

#endif
