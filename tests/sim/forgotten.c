/* tests/sim/forgotten.c - a member presents its vouchers to one that has no record of it, as in
 * replicate/cluster/links_returning.c.  The exchange takes no time here. */
#include "placed.h"
#include "replicate/readmission.h"

#include "lib/base/banned.h"

struct sim_return {
	struct sim_node *node, *server;
	bool may_wait;
};

static struct directory *newest_directory(void *ctx)
{
	const struct sim_return *r = ctx;

	return directory_ref(r->server->known);
}

/* Unless it may wait, a later attempt finds the accounts shared. */
static enum fail share_accounts(void *ctx, struct failure *why)
{
	const struct sim_return *r = ctx;
	struct sim_node *n = r->server;
	bool is_done = true;

	for (unsigned user = 0; user < n->sim->o.users && n->up; user++) {
		if (!placed_serves(n, user) || sim_is_shared_on(n, user))
			continue;
		if (r->may_wait)
			(void)sim_do(n->sim, n->index, user, op_create(OP_SHARE));
		else
			sim_submit(n->sim, n->index, user, op_create(OP_SHARE));
		is_done &= n->up && sim_is_shared_on(n, user);
	}
	return is_done && r->node->up ? FAIL_NONE : fail_with(why, FAIL_LATER, "its accounts are not shared yet");
}

static enum fail merge_directory(void *ctx, struct failure *why)
{
	const struct sim_return *r = ctx;

	return sim_merge_directory(r->server, r->node) ? FAIL_NONE : fail_with(why, FAIL_LATER, "the merge has failed");
}

static enum fail change_directory(void *ctx, struct directory_op *op, struct failure *why)
{
	const struct sim_return *r = ctx;

	return node_change(r->server, op, why);
}

/* The caller finishes `chain`, from which *out borrows. */
static enum fail check_chain(const struct sim_node *n, const struct sim_node *server, struct buf *chain,
			     struct vouched_node *out, struct failure *why)
{
	buf_init(chain, VOUCHER_CHAIN_LEN_MAX);
	voucher_put_chain(n->known, &n->id, chain);
	return voucher_check_chain(server->known, &server->key, &n->key, buf_view(chain), out, why);
}

bool sim_is_vouched_for(const struct sim_node *n, const struct sim_node *server)
{
	struct vouched_node node;
	struct buf chain;
	const enum fail f = check_chain(n, server, &chain, &node, NULL);

	buf_finish(&chain);
	return f != FAIL_REFUSED;
}

static bool is_running(const struct sim_node *n)
{
	return n->up && !n->parted && !disk_sim_is_dead(n->disk);
}

static bool is_told_forgotten(const struct sim_node *n, const struct sim_node *server)
{
	return is_running(n) && is_running(server) && !n->sim->blocked[n->index][server->index] &&
	       !n->sim->blocked[server->index][n->index] && !directory_has_record(server->known, &n->key) &&
	       directory_has_member(n->known, &server->key) && directory_has_member(n->known, &n->key);
}

bool sim_present_vouchers(struct sim_node *n, struct sim_node *server, bool may_wait)
{
	struct readmission r = { .store = server->store,
				 .key = server->key,
				 .name = view_str(server->name),
				 .ctx = &(struct sim_return){ n, server, may_wait },
				 .directory = newest_directory,
				 .share = share_accounts,
				 .merge = merge_directory,
				 .change = change_directory };
	struct failure why;
	struct buf chain;
	enum fail f;

	if (!is_told_forgotten(n, server) || !readmission_is_wanted(n->known, n->peers, &n->id, &server->id))
		return false;
	f = check_chain(n, server, &chain, &r.node, &why);
	if (f == FAIL_NONE)
		f = readmission_run(&r, &why);
	sim_say(n->sim, "%s presents its vouchers to %s: %s", n->name, server->name,
		f == FAIL_NONE ? "it is readmitted" : why.text);
	node_wakes(server, n->sim->now);
	buf_finish(&chain);
	return f == FAIL_NONE;
}
