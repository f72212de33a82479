/* jmapd/reference.h - arguments that are taken from the answer of a call before (RFC 8620 3.7): for jmapd/ alone. */
#ifndef JMAPD_REFERENCE_H
#define JMAPD_REFERENCE_H

#include <jansson.h>
#include <stdbool.h>

/* Puts what "#name": {"resultOf", "name", "path"} means into `args`, as "name".  `answers`: [[name, arguments, id], …].
 * False: one leads nowhere; *error is the type of the error then. */
bool references_resolve(json_t *args, const json_t *answers, const char **error);

#endif
