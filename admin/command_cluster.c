/* admin/command_cluster.c - who is in the cluster: inviting, joining, leaving. */
#include "admin/audit/audit.h"
#include "admin/command_table.h"
#include "admin/commands/access/browser.h"
#include "admin/commands/cluster/departure.h"
#include "admin/commands/cluster/download.h"
#include "admin/commands/cluster/filter_changes.h"
#include "admin/placement/status.h"
#include "admin/typos.h"
#include "mailbox/users/placement.h"
#include "conf/host.h"
#include "replicate/cluster/abilities.h"
#include "replicate/cluster/invitations.h"
#include "replicate/cluster/joining.h"
#include "replicate/cluster/reach.h"
#include "objstore/promise.h"
#include "replicate/cluster/unreceived.h"

#include "lib/base/banned.h"

/* Addresses. ------------------------------------------------------------------------------------------------------- */

static enum fail read_typed(const char *text, struct host_port *out, struct failure *why)
{
	char host[HOST_PORT_MAX + 1], port[6];
	enum fail f = host_port_read(view_str(text), out, why);

	if (f != FAIL_NONE)
		return f;
	host_port_split(out, host, port);
	return typos_check_host(view_str(host), why);
}

static enum fail read_addresses(const struct command_args *args, struct host_port *out, struct failure *why)
{
	enum fail f = FAIL_NONE;

	for (unsigned i = 0; f == FAIL_NONE && i < args->n_addresses; i++)
		f = read_typed(args->addresses[i], &out[i], why);
	return f;
}

/* Where others are to dial this node: what was said now, or before, or what follows from its configuration. */
static enum fail own_addresses(struct command_ctx *ctx, const struct command_args *args,
			       const struct directory_node *me, struct host_port *out, unsigned *n, struct failure *why)
{
	*n = args->n_addresses;
	if (*n > 0)
		return read_addresses(args, out, why);
	if (!me || me->n_addresses == 0) {
		*n = reach_addresses(ctx->host, out);
		return FAIL_NONE;
	}
	for (; *n < me->n_addresses; ++*n)
		if (host_port_read(me->addresses[*n], &out[*n], why) != FAIL_NONE)
			return FAIL_REFUSED;
	return FAIL_NONE;
}

static void views_of(const struct host_port *addresses, unsigned n, struct view *out)
{
	for (unsigned i = 0; i < n; i++)
		out[i] = view_str(addresses[i].text);
}

/* Inviting. -------------------------------------------------------------------------------------------------------- */

struct inviting {
	struct command_ctx *ctx;
	const struct command_args *args;
	struct host_port addresses[NODE_ADDRESSES_MAX];
	unsigned n_addresses;
	bool first, unknown; /* there is no cluster yet; no other node has heard where this one is dialled */
	struct arena arena;  /* holds the grants */
	struct view grants[NODE_GRANTS_MAX];
};

static enum fail read_grants(struct inviting *in, const struct directory *d, struct failure *why)
{
	for (unsigned i = 0; i < in->args->n_users; i++) {
		struct directory_user user;

		if (!directory_user(d, view_str(in->args->users[i]), &user))
			return fail_with(why, FAIL_NOTFOUND, "there is no user %s", in->args->users[i]);
		in->grants[i] = arena_copy(&in->arena, user.name);
	}
	return FAIL_NONE;
}

/* Better said now than when the other machine asks (directory_nodes.c decides). */
static enum fail check_lanes(const struct directory *d, const struct directory_node *me, struct failure *why)
{
	uint32_t spare[NODE_LANES_MAX];

	if (me->left)
		return fail_with(why, FAIL_REFUSED, "this node has left the cluster");
	if (directory_spare_lanes(d, me, spare) > 1) /* one it keeps */
		return FAIL_NONE;
	return fail_with(
		why, FAIL_REFUSED,
		"this node has no spare UID range for a new node, because it reserves one for itself.  Invite from "
		"a node that has +2 or more under LANES (%s cluster status --verbose).  If there is none, this "
		"cluster can have no more nodes",
		called());
}

static enum fail check_addresses(const struct inviting *in, struct failure *why)
{
	const struct node_host *h = in->ctx->host;
	struct host_port here;

