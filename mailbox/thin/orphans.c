/* mailbox/thin/orphans.c - finds messages that lack their body, and may be given up (orphans.h). */
#include "mailbox/thin/orphans.h"

#include <stdlib.h>

#include "mailbox/every_message.h"
#include "mailbox/state.h"

#include "lib/base/banned.h"

struct search {
	struct source *source;
	const struct directory *directory;
	struct lanes verdicts; /* of lanes that were looked up: 1 if it is a thin node's, else 2 */
	void (*each)(struct search *s, const struct message *m);
	struct view shown_in; /* the current mailbox, unless its messages are deleted mail */
	bool is_deleted;      /* the current mailbox */
	struct orphans found;
	size_t n_stored;
};

static bool is_by_thin(struct search *s, struct stamp stamp)
{
	struct directory_node n;

	if (stamp.clock == 0 || !s->directory)
		return false;
	if (!lanes_get(&s->verdicts, stamp.lane))
		lanes_set(&s->verdicts, stamp.lane,
			  directory_node_of_lane(s->directory, stamp.lane, &n) && n.thin ? 1 : 2);
	return lanes_get(&s->verdicts, stamp.lane) == 1;
}

static bool find_missing_piece(struct objstore *store, const struct oid *parts, struct oid *out)
{
	struct view rest = VIEW_NONE;
	bool found = false, bad = false;
	struct tree_entry e;
	struct buf tree;

	buf_init(&tree, TREE_LEN_MAX);
	if (objstore_read(store, parts, NULL, &tree, NULL) == FAIL_NONE) /* else it is damage */
		rest = buf_view(&tree);
	while (!found && tree_next(&rest, &e, &bad)) {
		found = !objstore_has(store, &e.id);
		*out = e.id;
	}
	buf_finish(&tree);
	return found;
}

static bool is_orphaned_entry(struct search *s, const struct message *m, struct oid *missing)
{
	if (!s->is_deleted && m->deleted.clock == 0 && !is_by_thin(s, m->origin))
		return false;
	if (!oid_is_none(&m->parts))
		return find_missing_piece(s->source->store, &m->parts, missing);
	*missing = m->blob;
	return !objstore_has(s->source->store, missing);
}

/* Walking. --------------------------------------------------------------------------------------------------------- */

static enum fail walk_messages(struct search *s, struct mailbox *m, struct failure *why)
{
	struct mailbox_cursor cursor;
	struct message msg;
	enum fail f;

	mailbox_seek_uid(m, 1, &cursor);
	while ((f = mailbox_next(&cursor, s->source, &msg, NULL, why)) == FAIL_NONE)
		if (msg.size > 0)
			s->each(s, &msg);
	return f == FAIL_NOTFOUND ? FAIL_NONE : f;
}

static enum fail walk_mailbox(struct search *s, struct mailbox *m, struct failure *why)
{
	const struct pending *pending = NULL;
	struct mailbox *deleted;
	enum fail f = mailbox_pending(m, s->source, &pending, why);

	for (size_t i = 0; f == FAIL_NONE && i < pending->n; i++) {
		struct message msg;

		pending_message(&pending->at[i], &msg);
		s->each(s, &msg);
	}
	if (f == FAIL_NONE)
		f = walk_messages(s, m, why);
	if (f == FAIL_NONE)
		f = mailbox_deleted(m, s->source, &deleted, why);
	s->shown_in = VIEW_NONE;
	return f == FAIL_NONE ? walk_messages(s, deleted, why) : f;
}

static enum fail walk_home(struct search *s, struct home *h, struct failure *why)
{
	struct deleted_mailboxes *deleted = NULL;
	enum fail f = home_deleted(h, s->source, &deleted, why);
	struct mailbox *m;
	int64_t time;

	s->is_deleted = false;
	for (unsigned i = 0; f == FAIL_NONE && i < home_mailboxes(h, WITH_COLLECTIONS); i++) {
		s->shown_in = home_mailbox_name(h, i);
		f = home_mailbox(h, s->source, i, &m, why);
		if (f == FAIL_NONE)
			f = walk_mailbox(s, m, why);
	}
	s->is_deleted = true;
	for (unsigned i = 0; f == FAIL_NONE && i < deleted_mailboxes_count(deleted); i++) {
		f = deleted_mailbox(deleted, i, s->source, &m, &time, why);
		if (f == FAIL_NONE)
			f = walk_mailbox(s, m, why);
	}
	deleted_mailboxes_destroy(&deleted);
	return f;
}

/* The two passes: the first collects candidates, the second drops those that have any other entry. ----------------- */

static int blob_order(const void *a, const void *b)
{
	return memcmp(a, b, OID_LEN); /* `blob` is the first member */
}

