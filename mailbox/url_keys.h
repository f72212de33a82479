/* mailbox/url_keys.h - an account's URLAUTH keys, and the tokens made with them (RFC 4467; docs/internals/format.md,
 * "URL keys").
 *
 *     each-key 5be0… 4.0
 *     each-reset 6f1e0c… 91ab… 7.1
 *     each-reset all 03c4… 2.0
 *
 * (U1) Keys are a set, so first keys from both sides of a partition stay valid.
 * (U2) RESETKEY adds a random mark, and a token covers all marks of its mailbox.  So a reset also revokes the URLs that
 *      were made concurrently on other nodes.
 * (U3) Anybody who can read the store has these keys.  The token of a sealed message therefore also depends on the
 *      message's secret key: it proves that a login which could read the message has authorized the URL.
 *
 * Nothing here blocks, except the source. */
#ifndef MAILBOX_URL_KEYS_H
#define MAILBOX_URL_KEYS_H

#include "lib/base/rng.h"
#include "mailbox/op.h"
#include "mailbox/record.h"

#define URL_KEYS_TABLE VIEW(".urlauth")
#define URL_RESETS_MAX 1000u /* mailboxes that were reset singly since the last reset of all; ours */

struct age_key;

/* What a token vouches for. */
struct url_grant {
	struct view rump; /* the URL without its mechanism and token */
	struct guid mailbox;
	struct oid message;
	struct view grantee;                     /* by the name in the directory; empty if the URL names none */
	int64_t issuer_created, grantee_created; /* tell users of the same name apart */
	const struct age_key *seal_key;          /* (U3); NULL if the message is not sealed */
};

/* Gets a reference to the record with the keys, or NULL if there is none, which all functions below accept. */
enum fail url_keys_read(const struct home *h, struct source *s, struct record **out, struct failure *why);
bool url_keys_can_sign(const struct record *keys);
/* Returns an op that adds a key. */
struct op *url_keys_op_add(struct rng *rng);
/* Makes an op that revokes the URLs of a mailbox, or of all if it is NULL.  FAIL_REFUSED: URL_RESETS_MAX. */
enum fail url_keys_op_reset(const struct record *keys, const struct guid *mailbox, struct rng *rng, struct op **out,
			    struct failure *why);

/* Appends a token, in hexadecimal.  Needs url_keys_can_sign.  `clock` is the account's home_clock. */
void url_token_put(const struct record *keys, const struct url_grant *grant, uint64_t clock, struct buf *out);
/* Reads a token's clock, which tells a node that it lags behind the issuing one.  False: the URL or the token is
 * damaged, so waiting is pointless.  This is no authentication. */
bool url_token_read_clock(struct view rump, struct view token, uint64_t *clock);
bool url_token_is_valid(const struct record *keys, const struct url_grant *grant, struct view token);

#endif
