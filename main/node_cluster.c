#include "main/node_cluster.h"

#include "groupware/groupware.h"
#include "services/bucket/settings.h"
#include "admin/cluster_query.h"
#include "lib/base/log.h"
#include "node/http/jmap_accounts.h"
#include "mailbox/users/placement.h"
#include "node/jobs/maintenance.h"
#include "node/shared_mailboxes.h"
#include "node/sharing.h"
#include "replicate/cluster/addresses.h"
#include "replicate/cluster/guests.h"
#include "replicate/cluster/host.h"
#include "replicate/cluster/joining.h"
#include "replicate/cluster/links.h"
#include "replicate/erasure/purging.h"
#include "replicate/erasure/sealing.h"
#include "replicate/projections.h"
#include "main/loop.h"
#include "main/settings.h"
#include "node/jobs/indexing.h"
#include "node/http/jmap_events.h"
#include "node/worker_peers.h"

#include "lib/base/banned.h"

/* The directory in force. -------------------------------------------------------------------------------------------- */

/* Takes over `next`; under n->changing. */
static void put_in_force(struct node *n, struct directory *next)
{
	struct directory *old;

	addresses_note_members(n->host->data, next, &n->id);
	projections_update(n->projections, next);
	pthread_mutex_lock(&n->lock);
	old = n->directory;
	n->directory = next;
	pthread_mutex_unlock(&n->lock);
	if (directory_lane(old, &n->id) != directory_lane(next, &n->id))
		sealing_look_at_all(n->sealing);
	if (placement_is_used(next)) {
		guests_note_placement(serving_of(n->host)->guests, old, next);
		sealing_note_placement(n->sealing, old, next);
		sharing_note_placement(n->sharing, old, next);
	}
	exchange_directory(&n->exchange, next);
	shared_mailboxes_note_directory(n, old, next);
	directory_unref(&old);
	for (unsigned i = 0; i < n->n_workers; i++)
		loop_check_users(&n->workers[i]); /* sessions of users and delegates that are gone end */
	jmap_events_check(n->jmap_events, next);
	jmap_desk_check(n->jmap, next);
	groupware_check(n->host->groupware, next);
	purging_look_at_all(n->purging);
	upkeep_wake(n->upkeep);
	settings_note_members(serving_of(n->host));
	indexing_look_at_all(n->indexing);
}

enum fail node_change_directory(struct node *n, struct directory_op *op, struct failure *why)
{
	struct directory *next, *old;
	enum fail f;

	pthread_mutex_lock(&n->changing);
	old = node_directory(n);
	f = membership_change(old, n->store, n->clock, view_str(n->name), &n->id, op, &next, why);
	directory_unref(&old);
	if (f == FAIL_NONE)
		put_in_force(n, next);
	pthread_mutex_unlock(&n->changing);
	return f;
}

static enum fail commit_and_load(struct node *n, struct change *c, struct failure *why)
{
	struct directory *next;
	enum fail f = objstore_commit(n->store, c, why);

	if (f == FAIL_NONE)
		f = directory_load(n->store, &next, why);
	if (f == FAIL_NONE)
		put_in_force(n, next);
	return f;
}

enum fail node_adopt_directory(struct node *n, struct change *c, struct failure *why)
{
	enum fail f;

	pthread_mutex_lock(&n->changing);
	f = commit_and_load(n, c, why);
	pthread_mutex_unlock(&n->changing);
	return f;
}

enum fail node_join_directory(struct node *n, struct fetched *fetched, struct failure *why)
{
	struct directory *next, *ours;
	enum fail f;

	pthread_mutex_lock(&n->changing);
	ours = node_directory(n);
	f = membership_join_directory(n->store, n->clock, view_str(n->name), identity_id(n->identity), ours, fetched,
				      &next, why);
	if (f == FAIL_NONE && !oid_equal(directory_commit(next), directory_commit(ours))) {
		log_say(LOG_INFO, "directory-joined", "commit", oid_hex(directory_commit(next)).s, NULL);
		put_in_force(n, next);
	} else if (f == FAIL_NONE) {
		directory_unref(&next);
	}
	directory_unref(&ours);
	pthread_mutex_unlock(&n->changing);
	return f;
}

