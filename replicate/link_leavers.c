/* replicate/link_leavers.c - a link to a laptop of users who have left: it carries their accounts in one direction, and
 * finds out when the laptop has handed everything in (docs/internals/replication.md, "Users who have left").
 *
 * A link ends when the peer's leavers change, so all of this holds from its greeting on. */
#include "replicate/peers_state.h"

#include "lib/base/banned.h"

#define QUIET_MS        2000  /* in which a laptop that has learned of a departure sends the rest; ours */
#define UNSURE_QUIET_MS 12000 /* the same, if it may still be fetching the directory; ours */

bool link_withholds(const struct link *l, struct view user)
{
	struct peers_host *h = l->peers->o.host;

	return l->member.n_leavers > 0 && h->is_leaver(h, user);
}

void hand_in_note_state(struct link *l, struct view user, const struct oid *commit)
{
	if (l->member.n_leavers == 0 || oid_is_none(commit))
		return;
	(void)backlog_put(&l->hand_in.unacked, user, &(struct replica_message){ .commit = *commit });
	l->hand_in.quiet_ms = 0;
	l->hand_in.has_pinged = false;
}

void hand_in_note_ack(struct link *l, struct view user, const struct oid *commit)
{
	struct replica_message *newest = backlog_take(&l->hand_in.unacked, user);

	if (newest && !oid_equal(&newest->commit, commit))
		(void)backlog_put(&l->hand_in.unacked, user, newest);
	replica_message_destroy(&newest);
}

static bool is_quiet(const struct link *l)
{
	const bool is_compared = l->digests_taken != 0 && !l->comparing;
	const bool is_receiving = l->fetches || l->fills || backlog_count(&l->hand_in.unacked) > 0;

	return is_compared && !is_receiving;
}

/* A laptop that has also heard from a partitioned server has merged both directories, and so never names ours. */
static int64_t quiet_needed_ms(const struct link *l)
{
	const struct oid offered = link_offered_directory(l);

	return oid_equal(&offered, &l->directory) ? QUIET_MS : UNSURE_QUIET_MS;
}

/* On a slow link a frame may still be on its way, but it precedes the answer to a PING. */
void hand_in_tick(struct link *l, int64_t now)
{
	if (l->member.n_leavers == 0 || !is_quiet(l)) {
		l->hand_in.quiet_ms = 0;
		l->hand_in.has_pinged = false;
	} else if (l->hand_in.quiet_ms == 0) {
		l->hand_in.quiet_ms = now;
	} else if (!l->hand_in.has_pinged && now - l->hand_in.quiet_ms >= quiet_needed_ms(l)) {
		l->hand_in.has_pinged = true;
		link_ask_lacking(l);
	}
}

bool link_has_handed_in(const struct link *l)
{
	return !l->over && l->hand_in.has_pinged && l->lacking_known;
}
