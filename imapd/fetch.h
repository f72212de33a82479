/* imapd/fetch.h - one message's FETCH response (RFC 9051 7.5.2). */
#ifndef IMAPD_FETCH_H
#define IMAPD_FETCH_H

#include "imapd/reading.h"

/* The octets of a section as `item` names it, cut to its partial; .at NULL: there is no such part.  They last until the next
 * reading. */
FAIL_CHECK enum fail fetch_section(struct reading *r, const struct imap_fetch_item *item, struct view *out,
				   struct failure *why);

/* Returns where a section of the part lies; for HEADER.FIELDS, the whole header. */
struct section_range {
	uint32_t at, len;
};
struct section_range fetch_section_range(const struct part *part, enum imap_section_kind section);
/* Replaces the NULs in the literal that begins at `start`. */
void fetch_hide_nuls(struct buf *out, size_t start);

/* How an item ended, where its failure has a response code of its own. */
enum fetch_trouble { TROUBLE_NONE, TROUBLE_ENCODING /* RFC 3516 4.3 UNKNOWN-CTE */, TROUBLE_ROOM };

/* Puts "* seq FETCH (…)" whole, or leaves `out` as it was.  FAIL_REFUSED: `trouble` says why. */
FAIL_CHECK enum fail fetch_put(struct reading *r, const struct imap_fetch_item *items, unsigned n, uint32_t seq,
			       struct buf *out, enum fetch_trouble *trouble, struct failure *why);

#endif
