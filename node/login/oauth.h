/* node/login/oauth.h - the identity provider of `oauth { }`, and the access tokens that users present instead of a
 * password. Single sign-on is in node/http/page_sso.h. */
#ifndef NODE_LOGIN_OAUTH_H
#define NODE_LOGIN_OAUTH_H

#include "lib/oidc/provider.h"
#include "node/node_state.h"

/* Returns the settings for lib/oidc/, which borrow from `conf`. */
struct oidc_client oauth_client_of(struct node *n, const struct conf *conf);
/* Returns the claim that names the user in single sign-on; NULL: see claims_user_field. */
const char *oauth_login_claim(const struct conf *conf);

/* True if mail clients may log in with a token. */
bool oauth_accepts_tokens(const struct conf *conf);
/* Verifies the token with the provider's keys, or introspects it (RFC 7662), and appends its user's name to `out`.
 * *field is the claim that had the name.  FAIL_REFUSED: the token is invalid or expired.  FAIL_LATER: the provider is
 * unavailable, or the node is stopping.  Run it in a resumable job (lib/base/resumable.h). */
enum fail oauth_token_user(const struct oidc_client *c, const struct conf *conf, struct view token, struct buf *out,
			   const char **field, struct failure *why);

/* Notes whether the last token or single sign-on failed because of the provider or its settings. */
void oauth_note_trouble(struct node *n, bool has_failed);
/* True if it did, or the provider's metadata or keys could not be fetched, within the last 10 minutes. */
bool login_provider_is_failing(struct node *n);

#endif
