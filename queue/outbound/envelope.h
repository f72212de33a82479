/* queue/outbound/envelope.h - a delivery whose recipients one node has resolved, for a holder to carry out.
 *
 * It travels as JSON, in a call (node/delivery/remote_delivery.h) or in a spool entry (spool.h).  Both ways lead to the
 * same bytes, date and GUID in the mailbox.  Nothing here blocks. */
#ifndef QUEUE_OUTBOUND_ENVELOPE_H
#define QUEUE_OUTBOUND_ENVELOPE_H

#include <jansson.h>

#include "lib/base/mem.h"
#include "smtpd/smtpd.h"

struct envelope_target {
	struct view user;
	struct view folder; /* from +detail; or empty */
};

struct delivery_envelope {
	struct smtp_delivery delivery;   /* an address is a recipient once for each target that it leads to */
	struct envelope_target *targets; /* by recipient */
	struct view head;                /* the first `own_len` bytes of the message; the rest travels separately */
	int64_t date;                    /* when the message was accepted, in Unix time */
	bool may_refuse;   /* these are all targets, and the sender is waiting: a Sieve reject needs no bounce */
	bool skips_script; /* the users' scripts have run already */
};

/* Makes `out` a copy of `e` without recipients, and with space for `capacity` of them. */
void envelope_init_empty(struct delivery_envelope *out, const struct delivery_envelope *e, size_t capacity,
			 struct arena *arena);
void envelope_add(struct delivery_envelope *e, struct view address, struct envelope_target target);

/* Returns a new object. */
json_t *envelope_to_json(const struct delivery_envelope *e);
/* `out` is in `arena`, and has no message yet.  FAIL_CORRUPT: `json` is NULL, or is no envelope. */
enum fail envelope_from_json(const json_t *json, struct arena *arena, struct delivery_envelope *out,
			     struct failure *why);

/* Returns a new object with the recipients' results. */
json_t *envelope_results_to_json(const struct delivery_envelope *e);
/* Sets them from such an object: FAIL_NONE, FAIL_REFUSED, or FAIL_LATER for anything else. */
void envelope_results_from_json(struct delivery_envelope *e, const json_t *json, struct arena *arena);

#endif
