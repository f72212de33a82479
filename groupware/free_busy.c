/* groupware/free_busy.c - busy time (free_busy.h), and the call `free-busy` that asks a holder for it:
 *
 *     header: {"from": SECONDS, "to": SECONDS, "mask": UID}
 *     holder: {"busy": [[FROM, TO, IS_TENTATIVE], …]}, or {"error": TEXT, "cause": "sealed", "limit" or "later"} */
#include "groupware/free_busy.h"

#include <stdlib.h>

#include "groupware/schedule.h"
#include "lib/base/array.h"
#include "lib/base/json_get.h"
#include "lib/base/json_make.h"
#include "mailbox/users/colleagues.h"
#include "mailbox/users/groups.h"
#include "mailbox/users/released.h"
#include "mailbox/users/senders.h"
#include "replicate/cluster/pass.h"

#include "lib/base/banned.h"

#define FREE_BUSY_SERVICE "free-busy"
#define CALL_TIMEOUT_MS   10000
#define ANSWER_MAX        (40u * FREE_BUSY_PERIODS_MAX) /* bytes of JSON */

/* Collecting. ------------------------------------------------------------------------------------------------------ */

struct busy_list {
	struct ical_span range;
	struct view masked_uid;
	struct busy_period *at;
	size_t n, capacity;
};

static enum fail check_range(struct ical_span range, struct failure *why)
{
	if (range.from < ICAL_TIME_MIN || range.to > ICAL_TIME_MAX || range.to <= range.from ||
	    range.to - range.from > (int64_t)FREE_BUSY_DAYS_MAX * ICAL_DAY_S)
		return fail_with(why, FAIL_REFUSED,
				 "a free-busy request needs a start and a later end, at most %u days apart",
				 FREE_BUSY_DAYS_MAX);
	return FAIL_NONE;
}

static enum fail add_period(struct busy_list *l, struct ical_span span, bool is_tentative, struct failure *why)
{
	span.from = span.from > l->range.from ? span.from : l->range.from;
	span.to = span.to < l->range.to ? span.to : l->range.to;
	if (span.to <= span.from)
		return FAIL_NONE;
	if (l->n == FREE_BUSY_PERIODS_MAX)
		return fail_with(why, FAIL_REFUSED, "the range has more than %u busy periods; ask for a shorter one",
				 FREE_BUSY_PERIODS_MAX);
	ARRAY_RESERVE(l->at, l->n, l->capacity, 64);
	l->at[l->n++] = (struct busy_period){ span, is_tentative };
	return FAIL_NONE;
}

static int by_start(const void *a, const void *b)
{
	const struct busy_period *x = a, *y = b;

	return x->span.from != y->span.from ? (x->span.from > y->span.from ? 1 : -1)
					    : x->is_tentative - y->is_tentative;
}

static struct busy_periods join_periods(struct busy_list *l, struct arena *arena)
{
	struct busy_periods joined = { arena_alloc(arena, (l->n + 1) * sizeof(joined.at[0])), 0 };
	struct busy_period *last[2] = { NULL, NULL }; /* of each kind */

	if (l->n > 0)
		qsort(l->at, l->n, sizeof(l->at[0]), by_start);
	for (size_t i = 0; i < l->n; i++) {
		struct busy_period **same = &last[l->at[i].is_tentative];

		if (!*same || (*same)->span.to < l->at[i].span.from) {
			*same = &joined.at[joined.n++];
			**same = l->at[i];
		} else if ((*same)->span.to < l->at[i].span.to) {
			(*same)->span.to = l->at[i].span.to;
		}
	}
	return joined;
}

enum busy_kind { BUSY_NOT, BUSY_FIRM, BUSY_TENTATIVE };

/* An invitation that was delivered to the member of a group does not list them. */
static enum busy_kind kind_of(const struct ical_component *instance, const struct itip_party *party, bool is_delivered)
{
	const struct ical_line *own = itip_find_own(instance, party);
	const struct view answer = own || is_delivered ? itip_answer(own) : VIEW("ACCEPTED");

