/* import/engine/heal.h - has a repeated import fetch the known messages whose content this node lacks, and puts that
 * content back in place.  A sealed message is encrypted anew, which needs a running node.  Blocks. */
#ifndef IMPORT_ENGINE_HEAL_H
#define IMPORT_ENGINE_HEAL_H

#include "import/engine/account.h"

/* Lists the unreadable messages of the local mailbox in i->unreadable. */
enum fail import_heal_begin(struct import *i, struct failure *why);
/* Returns the unreadable local message with this short guid, or NULL. */
const struct import_local_message *import_heal_find(const struct import *i, uint64_t guid);
/* Stores the content of `local`, unless the source's message has changed. */
enum fail import_heal_store(struct import *i, const struct import_local_message *local, struct view octets,
			    struct failure *why);
/* Packs what was stored. */
enum fail import_heal_end(struct import *i, struct failure *why);

#endif
