#include "node/delivery/pickup_submit.h"

#include <sysexits.h>

#include "lib/base/units.h"
#include "mailbox/system_account.h"
#include "mime/isolation.h"
#include "mime/mime.h"
#include "node/delivery/deliver.h"
#include "node/delivery/delivery_trace.h"
#include "node/delivery/quota_check.h"
#include "node/delivery/submit.h"
#include "node/worker_call.h"
#include "queue/bounce.h"
#include "queue/outbound/entry_repair.h"
#include "queue/outbound/notice.h"
#include "sendmail/cleanup.h"

#include "lib/base/banned.h"

#define SUBJECT_MAX 200u
#define CLIENT      VIEW("127.0.0.1") /* for content filters */

enum refusal {
	REFUSAL_NONE,
	REFUSAL_SENDER,
	REFUSAL_RECIPIENTS,
	REFUSAL_QUOTA,
	REFUSAL_FORM,
	REFUSAL_SIZE,
	REFUSAL_FILTER
};

static const struct {
	const char *status; /* RFC 3463; without a reply code, which would blame a remote server */
	int exit_code;
	bool returns_body;
} refusals[] = {
	[REFUSAL_NONE] = { "", EX_OK, false },
	[REFUSAL_SENDER] = { "5.7.1", EX_NOPERM, true },
	[REFUSAL_RECIPIENTS] = { "5.1.1", EX_NOUSER, true },
	[REFUSAL_QUOTA] = { "5.2.2", EX_CANTCREAT, true },
	[REFUSAL_FORM] = { "5.6.0", EX_DATAERR, true },
	[REFUSAL_SIZE] = { "5.3.4", EX_DATAERR, false },
	[REFUSAL_FILTER] = { "5.7.1", EX_DATAERR, false },
};

struct picked_mail {
	struct node *node;
	const struct drop_mail *mail;
	struct drop_name id;
	int64_t written_s;
	struct local_account account;
	struct local_identity identity;
	struct smtp_delivery delivery;
	enum refusal refusal;
	struct failure reason;
	struct arena arena;
};

/* Returns the account whose queue takes the mail: that of the sending user if it is here, or else the system account.
 * A laptop has none, and uses that of its first user. */
static struct view queue_account(const struct picked_mail *p, struct view user)
{
	const struct directory *d = p->identity.directory;
	const struct node_id *me = &p->node->id;

	if (user.len > 0 && directory_holds(d, me, user) && !sender_leaves_account(p->node->host, user))
		return user;
	if (directory_holds(d, me, CLUSTER_HOME))
		return CLUSTER_HOME;
	for (size_t i = 0; i < directory_count(d, DIRECTORY_USERS); i++)
		if (directory_holds(d, me, directory_record(d, DIRECTORY_USERS, i)->name))
			return directory_record(d, DIRECTORY_USERS, i)->name;
	return VIEW_NONE;
}

static void fill_envelope(struct picked_mail *p)
{
	const struct drop_mail *m = p->mail;
	const struct view id = view_str(p->id.s);
	struct smtp_delivery *d = &p->delivery;

	*d = (struct smtp_delivery){ .id = id,
				     .trace_id = id,
				     .lasting_id = id,
				     .reverse_path = p->identity.address,
				     .recipients = arena_alloc(&p->arena, m->n * sizeof(d->recipients[0])),
				     .n = m->n,
				     .user = queue_account(p, VIEW_NONE),
				     .by_device = true,
				     .local_account = view_str(p->account.name),
				     .ret = m->ret.len > 0 ? m->ret : VIEW("FULL"), /* the sender has no copy */
				     .envid = m->envid,
				     .client = VIEW("localhost") };
	for (size_t i = 0; i < m->n; i++)
		d->recipients[i] = (struct smtp_recipient){ .address = local_identity_recipient(&p->identity, m->to[i]),
							    .notify = m->notify };
}

static enum refusal check_size(struct picked_mail *p)
{
	struct conf *conf = node_conf(p->node);
	const size_t max = conf->message_max;

	conf_unref(&conf);
	if (p->mail->message.len <= max)
		return REFUSAL_NONE;
	(void)fail_with(&p->reason, FAIL_REFUSED, "the message is larger than %s (limits.message_max)",
			units_size(max).s);
	return REFUSAL_SIZE;
}

