/* node/url_resolve.h - decides URLAUTH requests from the accounts on this node.  Private to node/urlauth.c.
 *
 * The *issuer* of a URL is the user before its "@", whose keys (mailbox/url_keys.h) make the token.  A URL grants what
 * the issuer may read at the time of its use.  Its host name is covered by the token, but never contacted.
 *
 * Call from a resumable job.  Failures are those of url_request.result. */
#ifndef NODE_URL_RESOLVE_H
#define NODE_URL_RESOLVE_H

#include "imapd/urlauth_url.h"
#include "node/node_state.h"

struct url_resolver {
	struct node *node;
	struct url_request *request;
	size_t *reserved; /* the caller's reservation (node/budget.h), which is raised for the content */
	struct directory *directory;
	struct urlauth_url *url; /* NULL for URL_RESET */
	struct directory_user issuer, grantee;
};

/* Parses the request, and checks all that needs no account.  Call url_resolver_finish after a failure too. */
enum fail url_resolver_init(struct url_resolver *r, struct node *n, struct url_request *request, size_t *reserved,
			    struct failure *why);
void url_resolver_finish(struct url_resolver *r);

/* `keys` are those of the session, or NULL. */
enum fail url_resolver_authorize(struct url_resolver *r, struct seal_keys *keys, struct failure *why);
enum fail url_resolver_reset(struct url_resolver *r, struct failure *why);
/* FAIL_LOCKED: the issuer asks for a sealed message, whose key is not open on this node. */
enum fail url_resolver_fetch(struct url_resolver *r, struct failure *why);

#endif
