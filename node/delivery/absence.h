/* node/delivery/absence.h - sends the reply and the forward of an absent user (mailbox/users/absence.h). */
#ifndef NODE_DELIVERY_ABSENCE_H
#define NODE_DELIVERY_ABSENCE_H

#include "filter/sieve/sieve.h"
#include "mailbox/users/absence.h"
#include "node/delivery/sieve_run.h"

/* Reads the absence that applies to this delivery, into the filing's arena.  False: there is none. */
bool absence_find(struct filing *f, struct absence *out);
/* Add the forward, and the reply to the recipient in `in`, to the filing's messages if they are due. */
void absence_forward(struct filing *f, const struct absence *a);
void absence_reply(struct filing *f, const struct absence *a, const struct sieve_input *in, struct sieve_host *host,
		   const struct home *home, struct source *s);

#endif
