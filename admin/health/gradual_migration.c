/* admin/health/gradual_migration.c - the health checks of a gradual migration (admin/health/health.h). */
#include "mailbox/users/gradual_migration.h"
#include "admin/health/checks.h"

#include "lib/base/banned.h"

static void report_switching(struct health *h, struct view user)
{
	health_fix(h,
		   health_report(h, HEALTH_MIGRATION_UNFINISHED, user,
				 "%.*s is being switched from the old server: logins fail, and mail is queued",
				 VIEW_FMT(user)),
		   "if the command was interrupted, repeat it: %s user migrate %.*s", called(), VIEW_FMT(user));
}

void health_check_migration(struct health *h)
{
	if (h->status.old_login.class != FAIL_NONE)
		health_fix(h,
			   health_report(h, HEALTH_OLD_SERVER_LOGIN, VIEW_NONE,
					 "a login could not be passed to the old server: %s", h->status.old_login.text),
			   "check that server, its certificate, and its addresses in: %s domain list", called());
	for (size_t i = 0; i < directory_count(h->directory, DIRECTORY_USERS); i++) {
		const struct record *user = directory_record(h->directory, DIRECTORY_USERS, i);

		if (migration_state_of(h->directory, user) == MIGRATION_SWITCHING)
			report_switching(h, directory_record_address(h->directory, user));
	}
}
