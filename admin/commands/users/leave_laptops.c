/* admin/commands/users/leave_laptops.c - ends the access of a leaver's laptops (leave_laptops.h).
 *
 * The servers do that by themselves (mailbox/thin/leaver.h).  The command only dates the departure, and reports. */
#include "admin/commands/users/leave_laptops.h"

#include "admin/commands/cluster/filter_changes.h"
#include "lib/base/resumable.h"
#include "mailbox/thin/leaver.h"
#include "mailbox/users/suspension.h"

#include "lib/base/banned.h"

#define POLL_MS     100
#define WAIT_MS     30000 /* for a connected laptop; ours */
#define RECONNECT_S 3     /* the departure ends the laptop's link, and it dials again at once; ours */

static bool next_laptop(const struct directory *d, struct view user, size_t *at, struct directory_node *out)
{
	while (*at < directory_count(d, DIRECTORY_NODES))
		if (directory_node_at(d, (*at)++, out) && !out->left && record_has(out->record, "grant", user))
			return true;
	return false;
}

/* Mail is dated in seconds.  So the departure is dated at the next full second, and that is awaited: what was written
 * before the command is then older, and what is written after it is not. */
static int date_departure(struct command_ctx *ctx, const struct directory_user *user)
{
	struct clock *clock = ctx->host->clock;
	const int64_t now_ms = clock->unix_ms(clock);
	struct directory_line line = { LEAVER_TIME_KEY };
	struct directory_op op = { DIRECTORY_USER_SET, user->address, .lines = &line, .n_lines = 1 };
	char since[sizeof("-9223372036854775808")];
	int code;

	(void)snprintf(since, sizeof(since), "%lld", (long long)(now_ms / 1000) + 1);
	line.value = view_str(since);
	code = command_change(ctx, &op);
	resumable_sleep((unsigned)(1000 - now_ms % 1000));
	return code;
}

static bool is_within_reach(struct node_host *h, const struct node_id *laptop)
{
	struct peer_status *peers = mem_array(NODES_MAX, sizeof(peers[0]));
	const unsigned n = h->peers ? h->peers(h, peers, NODES_MAX) : 0;
	bool is = false;

	for (const struct peer_status *p = peers; p < peers + n; p++)
		if (node_id_equal(&p->id, laptop))
			is = p->connected || clock_unix_s(h->clock) - p->since <= RECONNECT_S;
	mem_free(peers);
	return is;
}

/* Waits while the laptop is connected.  True if a server has removed it. */
static bool await_removal(struct node_host *h, const struct node_id *laptop)
{
	const int64_t until_ms = h->clock->steady_ms(h->clock) + WAIT_MS;

	for (;;) {
		const bool may_wait = h->clock->steady_ms(h->clock) < until_ms && is_within_reach(h, laptop);
		struct directory *d = h->directory(h);
		struct directory_node n;
		const bool is_removed = directory_node(d, laptop, &n) && n.left;

		directory_unref(&d);
		if (is_removed || !may_wait)
			return is_removed;
		resumable_sleep(POLL_MS);
	}
}

static bool is_unused(struct node_host *h, const struct directory_node *laptop)
{
	struct directory *d = h->directory(h);
	const bool is = leaver_node_is_unused(d, laptop);

	directory_unref(&d);
	return is;
}

static int remove_laptop(struct command_ctx *ctx, const struct node_id *laptop)
{
	const struct node_hex id = node_hex(laptop);
	const int code = command_run(ctx, 3, (const char *const[]){ "cluster", "remove", id.s });

	if (code == COMMAND_DONE)
		command_out(ctx, "done: cluster remove %s\n", id.s);
	return code;
}

static int end_access(struct command_ctx *ctx, const struct command_args *args, const struct directory_node *laptop)
{
	const bool has_other_user = !is_unused(ctx->host, laptop);

	if (!has_other_user && await_removal(ctx->host, &laptop->id)) {
		command_err(ctx, "note: the laptop %.*s has handed in its mail, and is no longer a member\n",
			    VIEW_FMT(laptop->name));
		filter_changes_report(ctx, &laptop->id, false);
	} else if (args->given[OPTION_YES]) {
		return remove_laptop(ctx, &laptop->id);
	} else if (has_other_user) {
		command_err(
			ctx,
			"note: the laptop %.*s stays a member for its other users, but gets no more mail of this one\n",
			VIEW_FMT(laptop->name));
	} else {
		command_err(
			ctx,
			"note: the laptop %.*s gets no more mail; when it connects, it hands in what it has, and is removed\n",
			VIEW_FMT(laptop->name));
	}
	return COMMAND_DONE;
}

int leave_laptops(struct command_ctx *ctx, const struct command_args *args, const struct directory *before,
		  const struct directory_user *user)
{
	struct directory_node laptop;
	bool has_failed = false;

	if (!user_has_left(user->record) && next_laptop(before, user->name, &(size_t){ 0 }, &laptop))
		has_failed = date_departure(ctx, user) != COMMAND_DONE;
	for (size_t at = 0; next_laptop(before, user->name, &at, &laptop);)
		has_failed |= end_access(ctx, args, &laptop) != COMMAND_DONE;
	return has_failed ? COMMAND_FAILED : COMMAND_DONE;
}

int leave_laptops_of_removed(struct command_ctx *ctx, const struct directory *before, struct view user)
{
	struct directory_node laptop;
	bool has_failed = false;

	for (size_t at = 0; next_laptop(before, user, &at, &laptop);)
		if (leaver_node_is_unused(before, &laptop))
			has_failed |= remove_laptop(ctx, &laptop.id) != COMMAND_DONE;
		else
			command_err(
				ctx,
				"note: the laptop %.*s gets the mail again if this address is added again; to prevent that: %s cluster remove %.*s\n",
				VIEW_FMT(laptop.name), called(), VIEW_FMT(laptop.name));
	return has_failed ? COMMAND_FAILED : COMMAND_DONE;
}
