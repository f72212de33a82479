#include "main/conn_limit.h"

#include <sys/resource.h>

#include "admin/health/monitor.h"

#include "lib/base/banned.h"

#define RESERVE_SHARE 16u /* of a limit, for each protocol that brings mail; ours */

#define FILES_UNRESERVED  512u  /* a limit on open files up to this has nothing to spare; ours */
#define FILES_SHARE       4u    /* this part of the rest is reserved, … */
#define FILES_RESERVE_MAX 2048u /* … but no more than these */

static bool brings_mail(enum listener_kind kind)
{
	return kind == LISTEN_SMTP || kind == LISTEN_LMTP || kind == LISTEN_SUBMISSION || kind == LISTEN_SUBMISSIONS;
}

static void report(struct node *n, const char *limit)
{
	struct failure why;

	(void)fail_with(&why, FAIL_FULL, "%s was reached, with %u connections open", limit, node_connections(n));
	health_monitor_note_crowding(n->host->health, &why);
}

unsigned conn_limit_reserve(enum listener_kind kind, unsigned limit)
{
	return brings_mail(kind) ? limit / RESERVE_SHARE : 0;
}

bool conn_limit_admits(struct node *n, enum listener_kind kind, unsigned limit)
{
	const unsigned reserve = conn_limit_reserve(kind, limit > RESERVE_SHARE ? limit : RESERVE_SHARE);

	if (node_connections(n) < limit || atomic_load(&n->connections[kind]) < reserve)
		return true;
	report(n, "limits.connections");
	return false;
}

/* The kernel hands out the lowest free descriptor, so its number also counts packs, relays and outbound mail. */
bool conn_limit_admits_descriptor(struct node *n, enum listener_kind kind, int fd)
{
	struct rlimit files;
	rlim_t reserve;

	if ((unsigned)fd < FILES_UNRESERVED || getrlimit(RLIMIT_NOFILE, &files) != 0)
		return true;
	reserve = (files.rlim_cur - FILES_UNRESERVED) / FILES_SHARE;
	reserve = reserve < FILES_RESERVE_MAX ? reserve : FILES_RESERVE_MAX;
	if ((rlim_t)fd + (brings_mail(kind) ? reserve / 2 : reserve) < files.rlim_cur)
		return true;
	report(n, "the limit on open files");
	return false;
}
