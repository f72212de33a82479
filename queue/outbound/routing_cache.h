/* queue/outbound/routing_cache.h - caches the routes and DKIM keys, which are read again when their tables in the
 * system account change.  Internal to queue/outbound/.  Thread-safe. */
#ifndef QUEUE_OUTBOUND_ROUTING_CACHE_H
#define QUEUE_OUTBOUND_ROUTING_CACHE_H

#include "mailbox/table.h"
#include "queue/outbound/attempt.h"
#include "queue/signing.h"

struct routing_key {
	struct signing_key stored;
	_Atomic(struct dkim_key *) parsed; /* on first use, because parsing costs more than a signature; or NULL */
	_Atomic int64_t next_check_ms;     /* steady: when the DNS may be asked again, if the key is pending */
};

/* A reference-counted snapshot, immutable except for the atomic members of its keys. */
struct routing_snapshot {
	atomic_uint refs;
	struct routing_trees {
		struct oid routes, via, sender_via, keys;
	} trees;
	struct table_records routes, via, sender_via, key_records;
	struct routing_key *keys;
	size_t n_keys;
	bool has_active_key;
};

struct routing_cache;
struct routing_cache *routing_cache_create(void);
void routing_cache_destroy(struct routing_cache **r);

/* Sets *out to a reference to the latest snapshot, which is empty if there is no system account yet.  Waits
 * (lib/base/fiber.h). */
enum fail routing_cache_read(const struct attempt_env *env, struct routing_snapshot **out, struct failure *why);
void routing_snapshot_unref(struct routing_snapshot **n);

#endif
