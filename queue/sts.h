/* queue/sts.h - MTA-STS (RFC 8461): a domain publishes over HTTPS which hosts accept its mail, and that their
 * certificates must be valid for their names.
 *
 * A policy is cached for its max_age, so that an attacker cannot suppress it later.  The caller stores the cache entry,
 * a text that sts_find writes and reads.  Pure except for the callbacks; blocks if they do. */
#ifndef QUEUE_STS_H
#define QUEUE_STS_H

#include "lib/base/buf.h"
#include "queue/mx.h"

#define STS_POLICY_MAX   65536u    /* bytes; RFC 8461 3.3 */
#define STS_PATTERNS_MAX 256u      /* hosts in a policy; ours: the rest are ignored */
#define STS_AGE_MAX_S    31557600u /* RFC 8461 3.2 */
#define STS_PAUSE_S      300       /* between attempts to fetch a policy; RFC 8461 3.3 */

enum sts_mode {
	STS_NONE,    /* no policy, or mode "none" */
	STS_TESTING, /* mismatches should be reported; mail is still sent */
	STS_ENFORCE, /* mail goes only to matching hosts */
};

struct sts_policy {
	enum sts_mode mode;
	uint32_t max_age_s;
	struct view *patterns; /* "mx.example.org", "*.example.org" */
	size_t n_patterns;
};

struct sts_env {
	/* As dns_ask (lib/net/dns.h). */
	void (*ask)(void *ctx, struct view name, enum dns_type type, struct arena *arena, struct dns_answer *out);
	/* As fetch_text (lib/net/fetch.h), for text/plain. */
	enum fail (*fetch)(void *ctx, const char *url, struct buf *out, struct failure *why);
	void *ctx;
	int64_t now_s; /* since 1970 */
};

/* Finds the policy of `domain`, which is in ASCII.  `kept` is the previous *keep for the domain, or empty; the caller
 * stores the new *keep unless it is empty.  `policy` and *keep point into `arena` or `kept`.  A failure counts as no
 * policy, unless `kept` has one. */
void sts_find(const struct sts_env *w, struct view domain, struct view kept, struct arena *arena,
	      struct sts_policy *policy, struct view *keep);

/* Reads the id from the TXT records of _mta-sts.DOMAIN.  Returns false unless there is exactly one. */
bool sts_read_id(const struct dns_answer *a, struct view *id);
/* Parses a policy; its patterns point into `text`.  FAIL_REFUSED: malformed. */
enum fail sts_read_policy(struct view text, struct arena *arena, struct sts_policy *out, struct failure *why);
/* True if a pattern matches `host`; "*" matches one label. */
bool sts_matches(const struct sts_policy *p, struct view host);

/* Applies an enforced policy to `t`: removes hosts that do not match, and requires valid certificates from the rest.
 * Hosts with DANE are unchanged.  FAIL_LATER: no host would remain, and `t` is unchanged. */
enum fail sts_apply(const struct sts_policy *p, struct view domain, struct mx_hosts *t, struct failure *why);

#endif
