/* groupware/refresh.c - lines `guests-UID TIME STAMP` for all colleagues, and `guests-UID-USER TIME USER` for one that
 * was not reached (refresh.h); and the call `meeting-refresh`, which has a holder apply a refresh:
 *
 *     header: {"from": ADDRESS}
 *     caller: a frame with the request
 *     holder: {"result": "done", "absent" or "later"} */
#include "groupware/refresh.h"

#include "groupware/due.h"
#include "groupware/receive.h"
#include "groupware/schedule.h"
#include "groupware/settle.h"
#include "groupware/stored.h"
#include "ical/fields.h"
#include "lib/base/json_get.h"
#include "lib/base/json_make.h"
#include "mailbox/seal/seal_keys.h"
#include "mailbox/table.h"
#include "mailbox/users/released.h"
#include "mailbox/users/senders.h"
#include "mailbox/users/shared_mailbox.h"
#include "replicate/cluster/pass.h"

#include "lib/base/banned.h"

#define PREFIX  "guests-"
#define KEY_LEN (sizeof(PREFIX) - 1 + 12) /* with the hash of a UID */

#define REFRESH_SERVICE "meeting-refresh"
#define CALL_TIMEOUT_MS 10000
#define ANSWER_MAX      256u /* bytes of JSON */
/* For this long a refresh waits for a copy: from the invitation's mail, or from a node where it has outlived its
 * deletion; ours. */
#define ABSENT_KEPT_S 3600

static bool has_colleague(struct groupware_account *a, const struct ical_component *meeting)
{
	const struct itip_party party = schedule_party(a);
	const struct view domain = view_from(party.address, view_find(party.address, 0, '@'));

	ICAL_EACH_INSTANCE(c, meeting)
		ICAL_EACH_NAMED(l, c, "ATTENDEE") {
			const struct view address = ical_address(l);

			if (view_equal_nocase(view_from(address, view_find(address, 0, '@')), domain) &&
			    !party.is_own(party.ctx, address))
				return true;
		}
	return false;
}

/* The first line creates the table, by which the node knows to look after the account's meetings. */
void refresh_note_due(struct groupware_account *a, const struct ical_component *meeting,
		      const struct itip_outcome *outcome, uint64_t stamp, struct op *op)
{
	const bool is_first = outcome->messages && !home_table_id(a->home, MEETINGS_TABLE, &(struct oid){ 0 });
	const struct view uid = view_trim(ical_value(ical_next_instance(meeting->children), "UID"));
	struct record *due = NULL;
	char edit[96];

	if ((is_first || (outcome->needs_refresh && has_colleague(a, meeting))) &&
	    due_read(a, &due, NULL) == FAIL_NONE && due_has_room(due)) {
		(void)snprintf(edit, sizeof(edit), "+" PREFIX "%012llx %lld %llx\n",
			       (unsigned long long)stored_hash_name(uid), (long long)version_stamp_time(stamp),
			       (unsigned long long)stamp);
		op_add_record(op, op_create_record(MEETINGS_TABLE, DUE_RECORD, view_str(edit)));
	}
	record_unref(&due);
}

/* One colleague. --------------------------------------------------------------------------------------------------- */

enum refresh_result { REFRESH_DONE, REFRESH_ABSENT, REFRESH_LATER };
static const char *const result_names[] = { "done", "absent", "later" };

static enum refresh_result refresh_here(struct node_host *host, struct view user, struct view from, struct view text)
{
	struct failure why;
	const enum fail f =
		receive_itip(host, user, &(struct received_itip){ text, ical_who(from), ITIP_FROM_REFRESH }, &why);

	return f == FAIL_NONE || f == FAIL_REFUSED ? REFRESH_DONE : f == FAIL_NOTFOUND ? REFRESH_ABSENT : REFRESH_LATER;
}

static void serve_refresh(void *host, struct pass_conn *conn, const struct pass_request *r)
{
	json_t *answer = NULL;
	struct failure why;
	struct buf text;

	buf_init(&text, 2 * (size_t)ICAL_LEN_MAX);
	if (pass_read_frame(conn, &text, &why) == FAIL_NONE)
		answer = json_pack(
			"{s:s}", "result",
			result_names[refresh_here(host, r->user, json_get_text(r->fields, "from"), buf_view(&text))]);
	if (!answer || pass_write_json(conn, answer, &why) != FAIL_NONE)
		pass_close(&conn);
	pass_release(&conn);
	json_decref(answer);
	buf_finish(&text);
}

