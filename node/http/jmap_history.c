#include "node/http/jmap_history.h"

#include "mailbox/history.h"

#include "lib/base/banned.h"

/* A guest's state is a hash, which does not say how old it is, so each commit must be loaded. */
#define GUEST_COMMITS_MAX 5000u /* ours */

struct search {
	struct source trees; /* an expired state is not asked of other nodes */
	const struct acl_person *guest;
	uint64_t modseq;
	struct home *last; /* loaded last; NULL: none */
	unsigned visited;
};

static bool is_too_old(struct search *s, const struct history_commit *c)
{
	return s->guest ? s->visited++ == GUEST_COMMITS_MAX : c->clock < modseq_clock(s->modseq);
}

/* True if the commit has the wanted state, which is then s->last. */
static bool is_wanted_state(struct search *s, const struct history_commit *c)
{
	struct home *h;
	uint64_t state;

	if ((!s->guest && c->clock != modseq_clock(s->modseq)) ||
	    home_load_after(&s->trees, &c->id, s->last, &h, NULL) != FAIL_NONE)
		return false;
	home_unref(&s->last);
	s->last = h;
	if (!s->guest)
		return home_modseq(h) == s->modseq;
	return acl_guest_state(h, &s->trees, s->guest, &state, NULL) == FAIL_NONE && state == s->modseq;
}

static enum fail reach_parents(struct history *history, const struct history_commit *c, struct failure *why)
{
	for (unsigned i = 0; i < c->commit.n_parents; i++) {
		struct history_commit *parent;
		const enum fail f = history_reach(history, &c->commit.parents[i], &parent, why);

		if (f != FAIL_NONE && f != FAIL_NOTFOUND)
			return f;
	}
	return FAIL_NONE;
}

enum fail jmap_history_find(struct objstore *store, const struct oid *head, const struct acl_person *guest,
			    uint64_t modseq, struct home **out, struct failure *why)
{
	struct search s = { .guest = guest, .modseq = modseq };
	struct history history = { .store = store };
	struct history_commit *c;
	enum fail f = history_reach(&history, head, &c, why);
	bool found = false;

	source_blocking(&s.trees, store);
	while (f == FAIL_NONE && !found && (c = history_next(&history)) && !is_too_old(&s, c)) {
		found = is_wanted_state(&s, c);
		if (!found)
			f = reach_parents(&history, c, why);
	}
	if (found && guest)
		f = acl_guest_view(s.last, &s.trees, guest, out, why);
	else if (found)
		*out = home_ref(s.last);
	else if (f == FAIL_NONE)
		f = fail_with(why, FAIL_NOTFOUND, "this state is unknown to this node, or has expired");
	home_unref(&s.last);
	history_finish(&history);
	return f;
}
