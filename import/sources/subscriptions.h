/* import/sources/subscriptions.h - reads the subscription lists of Dovecot and Courier. */
#ifndef IMPORT_SOURCES_SUBSCRIPTIONS_H
#define IMPORT_SOURCES_SUBSCRIPTIONS_H

#include "import/sources/folders.h"
#include "lib/base/fail.h"

/* Marks the subscribed mailboxes, from the lists in the directory `top`.  `separator` is the hierarchy separator of
 * Dovecot's older format.  Without a list the user saw all mailboxes, so all are marked. */
enum fail subscriptions_read(struct folders *f, const char *top, char separator, struct failure *why);

/* Like subscriptions_read, for the text of one list. */
void subscriptions_take(struct folders *f, struct view text, char separator);

#endif
