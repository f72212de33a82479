/* node/http/jmap_account_view.h - one view of an account (jmap_accounts.h).  Internal to jmap_accounts.c, which caches
 * the views and orders their requests, and jmap_host.c, which serves the request that has the turn. */
#ifndef NODE_HTTP_JMAP_ACCOUNT_VIEW_H
#define NODE_HTTP_JMAP_ACCOUNT_VIEW_H

#include "jmapd/email_index.h"
#include "jmapd/jmapd.h"
#include "lib/base/fiber.h"
#include "node/http/jmap_uploads.h"

#define UNTHREADED_MAX 64u /* Emails of an account whose outlines are watched for; ours */

/* One state of an account's mail, used by one request at a time (D4). */
struct account_snapshot {
	struct home *whole; /* the account, of which a guest's `mails` have a part; NULL: none yet */
	struct email_index *mails;
	struct oid pinned; /* the state that `mails` has: PIN_REQUEST while it is in use, else PIN_JMAP_CACHE */
	uint64_t key_ids;  /* the sum of those that were open when `mails` was read */
	bool is_in_use;
};

struct account_view {
	struct jmap_host host; /* first: a host is cast back */
	struct node *node;
	struct source source;
	char *user;
	struct acl_person guest; /* if host.guest is set; owns the name */
	/* Under jmap_desk.lock: */
	unsigned takers;     /* the user's requests */
	unsigned contenders; /* of those: the running request, and those that wait for their turn */
	bool is_taken, has_writer;
	bool is_cached; /* counts toward PEOPLE_MAX; else it is kept only for its uploads */
	struct fiber_cond returned, written;
	int64_t used_ms;
	/* Owned by the running request: */
	struct account_snapshot *current;      /* its own */
	struct account_snapshot *cached;       /* the next request starts from it */
	struct oid unthreaded[UNTHREADED_MAX]; /* cached Emails whose threads this thin node did not know */
	unsigned n_unthreaded;
	bool awaits_bodies; /* some cached Emails had not arrived from a peer */
	struct jmap_uploads uploads;
	struct account_view *prev, *next;
};

/* Fills in v->host and v->source. */
void jmap_host_init(struct account_view *v, bool is_guest);

/* The fields of the host that belong to one request. */
struct suspended_request {
	struct jmap_login *login;
	struct view address;
	struct jmap_memory *memory;
	struct account_snapshot *snapshot;
	struct seal_keys *keys;
};

/* Lets the user's other requests run, until account_view_resume. */
struct suspended_request account_view_suspend(struct account_view *v);
void account_view_resume(struct account_view *v, const struct suspended_request *s);

/* (D2) These implement `begin_write` and `end_write` of the host. */
void account_view_begin_write(struct jmap_host *h);
void account_view_end_write(struct jmap_host *h);

/* True if a peer may have a message of the account that has not arrived here. */
bool account_view_is_incomplete(const struct account_view *v);
/* Records that the running request's snapshot was read with its keys. */
void account_view_note_keys(struct account_view *v);

#endif
