#include "admin/backup/schedule.h"

#include "admin/backup/holders.h"
#include "admin/backup/saved_server.h"
#include "admin/backup/state.h"
#include "admin/unattended.h"
#include "lib/base/backoff.h"
#include "lib/base/log.h"
#include "lib/base/periodic.h"
#include "replicate/cluster/election.h"

#include "lib/base/banned.h"

#define LOOK_S      5 /* interval between checks for a due backup */
#define HOUR_S      3600
#define FIRST_S     600  /* delay after `backup init`; a manual run may come earlier */
#define TURN_S      600  /* delay between the turns of successive nodes */
#define RETRY_S     600  /* after a failure; doubles each time */
#define RETRY_MAX_S 3600 /* the longest retry delay */

struct backup_hourly {
	struct node_host *host;
	struct periodic *job;
	bool has_looked;
	bool is_unsaved;    /* the last attempt to save this server has failed, which is logged once */
	int64_t told_s;     /* time of the last heartbeat */
	int64_t retry_s;    /* delay after the next failure */
	int64_t ran_s;      /* time of this node's last run */
	int64_t pause_s;    /* no run for this long after ran_s */
	struct age_key key; /* that run's key: a new target is not paused */
};

/* Scheduling. ------------------------------------------------------------------------------------------------------ */

static bool is_server(const struct election *e, const struct election_candidate *c, const void *ctx)
{
	(void)e;
	(void)ctx;
	return directory_node_is_server(&c->node);
}

/* Returns how many nodes come before this one: first the node that made the last backup, then the others by id. */
static unsigned find_turn(const struct backup_hourly *h, const struct backups *b)
{
	struct election e = { .host = h->host, .directory = h->host->directory(h->host), .incumbent = b->by };
	const unsigned rank = cluster_rank(&e, is_server, NULL);

	directory_unref(&e.directory);
	return rank;
}

/* True during the pause after this node's own run.  Nodes with skewed clocks see each other's backups as overdue or
 * dated in the future; without the pause they would make backups endlessly. */
static bool is_pausing(const struct backup_hourly *h, const struct backups *b)
{
	int64_t now = clock_unix_s(h->host->clock);

	return memcmp(&h->key, &b->mail, sizeof(h->key)) == 0 && !clock_is_future(h->ran_s, now) &&
	       now < h->ran_s + h->pause_s;
}

static bool is_due(const struct backup_hourly *h, const struct backups *b)
{
	bool ours = view_equal(b->worker, view_str(node_hex(identity_id(h->host->identity)).s));
	int64_t now = clock_unix_s(h->host->clock), due = b->good ? b->good + HOUR_S : b->since + FIRST_S;

	if (!ours && b->worked > 0 && now - b->worked < BACKUPS_HEARTBEAT_TIMEOUT_S)
		return false;
	return !is_pausing(h, b) && (b->is_age_unknown || now >= due + (int64_t)find_turn(h, b) * TURN_S);
}

/* A run. ----------------------------------------------------------------------------------------------------------- */

static bool has_ended(void *ctx)
{
	struct backup_hourly *h = ctx;

	if (!periodic_is_stopping(h->job))
		backups_send_heartbeat(h->host, &h->told_s);
	return periodic_is_stopping(h->job);
}

static void log_good(const struct backup_result *r)
{
	struct log_line l;

	log_begin(&l, r->lacking + r->damaged > 0 ? LOG_WARN : LOG_INFO, "backup-made");
	log_number(&l, "objects", r->objects);
	log_number(&l, "octets", r->octets);
	if (r->lacking > 0)
		log_number(&l, "messages-lacking", r->lacking);
	if (r->damaged > 0)
		log_number(&l, "users-left-out", r->damaged);
	log_end(&l);
}

static void note_outcome(struct backup_hourly *h, enum fail f, const struct backup_result *r, const struct failure *why)
{
	const int64_t ended_s = clock_unix_s(h->host->clock);

	if (f == FAIL_NONE)
		log_good(r);
	else if (!periodic_is_stopping(h->job))
		log_say(LOG_WARN, "backup-failed", "error", why->text, "meaning", "the backup will be retried", NULL);
	if (f == FAIL_NONE && r->lacking + r->damaged == 0) {
		h->ran_s = r->time;
		h->pause_s = HOUR_S;
		h->retry_s = RETRY_S;
		return;
	}
	h->ran_s = ended_s;
	h->pause_s = h->retry_s;
	h->retry_s = backoff_next(h->retry_s, RETRY_S, RETRY_MAX_S);
}

static void run(struct backup_hourly *h, const struct backups *b)
{
	struct backup_result result;
	struct failure why;
	struct backup run;
	struct unattended unattended;
	enum fail f = backups_open(h->host, b, &run, &why);

	run.ends = has_ended;
	run.ctx = h;
	h->told_s = 0;
	h->key = b->mail;
	backups_send_heartbeat(h->host, &h->told_s);
	if (f == FAIL_NONE) {
		backup_target_watch(run.target, has_ended, h);
		backup_locate_target(h->host, b, &run);
		f = backups_run(unattended_init(&unattended, h->host, CANCEL_NEVER), &run, &result, &why);
	}
	backup_target_close(&run.target);
	backups_note_outcome(h->host, b, f, &result, &why);
	note_outcome(h, f, &result, &why);
	backups_clear_heartbeat(h->host);
}

/* Another server may make the backups, so each saves itself whenever it has changed. */
static void save_server(struct backup_hourly *h, const struct backups *b)
{
	struct failure why;
	const enum fail f = saved_servers_update(h->host, &b->mail, &why);

	if (f != FAIL_NONE && !h->is_unsaved && !periodic_is_stopping(h->job))
		log_say(LOG_WARN, "backup-lacks-server", "error", why.text, "meaning",
			"until a retry works, backups lack this server's present key and configuration", NULL);
	h->is_unsaved = f != FAIL_NONE;
}

static void look(void *ctx)
{
	struct backup_hourly *h = ctx;
	struct failure why;
	struct backups b;

	if (!h->has_looked) { /* skip the first check, so that peers can report their backups */
		h->has_looked = true;
		return;
	}
	if (backups_check_node(h->host, &why) != FAIL_NONE)
		return;
	if (backups_read(h->host, &b, &why) != FAIL_NONE)
		return; /* not set up, or this node does not hold the settings */
	save_server(h, &b);
	if (is_due(h, &b))
		run(h, &b);
	backups_finish(&b);
}

/* The job. --------------------------------------------------------------------------------------------------------- */

void backup_hourly_start(struct node_host *host)
{
	const struct periodic_job job = { .name = "backup", .interval_s = LOOK_S, .run = look, .finish = mem_free };
	struct backup_hourly *h = mem_zalloc(sizeof(*h));

	h->host = host;
	h->retry_s = RETRY_S;
	scheduler_add(host->scheduler, job, h, &h->job);
}
