/* ical/archive.h - unpacks the calendars or contacts in a ZIP archive, such as Google Calendar's export.  In a node a
 * helper does that, in the current scope (mime/isolation.h), so the call blocks. */
#ifndef ICAL_ARCHIVE_H
#define ICAL_ARCHIVE_H

#include "lib/base/fail.h"
#include "lib/base/packet.h"

bool ical_is_archive(struct view file);
/* Appends the members that are calendar files, or else vCard files, as packet_put_bytes does.  FAIL_REFUSED: there are
 * none, they are too large, or the archive is damaged.  FAIL_LATER: no helper is available. */
enum fail ical_unpack(struct view archive, bool wants_calendars, struct buf *out, struct failure *why);

#endif
