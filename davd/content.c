/* davd/content.c - GET, PUT, DELETE and MOVE, and their conditions (RFC 9110 13, RFC 6638 8.3). */
#include <stdio.h>

#include "davd/cards.h"
#include "davd/members.h"
#include "groupware/edit.h"
#include "ical/zones.h"

#include "lib/base/banned.h"

/* Conditions. ------------------------------------------------------------------------------------------------------ */

/* `etag`: NULL if nothing is there.  Some clients drop the quotes, and a proxy that compresses makes the tag weak. */
static bool has_tag(struct view list, const char *etag)
{
	while (etag && list.len > 0) {
		struct view tag = view_trim(view_cut(&list, ','));

		if (view_equal(tag, VIEW("*")))
			return true;
		if (view_starts(tag, VIEW("W/")))
			tag = view_from(tag, 2);
		if (tag.len >= 2 && tag.at[0] == '"')
			tag = view_sub(tag, 1, tag.len - 2);
		if (tag.len > 0 && view_equal(tag, view_str(etag)))
			return true;
	}
	return false;
}

/* `resource`: NULL if nothing is there.  An unchanged ETag implies an unchanged Schedule-Tag. */
static enum fail check_conditions(struct dav_call *call, const struct resource *resource)
{
	const struct davd_request *r = call->request;
	const char *etag = resource ? resource->etag : NULL;
	char schedule_tag[ETAG_LEN + 1] = "";

	if (resource)
		resource_schedule_tag(resource, schedule_tag);
	if ((r->if_match.at && !has_tag(r->if_match, etag)) ||
	    (r->if_schedule_tag_match.at && !has_tag(r->if_schedule_tag_match, etag) &&
	     !has_tag(r->if_schedule_tag_match, resource ? schedule_tag : NULL)))
		return dav_refuse(call, 412, NULL, "the resource has %s meanwhile", etag ? "changed" : "been deleted");
	if (r->method != HTTP_GET && has_tag(r->if_none_match, etag))
		return dav_refuse(call, 412, NULL, "the resource exists already");
	return FAIL_NONE;
}

/* GET. ------------------------------------------------------------------------------------------------------------- */

/* `etag` may be NULL. */
static void set_tags(struct davd_response *out, const struct dav_target *t, const char *etag, const char *schedule_tag)
{
	if (etag)
		(void)snprintf(out->etag, sizeof(out->etag), "\"%s\"", etag);
	if (t->is_calendar)
		(void)snprintf(out->schedule_tag, sizeof(out->schedule_tag), "\"%s\"", schedule_tag);
}

static void set_tags_of(struct davd_response *out, const struct dav_target *t, const struct resource *r)
{
	char schedule_tag[ETAG_LEN + 1];

	resource_schedule_tag(r, schedule_tag);
	set_tags(out, t, r->etag, schedule_tag);
}

static enum fail put_content(struct dav_call *call, const struct dav_target *t, const struct resource *r)
{
	struct view text;
	enum fail f = dav_members_read(call, t, r, &text);

	if (f == FAIL_NONE && !t->is_calendar)
		f = dav_card_serve(call, VIEW_NONE, &text);
	if (f != FAIL_NONE)
		return f;
	call->response->type = t->is_calendar ? TYPE_CALENDAR : TYPE_VCARD;
	set_tags_of(call->response, t, r);
	buf_put(call->out, text);
	return dav_check_memory(call);
}

enum fail dav_run_get(struct dav_call *call, struct dav_target *t)
{
	struct resource r;
	enum fail f = dav_target_open(call, t, false);

	call->response->status = 200;
	if (f == FAIL_NONE && t->member.len == 0 && t->collection && dav_has_query(call, "export"))
		return dav_run_export(call, t);
	if (f == FAIL_NONE && t->member.len == 0) {
		call->response->type = "text/plain; charset=utf-8";
		buf_puts(call->out,
			 "This is a CalDAV and CardDAV address. Enter it in a calendar or contacts program.\n");
		return FAIL_NONE;
	}
	if (f == FAIL_NONE)
		f = dav_members_find(call, t, t->member, &r);
	if (f == FAIL_NONE)
		f = check_conditions(call, &r);
	if (f != FAIL_NONE)
		return f;
	if (!has_tag(call->request->if_none_match, r.etag))
		return put_content(call, t, &r);
	call->response->status = 304;
	set_tags_of(call->response, t, &r);
	return FAIL_NONE;
}

/* Changes. --------------------------------------------------------------------------------------------------------- */

