#include "queue/outbound/local.h"

#include <stdio.h>

#include "lib/base/limits.h"
#include "mailbox/projection.h"
#include "mailbox/system_account.h"
#include "queue/outbound/postmaster.h"
#include "queue/outbound/sized_job.h"
#include "queue/outbound/slots.h"
#include "queue/outbound/spool.h"

#include "lib/base/banned.h"

bool local_has_address(struct node_host *host, struct view address)
{
	struct directory *d = host->directory(host);
	struct directory_targets targets;
	struct arena arena;
	bool has;

	arena_init(&arena);
	has = directory_resolve(d, postmaster_unqualify(d, host->name, address), &arena, &targets, NULL) !=
	      FAIL_REFUSED;
	arena_finish(&arena);
	directory_unref(&d);
	return has;
}

bool local_holds_address(struct node_host *host, struct view address)
{
	struct directory *d = host->directory(host);
	struct directory_targets targets;
	struct arena arena;
	bool is_here;

	arena_init(&arena);
	is_here =
		!projection_needs_server(d, identity_id(host->identity), address) &&
		directory_resolve(d, postmaster_unqualify(d, host->name, address), &arena, &targets, NULL) == FAIL_NONE;
	for (unsigned i = 0; is_here && i < targets.n; i++) {
		struct view user = targets.at[i].user;

		is_here = directory_may_have(d, identity_id(host->identity), user.len > 0 ? user : CLUSTER_HOME);
	}
	arena_finish(&arena);
	directory_unref(&d);
	return is_here;
}

struct view local_route(struct node_host *host, struct view address)
{
	struct directory *d = host->directory(host);
	bool leads = directory_leads_outside(d, postmaster_unqualify(d, host->name, address));

	directory_unref(&d);
	return leads ? QUEUE_ALIAS : ROUTE_LOCAL;
}

static void set_message(struct smtp_delivery *d, struct view message)
{
	struct buf head;

	buf_init(&head, 2 * SMTP_PATH_MAX + 100);
	buf_printf(&head, "Return-Path: <%.*s>\r\n", VIEW_FMT(d->reverse_path));
	if (d->n == 1)
		buf_printf(&head, "Delivered-To: %.*s\r\n", VIEW_FMT(d->recipients[0].address));
	d->own_len = head.len;
	d->message = blob_create2(buf_view(&head), message);
	buf_finish(&head);
}

void local_deliver(const struct sender_node *node, struct smtp_delivery *d, struct view message)
{
	set_message(d, message);
	node->deliver(node->host, d);
	blob_unref(&d->message);
}

static void note_result(const struct smtp_recipient *from, bool by_script, struct smtp_client_recipient *to)
{
	bool is_known = from->result != FAIL_NOTFOUND, is_final = !is_known || from->result == FAIL_REFUSED;

	to->stage = CLIENT_DOT;
	if (from->result == FAIL_NONE) {
		to->result = CLIENT_ACCEPTED;
		(void)snprintf(to->reply, sizeof(to->reply), "250 2.1.5 delivered");
		return;
	}
	to->result = is_final ? CLIENT_NEVER : CLIENT_LATER;
	(void)snprintf(to->reply, sizeof(to->reply), "%s%s",
		       !is_known                   ? "550 5.1.1 "
		       : is_final && by_script     ? ANSWER_SIEVE_REJECT
		       : is_final                  ? "550 5.7.1 "
		       : from->result == FAIL_FULL ? "452 4.2.2 "
						   : "451 4.3.0 ",
		       from->why.text);
}

static enum fail take_message(void *delivery, struct buf *message, struct failure *why)
{
	(void)why;
	set_message(delivery, buf_view(message));
	return FAIL_NONE;
}

/* As for SMTP, QUEUE_DOT is recorded first, so that a message is never delivered after it was reported as canceled in
 * time. */
