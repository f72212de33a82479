/* replicate/erasure/purge_pieces.c - the pieces of purged messages (purge_pieces.h). */
#include "replicate/erasure/purge_pieces.h"

#include "mailbox/every_message.h"
#include "mailbox/purges.h"
#include "mime/isolation.h"
#include "mime/pieces.h"
#include "msgtrace/entry.h"
#include "objstore/cold.h"
#include "objstore/oid_set.h"

#include "lib/base/banned.h"

#define SHORT_LIST_MAX (PURGE_PIECES_MAX / 8)

struct piece_search {
	bool is_incomplete;
	struct objstore *store;
	struct op *op;
	struct oid_set messages, found; /* a message is marked once its fingerprint was looked for */
	struct buf bytes;               /* scratch */
};

/* False: it was known, or there are too many. */
static bool add_piece(struct piece_search *s, const struct oid *id)
{
	if (oid_set_find(&s->found, id))
		return false;
	if (s->op->n_pieces == PURGE_PIECES_MAX) {
		s->op->unlisted = true;
		return false;
	}
	(void)oid_set_add(&s->found, id, NULL);
	s->op->pieces[s->op->n_pieces++] = *id;
	return true;
}

static void add_entries(struct piece_search *s, struct view tree)
{
	struct tree_entry e;
	bool bad = false;

	while (tree_next(&tree, &e, &bad))
		(void)add_piece(s, &e.id);
}

static bool was_read(struct piece_search *s, enum fail result)
{
	s->is_incomplete |= result == FAIL_LATER && objstore_has_bucket(s->store);
	return result == FAIL_NONE;
}

static bool read_object(struct piece_search *s, const struct oid *id)
{
	buf_clear(&s->bytes);
	return was_read(s, objstore_read(s->store, id, NULL, &s->bytes, NULL));
}

/* A node may have trace entries of a message that it never got, and so cannot read the Message-ID itself.  Half of the
 * list is left to real pieces. */
static void add_fingerprint(struct piece_search *s, const struct message *m)
{
	struct msgtrace_entry header = { 0 };
	struct oid fingerprint;
	struct source source;
	struct arena arena;

	source_blocking(&source, s->store);
	source.may_be_gone = true;
	buf_clear(&s->bytes);
	if (s->op->n_pieces >= PURGE_PIECES_MAX / 2 ||
	    !was_read(s, content_read_range(&source, message_stored(m), 0, MSGTRACE_HEADER_MAX, &s->bytes, NULL)))
		return;
	arena_init(&arena);
	msgtrace_read_header(buf_view(&s->bytes), &arena, &header);
	fingerprint = msgtrace_fingerprint(header.message_id);
	if (!oid_is_none(&fingerprint))
		(void)add_piece(s, &fingerprint);
	arena_finish(&arena);
}

/* A forward, a webhook's post and mail from `sendmail` have been in the queue, without the fields that delivery puts
 * first; a redirect keeps the second.  The system account's history still has that form of the message, or of its first
 * piece.  Another node may have it although this one has not, so a short list gets it in any case. */
static void add_queued_forms(struct piece_search *s, struct view first)
{
	while (view_starts(first, VIEW("Return-Path: ")) || view_starts(first, VIEW("Delivered-To: "))) {
		struct oid id;

		(void)view_cut(&first, '\n');
		id = object_id(OBJECT_BLOB, first);
		if (s->op->n_pieces < (objstore_has(s->store, &id) ? PURGE_PIECES_MAX : SHORT_LIST_MAX))
			(void)add_piece(s, &id);
	}
}

/* The tree is in s->bytes. */
static void add_parts(struct piece_search *s)
{
	struct view tree = buf_view(&s->bytes);
	struct tree_entry first;
	bool bad = false;

	add_entries(s, tree);
	if (tree_next(&tree, &first, &bad) && read_object(s, &first.id))
		add_queued_forms(s, buf_view(&s->bytes));
}

static enum fail add_stored_form(void *ctx, const struct message *m, struct failure *why)
{
	struct piece_search *s = ctx;
	struct oid_slot *purged = oid_set_find(&s->messages, &m->blob);

	(void)why;
	if (purged && !purged->mark) {
		purged->mark = 1;
		add_fingerprint(s, m);
	}
	if (oid_is_none(&m->parts) || !purged || !add_piece(s, &m->parts))
		return FAIL_NONE;
	if (read_object(s, &m->parts))
		add_parts(s);
	else
		s->op->unlisted = true;
	return FAIL_NONE;
}

/* Another node may have the pieces in its packs, and no longer a tree that names them. */
static void add_derived_form(struct piece_search *s, const struct oid *message)
{
	struct parts *parts;

	if (!read_object(s, message))
		return;
	add_queued_forms(s, buf_view(&s->bytes));
	parts = pieces_cut(buf_view(&s->bytes));
	s->is_incomplete |= parse_check(NULL) != FAIL_NONE;
	if (parts && add_piece(s, &parts->id))
		add_entries(s, buf_view(&parts->tree));
	parts_unref(&parts);
}

bool purge_pieces_find(struct node_host *host, const char *ref, struct op *op)
{
	struct piece_search s = { .store = host->store, .op = op };
	const struct every_message walk = { host->store, host->rng, add_stored_form, &s };
	struct oid head;
	struct parse_scope scope;

	if (op->n_blobs == 0 || !objstore_ref(host->store, ref, &head))
		return true;
	op->pieces = arena_alloc(&op->arena, PURGE_PIECES_MAX * sizeof(op->pieces[0]));
	oid_set_init(&s.messages, rng_u64(host->rng));
	oid_set_init(&s.found, s.messages.secret);
	buf_init(&s.bytes, OBJECT_LEN_MAX);
	for (unsigned i = 0; i < op->n_blobs; i++)
		(void)oid_set_add(&s.messages, &op->blobs[i], NULL);
	(void)!every_message_walk(&walk, &head, NULL); /* add_stored_form never fails */
	parse_scope_enter(&scope, PARSE_ALONE);
	for (unsigned i = 0; i < op->n_blobs && !op->unlisted; i++)
		add_derived_form(&s, &op->blobs[i]);
	parse_scope_leave(&scope);
	buf_finish(&s.bytes);
	oid_set_finish(&s.found);
	oid_set_finish(&s.messages);
	return !s.is_incomplete;
}
