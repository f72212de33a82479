/* import/sources/decompress.c - compressed files and archives, by libarchive (decompress.h).
 *
 * libarchive's gzip filter does not verify the CRC, so a damaged message would pass as sound.  For gzip, zlib
 * decompresses and libarchive reads the result.
 *
 * libarchive has no memory limit.  It allocates whatever dictionary xz, LZMA, PPMd or zstd data asks for, so an
 * untrusted file may use only deflate.  It also keeps all that it reads for a header, such as a ZIP archive's central
 * directory, so the callbacks limit that input. */
#include "import/sources/decompress.h"

#include <archive.h>
#include <archive_entry.h>
#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <locale.h>
#include <unistd.h>
#include <zlib.h>

#include "lib/base/buf.h"
#include "lib/base/mem.h"
#include "mime/text.h"

#include "lib/base/banned.h"

#define PIECE_LEN    (64u << 10) /* bytes that are read at a time; ours */
#define TAR_MAGIC_AT 257u
#define HEAD_LEN     512u /* for packing_of */
#define GZIP_MAGIC   VIEW("\x1f\x8b")
#define ZIP_MAGIC    VIEW("PK\3\4")

/* Bytes that may be read for one header of an untrusted file; ours. */
#define ZIP_HEADER_MAX (16u << 20) /* the first includes the central directory */
#define TAR_HEADER_MAX (2u << 20)

struct unpacker {
	const char *path;
	int fd;
	bool is_untrusted;
	bool has_member;    /* whose content precedes the next header */
	int64_t input_left; /* bytes that libarchive may still read; negative: it has asked for more */
	struct archive *reader;
	bool is_zip;
	gzFile gzip;     /* NULL: libarchive reads the file itself */
	locale_t utf8;   /* libarchive converts names to the charset of the thread's locale */
	struct buf name; /* of the current member */
	uint8_t input[PIECE_LEN], piece[PIECE_LEN];
};

/* "BZh" could also begin a line of text, so check for the block or end-of-stream magic after the level. */
static bool is_bzip2(struct view head)
{
	const struct view block = view_sub(head, 4, 6);

	return view_starts(head, VIEW("BZh")) &&
	       (view_equal(block, VIEW("1AY&SY")) || view_equal(block, VIEW("\x17\x72\x45\x38\x50\x90")));
}

enum packing packing_of(struct view head)
{
	const struct view tar = view_from(head, TAR_MAGIC_AT);

	if (view_starts(head, GZIP_MAGIC) || is_bzip2(head) || view_starts(head, VIEW("\xfd\x37zXZ")) ||
	    view_starts(head, VIEW("\x28\xb5\x2f\xfd")))
		return PACKING_COMPRESSED;
	if (view_starts(head, ZIP_MAGIC) || view_starts(tar, VIEW("ustar\0")) || view_starts(tar, VIEW("ustar  \0")))
		return PACKING_ARCHIVE;
	return PACKING_NONE;
}

static enum fail damaged(const struct unpacker *u, struct failure *why)
{
	const char *cause = archive_error_string(u->reader);

	if (u->input_left < 0)
		return fail_with(why, FAIL_FULL, "%s has too many files, or a header that is too long", u->path);
	return fail_with(why, FAIL_CORRUPT, "%s: damaged or unsupported, and cannot be unpacked: %s", u->path,
			 cause ? cause : "unknown error");
}

static enum fail refuse_compression(const struct unpacker *u, struct failure *why)
{
	return fail_with(why, FAIL_REFUSED,
			 "%s uses an unsupported compression method; pack it as standard ZIP or gzip", u->path);
}

static la_ssize_t gunzip(struct archive *reader, void *unpacker, const void **bytes)
{
	struct unpacker *u = unpacker;
	int len = gzread(u->gzip, u->input, sizeof(u->input)), status = Z_OK;

	(void)gzerror(u->gzip, &status);
	*bytes = u->input;
	if (status == Z_OK)
		return len;
	archive_set_error(reader, EILSEQ, status == Z_BUF_ERROR ? "the file is truncated" : "bad gzip data");
	return -1;
}

static la_ssize_t read_plain(struct archive *reader, struct unpacker *u, const void **bytes)
{
	const ssize_t len = read(u->fd, u->input, sizeof(u->input));

	if (len < 0)
		archive_set_error(reader, errno, "read error");
	*bytes = u->input;
	return len;
}

