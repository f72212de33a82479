/* import/collections/files.h - reads .ics and .vcf files, and directories and archives of them (sink.h). */
#ifndef IMPORT_COLLECTIONS_FILES_H
#define IMPORT_COLLECTIONS_FILES_H

#include "import/collections/sink.h"

#define COLLECTION_FILE_MAX (512u << 20) /* bytes; ours */

enum collection_files {
	FILES_ICS,
	FILES_VCF,
	FILES_OF_TAKEOUT, /* both, but only where Google Takeout puts them */
};

/* Reads a file, a directory or an archive; "-" is standard input. */
enum fail collection_files_read(struct collection_sink *s, const char *path, enum collection_files wanted,
				struct failure *why);

/* True if the name ends as those of calendars, or of address books, do. */
bool collection_file_has_suffix(struct view name, bool is_calendar);
/* True for a path such as Takeout/Calendar/NAME.ics or Takeout/Contacts/GROUP/GROUP.vcf, in any language. */
bool collection_file_is_from_takeout(struct view path);
/* Reads a whole file, within the fence (sources/fence.h).  False: that has failed, and the sink was told. */
bool collection_file_load(struct collection_sink *s, const char *path, struct buf *out);
/* Returns the sorted paths in a directory, except hidden ones, for g_strfreev.  After a failure there are none, and the
 * sink was told. */
char **collection_file_list(struct collection_sink *s, const char *path);

#endif
