/* admin/export/download.h - a user's mail as one ZIP archive, for a download in the browser. */
#ifndef ADMIN_EXPORT_DOWNLOAD_H
#define ADMIN_EXPORT_DOWNLOAD_H

#include "replicate/cluster/host.h"

#define EXPORT_OMISSIONS_FILE "MISSING.txt"

struct download_sink {
	void (*put)(void *ctx, struct view bytes);
	bool (*is_closed)(void *ctx);
	void *ctx;
};

/* Writes the archive to the sink: an mbox for each mailbox, laid out as in Thunderbird, and a file for each
 * calendar and address book.  What cannot be read is listed in a last file, EXPORT_OMISSIONS_FILE.  Blocks.  After a
 * failure the archive has no end. `keys` open sealed mail; may be NULL. */
enum fail export_download(struct node_host *host, struct download_sink sink, const char *user, struct seal_keys *keys,
			  struct failure *why);

#endif
