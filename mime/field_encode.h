/* mime/field_encode.h - rewrites the value of a header field in short ASCII lines that decode to the same text.
 *
 * Text that is not UTF-8 is labelled unknown-8bit (RFC 1428), so its bytes survive.  Each function takes an unfolded
 * value and appends a folded one, to follow the colon. */
#ifndef MIME_FIELD_ENCODE_H
#define MIME_FIELD_ENCODE_H

#include "lib/base/buf.h"

/* Returns the charset to declare for text that came without one. */
const char *charset_to_declare(struct view text);

/* Appends unstructured text as encoded words (RFC 2047 5, rule 1). */
void field_encode_text(struct view value, struct buf *out);

/* Appends a structured value.  Comments that are 8-bit or long become encoded words, and with `has_names` such display
 * names do too (RFC 2047 5, rules 2 and 3).  Addresses and identifiers have no encoding and are copied. */
void field_encode_structured(struct view value, bool has_names, struct buf *out);

/* Appends a Content-Type (`has_subtype`) or Content-Disposition.  Parameters that are 8-bit or long are written as in
 * RFC 2231. */
void field_encode_parameters(struct view value, bool has_subtype, struct buf *out);

#endif
