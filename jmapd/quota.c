/* jmapd/quota.c - Quota (RFC 9425): an account's usage and limits.  An unlimited resource has no object. */
#include "mailbox/quota.h"

#include "jmapd/small_types.h"

#include "lib/base/banned.h"

static void add_quota(json_t *all, const char *id, uint64_t used, uint64_t limit)
{
	const uint64_t warn = limit / 100 * QUOTA_WARN_PERCENT + limit % 100 * QUOTA_WARN_PERCENT / 100;

	if (limit == QUOTA_NONE)
		return;
	(void)json_array_append_new(all, json_pack("{s:s, s:s, s:I, s:I, s:I, s:s, s:s, s:[s], s:n, s:n}", "id", id,
						   "resourceType", id, "used", (json_int_t)used, "hardLimit",
						   (json_int_t)limit, "warnLimit", (json_int_t)warn, "scope", "account",
						   "name", "Mail", "types", "Email", "softLimit", "description"));
}

bool call_quota(struct call *c, struct quota_usage *out)
{
	struct failure why;
	const enum fail f = c->host->quota(c->host, out, &why);

	if (f != FAIL_NONE)
		call_fail_with(c, f, &why);
	return f == FAIL_NONE;
}

/* NULL: the call has failed. */
static json_t *find_all(struct call *c)
{
	struct quota_usage usage;
	json_t *all;

	if (!call_mails(c) || !call_quota(c, &usage))
		return NULL;
	all = json_array();
	add_quota(all, "octets", usage.used.octets, usage.limit.octets);
	add_quota(all, "count", usage.used.messages, usage.limit.messages);
	return all;
}

void quota_get(struct call *c)
{
	small_type_get(c, find_all(c), "resourceType used hardLimit scope name types warnLimit softLimit description");
}

void quota_changes(struct call *c)
{
	small_type_changes(c, find_all(c));
	(void)json_object_set_new(c->out, "updatedProperties", json_null());
}

/* Returns the matching Quotas, at most two, in a fixed order. */
void quota_query(struct call *c)
{
	const json_t *filter = call_arg(c, "filter", JSON_OBJECT), *value;
	json_t *all = find_all(c), *ids = json_array(), *one, *state = small_type_state(json_incref(all));
	const char *name;
	size_t i;

	json_array_foreach(all, i, one) {
		bool fits = true;

		json_object_foreach((json_t *)filter, name, value) {
			if (strcmp(name, "type") == 0)
				fits &= view_equal(text_of_json(value), VIEW("Email"));
			else if (strcmp(name, "name") == 0 || strcmp(name, "scope") == 0 ||
				 strcmp(name, "resourceType") == 0)
				fits &= json_equal(value, json_object_get(one, name));
			else
				call_fail(c, "unsupportedFilter", "Quotas cannot be filtered by %s", name);
		}
		if (fits)
			(void)json_array_append(ids, json_object_get(one, "id"));
	}
	json_decref(all);
	if (c->mails)
		call_query(c, ids);
	else
		json_decref(ids);
	(void)json_object_set_new(c->out, "queryState", state ? state : json_null());
}

void quota_query_changes(struct call *c)
{
	call_fail(c, "cannotCalculateChanges", "query changes are not tracked for Quotas; repeat Quota/query");
}
