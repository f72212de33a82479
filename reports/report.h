/* reports/report.h - a DMARC aggregate report (RFC 7489 7.2) or an SMTP TLS report (RFC 8460), in one form for both.
 *
 * A report is a table: each row counts the messages or sessions that agree in all its fields.  Text is cut and cleaned
 * as it is added, so it is valid UTF-8 without control characters, whoever wrote it.  Nothing here blocks. */
#ifndef REPORTS_REPORT_H
#define REPORTS_REPORT_H

#include "lib/base/buf.h"
#include "lib/base/mem.h"

#define REPORT_DAY_S       86400
#define REPORT_COUNT_MAX   1000000000u     /* of one row; ours: sums cannot overflow */
#define REPORT_RECORDS_MAX 50000u          /* in a report that is read; ours */
#define REPORT_SUCCESS     VIEW("success") /* the REPORT_RESULT of TLS sessions that did not fail */

enum report_kind { REPORT_DMARC, REPORT_TLS };
#define REPORT_KINDS (REPORT_TLS + 1u)

/* The order is stored: append only.  A field that is unknown or does not apply is empty. */
enum report_field {
	REPORT_SOURCE, /* the sender's IP address */
	REPORT_ORIGIN, /* of a received report: our judgement of the row, as report_origin_name has it */
	REPORT_RESULT, /* DMARC: the disposition.  TLS: the result type */
	REPORT_DOMAIN, /* DMARC: of the From header field.  TLS: the policy domain */
	REPORT_REASON, /* DMARC: why the policy was overridden.  TLS: the failure reason code */

	REPORT_DKIM, /* "pass" or "fail", with alignment */
	REPORT_SPF,
	REPORT_SPF_DOMAIN,
	REPORT_SPF_SCOPE,
	REPORT_SPF_RESULT, /* without alignment */
	REPORT_SIGNATURES, /* see report_put_signature */

	REPORT_POLICY_TYPE, /* "sts", "tlsa" or "no-policy-found" */
	REPORT_POLICY,      /* its lines, separated by ';' */
	REPORT_MX,
	REPORT_MX_ADDRESS,

	REPORT_COMMENT, /* DMARC: on REPORT_REASON; only in the reports that we send */
	REPORT_FIELDS,
};

enum report_origin {
	REPORT_OWN,       /* our nodes or relays sent the mail; or the TLS session was with our MX */
	REPORT_FORWARDED, /* we wrote it, and another server passed it on */
	REPORT_OTHER,     /* a forgery, or a service that we do not know */
};

struct report_row {
	struct view field[REPORT_FIELDS];
	uint64_t count;
};

struct report_signature {
	struct view domain, selector, result;
};

struct report {
	enum report_kind kind;
	struct view domain; /* that it is about: ASCII, lower case */
	struct view organization, contact, id;
	int64_t begin_s, end_s;
	struct report_line *lines; /* the rows, in the order of arrival */
	struct arena arena;
};

void report_init(struct report *r, enum report_kind kind);
void report_finish(struct report *r);

const char *report_kind_name(enum report_kind kind); /* "dmarc", "tls" */
bool report_kind_read(struct view name, enum report_kind *out);
struct view report_origin_name(enum report_origin origin); /* "own", "forwarded", "other" */

/* Returns a copy in the report's arena: trimmed, cut and cleaned.  A name is also in lower case, without a final dot.
 */
struct view report_copy_text(struct report *r, struct view text);
struct view report_copy_name(struct report *r, struct view text);

/* Adds the row's count to that of an equal row, or adds a copy.  Returns by how many bytes the rows' text has grown. */
size_t report_add(struct report *r, const struct report_row *row);
/* Removes all rows; what report_rows has returned stays valid. */
void report_clear_rows(struct report *r);
size_t report_count_rows(const struct report *r);
/* Returns the rows in an array in `arena`, sorted by their fields.  They borrow from the report. */
struct report_row *report_rows(const struct report *r, struct arena *arena);

/* Appends the row as one line of text without a line end: "COUNT|FIELD|FIELD…". */
void report_row_put(const struct report_row *row, struct buf *out);
/* Parses that text; `out` borrows from it.  False: it is malformed. */
bool report_row_read(struct view text, struct report_row *out);
/* True unless the row counts messages that passed DMARC, or sessions that negotiated TLS. */
bool report_row_failed(enum report_kind kind, const struct report_row *row);

/* Appends a signature to the text of REPORT_SIGNATURES, unless that would become too long. */
void report_put_signature(const struct report_signature *s, struct buf *list);
/* Cuts the first signature off such a text.  False: there is none left. */
bool report_next_signature(struct view *list, struct report_signature *out);

#endif
