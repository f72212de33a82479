/* reports/tls_json.h - the JSON of SMTP TLS reports (RFC 8460 4.4).  Computes only: run it as a job. */
#ifndef REPORTS_TLS_JSON_H
#define REPORTS_TLS_JSON_H

#include "lib/base/fail.h"
#include "reports/report.h"

#define TLS_JSON_MAX (2u << 20) /* bytes that are parsed; ours: bounds the time and the memory of the tree */

/* Parses a report into `out`, which is initialized and empty.  Its domain is that of the first policy; the policies'
 * texts are not kept.  FAIL_NOTFOUND: the text is not a report.  FAIL_REFUSED: it is a malformed report, or exceeds a
 * limit.  `domain`, which may be empty, is for policies that name none, as Postfix writes them. */
enum fail tls_json_read(struct view text, struct view domain, struct report *out, struct failure *why);

/* Appends the report, with one policy for each that its rows name. */
void tls_json_put(const struct report *r, struct buf *out);

#endif
