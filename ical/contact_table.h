/* ical/contact_table.h - reads contacts from CSV, as Google Contacts and Outlook export it.  Nothing here blocks. */
#ifndef ICAL_CONTACT_TABLE_H
#define ICAL_CONTACT_TABLE_H

#include "ical/files.h"

/* Calls take() with each row as a vCard 3.0 without a UID, until it returns false.  Tells `reader` of what cannot be
 * read.  False: the text is no such table. */
bool contact_table_read(struct view text, const struct ical_file_reader *reader,
			bool (*take)(void *ctx, struct view card), void *ctx);

#endif
