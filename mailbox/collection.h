/* mailbox/collection.h - calendars and address books as the store sees them (docs/internals/format.md, "Collections").
 *
 * A *collection* is a mailbox named /calendars/NAME or /contacts/NAME, which no mailbox for mail can be called.  Its
 * messages are versions of events or contacts (ical/version.h).  Nothing here blocks. */
#ifndef MAILBOX_COLLECTION_H
#define MAILBOX_COLLECTION_H

#include "mailbox/op.h"

#define CALENDARS_PREFIX   "/calendars/"
#define CONTACTS_PREFIX    "/contacts/"
#define COLLECTION_DEFAULT "default"            /* every user has this calendar and this address book, stored or not */
#define RESTORED_PREFIX    "Restored "          /* of the names that a restore chooses */
#define SUBSCRIBED_PREFIX  "Subscribed "        /* of the calendars that mirror a URL */
#define COLLECTIONS_TABLE  VIEW(".collections") /* their properties */
#define MEETINGS_TABLE     VIEW(".meetings")    /* what scheduling keeps apart from the events */
#define COLLECTIONS_MAX    1000u                /* of an account; ours */

/* FAIL_REFUSED unless the name is a prefix above and one level, as mailbox_name_check_new allows it. */
enum fail collection_name_check(struct view name, struct failure *why);
/* Returns what follows the prefix. */
struct view collection_leaf(struct view name);
bool collection_is_calendar(struct view name);
bool collection_is_default(struct view name);
/* True for a collection that a restore has named.  Its entries are copies from the past. */
bool collection_is_restored(struct view name);
/* True for a calendar that mirrors a URL.  Only the node changes its events, and they are nobody's meetings. */
bool collection_is_subscription(struct view name);
/* True for a collection that is neither restored nor a subscription. */
bool collection_has_originals(struct view name);
/* True if the account has a subscription.  Reads no tree. */
bool home_has_subscriptions(const struct home *h);

/* Returns a number that changes whenever a collection does; 0 if there is none.  Reads no tree. */
uint64_t home_collections_version(const struct home *h);

/* Returns an OP_REPLACE for the collection. */
struct op *op_create_replace(struct view name, enum collection_step step);
/* Has it remove a version, which had that UID in the caller's state; 0 if it was pending. */
void op_add_removal(struct op *op, const struct guid *guid, uint32_t uid);
/* Has it also apply an OP_RECORD, which it takes over. */
void op_add_record(struct op *op, struct op *record);

#endif
