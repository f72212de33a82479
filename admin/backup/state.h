/* admin/backup/state.h - the cluster's backup settings, and the time of the last successful backup.
 *
 * Both are records in the system account (docs/internals/format.md, "The cluster's home"), so every node that holds all
 * users has them and can make the next backup.  All calls block. */
#ifndef ADMIN_BACKUP_STATE_H
#define ADMIN_BACKUP_STATE_H

#include "admin/command_table.h"
#include "backup/backup.h"

#define BACKUP_TABLE   VIEW(".backup")
#define BACKUPS_LATE_S (3 * 3600) /* ours: two runs have failed, and the third is late */

struct backups {
	struct arena arena; /* holds the strings */
	struct backup_target_config place;
	struct age_key mail, lists; /* as in struct backup */
	int64_t since;              /* when the target was set up */
	int64_t good;               /* time of the last complete run; 0: none, or unknown */
	bool is_age_unknown;        /* that run, or without one the setup, is dated in the future */
	struct view by;             /* the node that made that run: 16 digits of its id */
	int64_t worked;             /* last heartbeat of a running backup; 0: none is running */
	struct view worker;         /* the node that sent the heartbeat */
	bool is_self_saved;         /* this node has saved its key and configuration (saved_server.h) */
};

/* Reads the settings.  FAIL_NOTFOUND: no target is configured; the error says how to set one up.  FAIL_REFUSED: this
 * node does not hold the settings. */
enum fail backups_read(struct node_host *host, struct backups *out, struct failure *why);
void backups_finish(struct backups *b); /* safe after a failed read, and safe to repeat */
/* Sets or replaces the target. */
enum fail backups_write(struct node_host *host, const struct backups *b, struct failure *why);
/* Replaces the target's password, token or SSH key, and makes it append-only if `b` is. */
enum fail backups_write_secret(struct node_host *host, const struct backups *b, struct failure *why);

/* Returns a struct backup without a target, keys and callbacks.  Does not block. */
struct backup backups_on_host(struct node_host *h);
/* Opens the target and fills in `out`; the caller adds callbacks.  Close with backup_target_close(&out->target). */
enum fail backups_open(struct node_host *host, const struct backups *b, struct backup *out, struct failure *why);
/* FAIL_REFUSED: this node is thin, and so cannot make backups. */
enum fail backups_check_node(struct node_host *host, struct failure *why);
/* Makes a backup, and records it if it is complete.  First waits for a backup already running on this node.
 * Permanently lowers the calling thread's priority. */
enum fail backups_run(struct command_ctx *ctx, struct backup *b, struct backup_result *out, struct failure *why);
/* Reports to the health monitor the outcome of a run or check that started with the settings `b`.  `result` is read
 * only if `f` is FAIL_NONE. */
void backups_note_outcome(struct node_host *host, const struct backups *b, enum fail f,
			  const struct backup_result *result, const struct failure *why);
/* Sends the other nodes a rate-limited heartbeat for a running backup.  Call it repeatedly, with *told_s initially
 * 0. */
void backups_send_heartbeat(struct node_host *host, int64_t *told_s);
/* Clears the heartbeat. */
void backups_clear_heartbeat(struct node_host *host);
#define BACKUPS_HEARTBEAT_TIMEOUT_S 1800 /* without a heartbeat for this long, a backup is presumed dead */
/* Fails if the last complete run is overdue, or its age is unknown. */
enum fail backups_check_age(struct node_host *host, const struct backups *b, struct failure *why);

#endif
