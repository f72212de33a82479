/* jmapd/submission.h - EmailSubmissions: messages of this person's queue (queue/entry.h) that came by JMAP.  For jmapd/
 * alone. */
#ifndef JMAPD_SUBMISSION_H
#define JMAPD_SUBMISSION_H

#include "jmapd/method.h"

/* The object with that id: a reference.  NULL: there is none, or the call has failed. */
json_t *submission_find(struct call *c, struct view id);

#endif