	if (in->n_addresses > 0)
		return FAIL_NONE;
	if (reach_from_here(h, &here))
		return fail_with(why, FAIL_REFUSED,
				 "this node listens for other nodes at %s, which is reachable only from this "
				 "host.  To invite a node on this host: %s cluster invite --address %s; for other "
				 "hosts, put a name and an address that they can reach into %s",
				 here.text, called(), here.text, h->conf_path);
	return fail_with(
		why, FAIL_REFUSED,
		"no other host can connect to this node: put listen { peers = {\"[::]:2525\"} } into %s and "
		"restart the node; or, if a tunnel leads here, give --address HOST:PORT",
		h->conf_path);
}

static bool is_thin(struct node_host *h)
{
	struct node_policy policy = { 0 };

	if (h->policy)
		h->policy(h, &policy);
	conf_unref(&policy.conf);
	return policy.is_thin || objstore_is_promisor(h->store);
}

static enum fail prepare(struct inviting *in, const struct directory *d, struct failure *why)
{
	struct directory_node me;
	bool there = directory_node(d, identity_id(in->ctx->host->identity), &me);
	enum fail f = directory_check_own(d, identity_id(in->ctx->host->identity), why);

	if (f == FAIL_NONE && is_thin(in->ctx->host))
		f = fail_with(why, FAIL_REFUSED, "a thin node cannot invite other nodes: run the command on a server");
	if (f == FAIL_NONE && there)
		f = check_lanes(d, &me, why);
	if (f == FAIL_NONE)
		f = read_grants(in, d, why);
	in->first = directory_count(d, DIRECTORY_NODES) == 0;
	in->unknown = !there || me.n_addresses == 0;
	if (f == FAIL_NONE)
		f = own_addresses(in->ctx, in->args, there ? &me : NULL, in->addresses, &in->n_addresses, why);
	return f == FAIL_NONE ? check_addresses(in, why) : f;
}

/* Makes the first node's record, or has it say where the node is dialled. */
static int note_ourselves(struct inviting *in)
{
	struct node_host *h = in->ctx->host;
	struct view targets[NODE_ADDRESSES_MAX];
	struct directory_op op = {
		.kind = in->first ? DIRECTORY_NODE_FOUND : DIRECTORY_NODE_ADDRESS,
		.name = view_str(h->name),
		.id = *identity_id(h->identity),
		.key = *identity_key(h->identity),
		.targets = targets,
		.n_targets = in->n_addresses,
	};

	views_of(in->addresses, in->n_addresses, targets);
	return command_change(in->ctx, &op);
}

static enum fail put_token(struct inviting *in, struct buf *out, struct failure *why)
{
	struct node_host *h = in->ctx->host;
	struct token t = { .key = key_hash_of(identity_key(h->identity)), .n_addresses = in->n_addresses };
	enum fail f;

	memcpy(t.addresses, in->addresses, sizeof(t.addresses));
	token_make_secret(&t, h->rng, in->args->n_users > 0);
	f = invitations_add(h->data, t.secret, in->grants, in->args->n_users, clock_unix_s(h->clock), why);
	if (f == FAIL_NONE)
		token_put(out, &t);
	explicit_bzero(t.secret, sizeof(t.secret));
	return f;
}

/* A token names only its inviter, so one from a server behind NAT is of no use outside that network. */
static void note_reachable_server(struct command_ctx *ctx)
{
	struct node_host *h = ctx->host;
	struct directory *d = h->directory(h);
	bool is_due = ability_table_get(h->abilities, identity_id(h->identity)).serves == ABILITY_NO;
	struct directory_node n;

	for (size_t i = 0; is_due && i < directory_count(d, DIRECTORY_NODES); i++) {
		if (!directory_node_at(d, i, &n) || n.left || ability_table_get(h->abilities, &n.id).serves != ABILITY_YES)
			continue;
		command_err(ctx,
			    "note: this server cannot be reached from the Internet; to invite a node outside its network, "
			    "run the command on %.*s\n",
			    VIEW_FMT(n.name));
		is_due = false;
	}
	directory_unref(&d);
}

