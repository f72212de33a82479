/* node/http/jmap_accounts.h - the cache of JMAP account views (jmapd/email_index.h), kept for a while after a user's
 * last request.
 *
 * Requests of one user take turns at the cache; different users run concurrently.
 *
 * (D1) A request gives up its turn while a submission or an unsubscription waits for other hosts, so that reads pass.
 * (D2) Method calls that change the account never overlap, so none invalidates another's `ifInState`.
 * (D3) A request gives up its turn while a thin node fetches a body or outlines, which may take minutes.
 * (D4) A request that gives up its turn keeps its view of the account unchanged; the next request gets a copy.
 *
 * Unless noted, call from a resumable job (lib/base/resumable.h): a request that waits then holds no thread. */
#ifndef NODE_HTTP_JMAP_ACCOUNTS_H
#define NODE_HTTP_JMAP_ACCOUNTS_H

#include "jmapd/jmapd.h"
#include "node/node_state.h"

struct jmap_desk;

/* The memory reserved while a request is processed; jmap_host.memory must point to one of these. */
struct jmap_reservation {
	struct jmap_memory memory; /* first: it is cast back */
	struct node *node;
	size_t *held;
};

struct jmap_desk *jmap_desk_create(struct node *n);
void jmap_desk_destroy(struct jmap_desk **d);

/* Acquires the user's account for one request, until jmap_desk_give_back.  FAIL_LATER: the user already has
 * JMAP_REQUESTS_MAX requests.  FAIL_FULL: the node has REQUESTS_JMAP_MAX. */
FAIL_CHECK enum fail jmap_desk_take(struct jmap_desk *d, struct view user, struct jmap_host **out, struct failure *why);
void jmap_desk_give_back(struct jmap_desk *d, struct jmap_host *h);
/* Frees the caches of users who have made no request for five minutes.  Does not block. */
void jmap_desk_age(struct jmap_desk *d);

/* Stores an uploaded blob for an hour, visible only to this user. */
FAIL_CHECK enum fail jmap_desk_upload(struct jmap_desk *d, struct jmap_host *h, struct view octets, struct oid *id,
				      struct failure *why);

#endif
