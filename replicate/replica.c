#include "replicate/replica.h"

#include <assert.h>

#include "replicate/step_bodies.h"

#include "lib/base/banned.h"

#define OWED_MAX 64u /* acknowledgements that wait for one sync: frames come one at a time from a peer (R2) */

struct trail_entry {
	struct oid commit;
	struct home *home; /* pinned; NULL: steps cannot begin here any more */
	enum pin_owner owner;
	struct wire_step step; /* how it came from the entry before; the first entry's is not known */
	size_t octets;
};

struct follow { /* of a linked peer that holds the user */
	unsigned slot;
	bool muted;    /* replica_mute */
	bool known;    /* `at` holds */
	bool assumed;  /* … but nobody has said so */
	uint64_t at;   /* the peer has this state … */
	bool beside;   /* … or rather the one that the entry behind it joined */
	bool flying;   /* STEPS or HEAD are out (R2) */
	uint64_t sent; /* up to here, if it was steps or our head */
	struct oid offered; /* the head that it was told and has not answered: pinned; zeros: none */
	bool told;     /* our head, and there is nothing to do until it answers */
	bool late;     /* an answer has waited for it in vain, and `has` is what it was */
	bool said;     /* `has` holds */
	uint64_t has;  /* the peer said itself that this is durable there; `at` may be taken for granted only */
	uint64_t told_us; /* of that, what it had when it told a state of its own that ours has taken in */
	bool ahead;    /* it told one that ours has not */
	int64_t left_ms; /* since when it is left to others to tell it what it lacks (R3); 0: it is not */
	uint64_t confirmed; /* it has this state with all bodies; 0: none */
	int64_t confirmed_ms; /* when it last said that it lacks no body */
	uint64_t linked; /* the newest state when its link began */
	uint64_t named;  /* of `has`, what others were told */
};

struct owed {
	unsigned slot;
	struct oid commit;
	uint64_t position;
};

struct replica {
	struct replica_host *host;
	struct trail_entry *entries; /* room for so many */
	size_t room;
	struct trail_entry *trail; /* among them, those of the positions first … first + n - 1 */
	unsigned n;
	uint64_t first, durable;
	uint64_t with_home; /* entries before it have none any more */
	size_t octets, octets_max;
	struct follow *follows; /* by slot */
	unsigned n_follows;
	uint64_t thin, referring; /* bit: slot */
	struct owed owed[OWED_MAX];
	unsigned n_owed;
};

/* Where the slot's is, or belongs. */
static unsigned follow_at(const struct replica *r, unsigned slot)
{
	unsigned i = 0;

	while (i < r->n_follows && r->follows[i].slot < slot)
		i++;
	return i;
}

/* NULL: no such peer. */
static struct follow *follow_of(const struct replica *r, unsigned slot)
{
	unsigned i = follow_at(r, slot);

	return i < r->n_follows && r->follows[i].slot == slot ? &r->follows[i] : NULL;
}

/* The trail. --------------------------------------------------------------------------------------------------------- */

static struct trail_entry *entry_at(const struct replica *r, uint64_t position)
{
	assert(position >= r->first && position - r->first < r->n);
	return &r->trail[position - r->first];
}

static void forget_home(struct replica *r, struct trail_entry *e)
{
	if (e->home)
		r->host->unpin(r->host, &e->commit, e->owner);
	home_unref(&e->home);
}

/* A newer state is durable: the deadline of this one begins. */
static void supersede(struct replica *r, struct trail_entry *e)
{
	r->host->pass_pin(r->host, &e->commit, e->owner, PIN_REPLICA);
	e->owner = PIN_REPLICA;
}

static void end_offer(struct replica *r, struct follow *f)
{
	if (!oid_is_none(&f->offered))
		r->host->unpin(r->host, &f->offered, PIN_PEER);
	f->offered = (struct oid){ { 0 } };
}

static void forget_step(struct replica *r, struct trail_entry *e)
{
	r->octets -= e->octets - sizeof(*e);
	e->octets = sizeof(*e);
	op_unref(&e->step.op);
}

static void entry_finish(struct replica *r, struct trail_entry *e)
{
	forget_step(r, e);
	forget_home(r, e);
	r->octets -= e->octets;
}

struct replica *replica_create(struct replica_host *host)
{
	struct replica *r = mem_zalloc(sizeof(*r));

