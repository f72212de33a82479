/* queue/outbound/parsed_entries.h - shares a parsed queue entry among the attempts for its domains, so that a message
 * with a thousand domains is not parsed a thousand times.  Internal to queue/outbound/.  Thread-safe. */
#ifndef QUEUE_OUTBOUND_PARSED_ENTRIES_H
#define QUEUE_OUTBOUND_PARSED_ENTRIES_H

#include "queue/outbound/attempt.h"

/* Immutable and reference-counted. */
struct parsed_entry {
	struct record *record;
	struct queue_entry entry; /* of that */

	/* Private. */
	atomic_uint refs;
	struct oid table; /* the tree that it was read from */
	struct arena arena;
};

struct parsed_entries *parsed_entries_create(void);
void parsed_entries_destroy(struct parsed_entries **cache);

/* Sets *out to a reference to the current state of the user's entry `id`.  Waits (lib/base/fiber.h).
 * FAIL_NOTFOUND: there is no such entry.  FAIL_CORRUPT: its record is not a valid entry. */
enum fail parsed_entries_read(const struct attempt_env *env, struct view user, struct view id,
			      struct parsed_entry **out, struct failure *why);
void parsed_entry_unref(struct parsed_entry **p);

#endif