static void deliver(struct route_try *w, struct smtp_delivery *d)
{
	struct smtp_client_mail *m = w->mail;

	w->has_ended = w->may_end(w->ctx);
	if (w->has_ended)
		w->env->node.deliver(w->env->node.host, d);
	for (unsigned i = 0; i < m->n; i++)
		if (w->has_ended)
			note_result(&d->recipients[i], d->refusal_kind == SMTP_SIEVE_REJECTED, &m->recipients[i]);
		else
			m->recipients[i].result = CLIENT_LATER;
}

void local_send(struct route_try *w)
{
	struct outgoing *o = w->outgoing;
	struct smtp_delivery d = { .reverse_path = w->mail->reverse_path,
				   .id = w->id,
				   .trace_id = w->trace_id,
				   .account = w->account,
				   .lasting_id = w->id,
				   .proven = w->is_proven,
				   .forged = w->is_forged,
				   .junk = w->is_junk,
				   .to_catch_all = w->to_catch_all,
				   .recipients = arena_alloc(w->arena, w->mail->n * sizeof(d.recipients[0])),
				   .n = w->mail->n };
	const struct sized_job job = { .user = o->request.user,
				       .stored = o->request.stored,
				       .date_s = o->request.date_s,
				       .work = take_message,
				       .ctx = &d };

	w->route = ROUTE_LOCAL;
	w->is_fixed = false;                 /* local delivery is idempotent, so never in doubt */
	if (o->request.auth_results.len > 0) /* it may be forwarded again */
		(void)snprintf(d.auth_results, sizeof(d.auth_results), "%.*s", VIEW_FMT(o->request.auth_results));
	for (unsigned i = 0; i < d.n; i++)
		d.recipients[i] = (struct smtp_recipient){ .address = w->mail->recipients[i].address };
	slots_take(w->env->local_deliveries, 1);
	o->result = sized_job_run(&job, w->env, &o->why);
	if (o->result == FAIL_NONE)
		deliver(w, &d);
	blob_unref(&d.message);
	slots_release(w->env->local_deliveries, 1);
}

/* Spooled mail. ---------------------------------------------------------------------------------------------------- */

static enum fail take_spooled(void *envelope, struct buf *message, struct failure *why)
{
	struct delivery_envelope *e = envelope;

	(void)why;
	e->delivery.message = blob_create2(e->head, buf_view(message));
	return FAIL_NONE;
}

static void deliver_spooled(struct route_try *w, struct delivery_envelope *e, unsigned tries)
{
	struct smtp_recipient *worst = e->delivery.recipients;

	w->has_ended = w->may_end(w->ctx);
	if (!w->has_ended) {
		w->mail->recipients->result = CLIENT_LATER;
		return;
	}
	w->env->node.deliver_envelope(w->env->node.host, e);
	for (struct smtp_recipient *r = worst; r < e->delivery.recipients + e->delivery.n; r++)
		if (r->result != FAIL_NONE && (worst->result == FAIL_NONE || worst->result == FAIL_REFUSED))
			worst = r;
	/* The entry may have overtaken a new user's record. */
	if (worst->result == FAIL_NOTFOUND && tries < SPOOL_QUICK_TRIES)
		worst->result = FAIL_LATER;
	note_result(worst, false, w->mail->recipients);
}

void local_send_spooled(struct route_try *w, const struct queue_entry *entry, unsigned tries)
{
	struct outgoing *o = w->outgoing;
	struct delivery_envelope e;
	const struct sized_job job = {
		.user = o->request.user, .stored = o->request.stored, .work = take_spooled, .ctx = &e
	};

	w->route = ROUTE_LOCAL;
	w->is_fixed = false;
	o->result = spool_read_envelope(entry, w->arena, &e, &o->why);
	if (o->result != FAIL_NONE)
		return;
	slots_take(w->env->local_deliveries, 1);
	o->result = sized_job_run(&job, w->env, &o->why);
	if (o->result == FAIL_NONE)
		deliver_spooled(w, &e, tries);
	blob_unref(&e.delivery.message);
	slots_release(w->env->local_deliveries, 1);
}
