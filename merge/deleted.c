/* merge/deleted.c - merges the deleted mail of two sides (docs/internals/merge.md, "Deleted mail").
 *
 * (E1) An entry on one side only is dropped if the other side has seen its deletion: there it expired or was undeleted.
 * (E2) Of two entries for the same UID or mailbox, the one with the newer stamp is kept.
 * (E3) An entry gets the merge's MODSEQ if the other side still showed the message.
 * (E4) If a UID vanishes in the merge without an entry, the entries are complete only from the merge on.
 * (E5) An entry takes the better stored form of the other side's entry, or of the message that it still showed.
 * (E6) The result also says since when every message that left has an entry, which E4 does not
 * affect. */
#include "lib/base/array.h"
#include "lib/base/limits.h"
#include "mailbox/parts.h"
#include "merge/join.h"

#include "lib/base/banned.h"

struct burying {
	struct join *join;
	const struct group *group;
	unsigned base;
	struct mailbox_deleted mail; /* of the result */
	uint64_t untraced;           /* (E6) */
	struct edit *edits;
	size_t n, room;
	enum fail fail; /* the worst result of a read */
	struct failure *why;
};

static void add_edit(struct burying *b, uint32_t uid, const struct message *m)
{
	struct edit e = { .uid = uid };
	struct buf name;

	if (m) {
		buf_init(&name, TREE_LEN_MAX);
		message_put_again(&name, m);
		e.name = arena_copy(&b->join->arena, buf_view(&name));
		e.blob = *message_stored(m);
		buf_finish(&name);
	}
	ARRAY_RESERVE(b->edits, b->n, b->room, 64);
	b->edits[b->n++] = e;
}

/* True if the clients of `side` see a message with this UID. */
static bool is_shown(struct burying *b, unsigned side, uint32_t uid, struct message *out)
{
	struct mailbox *m = b->group->own[side];
	enum fail f = m ? mailbox_message(m, b->join->source, uid, out, b->why) : FAIL_NOTFOUND;

	if (f != FAIL_NOTFOUND)
		b->fail = join_worse(b->fail, f);
	return f == FAIL_NONE;
}

static void raise(uint64_t *a, uint64_t b)
{
	if (b > *a)
		*a = b;
}

/* (E1) A side that still has the message has not seen its deletion, but another change with that stamp. */
static bool has_expired_on(struct burying *b, unsigned side, const struct message *entry)
{
	struct message shown;

	return seen_has(&b->join->seen[side], entry->deleted) &&
	       !(is_shown(b, side, entry->uid, &shown) && guid_equal(&shown.guid, &entry->guid));
}

static void join_single(struct burying *b, const struct message *m, unsigned side)
{
	struct message changed = *m, shown;

	if (has_expired_on(b, !side, m)) {
		raise(&b->mail.since, m->modseq);
		if (side == b->base) {
			b->mail.octets -= m->size;
			add_edit(b, m->uid, NULL);
		}
		return;
	}
	if (is_shown(b, !side, m->uid, &shown)) {
		changed.modseq = b->join->next->modseq; /* E3 */
		join_form(b->join, &changed, &shown);   /* E5 */
	}
	if (side != b->base)
		b->mail.octets += m->size;
	if (side != b->base || changed.modseq != m->modseq)
		add_edit(b, m->uid, &changed);
}

/* True if `a` was deleted later.  Equal stamps mean the same change, unless a lane was reused: the blob id then
 * decides. */
static bool is_newer(const struct message *a, const struct message *b)
{
	if (!stamp_equal(a->deleted, b->deleted))
		return stamp_is_newer(a->deleted, b->deleted);
	return memcmp(a->blob.at, b->blob.at, OID_LEN) > 0;
}

