/* admin/export/tar_extract.h - extracts the tar archive that a command streams, with the privileges of this process.
 *
 * The archive comes from a node, which may have fewer privileges, so no name may escape the directory, even by a
 * link. */
#ifndef ADMIN_EXPORT_TAR_EXTRACT_H
#define ADMIN_EXPORT_TAR_EXTRACT_H

#include "lib/base/fail.h"
#include "lib/base/view.h"

enum unpack_how {
	UNPACK_FILES, /* each member becomes a file in a directory */
	UNPACK_JOIN,  /* likewise, but consecutive members of the same name are concatenated */
	UNPACK_ONE,   /* all members are concatenated into one file */
	UNPACK_TAR,   /* the archive itself becomes a file */
};

struct unpacking;

/* Prepares the destination.  `path` must not exist or, if a directory is needed, may be an empty one; "-" is standard
 * output, for a single file.  FAIL_EXISTS: the file exists, or the directory is not empty. */
enum fail unpack_begin(const char *path, enum unpack_how how, struct unpacking **out, struct failure *why);
/* Extracts the archive from `fd`.  A file is renamed into place once complete.  FAIL_LATER: the archive is
 * truncated. */
enum fail unpack_run(struct unpacking *u, int fd, struct failure *why);
/* Frees `u`.  After a failure, removes the partial file and keeps the complete ones. */
void unpack_end(struct unpacking **u);

#endif
