/* admin/command_trouble.c - what is wrong with a node, whoever mail is for, and the command that mends it
 * (docs/cluster.md). */
#include "admin/command_table.h"
#include "cluster/place.h"

#include "base/banned.h"

enum fail command_check_lane(struct command_ctx *ctx, struct directory *d, struct failure *why)
{
	const struct node_id *id = identity_id(ctx->host->identity);
	uint32_t next;

	if (directory_lane_next(d, id, &next))
		return FAIL_NONE;
	if (directory_members(d) > 1 && directory_format(d) < FORMAT_MAX)
		return fail_with(
			why, FAIL_REFUSED,
			"this data folder is a copy, and this node has no lane left for changes.  It gets one once all "
			"nodes are updated; to see which are not: %s cluster status",
			called());
	if (directory_members(d) > 1)
		return fail_with(
			why, FAIL_REFUSED,
			"this data folder is a copy, and this node has no lane left for changes.  Run on another "
			"node: posthorn cluster remove %s; then begin here with an empty folder, and join",
			node_hex(id).s);
	return fail_with(why, FAIL_REFUSED,
			 "this data folder is a copy, and this node has no lane left for changes.  Run: %s stop; %s "
			 "restored; then start the node",
			 called(), called());
}

/* A lane is changed within moments, once another node has been asked. */
static enum fail check_copy(struct command_ctx *ctx, struct directory *d, bool running, struct failure *why)
{
	bool copy;
	enum fail f = (running ? place_is_forgotten : place_has_moved)(ctx->host->data, &copy, why);

	copy = f == FAIL_NONE && copy &&
	       directory_count(d, DIRECTORY_NODES) > 1; /* a node that was always alone has no lanes */
	if (copy)
		f = command_check_lane(ctx, d, why);
	if (copy && f == FAIL_NONE && running)
		f = fail_with(why, FAIL_LATER,
			      "this data folder is a copy, and this node will take a new lane soon.  If it does not, "
			      "%slane-not-changed",
			      called_log());
	return f;
}

static enum fail check_store(struct command_ctx *ctx, struct failure *why)
{
	struct objstore_stats stats;

	objstore_stats(ctx->host->store, &stats);
	if (!stats.read_only)
		return FAIL_NONE;
	if (stats.full)
		return fail_with(why, FAIL_FULL,
				 "the disk is full, so this node takes no mail in.  Delete some mail: that still "
				 "works, and makes room");
	return fail_with(
		why, FAIL_LATER,
		"the last write to %s failed, so this node takes no mail in until a write works.  See if the disk "
		"has room: df -h %s  If it has, %scommit-failed",
		ctx->host->data, ctx->host->data, called_log());
}

/* Nobody tells a removed node that it is one but those that refuse its links. */
static enum fail check_peers(struct command_ctx *ctx, struct failure *why)
{
	struct peer_status *peers = mem_array(NODES_MAX, sizeof(*peers));
	unsigned n = ctx->host->peers ? ctx->host->peers(ctx->host, peers, NODES_MAX) : 0;
	enum fail f = FAIL_NONE;

	for (unsigned i = 0; i < n && f == FAIL_NONE; i++)
		if (peers[i].refuses)
			f = fail_with(
				why, FAIL_REFUSED,
				"%s says that this node is not a member of the cluster.  If this node was removed, "
				"stop it, because no other node gets the mail that it takes in: %s stop.  If %s was "
				"away while nodes were replaced, have it join again with a token from here: %s cluster "
				"invite",
				peers[i].name, called(), peers[i].name, called());
	mem_free(peers);
	return f;
}

#define FAILED_TOLD 3u /* orders in a row: what passes by itself within hours is no trouble */

/* Nobody else looks at whether a renewal works, and the old certificate is good for weeks. */
static enum fail check_orders(const struct node_certificate *c, struct failure *why)
{
	if (c->state != CERTIFICATE_FAILS || c->failed < FAILED_TOLD)
		return FAIL_NONE;
	return fail_with(
		why, FAIL_LATER,
		"this node has tried %u times to get a new TLS certificate: %s%s.  Once that is mended, run: systemctl "
		"reload posthorn",
		c->failed, c->why[0] ? "" : called_log(), c->why[0] ? c->why : "certificate-failed");
}

static enum fail check_certificate(struct command_ctx *ctx, struct failure *why)
{
	struct node_host *h = ctx->host;
	struct tls_context *tls = h->tls ? h->tls(h) : NULL;
	struct node_status status = { 0 };
	struct failure end;
	enum fail f = tls ? tls_context_check_end(tls, clock_unix_s(h->clock), &end) : FAIL_NONE;

	if (tls)
		tls_context_unref(&tls);
	h->status(h, &status);
	if (check_orders(&status.certificate, why) != FAIL_NONE)
		return why->class;
	if (f == FAIL_NONE)
		return f;
	return status.certificate.state == CERTIFICATE_BY_HAND
		       ? fail_with(why, f, "%s.  Renew it, then run: systemctl reload posthorn", end.text)
		       : fail_with(why, f, "%s.  The node orders a new one by itself", end.text);
}

enum fail command_check_service(struct command_ctx *ctx, struct directory *d, bool running, struct failure *why)
{
	const struct node_id *id = identity_id(ctx->host->identity);
	struct directory_node me;
	enum fail f;

	if (ctx->host->damage) {
		*why = *ctx->host->damage;
		return why->class;
	}
	f = directory_check_own(d, id, why);
	if (f == FAIL_NONE && directory_node(d, id, &me) && me.left)
		f = fail_with(why, FAIL_REFUSED,
			      "this node has left the cluster and gets no more changes; to stop it: %s stop", called());
	if (f == FAIL_NONE)
		f = check_copy(ctx, d, running, why);
	if (f == FAIL_NONE)
		f = check_store(ctx, why);
	return f == FAIL_NONE ? check_peers(ctx, why) : f;
}

enum fail command_check_node(struct command_ctx *ctx, struct directory *d, bool running, struct failure *why)
{
	enum fail f = command_check_service(ctx, d, running, why);

	return f == FAIL_NONE ? check_certificate(ctx, why) : f;
}

void command_tell_trouble(struct command_ctx *ctx, const struct failure *trouble)
{
	struct buf line;

	if (trouble->class == FAIL_NONE)
		return;
	buf_init(&line, 2 * FAILURE_TEXT_MAX);
	buf_puts(&line, "! ");
	command_put_plain(&line, view_str(trouble->text));
	buf_putc(&line, '\n');
	ctx->out(ctx, buf_view(&line));
	buf_finish(&line);
}
