/* reports/rua.h - finds where a domain wants its reports.  Pure, except for the DNS queries; blocks if they do. */
#ifndef REPORTS_RUA_H
#define REPORTS_RUA_H

#include "lib/base/fail.h"
#include "lib/mailauth/dmarc_record.h"

#define RUA_MAX 4u /* URIs of a record that are considered; RFC 7489 6.2 asks for at least two */

struct rua {
	struct view target; /* a mail address, or a URL */
	bool is_url;
	uint64_t size_max; /* of the report as it is sent, in bytes; UINT64_MAX: no limit */
};

struct rua_list {
	struct rua at[RUA_MAX];
	unsigned n;
};

/* Finds the domain's DMARC record and its mailto URIs.  One in another organization is left out unless that
 * organization agrees (RFC 7489 7.1).  The results live in `arena`.  FAIL_LATER: a query failed; `out` has what is
 * certain. */
enum fail rua_find_dmarc(const struct dns_source *dns, struct view domain, struct arena *arena,
			 struct dmarc_record *record, struct rua_list *out, struct failure *why);
/* Finds the mailto and https URIs of the domain's TLSRPT record (RFC 8460 3), likewise. */
enum fail rua_find_tls(const struct dns_source *dns, struct view domain, struct arena *arena, struct rua_list *out,
		       struct failure *why);

#endif
