/* jmapd/submission.c - EmailSubmission/get, /changes and /query (RFC 8621 7): the delivery status of sent mail.
 *
 * A complete entry stays in the queue for a day, and so does its EmailSubmission. */
#include "jmapd/submission.h"

#include <stdlib.h>

#include "jmapd/email.h"
#include "mailbox/table.h"
#include "queue/answer.h"
#include "queue/entry.h"
#include "queue/route.h"

#include "lib/base/banned.h"

/* One message. ----------------------------------------------------------------------------------------------------- */

/* True if the recipient was dropped while a node that may send the message was unreachable, and still is. */
static bool is_unconfirmed(const struct queue_recipient *r)
{
	return r->state == QUEUE_DROPPED && r->apart == APART_DROPPED && !r->told_end;
}

static bool has_unconfirmed(const struct queue_entry *e)
{
	for (unsigned i = 0; i < e->n; i++)
		if (is_unconfirmed(&e->to[i]))
			return true;
	return false;
}

/* "canceled" promises that nobody gets the message (RFC 8621 7). */
static const char *undo_status(const struct queue_entry *e)
{
	unsigned open = 0, dropped = 0;

	for (unsigned i = 0; i < e->n; i++) {
		open += e->to[i].state == QUEUE_PENDING || e->to[i].state == QUEUE_HELD || is_unconfirmed(&e->to[i]);
		dropped +=
			e->to[i].state == QUEUE_DROPPED && !is_unconfirmed(&e->to[i]) && e->to[i].apart != APART_UNSURE;
	}
	if (dropped == e->n)
		return "canceled";
	return open > 0 && open + dropped == e->n ? "pending" : "final";
}

/* True if the recipient is local. */
static bool is_inside(const struct queue_recipient *r)
{
	return r->route.len == 0 || view_equal(r->route, ROUTE_LOCAL);
}

static const char *delivered(const struct queue_recipient *r)
{
	switch (r->state) {
	case QUEUE_PENDING:
	case QUEUE_HELD:
	case QUEUE_DOT:
		return "queued";
	case QUEUE_SENT:
		return is_inside(r) ? "yes" : "unknown";
	case QUEUE_DROPPED:
		return is_unconfirmed(r) || r->apart == APART_UNSURE ? "unknown" : "no";
	case QUEUE_FAILED:
		break;
	}
	return "no";
}

/* Locally generated answers get a reply code, because clients expect one. */
static json_t *smtp_reply(const struct queue_recipient *r)
{
	static const char *const codes[QUEUE_STATES] = { [QUEUE_PENDING] = "250 2.0.0 queued",
							 [QUEUE_HELD] = "250 2.0.0 held",
							 [QUEUE_DROPPED] = "554 5.0.0 canceled by the sender",
							 [QUEUE_DOT] = "250 2.0.0 sending",
							 [QUEUE_FAILED] = "554 5.0.0 delivery failed",
							 [QUEUE_SENT] = "250 2.0.0 sent" };
	struct answer a;

	answer_read(r->answer, &a);
	if (r->answer.len == 0 || r->state == QUEUE_DROPPED)
		return json_string(codes[r->state]);
	if (a.code)
		return json_of_text(r->answer);
	return json_sprintf("%.3s %.*s", codes[r->state], VIEW_FMT(r->answer));
}

static json_t *describe_recipients(const struct queue_entry *e, json_t *status)
{
	json_t *all = json_array();

	for (unsigned i = 0; i < e->n; i++) {
		const struct queue_recipient *r = &e->to[i];
		json_t *address = json_of_text(r->address);

		(void)json_object_set_new(status, json_string_value(address),
					  json_pack("{s:o, s:s, s:s}", "smtpReply", smtp_reply(r), "delivered",
						    delivered(r), "displayed", "unknown"));
		(void)json_array_append_new(all, json_pack("{s:o, s:n}", "email", address, "parameters"));
	}
	return all;
}

/* Of the client's parameters, only HOLDUNTIL is still relevant. */
static json_t *parameters_of(const struct queue_entry *e)
{
	return e->release ? json_pack("{s:o}", "HOLDUNTIL", json_of_time(e->release)) : json_null();
}

