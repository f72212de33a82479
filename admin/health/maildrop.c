/* admin/health/maildrop.c - reports mail that `sendmail` has accepted and the node has not queued. */
#include <unistd.h>

#include "admin/health/checks.h"
#include "conf/conf_spool.h"
#include "sendmail/trigger.h"

#include "lib/base/banned.h"

#define WAITING_MAX_S (TRIGGER_TIMEOUT_MS / 1000) /* by then, `sendmail` has reported success for the only copy */

static void check_files(struct health *h, const char *spool, const struct drop_file *files, size_t n)
{
	const char *cause = !h->status.running                    ? "the node is not running"
			    : h->status.pickup.class != FAIL_NONE ? h->status.pickup.text
								  : NULL;
	size_t waiting = 0;

	for (size_t i = 0; i < n; i++)
		waiting += files[i].is_complete && (cause || h->now_s - files[i].written_ms / 1000 >= WAITING_MAX_S);
	if (waiting > 0)
		health_fix(h,
			   health_report(h, HEALTH_MAILDROP, VIEW_NONE, "%zu %s from sendmail %s waiting in %s: %s",
					 waiting, waiting == 1 ? "message" : "messages", waiting == 1 ? "is" : "are",
					 spool, cause ? cause : "the node is busy, or the sender has locked the file"),
			   "the mail is sent once the cause is gone; to list it: %s sendmail -bp", called());
}

/* A missing spool is no finding: `sendmail` then fails, and accepts nothing. */
void health_check_maildrop(struct health *h)
{
	const struct spool_path spool = conf_spool(h->policy.conf);
	struct drop_file *files = NULL;
	struct failure why;
	int directory = -1;
	size_t n = 0;
	enum fail f = drop_open(spool.s, &directory, &why);

	if (f == FAIL_NONE) {
		f = drop_list(directory, &files, &n, &why);
		(void)close(directory);
	}
	if (f == FAIL_NONE)
		check_files(h, spool.s, files, n);
	else if (f != FAIL_NOTFOUND)
		health_fix(h,
			   health_report(h, HEALTH_MAILDROP, VIEW_NONE, "mail from sendmail cannot be picked up: %s",
					 why.text),
			   "give the directory to the node's user and group, with mode 3733; then: %s",
			   called_restart());
	mem_free(files);
}
