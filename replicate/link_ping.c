/* replicate/link_ping.c - PING and PONG on a link: the round trip, the peer's clock, and the mail that it lacks. */
#include "lib/base/clock_trust.h"
#include "lib/base/log.h"
#include "objstore/writable.h"
#include "replicate/peers_state.h"

#include "lib/base/banned.h"

#define LACKING_PINGS (UINT64_C(1) << 63) /* numbers from here on: PINGs that are not for the time */
#define CLOCK_PONG    (LACKING_PINGS - 1) /* answers no PING */
#define PROGRESS_MS   250                 /* between signs of progress: well below KEEPER_COPY_MS */
#define STORING_MS    10000               /* the longest that a peer's client waits for small mail */

static uint64_t our_clock(const struct link *l)
{
	return (uint64_t)clock_unix_s(l->peers->o.clock);
}

static int64_t our_epoch_s(const struct link *l)
{
	return (int64_t)our_clock(l) - peers_now_ms(l->peers) / 1000;
}

/* Returns our clock, for a PING or PONG. */
static uint64_t tell_clock(struct link *l)
{
	l->told_epoch_s = our_epoch_s(l);
	return our_clock(l);
}

/* Said when it begins, and when it is over: nothing else shows a wrong clock but the dates of mail. */
static void note_clock(struct link *l, uint64_t clock_s)
{
	int64_t before = l->clock_ahead_s;
	struct log_line line;

	if (clock_s == 0)
		return;
	if (l->peers->o.trust) /* a laptop has no vote: it may be stolen */
		clock_trust_note_peer(l->peers->o.trust, l->slot, clock_s, !l->member.limited);
	l->clock_ahead_s = (int64_t)(clock_s - our_clock(l));
	if (clock_differs(before) == clock_differs(l->clock_ahead_s))
		return;
	log_begin(&line, clock_differs(l->clock_ahead_s) ? LOG_WARN : LOG_INFO,
		  clock_differs(l->clock_ahead_s) ? "clocks-differ" : "clocks-agree");
	peers_log_node(&line, l->peers->o.host, &l->id);
	if (clock_differs(l->clock_ahead_s)) {
		uint64_t by = l->clock_ahead_s < 0 ? -(uint64_t)l->clock_ahead_s : (uint64_t)l->clock_ahead_s;

		log_number(&line, l->clock_ahead_s < 0 ? "behind_s" : "ahead_s", by);
		log_text(&line, "remedy", "set the clock of the node that is wrong: timedatectl");
	}
	log_end(&line);
}

static void take_pong(struct link *l, uint64_t number, uint64_t lacking)
{
	if (number >= LACKING_PINGS) {
		l->lacking_known = number == LACKING_PINGS + l->lacking_pings;
		l->lacking = lacking;
		return;
	}
	if (!l->pinged || number != l->pings)
		return; /* to an earlier one: the newest counts */
	l->pinged = false;
	l->rtt_us = clock_steady_us(l->peers->o.clock) - l->pinged_us;
	if (l->comparing)
		link_compared(l);
}

void link_take_ping(struct link *l, const struct wire_message *m)
{
	note_clock(l, m->clock_s);
	link_put(l, &(struct wire_message){ .type = WIRE_PONG,
					    .number = m->number,
					    .lacking = resume_lacking(l->peers),
					    .clock_s = tell_clock(l) });
}

void link_tell_clock(struct link *l)
{
	link_take_ping(l, &(struct wire_message){ .type = WIRE_PING, .number = CLOCK_PONG });
}

void link_take_pong(struct link *l, const struct wire_message *m)
{
	note_clock(l, m->clock_s);
	if (m->number == 0)
		link_note_flow(l);
	take_pong(l, m->number, m->lacking);
}

void link_ping(struct link *l)
{
	if (l->pinged)
		return;
	l->pinged = true;
	l->pinged_us = clock_steady_us(l->peers->o.clock);
	link_put(l, &(struct wire_message){ .type = WIRE_PING, .number = ++l->pings, .clock_s = tell_clock(l) });
}

