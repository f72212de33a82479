/* services/credentials/two_factor.h - verifies two-factor authentication codes (lib/auth/totp.h).  All calls block. */
#ifndef SERVICES_CREDENTIALS_TWO_FACTOR_H
#define SERVICES_CREDENTIALS_TWO_FACTOR_H

#include "lib/auth/totp.h"
#include "replicate/cluster/host.h"

#define TWO_FACTOR_FAILURES_MAX 20u /* per user and hour, cluster-wide; then every code is rejected; ours */

/* Derives the user's TOTP key.  FAIL_REFUSED: this node holds only some users, or the secret is lost. */
enum fail two_factor_key(struct node_host *host, const struct second_factor *f, struct totp_key *out,
			 struct failure *why);
/* Verifies a code.  FAIL_REFUSED: it is wrong or already used.  FAIL_LATER: too many wrong codes. */
enum fail two_factor_verify(struct node_host *host, const struct directory_user *user, struct view code,
			    struct failure *why);

#endif
