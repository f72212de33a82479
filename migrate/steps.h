/* migrate/steps.h - the steps of migrate.h that have a file of their own.  Internal to migrate/.  Both block. */
#ifndef MIGRATE_STEPS_H
#define MIGRATE_STEPS_H

#include "migrate/migrate.h"

/* Replaces the directory of `self`, a limited node, by its projection, and erases the older states. */
enum fail migrate_credentials(struct migration *m, const struct directory_node *self, struct failure *why);
/* Composes the names of the user's mailboxes and subscriptions, in one change. */
enum fail migrate_mailbox_names(const struct migration *m, struct view user, struct failure *why);

#endif
