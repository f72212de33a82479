/* jmapd/method.h - the interface for implementing a JMAP method.  Internal to jmapd/.
 *
 *     static void echo(struct call *c)
 *     {
 *             json_object_update(c->out, c->args);
 *     }
 *
 * A method fills c->out or calls call_fail.  If it fails more than once, the last error is reported. */
#ifndef JMAPD_METHOD_H
#define JMAPD_METHOD_H

#include "jmapd/ids.h"
#include "jmapd/jmapd.h"
#include "mailbox/quota.h"

#define OBJECTS_MAX 500u /* per /get or /set; RFC 8620 2 */
#define CALLS_MAX   64u  /* per request */

struct request {
	struct jmap_login *login;
	struct jmap_host *host;      /* the open account; NULL: none */
	struct jmap_account account; /* if `host` is set */
	bool uses_sharing;           /* the client knows mayShare and shareWith */
	json_t *created;             /* {creation id: id} (RFC 8620 5.3) */
	json_t *answers;             /* [[name, arguments, id], …] */
};

struct call {
	struct request *request;
	struct jmap_host *host;
	json_t *args; /* an object, with result references resolved */
	json_t *out;  /* an object */
	const char *name, *id;
	const char *error; /* NULL: none */
	char text[FAILURE_TEXT_MAX];
	struct email_index *mails;       /* borrowed */
	struct email_index *older_mails; /* owns `mails` if call_since moved to an older state; else NULL */
	json_t *next_set;                /* arguments of an implicit Email/set (RFC 8621 7.5), or NULL */
};

typedef void method(struct call *c);

/* Fails the call with a method-level error (RFC 8620 3.6.2). */
void call_fail(struct call *c, const char *type, const char *fmt, ...) __attribute__((format(printf, 3, 4)));
/* Fails the call with serverUnavailable or serverFail, depending on `f`. */
void call_fail_with(struct call *c, enum fail f, const struct failure *why);
/* Returns a new SetError (5.3).  The web UI shows `text` to the user.  Pass NULL for a client bug that the type and the
 * properties describe fully. */
json_t *set_error(const char *type, const char *text);
/* Returns a new "invalidProperties" SetError that names `property`. */
json_t *invalid_property(const char *property, const char *text);
/* Adds `property` to an "invalidProperties" error, which is created if *error is NULL.  The first text is kept. */
void add_invalid(json_t **error, const char *property, const char *text);

/* Sets the response's `name` to the object or array `some`, or to null if `some` is empty.  Takes the reference. */
void call_put_or_null(struct call *c, const char *name, json_t *some);

/* Sets c->mails to the account's newest state.  False: the call has failed. */
bool call_mails(struct call *c);
/* Reads the account's quota usage, after call_mails.  False: the call has failed. */
bool call_quota(struct call *c, struct quota_usage *out);

/* Returns an argument, or NULL if it is missing or null.  Fails the call if the argument has another type. */
json_t *call_arg(struct call *c, const char *name, json_type type);
/* Returns a non-negative integer argument, or `otherwise` if it is missing. */
uint64_t call_number(struct call *c, const char *name, uint64_t otherwise);
bool call_flag(struct call *c, const char *name, bool otherwise);

/* Resolves a creation id, "#id", to the id of the object created in this request.  Other ids are returned as is. */
struct view call_id(const struct call *c, struct view id);
/* Returns the mailbox of c->mails with this id or creation id, or NULL. */
const struct email_index_mailbox *call_find_mailbox(const struct call *c, struct view id);

/* X/get (5.1).  `put` is called for each requested id, and returns a new reference, or NULL if there is no such object.
 * If `ids` is null, `all` lists the objects instead. */
struct getting {
	json_t *(*put)(struct call *c, struct view id, void *ctx);
	void (*all)(struct call *c, json_t *list, void *ctx); /* NULL: null `ids` are refused */
	void *ctx;
	/* Space-separated names of all properties except the id.  call_get refuses other names, and removes the
	 * properties that were not requested.  NULL: `put` does both. */
	const char *properties;
};
void call_get(struct call *c, const struct getting *g);
/* True if `name` is in the array `properties`, or if `properties` is NULL. */
bool is_wanted(const json_t *properties, const char *name);
/* True if `name` is among the space-separated `names`. */
bool is_listed(const char *names, struct view name);

