#include "node/jobs/short_disk.h"

#include "lib/base/clock_trust.h"
#include "lib/base/json_get.h"
#include "lib/base/log.h"
#include "lib/base/periodic.h"
#include "mailbox/thin/receipts.h"
#include "mailbox/users/other_servers.h"
#include "mailbox/users/released.h"
#include "node/node_accounts.h"
#include "objstore/promise.h"
#include "objstore/shortage.h"
#include "replicate/cluster/host.h"
#include "services/system/node_report.h"

#include "lib/base/banned.h"

/* These limits are ours. */
#define LOOK_S      10          /* between two checks for low disk space */
#define PARTS       8           /* retention shrinks by an eighth per round */
#define ROUND_MS    2000        /* pause between those rounds, for space to be freed */
#define LAST_MS     60000       /* pause after a round without any retention */
#define AWAY_S      86400       /* (D1); senders retry for about five days */
#define PASSING_MS  600000      /* (D2) */
#define WORTH_SHARE 100u        /* (D3): 1/n of the disk makes a difference, … */
#define WORTH_BYTES (64u << 20) /* … and so does this much */

struct short_disk {
	struct node *node;
	struct periodic *job;
	int64_t ample_ms; /* monotonic: when there was enough space last, or the node started */
	int64_t due_ms;   /* monotonic: when the next round may begin */
	unsigned rounds;  /* in this shortage, up to PARTS */
};

struct round {
	struct node *node;
	struct directory *directory;
	struct node_id *with_space; /* the other servers that can accept mail */
	unsigned n_with_space;
	struct view *users; /* who have deleted mail that may go */
	size_t n_users;
	uint64_t bytes; /* of that mail */
};

/* Other servers (D1). ---------------------------------------------------------------------------------------------- */

static bool reports_full_disk(struct node_host *host, const struct node_id *server)
{
	json_t *report = node_report_read(host, server);
	const json_t *findings = json_object_get(report, "health");
	bool is_full = false;

	for (size_t i = 0; i < json_array_size(findings); i++)
		is_full |= strcmp(json_get_string(json_array_get(findings, i), "name"), "disk-full") == 0;
	json_decref(report);
	return is_full;
}

static bool is_long_away(struct node_host *host, const struct peer_status *p)
{
	return !p->connected && p->heard > 0 && p->heard < clock_trust_for_age(host->trust, AWAY_S) - AWAY_S;
}

static void find_space(struct round *r)
{
	struct node_host *host = r->node->host;
	const size_t n_nodes = directory_count(r->directory, DIRECTORY_NODES);
	struct peer_status *peers = mem_array(n_nodes + 1, sizeof(peers[0]));
	const unsigned n_peers = n_nodes > 0 ? host->peers(host, peers, (unsigned)n_nodes) : 0;
	struct directory_node server;

	r->with_space = mem_array(n_nodes + 1, sizeof(r->with_space[0]));
	for (size_t at = 0; other_servers_next(r->directory, &r->node->id, VIEW_NONE, &at, &server);) {
		bool has_space = !reports_full_disk(host, &server.id);

		for (const struct peer_status *p = peers; p < peers + n_peers; p++)
			if (node_id_equal(&p->id, &server.id) && is_long_away(host, p))
				has_space = false;
		if (has_space)
			r->with_space[r->n_with_space++] = server.id;
	}
	mem_free(peers);
}

static bool has_space_elsewhere(const struct round *r, struct view user)
{
	for (unsigned i = 0; i < r->n_with_space; i++)
		if (directory_holds(r->directory, &r->with_space[i], user))
			return true;
	return false;
}

/* A round. --------------------------------------------------------------------------------------------------------- */

/* Returns the bytes of the account's deleted mail.  What cannot be read does not count. */
static uint64_t measure_deleted(struct node *n, struct view user)
{
	struct deleted_mailboxes *gone = NULL;
	struct home *home = NULL;
	struct source source;
	struct mailbox *m;
	uint64_t bytes = 0;
	int64_t time;

	source_blocking(&source, n->store);
	if (home_load_user(&source, user, &home, NULL) != FAIL_NONE || !home)
		return 0;
	for (unsigned i = 0; i < home_mailboxes(home, WITH_COLLECTIONS); i++)
		if (home_mailbox(home, &source, i, &m, NULL) == FAIL_NONE)
			bytes += mailbox_info(m)->deleted_mail.octets;
	if (home_deleted(home, &source, &gone, NULL) == FAIL_NONE)
		for (unsigned i = 0; i < deleted_mailboxes_count(gone); i++)
			if (deleted_mailbox(gone, i, &source, &m, &time, NULL) == FAIL_NONE)
				bytes += mailbox_info(m)->octets + mailbox_info(m)->deleted_mail.octets;
	deleted_mailboxes_destroy(&gone);
	home_unref(&home);
	return bytes;
}

