/* tests/merge/forms.c - stored forms in random histories (forms.h). */
#include "forms.h"

#include <stdio.h>

#include "../unit/seal_help.h"
#include "mailbox/forms.h"
#include "mailbox/state.h"

#include "lib/base/banned.h"

#define CUTS 3u /* ways to cut a message, as different versions might */
#define KEYS 3u

static uint32_t below(struct world *w, uint32_t n)
{
	return (uint32_t)rng_below(&w->form_rng.rng, n);
}

/* Keys. ------------------------------------------------------------------------------------------------------------ */

void forms_enable_sealing(struct world *w)
{
	w->memory.source.keys = w->keys = seal_keys_create();
	for (uint8_t n = 1; n <= KEYS; n++) {
		const struct age_key secret = test_secret(n);

		seal_keys_add(w->keys, &secret);
	}
}

struct op *forms_key_op(struct world *w)
{
	return op_set_key((uint8_t)below(w, KEYS + 1));
}

static struct seal_state state_of(struct world *w, const struct home *h)
{
	struct seal_state state = { 0 };

	if (seal_read_state(h, &w->memory.source, &state, NULL) != FAIL_NONE)
		BREAK(w, "the current key cannot be read");
	return state;
}

/* Returns NULL if the account is not sealed. */
static const struct age_key *current_key(struct world *w, const struct home *h, struct age_key *room)
{
	return seal_current_key(h, &w->memory.source, room, NULL) == FAIL_NONE ? room : NULL;
}

/* Messages. -------------------------------------------------------------------------------------------------------- */

/* Also seals it, unless `public` is NULL. */
static struct parts *cut(struct world *w, struct view message, const struct age_key *public)
{
	struct parts *plain = parts_create(message, &(struct parts_range){ .len = 1 + below(w, CUTS) }, 1), *sealed;

	if (!public)
		return plain;
	sealed = parts_seal(plain, public, &w->form_rng.rng);
	parts_unref(&plain);
	return sealed;
}

void forms_cut_some(struct world *w, unsigned i, struct op *op)
{
	struct age_key room;
	const struct age_key *public = current_key(w, w->nodes[i], &room);

	for (struct op_message *m = op->messages; m < op->messages + op->n_messages; m++)
		if (public || below(w, 4) == 0)
			m->parts = cut(w, view_of(m->blob->at, m->blob->len), public);
}

/* Entries. --------------------------------------------------------------------------------------------------------- */

enum entry_place { SHOWN, DELETED, PENDING };

struct entries {
	struct entry {
		struct guid mailbox;
		bool mailbox_deleted;
		enum entry_place place;
		struct message m; /* its views are not used */
	} *at;
	size_t n;
};

static void add_entry(struct entries *all, const struct entry *e)
{
	if (e->m.size == 0)
		return;
	if (all->n % 64 == 0)
		all->at = mem_grow(all->at, all->n + 64, sizeof(*e));
	all->at[all->n++] = *e;
}

static void list_mailbox(struct world *w, struct mailbox *m, bool mailbox_deleted, struct entries *all)
{
	struct entry e = { mailbox_info(m)->id, mailbox_deleted };
	const struct pending *pending = NULL;
	struct mailbox_cursor c;

	for (e.place = SHOWN; e.place <= DELETED; e.place++) {
		mailbox_seek_uid(e.place == SHOWN ? m : deleted_of(w, m), 1, &c);
		while (mailbox_next(&c, &w->memory.source, &e.m, NULL, NULL) == FAIL_NONE)
			add_entry(all, &e);
	}
	if (mailbox_pending(m, &w->memory.source, &pending, NULL) != FAIL_NONE)
		BREAK(w, "pending messages cannot be read");
	for (size_t i = 0; pending && i < pending->n; i++) {
		pending_message(&pending->at[i], &e.m);
		add_entry(all, &e);
	}
}

/* The caller frees the array. */
static struct entries list_entries(struct world *w, struct home *h)
{
	struct deleted_mailboxes *deleted = NULL;
	struct entries all = { 0 };
	struct mailbox *m;
	int64_t time;

