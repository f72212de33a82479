#include "queue/outbound/webhook_post.h"

#include <stdio.h>

#include "lib/auth/webhook_signature.h"
#include "lib/base/limits.h"
#include "lib/net/fetch.h"
#include "mailbox/system_account.h"
#include "mime/isolation.h"
#include "queue/outbound/account_io.h"
#include "queue/outbound/forward.h"
#include "queue/outbound/sized_job.h"
#include "queue/outbound/slots.h"
#include "queue/outbound/transit_text.h"
#include "queue/schedule.h"
#include "queue/webhook.h"

#include "lib/base/banned.h"

#define SIGNATURES_MAX 2u   /* by the secret and by its predecessor */
#define FIELD_MAX      160u /* bytes of one of our header fields */

struct posting {
	struct webhook_attempt *attempt;
	struct smtp_client_recipient *to;
	struct webhook webhook;
	char id[sizeof("msg_") + QUEUE_ID_LEN];
	int64_t now_s;
	struct webhook_signature *signatures[SIGNATURES_MAX];
	unsigned n_signatures;
	struct transit_text body;
	struct failure trouble; /* of writing `body` */
};

static void settle(struct smtp_client_recipient *to, int result, const char *reply, const char *detail)
{
	to->result = result;
	to->stage = CLIENT_DOT;
	(void)snprintf(to->reply, sizeof(to->reply), "%s%.200s", reply, detail);
}

/* The body. -------------------------------------------------------------------------------------------------------- */

static void take_piece(void *ctx, struct view piece)
{
	struct posting *p = ctx;

	if (p->trouble.class == FAIL_NONE)
		p->trouble.class = transit_text_append(&p->body, p->attempt->env, piece, &p->trouble);
	for (unsigned i = 0; i < p->n_signatures; i++)
		webhook_signature_feed(p->signatures[i], piece);
}

static void sign_with(struct posting *p, struct view secret)
{
	p->signatures[p->n_signatures] =
		webhook_signature_create(view_from(secret, strlen(WEBHOOK_SECRET_TAG)), view_str(p->id), p->now_s);
	p->n_signatures += p->signatures[p->n_signatures] != NULL;
}

/* A job.  The timestamp is taken here, because the job may have waited for longer than receivers tolerate. */
static enum fail write_body(void *ctx, struct buf *message, struct failure *why)
{
	struct posting *p = ctx;
	const struct sender_node *node = &p->attempt->env->node;
	enum fail f;
	struct parse_scope scope;

	p->now_s = clock_unix_s(node->host->clock);
	sign_with(p, p->webhook.secret);
	if (p->now_s < p->webhook.old_until_s)
		sign_with(p, p->webhook.old_secret);
	parse_scope_enter(&scope, p->attempt->entry->passed.address);
	if (p->attempt->entry->is_event)
		take_piece(p, webhook_event_body(buf_view(message)));
	else
		node->write_payload(node->host, p->attempt->entry, buf_view(message), take_piece, p);
	f = parse_check(why);
	parse_scope_leave(&scope);
	return f;
}

/* The request. ----------------------------------------------------------------------------------------------------- */

static bool read_body(void *ctx, size_t offset, struct buf *out)
{
	struct posting *p = ctx;
	struct failure why;

	if (p->body.fd >= 0)
		return transit_text_read(&p->body, p->attempt->env, offset, out, &why) == FAIL_NONE;
	buf_put(out, view_sub(buf_view(&p->body.memory), offset, out->max));
	return true;
}

static bool is_ending(void *ctx)
{
	return attempt_is_ending(((struct posting *)ctx)->attempt->env);
}

static void put_signature_field(const struct posting *p, struct buf *out)
{
	buf_puts(out, "webhook-signature:");
	for (unsigned i = 0; i < p->n_signatures; i++) {
		buf_putc(out, ' ');
		webhook_signature_put(p->signatures[i], out);
	}
	buf_putc(out, '\0');
}

/* Only 410 is final: a 404 or 401 is usually a receiver that is being deployed, or has the wrong secret. */
static void take_status(struct posting *p, const struct fetch_status *status)
{
	char code[16];

	(void)snprintf(code, sizeof(code), "%u", status->code);
	if (status->code / 100 == 2)
		settle(p->to, CLIENT_ACCEPTED, "2.0.0 the webhook answered with HTTP status ", code);
	else if (status->code == 410)
		settle(p->to, CLIENT_NEVER, "5.3.0 the webhook answered with HTTP status ", code);
	else
		settle(p->to, CLIENT_LATER, "4.3.0 the webhook answered with HTTP status ", code);
	p->attempt->retry_after_s =
		status->retry_after_s < QUEUE_PAUSE_MAX_S ? status->retry_after_s : QUEUE_PAUSE_MAX_S;
}

