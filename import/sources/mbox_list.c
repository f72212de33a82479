#include "import/sources/mbox_list.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdckdint.h>
#include <sys/stat.h>
#include <unistd.h>
#include <xxhash.h>

#include "import/sources/fence.h"
#include "import/sources/gmail_labels.h"
#include "import/sources/keywords.h"
#include "import/sources/lines.h"
#include "import/sources/mbox_format.h"
#include "import/sources/mbox_separator.h"
#include "import/sources/recode.h"
#include "import/sources/sniff.h"
#include "import/sources/source.h"
#include "lib/base/array.h"
#include "lib/base/limits.h"
#include "lib/base/units.h"

#include "lib/base/banned.h"

#define FIELDS_MAX (1u << 20)  /* bytes of header fields that are examined per message; ours */
#define KEY_LEN    32u         /* bytes of a digest as text */
#define PIECE_LEN  (64u << 10) /* bytes that are recoded at a time; ours */

/* Classifying a message's lines. ----------------------------------------------------------------------------------- */

struct parts {
	bool begun;            /* a line has been seen */
	bool of_takeout;       /* see mbox_field_kind */
	bool in_body;          /* the empty line after the header has been seen */
	enum mbox_field field; /* the kind of the current header field */
	unsigned shape;        /* of enum mbox_shape */
	XXH3_state_t *digest;
	unsigned empty_lines; /* not yet in the digest, which omits trailing ones */
};

static void parts_init(struct parts *p)
{
	*p = (struct parts){ .digest = XXH3_createState() };
	assert(p->digest);
}

static void parts_finish(struct parts *p)
{
	XXH3_freeState(p->digest);
}

static void parts_begin(struct parts *p)
{
	*p = (struct parts){ .digest = p->digest };
	XXH3_128bits_reset(p->digest);
}

static void digest_line(struct parts *p, const struct line *line)
{
	if (line->begins)
		p->empty_lines++;
	if (line->text.len == 0)
		return;
	for (; p->empty_lines > 0; p->empty_lines--)
		XXH3_128bits_update(p->digest, "\n", 1);
	XXH3_128bits_update(p->digest, line->text.at, line->text.len);
}

/* Takes the next line.  False: it belongs to a header field that was added after delivery. */
static bool parts_take(struct parts *p, const struct line *line)
{
	if (!p->begun)
		p->of_takeout = mbox_is_takeout_field(line->text);
	p->begun = true;
	if (!p->in_body && line->begins && line->text.len == 0) {
		p->in_body = true;
		p->field = MBOX_FIELD_OTHER;
	} else if (!p->in_body && line->begins && line->text.at[0] != ' ' && line->text.at[0] != '\t') {
		p->field = mbox_field_kind(line->text, p->of_takeout);
		p->shape |= mbox_read_shape(line->text);
	}
	if (p->field == MBOX_FIELD_ADDED)
		return false;
	digest_line(p, line);
	return true;
}

static void parts_digest(const struct parts *p, uint64_t out[2])
{
	XXH128_hash_t digest = XXH3_128bits_digest(p->digest);

	out[0] = digest.high64;
	out[1] = digest.low64;
}

/* The pass through the file. --------------------------------------------------------------------------------------- */

struct pass {
	struct mbox_list *list;
	struct mbox_splitter splitter;
	struct parts parts;
	struct mbox_metadata notes;
	struct mbox_message now;
	struct buf fields;          /* input for mbox_metadata_read */
	unsigned begun;             /* messages begun, including pseudo-messages */
	uint64_t end;               /* of the message, if the next line begins another */
	uint64_t body_end;          /* as Content-Length says; 0: it ends where the next message begins */
	uint32_t last_uid, top_uid; /* of the preceding message; the highest ever assigned */
	bool no_more_uids;
	uint64_t line_number;
	uint64_t doubts, first_doubt; /* lines that are MBOX_LINE_DOUBTFUL, and the number of the first */
};

static bool begins_message(struct pass *p, const struct line *line, int64_t *date)
{
	enum mbox_line kind;

	p->line_number += line->begins;
	if (line->at < p->body_end)
		return false;
	if (p->body_end > 0) /* the length stands in for an empty line */
		(void)mbox_splitter_take(&p->splitter, &(struct line){ .begins = true }, date);
	kind = mbox_splitter_take(&p->splitter, line, date);
	if (kind == MBOX_LINE_DOUBTFUL && p->doubts++ == 0)
		p->first_doubt = p->line_number;
	return kind == MBOX_LINE_SEPARATOR;
}

