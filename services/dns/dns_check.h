/* services/dns/dns_check.h - determines which DNS records a domain of this cluster needs, and looks them up
 * (lib/dnscheck/zone.h). */
#ifndef SERVICES_DNS_DNS_CHECK_H
#define SERVICES_DNS_DNS_CHECK_H

#include "lib/base/cancel.h"
#include "lib/dnscheck/zone.h"
#include "replicate/cluster/host.h"

struct dns_check {
	struct view domain; /* in ASCII */
	struct zone_entry *first;
	bool silent; /* the resolver does not answer */
	struct arena arena;
};

/* Checks the domain that `word` names.  Uses no cache, and blocks on the DNS until it answers or *cancelled (may be
 * NULL) is set.  FAIL_NOTFOUND: the domain is not ours.  FAIL_REFUSED: this node cannot know what it needs. */
enum fail dns_check_run(struct node_host *host, struct cancel cancel, const char *word, const atomic_bool *cancelled,
			struct dns_check *out, struct failure *why);
/* Frees the result. Call it after a failure too. */
void dns_check_finish(struct dns_check *c);

typedef enum fail dns_check_use(void *arg, const struct dns_source *resolver, const struct zone_facts *facts,
				struct failure *why);
/* Like dns_check_run, but calls `use` in place of the check.  The facts live in `arena`. */
enum fail dns_check_with_facts(struct node_host *host, struct cancel cancel, const char *word, struct arena *arena,
			       dns_check_use *use, void *arg, struct failure *why);
/* The same with only the facts of dns_check_find_hosts, and for no domain. */
enum fail dns_check_with_hosts(struct node_host *host, struct cancel cancel, struct arena *arena, dns_check_use *use,
			       void *arg, struct failure *why);
/* False for a node that listens only on loopback and has no resolver configured.  That is a test installation, which
 * should not query the Internet unasked. */
bool dns_check_is_wanted(const struct node_host *host);
/* Returns `client_host` as a copy in `arena`, or nothing. */
struct view dns_check_client_host(struct node_host *host, struct arena *arena);
/* Fills in only out->hosts, out->departed, out->self and out->client_host, in `arena`.  Blocks on the
 * disk. */
enum fail dns_check_find_hosts(struct node_host *host, struct arena *arena, struct zone_facts *out,
			       struct failure *why);
/* True if this node cannot be reached from the Internet, while another server can.  Blocks on the disk. */
bool dns_check_is_closed(struct node_host *host);
/* Returns the ASCII form of a node's or a domain's name, as a copy in `arena`. */
struct view dns_check_host_name(struct view name, struct arena *arena);

#endif
