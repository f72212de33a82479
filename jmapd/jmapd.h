/* jmapd/jmapd.h - JMAP for mail (RFC 8620, RFC 8621): turns a JSON request into a JSON response.
 *
 * A request is a list of method calls, run in order.  Each call reads one state of an account and changes it by
 * ops, as the other protocols do.  Ids and state strings are the same on every node: an Email is named by its blob, a
 * mailbox by its guid, a state by its MODSEQ.
 *
 * Calls may block: data that is not in memory is read from disk, and changes are durable when a call returns.  The
 * module uses no sockets and no threads. */
#ifndef JMAPD_JMAPD_H
#define JMAPD_JMAPD_H

#include <jansson.h>

#include "lib/base/rng.h"
#include "mailbox/acl.h"
#include "mailbox/directory.h"
#include "mailbox/op.h"
#include "mailbox/quota.h"
#include "mime/cache.h"
#include "search/index.h"

struct auth_record;
struct email_index;
struct jmap_login;
struct jmap_push_store;
struct mail_copy;
struct outline_request;
struct smtp_submission;

/* The memory of one request. */
struct jmap_memory {
	/* Raises the request's reservation to `total` bytes.  May block.  False: the node is short of memory. */
	bool (*reserve)(struct jmap_memory *m, size_t total);
	size_t request_bytes, answer_bytes; /* held until the request is answered */
	bool was_refused;                   /* jmap_download has failed for lack of memory */
};

/* The services that a request needs from its node, for one account. */
struct jmap_host {
	struct view user; /* the account's owner */
	/* The user who is a guest in the account; NULL for its owner and delegates.  A guest's `mails` and `past` have
	 * only what is shared (acl_guest_view). */
	const struct acl_person *guest;
	struct jmap_login *login;   /* of the request */
	struct view address;        /* the client's address, as in smtpd.h */
	struct source *source;      /* blocking */
	struct jmap_memory *memory; /* of the request */
	struct clock *clock;
	struct rng *rng;
	/* Gets the account's mail in its newest durable state; borrowed until the next call. */
	enum fail (*mails)(struct jmap_host *h, struct email_index **out, struct failure *why);
	/* The client knows a state that is unknown here: waits for those of the other nodes.  FAIL_LATER. */
	enum fail (*catch_up)(struct jmap_host *h, struct failure *why);
	/* Gets a reference to the older state with this MODSEQ.  FAIL_NOTFOUND: this node does not have that state. */
	enum fail (*past)(struct jmap_host *h, uint64_t modseq, struct home **out, struct failure *why);
	/* Called around each method call that may change the account.  The first waits until no other such call runs.
	 */
	void (*begin_write)(struct jmap_host *h);
	void (*end_write)(struct jmap_host *h);
	/* Runs work(arg), which may open another account.  Other requests may use this account meanwhile. */
	void (*suspend_for)(struct jmap_host *h, void (*work)(void *arg), void *arg);
	/* Reads the quota usage of the whole account, in the state that `mails` gave last. */
	enum fail (*quota)(struct jmap_host *h, struct quota_usage *out, struct failure *why);
	/* True if the user may apply `op` to that state. */
	bool (*permits)(struct jmap_host *h, const struct op *op);
	/* Takes ownership of `op`, applies it, and blocks until it is durable.  FAIL_REFUSED unless it is permitted. */
	enum fail (*change)(struct jmap_host *h, struct op *op, struct failure *why);
	/* Returns a reference to the directory, which has the user's sender addresses and other settings. */
	struct directory *(*directory)(struct jmap_host *h);
	/* Queries the account's search index. */
	void (*ask_index)(struct jmap_host *h, struct search_question *q);
	/* Appends that value of an Email, if the summary cache has it.  CACHED_TEXTS are built if the Email is here. */
	void (*read_cached)(struct jmap_host *h, const struct mail_copy *c, enum cached_kind kind, struct buf *out);
	/* On a thin node: asks other nodes for outlines, and keeps those that come. */
	void (*fetch_outlines)(struct jmap_host *h, struct outline_request *r);
	/* Submits the message.  The user's other requests may run meanwhile. */
	void (*send)(struct jmap_host *h, struct smtp_submission *l);
	/* Finds the Authentication-Results that a node of this cluster wrote. */
	struct auth_record (*find_auth_record)(struct jmap_host *h, struct view header);
	/* Posts a form to an https URL on a public address.  The user's other requests may run meanwhile. */
	enum fail (*post_form)(struct jmap_host *h, const char *url, const char *form, struct failure *why);
	/* Cancels delivery of the queue entry `id` to the recipients that cannot have received it yet. */
	enum fail (*take_back)(struct jmap_host *h, struct view id, struct failure *why);
	/* Stores a blob for an hour.  A guest's uploads and the owner's are invisible to each other. */
	enum fail (*upload)(struct jmap_host *h, struct view content, struct oid *id, struct failure *why);
	/* True if the user uploaded this blob recently.  `source` can then read it; *size is its length in bytes. */
	bool (*has_uploaded)(struct jmap_host *h, const struct oid *blob, uint64_t *size);
};

