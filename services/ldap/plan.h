/* services/ldap/plan.h - the ops that make the directory agree with a snapshot of LDAP.
 *
 * (L1) A user belongs to an entry by its permanent id, never by its address.  An account that is local, was another
 *      entry's, or was left by a removed user is taken over only when the administrator adopts it.
 * (L2) A user whose entry is gone or disabled is suspended, and keeps mail and aliases.  No user is ever removed.
 * (L3) The plan depends on neither the node nor the time, and is empty once it has been applied.  So nodes that
 *      synchronize at once, or in a partition, converge.
 * (L4) What cannot be used is skipped with a reason, and does not hold up the rest. */
#ifndef SERVICES_LDAP_PLAN_H
#define SERVICES_LDAP_PLAN_H

#include <jansson.h>

#include "replicate/cluster/host.h"

#define LDAP_LOSSES_MIN 10u /* fewer suspensions, or removals of aliases, need no confirmation; ours */

struct ldap_snapshot;

/* What a plan must know of accounts, which may be on other servers.  Both calls block. */
struct ldap_accounts {
	/* Looks on all servers for an account that a removed user has left.  *answers is NULL at first, and keeps the
	 * servers' answers for the next call; release it.  FAIL_NOTFOUND: there is none.  FAIL_LATER: no server that
	 * would keep it answers. */
	enum fail (*find_removed)(struct node_host *host, const struct directory *d, struct view key,
				  struct view address, json_t **answers, struct failure *why);
	/* Asks a holder whether an account has sealed mail.  Its user may have been removed. */
	enum fail (*ask_sealed)(struct node_host *host, const struct directory *d, struct view key, bool *is_sealed,
				struct failure *why);
};

struct ldap_request {
	const char *const *adopted; /* addresses, as typed */
	size_t n_adopted;
	bool adopts_all;
	bool is_confirmed; /* mass changes are intended */
	bool is_dry_run;
};

struct ldap_plan {
	struct directory_op *ops; /* for one DIRECTORY_BATCH */
	unsigned n_ops, room;
	size_t n_users;  /* in the snapshot */
	json_t *changes; /* objects with action, address and detail */
	json_t *skipped; /* objects with dn, address and reason */
	struct arena arena;
};

void ldap_plan_init(struct ldap_plan *plan);
void ldap_plan_finish(struct ldap_plan *plan);

/* Fills an empty plan, whose ops borrow from the snapshot.  Blocks.  FAIL_REFUSED: the plan is complete, but
 * must not be applied: it needs confirmation, or an address cannot be adopted. */
enum fail ldap_plan_make(struct ldap_plan *plan, struct node_host *host, const struct ldap_accounts *accounts,
			 struct directory *d, const struct ldap_snapshot *snapshot, const struct ldap_request *request,
			 struct failure *why);

#endif
