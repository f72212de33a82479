/* services/credentials/password_policy.h - the minimum length of new passwords: `limits { password_min }`. */
#ifndef SERVICES_CREDENTIALS_PASSWORD_POLICY_H
#define SERVICES_CREDENTIALS_PASSWORD_POLICY_H

#include "replicate/cluster/host.h"

#define PASSWORD_MIN_DEFAULT 8u /* characters; NIST SP 800-63B 5.1.1.2 */

/* Checks a password that somebody has chosen.  FAIL_REFUSED: it is too short.  Without the setting, the default applies
 * in the browser only, so that existing scripts keep working. */
enum fail password_policy_check(struct node_host *host, bool is_browser, struct view password, struct failure *why);
/* True if the password is shorter than the default. */
bool password_policy_is_weak(struct view password);

#endif