static void send_request(struct posting *p)
{
	const struct sender_node *node = &p->attempt->env->node;
	char id[FIELD_MAX], timestamp[FIELD_MAX], *url = mem_str(p->webhook.url);
	/* The empty Expect keeps libcurl from waiting for "100 Continue". */
	const char *fields[] = { NULL, id, timestamp, "Content-Type: application/json", "Expect:", NULL };
	struct fetch request = { .url = url,
				 .is_url_secret = true, /* (W3) */
				 .headers = fields,
				 .read_body = read_body,
				 .body_len = p->body.len,
				 .is_cancelled = is_ending,
				 .ctx = p };
	struct fetch_status status;
	struct buf signatures;
	struct failure why;

	(void)snprintf(id, sizeof(id), "webhook-id: %s", p->id);
	(void)snprintf(timestamp, sizeof(timestamp), "webhook-timestamp: %lld", (long long)p->now_s);
	buf_init(&signatures, FIELD_MAX);
	put_signature_field(p, &signatures);
	fields[0] = (const char *)signatures.at;
	if (node->post(node->host, &request, &status, &why) == FAIL_NONE)
		take_status(p, &status);
	else
		settle(p->to, CLIENT_LATER, "4.4.1 the webhook cannot be reached: ", why.text);
	buf_finish(&signatures);
	mem_free(url);
}

static enum fail post(struct posting *p, struct failure *why)
{
	const struct attempt_env *env = p->attempt->env;
	const struct sized_job job = { .user = p->webhook.id,
				       .stored = p->attempt->entry->stored,
				       .is_costly = true,
				       .work = write_body,
				       .ctx = p };
	enum fail f;

	(void)snprintf(p->id, sizeof(p->id), "msg_%.*s", VIEW_FMT(p->attempt->entry->id)); /* (W2) */
	slots_take(env->descriptors, FETCH_DESCRIPTORS - 1);
	transit_text_init_empty(&p->body);
	f = sized_job_run(&job, env, why);
	if (f == FAIL_NONE && p->trouble.class != FAIL_NONE)
		settle(p->to, CLIENT_LATER, "4.3.1 this node cannot prepare the post: ", p->trouble.text);
	else if (f == FAIL_NONE && p->n_signatures == 0)
		settle(p->to, CLIENT_LATER, "4.3.5 the webhook's secret is damaged; rotate it", "");
	else if (f == FAIL_NONE)
		send_request(p);
	transit_text_finish(&p->body, env);
	slots_release(env->descriptors, FETCH_DESCRIPTORS - 1);
	for (unsigned i = 0; i < p->n_signatures; i++)
		webhook_signature_destroy(&p->signatures[i]);
	return f;
}

/* The attempt. ----------------------------------------------------------------------------------------------------- */

/* True if the entry's alias leads to the address. */
static bool is_alias_target(const struct webhook_attempt *a, struct view address)
{
	struct directory *d = a->env->node.host->directory(a->env->node.host);
	struct directory_targets targets = { 0 };
	struct arena arena;
	bool is_named = false;

	arena_init(&arena);
	if (directory_resolve(d, a->entry->passed.address, &arena, &targets, NULL) == FAIL_NONE)
		for (unsigned i = 0; i < targets.n; i++)
			is_named |= view_equal(targets.at[i].address, address);
	arena_finish(&arena);
	directory_unref(&d);
	return is_named;
}

/* (W1) A bounce to an SRS address goes wherever a stranger's MAIL FROM said.  Older releases do not set `by_alias`. */
static bool is_permitted(const struct webhook_attempt *a, struct view address)
{
	const struct queue_entry *e = a->entry;

	if (!view_equal(a->account, CLUSTER_HOME) || forward_is_return(e->passed.address))
		return false;
	return e->is_event || e->passed.by_alias || is_alias_target(a, address);
}

/* For the health check and the list of webhooks. */
static void record_outcome(const struct posting *p, const struct record *r)
{
	const struct sender_node *node = &p->attempt->env->node;
	struct failure why;
	struct answer answer;
	struct buf edits;

	answer_read(view_str(p->to->reply), &answer);
	buf_init(&edits, RECORD_LEN_MAX);
	webhook_put_outcome(r, p->to->result == CLIENT_ACCEPTED ? VIEW_NONE : answer.text, p->now_s, &edits);
	if (edits.len > 0)
		attempt_log_failure(account_io_change(node, CLUSTER_HOME, WEBHOOKS_TABLE, r->name, buf_view(&edits),
						      VIEW_NONE, &why),
				    &why);
	buf_finish(&edits);
}

enum fail webhook_post(struct webhook_attempt *a, struct smtp_client_recipient *to, struct failure *why)
{
	struct posting p = { .attempt = a, .to = to };
	struct record *r = NULL;
	enum fail f;

	if (!is_permitted(a, to->address)) {
		settle(to, CLIENT_NEVER, "5.1.2 there is no such domain", "");
		return FAIL_NONE;
	}
	f = account_io_await_record(a->env, CLUSTER_HOME, WEBHOOKS_TABLE, webhook_address_id(to->address), &r, why);
	if (f == FAIL_NONE && webhook_read(r, &p.webhook)) {
		f = post(&p, why);
		if (f == FAIL_NONE && !attempt_is_ending(a->env))
			record_outcome(&p, r);
	} else if (f == FAIL_NONE || f == FAIL_NOTFOUND) {
		if (is_alias_target(a, to->address)) /* the directory may arrive before the system account does */
			settle(to, CLIENT_LATER, "4.3.5 the webhook's URL is not known; add it to the alias again", "");
		else
			settle(to, CLIENT_NEVER, "5.3.5 the webhook was removed", "");
		f = FAIL_NONE;
	}
	record_unref(&r);
	return f;
}
