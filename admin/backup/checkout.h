/* admin/backup/checkout.h - a temporary local checkout of a backup, in full or fetched on demand.
 *
 * The checkout is in DATA/backup-copy.tmp.  The next checkout removes what a crash left there.  Calls may block for a
 * long time. */
#ifndef ADMIN_BACKUP_CHECKOUT_H
#define ADMIN_BACKUP_CHECKOUT_H

#include "admin/backup/state.h"
#include "backup/fetch.h"
#include "backup/reader.h"

struct backup_checkout {
	struct objstore *store;       /* set by backup_checkout_open */
	struct backup_reader *reader; /* set by backup_checkout_open_lazy */
	struct catalog catalog;
	int64_t time;  /* of the run */
	bool complete; /* the run has no missing data */
	char *path;
	int folder; /* locked */
};

/* Checks out the newest run that the key decrypts, made no later than `at` (0: any time).  FAIL_NOTFOUND: no such run.
 * FAIL_REFUSED: the key matches no run.  FAIL_FULL: not enough free space.  FAIL_LATER: another checkout is open. */
enum fail backup_checkout_open(struct backup *b, int64_t at, const struct age_key *secret, struct backup_checkout *out,
			       struct failure *why);
/* As backup_checkout_open, but fetches packs on demand, so FAIL_FULL comes from the reader.  `b` and `secret` must
 * outlive the checkout. */
enum fail backup_checkout_open_lazy(struct backup *b, int64_t at, const struct age_key *secret,
				    struct backup_checkout *out, struct failure *why);
void backup_checkout_close(struct backup_checkout *c);

/* Finds the run for that time and key, as backup_checkout_open does. */
enum fail backup_find_run(const struct catalog *c, int64_t at, const struct age_key *public,
			  const struct catalog_file **out, struct failure *why);
/* Appends a note if the key does not decrypt newer backups made up to `at` (0: any time), and another if a backup is
 * dated in the future. */
void backup_put_choice_notes(const struct catalog *c, int64_t at, const struct age_key *public, struct buf *out);
/* Appends a note if the run that `b` has read inherits accounts. */
void backup_put_inherited_note(const struct backup *b, struct buf *out);

#endif
