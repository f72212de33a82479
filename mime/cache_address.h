/* mime/cache_address.h - where a message's entries are in the summary cache, and how they are encrypted.
 *
 * (S1) The entries of a plain message are under its id, and are shared by all accounts that have it.
 * (S2) The entries of a sealed message are under the id of its stored form, which no other account has, and which a
 *      purge knows without the key.  Each value is a box (mailbox/seal/seal_box.h) that is bound to that id and to its
 * kind. (S3) Without the message's key, nothing is read or written.
 *
 * Whoever has a message uses the cache through these calls.  Safe from any thread; nothing here blocks. */
#ifndef MIME_CACHE_ADDRESS_H
#define MIME_CACHE_ADDRESS_H

#include "mailbox/seal/seal_keys.h"
#include "mime/cache.h"

struct cache_address {
	struct oid id;
	bool is_sealed;
	const struct age_key *key; /* lent by the keys; NULL: the message is plain, or its key is not open */
};

/* `keys` may be NULL.  Of the message, only `blob`, `parts` and `key` are used. */
struct cache_address cache_address_of(const struct message *m, const struct seal_keys *keys);

/* Lends a value as summary_reader_get does.  False: the cache has none that can be read. */
bool cache_address_get(const struct cache_address *a, struct summary_reader *r, enum cached_kind kind,
		       struct view *out);
/* The same with a reader of its own: appends the value. */
bool cache_address_copy(const struct cache_address *a, struct summary_cache *c, enum cached_kind kind, struct buf *out);

/* Makes an entry whose values are filled in ready for the cache: sets its id, and replaces the values of a sealed
 * message by boxes in `arena`.  False: the entry must not be written (S3). */
bool cache_address_prepare(const struct cache_address *a, struct summary_entry *e, struct arena *arena);

#endif
