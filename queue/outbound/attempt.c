#include "queue/outbound/attempt.h"

#include "lib/base/backoff.h"
#include "lib/base/clock_trust.h"
#include "lib/base/fiber.h"
#include "lib/base/limits.h"
#include "lib/base/log.h"
#include "mailbox/address.h"
#include "mailbox/system_account.h"
#include "mailbox/table.h"
#include "queue/outbound/account_io.h"
#include "queue/outbound/archive_copy.h"
#include "queue/outbound/egress.h"
#include "queue/outbound/liveness.h"
#include "queue/outbound/local.h"
#include "queue/outbound/local_sender.h"
#include "queue/outbound/old_server.h"
#include "queue/outbound/outbox.h"
#include "queue/outbound/outgoing.h"
#include "queue/outbound/parsed_entries.h"
#include "queue/outbound/route_try.h"
#include "queue/outbound/routing_cache.h"
#include "queue/outbound/runqueue.h"
#include "queue/outbound/scheduled_form.h"
#include "queue/outbound/spool.h"
#include "queue/outbound/webhook_post.h"
#include "queue/schedule.h"
#include "queue/sender_route.h"
#include "queue/steps.h"
#include "queue/webhook.h"

#include "lib/base/banned.h"

#define NOT_CAUGHT_UP "waiting for the link to another server, which may have taken over this message"

/* Retries after 2, 4, … 256 s, because the switch from an old server, or the restart of a peer, takes seconds; ours. */
#define QUICK_TRIES 8u

/* The state of a running attempt.  A message may have a thousand attempts that wait, so each keeps only what concerns
 * its own recipients. */
struct trying {
	const struct attempt_env *env;
	struct queue_task *task;
	struct view user, id, domain, from;
	struct arena arena;
	struct record *record;          /* an excerpt of the entry, as last read */
	struct queue_entry entry;       /* of that, without recipients */
	unsigned *which;                /* for each recipient in `mail`: its index in the entry, */
	struct queue_recipient *states; /* and its state there */
	struct smtp_client_mail mail;
	struct route_try way;
	struct msgtrace_entry traced; /* what all its recipients share in the message trace */
	bool is_inside;               /* its recipients are local */
	bool is_switching;            /* its recipient is moving here from an old server */
	int64_t retry_after_s;        /* the pause that a webhook has asked for */
	struct routing_snapshot *routing;
	const char *unrecorded; /* why (Q1) could not be written; or NULL */
	bool is_behind;         /* (L3) of liveness.h has kept the message back */
};

struct view attempt_domain(struct view address)
{
	size_t at = address.len;

	while (at > 0 && address.at[at - 1] != '@')
		at--;
	return view_from(address, at);
}

struct view attempt_dns_domain(struct view address, struct arena *arena)
{
	const struct view domain = attempt_domain(address);
	struct view ascii, utf8;

	return !view_is_ascii(domain) && address_domain_forms(domain, arena, &ascii, &utf8) ? ascii : domain;
}

struct view attempt_destination(struct view address)
{
	return webhook_address_is(address) ? address : attempt_domain(address);
}

bool attempt_is_allowed(const struct attempt_env *w, const struct queue_entry *e, const struct queue_recipient *r)
{
	struct node_hex me = node_hex(identity_id(w->node.host->identity));

	return view_equal(e->owner, view_str(me.s)) || e->spool.len > 0 ||
	       (view_equal(r->route, ROUTE_LOCAL) && local_holds_address(w->node.host, r->address));
}

int64_t attempt_now(const struct attempt_env *w, const struct queue_entry *e)
{
	int64_t now = clock_unix_s(w->node.host->clock);

	return e->release ? queue_entry_now(e, now, clock_trust_for_deadline(w->node.host->trust)) : now;
}

bool attempt_is_ending(const struct attempt_env *w)
{
	struct pollfd ending = { .fd = w->ending, .events = POLLIN };

	return poll(&ending, 1, 0) > 0;
}

/* The account. ----------------------------------------------------------------------------------------------------- */

