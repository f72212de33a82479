/* davd/report.c - REPORT: multiget, query, synchronization and free-busy time. */
#include "davd/report.h"

#include "davd/expand.h"
#include "davd/filter.h"
#include "davd/members.h"
#include "davd/multistatus.h"
#include "davd/principals.h"
#include "groupware/free_busy.h"

#include "lib/base/banned.h"

#define TOO_MANY "<d:number-of-matches-within-limits/>"

/* Reads what is wanted, with the zone for floating times: the request's, or else the calendar's (RFC 4791 7.3). */
static enum fail read_wanted(struct dav_call *call, struct dav_target *t, struct dav_wanted *out)
{
	const struct view own = xml_trimmed(xml_child(call->document, CALDAV("timezone")));
	const enum fail f = dav_wanted_read(call, call->document, out);

	if (f != FAIL_NONE)
		return f;
	if (own.len == 0)
		return t->kind == DAV_CALENDAR ? collection_zone(t->collection, &out->window.zone, &call->why)
					       : FAIL_NONE;
	out->window.zone = collection_parse_zone(own, &call->arena);
	if (!out->window.zone)
		return dav_refuse(call, 403, "<c:valid-calendar-data/>", "the timezone element has no valid VTIMEZONE");
	return FAIL_NONE;
}

/* Reads <limit><nresults> in the report's namespace; the default is SIZE_MAX. */
static enum fail read_limit(struct dav_call *call, size_t *out)
{
	const struct xml_element *limit = xml_child(call->document, DAV("limit"));
	uint64_t n = SIZE_MAX;

	if (!limit)
		limit = xml_child(call->document, CARDDAV("limit"));
	if (limit && !view_decimal(xml_trimmed(xml_find(limit, "nresults")), SIZE_MAX, &n))
		return dav_refuse(call, 400, NULL, "a limit needs a number in nresults");
	*out = (size_t)n;
	return FAIL_NONE;
}

/* Multiget (RFC 4791 7.9, RFC 6352 8.7). --------------------------------------------------------------------------- */

static enum fail put_named(struct dav_call *call, const struct dav_wanted *wanted, struct dav_target *t,
			   struct view href)
{
	struct resource r;
	struct dav_item item = { call, t, &r, href };
	struct dav_target named;
	bool is_member;
	enum fail f;

	if (view_find(href, 0, '/') == href.len)
		href = dav_join(t->path, href, &call->scratch);
	is_member = dav_target_parse(call, href, &call->scratch, &named) && dav_target_same_collection(&named, t);
	f = is_member && named.member.len > 0 ? dav_members_find(call, t, named.member, &r) : FAIL_NOTFOUND;
	if (f != FAIL_NOTFOUND)
		return f == FAIL_NONE ? multistatus_put_item(wanted, &item) : f;
	multistatus_put_status(&item, VIEW(""), is_member ? "404 Not Found" : "403 Forbidden");
	arena_reset(&call->scratch);
	return dav_check_memory(call);
}

static enum fail report_multiget(struct dav_call *call, struct dav_target *t)
{
	struct dav_wanted wanted;
	size_t n = 0;
	enum fail f = read_wanted(call, t, &wanted);

	XML_EACH(e, call->document)
		n += xml_is(e, DAV("href"));
	if (f == FAIL_NONE && n > DAV_HREFS_MAX)
		return dav_refuse(call, 413, NULL, "the request names more than %u resources", DAV_HREFS_MAX);
	if (f != FAIL_NONE)
		return f;
	multistatus_begin(call);
	for (const struct xml_element *e = call->document->children; e && f == FAIL_NONE; e = e->next)
		if (xml_is(e, DAV("href")))
			f = put_named(call, &wanted, t, xml_trimmed(e));
	multistatus_end(call);
	return f;
}

/* Query (RFC 4791 7.8, RFC 6352 8.6). ------------------------------------------------------------------------------ */

static enum fail list_candidates(struct dav_call *call, const struct dav_target *t, const struct dav_filter *filter,
				 struct resources *out)
{
	if (t->member.len == 0)
		return dav_members_list(call, t, dav_filter_range(filter), out);
	*out = (struct resources){ arena_alloc(&call->arena, sizeof(struct resource)), 1 };
	return dav_members_find(call, t, t->member, out->at);
}

static enum fail put_matches(struct dav_call *call, const struct dav_wanted *wanted, struct dav_target *t,
			     const struct dav_filter *filter, size_t limit)
{
	struct resources list;
	enum fail f = list_candidates(call, t, filter, &list);

	for (size_t i = 0; f == FAIL_NONE && i < list.n; i++) {
		struct dav_item item = { call, t, &list.at[i] };
		bool matches;

		f = dav_filter_test(filter, wanted->window.zone, &item, &matches);
		if (f != FAIL_NONE || !matches) {
			arena_reset(&call->scratch);
		} else if (limit-- > 0) {
			f = multistatus_put_item(wanted, &item);
		} else {
			multistatus_put_truncation(call, t);
			break;
		}
	}
	return f;
}

/* Depth is ignored: clients that omit it still mean the members. */
static enum fail report_query(struct dav_call *call, struct dav_target *t)
{
	const struct xml_element *e = xml_child(call->document, t->is_calendar ? CALDAV("filter") : CARDDAV("filter"));
	const struct dav_filter *filter;
	struct dav_wanted wanted;
	size_t limit = 0;
	enum fail f = read_wanted(call, t, &wanted);

