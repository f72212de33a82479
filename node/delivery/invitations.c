/* node/delivery/invitations.c - one job reads the mail (invitations.h); then a few share its recipients, so that their
 * commits overlap. */
#include "node/delivery/invitations.h"

#include "groupware/receive.h"
#include "ical/itip.h"
#include "lib/base/log.h"
#include "mailbox/users/senders.h"
#include "node/delivery/delivery_party.h"
#include "node/requests.h"
#include "smtpd/authors.h"

#include "lib/base/banned.h"

#define SCANNED_ON_LOOP_MAX (128u << 10) /* bytes; ours */
#define JOBS_MAX            8u           /* for one mail; ours */

struct inviting {
	struct worker *worker;
	const struct smtp_delivery *delivery;
	struct invitee *users;
	size_t n;
	atomic_size_t n_begun;
	struct task *done;
	struct received_itip message;
	enum fail result; /* of reading it */
	struct failure why;
	struct inviting_job {
		struct job job; /* first: it is cast back */
		struct inviting *whole;
	} jobs[JOBS_MAX];
	unsigned n_running;
	struct arena arena;
};

bool invitations_may_be_in(const struct smtp_delivery *d)
{
	if (d->junk || d->reverse_path.len == 0 || !(d->from_aligned || (d->proven && d->account.len > 0)))
		return false;
	return d->message->len > SCANNED_ON_LOOP_MAX || itip_may_be_in(view_of(d->message->at, d->message->len));
}

static void start_job(struct inviting *v, unsigned i, void (*work)(struct job *j), void (*done)(struct job *j))
{
	v->jobs[i] = (struct inviting_job){ { .work = work, .done = done, .home = &v->worker->q }, v };
	resumable_submit(v->worker->node->requests->pages, &v->jobs[i].job);
}

static void end_inviting(struct inviting *v)
{
	runq_post(&v->worker->q, v->done);
	arena_finish(&v->arena);
	mem_free(v);
}

/* A refusal is the usual fate of an outsider's invitation, which stays mail. */
static void note_outcome(const struct inviting *v, struct invitee *to, enum fail f, const struct failure *why)
{
	struct log_line l;

	if (f == FAIL_NONE)
		return;
	if (f == FAIL_LATER)
		to->result = fail_with(&to->why, f, "the calendar cannot be updated now: %s", why->text);
	log_begin(&l, f == FAIL_REFUSED || f == FAIL_LOCKED ? LOG_INFO : LOG_WARN, "invitation-not-applied");
	log_view(&l, "user", to->user);
	log_text(&l, "error", why->text);
	log_text(&l, "meaning", "the mail is delivered, and the calendar is unchanged");
	log_view(&l, "trace", v->delivery->trace_id);
	log_end(&l);
}

/* The recipients. -------------------------------------------------------------------------------------------------- */

static void apply_for_users(struct job *j)
{
	struct inviting *v = ((struct inviting_job *)j)->whole;
	struct failure why;

	for (size_t i; (i = atomic_fetch_add(&v->n_begun, 1)) < v->n;)
		note_outcome(v, &v->users[i], receive_itip(v->worker->node->host, v->users[i].user, &v->message, &why),
			     &why);
}

static void users_applied(struct job *j)
{
	struct inviting *v = ((struct inviting_job *)j)->whole;

	if (--v->n_running == 0)
		end_inviting(v);
}

/* The mail. -------------------------------------------------------------------------------------------------------- */

static bool prove_author(struct inviting *v, struct view mail)
{
	const struct smtp_delivery *d = v->delivery;
	struct smtp_authors authors;
	struct directory *dir;

	if (!smtp_authors_read(mail, &v->arena, &authors) || authors.n != 1)
		return false;
	v->message.from = authors.at[0];
	dir = node_directory(v->worker->node);
	if (d->proven && d->account.len > 0 && directory_may_send(dir, d->account, v->message.from, NULL) == FAIL_NONE)
		v->message.sender = d->account;
	directory_unref(&dir);
	return v->message.sender.len > 0 || d->from_aligned;
}

static void read_invitation(struct job *j)
{
	struct inviting *v = ((struct inviting_job *)j)->whole;
	const struct view mail = view_of(v->delivery->message->at, v->delivery->message->len);
	struct ical_resource found;
	struct parse_scope scope;

	v->result = FAIL_NOTFOUND;
	if (!itip_may_be_in(mail) || !prove_author(v, mail))
		return;
	parse_scope_enter(&scope, delivery_party(v->worker->node, v->delivery, &v->arena));
	v->result = itip_extract(mail, &v->arena, &found, &v->why);
	parse_scope_leave(&scope);
	if (v->result == FAIL_NONE)
		v->message.text = found.text;
}

static void invitation_read(struct job *j)
{
	struct inviting *v = ((struct inviting_job *)j)->whole;
	const unsigned n_jobs = v->result != FAIL_NONE ? 0 : v->n < JOBS_MAX ? (unsigned)v->n : JOBS_MAX;

	for (size_t i = 0; i < v->n && v->result == FAIL_LATER; i++)
		note_outcome(v, &v->users[i], v->result, &v->why);
	v->n_running = n_jobs;
	for (unsigned i = 0; i < n_jobs; i++)
		start_job(v, i, apply_for_users, users_applied);
	if (n_jobs == 0)
		end_inviting(v);
}

void invitations_apply(struct worker *w, const struct smtp_delivery *d, struct invitee *users, size_t n,
		       struct task *done)
{
	struct inviting *v = mem_zalloc(sizeof(*v));

	v->worker = w;
	v->delivery = d;
	v->users = users;
	v->n = n;
	v->done = done;
	arena_init(&v->arena);
	start_job(v, 0, read_invitation, invitation_read);
}