static enum fail change(struct trying *t, struct view edits, struct failure *why)
{
	return account_io_change_entry(&t->env->node, t->user, t->id, edits, why);
}

static enum fail keep_excerpt(struct trying *t, struct record *whole, const struct queue_entry *e,
			      struct arena *scratch, struct failure *why)
{
	if (t->mail.n > 0 && t->which[t->mail.n - 1] >= e->n)
		return fail_with(why, FAIL_CORRUPT, "a queued message has lost recipients");
	record_unref(&t->record);
	t->entry = *e;
	t->record = t->mail.n == e->n ? record_ref(whole) : queue_excerpt(whole, t->which, t->mail.n);
	if (t->record != whole)
		queue_excerpt_read(t->record, scratch, &t->entry);
	for (unsigned k = 0; k < t->mail.n; k++)
		t->states[k] = t->entry.to[t->which[k]];
	t->entry.to = NULL;
	t->entry.n = 0;
	return FAIL_NONE;
}

/* Reads the current entry, and passes it to `choose`, if given, which must not wait.  Then keeps an excerpt. */
static enum fail read_entry(struct trying *t, void (*choose)(struct trying *t, const struct queue_entry *e),
			    struct failure *why)
{
	struct parsed_entry *whole;
	struct arena scratch;
	enum fail f = parsed_entries_read(t->env, t->user, t->id, &whole, why);

	if (f != FAIL_NONE)
		return f;
	if (choose)
		choose(t, &whole->entry);
	arena_init(&scratch);
	f = keep_excerpt(t, whole->record, &whole->entry, &scratch, why);
	arena_finish(&scratch);
	parsed_entry_unref(&whole);
	return f;
}

/* The transaction. ------------------------------------------------------------------------------------------------- */

static bool is_due(const struct trying *t, const struct queue_entry *e, const struct queue_recipient *r)
{
	int64_t now;

	if ((r->state != QUEUE_PENDING && r->state != QUEUE_DOT) ||
	    !view_equal_nocase(attempt_destination(r->address), t->domain))
		return false;
	now = attempt_now(t->env, e);
	return queue_due(r, now) <= now && attempt_is_allowed(t->env, e, r);
}

/* Recipients in doubt are batched by the route of the first, separately from all other recipients. */
static bool goes_along(const struct trying *t, const struct queue_recipient *r)
{
	bool unsure = r->state == QUEUE_DOT;

	return unsure == t->way.is_fixed && (!unsure || view_equal(r->route, t->way.route));
}

/* Returns the most recipients that a transaction with this first one may have. */
static unsigned begin_transaction(struct trying *t, const struct queue_recipient *first)
{
	t->way.is_fixed = first->state == QUEUE_DOT;
	t->way.route = arena_copy(&t->arena, first->route);
	t->is_inside = t->way.is_fixed ? view_equal(t->way.route, ROUTE_LOCAL)
				       : local_has_address(t->env->node.host, first->address);
	if (webhook_address_is(first->address))
		return 1;
	return t->is_inside ? SMTP_RECIPIENTS_MAX : route_try_recipients_max(&t->way);
}

/* (O2) of old_server.h.  A limited node can write any entry into its users' accounts, so those do not count. */
static void choose_server(struct trying *t, const struct queue_entry *e)
{
	struct old_server_place place;

	if (!e->passed.to_old_server || e->n != 1 || !view_equal(t->user, CLUSTER_HOME))
		return;
	place = old_server_find_place(t->env->node.host, e->to->address, &t->arena);
	t->way.is_fixed &= !view_equal(t->way.route, ROUTE_LOCAL); /* a local delivery is never in doubt */
	t->way.old_route = place.route;
	t->is_switching = place.is_switching;
	t->is_inside = place.route.len == 0;
}

