/* replicate/keeper_warm.c - reading what is not in memory, not here, or not what it was.
 *
 * Sources of a worker say FAIL_AGAIN rather than wait, and note what they lack; a job reads that, so that it is in the page cache
 * when it is looked at again.  What the job cannot read is asked of peers.  An object that was asked for in vain is not asked for
 * again for KEEPER_ASKED_MS: until then whoever reads it is told. */
#include "replicate/keeper_state.h"

#include "lib/base/log.h"
#include "objstore/borrowed.h"
#include "objstore/cold.h"
#include "objstore/promise.h"
#include "objstore/repair.h"
#include "replicate/hold.h"

#include "lib/base/banned.h"

#define PROMISED_ASKED_MS 1000 /* as KEEPER_ASKED_MS, for a promised body: the next link may come at any time */
#define ATTEMPTS_USUAL    64u  /* to take in a peer's state; ours */
#define COLD_AHEAD_MAX    (4u << 20) /* bytes; more from the bucket would push the first object out of its cache */

struct warming {
	struct job job;
	struct keeper_env *env;
	struct oid ids[MISSING_MAX];
	unsigned n;
	struct keeper_need need; /* what the job could not read … */
	bool damaged[KEEPER_NEED_MAX]; /* … though it is here */
	void (*done)(void *ctx);
	void *ctx;
};

/* What was asked for. ------------------------------------------------------------------------------------------------ */

static struct keeper_asked *asked_of(struct keeper_env *env, const struct oid *id)
{
	return &env->asked[(id->at[0] | id->at[1] << 8) & (KEEPER_ASKED_MAX - 1)];
}

static bool may_ask(struct keeper_env *env, const struct oid *id)
{
	const struct keeper_asked *a = asked_of(env, id);

	return env->need && env->links &&
	       (a->open || !oid_equal(&a->id, id) || env->clock->steady_ms(env->clock) >= a->until);
}

static void note_asked(struct keeper_env *env, const struct oid *id, bool open, int64_t pause_ms)
{
	*asked_of(env, id) = (struct keeper_asked){ *id, open, env->clock->steady_ms(env->clock) + pause_ms };
}

/* Reading. ----------------------------------------------------------------------------------------------------------- */

static bool is_peers_affair(enum fail f)
{
	return f == FAIL_NOTFOUND || f == FAIL_CORRUPT || f == FAIL_LATER;
}

static void note_partial(void *ctx, const char *name, const struct oid *id)
{
	(void)id;
	if (name[strlen(OBJSTORE_PARTIAL)] != '%') /* not a user's: objects that came for repair */
		*(bool *)ctx = true;
}

static enum fail lacking(struct keeper_env *env, const struct oid *id, struct failure *why)
{
	bool partial = false;

	if (objstore_is_promisor(env->store))
		return hold_fail_absent(why);
	objstore_each_ref(env->store, OBJSTORE_PARTIAL, note_partial, &partial);
	return partial ? fail_with(why, FAIL_LATER, "object %s has not been replicated from another node yet",
				   oid_hex(id).s)
		       : FAIL_NOTFOUND;
}

enum fail keeper_read(struct keeper_env *env, struct source *s, const struct oid *id, enum object_type *type,
		      struct buf *out, struct failure *why)
{
	enum fail f = objstore_read_nowait(s->store, id, type, out, why);

	if (f == FAIL_NOTFOUND && s->may_be_gone)
		return f;
	if (is_peers_affair(f) && may_ask(env, id))
		f = FAIL_AGAIN;
	if (f == FAIL_AGAIN && s->n_missing < MISSING_MAX)
		s->missing[s->n_missing++] = *id;
	return f == FAIL_NOTFOUND ? lacking(env, id, why) : f;
}

/* Objects of our own newest states that are on their way to the disk: the next op may be made from one of these states. */
static const struct change_object *find_flying(const struct keeper *k, const struct oid *id)
{
	for (const struct flight *p = k->flying.first; p; p = p->next)
		for (size_t i = 0; p->change && i < p->change->n_objects; i++)
			if (oid_equal(&p->change->objects[i].id, id))
				return &p->change->objects[i];
	return NULL;
}

/* What a state names and nobody has is damage: an op must not take it for a mailbox that was never made. */
static enum fail read_own(struct source *s, const struct oid *id, enum object_type *type, struct buf *out,
			  struct failure *why)
{
	struct keeper *k = (struct keeper *)((uint8_t *)s - offsetof(struct keeper, source));
	const struct change_object *flying = find_flying(k, id);
	enum fail f;

	if (flying) {
		if (type)
			*type = flying->type;
		buf_put(out, flying->octets);
		return FAIL_NONE;
	}
	if (k->incoming && oid_set_find(&k->incoming->warmed, id) &&
	    objstore_read_local(s->store, id, type, out, NULL) == FAIL_NONE)
		return FAIL_NONE;
	f = keeper_read(k->env, s, id, type, out, why);
	if (f != FAIL_NOTFOUND)
		return f;
	if (!s->may_be_gone && !k->env->links) /* a linked peer's change may name an old state that was collected */
		objstore_note_damage(s->store, id);
	return fail_with(why, FAIL_CORRUPT, "object %s is missing", oid_hex(id).s);
}

void keeper_source_begin(struct keeper *k)
{
	k->source = (struct source){ .read = read_own, .store = k->env->store };
}

/* Warming. ----------------------------------------------------------------------------------------------------------- */