static la_ssize_t read_input(struct archive *reader, void *unpacker, const void **bytes)
{
	struct unpacker *u = unpacker;
	const la_ssize_t len = u->gzip ? gunzip(reader, u, bytes) : read_plain(reader, u, bytes);

	if (len > 0)
		u->input_left -= len;
	return u->input_left < 0 ? -1 : len;
}

static la_int64_t seek_input(struct archive *reader, void *unpacker, la_int64_t offset, int whence)
{
	const off_t at = lseek(((struct unpacker *)unpacker)->fd, offset, whence);

	(void)reader;
	return at < 0 ? ARCHIVE_FATAL : at;
}

static void choose_formats(struct unpacker *u, enum packing depth)
{
	if (u->is_zip) { /* by its central directory, which a truncated download lacks */
		(void)archive_read_support_format_zip_seekable(u->reader);
		return;
	}
	if (!u->is_untrusted) {
		(void)archive_read_support_filter_bzip2(u->reader);
		(void)archive_read_support_filter_xz(u->reader);
		(void)archive_read_support_filter_zstd(u->reader);
	}
	(void)archive_read_support_format_raw(u->reader);
	(void)archive_read_support_format_empty(u->reader);
	if (depth == PACKING_ARCHIVE)
		(void)archive_read_support_format_tar(u->reader);
}

static enum fail open_gzip(struct unpacker *u, int fd, struct failure *why)
{
	int copy = fcntl(fd, F_DUPFD_CLOEXEC, 0); /* gzclose closes it */

	if (copy < 0)
		return fail_errno(why, errno, "cannot read %s", u->path);
	u->gzip = gzdopen(copy, "r");
	assert(u->gzip);
	return archive_read_open(u->reader, u, NULL, read_input, NULL) == ARCHIVE_OK ? FAIL_NONE : damaged(u, why);
}

static int open_file(struct unpacker *u)
{
	if (!u->is_untrusted)
		return archive_read_open_fd(u->reader, u->fd, PIECE_LEN);
	if (u->is_zip)
		(void)archive_read_set_seek_callback(u->reader, seek_input);
	return archive_read_open(u->reader, u, NULL, read_input, NULL);
}

static enum fail open_reader(struct unpacker *u, int fd, enum packing depth, struct failure *why)
{
	const ssize_t len = pread(fd, u->piece, HEAD_LEN, 0);
	const struct view head = view_of(u->piece, len > 0 ? (size_t)len : 0);

	u->is_zip = depth == PACKING_ARCHIVE && view_starts(head, ZIP_MAGIC);
	choose_formats(u, depth);
	if (view_starts(head, GZIP_MAGIC))
		return open_gzip(u, fd, why);
	if (u->is_untrusted && packing_of(head) == PACKING_COMPRESSED)
		return refuse_compression(u, why);
	if (open_file(u) == ARCHIVE_OK)
		return FAIL_NONE;
	if (!u->is_zip)
		return damaged(u, why);
	return fail_with(why, FAIL_CORRUPT, "%s: the ZIP archive is truncated; download or copy it again", u->path);
}

static enum fail open_unpacker(int fd, const char *path, enum packing depth, bool is_untrusted, struct unpacker **out,
			       struct failure *why)
{
	struct unpacker *u = mem_zalloc(sizeof(*u));
	enum fail f;

	u->path = path;
	u->fd = fd;
	u->is_untrusted = is_untrusted;
	u->input_left = INT64_MAX;
	u->reader = archive_read_new();
	assert(u->reader);
	if (depth == PACKING_ARCHIVE)
		u->utf8 = newlocale(LC_CTYPE_MASK, "C.UTF-8", (locale_t)0);
	buf_init(&u->name, SIZE_MAX);
	f = open_reader(u, fd, depth, why);
	if (f == FAIL_NONE)
		*out = u;
	else
		unpacker_close(&u);
	return f;
}

enum fail unpacker_open(int fd, const char *path, enum packing depth, struct unpacker **out, struct failure *why)
{
	return open_unpacker(fd, path, depth, false, out, why);
}

