#include "queue/outbound/forward.h"

#include <utlist.h>

#include "lib/base/limits.h"
#include "lib/base/log.h"
#include "lib/mailauth/srs.h"
#include "mailbox/system_account.h"
#include "mailbox/table.h"
#include "mailbox/webhook_address.h"
#include "queue/list.h"
#include "queue/outbound/account_io.h"
#include "queue/outbound/attempt.h"
#include "queue/outbound/local.h"
#include "queue/outbound/old_server.h"
#include "queue/outbound/postmaster.h"
#include "queue/outbound/sender_state.h"
#include "queue/outbound/spool.h"
#include "queue/signing.h"

#include "lib/base/banned.h"

#define KNOWN_S     86400          /* how long a forward is remembered, for deduplication */
#define FIBERS_MAX  32u            /* forwards in progress */
#define BYTES_MAX   OBJECT_LEN_MAX /* of their messages, which are copied; one forward may always start */
#define JUNK_ANSWER VIEW("5.7.1 it was scored as Junk, which is not forwarded")
#define LOOP_ANSWER VIEW("5.4.6 routing loop: the old server has no such mailbox, and sent the message back")

static struct view local_part(struct view address)
{
	struct view domain = attempt_domain(address);

	return view_sub(address, 0, address.len - domain.len - (domain.len < address.len));
}

bool forward_is_return(struct view address)
{
	struct view local = local_part(address);

	return (view_starts_nocase(local, VIEW("SRS0")) || view_starts_nocase(local, VIEW("SRS1"))) &&
	       view_find(local, 0, '=') < local.len;
}

/* SRS secrets. ----------------------------------------------------------------------------------------------------- */

static enum fail read_secrets(const struct sender_node *node, struct record **out, struct failure *why)
{
	return account_io_read_record(node->host, CLUSTER_HOME, SRS_TABLE, SECRETS_RECORD, out, why);
}

/* Reads the secrets, and creates one on first use. */
static enum fail find_secrets(const struct sender_node *node, struct record **out, struct failure *why)
{
	enum fail f = read_secrets(node, out, why);
	struct buf edits;

	if (f != FAIL_NOTFOUND)
		return f;
	buf_init(&edits, RECORD_LEN_MAX);
	secret_make(node->host->rng, &edits);
	f = account_io_change(node, CLUSTER_HOME, SRS_TABLE, SECRETS_RECORD, buf_view(&edits), VIEW_NONE, why);
	buf_finish(&edits);
	return f == FAIL_NONE || f == FAIL_EXISTS ? read_secrets(node, out, why) : f;
}

/* Rewriting the envelope. ------------------------------------------------------------------------------------------ */

struct rewritten {
	struct buf from, to, leave_token;
	struct view domain; /* of the alias; RCPT may name "postmaster" without one */
	bool is_loop;       /* (O3) of old_server.h */
};

/* The result is in ASCII, because the next server may lack SMTPUTF8. */
static enum fail put_srs_sender(struct view secret, struct view from, int64_t now, struct rewritten *out,
				struct failure *why)
{
	const struct view domain = attempt_domain(from);
	struct view ascii, utf8;
	struct arena arena;
	struct buf sender;
	enum fail f;

	arena_init(&arena);
	buf_init(&sender, SIZE_MAX);
	buf_put(&sender, view_sub(from, 0, from.len - domain.len));
	buf_put(&sender,
		!view_is_ascii(domain) && address_domain_forms(domain, &arena, &ascii, &utf8) ? ascii : domain);
	f = srs_forward_ascii(secret, buf_view(&sender), out->domain, now, &out->from, why);
	buf_finish(&sender);
	arena_finish(&arena);
	return f;
}

static bool is_for_member(const struct forwarding *f)
{
	return f->bounces_to.len > 0 && f->from.len > 0 && !f->to_old_server && !webhook_address_is(f->to);
}

static enum fail rewrite(const struct forwarding *f, const struct record *secrets, int64_t now, struct rewritten *out,
			 struct failure *why)
{
	struct view all[SECRETS_MAX];
	unsigned n = secrets_read(secrets, all);
	enum fail r = fail_with(why, FAIL_LATER, "this cluster has no secret for addresses of forwarded mail");

