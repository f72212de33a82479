/* jmapd/preferences.h - Preferences: a client's settings, stored in the account.  Internal to jmapd/. */
#ifndef JMAPD_PREFERENCES_H
#define JMAPD_PREFERENCES_H

#include "jmapd/method.h"

#define CAPABILITY_PREFERENCES "urn:posthorn:jmap:preferences"

/* Returns a number that changes whenever the preferences do, and is the same on every node.  Reads nothing. */
uint64_t preferences_version(const struct home *h);
/* Returns the account capability, which states the limits. */
json_t *preferences_describe(const struct jmap_login *login, const struct jmap_account *account);

method preferences_get, preferences_set;

#endif