	r->host = host;
	r->first = 1; /* past `durable`: nothing is, yet */
	return r;
}

static void forget_trail(struct replica *r)
{
	for (unsigned i = 0; i < r->n; i++)
		entry_finish(r, &r->trail[i]);
	r->first += r->n;
	r->n = 0;
}

void replica_destroy(struct replica **at)
{
	struct replica *r = *at;

	*at = NULL;
	if (!r)
		return;
	forget_trail(r);
	for (unsigned i = 0; i < r->n_follows; i++)
		end_offer(r, &r->follows[i]);
	mem_free(r->entries);
	mem_free(r->follows);
	mem_free(r);
}

/* Makes room for one more at the end: the trail goes to the front once as many were dropped there as are left. */
static void make_room(struct replica *r)
{
	size_t dropped = r->room ? (size_t)(r->trail - r->entries) : 0;

	if (dropped + r->n < r->room)
		return;
	if (dropped < r->n || r->room == 0) {
		r->room = r->room ? r->room * 2 : 8;
		r->entries = mem_grow(r->entries, r->room, sizeof(r->entries[0]));
	} else {
		memmove(r->entries, r->trail, r->n * sizeof(r->trail[0]));
		dropped = 0;
	}
	r->trail = r->entries + dropped;
}

static void push(struct replica *r, struct home *after, struct op *op, struct home *other)
{
	struct trail_entry *e;

	make_room(r);
	e = &r->trail[r->n++];
	*e = (struct trail_entry){ .commit = *home_commit(after), .home = home_ref(after), .owner = PIN_ACCOUNT };
	r->host->pin(r->host, &e->commit, e->owner);
	e->octets = sizeof(*e);
	if (op) {
		e->step = (struct wire_step){ .kind = STEP_OP, .op = step_for_trail(op) };
		e->octets += op_octets(e->step.op);
	} else if (other) {
		e->step = (struct wire_step){ .kind = STEP_JOIN, .other = *home_commit(other) };
	}
	r->octets += e->octets;
}

/* Whether a peer's next steps may begin at this state of ours. */
static bool is_stood_at(const struct replica *r, uint64_t position)
{
	for (unsigned i = 0; i < r->n_follows; i++) {
		const struct follow *f = &r->follows[i];

		if ((f->known && f->at == position) || (f->flying && f->sent == position))
			return true;
	}
	return false;
}

/* The newest state that all linked peers are known to have; 0: none is linked, or one may turn out to have another history. */
static uint64_t had_by_all(const struct replica *r)
{
	uint64_t had = UINT64_MAX;

	for (unsigned i = 0; i < r->n_follows; i++) {
		const struct follow *f = &r->follows[i];

		if (f->ahead || f->has < had)
			had = f->ahead ? 0 : f->has;
	}
	return had == UINT64_MAX ? 0 : had;
}

/* Drops what is over the bounds, but nothing that is not durable, and of the newest durable state only its op. */
static void trim(struct replica *r)
{
	uint64_t had = had_by_all(r);
	unsigned drop = 0;

	if (r->with_home < r->first)
		r->with_home = r->first;
	for (uint64_t at = r->with_home; at - r->first + TRAIL_HOMES_MAX < r->n && at < r->durable; at++) {
		if (!is_stood_at(r, at))
			forget_home(r, entry_at(r, at));
		if (r->with_home == at && !entry_at(r, at)->home)
			r->with_home = at + 1;
	}
	while (r->first + drop < r->durable &&
	       (r->octets > r->octets_max || r->n - drop > TRAIL_ENTRIES_MAX ||
		(r->octets > TRAIL_HAD_OCTETS_MAX && r->first + drop < had)))
		entry_finish(r, &r->trail[drop++]);
	r->n -= drop;
	r->first += drop;
	r->trail += drop;
	if (r->n > 0 && r->first == r->durable && r->octets > r->octets_max)
		forget_step(r, &r->trail[0]);
}

/* The peer is taken for equal: if it is not, it tells its head, or does not know the base of our first steps, and says so. */
static void begin_follow(struct replica *r, struct follow *f)
{
	end_offer(r, f);
	*f = (struct follow){ .slot = f->slot, .muted = f->muted, .known = r->n > 0, .assumed = true, .at = r->durable,
			      .linked = r->durable };
}

