/* tests/sim/scenarios_mailboxes.c - mailboxes and their names on two sides that do not hear each other (docs/merge.md). */
#include "mailbox/acl.h"
#include "play.h"
#include "state.h"

#include "lib/base/banned.h"

/* One name on both sides. ------------------------------------------------------------------------------------------- */

static void a_mailbox_made_empty_on_both_sides_is_one(struct sim *sim)
{
	play_cut(sim);
	play_create(sim, NORTH, A, "Work");
	play_create(sim, SOUTH, A, "Work");
	play_heal(sim);
	sim_settle(sim);
	play_expect_mailboxes(sim, A, "Work");
	play_expect(sim, A, "Work", "");
	play_append(sim, SOUTH, A, "Work", "later");
	sim_settle(sim);
	play_expect(sim, A, "Work", "1 later");
}

/* Mail came and went, so that its counters are past those of a new one. */
static void a_mailbox_made_on_both_sides_and_used_on_one_is_one(struct sim *sim)
{
	play_cut(sim);
	play_create(sim, NORTH, A, "Work");
	play_create(sim, SOUTH, A, "Work");
	play_append(sim, SOUTH, A, "Work", "came and went");
	play_expunge(sim, SOUTH, A, "Work", "came and went");
	play_heal(sim);
	sim_settle(sim);
	play_expect_mailboxes(sim, A, "Work");
	play_expect(sim, A, "Work", "");
	play_append(sim, NORTH, A, "Work", "later");
	sim_settle(sim);
	play_expect(sim, A, "Work", "1 later");
}

static void a_mailbox_made_with_mail_on_both_sides_is_one_with_all_of_it(struct sim *sim)
{
	play_cut(sim);
	play_create(sim, NORTH, A, "Work");
	play_create(sim, SOUTH, A, "Work");
	play_append(sim, NORTH, A, "Work", "from north");
	play_flag(sim, NORTH, A, "Work", "from north", "+\\Seen");
	play_append(sim, SOUTH, A, "Work", "from south");
	play_flag(sim, SOUTH, A, "Work", "from south", "+$Work");
	play_heal(sim);
	sim_settle(sim);
	play_expect_mailboxes(sim, A, "Work");
	play_expect(sim, A, "Work", "1 from north \\Seen, 2 from south $Work");
}

/* North and south add the same user, and north's record wins.  Only the third node has made a first state from south's
 * record, with UIDVALIDITYs of south's lane.  The simulator fails if south assigns one of them again. */
static void hide_a_first_state_from_south(struct sim *sim)
{
	const unsigned east = 2;

	sim_settle(sim);
	sim_cut(sim, NODES(NORTH), NODES(SOUTH, east));
	play_add_user(sim, NORTH, B);
	play_add_user(sim, SOUTH, B);
	while (!play_has_user(sim, east, B))
		sim_run(sim, 10);
	sim_cut(sim, NODES(SOUTH), NODES(east));
	sim_open(sim, east, B);
	sim_join(sim, NODES(NORTH), NODES(SOUTH));
	play_add_user(sim, NORTH, C);
	while (!play_has_user(sim, SOUTH, C))
		sim_run(sim, 10);
}

static void a_new_mailbox_skips_the_uidvalidities_of_an_unseen_first_state(struct sim *sim)
{
	hide_a_first_state_from_south(sim);
	play_create(sim, SOUTH, B, "Work");
	sim_heal(sim);
	sim_settle(sim);
	play_expect_mailboxes(sim, B, "Work");
}

static void a_purge_skips_them_although_the_record_is_gone(struct sim *sim)
{
	struct op *purge = op_create(OP_PURGE);

	hide_a_first_state_from_south(sim);
	play_deliver(sim, SOUTH, B, "INBOX", "to be purged");
	play_remove_user(sim, SOUTH, B);
	purge->name = VIEW("0123456789abcdef");
	if (play_try(sim, SOUTH, B, purge) != FAIL_NONE)
		sim_broken(sim, "the purge is refused");
	sim->letters->may_go = true; /* the only one, which was purged */
	sim_heal(sim);
	sim_settle(sim);
}