void refresh_serve(struct node_host *host)
{
	pass_serve(host->pass, REFRESH_SERVICE, serve_refresh, host);
}

static enum refresh_result refresh_at_holder(struct node_host *host, struct view user, struct view from,
					     struct view text)
{
	const struct pass_request request = { REFRESH_SERVICE, user,
					      .fields = json_pack("{s:o}", "from", json_make_text(from)) };
	enum refresh_result result = REFRESH_DONE;
	struct pass_conn *conn = NULL;
	json_t *answer = NULL;
	struct failure why;

	if (pass_open(host->pass, &request, &conn, &why) == FAIL_NONE) {
		pass_set_timeout(conn, CALL_TIMEOUT_MS);
		if (pass_write_frame(conn, text, &why) == FAIL_NONE)
			(void)pass_read_json(conn, ANSWER_MAX, &answer, &why);
	}
	while (result < REFRESH_LATER && !view_equal(json_get_text(answer, "result"), view_str(result_names[result])))
		result++;
	pass_release(&conn);
	json_decref(answer);
	json_decref(request.fields);
	return result;
}

/* One meeting. ----------------------------------------------------------------------------------------------------- */

struct refreshing {
	struct groupware_account *account;
	const struct record_line *lines; /* about the meeting; the one for all colleagues comes first */
	size_t n_lines;
	struct buf removals, additions;
	struct arena arena;
	size_t *n_copies;
};

/* Returns the line for which the user is refreshed; or NULL. */
static const struct record_line *find_line(const struct refreshing *r, struct view user)
{
	for (const struct record_line *l = r->lines; l < r->lines + r->n_lines; l++)
		if (l->key.len == KEY_LEN || view_equal(view_from(l->value, view_find(l->value, 0, ' ') + 1), user))
			return l;
	return NULL;
}

/* The wait counts from the first attempt, since the change may be as old as a partition. */
static void keep_due(struct refreshing *r, const struct record_line *l, struct view user, int64_t kept_s)
{
	const struct node_host *host = r->account->host;

	if (l->key.len == KEY_LEN)
		buf_printf(&r->additions, "+%.*s-%012llx %lld %.*s\n", VIEW_FMT(l->key),
			   (unsigned long long)stored_hash_name(user), (long long)clock_unix_s(host->clock),
			   VIEW_FMT(user));
	else if (!due_is_older(host, l, kept_s))
		buf_printf(&r->additions, "+%.*s %.*s\n", VIEW_FMT(l->key), VIEW_FMT(l->value));
}

static void refresh_guest(struct refreshing *r, struct view from, struct view address, struct view text)
{
	struct groupware_account *a = r->account;
	struct directory_targets targets;
	const struct record_line *l;
	enum refresh_result result;
	struct view user;

	if (directory_resolve(a->directory, address, &r->arena, &targets, NULL) != FAIL_NONE || targets.n == 0)
		return;
	user = targets.at->user;
	l = user.len > 0 && !directory_is_room(a->directory, user) ? find_line(r, user) : NULL;
	if (!l || !directory_is_address_of(a->directory, address, user))
		return;
	++*r->n_copies;
	result = account_is_served(a->host->store, a->directory, identity_id(a->host->identity), user)
			 ? refresh_here(a->host, user, from, text)
			 : refresh_at_holder(a->host, user, from, text);
	if (result != REFRESH_DONE)
		keep_due(r, l, user, result == REFRESH_ABSENT ? ABSENT_KEPT_S : DUE_KEPT_S);
}

/* FAIL_NOTFOUND: no calendar has it. */
static enum fail read_meeting(struct refreshing *r, struct arena *arena, struct version *out, struct failure *why)
{
	struct collection *c = NULL;
	uint64_t hash = 0;
	enum fail f = collection_list(r->account, &c, why);

	(void)view_hex(view_sub(r->lines->key, strlen(PREFIX), KEY_LEN - strlen(PREFIX)), UINT64_MAX, &hash);
	for (; f == FAIL_NONE && c && c->is_calendar; c = c->next) {
		const struct index_entry *e;
		struct resource_place place;
		struct resource_index *x;

		if (!collection_has_originals(c->name) || (f = settle_and_enter(c, &x, why)) != FAIL_NONE)
			continue;
		e = index_find_hash(x, BY_UID, hash);
		place = e ? e->resource.place : (struct resource_place){ 0 };
		index_leave(c);
		if (e)
			return stored_read(c, &place, arena, out, why);
	}
	return f == FAIL_NONE ? FAIL_NOTFOUND : f;
}

