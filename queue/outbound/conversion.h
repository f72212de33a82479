/* queue/outbound/conversion.h - converts a queued message for the next server (mime/convert.h).  For
 * queue/outbound/ alone.
 *
 * Submitted mail is converted before it is queued.  This covers the rest: forwards and redirects, which may have come
 * with BINARYMIME, bounces that quote them, and servers without 8BITMIME.  The queue keeps the original. */
#ifndef QUEUE_OUTBOUND_CONVERSION_H
#define QUEUE_OUTBOUND_CONVERSION_H

#include "mime/convert.h"
#include "queue/outbound/wire_form.h"
#include "replicate/cluster/trace.h"

/* True if the message should be converted before it is signed and sent to any server.  `is_ours`: we sign it.
 *
 * A forward that others have signed keeps its long lines.  Most servers accept those, whereas a broken signature fails
 * DMARC, since SPF does not survive forwarding. */
bool conversion_is_due(struct view message, bool is_ours);

/* Converts `message` in place.  False: it cannot be converted, and is unchanged.  Either outcome is logged, and told to
 * those who follow the message of `r`. */
bool conversion_run(struct stories *stories, const struct wire_request *r, enum mime_transport transport,
		    struct buf *message);

#endif
