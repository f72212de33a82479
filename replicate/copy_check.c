/* replicate/copy_check.c - finds out whether a peer has the bodies of a change whose state it has (K1 of keeper.h).
 *
 * That is open if the peer is still fetching messages of the account.  So the last byte of each body is requested.  A
 * peer answers only after it has read the whole object from its store and checked its hash.  Bodies that it lacks are
 * requested again at its next ACK for the account, and at each tick. */
#include <utlist.h>

#include "replicate/keeper.h"
#include "replicate/peers_state.h"

#include "lib/base/banned.h"

#define ASKED_MAX 512u /* requests of a link's checks at a time */

struct copy_check {
	struct copy_check *prev, *next;             /* in link->checks.first */
	struct copy_check *asked_prev, *asked_next; /* in link->checks.asked */
	char *user;
	struct replica_message *message; /* its wants are the bodies that have not been confirmed */
	unsigned n_asked, n_answered;    /* of the last of these */
	unsigned n_confirmed;            /* of the answers; they count up to the first body that is lacking */
	uint64_t number;                 /* of the request whose answer is next */
	bool is_due;
	int64_t since_ms; /* monotonic clock */
};

static void check_destroy(struct link *l, struct copy_check *c)
{
	DL_DELETE(l->checks.first, c);
	replica_message_destroy(&c->message);
	mem_free(c->user);
	mem_free(c);
}

static struct wire_want *asked_wants(const struct copy_check *c)
{
	return c->message->wants + c->message->n_wants - c->n_asked;
}

static void ask_due(struct link *l)
{
	for (struct copy_check *c = l->checks.first; c && l->checks.n_asked < ASKED_MAX; c = c->next) {
		const unsigned room = ASKED_MAX - l->checks.n_asked;

		if (!c->is_due || c->n_asked > 0)
			continue;
		c->is_due = false;
		c->n_asked = c->message->n_wants < room ? c->message->n_wants : room;
		c->n_answered = c->n_confirmed = 0;
		c->number = l->asks + 1;
		l->asks += c->n_asked;
		l->checks.n_asked += c->n_asked;
		DL_APPEND2(l->checks.asked, c, asked_prev, asked_next);
		link_put(l, &(struct wire_message){ .type = WIRE_WANT, .wants = asked_wants(c), .n = c->n_asked });
		link_owed(l);
	}
}

void copy_check_begin(struct link *l, struct view user, struct replica_message *m)
{
	struct copy_check *c = mem_zalloc(sizeof(*c));

	c->message = m;
	c->user = mem_str(user);
	c->is_due = true;
	c->since_ms = peers_now_ms(l->peers);
	DL_APPEND(l->checks.first, c);
	ask_due(l);
}

uint64_t copy_check_next_answer(const struct link *l)
{
	return l->checks.asked ? l->checks.asked->number : UINT64_MAX;
}

/* Drops the confirmed bodies from the list, and tells the actor once it is empty. */
static void end_round(struct link *l, struct copy_check *c)
{
	struct peers_host *h = l->peers->o.host;
	struct wire_want *asked = asked_wants(c);

	DL_DELETE2(l->checks.asked, c, asked_prev, asked_next);
	memmove(asked, asked + c->n_confirmed, (c->n_asked - c->n_confirmed) * sizeof(asked[0]));
	c->message->n_wants -= c->n_confirmed;
	c->is_due |= c->n_confirmed == c->n_asked;
	l->checks.n_asked -= c->n_asked;
	c->n_asked = 0;
	if (c->message->n_wants == 0) {
		h->message(h, l->slot, view_str(c->user), replica_message_create(WIRE_OBJECTS, &c->message->commit));
		check_destroy(l, c);
	}
	ask_due(l);
}

void copy_check_take_answer(struct link *l, const struct wire_object *o)
{
	struct copy_check *c = l->checks.asked;
	const struct wire_want *w = &asked_wants(c)[c->n_answered];
	const bool is_read = !o->lacking && o->len == w->from + 1;

	if (!oid_equal(&o->id, &w->id)) {
		link_end(l, true, "object %s was not requested", oid_hex(&o->id).s);
		return;
	}
	c->n_confirmed += c->n_confirmed == c->n_answered && is_read;
	c->number++;
	if (++c->n_answered == c->n_asked)
		end_round(l, c);
}

void copy_check_note_ack(struct link *l, struct view user)
{
	for (struct copy_check *c = l->checks.first; c; c = c->next)
		c->is_due |= view_equal(view_str(c->user), user);
	ask_due(l);
}

void copy_check_tick(struct link *l, int64_t now)
{
	struct copy_check *c, *next;

	DL_FOREACH_SAFE(l->checks.first, c, next) {
		c->is_due = true;
		if (c->n_asked == 0 && now - c->since_ms > KEEPER_COPY_MAX_MS)
			check_destroy(l, c);
	}
	ask_due(l);
}

void copy_check_link_closed(struct link *l)
{
	struct copy_check *c, *next;

	l->checks.asked = NULL;
	DL_FOREACH_SAFE(l->checks.first, c, next)
		check_destroy(l, c);
}
