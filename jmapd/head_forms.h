/* jmapd/head_forms.h - fields of a header in the forms that clients ask for (RFC 8621 4.1.2): for jmapd/ alone. */
#ifndef JMAPD_HEAD_FORMS_H
#define JMAPD_HEAD_FORMS_H

#include "jmapd/ids.h"

/* Is `property` one that comes from the header: "subject", "header:List-Post:asURLs:all"?  Then *out is what it says, a
 * reference. */
bool head_property(struct view header, const char *property, json_t **out);
/* [{name, value}, …]: all of them, as they stand. */
json_t *head_all(struct view header);

#endif