static enum fail refuse_generated(struct dav_call *call)
{
	return dav_deny(call, "the server generates this collection; it cannot be changed");
}

static bool is_silent(const struct dav_call *call)
{
	return view_equal_nocase(call->request->schedule_reply, VIEW("F"));
}

/* Prepares an edit of the target's member; `before` receives what has that name now. */
static enum fail begin_edit(struct dav_call *call, const struct dav_target *t, struct resource *before,
			    struct resource_edit *e)
{
	const enum fail f = dav_members_find(call, t, t->member, before);

	*e = (struct resource_edit){ .name = t->member,
				     .before = f == FAIL_NONE ? before : NULL,
				     .is_silent = is_silent(call),
				     .is_stale =
					     call->request->if_schedule_tag_match.at && !call->request->if_match.at };
	return f == FAIL_NOTFOUND ? FAIL_NONE : f;
}

static enum fail refuse_uid(struct dav_call *call, const struct dav_target *t, struct view holder)
{
	const char *prefix = t->is_calendar ? "c" : "a", *text;
	struct buf condition;

	buf_init(&condition, SIZE_MAX);
	buf_printf(&condition, "<%s:no-uid-conflict>", prefix);
	dav_put_href(&condition, t, holder);
	buf_printf(&condition, "</%s:no-uid-conflict>", prefix);
	text = arena_str(&call->arena, buf_view(&condition));
	buf_finish(&condition);
	return dav_refuse(call, 409, text, "%s", call->why.text);
}

/* Gives a failed edit its precondition (RFC 4791 5.3.2.1, RFC 6352 6.3.2.1), and a successful one its status. */
static enum fail end_edit(struct dav_call *call, const struct dav_target *t, const struct resource_edit *e, enum fail f)
{
	if (f == FAIL_NONE)
		call->response->status = e->before ? 204 : 201;
	if (f == FAIL_REFUSED && e->refusal == EDIT_UID_TAKEN)
		return refuse_uid(call, t, e->holder);
	if (f == FAIL_REFUSED && e->refusal == EDIT_WRONG_KIND)
		return dav_refuse(call, 403,
				  t->is_calendar ? "<c:supported-calendar-component/>" : "<a:supported-address-data/>",
				  "%s", call->why.text);
	return f;
}

static enum fail parse_resource(struct dav_call *call, const struct dav_target *t, struct ical_resource *out)
{
	const struct view body = call->request->body;

	if (body.len > ICAL_LEN_MAX)
		return dav_refuse(call, 403, t->is_calendar ? "<c:max-resource-size/>" : "<a:max-resource-size/>",
				  "an event or contact may have at most %u MiB", ICAL_LEN_MAX >> 20);
	if (ical_resource_parse(body, &call->arena, out, &call->why) != FAIL_NONE)
		return dav_refuse(call, 403, t->is_calendar ? "<c:valid-calendar-data/>" : "<a:valid-address-data/>",
				  "%s", call->why.text);
	return FAIL_NONE;
}

/* A browser knows zones by name, but has no definitions of them. */
static enum fail add_zones(struct dav_call *call, struct ical_resource *r)
{
	ical_add_zones(r->root, NULL, &call->arena);
	return ical_resource_parse(ical_write(r->root, &call->arena), &call->arena, r, &call->why);
}

/* RFC 8144 3.1.  The change is stored, so a failure to read it back only leaves the preference unmet. */
static void put_representation(struct dav_call *call, const struct dav_target *t)
{
	struct davd_response *out = call->response;
	const struct davd_response plain = *out;
	struct resource r;

	if (dav_members_find(call, t, t->member, &r) == FAIL_NONE && put_content(call, t, &r) == FAIL_NONE) {
		out->status = out->status == 204 ? 200 : out->status;
		out->preference_applied = "return=representation";
	} else {
		*out = plain;
		buf_release(call->out);
	}
}

enum fail dav_run_put(struct dav_call *call, struct dav_target *t)
{
	struct ical_resource after = { 0 };
	bool is_converted = false;
	struct resource_edit e;
	struct resource before;
	enum fail f;

