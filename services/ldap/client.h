/* services/ldap/client.h - binds and searches (RFC 4511), by libldap.
 *
 * Calls wait as lib/base/fiber.h does, each request for `ldap.timeout`.  Referrals are never followed, so passwords go
 * only to the configured servers.  FAIL_LATER always means that this server gave no usable answer. */
#ifndef SERVICES_LDAP_CLIENT_H
#define SERVICES_LDAP_CLIENT_H

#include <stdatomic.h>

#include "conf/conf_ldap.h"

struct ldap_client;

/* What the connections of a node share. */
struct ldap_failover {
	atomic_uint preferred; /* index of the server that answered last */
	int cancel_fd;         /* waits end once it is readable; or -1 */
};

typedef enum fail ldap_client_work(struct ldap_client *c, void *ctx, struct failure *why);

/* Connects, binds as `ldap.bind_dn`, and returns the result of work().  After FAIL_LATER it tries the next server.
 * Blocks on disk; a resumable job is then suspended (lib/base/resumable.h). */
enum fail ldap_client_run(const struct conf *conf, struct ldap_failover *failover, ldap_client_work *work, void *ctx,
			  struct failure *why);

/* Makes a simple bind.  FAIL_REFUSED: the password is wrong or empty, or the account is locked. */
enum fail ldap_client_bind(struct ldap_client *c, const char *dn, struct view password, struct failure *why);

/* A search result. */
struct ldap_found {
	struct view dn; /* followed by a NUL */
	struct ldap_value {
		struct view attribute; /* without options */
		struct view bytes;
		struct ldap_value *next;
	} *values;        /* in the server's order */
	bool is_referral; /* the entries at and below `dn` are on another server */
};

struct ldap_query {
	const char *base, *filter;
	bool is_subtree;               /* otherwise only `base` itself */
	const char *const *attributes; /* up to NULL */
	/* Takes each result, which is valid during the call.  A failure ends the search. */
	enum fail (*take)(void *ctx, const struct ldap_found *found, struct failure *why);
	void *ctx;
};

/* Succeeds only if take() has had all pages (RFC 2696), with all ranges of each attribute.  FAIL_NOTFOUND: the base
 * does not exist. */
enum fail ldap_client_search(struct ldap_client *c, const struct ldap_query *q, struct failure *why);

/* Returns a copy in lower case.  Does not wait. */
struct view ldap_client_fold_case(struct view text, struct arena *arena);
/* Returns a DN in a form that compares bytewise: without case, and with uniform spaces and escapes.  Does not wait. */
struct view ldap_client_normalize_dn(struct view dn, struct arena *arena);

#endif
