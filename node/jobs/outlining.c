/* node/jobs/outlining.c - one pass over all accounts after each start, and whenever outlines were lost (outlining.h).
 */
#include "node/jobs/outlining.h"

#include "helper/tasks.h"
#include "lib/base/log.h"
#include "lib/base/periodic.h"
#include "mailbox/account_ref.h"
#include "mailbox/every_message.h"
#include "mime/excerpt.h"
#include "mime/isolation.h"
#include "mime/outline.h"
#include "objstore/cold.h"
#include "replicate/cluster/host.h"

#include "lib/base/banned.h"

#define POLL_S   5u
#define RETRY_MS 60000

struct outlining {
	struct node *node;
	struct periodic *job;
	bool is_complete;
	unsigned generation; /* of the summary cache, when that pass began */
	struct buf wanted;   /* of struct unoutlined, for one account */
	uint64_t made;
};

struct unoutlined {
	struct oid blob, stored;
};

static enum fail note_message(void *ctx, const struct message *m, struct failure *why)
{
	struct outlining *o = ctx;
	const struct unoutlined u = { m->blob, *message_stored(m) };

	(void)why;
	if (!message_is_sealed(m) && !outline_is_kept(o->node->cache, &m->blob))
		buf_put(&o->wanted, view_of(&u, sizeof(u)));
	return FAIL_NONE;
}

/* Sealing erases the message first, and then the cache.  It may have done both since the message was read. */
static enum fail keep_extract(struct outlining *o, const struct unoutlined *u, const struct extract *e,
			      struct failure *why)
{
	const struct summary_entry entry = { u->blob,    e->summary, e->texts,  e->ordering,
					     e->outline, e->header,  e->listing };

	if (!summarizer_put(o->node->summarizer, &entry, 1))
		return fail_with(why, FAIL_LATER, "the summary cache cannot be written");
	o->made++;
	return objstore_has(o->node->store, &u->stored) ? FAIL_NONE
							: summary_cache_erase(o->node->cache, &u->blob, 1, why);
}

/* Skips a message that is gone or damaged, or that cannot be parsed. */
static enum fail make_outline(struct outlining *o, const char *ref, const struct unoutlined *u, struct failure *why)
{
	const struct extractor extractor = helper_extractor(o->node->helpers);
	struct extract_request q = { .with_outline = true, .stop = periodic_stop_flag(o->job) };
	struct buf excerpt, packet, user;
	struct source source;
	struct extract e;
	enum fail f;
	struct parse_scope scope;

	source_blocking(&source, o->node->store);
	source.may_be_gone = true;
	buf_init(&excerpt, OBJECT_LEN_MAX);
	buf_init(&packet, EXTRACT_LEN_MAX);
	buf_init(&user, USER_NAME_MAX);
	(void)account_of_ref(ref, &user);
	q.user = buf_view(&user);
	parse_scope_enter(&scope, q.user);
	f = excerpt_read(&source, &u->stored, &excerpt, why);
	parse_scope_leave(&scope);
	q.message = buf_view(&excerpt);
	if (f == FAIL_NONE)
		f = extractor.run(extractor.ctx, &q, &packet, &e, why);
	if (f == FAIL_NONE && !periodic_is_stopping(o->job))
		f = keep_extract(o, u, &e, why);
	buf_finish(&user);
	buf_finish(&packet);
	buf_finish(&excerpt);
	return f == FAIL_NOTFOUND || f == FAIL_CORRUPT ? FAIL_NONE : f;
}

/* The account is pinned only while it is listed, so that no purge waits for the reading. */
static enum fail outline_account(struct outlining *o, const char *ref, struct failure *why)
{
	struct node *n = o->node;
	struct oid head;
	enum fail f;

	if (!objstore_pin_ref(n->store, ref, PIN_REQUEST, &head))
		return FAIL_NONE;
	f = every_message_walk(&(struct every_message){ n->store, n->rng, note_message, o }, &head, why);
	objstore_unpin(n->store, &head, PIN_REQUEST);
	for (size_t at = 0; at < o->wanted.len && f == FAIL_NONE && !periodic_is_stopping(o->job);
	     at += sizeof(struct unoutlined)) {
		const struct unoutlined *u = (const struct unoutlined *)(o->wanted.at + at);

		if (!outline_is_kept(n->cache, &u->blob))
			f = make_outline(o, ref, u, why);
	}
	buf_release(&o->wanted);
	return f;
}

static void note_ref(void *refs, const char *name, const struct oid *id)
{
	(void)id;
	buf_put(refs, view_of(name, strlen(name) + 1));
}

static void run_pass(struct outlining *o)
{
	enum fail f = FAIL_NONE;
	struct log_line line;
	struct failure why;
	struct buf refs;

	o->generation = summary_cache_generation(o->node->cache);
	o->made = 0;
	buf_init(&refs, SIZE_MAX);
	objstore_each_ref(o->node->store, OBJSTORE_MAIL, note_ref, &refs);
	for (struct view rest = buf_view(&refs); rest.len > 0 && f == FAIL_NONE && !periodic_is_stopping(o->job);)
		f = outline_account(o, (const char *)view_cut(&rest, '\0').at, &why);
	buf_finish(&refs);
	if (periodic_is_stopping(o->job))
		return;
	o->is_complete = f == FAIL_NONE;
	log_begin(&line, LOG_INFO, o->is_complete ? "outlines-complete" : "outlines-postponed");
	log_number(&line, "made", o->made);
	if (!o->is_complete) {
		log_text(&line, "error", why.text);
		periodic_next_in(o->job, RETRY_MS);
	}
	log_end(&line);
}

static void run_if_due(void *ctx)
{
	struct outlining *o = ctx;

	if (!objstore_has_bucket(o->node->store))
		o->is_complete = false;
	else if (!o->is_complete || o->generation != summary_cache_generation(o->node->cache))
		run_pass(o);
}

void outlining_start(struct node *n)
{
	const struct periodic_job job = {
		.name = "outlining", .interval_s = POLL_S, .run = run_if_due, .finish = mem_free
	};
	struct outlining *o = mem_zalloc(sizeof(*o));

	o->node = n;
	buf_init(&o->wanted, SIZE_MAX);
	scheduler_add(n->host->scheduler, job, o, &o->job);
}
