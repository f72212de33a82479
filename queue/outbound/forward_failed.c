/* queue/outbound/forward_failed.c - failed mail of which no sender has a copy (forward_failed.h). */
#include "queue/outbound/forward_failed.h"

#include "lib/base/limits.h"
#include "lib/base/log.h"
#include "lib/base/progname.h"
#include "mailbox/op.h"
#include "mailbox/system_account.h"
#include "mailbox/users/user_names.h"
#include "mime/mime.h"
#include "msgtrace/msgtrace.h"
#include "queue/answer.h"
#include "queue/bounce.h"
#include "queue/outbound/account_io.h"
#include "queue/outbound/attempt.h"
#include "queue/outbound/local.h"
#include "queue/outbound/notice.h"
#include "queue/outbound/postmaster.h"
#include "queue/outbound/spool.h"
#include "queue/steps.h"

#include "lib/base/banned.h"

#define SUBJECT_MAX 200u

/* The state while one failed message is handled. */
struct returning {
	const struct sender_node *node;
	struct view account; /* whose queue has it */
	const struct record *record;
	const struct queue_entry *entry;
	const struct queue_recipient *failed; /* the first; a forward has only one */
	struct view message;
	struct view passed_for; /* the address that forwarded it, or empty */
	struct postmaster postmaster;
	bool is_from_script; /* of a user who still exists: a redirect, or a reply that the script wrote */
	bool is_late;        /* (R5) */
	struct arena arena;
};

static bool has_failed(const struct queue_recipient *r)
{
	return r->state == QUEUE_FAILED && !r->told_end;
}

static void log_kept(const struct returning *t, struct view keeper, const char *meaning)
{
	struct log_line l;

	log_begin(&l, LOG_WARN, "mail-kept");
	log_view(&l, "id", t->entry->id);
	log_view(&l, "user", keeper);
	log_view(&l, "to", t->failed->address);
	log_text(&l, "meaning", meaning);
	log_view(&l, "trace", t->entry->trace_id);
	log_end(&l);
}

/* (R1) ------------------------------------------------------------------------------------------------------------- */

static bool has_remote_sender(const struct queue_entry *e)
{
	return !e->proven && !e->passed.forged && !e->passed.to_old_server && e->passed.author.len > 0;
}

/* An alias has no mailbox, so its bounce quotes the whole message: postmaster gets that if the bounce fails, too. */
static enum fail bounce_to_remote_sender(const struct returning *t, struct failure *why)
{
	static const unsigned first = 0;
	struct queue_entry as_it_came = *t->entry;
	struct bounce b = { .entry = &as_it_came,
			    .kind = BOUNCE_FAILED,
			    .to = &first,
			    .n = 1,
			    .domain = attempt_domain(t->postmaster.address),
			    .node = view_str(t->node->hostname),
			    .message = t->message,
			    .now_s = clock_unix_s(t->node->host->clock),
			    .is_last_copy = !t->is_from_script };
	struct notice notice = { .to = t->entry->passed.for_member ? t->entry->from : t->entry->passed.author,
				 .seed = bounce_seed(&b),
				 .trace_id = t->entry->trace_id,
				 .is_late = t->is_late };
	struct buf subject, text;
	enum fail f;

	as_it_came.from = notice.to;
	as_it_came.passed.address = t->passed_for;
	buf_init(&subject, 8 * SUBJECT_MAX);
	buf_init(&text, OBJECT_LEN_MAX);
	mime_subject(t->message, SUBJECT_MAX, &subject);
	b.subject = buf_view(&subject);
	bounce_put(&b, &text);
	notice.text = buf_view(&text);
	f = notice_send(t->node, &notice, why);
	buf_finish(&text);
	buf_finish(&subject);
	return f;
}

/* (R2) ------------------------------------------------------------------------------------------------------------- */

static void note_kept_for_user(struct returning *t, const struct oid *blob)
{
	static const char meaning[] = "the Sieve redirect failed, so the message was delivered to the user's mailbox";
	struct msgtrace_entry kept = queue_trace_begin(t->node->host, t->account, t->entry, &t->arena);

	log_kept(t, t->entry->passed.address, meaning);
	kept.outcome = t->entry->passed.junk ? MSGTRACE_JUNKED : MSGTRACE_DELIVERED;
	kept.mailbox = t->entry->passed.junk ? VIEW("Junk") : VIEW("INBOX");
	kept.reason = view_str(meaning);
	kept.blob = *blob;
	msgtrace_record(t->node->host->msgtrace, &kept);
}

/* The script is not run again: it would only repeat the redirect.  The seed is the same for all addresses that it sent
 * the message to, so the mailbox takes one copy. */
static enum fail keep_for_user(struct returning *t, struct failure *why)
{
	const struct queue_entry *e = t->entry;
	struct op *op = op_create(OP_DELIVER);
	struct buf text;
	struct oid blob;
	unsigned came;
	enum fail f;

