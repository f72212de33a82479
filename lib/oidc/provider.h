/* lib/oidc/provider.h - requests to an OpenID provider, and a cache of its metadata (OpenID Connect Discovery) and
 * keys.
 *
 * (O1) One request at a time fetches a document.  Others wait for it only if the cached copy is of no use to them.
 * (O2) A copy is refreshed after OIDC_FRESH_MS.  While that fails, it is used up to the age of OIDC_STALE_MS.
 * (O3) A token that no cached key verifies causes a refresh, but only one per OIDC_REFETCH_MS: anyone can send such
 *      tokens.
 *
 * Thread-safe.  Calls with a client wait (lib/base/resumable.h).  They fail with FAIL_LATER if the provider is
 * unreachable or misconfigured, since the user can do nothing about either. */
#ifndef LIB_OIDC_PROVIDER_H
#define LIB_OIDC_PROVIDER_H

#include <stdatomic.h>

#include "lib/base/clock.h"
#include "lib/net/fetch.h"
#include "lib/oidc/jwt.h"

#define OIDC_FRESH_MS   900000 /* ours, as are these: */
#define OIDC_STALE_MS   86400000
#define OIDC_REFETCH_MS 10000
#define OIDC_ANSWER_MAX (256u << 10) /* bytes */

struct oidc_provider;

struct oidc_provider *oidc_provider_create(void);
void oidc_provider_destroy(struct oidc_provider **p);
/* True if the last fetch of the metadata or the keys failed, at `since_ms` (steady) or later.  Does not block. */
bool oidc_provider_has_failed(struct oidc_provider *p, int64_t since_ms);

/* The settings for one call; all are borrowed. */
struct oidc_client {
	struct oidc_provider *provider;
	const char *issuer;
	const char *jwks;    /* URL of the keys; NULL: from the metadata */
	const char *ca_file; /* NULL: the system trust store */
	const char *id;      /* the client ID */
	struct clock *clock;
	atomic_bool *stop; /* cancels requests */
};

/* Makes a request, and returns the response as a new object. */
enum fail oidc_request(const struct oidc_client *c, const struct fetch *request, json_t **out, struct failure *why);
/* Returns a copy of the metadata. */
enum fail oidc_metadata(const struct oidc_client *c, json_t **out, struct failure *why);
/* Lends a URL of the metadata, such as "token_endpoint".  NULL: it is missing or insecure. */
const char *oidc_endpoint(const json_t *metadata, const char *name, struct failure *why);
/* FAIL_REFUSED: the provider has not signed the token. */
enum fail oidc_verify_signature(const struct oidc_client *c, const struct jwt *token, struct failure *why);

#endif