/* X/changes (5.2): returns a reference to the state sinceState.  The method must report the changes from there to
 * c->mails, which is an older state if the account changed between two pages.  NULL: the call has failed. */
struct home *call_since(struct call *c);
/* Responds with one page of these lists, and takes their references.  Their order must be the same on every node. */
void call_changes(struct call *c, json_t *created, json_t *updated, json_t *destroyed);
/* Responds that nothing has changed, except the state.  Takes the reference to `state`. */
void call_no_changes(struct call *c, json_t *state);
/* Returns the page size in ids: maxChanges, or by default the limit of one X/get. */
uint64_t call_changes_limit(struct call *c);

#define COLLATION "i;unicode-casemap"
/* True if the Comparator (5.5) names no collation, or COLLATION. */
bool is_our_collation(const json_t *comparator);

/* X/query (5.5): responds with the requested window of the matching `ids`.  Takes the reference to `ids`. */
void call_query(struct call *c, json_t *ids);
/* A large query result, whose ids are built only on demand. */
struct querying {
	size_t n;
	json_t *(*put)(const void *ctx, size_t i);       /* returns a new reference to id `i` */
	size_t (*find)(const void *ctx, struct view id); /* returns the position; `n`: not found */
	/* True if result `i` may be new or may have moved since sinceQueryState.  NULL: changes cannot be
	 * calculated. */
	bool (*has_moved)(const void *ctx, size_t i);
	const void *ctx;
	size_t n_unlisted; /* results after the `n` that were needed; they count in the total */
};
void call_query_many(struct call *c, const struct querying *q);
/* Returns how many leading results the query needs, apart from its total; SIZE_MAX if it needs all. */
size_t call_query_limit(struct call *c);

/* X/queryChanges (5.6): returns a reference to the state sinceQueryState.  NULL: the call has failed. */
struct home *call_query_since(struct call *c);
/* Responds to X/queryChanges.  `removed` has the ids that may have moved or left the result; takes the reference. */
void call_query_changes(struct call *c, const struct querying *q, json_t *removed);

/* X/set (5.3), and other methods that create objects in the same way. */
struct setting {
	/* Each returns a new SetError, or NULL on success.  *out: the new object's entry in `created`. */
	json_t *(*create)(struct call *c, const json_t *asked, json_t **out);
	json_t *(*update)(struct call *c, struct view id, const json_t *patch); /* NULL: not supported */
	json_t *(*destroy)(struct call *c, struct view id);
	/* Optional.  Creates several of the `ready` objects at once, and adds {creation id: entry in `created`} to
	 * `made` for each.  It is called until it makes none; the rest go to `create`. */
	void (*create_many)(struct call *c, json_t *ready, json_t *made);
	/* Batch alternatives to `update` and `destroy`.  They add {id: error} to `errors` for each failure. */
	void (*update_many)(struct call *c, const json_t *patches, json_t *errors);
	void (*destroy_many)(struct call *c, const json_t *ids, json_t *errors);
	json_t *(*state)(struct call *c); /* a new reference, or NULL if the call failed; unset: the account state */
};
void call_set(struct call *c, const struct setting *s);
/* Takes ownership of `op`, applies it, and refreshes c->mails.  Returns a new SetError, or NULL on success. */
json_t *call_change(struct call *c, struct op *op);

method mailbox_get, mailbox_changes, mailbox_query, mailbox_set, thread_get, thread_changes, email_get, email_changes,
	email_query, email_set, email_import;
method mailbox_keywords, mailbox_query_changes, email_query_changes, email_copy, email_parse, blob_copy, snippet_get;
method email_unsubscribe;
method principal_get, principal_changes, principal_query, principal_query_changes, principal_set;
method share_notification_get, share_notification_changes, share_notification_query, share_notification_query_changes,
	share_notification_set;
method identity_get, identity_changes, identity_set;
method submission_get, submission_changes, submission_query, submission_query_changes, submission_set;
method vacation_get, vacation_set, quota_get, quota_changes, quota_query, quota_query_changes;

#endif
