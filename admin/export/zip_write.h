/* admin/export/zip_write.h - streams a ZIP archive as the output of a command.  libarchive writes the format.  The size
 * of a file need not be known in advance, and may exceed 4 GiB. */
#ifndef ADMIN_EXPORT_ZIP_WRITE_H
#define ADMIN_EXPORT_ZIP_WRITE_H

#include <locale.h>

#include "admin/command.h"

struct zip_writer {
	struct command_ctx *ctx;
	struct archive *archive;
	locale_t utf8; /* libarchive takes names to be in the charset of the thread's locale */
};

/* ctx->out must return on the thread that called it. */
void zip_init(struct zip_writer *z, struct command_ctx *ctx);
/* Begins a file, whose content follows by zip_put.  The name is in UTF-8. */
void zip_file(struct zip_writer *z, struct view name);
void zip_put(struct zip_writer *z, struct view bytes);
/* Writes the central directory.  Without it, a reader knows that the archive is truncated. */
void zip_end(struct zip_writer *z);
/* Frees memory, and writes nothing. */
void zip_finish(struct zip_writer *z);

#endif
