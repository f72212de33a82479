/* import/sources/eml_find.h - finds the mailboxes in directories with one file per message.
 *
 *     export/Inbox/1.eml  export/Work/2024/Re Plans.EML    each directory is a mailbox: INBOX, Work/2024
 *     INBOX.mbox/9F…/Data/1/Messages/1234.emlx             Apple Mail: everything below a .mbox directory, down to
 *                                                          the next one, is one mailbox
 *
 * Names that begin with a dot are skipped: macOS leaves a file "._1.eml" beside "1.eml" on foreign file systems. */
#ifndef IMPORT_SOURCES_EML_FIND_H
#define IMPORT_SOURCES_EML_FIND_H

#include "import/sources/folders.h"
#include "lib/base/fail.h"

/* Adds the mailboxes below a directory, and the directory itself if it has messages; or those in an archive.  Other
 * files go to out->skipped.  FAIL_REFUSED: `path` is neither a directory nor an archive. */
enum fail eml_find(const char *path, struct folders *out, struct failure *why);
/* Calls `letter` for each message file of the mailbox in the directory `path`, in no particular order. */
enum fail eml_each(const char *path, void (*letter)(void *ctx, const char *path), void *ctx, struct failure *why);
/* As eml_find, for a file that is known to be an archive, such as out->upload. */
enum fail eml_find_in_archive(const char *path, struct folders *out, struct failure *why);

#endif
