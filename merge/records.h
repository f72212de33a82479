/* merge/records.h - merges two records of the same name by rules D1 to D3 (docs/internals/merge.md, "The directory").
 * Used for the directory and for the tables of an account.  Private to merge/. */
#ifndef MERGE_RECORDS_H
#define MERGE_RECORDS_H

#include "mailbox/record.h"
#include "merge/seen.h"

/* True if a record that only one side has is kept (D1).  `seen`: the changes that the other side has seen. */
bool records_keep(const struct record *r, const struct seen *seen);

/* Returns the merged record as a new reference, or NULL if it would be too long.  seen[i]: the changes that the side of
 * of[i] has seen. */
struct record *records_unite(const struct record *const of[2], const struct seen seen[2]);
/* Returns a new reference to the record that wins when records_unite returns NULL. */
struct record *records_choose(struct record *const of[2]);

/* Returns the line of `r` with the key of `as` (for a set-valued key, also with its value), or NULL. */
const struct record_line *records_find_line(const struct record *r, const struct record_line *as);
/* Returns the line that wins by D2. */
const struct record_line *records_newer_line(const struct record_line *a, const struct record_line *b);
/* Returns `r` with the line added, or NULL if it would be too long.  Takes ownership of `r`. */
struct record *records_add_line(struct record *r, const struct record_line *l, struct arena *arena);

#endif
