/* mailbox/seal/seal_keys.h - the open secret keys of a sealed account (docs/sealing.md).
 *
 * Sealed mail can be read only through a source that was given such a set (source.keys).  A set only grows.  The keys
 * are in OpenSSL's secure heap, and are wiped with the last reference.  Safe from any thread; nothing here blocks. */
#ifndef MAILBOX_SEAL_SEAL_KEYS_H
#define MAILBOX_SEAL_SEAL_KEYS_H

#include "lib/age/age.h"
#include "mailbox/message.h"

struct seal_keys;

/* Returns the id of a key pair: the first bytes of its public key. */
struct seal_key_id seal_key_id_of(const struct age_key *public);

struct seal_keys *seal_keys_create(void);
struct seal_keys *seal_keys_ref(struct seal_keys *keys);
void seal_keys_unref(struct seal_keys **keys);

/* Adds a copy of the key, unless the set has it. */
void seal_keys_add(struct seal_keys *keys, const struct age_key *secret);
/* Adds copies of all keys of `from`, which may be NULL.  Returns true if any was new. */
bool seal_keys_add_all(struct seal_keys *keys, const struct seal_keys *from);
/* Makes a set that only the caller has use the copies in `of` of its own keys, and so what they remember.  It gains no
 * key. */
void seal_keys_share(struct seal_keys *keys, const struct seal_keys *of);
/* Lends key number `i`, the last added first, and sets *id.  NULL: there are no more, or `keys` is NULL. */
const struct age_key *seal_keys_at(const struct seal_keys *keys, size_t i, struct seal_key_id *id);
/* Lends a secret key for the life of the set.  NULL: the set lacks it, or `keys` is NULL. */
const struct age_key *seal_keys_find(const struct seal_keys *keys, const struct seal_key_id *id);
/* Returns the number of keys; 0 if `keys` is NULL. */
unsigned seal_keys_count(const struct seal_keys *keys);

/* Data that is derived from sealed mail, and encrypted under a key of its own. */
enum seal_use { SEAL_USE_SUMMARIES, SEAL_USE_SEARCH, SEAL_USE_THREADS, SEAL_USES };

/* Lends that key, an HKDF of the secret key.  NULL as for seal_keys_find. */
const struct age_key *seal_keys_derived(const struct seal_keys *keys, const struct seal_key_id *id, enum seal_use use);

/* Unwraps the key of the piece `file`, whose object id is `blob`, and remembers it.  The set must have the key `id`.
 * FAIL_CORRUPT: the piece is not an age file for that key. */
enum fail seal_keys_unwrap(struct seal_keys *keys, const struct seal_key_id *id, const struct oid *blob,
			   struct view file, struct age_payload *out, struct failure *why);

#endif
