/* replicate/keeper_copies.c - decides when a change has its copies on other nodes: (K1) of keeper.h.
 *
 * A peer may have a state long before the bodies that it names (fetch.c).  So for a change that brings mail:
 *
 * (C1) A peer counts only after an ACK that it sent while it lacked no message of the account, or after it has read
 *      each body (copy_check.c).  That it has the state, or has built on it, proves nothing.
 * (C2) The wait goes on while the peer shows that it is receiving bodies, even if other changes have found it late.
 * (C3) An answer with too few copies is logged, once until copies are made again.
 * (C4) A duplicate changes nothing, but its sender drops the mail at the answer.  So it waits for the first copy's.
 *      That includes a queue entry that is refused because it exists. */
#include "lib/base/log.h"
#include "replicate/keeper_state.h"

#include "lib/base/banned.h"

#define FLOW_BASE_MS      10000 /* the longest wait of small mail, whose peer may be busy with other bytes */
#define FLOW_BYTES_PER_MS 16    /* the slowest link for which larger mail waits: 128 kbit/s */
#define REPORTED_MS       5000  /* a peer that is late for less is merely busy */

static uint64_t bit_of(unsigned slot)
{
	return UINT64_C(1) << slot;
}

static unsigned count_of(uint64_t slots)
{
	return (unsigned)__builtin_popcountll(slots);
}

static bool brings_mail(const struct flight *p)
{
	return p->op && op_brings_mail(p->op);
}

/* Checks. ---------------------------------------------------------------------------------------------------------- */

static void want_last_byte(struct replica_message *m, const struct oid *id, uint64_t len)
{
	if (len == 0)
		return;
	m->wants = mem_grow(m->wants, m->n_wants + 1, sizeof(m->wants[0]));
	m->wants[m->n_wants++] = (struct wire_want){ .id = *id, .from = len - 1 };
}

/* Imported messages were stored before their change.  Fails as the source does. */
static enum fail want_arrival(struct keeper *k, struct replica_message *m, const struct op_arrival *a)
{
	struct piece_list pieces = { 0 };
	struct failure why;
	struct buf tree;
	enum fail f;

	if (oid_is_none(&a->parts)) {
		want_last_byte(m, &a->blob, a->size);
		return FAIL_NONE;
	}
	buf_init(&tree, TREE_LEN_MAX);
	f = content_open(&k->source, &a->parts, &pieces, &tree, &why);
	for (size_t i = 0; i < pieces.n; i++)
		want_last_byte(m, &pieces.at[i].blob, pieces.at[i].size);
	piece_list_finish(&pieces);
	buf_finish(&tree);
	return f;
}

/* (C1) */
static void check_bodies(struct keeper *k, struct flight *p, unsigned slot)
{
	struct replica_message *m = replica_message_create(WIRE_WANT, home_commit(p->after));
	enum fail f = FAIL_NONE;

	for (size_t i = 0; i < p->change->n_blobs; i++)
		want_last_byte(m, &p->change->blobs[i]->id, p->change->blobs[i]->len);
	for (unsigned i = 0; i < p->op->n_arrivals && f == FAIL_NONE; i++)
		f = want_arrival(k, m, &p->op->arrivals[i]);
	if (f != FAIL_AGAIN)
		p->checked |= bit_of(slot);
	else if (!k->warming)
		keeper_warm_source(k);
	if (f == FAIL_NONE && m->n_wants > 0) {
		k->env->send(k->env, k, slot, m);
		return;
	}
	if (f == FAIL_NONE)
		p->copied |= bit_of(slot);
	replica_message_destroy(&m);
}

void keeper_note_checked(struct keeper *k, unsigned slot, const struct oid *commit)
{
	for (struct flight *p = k->landed.first; p; p = p->next)
		if (p->change && p->checked & bit_of(slot) && oid_equal(home_commit(p->after), commit))
			p->copied |= bit_of(slot);
}

void keeper_note_whole(struct keeper *k, unsigned slot, const struct oid *commit)
{
	const uint64_t position = replica_position(k->replica, commit);

	for (struct flight *p = k->landed.first; p; p = p->next)
		if (p->position <= position)
			p->copied |= bit_of(slot);
}

void keeper_forget_copies(struct keeper *k, unsigned slot)
{
	k->told_alone = false; /* (C3) each partition is logged, also if no change was made since the last one */
	for (struct flight *p = k->landed.first; p; p = p->next) {
		p->copied &= ~bit_of(slot);
		p->checked &= ~bit_of(slot);
	}
}

/* (C4) The bodies of the first copy are not known here, so a peer that takes references must say that it lacks none. */
static uint64_t find_copies_of_duplicate(struct keeper *k, struct flight *p, uint64_t counted, uint64_t holders)
{
	const uint64_t copies = (p->copied & counted) | (holders & ~k->env->referring_links);

	for (uint64_t open = counted & ~copies & ~p->checked; open; open &= open - 1)
		replica_tell(k->replica, (unsigned)__builtin_ctzll(open), false);
	p->checked |= counted;
	return copies;
}

/* Returns the slots of the peers that have the change. */
static uint64_t find_copies(struct keeper *k, struct flight *p, unsigned wanted)
{
	const uint64_t counted = replica_holders(k->replica, 0), holders = replica_holders(k->replica, p->position);

	if (!brings_mail(p))
		return holders;
	if (!p->change)
		return find_copies_of_duplicate(k, p, counted, holders);
	for (uint64_t open = holders & ~p->copied & ~p->checked; open && count_of(p->copied & counted) < wanted;
	     open &= open - 1)
		check_bodies(k, p, (unsigned)__builtin_ctzll(open));
	return p->copied & counted;
}

