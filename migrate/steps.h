/* migrate/steps.h - what the files of migrate/ share.  All calls block. */
#ifndef MIGRATE_STEPS_H
#define MIGRATE_STEPS_H

#include "migrate/migrate.h"

/* A step that is costly to repeat has a file in the data directory, which says `yes` once the step is done. */
bool migrate_is_done(const char *data, const char *file);
enum fail migrate_note_done(const char *data, const char *file, struct failure *why);
enum fail migrate_note_owed(const char *data, const char *file, struct failure *why);

/* Replaces the directory of `self`, a limited node, by its projection, and erases the older states. */
enum fail migrate_credentials(struct migration *m, const struct directory_node *self, struct failure *why);
/* Composes the names of the user's mailboxes and subscriptions, in one change. */
enum fail migrate_mailbox_names(const struct migration *m, struct view user, struct failure *why);

#endif