	if (f == FAIL_NONE)
		f = dav_filter_read(call, e, t->is_calendar, &filter);
	if (f == FAIL_NONE)
		f = read_limit(call, &limit);
	if (f != FAIL_NONE)
		return f;
	multistatus_begin(call);
	f = put_matches(call, &wanted, t, filter, limit);
	multistatus_end(call);
	return f;
}

/* Synchronization (RFC 6578 3). ------------------------------------------------------------------------------------ */

/* Thunderbird's address book starts again only after status 400. */
static enum fail refuse_token(struct dav_call *call, const struct dav_target *t)
{
	const bool needs_400 =
		!t->is_calendar && view_search(call->request->user_agent, 0, VIEW("Thunderbird/")) != SIZE_MAX;

	return dav_refuse(call, needs_400 ? 400 : 403, "<d:valid-sync-token/>", "%s", call->why.text);
}

static enum fail report_sync(struct dav_call *call, struct dav_target *t)
{
	struct resource_changes changes;
	struct dav_wanted wanted;
	size_t limit = 0;
	enum fail f = t->member.len > 0 ? dav_refuse(call, 403, "<d:supported-report/>", "this is not a collection")
					: read_wanted(call, t, &wanted);

	if (f == FAIL_NONE)
		f = read_limit(call, &limit);
	if (f != FAIL_NONE)
		return f;
	f = dav_members_changes(call, t, xml_trimmed(xml_child(call->document, DAV("sync-token"))), &changes);
	if (f != FAIL_NONE)
		return f == FAIL_REFUSED ? refuse_token(call, t) : f;
	if (changes.changed.n + changes.n_removed > limit) /* RFC 6578 3.7: no token names a part of the changes */
		return dav_refuse(call, 507, TOO_MANY, "there are more than %zu changes; ask without a limit", limit);
	multistatus_begin(call);
	f = multistatus_put_members(call, &wanted, t, changes.changed);
	for (size_t i = 0; i < changes.n_removed; i++)
		multistatus_put_status(&(struct dav_item){ call, t }, changes.removed[i], "404 Not Found");
	xml_put(call->out, "d:sync-token", changes.token);
	multistatus_end(call);
	return f;
}

/* Free-busy time (RFC 4791 7.10). ---------------------------------------------------------------------------------- */

static enum fail report_free_busy(struct dav_call *call, struct dav_target *t)
{
	const struct xml_element *e = xml_child(call->document, CALDAV("time-range"));
	struct busy_periods busy = { 0 };
	struct ical_span range;
	enum fail f;

	if (t->member.len > 0)
		return dav_refuse(call, 403, "<d:supported-report/>", "this is not a collection");
	if (!e || !dav_read_range(e, &range))
		return dav_refuse(call, 400, NULL, "the query needs a time range in UTC");
	f = t->collection->is_birthdays ? FAIL_NONE
					: free_busy_of_calendar(t->collection, range, &call->arena, &busy, &call->why);
	if (f != FAIL_NONE)
		return f == FAIL_REFUSED ? dav_refuse(call, 403, TOO_MANY, "%s", call->why.text) : f;
	call->response->status = 200;
	call->response->type = TYPE_CALENDAR;
	buf_put(call->out,
		free_busy_write(busy, range, clock_unix_s(call->host->node->clock), NULL, NULL, &call->arena));
	return dav_check_memory(call);
}

/* The method. ------------------------------------------------------------------------------------------------------ */

static const struct {
	const char *name;
	unsigned kinds; /* of the targets that have it */
	enum fail (*run)(struct dav_call *call, struct dav_target *t);
} reports[] = {
	{ CALDAV("calendar-multiget"), DAV_WITH_EVENTS, report_multiget },
	{ CALDAV("calendar-query"), DAV_WITH_EVENTS, report_query },
	{ CALDAV("free-busy-query"), DAV_CALENDAR, report_free_busy },
	{ CARDDAV("addressbook-multiget"), DAV_WITH_CARDS, report_multiget },
	{ CARDDAV("addressbook-query"), DAV_WITH_CARDS, report_query },
	{ DAV("sync-collection"), DAV_WITH_MEMBERS, report_sync },
	{ DAV("principal-property-search"), DAV_PLAIN | DAV_PRINCIPAL, principal_report_search },
	{ CALSERV("calendarserver-principal-search"), DAV_PLAIN | DAV_PRINCIPAL, principal_report_words },
	{ DAV("principal-search-property-set"), DAV_PLAIN | DAV_PRINCIPAL, principal_report_searchable },
};

#define N_REPORTS (sizeof(reports) / sizeof(reports[0]))

void dav_put_supported_reports(struct buf *out, enum dav_kind kind)
{
	for (size_t i = 0; i < N_REPORTS; i++)
		if (reports[i].kinds & kind) {
			buf_puts(out, "<d:supported-report><d:report>");
			dav_put_empty_element(out, view_str(reports[i].name));
			buf_puts(out, "</d:report></d:supported-report>");
		}
}

enum fail dav_run_report(struct dav_call *call, struct dav_target *t)
{
	if (!call->document)
		return dav_refuse(call, 400, NULL, "REPORT needs a body");
	for (size_t i = 0; i < N_REPORTS; i++)
		if (reports[i].kinds & t->kind && xml_is(call->document, reports[i].name)) {
			const enum fail f = dav_target_open(call, t, false);

			return f == FAIL_NONE ? reports[i].run(call, t) : f;
		}
	return dav_refuse(call, 403, "<d:supported-report/>", "the report %.*s is not supported at this URL",
			  VIEW_FMT(call->document->name));
}
