/* admin/backup/recovery.c - the file of an unfinished recovery, and the job that tends it (recovery.h). */
#include "admin/backup/recovery.h"

#include <errno.h>
#include <limits.h>
#include <unistd.h>

#include "lib/base/json_get.h"
#include "lib/base/log.h"
#include "lib/base/periodic.h"
#include "replicate/cluster/datafile.h"
#include "replicate/cluster/place.h"
#include "replicate/cluster/reach.h"

#include "lib/base/banned.h"

#define FILE_NAME "recovery"
#define FILE_MAX  (1u << 20) /* bytes */
#define LOOK_S    2          /* a laptop may be connected only briefly */

json_t *recovery_read(const char *data)
{
	json_t *recovery = NULL;
	struct buf text;

	buf_init(&text, FILE_MAX);
	if (datafile_read(data, FILE_NAME, &text, NULL) == FAIL_NONE)
		recovery = json_loadb((const char *)text.at, text.len, 0, NULL);
	buf_finish(&text);
	return recovery;
}

enum fail recovery_write(const char *data, const json_t *recovery, struct failure *why)
{
	char *text = json_dumps(recovery, JSON_INDENT(1));
	const enum fail f = datafile_replace(data, FILE_NAME, view_str(text), why);

	free(text);
	return f;
}

enum fail recovery_remove(const char *data, struct failure *why)
{
	char path[PATH_MAX];
	int lock;
	enum fail f = datafile_lock(data, &lock, why); /* so that the job does not write the file again */

	if (f != FAIL_NONE)
		return f;
	(void)snprintf(path, sizeof(path), "%s/" FILE_NAME, data);
	if (unlink(path) < 0 && errno != ENOENT)
		f = fail_errno(why, errno, "cannot remove %s", path);
	datafile_unlock(&lock);
	return f;
}

/* Who has returned. ------------------------------------------------------------------------------------------------ */

static bool has_handed_in_all(const struct peer_status *p)
{
	const bool is_sending = p->differing_users > 0 || p->incoming_users > 0 || p->incoming_messages > 0;

	return p->connected && !p->is_comparing && !is_sending && !p->postponed[0];
}

static int64_t noted_return_time(const json_t *recovery, const struct peer_status *peer)
{
	return json_get_number(json_object_get(recovery, "returned"), node_hex(&peer->id).s);
}

int64_t recovery_return_time(const json_t *recovery, const struct peer_status *peer, int64_t now_s)
{
	const int64_t noted = noted_return_time(recovery, peer);

	return noted == 0 && has_handed_in_all(peer) ? now_s : noted;
}

static enum fail note_return(struct node_host *host, const struct peer_status *peer, struct failure *why)
{
	json_t *recovery;
	int lock;
	enum fail f = datafile_lock(host->data, &lock, why);

	if (f != FAIL_NONE)
		return f;
	recovery = recovery_read(host->data);
	if (json_object_set_new(json_object_get(recovery, "returned"), node_hex(&peer->id).s,
				json_integer(clock_unix_s(host->clock))) == 0)
		f = recovery_write(host->data, recovery, why);
	json_decref(recovery);
	datafile_unlock(&lock);
	return f;
}

static enum fail note_returns(struct node_host *host, const json_t *recovery, struct failure *why)
{
	struct directory *d = host->directory(host);
	const unsigned room = (unsigned)directory_count(d, DIRECTORY_NODES);
	struct peer_status *peers = mem_array(room + 1, sizeof(peers[0]));
	const unsigned n = room > 0 ? host->peers(host, peers, room) : 0;
	enum fail f = FAIL_NONE;

	for (const struct peer_status *p = peers; p < peers + n && f == FAIL_NONE; p++)
		if (noted_return_time(recovery, p) == 0 && has_handed_in_all(p))
			f = note_return(host, p, why);
	mem_free(peers);
	directory_unref(&d);
	return f;
}

/* This host's addresses. ------------------------------------------------------------------------------------------- */

/* True if the lost server had a listener at the address, and this host has none. */
static bool is_lost_address(const json_t *recovery, const struct host_port *own, unsigned n_own, struct view address)
{
	const json_t *each;
	bool is_lost = false;
	size_t i;

	json_array_foreach(json_object_get(recovery, "listeners"), i, each)
		is_lost |= view_equal(json_text_of(each), address);
	for (i = 0; i < n_own; i++)
		is_lost &= !view_equal(view_str(own[i].text), address);
	return is_lost;
}

/* Addresses that the administrator has given, such as that of a tunnel, stay. */
static enum fail announce_addresses(struct node_host *host, const json_t *recovery, struct failure *why)
{
	struct view targets[NODE_ADDRESSES_MAX];
	struct directory_op op = { .kind = DIRECTORY_NODE_ADDRESS,
				   .id = *identity_id(host->identity),
				   .targets = targets };
	struct directory *d = host->directory(host);
	struct host_port own[NODE_ADDRESSES_MAX];
	const unsigned n_own = reach_addresses(host, own);
	struct directory_node me;
	enum fail f = FAIL_NONE;

	if (!directory_node(d, &op.id, &me))
		me.n_addresses = 0;
	for (unsigned i = 0; i < me.n_addresses; i++)
		if (!is_lost_address(recovery, own, n_own, me.addresses[i]))
			targets[op.n_targets++] = me.addresses[i];
	if (op.n_targets < me.n_addresses) {
		for (unsigned i = 0; i < n_own && op.n_targets < NODE_ADDRESSES_MAX; i++)
			if (!record_has(me.record, "address", view_str(own[i].text)))
				targets[op.n_targets++] = view_str(own[i].text);
		f = host->change(host, &op, why);
	}
	directory_unref(&d);
	return f;
}

/* The job. --------------------------------------------------------------------------------------------------------- */

struct recovery_job {
	struct node_host *host;
	bool has_failed; /* the last run has, which is logged once */
};

static void tend(void *ctx)
{
	struct recovery_job *job = ctx;
	json_t *recovery = recovery_read(job->host->data);
	struct failure why;
	enum fail f = recovery ? note_returns(job->host, recovery, &why) : FAIL_NONE;
	bool is_copy = true;

	if (recovery && f == FAIL_NONE)
		f = place_is_forgotten(job->host->data, &is_copy, &why);
	if (f == FAIL_NONE && !is_copy) /* it has its new lane, so the change gets no stamp of the lost server */
		f = announce_addresses(job->host, recovery, &why);
	if (f != FAIL_NONE && !job->has_failed)
		log_say(LOG_WARN, "recovery-delayed", "error", why.text, "remedy", "none: it is retried automatically",
			NULL);
	job->has_failed = f != FAIL_NONE;
	json_decref(recovery);
}

void recovery_job_start(struct node_host *host)
{
	const struct periodic_job row = { .name = "recovery", .interval_s = LOOK_S, .run = tend, .finish = mem_free };
	json_t *recovery = recovery_read(host->data);
	struct recovery_job *job;

	if (!recovery)
		return;
	json_decref(recovery);
	job = mem_zalloc(sizeof(*job));
	job->host = host;
	scheduler_add(host->scheduler, row, job, NULL);
}
