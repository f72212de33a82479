/* import/engine/folders.h - mailboxes that were renamed or deleted in the source since the last import.  For `posthorn
 * import --follow`. */
#ifndef IMPORT_ENGINE_FOLDERS_H
#define IMPORT_ENGINE_FOLDERS_H

#include "import/engine/account.h"

struct import_folders;
struct import_folders *import_folders_create(void);
void import_folders_destroy(struct import_folders **f);
/* Registers a source mailbox, as "SOURCE\nNAME".  Register all of them before importing the first. */
void import_folders_add(struct import_folders *f, struct view source_and_name);

/* Detects whether the current mailbox, if new in the source, is a vanished mailbox under a new name.  If so, reads the
 * old record into i->was and renames the local mailbox, unless it was renamed locally.  Call it after the new messages
 * have been received. */
enum fail import_folders_move(struct import *i, struct failure *why);
/* True if the source has a mailbox of that name.  Call it after import_folders_move. */
bool import_folders_has(const struct import *i, struct view name);
/* Renames the local mailbox of i->was, but only if it still has the name that an import gave it, the new name is free,
 * and no other source has mail in it. */
enum fail import_folders_rename(struct import *i, struct failure *why);

/* Deletes the local mail of all other vanished mailboxes, and each mailbox that is then empty.  Call it after the last
 * mailbox.  Calls `each` per mailbox, with its counts in `i`.  FAIL_REFUSED: so much has vanished that the source
 * server is probably faulty; nothing is deleted. */
enum fail import_folders_delete(struct import *i, void (*each)(struct import *i), struct failure *why);

#endif
