/* helper/failures.h - logs the failures of helpers, and keeps them for the health check.  Safe from any thread. */
#ifndef HELPER_FAILURES_H
#define HELPER_FAILURES_H

#include <pthread.h>

#include "helper/pool.h"

#define FAILURES_NAMED_MAX 3u   /* messages that the health check names; the log has all */
#define FAILURE_NAME_MAX   200u /* bytes of such a name */

struct helper_failures {
	struct helper_users users;
	pthread_mutex_t lock;
	uint64_t counts[HELPER_ROLES];
	struct failure last;
	int64_t last_ms;
	int64_t reported_until_ms;
	struct failed_message {
		char name[FAILURE_NAME_MAX];
		int64_t failed_ms;
	} messages[FAILURES_NAMED_MAX]; /* newest first */
};

void helper_failures_init(struct helper_failures *all, struct helper_users users);
void helper_failures_finish(struct helper_failures *all);

/* Notes a failure after which another helper gets the call. */
void helper_failures_note_replaced(struct helper_failures *all, const struct helper_call *call,
				   const struct failure *why);
/* Notes the failure of a call.  FAIL_CORRUPT blames its message. */
void helper_failures_note(struct helper_failures *all, const struct helper_call *call, const struct failure *why);
/* Sets out->failures and out->last. */
void helper_failures_report(struct helper_failures *all, struct helper_status *out);

#endif
