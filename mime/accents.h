/* mime/accents.h - reduces case-folded text (text.h) to what users type when they search for it. */
#ifndef MIME_ACCENTS_H
#define MIME_ACCENTS_H

#include "lib/base/buf.h"

/* Removes accents, optional vowel points and invisible characters in place, and spells letters like "ø" in ASCII.
 * Each character is treated by itself, and a second call changes nothing.  True if the text has changed. */
bool accents_strip(struct buf *folded);

/* True if `folded` contains `stripped` once its accents are removed. */
bool accents_ignored_contains(struct view folded, struct view stripped);

#endif
