/* node/delivery/submit_prepare.c - submits mail that is queued as part of another change (submit.h). */
#include "groupware/schedule.h"
#include "lib/base/units.h"
#include "node/delivery/deliver.h"
#include "node/delivery/submit.h"
#include "node/node_accounts.h"
#include "node/worker_call.h"

#include "lib/base/banned.h"

struct preparation {
	struct prepared_mail *mail;
	struct smtp_delivery delivery;
};

static void begin_preparing(struct worker *w, void *preparation, struct worker_call *call)
{
	struct preparation *p = preparation;

	submit_for(w, VIEW("127.0.0.1"), &p->delivery, p->mail, worker_call_done, call);
}

static enum fail check_limits(struct node *n, const struct prepared_mail *m, struct failure *why)
{
	struct conf *conf = node_conf(n);
	enum fail f = deliver_check_member(n, why);

	if (f == FAIL_NONE && m->text.len > conf->message_max)
		f = fail_with(why, FAIL_REFUSED, "the message would be larger than %s (limits.message_max)",
			      units_size(conf->message_max).s);
	if (f == FAIL_NONE && m->n_to > conf->recipients_max)
		f = fail_with(why, FAIL_REFUSED, "the message would have more than %u recipients (limits.recipients)",
			      conf->recipients_max);
	conf_unref(&conf);
	return f;
}

enum fail submit_prepare(struct node *n, struct prepared_mail *m, struct failure *why)
{
	struct preparation p = { m,
				 { .id = m->id,
				   .trace_id = m->id,
				   .lasting_id = m->id,
				   .reverse_path = m->from,
				   .n = m->n_to,
				   .user = m->user,
				   .account = m->user,
				   .by_device = true,
				   .client = VIEW("localhost") } };
	struct smtp_recipient *to;
	enum fail f = check_limits(n, m, why);

	if (f != FAIL_NONE)
		return f;
	to = p.delivery.recipients = mem_array(m->n_to, sizeof(to[0]));
	for (size_t i = 0; i < m->n_to; i++)
		to[i].address = m->to[i];
	p.delivery.message = blob_create(m->text);
	worker_call(worker_of_user(n, m->user), 1, begin_preparing, &p);
	if (to->result != FAIL_NONE) /* all recipients have the same result */
		f = fail_with(why, to->result == FAIL_REFUSED ? FAIL_REFUSED : FAIL_LATER, "%s", to->why.text);
	blob_unref(&p.delivery.message);
	mem_free(to);
	return f;
}
