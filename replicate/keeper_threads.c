/* replicate/keeper_threads.c - has the thread ids of an op's replies decided (mime/threader.h), off the event
 * loop.
 *
 * All mail enters an account here, whatever its protocol.  The account's later ops wait, so their order is kept.  What
 * was decided becomes ops ahead of the one that brings the mail, so no state has a message without its thread id. */
#include "lib/base/log.h"
#include "mime/threader.h"
#include "replicate/keeper_state.h"

#include "lib/base/banned.h"

struct threading_job {
	struct job job; /* first: it is cast back */
	struct keeper *keeper;
	struct op *op;                         /* a reference: the flight may be refused meanwhile */
	struct op *earlier[KEEPER_FLIGHT_MAX]; /* references */
	size_t n_earlier;
	struct thread_edits edits;
};

static void decide_threads(struct job *j)
{
	struct threading_job *t = (struct threading_job *)j;
	struct failure why;

	if (threader_decide(t->keeper->threader, t->earlier, t->n_earlier, t->op, &t->edits, &why) != FAIL_NONE)
		log_say(LOG_WARN, "threading-failed", "user", t->keeper->user, "error", why.text, "meaning",
			"a reply may be shown apart from its conversation", NULL);
}

static void store_threads(struct job *j)
{
	struct threading_job *t = (struct threading_job *)j;
	struct keeper *k = t->keeper;
	struct op *op;

	while ((op = thread_edits_take_op(&t->edits)))
		keeper_put_first(k, op);
	thread_edits_finish(&t->edits);
	while (t->n_earlier > 0)
		op_unref(&t->earlier[--t->n_earlier]);
	op_unref(&t->op);
	mem_free(t);
	k->warming = false;
	keeper_go_on(k);
}

/* The job reads the durable state, which lacks what is still on its way to the disk. */
static void take_flying(struct keeper *k, struct threading_job *t)
{
	for (struct flight *p = k->flying.first; p && t->n_earlier < KEEPER_FLIGHT_MAX; p = p->next) {
		if (p->op && p->change && !p->is_threaded)
			t->earlier[t->n_earlier++] = op_ref(p->op);
		p->is_threaded = true;
	}
}

bool keeper_thread_messages(struct keeper *k, struct flight *p)
{
	struct threading_job *t;

	if (p->is_threaded || !k->env->threading || !threader_concerns(p->op))
		return false;
	if (k->threader_is_stale)
		threader_destroy(&k->threader);
	k->threader_is_stale = false;
	if (!k->threader)
		k->threader = threader_create(k->env->threading, view_str(k->user), rng_u64(k->env->rng));
	t = mem_zalloc(sizeof(*t));
	t->job = (struct job){ .work = decide_threads, .done = store_threads, .home = k->env->home };
	t->keeper = k;
	t->op = op_ref(p->op);
	thread_edits_init(&t->edits);
	take_flying(k, t);
	p->is_threaded = true;
	k->warming = true;
	jobs_submit(k->env->jobs, &t->job);
	return true;
}
