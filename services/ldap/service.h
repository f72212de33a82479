/* services/ldap/service.h - LDAP on a node: the periodic synchronization, and the verification of passwords.
 *
 * A server that has synchronized says so by gossip.  A server leaves out its own turn while a connected server with a
 * lower id has done so lately.  So normally one server synchronizes, and another takes over when that one is gone or
 * cannot reach LDAP.  Correctness does not depend on this: see (L3) in plan.h. */
#ifndef SERVICES_LDAP_SERVICE_H
#define SERVICES_LDAP_SERVICE_H

#include "replicate/cluster/host.h"
#include "services/ldap/plan.h"

struct ldap_service;

struct ldap_service *ldap_service_create(struct node_host *host, const struct ldap_accounts *accounts);
void ldap_service_start(struct ldap_service *s);
/* Has a started service follow a new configuration.  Does not block. */
void ldap_service_reconfigure(struct ldap_service *s);
/* Ends all waits for LDAP, now and later.  Does not block. */
void ldap_service_cancel(struct ldap_service *s);
/* Call after scheduler_stop and the last login.  Accepts NULL in `*s`. */
void ldap_service_destroy(struct ldap_service **s);

/* Reads LDAP, fills the empty plan, and applies it in one commit.  Only its lists are valid afterwards.  Blocks.
 * FAIL_REFUSED: as ldap_plan_make. */
enum fail ldap_service_synchronize(struct ldap_service *s, const struct ldap_request *request, struct ldap_plan *plan,
				   struct failure *why);
/* Returns an object with synchronized, node, error, login_error and skipped. */
json_t *ldap_service_status(struct ldap_service *s);
/* Returns the index of the server that is tried first; it may exceed their number. */
unsigned ldap_service_preferred(struct ldap_service *s);

struct ldap_faults {
	struct failure sync, login; /* of the last synchronization, and of a recent login; FAIL_NONE: none */
	size_t n_skipped;           /* entries and addresses that cannot be used */
};

void ldap_service_faults(struct ldap_service *s, struct ldap_faults *out);

/* A login of a user from LDAP (mailbox/users/ldap_link.h). */
struct ldap_login {
	struct view id, dn, marker, password;
};

/* Verifies the password by a bind or, if no server answers, by `ldap.password_cache`.  For a resumable job.
 * FAIL_REFUSED: it is wrong.  FAIL_LATER: it cannot be verified now. */
enum fail ldap_service_verify(struct ldap_service *s, const struct ldap_login *login, struct failure *why);

#endif