	for (unsigned i = 0; i < home_mailboxes(h, ONLY_MAIL); i++)
		if (home_mailbox(h, &w->memory.source, i, &m, NULL) == FAIL_NONE)
			list_mailbox(w, m, false, &all);
	if (home_deleted(h, &w->memory.source, &deleted, NULL) != FAIL_NONE)
		BREAK(w, "deleted mailboxes cannot be read");
	for (unsigned i = 0; i < deleted_mailboxes_count(deleted); i++)
		if (deleted_mailbox(deleted, i, &w->memory.source, &m, &time, NULL) == FAIL_NONE)
			list_mailbox(w, m, true, &all);
	deleted_mailboxes_destroy(&deleted);
	return all;
}

static void read_content(struct world *w, const struct message *m, struct buf *out)
{
	struct oid id;

	buf_init(out, OBJECT_LEN_MAX);
	if (content_read(&w->memory.source, message_stored(m), out, NULL) != FAIL_NONE)
		BREAK(w, "the stored form of UID %u cannot be read", m->uid);
	id = object_id(OBJECT_BLOB, buf_view(out));
	if (!oid_equal(&id, &m->blob) || out->len != m->size)
		BREAK(w, "the stored form of UID %u is that of another message", m->uid);
}

/* The op. ---------------------------------------------------------------------------------------------------------- */

void forms_fill_store(struct world *w, unsigned i, struct op *op)
{
	static struct uid_range everything = { 1, UID_LAST };
	struct entries all = list_entries(w, w->nodes[i]);
	const struct home *known = w->nodes[i];
	const struct age_key *public;
	struct age_key room;

	if (w->keys && below(w, 4) == 0) { /* forms for another state's key */
		known = w->nodes[below(w, w->n_nodes)];
		op->on = below(w, 2);
	}
	public = current_key(w, known, &room);
	if (all.n > 0)
		op->mailbox = all.at[below(w, (uint32_t)all.n)].mailbox;
	op->uids = &everything;
	op->n_uids = 1;
	for (const struct entry *e = all.at; all.n && e < all.at + all.n; e++) {
		struct buf content;

		if (!guid_equal(&e->mailbox, &op->mailbox) || below(w, 3) == 0)
			continue;
		read_content(w, &e->m, &content);
		if (!public && message_is_sealed(&e->m) && below(w, 2))
			op_add_whole_form(op, blob_create(buf_view(&content)));
		else
			op_add_form(op, &e->m.blob, cut(w, buf_view(&content), public));
		buf_finish(&content);
	}
	mem_free(all.at);
}

/* True if the op replaces the form of `m` by that of `offered`, in an account whose current key is `key`. */
static bool is_taken(const struct op *op, const struct message *m, const struct message *offered,
		     const struct seal_key_id *key)
{
	if (op->on)
		return true;
	if (!seal_key_id_equal(&offered->key, key))
		return false;
	if (message_is_sealed(offered) || message_is_sealed(m))
		return message_is_sealed(offered) != message_is_sealed(m);
	return oid_is_none(&m->parts);
}

/* Returns the entry as it must be after the op. */
static struct message entry_after(const struct op *op, const struct entry *e, const struct seal_key_id *key)
{
	for (unsigned i = 0; i < op->n_forms && guid_equal(&e->mailbox, &op->mailbox); i++) {
		const struct parts *parts = op->forms[i].parts;
		struct message offered = e->m;

		if (!oid_equal(&op->forms[i].blob, &e->m.blob))
			continue;
		offered.parts = parts ? parts->id : (struct oid){ 0 };
		offered.key = parts ? parts->key : (struct seal_key_id){ 0 };
		return is_taken(op, &e->m, &offered, key) ? offered : e->m;
	}
	return e->m;
}

static void note_difference(void *w, const struct message *was, const struct message *is)
{
	BREAK((struct world *)w, "clients are told of UID %u after a change of form", (was ? was : is)->uid);
}