static const struct record *find_sender_rule(struct trying *t, const struct queue_entry *e)
{
	const struct record *rule;
	struct directory *d;
	struct view sender;

	if (t->routing->sender_via.n == 0 || e->passed.to_old_server)
		return NULL;
	sender = local_sender_address(t->env->node.host, t->user, e, &t->arena);
	d = t->env->node.host->directory(t->env->node.host);
	rule = sender.len > 0 ? sender_route_find(&t->routing->sender_via, d, sender, &t->arena) : NULL;
	directory_unref(&d);
	return rule;
}

static void choose_recipients(struct trying *t, const struct queue_entry *e)
{
	unsigned which[SMTP_RECIPIENTS_MAX], n = 0, most = 1;

	t->way.sender_rule = find_sender_rule(t, e);
	for (unsigned i = 0; i < e->n && n < most; i++) {
		if (!is_due(t, e, &e->to[i]))
			continue;
		if (n == 0)
			most = begin_transaction(t, &e->to[i]);
		if (goes_along(t, &e->to[i]))
			which[n++] = i;
	}
	choose_server(t, e);
	t->is_inside |= e->spool.len > 0; /* even if its domain has been removed */
	t->mail.n = n;
	t->which = arena_alloc(&t->arena, n * sizeof(t->which[0]));
	t->states = arena_alloc(&t->arena, n * sizeof(t->states[0]));
	memcpy(t->which, which, n * sizeof(which[0]));
}

/* Copies what it needs, because the entry will be read again. */
static void make_mail(struct trying *t)
{
	const struct queue_entry *e = &t->entry;
	struct smtp_client_mail *m = &t->mail;

	t->from = m->reverse_path = arena_copy(&t->arena, e->from);
	m->envid = arena_copy(&t->arena, e->envid);
	m->ret = e->ret_full ? CLIENT_RET_FULL : e->ret_headers ? CLIENT_RET_HDRS : 0;
	m->eight_bit = e->eight_bit;
	m->recipients = arena_alloc(&t->arena, m->n * sizeof(m->recipients[0]));
	for (unsigned k = 0; k < m->n; k++)
		m->recipients[k] =
			(struct smtp_client_recipient){ .address = arena_copy(&t->arena, t->states[k].address),
							.orcpt = arena_copy(&t->arena, t->states[k].orcpt),
							.notify = t->states[k].notify };
}

/* Recording results. ----------------------------------------------------------------------------------------------- */

/* While no relay, or no server that can send, is reachable, mail stays queued and does not expire. */
static bool is_without_way(const struct trying *t, const struct smtp_client_recipient *r)
{
	return answer_awaits_server(view_str(r->reply)) ||
	       (r->stage < CLIENT_MAIL && !view_equal(t->way.route, ROUTE_DIRECT));
}

/* Returns the other server that connected for this result, unless the reply names it. */
static struct view through_of(const struct trying *t, const struct smtp_client_recipient *r)
{
	return t->is_inside || answer_awaits_server(view_str(r->reply)) ? VIEW_NONE : t->way.through;
}

/* Mail that awaits a link needs no retry: the scanner resumes it.  But an office loses its DNS with its uplink, up to a
 * minute before the link counts as down. */
static bool is_retried_quickly(const struct trying *t, const struct queue_recipient *r)
{
	const bool may_be_offline =
		answer_awaits_server(r->answer) || (t->way.has_dns_failed && egress_is_unable(t->env->node.host));

	return (t->entry.passed.to_old_server || (may_be_offline && !queue_awaits_link(r))) && r->tries <= QUICK_TRIES;
}

static struct queue_recipient state_after(const struct trying *t, unsigned k)
{
	static const enum queue_result results[] = { [CLIENT_OPEN] = QUEUE_DEFERRED,
						     [CLIENT_LATER] = QUEUE_DEFERRED,
						     [CLIENT_ACCEPTED] = QUEUE_ACCEPTED,
						     [CLIENT_NEVER] = QUEUE_REFUSED,
						     [CLIENT_IN_DOUBT] = QUEUE_IN_DOUBT };
	struct node_host *host = t->env->node.host;
	const struct smtp_client_recipient *r = &t->mail.recipients[k];
	const struct queue_recipient *is = &t->states[k];
	int64_t aged = clock_trust_for_age(host->trust, QUEUE_LIFETIME_S);
	bool is_delivered = t->is_inside && r->result == CLIENT_ACCEPTED;
	const struct queue_attempt a = { .route = is_delivered ? local_route(host, is->address) : t->way.route,
					 .answer = view_str(r->reply),
					 .through = through_of(t, r),
					 .stage = t->is_inside ? ANSWER_STAGE_UNKNOWN : route_try_stage(r->stage),
					 .was_unsure = t->way.is_fixed,
					 .had_no_way = is_without_way(t, r),
					 .doubt_s = clock_unix_s(host->clock) - aged };