void replica_begin(struct replica *r, struct home *h)
{
	forget_trail(r);
	push(r, h, NULL, NULL);
	r->durable = r->first;
	r->n_owed = 0;
	for (unsigned i = 0; i < r->n_follows; i++)
		begin_follow(r, &r->follows[i]);
}

void replica_keep(struct replica *r, size_t octets)
{
	r->octets_max = octets;
}

size_t replica_octets(const struct replica *r)
{
	return r->octets;
}

uint64_t replica_tip(const struct replica *r)
{
	return r->first + r->n - 1;
}

void replica_step(struct replica *r, struct home *after, struct op *op)
{
	push(r, after, op, NULL);
}

void replica_joined(struct replica *r, struct home *after, struct home *other)
{
	push(r, after, NULL, other);
}

void replica_jumped(struct replica *r, struct home *after)
{
	push(r, after, NULL, NULL);
}

void replica_cut(struct replica *r)
{
	unsigned owed = 0;

	while (replica_tip(r) > r->durable)
		entry_finish(r, &r->trail[--r->n]);
	for (unsigned i = 0; i < r->n_follows; i++) { /* positions are given again, to other states */
		struct follow *f = &r->follows[i];

		f->known &= f->at <= r->durable;
		f->has = f->has < r->durable ? f->has : r->durable;
		f->told_us = f->told_us < r->durable ? f->told_us : r->durable;
		f->named = f->named < r->durable ? f->named : r->durable;
		f->confirmed = f->confirmed < r->durable ? f->confirmed : r->durable;
	}
	for (unsigned i = 0; i < r->n_owed; i++)
		if (r->owed[i].position <= r->durable)
			r->owed[owed++] = r->owed[i];
	r->n_owed = owed;
}

struct home *replica_state(const struct replica *r, const struct oid *commit)
{
	for (unsigned i = r->n; i-- > 0;) {
		if (r->trail[i].home && oid_equal(&r->trail[i].commit, commit))
			return r->trail[i].home;
	}
	return NULL;
}

/* `beside`: it is what the entry at *position joined. */
static bool find(const struct replica *r, const struct oid *commit, uint64_t *position, bool *beside)
{
	for (unsigned i = r->n; i-- > 0;) {
		*position = r->first + i;
		*beside = false;
		if (oid_equal(&r->trail[i].commit, commit))
			return true;
		*beside = true;
		if (i > 0 && r->trail[i].step.kind == STEP_JOIN && oid_equal(&r->trail[i].step.other, commit))
			return true;
	}
	return false;
}

bool replica_find(const struct replica *r, const struct oid *commit, uint64_t *position)
{
	bool beside;

	return find(r, commit, position, &beside);
}

uint64_t replica_position(const struct replica *r, const struct oid *commit)
{
	uint64_t position;
	bool beside;

	return find(r, commit, &position, &beside) && !beside ? position : 0;
}

/* Sending. ----------------------------------------------------------------------------------------------------------- */

static void send_head(struct replica *r, struct follow *f, bool want)
{
	struct replica_message *m;

	if (f->muted)
		return;
	m = replica_message_create(WIRE_HEAD, &entry_at(r, r->durable)->commit);
	m->want = want;
	end_offer(r, f);
	f->offered = m->commit;
	r->host->pin(r->host, &f->offered, PIN_PEER);
	f->flying = true;
	f->told = true;
	f->left_ms = 0;
	f->sent = r->durable;
	r->host->send(r->host, f->slot, m);
}

/* How many of the entries from `position` on fit into one frame; 0: not even the first.  Large mail from before the link is
 * left to a fetch, which brings the mailboxes first and then the newest messages. */
static unsigned fitting(const struct replica *r, const struct follow *f, uint64_t position)
{
	struct body_count bodies = { 0 };
	size_t octets = 0;
	unsigned n = 0;

	for (; position + n <= r->durable && n < WIRE_STEPS_MAX && bodies.bytes < STEP_BODY_BYTES_FULL; n++) {
		const struct trail_entry *e = entry_at(r, position + n);
		const bool may_refer = r->referring >> f->slot & 1 && position + n > f->linked;

		octets += e->octets;
		if (octets > REPLICA_BATCH_MAX || (e->step.kind == STEP_OP && !e->step.op))
			break;
		if (e->step.op && step_is_extended(e->step.op) && !(may_refer && step_count_lacking(e->step.op, &bodies)))
			break;
	}
	return n;
}

