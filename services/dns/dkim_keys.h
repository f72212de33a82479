/* services/dns/dkim_keys.h - creates the DKIM keys of our domains (queue/signing.h).  Domains are in ASCII.  Calls
 * block. */
#ifndef SERVICES_DNS_DKIM_KEYS_H
#define SERVICES_DNS_DKIM_KEYS_H

#include "mailbox/table.h"
#include "queue/signing.h"
#include "replicate/cluster/host.h"

/* Creates a pending key of type "rsa" or "ed25519".  *out lives in `arena`. */
enum fail dkim_keys_create(struct node_host *host, struct view domain, struct view type, struct arena *arena,
			   struct signing_key *out, struct failure *why);
/* Creates the first key of a domain, unless it has one. */
enum fail dkim_keys_create_first(struct node_host *host, struct view domain, struct failure *why);
/* Notes that the records of the domain's keys (empty: of all keys) have been shown or published, so that outbound mail
 * begins to look for them.  Does nothing on a stopped node; a failure is logged. */
void dkim_keys_note_shown(struct node_host *host, struct view domain);

/* Reads the first key of `domain` from index *i on, and moves *i past it.  False: there is none. */
bool dkim_keys_next(const struct table_records *keys, struct view domain, size_t *i, struct signing_key *out);

#endif