static void say_invited(struct inviting *in, struct view download, struct view setup)
{
	if (download.len > 0)
		command_err(in->ctx, "The laptop's user downloads the program from %.*s\n", VIEW_FMT(download));
	command_err(in->ctx, "Within an hour, run this on the new node; TOKEN is the last line below:\n"
			     "  %.*sTOKEN\n"
			     "It connects to", VIEW_FMT(setup));
	for (unsigned i = 0; i < in->n_addresses; i++)
		command_err(in->ctx, "%s %s", i > 0 ? "," : "", in->addresses[i].text);
	command_err(in->ctx, ".\n");
	if (!in->ctx->host->peers)
		command_err(in->ctx, "This node must be running when the new one joins: %s\n", called_start());
	note_reachable_server(in->ctx);
}

/* A server is installed from a package, so only a laptop gets the download. */
static int print_invitation(struct inviting *in, struct view token)
{
	struct node_host *h = in->ctx->host;
	struct conf *conf = node_host_conf(h);
	json_t *tarballs = in->args->n_users > 0 ? download_list() : json_array();
	struct buf download, command;
	int code = COMMAND_DONE;

	buf_init(&download, SIZE_MAX);
	buf_init(&command, SIZE_MAX);
	if (json_array_size(tarballs) > 0) {
		host_put_web_url(conf, command_link_host(h, conf, identity_id(h->identity), h->name), &download);
		buf_puts(&download, DOWNLOAD_PATH);
	}
	download_put_setup(tarballs, &command);
	buf_puts(&command, " --join ");
	say_invited(in, buf_view(&download), buf_view(&command));
	buf_put(&command, token);
	if (in->args->given[OPTION_JSON])
		code = command_json(in->ctx, json_pack("{s:o, s:o, s:o}", "token", json_make_text(token), "command",
						       json_make_text(buf_view(&command)), "download",
						       json_make_optional(buf_view(&download))));
	else
		command_out(in->ctx, "%.*s\n", VIEW_FMT(token));
	buf_finish(&command);
	buf_finish(&download);
	json_decref(tarballs);
	conf_unref(&conf);
	return code;
}

static int invite(struct inviting *in)
{
	struct directory *d = in->ctx->host->directory(in->ctx->host);
	struct failure why;
	struct buf token;
	enum fail f = prepare(in, d, &why);
	int code = COMMAND_DONE;

	directory_unref(&d);
	if (f != FAIL_NONE)
		return command_failed(in->ctx, &why);
	if (in->unknown || in->args->n_addresses > 0)
		code = note_ourselves(in);
	if (code != COMMAND_DONE)
		return code;
	buf_init(&token, TOKEN_LEN_MAX);
	code = put_token(in, &token, &why) == FAIL_NONE ? print_invitation(in, buf_view(&token))
							: command_failed(in->ctx, &why);
	buf_finish(&token);
	return code;
}

static int run_cluster_invite(struct command_ctx *ctx, const struct command_args *args)
{
	struct inviting in = { .ctx = ctx, .args = args };
	int code;

	if (ctx->host->damage)
		return command_failed(ctx, ctx->host->damage);
	arena_init(&in.arena);
	code = invite(&in);
	arena_finish(&in.arena);
	return code;
}

/* Joining. --------------------------------------------------------------------------------------------------------- */

static void say_joined(struct command_ctx *ctx, const struct joining_self *self)
{
	struct directory *d = ctx->host->directory(ctx->host);
	struct host_port here;

	command_out(ctx, "%s has joined.  The nodes are now:\n", self->name);
	for (size_t i = 0; i < directory_count(d, DIRECTORY_NODES); i++) {
		struct directory_node n;

		if (directory_node_at(d, i, &n) && !n.left)
			command_out(ctx, "  %.*s %s\n", VIEW_FMT(n.name), node_hex(&n.id).s);
	}
	if (self->n_addresses == 0 && reach_from_here(ctx->host, &here))
		command_out(ctx,
			    "This node listens only locally, at %s, so it connects to the others.\n"
			    "If they are on this host too:\n"
			    "  %s cluster address %s %s\n",
			    here.text, called(), self->name, here.text);
	else if (self->n_addresses == 0)
		command_out(ctx, "Other nodes cannot connect to this node (listen { peers } in %s), so it connects "
				 "to them.\n",
			    ctx->host->conf_path);
	if (ctx->host->peers)
		command_out(ctx, "Users and passwords are replicated; mail is being fetched: %s cluster status\n", called());
	else
		command_out(ctx, "Users and passwords are replicated; mail is fetched once this node is started: %s\n", called_start());
	directory_unref(&d);
}

