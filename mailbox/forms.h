/* mailbox/forms.h - for readers that outlast a change of a message's stored form (OP_STORE).
 *
 * Clients are told nothing of such a change, but the old form is freed like deleted mail, or erased after sealing: an
 * older state, or an id that was taken from one, may name an object that is gone although the message is not. */
#ifndef MAILBOX_FORMS_H
#define MAILBOX_FORMS_H

#include "mailbox/mailbox.h"

/* Gives `m`, a message from an older state of that mailbox, the form that it has in `newest`, if it is still there.
 * FAIL_AGAIN: as the source. */
enum fail message_follow_form(struct message *m, const struct guid *mailbox, struct home *newest, struct source *s,
			      struct failure *why);

/* As mailbox_diff, but also reports entries that differ only in what no client sees, such as their form. */
enum fail mailbox_diff_exact(struct mailbox *a, struct mailbox *b, struct source *s, uint64_t *next,
			     void (*each)(void *ctx, const struct message *was, const struct message *is), void *ctx,
			     struct failure *why);

#endif
