/* admin/health/site_move.c - the health check of a site's move. */
#include "admin/commands/cluster/site_move_job.h"
#include "admin/health/checks.h"
#include "lib/base/json_get.h"

#include "lib/base/banned.h"

/* What ends by itself, such as copying, is no finding. */
void health_check_site_move(struct health *h)
{
	json_t *report = site_move_own_report(h->host);
	const json_t *wait;
	size_t i;

	json_array_foreach(json_object_get(report, "waits"), i, wait) {
		if (json_get_text(wait, "fix").len == 0)
			continue;
		health_fix(h,
			   health_report(h, HEALTH_SITE_MOVE_WAITING, VIEW_NONE, "the move of this site is waiting: %s",
					 json_get_string(wait, "problem")),
			   "see what to do: %s site status", called());
		break;
	}
	json_decref(report);
}
