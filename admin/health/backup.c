/* admin/health/backup.c - health checks of the backups. */
#include "admin/backup/recovery.h"
#include "admin/backup/state.h"
#include "admin/health/checks.h"
#include "admin/health/monitor.h"

#include "lib/base/banned.h"

#define SAVING_MS 60000 /* after its start or a new target, a server has long saved itself; ours */

static void check_saved(struct health *h, const struct backups *b)
{
	const bool has_had_time = h->status.uptime_ms > SAVING_MS && h->now_s - b->since > SAVING_MS / 1000;

	if (b->good > 0 && !b->is_self_saved && !h->policy.is_thin && has_had_time)
		health_fix(h,
			   health_report(h, HEALTH_BACKUP_FAILED, view_str(h->host->name),
					 "the backups lack the key and configuration of this server"),
			   "remove the cause; %sbackup-lacks-server", progname_log());
}

static void check_recovery(struct health *h)
{
	json_t *recovery = recovery_read(h->host->data);

	if (recovery)
		health_fix(h,
			   health_report(h, HEALTH_RECOVERY_UNFINISHED, VIEW_NONE,
					 "this server was recovered from a backup, and the recovery is not finished"),
			   "see what remains: %s recovery status", called());
	json_decref(recovery);
}

static void check_runs(struct health *h, const struct backups *b)
{
	struct health_monitor *monitor = h->host->health;
	struct backup_outcome last = monitor ? health_monitor_backup(monitor) : (struct backup_outcome){ 0 };
	struct health_finding *f;
	struct failure late;

	check_saved(h, b);
	if (b->good > 0 && !b->is_age_unknown)
		h->backup_age_s = h->now_s > b->good ? h->now_s - b->good : 0;
	late.class = backups_check_age(h->host, b, &late);
	if (late.class != FAIL_NONE) {
		f = health_report(h, HEALTH_BACKUP_LATE, VIEW_NONE, "%s", late.text);
		f->lasting = true;
		health_fix(h, f, "make one now, which shows what fails: %s backup run", called());
	} else if (b->good == 0) {
		health_fix(h, health_report(h, HEALTH_BACKUP_NONE, VIEW_NONE, "there is no backup yet"),
			   "wait for the first automatic one, or make it now: %s backup run", called());
	}
	if (last.failure.class != FAIL_NONE && last.good_s == b->good) {
		f = health_report(h, HEALTH_BACKUP_FAILED, VIEW_NONE, "the last backup failed: %s", last.failure.text);
		f->lasting = late.class != FAIL_NONE;
		health_fix(h, f, "remove the cause, then run: %s backup run", called());
	}
	if (last.overdue > 0 && last.made_s == b->good)
		health_fix(h,
			   health_report(h, HEALTH_BACKUP_UNPRUNED, VIEW_NONE,
					 "the append-only target has not been pruned for months; expired backups: %u",
					 last.overdue),
			   "on a host that is not a node, run: posthorn backup prune %s", b->place.address);
}

void health_check_backups(struct health *h)
{
	struct failure why;
	struct backups b;
	enum fail f = backups_read(h->host, &b, &why);

	h->backup_age_s = -1;
	check_recovery(h);
	if (f == FAIL_NONE)
		check_runs(h, &b);
	else if (f == FAIL_NOTFOUND)
		health_fix(
			h,
			health_report(
				h, HEALTH_BACKUP_NONE, VIEW_NONE,
				"no backup is set up; other nodes are no substitute, as they delete what you delete"),
			"choose a target on another disk or host: %s backup init /srv/backup", called());
	else if (f != FAIL_REFUSED) /* a laptop does not hold the backup settings */
		health_fix(h,
			   health_report(h, HEALTH_BACKUP_FAILED, VIEW_NONE, "the backup settings cannot be read: %s",
					 why.text),
			   "run: %s fsck --repair", called());
	backups_finish(&b);
}