	struct queue_recipient next =
		queue_after(&t->entry, is, &a, results[r->result], clock_unix_s(host->clock), host->rng);

	if (next.state == QUEUE_PENDING && next.at < clock_unix_s(host->clock) + t->retry_after_s)
		next.at = clock_unix_s(host->clock) + t->retry_after_s;
	if (next.state == QUEUE_PENDING && t->entry.spool.len > 0 && next.tries <= SPOOL_QUICK_TRIES)
		next.at = clock_unix_s(host->clock) + backoff_after(next.tries + 1, 1, QUEUE_LIFETIME_S);
	if (next.state == QUEUE_PENDING && is_retried_quickly(t, &next))
		next.at = clock_unix_s(host->clock) + backoff_after(next.tries + 1, 1, QUEUE_LIFETIME_S);
	/* In neither case has the remote server asked for a delay. */
	if (next.state == QUEUE_PENDING && (route_try_needs_next_transaction(&t->mail, r) || attempt_is_ending(t->env)))
		next.at = clock_unix_s(host->clock);
	if (next.state == QUEUE_PENDING && t->entry.retried != t->way.retried_s) /* `queue retry` during the attempt */
		next.at = clock_unix_s(host->clock);
	return next;
}

struct outbox_check {
	struct trying *attempt;
	bool is_canceled;
};

/* A job: the Outbox index reads from the disk under its lock. */
static void check_outbox(void *arg)
{
	struct outbox_check *c = arg;
	const struct trying *t = c->attempt;
	struct queue_table table = queue_table_of(t->id);
	struct record *r = NULL;
	struct queue_entry e;
	struct home *h = NULL;
	struct source s;
	struct arena arena;
	struct failure why;
	enum fail f = account_io_load(t->env->node.host, t->user, &s, &h, &why);

	arena_init(&arena);
	if (f == FAIL_NONE)
		f = home_read_record(h, &s, view_str(table.s), t->id, &r, &why);
	if (f == FAIL_NONE && queue_entry_read(r, &arena, &e))
		f = outbox_is_canceled(t->env, t->user, h, &s, &e, &c->is_canceled, &why);
	c->is_canceled |= f != FAIL_NONE;
	arena_finish(&arena);
	record_unref(&r);
	home_unref(&h);
}

/* True if the sender has removed the Outbox copy since the attempt began.  No copy is made during a first attempt. */
static bool is_taken_back(struct trying *t)
{
	struct outbox_check c = { .attempt = t };

	if (t->entry.shown)
		fiber_offload(t->env->jobs, 0, check_outbox, &c);
	return c.is_canceled;
}

/* True if a switch has begun during the transaction, whose last import would miss the message. */
static bool has_left_old_server(struct trying *t)
{
	struct old_server_place place;

	if (t->way.old_route.len == 0 || t->is_inside)
		return false;
	place = old_server_find_place(t->env->node.host, t->states->address, &t->arena);
	return place.route.len == 0 || place.is_switching;
}

/* Mailboxes discard duplicates, but a cancellation must be known for them too.  Spooled mail has no owner. */
static enum catch_up catch_up(struct trying *t)
{
	const enum catch_up result = t->entry.owner.len > 0 && t->entry.spool.len == 0
					     ? liveness_catch_up(t->env->liveness, t->user, t->entry.created)
					     : CATCH_UP_NEEDLESS;

	t->is_behind |= result == CATCH_UP_PENDING;
	return result;
}

