/* import/sources/eml_file.h - reads a file that holds one message, as mail clients save it.
 *
 *     .eml            the message, perhaps recoded (recode.h), after blank lines or the From_ line of an mbox
 *     1, 2, …         the same with a number for its name: MH, Claws Mail, readpst -S
 *     .emlx           Apple Mail: a line with a number, the message, and a property list with flags and dates
 *     .partial.emlx   the same with its attachments stored elsewhere; it is refused
 *     .msg            Outlook's own format; it is refused
 */
#ifndef IMPORT_SOURCES_EML_FILE_H
#define IMPORT_SOURCES_EML_FILE_H

#include "import/sources/spool.h"
#include "lib/base/buf.h"
#include "lib/base/fail.h"

/* True if the file name indicates a message. */
bool eml_file_has_suffix(struct view name);

struct eml_metadata {
	unsigned flags;      /* of enum message_flag; FLAG_SEEN if the file has none, as most are old mail */
	struct buf keywords; /* as keyword_put makes them */
	int64_t date;        /* when it was received or written, else the file's mtime */
};
void eml_metadata_init(struct eml_metadata *l);
void eml_metadata_finish(struct eml_metadata *l);

/* Appends the message with CRLF line ends, and fills in `l`.  `spooled` locates the content; NULL: it is at `path`.
 * FAIL_REFUSED: not a message, longer than out->max, or in an unsupported format. */
enum fail eml_file_read(struct eml_metadata *l, const char *path, const struct spooled *spooled, struct buf *out,
			struct failure *why);

#endif
