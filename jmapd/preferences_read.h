/* jmapd/preferences_read.h - the settings of web mail (preferences.h), for readers outside a JMAP request. */
#ifndef JMAPD_PREFERENCES_READ_H
#define JMAPD_PREFERENCES_READ_H

#include <jansson.h>

#include "mailbox/mailbox.h"

/* Gets a new {key: value}.  `s` must block. */
enum fail preferences_read(const struct home *h, struct source *s, json_t **out, struct failure *why);

#endif
