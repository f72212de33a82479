/* admin/export/zip_write.c - streams a ZIP archive (zip_write.h).
 *
 * The output callback cannot fail, so libarchive fails only for lack of memory or by a bug of ours: both assert. */
#include "admin/export/zip_write.h"

#include <archive.h>
#include <archive_entry.h>
#include <assert.h>

#include "lib/base/banned.h"

#define BLOCK_LEN (64 << 10) /* bytes of output at a time; ours */

static void check(int status)
{
	assert(status >= ARCHIVE_WARN);
}

static la_ssize_t send_block(struct archive *archive, void *writer, const void *bytes, size_t len)
{
	struct command_ctx *ctx = ((struct zip_writer *)writer)->ctx;

	(void)archive;
	if (ctx)
		ctx->out(ctx, view_of(bytes, len));
	return (la_ssize_t)len;
}

void zip_init(struct zip_writer *z, struct command_ctx *ctx)
{
	*z = (struct zip_writer){ .ctx = ctx,
				  .archive = archive_write_new(),
				  .utf8 = newlocale(LC_CTYPE_MASK, "C.UTF-8", (locale_t)0) };
	assert(z->archive);
	check(archive_write_set_format_zip(z->archive));
	check(archive_write_set_format_option(z->archive, "zip", "compression-level", "1"));
	check(archive_write_set_bytes_per_block(z->archive, BLOCK_LEN));
	check(archive_write_set_bytes_in_last_block(z->archive, 1));
	check(archive_write_open(z->archive, z, NULL, send_block, NULL));
}

void zip_file(struct zip_writer *z, struct view name)
{
	const locale_t before = uselocale(z->utf8);
	struct archive_entry *entry = archive_entry_new();
	char *path = mem_str(name);

	assert(entry);
	archive_entry_set_pathname(entry, path);
	archive_entry_set_mode(entry, AE_IFREG | 0600);
	archive_entry_set_mtime(entry, clock_unix_s(z->ctx->host->clock), 0);
	check(archive_write_header(z->archive, entry));
	archive_entry_free(entry);
	mem_free(path);
	(void)uselocale(before);
}

void zip_put(struct zip_writer *z, struct view bytes)
{
	const la_ssize_t written = bytes.len > 0 ? archive_write_data(z->archive, bytes.at, bytes.len) : 0;

	assert(written == (la_ssize_t)bytes.len);
}

void zip_end(struct zip_writer *z)
{
	check(archive_write_close(z->archive));
}

void zip_finish(struct zip_writer *z)
{
	z->ctx = NULL; /* archive_write_free would end an unfinished archive as if it were complete */
	check(archive_write_free(z->archive));
	if (z->utf8)
		freelocale(z->utf8);
	*z = (struct zip_writer){ 0 };
}
