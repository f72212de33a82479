/* services/dns/our_domain.h - local domains as given in commands, and their DKIM keys. */
#ifndef SERVICES_DNS_OUR_DOMAIN_H
#define SERVICES_DNS_OUR_DOMAIN_H

#include "queue/signing.h"
#include "replicate/cluster/host.h"

/* Resolves "example.org", "Example.org.", "@example.org", "ada@example.org" or a UTF-8 form to a local domain.  *out is
 * in ASCII and lives in `arena`.  FAIL_NOTFOUND: not a local domain; `why` suggests the closest. */
enum fail our_domain_find(struct node_host *host, const char *word, struct arena *arena, struct view *out,
			  struct failure *why);

/* Builds a key's DKIM TXT record, in `arena`.  FAIL_CORRUPT, FAIL_REFUSED: the key is invalid. */
enum fail our_domain_dkim_record(const struct signing_key *key, struct arena *arena, struct view *out,
				 struct failure *why);

#endif
