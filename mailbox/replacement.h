/* mailbox/replacement.h - the seed under which a retried delivery is stored if its first copy is unreadable.
 *
 * The first copy is then expunged.  So a delivery is also a duplicate if the mailbox has one of the
 * first REPLACEMENTS_MAX replacements of its message. */
#ifndef MAILBOX_REPLACEMENT_H
#define MAILBOX_REPLACEMENT_H

#include "mailbox/message.h"

#define REPLACEMENTS_MAX 2u /* part of the format */

/* Returns the same seed on all nodes, so that they give the replacement one guid. */
static inline struct guid seed_of_replacement(const struct guid *seed)
{
	return guid_derive(seed, UINT32_MAX);
}

#endif
