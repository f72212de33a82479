/* jmapd/method.h - a method of JMAP, as those see it who write one: for jmapd/ alone.
 *
 *     static void echo(struct call *c)
 *     {
 *             json_object_update(c->out, c->args);
 *     }
 *
 * A method fills c->out, or says call_fail.  What is said last counts. */
#ifndef JMAPD_METHOD_H
#define JMAPD_METHOD_H

#include "jmapd/ids.h"
#include "jmapd/jmapd.h"
#include "mailbox/quota.h"

#define OBJECTS_MAX 500u /* of a get or set; RFC 8620 2 */
#define CALLS_MAX   64u  /* of one request */

struct request {
	struct jmap_host *host;
	char account[JMAP_ACCOUNT_LEN + 1];
	json_t *created; /* {"#id that the client gave": id} (RFC 8620 5.3) */
	json_t *answers; /* [[name, arguments, id], …] */
};

struct call {
	struct request *request;
	struct jmap_host *host;
	json_t *args; /* an object, without references */
	json_t *out;  /* an object */
	const char *name, *id;
	const char *error; /* NULL: none */
	char text[FAILURE_TEXT_MAX];
	struct mails *mails;       /* lent */
	struct mails *older_mails; /* the same, if call_since has gone back; else NULL */
	json_t *next_set;          /* arguments of an Email/set that follows by itself (RFC 8621 7.5); or NULL */
};

typedef void method(struct call *c);

/* Ends the call with an error (RFC 8620 3.6.2). */
void call_fail(struct call *c, const char *type, const char *fmt, ...) __attribute__((format(printf, 3, 4)));
/* The same for what the node could not do. */
void call_fail_with(struct call *c, enum fail f, const struct failure *why);
/* An error of one object (5.3): a reference.  `text` is what a page shows to the person; NULL where the type and the
 * properties say it all, to a program that has made a mistake. */
json_t *set_error(const char *type, const char *text);
/* The same for "invalidProperties", which names the one that is wrong. */
json_t *invalid_property(const char *property, const char *text);
/* Adds one to such an error, or makes it if *error is NULL; the first text counts. */
void add_invalid(json_t **error, const char *property, const char *text);

/* Answers with this object or array, whose reference it takes; with null if it is empty. */
void call_put_some(struct call *c, const char *name, json_t *some);

/* The newest mail, as c->mails.  False: the call has failed. */
bool call_mails(struct call *c);
/* Reads the quota usage of c->mails.  False: the call has failed. */
bool call_quota(struct call *c, struct quota_usage *out);

/* The argument, or NULL; it has failed if it is there and of another type than `type`, but for null. */
json_t *call_arg(struct call *c, const char *name, json_type type);
/* A number that is not negative; `otherwise` if there is none. */
uint64_t call_number(struct call *c, const char *name, uint64_t otherwise);
bool call_flag(struct call *c, const char *name, bool otherwise);

/* "#id" as the id of what was created under it in this request. */
struct view call_id(const struct call *c, struct view id);

/* X/get (5.1).  Calls `put` for each id that is asked for, or, if that is none, `all` puts them; `put` returns a
 * reference, or NULL if there is no such object. */
struct getting {
	json_t *(*put)(struct call *c, struct view id, void *ctx);
	void (*all)(struct call *c, json_t *list, void *ctx); /* NULL: refused */
	void *ctx;
	/* Names of all properties but the id, with blanks between.  The call then refuses others, and removes those
	 * that are not wanted.  NULL: `put` does both. */
	const char *properties;
};
void call_get(struct call *c, const struct getting *g);
/* Is the property wanted?  `properties`: an array, or NULL for all. */
bool is_wanted(const json_t *properties, const char *name);
/* Is it one of these names, which have blanks between them? */
bool is_listed(const char *names, struct view name);

/* X/changes (5.2): returns the state that is asked about, a reference.  The changes from there to c->mails are wanted:
 * that is an older state if the mail has changed between two pages.  NULL: the call has failed. */
struct home *call_since(struct call *c);
/* Answers with a page of these lists, whose references it takes.  Each node must put them into the same order. */
void call_changes(struct call *c, json_t *created, json_t *updated, json_t *destroyed);
/* Returns how many ids a page may have: unless the client says it, as many as one X/get takes. */
uint64_t call_changes_most(struct call *c);

#define COLLATION "i;unicode-casemap"
/* Does the Comparator (5.5) name no collation, or the one that there is? */
bool is_our_collation(const json_t *comparator);

/* X/query (5.5): of the ids that answer it, those that are asked for.  Takes the reference to `ids`. */
void call_query(struct call *c, json_t *ids);
/* The same of many objects, whose ids are made only if they are asked for. */
struct querying {
	size_t n;
	json_t *(*put)(const void *ctx, size_t i);       /* the id of one: a reference */
	size_t (*find)(const void *ctx, struct view id); /* `n`: it is not among them */
	/* May it be new there, or have moved, since the state that is asked about?  NULL: that cannot be told. */
	bool (*has_moved)(const void *ctx, size_t i);
	const void *ctx;
};
void call_query_many(struct call *c, const struct querying *q);
/* So many of the first are enough for it; SIZE_MAX: it takes all to tell. */
size_t call_query_most(struct call *c);

/* X/queryChanges (5.6): returns the state that is asked about, a reference.  NULL: the call has failed. */
struct home *call_query_since(struct call *c);
/* `removed`: the ids of all that may have moved or gone.  Takes the reference. */
void call_query_changes(struct call *c, const struct querying *q, json_t *removed);

/* X/set (5.3), and what creates objects in the same way. */
struct setting {
	/* Each returns the error of that object, a reference, or NULL. `out`: what the client is told of a new one. */
	json_t *(*create)(struct call *c, const json_t *asked, json_t **out);
	json_t *(*update)(struct call *c, struct view id, const json_t *patch); /* NULL: there is no such thing */
	json_t *(*destroy)(struct call *c, struct view id);
	/* In place of these two, for all at once: puts {id: error} into `errors` for those that fail. */
	void (*update_many)(struct call *c, const json_t *patches, json_t *errors);
	void (*destroy_many)(struct call *c, const json_t *ids, json_t *errors);
	json_t *(*state)(struct call *c); /* a reference, or NULL if the call has failed; none: that of the mail */
};
void call_set(struct call *c, const struct setting *s);
/* Applies the op, taken over; then c->mails has the newest mail.  Else returns an error of one object. */
json_t *call_change(struct call *c, struct op *op);

method core_echo, mailbox_get, mailbox_changes, mailbox_query, mailbox_set, thread_get, thread_changes, email_get,
	email_changes, email_query, email_set, email_import;
method mailbox_query_changes, email_query_changes, email_copy, email_parse, blob_copy, snippet_get;
method identity_get, identity_changes, identity_set;
method submission_get, submission_changes, submission_query, submission_query_changes, submission_set;
method vacation_get, vacation_set, quota_get, quota_changes, quota_query, quota_query_changes;

#endif
