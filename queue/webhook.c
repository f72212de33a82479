/* queue/webhook.c - the records of webhooks, and the queue entries of events (webhook.h). */
#include "queue/webhook.h"

#include <stdio.h>

#include "lib/base/limits.h"
#include "mailbox/op.h"
#include "mailbox/table.h"

#include "lib/base/banned.h"

#define SECRET_LEN 32u /* bytes; Standard Webhooks allows 24 to 64 */
#define HEADER_END VIEW("\r\n\r\n")

struct webhook_id webhook_id_of(struct view url)
{
	const struct oid sum = object_id(OBJECT_BLOB, url);
	struct webhook_id id = { "" };

	memcpy(id.s, oid_hex(&sum).s, WEBHOOK_ID_LEN);
	return id;
}

const char *webhook_event_name(enum webhook_event event)
{
	static const char *const names[WEBHOOK_EVENTS] = { "delivered", "bounced", "health", "audit" };

	return names[event];
}

/* Splits "TIME TEXT"; returns 0 for any other value. */
static int64_t read_timed(struct view value, struct view *text)
{
	uint64_t time_s;

	if (!view_decimal(view_cut(&value, ' '), INT64_MAX, &time_s))
		return 0;
	*text = value;
	return (int64_t)time_s;
}

bool webhook_read(const struct record *r, struct webhook *out)
{
	*out = (struct webhook){ .id = r->name, .url = record_value(r, "url"), .secret = record_value(r, "secret") };
	out->old_until_s = read_timed(record_value(r, "old-secret"), &out->old_secret);
	out->failing_since_s = read_timed(record_value(r, "failing"), &out->failure);
	for (unsigned i = 0; i < WEBHOOK_EVENTS; i++)
		if (record_has(r, "each-event", view_str(webhook_event_name((enum webhook_event)i))))
			out->events |= 1u << i;
	return out->id.len == WEBHOOK_ID_LEN && out->url.len > 0 && view_starts(out->secret, VIEW(WEBHOOK_SECRET_TAG));
}

/* Editing. --------------------------------------------------------------------------------------------------------- */

static void put_timed(const char *key, int64_t time_s, struct view text, struct buf *edits)
{
	struct buf value;

	buf_init(&value, RECORD_LEN_MAX);
	buf_printf(&value, "%lld ", (long long)time_s);
	answer_put(&value, text, false);
	table_put_edit(edits, '+', key, buf_view(&value));
	buf_finish(&value);
}

static void put_secret(struct rng *rng, struct buf *edits)
{
	uint8_t random[SECRET_LEN];
	struct buf secret;

	rng->fill(rng, random, sizeof(random));
	buf_init(&secret, RECORD_LEN_MAX);
	buf_puts(&secret, WEBHOOK_SECRET_TAG);
	buf_base64(&secret, view_of(random, sizeof(random)));
	table_put_edit(edits, '+', "secret", buf_view(&secret));
	buf_finish(&secret);
}

void webhook_put_new(struct view url, struct rng *rng, struct buf *edits)
{
	table_put_edit(edits, '!', "url", VIEW_NONE);
	table_put_edit(edits, '+', "url", url);
	put_secret(rng, edits);
}

void webhook_put_events(const struct webhook *w, unsigned events, struct buf *edits)
{
	table_put_edit(edits, '?', "url", w->url);
	for (unsigned i = 0; i < WEBHOOK_EVENTS; i++)
		if ((events ^ w->events) & 1u << i)
			table_put_edit(edits, events & 1u << i ? '+' : '-', "each-event",
				       view_str(webhook_event_name((enum webhook_event)i)));
}

void webhook_put_rotation(const struct webhook *w, int64_t old_until_s, struct rng *rng, struct buf *edits)
{
	table_put_edit(edits, '?', "secret", w->secret);
	put_timed("old-secret", old_until_s, w->secret, edits);
	put_secret(rng, edits);
}

void webhook_put_outcome(const struct record *r, struct view failure, int64_t now_s, struct buf *edits)
{
	struct webhook w;

	if (!webhook_read(r, &w) || view_equal(w.failure, failure))
		return;
	table_put_edit(edits, '?', "url", w.url);
	if (failure.len == 0)
		table_put_edit(edits, '-', "failing", record_value(r, "failing"));
	else
		put_timed("failing", w.failing_since_s ? w.failing_since_s : now_s, failure, edits);
}

/* Events. ---------------------------------------------------------------------------------------------------------- */

/* It ends with the webhook's id, so that a backlog can be counted without reading other entries. */
static struct webhook_entry_id entry_id_of(const struct webhook_event_post *p)
{
	const struct oid sum = object_id(OBJECT_BLOB, p->key);
	struct webhook_entry_id id;

	(void)snprintf(id.s, sizeof(id.s), "%.*s%.*s", (int)(QUEUE_ID_LEN - WEBHOOK_ID_LEN), oid_hex(&sum).s,
		       VIEW_FMT(p->webhook));
	return id;
}

bool webhook_event_is_for(struct view entry_id, struct view webhook)
{
	return view_equal(view_from(entry_id, QUEUE_ID_LEN - WEBHOOK_ID_LEN), webhook);
}

/* An event is stored as a message, so that `queue show` has a subject for it. */
static struct blob *message_of(const struct webhook_event_post *p)
{
	struct blob *message;
	struct buf header;

	buf_init(&header, SIZE_MAX);
	buf_printf(&header, "Subject: Event %.*s\r\nContent-Type: application/json", VIEW_FMT(p->type));
	buf_put(&header, HEADER_END);
	message = blob_create2(buf_view(&header), p->json);
	buf_finish(&header);
	return message;
}

struct view webhook_event_body(struct view message)
{
	const size_t end = view_search(message, 0, HEADER_END);

	return end == SIZE_MAX ? message : view_from(message, end + HEADER_END.len);
}

struct op *webhook_event_op(const struct webhook_event_post *p, struct webhook_entry_id *id)
{
	const struct webhook_address address = webhook_address_of(p->webhook);
	struct queue_recipient to = { .address = view_str(address.s), .state = QUEUE_PENDING, .at = p->now_s };
	const struct queue_entry e = { .created = p->now_s,
				       .owner = p->owner,
				       .until = p->until_s,
				       .is_event = true,
				       .filed = true,
				       .no_copy = true,
				       .to = &to,
				       .n = 1 };
	struct buf edits;
	struct op *op;

	*id = entry_id_of(p);
	buf_init(&edits, RECORD_LEN_MAX);
	queue_entry_put(&e, &edits);
	op = op_create_record(view_str(queue_table_of(view_str(id->s)).s), view_str(id->s), buf_view(&edits));
	op->attaches_mail = true;
	op_add_message(op, message_of(p), p->now_s, 0, NULL, 0);
	buf_finish(&edits);
	return op;
}