/* Links. ------------------------------------------------------------------------------------------------------------- */

static struct directory *newest(void *ctx)
{
	return node_directory(ctx);
}

static enum fail join_directory(void *ctx, struct fetched *fetched, struct failure *why)
{
	return node_join_directory(ctx, fetched, why);
}

static enum fail change(void *ctx, struct directory_op *op, struct failure *why)
{
	return node_change_directory(ctx, op, why);
}

static void newcomer(void *ctx, struct tls *tls, int fd)
{
	const struct node *n = ctx;

	joining_serve(tls, fd, n->host);
}

static void behind(void *ctx, struct peer_accounts out[PEERS_MAX])
{
	worker_peers_behind(ctx, out);
}

static struct behind changes(void *ctx)
{
	struct node *n = ctx;

	return (struct behind){ atomic_load(&n->changes), atomic_load(&n->change_octets) };
}

static void client_host(void *ctx, char out[SMTP_DOMAIN_MAX + 1])
{
	struct conf *conf = node_conf(ctx);

	(void)snprintf(out, SMTP_DOMAIN_MAX + 1, "%s", conf->client_host ? conf->client_host : "");
	conf_unref(&conf);
}

enum fail node_check_hold(struct node *n, const struct conf *conf, struct failure *why)
{
	struct directory *d = node_directory(n);
	struct bucket_settings bucket = { 0 };
	struct directory_node me;
	enum fail f = FAIL_NONE;

	if (conf->hold.is_thin && bucket_settings_read(conf->data, &bucket, NULL) != FAIL_NOTFOUND)
		f = fail_with(why, FAIL_REFUSED, "a node with a bucket cannot be thin: first run posthorn bucket recall");
	else if (conf->hold.is_thin && directory_node(d, identity_id(n->identity), &me) && directory_node_is_server(&me))
		f = directory_check_may_be_thin(d, &me.id, why);
	bucket_settings_finish(&bucket);
	directory_unref(&d);
	return f;
}

void node_start_links(struct node *n, const struct conf *conf, bool copy)
{
	struct worker *w = &n->workers[LINKS_WORKER];
	struct conf *in_force = node_conf(n);
	int *listeners = mem_array(n->n_listeners, sizeof(listeners[0]));
	struct links_node node = { .id = n->id,
				   .identity = n->identity,
				   .host = n->host,
				   .data = conf->data,
				   .copy = copy,
				   .store = n->store,
				   .jobs = n->jobs,
				   .clock = n->clock,
				   .trust = n->host->trust,
				   .rng = n->rng,
				   .exchange = &n->exchange,
				   .projections = n->projections,
				   .pass = n->host->pass,
				   .facts = n->facts,
				   .loop = w->loop,
				   .q = &w->q,
				   .listeners = listeners,
				   .copies = in_force->copies,
				   .peer_memory = conf->peer_memory,
				   .patience_ms = in_force->writer_patience_ms,
				   .hold = &conf->hold,
				   .summarizer = n->summarizer,
				   .answer = cluster_query_answer,
				   .answer_ctx = n->host,
				   .ctx = n,
				   .directory = newest,
				   .join_directory = join_directory,
				   .change = change,
				   .newcomer = newcomer,
				   .behind = behind,
				   .changes = changes,
				   .client_host = client_host };

	for (unsigned i = 0; i < n->n_listeners; i++)
		if (n->listeners[i].kind == LISTEN_PEERS)
			listeners[node.n_listeners++] = n->listeners[i].fd;
	addresses_note_members(conf->data, n->directory, &n->id);
	projections_update(n->projections, n->directory);
	n->links = links_start(&node);
	conf_unref(&in_force);
	mem_free(listeners);
}
