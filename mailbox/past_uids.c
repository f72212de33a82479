/* mailbox/past_uids.c - the UIDs that a mailbox has had since an earlier state (past_uids.h).
 *
 * MODSEQs do not order concurrent states, but along each line of ancestors a mailbox's HIGHESTMODSEQ only rises, and it
 * rises whenever the UIDs change.  So the search follows all parents, each to the first state that is not newer than
 * the client's.  One line must end at the client's state.
 *
 * Other lines often break off, since a node fetches only the newest state of a partitioned peer.  A message that has
 * not changed since the client's state was in that state, and no descendant can have gained a lower UID (P2).  So the
 * result is still complete up to such a message.
 *
 * Each state is compared with the one visited before, which is usually its child and differs little.  A UID that the
 * newest state lacks is thus noted at the first state that has it. */
#include "mailbox/past_uids.h"

#include "lib/base/array.h"
#include "lib/base/limits.h"
#include "mailbox/state.h"
#include "mailbox/uid_ranges.h"
#include "mailbox/vanished.h"

#include "lib/base/banned.h"

struct past_uids {
	struct mailbox *newest;
	uint64_t modseq;
	bool has_met_client; /* a visited state has that HIGHESTMODSEQ */
	bool is_incomplete;  /* a line of ancestors could not be followed to its end */

	struct oid commits[PAST_UIDS_COMMITS_MAX]; /* those visited, then the others, depth first */
	unsigned n_commits, n_visited;
	struct home *home;        /* loaded last */
	struct mailbox *compared; /* the last state whose UIDs are noted */
	uint64_t diff_next;       /* where mailbox_diff continues */

	struct uid_range *uids;
	unsigned n_uids, capacity;
	unsigned n_normalized; /* `n_uids` when duplicates were last removed */
};

struct past_uids *past_uids_create(const struct oid *head, struct mailbox *m, uint64_t modseq)
{
	struct past_uids *p = mem_zalloc(sizeof(*p));

	p->newest = mailbox_ref(m);
	p->compared = mailbox_ref(m);
	p->modseq = modseq;
	p->commits[p->n_commits++] = *head;
	return p;
}

void past_uids_destroy(struct past_uids **p)
{
	if (!*p)
		return;
	mailbox_unref(&(*p)->newest);
	mailbox_unref(&(*p)->compared);
	home_unref(&(*p)->home);
	mem_free((*p)->uids);
	mem_free(*p);
	*p = nullptr;
}

static enum fail load_state(struct past_uids *p, struct source *s, const struct oid *commit, struct failure *why)
{
	struct home *h;
	enum fail f;

	if (p->home && oid_equal(home_commit(p->home), commit))
		return FAIL_NONE;
	f = home_load_after(s, commit, p->home, &h, why);
	if (f == FAIL_NONE) {
		home_unref(&p->home);
		p->home = h;
	}
	return f;
}

/* Finds the mailbox in the loaded state; *out is NULL if the state does not have it. */
static enum fail find_mailbox(struct past_uids *p, struct source *s, struct mailbox **out, struct failure *why)
{
	const struct mailbox_info *wanted = &p->newest->info;
	enum fail f = home_find(p->home, s, wanted->name, out, why); /* a search by id may read all mailboxes */

	if (f == FAIL_NOTFOUND || (f == FAIL_NONE && !guid_equal(&(*out)->info.id, &wanted->id)))
		f = home_find_id(p->home, s, &wanted->id, out, why);
	if (f != FAIL_NOTFOUND ||
	    sorted_count(&p->home->unindexed) > 0) /* a mailbox that was not read may be the one */
		return f;
	*out = nullptr;
	return FAIL_NONE;
}

static void note_uid(void *ctx, const struct message *visited, const struct message *compared)
{
	struct past_uids *p = ctx;

	if (compared)
		return;
	if (p->n_uids > 0 && p->uids[p->n_uids - 1].last + 1 == visited->uid) {
		p->uids[p->n_uids - 1].last = visited->uid;
		return;
	}
	ARRAY_RESERVE(p->uids, p->n_uids, p->capacity, 16);
	p->uids[p->n_uids++] = (struct uid_range){ visited->uid, visited->uid };
}

static enum fail note_uids(struct past_uids *p, struct source *s, struct mailbox *m, struct failure *why)
{
	const enum fail f = mailbox_diff(m, p->compared, s, &p->diff_next, note_uid, p, why);