	if (t->member.len == 0)
		return dav_refuse_method(call, t);
	f = t->kind & DAV_STORED ? parse_resource(call, t, &after) : refuse_generated(call);
	if (f == FAIL_NONE)
		f = dav_target_open(call, t, true);
	if (f == FAIL_NOTFOUND) /* RFC 4918 9.7.1 */
		return dav_refuse(call, 409, NULL, "%s", call->why.text);
	if (f == FAIL_NONE)
		f = begin_edit(call, t, &before, &e);
	if (f == FAIL_NONE)
		f = check_conditions(call, e.before);
	if (f == FAIL_NONE && dav_has_query(call, "add-zones"))
		f = add_zones(call, &after);
	if (f == FAIL_NONE)
		f = dav_card_keep_version(call, t, e.before, &after, &is_converted);
	if (f != FAIL_NONE)
		return f;
	e.after = &after;
	f = end_edit(call, t, &e, edit_resource(t->collection, &e, &call->why));
	if (f != FAIL_NONE)
		return f;
	set_tags(call->response, t, e.is_altered || is_converted ? NULL : e.etag, e.schedule_tag); /* RFC 4791 5.3.4 */
	if (dav_prefers(call, "return=representation"))
		put_representation(call, t);
	return FAIL_NONE;
}

static enum fail delete_member(struct dav_call *call, struct dav_target *t)
{
	struct resource_edit e;
	struct resource before;
	enum fail f = begin_edit(call, t, &before, &e);

	if (f == FAIL_NONE && !e.before)
		return FAIL_NOTFOUND;
	if (f == FAIL_NONE)
		f = check_conditions(call, &before);
	if (f != FAIL_NONE)
		return f;
	return t->collection ? edit_resource(t->collection, &e, &call->why) : refuse_generated(call);
}

static enum fail delete_collection(struct dav_call *call, struct dav_target *t)
{
	const enum fail f = t->collection ? check_conditions(call, &(struct resource){ 0 }) : refuse_generated(call);

	return f == FAIL_NONE ? edit_delete_collection(t->collection, is_silent(call), &call->why) : f;
}

enum fail dav_run_delete(struct dav_call *call, struct dav_target *t)
{
	const enum fail f = dav_target_open(call, t, true);

	call->response->status = 204;
	if (f != FAIL_NONE)
		return f;
	return t->member.len > 0 ? delete_member(call, t) : delete_collection(call, t);
}

static enum fail read_destination(struct dav_call *call, const struct dav_target *from, struct dav_target *to)
{
	if (from->member.len == 0)
		return dav_refuse(call, 403, NULL, "a collection cannot be moved; change its display name instead");
	if (!call->request->destination.at)
		return dav_refuse(call, 400, NULL, "MOVE needs a Destination");
	if (!dav_target_parse(call, call->request->destination, &call->arena, to) || to->is_foreign ||
	    to->member.len == 0)
		return dav_refuse(call, 403, NULL, "the destination is not a resource in one of your collections");
	if (!(from->kind & DAV_STORED) || !(to->kind & DAV_STORED))
		return refuse_generated(call);
	if (!view_equal(from->owner, to->owner))
		return dav_refuse(call, 403, NULL, "a resource cannot be moved to another account; copy it instead");
	if (dav_target_same_collection(from, to) && view_equal(from->member, to->member))
		return dav_refuse(call, 403, NULL, "the source and the destination are the same");
	return FAIL_NONE;
}

static enum fail open_destination(struct dav_call *call, const struct dav_target *from, struct dav_target *to)
{
	enum fail f = FAIL_NONE;

	to->collection = from->collection;
	if (!dav_target_same_collection(from, to))
		f = collection_find(call->account, to->name, &to->collection, &call->why);
	return f == FAIL_NOTFOUND ? dav_refuse(call, 409, NULL, "the destination's collection does not exist") : f;
}

enum fail dav_run_move(struct dav_call *call, struct dav_target *t)
{
	struct resource moved, replaced;
	struct dav_target to = { 0 };
	struct resource_edit e;
	enum fail f = read_destination(call, t, &to);

	if (f == FAIL_NONE)
		f = dav_target_open(call, t, true);
	if (f == FAIL_NONE)
		f = dav_members_find(call, t, t->member, &moved);
	if (f == FAIL_NONE)
		f = check_conditions(call, &moved);
	if (f == FAIL_NONE)
		f = open_destination(call, t, &to);
	if (f == FAIL_NONE)
		f = begin_edit(call, &to, &replaced, &e);
	if (f != FAIL_NONE)
		return f;
	if (e.before && view_equal_nocase(call->request->overwrite, VIEW("F")))
		return dav_refuse(call, 412, NULL, "the destination exists already");
	return end_edit(call, &to, &e, edit_move(t->collection, &moved, to.collection, &e, &call->why));
}
