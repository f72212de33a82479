/* davd/propfind.c - PROPFIND (RFC 4918 9.1), and the listing of a home set. */
#include <stdlib.h>

#include "davd/members.h"
#include "davd/multistatus.h"
#include "lib/base/array.h"

#include "lib/base/banned.h"

/* The home set. ---------------------------------------------------------------------------------------------------- */

struct sharers {
	struct arena *arena;
	struct view *at;
	size_t n, capacity;
};

static void add_sharer(void *ctx, struct view owner)
{
	struct sharers *s = ctx;

	ARRAY_RESERVE(s->at, s->n, s->capacity, 16);
	s->at[s->n++] = arena_copy(s->arena, owner);
}

static int compare_views(const void *a, const void *b)
{
	return view_compare(*(const struct view *)a, *(const struct view *)b);
}

/* An account that cannot be read now fails the request: clients delete a collection that is not listed. */
static enum fail put_collections_of(struct dav_call *call, const struct dav_wanted *wanted,
				    const struct dav_target *home, struct view owner)
{
	struct collection *first = NULL;
	enum fail f = dav_open_account(call, owner, false);

	if (f == FAIL_NOTFOUND && !view_equal(owner, home->owner))
		return FAIL_NONE;
	if (f == FAIL_NONE)
		f = collection_list(call->account, &first, &call->why);
	for (struct collection *c = first; c && f == FAIL_NONE; c = c->next) {
		struct dav_target t;

		if (c->is_calendar != home->is_calendar)
			continue;
		t = dav_target_of_collection(home, c, &call->account->arena);
		f = multistatus_put_item(wanted, &(struct dav_item){ call, &t });
	}
	return f;
}

static enum fail put_shared(struct dav_call *call, const struct dav_wanted *wanted, const struct dav_target *home)
{
	struct sharers s = { &call->arena };
	enum fail f = FAIL_NONE;

	call->host->each_sharer(call->host, add_sharer, &s);
	if (s.n > 0)
		qsort(s.at, s.n, sizeof(*s.at), compare_views);
	for (size_t i = 0; i < s.n && f == FAIL_NONE; i++)
		if (!view_equal(s.at[i], home->owner) && (i == 0 || !view_equal(s.at[i], s.at[i - 1])))
			f = put_collections_of(call, wanted, home, s.at[i]);
	mem_free(s.at);
	return f;
}

static enum fail put_special(struct dav_call *call, const struct dav_wanted *wanted, const struct dav_target *home,
			     struct view name)
{
	struct dav_target t = dav_target_in_home(home, name, &call->arena);

	return multistatus_put_item(wanted, &(struct dav_item){ call, &t });
}

/* Contacts that cannot be read now must not cost the user the list of calendars.  The calendar is then listed without
 * the properties that depend on them, since clients delete a collection that is missing. */
static enum fail put_birthdays(struct dav_call *call, const struct dav_wanted *wanted, const struct dav_target *home)
{
	struct dav_target t = dav_target_in_home(home, collection_leaf(VIEW(BIRTHDAYS_NAME)), &call->arena);
	struct dav_item item = { call, &t };
	struct view token;
	bool has_any = true;
	const enum fail f = dav_target_open(call, &t, false);

	if (f != FAIL_NONE || !t.collection->is_birthdays)
		return f;
	item.lacks_token = birthdays_state(t.collection, &token, &has_any, &call->why) != FAIL_NONE;
	return has_any ? multistatus_put_item(wanted, &item) : FAIL_NONE;
}

/* The own collections come first, because some clients use only the first address book. */
static enum fail put_home(struct dav_call *call, const struct dav_wanted *wanted, const struct dav_target *home)
{
	enum fail f = put_collections_of(call, wanted, home, home->owner);

	if (f == FAIL_NONE && home->is_calendar)
		f = put_birthdays(call, wanted, home);
	if (f == FAIL_NONE)
		f = put_shared(call, wanted, home);
	if (f == FAIL_NONE)
		f = put_special(call, wanted, home, home->is_calendar ? VIEW("inbox") : VIEW("directory"));
	if (f == FAIL_NONE && home->is_calendar)
		f = put_special(call, wanted, home, VIEW("outbox"));
	return f;
}

/* The method. ------------------------------------------------------------------------------------------------------ */

static enum fail put_children(struct dav_call *call, const struct dav_wanted *wanted, struct dav_target *t)
{
	struct resources list;
	enum fail f;

	if (t->kind == DAV_HOME)
		return put_home(call, wanted, t);
	f = dav_members_list(call, t, NULL, &list);
	return f == FAIL_NONE ? multistatus_put_members(call, wanted, t, list) : f;
}

static enum fail check_request(struct dav_call *call, const struct dav_target *t)
{
	const struct view depth = call->request->depth;
	const bool is_infinite = !depth.at || view_equal_nocase(depth, VIEW("infinity"));

	if (call->document && !xml_is(call->document, DAV("propfind")))
		return dav_refuse(call, 400, NULL, "the body of PROPFIND must be a DAV:propfind element");
	if (!is_infinite && !view_equal(depth, VIEW("0")) && !view_equal(depth, VIEW("1")))
		return dav_refuse(call, 400, NULL, "Depth must be 0, 1 or infinity");
	if (is_infinite && t->kind == DAV_HOME)
		return dav_refuse(call, 403, "<d:propfind-finite-depth/>", "list a home set with Depth 0 or 1");
	return FAIL_NONE;
}

enum fail dav_run_propfind(struct dav_call *call, struct dav_target *t)
{
	const bool has_children = t->member.len == 0 && !view_equal(call->request->depth, VIEW("0"));
	struct resource member;
	struct dav_wanted wanted;
	enum fail f = check_request(call, t);

	if (f == FAIL_NONE)
		f = dav_wanted_read(call, call->document, &wanted);
	if (f == FAIL_NONE)
		f = dav_target_open_properties(call, t, false);
	if (f == FAIL_NONE && t->member.len > 0)
		f = dav_members_find(call, t, t->member, &member);
	if (f != FAIL_NONE)
		return f;
	multistatus_begin(call);
	f = multistatus_put_item(&wanted, &(struct dav_item){ call, t, t->member.len > 0 ? &member : NULL });
	if (f == FAIL_NONE && has_children)
		f = put_children(call, &wanted, t);
	multistatus_end(call);
	return f;
}
