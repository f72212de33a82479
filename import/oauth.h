/* import/oauth.h - OAuth sign-in for an IMAP import from Microsoft 365 or Gmail, with the user's own client ID.
 *
 * Tokens live in memory only.  Instructions for the user go to stderr. */
#ifndef IMPORT_OAUTH_H
#define IMPORT_OAUTH_H

#include "import/sources/imap.h"

struct import_oauth;

/* The values of --oauth, --client-id, --secret-file and --authority; all but the first may be NULL. */
struct import_oauth_options {
	const char *provider, *client_id, *secret_file, *authority;
};

/* Checks the options, and reads the secret.  Fails with a message that names the option or the file. */
enum fail import_oauth_create(const struct import_oauth_options *options, struct import_oauth **out,
			      struct failure *why);
/* Has the user sign in as `account` with a browser, unless that account is signed in already.  *out is lent, and
 * refreshes the access token for each login after the first.  FAIL_REFUSED: declined, expired, or a wrong client.
 * FAIL_LATER: the provider is unreachable.  Blocks until the user has answered. */
enum fail import_oauth_sign_in(struct import_oauth *o, const char *account, struct import_token_provider **out,
			       struct failure *why);
void import_oauth_destroy(struct import_oauth **o);

#endif