static void send_steps(struct replica *r, struct follow *f, uint64_t position, unsigned n)
{
	struct replica_message *m = replica_message_create(WIRE_STEPS, &entry_at(r, position + n - 1)->commit);

	m->steps = mem_array(n, sizeof(m->steps[0]));
	m->n = n;
	m->base = f->beside ? entry_at(r, position)->step.other : entry_at(r, position - 1)->commit;
	for (unsigned i = 0; i < n; i++) {
		m->steps[i] = entry_at(r, position + i)->step;
		if (m->steps[i].op)
			op_ref(m->steps[i].op);
	}
	if (f->beside) /* seen from there, the same join is one with our side */
		m->steps[0].other = entry_at(r, position - 1)->commit;
	f->flying = true;
	f->sent = position + n - 1;
	r->host->send(r->host, f->slot, m);
}

/* A peer that cannot apply steps fetches their result.  That fails for ever if it is an old state that was erased. */
static bool repeats_old_state(const struct replica *r, const struct follow *f, uint64_t result)
{
	return result == f->sent && result < r->durable;
}

/* Sends the peer what it lacks, if anything, and nothing is on its way (R1, R2). */
static void go_on(struct replica *r, struct follow *f)
{
	uint64_t next = f->at + !f->beside;
	unsigned n;

	if (f->muted || f->flying || f->left_ms || r->n == 0 || !f->known || next > r->durable)
		return;
	/* The step to `next` begins at the entry before it, which must be here too. */
	n = next > r->first ? fitting(r, f, next) : 0;
	if (n && !repeats_old_state(r, f, next + n - 1))
		send_steps(r, f, next, n);
	else
		send_head(r, f, false);
}

static void pay(struct replica *r)
{
	unsigned kept = 0;

	for (unsigned i = 0; i < r->n_owed; i++) {
		struct owed *o = &r->owed[i];

		if (o->position > r->durable)
			r->owed[kept++] = *o;
		else if (follow_of(r, o->slot))
			r->host->send(r->host, o->slot, replica_message_create(WIRE_ACK, &o->commit));
	}
	r->n_owed = kept;
}

void replica_durable(struct replica *r, uint64_t position)
{
	assert(position >= r->durable && position <= replica_tip(r));
	for (uint64_t at = r->durable < r->first ? r->first : r->durable; at < position; at++)
		supersede(r, entry_at(r, at));
	r->durable = position;
	pay(r);
	for (unsigned i = 0; i < r->n_follows; i++)
		go_on(r, &r->follows[i]);
	trim(r);
}

void replica_owe(struct replica *r, unsigned slot, const struct oid *commit, uint64_t position)
{
	if (r->n_owed == OWED_MAX)
		return; /* the peer asks again when it sees that we know more than it thought */
	r->owed[r->n_owed++] = (struct owed){ slot, *commit, position };
	if (position <= r->durable)
		pay(r);
}

/* Peers. ------------------------------------------------------------------------------------------------------------- */

void replica_up(struct replica *r, unsigned slot)
{
	unsigned i = follow_at(r, slot);

	if (!follow_of(r, slot)) {
		r->follows = mem_grow(r->follows, r->n_follows + 1, sizeof(r->follows[0]));
		memmove(&r->follows[i + 1], &r->follows[i], (r->n_follows - i) * sizeof(r->follows[0]));
		r->n_follows++;
		r->follows[i] = (struct follow){ .slot = slot };
	}
	r->follows[i].muted = false;
	begin_follow(r, &r->follows[i]);
}

void replica_mute(struct replica *r, unsigned slot)
{
	follow_of(r, slot)->muted = true;
}

bool replica_is_muted(const struct replica *r, unsigned slot)
{
	const struct follow *f = follow_of(r, slot);

	return f && f->muted;
}

void replica_down(struct replica *r, unsigned slot)
{
	unsigned i = follow_at(r, slot), kept = 0;

	if (follow_of(r, slot)) {
		end_offer(r, &r->follows[i]);
		r->n_follows--;
		memmove(&r->follows[i], &r->follows[i + 1], (r->n_follows - i) * sizeof(r->follows[0]));
	}
	for (i = 0; i < r->n_owed; i++)
		if (r->owed[i].slot != slot)
			r->owed[kept++] = r->owed[i];
	r->n_owed = kept;
}

