#include "davd/members.h"

#include "davd/directory_book.h"

#include "lib/base/banned.h"

#define EMPTY_TOKEN "data:,empty"

enum fail dav_members_list(struct dav_call *call, const struct dav_target *t, const struct ical_span *range,
			   struct resources *out)
{
	enum fail f = FAIL_NONE;

	*out = t->kind == DAV_DIRECTORY ? directory_book_list(call) : (struct resources){ 0 };
	if (t->collection)
		f = resource_list(t->collection, range, out, &call->why);
	call->listed_bytes += out->n * sizeof(struct resource);
	return f == FAIL_NONE ? dav_check_memory(call) : f;
}

enum fail dav_members_find(struct dav_call *call, const struct dav_target *t, struct view name, struct resource *out)
{
	const struct dav_card *card = t->kind == DAV_DIRECTORY ? directory_book_find(call, name) : NULL;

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
	if (t->collection)
		return resource_read_text(t->collection, r, &call->scratch, out, &call->why);
	*out = directory_book_find(call, r->name)->text;
	return FAIL_NONE;
}

enum fail dav_members_token(struct dav_call *call, const struct dav_target *t, struct view *out)
{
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
	if (t->collection)
		f = resource_list_changes(t->collection, token, out, &call->why);
	else if (t->kind == DAV_DIRECTORY)
		f = directory_book_changes(call, token, out);
	call->listed_bytes += out->changed.n * sizeof(struct resource);
	return f;
}
