/* lib/age/age.h - streaming encryption in the age format (age-encryption.org/v1), compatible with the `age`
 * program.
 *
 * A file is encrypted ("sealed") to a public key ("age1…"), and decrypted ("opened") with the matching secret key
 * ("AGE-SECRET-KEY-1…").  Only X25519 recipients are supported.  Input comes in pieces of any length, and memory use is
 * constant.  Nothing here blocks.
 *
 *     age_seal_begin   appends the header                     age_open_begin
 *     age_seal_add     plaintext in, ciphertext out           age_open_add      ciphertext in, plaintext out
 *     age_seal_end     appends the last chunk                 age_open_end      FAIL_CORRUPT: the file is truncated */
#ifndef LIB_AGE_AGE_H
#define LIB_AGE_AGE_H

#include "lib/base/buf.h"
#include "lib/base/fail.h"
#include "lib/base/rng.h"

#define AGE_KEY_LEN      32u
#define AGE_PUBLIC_LEN   62u /* bytes of "age1…" */
#define AGE_SECRET_LEN   74u /* bytes of "AGE-SECRET-KEY-1…" */
#define AGE_CHUNK_LEN    65536u
#define AGE_OUT_MAX(len) ((len) + AGE_CHUNK_LEN + 4096u) /* bounds the output of one call for `len` input bytes */

struct age_key {
	uint8_t at[AGE_KEY_LEN]; /* public or secret */
};

void age_make_key(struct rng *rng, struct age_key *secret);
/* Derives a secret key from a secret of full strength, by HKDF-SHA-256 without a salt.  `info`: up to 60 bytes. */
void age_derive_key(struct view from, const char *info, struct age_key *secret);
struct age_key age_public(const struct age_key *secret);
/* Appends the text form of a key. */
void age_put_public(const struct age_key *key, struct buf *out);
void age_put_secret(const struct age_key *key, struct buf *out);
/* Parses a key, skipping whitespace and comment lines as `age-keygen` writes them.  FAIL_REFUSED: not a valid key; the
 * error never quotes the input. */
enum fail age_read_public(struct view text, struct age_key *out, struct failure *why);
enum fail age_read_secret(struct view text, struct age_key *out, struct failure *why);
/* Wipes the key from memory. */
void age_forget(struct age_key *key);

struct age_seal;

struct age_seal *age_seal_begin(const struct age_key *public, struct rng *rng, struct buf *out);
/* The same, with one more stanza in the header: these arguments, and no body.  Readers skip a type that they do not
 * know. age_sealed_len and age_locate do not apply to such a file.  Empty: no stanza is added. */
struct age_seal *age_seal_begin_with(const struct age_key *public, struct view stanza, struct rng *rng,
				     struct buf *out);
void age_seal_add(struct age_seal *s, struct view octets, struct buf *out);
/* Frees `s`.  A NULL `out` abandons the file. */
void age_seal_end(struct age_seal **s, struct buf *out);
/* Returns the encrypted size of `len` bytes of plaintext. */
uint64_t age_sealed_len(uint64_t len);
/* The reverse; 0 if `len` is too short for a file. */
uint64_t age_plain_len(uint64_t len);

struct age_open;

struct age_open *age_open_begin(const struct age_key *secret);
/* FAIL_REFUSED: not an age file, or encrypted to another key.  FAIL_CORRUPT: the file is damaged.  After a failure,
 * only age_open_end may be called. */
enum fail age_open_add(struct age_open *o, struct view sealed, struct buf *out, struct failure *why);
/* Appends the remaining plaintext and frees `o`.  A NULL `out` abandons the file, and returns FAIL_NONE. */
enum fail age_open_end(struct age_open **o, struct buf *out, struct failure *why);

/* Decrypting many files that are whole in memory. ------------------------------------------------------------------ */

/* A secret key, prepared so that a file costs one X25519 operation.  Immutable; any thread may use it. */
struct age_identity;

struct age_identity *age_identity_create(const struct age_key *secret);
void age_identity_destroy(struct age_identity **i);
const struct age_key *age_identity_public(const struct age_identity *i);

/* What decrypts the rest of one file.  The caller wipes `key`. */
struct age_payload {
	struct age_key key;
	uint32_t at; /* offset of the first chunk */
};

/* Fails as age_open_add does. */
enum fail age_open_header(const struct age_identity *i, struct view file, struct age_payload *out, struct failure *why);
/* Appends the plaintext, which is shorter than `file`; `out` must have room for that.  FAIL_CORRUPT: the file is
 * damaged, and the plaintext is incomplete. */
enum fail age_open_payload(const struct age_payload *p, struct view file, struct buf *out, struct failure *why);

/* Decrypting part of a file that age_seal_begin has begun. --------------------------------------------------------- */

struct age_range {
	uint64_t at, len; /* bytes */
};

/* Returns the chunks of the file that hold a range, which is not empty, of its `total` bytes of plaintext. */
struct age_range age_locate(struct age_range plain, uint64_t total);
/* Decrypts those chunks with the key of struct age_payload, and appends the range.  FAIL_CORRUPT: they are damaged. */
enum fail age_open_range(const struct age_key *key, struct age_range plain, uint64_t total, struct view chunks,
			 struct buf *out, struct failure *why);

#endif