/* True if a body can end at offset `at`: a line end and the next message follow, or the file ends. */
static bool is_end_of_body(const struct pass *p, uint64_t at)
{
	uint8_t room[SNIFF_LEN];
	struct view rest = at <= p->list->end ? sniff_range(&p->list->file, at - 1, p->list->end, room) : VIEW_NONE;
	unsigned ends = 0;

	if (rest.len == 0 || view_starts(rest, VIEW("\r\n")))
		return false; /* past the end of the file, or within a CRLF */
	if (rest.at[0] != '\n')
		rest = view_from(rest, 1);
	for (; ends < 3 && (view_starts(rest, VIEW("\n")) || view_starts(rest, VIEW("\r\n"))); ends++)
		view_cut(&rest, '\n');
	return rest.len == 0 || (ends > 0 && mbox_splitter_would_split(&p->splitter, rest));
}

static void end_header(struct pass *p, uint64_t body)
{
	int64_t end;

	mbox_metadata_read(&p->notes, buf_view(&p->fields));
	if (!ckd_add(&end, body, p->notes.length) && is_end_of_body(p, end))
		p->body_end = end;
}

/* A server assigns UIDs in file order.  A UID that does not fit came with a message copied from elsewhere; the server
 * will assign new UIDs to that message and all that follow. */
static uint32_t take_uid(struct pass *p)
{
	uint32_t uid = p->notes.uid;

	p->no_more_uids |= !p->list->uidvalidity || uid <= p->last_uid || uid > p->top_uid + 1;
	if (p->no_more_uids)
		return 0;
	p->last_uid = uid;
	if (uid > p->top_uid)
		p->top_uid = uid;
	return uid;
}

static void add(struct mbox_list *l, const struct mbox_message *m)
{
	ARRAY_RESERVE(l->at, l->n, l->room, 64);
	l->at[l->n++] = *m;
}

/* Applies the Gmail labels. */
static void take_labels(struct pass *p)
{
	struct gmail_place place;

	if (!p->parts.of_takeout)
		return;
	gmail_place_init(&place);
	gmail_place_read(&place, buf_view(&p->notes.labels));
	p->notes.flags |= place.flags;
	keyword_put_all(&p->notes.keywords, buf_view(&place.keywords));
	p->now.mailboxes = arena_copy(&p->list->arena, buf_view(&place.mailboxes));
	gmail_place_finish(&place);
}

static void end_message(struct pass *p)
{
	struct mbox_message *m = &p->now;
	bool is_first = p->begun == 1, is_internal;

	if (p->begun == 0)
		return;
	if (!p->parts.in_body)
		end_header(p, p->end);
	if (is_first) {
		p->list->uidvalidity = p->notes.uidvalidity;
		p->top_uid = p->notes.last_uid;
	}
	is_internal = is_first && p->notes.is_internal;
	m->len = (p->body_end ? p->body_end : p->end) - m->at;
	m->uid = is_internal ? 0 : take_uid(p);
	if (m->date == INT64_MIN)
		m->date = p->notes.date;
	take_labels(p);
	m->flags = p->notes.flags;
	m->shape = p->parts.shape;
	m->keywords = arena_copy(&p->list->arena, buf_view(&p->notes.keywords));
	import_upload_count(p->list->upload, sizeof(*m) + KEY_LEN + m->keywords.len + m->mailboxes.len);
	parts_digest(&p->parts, m->name.digest);
	if (m->len > 0 && !is_internal && !p->notes.is_expunged)
		add(p->list, m);
}

static void begin_message(struct pass *p, const struct line *line, int64_t date)
{
	p->now = (struct mbox_message){ .at = line->end, .date = date };
	p->begun++;
	p->body_end = 0;
	p->end = line->end;
	parts_begin(&p->parts);
	buf_clear(&p->fields);
	mbox_metadata_finish(&p->notes);
	mbox_metadata_init(&p->notes);
}

static void take_line(struct pass *p, const struct line *line)
{
	bool was_in_body = p->parts.in_body;

	parts_take(&p->parts, line);
	if (!was_in_body && p->parts.in_body)
		end_header(p, line->end);
	if (!p->parts.in_body && p->parts.field != MBOX_FIELD_OTHER) {
		buf_put(&p->fields, line->text);
		if (line->ends)
			buf_putc(&p->fields, '\n');
	}
	if (was_in_body && line->begins && view_starts(line->text, VIEW("From ")))
		p->list->is_unquoted = true;
	/* An empty line directly before the next separator is not part of this message. */
	p->end = was_in_body && line->begins && line->text.len == 0 ? line->at : line->end;
}

static enum fail take_lines(struct pass *p, struct lines *lines, struct failure *why)
{
	struct line line;
	int64_t date;

