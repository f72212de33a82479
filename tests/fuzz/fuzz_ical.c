/* iCalendar and vCard (ical/).  The input has up to three sections: a resource, and two edits of it.  The first is also
 * read as an exported file and as a stored version, and the second as a scheduling message about the first. */
#include <assert.h>

#include "ical/fields.h"
#include "ical/files.h"
#include "ical/itip.h"
#include "ical/series_merge.h"
#include "ical/vcard.h"
#include "ical/zones.h"
#include "mime/mime.h"
#include "tests/fuzz/fuzz.h"

#include "lib/base/banned.h"

#define OWN VIEW("ada@example.org")

int LLVMFuzzerInitialize(int *argc, char ***argv)
{
	(void)argc;
	(void)argv;
	mime_init();
	return 0;
}

static struct ical_resource written(const struct ical_component *root, struct arena *arena)
{
	struct ical_resource r;

	assert(ical_resource_parse(ical_write(root, arena), arena, &r, NULL) == FAIL_NONE);
	return r;
}

/* A card can be read in the other version, and after it was stored back. */
static void check_conversion(const struct ical_component *card, struct arena *arena)
{
	const struct ical_component *other = written(vcard_convert(card, arena), arena).root;

	assert(vcard_version_of(other) != vcard_version_of(card));
	if (vcard_version_of(card) == VCARD_4)
		(void)written(vcard_carry_over(card, other, arena), arena);
}

static void check_trimming(const struct ical_component *calendar, struct arena *arena)
{
	struct ical_component *copy = ical_copy(calendar, arena);

	ical_trim_zones(copy, arena);
	(void)written(copy, arena);
}

/* Writing a resource changes none of its fields. */
static void check_resource(const struct ical_resource *r, struct arena *arena)
{
	const struct ical_resource again = written(r->root, arena);
	const struct ical_fields before = ical_fields_of(r->root, arena), after = ical_fields_of(again.root, arena);

	assert(view_equal(ical_write(again.root, arena), again.text) && before.n == after.n);
	for (size_t i = 0; i < before.n; i++)
		assert(before.at[i].key == after.at[i].key && before.at[i].value == after.at[i].value);
	assert(fuzz_is_line(ical_title(r->root, arena)));
	if (r->kind == ICAL_CONTACT) {
		check_conversion(r->root, arena);
		return;
	}
	check_trimming(r->root, arena);
	assert(ical_extent(r->root).all.from < ical_extent(r->root).all.to);
	assert(view_equal(ical_title(written(ical_redact(r->root, arena), arena).root, arena), VIEW("Busy")));
}

/* Files. ----------------------------------------------------------------------------------------------------------- */

static bool take_resource(void *arena, const struct ical_resource *r)
{
	assert(r->uid.len > 0);
	check_resource(r, arena);
	return true;
}

static void take_skipped(void *arena, struct view title, const char *why)
{
	(void)arena_copy(arena, title);
	assert(why[0]);
}

static void read_as_file(struct view bytes, struct arena *arena)
{
	struct failure why;
	struct buf text;

	buf_init(&text, SIZE_MAX);
	buf_put(&text, bytes);
	ical_file_decode(&text);
	(void)ical_file_owner(buf_view(&text), arena);
	if (ical_file_read(buf_view(&text),
			   &(struct ical_file_reader){ take_resource, take_skipped, take_skipped, arena },
			   &why) != FAIL_NONE)
		assert(why.class == FAIL_REFUSED);
	buf_finish(&text);
}

/* Versions. -------------------------------------------------------------------------------------------------------- */

/* Returns the version's message, which must read back. */
static struct view stored(const struct version *v, struct arena *arena)
{
	struct view message;
	struct version back;
	struct buf b;

	buf_init(&b, SIZE_MAX);
	version_put(v, &b);
	message = arena_copy(arena, buf_view(&b));
	assert(version_read(message, arena, &back, NULL) == FAIL_NONE);
	buf_clear(&b);
	version_put(&back, &b);
	assert(view_equal(buf_view(&b), message));
	buf_finish(&b);
	return message;
}

static struct version edited(const struct version *before, const struct ical_resource *r, unsigned side,
			     struct arena *arena)
{
	return version_edit(before, VIEW("name"), r, version_next_stamp(before, FUZZ_NOW_S, side), arena);
}