static enum refusal make_message(struct picked_mail *p)
{
	struct smtp_delivery *d = &p->delivery;
	struct cleanup c = { .identity = &p->identity, .mail = p->mail, .id = d->id, .written_s = p->written_s };
	enum fail f;

	buf_init(&c.head, SIZE_MAX);
	buf_init(&c.text, SIZE_MAX);
	f = cleanup_run(&c, &p->reason);
	if (f == FAIL_NONE) {
		d->message = blob_create2(buf_view(&c.head), buf_view(&c.text));
		d->added_len = c.head.len;
		d->reverse_path = c.reverse_path;
		d->account = c.user;
		d->user = queue_account(p, c.user);
	}
	buf_finish(&c.text);
	buf_finish(&c.head);
	return f == FAIL_NONE ? REFUSAL_NONE : f == FAIL_REFUSED ? REFUSAL_SENDER : REFUSAL_FORM;
}

static enum refusal check_recipient(struct picked_mail *p, struct view address)
{
	unsigned mailboxes;

	if (submit_check_recipient(p->node, address, &mailboxes, &p->reason) == FAIL_NOTFOUND)
		return REFUSAL_RECIPIENTS;
	if (!quota_check_address_wait(p->node, address, p->delivery.message->len))
		return REFUSAL_NONE;
	(void)fail_with(&p->reason, FAIL_FULL, "the mailbox is full");
	return REFUSAL_QUOTA;
}

/* If any recipient takes the message, the queue delivers it to all that exist, and bounces the others. */
static enum refusal check_recipients(struct picked_mail *p)
{
	enum refusal refusal = REFUSAL_RECIPIENTS;

	for (size_t i = 0; i < p->delivery.n && refusal != REFUSAL_NONE; i++)
		refusal = check_recipient(p, p->delivery.recipients[i].address);
	return refusal;
}

static void begin_submit(struct worker *w, void *delivery, struct worker_call *call)
{
	submit(w, CLIENT, delivery, worker_call_done, call);
}

/* (U2) */
static enum fail repair_entry(struct picked_mail *p, struct failure *why)
{
	const struct smtp_delivery *d = &p->delivery;
	const struct entry_retry retry = { d->id, view_of(d->message->at, d->message->len) };
	const enum fail f = entry_repair(p->node->host, p->node->jobs, d->user, &retry, why);

	return f == FAIL_EXISTS ? FAIL_NONE : f;
}

/* All recipients have the same result, since they share one queue entry. */
static enum fail enqueue(struct picked_mail *p, struct failure *why)
{
	const struct smtp_recipient *first = p->delivery.recipients;

	worker_call(worker_of_user(p->node, p->delivery.user), 1, begin_submit, &p->delivery);
	if (first->result == FAIL_REFUSED) {
		p->refusal = REFUSAL_FILTER;
		p->reason = first->why;
	} else if (first->result == FAIL_EXISTS) {
		return repair_entry(p, why);
	} else if (first->result != FAIL_NONE) {
		return fail_with(why, FAIL_LATER, "%s", first->why.text);
	}
	return FAIL_NONE;
}

/* Refusals. -------------------------------------------------------------------------------------------------------- */

static void put_bounce(struct picked_mail *p, const char *answer, struct buf *out)
{
	const struct smtp_delivery *d = &p->delivery;
	unsigned *all = arena_alloc(&p->arena, d->n * sizeof(all[0]));
	struct queue_entry e = { .id = d->id,
				 .trace_id = d->id,
				 .created = p->written_s,
				 .from = p->identity.mailbox,
				 .no_copy = true,
				 .to = arena_alloc(&p->arena, d->n * sizeof(e.to[0])),
				 .n = (unsigned)d->n };
	struct bounce b = { .entry = &e,
			    .kind = BOUNCE_FAILED,
			    .to = all,
			    .n = e.n,
			    .domain = p->identity.domain,
			    .node = view_str(p->node->name),
			    .message = p->mail->message,
			    .now_s = clock_unix_s(p->node->clock),
			    /* CRLF line endings may double its size. */
			    .is_last_copy =
				    refusals[p->refusal].returns_body && p->mail->message.len <= MESSAGE_LEN_MAX / 2 };
	struct buf subject;

	for (unsigned i = 0; i < e.n; i++) {
		all[i] = i;
		e.utf8 |= !view_is_ascii(d->recipients[i].address);
		e.to[i] = (struct queue_recipient){ .address = d->recipients[i].address,
						    .answer = view_str(answer),
						    .at = b.now_s,
						    .state = QUEUE_FAILED };
	}
	buf_init(&subject, 8 * SUBJECT_MAX);
	mime_subject(b.message, SUBJECT_MAX, &subject);
	b.subject = buf_view(&subject);
	bounce_put(&b, out);
	buf_finish(&subject);
}

