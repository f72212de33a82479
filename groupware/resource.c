#include "groupware/resource.h"

#include <assert.h>

#include "groupware/settle.h"
#include "groupware/stored.h"

#include "lib/base/banned.h"

void resource_schedule_tag(const struct resource *r, char out[ETAG_LEN + 1])
{
	if (r->meeting_stamp)
		(void)snprintf(out, ETAG_LEN + 1, "%016llx", (unsigned long long)r->meeting_stamp);
	else
		memcpy(out, r->etag, ETAG_LEN + 1);
}

enum fail resource_list(struct collection *c, const struct ical_span *range, struct resources *out, struct failure *why)
{
	struct resources all = { 0 };
	struct resource_index *x;
	size_t n = 1;
	const enum fail f = settle_and_enter(c, &x, why);

	if (f != FAIL_NONE)
		return f;
	INDEX_EACH(e, x)
		n += !range || ical_overlaps(e->resource.extent.all, *range);
	all.at = arena_room(&c->account->arena, n * sizeof(all.at[0]));
	INDEX_EACH(e, x)
		if ((!range || ical_overlaps(e->resource.extent.all, *range)) && index_is_shown(x, e))
			all.at[all.n++] = index_copy_out(c->account, e);
	index_leave(c);
	*out = all;
	return FAIL_NONE;
}

static enum fail find_by(struct collection *c, enum index_key key, struct view text, struct resource *out,
			 struct failure *why)
{
	const struct index_entry *e;
	struct resource_index *x;
	const enum fail f = settle_and_enter(c, &x, why);

	if (f != FAIL_NONE)
		return f;
	e = index_find_shown(x, key, text);
	if (e)
		*out = index_copy_out(c->account, e);
	index_leave(c);
	return e ? FAIL_NONE
		 : fail_with(why, FAIL_NOTFOUND, "there is no such %s", c->is_calendar ? "event" : "contact");
}

enum fail resource_find(struct collection *c, struct view name, struct resource *out, struct failure *why)
{
	return find_by(c, BY_NAME, name, out, why);
}

enum fail resource_find_uid(struct collection *c, struct view uid, struct resource *out, struct failure *why)
{
	return find_by(c, BY_UID, uid, out, why);
}

enum fail resource_read(struct collection *c, const struct resource *r, struct arena *arena, struct version *out,
			struct failure *why)
{
	const enum fail f = stored_read(c, &r->place, arena, out, why);

	if (f == FAIL_NONE && r->is_redacted) {
		out->resource.root = ical_redact(out->resource.root, arena);
		out->resource.text = ical_write(out->resource.root, arena);
	}
	return f;
}

enum fail resource_read_text(struct collection *c, const struct resource *r, struct arena *arena, struct view *out,
			     struct failure *why)
{
	struct version v;
	enum fail f;

	if (!r->is_redacted)
		return stored_read_text(c, &r->place, arena, out, why);
	f = resource_read(c, r, arena, &v, why);
	if (f == FAIL_NONE)
		*out = v.resource.text;
	return f;
}

enum fail resource_export(struct collection *c,
			  enum fail (*each)(void *ctx, const struct version *v, struct failure *why), void *ctx,
			  struct failure *why)
{
	struct siblings *all = NULL, **end = &all;
	struct resource_index *x;
	struct arena arena;
	enum fail f;

	assert(!c->account->is_guest);
	f = settle_and_enter(c, &x, why);
	if (f != FAIL_NONE)
		return f;
	INDEX_EACH(e, x) {
		*end = siblings_of(x, e, &c->account->arena);
		end = *end ? &(*end)->next : end;
	}
	index_leave(c);
	arena_init(&arena);
	for (; all && f == FAIL_NONE; all = all->next) {
		struct version v;

		f = siblings_merge(c, all, &arena, &v, why);
		if (f == FAIL_NONE)
			f = each(ctx, &v, why);
		arena_reset(&arena);
	}
	arena_finish(&arena);
	return f;
}
