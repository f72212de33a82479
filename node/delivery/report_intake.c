#include "node/delivery/report_intake.h"

#include "mime/isolation.h"
#include "node/client_address.h"
#include "node/delivery/deliver.h"
#include "node/delivery/delivery_party.h"
#include "node/delivery/delivery_trace.h"
#include "node/domain_reports/receive.h"
#include "node/requests.h"
#include "node/worker_call.h"
#include "reports/mail.h"

#include "lib/base/banned.h"

struct report_intake {
	struct job job; /* first: it is cast back */
	struct worker *worker;
	struct report_arrival arrival;
	struct smtp_delivery *delivery;
	void (*done)(void *ctx);
	void *ctx;
	struct failure outcome;
	struct smtp_delivery others; /* to the recipients that are not postmaster */
	size_t *places;              /* their indexes in `delivery` */
};

static void receive(struct job *j)
{
	struct report_intake *in = (struct report_intake *)j;
	struct node *n = in->worker->node;
	struct arena arena;
	struct parse_scope scope;

	arena_init(&arena);
	parse_scope_enter(&scope, delivery_party(n, in->delivery, &arena));
	in->outcome.class = report_receive(n, &in->arrival, &in->outcome);
	parse_scope_leave(&scope);
	arena_finish(&arena);
	limiter_release(n->requests->limiters[REQUEST_INBOUND], VIEW_NONE);
}

static void others_delivered(void *ctx)
{
	struct report_intake *in = ctx;

	for (size_t i = 0; i < in->others.n; i++)
		in->delivery->recipients[in->places[i]] = in->others.recipients[i];
	in->done(in->ctx);
	mem_free(in->others.recipients);
	mem_free(in->places);
	mem_free(in);
}

static void consume(struct report_intake *in)
{
	struct smtp_delivery *d = in->delivery;
	struct node *n = in->worker->node;
	bool *is_consumed = mem_array(d->n, sizeof(is_consumed[0]));

	in->others = *d;
	in->others.recipients = mem_array(d->n, sizeof(d->recipients[0]));
	in->others.n = 0;
	in->places = mem_array(d->n, sizeof(in->places[0]));
	for (size_t i = 0; i < d->n; i++) {
		is_consumed[i] = report_is_our_address(n, d->recipients[i].address);
		if (is_consumed[i]) {
			d->recipients[i].result = FAIL_NONE;
			continue;
		}
		in->places[in->others.n] = i;
		in->others.recipients[in->others.n++] = d->recipients[i];
	}
	delivery_trace_recipients(n, d, is_consumed,
				  in->outcome.class == FAIL_NONE ? MSGTRACE_DELIVERED : MSGTRACE_DUPLICATE,
				  in->outcome.text);
	mem_free(is_consumed);
	if (in->others.n > 0)
		deliver_to_rest(in->worker, &in->others, others_delivered, in);
	else
		others_delivered(in);
}

static void received(struct job *j)
{
	struct report_intake *in = (struct report_intake *)j;

	if (in->outcome.class == FAIL_NONE || in->outcome.class == FAIL_EXISTS) {
		consume(in);
		return;
	}
	deliver(in->worker, in->delivery, in->done, in->ctx);
	mem_free(in);
}

static bool may_be_report(struct node *n, const struct smtp_delivery *d)
{
	for (size_t i = 0; i < d->n; i++)
		if (report_is_our_address(n, d->recipients[i].address))
			return deliver_check_member(n, NULL) == FAIL_NONE;
	return false;
}

void deliver_unless_report(struct worker *w, bool is_trusted, struct smtp_delivery *d, void (*done)(void *ctx),
			   void *ctx)
{
	struct requests *requests = w->node->requests;
	struct report_intake *in;
	struct failure why;

	if (!may_be_report(w->node, d) ||
	    limiter_acquire(requests->limiters[REQUEST_INBOUND], VIEW_NONE, &why) != FAIL_NONE) {
		deliver(w, d, done, ctx);
		return;
	}
	in = mem_alloc(sizeof(*in));
	*in = (struct report_intake){
		.job = { .work = receive, .done = received, .home = &w->q, .group = REQUEST_INBOUND },
		.worker = w,
		.arrival = { .delivery = d, .client = client_address_untagged(d->address), .is_trusted = is_trusted },
		.delivery = d,
		.done = done,
		.ctx = ctx,
	};
	resumable_submit(requests->checks, &in->job);
}

static void start_own_report(struct worker *w, void *delivery, struct worker_call *call)
{
	deliver_unless_report(w, true, delivery, worker_call_done, call);
}

void deliver_unless_own_report(struct node *n, struct smtp_delivery *d)
{
	if (d->proven && d->reverse_path.len == 0 && report_mail_is_announced(view_of(d->message->at, d->message->len)))
		worker_call(worker_of_user(n, d->recipients[0].address), 1, start_own_report, d);
	else
		deliver_and_wait(n, d);
}
