/* replicate/exchange_state.h - what the files behind exchange.h share.  For replicate/exchange*.c only. */
#ifndef REPLICATE_EXCHANGE_STATE_H
#define REPLICATE_EXCHANGE_STATE_H

#include "replicate/exchange.h"

/* exchange.c */
/* Returns a bit mask of the slots whose peers use one of `lanes`. */
uint64_t exchange_slots_of(const struct exchange_worker *w, const struct lane_set *lanes);

/* exchange_backlog.c */
void exchange_backlog_init(struct exchange_worker *w);
/* True if the message must go to the account's actor now, even if that has to be loaded. */
bool exchange_needs_actor(struct exchange_worker *w, struct view user, const struct replica_message *m);
/* Handles a HEAD, or the result of STEPS, for an account that is not loaded. */
void exchange_defer_head(struct exchange_worker *w, unsigned slot, struct view user, const struct replica_message *m);
void exchange_clear_backlog(struct exchange_worker *w, unsigned slot);

/* exchange_requests.c */
/* Sets the callbacks through which actors reach the links. */
void exchange_requests_init(struct keeper_env *env);
/* Takes ownership of `m`. */
void exchange_send(struct exchange *x, unsigned slot, struct view user, struct replica_message *m);
/* Announces a new directory to the links, the membership and the mover. */
void exchange_send_directory(struct exchange *x, struct directory *d);

/* exchange_placement.c */
/* On a worker.  True if a peer's message needs no actor, because either node lacks the account; it was dealt with. */
bool exchange_screen(struct exchange_worker *w, unsigned slot, struct view user, const struct replica_message *m);

#endif