	if (ical_is(view_trim(ical_value(instance, "TRANSP")), "TRANSPARENT") || itip_is_cancelled(instance) ||
	    ical_is_any(answer, "DECLINED DELEGATED"))
		return BUSY_NOT;
	if (ical_is(view_trim(ical_value(instance, "STATUS")), "TENTATIVE") || ical_is(answer, "TENTATIVE"))
		return BUSY_TENTATIVE;
	return ical_is(answer, "ACCEPTED") || itip_is_organizer(instance, party) ? BUSY_FIRM : BUSY_TENTATIVE;
}

static enum fail add_event(struct busy_list *l, struct collection *c, const struct resource *r,
			   const struct ical_window *window, struct arena *scratch, struct failure *why)
{
	const struct itip_party party = schedule_party(c->account);
	struct ical_component **instances;
	struct ical_occurrences found;
	enum busy_kind *kinds;
	struct version v;
	size_t n = 0;
	enum fail f = resource_find_occurrences(c, r, window, scratch, &found, why);

	if (f == FAIL_NONE && found.n == 0 && !found.is_incomplete)
		return FAIL_NONE;
	if (f == FAIL_NONE)
		f = resource_read(c, r, scratch, &v, why);
	if (f != FAIL_NONE)
		return f;
	instances = ical_list_instances(v.resource.root, scratch);
	while (instances[n])
		n++;
	kinds = arena_alloc(scratch, n * sizeof(kinds[0]));
	for (size_t i = 0; i < n; i++)
		kinds[i] = kind_of(instances[i], &party, itip_was_delivered(&v));
	for (size_t i = 0; i < found.n && f == FAIL_NONE; i++)
		if (kinds[found.at[i].instance] != BUSY_NOT)
			f = add_period(l, found.at[i].span, kinds[found.at[i].instance] == BUSY_TENTATIVE, why);
	if (f == FAIL_NONE && found.is_incomplete && kind_of(ical_main(v.resource.root), &party, false) != BUSY_NOT)
		f = add_period(l, r->extent.all, true, why); /* what is unknown is not free */
	return f;
}

static enum fail add_calendar(struct busy_list *l, struct collection *c, bool skips_transparent, struct failure *why)
{
	struct ical_window window = { .range = l->range };
	struct collection_properties properties;
	struct resources all = { 0 };
	struct arena scratch;
	enum fail f = collection_read_properties(c, &properties, why);

	if (f != FAIL_NONE ||
	    (skips_transparent && ical_is(collection_property(properties, PROPERTY_TRANSP), "transparent")))
		return f;
	f = collection_zone(c, &window.zone, why);
	if (f == FAIL_NONE)
		f = resource_list(c, &l->range, &all, why);
	arena_init(&scratch);
	for (size_t i = 0; i < all.n && f == FAIL_NONE; i++) {
		if (all.at[i].kind == ICAL_EVENT && !view_equal(all.at[i].uid, l->masked_uid))
			f = add_event(l, c, &all.at[i], &window, &scratch, why);
		arena_reset(&scratch);
	}
	arena_finish(&scratch);
	return f;
}

enum fail free_busy_of_calendar(struct collection *c, struct ical_span range, struct arena *arena,
				struct busy_periods *out, struct failure *why)
{
	struct busy_list l = { .range = range };
	enum fail f = check_range(range, why);

	if (f == FAIL_NONE)
		f = add_calendar(&l, c, false, why);
	if (f == FAIL_NONE)
		*out = join_periods(&l, arena);
	mem_free(l.at);
	return f;
}

static enum fail add_account(struct busy_list *l, struct node_host *host, struct view user, struct failure *why)
{
	struct groupware_account *a = NULL;
	struct collection *c = NULL;
	enum fail f = groupware_open(host, &(struct groupware_access){ .owner = user }, &a, why);

