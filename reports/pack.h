/* reports/pack.h - the compression of reports: gzip, and the zip files of RFC 7489's drafts, which Google still sends.
 * Computes only: run it as a job. */
#ifndef REPORTS_PACK_H
#define REPORTS_PACK_H

#include "lib/base/buf.h"
#include "lib/base/fail.h"

/* Appends the file that `data` holds, or `data` itself if it is not compressed.  The format is told by the first bytes,
 * because reporters get media types and names wrong.  FAIL_REFUSED: the data is damaged, holds several files, or does
 * not fit `out`. */
enum fail report_unpack(struct view data, struct buf *out, struct failure *why);

/* Appends `text` in the gzip format; the same text gives the same bytes.  `out` must have no limit. */
void report_gzip(struct view text, struct buf *out);

#endif
