/* A file that a user uploads for import: an mbox, a Google Takeout export, a message, or an archive of them.
 *
 * After the byte 'z' or 't', the input is packed as ZIP or tar first, because the fuzzer cannot get past their
 * checksums: each section is a member, with its name in the first line.  After any other byte, the input is the file.
 */
#include <archive.h>
#include <archive_entry.h>
#include <sys/mman.h>
#include <unistd.h>

#include "import/sources/upload.h"
#include "lib/base/mem.h"
#include "mime/mime.h"
#include "tests/fuzz/fuzz.h"

#include "lib/base/banned.h"

#define UNPACKED_MAX (1u << 20)

int LLVMFuzzerInitialize(int *argc, char ***argv)
{
	(void)argc;
	(void)argv;
	mime_init();
	return 0;
}

static void write_archive(int fd, struct view members, bool as_zip)
{
	struct archive *a = archive_write_new();

	assert((as_zip ? archive_write_set_format_zip(a) : archive_write_set_format_gnutar(a)) == ARCHIVE_OK);
	assert(archive_write_open_fd(a, fd) == ARCHIVE_OK);
	while (members.len > 0) {
		struct archive_entry *entry = archive_entry_new();
		struct view content = fuzz_take_section(&members);
		char *name = mem_str(view_cut(&content, '\n'));

		archive_entry_set_pathname(entry, name[0] ? name : "unnamed");
		archive_entry_set_filetype(entry, AE_IFREG);
		archive_entry_set_size(entry, (la_int64_t)content.len);
		if (archive_write_header(a, entry) >= ARCHIVE_WARN && content.len > 0)
			(void)archive_write_data(a, content.at, content.len);
		archive_entry_free(entry);
		mem_free(name);
	}
	(void)archive_write_free(a);
}

static void read_messages(struct import_source *s, struct buf *content)
{
	struct import_source_message m;
	struct failure why;
	enum fail f;

	while ((f = import_source_next_message(s, &m, &why)) != FAIL_NOTFOUND && f != FAIL_FULL) {
		if (f != FAIL_NONE)
			continue;
		while (m.keywords.len > 0)
			assert(keyword_is_valid(view_cut(&m.keywords, ' ')));
		buf_clear(content);
		(void)!import_source_read(s, &m, content, &why);
	}
}

static void read_mailboxes(struct import_source *s)
{
	struct import_source_mailbox mailbox;
	struct failure why;
	struct buf content;
	enum fail f;

	buf_init(&content, UNPACKED_MAX);
	while ((f = import_source_next_mailbox(s, &mailbox, &why)) != FAIL_NOTFOUND && f != FAIL_FULL) {
		if (f != FAIL_NONE)
			continue;
		assert(mailbox.name.len > 0 && view_is_utf8(mailbox.name));
		read_messages(s, &content);
	}
	buf_finish(&content);
}

static bool never(void *ctx)
{
	(void)ctx;
	return false;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
	struct view input = view_of(data, len);
	const uint8_t kind = fuzz_take_byte(&input);
	struct import_upload upload = { .fd = memfd_create("upload", MFD_CLOEXEC),
					.name = kind == 'e' ? "mail.eml" : "mail",
					.time = FUZZ_NOW_S,
					.directory = "/tmp",
					.unpacked_max = UNPACKED_MAX,
					.is_cancelled = never };
	struct import_source *source = NULL;
	struct failure why;

	if (kind == 'z' || kind == 't')
		write_archive(upload.fd, input, kind == 'z');
	else
		assert(write(upload.fd, input.at, input.len) == (ssize_t)input.len);
	upload.len = (uint64_t)lseek(upload.fd, 0, SEEK_CUR);
	assert(lseek(upload.fd, 0, SEEK_SET) == 0);
	if (import_source_open_upload(&upload, &source, &why) == FAIL_NONE)
		read_mailboxes(source);
	import_source_close(&source);
	(void)close(upload.fd);
	return 0;
}
