/* main/offline/init_from.h - `posthorn init --from TARGET`: creates a new site from the backup of another.
 *
 * The new site is a separate cluster: the old one may keep running, and the two never connect.  Blocks for a long
 * time. */
#ifndef MAIN_OFFLINE_INIT_FROM_H
#define MAIN_OFFLINE_INIT_FROM_H

#include "backup/target.h"
#include "conf/conf.h"
#include "lib/age/age.h"

struct init_from {
	struct backup_target_config place;
	struct age_key secret;
	void (*progress)(void *ctx, uint64_t done, uint64_t octets); /* may be NULL */
};

/* What was restored. */
struct init_from_result {
	int64_t time; /* of the backup */
	size_t users;
	uint64_t messages;
};

/* Fills the store of `conf`, which init_data has created and which must be unused.  FAIL_EXISTS: it has mail or users.
 * After any other failure the call can be retried. */
enum fail init_from_backup(const struct conf *conf, const struct init_from *from, struct init_from_result *out,
			   struct failure *why);

/* Two steps for recover.h.  The first is that check of init_from_backup. */
enum fail init_from_check_unused(const struct conf *conf, struct failure *why);
/* Fills the store with the backup as it is, and marks the data directory as a copy (replicate/cluster/place.h). */
enum fail init_from_copy(const struct conf *conf, const struct init_from *from, struct init_from_result *out,
			 struct failure *why);

#endif
