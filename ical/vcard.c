#include "ical/vcard.h"

#include <glib.h>
#include <xxhash.h>

#include "ical/fields.h"

#include "lib/base/banned.h"

#define ONLY_IN_4        "KIND GENDER LANG RELATED XML CLIENTPIDMAP"
#define PARAMS_ONLY_IN_4 "PREF ALTID PID MEDIATYPE CALSCALE SORT-AS GEO TZ LABEL"
#define BINARY_NAMES     "PHOTO LOGO SOUND KEY"
#define OMITTED_YEAR     1604u /* Apple's; a leap year */

/* Names that differ, by version.  If a row has values, it applies only to them. */
static const struct {
	const char *name[2], *value[2];
} counterparts[] = {
	{ { "VERSION", "VERSION" }, { "3.0", "4.0" } },
	{ { "X-ADDRESSBOOKSERVER-KIND", "KIND" }, { "group", "group" } },
	{ { "X-ABShowAs", "KIND" }, { "COMPANY", "org" } },
	{ { "X-ADDRESSBOOKSERVER-MEMBER", "MEMBER" } },
	{ { "X-ANNIVERSARY", "ANNIVERSARY" } },
};

enum vcard_version vcard_version_of(const struct ical_component *card)
{
	return ical_is(view_trim(ical_value(card, "VERSION")), "4.0") ? VCARD_4 : VCARD_3;
}

static struct view keep(struct buf *b, struct arena *arena)
{
	const struct view text = arena_copy(arena, buf_view(b));

	buf_finish(b);
	return text;
}

/* Names. ----------------------------------------------------------------------------------------------------------- */

/* Cuts the next part off a structured value. */
static struct view cut_part(struct view *rest)
{
	const struct view text = *rest;
	size_t len = 0;

	while (len < text.len && text.at[len] != ';')
		len += text.at[len] == '\\' ? 2 : 1;
	*rest = view_from(text, len + 1);
	return view_sub(text, 0, len);
}

struct view vcard_name(const struct ical_component *card, struct arena *arena)
{
	static const char *const sources[] = { "N", "ORG", "EMAIL", "TEL" };
	struct view name = view_trim(ical_value(card, "FN"));

	for (size_t i = 0; i < sizeof(sources) / sizeof(sources[0]) && name.len == 0; i++) {
		struct view parts = ical_value(card, sources[i]);
		const struct view first = cut_part(&parts), given = i == 0 ? cut_part(&parts) : VIEW("");
		struct buf text;

		buf_init(&text, SIZE_MAX);
		buf_put(&text, given);
		buf_putc(&text, ' ');
		buf_put(&text, first);
		name = view_trim(keep(&text, arena));
	}
	return ical_text(name, arena);
}

/* Dates. ----------------------------------------------------------------------------------------------------------- */

bool vcard_date_exists(struct vcard_date d)
{
	return d.day <= 31 && d.month <= 12 && d.year <= 9999 &&
	       g_date_valid_dmy((GDateDay)d.day, (GDateMonth)d.month, (GDateYear)(d.year ? d.year : OMITTED_YEAR));
}

bool vcard_date_read(const struct ical_line *l, struct vcard_date *out)
{
	struct view text = view_trim(l->value);
	const bool has_year = !view_starts(text, VIEW("--"));
	uint64_t n = 0;
	size_t n_digits = 0;
	struct vcard_date d;

	text = view_cut(&text, 'T');
	for (size_t i = 0; i < text.len; i++)
		if (ascii_is_digit(text.at[i]) && n_digits++ < 8)
			n = n * 10 + (text.at[i] - '0');
		else if (text.at[i] != '-')
			return false;
	d = (struct vcard_date){ (unsigned)(n / 10000), (unsigned)(n / 100 % 100), (unsigned)(n % 100) };
	if (d.year == OMITTED_YEAR || view_equal(ical_param(l, "X-APPLE-OMIT-YEAR"), view_sub(text, 0, 4)))
		d.year = 0;
	if (n_digits != (has_year ? 8 : 4) || !vcard_date_exists(d))
		return false;
	*out = d;
	return true;
}

void vcard_date_write(struct ical_line *l, struct vcard_date d, enum vcard_version version, struct arena *arena)
{
	struct buf text;

	buf_init(&text, SIZE_MAX);
	if (version == VCARD_3)
		buf_printf(&text, "%04u-%02u-%02u", d.year ? d.year : OMITTED_YEAR, d.month, d.day);
	else if (d.year)
		buf_printf(&text, "%04u%02u%02u", d.year, d.month, d.day);
	else
		buf_printf(&text, "--%02u%02u", d.month, d.day);
	l->value = keep(&text, arena);
	ical_set_param(l, "VALUE", VIEW_NONE, arena);
	ical_set_param(l, "X-APPLE-OMIT-YEAR", version == VCARD_3 && !d.year ? view_sub(l->value, 0, 4) : VIEW_NONE,
		       arena);
}

