/* admin/commands/users/leave_laptops.c - ends the access of a leaver's laptops (leave_laptops.h). */
#include "admin/commands/users/leave_laptops.h"

#include "admin/commands/cluster/in_step.h"
#include "lib/base/resumable.h"

#include "lib/base/banned.h"

#define SYNC_POLL_MS 500
#define SYNC_WAIT_MS 30000 /* for a connected laptop; ours */

/* Waits while the laptop is connected, until this node has all of its mail.  That must hold twice in a row, so that the
 * suspension has ended the sessions there. */
static bool await_mail_of(struct node_host *h, const struct node_id *laptop)
{
	const int64_t until_ms = h->clock->steady_ms(h->clock) + SYNC_WAIT_MS;
	struct peer_status *peers = mem_array(NODES_MAX, sizeof(peers[0]));
	bool is_connected = h->peers != NULL;
	unsigned in_a_row = 0;

	while (is_connected && in_a_row < 2 && h->clock->steady_ms(h->clock) < until_ms) {
		struct in_step step;
		unsigned n;

		resumable_sleep(SYNC_POLL_MS);
		n = h->peers(h, peers, NODES_MAX);
		is_connected = false;
		for (unsigned i = 0; i < n; i++)
			is_connected |= node_id_equal(&peers[i].id, laptop) && peers[i].connected;
		in_step_compare(h, peers, n, &step);
		in_a_row = in_step_with(&step, laptop) ? in_a_row + 1 : 0;
		in_step_finish(&step);
	}
	mem_free(peers);
	return in_a_row == 2;
}

static int remove_laptop(struct command_ctx *ctx, const struct node_id *laptop)
{
	const struct node_hex id = node_hex(laptop);
	const int code = command_run(ctx, 3, (const char *const[]){ "cluster", "remove", id.s });

	if (code == COMMAND_DONE)
		command_out(ctx, "done: cluster remove %s\n", id.s);
	return code;
}

int leave_laptops(struct command_ctx *ctx, const struct command_args *args, const struct directory *before,
		  const struct directory_user *user)
{
	const bool is_holder = directory_holds(before, identity_id(ctx->host->identity), user->name);
	bool has_failed = false;
	struct directory_node n;

	for (size_t i = 0; i < directory_count(before, DIRECTORY_NODES); i++) {
		if (!directory_node_at(before, i, &n) || n.left || !record_has(n.record, "grant", user->name))
			continue;
		/* Another user of the laptop may still be writing, and only a holder can compare the account. */
		if ((await_mail_of(ctx->host, &n.id) && n.n_grants == 1 && is_holder) || args->given[OPTION_YES]) {
			has_failed |= remove_laptop(ctx, &n.id) != COMMAND_DONE;
			continue;
		}
		(void)command_error(
			ctx,
			"the laptop %.*s still has access, because it may have mail that no server has; connect it and repeat this, or if it is lost: %s user leave --yes %.*s",
			VIEW_FMT(n.name), called(), VIEW_FMT(user->address));
		has_failed = true;
	}
	return has_failed ? COMMAND_FAILED : COMMAND_DONE;
}