/* Sharing. --------------------------------------------------------------------------------------------------------- */

/* The shared one is the older, so it stays, and takes in the other's mail: the simulator looks at what its join opens. */
static void a_private_mailbox_with_the_name_of_a_shared_one_stays_private(struct sim *sim)
{
	const struct acl_person bob = { VIEW("bob@example.org"), 1 };
	struct guid id;

	play_cut(sim);
	play_create(sim, NORTH, A, "Work");
	id = mailbox_info(play_mailbox(sim, NORTH, A, "Work"))->id;
	if (play_try(sim, NORTH, A, acl_op_grant(sim_home(sim, NORTH, A), &id, &bob, ACL_READ, 1)) != FAIL_NONE ||
	    !acl_rights(sim_home(sim, NORTH, A), &id, &bob))
		sim_broken(sim, "Work cannot be shared");
	play_create(sim, SOUTH, A, "Work");
	play_append(sim, SOUTH, A, "Work", "private");
	play_heal(sim);
	sim_settle(sim);
	play_expect_mailboxes(sim, A, "Work");
	if (!guid_equal(&mailbox_info(play_mailbox(sim, SOUTH, A, "Work"))->id, &id))
		sim_broken(sim, "the shared mailbox is gone");
	if (acl_shares_any(sim_home(sim, SOUTH, A), &bob))
		sim_broken(sim, "Work is still shared");
}

/* Renames. --------------------------------------------------------------------------------------------------------- */

static void renamed_twice_while_a_peer_is_stale(struct sim *sim)
{
	play_create(sim, NORTH, A, "First");
	play_append(sim, NORTH, A, "First", "before");
	sim_settle(sim);
	play_cut(sim);
	play_rename(sim, NORTH, A, "First", "Second");
	play_rename(sim, NORTH, A, "Second", "Third");
	play_append(sim, SOUTH, A, "First", "to the old name");
	play_heal(sim);
	sim_settle(sim);
	play_expect_mailboxes(sim, A, "Third");
	play_expect(sim, A, "Third", "1 before, 480 to the old name");
}

static void renamed_twice_here_and_once_there(struct sim *sim)
{
	play_create(sim, NORTH, A, "First");
	sim_settle(sim);
	play_cut(sim);
	play_rename(sim, SOUTH, A, "First", "Elsewhere");
	play_rename(sim, NORTH, A, "First", "Second");
	play_rename(sim, NORTH, A, "Second", "Third"); /* the newer by its stamp */
	play_heal(sim);
	sim_settle(sim);
	play_expect_mailboxes(sim, A, "Third");
}

static void renamed_here_and_the_old_name_made_again_there(struct sim *sim)
{
	play_create(sim, NORTH, A, "Work");
	play_append(sim, NORTH, A, "Work", "old");
	sim_settle(sim);
	play_cut(sim);
	play_rename(sim, NORTH, A, "Work", "Done");
	play_rename(sim, SOUTH, A, "Work", "Aside");
	play_create(sim, SOUTH, A, "Work");
	play_append(sim, SOUTH, A, "Work", "new");
	play_rename(sim, NORTH, A, "Done", "Done at last");
	play_heal(sim);
	sim_settle(sim);
	play_expect_mailboxes(sim, A, "Done at last,Work");
	play_expect(sim, A, "Work", "480 new");
	play_expect(sim, A, "Done at last", "1 old");
}

static void renamed_here_and_made_again_here_while_a_stale_peer_delivers(struct sim *sim)
{
	play_create(sim, NORTH, A, "Work");
	play_append(sim, NORTH, A, "Work", "old");
	sim_settle(sim);
	play_cut(sim);
	play_rename(sim, NORTH, A, "Work", "Done");
	play_create(sim, NORTH, A, "Work");
	play_append(sim, NORTH, A, "Work", "new");
	play_append(sim, SOUTH, A, "Work", "stale");
	play_heal(sim);
	sim_settle(sim);
	play_expect_mailboxes(sim, A, "Done,Work");
	play_expect(sim, A, "Work", "1 new");
	play_expect(sim, A, "Done", "1 old, 480 stale");
}