/* Lines. ----------------------------------------------------------------------------------------------------------- */

/* Version 3.0 has one preferred line, as a type, and no quotes around a list of types. */
static void convert_params(struct ical_line *l, enum vcard_version to, struct arena *arena)
{
	bool is_preferred = ical_is(ical_param(l, "PREF"), "1");
	struct view rest = l->params, name, value;
	struct buf params;

	buf_init(&params, SIZE_MAX);
	for (struct view before = rest; ical_next_param(&rest, &name, &value); before = rest) {
		if (!ical_is(name, "TYPE") && !ical_is_any(name, to == VCARD_3 ? PARAMS_ONLY_IN_4 : "PREF CHARSET"))
			buf_put(&params, view_sub(before, 0, before.len - rest.len));
		while (ical_is(name, "TYPE") && value.len > 0) {
			struct ical_line type = { 0 };
			const struct view word = view_cut(&value, ',');

			is_preferred |= ical_is(word, "pref");
			if (!ical_is(word, "pref") && view_find(word, 0, '"') == word.len)
				ical_set_param(&type, "TYPE", word, arena);
			buf_put(&params, type.params);
		}
	}
	if (is_preferred)
		buf_puts(&params, to == VCARD_3 ? ";TYPE=pref" : ";PREF=1");
	l->params = keep(&params, arena);
}

static bool is_word(struct view text)
{
	for (size_t i = 0; i < text.len; i++)
		if (!g_ascii_isalnum(text.at[i]) && text.at[i] != '-' && text.at[i] != '+')
			return false;
	return text.len > 0;
}

/* "data:image/jpeg;base64,…", in which some clients escape the signs, becomes ENCODING=b and TYPE=JPEG. */
static void unwrap_data(struct ical_line *l, struct arena *arena)
{
	struct view data = l->value, head = ical_text(view_cut(&data, ','), arena), format;
	uint8_t *upper;

	if (!view_starts_nocase(head, VIEW("data:")) || view_search(head, 0, VIEW(";base64")) == SIZE_MAX) {
		if (!ical_param(l, "ENCODING").at && !ical_is(ical_param(l, "VALUE"), "text"))
			ical_set_param(l, "VALUE", VIEW("uri"), arena);
		return;
	}
	format = view_cut(&head, ';');
	(void)view_cut(&format, '/');
	upper = arena_room(arena, format.len + 1);
	for (size_t i = 0; i < format.len; i++)
		upper[i] = ascii_upper(format.at[i]);
	l->value = data;
	ical_set_param(l, "VALUE", VIEW_NONE, arena);
	ical_set_param(l, "ENCODING", VIEW("b"), arena);
	ical_set_param(l, "TYPE", is_word(format) ? view_of(upper, format.len) : VIEW_NONE, arena);
}

static void wrap_data(struct ical_line *l, struct arena *arena)
{
	const char *kind = ical_is(l->name, "SOUND") ? "audio" : ical_is(l->name, "KEY") ? "application" : "image";
	struct view format = ical_param(l, "TYPE");
	struct buf uri;

	if (!ical_is(ical_param(l, "VALUE"), "text"))
		ical_set_param(l, "VALUE", VIEW_NONE, arena);
	if (!ical_is_any(ical_param(l, "ENCODING"), "b BASE64"))
		return;
	if (view_find(format, 0, '/') < format.len)
		(void)view_cut(&format, '/');
	if (!is_word(format))
		format = strcmp(kind, "image") == 0 ? VIEW("jpeg") : VIEW("octet-stream");
	buf_init(&uri, SIZE_MAX);
	buf_printf(&uri, "data:%s/", kind);
	for (size_t i = 0; i < format.len; i++)
		buf_putc(&uri, ascii_lower(format.at[i]));
	buf_puts(&uri, ";base64,");
	for (size_t i = 0; i < l->value.len; i++)
		if (l->value.at[i] > ' ')
			buf_putc(&uri, l->value.at[i]);
	l->value = keep(&uri, arena);
	ical_set_param(l, "ENCODING", VIEW_NONE, arena);
	ical_set_param(l, "TYPE", VIEW_NONE, arena);
}

