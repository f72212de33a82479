#include "import/sources/mbox_format.h"

#include "import/sources/keywords.h"
#include "lib/base/limits.h"
#include "mailbox/message.h"
#include "mime/date.h"
#include "mime/field.h"

#include "lib/base/banned.h"

/* Lines. ----------------------------------------------------------------------------------------------------------- */

bool mbox_is_quoted(struct view line)
{
	size_t n = 0;

	while (n < line.len && line.at[n] == '>')
		n++;
	return n > 0 && view_starts(view_from(line, n), VIEW("From "));
}

/* Shapes. ---------------------------------------------------------------------------------------------------------- */

static const char *const shape_names[] = { "lf", "unterminated", "header-only" }; /* by bit of enum mbox_shape */
#define SHAPES (sizeof(shape_names) / sizeof(shape_names[0]))

void mbox_put_shape(struct buf *out, unsigned shape)
{
	if (!shape)
		return;
	buf_puts(out, MBOX_SHAPE_FIELD ":");
	for (unsigned i = 0; i < SHAPES; i++)
		if (shape & 1u << i)
			buf_printf(out, " %s", shape_names[i]);
	buf_putc(out, '\n');
}

unsigned mbox_read_shape(struct view line)
{
	unsigned shape = 0;

	if (!view_equal_nocase(view_cut(&line, ':'), VIEW(MBOX_SHAPE_FIELD)))
		return 0;
	while (line.len > 0) {
		const struct view name = view_cut(&line, ' ');

		for (unsigned i = 0; i < SHAPES; i++)
			if (view_equal(name, view_str(shape_names[i])))
				shape |= 1u << i;
	}
	return shape;
}

/* Fields. ---------------------------------------------------------------------------------------------------------- */

static void read_status(struct mbox_metadata *n, struct view value)
{
	n->has_flags = true;
	if (view_find(value, 0, 'R') < value.len)
		n->flags |= FLAG_SEEN;
}

static void read_x_status(struct mbox_metadata *n, struct view value)
{
	static const struct {
		uint8_t letter;
		unsigned flag;
	} known[] = { { 'A', FLAG_ANSWERED }, { 'F', FLAG_FLAGGED }, { 'T', FLAG_DRAFT }, { 'D', FLAG_DELETED } };

	for (size_t i = 0; i < sizeof(known) / sizeof(known[0]); i++)
		if (view_find(value, 0, known[i].letter) < value.len)
			n->flags |= known[i].flag;
}

static void read_keywords(struct mbox_metadata *n, struct view value)
{
	keyword_put_all(&n->keywords, value);
}

static void read_uid(struct mbox_metadata *n, struct view value)
{
	uint64_t uid;

	if (view_decimal(value, UID_LAST, &uid))
		n->uid = (uint32_t)uid;
}

/* "1005683454 0000000012 work": UIDVALIDITY, the last UID, keywords. */
static void read_base(struct mbox_metadata *n, struct view value)
{
	struct view first = view_cut(&value, ' '), second;
	uint64_t uidvalidity, last;

	value = view_trim(value);
	second = view_cut(&value, ' ');
	if (!view_decimal(first, UINT32_MAX, &uidvalidity) || !view_decimal(second, UID_LAST, &last))
		return;
	n->uidvalidity = (uint32_t)uidvalidity;
	n->last_uid = (uint32_t)last;
}

static void read_internal(struct mbox_metadata *n, struct view value)
{
	read_base(n, value);
	n->is_internal = true;
}

static void read_subject(struct mbox_metadata *n, struct view value)
{
	n->is_internal |= view_starts(value, VIEW("DON'T DELETE THIS MESSAGE -- "));
}

static void read_length(struct mbox_metadata *n, struct view value)
{
	view_decimal(value, UINT64_MAX / 2, &n->length);
}

static void read_mozilla(struct mbox_metadata *n, struct view value)
{
	static const struct {
		unsigned bit, flag;
	} known[] = { { 0x1, FLAG_SEEN }, { 0x2, FLAG_ANSWERED }, { 0x4, FLAG_FLAGGED } };
	uint64_t bits;

	if (!view_hex(value, 0xffff, &bits))
		return;
	n->has_flags = true;
	for (size_t i = 0; i < sizeof(known) / sizeof(known[0]); i++)
		if (bits & known[i].bit)
			n->flags |= known[i].flag;
	n->is_expunged = bits & 0x8;
	if (bits & 0x1000)
		keyword_put(&n->keywords, VIEW("$Forwarded"));
}

