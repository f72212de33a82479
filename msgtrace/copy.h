/* msgtrace/copy.h - entries that own their text.  Internal to msgtrace/. */
#ifndef MSGTRACE_COPY_H
#define MSGTRACE_COPY_H

#include "msgtrace/entry.h"

#define MSGTRACE_TEXTS 14u /* members of an entry that are text */

/* Returns text member `i`.  The order is that of the stored columns. */
struct view msgtrace_text(const struct msgtrace_entry *entry, unsigned i);
void msgtrace_set_text(struct msgtrace_entry *entry, unsigned i, struct view text);

/* Returns at most `max` bytes of `text`, with '?' for invalid UTF-8 and a space for each control character. */
struct view msgtrace_clean(struct view text, size_t max, struct arena *arena);

struct msgtrace_copy {
	struct msgtrace_copy *prev, *next; /* for the owner's list (utlist.h) */
	size_t size;                       /* bytes of the whole block */
	struct msgtrace_entry entry;
	uint8_t text[];
};

/* Returns a copy with all text cut and cleaned, in one block for mem_free. */
struct msgtrace_copy *msgtrace_copy_create(const struct msgtrace_entry *entry);

/* As msgtrace_read_header, but in the caller's scope (mime/isolation.h). */
void msgtrace_decode_header(struct view message, struct arena *arena, struct msgtrace_entry *entry);
/* Replaces the entries of a list that have `undecoded` fields.  Each keeps its `size`.  Waits for a helper. */
void msgtrace_copies_decode(struct msgtrace_copy **list);

#endif
