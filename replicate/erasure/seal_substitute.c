/* replicate/erasure/seal_substitute.c - replaces missing stored forms by others of the same message
 * (seal_substitute.h).
 *
 * One walk lists the entries that lack an object, and one through the history and the retained states finds their
 * substitutes.  These are pinned, because the changes that follow may push their states out of the history. */
#include "replicate/erasure/seal_substitute.h"

#include <stdlib.h>

#include "lib/base/array.h"
#include "mailbox/every_message.h"
#include "mailbox/seal/seal_progress.h"
#include "replicate/erasure/form_batch.h"
#include "replicate/partial.h"

#include "lib/base/banned.h"

struct lacking_entry {
	struct message message; /* first, for sorting; without its views */
	struct guid mailbox;
	size_t order;          /* in which it was found */
	struct oid substitute; /* pinned; zeros: none was found */
};

struct substituting {
	struct source source;
	bool is_sealed, is_receiving;
	bool has_substitute; /* for any entry */
	struct lacking_entry *at;
	size_t n, capacity;
};

static enum fail note_lacking(void *ctx, const struct guid *mailbox, const struct message *m, struct failure *why)
{
	struct substituting *s = ctx;

	(void)why;
	if ((message_is_sealed(m) == s->is_sealed && s->is_receiving) || seal_form_is_stored(&s->source, m))
		return FAIL_NONE;
	ARRAY_RESERVE(s->at, s->n, s->capacity, 16);
	s->at[s->n] = (struct lacking_entry){ { .uid = m->uid, .size = m->size, .blob = m->blob }, *mailbox, s->n };
	s->n++;
	return FAIL_NONE;
}

static int by_id(const void *a, const void *b)
{
	return memcmp(((const struct message *)a)->blob.at, ((const struct message *)b)->blob.at, OID_LEN);
}

static int by_order(const void *x, const void *y)
{
	const struct lacking_entry *a = x, *b = y;

	return (a->order > b->order) - (a->order < b->order);
}

static enum fail offer_form(void *ctx, const struct message *m, struct failure *why)
{
	struct substituting *s = ctx;
	struct lacking_entry *e = bsearch(m, s->at, s->n, sizeof(*e), by_id);

	(void)why;
	while (e && e > s->at && by_id(e - 1, m) == 0)
		e--;
	for (; e && e < s->at + s->n && by_id(e, m) == 0; e++) {
		if (!oid_is_none(&e->substitute) || e->message.size != m->size ||
		    (message_is_sealed(m) != s->is_sealed && s->is_receiving) || !seal_form_is_stored(&s->source, m))
			continue;
		e->substitute = *message_stored(m);
		s->has_substitute = true;
		objstore_pin(s->source.store, &e->substitute, PIN_RESTORE);
	}
	return FAIL_NONE;
}

/* The objects go into the change, since only an older state names them. */
static enum fail add_substitute(struct substituting *s, struct form_batch *b, const struct lacking_entry *e,
				struct failure *why)
{
	const bool is_whole = oid_equal(&e->substitute, &e->message.blob);
	struct parts *parts = NULL;
	struct buf bytes;
	enum fail f;

	buf_init(&bytes, OBJECT_LEN_MAX);
	f = is_whole ? content_read(&s->source, &e->substitute, &bytes, why)
		     : parts_read(&s->source, &e->substitute, &parts, why);
	if (f == FAIL_NONE)
		f = form_batch_add(b, &e->mailbox, &e->message, parts, is_whole ? blob_create(buf_view(&bytes)) : NULL,
				   why);
	buf_finish(&bytes);
	return f;
}

static enum fail substitute_all(struct substituting *s, struct form_batch *b, const struct home *h, struct failure *why)
{
	const struct every_message history = { s->source.store, b->host->rng, offer_form, s };
	const struct oid retained = partial_retained(s->source.store, b->user);
	struct node_host *host = b->host;
	unsigned unused;
	enum fail f;

	qsort(s->at, s->n, sizeof(s->at[0]), by_id);
	f = every_message_walk(&history, home_commit(h), why);
	if (f == FAIL_NONE && !oid_is_none(&retained))
		f = every_message_walk_roots(&history, &retained, why);
	qsort(s->at, s->n, sizeof(s->at[0]), by_order);
	if (f == FAIL_NONE && s->has_substitute && s->is_sealed) /* other nodes await that before they erase */
		f = host->change_home(host, b->user, seal_erasure_begin_round(identity_id(host->identity), host->rng),
				      &unused, why);
	for (size_t i = 0; i < s->n; i++) {
		if (oid_is_none(&s->at[i].substitute))
			continue;
		if (f == FAIL_NONE)
			f = add_substitute(s, b, &s->at[i], why);
		objstore_unpin(s->source.store, &s->at[i].substitute, PIN_RESTORE);
	}
	return f == FAIL_NONE ? form_batch_flush(b, why) : f;
}

enum fail seal_substitute(struct node_host *host, struct view user, struct home *h, bool is_receiving, size_t *n,
			  struct failure *why)
{
	struct substituting s = { .is_receiving = is_receiving };
	struct form_batch batch = { host, user, true };
	struct seal_state state = { 0 };
	enum fail f;

	source_blocking(&s.source, host->store);
	f = seal_read_state(h, &s.source, &state, why);
	s.is_sealed = !seal_key_id_is_none(&state.key);
	if (f == FAIL_NONE && (home_was_ever_sealed(h) || !is_receiving))
		f = seal_each_message(h, NULL, &s.source, note_lacking, &s, why);
	if (f == FAIL_NONE && s.n > 0)
		f = substitute_all(&s, &batch, h, why);
	if (f == FAIL_NONE)
		*n = batch.converted;
	form_batch_finish(&batch);
	mem_free(s.at);
	return f;
}
