/* davd/report.h - the table of reports (RFC 3253 3.6). */
#ifndef DAVD_REPORT_H
#define DAVD_REPORT_H

#include "davd/target.h"

/* Appends the value of DAV:supported-report-set for a target of this kind. */
void dav_put_supported_reports(struct buf *out, enum dav_kind kind);

#endif
