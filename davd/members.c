#include "davd/members.h"

#include "davd/directory_book.h"

#include "lib/base/banned.h"

#define EMPTY_TOKEN "data:,empty"

/* Birthdays. ------------------------------------------------------------------------------------------------------- */

static bool has_birthdays(const struct dav_target *t)
{
	return t->collection && t->collection->is_birthdays;
}

static enum fail generate_birthdays(struct dav_call *call, const struct dav_target *t)
{
	return call->birthdays.at ? FAIL_NONE : birthdays_list(t->collection, &call->birthdays, &call->why);
}

static enum fail list_birthdays(struct dav_call *call, const struct dav_target *t, struct resources *out)
{
	const enum fail f = generate_birthdays(call, t);

	*out = (struct resources){ arena_room(&call->arena, (call->birthdays.n + 1) * sizeof(out->at[0])) };
	for (; out->n < call->birthdays.n; out->n++)
		out->at[out->n] = call->birthdays.at[out->n].resource;
	return f;
}

static enum fail find_birthday(struct dav_call *call, const struct dav_target *t, struct view name,
			       struct resource *out)
{
	const enum fail f = generate_birthdays(call, t);
	const struct birthday *b = f == FAIL_NONE ? birthdays_find(call->birthdays, name) : NULL;

	if (b)
		*out = b->resource;
	return f != FAIL_NONE || b ? f : fail_with(&call->why, FAIL_NOTFOUND, "there is no such event");
}

/* Earlier states are not kept.  Birthdays seldom change, and a client then compares the ETags. */
static enum fail list_changed_birthdays(struct dav_call *call, const struct dav_target *t, struct view token,
					struct resource_changes *out)
{
	const enum fail f = dav_members_token(call, t, &out->token);

	if (f != FAIL_NONE || view_equal(token, out->token))
		return f;
	if (token.len > 0)
		return fail_with(&call->why, FAIL_REFUSED, "the birthdays have changed; synchronize from the start");
	return list_birthdays(call, t, &out->changed);
}

/* All collections. ------------------------------------------------------------------------------------------------- */

enum fail dav_members_list(struct dav_call *call, const struct dav_target *t, const struct ical_span *range,
			   struct resources *out)
{
	enum fail f = FAIL_NONE;

	*out = t->kind == DAV_DIRECTORY ? directory_book_list(call) : (struct resources){ 0 };
	if (has_birthdays(t))
		f = list_birthdays(call, t, out);
	else if (t->collection)
		f = resource_list(t->collection, range, out, &call->why);
	call->listed_bytes += out->n * sizeof(struct resource);
	return f == FAIL_NONE ? dav_check_memory(call) : f;
}

enum fail dav_members_find(struct dav_call *call, const struct dav_target *t, struct view name, struct resource *out)
{
	const struct dav_card *card = t->kind == DAV_DIRECTORY ? directory_book_find(call, name) : NULL;

	if (has_birthdays(t))
		return find_birthday(call, t, name, out);
	if (t->collection)
		return resource_find(t->collection, name, out, &call->why);
	if (!card)
		return fail_with(&call->why, FAIL_NOTFOUND, "there is no such resource");
	*out = card->resource;
	return FAIL_NONE;
}

enum fail dav_members_read(struct dav_call *call, const struct dav_target *t, const struct resource *r,
			   struct view *out)
{
	if (t->collection && !has_birthdays(t))
		return resource_read_text(t->collection, r, &call->scratch, out, &call->why);
	*out = has_birthdays(t) ? birthdays_find(call->birthdays, r->name)->text
				: directory_book_find(call, r->name)->text;
	return FAIL_NONE;
}

enum fail dav_members_overlap(struct dav_call *call, const struct dav_target *t, const struct resource *r,
			      const struct ical_window *window, bool *out)
{
	if (has_birthdays(t))
		return birthday_overlaps(birthdays_find(call->birthdays, r->name), window, out, &call->why);
	return resource_overlaps(t->collection, r, window, out, &call->why);
}

enum fail dav_members_token(struct dav_call *call, const struct dav_target *t, struct view *out)
{
	bool has_any;

	if (has_birthdays(t))
		return birthdays_state(t->collection, out, &has_any, &call->why);
	if (t->collection)
		return resource_sync_token(t->collection, out, &call->why);
	*out = t->kind == DAV_DIRECTORY ? directory_book_token(call) : VIEW(EMPTY_TOKEN);
	return FAIL_NONE;
}

enum fail dav_members_changes(struct dav_call *call, const struct dav_target *t, struct view token,
			      struct resource_changes *out)
{
	enum fail f = FAIL_NONE;

	*out = (struct resource_changes){ .token = VIEW(EMPTY_TOKEN) };
	if (has_birthdays(t))
		f = list_changed_birthdays(call, t, token, out);
	else if (t->collection)
		f = resource_list_changes(t->collection, token, out, &call->why);
	else if (t->kind == DAV_DIRECTORY)
		f = directory_book_changes(call, token, out);
	call->listed_bytes += out->changed.n * sizeof(struct resource);
	return f;
}
