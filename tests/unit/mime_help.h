/* tests/unit/mime_help.h - helpers shared by the MIME tests. */
#ifndef TESTS_UNIT_MIME_HELP_H
#define TESTS_UNIT_MIME_HELP_H

#include "mime/mime.h"
#include "unit.h"

/* Both point into `octets`, which the caller finishes. */
struct summary summary_of(struct view message, struct buf *octets);
struct summary_texts texts_of(struct view message, struct buf *octets);
void assert_view(struct view is, const char *expected);

#endif
