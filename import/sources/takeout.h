/* import/sources/takeout.h - a Gmail export from Google Takeout, as a source (source.h).
 *
 *     Takeout/Mail/All mail Including Spam and Trash.mbox     or a file for each label that was chosen
 *
 * A file holds messages of all mailboxes, unordered, and a message can be in several files.  So all files are scanned
 * first; each message then goes into the mailboxes that its labels name (gmail_labels.h), oldest first. */
#ifndef IMPORT_SOURCES_TAKEOUT_H
#define IMPORT_SOURCES_TAKEOUT_H

#include "import/sources/folders.h"
#include "import/sources/source.h"
#include "lib/base/fail.h"

/* True if any of the files is from Takeout. */
bool takeout_detect(const struct folders *files);
/* Opens the source and takes ownership of `files`.  A file that is not from Takeout becomes a mailbox of its name. */
enum fail takeout_open(struct folders *files, struct import_source **out, struct failure *why);

#endif
