/* jmapd/principal.h - the ids of Principals (RFC 9670 2).  Internal to jmapd/.
 *
 * An id is "p" and the user's name in hexadecimal, so that no search is needed to resolve it. */
#ifndef JMAPD_PRINCIPAL_H
#define JMAPD_PRINCIPAL_H

#include "jmapd/method.h"

json_t *id_of_principal(struct view user);
/* Looks a Principal up.  False: there is no such user. */
bool principal_of_id(const struct directory *d, struct view id, struct directory_user *out);
/* Lends the user's full name; empty if there is none.  A laptop learns only its own user's. */
struct view principal_full_name(const struct jmap_login *login, const struct record *user);

#endif