/* The first Received field is the newest; Date is the fallback for a message without one. */
static void read_received(struct mbox_metadata *n, struct view value)
{
	const uint8_t *last = memrchr(value.at, ';', value.len);

	if (last && n->date == INT64_MIN)
		n->date = date_instant_local(view_from(value, (size_t)(last - value.at) + 1));
}

static void read_date(struct mbox_metadata *n, struct view value)
{
	if (n->date == INT64_MIN)
		n->date = date_instant_local(value);
}

static void read_labels(struct mbox_metadata *n, struct view value)
{
	buf_clear(&n->labels);
	buf_put(&n->labels, value);
}

static const struct known_field {
	const char *name;
	void (*read)(struct mbox_metadata *n, struct view value);
	enum mbox_field kind;
	bool of_takeout; /* in other files, the field belongs to the message */
} known_fields[] = {
	{ "Status", read_status, MBOX_FIELD_ADDED },         { "X-Status", read_x_status, MBOX_FIELD_ADDED },
	{ "X-Keywords", read_keywords, MBOX_FIELD_ADDED },   { "X-UID", read_uid, MBOX_FIELD_ADDED },
	{ "X-IMAPbase", read_base, MBOX_FIELD_ADDED },       { "X-IMAP", read_internal, MBOX_FIELD_ADDED },
	{ "Content-Length", read_length, MBOX_FIELD_ADDED }, { "X-Mozilla-Status", read_mozilla, MBOX_FIELD_ADDED },
	{ "X-Mozilla-Status2", NULL, MBOX_FIELD_ADDED },     { "X-Mozilla-Keys", read_keywords, MBOX_FIELD_ADDED },
	{ "Received", read_received, MBOX_FIELD_READ },      { "Date", read_date, MBOX_FIELD_READ },
	{ "Subject", read_subject, MBOX_FIELD_READ },        { "X-Gmail-Labels", read_labels, MBOX_FIELD_ADDED, true },
	{ "X-GM-THRID", NULL, MBOX_FIELD_ADDED, true },      { MBOX_SHAPE_FIELD, NULL, MBOX_FIELD_ADDED },
};

static const struct known_field *find_field(struct view name)
{
	for (size_t i = 0; i < sizeof(known_fields) / sizeof(known_fields[0]); i++)
		if (view_equal_nocase(name, view_str(known_fields[i].name)))
			return &known_fields[i];
	return NULL;
}

static const struct known_field *find_line(struct view line)
{
	return find_field(view_trim(view_sub(line, 0, view_find(line, 0, ':'))));
}

enum mbox_field mbox_field_kind(struct view line, bool of_takeout)
{
	const struct known_field *known = find_line(line);

	return known && (of_takeout || !known->of_takeout) ? known->kind : MBOX_FIELD_OTHER;
}

bool mbox_is_takeout_field(struct view line)
{
	const struct known_field *known = find_line(line);

	return known && known->of_takeout;
}

void mbox_metadata_init(struct mbox_metadata *n)
{
	*n = (struct mbox_metadata){ .length = UINT64_MAX, .date = INT64_MIN };
	buf_init(&n->keywords, KEYWORDS_MESSAGE_MAX * (KEYWORD_LEN_MAX + 1));
	buf_init(&n->labels, MIME_HEADER_MAX);
}

void mbox_metadata_finish(struct mbox_metadata *n)
{
	buf_finish(&n->keywords);
	buf_finish(&n->labels);
}

void mbox_metadata_read(struct mbox_metadata *n, struct view fields)
{
	struct field field;
	struct buf value;
	size_t at = 0;

	buf_init(&value, fields.len);
	while (field_next(fields, &at, &field)) {
		const struct known_field *known = find_field(field.name);

		if (!known || !known->read)
			continue;
		buf_clear(&value);
		field_unfold(field.value, &value);
		known->read(n, view_trim(buf_view(&value)));
	}
	buf_finish(&value);
}