/* A request as text, so that the trees from which it was written need not stay in memory while it is applied. */
struct refresh_request {
	struct view from, text, *to;
	size_t n_to;
	struct refresh_request *next;
};

static struct refresh_request *keep_request(const struct itip_message *m, struct refresh_request *next,
					    struct arena *arena)
{
	struct refresh_request *kept = arena_alloc(arena, sizeof(*kept));

	*kept = (struct refresh_request){ arena_copy(arena, m->from), ical_write(m->calendar, arena),
					  arena_alloc(arena, m->n_to * sizeof(m->to[0])), m->n_to, next };
	for (size_t i = 0; i < m->n_to; i++)
		kept->to[i] = arena_copy(arena, m->to[i]);
	return kept;
}

static enum fail write_requests(struct refreshing *r, struct refresh_request **out, struct failure *why)
{
	const struct itip_party party = schedule_party(r->account);
	struct itip_message *messages = NULL;
	struct arena scratch;
	struct version v;
	enum fail f;

	arena_init(&scratch);
	f = read_meeting(r, &scratch, &v, why);
	if (f == FAIL_NONE && itip_is_organizer(ical_main(v.resource.root), &party))
		f = itip_plan_refresh(&v, &party, &scratch, &messages, why);
	for (; messages; messages = messages->next)
		*out = keep_request(messages, *out, &r->arena);
	arena_finish(&scratch);
	return f;
}

static enum fail refresh_meeting(struct refreshing *r, struct failure *why)
{
	struct refresh_request *requests = NULL;
	const enum fail f = write_requests(r, &requests, why);

	if (f != FAIL_NONE && f != FAIL_NOTFOUND && !due_is_older(r->account->host, r->lines, DUE_KEPT_S))
		return f == FAIL_LOCKED || f == FAIL_CONFLICT ? FAIL_NONE : f;
	for (; requests; requests = requests->next)
		for (size_t i = 0; i < requests->n_to; i++)
			refresh_guest(r, requests->from, requests->to[i], requests->text);
	for (size_t i = 0; i < r->n_lines; i++)
		due_put_removal(&r->lines[i], &r->removals);
	return FAIL_NONE;
}

/* True if the lines that are added are just those that are removed, as when nobody could be reached. */
static bool changes_nothing(const struct refreshing *r)
{
	return r->lines->key.len > KEY_LEN && r->removals.len == r->additions.len;
}

static enum fail refresh_all(struct groupware_account *a, const struct record *due, size_t *n_copies,
			     struct failure *why)
{
	struct refreshing r = { a, due->lines + 1, .n_copies = n_copies };
	const struct record_line *const end = due->lines + due->n;
	enum fail f = FAIL_NONE;

	arena_init(&r.arena);
	buf_init(&r.removals, SIZE_MAX);
	buf_init(&r.additions, SIZE_MAX);
	for (; r.lines < end && f == FAIL_NONE; r.lines += r.n_lines) {
		for (r.n_lines = 1; r.lines + r.n_lines < end &&
				    view_starts(r.lines[r.n_lines].key, view_sub(r.lines->key, 0, KEY_LEN));)
			r.n_lines++;
		if (!view_starts(r.lines->key, VIEW(PREFIX)) || r.lines->key.len < KEY_LEN)
			continue;
		f = refresh_meeting(&r, why);
		if (f == FAIL_NONE && !changes_nothing(&r)) {
			buf_put(&r.removals, due_has_room(due) ? buf_view(&r.additions) : VIEW(""));
			f = due_edit(a->host, a->owner, buf_view(&r.removals), why);
		}
		buf_clear(&r.removals);
		buf_clear(&r.additions);
		arena_reset(&r.arena);
	}
	buf_finish(&r.additions);
	buf_finish(&r.removals);
	arena_finish(&r.arena);
	return f;
}

enum fail refresh_run(struct node_host *host, struct view user, size_t *n_copies, struct failure *why)
{
	struct groupware_access access = { .owner = user, .keys = host->find_keys(host, user) };
	struct groupware_account *a = NULL;
	struct record *due = NULL;
	enum fail f = groupware_open(host, &access, &a, why);

	if (f == FAIL_NONE)
		f = due_read(a, &due, why);
	if (due)
		f = refresh_all(a, due, n_copies, why);
	record_unref(&due);
	groupware_close(&a);
	seal_keys_unref(&access.keys);
	return f;
}
