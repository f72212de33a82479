/* lib/oidc/claims.h - reads the JSON objects of an identity provider, and finds the user in them.  Nothing blocks. */
#ifndef LIB_OIDC_CLAIMS_H
#define LIB_OIDC_CLAIMS_H

#include <jansson.h>

#include "lib/base/buf.h"
#include "lib/base/fail.h"

#define OIDC_GOOGLE "https://accounts.google.com" /* its issuer */

/* Returns a new object; NULL if the text is none, or has a name twice. */
json_t *claims_parse(struct view text);
/* Lends a string; "" if the member is missing or of another type. */
const char *claim_text(const json_t *claims, const char *name);
/* True if the member is this string, or an array that contains it. */
bool claim_has(const json_t *claims, const char *name, const char *value);
/* True if `scope` or `scp` contains the scope: in an array, or in a space-separated string. */
bool claims_have_scope(const json_t *claims, const char *scope);

/* Returns the tenant ID if the issuer has one of the two forms of Microsoft Entra ID; otherwise empty. */
struct view claims_entra_tenant(const char *issuer);
/* True if `iss` is `issuer`, or the older form of it that Entra ID and Google also send. */
bool claims_are_from(const json_t *claims, const char *issuer);

/* Returns the claim that names the user: `field` or, if that is NULL, "email"; but the sign-in name with Entra ID,
 * which does not verify addresses. */
const char *claims_user_field(const json_t *claims, const char *field);
/* Appends the user's name from that claim.  FAIL_NOTFOUND: the claim is missing.  FAIL_REFUSED: the provider does not
 * vouch for it. */
enum fail claims_user(const json_t *claims, const char *field, struct buf *out, struct failure *why);
/* True if claims_user lacks the name, or cannot tell whether it is verified. */
bool claims_need_userinfo(const json_t *claims, const char *field);

#endif