/* The command line has added `hold` to the configuration.  A running node must be thin before its first fetch, and
 * stay as it was if it does not join.  A member is made thin by the reload alone. */
static enum fail join_thin(const struct token *token, struct joining_self *self, struct node_host *h, struct failure *why)
{
	struct directory *d = h->directory(h);
	struct node_policy before;
	struct hold_policy thin;
	struct arena names;
	enum fail f;

	arena_init(&names);
	hold_policy_init_thin(&thin, &names);
	h->policy(h, &before);
	if (!before.hold.is_thin && directory_members(d) < 2)
		h->set_hold(h, &thin);
	directory_unref(&d);
	f = joining_ask(token, self, h, why);
	if (f == FAIL_NONE)
		h->reload(h);
	else
		h->set_hold(h, &before.hold);
	conf_unref(&before.conf);
	arena_finish(&names);
	return f;
}

static int run_cluster_join(struct command_ctx *ctx, const struct command_args *args)
{
	struct joining_self self = { .name = ctx->host->name };
	struct token token;
	struct failure why;
	enum fail f;

	if (ctx->host->damage)
		return command_failed(ctx, ctx->host->damage);
	f = token_read(view_str(args->words[0]), &token, &why);
	if (f == FAIL_NONE)
		f = own_addresses(ctx, args, NULL, self.addresses, &self.n_addresses, &why);
	if (f == FAIL_NONE)
		f = args->given[OPTION_THIN] && ctx->host->set_hold ? join_thin(&token, &self, ctx->host, &why)
								       : joining_ask(&token, &self, ctx->host, &why);
	explicit_bzero(token.secret, sizeof(token.secret));
	if (f == FAIL_NONE)
		say_joined(ctx, &self);
	else
		(void)command_failed(ctx, &why);
	if (f == FAIL_LATER)
		command_err(
			ctx,
			"You can use the same token again within its hour.  If the inviting node runs and its port "
			"is\n"
			"open to this host, create a new token there, with an address that this host can reach:\n"
			"  posthorn cluster invite --address HOST:PORT\n");
	return f == FAIL_NONE ? COMMAND_DONE : COMMAND_FAILED;
}

/* Dialling. -------------------------------------------------------------------------------------------------------- */

/* "-": none of a person's. */
static enum fail read_address(const char *text, struct host_port *out, unsigned *n, struct failure *why)
{
	*n = strcmp(text, "-") != 0;
	return *n > 0 ? read_typed(text, out, why) : FAIL_NONE;
}

/* This node's own, for all the others: that one, or what its configuration says, whose name they hear of, too. */
static int change_address(struct command_ctx *ctx, const struct node_id *id, const struct host_port *address,
			  unsigned n)
{
	struct host_port addresses[NODE_ADDRESSES_MAX];
	struct view targets[NODE_ADDRESSES_MAX];
	struct directory_op op = {
		.kind = DIRECTORY_NODE_ADDRESS, .name = view_str(ctx->host->name), .id = *id, .targets = targets
	};

	if (n > 0)
		addresses[0] = *address;
	else
		n = reach_addresses(ctx->host, addresses);
	views_of(addresses, n, targets);
	op.n_targets = n;

	return command_change(ctx, &op);
}

static int override_address(struct command_ctx *ctx, const struct node_id *id, const struct host_port *address,
			    unsigned n)
{
	struct failure why;

	if (addresses_set(ctx->host->data, id, n > 0 ? address : NULL, &why) != FAIL_NONE)
		return command_failed(ctx, &why);
	if (ctx->host->redial)
		ctx->host->redial(ctx->host);
	return COMMAND_DONE;
}