/* Merges the entries of one UID; `ours` is from the base side. */
static void join_one(void *ctx, const struct message *ours, const struct message *theirs)
{
	struct burying *b = ctx;
	struct message m;

	if (!ours || !theirs) {
		join_single(b, ours ? ours : theirs, ours ? b->base : !b->base);
		return;
	}
	m = is_newer(theirs, ours) ? *theirs : *ours; /* E2 */
	join_form(b->join, &m, ours);                 /* E5 */
	join_form(b->join, &m, theirs);
	raise(&m.modseq, ours->modseq);
	raise(&m.modseq, theirs->modseq);
	b->mail.octets += m.size - ours->size;
	if (m.modseq != ours->modseq || is_newer(theirs, ours) || !oid_equal(&m.parts, &ours->parts))
		add_edit(b, m.uid, &m);
}

static enum fail read_deleted(struct join *j, const struct group *g, struct node *top[2], struct failure *why)
{
	unsigned height = 1;
	enum fail worst = FAIL_NONE;

	for (unsigned s = 0; s < 2; s++) {
		struct mailbox *own = g->own[s], *deleted = NULL;
		enum fail f = own ? mailbox_deleted(own, j->source, &deleted, why) : FAIL_NONE;

		if (f != FAIL_NONE && worst != FAIL_AGAIN)
			worst = f;
		if (deleted)
			top[s] = deleted->top;
		if (deleted && deleted->top->height > height)
			height = deleted->top->height;
	}
	for (unsigned s = 0; s < 2 && worst == FAIL_NONE; s++)
		top[s] = top[s] ? node_raise(top[s], height) : node_create(height);
	return worst;
}

enum fail join_diff_deleted(struct join *j, const struct group *g, unsigned first,
			    void (*each)(void *ctx, const struct message *a, const struct message *b), void *ctx,
			    struct failure *why)
{
	struct tree_diff reading = { .source = j->source };
	struct tree_diff d = { .each = each, .ctx = ctx, .source = j->source, .exact = true };
	struct node *top[2] = { NULL, NULL };
	enum fail f = read_deleted(j, g, top, why);

	if (f != FAIL_NONE) /* `top` is only borrowed then */
		return f;
	f = node_diff(&reading, top[first], top[!first], 0, why);
	if (f == FAIL_NONE)
		do /* everything is in memory, but node_diff yields when its time slice ends */
			f = node_diff(&d, top[first], top[!first], 0, why);
		while (f == FAIL_AGAIN);
	node_unref(&top[0]);
	node_unref(&top[1]);
	return f;
}

/* Merges `since` and `oldest` of both sides.  A side that deleted the mailbox, or records no deleted mail, has no
 * tombstones up to its newest state. */
static void join_facts(struct burying *b)
{
	struct stamp created = b->group->own[b->base]->created;

	for (unsigned s = 0; s < 2; s++) {
		const struct mailbox *own = b->group->own[s];
		const struct mailbox_deleted *mail = own ? &own->info.deleted_mail : NULL;

		if (!own && seen_has(&b->join->seen[s], created))
			raise(&b->untraced, b->join->sides[s]->modseq);
		if (!own)
			continue;
		raise(&b->untraced, mail->since ? deleted_mail_untraced(mail) : own->info.highestmodseq);
		raise(&b->mail.since, mail->since ? mail->since : own->info.highestmodseq);
		if (mail->oldest && (b->mail.oldest == 0 || mail->oldest < b->mail.oldest))
			b->mail.oldest = mail->oldest;
	}
	raise(&b->mail.since, b->untraced);
}

/* (E4) Advances `since` if a UID vanished without an entry. */
static enum fail look_for_nameless(struct burying *b, struct mailbox *m, struct failure *why)
{
	struct mailbox *deleted;
	enum fail f = mailbox_deleted(m, b->join->source, &deleted, why);

	for (size_t i = 0; i < b->group->n_left && f == FAIL_NONE; i++) {
		struct message msg;

		f = mailbox_message(deleted, b->join->source, b->group->left[i], &msg, why);
		if (f == FAIL_NOTFOUND) {
			m->info.deleted_mail.since = b->join->next->modseq;
			return FAIL_NONE;
		}
	}
	return f;
}

bool join_keeps_deleted(const struct group *g)
{
	return (g->own[0] && g->own[0]->info.deleted_mail.since) || (g->own[1] && g->own[1]->info.deleted_mail.since);
}

