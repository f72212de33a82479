#include "node/push/announce.h"

#include "mailbox/history.h"
#include "mailbox/users/placement.h"
#include "replicate/cluster/election.h"
#include "replicate/gossip.h"

#include "lib/base/banned.h"

#define COMMITS_MAX 4096u /* examined at once; ours */
#define PENDING_MS  1000  /* between two checks for (A6) */

/* Claims. ---------------------------------------------------------------------------------------------------------- */

struct claim_subject {
	uint8_t at[OID_LEN + 4]; /* a hash of the user's name; the lane, big-endian */
};

static struct claim_subject subject_of(struct view user, uint32_t lane)
{
	const struct oid sum = object_id(OBJECT_BLOB, user);
	struct claim_subject s;

	memcpy(s.at, sum.at, OID_LEN);
	for (unsigned i = 0; i < 4; i++)
		s.at[OID_LEN + i] = (uint8_t)(lane >> (24 - 8 * i));
	return s;
}

static void claim(const struct announcing *account, uint32_t lane, uint64_t clock)
{
	const struct claim_subject subject = subject_of(account->user, lane);
	const int64_t now_s = clock_unix_s(account->node->clock);
	const struct fact fact = { .kind = FACT_PUSHED,
				   .subject = view_of(subject.at, sizeof(subject.at)),
				   .rank = clock,
				   .until_s = now_s + 2 * (int64_t)ANNOUNCE_AGE_S };

	(void)facts_note(account->node->facts, &fact, now_s);
}

static void raise_claimed(struct announcer *a, uint32_t lane, uint64_t clock)
{
	if (clock > lanes_get(&a->claimed, lane))
		lanes_set(&a->claimed, lane, clock);
}

static void read_claims(struct announcer *a, const struct announcing *account)
{
	const struct lanes *seen = home_seen(account->head);
	const int64_t now_s = clock_unix_s(account->node->clock);

	for (unsigned i = 0; i < seen->n; i++) {
		const struct claim_subject subject = subject_of(account->user, seen->at[i].lane);
		struct known_fact known;

		raise_claimed(a, seen->at[i].lane, account->start_clock);
		if (facts_find(account->node->facts, FACT_PUSHED, view_of(subject.at, sizeof(subject.at)), now_s,
			       &known))
			raise_claimed(a, seen->at[i].lane, known.rank);
	}
}

/* What is due. ----------------------------------------------------------------------------------------------------- */

struct node_position {
	uint32_t lane;
	int64_t takeover_delay_ms;
};

static bool is_holder(const struct election *e, const struct election_candidate *c, const void *user)
{
	return !c->node.left && c->node.n_grants == 0 &&
	       placement_role(e->directory, &c->node.id, *(const struct view *)user) == PLACEMENT_HOLDER;
}

static struct node_position place_of(struct node *n, struct view user)
{
	struct election e = { .host = n->host, .directory = node_directory(n) };
	const int64_t rank = cluster_rank(&e, is_holder, &user);
	const struct node_position place = { directory_lane(e.directory, &n->id), (rank + 1) * ANNOUNCE_TAKEOVER_MS };

	directory_unref(&e.directory);
	return place;
}

/* Finds the lanes whose unclaimed changes this node may claim now, with their newest clocks. */
static void find_due(const struct announcer *a, const struct lanes *seen, uint32_t own_lane, int64_t now_ms,
		     struct lanes *due)
{
	for (unsigned i = 0; i < seen->n; i++) {
		const struct lane_number *newest = &seen->at[i];
		const uint64_t claimed = lanes_get(&a->claimed, newest->lane);
		const bool is_abandoned = lanes_get(&a->awaited, newest->lane) > claimed && now_ms >= a->takeover_ms;

		if (newest->number > claimed && (newest->lane == own_lane || is_abandoned))
			lanes_set(due, newest->lane, newest->number);
	}
}

/* (A3) The delay starts anew whenever the awaited changes are claimed, so a busy node is not taken for a dead one. */
static int64_t plan_takeover(struct announcer *a, const struct lanes *seen, int64_t takeover_ms)
{
	if (lanes_cover(&a->claimed, seen))
		return INT64_MAX;
	if (lanes_cover(&a->claimed, &a->awaited)) {
		lanes_finish(&a->awaited);
		lanes_copy(&a->awaited, seen);
		a->takeover_ms = takeover_ms;
	}
	return a->takeover_ms;
}

/* Examining the commits. ------------------------------------------------------------------------------------------- */

struct examining {
	const struct announcing *account;
	struct announcement found;
	struct home *before; /* the delivery under examination */
	bool is_news, is_pending;
};

static bool is_silent(enum special_use use)
{
	return use == SPECIAL_JUNK || use == SPECIAL_TRASH || use == SPECIAL_DRAFTS || use == SPECIAL_SENT;
}