static int run_cluster_address(struct command_ctx *ctx, const struct command_args *args)
{
	struct directory *d = ctx->host->directory(ctx->host);
	struct directory_node n;
	struct host_port address;
	struct failure why;
	unsigned any;
	enum fail f = directory_node_named(d, view_str(args->words[0]), &n, &why);
	const struct node_id id = f == FAIL_NONE ? n.id : (struct node_id){ 0 };

	directory_unref(&d);
	if (f == FAIL_NONE)
		f = read_address(args->words[1], &address, &any, &why);
	if (f != FAIL_NONE)
		return command_failed(ctx, &why);
	if (node_id_equal(&id, identity_id(ctx->host->identity)))
		return change_address(ctx, &id, &address, any);
	return override_address(ctx, &id, &address, any);
}

/* Leaving. --------------------------------------------------------------------------------------------------------- */

/* Whether it may take all over: it is a connected server. */
static bool may_inherit(const struct directory *d, const struct peer_status *p)
{
	struct directory_node n;

	return p->connected && directory_node(d, &p->id, &n) && directory_node_is_server(&n);
}

/* Hands over to the first peer that has all; changes are held back then.  FAIL_LATER: none has.  FAIL_REFUSED: none
 * holds all of this node's users. */
static enum fail hand_over(struct node_host *h, struct directory *d, struct failure *why)
{
	struct peer_status *peers = mem_array(NODES_MAX, sizeof(peers[0]));
	unsigned n = h->peers ? h->peers(h, peers, NODES_MAX) : 0;
	enum fail f = fail_with(why, FAIL_LATER, "no node that holds all users is connected");
	struct failure missing;

	for (unsigned i = 0; i < n && (f == FAIL_LATER || f == FAIL_REFUSED); i++) {
		if (!may_inherit(d, &peers[i]))
			continue;
		f = h->tell_directory(h, &missing); /* (J4) of replicate/membership.h: lanes pass to another */
		if (f == FAIL_NONE)
			f = h->hand_over(h, &peers[i].id, &missing);
		if (f != FAIL_NONE)
			f = fail_with(why, f, "%s cannot take over: %s", peers[i].name, missing.text);
	}
	mem_free(peers);
	return f;
}

static enum fail check_may_leave(const struct node_host *h, const struct directory *d, struct failure *why)
{
	struct directory_node me;

	if (!directory_node(d, identity_id(h->identity), &me) || (!me.left && directory_members(d) < 2))
		return fail_with(why, FAIL_REFUSED, "this node is not in a cluster with other nodes");
	if (me.left)
		return fail_with(why, FAIL_REFUSED, "this node has left already; to stop it: %s stop", called());
	if (me.n_grants > 0) /* others take no directory from it (docs/replication.md, "The directory") */
		return fail_with(why, FAIL_REFUSED,
				 "a node that holds only some users cannot leave by itself.  When `%s laptop "
				 "status USER` shows no changes that a server lacks, stop this node, and run on another one: posthorn "
				 "cluster remove %s",
				 called(), h->name);
	return directory_check_may_leave(d, &me, why);
}

static enum fail hand_all_over(struct node_host *h, struct failure *why)
{
	struct directory *d = h->directory(h);
	enum fail f = check_may_leave(h, d, why);

	if (f == FAIL_NONE)
		f = hand_over(h, d, why);
	directory_unref(&d);
	return f;
}

static int say_not_left(struct command_ctx *ctx, const struct failure *why)
{
	(void)command_failed(ctx, why);
	if (why->class == FAIL_LATER)
		command_err(
			ctx,
			"This node has not left, because mail could be lost.  When another node is connected and "
			"has\n"
			"all mail (%s cluster status here, posthorn status there), try again.  If that is not\n"
			"possible, stop this node, and run on another one:\n"
			"  posthorn cluster remove %s\n",
			called(), ctx->host->name);
	return COMMAND_FAILED;
}

static bool is_drained(struct node_host *h)
{
	struct directory *d = h->directory(h);
	struct directory_node me;
	bool drained = directory_node(d, identity_id(h->identity), &me) && placement_drain(&me) == DRAIN_DONE;

	directory_unref(&d);
	return drained;
}

/* Others are told, and the links end. */
static int part(struct command_ctx *ctx)
{
	struct failure why;

	if (ctx->host->part(ctx->host, &why) != FAIL_NONE) {
		(void)command_failed(ctx, &why);
		command_err(ctx,
			    "This node has left, but no other node knows it; run on one of them: posthorn cluster "
			    "remove %s\n",
			    ctx->host->name);
		return COMMAND_FAILED;
	}
	command_out(ctx, "This node has left.  %s; to stop the node: %s stop\n",
		    is_drained(ctx->host) ? "It no longer accepts mail or logins"
					  : "Users can still read its copy of the mail, but not change it",
		    called());
	return COMMAND_DONE;
}

