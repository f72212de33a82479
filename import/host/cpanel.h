/* import/host/cpanel.h - reads cPanel accounts into a plan.
 *
 *                          on a live host                  in a backup
 *     home directory       /home/USER                      homedir/, or homedir.tar
 *     domains, suspension  /var/cpanel/users/USER          cp/USER
 *     account's password   /etc/shadow                     shadow
 *     forwarders           /etc/valiases/DOMAIN            va/DOMAIN
 *     domain forwarders    /etc/vdomainaliases/DOMAIN      vad/DOMAIN
 *     Exim filters         /etc/vfilters/DOMAIN            vf/DOMAIN
 *     holds on sending     /var/cpanel/email_send_limits   suspensions.json
 *     external logins      /var/cpanel/authn/links         authnlinks/
 *
 * A home directory has etc/DOMAIN/{passwd,shadow,quota} and mail/DOMAIN/NAME/.  mail/ itself is the Maildir of the
 * default account.  The customer can write all of these, so they never decide which domains an account has, unless
 * nothing else is known. */
#ifndef IMPORT_HOST_CPANEL_H
#define IMPORT_HOST_CPANEL_H

#include "import/host/plan.h"

struct cpanel_options {
	const char *const *paths; /* each a host's root, a home directory, a backup, or a directory of those */
	size_t n_paths;
	const char *root; /* has etc/valiases; NULL: it is searched for above the home directories */
	bool is_dry_run;  /* messages are unpacked as empty files */
};

/* Archives need the plan's scratch directory.  Blocks on the disk. */
void cpanel_read(struct host_plan *p, const struct cpanel_options *options);

#endif
