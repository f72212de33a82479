/* import/engine/origin.h - finds the import record of the current mailbox.
 *
 * A source is identified by its location, its login, and the target named with --folder.  The command sends a hash of
 * these (`of`), and each source has its own records. */
#ifndef IMPORT_ENGINE_ORIGIN_H
#define IMPORT_ENGINE_ORIGIN_H

#include "import/engine/account.h"

/* Reads the source's own record into i->was, if there is one, and sets i->record and i->target. */
enum fail import_origin_find(struct import *i, struct failure *why);
/* Continues from an existing record if the messages show that this source was imported before under another name, so
 * that messages moved or deleted locally do not reappear.  For a source without a record, once its messages have
 * arrived. */
enum fail import_origin_recognize(struct import *i, struct failure *why);

/* The other sources that were imported into the mailbox of i->was.  Identical messages share one copy. */
struct import_sharers {
	bool any;
	uint64_t *guids; /* of their messages, sorted */
	size_t n;
};

enum fail import_sharers_read(struct import *i, struct import_sharers *out, struct failure *why);
bool import_sharers_have(const struct import_sharers *s, uint64_t guid);
void import_sharers_finish(struct import_sharers *s);

#endif
