/* tests/sim/scenarios_copies.c - large mail, whose state could reach the peer long before its bytes (K1 of sim.h). */
#include "bodies.h"
#include "play.h"

#include "lib/base/banned.h"

#define LINK_MS   120000
#define LARGE_LEN 560000u /* bytes: more than a step carries, and less than a segment */

/* Delivers a large message, and checks that the other node has it at the answer. */
static void deliver_large(struct sim *sim, unsigned node)
{
	struct op *op = play_op(OP_DELIVER, "INBOX", "");
	struct buf text;

	buf_init(&text, MESSAGE_LEN_MAX);
	buf_printf(&text, "Subject: large %u\r\n\r\n", sim->made++);
	while (text.len < LARGE_LEN)
		buf_printf(&text, "%llx\r\n", (unsigned long long)rng_u64(&sim->rng.rng));
	op_add_message(op, blob_create(buf_view(&text)), 1732287159, 0, NULL, 0);
	buf_finish(&text);
	if (play_try(sim, node, A, op_ref(op)) != FAIL_NONE)
		sim_broken(sim, "%s says no to a large message", sim->nodes[node].name);
	if (!copies_has_bytes(&sim->nodes[!node], op_message_stored(&op->messages[0])))
		sim_broken(sim, "%s lacks a large message that was acknowledged", sim->nodes[!node].name);
	op_unref(&op);
}

static void large_mail_is_on_both_disks_whichever_node_is_the_writer(struct sim *sim)
{
	play_append(sim, NORTH, A, "INBOX", "first");
	sim_settle(sim);
	deliver_large(sim, SOUTH);
	deliver_large(sim, NORTH);
	sim_settle(sim);
}

/* So many trees are stored ahead of their state (FETCH_HELD_HERE), and the messages follow it. */
static void large_mail_is_on_both_disks_while_the_peer_catches_up(struct sim *sim)
{
	char subject[32];

	play_append(sim, NORTH, A, "INBOX", "first");
	sim_settle(sim);
	play_cut(sim);
	for (unsigned i = 0; i < 70; i++) {
		(void)snprintf(subject, sizeof(subject), "apart %u", i);
		play_deliver(sim, SOUTH, A, "INBOX", subject);
	}
	sim_stop(sim, SOUTH); /* its trail is gone, so north must fetch */
	sim_heal(sim);
	for (int64_t end = sim->now + LINK_MS; !peers_is_partial(sim->nodes[NORTH].store, view_str(sim_users[A]));) {
		sim_run(sim, 1);
		if (sim->now > end)
			sim_broken(sim, "north never has the state without its messages");
	}
	deliver_large(sim, SOUTH);
	sim_settle(sim);
}

#define SCENARIO(f)      { #f, f, 2, 1 }
#define IN_OLD_FORMAT(f) { #f "_in_format_1", f, 2, 1, .old_accounts = 1 }

const struct scenario copy_scenarios[] = {
	SCENARIO(large_mail_is_on_both_disks_whichever_node_is_the_writer),
	SCENARIO(large_mail_is_on_both_disks_while_the_peer_catches_up),
	IN_OLD_FORMAT(large_mail_is_on_both_disks_whichever_node_is_the_writer),
	IN_OLD_FORMAT(large_mail_is_on_both_disks_while_the_peer_catches_up),
	{ 0 },
};