/* (Q1)  The network may have come back since the attempt began, so the peers are checked again. */
static bool may_end(void *ctx)
{
	struct trying *t = ctx;
	struct failure why;
	struct buf edits;
	enum fail f;

	if ((!t->is_inside && catch_up(t) == CATCH_UP_PENDING) || is_taken_back(t) || has_left_old_server(t))
		return false;
	if (!t->task->hold)
		t->task->hold = t->env->node.hold(t->env->node.host, t->user);
	buf_init(&edits, RECORD_LEN_MAX);
	for (unsigned k = 0; k < t->mail.n; k++)
		if (t->mail.recipients[k].result == CLIENT_OPEN)
			queue_put_dot(t->record, t->which[k], &t->states[k], t->way.route,
				      clock_unix_s(t->env->node.host->clock), &edits);
	f = change(t, buf_view(&edits), &why);
	buf_finish(&edits);
	if (f != FAIL_NONE && f != FAIL_EXISTS) {
		log_say(LOG_WARN, "mail-held-back", "error", why.text, NULL);
		t->unrecorded = arena_str(&t->arena, view_str(why.text));
	}
	return f == FAIL_NONE;
}

/* The SMTP client knows only that it must not send the final dot, and reports a cancellation. */
static void explain_unrecorded(struct trying *t)
{
	for (unsigned k = 0; k < t->mail.n; k++) {
		struct smtp_client_recipient *r = &t->mail.recipients[k];

		if (r->result != CLIENT_LATER || !(t->is_inside || r->stage == CLIENT_DATA))
			continue;
		if (t->is_behind)
			(void)snprintf(r->reply, sizeof(r->reply), NOT_CAUGHT_UP);
		else
			(void)snprintf(r->reply, sizeof(r->reply), "this node could not record the attempt: %s",
				       t->unrecorded);
	}
}

static void put_results(const struct trying *t, struct buf *edits)
{
	for (unsigned k = 0; k < t->mail.n; k++) {
		const unsigned i = t->which[k];
		struct queue_recipient next;

		if (t->mail.recipients[k].result == CLIENT_OPEN) {
			if (t->states[k].state == QUEUE_DOT && !t->way.is_fixed)
				queue_put_undot(t->record, i, &t->states[k], clock_unix_s(t->env->node.host->clock),
						edits);
			continue;
		}
		next = state_after(t, k);
		queue_put_state(t->record, i, &next, edits);
		if (next.state == QUEUE_SENT && queue_needs_dsn(&next) && t->mail.is_reported)
			queue_put_notified(i, true, edits);
	}
}

/* (Q3) */
static enum fail begin_to_note(struct trying *t, struct home_change *noted, struct buf *edits, struct failure *why)
{
	enum fail f = t->way.has_ended ? read_entry(t, NULL, why) : FAIL_NONE;

	if (f != FAIL_NONE)
		return f;
	buf_init(edits, RECORD_LEN_MAX);
	put_results(t, edits);
	account_io_begin_change_entry(&t->env->node, t->user, t->id, buf_view(edits), noted);
	return FAIL_NONE;
}

/* A local delivery records itself. */
static void record_result(const struct trying *t, unsigned k)
{
	const struct smtp_client_recipient *r = &t->mail.recipients[k];
	const bool has_expired = r->result != CLIENT_NEVER && state_after(t, k).state == QUEUE_FAILED;
	struct msgtrace_entry e = t->traced;
	struct buf reason;

	if (t->is_inside && r->result == CLIENT_ACCEPTED)
		return;
	e.outcome = r->result == CLIENT_ACCEPTED               ? MSGTRACE_SENT
		    : r->result == CLIENT_NEVER || has_expired ? MSGTRACE_BOUNCED
							       : MSGTRACE_DEFERRED;
	buf_init(&reason, SIZE_MAX);
	buf_puts(&reason, r->reply);
	answer_put_through(&reason, through_of(t, r));
	if (has_expired)
		buf_puts(&reason, "; the message has expired in the queue");
	else if (r->result == CLIENT_IN_DOUBT)
		buf_puts(&reason, "; the server may have the message");
	e.reason = buf_view(&reason);
	e.remote = t->way.server;
	queue_trace_record(t->env->node.host, e, r->address);
	buf_finish(&reason);
}

