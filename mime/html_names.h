/* mime/html_names.h - HTML named character references, such as "&eacute;". */
#ifndef MIME_HTML_NAMES_H
#define MIME_HTML_NAMES_H

#include "lib/base/view.h"

#define HTML_NAME_MAX      31u /* characters in the longest name */
#define HTML_OPEN_NAME_MAX 6u  /* the same, among names that need no ";" */

/* Looks up a name, given without "&" and ";".  Returns the number of code points, 1 or 2; 0: unknown name. */
unsigned html_name_find(struct view name, uint32_t chars[2]);
/* Finds the longest prefix of `text` that is a name needing no ";".  Returns its length and sets *c to its code point;
 * 0: no match. */
size_t html_name_find_prefix(struct view text, uint32_t *c);

#endif