/* "52.5;13.4" and "geo:52.5,13.4" */
static void convert_position(struct ical_line *l, enum vcard_version to, struct arena *arena)
{
	const bool is_uri = view_starts_nocase(l->value, VIEW("geo:"));
	struct view rest = view_from(l->value, is_uri ? strlen("geo:") : 0);
	const struct view latitude = view_cut(&rest, is_uri ? ',' : ';');
	struct view longitude = view_cut(&rest, ';');
	struct buf text;

	longitude = view_cut(&longitude, ',');
	if (longitude.len == 0 || view_find(l->value, 0, '\\') < l->value.len)
		return;
	buf_init(&text, SIZE_MAX);
	buf_printf(&text, to == VCARD_3 ? "%.*s;%.*s" : "geo:%.*s,%.*s", VIEW_FMT(latitude), VIEW_FMT(longitude));
	l->value = keep(&text, arena);
}

static struct ical_line convert_line(struct ical_line l, enum vcard_version to, struct arena *arena)
{
	struct vcard_date date;

	if (ical_is_any(l.name, "BDAY ANNIVERSARY X-ANNIVERSARY") && vcard_date_read(&l, &date))
		vcard_date_write(&l, date, to, arena);
	if (ical_is_any(l.name, BINARY_NAMES))
		(to == VCARD_3 ? unwrap_data : wrap_data)(&l, arena);
	if (ical_is(l.name, "GEO"))
		convert_position(&l, to, arena);
	if (ical_is(l.name, "TEL") && to == VCARD_3) {
		l.value = view_from(l.value, view_starts_nocase(l.value, VIEW("tel:")) ? strlen("tel:") : 0);
		ical_set_param(&l, "VALUE", VIEW_NONE, arena);
	}
	convert_params(&l, to, arena);
	for (size_t i = 0; i < sizeof(counterparts) / sizeof(counterparts[0]); i++) {
		const char *const *values = counterparts[i].value;

		if (ical_is(l.name, counterparts[i].name[!to]) &&
		    (!values[0] || ical_is(view_trim(l.value), values[!to]))) {
			l.name = view_str(counterparts[i].name[to]);
			l.value = values[0] ? view_str(values[to]) : l.value;
		}
	}
	return l;
}

/* Cards. ----------------------------------------------------------------------------------------------------------- */

/* Version 3.0 requires N. */
static struct view name_in_parts(const struct ical_component *card, struct arena *arena)
{
	struct buf text;

	buf_init(&text, SIZE_MAX);
	buf_put(&text, ical_escape(ical_text(ical_value(card, "FN"), arena), arena));
	buf_puts(&text, ";;;;");
	return keep(&text, arena);
}

static struct view unused_group(const struct ical_component *card, struct arena *arena)
{
	uint64_t last = 0, n;
	struct buf text;

	ICAL_EACH_LINE(l, card)
		if (view_decimal(view_from(l->group, strlen("item")), UINT32_MAX, &n) && n > last)
			last = n;
	buf_init(&text, SIZE_MAX);
	buf_puts(&text, "item");
	buf_decimal(&text, last + 1);
	return keep(&text, arena);
}

static struct ical_component *to_version_3(const struct ical_component *card, struct arena *arena)
{
	const struct ical_line *anniversary = ical_find(card, "ANNIVERSARY");
	struct ical_component *out = ical_create(card->name, arena);

	ICAL_EACH_LINE(l, card) {
		struct ical_line line = convert_line(*l, VCARD_3, arena);

		if (l == anniversary) {
			line.group = unused_group(card, arena);
			line.name = VIEW("X-ABDATE");
		}
		(void)ical_add_line(out, &line, arena);
		if (l == anniversary)
			ical_add(out, "X-ABLabel", VIEW(VCARD_ANNIVERSARY_LABEL), arena)->group = line.group;
	}
	if (!ical_find(out, "N"))
		(void)ical_add(out, "N", name_in_parts(card, arena), arena);
	return out;
}

static struct ical_component *to_version_4(const struct ical_component *card, struct arena *arena)
{
	struct ical_component *out = ical_create(card->name, arena);
	const struct ical_line *label = NULL, *anniversary = NULL;

