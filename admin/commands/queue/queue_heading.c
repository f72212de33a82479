#include "admin/commands/queue/queue_heading.h"

#include "admin/remote/queue.h"
#include "admin/remote/tasks.h"
#include "lib/base/json_get.h"
#include "mailbox/parts.h"
#include "mailbox/table.h"
#include "mime/mime.h"
#include "queue/transient.h"

#include "lib/base/banned.h"

void queue_heading_init(struct queue_heading *h)
{
	buf_init(&h->subject, 8 * MIME_SUBJECT_MAX);
	buf_init(&h->id, 8 * MIME_SUBJECT_MAX);
}

void queue_heading_finish(struct queue_heading *h)
{
	buf_finish(&h->subject);
	buf_finish(&h->id);
}

/* True if the message is a sealed user's, whose header the administrator is not shown. */
static bool is_transient(struct source *source, const struct queue_found *f)
{
	const struct oid_hex name = oid_hex(&f->entry.blob);
	struct record *r = NULL;
	struct home *h = NULL;
	struct failure why;
	const bool is = home_load_user(source, f->user, &h, &why) == FAIL_NONE && h &&
			home_read_record(h, source, TRANSIENT_TABLE, view_str(name.s), &r, &why) == FAIL_NONE;

	record_unref(&r);
	home_unref(&h);
	return is;
}

/* Returns false if the blob is not on this node, or was removed because the entry is complete. */
static bool read_here(struct command_ctx *ctx, const struct queue_found *f, struct queue_heading *h)
{
	const struct queue_entry *e = &f->entry;
	struct node_host_source patient;
	struct source *source = node_host_source(&patient, ctx->host);
	struct buf octets;
	bool is_here;

	if (oid_is_none(&e->blob))
		return false;
	buf_init(&octets, OBJECT_LEN_MAX);
	is_here = content_read(source, &e->stored, &octets, NULL) == FAIL_NONE;
	h->is_private = is_transient(source, f);
	if (is_here && !h->is_private) {
		mime_subject(buf_view(&octets), MIME_SUBJECT_MAX, &h->subject);
		mime_field(buf_view(&octets), VIEW("Message-ID:"), MIME_SUBJECT_MAX, &h->id);
	}
	h->size = octets.len;
	buf_finish(&octets);
	return is_here;
}

struct heading_task {
	struct command_ctx *ctx;
	json_t *answer;
};

static void encode_heading(void *arg, const struct queue_found *f)
{
	struct heading_task *t = arg;
	struct queue_heading h;

	queue_heading_init(&h);
	if (!t->answer && read_here(t->ctx, f, &h))
		t->answer =
			json_pack("{s:o, s:o, s:b, s:I}", "subject", json_make_text(buf_view(&h.subject)), "message_id",
				  json_make_text(buf_view(&h.id)), "private", h.is_private, "size", (json_int_t)h.size);
	queue_heading_finish(&h);
}

enum fail task_queue_heading(struct command_ctx *ctx, const json_t *request, json_t **answer, struct failure *why)
{
	struct heading_task t = { ctx };
	const enum fail f = queue_visit_requested(ctx, request, encode_heading, &t, why);

	*answer = t.answer;
	return f;
}

static bool read_elsewhere(struct command_ctx *ctx, const struct queue_found *f, struct queue_heading *h)
{
	struct remote_call call = { .task = "queue-heading", .request = json_object() };
	struct failure why;
	bool is_read;

	if (queue_call_holder(ctx, f->remote, &call, &why) != FAIL_NONE)
		command_err(ctx, "note: %s\n", why.text);
	is_read = call.answer != NULL;
	buf_put(&h->subject, json_get_text(call.answer, "subject"));
	buf_put(&h->id, json_get_text(call.answer, "message_id"));
	h->is_private = json_get_bool(call.answer, "private");
	h->size = (uint64_t)json_get_number(call.answer, "size");
	remote_call_finish(&call);
	return is_read;
}

bool queue_heading_read(struct command_ctx *ctx, const struct queue_found *f, struct queue_heading *h)
{
	return f->remote ? read_elsewhere(ctx, f, h) : read_here(ctx, f, h);
}
