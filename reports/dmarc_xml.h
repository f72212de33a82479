/* reports/dmarc_xml.h - the XML of DMARC aggregate reports (RFC 7489 appendix C).  Computes only: run it as a job. */
#ifndef REPORTS_DMARC_XML_H
#define REPORTS_DMARC_XML_H

#include "lib/base/clock.h"
#include "lib/base/fail.h"
#include "lib/mailauth/dmarc_record.h"
#include "reports/report.h"

#define DMARC_XML_TIME_MS 5000 /* to parse one report; ours: many times what the largest takes */

/* Parses a report into `out`, which is initialized and empty.  It may be in any namespace, such as that of RFC 9990,
 * and unknown elements are ignored.  A DTD is refused, so no entity is ever expanded. FAIL_NOTFOUND: the text is not a
 * report.  FAIL_REFUSED: it is a malformed report, or exceeds a limit. */
enum fail dmarc_xml_read(struct view text, struct clock *clock, struct report *out, struct failure *why);

/* Appends the report, about a domain that publishes `policy`. */
void dmarc_xml_put(const struct report *r, const struct dmarc_record *policy, struct buf *out);

#endif
