/* services/dns/preset.h - settings of well-known relay providers, for --preset.  Nothing here blocks. */
#ifndef SERVICES_DNS_PRESET_H
#define SERVICES_DNS_PRESET_H

#include "lib/base/fail.h"
#include "lib/base/mem.h"
#include "queue/route.h"

/* Sets the route's host, port and TLS mode, and the provider's fixed user name or an empty one.  `region` may be empty.
 * *by_token: the password is also the user name.  FAIL_REFUSED: unknown preset or region. */
enum fail preset_read(struct view name, struct view region, struct arena *arena, struct route *out, bool *by_token,
		      struct failure *why);
/* Returns the name of the preset that `host` belongs to; empty if there is none. */
struct view preset_of_host(struct view host);
/* Returns the domain that an SPF record must include for the relay, or "" if unknown.  *own_sender: the relay's
 * envelope sender is in its own domain or a subdomain of ours, so receivers check SPF there. */
const char *preset_spf(struct view preset, bool *own_sender);

#endif
