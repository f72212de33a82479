/* ical/vcard21.h - converts vCard 2.1, which phones and Outlook still export, to 3.0. */
#ifndef ICAL_VCARD21_H
#define ICAL_VCARD21_H

#include "ical/lines.h"

/* Cuts one line off the front of `rest`, as ical_cut_folded does, but with the soft line breaks of quoted-printable. */
struct view vcard21_cut_line(struct view *rest);
/* Appends the card in version 3.0.  A line that is not understood stays as it is. */
void vcard21_convert(struct view card, struct buf *out);

#endif
