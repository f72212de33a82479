/* services/ldap/planner.h - a plan while it is made (plan.h).  Private to services/ldap/plan*.c. */
#ifndef SERVICES_LDAP_PLANNER_H
#define SERVICES_LDAP_PLANNER_H

#include <uthash.h>

#include "mailbox/users/ldap_link.h"
#include "services/ldap/entries.h"
#include "services/ldap/plan.h"

/* An item of a hash table in the plan's arena.  Tables iterate in the order of insertion. */
struct planner_item {
	UT_hash_handle hh;
	struct view key;
	const void *value;         /* the first that was put */
	unsigned n;                /* how often the key was put */
	struct ldap_text *targets; /* of an alias */
};

/* What became of an entry. */
struct planner_outcome {
	struct view address; /* where the mail of its groups goes; or empty */
	bool is_linked;      /* that is the entry's own user */
	size_t visit;        /* the last expansion of a group that reached it */
};

struct planner {
	struct ldap_plan *plan;
	struct node_host *host;
	const struct ldap_accounts *accounts;
	const struct ldap_snapshot *snapshot;
	const struct ldap_request *request;
	const struct directory *before;
	struct directory *draft;          /* after the ops so far; each op invalidates views into it */
	struct planner_outcome *outcomes; /* by the index of the entry */
	struct planner_item *users;       /* id: the record in `before` */
	struct planner_item *entries;     /* id: the entry of a user */
	struct planner_item *adopted;     /* the request's addresses: the reason why one was skipped, or NULL */
	json_t *removed;                  /* for accounts->find_removed */
	struct planner_losses {
		unsigned lost, of;
	} user_losses, alias_losses;
};

/* `key` must outlive the table. */
struct planner_item *planner_put(struct planner *p, struct planner_item **table, struct view key, const void *value);
/* Returns NULL if the key is missing. */
struct planner_item *planner_find(struct planner_item *table, struct view key);

/* Applies the op to the draft, and adds it to the plan.  Copies its name and link.  Fails as directory_apply. */
enum fail planner_add(struct planner *p, struct directory_op op, struct failure *why);
void planner_note_change(struct planner *p, const char *action, struct view address, struct view detail);
void planner_note_skipped(struct planner *p, struct view dn, struct view address, const char *reason);
bool planner_adopts(const struct planner *p, struct view address);

/* Gives an address the directory's form.  FAIL_NOTFOUND: its domain is not local, but *out is set.  FAIL_REFUSED: it is
 * no address. */
enum fail planner_read_address(struct planner *p, struct view text, struct view *out, struct failure *why);

void planner_plan_users(struct planner *p);
/* After the users. */
void planner_plan_aliases(struct planner *p);

#endif