void forms_check_store(struct world *w, const struct op *op, struct home *was, struct home *is)
{
	struct entries before = list_entries(w, was), after = list_entries(w, is);
	const struct seal_key_id key = state_of(w, was).key;
	struct mailbox *a, *b;
	uint64_t next = 0;

	for (size_t i = 0; i < before.n && before.n == after.n; i++) {
		const struct message *x = &before.at[i].m, *y = &after.at[i].m;
		const struct message wanted = entry_after(op, &before.at[i], &key);

		if (x->uid != y->uid || x->modseq != y->modseq || !oid_equal(&x->blob, &y->blob) ||
		    !oid_equal(&wanted.parts, &y->parts) || !seal_key_id_equal(&wanted.key, &y->key))
			BREAK(w, "store made the wrong entry of UID %u", x->uid);
	}
	if (before.n != after.n)
		BREAK(w, "store changed the number of entries");
	if (home_find_id(was, &w->memory.source, &op->mailbox, &a, NULL) == FAIL_NONE &&
	    (home_find_id(is, &w->memory.source, &op->mailbox, &b, NULL) != FAIL_NONE ||
	     mailbox_diff(a, b, &w->memory.source, &next, note_difference, w, NULL) != FAIL_NONE ||
	     mailbox_info(a)->highestmodseq != mailbox_info(b)->highestmodseq))
		BREAK(w, "store changed a HIGHESTMODSEQ");
	mem_free(before.at);
	mem_free(after.at);
}

/* Merges. ---------------------------------------------------------------------------------------------------------- */

/* True if the side's entry has become the result's.  A guid that a mailbox has twice is matched only by UID. */
static bool has_become(const struct entry *side, const struct entry *result)
{
	return side->m.uid == result->m.uid && guid_equal(&side->mailbox, &result->mailbox) && !side->mailbox_deleted &&
	       !result->mailbox_deleted && guid_equal(&side->m.guid, &result->m.guid) &&
	       oid_equal(&side->m.blob, &result->m.blob) && (side->place == result->place || result->place == DELETED);
}

/* Returns the form's place in the table of J5, 0 for the best. */
static unsigned place_of(const struct message *m, const struct seal_key_id *key)
{
	const unsigned if_plain = oid_is_none(&m->parts);

	if (seal_key_id_is_none(key))
		return message_is_sealed(m) ? 2 : if_plain;
	return message_is_sealed(m) ? !seal_key_id_equal(&m->key, key) : 2 + if_plain;
}

static bool is_worse(const struct message *a, const struct message *b, const struct seal_key_id *key)
{
	if (place_of(a, key) != place_of(b, key))
		return place_of(a, key) > place_of(b, key);
	return memcmp(a->parts.at, b->parts.at, OID_LEN) > 0;
}

static bool is_only_one(const struct entries *all, const struct entry *of)
{
	size_t n = 0;

	for (size_t i = 0; i < all->n; i++)
		n += guid_equal(&all->at[i].m.guid, &of->m.guid);
	return n == 1;
}

/* A deleted entry is looked at only while the mailbox does not have its guid: the side's message may be that one. */
static void check_form(struct world *w, const struct entries *joined, const struct entry *e, const struct entries *side,
		       const struct seal_key_id *key)
{
	for (size_t i = 0; i < side->n; i++) {
		const struct entry *had = &side->at[i];

		if (has_become(had, e) && is_worse(&e->m, &had->m, key) &&
		    (e->place == SHOWN || (is_only_one(side, had) && is_only_one(joined, e))))
			BREAK(w, "J5: UID %u (%02x%02x) lost the better form", e->m.uid, e->m.guid.at[0],
			      e->m.guid.at[1]);
	}
}

void forms_check_join(struct world *w, struct home *joined, struct home *x, struct home *y)
{
	struct entries all = list_entries(w, joined), sides[2] = { list_entries(w, x), list_entries(w, y) };
	const struct seal_state state = state_of(w, joined), of_x = state_of(w, x), of_y = state_of(w, y);
	const bool is_new = joined != x && joined != y;

	if (!seal_key_id_equal(&state.key, stamp_is_newer(of_x.stamp, of_y.stamp) ? &of_x.key : &of_y.key))
		BREAK(w, "a merge does not have the newer key");
	for (size_t i = 0; i < all.n && is_new; i++) {
		struct buf content;

		read_content(w, &all.at[i].m, &content);
		buf_finish(&content);
		check_form(w, &all, &all.at[i], &sides[0], &state.key);
		check_form(w, &all, &all.at[i], &sides[1], &state.key);
	}
	mem_free(all.at);
	mem_free(sides[0].at);
	mem_free(sides[1].at);
}
