/* davd/export.c - a whole collection as one file: for its user, or for whoever has a published link. */
#include <stdio.h>

#include "davd/target.h"
#include "groupware/free_busy.h"
#include "groupware/share.h"
#include "ical/join.h"

#include "lib/base/banned.h"

/* Of the busy times that a link shows; ours. */
#define BUSY_PAST_DAYS   31
#define BUSY_FUTURE_DAYS 366

/* Guests have not agreed to be named in public, and alarms are the owner's affair. */
static void remove_people(struct ical_component *calendar)
{
	ICAL_EACH_INSTANCE(c, calendar) {
		ical_remove(c, "ORGANIZER ATTENDEE");
		ICAL_EACH_CHILD(child, c)
			if (ical_is(child->name, "VALARM"))
				ical_remove_child(c, child);
	}
}

static enum fail add_resources(struct dav_call *call, struct collection *c, struct ical_join *file)
{
	struct resources all = { 0 };
	enum fail f = resource_list(c, NULL, &all, &call->why);

	for (size_t i = 0; i < all.n && f == FAIL_NONE; i++) {
		struct version v;

		call->listed_bytes += 2 * (size_t)all.at[i].len;
		f = dav_check_memory(call);
		if (f == FAIL_NONE)
			f = resource_read(c, &all.at[i], &call->scratch, &v, &call->why);
		if (f == FAIL_NONE && call->request->link.len > 0)
			remove_people(v.resource.root);
		if (f == FAIL_NONE)
			ical_join_add(file, v.resource.root);
		arena_reset(&call->scratch);
	}
	return f;
}

static enum fail add_birthdays(struct dav_call *call, struct collection *c, struct ical_join *file)
{
	struct birthdays all = { 0 };
	enum fail f = birthdays_list(c, &all, &call->why);

	for (size_t i = 0; i < all.n && f == FAIL_NONE; i++) {
		struct ical_component *calendar;

		f = ical_parse(all.at[i].text, &call->scratch, &calendar, &call->why);
		if (f == FAIL_NONE)
			ical_join_add(file, calendar);
		arena_reset(&call->scratch);
	}
	return f;
}

/* Subscribers' programs show events, and ignore VFREEBUSY. */
static void add_period(const struct busy_period *p, int64_t now, struct arena *arena, struct ical_join *file)
{
	struct ical_component *calendar = ical_create_calendar(arena), *event = ical_create(VIEW("VEVENT"), arena);
	char uid[64];

	(void)snprintf(uid, sizeof(uid), "busy-%lld-%lld-%d", (long long)p->span.from, (long long)p->span.to,
		       p->is_tentative);
	(void)ical_add(event, "UID", view_str(uid), arena);
	(void)ical_add(event, "DTSTAMP", ical_utc_write(now, arena), arena);
	(void)ical_add(event, "DTSTART", ical_utc_write(p->span.from, arena), arena);
	(void)ical_add(event, "DTEND", ical_utc_write(p->span.to, arena), arena);
	(void)ical_add(event, "SUMMARY", VIEW("Busy"), arena);
	(void)ical_add(event, "STATUS", p->is_tentative ? VIEW("TENTATIVE") : VIEW("CONFIRMED"), arena);
	ical_add_child(calendar, event);
	ical_join_add(file, calendar);
}

static enum fail add_busy_times(struct dav_call *call, struct collection *c, struct ical_join *file)
{
	const int64_t today = clock_unix_s(call->host->node->clock) / ICAL_DAY_S * ICAL_DAY_S;
	const struct ical_span range = { today - BUSY_PAST_DAYS * ICAL_DAY_S, today + BUSY_FUTURE_DAYS * ICAL_DAY_S };
	struct busy_periods busy = { 0 };
	const enum fail f = free_busy_of_calendar(c, range, &call->arena, &busy, &call->why);

	for (size_t i = 0; i < busy.n; i++) {
		add_period(&busy.at[i], today, &call->scratch, file);
		arena_reset(&call->scratch);
	}
	return f;
}

static enum fail put_file(struct dav_call *call, struct collection *c, bool is_busy_only)
{
	struct ical_join *file = ical_join_create(c->is_calendar);
	struct collection_properties all = { 0 };
	enum fail f = (is_busy_only ? add_busy_times : c->is_birthdays ? add_birthdays : add_resources)(call, c, file);

	if (f == FAIL_NONE && !is_busy_only)
		f = collection_read_properties(c, &all, &call->why);
	if (f == FAIL_NONE)
		buf_put(call->out, ical_join_end(file, collection_property(all, PROPERTY_TITLE),
						 collection_property(all, PROPERTY_COLOR), call->out));
	ical_join_destroy(&file);
	call->response->status = f == FAIL_NONE ? 200 : call->response->status;
	call->response->type = c->is_calendar ? TYPE_CALENDAR : TYPE_VCARD;
	return f == FAIL_NONE ? dav_check_memory(call) : f;
}

enum fail dav_run_export(struct dav_call *call, struct dav_target *t)
{
	return put_file(call, t->collection, false);
}

enum fail dav_run_published(struct dav_call *call)
{
	struct collection *c;
	bool is_busy_only;
	enum fail f = groupware_open(call->host->node, &(struct groupware_access){ call->host->user }, &call->account,
				     &call->why);

	if (f == FAIL_NONE)
		f = share_find_published(call->account, call->request->link, &c, &is_busy_only, &call->why);
	return f == FAIL_NONE ? put_file(call, c, is_busy_only) : f;
}
