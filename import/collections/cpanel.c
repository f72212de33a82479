#include "import/collections/cpanel.h"

#include <glib.h>

#include "ical/lines.h"
#include "import/collections/files.h"
#include "mailbox/collection.h"

#include "lib/base/banned.h"

struct view cpanel_collection_property(struct view metadata, struct view collection, const char *key)
{
	bool is_within = false;

	while (metadata.len > 0) {
		struct view line = view_cut(&metadata, '\n');

		if (line.len >= 2 && line.at[0] == '[' && line.at[line.len - 1] == ']')
			is_within = view_equal(view_sub(line, 1, line.len - 2), collection);
		else if (is_within && ical_is(view_cut(&line, ' '), key))
			return view_trim(line);
	}
	return VIEW("");
}

/* The titles of cPanel's own two collections name that product, and are dropped. */
static struct source_collection describe(struct view metadata, struct view name)
{
	const bool is_default = ical_is_any(name, "calendar addressbook");
	const struct view title = cpanel_collection_property(metadata, name, "displayname");

	return (struct source_collection){ .name = is_default ? VIEW(COLLECTION_DEFAULT) : name,
					   .title =
						   is_default && view_starts(title, VIEW("cPanel")) ? VIEW_NONE : title,
					   .color = cpanel_collection_property(metadata, name, "calendar-color") };
}

static enum fail read_collection(struct collection_sink *s, const char *path, struct view metadata, struct failure *why)
{
	struct source_collection c = describe(metadata, view_str(strrchr(path, '/') + 1));
	char **files = collection_file_list(s, path);
	enum fail f = FAIL_NONE;
	struct buf text;

	buf_init(&text, SIZE_MAX);
	for (char **file = files; *file && f == FAIL_NONE; file++) {
		c.is_calendar = collection_file_has_suffix(view_str(*file), true);
		if (!c.is_calendar && !collection_file_has_suffix(view_str(*file), false))
			collection_sink_omit(s, false, "%s, which is neither an event nor a contact", *file);
		else if (collection_file_load(s, *file, &text))
			f = collection_sink_put_stored(s, &c, *file, buf_view(&text), why);
	}
	buf_finish(&text);
	g_strfreev(files);
	return f;
}

enum fail cpanel_collections_read(struct collection_sink *s, const char *path, struct failure *why)
{
	char **entries = collection_file_list(s, path), *metadata_path = g_build_filename(path, ".metadata", NULL);
	enum fail f = FAIL_NONE;
	struct buf metadata;

	buf_init(&metadata, SIZE_MAX);
	if (g_file_test(metadata_path, G_FILE_TEST_EXISTS) && !collection_file_load(s, metadata_path, &metadata))
		buf_clear(&metadata);
	for (char **entry = entries; *entry && f == FAIL_NONE; entry++)
		if (g_file_test(*entry, G_FILE_TEST_IS_DIR))
			f = read_collection(s, *entry, buf_view(&metadata), why);
		else
			collection_sink_omit(s, false, "%s, which is neither a calendar nor an address book", *entry);
	buf_finish(&metadata);
	g_free(metadata_path);
	g_strfreev(entries);
	return f;
}