static void log_event(const struct trying *t, const struct smtp_client_recipient *r)
{
	struct log_line l;

	log_begin(&l, LOG_INFO, r->result == CLIENT_ACCEPTED ? "webhook-event-posted" : "webhook-event-failed");
	log_view(&l, "id", t->id);
	log_view(&l, "webhook", webhook_address_id(r->address));
	log_text(&l, "answer", r->reply);
	log_end(&l);
}

/* Counts, logs and traces the result, for users and for monitoring the domain's reputation. */
static void tell_result(const struct trying *t, unsigned k)
{
	static const char *const events[] = { [CLIENT_OPEN] = "mail-waits",
					      [CLIENT_ACCEPTED] = "mail-sent",
					      [CLIENT_LATER] = "mail-waits",
					      [CLIENT_NEVER] = "mail-refused",
					      [CLIENT_IN_DOUBT] = "mail-unsure" };
	const struct smtp_client_recipient *r = &t->mail.recipients[k];
	struct log_line l;

	if (t->entry.is_event) { /* not mail; tracing it would cause another event */
		log_event(t, r);
		return;
	}
	if (r->result == CLIENT_ACCEPTED)
		atomic_fetch_add(&t->env->node.host->sent.taken, 1);
	else if (r->result == CLIENT_NEVER)
		atomic_fetch_add(&t->env->node.host->sent.refused, 1);
	log_begin(&l, r->result == CLIENT_NEVER ? LOG_WARN : LOG_INFO, events[r->result]);
	log_view(&l, "id", t->id);
	log_view(&l, "from", t->from);
	log_view(&l, "to", r->address);
	log_view(&l, "route", t->way.route);
	if (through_of(t, r).len > 0)
		log_view(&l, "through", t->way.through);
	log_text(&l, "answer", r->reply);
	log_view(&l, "trace", t->traced.id);
	log_end(&l);
	record_result(t, k);
	if (r->result == CLIENT_NEVER && r->stage == CLIENT_RCPT)
		t->env->node.refused(t->env->node.host, t->user);
	if (r->result != CLIENT_LATER || r->stage >= CLIENT_RCPT)
		trace_printf(t->env->node.host->stories, t->id, "the answer for %.*s: %s", VIEW_FMT(r->address),
			     r->reply);
}

/* Removes from the transaction the recipients whose results are recorded, or that were held or dropped meanwhile. */
static void keep_open(struct trying *t, bool is_entry_read)
{
	unsigned n = 0;

	for (unsigned k = 0; k < t->mail.n; k++) {
		const struct smtp_client_recipient *r = &t->mail.recipients[k];

		if (r->result != CLIENT_OPEN) {
			tell_result(t, k);
		} else if (is_entry_read && is_due(t, &t->entry, &t->states[k]) && t->states[k].recall == RECALL_NONE) {
			t->which[n] = t->which[k];
			t->states[n] = t->states[k];
			t->mail.recipients[n++] = *r;
		}
	}
	t->mail.n = n;
}

/* (Q3) The next server may take minutes, and a crash meanwhile must not put in doubt what the last one accepted. */
static bool checkpoint(void *ctx)
{
	struct trying *t = ctx;
	struct failure why;
	struct buf edits;
	enum fail f = t->way.has_ended ? read_entry(t, NULL, &why) : FAIL_NONE;

	buf_init(&edits, RECORD_LEN_MAX);
	if (f == FAIL_NONE)
		put_results(t, &edits);
	if (edits.len > 0)
		f = change(t, buf_view(&edits), &why);
	buf_finish(&edits);
	if (f != FAIL_NONE)
		return false; /* begin_to_note tries again */
	t->way.has_ended = false;
	keep_open(t, read_entry(t, NULL, &why) == FAIL_NONE);
	return t->mail.n > 0;
}