static void add_candidate(struct search *s, const struct message *m)
{
	struct oid missing;

	if (s->found.n < ORPHANS_MAX && is_orphaned_entry(s, m, &missing))
		s->found.at[s->found.n++] = (struct orphan){ m->blob, missing, VIEW_NONE, m->date, m->size };
}

/* An entry in another form lacks another object.  Peers are not asked for that one, and it may be on its way. */
static void check_candidate(struct search *s, const struct message *m)
{
	struct orphan *o = bsearch(&m->blob, s->found.at, s->found.n, sizeof(*o), blob_order);
	struct oid missing;

	if (o && (!is_orphaned_entry(s, m, &missing) || !oid_equal(&missing, &o->missing)))
		o->missing = (struct oid){ { 0 } };
	else if (o && s->shown_in.len > 0)
		o->mailbox = s->shown_in;
}

/* Removes duplicates, and the candidates that check_candidate has dropped. */
static void compact(struct orphans *o)
{
	size_t n = 0;

	for (size_t i = 0; i < o->n; i++)
		if (!oid_is_none(&o->at[i].missing) && (n == 0 || !oid_equal(&o->at[n - 1].blob, &o->at[i].blob)))
			o->at[n++] = o->at[i];
	o->n = n;
}

enum fail orphans_find(struct home *h, struct source *source, const struct directory *d, struct orphans *out,
		       struct failure *why)
{
	struct search s = { .source = source, .directory = d, .each = add_candidate };
	enum fail f;

	s.found.at = mem_array(ORPHANS_MAX, sizeof(s.found.at[0]));
	f = walk_home(&s, h, why);
	qsort(s.found.at, s.found.n, sizeof(s.found.at[0]), blob_order);
	compact(&s.found);
	s.each = check_candidate;
	if (f == FAIL_NONE && s.found.n > 0)
		f = walk_home(&s, h, why);
	compact(&s.found);
	lanes_finish(&s.verdicts);
	if (f == FAIL_NONE)
		*out = s.found;
	else
		mem_free(s.found.at);
	return f;
}

/* Reassembling. ---------------------------------------------------------------------------------------------------- */

static void add_missing_whole(struct search *s, const struct message *m)
{
	if (s->found.n < ORPHANS_MAX && oid_is_none(&m->parts) && !objstore_has(s->source->store, &m->blob))
		s->found.at[s->found.n++] = (struct orphan){ .blob = m->blob };
}

static enum fail store_whole(struct search *s, struct blob *whole, struct failure *why)
{
	struct change *c = change_create();
	enum fail f;

	change_add_blob(c, whole);
	f = objstore_commit(s->source->store, c, why);
	change_destroy(&c);
	s->n_stored += f == FAIL_NONE;
	return f;
}

static enum fail reassemble_one(void *search, const struct message *m, struct failure *why)
{
	struct search *s = search;
	struct blob *whole = NULL;
	struct buf bytes;
	enum fail f;

	if (oid_is_none(&m->parts) || !bsearch(&m->blob, s->found.at, s->found.n, sizeof(s->found.at[0]), blob_order) ||
	    objstore_has(s->source->store, &m->blob))
		return FAIL_NONE;
	buf_init(&bytes, OBJECT_LEN_MAX);
	f = content_read(s->source, &m->parts, &bytes, why);
	if (f == FAIL_NONE)
		whole = blob_create(buf_view(&bytes));
	else if (f != FAIL_LATER) /* it has been collected */
		f = FAIL_NONE;
	buf_finish(&bytes);
	if (whole && oid_equal(&whole->id, &m->blob))
		f = store_whole(s, whole, why);
	blob_unref(&whole);
	return f;
}

enum fail orphans_reassemble(struct home *h, struct source *source, struct rng *rng, size_t *n, struct failure *why)
{
	struct search s = { .source = source, .each = add_missing_whole };
	const struct every_message history = { source->store, rng, reassemble_one, &s };
	enum fail f;

	s.found.at = mem_array(ORPHANS_MAX, sizeof(s.found.at[0]));
	f = walk_home(&s, h, why);
	qsort(s.found.at, s.found.n, sizeof(s.found.at[0]), blob_order);
	if (f == FAIL_NONE && s.found.n > 0)
		f = every_message_walk(&history, home_commit(h), why);
	mem_free(s.found.at);
	if (f == FAIL_NONE)
		*n = s.n_stored;
	return f;
}

struct op *orphans_removal(const struct orphans *o)
{
	struct op *op = op_create(OP_PURGE);

	op->note = VIEW("that no node has");
	op->blobs = arena_alloc(&op->arena, o->n * sizeof(op->blobs[0]));
	for (size_t i = 0; i < o->n; i++)
		op->blobs[op->n_blobs++] = o->at[i].blob;
	return op;
}
