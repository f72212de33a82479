/* objstore/garbage.h - records who owns the unreachable objects in packs, so that erasing one account's past leaves
 * the packs with other accounts' garbage alone.  The caller holds the collector's lock; all calls block. */
#ifndef OBJSTORE_GARBAGE_H
#define OBJSTORE_GARBAGE_H

#include "objstore/mark.h"

/* Updates the records after the full walk `m`, unless that has been done.  To be called before objects are dropped.
 * `drains`: the journal may be collected meanwhile.  A record that cannot be written only costs a later rewrite. */
void garbage_record_owners(struct mark *m, bool drains);

/* Updates the records, and adds the names of the packs whose garbage is, or may be, of m->erasure->accounts. */
void garbage_find_packs(struct mark *m, struct oid_set *names);

/* Adds to e->ids the pinned commits that are, or may be, states of e->accounts.  History need not lead to them: a ref
 * can jump to a peer's state whose ancestors are gone.  `m` only serves for reading. */
void garbage_add_pinned_states(struct mark *m, struct erasure *e);

#endif
