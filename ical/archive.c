#include "ical/archive.h"

#include <archive.h>

#include "lib/base/text.h"
#include "mime/parse_task.h"

#include "lib/base/banned.h"

/* What an archive may unpack to: so many bytes, and so many more for each of its own.  Ours, and within what a helper
 * may answer. */
#define UNPACKED_BASE   (11u << 20)
#define UNPACKED_GROWTH 6u
#define CHUNK_LEN       16384u

enum unpacking { UNPACKED, UNPACKED_TOO_LARGE, UNPACKED_DAMAGED };

bool ical_is_archive(struct view file)
{
	return view_starts(file, VIEW("PK\x03\x04"));
}

/* The helper's side. ----------------------------------------------------------------------------------------------- */

/* Other methods than deflate let the file choose how much memory it takes. */
static bool has_usual_method(struct archive *zip)
{
	const char *format = archive_format_name(zip);

	return strstr(format, "(deflation)") || strstr(format, "(uncompressed)");
}

/* Members are known by how they begin, since their names may be in any charset.  Others are not read to their end. */
static enum unpacking read_member(struct archive *zip, struct view first_line, struct buf *out)
{
	uint8_t chunk[CHUNK_LEN];
	la_ssize_t len = -1;
	bool is_wanted = true;
	struct buf member;
	enum unpacking result;

	buf_init(&member, out->max);
	while (is_wanted && buf_fits(&member) && has_usual_method(zip) &&
	       (len = archive_read_data(zip, chunk, sizeof(chunk))) > 0) {
		buf_put(&member, view_of(chunk, (size_t)len));
		is_wanted =
			member.len < CHUNK_LEN || view_starts_nocase(text_without_bom(buf_view(&member)), first_line);
	}
	if (view_starts_nocase(text_without_bom(buf_view(&member)), first_line))
		packet_put_bytes(out, buf_view(&member));
	result = len < 0 ? UNPACKED_DAMAGED : buf_fits(&member) && buf_fits(out) ? UNPACKED : UNPACKED_TOO_LARGE;
	buf_finish(&member);
	return result;
}

static void serve_archive(struct packet_reader *arguments, struct view input, struct buf *answer)
{
	const struct view first_line = packet_bool(arguments) ? VIEW("BEGIN:VCALENDAR") : VIEW("BEGIN:VCARD");
	struct archive *zip = archive_read_new();
	enum unpacking result = UNPACKED_DAMAGED;
	struct archive_entry *entry;
	struct buf members;
	int status;

	buf_init(&members, UNPACKED_BASE + UNPACKED_GROWTH * input.len);
	if (zip && archive_read_support_format_zip(zip) == ARCHIVE_OK &&
	    archive_read_open_memory(zip, input.at, input.len) == ARCHIVE_OK)
		result = UNPACKED;
	while (result == UNPACKED && (status = archive_read_next_header(zip, &entry)) != ARCHIVE_EOF)
		result = status >= ARCHIVE_WARN ? read_member(zip, first_line, &members) : UNPACKED_DAMAGED;
	packet_put_u32(answer, result);
	if (result == UNPACKED)
		buf_put(answer, buf_view(&members));
	buf_finish(&members);
	(void)archive_read_free(zip);
}

static void check_archive(struct packet_reader *, struct view, struct packet_reader *answer)
{
	(void)packet_u32(answer, UNPACKED_DAMAGED);
	while (answer->rest.len > 0 && !answer->is_malformed)
		(void)packet_bytes(answer, UINT32_MAX);
}

const struct parse_handler parse_handler_archive = { serve_archive, check_archive };

/* The node's side. ------------------------------------------------------------------------------------------------- */

enum fail ical_unpack(struct view archive, bool wants_calendars, struct buf *out, struct failure *why)
{
	enum fail f = FAIL_NONE;
	enum unpacking result;
	struct parse_call c;

	parse_call_init(&c, PARSE_ARCHIVE, archive);
	packet_put_u32(&c.arguments, wants_calendars);
	if (parsers_are_isolated()) {
		f = parse_call_run(&c);
	} else {
		serve_archive(&(struct packet_reader){ buf_view(&c.arguments) }, archive, &c.answer);
		c.reader = (struct packet_reader){ buf_view(&c.answer) };
	}
	result = f == FAIL_NONE ? packet_u32(&c.reader, UNPACKED_DAMAGED) : UNPACKED_DAMAGED;
	if (f != FAIL_NONE && f != FAIL_CORRUPT)
		f = fail_with(why, FAIL_LATER, "no helper process is available to unpack the archive; try again later");
	else if (result == UNPACKED_DAMAGED)
		f = fail_with(why, FAIL_REFUSED,
			      "the archive is damaged or encrypted; unpack it, and import its files");
	else if (result == UNPACKED_TOO_LARGE)
		f = fail_with(why, FAIL_REFUSED, "the archive holds too much; unpack it, and import its files");
	else if (c.reader.rest.len == 0)
		f = fail_with(why, FAIL_REFUSED, "the archive has no %s file", wants_calendars ? ".ics" : ".vcf");
	else
		buf_put(out, c.reader.rest);
	parse_call_finish(&c);
	return f;
}
