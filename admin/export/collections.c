/* admin/export/collections.c - exports each calendar as one iCalendar file, and each address book as one vCard file
 * (export.h). */
#include <glib.h>

#include "admin/account_reading.h"
#include "admin/export/export.h"
#include "groupware/collection.h"
#include "groupware/resource.h"
#include "ical/join.h"
#include "lib/base/clock.h"

#include "lib/base/banned.h"

#define STEM_MAX 200u /* bytes of a file's name; file systems allow 255 */

struct collection_file {
	struct export *export;
	struct ical_join *join;
	uint64_t n;
};

/* One collection. -------------------------------------------------------------------------------------------------- */

static enum fail add_resource(void *collection_file, const struct version *v, struct failure *why)
{
	struct collection_file *file = collection_file;

	ical_join_add(file->join, v->resource.root);
	file->n++;
	return command_is_gone(file->export->ctx) ? fail_with(why, FAIL_LATER, "interrupted") : FAIL_NONE;
}

static void put_file_name(const struct collection *c, const char *directory, struct buf *out)
{
	const struct view leaf = collection_leaf(c->name);

	buf_printf(out, "%s%.*s", directory, VIEW_FMT(view_head(leaf, STEM_MAX)));
	if (leaf.len > STEM_MAX)
		buf_printf(out, "-%08x", g_str_hash(arena_str(&c->account->arena, leaf)));
	buf_puts(out, c->is_calendar ? ".ics" : ".vcf");
}

static void write_file(struct collection_file *file, struct collection *c, struct collection_properties properties,
		       const char *directory)
{
	struct export *e = file->export;
	struct buf name, head;
	struct view entries;

	buf_init(&name, SIZE_MAX);
	buf_init(&head, SIZE_MAX);
	put_file_name(c, directory, &name);
	entries = ical_join_end(file->join, collection_property(properties, PROPERTY_TITLE),
				collection_property(properties, PROPERTY_COLOR), &head);
	if (e->zip) {
		zip_file(e->zip, buf_view(&name));
		zip_put(e->zip, buf_view(&head));
		zip_put(e->zip, entries);
	} else {
		tar_file(&e->archive, buf_view(&name), clock_unix_s(e->ctx->host->clock), head.len + entries.len);
		tar_put(&e->archive, buf_view(&head));
		tar_put(&e->archive, entries);
	}
	buf_finish(&head);
	buf_finish(&name);
	e->entries += file->n;
	e->collections++;
}

static void put_collection(struct export *e, struct collection *c, const char *directory, bool even_if_empty)
{
	struct collection_file file = { e, ical_join_create(c->is_calendar) };
	struct collection_properties properties = { 0 };
	struct failure why;

	if (resource_export(c, add_resource, &file, &why) != FAIL_NONE)
		export_report_omission(e, c->name, "entries are missing: %s", why.text);
	else if (collection_read_properties(c, &properties, &why) != FAIL_NONE)
		export_report_omission(e, c->name, "the title is missing: %s", why.text);
	if (file.n > 0 || even_if_empty)
		write_file(&file, c, properties, directory);
	ical_join_destroy(&file.join);
}

/* All collections. ------------------------------------------------------------------------------------------------- */

static enum fail open_account(struct export *e, struct view user, struct groupware_account **out, struct failure *why)
{
	return groupware_open(e->ctx->host,
			      &(struct groupware_access){ user, user, e->source->keys, .may_be_removed = true }, out,
			      why);
}

enum fail export_collections(struct export *e, struct view user, bool is_calendar, struct failure *why)
{
	struct groupware_account *a = NULL;
	struct collection *c = NULL;
	enum fail f = open_account(e, user, &a, why);

	if (f == FAIL_NONE)
		f = e->folder.len > 0 ? collection_find_typed(a, is_calendar, e->folder, &c, why)
				      : collection_list(a, &c, why);
	for (; f == FAIL_NONE && c; c = e->folder.len > 0 ? NULL : c->next)
		if (c->is_calendar == is_calendar)
			put_collection(e, c, "", true);
	groupware_close(&a);
	return f;
}

/* In an export of mbox files, a mailbox would have the same path. */
static bool is_name_taken(struct export *e, struct view name)
{
	struct mailbox *m;

	return home_find(e->home, e->source, name, &m, NULL) == FAIL_NONE;
}

void export_collections_beside_mail(struct export *e, struct view user)
{
	struct groupware_account *a = NULL;
	struct collection *c = NULL;
	struct buf directory;
	struct failure why;

	if (home_collections_version(e->home) == 0)
		return;
	buf_init(&directory, SIZE_MAX);
	buf_puts(&directory, EXPORT_COLLECTIONS_DIRECTORY);
	while (is_name_taken(e, buf_view(&directory)))
		buf_putc(&directory, '_');
	buf_put(&directory, VIEW("/\0"));
	if (open_account(e, user, &a, &why) != FAIL_NONE || collection_list(a, &c, &why) != FAIL_NONE)
		export_report_omission(e, VIEW(EXPORT_COLLECTIONS_DIRECTORY), "all are missing: %s", why.text);
	for (; c; c = c->next)
		put_collection(e, c, (const char *)directory.at, false);
	groupware_close(&a);
	buf_finish(&directory);
}
