/* admin/health/ldap.c - the health checks of LDAP. */
#include "admin/health/checks.h"
#include "conf/conf_ldap.h"
#include "services/ldap/service.h"

#include "lib/base/banned.h"

void health_check_ldap(struct health *h)
{
	struct ldap_service *s = h->host->ldap;
	struct health_finding *f = NULL;
	struct ldap_faults faults;

	if (!s)
		return;
	ldap_service_faults(s, &faults);
	if (faults.sync.class != FAIL_NONE)
		f = health_report(h, HEALTH_LDAP_FAILING, VIEW(""), "the synchronization with LDAP fails: %s",
				  faults.sync.text);
	else if (faults.login.class != FAIL_NONE)
		f = health_report(h, HEALTH_LDAP_FAILING, VIEW(""), "LDAP cannot verify passwords: %s",
				  faults.login.text);
	else if (h->policy.conf->ldap.n_servers > 0 && !conf_ldap_is_on(h->policy.conf))
		f = health_report(h, HEALTH_LDAP_FAILING, VIEW(""), "ldap.url is set, but ldap.base is not");
	if (f)
		health_fix(h, f, "after fixing the cause: %s ldap sync", called());
	if (faults.n_skipped > 0)
		health_fix(h,
			   health_report(h, HEALTH_LDAP_SKIPPED, VIEW(""),
					 "LDAP entries or addresses that cannot be used: %zu", faults.n_skipped),
			   "to see them and the reasons: %s ldap sync --dry-run", called());
}
