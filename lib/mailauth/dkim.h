/* lib/mailauth/dkim.h - DKIM keys and signing (RFC 6376, RFC 8463).
 *
 * The domain publishes dkim_record as TXT at SELECTOR._domainkey.DOMAIN, so that receivers can verify that the signed
 * fields and the body are unchanged. Most receivers support RSA; some report an Ed25519 signature as a failure, so
 * Ed25519 is used in addition to RSA and never instead of it.
 *
 * Nothing here blocks, but generating an RSA key takes a good part of a second, and signing reads the whole message
 * once: run both as jobs. Safe from any thread. */
#ifndef LIB_MAILAUTH_DKIM_H
#define LIB_MAILAUTH_DKIM_H

#include "lib/base/buf.h"
#include "lib/base/fail.h"

#define DKIM_DIGEST_LEN    32u   /* bytes; SHA-256 */
#define DKIM_KEY_TEXT_MAX  4096u /* bytes of a PEM key: a 4096-bit key takes 3,300 */
#define DKIM_RECORD_MAX    800u  /* bytes of the longest record */
#define DKIM_SIGNATURE_MAX 4096u /* bytes of the longest field that dkim_sign writes */

enum dkim_algorithm {
	DKIM_RSA,     /* rsa-sha256, 2048 bits */
	DKIM_ED25519, /* ed25519-sha256        */
};

struct dkim_key; /* a private key; immutable */

/* Appends a new private key to `pem`: PKCS #8 in PEM, without a passphrase.
 * FAIL_LATER: libcrypto has no random numbers. FAIL_REFUSED: `pem` is full. */
enum fail dkim_key_make(enum dkim_algorithm algorithm, struct buf *pem, struct failure *why);

/* Parses such a key, or one made by openssl or opendkim-genkey. FAIL_REFUSED: not a PEM key, or neither Ed25519 nor RSA
 * of 1024 to 4096 bits (RFC 8301 3.2). */
enum fail dkim_key_read(struct view pem, struct dkim_key **out, struct failure *why);
void dkim_key_destroy(struct dkim_key **key);

/* Appends the record to publish: "v=DKIM1; k=rsa; p=…". */
void dkim_record(const struct dkim_key *key, struct buf *out);

/* True if `published` offers the same key as `record`, however it is formatted: "k=rsa;p=…". */
bool dkim_record_matches(struct view published, struct view record);

struct dkim_signer {
	/* In ASCII: müller.example is xn--mller-kva.example here. That form is valid in every message, and older
	 * receivers support it (RFC 8616). */
	struct view domain, selector;
	const struct dkim_key *key;
	/* Header fields not to sign, for a relay that replaces them: Amazon SES replaces Date and Message-ID.  The list
	 * ends with NULL, or is NULL.  From is always signed. */
	const char *const *left_out;
	int64_t unix_s; /* the time of signing */
};

/* Appends a DKIM-Signature field with its CRLF, to be prepended to `message`, which may have UTF-8 in its header.
 *
 * The signature covers the fields that users see. From and Subject are oversigned, so that nobody can add a second one
 * (RFC 6376 8.15).
 *
 * FAIL_REFUSED: invalid domain or selector; no From field, or several; too many signed fields; the message begins with
 * white space; `out` is full. */
enum fail dkim_sign(struct view message, const struct dkim_signer *signer, struct buf *out, struct failure *why);

#endif
