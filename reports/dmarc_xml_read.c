/* reports/dmarc_xml_read.c - parses DMARC aggregate reports with expat (dmarc_xml.h).  An element is recognised by its
 * path from the root, without namespace prefixes.  A report can have a million elements, too many for a tree
 * (lib/xml/xml.h), so it is read as a stream. */
#include "reports/dmarc_xml.h"

#include <limits.h>

#include "lib/xml/expat_names.h"

#include "lib/base/banned.h"

#define DEPTH_MAX      16u
#define NAME_LEN_MAX   64u   /* bytes of an element's name that are compared */
#define VALUE_MAX      4096u /* bytes of an element's text that are kept */
#define CLOCK_INTERVAL 4096u /* elements between two looks at the clock */

#define METADATA "/feedback/report_metadata/"
#define RECORD   "/feedback/record"

static const struct {
	const char *path;
	enum report_field field;
} row_fields[] = {
	{ RECORD "/row/source_ip", REPORT_SOURCE },
	{ RECORD "/row/policy_evaluated/disposition", REPORT_RESULT },
	{ RECORD "/row/policy_evaluated/dkim", REPORT_DKIM },
	{ RECORD "/row/policy_evaluated/spf", REPORT_SPF },
	{ RECORD "/row/policy_evaluated/reason/type", REPORT_REASON },
	{ RECORD "/identifiers/header_from", REPORT_DOMAIN },
	{ RECORD "/auth_results/spf/domain", REPORT_SPF_DOMAIN },
	{ RECORD "/auth_results/spf/scope", REPORT_SPF_SCOPE },
	{ RECORD "/auth_results/spf/result", REPORT_SPF_RESULT },
};

struct xml_reading {
	XML_Parser parser;
	struct report *report;
	struct clock *clock;
	int64_t deadline_ms;
	const char *error; /* why we have stopped the parser */
	bool is_report;    /* the root is <feedback> */

	struct buf path, value;
	size_t parent_len[DEPTH_MAX]; /* of `path` */
	unsigned depth, elements, records;

	/* The current record. */
	struct arena arena;
	struct report_row row;
	bool has_count;
	struct report_signature signature;
	struct buf signatures;
};

static void stop(struct xml_reading *x, const char *error)
{
	if (!x->error)
		x->error = error;
	(void)XML_StopParser(x->parser, XML_FALSE);
}

static bool is_at(const struct xml_reading *x, const char *path)
{
	return view_equal(buf_view(&x->path), view_str(path));
}

static void on_doctype(void *ctx, const char *name, const char *system_id, const char *public_id, int has_subset)
{
	struct xml_reading *x = ctx;

	(void)system_id;
	(void)public_id;
	(void)has_subset;
	x->is_report = strcmp(name, "feedback") == 0;
	stop(x, "it has a DTD");
}

static void on_start(void *ctx, const char *name, const char **attributes)
{
	struct xml_reading *x = ctx;
	const char *colon = strrchr(name, ':');

	(void)attributes;
	if (x->depth == DEPTH_MAX)
		stop(x, "its elements are nested too deeply");
	if (++x->elements % CLOCK_INTERVAL == 0 && x->clock->steady_ms(x->clock) > x->deadline_ms)
		stop(x, "it takes too long to parse");
	if (x->error)
		return;
	x->parent_len[x->depth++] = x->path.len;
	buf_putc(&x->path, '/');
	buf_put(&x->path, view_sub(view_str(colon ? colon + 1 : name), 0, NAME_LEN_MAX));
	buf_clear(&x->value);
	if (x->depth == 1)
		x->is_report = is_at(x, "/feedback");
	if (!x->is_report)
		stop(x, "its root is not <feedback>");
}

static void on_text(void *ctx, const char *text, int len)
{
	struct xml_reading *x = ctx;

	for (int i = 0; i < len && buf_fits(&x->value); i++)
		buf_putc(&x->value, text[i] == '\n' ? ' ' : (uint8_t)text[i]);
}

static void read_time(struct xml_reading *x, struct view value, int64_t *out)
{
	uint64_t seconds;

	if (view_decimal(value, UINT32_MAX, &seconds))
		*out = (int64_t)seconds;
	else
		stop(x, "its date range is invalid");
}

static void end_metadata(struct xml_reading *x, struct view value)
{
	struct report *r = x->report;

	if (is_at(x, METADATA "org_name") && r->organization.len == 0)
		r->organization = report_copy_text(r, value);
	else if (is_at(x, METADATA "email") && r->contact.len == 0)
		r->contact = report_copy_text(r, value);
	else if (is_at(x, METADATA "report_id") && r->id.len == 0)
		r->id = report_copy_text(r, value);
	else if (is_at(x, METADATA "date_range/begin"))
		read_time(x, value, &r->begin_s);
	else if (is_at(x, METADATA "date_range/end"))
		read_time(x, value, &r->end_s);
	else if (is_at(x, "/feedback/policy_published/domain") && r->domain.len > 0)
		stop(x, "it is about several domains");
	else if (is_at(x, "/feedback/policy_published/domain"))
		r->domain = report_copy_name(r, value);
}

