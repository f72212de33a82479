/* admin/remote/queue.c - the tasks "queue-find" and "queue-change" (queue.h).
 *
 * A message travels as {account, id, record: in base64, sending: [a boolean for each recipient]}.  The caller adds
 * `node`. */
#include "admin/remote/queue.h"

#include "admin/remote/tasks.h"
#include "lib/base/json_get.h"
#include "mailbox/system_account.h"
#include "queue/steps.h"

#include "lib/base/banned.h"

/* Messages as JSON. ------------------------------------------------------------------------------------------------ */

bool queue_found_is_sending(struct node_host *host, const struct queue_found *f, const struct queue_recipient *r)
{
	if (f->remote)
		return json_is_true(json_array_get(json_object_get(f->remote, "sending"), (size_t)(r - f->entry.to)));
	return host->is_sending && host->is_sending(host, f->user, f->entry.id, r->address);
}

static json_t *encode(struct node_host *host, const struct queue_found *f)
{
	json_t *sending = json_array(), *json;
	struct buf record;

	for (unsigned i = 0; i < f->entry.n; i++)
		(void)json_array_append_new(sending, json_boolean(queue_found_is_sending(host, f, &f->entry.to[i])));
	buf_init(&record, SIZE_MAX);
	buf_base64(&record, f->record->text);
	json = json_pack("{s:o, s:o, s:o, s:o}", "account", json_make_text(f->user), "id", json_make_text(f->entry.id),
			 "record", json_make_text(buf_view(&record)), "sending", sending);
	buf_finish(&record);
	return json;
}

static void visit_encoded(json_t *remote, queue_visitor *each, void *arg)
{
	struct queue_found f = { .user = json_get_text(remote, "account"), .remote = remote };
	struct record *record = NULL;
	struct arena arena;
	struct buf text;

	arena_init(&arena);
	buf_init(&text, SIZE_MAX);
	if (buf_unbase64(&text, json_get_text(remote, "record")))
		f.record = record = record_read(json_get_text(remote, "id"), buf_view(&text));
	if (record && queue_entry_read(record, &arena, &f.entry))
		each(arg, &f);
	record_unref(&record);
	buf_finish(&text);
	arena_finish(&arena);
}

/* Finding. --------------------------------------------------------------------------------------------------------- */

struct queue_search {
	struct command_ctx *ctx;
	struct directory *directory;
	const char *address;
	struct view id;
	queue_visitor *each;
	void *arg;
	bool is_known; /* another server knows the address */
	json_t *rows;  /* of a task */
};

static void visit_if_share(void *arg, const struct queue_found *f)
{
	const struct queue_search *s = arg;

	if (remote_is_assigned(s->ctx, s->directory, f->user))
		s->each(s->arg, f);
}

static enum fail search_here(struct queue_search *s, struct failure *why)
{
	return s->address ? queue_each_of(s->ctx, s->address, visit_if_share, s, why)
			  : queue_each(s->ctx, NULL, s->id, visit_if_share, s, why);
}

static void add_row(void *arg, const struct queue_found *f)
{
	const struct queue_search *s = arg;

	if (s->id.len > 0 || !queue_entry_is_complete(&f->entry))
		(void)json_array_append_new(s->rows, encode(s->ctx->host, f));
}

enum fail task_queue_find(struct command_ctx *ctx, const json_t *request, json_t **answer, struct failure *why)
{
	struct queue_search s = { .ctx = ctx,
				  .directory = ctx->host->directory(ctx->host),
				  .address = json_string_value(json_object_get(request, "address")),
				  .id = json_get_text(request, "id"),
				  .each = add_row,
				  .arg = &s,
				  .rows = json_array() };
	const enum fail f = search_here(&s, why);
	const bool is_unknown = s.address && f == FAIL_NOTFOUND;

	*answer = json_pack("{s:b, s:o}", "known", !is_unknown, "rows", s.rows);
	directory_unref(&s.directory);
	return is_unknown ? FAIL_NONE : f;
}

static void visit_rows(void *arg, const struct node_id *node, json_t *answer)
{
	const json_t *rows = json_object_get(answer, "rows");
	struct queue_search *s = arg;

	s->is_known |= json_get_bool(answer, "known");
	for (size_t i = 0; i < json_array_size(rows) && !command_is_gone(s->ctx); i++) {
		(void)json_object_set_new(json_array_get(rows, i), "node", json_string(node_hex(node).s));
		visit_encoded(json_array_get(rows, i), s->each, s->arg);
	}
}

static enum fail search_elsewhere(struct queue_search *s, struct failure *why)
{
	struct remote_call call = { .task = "queue-find" };
	struct directory_user user;
	enum fail f;

	if (s->address && directory_user(s->directory, view_str(s->address), &user))
		call.user = user.name;
	else if (s->address && strchr(s->address, '@'))
		call.user = CLUSTER_HOME;
	else if (s->address) /* it may be an id */
		return FAIL_NONE;
	call.request = json_pack("{s:o*, s:o}", "address", s->address ? json_make_text(view_str(s->address)) : NULL,
				 "id", json_make_text(s->id));
	f = remote_call_all(s->ctx, &call, visit_rows, s, why);
	remote_call_finish(&call);
	return f;
}