/* Waiting. --------------------------------------------------------------------------------------------------------- */

/* (C2) The mail of one account crosses in order, so a wait lasts at least as long as those before it. */
static int64_t deadline_of(const struct keeper *k, const struct flight *p)
{
	int64_t ms = p->landed_ms + FLOW_BASE_MS;
	uint64_t bytes = 0;

	for (const struct flight *before = k->landed.first; before != p; before = before->next)
		ms = before->deadline_ms > ms ? before->deadline_ms : ms;
	for (unsigned i = 0; i < p->op->n_messages; i++)
		bytes += p->op->messages[i].blob->len;
	for (unsigned i = 0; i < p->op->n_arrivals; i++)
		bytes += p->op->arrivals[i].size;
	ms += (int64_t)(bytes / FLOW_BYTES_PER_MS);
	return ms < p->landed_ms + KEEPER_COPY_MAX_MS ? ms : p->landed_ms + KEEPER_COPY_MAX_MS;
}

/* (C2) True if one of these peers has been receiving bodies since the change was durable, and still is. */
static bool is_flowing(const struct keeper *k, const struct flight *p, uint64_t slots, int64_t now)
{
	for (; k->env->activity && slots && now < p->deadline_ms; slots &= slots - 1) {
		const int64_t flowed_ms = k->env->activity[__builtin_ctzll(slots)].flowed_ms;

		if (flowed_ms >= p->landed_ms && now - flowed_ms < KEEPER_STALL_MS)
			return true;
	}
	return false;
}

/* Returns how many other servers are meant to have the account. */
static unsigned count_other_holders(const struct keeper *k)
{
	const struct directory *d = k->env->directory;
	struct directory_node n;
	unsigned holders = 0;

	for (size_t i = 0; d && i < directory_count(d, DIRECTORY_NODES); i++)
		holders += directory_node_at(d, i, &n) && !n.left && !n.thin && n.n_grants == 0 &&
			   !node_id_equal(&n.id, &k->env->me) && directory_holds(d, &n.id, view_str(k->user));
	return holders;
}

/* (C3) These peers are linked, and have been waited for in vain. */
static void give_up(struct keeper *k, const struct flight *p, uint64_t slots)
{
	bool is_news = replica_late(k->replica, slots);

	if (brings_mail(p)) {
		is_news |= p->extended_ms && slots & ~k->overdue;
		if (slots & ~k->overdue)
			k->overdue_ms = keeper_now_ms(k);
		k->overdue |= slots;
	}
	if (is_news)
		log_say(LOG_WARN, "copy-late", "user", k->user, "meaning",
			"changes are acknowledged without a replica until the other node has caught up", NULL);
}

bool keeper_peer_is_late(const struct keeper *k, unsigned slot)
{
	return k->overdue & bit_of(slot) & replica_holders(k->replica, 0) & ~replica_prompt(k->replica) &&
	       !replica_has(k->replica, slot, keeper_position(k)) && keeper_now_ms(k) - k->overdue_ms >= REPORTED_MS;
}

/* (C3) All linked peers have the mail, but they are too few. */
static void note_too_few_links(struct keeper *k, unsigned copies)
{
	if (k->env->alone || k->told_alone || copies >= count_other_holders(k))
		return;
	k->told_alone = true;
	log_say(LOG_WARN, "alone", "user", k->user, "meaning",
		"mail is acknowledged with too few copies, because a node that holds it is not connected", NULL);
}

static bool ends_wait(struct keeper *k, struct flight *p, int64_t now)
{
	const unsigned wanted = k->env->copies - 1;
	const uint64_t copies = find_copies(k, p, wanted), missing = replica_holders(k->replica, 0) & ~copies;
	const uint64_t prompt = replica_prompt(k->replica);

	k->overdue &= ~prompt;
	if (!p->deadline_ms && brings_mail(p))
		p->deadline_ms = deadline_of(k, p);
	if (count_of(copies) >= wanted) {
		k->told_alone = false;
		p->is_copied = true;
		return true;
	}
	if (missing & prompt && now - p->landed_ms < KEEPER_COPY_MS)
		return false;
	if (brings_mail(p) && is_flowing(k, p, missing & ~k->overdue, now)) {
		k->extended_ms = p->extended_ms = now;
		if (k->waits_since)
			k->waits_since = now; /* the writer cannot give a UID before it has the message */
		return false;
	}
	if (missing)
		give_up(k, p, missing);
	else if (brings_mail(p))
		note_too_few_links(k, count_of(copies));
	p->is_copied = now - p->landed_ms >= KEEPER_COPY_MS; /* or a peer may yet catch up while it waits for a UID */
	return true;
}

bool keeper_has_copies(struct keeper *k, struct flight *p, int64_t now)
{
	const bool is_repeated_entry = p->class == FAIL_EXISTS && brings_mail(p) && p->op->kind == OP_RECORD; /* (C4) */

	if ((p->class != FAIL_NONE && !is_repeated_entry) || k->env->copies < 2 || (!p->change && !brings_mail(p)))
		return true;
	return p->is_copied || ends_wait(k, p, now);
}