bool replica_is_up(const struct replica *r, unsigned slot)
{
	return follow_of(r, slot) != NULL;
}

unsigned replica_peers(const struct replica *r)
{
	return r->n_follows;
}

void replica_set_kinds(struct replica *r, uint64_t thin, uint64_t referring)
{
	r->thin = thin;
	r->referring = referring;
}

/* True if the peer does not count as a copy. */
static bool is_thin(const struct replica *r, const struct follow *f)
{
	return f->muted || r->thin >> f->slot & 1;
}

/* The peer has the state at `at`, or the one that was joined there.  It never goes back from what it said: its states follow
 * each other. */
static void stand(struct follow *f, uint64_t at, bool beside)
{
	if (!beside && (!f->said || f->has < at)) {
		f->said = true;
		f->has = at;
		f->late = false;
	}
	if (f->known && !f->assumed && (beside ? f->at + 1 >= at : f->at > at || (f->at == at && !f->beside)))
		return;
	f->known = true;
	f->assumed = false;
	f->at = at;
	f->beside = beside;
}

bool replica_heard(struct replica *r, unsigned slot, const struct oid *commit)
{
	struct follow *f = follow_of(r, slot);
	uint64_t at;
	bool beside;

	if (!f)
		return find(r, commit, &at, &beside);
	f->flying = f->told = false; /* whatever it was, the peer has looked beyond it */
	end_offer(r, f);
	f->ahead = !find(r, commit, &at, &beside);
	if (f->ahead) {
		f->known = false;
		return false;
	}
	stand(f, at, beside);
	f->told_us = f->has;
	go_on(r, f);
	return true;
}

void replica_acked(struct replica *r, unsigned slot, const struct oid *commit)
{
	struct follow *f = follow_of(r, slot);
	uint64_t at;
	bool beside;

	if (!f)
		return;
	if (!find(r, commit, &at, &beside)) {
		if (f->flying && f->sent < r->first)
			send_head(r, f, false); /* it is the answer to what has left the trail */
		return;
	}
	if (f->flying && (at >= f->sent || !f->known)) {
		f->flying = f->told = false;
		end_offer(r, f);
	}
	stand(f, at, beside);
	f->late &= beside || at < r->durable; /* it may have had the state, and been late with the bodies */
	go_on(r, f);
	trim(r);
}

void replica_confirmed(struct replica *r, unsigned slot, const struct oid *commit, int64_t now_ms)
{
	struct follow *f = follow_of(r, slot);
	uint64_t at;
	bool beside;

	if (!f || !find(r, commit, &at, &beside) || beside)
		return;
	f->confirmed = at > f->confirmed ? at : f->confirmed;
	f->confirmed_ms = now_ms;
}

uint64_t replica_confirmers(const struct replica *r, uint64_t position, int64_t since_ms)
{
	uint64_t slots = 0;

	for (const struct follow *f = r->follows; position > 0 && f && f < r->follows + r->n_follows; f++)
		if (f->confirmed >= position && f->confirmed_ms >= since_ms && !is_thin(r, f))
			slots |= UINT64_C(1) << f->slot;
	return slots;
}

void replica_tell(struct replica *r, unsigned slot, bool want)
{
	struct follow *f = follow_of(r, slot);

	if (f && r->durable >= r->first)
		send_head(r, f, want);
}

/* Whether all that is durable here has been sent, be it acknowledged or not. */
static bool is_told(const struct replica *r, const struct follow *f)
{
	return f->flying ? f->sent >= r->durable : f->known && f->at + !f->beside > r->durable;
}

void replica_tell_rest(struct replica *r)
{
	for (unsigned i = 0; i < r->n_follows; i++)
		if (!is_told(r, &r->follows[i]) && r->durable >= r->first)
			send_head(r, &r->follows[i], false);
}

static bool has(const struct follow *f, uint64_t position)
{
	return f && f->said && f->has >= position;
}

/* Others. ------------------------------------------------------------------------------------------------------------ */

void replica_leave(struct replica *r, uint64_t slots, int64_t now_ms)
{
	for (unsigned i = 0; i < r->n_follows; i++) {
		struct follow *f = &r->follows[i];

		if (!(slots >> f->slot & 1) || !(f->left_ms || is_told(r, f)))
			f->left_ms = 0; /* there is more that only we tell it */
		else if (!f->left_ms)
			f->left_ms = now_ms;
	}
}

