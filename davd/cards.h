/* davd/cards.h - serves each client the vCard version that it reads (RFC 6352 5.1.1 and 10.4).
 *
 * A card has one ETag, in whichever version it is served. */
#ifndef DAVD_CARDS_H
#define DAVD_CARDS_H

#include "davd/target.h"

/* Converts a card if necessary.  `asked` is the version in CARDDAV:address-data, and may be empty.  The text lives
 * until call->scratch is reset. */
enum fail dav_card_serve(struct dav_call *call, struct view asked, struct view *text);
/* If a client stores a card of version 4.0 back in 3.0, replaces *after by that edit in 4.0, and sets *is_altered. */
enum fail dav_card_keep_version(struct dav_call *call, const struct dav_target *t, const struct resource *before,
				struct ical_resource *after, bool *is_altered);

#endif