	buf_init(&text, OBJECT_LEN_MAX);
	buf_printf(&text, "Return-Path: <%.*s>\r\n", VIEW_FMT(e->passed.author));
	buf_put(&text, t->message);
	op->name = e->passed.junk ? VIEW("\\Junk") : VIEW("INBOX");
	op->note = VIEW("that could not be passed on");
	memcpy(op->seed.at, e->blob.at, GUID_LEN);
	op->on = true;
	op_add_message(op, blob_create(buf_view(&text)), e->created, 0, NULL, 0);
	blob = op->messages[0].blob->id;
	buf_finish(&text);
	f = t->node->host->change_home(t->node->host, e->passed.address, op, &came, why);
	if (f == FAIL_NONE)
		note_kept_for_user(t, &blob);
	return f;
}

/* The same for a user whom other servers hold. */
static enum fail spool_for_user(const struct returning *t, struct failure *why)
{
	const struct queue_entry *e = t->entry;
	const struct oid_hex id = oid_hex(&e->blob);
	struct smtp_recipient to = { .address = t->passed_for };
	struct envelope_target target = { .user = e->passed.address };
	struct delivery_envelope envelope = {
		.delivery = { .reverse_path = e->passed.author,
			      .id = e->id,
			      .trace_id = e->trace_id,
			      .lasting_id = view_str(id.s),
			      .verdict = "the Sieve redirect failed",
			      .junk = e->passed.junk,
			      .forged = true,
			      .recipients = &to,
			      .n = 1 },
		.targets = &target,
		.date = e->created,
		.skips_script = true,
	};
	struct buf head;
	enum fail f;

	buf_init(&head, SIZE_MAX);
	buf_printf(&head, "Return-Path: <%.*s>\r\n", VIEW_FMT(e->passed.author));
	envelope.head = buf_view(&head);
	f = spool_enqueue(t->node, &envelope, t->message, why);
	buf_finish(&head);
	return f;
}

/* (R3) ------------------------------------------------------------------------------------------------------------- */

static bool is_for_postmaster(const struct returning *t)
{
	const struct queue_entry *e = t->entry;
	bool is_ours = e->proven || !view_equal(t->account, CLUSTER_HOME);
	bool is_bounced = has_remote_sender(e) || (is_ours && e->from.len > 0);

	return !t->is_from_script && !e->passed.postmaster_has_it && (e->passed.junk || !is_bounced);
}

/* Appends the original message, below header fields that say why postmaster gets it. */
static void put_kept_message(const struct returning *t, struct buf *out)
{
	if (t->entry->passed.address.len > 0) {
		buf_puts(out, "X-Original-To: ");
		answer_put(out, t->entry->passed.address, false);
		buf_puts(out, "\r\n");
	}
	buf_puts(out, "X-Not-Delivered-To: ");
	answer_put(out, t->failed->address, false);
	buf_puts(out, "; ");
	answer_put(out, t->failed->answer, true);
	buf_puts(out, "\r\n");
	buf_put(out, t->message);
}

/* FAIL_NONE if any mailbox has it; else a temporary failure, if there is one. */
static enum fail best_result(const struct smtp_delivery *d, struct failure *why)
{
	enum fail f = FAIL_REFUSED;

	for (size_t i = 0; i < d->n; i++) {
		const struct smtp_recipient *r = &d->recipients[i];

		if (r->result == FAIL_NONE)
			return FAIL_NONE;
		if (r->result != FAIL_REFUSED && r->result != FAIL_NOTFOUND)
			f = fail_with(why, r->result, "%s", r->why.text);
	}
	return f;
}

/* One copy, however many members of an alias have failed.  FAIL_REFUSED: no mailbox takes it. */
static enum fail keep_for_postmaster(struct returning *t, struct failure *why)
{
	const struct queue_entry *e = t->entry;
	struct smtp_delivery d = { .reverse_path = e->passed.author,
				   .id = e->id,
				   .trace_id = e->trace_id,
				   .lasting_id = arena_copy(&t->arena, view_str(oid_hex(&e->blob).s)),
				   .junk = e->passed.junk,
				   .forged = true, /* no auto-reply either */
				   .n = t->postmaster.n_users };
	struct buf text;
	enum fail f;

	if (d.n == 0)
		return FAIL_REFUSED;
	d.recipients = arena_alloc(&t->arena, d.n * sizeof(d.recipients[0]));
	for (size_t i = 0; i < d.n; i++)
		d.recipients[i].address = t->postmaster.users[i].address;
	buf_init(&text, OBJECT_LEN_MAX);
	put_kept_message(t, &text);
	local_deliver(t->node, &d, buf_view(&text));
	buf_finish(&text);
	f = best_result(&d, why);
	if (f == FAIL_NONE)
		log_kept(t, t->postmaster.address,
			 "the message is undeliverable and cannot be bounced, so it was delivered to postmaster");
	return f;
}

/* (R4) ------------------------------------------------------------------------------------------------------------- */

