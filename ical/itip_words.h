/* ical/itip_words.h - the subject and the text of a scheduling mail, in UTF-8.  Nothing here blocks. */
#ifndef ICAL_ITIP_WORDS_H
#define ICAL_ITIP_WORDS_H

#include "ical/itip.h"

struct view itip_subject(const struct itip_message *m, struct arena *arena);
void itip_put_text(const struct itip_message *m, struct arena *arena, struct buf *out);

#endif