	if (f != FAIL_NONE)
		return f;
	mailbox_unref(&p->compared);
	p->compared = mailbox_ref(m);
	if (p->n_uids > 2 * p->n_normalized) /* each branch can add the same UIDs again */
		p->n_normalized = p->n_uids = uid_ranges_normalize(p->uids, p->n_uids);
	return FAIL_NONE;
}

/* Makes a parent of the commit that is being visited the next one, unless it is listed already. */
static enum fail queue_parent(struct past_uids *p, const struct oid *parent, struct failure *why)
{
	const unsigned next = p->n_visited + 1;

	for (unsigned i = 0; i < p->n_commits; i++)
		if (oid_equal(&p->commits[i], parent))
			return FAIL_NONE;
	if (p->n_commits == PAST_UIDS_COMMITS_MAX)
		return fail_with(why, FAIL_REFUSED, "the client's state is over %u commits old", PAST_UIDS_COMMITS_MAX);
	memmove(p->commits + next + 1, p->commits + next, (p->n_commits - next) * sizeof(*parent));
	p->commits[next] = *parent;
	p->n_commits++;
	return FAIL_NONE;
}

static enum fail queue_parents(struct past_uids *p, struct source *s, struct failure *why)
{
	enum object_type type;
	struct commit commit;
	struct buf octets;
	enum fail f;

	buf_init(&octets, COMMIT_LEN_MAX);
	f = s->read(s, home_commit(p->home), &type, &octets, why);
	if (f == FAIL_NONE)
		f = commit_parse(buf_view(&octets), &commit, why);
	if (f == FAIL_NONE && commit.n_parents == 0 && home_clock(p->home) > 1) /* 1: an account's first state */
		f = fail_with(why, FAIL_NOTFOUND, "history begins after the client's state");
	for (unsigned i = 0; f == FAIL_NONE && i < commit.n_parents; i++)
		f = queue_parent(p, &commit.parents[i], why);
	buf_finish(&octets);
	return f;
}

/* Visits the next commit.  Each step can be repeated after FAIL_AGAIN. */
static enum fail visit(struct past_uids *p, struct source *s, struct failure *why)
{
	struct mailbox *m = nullptr;
	enum fail f = load_state(p, s, &p->commits[p->n_visited], why);

	if (f == FAIL_NONE)
		f = find_mailbox(p, s, &m, why);
	if (f == FAIL_NONE && m)
		f = note_uids(p, s, m, why);
	if (f != FAIL_NONE)
		return f;
	if (m && m->info.highestmodseq == p->modseq)
		p->has_met_client = true;

	/* A merge can revive a deleted mailbox, so a state without it may have ancestors that the client has seen. */
	const uint64_t last_change = m ? m->info.highestmodseq : home_modseq(p->home);

	return last_change > p->modseq ? queue_parents(p, s, why) : FAIL_NONE;
}

static enum fail visit_all(struct past_uids *p, struct source *s, struct failure *why)
{
	while (p->n_visited < p->n_commits) {
		const enum fail f = visit(p, s, why);

		if (f == FAIL_AGAIN)
			return f;
		p->is_incomplete |= f != FAIL_NONE;
		p->diff_next = 0;
		p->n_visited++;
		if (source_is_late(s))
			return fail_with(why, FAIL_AGAIN, "the time slice has ended");
	}
	return p->has_met_client ? FAIL_NONE : fail_with(why, FAIL_NOTFOUND, "no state has the client's HIGHESTMODSEQ");
}

enum fail past_uids_find(struct past_uids *p, struct source *s, struct past_uid_set *out, struct failure *why)
{
	const bool may_be_gone = s->may_be_gone;
	uint32_t complete_to = UID_LAST;
	enum fail f;

	s->may_be_gone = true; /* truncated history is no damage, and is not asked of other nodes */
	f = visit_all(p, s, why);
	s->may_be_gone = may_be_gone;
	if (f == FAIL_NONE && p->is_incomplete)
		f = vanished_uid_assigned_by(p->newest, s, p->modseq, &complete_to, why);
	if (f != FAIL_NONE)
		return f;
	p->n_uids = uid_ranges_normalize(p->uids, p->n_uids);
	*out = (struct past_uid_set){ p->uids, p->n_uids, complete_to };
	return FAIL_NONE;
}
