#include "import/sources/eml_file.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "import/sources/decompress.h"
#include "import/sources/folders.h"
#include "import/sources/keywords.h"
#include "import/sources/mbox_format.h"
#include "import/sources/mbox_separator.h"
#include "import/sources/message_read.h"
#include "import/sources/recode.h"
#include "import/sources/sniff.h"
#include "lib/base/limits.h"
#include "lib/base/units.h"
#include "mailbox/message.h"
#include "mime/field.h"

#include "lib/base/banned.h"

#define COMPOUND_FILE VIEW("\xd0\xcf\x11\xe0") /* the magic of Outlook and old Office files */

bool eml_file_has_suffix(struct view name)
{
	return folders_has_suffix(name, VIEW(".eml")) || folders_has_suffix(name, VIEW(".emlx")) ||
	       folders_has_suffix(name, VIEW(".msg"));
}

void eml_metadata_init(struct eml_metadata *l)
{
	*l = (struct eml_metadata){ 0 };
	buf_init(&l->keywords, KEYWORDS_MESSAGE_MAX * (KEYWORD_LEN_MAX + 1));
}

void eml_metadata_finish(struct eml_metadata *l)
{
	buf_finish(&l->keywords);
}

/* Content. --------------------------------------------------------------------------------------------------------- */

static enum fail too_long(const char *path, size_t max, struct failure *why)
{
	return fail_with(why, FAIL_REFUSED, "%s: larger than %s", path, units_size(max).s);
}

static enum fail read_spooled(const struct spooled *file, struct buf *out, struct failure *why)
{
	const size_t len = file->end - file->at;
	uint8_t *to = buf_reserve(out, len);

	if (len > 0 && !to)
		return too_long(file->path, MESSAGE_LEN_MAX, why);
	if (mail_file_read(&file->file, to, len, file->at) != (ssize_t)len)
		return fail_with(why, FAIL_LATER, "cannot read the unpacked copy of %s", file->path);
	out->len += len;
	return FAIL_NONE;
}

/* Reads the bytes of a file, decompressed if need be. */
static enum fail read_file(const char *path, struct buf *out, int64_t *time, struct failure *why)
{
	uint8_t head[SNIFF_LEN];
	struct stat status = { 0 };
	enum fail f;
	int fd = open(path, O_RDONLY | O_CLOEXEC);

	if (fd < 0)
		return fail_errno(why, errno, "cannot open %s", path);
	(void)fstat(fd, &status);
	*time = status.st_mtim.tv_sec;
	if (packing_of(sniff_range(&(struct mail_file){ .fd = fd }, 0, UINT64_MAX, head)) == PACKING_COMPRESSED)
		f = octets_read(fd, path, out, why);
	else
		f = message_read_raw_file(path, out, why);
	close(fd);
	return f;
}

/* Appends the file as UTF-8 if it is in UTF-16, and with CRLF. */
static enum fail put_text(struct view file, const char *path, struct buf *out, struct failure *why)
{
	struct buf text;

	if (view_starts(file, COMPOUND_FILE))
		return fail_with(why, FAIL_REFUSED, "%s is in Outlook's own format; save it from Outlook as .eml",
				 path);
	buf_init(&text, SIZE_MAX);
	recode(file, &text);
	line_ends_put(&(struct line_ends){ .out = out }, buf_view(&text));
	buf_finish(&text);
	return buf_fits(out) ? FAIL_NONE : too_long(path, out->max, why);
}

/* Strips what precedes the first header field and is not part of the message. */
static struct view without_wrapping(struct view message)
{
	message = without_preamble(message);
	(void)mbox_skip_first_separator(&message);
	return message;
}

/* Apple Mail. ------------------------------------------------------------------------------------------------------ */

static bool read_number(struct view list, struct view key, uint64_t *out)
{
	size_t at = view_search(list, 0, key);
	struct view rest = at == SIZE_MAX ? VIEW_NONE : view_from(list, at + key.len);

	view_cut(&rest, '>'); /* of <integer> or <real> */
	rest = view_cut(&rest, '<');
	return view_decimal(view_cut(&rest, '.'), UINT64_MAX, out);
}

