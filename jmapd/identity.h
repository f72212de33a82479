/* jmapd/identity.h - the Identities of the person who asks.  For jmapd/ alone. */
#ifndef JMAPD_IDENTITY_H
#define JMAPD_IDENTITY_H

#include "jmapd/method.h"

/* All of them, as Identity/get shows them: a reference.  NULL: the call has failed. */
json_t *identities_of(struct call *c);

#endif