/* Sending. --------------------------------------------------------------------------------------------------------- */

static bool is_proven(const struct trying *t)
{
	return t->entry.proven || (!view_equal(t->user, CLUSTER_HOME) && !t->entry.is_for_archive);
}

/* A job. */
static void begin_trace(void *arg)
{
	struct trying *t = arg;

	t->traced = queue_trace_begin(t->env->node.host, t->user, &t->entry, &t->arena);
}

static enum fail post_to_webhook(struct trying *t, struct failure *why)
{
	struct webhook_attempt a = { .env = t->env, .account = t->user, .entry = &t->entry };
	const enum fail f = webhook_post(&a, t->mail.recipients, why);

	t->way.route = WEBHOOK_ROUTE;
	t->way.has_ended = !attempt_is_ending(t->env); /* the entry may have been held or dropped meanwhile */
	t->retry_after_s = a.retry_after_s;
	return f;
}

/* (O4) */
static void send_to_old_server(struct trying *t)
{
	if (t->is_switching) {
		t->way.route = t->way.old_route;
		smtp_client_settle(&t->mail, CLIENT_LATER, CLIENT_GREETING,
				   "the user is being moved from the old server");
		return;
	}
	route_try_run(&t->way);
	if (t->mail.n == 0 || !t->entry.passed.has_catch_all || !old_server_lacks_recipient(t->mail.recipients))
		return;
	t->mail.recipients->result = CLIENT_OPEN;
	t->is_inside = t->way.to_catch_all = true;
	local_send(&t->way);
}

static void request_arc_set(struct trying *t, struct wire_request *request)
{
	const struct sender_node *node = &t->env->node;
	const struct view domain = local_sender_forwarding_domain(node->host, t->user, &t->entry, &t->arena);

	if (domain.len == 0 || !node->adds_arc_sets(node->host))
		return;
	request->sealer = domain;
	request->auth_results = arena_copy(&t->arena, t->entry.passed.auth_results);
}

/* False: the copy's archive has not been replaced. */
static bool pass_to_new_archive(struct trying *t)
{
	struct failure why;
	const enum fail f = archive_copy_pass_on(t->env, t->user, &t->entry, t->states->address, &why);

	if (f == FAIL_NONE)
		smtp_client_settle(&t->mail, CLIENT_ACCEPTED, CLIENT_DOT, "passed to the domain's new archive");
	else if (f != FAIL_NOTFOUND)
		smtp_client_settle(&t->mail, CLIENT_LATER, CLIENT_GREETING, why.text);
	return f != FAIL_NOTFOUND;
}

/* Fails if the message cannot be read or archived.  No server has it then. */
static enum fail send_mail(struct trying *t, struct failure *why)
{
	struct outgoing outgoing = {
		.env = t->env,
		.request = { .user = t->user,
			     .id = t->id,
			     .from = t->from,
			     .stored = t->entry.stored,
			     .date_s = scheduled_form_date(&t->entry, clock_unix_s(t->env->node.host->clock)),
			     .is_proven = is_proven(t) },
		.may_need_utf8 = t->entry.utf8,
		.mail = &t->mail,
	};