/* A frame may take minutes on a slow link.  Its sender may await an answer meanwhile, and its PING is behind the frame.
 * No PING has the number 0. */
void link_keep_alive(struct link *l, int64_t now)
{
	if (l->partial_len > 0 && now - l->progress_ms < PING_SOON_MS && now - l->put_ms >= PING_SOON_MS)
		link_take_ping(l, &(struct wire_message){ .type = WIRE_PING });
}

/* True if what arrives now may be mail that a client of the peer waits for.  A thin node is no copy. */
static bool is_receiving_mail(const struct link *l)
{
	return l->transfers.asked || (!l->thin_told && (l->asked || l->partial_len > 0));
}

void link_note_storing(struct link *l, struct view user, bool is_storing)
{
	const unsigned bucket = link_activity_bucket(user);
	const uint64_t bit = UINT64_C(1) << bucket % 64;

	if (is_storing) {
		l->storing.buckets[bucket / 64] |= bit;
		l->storing.newest_ms = l->heard_ms;
	} else {
		l->storing.buckets[bucket / 64] &= ~bit;
	}
}

/* Steps that are refused get no ACK, so they are forgotten in the end. */
static bool has_steps_to_store(struct link *l, int64_t now)
{
	uint64_t any = 0;

	for (unsigned i = 0; i < LINK_ACTIVITY_BUCKETS / 64; i++) {
		if (now - l->storing.newest_ms > STORING_MS)
			l->storing.buckets[i] = 0;
		any |= l->storing.buckets[i];
	}
	return any && !l->thin_told;
}

static bool is_storing_mail(struct link *l, int64_t now)
{
	return (l->transfers.first || has_steps_to_store(l, now)) && !l->transfers.asked;
}

/* A link that has stalled shows nothing, but a slow disk does.  A full disk refuses what arrives, and the peer's client
 * should not wait for that. */
void link_show_progress(struct link *l, int64_t now)
{
	const bool is_storing = is_storing_mail(l, now);

	if (l->slot == SLOT_NONE || !(is_storing || is_receiving_mail(l)) || objstore_is_read_only(l->peers->o.store)) {
		l->shown_ms = 0;
	} else if (!l->shown_ms) {
		l->shown_ms = now;
	} else if (now - l->shown_ms >= PROGRESS_MS && (is_storing || l->progress_ms > l->shown_ms)) {
		l->shown_ms = now;
		link_take_ping(l, &(struct wire_message){ .type = WIRE_PING });
	}
}

void link_note_flow(const struct link *l)
{
	if (l->peers->o.activity)
		l->peers->o.activity[l->slot].flowed_ms = peers_now_ms(l->peers);
}

void link_note_input(const struct link *l)
{
	struct link_activity *all = l->peers->o.activity;

	if (!all || l->slot == SLOT_NONE)
		return;
	all[l->slot].heard_ms = peers_now_ms(l->peers);
	all[l->slot].rtt_ms = l->rtt_us >= 0 ? l->rtt_us / 1000 : l->hello_rtt_ms;
}

void link_ask_lacking(struct link *l)
{
	l->lacking_known = false;
	link_put(l, &(struct wire_message){ .type = WIRE_PING,
					    .number = LACKING_PINGS + ++l->lacking_pings,
					    .clock_s = tell_clock(l) });
}

bool link_lacking(const struct link *l, uint64_t *users)
{
	*users = l->lacking;
	return l->lacking_known;
}

/* The side that dialled pings a busy link too, as clocks are compared then.  Either side does when its clock has
 * jumped. */
bool link_is_ping_due(const struct link *l, int64_t now)
{
	if (l->asked_ms && now - l->heard_ms > PING_SOON_MS)
		return true;
	if (l->peers->o.trust && l->told_epoch_s && clock_differs(our_epoch_s(l) - l->told_epoch_s))
		return true;
	return l->dialled && (l->rtt_us < 0 || now - l->pinged_us / 1000 > PEER_PING_MS);
}