/* The command line asks the person before it takes the node out (main/cli.c). */
static int warn_of_leaving(struct command_ctx *ctx, const struct command_args *args)
{
	struct directory *d = ctx->host->directory(ctx->host);
	struct failure why;
	enum fail f = check_may_leave(ctx->host, d, &why);

	directory_unref(&d);
	if (f != FAIL_NONE)
		return command_failed(ctx, &why);
	if (departure_check(ctx, args, identity_id(ctx->host->identity)) != COMMAND_DONE)
		return COMMAND_FAILED;
	departure_note_laptops(ctx);
	if (args->given[OPTION_ASK])
		command_err(ctx, "%s leaves the cluster permanently.  To rejoin, it must start with an empty store.\n",
			    ctx->host->name);
	return COMMAND_DONE;
}

static int run_cluster_leave(struct command_ctx *ctx, const struct command_args *args)
{
	struct node_host *h = ctx->host;
	struct directory_op op = { .kind = DIRECTORY_NODE_LEAVE, .id = *identity_id(h->identity) };
	struct failure why;
	int code;

	if (h->damage)
		return command_failed(ctx, h->damage);
	code = warn_of_leaving(ctx, args);
	if (code != COMMAND_DONE || args->given[OPTION_ASK])
		return code;
	audit_flush(h); /* the cluster will not hear of the result */
	if (hand_all_over(h, &why) != FAIL_NONE)
		return say_not_left(ctx, &why);
	code = command_change(ctx, &op);
	if (code == COMMAND_DONE)
		return part(ctx);
	h->take_back(h);
	return code;
}

/* This node may not have heard yet that its homes are shared.  Until they are, nobody but the founder gives UIDs in them
 * (docs/merge.md, "UIDs"), and it may be the one that is removed: so this comes first, as nobody can remove it twice. */
static enum fail share_homes(struct node_host *h, struct failure *why)
{
	return h->share_homes ? h->share_homes(h, why) : FAIL_NONE;
}

/* While the node that was just removed refused this one, no home could change (membership.h, B5). */
static int share_homes_again(struct command_ctx *ctx)
{
	struct peer_status peer;
	struct failure why;

	(void)ctx->host->peers(ctx->host, &peer, 1); /* returns once the links have seen the new directory */
	return share_homes(ctx->host, &why) == FAIL_NONE ? COMMAND_DONE : command_failed(ctx, &why);
}

/* The command line asks the person, if there is something to ask (main/cli.c). */
static void warn_of_removal(struct command_ctx *ctx, const struct node_id *id, const char *name)
{
	struct peer_status *peers = mem_array(NODES_MAX, sizeof(*peers));
	unsigned n = ctx->host->peers ? ctx->host->peers(ctx->host, peers, NODES_MAX) : 0;

	for (unsigned i = 0; i < n; i++)
		if (node_id_equal(&peers[i].id, id) && peers[i].connected)
			command_err(ctx,
				    "%s is running and connected.  Its unreplicated changes would be lost.  To "
				    "remove it safely, run there: posthorn cluster leave\n",
				    name);
	mem_free(peers);
}