enum fail queue_gather(struct command_ctx *ctx, const char *address, struct view id, queue_visitor *each, void *arg,
		       struct failure *why)
{
	struct queue_search s = { ctx, ctx->host->directory(ctx->host), address, id, each, arg };
	struct failure elsewhere;
	enum fail f = search_here(&s, why);

	if (f != FAIL_REFUSED && search_elsewhere(&s, &elsewhere) != FAIL_NONE)
		f = fail_with(why, elsewhere.class, "%s", elsewhere.text);
	else if (f == FAIL_NOTFOUND && address && s.is_known)
		f = FAIL_NONE;
	directory_unref(&s.directory);
	return f;
}

/* One message. ----------------------------------------------------------------------------------------------------- */

void queue_place_init(struct queue_place *p, const struct queue_found *f, struct arena *arena)
{
	*p = (struct queue_place){ arena_copy(arena, f->user), arena_copy(arena, f->entry.id), json_incref(f->remote) };
}

void queue_place_finish(struct queue_place *p)
{
	json_decref(p->remote);
}

enum fail queue_place_visit(struct command_ctx *ctx, const struct queue_place *p, queue_visitor *each, void *arg,
			    struct failure *why)
{
	if (!p->remote)
		return queue_each_in(ctx->host, command_cancel(ctx), p->user, p->id, each, arg, why);
	visit_encoded(p->remote, each, arg);
	return FAIL_NONE;
}

enum fail queue_call_holder(struct command_ctx *ctx, const json_t *remote, struct remote_call *call,
			    struct failure *why)
{
	struct node_id node = { 0 };

	(void)node_id_of_hex(json_get_text(remote, "node"), &node);
	(void)json_object_set(call->request, "account", json_object_get(remote, "account"));
	(void)json_object_set(call->request, "id", json_object_get(remote, "id"));
	return remote_call_node(ctx, &node, call, why);
}

static enum fail read_place(const json_t *request, struct queue_place *out, struct failure *why)
{
	*out = (struct queue_place){ json_get_text(request, "account"), json_get_text(request, "id") };
	if (out->user.len == 0 || out->user.len > USER_NAME_MAX || out->id.len == 0)
		return fail_with(why, FAIL_REFUSED, "the request names no message");
	return FAIL_NONE;
}

enum fail queue_visit_requested(struct command_ctx *ctx, const json_t *request, queue_visitor *each, void *arg,
				struct failure *why)
{
	struct queue_place place;
	const enum fail f = read_place(request, &place, why);

	return f == FAIL_NONE ? queue_place_visit(ctx, &place, each, arg, why) : f;
}

/* Changing. -------------------------------------------------------------------------------------------------------- */

static void encode_report(void *answer, struct view account, const struct queue_entry *e, struct view away)
{
	json_t *states = json_array();

	(void)account;
	for (unsigned i = 0; i < e->n; i++)
		(void)json_array_append_new(
			states, json_pack("{s:i, s:I}", "state", (int)e->to[i].state, "at", (json_int_t)e->to[i].at));
	*(json_t **)answer = json_pack("{s:o, s:o}", "to", states, "away", json_make_text(away));
}

enum fail task_queue_change(struct command_ctx *ctx, const json_t *request, json_t **answer, struct failure *why)
{
	const uint64_t action = (uint64_t)json_get_number(request, "action");
	struct queue_change change;
	struct queue_place place;
	enum fail f = read_place(request, &place, why);

	if (f != FAIL_NONE)
		return f;
	if (action > QUEUE_ACTION_HOLD)
		return fail_with(why, FAIL_REFUSED, "the holder runs an older release; upgrade it");
	queue_change_init(&change, ctx->host, (enum queue_action)action, encode_report, (void *)answer);
	change.sparing = json_get_bool(request, "sparing");
	change.keeps_holds = json_get_bool(request, "keeps_holds");
	f = queue_place_change(ctx, &place, &change, why);
	queue_change_finish(&change);
	return f;
}

struct remote_report {
	const struct queue_change *change;
	const json_t *answer;
};

/* A delivery may have changed the states since the message was found. */
static void decode_report(void *arg, const struct queue_found *f)
{
	const struct remote_report *r = arg;

	for (unsigned i = 0; i < f->entry.n; i++) {
		const json_t *to = json_array_get(json_object_get(r->answer, "to"), i);

		if (to && (uint64_t)json_get_number(to, "state") < QUEUE_STATES) {
			f->entry.to[i].state = (enum queue_state)(uint64_t)json_get_number(to, "state");
			f->entry.to[i].at = (int64_t)(uint64_t)json_get_number(to, "at");
		}
	}
	r->change->report(r->change->arg, f->user, &f->entry, json_get_text(r->answer, "away"));
}

enum fail queue_place_change(struct command_ctx *ctx, const struct queue_place *p, struct queue_change *c,
			     struct failure *why)
{
	struct remote_call call = { .task = "queue-change" };
	enum fail f;

	if (!p->remote)
		return queue_change_apply(c, p->user, p->id, why);
	call.request = json_pack("{s:i, s:b, s:b}", "action", (int)c->action, "sparing", c->sparing, "keeps_holds",
				 c->keeps_holds);
	f = queue_call_holder(ctx, p->remote, &call, why);
	if (f == FAIL_NONE && c->report)
		visit_encoded(p->remote, decode_report, &(struct remote_report){ c, call.answer });
	remote_call_finish(&call);
	return f;
}