	ICAL_EACH_NAMED(l, card, "X-ABLabel")
		if (!label && l->group.len > 0 && ical_is(l->value, VCARD_ANNIVERSARY_LABEL))
			label = l;
	ICAL_EACH_NAMED(l, card, "X-ABDATE")
		if (label && view_equal_nocase(l->group, label->group))
			anniversary = l;
	(void)ical_add(out, "VERSION", VIEW("4.0"), arena); /* it must come first */
	ICAL_EACH_LINE(l, card) {
		struct ical_line line = *l;

		if ((anniversary && l == label) || ical_is(l->name, "VERSION"))
			continue;
		if (l == anniversary)
			line = (struct ical_line){ .name = VIEW("ANNIVERSARY"),
						   .params = l->params,
						   .value = l->value };
		line = convert_line(line, VCARD_4, arena);
		(void)ical_add_line(out, &line, arena);
	}
	return out;
}

struct ical_component *vcard_convert(const struct ical_component *card, struct arena *arena)
{
	return vcard_version_of(card) == VCARD_4 ? to_version_3(card, arena) : to_version_4(card, arena);
}

/* Storing back. ---------------------------------------------------------------------------------------------------- */

/* What a line says, however a client has spelled it. */
struct line_keys {
	uint64_t value, with_types;
};

/* Apple's clients add the types INTERNET and VOICE, which are the defaults. */
static struct line_keys *keys_of(const struct ical_line *l, struct arena *arena)
{
	struct line_keys *keys = arena_room(arena, sizeof(*keys));
	const struct view text = ical_text(l->value, arena);
	struct view rest = l->params, name, value;

	keys->value = XXH3_64bits_withSeed(text.at, text.len, ical_hash_nocase(l->name, 0));
	keys->with_types = keys->value + 1;
	while (ical_next_param(&rest, &name, &value))
		if (ical_is_any(name, "TYPE PREF") && !ical_is_any(value, "INTERNET VOICE"))
			keys->with_types += ical_hash_nocase(value, 0);
	return keys;
}

/* Returns the stored line with the types that the client has given it. */
static struct ical_line with_types_of(struct ical_line stored, const struct ical_line *edited, struct arena *arena)
{
	struct view rest = edited->params, name, value;
	struct buf params;

	ical_set_param(&stored, "TYPE", VIEW_NONE, arena);
	if (ical_param(edited, "PREF").at || ical_is(ical_param(&stored, "PREF"), "1"))
		ical_set_param(&stored, "PREF", ical_param(edited, "PREF"), arena);
	buf_init(&params, SIZE_MAX);
	buf_put(&params, stored.params);
	for (struct view before = rest; ical_next_param(&rest, &name, &value); before = rest)
		if (ical_is(name, "TYPE"))
			buf_put(&params, view_sub(before, 0, before.len - rest.len));
	stored.params = keep(&params, arena);
	return stored;
}

/* Maps the keys of each line, as it comes back from a client that leaves it alone, to the stored line. */
static GHashTable *list_originals(const struct ical_component *stored, struct arena *arena)
{
	GHashTable *originals = g_hash_table_new(g_int64_hash, g_int64_equal);

	ICAL_EACH_LINE(l, stored) {
		const struct ical_line back = convert_line(convert_line(*l, VCARD_3, arena), VCARD_4, arena);
		struct line_keys *keys = keys_of(&back, arena);

		g_hash_table_insert(originals, &keys->value, l);
		g_hash_table_insert(originals, &keys->with_types, l);
	}
	return originals;
}

static void add_dropped(const struct ical_component *stored, struct ical_component *out, struct arena *arena)
{
	for (struct view names = VIEW(ONLY_IN_4); names.len > 0;) {
		const char *name = arena_str(arena, view_cut(&names, ' '));

		if (ical_find(out, name))
			continue;
		ICAL_EACH_NAMED(l, stored, name)
			if (ical_is(convert_line(*l, VCARD_3, arena).name, name))
				(void)ical_add_line(out, l, arena);
	}
}

struct ical_component *vcard_carry_over(const struct ical_component *stored, const struct ical_component *edited,
					struct arena *arena)
{
	struct ical_component *out = to_version_4(edited, arena);
	GHashTable *originals = list_originals(stored, arena);

	if (!ical_find(stored, "N") && view_equal(ical_value(out, "N"), name_in_parts(stored, arena)))
		ical_remove(out, "N");
	ICAL_EACH_LINE(l, out) {
		const struct line_keys *keys = keys_of(l, arena);
		const struct ical_line *same = g_hash_table_lookup(originals, &keys->with_types);
		const struct ical_line *retyped = g_hash_table_lookup(originals, &keys->value);

		if (!same && !retyped)
			continue;
		l->params = same ? same->params : with_types_of(*retyped, l, arena).params;
		l->value = (same ? same : retyped)->value;
	}
	add_dropped(stored, out, arena);
	g_hash_table_unref(originals);
	return out;
}