enum fail join_deleted(struct join *j, const struct group *g, unsigned base, struct mailbox *m, struct failure *why)
{
	struct burying b = { .join = j, .group = g, .base = base, .mail = m->info.deleted_mail, .why = why };
	enum fail f;

	if (!join_keeps_deleted(g) && !mailbox_has_had_mail(m))
		return FAIL_NONE;
	join_facts(&b);
	f = join_diff_deleted(j, g, base, join_one, &b, why);
	if (f == FAIL_NONE)
		f = b.fail;
	if (f == FAIL_NONE && b.n)
		f = mailbox_edit_deleted(m, b.edits, b.n, j->source, j->change, why);
	if (f == FAIL_NONE) {
		m->info.deleted_mail = b.mail;
		f = look_for_nameless(&b, m, why);
	}
	m->info.deleted_mail.untraced = b.untraced < m->info.deleted_mail.since ? b.untraced : 0;
	if (f == FAIL_NONE && m->deleted && !m->deleted->top->present)
		m->info.deleted_mail.oldest = 0;
	mem_free(b.edits);
	return f;
}

/* Mailboxes. ------------------------------------------------------------------------------------------------------- */

/* Copies the entries of `side` whose deletion the other side has not seen, or for which it has no newer entry. */
static void take_mailboxes(const struct join *j, struct deleted_mailboxes *const of[2], unsigned side,
			   struct deleted_mailboxes *out)
{
	for (unsigned i = 0; of[side] && i < of[side]->n; i++) {
		const struct deleted_mailbox *m = &of[side]->at[i];
		const struct deleted_mailbox *other = of[!side] ? deleted_mailboxes_find(of[!side], &m->id) : NULL;

		if (other ? !stamp_is_newer(other->deleted, m->deleted) : !seen_has(&j->seen[!side], m->deleted))
			deleted_mailboxes_put(out, m);
	}
}

/* E5 for two entries of one deletion whose trees differ: the op `store` has raised the HIGHESTMODSEQ of its side. */
static enum fail prefer_converted(struct join *j, struct deleted_mailboxes *const of[2], struct deleted_mailboxes *out,
				  struct failure *why)
{
	enum fail f = FAIL_NONE;

	for (unsigned i = 0; of[0] && of[1] && i < of[0]->n && f == FAIL_NONE; i++) {
		const struct deleted_mailbox *a = &of[0]->at[i], *b = deleted_mailboxes_find(of[1], &a->id);
		struct mailbox *m[2];
		int64_t time;

		if (!b || oid_equal(&a->tree, &b->tree) || !stamp_equal(a->deleted, b->deleted))
			continue;
		f = deleted_mailbox(of[0], i, j->source, &m[0], &time, why);
		if (f == FAIL_NONE)
			f = deleted_mailbox(of[1], (unsigned)(b - of[1]->at), j->source, &m[1], &time, why);
		if (f == FAIL_NONE)
			deleted_mailboxes_put(out, m[0]->info.highestmodseq > m[1]->info.highestmodseq ? a : b);
	}
	return f;
}

enum fail join_deleted_mailboxes(struct join *j, const struct home_table *const of[2], struct failure *why)
{
	struct deleted_mailboxes *sides[2] = { NULL, NULL }, *next = deleted_mailboxes_create();
	enum fail worst = FAIL_NONE;

	for (unsigned s = 0; s < 2; s++) {
		enum fail f = of[s] ? deleted_mailboxes_read(j->source, &of[s]->tree, &sides[s], why) : FAIL_NONE;

		worst = join_worse(worst, f);
	}
	if (worst == FAIL_NONE) {
		take_mailboxes(j, sides, 0, next);
		take_mailboxes(j, sides, 1, next);
		worst = prefer_converted(j, sides, next, why);
	}
	if (worst == FAIL_NONE) {
		while (next->n > DELETED_MAILBOXES_MAX)
			deleted_mailboxes_remove_oldest(next);
		worst = home_put_deleted(j->next, next, j->change, why);
	}
	deleted_mailboxes_destroy(&sides[0]);
	deleted_mailboxes_destroy(&sides[1]);
	deleted_mailboxes_destroy(&next);
	return worst;
}