/* What is read here is in the page cache after that; a failure shows again where the octets are used. */
static void work(struct job *j)
{
	struct warming *w = (struct warming *)j;
	struct buf octets;
	size_t total = 0;

	buf_init(&octets, OBJECT_LEN_MAX);
	for (unsigned i = 0; i < w->n; i++) {
		struct failure why;
		enum fail f;

		total += octets.len;
		buf_clear(&octets);
		if (total > COLD_AHEAD_MAX && objstore_is_cold(w->env->store, &w->ids[i]))
			break;
		if (objstore_page_in(w->env->store, &w->ids[i]))
			continue;
		f = objstore_read(w->env->store, &w->ids[i], NULL, &octets, &why);
		if (is_peers_affair(f) && w->need.n < KEEPER_NEED_MAX) {
			w->damaged[w->need.n] = f != FAIL_NOTFOUND;
			w->need.ids[w->need.n++] = w->ids[i];
		}
		if (f != FAIL_NONE && f != FAIL_NOTFOUND && !objstore_is_cold(w->env->store, &w->ids[i])) /* both are no news */
			log_say(LOG_ERROR, "object-unreadable", "id", oid_hex(&w->ids[i]).s, "error", why.text, NULL);
	}
	buf_finish(&octets);
}

static void needed(struct keeper_need *n)
{
	struct warming *w = (struct warming *)((uint8_t *)n - offsetof(struct warming, need));

	for (unsigned i = 0; i < n->n; i++) {
		bool promised = !w->damaged[i] && objstore_is_promisor(w->env->store);

		if (!n->came[i] && objstore_is_borrowed(w->env->store, &n->ids[i])) {
			note_asked(w->env, &n->ids[i], false, PROMISED_ASKED_MS);
			continue;
		}
		note_asked(w->env, &n->ids[i], false, !promised ? KEEPER_ASKED_MS : n->came[i] ? 0 : PROMISED_ASKED_MS);
		if (!n->came[i] && (promised || objstore_is_cold(w->env->store, &n->ids[i])))
			log_say(LOG_INFO, "body-unavailable", "id", oid_hex(&n->ids[i]).s, NULL);
		else if (n->came[i]) /* of what had not come yet, that is no news */
			log_say(w->damaged[i] ? LOG_INFO : LOG_DEBUG, "object-came", "id", oid_hex(&n->ids[i]).s, NULL);
		else
			log_say(LOG_ERROR, "object-lacking", "id", oid_hex(&n->ids[i]).s, "error", "no peer has it",
				NULL);
	}
	w->done(w->ctx);
	mem_free(w);
}

static void done(struct job *j)
{
	struct warming *w = (struct warming *)j;
	unsigned n = 0;

	for (unsigned i = 0; i < w->need.n; i++) {
		if (!may_ask(w->env, &w->need.ids[i]))
			continue;
		note_asked(w->env, &w->need.ids[i], true, 0);
		w->damaged[n] = w->damaged[i];
		w->need.ids[n++] = w->need.ids[i];
	}
	w->need.n = n;
	w->need.are_promised = !memchr(w->damaged, true, n);
	w->need.done = needed;
	if (n)
		w->env->need(w->env, &w->need);
	else
		needed(&w->need);
}

void keeper_warm(struct keeper_env *env, struct source *source, void (*then)(void *ctx), void *ctx)
{
	struct warming *w = mem_zalloc(sizeof(*w));

	w->job = (struct job){ .work = work, .done = done, .home = env->home };
	w->env = env;
	memcpy(w->ids, source->missing, source->n_missing * sizeof(w->ids[0]));
	w->n = source->n_missing;
	w->done = then;
	w->ctx = ctx;
	source->n_missing = 0;
	jobs_submit(env->jobs, &w->job);
}

static void keeper_warmed(void *ctx)
{
	struct keeper *k = ctx;

	k->warming = false;
	keeper_go_on(k);
}

static void rested(struct task *t)
{
	keeper_warmed((struct keeper *)((uint8_t *)t - offsetof(struct keeper, rested)));
}

bool keeper_is_late(const struct keeper *k)
{
	return keeper_now_ms(k) - k->turn_began >= KEEPER_TURN_MS;
}

enum fail keeper_apply(struct keeper *k, struct applying *a, struct source *s, struct home **next, struct failure *why)
{
	enum fail f;

	s->clock = k->env->clock;
	s->end_ms = k->turn_began + KEEPER_TURN_MS;
	f = applying_run(a, s, next, why);
	s->clock = NULL;
	return f;
}

void keeper_warm_source(struct keeper *k)
{
	k->warming = true;
	if (k->source.n_missing) {
		keeper_warm(k->env, &k->source, keeper_warmed, k);
		return;
	}
	k->rested.run = rested;
	if (k->env->rest)
		k->env->rest(k->env, &k->rested, keeper_now_ms(k) - k->turn_began);
	else
		runq_post(k->env->home, &k->rested);
}

/* A merge begins anew after each miss, so it needs all its objects in the page cache at once.  If that keeps failing,
 * an object is left to a job only once, and after that read_own waits for the disk. */
void keeper_warm_incoming(struct keeper *k)
{
	if (++k->incoming->attempts > ATTEMPTS_USUAL)
		for (unsigned i = 0; i < k->source.n_missing; i++)
			(void)oid_set_add(&k->incoming->warmed, &k->source.missing[i], NULL);
	keeper_warm_source(k);
}