	while (lines_next(lines, &line)) {
		if (begins_message(p, &line, &date)) {
			const enum fail f = import_upload_check(p->list->upload, why);

			if (f != FAIL_NONE)
				return f;
			end_message(p);
			begin_message(p, &line, date);
		} else if (p->begun > 0) {
			take_line(p, &line);
		} else if (without_preamble(line.text).len > 0) {
			(void)fail_with(why, FAIL_REFUSED,
					"%s is not an mbox: it does not begin with a \"From …\" line", p->list->path);
			if (!p->list->upload)
				import_source_explain(p->list->path, false, why);
			return FAIL_REFUSED;
		}
	}
	if (lines->error != FAIL_NONE)
		return fail_with(why, lines->error, "%s", lines->why.text);
	end_message(p);
	return FAIL_NONE;
}

/* Keys. ------------------------------------------------------------------------------------------------------------ */

/* A message's key is derived from its content, since its offset can change. */
static void name_messages(struct mbox_list *l)
{
	struct digest_key **names = mem_array(l->n + 1, sizeof(*names));

	for (size_t i = 0; i < l->n; i++)
		names[i] = &l->at[i].name;
	digest_keys_assign(names, l->n, &l->arena);
	mem_free(names);
}

/* Reading the file. ------------------------------------------------------------------------------------------------ */

static void begin(struct mbox_list *l, const char *path)
{
	*l = (struct mbox_list){ .path = path, .file.fd = -1 };
	arena_init(&l->arena);
}

void mbox_list_finish(struct mbox_list *l)
{
	if (!l->path)
		return;
	arena_finish(&l->arena);
	mem_free(l->at);
	if (l->file.fd >= 0)
		close(l->file.fd);
	*l = (struct mbox_list){ 0 };
}

static void date_undated(struct mbox_list *l)
{
	for (size_t i = 0; i < l->n; i++)
		if (l->at[i].date == INT64_MIN)
			l->at[i].date = l->time;
}

static void note_doubts(const struct pass *p)
{
	struct buf note;

	if (p->doubts == 0)
		return;
	buf_init(&note, SIZE_MAX);
	buf_printf(&note, "%s:%" PRIu64 ": this \"From\" line is kept as text, although a header follows it",
		   p->list->path, p->first_doubt);
	if (p->doubts > 1)
		buf_printf(&note, " (%" PRIu64 " such lines)", p->doubts);
	p->list->note = arena_copy(&p->list->arena, buf_view(&note));
	buf_finish(&note);
}

/* Takes or releases the lock that excludes writers, or a half-written message would be imported as complete.  Where
 * locks are unsupported, other programs have none either. */
static void lock(const struct mbox_list *l, short kind)
{
	struct flock lock = { .l_type = kind, .l_whence = SEEK_SET };

	while (fcntl(l->file.fd, F_OFD_SETLKW, &lock) != 0 && errno == EINTR)
		continue;
}

static enum fail open_file(struct mbox_list *l, const struct spooled *spooled, struct failure *why)
{
	struct stat s;

	l->file = spooled ? spooled->file : (struct mail_file){ 0 };
	l->file.fd = spooled ? fcntl(spooled->file.fd, F_DUPFD_CLOEXEC, 0) : fence_open(AT_FDCWD, l->path);
	if (l->file.fd < 0 || fstat(l->file.fd, &s) != 0)
		return fail_errno(why, errno, "cannot open %s", l->path);
	l->begin = spooled ? spooled->at : 0;
	l->end = spooled ? spooled->end : UINT64_MAX;
	l->time = spooled ? spooled->time : s.st_mtim.tv_sec;
	return FAIL_NONE;
}

static enum fail spool_recoded(const struct mbox_list *l, struct recoder *r, struct spool *spool, struct failure *why)
{
	uint8_t piece[PIECE_LEN];
	enum fail f = FAIL_NONE;
	struct buf text;
	size_t used = 1;

	buf_init(&text, SIZE_MAX);
	for (uint64_t at = l->begin; f == FAIL_NONE && used > 0; at += used) {
		const ssize_t n =
			mail_file_read(&l->file, piece, l->end - at < PIECE_LEN ? l->end - at : PIECE_LEN, at);

		f = n < 0 ? fail_errno(why, errno, "cannot read %s", l->path) : spool_put(spool, buf_view(&text), why);
		buf_clear(&text);
		used = recoder_feed(r, view_of(piece, n > 0 ? (size_t)n : 0), &text);
	}
	recoder_finish(r, &text);
	if (f == FAIL_NONE)
		f = spool_put(spool, buf_view(&text), why);
	buf_finish(&text);
	return f;
}

/* A file in UTF-16 or with CR line ends is replaced by a converted copy. */
static enum fail recode_file(struct mbox_list *l, struct failure *why)
{
	uint8_t head[SNIFF_LEN];
	struct spool copy = { 0 };
	struct recoder recoder;
	enum fail f;