static void read_list(struct eml_metadata *l, struct view list)
{
	static const struct {
		unsigned bit, flag;
	} known[] = { { 0, FLAG_SEEN }, { 2, FLAG_ANSWERED }, { 4, FLAG_FLAGGED }, { 6, FLAG_DRAFT } };
	uint64_t bits, date;

	if (read_number(list, VIEW("<key>date-received</key>"), &date) && date < INT64_MAX)
		l->date = (int64_t)date;
	if (!read_number(list, VIEW("<key>flags</key>"), &bits))
		return;
	l->flags = 0;
	for (size_t i = 0; i < sizeof(known) / sizeof(known[0]); i++)
		if (bits >> known[i].bit & 1)
			l->flags |= known[i].flag;
	if (bits >> 8 & 1)
		keyword_put(&l->keywords, VIEW("$Forwarded"));
}

/* The message is between a line with a number and the property list.  Its own text may contain such a list too. */
static enum fail unwrap_apple(struct eml_metadata *l, const char *path, struct view *message, struct failure *why)
{
	static const struct view begin = VIEW("<?xml version=");
	struct view first, list;
	size_t at = SIZE_MAX, next = 0;
	uint64_t number;

	first = view_cut(message, '\n');
	first.len -= first.len > 0;
	for (; (next = view_search(*message, next, begin)) != SIZE_MAX; next++)
		at = next;
	list = at == SIZE_MAX ? VIEW_NONE : view_from(*message, at);
	if (!view_decimal(view_trim(first), UINT64_MAX, &number) || view_search(list, 0, VIEW("<plist")) == SIZE_MAX)
		return fail_with(why, FAIL_CORRUPT, "%s: damaged, the beginning or the end is missing", path);
	*message = view_sub(*message, 0, at);
	read_list(l, list);
	return FAIL_NONE;
}

/* Reading a message. ----------------------------------------------------------------------------------------------- */

static void read_notes(struct eml_metadata *l, struct view header)
{
	struct mbox_metadata notes;

	mbox_metadata_init(&notes);
	mbox_metadata_read(&notes, header);
	if (notes.has_flags)
		l->flags = notes.flags;
	if (notes.date != INT64_MIN)
		l->date = notes.date;
	keyword_put_all(&l->keywords, buf_view(&notes.keywords));
	mbox_metadata_finish(&notes);
}

static enum fail unwrap(struct eml_metadata *l, const char *path, struct view *message, struct failure *why)
{
	bool is_apple = folders_has_suffix(view_str(path), VIEW(".emlx"));
	struct view whole = *message;
	struct field field;
	size_t at = 0;

	if (folders_has_suffix(view_str(path), VIEW(".partial.emlx")))
		return fail_with(why, FAIL_REFUSED,
				 "%s is missing its attachments; export the mailbox in Apple Mail, and import the "
				 "export as mbox",
				 path);
	*message = without_wrapping(whole);
	if (!field_next(*message, &at, &field) || (field.name.len == 0 && !is_apple))
		return fail_with(why, FAIL_REFUSED, "%s is not a message: it does not begin with a header", path);
	read_notes(l, view_sub(*message, 0, MIME_HEADER_MAX));
	return is_apple ? unwrap_apple(l, path, message, why) : FAIL_NONE;
}

enum fail eml_file_read(struct eml_metadata *l, const char *path, const struct spooled *spooled, struct buf *out,
			struct failure *why)
{
	struct buf file, text;
	struct view message;
	enum fail f;

	buf_init(&file, 2 * (size_t)MESSAGE_LEN_MAX); /* it may be in UTF-16 */
	buf_init(&text, out->max);
	buf_clear(&l->keywords);
	l->flags = FLAG_SEEN;
	l->date = spooled ? spooled->time : 0;
	f = spooled ? read_spooled(spooled, &file, why) : read_file(path, &file, &l->date, why);
	if (f == FAIL_NONE)
		f = put_text(buf_view(&file), path, &text, why);
	buf_finish(&file);
	message = buf_view(&text);
	if (f == FAIL_NONE)
		f = unwrap(l, path, &message, why);
	if (f == FAIL_NONE)
		buf_put(out, message);
	if (f == FAIL_NONE && !buf_fits(out))
		f = too_long(path, out->max, why);
	buf_finish(&text);
	return f;
}