void replica_others(struct replica *r, uint64_t slots, const struct oid *commit, int64_t now_ms)
{
	uint64_t at;
	bool beside;

	if (!find(r, commit, &at, &beside))
		return;
	for (unsigned i = 0; i < r->n_follows; i++) {
		struct follow *f = &r->follows[i];

		/* Of any other we know more ourselves: it may have been set back since. */
		if (!(slots >> f->slot & 1) || !f->left_ms || !f->known)
			continue;
		stand(f, at, beside);
		f->left_ms = is_told(r, f) ? 0 : now_ms;
	}
	trim(r);
}

bool replica_pass_on(struct replica *r, int64_t since_ms)
{
	bool any = false;

	for (unsigned i = 0; i < r->n_follows; i++) {
		struct follow *f = &r->follows[i];

		if (f->left_ms && (f->left_ms <= since_ms || is_told(r, f))) {
			f->left_ms = 0;
			go_on(r, f);
		}
		any |= f->left_ms != 0;
	}
	return any;
}

/* The newest state that all have of whom something new can be told; 0: of nobody. */
static uint64_t new_of_others(const struct replica *r)
{
	uint64_t at = UINT64_MAX;

	for (unsigned i = 0; i < r->n_follows; i++) {
		const struct follow *f = &r->follows[i];

		if (f->said && f->has > f->named && f->has < at)
			at = f->has;
	}
	return at == UINT64_MAX ? 0 : at;
}

void replica_tell_others(struct replica *r)
{
	uint64_t at = new_of_others(r), slots = 0;

	if (at < r->first)
		return;
	for (unsigned i = 0; i < r->n_follows; i++) {
		struct follow *f = &r->follows[i];

		if (!has(f, at))
			continue;
		slots |= UINT64_C(1) << f->slot;
		f->named = f->named > at ? f->named : at;
	}
	for (unsigned i = 0; i < r->n_follows; i++) {
		const struct follow *f = &r->follows[i];
		struct replica_message *m;

		/* One that told us of it, too, leaves nobody to us. */
		if (!has(f, at) || f->sent < at || f->told_us >= at || slots == UINT64_C(1) << f->slot)
			continue;
		m = replica_message_create(WIRE_OTHERS, &entry_at(r, at)->commit);
		m->slots = slots & ~(UINT64_C(1) << f->slot);
		r->host->send(r->host, f->slot, m);
	}
}

bool replica_has(const struct replica *r, unsigned slot, uint64_t position)
{
	return has(follow_of(r, slot), position);
}

uint64_t replica_holders(const struct replica *r, uint64_t position)
{
	uint64_t slots = 0;

	for (const struct follow *f = r->follows; f && f < r->follows + r->n_follows; f++)
		slots |= (uint64_t)((position == 0 || has(f, position)) && !is_thin(r, f)) << f->slot;
	return slots;
}

bool replica_is_had(const struct replica *r)
{
	uint64_t had = r->octets_max ? had_by_all(r) : r->durable;

	for (unsigned i = 0; i < r->n; i++)
		if (r->trail[i].step.op && r->first + i > had)
			return false;
	return true;
}

bool replica_late(struct replica *r, uint64_t slots)
{
	bool any = replica_prompt(r) & slots;

	for (unsigned i = 0; i < r->n_follows; i++)
		r->follows[i].late |= slots >> r->follows[i].slot & 1;
	return any;
}

uint64_t replica_prompt(const struct replica *r)
{
	uint64_t slots = 0;

	for (const struct follow *f = r->follows; f && f < r->follows + r->n_follows; f++)
		slots |= (uint64_t)(!f->late && !is_thin(r, f)) << f->slot;
	return slots;
}

bool replica_behind(const struct replica *r, unsigned slot, uint64_t *changes, uint64_t *octets)
{
	const struct follow *f = follow_of(r, slot);

	*changes = *octets = 0;
	if (!f || f->muted || !f->known || r->n == 0 || f->at < r->first)
		return false;
	for (uint64_t at = f->at + !f->beside; at <= r->durable; at++) {
		*changes += 1;
		*octets += entry_at(r, at)->octets;
	}
	return true;
}