	if (!account_io_has_message(t->env, &t->entry))
		return fail_with(why, FAIL_NOTFOUND, "the text of a queued message is not on this node");
	if (t->states->tries == 0 && archive_copy_queued(t->env, t->user, t->id, why) != FAIL_NONE)
		return why->class;
	fiber_offload(t->env->jobs, 0, begin_trace, t);
	if (t->is_behind) {
		smtp_client_settle(&t->mail, CLIENT_LATER, CLIENT_GREETING, NOT_CAUGHT_UP);
		return FAIL_NONE;
	}
	if (t->entry.is_for_archive && pass_to_new_archive(t))
		return FAIL_NONE;
	if (webhook_address_is(t->domain))
		return post_to_webhook(t, why);
	if (view_equal(t->user, CLUSTER_HOME)) { /* a limited node can write any entry into its users' accounts */
		outgoing.request.list = arena_copy(&t->arena, t->entry.passed.list);
		outgoing.request.leave_token = arena_copy(&t->arena, t->entry.passed.leave_token);
	}
	request_arc_set(t, &outgoing.request);
	outgoing_attach(&outgoing);
	t->way.trace_id = outgoing.request.trace_id = t->traced.id;
	t->way.account = t->traced.account;
	t->way.outgoing = &outgoing;
	t->way.is_proven = is_proven(t);
	t->way.is_forged = t->entry.passed.forged;
	t->way.report = t->entry.report;
	t->way.is_junk = t->entry.passed.junk;
	if (spool_has_entry(t->user, &t->entry))
		local_send_spooled(&t->way, &t->entry, t->states->tries);
	else if (t->entry.is_for_archive && !archive_copy_may_go_here(t->env->node.host, t->states->address, why))
		smtp_client_settle(&t->mail, CLIENT_NEVER, CLIENT_GREETING, why->text);
	else if (t->is_inside)
		local_send(&t->way);
	else if (t->way.old_route.len > 0)
		send_to_old_server(t);
	else
		route_try_run(&t->way);
	t->way.outgoing = NULL;
	if (t->unrecorded || t->is_behind)
		explain_unrecorded(t);
	if (outgoing.result != FAIL_NONE)
		*why = outgoing.why;
	return outgoing.result;
}

/* True if shutdown has ended the attempt before a final dot or a rejection.  That is no result, and recording
 * it for thousands of attempts would delay the shutdown. */
static bool is_interrupted(const struct trying *t)
{
	for (unsigned k = 0; k < t->mail.n; k++)
		if (t->mail.recipients[k].result == CLIENT_ACCEPTED || t->mail.recipients[k].result == CLIENT_NEVER)
			return false;
	return !t->way.has_ended && attempt_is_ending(t->env);
}

static enum fail begin(struct trying *t, struct failure *why)
{
	enum fail f = routing_cache_read(t->env, &t->routing, why);

	if (f != FAIL_NONE)
		return f;
	t->way = (struct route_try){ .env = t->env,
				     .arena = &t->arena,
				     .id = t->id,
				     .domain = t->domain,
				     .mail = &t->mail,
				     .may_end = may_end,
				     .checkpoint = checkpoint,
				     .ctx = t,
				     .routes = &t->routing->routes,
				     .via = &t->routing->via };
	f = read_entry(t, choose_recipients, why);
	if (f == FAIL_NONE)
		make_mail(t);
	if (f == FAIL_NONE && t->mail.n > 0 && catch_up(t) != CATCH_UP_NEEDLESS)
		keep_open(t, read_entry(t, NULL, why) == FAIL_NONE);
	t->way.retried_s = t->entry.retried;
	return f;
}

void attempt_log_failure(enum fail class, const struct failure *why)
{
	if (class != FAIL_NONE && class != FAIL_NOTFOUND && class != FAIL_EXISTS)
		log_say(LOG_WARN, "sending-failed", "error", why->text, NULL);
}

bool attempt_run(const struct attempt_env *w, struct queue_task *task)
{
	struct trying t = { .env = w, .task = task, .user = task->user, .id = task->id, .domain = task->domain };
	struct failure why;
	bool is_noted = false;
	enum fail f;

	arena_init(&t.arena);
	f = begin(&t, &why);
	if (f == FAIL_NONE && t.mail.n > 0)
		f = send_mail(&t, &why);
	if (is_interrupted(&t)) {
		f = FAIL_NONE;
	} else if (f == FAIL_NONE && t.mail.n > 0) {
		for (unsigned k = 0; k < t.mail.n; k++)
			tell_result(&t, k);
		f = begin_to_note(&t, &task->change, &task->outcome, &why);
		is_noted = f == FAIL_NONE;
	}
	attempt_log_failure(f, &why);
	record_unref(&t.record);
	routing_snapshot_unref(&t.routing);
	arena_finish(&t.arena);
	return is_noted;
}
