/* replicate/erasure/purge_check.h - takes each purge of an account as far as it can go now.  For purging.c only. */
#ifndef REPLICATE_ERASURE_PURGE_CHECK_H
#define REPLICATE_ERASURE_PURGE_CHECK_H

#include <uthash.h>

#include "replicate/erasure/purging.h"

#define PURGE_KEPT_S 86400 /* retention of a purge record after all nodes are done */

/* A purge that some node had not done at an earlier check, and whose end has not been logged yet. */
struct open_purge {
	UT_hash_handle hh;
	struct guid name;
};

/* State of an account that has purges. */
struct purged_user {
	int64_t retry_ms;       /* delay after the last failure; 0: none */
	int64_t ask_ms;         /* between queries to servers that do not hold the user */
	int64_t ended_s;        /* when this node saw the last node finish a purge; 0: not since startup */
	int64_t failing_ms;     /* since when it fails; 0: it does not */
	struct failure trouble; /* under the lock; FAIL_NONE unless it is in purging.stalled */
	struct purged_user *prev, *next;
	struct open_purge *open; /* a hash table */
	bool looked;             /* the final check has been made … */
	size_t n_left;           /* … and has left so many listed objects, because other mail has them */
	bool may_be_back;        /* a peer may have brought purged mail since the last erasure … */
	int64_t fetch_ms;        /* … or is still sending it: between checks for the end of that; 0: it is not */
	bool predates_level;     /* as in struct returned_to */
	struct oid searched;     /* the state in which pieces were last looked for, so that a retry is cheap … */
	struct oid searched_for; /* … and the purge record then */
	struct oid erased_up_to; /* the state whose history was erased while late mail was awaited */
	char name[];             /* NUL-terminated */
};

struct purge_outcome {
	enum fail fail; /* of the last purge that failed */
	struct failure why;
	bool any, open, ended;
	bool is_asking; /* meanwhile no purge ends, which keeps the repeated checks cheap */
};

/* Checks the account `u`, and changes it and the store as its purges demand.  Zero `o` first.  Blocks. */
void purge_check_account(const struct purging_node *node, struct purged_user *u, struct purge_outcome *o);

#endif
