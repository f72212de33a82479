/* node/delivery/first_copy.c - verifies and repairs the first copy of a retried message (first_copy.h). */
#include "node/delivery/first_copy.h"

#include "lib/base/log.h"
#include "mailbox/parts.h"
#include "mailbox/pending.h"
#include "mailbox/presence.h"
#include "objstore/oid_list.h"
#include "objstore/repair.h"
#include "replicate/cluster/links.h"

#include "lib/base/banned.h"

#define FETCHES_MAX 2u /* the tree of pieces, then the pieces */

struct copy_search {
	struct job job; /* first: it is cast back */
	struct first_copy *copy;
	struct oid_list lacking;
	unsigned fetches;
	struct need need;
};

struct guid first_copy_seed(struct view lasting_id, struct view user, struct view folder)
{
	struct guid seed;
	struct buf b;

	buf_init(&b, SIZE_MAX);
	buf_printf(&b, "%.*s\n%.*s\n%.*s", VIEW_FMT(lasting_id), VIEW_FMT(user), VIEW_FMT(folder));
	seed = guid_of_text(buf_view(&b));
	buf_finish(&b);
	return seed;
}

static void note_lacking(void *list, const struct oid *id, enum object_type type, enum presence presence)
{
	(void)type;
	(void)presence;
	oid_list_add(list, id);
}

static bool verify(struct copy_search *k, const struct message *m)
{
	const struct presence_probe probe = { .store = k->copy->node->store,
					      .lacks = note_lacking,
					      .ctx = &k->lacking };
	enum presence presence;

	k->lacking.n = 0;
	if (presence_verify(&probe, m, &presence, NULL) != FAIL_NONE)
		return false;
	k->copy->lost_uid = presence == PRESENCE_MISSING ? m->uid : 0;
	k->copy->flags = m->flags;
	return presence == PRESENCE_HERE;
}

static const struct blob *find_in_retry(const struct first_copy *c, const struct oid *id)
{
	for (size_t i = 0; c->parts && i < c->parts->n; i++)
		if (oid_equal(&c->parts->pieces[i]->id, id))
			return c->parts->pieces[i];
	return oid_equal(&c->retry->id, id) ? c->retry : NULL;
}

/* Stores the lacking objects that the retry has.  False: it has none, or the disk has failed. */
static bool repair_from_retry(const struct copy_search *k)
{
	struct restorer restorer = { .store = k->copy->node->store };
	struct failure why;
	enum fail f = FAIL_NONE;
	size_t n = 0;

	for (size_t i = 0; i < k->lacking.n && f == FAIL_NONE; i++) {
		const struct blob *b = find_in_retry(k->copy, &k->lacking.at[i]);

		if (b)
			f = restorer_add(&restorer, OBJECT_BLOB, view_of(b->at, b->len), &why);
		n += b != NULL;
	}
	if (n > 0 && f == FAIL_NONE)
		f = restorer_flush(&restorer, &why);
	if (n > 0 && f == FAIL_NONE)
		f = objstore_mend(restorer.store, &why);
	if (f != FAIL_NONE)
		log_say(LOG_ERROR, "repair-not-kept", "error", why.text, NULL);
	return n > 0 && f == FAIL_NONE;
}

static bool find_first(const struct first_copy *c, struct home *h, struct source *s, struct message *out)
{
	bool is_found = false;
	struct mailbox *m;

	if (!guid_is_none(&c->mailbox))
		return home_find_id(h, s, &c->mailbox, &m, NULL) == FAIL_NONE &&
		       mailbox_find_recent(m, s, &c->guid, out, &is_found, NULL) == FAIL_NONE && is_found;
	for (unsigned i = 0; i < home_mailboxes(h, ONLY_MAIL) && !is_found; i++)
		if (home_mailbox(h, s, i, &m, NULL) != FAIL_NONE ||
		    mailbox_find_recent(m, s, &c->guid, out, &is_found, NULL) != FAIL_NONE)
			return false;
	return is_found;
}

static void examine(struct job *j)
{
	struct copy_search *k = (struct copy_search *)j;
	struct first_copy *c = k->copy;
	struct home *h = NULL;
	struct source source;
	struct message first;

	k->lacking.n = c->lost_uid = 0;
	source_blocking(&source, c->node->store);
	c->is_found = home_load_user(&source, c->user, &h, NULL) == FAIL_NONE && h && find_first(c, h, &source, &first);
	if (c->is_found)
		c->is_readable = verify(k, &first) || (repair_from_retry(k) && verify(k, &first));
	home_unref(&h);
}

/* On the links' thread. */
static void fetched(struct need *n)
{
	struct copy_search *k = (struct copy_search *)((uint8_t *)n - offsetof(struct copy_search, need));

	mem_free(n->came);
	jobs_submit(k->copy->node->jobs, &k->job);
}

static void examined(struct job *j)
{
	struct copy_search *k = (struct copy_search *)j;
	struct first_copy *c = k->copy;

	if (k->lacking.n > 0 && c->node->links && k->fetches++ < FETCHES_MAX) {
		k->need = (struct need){ .ids = k->lacking.at,
					 .came = mem_zalloc(k->lacking.n * sizeof(bool)),
					 .n = (unsigned)k->lacking.n,
					 .done = fetched };
		links_need(c->node->links, &k->need);
		return;
	}
	oid_list_finish(&k->lacking);
	mem_free(k);
	c->done(c);
}

void first_copy_check(struct first_copy *c)
{
	struct copy_search *k = mem_alloc(sizeof(*k));

	*k = (struct copy_search){ .job = { .work = examine, .done = examined, .home = c->home }, .copy = c };
	c->is_readable = false;
	jobs_submit(c->node->jobs, &k->job);
}

static struct op *create_op(const struct first_copy *c, enum op_kind kind)
{
	struct op *op = op_create(kind);

	op->mailbox = c->mailbox;
	op->uids = arena_alloc(&op->arena, sizeof(op->uids[0]));
	op->uids[op->n_uids++] = (struct uid_range){ c->lost_uid, c->lost_uid };
	return op;
}

/* A failure leaves an entry without bytes, which the health checks report. */
void first_copy_expunge(const struct first_copy *c, struct keeper *k)
{
	struct op *mark;

	if (c->lost_uid == 0)
		return;
	mark = create_op(c, OP_FLAGS);
	mark->flag_mode = FLAGS_ADD;
	mark->flags = FLAG_DELETED;
	keeper_submit(k, mark, NULL);
	keeper_submit(k, create_op(c, OP_EXPUNGE), NULL);
}
