/* services/credentials/session_registry.h - lists browser sessions and ends them, on all nodes
 * (services/credentials/client_record.h).
 *
 * A session is valid by its signature (lib/auth/web_session.h), so one that is missing here still works: it was begun
 * on a full disk, and is added when its page next asks who is logged in.  An ended session has an
 * entry until it expires.  It is also gossiped, which is faster.
 *
 * Calls may block. */
#ifndef SERVICES_CREDENTIALS_SESSION_REGISTRY_H
#define SERVICES_CREDENTIALS_SESSION_REGISTRY_H

#include "lib/auth/web_session.h"
#include "services/credentials/client_record.h"

#define SESSIONS_LISTED_MAX 100u /* per user; beyond that, the least recently used is not listed; ours */
#define SESSION_SEEN_S      3600 /* the accuracy of the time of last use; ours */

/* The request in which a session is used. */
struct session_use {
	struct view address; /* as in guard.h */
	struct view user_agent;
	struct view credentials; /* that the session is signed with (browser_put_credentials) */
};

/* Records the session and its last use, unless the entry is current.  Waits for at most `wait_ms`. */
void session_registry_note(struct node_host *host, const struct web_session *s, const struct session_use *use,
			   int64_t wait_ms);
/* Ends a session, and waits briefly for that to be durable.  It ends in memory in any case. */
void session_registry_end(struct node_host *host, const struct web_session *s);
/* Adds the end of a session to a change of its user's record, and gossips it. */
void session_registry_put_end(struct client_change *c, struct view id, int64_t expires_s);
/* Submits the end of each listed session that has ended only in memory, because a write failed.  Does not wait.
 * True if there was such a session. */
bool session_registry_record_ends(struct node_host *host, const struct record *clients);
/* Gossips the ended sessions of a record again, for event streams after a restart. */
void session_registry_gossip(struct node_host *host, const struct record *clients);

/* Returns the fingerprint of the credentials that the sessions of `user`, a record of the directory, must have. */
struct client_text session_fingerprint(const struct record *user);
/* Returns when a session began; for one that is not listed, as its expiry suggests.  `clients` may be NULL. */
int64_t session_registry_created_s(const struct record *clients, const struct web_session *s, int64_t now_s);
/* Returns a new object with the entries of the user's valid sessions, by id. */
json_t *session_registry_list(const struct record *clients, const struct record *user, int64_t now_s);

#endif
