#include "import/collections/sink.h"

#include <stdarg.h>

#include "ical/files.h"

#include "lib/base/banned.h"

#define OMISSION_MAX 2000u /* bytes */
#define TITLE_MAX    80u   /* bytes of an entry's title in an omission */

struct file_passing {
	struct collection_sink *sink;
	const struct source_collection *collection;
	const char *origin;
	bool has_begun, has_other_kind;
	enum fail result;
	struct failure *why;
};

void collection_sink_omit(struct collection_sink *s, bool is_error, const char *fmt, ...)
{
	char text[OMISSION_MAX];
	va_list args;

	va_start(args, fmt);
	(void)vsnprintf(text, sizeof(text), fmt, args);
	va_end(args);
	s->omit(s, text, is_error);
}

static bool take_resource(void *passing, const struct ical_resource *r)
{
	struct file_passing *p = passing;

	if (p->collection->is_calendar == (r->kind == ICAL_CONTACT)) {
		if (!p->has_other_kind)
			collection_sink_omit(p->sink, true, "%s: %s", p->origin,
					     r->kind == ICAL_CONTACT ? "it has contacts; use `import vcf`"
								     : "it has events or tasks; use `import ics`");
		p->has_other_kind = true;
		return true;
	}
	if (!p->has_begun && p->sink->begin)
		p->result = p->sink->begin(p->sink, p->collection, p->why);
	p->has_begun = true;
	if (p->result == FAIL_NONE)
		p->result = p->sink->put(p->sink, r->text, p->why);
	return p->result == FAIL_NONE;
}

static void name_entry(const struct file_passing *p, bool is_missing, struct view title, const char *why)
{
	collection_sink_omit(p->sink, is_missing, "%s: %.*s%s%s", p->origin, VIEW_FMT(view_head(title, TITLE_MAX)),
			     title.len > 0 ? ": " : "", why);
}

static void name_skipped(void *passing, struct view title, const char *why)
{
	name_entry(passing, true, title, why);
}

static void name_doubtful(void *passing, struct view title, const char *why)
{
	name_entry(passing, false, title, why);
}

enum fail collection_sink_put_file(struct collection_sink *s, const struct source_collection *c, const char *origin,
				   struct view text, struct failure *why)
{
	struct file_passing p = { s, c, origin, .why = why };
	struct failure unread;

	if (ical_file_read(text, &(struct ical_file_reader){ take_resource, name_skipped, name_doubtful, &p },
			   &unread) != FAIL_NONE)
		name_skipped(&p, VIEW(""), unread.text);
	return p.result;
}

enum fail collection_sink_put_stored(struct collection_sink *s, const struct source_collection *c, const char *origin,
				     struct view text, struct failure *why)
{
	struct file_passing p = { s, c, origin, .why = why };
	struct ical_resource r;
	struct arena arena;

	arena_init(&arena);
	if (ical_resource_parse(text, &arena, &r, NULL) == FAIL_NONE && r.uid.len > 0)
		(void)take_resource(&p, &r);
	else
		p.result = collection_sink_put_file(s, c, origin, text, why);
	arena_finish(&arena);
	return p.result;
}
