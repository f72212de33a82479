/* admin/backup/job.h - context for commands that use the backup target: opens the target, shows progress, and cancels
 * when the node stops or the client disconnects.  Blocks. */
#ifndef ADMIN_BACKUP_JOB_H
#define ADMIN_BACKUP_JOB_H

#include "admin/backup/state.h"

struct backup_job {
	struct command_ctx *ctx;
	struct backups settings;
	struct backup backup;  /* points back to this struct, which must not move */
	struct age_key secret; /* if the command was given one */
	int64_t shown_ms;
	bool showing;
	bool tells; /* announces the running backup to the other nodes */
	int64_t told_s;
};

/* Opens the cluster's target.  FAIL_NOTFOUND: no target is configured.  FAIL_REFUSED: the input is not a key.  Also
 * fails as backup_target_open does. */
enum fail backup_job_begin(struct backup_job *w, struct command_ctx *ctx, struct failure *why);
/* As backup_job_begin, for reading from a target that the user has named; NULL: the cluster's. */
enum fail backup_job_begin_at(struct backup_job *w, struct command_ctx *ctx, const struct backup_target_config *place,
			      struct failure *why);
/* The same for the configured target, as of a time that the user typed (struct backup_target_config); NULL: now. */
enum fail backup_job_begin_as_of(struct backup_job *w, struct command_ctx *ctx, const char *as_of, struct failure *why);
/* True if the node is stopping or the client has disconnected.  A callback for backup_target_watch; `ctx` is a struct
 * backup_job. */
bool backup_job_is_cancelled(void *ctx);
/* Ends the progress line, so that further output starts on a new line. */
void backup_job_end_line(struct backup_job *w);
/* Warns the user if the chosen backup may not be the expected one (backup_put_choice_notes). */
void backup_job_print_choice_notes(struct backup_job *w, const struct catalog *c, int64_t at);
/* Call this even if backup_job_begin failed. */
void backup_job_end(struct backup_job *w);

#endif