	if (f == FAIL_NONE && a->is_sealed)
		f = fail_with(why, FAIL_LOCKED, "the account is sealed");
	if (f == FAIL_NONE)
		f = collection_list(a, &c, why);
	for (; f == FAIL_NONE && c; c = c->next)
		if (c->is_calendar)
			f = add_calendar(l, c, true, why);
	groupware_close(&a);
	return f == FAIL_NONE || f == FAIL_LOCKED || f == FAIL_REFUSED ? f : FAIL_LATER;
}

/* Asking a holder. ------------------------------------------------------------------------------------------------- */

static void serve_free_busy(void *host, struct pass_conn *conn, const struct pass_request *r)
{
	struct busy_list l = { .range = { json_integer_value(json_object_get(r->fields, "from")),
					  json_integer_value(json_object_get(r->fields, "to")) },
			       json_get_text(r->fields, "mask") };
	json_t *answer, *busy = json_array();
	struct failure why;
	enum fail f = check_range(l.range, &why);

	if (f == FAIL_NONE)
		f = add_account(&l, host, r->user, &why);
	for (size_t i = 0; i < l.n && f == FAIL_NONE; i++)
		(void)json_array_append_new(busy, json_pack("[I, I, b]", (json_int_t)l.at[i].span.from,
							    (json_int_t)l.at[i].span.to, l.at[i].is_tentative));
	answer = f == FAIL_NONE ? json_pack("{s:O}", "busy", busy)
				: json_pack("{s:o, s:s}", "error", json_make_text(view_str(why.text)), "cause",
					    f == FAIL_LOCKED    ? "sealed"
					    : f == FAIL_REFUSED ? "limit"
								: "later");
	if (pass_write_json(conn, answer, &why) != FAIL_NONE)
		pass_close(&conn);
	pass_release(&conn);
	json_decref(answer);
	json_decref(busy);
	mem_free(l.at);
}

void free_busy_serve(struct node_host *host)
{
	pass_serve(host->pass, FREE_BUSY_SERVICE, serve_free_busy, host);
}

static enum fail take_answer(struct busy_list *l, json_t *answer, struct failure *why)
{
	const char *error = "the holder's answer is malformed", *cause = "";
	json_t *busy = json_object_get(answer, "busy");
	enum fail f = json_is_array(busy) ? FAIL_NONE : FAIL_LATER;

	for (size_t i = 0; i < json_array_size(busy) && f == FAIL_NONE; i++) {
		json_int_t from, to;
		int is_tentative;

		f = json_unpack(json_array_get(busy, i), "[I, I, b]", &from, &to, &is_tentative) == 0
			    ? add_period(l, (struct ical_span){ from, to }, is_tentative, NULL)
			    : FAIL_LATER;
	}
	if (f == FAIL_NONE)
		return f;
	(void)json_unpack(answer, "{s:s, s:s}", "error", &error, "cause", &cause);
	return fail_with(why,
			 strcmp(cause, "sealed") == 0  ? FAIL_LOCKED
			 : strcmp(cause, "limit") == 0 ? FAIL_REFUSED
						       : FAIL_LATER,
			 "%s", error);
}

static enum fail ask_holder(struct busy_list *l, struct node_host *host, struct view user, struct failure *why)
{
	const struct pass_request request = {
		.service = FREE_BUSY_SERVICE,
		.user = user,
		.fields = json_pack("{s:I, s:I, s:o}", "from", (json_int_t)l->range.from, "to", (json_int_t)l->range.to,
				    "mask", json_make_text(l->masked_uid)),
	};
	struct pass_conn *conn = NULL;
	json_t *answer = NULL;
	enum fail f = pass_open(host->pass, &request, &conn, why);

	if (f == FAIL_NONE) {
		pass_set_timeout(conn, CALL_TIMEOUT_MS);
		f = pass_read_json(conn, ANSWER_MAX, &answer, why);
	}
	pass_release(&conn);
	f = f == FAIL_NONE ? take_answer(l, answer, why) : FAIL_LATER;
	json_decref(answer);
	json_decref(request.fields);
	return f;
}

