#include "queue/outbound/conversion.h"

#include "lib/base/limits.h"
#include "lib/base/log.h"
#include "mime/field.h"

#include "lib/base/banned.h"

static bool has_signature(struct view message)
{
	struct field f;
	size_t at = 0;

	while (field_next(message, &at, &f))
		if (view_equal_nocase(f.name, VIEW("DKIM-Signature")))
			return true;
	return false;
}

bool conversion_is_due(struct view message, bool is_ours)
{
	if (!is_ours && has_signature(message))
		return lines_find_faults(message, LINE_BARE_END) != 0;
	return mime_needs_conversion(message, MIME_8BIT);
}

/* `error` is NULL after a success. */
static void report(struct stories *stories, const struct wire_request *r, enum mime_transport transport,
		   const char *error)
{
	const char *reason = transport == MIME_7BIT ? "the server lacks 8BITMIME" : "it has long lines or binary data";
	struct log_line l;

	log_begin(&l, error ? LOG_WARN : LOG_INFO, error ? "mail-not-converted" : "mail-converted");
	log_view(&l, "id", r->id);
	log_text(&l, "reason", reason);
	if (error)
		log_text(&l, "error", error);
	log_view(&l, "trace", r->trace_id);
	log_end(&l);
	trace_printf(stories, r->id, "%sconverted: %s", error ? "not " : "", error ? error : reason);
}

bool conversion_run(struct stories *stories, const struct wire_request *r, enum mime_transport transport,
		    struct buf *message)
{
	struct failure why;
	struct buf converted;

	buf_init(&converted, OBJECT_LEN_MAX);
	if (mime_convert(buf_view(message), transport, &converted, &why) != FAIL_NONE) {
		buf_finish(&converted);
		report(stories, r, transport, why.text);
		return false;
	}
	buf_finish(message);
	*message = converted;
	report(stories, r, transport, NULL);
	return true;
}
