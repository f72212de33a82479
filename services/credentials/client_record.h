/* services/credentials/client_record.h - what the cluster knows about a user's clients: browser sessions and push
 * subscriptions (docs/internals/format.md, "Browser sessions").
 *
 * Each user has one record in the system account, out of reach of limited nodes.  An entry is a line `KIND-ID JSON`,
 * whose object has `expires` (Unix time), so entries merge one by one.
 *
 * (R1) An entry is removed when it has expired by the trusted clock, never because the directory disagrees with it: the
 *      directory may lag.
 * (R2) A record stays while its user exists.  Removing it would discard an entry that another node added meanwhile.
 *
 * Calls that take a host may block. */
#ifndef SERVICES_CREDENTIALS_CLIENT_RECORD_H
#define SERVICES_CREDENTIALS_CLIENT_RECORD_H

#include <jansson.h>

#include "mailbox/table.h"
#include "replicate/cluster/host.h"

#define CLIENT_TABLES 16u /* so that a change rewrites only a sixteenth of the list of users */

/* The kinds of entries. */
#define CLIENT_SESSION "session"
#define CLIENT_ENDED   "ended"
#define CLIENT_PUSH    "push"

struct client_text {
	char s[17];
};

/* Returns the name of table `i`. */
struct client_text client_table_name(unsigned i);
/* Returns a short hash by which an entry names the credentials that it depends on. */
struct client_text client_fingerprint(struct view credentials);

/* Reads the user's record; *out is a reference, or NULL if there is none.  Fails as cluster_table_read. */
enum fail client_record_read(struct node_host *host, struct view user, struct record **out, struct failure *why);
/* These accept a NULL record. */
bool client_record_has(const struct record *r, const char *kind, struct view id);
/* Returns a new reference to the entry, or NULL. */
json_t *client_record_get(const struct record *r, const char *kind, struct view id);
/* Returns a new object with all entries of a kind, by id. */
json_t *client_record_list(const struct record *r, const char *kind);

/* A change of a record.  It also removes the expired entries. */
struct client_change {
	struct node_host *host;
	struct view user;
	struct record *record; /* before the change; may be NULL */
	struct buf edits;
};

/* Reads the record.  Finish `c` even on failure.  Fails as cluster_table_check. */
enum fail client_change_init(struct client_change *c, struct node_host *host, struct view user, struct failure *why);
void client_change_finish(struct client_change *c);
/* Sets an entry, or removes it if `entry` is NULL. */
void client_change_set(struct client_change *c, const char *kind, struct view id, const json_t *entry);
/* Makes the change fail with FAIL_EXISTS if this entry has changed since it was read. */
void client_change_expect(struct client_change *c, const char *kind, struct view id);
/* Waits until the change is durable. */
enum fail client_change_commit(struct client_change *c, struct failure *why);
/* Waits for at most `wait_ms`, which may be 0, and logs a failure: for work that must go on without the record. */
void client_change_submit(struct client_change *c, int64_t wait_ms);

/* Removes the expired entries of `r`, or all of it if it is empty and its user is gone.  Does not wait. */
void client_record_sweep(struct node_host *host, struct record *r);

#endif