static int run_cluster_remove(struct command_ctx *ctx, const struct command_args *args)
{
	struct node_host *h = ctx->host;
	struct directory_op op = { .kind = DIRECTORY_NODE_LEAVE };
	struct directory *d = h->directory(h);
	struct directory_node n;
	struct failure why;
	int shared = COMMAND_DONE, changed;
	enum fail f = directory_node_named(d, view_str(args->words[0]), &n, &why);
	char *name = f == FAIL_NONE ? mem_str(n.name) : NULL;

	if (f == FAIL_NONE)
		op.id = n.id;
	if (f == FAIL_NONE && directory_is_limited(d, identity_id(h->identity))) /* before any question or side effect */
		f = directory_check_heard(d, identity_id(h->identity), &op, &why);
	directory_unref(&d);
	if (f == FAIL_NONE && node_id_equal(&op.id, identity_id(h->identity)))
		f = fail_with(&why, FAIL_REFUSED, "this node cannot remove itself; run instead: %s cluster leave",
			      called());
	if (f != FAIL_NONE) {
		mem_free(name);
		return command_failed(ctx, &why);
	}
	if (departure_check(ctx, args, &op.id) != COMMAND_DONE) {
		mem_free(name);
		return COMMAND_FAILED;
	}
	placement_warn_of_removal(ctx, &op.id, args->given[OPTION_ASK]);
	if (args->given[OPTION_ASK]) {
		warn_of_removal(ctx, &op.id, name);
		mem_free(name);
		return COMMAND_DONE;
	}
	unreceived_note(h);
	f = share_homes(h, &why);
	changed = command_change(ctx, &op); /* all the same: mail of one user that cannot be read keeps nobody a member */
	if (f != FAIL_NONE)
		shared = share_homes_again(ctx);
	if (changed == COMMAND_DONE)
		command_err(ctx,
			    "%s is no longer a member.  If it is still running, stop it: mail that it accepts is "
			    "no longer replicated.\n",
			    name);
	mem_free(name);
	if (changed == COMMAND_DONE)
		filter_changes_report(ctx, &op.id, args->given[OPTION_JSON]);
	return changed == COMMAND_DONE ? shared : changed;
}

COMMAND(cluster_invite, "cluster invite", HELP_CLUSTER, NO_HOLDER,
	.run = run_cluster_invite,
	.options = TAKES(OPTION_USER, OPTION_ADDRESS, OPTION_JSON),
	.web = { WEB_ADMINS, .changes = true, .is_slow = true },
	.summary = "print a token for one new node, valid for an hour",
	.details = "With --user, the new node holds only the mail of those users.  With --address,\n"
		   "other nodes connect to this node at that address from now on, instead of the\n"
		   "configured address.");

COMMAND(cluster_join, "cluster join", HELP_CLUSTER, NO_HOLDER,
	.run = run_cluster_join, .words = "TOKEN", .least = 1, .most = 1,
	.options = TAKES(OPTION_ADDRESS, OPTION_THIN),
	.audit.hides_words = true,
	.summary = "join this node to a cluster",
	.details = "The node must have no users yet.");

COMMAND(cluster_address, "cluster address", HELP_CLUSTER, NO_HOLDER,
	.run = run_cluster_address, .words = "NODE HOST:PORT", .least = 2, .most = 2,
	.web = { WEB_ADMINS, .changes = true, .is_slow = true },
	.summary = "set the address at which to connect to a node",
	.details = "NODE is a name or a prefix of a node ID.  The address - removes the setting.\n"
		   "For this node itself, sets the address that all other nodes connect to; with -,\n"
		   "they use the address and name in its configuration.");

COMMAND(cluster_leave, "cluster leave", HELP_CLUSTER, NO_HOLDER,
	.run = run_cluster_leave,
	.options = TAKES(OPTION_YES, OPTION_ASK),
	.question = "Remove the node anyway?",
	.web = { WEB_ADMINS, .changes = true, .is_slow = true, .if_drained = true },
	.summary = "remove this node from the cluster permanently",
	.details = "Another node must already have all of this node's data; the command does not\n"
		   "wait for replication.  This node keeps its copy of the mail.  If no other server\n"
		   "holds all of its users, run cluster drain first.  Needs --yes while client_host\n"
		   "or a domain's MX records lead to no other server; see site move.");

COMMAND(cluster_remove, "cluster remove", HELP_CLUSTER, NO_HOLDER,
	.run = run_cluster_remove, .words = "NODE", .least = 1, .most = 1,
	.options = TAKES(OPTION_YES, OPTION_ASK, OPTION_JSON),
	.question = "Remove the node anyway?",
	.web = { WEB_ADMINS, .changes = true, .is_slow = true },
	.summary = "remove a permanently lost node",
	.details = "Changes that only the removed node had are lost.  To remove a working node, run\n"
		   "cluster leave on it.  Lists the filters, forwards and vacation replies that the\n"
		   "node has changed: if it was stolen, check them.  Needs --yes if the node is\n"
		   "connected, and client_host or a domain's MX records lead to no other server.");