static void log_held(const struct returning *t)
{
	char remedy[FAILURE_TEXT_MAX];
	struct log_line l;

	(void)snprintf(remedy, sizeof(remedy), "%s alias add %.*s USER; %s queue retry --deferred", called(),
		       VIEW_FMT(t->postmaster.address), called());
	log_begin(&l, LOG_WARN, "mail-held");
	log_view(&l, "id", t->entry->id);
	log_view(&l, "to", t->failed->address);
	log_text(&l, "meaning",
		 "the message is undeliverable and cannot be bounced, and no postmaster mailbox accepts it");
	log_text(&l, "remedy", remedy);
	log_view(&l, "trace", t->entry->trace_id);
	log_end(&l);
}

static enum fail hold(const struct returning *t, struct failure *why)
{
	struct buf edits;
	enum fail f;

	buf_init(&edits, 2 * RECORD_LEN_MAX);
	for (unsigned i = 0; i < t->entry->n; i++)
		if (has_failed(&t->entry->to[i]))
			queue_put_unclaimed(t->record, t->entry, i, clock_unix_s(t->node->host->clock), &edits);
	f = account_io_change_entry(t->node, t->account, t->entry->id, buf_view(&edits), why);
	buf_finish(&edits);
	if (f == FAIL_NONE)
		log_held(t);
	return f;
}

/* (R5) ------------------------------------------------------------------------------------------------------------- */

/* A spool entry names its recipient by key, and a redirect the owner of the script. */
static bool is_for_retired_user(const struct directory *d, const struct queue_entry *e)
{
	if (e->spool.len > 0)
		return user_is_retired(d, e->to->address);
	return !e->passed.by_alias && e->passed.address.len > 0 && user_is_retired(d, e->passed.address);
}

static void log_discarded(const struct returning *t)
{
	struct log_line l;

	log_begin(&l, LOG_WARN, "mail-of-removed-user");
	log_view(&l, "id", t->entry->id);
	log_view(&l, "to", t->failed->address);
	log_view(&l, "error", t->failed->answer);
	log_text(&l, "meaning", "mail for a removed user, or its bounce, is undeliverable and is discarded");
	log_end(&l);
}

/* ------------------------------------------------------------------------------------------------------------------ */

/* (R6) */
static enum fail hold_archive_copy(const struct returning *t, struct failure *why)
{
	struct queue_recipient next = *t->failed;
	struct buf edits;
	enum fail f;

	next.state = QUEUE_HELD;
	buf_init(&edits, RECORD_LEN_MAX);
	queue_put_state(t->record, (unsigned)(t->failed - t->entry->to), &next, &edits);
	f = account_io_change_entry(t->node, t->account, t->entry->id, buf_view(&edits), why);
	buf_finish(&edits);
	return f;
}

static enum fail settle(struct returning *t, bool *held, struct failure *why)
{
	enum fail f = FAIL_NONE;

	*held = t->entry->is_for_archive;
	if (*held)
		return hold_archive_copy(t, why);
	if (t->is_from_script && t->entry->passed.only_copy)
		f = sender_leaves_account(t->node->host, t->entry->passed.address) ? spool_for_user(t, why)
										   : keep_for_user(t, why);
	if (f == FAIL_NONE && has_remote_sender(t->entry))
		f = bounce_to_remote_sender(t, why);
	if (f != FAIL_NONE || !is_for_postmaster(t))
		return f;
	if (t->is_late) {
		log_discarded(t);
		return FAIL_NONE;
	}
	f = keep_for_postmaster(t, why);
	*held = f == FAIL_REFUSED;
	return *held ? hold(t, why) : f;
}

/* An address in the domain whose postmaster is responsible. */
static struct view responsible_address(const struct returning *t, const struct directory *d)
{
	if (t->passed_for.len > 0)
		return t->passed_for;
	return view_equal(t->account, CLUSTER_HOME) ? t->failed->address : directory_address(d, t->account);
}

enum fail forward_failed_settle(const struct sender_node *node, struct view user, const struct record *r,
				const struct queue_entry *e, bool *held, struct failure *why)
{
	struct returning t = { .node = node, .account = user, .record = r, .entry = e };
	struct directory_user owner;
	struct directory *d;
	struct buf octets;
	enum fail f;

	*held = false;
	for (unsigned i = 0; i < e->n && !t.failed; i++)
		if (has_failed(&e->to[i]))
			t.failed = &e->to[i];
	if (!t.failed || e->report != QUEUE_NO_REPORT || e->is_event ||
	    (!view_equal(user, CLUSTER_HOME) && !e->no_copy))
		return FAIL_NONE;
	d = node->host->directory(node->host);
	arena_init(&t.arena);
	buf_init(&octets, OBJECT_LEN_MAX);
	t.passed_for = e->passed.by_alias ? e->passed.address : directory_address(d, e->passed.address);
	t.postmaster = postmaster_of(d, responsible_address(&t, d), &t.arena);
	t.is_late = e->passed.is_late || is_for_retired_user(d, e);
	t.is_from_script =
		!e->passed.by_alias && e->passed.address.len > 0 && directory_user(d, e->passed.address, &owner);
	f = account_io_read_message(node->host, &e->stored, &octets, why);
	t.message = buf_view(&octets);
	if (f == FAIL_NONE)
		f = settle(&t, held, why);
	buf_finish(&octets);
	arena_finish(&t.arena);
	directory_unref(&d);
	return f;
}