/* The order does not matter, and a result that meets its sources again has no conflict with them. */
static void check_merge(struct version a, struct version b, struct arena *arena)
{
	struct version_merge one, other, again;

	version_merge((struct version[]){ a, b }, 2, arena, &one);
	version_merge((struct version[]){ b, a }, 2, arena, &other);
	assert(view_equal(stored(&one.result, arena), stored(&other.result, arena)));
	version_merge((struct version[]){ a, one.result, b }, 3, arena, &again);
	assert(view_equal(again.result.resource.text, one.result.resource.text));
}

/* Scheduling. ------------------------------------------------------------------------------------------------------ */

static bool is_own(void *ctx, struct view address)
{
	(void)ctx;
	return view_equal_nocase(address, OWN);
}

static const struct itip_party party = { is_own, .address = { (const uint8_t *)"ada@example.org", 15 } };

static void put_outcome(const struct itip_outcome *outcome, struct arena *arena)
{
	struct buf mail;

	buf_init(&mail, SIZE_MAX);
	for (const struct itip_message *m = outcome->messages; m; m = m->next)
		(void)itip_put_mail(m, arena, &mail);
	buf_finish(&mail);
}

/* `event` may be NULL. */
static void apply_message(const struct version *event, struct view text, enum itip_source source, struct arena *arena)
{
	struct ical_resource messages[ITIP_EVENTS_MAX];
	struct itip_arrival a = { .source = source, .party = party, .now = FUZZ_NOW_S };
	size_t n;

	if (itip_split(text, arena, messages, &n, NULL) != FAIL_NONE)
		return;
	a.message = messages->root;
	a.from = ical_who(itip_author(a.message));
	a.stored = event ? event->resource.root : NULL;
	a.heard = event ? event->heard : a.heard;
	if (itip_apply(&a, arena, NULL) == FAIL_NONE && a.result)
		(void)ical_write(a.result, arena);
}

/* Either may be NULL. */
static void plan_change(const struct version *before, const struct version *after, struct arena *arena)
{
	struct itip_change c = { before ? before->resource.root : NULL,
				 after ? ical_copy(after->resource.root, arena) : NULL,
				 .party = party,
				 .time = FUZZ_NOW_S,
				 .now = 0,
				 .is_stale = after && after->resource.text.len % 2 };

	assert(itip_plan(&c, arena, NULL) == FAIL_NONE);
	put_outcome(&c.outcome, arena);
}

static void merge_events(struct version a, struct version b, struct arena *arena)
{
	struct itip_merging one = { (struct version[]){ a, b }, 2, .party = party };
	struct itip_merging other = { (struct version[]){ b, a }, 2, .party = party };

	assert(itip_merge(&one, arena, NULL) == FAIL_NONE && itip_merge(&other, arena, NULL) == FAIL_NONE);
	assert(view_equal(stored(&one.merge.result, arena), stored(&other.merge.result, arena)));
	put_outcome(&one.outcome, arena);
}

static bool is_event(const struct version *v)
{
	return v->resource.kind != ICAL_CONTACT;
}

static void schedule(const struct version *base, struct version *edit, struct arena *arena)
{
	apply_message(base, edit->resource.text, ITIP_FROM_COLLEAGUE, arena);
	apply_message(NULL, edit->resource.text, ITIP_FROM_USER, arena);
	plan_change(base, edit, arena);
	plan_change(NULL, edit, arena);
	plan_change(base, NULL, arena);
	assert(series_note_edit(base, edit, arena, NULL) == FAIL_NONE);
}

/* Reads a section as a stored version, or else as an edit of `base`, which may be NULL. */
static bool take_version(struct view *input, const struct version *base, struct arena *arena, struct version *out)
{
	const struct view text = fuzz_take_section(input);
	struct ical_resource r;

	if (!base && version_read(text, arena, out, NULL) == FAIL_NONE)
		return true;
	if (ical_resource_parse(text, arena, &r, NULL) != FAIL_NONE)
		return false;
	check_resource(&r, arena);
	*out = edited(base, &r, (unsigned)input->len, arena);
	return true;
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t len)
{
	struct view input = view_of(bytes, len);
	struct version base, a, b;
	struct arena arena;

	arena_init(&arena);
	read_as_file(view_sub(input, 0, view_find(input, 0, FUZZ_SEPARATOR)), &arena);
	if (take_version(&input, NULL, &arena, &base) && take_version(&input, &base, &arena, &a)) {
		(void)stored(&base, &arena);
		if (is_event(&base) && is_event(&a))
			schedule(&base, &a, &arena);
		if (take_version(&input, &base, &arena, &b)) {
			check_merge(a, b, &arena);
			if (is_event(&a) && is_event(&b))
				merge_events(a, b, &arena);
		}
	}
	arena_finish(&arena);
	return 0;
}
