/* mime/field_convert.h - makes one header field fit for SMTP, by the mildest means that works:
 *
 * 1. Folding before a blank, which changes nothing (RFC 5322 2.2.3); in a list, also after an item.
 * 2. Encoding, where the syntax of the field has one (field_encode.h).
 * 3. Folding within a word, which adds a space.  Postfix does this to every long line.
 *
 * 8-bit bytes in an address or identifier have no encoding.  They are left as they are, as by Postfix. */
#ifndef MIME_FIELD_CONVERT_H
#define MIME_FIELD_CONVERT_H

#include "mime/field.h"

/* Appends the field, whose lines end in CRLF, without long lines; with `to_ascii`, also without 8-bit text. */
void field_convert(const struct field *f, bool to_ascii, struct buf *out);

#endif
