/* node/delivery/delivery_note.h - what a commit and the log say about a delivery. */
#ifndef NODE_DELIVERY_DELIVERY_NOTE_H
#define NODE_DELIVERY_DELIVERY_NOTE_H

#include "lib/base/mem.h"
#include "smtpd/smtpd.h"

/* Returns the subject and the sender, for op->note. */
struct view delivery_note(const struct smtp_delivery *d, struct arena *arena);
/* Logs that the user has the message already. */
void delivery_log_repeated(const struct smtp_delivery *d, struct view user);

#endif