	if (f->to.len > 0) {
		buf_put(&out->to, f->to);
		if (f->list.len > 0 && n > 0)
			list_put_token(all[0], &(struct list_member){ f->list, f->to }, &out->leave_token);
		if (is_for_member(f)) {
			buf_put(&out->from, f->bounces_to);
			return n > 0 ? FAIL_NONE : r;
		}
		/* A local sender needs no SRS, nor does a webhook or our own old server. */
		if (f->proven || f->to_old_server || webhook_address_is(f->to)) {
			buf_put(&out->from, f->from);
			return FAIL_NONE;
		}
		return n > 0 ? put_srs_sender(all[0], f->from, now, out, why) : r;
	}
	if (f->from.len > 0)
		return fail_with(why, FAIL_REFUSED, "this address accepts only bounces of forwarded mail");
	for (unsigned i = 0; i < n; i++) {
		r = srs_reverse(all[i], local_part(f->alias), now, &out->to, why);
		if (r == FAIL_NONE)
			return r;
	}
	return r == FAIL_NOTFOUND ? fail_with(why, FAIL_REFUSED, "there is no such address") : r;
}

/* Appends the queue id.  For a message that may be resent, the id is the same each time for the same recipient. */
static void put_id(const struct sender_node *node, const struct forwarding *f, const struct rewritten *r,
		   struct buf *id)
{
	struct buf text;
	struct oid sum;

	if (f->lasting_id.len == 0) {
		queue_id_put(node->host->rng, VIEW_NONE, id);
		return;
	}
	buf_init(&text, SIZE_MAX);
	buf_printf(&text, "%.*s\n%.*s", VIEW_FMT(f->lasting_id), VIEW_FMT(buf_view(&r->to)));
	if (webhook_address_is(f->to)) /* it gets a post for each alias */
		buf_printf(&text, "\n%.*s", VIEW_FMT(f->alias));
	sum = object_id(OBJECT_BLOB, buf_view(&text));
	buf_put(id, view_sub(view_str(oid_hex(&sum).s), 0, QUEUE_ID_LEN));
	buf_finish(&text);
}

/* Returns why the message is not to be sent; empty if it is. */
static struct view find_refusal(const struct sender_node *node, const struct forwarding *f, const struct rewritten *r)
{
	const struct view to = buf_view(&r->to);
	const char *objection = f->list.len > 0 ? list_objection(f->list, f->from, f->message) : NULL;

	if (r->is_loop)
		return LOOP_ANSWER;
	if (f->junk && (f->list.len > 0 || !node->forwards_junk(node->host)) && !local_has_address(node->host, to) &&
	    !webhook_address_is(to))
		return JUNK_ANSWER;
	return objection ? view_str(objection) : f->refusal;
}

static void log_withheld(const struct queue_entry *e)
{
	struct log_line l;

	log_begin(&l, LOG_INFO, "mail-refused");
	log_view(&l, "id", e->id);
	log_view(&l, "from", e->from);
	log_view(&l, "to", e->to->address);
	log_view(&l, "answer", e->to->answer);
	log_view(&l, "trace", e->trace_id);
	log_end(&l);
}

static enum fail enqueue(const struct sender_node *node, const struct forwarding *f, const struct rewritten *r,
			 int64_t now, struct failure *why)
{
	const struct node_hex me = node_hex(identity_id(node->host->identity));
	struct queue_recipient to = { .address = buf_view(&r->to), .state = QUEUE_PENDING, .at = now + f->delay_s };
	struct queue_entry e = { .trace_id = f->trace_id,
				 .created = now,
				 .from = buf_view(&r->from),
				 .owner = view_str(me.s),
				 .eight_bit = !view_is_ascii(f->message),
				 .utf8 = !view_is_ascii(local_part(to.address)) || !view_is_ascii(buf_view(&r->from)),
				 .proven = f->proven,
				 .filed = true,
				 .until = f->lasting_id.len > 0 ? now + KNOWN_S : 0,
				 .passed = { .address = f->alias,
					     .author = f->from,
					     .auth_results = f->auth_results,
					     .forged = f->forged,
					     .only_copy = f->only_copy,
					     .junk = f->junk,
					     .by_alias = f->by_alias,
					     .to_old_server = f->to_old_server,
					     .has_catch_all = f->has_catch_all,
					     .for_member = is_for_member(f),
					     .list = f->list,
					     .leave_token = buf_view(&r->leave_token),
					     .postmaster_has_it = f->postmaster_has_it },
				 .to = &to,
				 .n = 1 };
	struct buf id;
	enum fail result;

	to.answer = find_refusal(node, f, r);
	if (to.answer.len > 0)
		to.state = QUEUE_FAILED;
	if (to.answer.len > 0 && f->list.len > 0) { /* one copy for postmaster, instead of a bounce for each member */
		e.proven = false;
		e.passed.forged = true;
	}
	buf_init(&id, QUEUE_ID_LEN);
	put_id(node, f, r, &id);
	e.id = buf_view(&id);
	result = account_io_add_formed_entry(node, CLUSTER_HOME, &e, f->message, &f->form, f->origin, why);
	if (result == FAIL_NONE && to.state == QUEUE_FAILED)
		log_withheld(&e);
	buf_finish(&id);
	return result;
}

