/* replicate/erasure/seal_convert.h - one pass of sealing an account's plain mail, or of unsealing it (sealing.h). */
#ifndef REPLICATE_ERASURE_SEAL_CONVERT_H
#define REPLICATE_ERASURE_SEAL_CONVERT_H

#include "mailbox/seal/seal_keys.h"
#include "replicate/cluster/host.h"

struct seal_pass {
	struct node_host *host; /* of a running node */
	struct view user;
	struct home *state;              /* pinned */
	struct home *since;              /* an earlier state that needed no conversion; or NULL */
	const struct age_key *public;    /* to seal to; NULL: unseal */
	struct seal_keys *keys;          /* for unsealing; may be NULL */
	const struct age_key *label_key; /* for mail that may be late (mailbox/seal/sender_label.h); or NULL */
	int64_t label_since_s;           /* older mail is not */
	bool only_looks;                 /* it ends at the first message that it would convert */
};

struct seal_pass_result {
	uint64_t read, converted;    /* messages; they differ if the account has changed meanwhile */
	uint64_t locked, unreadable; /* messages that were skipped */
	bool has_more;               /* it has ended early */
};

/* Converts messages for a bounded time.  Blocks.  Fails as the source and node_host.change_home do; what it has
 * converted until then stays, and is counted in *out. */
enum fail seal_convert(const struct seal_pass *pass, struct seal_pass_result *out, struct failure *why);

#endif