static void trace_refusal(struct picked_mail *p, const char *answer)
{
	const struct smtp_delivery *d = &p->delivery;
	struct smtp_refused *to = arena_alloc(&p->arena, d->n * sizeof(to[0]));

	for (size_t i = 0; i < d->n; i++)
		to[i] = (struct smtp_refused){ d->recipients[i].address, answer, "" };
	delivery_trace_refusal(p->node, &(struct smtp_refusal){ d, p->mail->message, to, d->n });
}

/* The bounce goes to the account and not to the sender, which may be forged.  It is sent even if `sendmail` learns the
 * verdict, because cron and PHP then discard the message. */
static enum fail bounce(struct picked_mail *p, struct failure *why)
{
	struct notice notice = { .to = p->identity.mailbox,
				 .seed = guid_of_text(p->delivery.id),
				 .account = p->delivery.user,
				 .trace_id = p->delivery.id,
				 .remember = true };
	char answer[FAILURE_TEXT_MAX + sizeof("5.7.1")];
	struct buf text;
	enum fail f;

	(void)snprintf(answer, sizeof(answer), "%s %s", refusals[p->refusal].status, p->reason.text);
	buf_init(&text, OBJECT_LEN_MAX);
	put_bounce(p, answer, &text);
	notice.text = buf_view(&text);
	trace_refusal(p, answer);
	f = sender_send_notice(p->node->sender, &notice, why);
	buf_finish(&text);
	return f;
}

/* ------------------------------------------------------------------------------------------------------------------ */

static void log_verdict(const struct picked_mail *p)
{
	struct log_line l;

	log_begin(&l, p->refusal ? LOG_WARN : LOG_INFO, p->refusal ? "sendmail-refused" : "sendmail-accepted");
	log_text(&l, "account", p->account.name);
	log_view(&l, "from", p->delivery.reverse_path);
	log_number(&l, "recipients", p->delivery.n);
	if (p->refusal)
		log_text(&l, "error", p->reason.text);
	log_text(&l, "trace", p->id.s);
	log_end(&l);
}

static enum fail enqueue_or_bounce(struct picked_mail *p, struct failure *why)
{
	enum fail f = FAIL_NONE;

	fill_envelope(p);
	if (p->delivery.user.len == 0)
		return fail_with(why, FAIL_LATER, "this node holds no user");
	p->refusal = check_size(p);
	if (!p->refusal)
		p->refusal = make_message(p);
	if (parse_check(why) != FAIL_NONE)
		return FAIL_LATER;
	if (!p->refusal)
		p->refusal = check_recipients(p);
	if (!p->refusal)
		f = enqueue(p, why);
	return p->refusal ? bounce(p, why) : f;
}

enum fail pickup_submit(struct node *n, const struct drop_file *file, const struct drop_mail *mail,
			struct pickup_verdict *verdict, struct failure *why)
{
	struct picked_mail p = { .node = n, .mail = mail, .id = drop_id(file), .written_s = file->written_ms / 1000 };
	struct directory *d = node_directory(n);
	enum fail f = deliver_check_member(n, why);
	struct parse_scope scope;

	arena_init(&p.arena);
	if (f == FAIL_NONE)
		f = local_account_by_uid(file->owner, &p.account, why);
	if (f == FAIL_NONE)
		f = local_identity_init(&p.identity, d, n->name, &p.account, &p.arena, why);
	parse_scope_enter(&scope, PARSE_ALONE);
	if (f == FAIL_NONE)
		f = enqueue_or_bounce(&p, why);
	parse_scope_leave(&scope);
	if (f == FAIL_NONE) {
		log_verdict(&p);
		*verdict = (struct pickup_verdict){ refusals[p.refusal].exit_code, p.reason };
	}
	blob_unref(&p.delivery.message);
	arena_finish(&p.arena);
	directory_unref(&d);
	return f;
}