static json_t *describe(const struct queue_entry *e)
{
	struct view thread = e->jmap, identity = view_cut(&thread, ' ');
	json_t *status = json_object(), *to = describe_recipients(e, status), *one;

	one = json_pack("{s:o, s:o, s:o, s:o, s:{s:{s:o, s:o}, s:o}, s:o, s:s, s:o, s:[], s:[]}", "id",
			json_of_text(e->id), "identityId", json_of_text(identity), "emailId", id_of_email(&e->draft),
			"threadId", json_of_text(thread), "envelope", "mailFrom", "email", json_of_text(e->from),
			"parameters", parameters_of(e), "rcptTo", to, "sendAt", json_of_time(queue_since(e)),
			"undoStatus", undo_status(e), "deliveryStatus", status, "dsnBlobIds", "mdnBlobIds");
	/* An extension: the copy in Outbox is another Email than the submitted one. */
	(void)json_object_set_new(one, "outboxEmailId",
				  strcmp(undo_status(e), "pending") == 0 && !has_unconfirmed(e) ? id_of_email(&e->blob)
												: json_null());
	return one;
}

/* Returns NULL for mail that was not submitted by JMAP, which has neither Email nor Identity. */
static json_t *read_entry(const struct record *r)
{
	struct queue_entry e;
	struct arena arena;
	json_t *one = NULL;

	arena_init(&arena);
	if (queue_entry_read(r, &arena, &e) && e.jmap.len > 0)
		one = describe(&e);
	arena_finish(&arena);
	return one;
}

/* All messages of an account. -------------------------------------------------------------------------------------- */

static bool read_all(struct call *c, const struct home *h, void (*each)(json_t *to, const struct record *r), json_t *to)
{
	enum fail f = FAIL_NONE;
	struct failure why;

	for (unsigned i = 0; i < QUEUE_TABLES && f == FAIL_NONE; i++) {
		const struct queue_table table = queue_table_at(i);
		struct table_records records = { 0 };

		f = home_read_table(h, c->host->source, view_str(table.s), &records, &why);
		for (size_t k = 0; f == FAIL_NONE && k < records.n; k++)
			each(to, records.at[k]);
		table_records_finish(&records);
	}
	if (f != FAIL_NONE)
		call_fail_with(c, f, &why);
	return f == FAIL_NONE;
}

static void add_object(json_t *list, const struct record *r)
{
	json_t *one = read_entry(r);

	if (one)
		(void)json_array_append_new(list, one);
}

json_t *submission_find(struct call *c, struct view id)
{
	const struct queue_table table = queue_table_of(id);
	struct record *r = NULL;
	json_t *one = NULL;
	struct failure why;
	enum fail f;

	if (id.len != QUEUE_ID_LEN)
		return NULL;
	f = home_read_record(c->mails->home, c->host->source, view_str(table.s), id, &r, &why);
	if (f == FAIL_NONE)
		one = read_entry(r);
	else if (f != FAIL_NOTFOUND)
		call_fail_with(c, f, &why);
	record_unref(&r);
	return one;
}

/* EmailSubmission/get. --------------------------------------------------------------------------------------------- */

static json_t *put_one(struct call *c, struct view id, void *ctx)
{
	(void)ctx;
	return submission_find(c, id);
}

static void put_all(struct call *c, json_t *list, void *ctx)
{
	(void)ctx;
	(void)read_all(c, c->mails->home, add_object, list);
}

void submission_get(struct call *c)
{
	call_get(
		c,
		&(struct getting){
			.put = put_one,
			.all = put_all,
			.properties =
				"identityId emailId threadId envelope sendAt undoStatus deliveryStatus dsnBlobIds mdnBlobIds outboxEmailId" });
}

/* Outbox/status. --------------------------------------------------------------------------------------------------- */

/* Adds {emailId: deliveryStatus} if the entry is still being delivered. */
static void add_status(json_t *statuses, const struct record *r)
{
	struct queue_entry e;
	struct arena arena;

	arena_init(&arena);
	if (queue_entry_read(r, &arena, &e) && !queue_entry_is_complete(&e) && !queue_is_forward(&e)) {
		json_t *id = id_of_email(&e.blob), *status = json_object();

		json_decref(describe_recipients(&e, status));
		(void)json_object_set_new(statuses, json_string_value(id), status);
		json_decref(id);
	}
	arena_finish(&arena);
}

void submission_outbox_status(struct call *c)
{
	json_t *queued = json_object(), *shown = json_object(), *status;
	struct email email;
	const char *id;

	if (call_mails(c) && read_all(c, c->mails->home, add_status, queued))
		json_object_foreach(queued, id, status)
			if (email_find_id(c->mails, view_str(id), &email))
				(void)json_object_set(shown, id, status);
	(void)json_object_set_new(c->out, "deliveryStatus", shown);
	json_decref(queued);
}

/* Outbox/cancel. --------------------------------------------------------------------------------------------------- */

