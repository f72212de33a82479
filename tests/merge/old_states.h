/* tests/merge/old_states.h - states that lack marks, as those of formats 1 to 5 do (docs/internals/format.md,
 * "Formats").  Accounts that old releases really wrote are in tests/released/. */
#ifndef TESTS_MERGE_OLD_STATES_H
#define TESTS_MERGE_OLD_STATES_H

#include "mailbox/mailbox.h"

/* Replaces *h with a state of the same name that has only the marks up to `format`, and no runs.  In format 1,
 * its mailboxes have no deleted mail either.  Its objects go into `c`; its commit has no parent. */
void old_state_make(struct home **h, struct source *s, unsigned format, struct change *c);

#endif