	if (!recoder_init(&recoder, sniff_range(&l->file, l->begin, l->end, head)))
		return FAIL_NONE;
	if (l->upload)
		copy = (struct spool){ .directory = l->upload->directory, .len_max = l->upload->unpacked_max };
	f = spool_recoded(l, &recoder, &copy, why);
	if (f != FAIL_NONE) {
		spool_finish(&copy);
		return f;
	}
	close(l->file.fd);
	l->file = copy.file;
	l->begin = 0;
	l->end = copy.len;
	return FAIL_NONE;
}

static enum fail read_list(struct mbox_list *l, struct failure *why)
{
	struct pass p = { .list = l };
	struct lines lines;
	enum fail f;

	parts_init(&p.parts);
	buf_init(&p.fields, FIELDS_MAX);
	mbox_metadata_init(&p.notes);
	lines_init(&lines, &l->file, l->path, l->begin, l->end);
	lock(l, F_RDLCK);
	f = take_lines(&p, &lines, why);
	lock(l, F_UNLCK);
	lines_finish(&lines);
	mbox_metadata_finish(&p.notes);
	buf_finish(&p.fields);
	parts_finish(&p.parts);
	if (f != FAIL_NONE)
		return f;
	l->uidnext = l->uidvalidity ? p.top_uid + 1 : 0;
	date_undated(l);
	note_doubts(&p);
	name_messages(l);
	return FAIL_NONE;
}

enum fail mbox_list_read(struct mbox_list *l, const struct folder *file, struct failure *why)
{
	enum fail f;

	mbox_list_finish(l);
	begin(l, file->path);
	l->upload = file->upload;
	f = file->unreadable ? fail_with(why, file->unreadable->class, "%s", file->unreadable->text)
			     : open_file(l, file->spooled, why);
	if (f == FAIL_NONE)
		f = recode_file(l, why);
	if (f == FAIL_NONE)
		f = read_list(l, why);
	if (f != FAIL_NONE)
		l->n = 0;
	return f;
}

static struct view line_end(const struct mbox_message *m)
{
	return m->shape & MBOX_SHAPE_LF ? VIEW("\n") : VIEW("\r\n");
}

static void put_line(const struct mbox_list *l, const struct mbox_message *m, const struct parts *parts,
		     const struct line *line, struct buf *out)
{
	size_t added = 0;

	if (line->begins && !l->is_unquoted && mbox_is_quoted(line->text))
		added = 1;
	else if (line->begins && !parts->in_body && view_starts(line->text, VIEW(MBOX_ORIGINAL_PREFIX)))
		added = sizeof(MBOX_ORIGINAL_PREFIX) - 1;
	buf_put(out, view_from(line->text, added));
	if (line->ends)
		buf_put(out, line_end(m));
}

/* Removes the line ends that the export added to the message, which begins at offset `start` of `out`. */
static void drop_added_ends(const struct mbox_message *m, size_t start, struct buf *out)
{
	const struct view end = line_end(m);
	unsigned n = !!(m->shape & MBOX_SHAPE_UNTERMINATED) + !!(m->shape & MBOX_SHAPE_HEADER_ONLY);

	for (; n > 0 && out->len > start + end.len && view_equal(view_from(buf_view(out), out->len - end.len), end);
	     n--)
		out->len -= end.len;
}

enum fail mbox_list_message(const struct mbox_list *l, const struct mbox_message *m, struct buf *out,
			    struct failure *why)
{
	size_t before = out->len;
	uint64_t digest[2];
	struct parts parts;
	enum fail f = FAIL_NONE;
	struct lines lines;
	struct line line;

	parts_init(&parts);
	parts_begin(&parts);
	lines_init(&lines, &l->file, l->path, m->at, m->at + m->len);
	while (lines_next(&lines, &line) && buf_fits(out))
		if (parts_take(&parts, &line))
			put_line(l, m, &parts, &line, out);
	parts_digest(&parts, digest);
	if (lines.error != FAIL_NONE)
		f = fail_with(why, lines.error, "%s", lines.why.text);
	else if (!buf_fits(out))
		f = fail_with(why, FAIL_REFUSED, "%s: the message at %" PRIu64 " is larger than %s", l->path, m->at,
			      units_size(out->max).s);
	else if (memcmp(digest, m->name.digest, sizeof(digest)) != 0)
		f = fail_with(why, FAIL_CONFLICT,
			      "%s: the message at %" PRIu64 " changed during the import; import the file again",
			      l->path, m->at);
	else
		drop_added_ends(m, before, out);
	lines_finish(&lines);
	parts_finish(&parts);
	if (f != FAIL_NONE)
		out->len = before;
	return f;
}
