#include "private.h"

#include "mailbox/acl.h"
#include "mailbox/state.h"

#include "lib/base/banned.h"

#define STEPS_MAX 64u /* in a chain of merged mailboxes */

static const struct acl_person people[] = { { { (const uint8_t *)"bob@example.org", 15 }, 1 },
					    { { (const uint8_t *)"eve@example.org", 15 }, 1 } };
#define PEOPLE (sizeof(people) / sizeof(people[0]))

struct op *private_op(struct home *h, struct source *s, struct rng *rng)
{
	const struct acl_person *person = &people[rng_below(rng, PEOPLE)];
	struct mailbox *m = NULL;
	struct guid seed;

	/* Prefer the first names: clients create those, and similar ones on other nodes. */
	if (home_mailbox(h, s, (unsigned)rng_below(rng, 1 + rng_below(rng, home_mailboxes(h, ONLY_MAIL))), &m, NULL) !=
	    FAIL_NONE)
		return NULL;
	rng->fill(rng, seed.at, GUID_LEN);
	if (rng_below(rng, 4) == 0)
		return acl_op_revoke(&mailbox_info(m)->id, person->name, &seed);
	return acl_op_grant(h, &mailbox_info(m)->id, person, ACL_LOOKUP | ACL_READ, 1732287159);
}

/* True if the side shares the mailbox, or a mailbox that it was merged into there. */
static bool is_shared(const struct home *side, const struct guid *mailbox, const struct acl_person *person,
		      unsigned *steps)
{
	const struct home_line *l;
	struct view winners;
	struct guid winner;
	struct buf id;

	if (acl_rights(side, mailbox, person) & ACL_READ)
		return true;
	buf_init(&id, 2 * GUID_LEN);
	guid_put(&id, mailbox);
	l = home_line(side, "absorbed", buf_view(&id));
	buf_finish(&id);
	winners = l ? l->value : VIEW_NONE;
	while (winners.len && (*steps)++ < STEPS_MAX)
		if (guid_of_hex(view_cut(&winners, ','), &winner) && is_shared(side, &winner, person, steps))
			return true;
	return false;
}

struct guids {
	struct guid *at;
	size_t n;
};

static void add(struct guids *g, const struct guid *id)
{
	g->at = mem_grow(g->at, g->n + 1, sizeof(*id));
	g->at[g->n++] = *id;
}

static bool has(const struct guids *g, const struct guid *id)
{
	for (size_t i = 0; i < g->n; i++)
		if (guid_equal(&g->at[i], id))
			return true;
	return false;
}

/* Adds the messages that are visible or await a UID.  Returns false if any cannot be read. */
static bool add_messages(struct guids *to, struct mailbox *m, struct source *s)
{
	const struct pending *pending;
	struct mailbox_cursor c;
	struct message msg;
	enum fail f;

	mailbox_seek_uid(m, 1, &c);
	while ((f = mailbox_next(&c, s, &msg, NULL, NULL)) == FAIL_NONE)
		add(to, &msg.guid);
	if (f != FAIL_NOTFOUND || mailbox_pending(m, s, &pending, NULL) != FAIL_NONE)
		return false;
	for (size_t i = 0; i < pending->n; i++) {
		pending_message(&pending->at[i], &msg);
		add(to, &msg.guid);
	}
	return true;
}

/* Adds each message of the sides to `open` if it is in a shared mailbox, else to `closed`.  Returns false if any cannot
 * be read. */
static bool look_at_sides(struct home *const sides[2], struct source *s, const struct acl_person *person,
			  struct guids *open, struct guids *closed)
{
	for (unsigned side = 0; side < 2; side++) {
		for (unsigned i = 0; i < home_mailboxes(sides[side], ONLY_MAIL); i++) {
			struct mailbox *m = NULL;
			unsigned steps = 0;
			bool shared;

			if (home_mailbox(sides[side], s, i, &m, NULL) != FAIL_NONE)
				return false;
			shared = is_shared(sides[0], &mailbox_info(m)->id, person, &steps) ||
				 is_shared(sides[1], &mailbox_info(m)->id, person, &steps);
			if (!add_messages(shared ? open : closed, m, s))
				return false;
		}
	}
	return true;
}

/* True if the mailbox holds a message that was private. */
static bool has_private(struct mailbox *m, struct source *s, const struct guids *open, const struct guids *closed)
{
	struct guids all = { 0 };
	bool found = false;

	(void)add_messages(&all, m, s);
	for (size_t i = 0; i < all.n && !found; i++)
		found = has(closed, &all.at[i]) && !has(open, &all.at[i]);
	mem_free(all.at);
	return found;
}

static bool is_open_to(struct home *joined, struct home *const sides[2], struct source *s,
		       const struct acl_person *person, struct buf *out)
{
	struct guids open = { 0 }, closed = { 0 };
	bool known = look_at_sides(sides, s, person, &open, &closed), broken = false;

	for (unsigned i = 0; i < home_mailboxes(joined, ONLY_MAIL) && known && !broken; i++) {
		struct mailbox *m = NULL;

		broken = home_mailbox(joined, s, i, &m, NULL) == FAIL_NONE &&
			 (acl_rights(joined, &mailbox_info(m)->id, person) & ACL_READ) &&
			 has_private(m, s, &open, &closed);
		if (broken)
			buf_printf(out, "%.*s can read private mail in %.*s", VIEW_FMT(person->name),
				   VIEW_FMT(mailbox_info(m)->name));
	}
	mem_free(open.at);
	mem_free(closed.at);
	return broken;
}

bool private_is_open(struct home *joined, struct home *const sides[2], struct source *s, struct buf *out)
{
	for (unsigned i = 0; i < PEOPLE; i++)
		if (acl_shares_any(joined, &people[i]) && is_open_to(joined, sides, s, &people[i], out))
			return true;
	return false;
}