/* Names as long as they may be. -------------------------------------------------------------------------------------- */

/* Nothing is put to a name to make room for what was deleted or for the second of two: so none is too long for that. */
static const char *long_name(char *out)
{
	memset(out, 'n', MAILBOX_NAME_MAX);
	out[MAILBOX_NAME_MAX] = '\0';
	return out;
}

static void a_mailbox_of_the_longest_name_is_deleted_here_and_used_there(struct sim *sim)
{
	char text[MAILBOX_NAME_MAX + 1];
	const char *name = long_name(text);

	play_create(sim, NORTH, A, name);
	play_append(sim, NORTH, A, name, "old");
	sim_settle(sim);
	play_cut(sim);
	play_delete(sim, NORTH, A, name);
	play_append(sim, SOUTH, A, name, "new");
	play_heal(sim);
	sim_settle(sim);
	play_expect_mailboxes(sim, A, name);
	play_expect(sim, A, name, "480 new");
	play_delete(sim, SOUTH, A, name);
	sim_settle(sim);
	play_expect_mailboxes(sim, A, "");
}

static void a_mailbox_of_the_longest_name_is_made_on_both_sides(struct sim *sim)
{
	char text[MAILBOX_NAME_MAX + 2];
	const char *name = long_name(text);

	play_cut(sim);
	play_create(sim, NORTH, A, name);
	play_create(sim, SOUTH, A, name);
	play_append(sim, NORTH, A, name, "from north");
	play_append(sim, SOUTH, A, name, "from south");
	play_heal(sim);
	sim_settle(sim);
	play_expect_mailboxes(sim, A, name);
	play_expect(sim, A, name, "1 from north, 2 from south");
	memcpy(text + MAILBOX_NAME_MAX, "n", 2);
	if (play_try(sim, NORTH, A, play_op(OP_CREATE, text, "")) != FAIL_REFUSED)
		sim_broken(sim, "a name of %zu octets is taken", strlen(text));
}

/* Children of what was renamed follow it, unless their names would be too long. */
static void a_child_at_the_limit_stays_where_it_was(struct sim *sim)
{
	char text[MAILBOX_NAME_MAX + 1], names[MAILBOX_NAME_MAX + 32];

	long_name(text);
	memcpy(text, "Old/", 4);
	play_create(sim, NORTH, A, "Old");
	sim_settle(sim);
	play_cut(sim);
	play_rename(sim, NORTH, A, "Old", "Newer");
	play_create(sim, SOUTH, A, text);
	play_create(sim, SOUTH, A, "Old/short");
	play_heal(sim);
	sim_settle(sim);
	snprintf(names, sizeof(names), "Newer,Newer/short,%s", text);
	play_expect_mailboxes(sim, A, names);
}

#define SCENARIO(f) { #f, f, 2, 1 }

const struct scenario mailbox_scenarios[] = {
	SCENARIO(a_mailbox_made_empty_on_both_sides_is_one),
	SCENARIO(a_mailbox_made_on_both_sides_and_used_on_one_is_one),
	SCENARIO(a_mailbox_made_with_mail_on_both_sides_is_one_with_all_of_it),
	{ "a_new_mailbox_skips_the_uidvalidities_of_an_unseen_first_state",
	  a_new_mailbox_skips_the_uidvalidities_of_an_unseen_first_state, 3, 1 },
	{ "a_purge_skips_them_although_the_record_is_gone", a_purge_skips_them_although_the_record_is_gone, 3, 1 },
	SCENARIO(a_private_mailbox_with_the_name_of_a_shared_one_stays_private),
	SCENARIO(renamed_twice_while_a_peer_is_stale),
	SCENARIO(renamed_twice_here_and_once_there),
	SCENARIO(renamed_here_and_the_old_name_made_again_there),
	SCENARIO(renamed_here_and_made_again_here_while_a_stale_peer_delivers),
	SCENARIO(a_mailbox_of_the_longest_name_is_deleted_here_and_used_there),
	SCENARIO(a_mailbox_of_the_longest_name_is_made_on_both_sides),
	SCENARIO(a_child_at_the_limit_stays_where_it_was),
	{ 0 },
};
