/* node/http/passkey_site.h - the cluster as a WebAuthn relying party: its ID, its hosts and its challenges.
 *
 * (P1) The relying party ID is the registrable domain of the login page, unless `passkey_domain` is set.  It does not
 *      depend on the cluster's members, so a passkey also works at nodes that join later.
 * (P2) Any site in that domain can ask the browser for a signature, and a client can send any Host.  So the signed
 *      origin must be a host that we know: a full node, this node, one of `passkey_hosts`, or the host on which the
 *      user registered the passkey.
 * (P3) A challenge is signed with the secret of the sessions, so another node can check it.  It is remembered, and
 *      gossiped, only once it has been answered correctly.  A restart forgets that, so it voids all earlier challenges.
 *
 * Calls that concern challenges may block. */
#ifndef NODE_HTTP_PASSKEY_SITE_H
#define NODE_HTTP_PASSKEY_SITE_H

#include "lib/webauthn/challenge.h"
#include "node/http/api.h"

#define PASSKEY_CHALLENGE_MS 300000 /* time to answer; WebAuthn 15.1 */

/* Finds the relying party ID for the request's host (P1).  FAIL_REFUSED: the host is an IP address. */
enum fail passkey_site_id(struct node *n, struct api_call *call, struct view *out, struct failure *why);
/* Returns a new array of the hosts at which all passkeys are accepted (P2). */
json_t *passkey_site_hosts(struct node *n);
bool passkey_site_has_host(struct node *n, struct view host);

/* Return new strings. */
json_t *passkey_site_challenge(struct node *n, struct view purpose);
json_t *passkey_site_handle(struct node *n, struct view user);

/* FAIL_LATER: the challenge has expired, was answered before, or is not one of ours for this purpose. */
enum fail passkey_site_check(struct node *n, struct view text, struct view purpose, struct webauthn_challenge *out,
			     struct failure *why);
/* Marks a challenge as answered.  FAIL_LATER: another request was first. */
enum fail passkey_site_spend(struct node *n, const struct webauthn_challenge *c, struct failure *why);

#endif
