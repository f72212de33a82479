/* queue/signing.h - DKIM keys and signing secrets, stored in tables of the system account (mailbox/system_account.h;
 * docs/internals/format.md, "The cluster's home").
 *
 * A new DKIM key is pending until its DNS record is published.  It then replaces the previous key, whose record stays
 * in the DNS for KEY_RECORD_S, for messages in transit.
 *
 * The secrets for SRS and for browser logins are sets, because each side of a partition may create one.  Every secret
 * is valid for verification, and all nodes sign with the same one.
 *
 * Nothing here blocks or reads a clock. */
#ifndef QUEUE_SIGNING_H
#define QUEUE_SIGNING_H

#include "lib/base/buf.h"
#include "lib/base/rng.h"
#include "mailbox/record.h"

#define DKIM_TABLE     VIEW(".dkim")
#define SRS_TABLE      VIEW(".srs")
#define WEB_TABLE      VIEW(".web")    /* secrets for browser logins */
#define SECRETS_RECORD VIEW("secrets") /* the only record in a table of secrets */
#define KEY_RECORD_S   (7 * 86400)     /* ours: messages are retried for 5 days */
#define SECRET_LEN     32u             /* bytes */
#define SECRETS_MAX    64u             /* read from a record; ours */

struct signing_key {
	struct view domain, selector; /* in their DNS form */
	struct view type;             /* "rsa" or "ed25519" */
	struct view pem;              /* the private key, in base64 */
	int64_t since, until;         /* activation and retirement, as Unix times; 0: not yet */
	bool is_unshown; /* its record has never left the cluster, so mail need not wait for a lookup of it */
};

/* Parses the record DOMAIN/SELECTOR; `out` borrows from it.  Returns false if it is not a valid key. */
bool signing_key_read(const struct record *r, struct signing_key *out);
/* These append the record's name, and the edits (mailbox/table.h) that create or overwrite the record. */
void signing_key_put_name(const struct signing_key *k, struct buf *name);
void signing_key_put(const struct signing_key *k, struct buf *edits);
/* Appends the edit that sets is_unshown to !is_shown. */
void signing_key_put_shown(bool is_shown, struct buf *edits);
bool signing_key_is_pending(const struct signing_key *k); /* true until its DNS record is published */
/* True from its activation to its retirement, whatever the clocks showed then. */
bool signing_key_is_active(const struct signing_key *k);

/* Reads the secrets, 64 hexadecimal digits each, and returns their number.  The first is the one to sign with. */
unsigned secrets_read(const struct record *r, struct view out[SECRETS_MAX]);
/* Appends the edits that create the first secret.  They fail with FAIL_EXISTS if there is one. */
void secret_make(struct rng *rng, struct buf *edits);

/* Appends a token for a URL: the text, which is not hidden, and its MAC.  It is valid only for that `purpose`. */
void secret_put_token(struct view secret, const char *purpose, struct view text, struct buf *out);
/* Gets the text back.  False: the token was not made with this secret. */
bool secret_read_token(struct view secret, const char *purpose, struct view token, struct arena *arena,
		       struct view *out);

#endif
