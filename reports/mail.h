/* reports/mail.h - finds the report in a message (RFC 7489 7.2.1.1, RFC 8460 5.3).  Computes only. */
#ifndef REPORTS_MAIL_H
#define REPORTS_MAIL_H

#include "lib/base/clock.h"
#include "lib/base/fail.h"
#include "reports/report.h"

#define REPORT_MESSAGE_MAX  (4u << 20)  /* bytes of a message that is examined; ours */
#define REPORT_UNPACKED_MAX (16u << 20) /* bytes of all its parts, unpacked; ours: some 25,000 records */

/* Reads the time zone and seeds jansson's hashes, for a process that is about to lose its access to files. */
void report_mail_preload(void);

/* True if the header says that the message is a report, and not a reply to one or a forward of one. */
bool report_mail_is_announced(struct view message);

/* Parses the message's only report into `out`, which is initialized and empty.  The node runs it in a helper process.
 * FAIL_NOTFOUND: there is none.  FAIL_REFUSED: there are several, or one is malformed or exceeds a limit. */
enum fail report_mail_read(struct view message, struct clock *clock, struct report *out, struct failure *why);

/* Parses one file, compressed or not, likewise.  *budget is how many bytes may still be unpacked.  `domain`: as for
 * tls_json_read. */
enum fail report_file_read(struct view data, struct view domain, struct clock *clock, size_t *budget,
			   struct report *out, struct failure *why);

#endif
