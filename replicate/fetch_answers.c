/* replicate/fetch_answers.c - takes the objects that a peer sends: finds the request of each, and checks its size and
 * its hash (fetch.c, F1). */
#include <utlist.h>

#include "replicate/delta.h"
#include "replicate/peers_state.h"

#include "lib/base/banned.h"

void fetch_take_blob(struct fetch *f, struct view octets)
{
	struct blob *b = blob_create(octets);

	if (f->phase == FETCH_FILL && !f->change)
		f->change = change_create();
	change_add_blob(f->phase == FETCH_FILL ? f->change : f->fetched->objects, b);
	blob_unref(&b);
}

bool fetch_is_in_vain(const struct fetch *f)
{
	return f->phase == FETCH_TREES && f->n_lacking;
}

/* A whole object. */
static enum fail take_object(struct fetch *f, struct fetch_want *w, const struct wire_object *o, struct failure *why)
{
	struct oid id = object_id(o->type, buf_view(&w->octets));

	if (!oid_equal(&id, &w->id))
		return fail_with(why, FAIL_REFUSED, "object %s hashes to %s", oid_hex(&w->id).s, oid_hex(&id).s);
	if (f->phase == FETCH_TREES) {
		fetched_add(f->fetched, o->type, &w->id, buf_view(&w->octets));
		proof_note_received(f, &w->id); /* it may be stored ahead before it is looked at */
		f->octets -= w->octets.len;
	} else if (o->type == OBJECT_BLOB) {
		fetch_take_blob(f, buf_view(&w->octets));
	} else {
		return fail_with(why, FAIL_REFUSED, "object %s is not a message", oid_hex(&w->id).s);
	}
	buf_finish(&w->octets);
	return FAIL_NONE;
}

/* Whether it may be that long: trees within what is held of a state, messages as their entries say. */
static bool fits(const struct fetch *f, const struct fetch_want *w, const struct wire_object *o)
{
	if (w->len != LEN_UNKNOWN)
		return o->len == w->len && o->len <= OBJECT_LEN_MAX;
	return o->len <= TREE_LEN_MAX && f->fetched->octets + f->octets + o->octets.len <= FETCH_LEN_MAX;
}

/* (P2) The size of a tree is unknown until it arrives.  So fetches without the large slot share one limit, and the
 * fetch that exceeds it is abandoned. */
static void count_small(struct fetch *f, size_t len)
{
	f->small_bytes += len;
	f->link->small_bytes += len;
	if (f->link->small_bytes > FETCH_LEN_MAX && f->n_lacking++ == 0)
		(void)fail_with(&f->why, FAIL_LATER, "too many large trees are arriving at once");
}

static enum fail take_delta(struct fetch *f, struct fetch_want *w, const struct wire_object *o, struct failure *why)
{
	if (oid_is_none(&w->base_id) || !delta_apply(buf_view(&w->base), o->octets, &w->octets))
		return fail_with(why, FAIL_REFUSED, "the delta of object %s is invalid", oid_hex(&o->id).s);
	f->octets += w->octets.len;
	return take_object(f, w, o, why);
}

/* A piece, in the order in which pieces were asked for. */
static enum fail take_piece(struct fetch *f, const struct wire_object *o, struct failure *why)
{
	struct fetch_want *w = &f->wants[f->next_want];

	if (!oid_equal(&o->id, &w->id) || (!o->lacking && o->from != w->octets.len))
		return fail_with(why, FAIL_REFUSED, "object %s was not requested", oid_hex(&o->id).s);
	if (!o->lacking && !fits(f, w, o))
		return fail_with(why, FAIL_REFUSED, "object %s is too long", oid_hex(&o->id).s);
	f->next_want++;
	if (o->lacking && f->n_lacking++ == 0)
		(void)fail_with(&f->why, FAIL_NOTFOUND, "the peer does not have object %s", oid_hex(&o->id).s);
	if (f->phase == FETCH_TREES && !f->has_large_slot && !fetch_is_in_vain(f))
		count_small(f, o->octets.len);
	if (o->lacking || fetch_is_in_vain(f))
		return FAIL_NONE;
	if (o->is_delta)
		return take_delta(f, w, o, why);
	buf_put(&w->octets, o->octets);
	if (f->phase == FETCH_TREES)
		f->octets += o->octets.len;
	if (w->octets.len == o->len)
		return take_object(f, w, o, why);
	if (w->octets.len > o->len || o->octets.len < WIRE_PIECE_MAX) /* (P2): each that is to come is remembered */
		return fail_with(why, FAIL_REFUSED, "object %s arrived in inconsistent pieces", oid_hex(&o->id).s);
	fetch_want(f, &o->id, w->len); /* the rest comes behind what was asked for before */
	w = &f->wants[f->next_want - 1];
	f->wants[f->n_wants - 1].octets = w->octets;
	buf_init(&w->octets, OBJECT_LEN_MAX);
	fetch_ask(f);
	return FAIL_NONE;
}

static int answer_order(const struct fetch *a, const struct fetch *b)
{
	return a->wants[a->next_want].number < b->wants[b->next_want].number ? -1 : 1;
}

/* Who else requests objects over a link. */
static const struct requester {
	uint64_t (*next_answer)(const struct link *l);
	void (*take_answer)(struct link *l, const struct wire_object *o);
} requesters[] = {
	{ bodies_next_answer, bodies_take_answer },
	{ step_transfer_next_answer, step_transfer_take_answer },
	{ copy_check_next_answer, copy_check_take_answer },
};

/* False if no request is older than the fetch's, which has that number. */
static bool take_for_others(struct link *l, const struct wire_object *o, uint64_t oldest)
{
	void (*take)(struct link *l, const struct wire_object *o) = NULL;

	for (size_t i = 0; i < sizeof(requesters) / sizeof(requesters[0]); i++) {
		const uint64_t number = requesters[i].next_answer(l);

		if (number < oldest) {
			oldest = number;
			take = requesters[i].take_answer;
		}
	}
	if (need_is_next(l, oldest))
		take = need_object;
	if (take)
		take(l, o);
	return take != NULL;
}

void fetch_objects(struct link *l, const struct wire_object *o, unsigned n)
{
	for (unsigned i = 0; i < n && !l->over; i++) {
		struct fetch *f = l->asked;
		struct failure why;

		if (take_for_others(l, &o[i], f ? f->wants[f->next_want].number : UINT64_MAX))
			continue;
		if (!f) {
			link_end(l, true, "received objects that were not requested");
			return;
		}
		if (take_piece(f, &o[i], &why) != FAIL_NONE) {
			link_end(l, true, "%s", why.text);
			return;
		}
		DL_DELETE2(l->asked, f, asked_prev, asked_next);
		if (f->next_want == f->asked_want)
			fetch_batch_came(f);
		else /* the rest of a large object comes behind what others have asked for */
			DL_INSERT_INORDER2(l->asked, f, answer_order, asked_prev, asked_next);
	}
	if (l->asked || l->need_asked.first || l->window.asked || l->transfers.asked || l->checks.asked)
		link_owed(l);
}