/* Adds the entry's id and state to `by_email`, if that has a key for its copy in Outbox.  The queue may have dropped
 * the entry already, and then names the message only as `recalled`. */
static void add_cancellation(json_t *by_email, const struct record *r)
{
	const struct view blob = record_value(r, "blob");
	const struct table_attachment message = table_attachment_read(blob.len ? blob : record_value(r, "recalled"));
	json_t *email = id_of_email(&message.id), *list = json_object_get(by_email, json_string_value(email));
	struct queue_entry e;
	struct arena arena;
	bool may_leave = false;

	arena_init(&arena);
	if (list && queue_entry_read(r, &arena, &e)) {
		for (unsigned i = 0; i < e.n; i++)
			may_leave |= is_unconfirmed(&e.to[i]) || e.to[i].state == QUEUE_DOT;
		(void)json_array_append_new(list,
					    json_pack("{s:o, s:b}", "id", json_of_text(e.id), "mayLeave", may_leave));
	}
	arena_finish(&arena);
	json_decref(email);
}

/* Returns {emailId: [{id, mayLeave}]}. */
static json_t *find_cancellations(struct call *c, const json_t *emails)
{
	json_t *by_email = json_object(), *email;
	size_t i;

	json_array_foreach(emails, i, email)
		if (json_is_string(email))
			(void)json_object_set_new(by_email, json_string_value(email), json_array());
	if (!c->error && call_mails(c))
		(void)read_all(c, c->mails->home, add_cancellation, by_email);
	return by_email;
}

void submission_outbox_cancel(struct call *c)
{
	const json_t *emails = call_arg(c, "emailIds", JSON_ARRAY);
	json_t *found = find_cancellations(c, emails), *unsure = json_array(), *list, *one;
	struct failure why;
	const char *email;
	size_t i;

	json_object_foreach(found, email, list)
		json_array_foreach(list, i, one) {
			const enum fail f = c->host->take_back(c->host, text_of_json(json_object_get(one, "id")), &why);

			if (f != FAIL_NONE && f != FAIL_NOTFOUND)
				call_fail(c, "serverUnavailable", "%s", why.text);
		}
	json_decref(found);
	found = find_cancellations(c, emails);
	json_object_foreach(found, email, list)
		if (json_is_true(json_object_get(json_array_get(list, 0), "mayLeave")))
			(void)json_array_append_new(unsure, json_string(email));
	(void)json_object_set_new(c->out, "mayStillBeSent", unsure);
	json_decref(found);
}

/* EmailSubmission/changes. ----------------------------------------------------------------------------------------- */

/* Adds {id: the record's hash}. */
static void add_sum(json_t *sums, const struct record *r)
{
	const struct oid_hex sum = oid_hex(&r->blob);

	if (record_value(r, "jmap").len > 0)
		(void)json_object_setn_new(sums, (const char *)r->name.at, r->name.len, json_string(sum.s));
}

void submission_changes(struct call *c)
{
	json_t *created = json_array(), *updated = json_array(), *destroyed = json_array(), *before = json_object(),
	       *now = json_object(), *sum;
	struct home *was = call_since(c);
	const char *id;

	if (was && read_all(c, was, add_sum, before) && read_all(c, c->mails->home, add_sum, now)) {
		json_object_foreach(now, id, sum) {
			const json_t *old = json_object_get(before, id);

			if (!json_equal(old, sum))
				(void)json_array_append_new(old ? updated : created, json_string(id));
		}
		json_object_foreach(before, id, sum)
			if (!json_object_get(now, id))
				(void)json_array_append_new(destroyed, json_string(id));
	}
	json_decref(before);
	json_decref(now);
	home_unref(&was);
	call_changes(c, created, updated, destroyed);
}

/* EmailSubmission/query. ------------------------------------------------------------------------------------------- */

static bool is_among(const json_t *ids, const json_t *id)
{
	const json_t *one;
	size_t i;

	json_array_foreach(ids, i, one)
		if (json_equal(one, id))
			return true;
	return false;
}

/* True if the submission's sendAt is before `limit`. */
static bool is_before(const json_t *one, const json_t *limit)
{
	int64_t at = 0, end = 0;

	return time_of_json(json_object_get(one, "sendAt"), &at) && time_of_json(limit, &end) && at < end;
}