static void find_users(struct round *r, const struct periodic *job)
{
	const size_t n = directory_count(r->directory, DIRECTORY_USERS);

	r->users = mem_array(n + 1, sizeof(r->users[0]));
	for (size_t i = 0; i < n && !periodic_is_stopping(job); i++) {
		const struct view user = directory_record(r->directory, DIRECTORY_USERS, i)->name;
		uint64_t bytes;

		if (account_is_elsewhere(r->node->store, r->directory, &r->node->id, user) ||
		    has_space_elsewhere(r, user))
			continue;
		bytes = measure_deleted(r->node, user);
		if (bytes > 0)
			r->users[r->n_users++] = user;
		r->bytes += bytes;
	}
}

/* Returns the cutoff that retains `age_s` seconds. */
static int64_t cutoff(const struct node *n, int64_t age_s)
{
	return age_s > 0 ? clock_trust_for_age(n->host->trust, age_s) - age_s : FORGET_ALL;
}

static void forget(struct node *n, struct view user, int64_t before, int64_t unseen_before)
{
	const uint64_t bytes = measure_deleted(n, user);
	struct op *op = op_create(OP_FORGET);
	struct log_line l;

	op->before = before;
	op->unseen_before = unseen_before;
	if (node_change_home(n, user, op, NULL, NULL) != FAIL_NONE || measure_deleted(n, user) >= bytes)
		return; /* the next round tries again */
	log_begin(&l, LOG_WARN, "deleted-mail-forgotten");
	log_view(&l, "user", user);
	log_text(&l, "meaning", "disk space is low, so this user's older deleted mail can no longer be restored");
	log_end(&l);
}

/* Each round retains less.  In the end, a server that cannot store new mail does not wait for a laptop in a drawer. */
static void forget_early(struct short_disk *d, const struct round *r)
{
	const int64_t unseen_before = cutoff(d->node, d->rounds == PARTS ? 0 : RECEIPT_PATIENCE_S);
	struct conf *conf = node_conf(d->node);
	int64_t before;

	d->rounds += d->rounds < PARTS;
	before = cutoff(d->node, conf->keep_deleted_s * (PARTS - d->rounds) / PARTS);
	conf_unref(&conf);
	for (size_t i = 0; i < r->n_users && !periodic_is_stopping(d->job); i++)
		forget(d->node, r->users[i], before, unseen_before);
}

/* Returns false if nothing may be discarded. */
static bool run_round(struct short_disk *d, uint64_t disk_bytes)
{
	struct round r = { .node = d->node, .directory = node_directory(d->node) };
	bool is_worth = false;

	/* On a limited node, the servers would put the mail back (mailbox/safeguard/safeguard.h). */
	if (!directory_is_limited(r.directory, &d->node->id)) {
		find_space(&r);
		find_users(&r, d->job);
		is_worth = r.bytes >= WORTH_BYTES || r.bytes > disk_bytes / WORTH_SHARE; /* (D3) */
	}
	if (is_worth)
		forget_early(d, &r);
	mem_free(r.users);
	mem_free(r.with_space);
	directory_unref(&r.directory);
	return is_worth;
}

/* The job. --------------------------------------------------------------------------------------------------------- */

static int64_t now_ms(const struct short_disk *d)
{
	return d->node->clock->steady_ms(d->node->clock);
}

static void look(void *ctx)
{
	struct short_disk *d = ctx;
	const struct objstore_shortage shortage = objstore_shortage(d->node->store);
	const bool may_pass = !shortage.is_own && now_ms(d) - d->ample_ms < PASSING_MS; /* (D2) */

	if (!shortage.is_short || objstore_is_promisor(d->node->store)) {
		d->ample_ms = d->due_ms = now_ms(d);
		d->rounds = 0;
		return;
	}
	if (may_pass || now_ms(d) < d->due_ms || atomic_load(&d->node->draining) || !run_round(d, shortage.disk_bytes))
		return;
	if (d->rounds < PARTS)
		periodic_next_in(d->job, ROUND_MS);
	else
		d->due_ms = now_ms(d) + LAST_MS;
}

void short_disk_start(struct node *n)
{
	const struct periodic_job job = { .name = "short-disk", .interval_s = LOOK_S, .run = look, .finish = mem_free };
	struct short_disk *d = mem_zalloc(sizeof(*d));

	d->node = n;
	d->ample_ms = d->due_ms = now_ms(d);
	scheduler_add(n->host->scheduler, job, d, &d->job);
}