/* Accounts and logins. --------------------------------------------------------------------------------------------- */

/* Length of the unique id of a user's account. */
#define JMAP_ACCOUNT_LEN 24u
void jmap_account_id(struct view user, char out[JMAP_ACCOUNT_LEN + 1]);

/* In order of decreasing access. */
enum jmap_access {
	JMAP_OWNER,
	JMAP_DELEGATE, /* mailbox/users/delegates.h */
	JMAP_GUEST,    /* mailbox/acl.h */
};

struct jmap_account {
	struct view owner;
	struct view address; /* of the owner; set only in a list of accounts */
	char id[JMAP_ACCOUNT_LEN + 1];
	enum jmap_access access;
	bool is_read_only;
	bool is_member; /* it is a shared mailbox of the user; set only in a list of accounts */
};

/* The accounts of a session: the user's own, then the others by owner. */
struct jmap_accounts {
	struct arena arena;
	struct jmap_account *at;
	size_t n, capacity;
	char state[24]; /* of the Session object; the same on all nodes that have these accounts */
};

/* A list is built by _init, _add for each other account, and _complete.  Before that, the caller sets the address of
 * each owner who was renamed. */
void jmap_accounts_init(struct jmap_accounts *all, struct view user);
void jmap_accounts_add(struct jmap_accounts *all, struct view owner, enum jmap_access access, bool is_read_only);
void jmap_accounts_complete(struct jmap_accounts *all);
void jmap_accounts_finish(struct jmap_accounts *all);
/* Returns the owner's account, or NULL. */
const struct jmap_account *jmap_accounts_find(const struct jmap_accounts *all, struct view owner);

/* The user who makes a request. */
struct jmap_login {
	struct view user;
	struct view person; /* who authenticated: the same, or the WHO of USER*WHO */
	struct jmap_memory *memory;
	struct jmap_push_store *push;
	bool is_restricted; /* a laptop has passed it on: it gets no other accounts, and no push subscriptions */
	size_t message_max; /* the size limit for sent messages, in bytes */
	/* Lists the accounts that the user can access now. */
	void (*list)(struct jmap_login *l, struct jmap_accounts *out);
	/* Opens one of them; may block.  Any other open account must be suspended.  account->owner is valid until
	 * `close`.  FAIL_NOTFOUND: the user has no access to such an account on this node. */
	enum fail (*open)(struct jmap_login *l, struct view id, struct jmap_account *account, struct jmap_host **out,
			  struct failure *why);
	void (*close)(struct jmap_login *l, struct jmap_host *h);
};

/* Returns a new Session object (RFC 8620 2).  `base`: "https://mail.example.org", without a trailing slash. */
json_t *jmap_session(struct jmap_login *login, struct view base);

/* Runs a request (RFC 8620 3.3) and returns a new reference to the response.  *status is the HTTP status; unless it is
 * 200, the response is a problem details object (3.6.1). */
json_t *jmap_run_request(struct jmap_login *login, const json_t *request, unsigned *status);

/* Push (RFC 8620 7). ----------------------------------------------------------------------------------------------- */

/* The account state that a client knows. */
struct jmap_state {
	uint64_t modseq;      /* identifies the account state */
	uint64_t came;        /* changes whenever messages are added to a mailbox */
	uint64_t preferences; /* changes whenever the Preferences do */
	uint64_t collections; /* for an event stream to set: counts changes of calendars and address books */
};
enum fail jmap_state_read(struct home *h, struct source *s, struct jmap_state *out, struct failure *why);

/* Parses the types that a client subscribes to, "Email,Mailbox" or "*", into a bit mask.  Ignores unknown types. */
unsigned jmap_push_types(struct view names);
#define JMAP_PUSH_COLLECTIONS (1u << 16) /* webmail's type "Collections", which "*" does not include */
/* Returns a new StateChange (7.1) for these types, or NULL if none of them has changed. */
json_t *jmap_state_change(struct view user, unsigned types, const struct jmap_state *was, const struct jmap_state *is);

/* Returns the mask of the types that are announced for an account with this access. */
unsigned jmap_push_types_for(enum jmap_access access);
/* Returns a new StateChange which says that the session has changed, or NULL if `types` do not ask for that. */
json_t *jmap_session_change(const struct jmap_accounts *accounts, unsigned types);

/* Appends the content of a blob: a message, a body part or an upload.  FAIL_NOTFOUND: no such blob.  FAIL_LATER:
 * h->memory refused the reservation, or the node is thin and offline.  FAIL_LOCKED: its key is not open. */
enum fail jmap_download(struct jmap_host *h, struct view blob_id, struct buf *out, struct failure *why);

#endif