static bool fits_condition(struct call *c, const json_t *filter, const json_t *one)
{
	static const char *const lists[][2] = { { "identityIds", "identityId" },
						{ "emailIds", "emailId" },
						{ "threadIds", "threadId" } };
	const char *name;
	json_t *value;
	bool fits = true;

	json_object_foreach((json_t *)filter, name, value) {
		bool known = true;

		if (strcmp(name, "undoStatus") == 0)
			fits &= json_equal(value, json_object_get(one, name));
		else if (strcmp(name, "before") == 0)
			fits &= is_before(one, value);
		else if (strcmp(name, "after") == 0)
			fits &= !is_before(one, value);
		else
			known = false;
		for (size_t i = 0; i < 3; i++) {
			if (strcmp(name, lists[i][0]) != 0)
				continue;
			known = true;
			fits &= is_among(value, json_object_get(one, lists[i][1]));
		}
		if (!known)
			call_fail(c, "unsupportedFilter", "EmailSubmissions cannot be filtered by %s", name);
	}
	return fits;
}

/* RFC 8620 5.5: an operator has conditions below it. */
static bool fits(struct call *c, const json_t *filter, const json_t *one)
{
	const struct view operator = text_of_json(json_object_get(filter, "operator"));
	const json_t *below;
	bool all = true, any = false;
	size_t i;

	if (!operator.at)
		return fits_condition(c, filter, one);
	json_array_foreach(json_object_get(filter, "conditions"), i, below) {
		const bool is_fitting = fits(c, below, one);

		all &= is_fitting;
		any |= is_fitting;
	}
	return view_equal(operator, VIEW("AND")) ? all : view_equal(operator, VIEW("OR")) ? any : !any;
}

static int by_sort(const void *a, const void *b, void *sort)
{
	const json_t *comparator;
	size_t i;

	json_array_foreach((json_t *)sort, i, comparator) {
		const char *name = json_string_value(json_object_get(comparator, "property"));
		const json_t *x = json_object_get(*(json_t *const *)a, name),
			     *y = json_object_get(*(json_t *const *)b, name);
		const int order = view_compare(text_of_json(x), text_of_json(y));

		if (order)
			return json_is_false(json_object_get(comparator, "isAscending")) ? -order : order;
	}
	return 0;
}

/* `sentAt` is what the RFC calls the property there. */
static json_t *read_sort(struct call *c)
{
	json_t *sort = json_array(), *one;
	size_t i;

	json_array_foreach(call_arg(c, "sort", JSON_ARRAY), i, one) {
		const struct view name = text_of_json(json_object_get(one, "property"));
		json_t *comparator = json_is_object(one) ? json_copy(one) : json_object();

		if (view_equal(name, VIEW("sentAt")))
			(void)json_object_set_new(comparator, "property", json_string("sendAt"));
		else if (!view_equal(name, VIEW("sendAt")) && !view_equal(name, VIEW("emailId")) &&
			 !view_equal(name, VIEW("threadId")))
			call_fail(c, "unsupportedSort", "EmailSubmissions are sorted by emailId, threadId or sentAt");
		(void)json_array_append_new(sort, comparator);
	}
	return sort;
}

void submission_query(struct call *c)
{
	const json_t *filter = call_arg(c, "filter", JSON_OBJECT);
	json_t *sort = read_sort(c), *all = json_array(), *ids = json_array(), **found, *one;
	size_t n = 0, i;

	if (!c->error && call_mails(c))
		(void)read_all(c, c->mails->home, add_object, all);
	found = mem_array(json_array_size(all) + 1, sizeof(*found));
	json_array_foreach(all, i, one)
		if (!filter || fits(c, filter, one))
			found[n++] = one;
	qsort_r(found, n, sizeof(*found), by_sort, sort);
	for (i = 0; i < n; i++)
		(void)json_array_append(ids, json_object_get(found[i], "id"));
	mem_free(found);
	json_decref(sort);
	json_decref(all);
	if (c->mails)
		call_query(c, ids);
	else
		json_decref(ids);
}

/* Old query results are not kept, so the client must repeat the query unless nothing at all has changed. */
void submission_query_changes(struct call *c)
{
	const json_t *since = call_arg(c, "sinceQueryState", JSON_STRING);
	json_t *state;

	if (c->error || !call_mails(c))
		return;
	state = id_of_state(c->mails);
	if (!json_equal(since, state))
		call_fail(c, "cannotCalculateChanges", "ask EmailSubmission/query again");
	(void)json_object_set_new(c->out, "oldQueryState", json_incref(state));
	(void)json_object_set_new(c->out, "newQueryState", state);
	(void)json_object_set_new(c->out, "removed", json_array());
	(void)json_object_set_new(c->out, "added", json_array());
}