enum fail unpacker_open_untrusted(int fd, const char *path, struct unpacker **out, struct failure *why)
{
	return open_unpacker(fd, path, PACKING_ARCHIVE, true, out, why);
}

/* A ZIP archive may use UTF-8 without declaring it.  Otherwise it uses a DOS code page; 850 is that of Western Europe,
 * and has the letters of 437 in the same places. */
static void put_name(struct unpacker *u, struct view name)
{
	if (u->is_zip && !view_is_utf8(name))
		text_to_utf8(VIEW("IBM850"), name, &u->name);
	else
		buf_put(&u->name, name);
}

/* Skips the previous member first, so that its content does not count as header. */
static int next_header(struct unpacker *u, struct archive_entry **entry)
{
	int status;

	if (!u->is_untrusted)
		return archive_read_next_header(u->reader, entry);
	if (u->has_member && archive_read_data_skip(u->reader) == ARCHIVE_FATAL)
		return ARCHIVE_FATAL;
	u->has_member = true;
	u->input_left = u->is_zip ? ZIP_HEADER_MAX : TAR_HEADER_MAX;
	status = archive_read_next_header(u->reader, entry);
	if (u->input_left < 0)
		return ARCHIVE_FATAL;
	u->input_left = INT64_MAX;
	return status;
}

/* libarchive tells a ZIP member's compression method only in the name of the format: "ZIP 2.0 (deflation)". */
static bool is_stored_or_deflated(const struct unpacker *u)
{
	const char *format = archive_format_name(u->reader);

	return strstr(format, "(deflation)") || strstr(format, "(uncompressed)");
}

/* ARCHIVE_WARN: the name could not be converted, and comes as it is stored. */
static int read_header(struct unpacker *u, struct archive_entry **entry, const char **name)
{
	const locale_t before = uselocale(u->utf8);
	int status;

	do
		status = next_header(u, entry);
	while (status == ARCHIVE_OK && archive_entry_filetype(*entry) == AE_IFDIR);
	*name = status == ARCHIVE_OK || status == ARCHIVE_WARN ? archive_entry_pathname(*entry) : NULL;
	(void)uselocale(before);
	return status;
}

/* The gzip checksum follows the end of the tar archive. */
static enum fail read_to_end(struct unpacker *u, struct failure *why)
{
	const void *bytes;
	la_ssize_t len = 0;

	while (u->gzip && (len = gunzip(u->reader, u, &bytes)) > 0)
		continue;
	return len < 0 ? damaged(u, why) : fail_with(why, FAIL_NOTFOUND, "%s has no more members", u->path);
}

enum fail unpacker_next(struct unpacker *u, struct unpacker_member *out, struct failure *why)
{
	struct archive_entry *entry;
	const char *name;

	if (read_header(u, &entry, &name) == ARCHIVE_EOF)
		return read_to_end(u, why);
	if (!name)
		return damaged(u, why);
	if (archive_entry_is_encrypted(entry))
		return fail_with(why, FAIL_CORRUPT, "%s is encrypted: unpack it, and import the result", u->path);
	if (u->is_untrusted && u->is_zip && !is_stored_or_deflated(u))
		return refuse_compression(u, why);
	buf_clear(&u->name);
	if (archive_format(u->reader) != ARCHIVE_FORMAT_RAW)
		put_name(u, view_str(name));
	*out = (struct unpacker_member){
		.name = buf_view(&u->name),
		.time = archive_entry_mtime(entry),
		.is_link = archive_entry_filetype(entry) != AE_IFREG || archive_entry_hardlink(entry),
	};
	return FAIL_NONE;
}

enum fail unpacker_read(struct unpacker *u, struct view *out, struct failure *why)
{
	la_ssize_t len = archive_read_data(u->reader, u->piece, sizeof(u->piece));

	if (len < 0)
		return damaged(u, why);
	*out = view_of(u->piece, (size_t)len);
	return FAIL_NONE;
}

void unpacker_close(struct unpacker **at)
{
	struct unpacker *u = *at;

	*at = NULL;
	if (!u)
		return;
	(void)archive_read_free(u->reader);
	if (u->gzip)
		(void)gzclose(u->gzip);
	if (u->utf8)
		freelocale(u->utf8);
	buf_finish(&u->name);
	mem_free(u);
}
