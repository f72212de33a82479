#include "sending/returned.h"

#include "base/limits.h"
#include "base/log.h"
#include "mailbox/op.h"
#include "mime/mime.h"
#include "queue/bounce.h"
#include "sending/attempt.h"
#include "sending/forward.h"

#include "base/banned.h"

#define SUBJECT_MAX 200u

/* One for all addresses that the script sent the message to: the mailbox takes it once. */
static struct guid seed_of(const struct queue_entry *e)
{
	struct guid seed;

	memcpy(seed.at, e->blob.at, GUID_LEN);
	return seed;
}

static enum fail keep(const struct sender_node *node, const struct queue_entry *e, struct view message,
		      struct failure *why)
{
	struct op *op = op_create(OP_DELIVER);
	struct log_line l;
	struct buf text;
	unsigned came;
	enum fail f;

	buf_init(&text, OBJECT_LEN_MAX);
	buf_printf(&text, "Return-Path: <%.*s>\r\n", VIEW_FMT(e->passed.author));
	buf_put(&text, message);
	op->name = e->passed.junk ? VIEW("\\Junk") : VIEW("INBOX");
	op->note = VIEW("that could not be passed on");
	op->seed = seed_of(e);
	op->on = true;
	op_add_message(op, blob_create(buf_view(&text)), e->created, 0, NULL, 0);
	buf_finish(&text);
	f = node->host->change_home(node->host, e->passed.address, op, &came, why);
	if (f != FAIL_NONE)
		return f;
	log_begin(&l, LOG_WARN, "mail-kept");
	log_view(&l, "id", e->id);
	log_view(&l, "user", e->passed.address);
	log_view(&l, "to", e->to[0].address);
	log_text(&l, "meaning", "the user's script could not pass it on, so it is in the user's mailbox");
	log_end(&l);
	return FAIL_NONE;
}

static enum fail tell_author(const struct sender_node *node, const struct queue_entry *e, struct view message,
			     struct failure *why)
{
	static const unsigned first = 0;
	struct forwarding letter = {
		.alias = e->passed.address, .to = e->passed.author, .proven = true, .lasting_id = e->id
	};
	struct queue_entry as_it_came = *e;
	struct bounce b = { .entry = &as_it_came,
			    .kind = BOUNCE_FAILED,
			    .to = &first,
			    .n = 1,
			    .domain = attempt_domain(e->passed.address),
			    .node = view_str(node->hostname),
			    .message = message,
			    .now_s = clock_unix_s(node->host->clock) };
	struct buf subject, text;
	enum fail f;

	as_it_came.from = e->passed.author;
	buf_init(&subject, 8 * SUBJECT_MAX);
	buf_init(&text, BOUNCE_LEN_MAX);
	mime_subject(message, SUBJECT_MAX, &subject);
	b.subject = buf_view(&subject);
	bounce_put(&b, &text);
	letter.message = buf_view(&text);
	f = forward_now(node, &letter, why);
	buf_finish(&text);
	buf_finish(&subject);
	return f;
}

/* The user may have been removed while the message waited. */
static bool is_to_be_kept(const struct sender_node *node, const struct queue_entry *e)
{
	struct directory *d = node->host->directory(node->host);
	struct directory_user user;
	bool is = e->passed.only_copy && directory_user(d, e->passed.address, &user);

	directory_unref(&d);
	return is;
}

enum fail returned_settle(const struct sender_node *node, const struct queue_entry *e, struct failure *why)
{
	bool tells = !e->proven && !e->passed.forged && e->passed.author.len > 0;
	struct buf octets;
	enum fail f;

	if (e->n != 1 || e->to[0].state != QUEUE_FAILED || e->to[0].told_end || (!tells && !e->passed.only_copy))
		return FAIL_NONE;
	buf_init(&octets, OBJECT_LEN_MAX);
	f = objstore_read(node->host->store, &e->blob, NULL, &octets, why);
	if (f == FAIL_NONE && is_to_be_kept(node, e))
		f = keep(node, e, buf_view(&octets), why);
	if (f == FAIL_NONE && tells)
		f = tell_author(node, e, buf_view(&octets), why);
	buf_finish(&octets);
	return f;
}