/* Gets the users for whom the address stands, as far as the one who asks may know them. */
static size_t find_colleagues(const struct directory *d, const struct free_busy_question *q, struct arena *arena,
			      struct view **out)
{
	const bool is_group = directory_is_group(d, q->address);
	struct directory_targets targets;
	struct colleague colleague;
	size_t n = 0;

	if (directory_resolve(d, q->address, arena, &targets, NULL) != FAIL_NONE)
		return 0;
	directory_restrict_targets(d, q->address, false, &(struct group_poster){ q->user }, arena, &targets);
	*out = arena_alloc(arena, (targets.n + 1) * sizeof(**out));
	for (const struct directory_target *t = targets.at; t < targets.at + targets.n; t++)
		if (t->user.len > 0 && colleague_find(d, &(struct colleague_viewer){ q->user }, t->user, &colleague) &&
		    (is_group || directory_is_address_of(d, q->address, t->user)))
			(*out)[n++] = t->user;
	return n;
}

enum fail free_busy_of_address(struct node_host *host, const struct free_busy_question *q, struct arena *arena,
			       struct busy_periods *out, struct failure *why)
{
	struct directory *d = host->directory(host);
	struct view *users = NULL;
	const size_t n = find_colleagues(d, q, arena, &users);
	struct busy_list l = { q->range, q->masked_uid };
	enum fail f = check_range(q->range, why);

	if (f == FAIL_NONE && n == 0)
		f = fail_with(why, FAIL_NOTFOUND, "that is not the address of a user or a group in your domain");
	for (size_t i = 0; i < n && f == FAIL_NONE; i++)
		f = account_is_served(host->store, d, identity_id(host->identity), users[i])
			    ? add_account(&l, host, users[i], why)
			    : ask_holder(&l, host, users[i], why);
	if (f == FAIL_NONE)
		*out = join_periods(&l, arena);
	mem_free(l.at);
	directory_unref(&d);
	return f;
}

/* Writing. --------------------------------------------------------------------------------------------------------- */

const char *free_busy_status(enum fail result)
{
	switch (result) {
	case FAIL_NONE:
		return "2.0;Success";
	case FAIL_NOTFOUND:
		return "3.7;Invalid calendar user";
	case FAIL_LOCKED:
		return "3.8;No authority";
	case FAIL_REFUSED:
		return "3.10;Request entity too large";
	default:
		return "5.1;Service unavailable";
	}
}

static void add_busy_line(struct ical_component *c, const struct busy_period *p, struct arena *arena)
{
	struct buf value;

	buf_init(&value, SIZE_MAX);
	buf_put(&value, ical_utc_write(p->span.from, arena));
	buf_putc(&value, '/');
	buf_put(&value, ical_utc_write(p->span.to, arena));
	ical_add(c, "FREEBUSY", arena_copy(arena, buf_view(&value)), arena)->params =
		view_str(p->is_tentative ? ";FBTYPE=BUSY-TENTATIVE" : ";FBTYPE=BUSY");
	buf_finish(&value);
}

struct view free_busy_write(struct busy_periods busy, struct ical_span range, int64_t now,
			    const struct ical_component *request, const struct ical_line *attendee, struct arena *arena)
{
	struct ical_component *calendar = ical_create_calendar(arena), *c = ical_create(VIEW("VFREEBUSY"), arena);

	if (request) {
		(void)ical_add(calendar, "METHOD", VIEW("REPLY"), arena);
		ICAL_EACH_LINE(l, request)
			if (l == attendee || ical_is_any(l->name, "UID ORGANIZER"))
				(void)ical_add_line(c, l, arena);
	}
	(void)ical_add(c, "DTSTAMP", ical_utc_write(now, arena), arena);
	(void)ical_add(c, "DTSTART", ical_utc_write(range.from, arena), arena);
	(void)ical_add(c, "DTEND", ical_utc_write(range.to, arena), arena);
	for (size_t i = 0; i < busy.n; i++)
		add_busy_line(c, &busy.at[i], arena);
	ical_add_child(calendar, c);
	return ical_write(calendar, arena);
}