/* A Sieve script may have marked the message as read.  A pending message is not counted until it has its UID. */
static void examine_mailbox(void *ctx, struct mailbox *m)
{
	struct examining *e = ctx;
	const struct mailbox_info *info = mailbox_info(m);
	struct mailbox *other = NULL;

	if (is_silent(info->special_use))
		return;
	if (home_find_id(mailbox_has_pending(m) ? e->account->head : e->before, e->account->source, &info->id, &other,
			 NULL) != FAIL_NONE)
		other = NULL;
	if (!mailbox_has_pending(m))
		e->is_news |= info->unseen > (other ? mailbox_info(other)->unseen : 0);
	else if (other && mailbox_has_pending(other))
		e->is_pending = true;
	else
		e->is_news |= other && mailbox_info(other)->unseen > 0;
}

static enum fail examine_delivery(struct examining *e, const struct history_commit *c, struct failure *why)
{
	struct source *source = e->account->source;
	struct home *after = NULL;
	enum fail f = home_load_after(source, &c->id, e->account->head, &after, why);

	if (f == FAIL_NONE)
		f = home_load_after(source, &c->commit.parents[0], after, &e->before, why);
	if (f == FAIL_NONE)
		f = home_changed(after, e->before, ONLY_MAIL, source, examine_mailbox, e, why);
	if (e->is_news)
		e->found.delivery_clock = c->clock;
	home_unref(&e->before);
	home_unref(&after);
	return f;
}

static enum fail examine_commit(struct examining *e, const struct history_commit *c, struct failure *why)
{
	if (c->time <= clock_unix_s(e->account->node->clock) - ANNOUNCE_AGE_S) /* (A4) */
		return FAIL_NONE;
	if (e->found.change_clock == 0)
		e->found.change_clock = c->clock;
	if (c->commit.n_parents == 0 || view_search(c->commit.message, 0, VIEW("\nOp: deliver\n")) == SIZE_MAX)
		return FAIL_NONE;
	return examine_delivery(e, c, why);
}

/* Walks the history, newest first, until it finds a delivery to announce, or no due change is left. */
static enum fail examine(struct examining *e, const struct lanes *claimed, const struct lanes *due, struct failure *why)
{
	struct history history = { .store = e->account->node->store };
	struct history_commit *c, *parent;
	uint64_t oldest = UINT64_MAX;
	enum fail f = history_reach(&history, home_commit(e->account->head), &c, why);

	for (unsigned i = 0; i < due->n; i++)
		if (lanes_get(claimed, due->at[i].lane) < oldest)
			oldest = lanes_get(claimed, due->at[i].lane);
	for (unsigned n = 0; f == FAIL_NONE && !e->is_news && n < COMMITS_MAX; n++) {
		c = history_next(&history);
		if (!c || c->clock <= oldest)
			break;
		if (lane_is_valid(c->lane) && lanes_get(due, (uint32_t)c->lane) > 0 &&
		    c->clock > lanes_get(claimed, (uint32_t)c->lane))
			f = examine_commit(e, c, why);
		for (unsigned i = 0; i < c->commit.n_parents && f == FAIL_NONE; i++)
			f = history_reach(&history, &c->commit.parents[i], &parent, why);
		if (f == FAIL_NOTFOUND) /* the history is truncated here */
			f = FAIL_NONE;
	}
	history_finish(&history);
	if (f == FAIL_NONE && e->found.change_clock > 0)
		f = jmap_state_read(e->account->head, e->account->source, &e->found.state, why);
	return f;
}

enum fail announcer_claim(struct announcer *a, const struct announcing *account, struct announcement *out,
			  struct failure *why)
{
	const int64_t now_ms = account->node->clock->steady_ms(account->node->clock);
	const struct lanes *seen = home_seen(account->head);
	const struct node_position place = place_of(account->node, account->user);
	struct examining e = { .account = account };
	struct lanes due = { 0 };
	enum fail f = FAIL_NONE;

	if (!a->has_started && account->start_clock > 0)
		claim(account, place.lane, account->start_clock); /* (A5) */
	a->has_started = true;
	read_claims(a, account);
	find_due(a, seen, place.lane, now_ms, &due);
	if (due.n > 0)
		f = examine(&e, &a->claimed, &due, why);
	if (f == FAIL_NONE && e.is_pending && !e.is_news) { /* (A6) */
		lanes_finish(&a->awaited);
		*out = (struct announcement){ .again_ms = now_ms + PENDING_MS };
	} else if (f == FAIL_NONE) {
		for (unsigned i = 0; i < due.n; i++)
			claim(account, due.at[i].lane, due.at[i].number); /* (A1) */
		lanes_raise(&a->claimed, &due);
		*out = e.found;
		out->again_ms = plan_takeover(a, seen, now_ms + place.takeover_delay_ms);
	}
	lanes_finish(&due);
	return f;
}

void announcer_finish(struct announcer *a)
{
	lanes_finish(&a->claimed);
	lanes_finish(&a->awaited);
}