static void end_record(struct xml_reading *x)
{
	if (++x->records > REPORT_RECORDS_MAX)
		stop(x, "it has too many records");
	else if (!x->has_count && x->row.field[REPORT_SOURCE].len > 0) /* an empty record stands for no mail */
		stop(x, "a record has no valid count");
	x->row.field[REPORT_SIGNATURES] = buf_view(&x->signatures);
	(void)report_add(x->report, &x->row);
	x->row = (struct report_row){ 0 };
	x->has_count = false;
	buf_clear(&x->signatures);
	arena_reset(&x->arena);
}

static void end_signature(struct xml_reading *x)
{
	if (x->signature.domain.len > 0)
		report_put_signature(&x->signature, &x->signatures);
	x->signature = (struct report_signature){ 0 };
}

static void end_in_record(struct xml_reading *x, struct view value)
{
	if (is_at(x, RECORD))
		end_record(x);
	else if (is_at(x, RECORD "/row/count"))
		x->has_count = view_decimal(value, REPORT_COUNT_MAX, &x->row.count);
	else if (is_at(x, RECORD "/auth_results/dkim"))
		end_signature(x);
	else if (is_at(x, RECORD "/auth_results/dkim/domain"))
		x->signature.domain = arena_copy(&x->arena, value);
	else if (is_at(x, RECORD "/auth_results/dkim/selector"))
		x->signature.selector = arena_copy(&x->arena, value);
	else if (is_at(x, RECORD "/auth_results/dkim/result"))
		x->signature.result = arena_copy(&x->arena, value);
	for (size_t i = 0; i < sizeof(row_fields) / sizeof(row_fields[0]); i++)
		if (is_at(x, row_fields[i].path))
			x->row.field[row_fields[i].field] = arena_copy(&x->arena, value);
}

static void on_end(void *ctx, const char *name)
{
	struct xml_reading *x = ctx;
	const struct view value = view_trim(buf_view(&x->value));

	(void)name;
	if (x->error) /* expat still ends an empty element at which it was stopped */
		return;
	if (view_starts(buf_view(&x->path), VIEW(RECORD)))
		end_in_record(x, value);
	else
		end_metadata(x, value);
	x->path.len = x->parent_len[--x->depth];
	buf_clear(&x->value);
}

static enum fail parse(struct xml_reading *x, struct view text, struct failure *why)
{
	const struct report *r = x->report;
	bool is_parsed;

	XML_SetUserData(x->parser, x);
	XML_SetStartDoctypeDeclHandler(x->parser, on_doctype);
	XML_SetElementHandler(x->parser, on_start, on_end);
	XML_SetCharacterDataHandler(x->parser, on_text);
	is_parsed = text.len > 0 && text.len <= INT_MAX &&
		    XML_Parse(x->parser, (const char *)text.at, (int)text.len, XML_TRUE) == XML_STATUS_OK;
	if (!x->is_report)
		return fail_with(why, FAIL_NOTFOUND, "the XML is not a DMARC report");
	if (x->error)
		return fail_with(why, FAIL_REFUSED, "%s", x->error);
	if (!is_parsed)
		return fail_with(why, FAIL_REFUSED, "its XML is malformed in line %lu: %s",
				 (unsigned long)XML_GetCurrentLineNumber64(x->parser),
				 XML_ErrorString(XML_GetErrorCode(x->parser)));
	if (r->domain.len == 0 || r->id.len == 0 || r->end_s == 0 || r->end_s < r->begin_s)
		return fail_with(why, FAIL_REFUSED, "it lacks a domain, an id or a valid date range");
	return FAIL_NONE;
}

enum fail dmarc_xml_read(struct view text, struct clock *clock, struct report *out, struct failure *why)
{
	struct xml_reading x = { .parser = XML_ParserCreate(NULL),
				 .report = out,
				 .clock = clock,
				 .deadline_ms = clock->steady_ms(clock) + DMARC_XML_TIME_MS };
	enum fail f;

	if (!x.parser) /* out of memory (lib/base/fail.h) */
		abort();
	out->kind = REPORT_DMARC;
	buf_init(&x.path, SIZE_MAX);
	buf_init(&x.value, VALUE_MAX);
	buf_init(&x.signatures, SIZE_MAX);
	arena_init(&x.arena);
	f = parse(&x, text, why);
	arena_finish(&x.arena);
	buf_finish(&x.signatures);
	buf_finish(&x.value);
	buf_finish(&x.path);
	XML_ParserFree(x.parser);
	return f;
}
