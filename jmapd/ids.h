/* jmapd/ids.h - JMAP ids (RFC 8620 1.2), and conversions of text and dates to and from JSON.
 *
 *     Email     40 hex digits: the blob id, as IMAP's EMAILID
 *     Mailbox   32 hex digits: the guid, as IMAP's MAILBOXID
 *     Thread    "T" and 32 hex digits, as IMAP's THREADID
 *     Blob      an Email id; a suffix "-N" selects entity N (mime/scan.h), a further "-M" entity M within N
 *     state     the account's MODSEQ in decimal; see changes.c for the states between two pages */
#ifndef JMAPD_IDS_H
#define JMAPD_IDS_H

#include <jansson.h>

#include "jmapd/email_index.h"

json_t *id_of_email(const struct oid *blob);
json_t *id_of_box(const struct guid *guid);
json_t *id_of_thread(struct view thread);
json_t *id_of_state(const struct email_index *m);

/* These parse an id.  False: it is malformed. */
bool email_of_id(struct view id, struct oid *out);
bool box_of_id(struct view id, struct guid *out);
bool thread_of_id(struct view id, uint8_t out[THREAD_ID_LEN]);
/* Parses a blob id.  *parts is "N-M", or empty for a whole message. */
bool blob_of_id(struct view id, struct oid *blob, struct view *parts);

/* Returns `text` as a JSON string.  Invalid UTF-8 becomes U+FFFD. */
json_t *json_of_text(struct view text);
/* Appends JSON as the value of a line in a record (mailbox/record.h), which must not contain DEL. */
void put_record_json(struct buf *out, const json_t *value);
/* Returns the text of a JSON string; {NULL, 0} for any other value. */
struct view text_of_json(const json_t *j);
/* Appends the member name that a token of a JSON Pointer stands for: "~1" is '/', and "~0" is '~' (RFC 6901 4). */
void put_pointer_token(struct buf *out, struct view token);
/* These format and parse a UTCDate, "2026-12-24T17:14:07Z" (RFC 8620 1.4). */
json_t *json_of_time(int64_t seconds);
bool time_of_json(const json_t *j, int64_t *out);
/* Parses a Date with any offset, "2026-12-24T18:14:07+01:00".  *zone_min: minutes east of UTC. */
bool date_of_json(const json_t *j, int64_t *out, int *zone_min);

#endif
