/* replicate/verify_walk.c - one slice of the verification of an account (verify_walk.h). */
#include "replicate/verify_walk.h"

#include "lib/base/limits.h"
#include "mailbox/account_ref.h"
#include "mailbox/presence.h"
#include "mailbox/tree.h"
#include "objstore/cold.h"
#include "objstore/promise.h"
#include "replicate/account_copy.h"
#include "replicate/peers.h"

#include "lib/base/banned.h"

#define OBJECT_COST    4096        /* bytes that each read counts for, besides its length */
#define REMEMBERED_MIN (64u << 10) /* bytes: a smaller message on the disk is read again when its leaf tree changes */
#define LACKING_MAX    256u        /* objects that end a slice */
#define DEPTH_MAX      32u         /* far more than any account has */

static void remember(struct verify_slice *s, const struct oid *id)
{
	(void)oid_set_add(s->verified, id, NULL);
	s->has_progress = true;
}

static void note_lacking(void *slice, const struct oid *id, enum object_type type, enum presence presence)
{
	struct verify_slice *s = slice;

	(void)type;
	oid_list_add(presence == PRESENCE_PROMISED ? &s->absent : &s->lacking, id);
}

/* A tree with an absent body is walked in each slice, so all messages of a partial account are remembered. */
static enum copy_verdict verify_message(struct verify_slice *s, const struct message *m)
{
	const struct presence_probe probe = { s->store, s->is_partial, note_lacking, s };
	enum presence presence;
	const enum fail f = presence_verify(&probe, m, &presence, NULL);

	if (f == FAIL_NONE && presence == PRESENCE_PROMISED) {
		if (!oid_is_none(&m->parts))
			oid_list_add(&s->absent, &m->blob);
		return VERDICT_INCOMPLETE;
	}
	s->budget -= OBJECT_COST + (int64_t)m->size;
	if (f != FAIL_NONE || presence != PRESENCE_HERE)
		return VERDICT_DAMAGED;
	if (m->size >= REMEMBERED_MIN || s->is_partial || objstore_has_bucket(s->store))
		remember(s, message_stored(m));
	return VERDICT_INTACT;
}

static bool read_object(struct verify_slice *s, const struct oid *id, struct buf *out)
{
	s->budget -= OBJECT_COST;
	if (objstore_read(s->store, id, NULL, out, NULL) == FAIL_NONE)
		return true;
	oid_list_add(&s->lacking, id);
	return false;
}

static bool must_pause(const struct verify_slice *s)
{
	return (s->budget <= 0 && s->has_progress) || s->lacking.n >= LACKING_MAX;
}

/* NOLINTNEXTLINE(misc-no-recursion): DEPTH_MAX bounds it */
static enum copy_verdict verify_tree(struct verify_slice *s, const struct oid *id, unsigned depth)
{
	enum copy_verdict worst = VERDICT_INTACT;
	struct tree_entry e;
	struct buf bytes;
	bool bad = false;

	buf_init(&bytes, OBJECT_LEN_MAX);
	if (depth > DEPTH_MAX || !read_object(s, id, &bytes))
		worst = VERDICT_DAMAGED;
	for (struct view rest = buf_view(&bytes); s->absent.n <= COPIES_ABSENT_MAX && tree_next(&rest, &e, &bad);) {
		enum copy_verdict verdict;
		struct message m;

		if (oid_set_find(s->verified, &e.id))
			continue;
		if (must_pause(s))
			verdict = VERDICT_READING;
		else if (depth > 0 && leaf_entry_parse(&e, &m))
			verdict = verify_message(s, &m);
		else if (e.is_tree)
			verdict = verify_tree(s, &e.id, depth + 1);
		else /* a record, or its attachment, which may be large */
			verdict = verify_message(s, &(struct message){ .blob = e.id, .size = REMEMBERED_MIN });
		worst = verdict > worst ? verdict : worst;
	}
	buf_finish(&bytes);
	if (worst == VERDICT_INTACT)
		remember(s, id);
	return worst;
}

static enum copy_verdict verify_commit(struct verify_slice *s, const struct oid *id)
{
	enum copy_verdict verdict = VERDICT_DAMAGED;
	struct commit commit;
	struct buf bytes;

	buf_init(&bytes, COMMIT_LEN_MAX);
	if (read_object(s, id, &bytes) && commit_parse(buf_view(&bytes), &commit, NULL) == FAIL_NONE) {
		if (oid_set_find(s->verified, &commit.tree))
			verdict = VERDICT_INTACT;
		else
			verdict = s->budget > 0 ? verify_tree(s, &commit.tree, 0) : VERDICT_READING;
	}
	buf_finish(&bytes);
	return verdict;
}

enum copy_verdict verify_walk(struct verify_slice *s, struct view user)
{
	enum copy_verdict verdict = VERDICT_INCOMPLETE;
	struct oid head;

	if (!account_pin_head(s->store, user, PIN_REQUEST, &head))
		return verdict;
	s->has_progress = false;
	s->is_partial = peers_is_partial(s->store, user);
	if (!objstore_is_promisor(s->store) && (!s->is_partial || s->reads_partial)) {
		verdict = verify_commit(s, &head);
		s->is_finished = verdict < VERDICT_READING;
	}
	objstore_unpin(s->store, &head, PIN_REQUEST);
	if (verdict != VERDICT_INCOMPLETE || s->absent.n > COPIES_ABSENT_MAX)
		oid_list_finish(&s->absent);
	return s->is_partial && verdict == VERDICT_INTACT ? VERDICT_INCOMPLETE : verdict;
}