/* (O3) */
static enum fail enqueue_marked(const struct sender_node *node, const struct forwarding *f, const struct rewritten *r,
				int64_t now, struct failure *why)
{
	struct forwarding marked = *f;
	struct buf message;
	enum fail result;

	buf_init(&message, SIZE_MAX);
	old_server_put_mark(f->to, &message);
	buf_put(&message, f->message);
	marked.message = buf_view(&message);
	marked.form = (struct forward_form){ 0 };
	result = enqueue(node, &marked, r, now, why);
	buf_finish(&message);
	return result;
}

static enum fail forward_now(const struct sender_node *node, const struct forwarding *f, struct failure *why)
{
	int64_t now = clock_unix_s(node->host->clock);
	struct record *secrets = NULL;
	struct directory *d = node->host->directory(node->host);
	struct rewritten r;
	struct arena arena;
	enum fail result = find_secrets(node, &secrets, why);

	arena_init(&arena);
	r.domain = attempt_domain(
		postmaster_of(d, f->by_alias ? f->alias : directory_address(d, f->alias), &arena).address);
	r.is_loop = f->to_old_server && old_server_has_mark(f->message, f->to) &&
		    !old_server_find_place(node->host, f->to, &arena).is_switching;
	directory_unref(&d);
	buf_init(&r.from, SMTP_PATH_MAX);
	buf_init(&r.to, SMTP_PATH_MAX);
	buf_init(&r.leave_token, SIZE_MAX);
	if (result == FAIL_NONE)
		result = rewrite(f, secrets, now, &r, why);
	if (result == FAIL_NONE)
		result = (f->to_old_server ? enqueue_marked : enqueue)(node, f, &r, now, why);
	record_unref(&secrets);
	buf_finish(&r.from);
	buf_finish(&r.to);
	buf_finish(&r.leave_token);
	arena_finish(&arena);
	return result;
}

/* Scheduling. ------------------------------------------------------------------------------------------------------ */

/* Under the lock.  Returns the forward that may start now, or NULL. */
static struct forwarding *take_next(struct forward_queue *q)
{
	struct forwarding *f = q->waiting;

	if (!f || (q->bytes > 0 && q->bytes + f->message.len > BYTES_MAX))
		return NULL;
	DL_DELETE(q->waiting, f);
	q->bytes += f->message.len;
	return f;
}

/* A fiber. */
static void drain(void *sender)
{
	struct forward_queue *q = sender_forward_queue(sender);
	struct forwarding *f;

	pthread_mutex_lock(&q->lock);
	while ((f = take_next(q))) {
		pthread_mutex_unlock(&q->lock);
		f->result = f->spool ? spool_enqueue(sender_node_of(sender), f->spool, f->message, &f->why)
				     : forward_now(sender_node_of(sender), f, &f->why);
		pthread_mutex_lock(&q->lock);
		q->bytes -= f->message.len;
		runq_post(f->home, &f->done);
	}
	q->n_fibers--;
	pthread_mutex_unlock(&q->lock);
}

void sender_forward(struct sender *s, struct forwarding *f)
{
	struct forward_queue *q = sender_forward_queue(s);

	pthread_mutex_lock(&q->lock);
	DL_APPEND(q->waiting, f);
	if (q->n_fibers < FIBERS_MAX) {
		q->n_fibers++;
		fiber_start(q->loop, drain, s);
	}
	pthread_mutex_unlock(&q->lock);
}
