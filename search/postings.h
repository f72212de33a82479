/* search/postings.h - compressed posting lists: ascending numbers, in binary interpolative coding.
 *
 * The middle number comes first, in as few bits as its possible range needs; it then bounds the two halves.  Clusters,
 * such as the messages of a thread or a sender, therefore cost little, and a run of consecutive numbers nothing. */
#ifndef SEARCH_POSTINGS_H
#define SEARCH_POSTINGS_H

#include "lib/base/buf.h"

/* Appends `n` (at least 1) ascending numbers below `end`. */
void postings_put(struct buf *out, const uint32_t *numbers, uint32_t n, uint32_t end);
/* Decodes a list written by postings_put.  False: the list is truncated, or `n` exceeds `end`. */
bool postings_get(struct view octets, uint32_t *numbers, uint32_t n, uint32_t end);

/* These write and read varints: 1 to 5 bytes of seven bits each, least significant first. */
void varint_put(struct buf *out, uint32_t n);
bool varint_cut(struct view *v, uint32_t *out);

#endif
