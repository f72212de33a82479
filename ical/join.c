#include "ical/join.h"

#include <glib.h>

#include "ical/zones.h"

#include "lib/base/banned.h"

struct ical_join {
	bool is_calendar;
	struct buf entries;
	GHashTable *zones; /* the text of each VTIMEZONE, by its TZID */
};

/* Zones. ----------------------------------------------------------------------------------------------------------- */

static void rename_zone(struct ical_component *calendar, struct ical_component *zone, struct view id, struct view name,
			struct arena *arena)
{
	(void)ical_set(zone, "TZID", ical_escape(name, arena), arena);
	ICAL_EACH_INSTANCE(c, calendar)
		ICAL_EACH_LINE(l, c)
			if (view_equal(ical_param(l, "TZID"), id))
				ical_set_param(l, "TZID", name, arena);
}

/* Definitions of a well-known zone differ in how far back they reach, so the longest serves all.  Others, such as
 * Outlook's "Customized Time Zone", share only the name, and get one of their own. */
static void note_zone(struct ical_join *file, struct ical_component *calendar, struct ical_component *zone,
		      struct arena *arena)
{
	const char *id = arena_str(arena, ical_text(view_trim(ical_value(zone, "TZID")), arena));
	const char *known = g_hash_table_lookup(file->zones, id);
	const struct view text = ical_write(zone, arena);
	char *name;

	if (known && (view_equal(view_str(known), text) || ical_zone_is_known(view_str(id), arena))) {
		if (text.len > strlen(known))
			g_hash_table_insert(file->zones, g_strdup(id), g_strdup(arena_str(arena, text)));
		return;
	}
	name = known ? g_strdup_printf("%s %08x", id, g_str_hash(arena_str(arena, text))) : g_strdup(id);
	if (known)
		rename_zone(calendar, zone, view_str(id), view_str(name), arena);
	g_hash_table_insert(file->zones, name, g_strdup(arena_str(arena, ical_write(zone, arena))));
}

static void put_zones(const struct ical_join *file, struct buf *out)
{
	GList *names = g_list_sort(g_hash_table_get_keys(file->zones), (GCompareFunc)strcmp);

	for (const GList *name = names; name; name = name->next)
		buf_puts(out, g_hash_table_lookup(file->zones, name->data));
	g_list_free(names);
}

/* The file. -------------------------------------------------------------------------------------------------------- */

static void add_event(struct ical_join *file, const struct ical_component *stored)
{
	struct ical_component *calendar;
	struct arena arena;

	arena_init(&arena);
	calendar = ical_copy(stored, &arena);
	ical_add_zones(calendar, NULL, &arena);
	ICAL_EACH_CHILD(c, calendar)
		if (ical_is(c->name, "VTIMEZONE"))
			note_zone(file, calendar, c, &arena);
	ICAL_EACH_CHILD(c, calendar)
		if (!ical_is(c->name, "VTIMEZONE"))
			ical_put(c, &file->entries);
	arena_finish(&arena);
}

static void put_property(const char *name, struct view text, struct arena *arena, struct buf *out)
{
	if (text.len > 0)
		ical_put_line(&(struct ical_line){ .name = view_str(name), .value = ical_escape(text, arena) }, out);
}

struct ical_join *ical_join_create(bool is_calendar)
{
	struct ical_join *file = mem_alloc(sizeof(*file));

	*file = (struct ical_join){ is_calendar,
				    .zones = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, g_free) };
	buf_init(&file->entries, SIZE_MAX);
	return file;
}

void ical_join_destroy(struct ical_join **file)
{
	if (!*file)
		return;
	g_hash_table_unref((*file)->zones);
	buf_finish(&(*file)->entries);
	mem_free(*file);
	*file = NULL;
}

void ical_join_add(struct ical_join *file, const struct ical_component *root)
{
	if (file->is_calendar)
		add_event(file, root);
	else
		ical_put(root, &file->entries);
}

struct view ical_join_end(struct ical_join *file, struct view title, struct view color, struct buf *head)
{
	struct arena arena;

	if (!file->is_calendar)
		return buf_view(&file->entries);
	arena_init(&arena);
	buf_puts(head, "BEGIN:VCALENDAR\r\nVERSION:2.0\r\nPRODID:" ICAL_PRODID "\r\n");
	put_property("X-WR-CALNAME", title, &arena, head);
	put_property("X-APPLE-CALENDAR-COLOR", color, &arena, head);
	put_zones(file, head);
	arena_finish(&arena);
	buf_puts(&file->entries, "END:VCALENDAR\r\n");
	return buf_view(&file->entries);
}
