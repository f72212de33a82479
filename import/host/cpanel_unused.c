/* import/host/cpanel_unused.c - names the files and settings of cPanel that the import has not read (cpanel_account.h).
 *
 * In the directories of the mail configuration, whatever is not listed here is named.  A home directory and /etc mostly
 * serve other programs, so there a name must also suggest mail. */
#include <sys/stat.h>

#include "import/host/cpanel_account.h"
#include "import/host/files.h"

#include "lib/base/banned.h"

#define NO_INCOMING ".suspended_incoming" /* follows etc/.ADDRESS */

/* What is read or named elsewhere, or affects neither logins nor routing. */
#define COPIES "*.cache *.lock *.bak *,v *- *~ "
static const char known_in_etc[] = COPIES "filter *.rcube.db* cacheid ftpquota webdav";
static const char known_in_domain[] = COPIES "passwd shadow quota @pwcache _privs.json *.rcube.db*";
static const char known_in_user[] = COPIES "filter filter.yaml .boxtrapperenable boxtrapper*";
static const char known_in_home[] = ".forward .spamassassin .contactemail";
static const char known_on_host[] =
	COPIES "*.db *.dist *.rpm* valiases vdomainaliases *userdomains localdomains "
	       "remotedomains userdatadomains mailcap mail.rc mailname mailbox_formats recent_* "
	       "exim.conf exim.crt exim.key exim.pl*";
static const char known_settings[] =
	"DNS* XDNS* MXCHECK-* SUSPENDED SUSPENDTIME USER *BACKUP BWLIMIT CONTACTEMAIL* "
	"CREATED_IN_VERSION DBOWNER DISK_* FEATURE* HAS* HOMEDIRLINKS INITIAL_* IP IPV6 LANG "
	"LOCALE MAILBOX_FORMAT MAX* MTIME OWNER PLAN PUSHBULLET_* RS SSL_* STARTDATE "
	"TRANSFERRED_* UTF8MAILBOX UUID* WORKER_NODE-Mail _* notify_*";

static void omit_file(struct host_plan *p, const char *owner, const char *path)
{
	host_omit(p, owner, "%s, which may affect logins or delivery", path);
}

/* `depth` is 0 for etc, 1 for etc/DOMAIN and 2 for etc/DOMAIN/USER. */
static void omit_below(struct cpanel_account *a, const char *directory, const char *owner, unsigned depth)
{
	static const char *const known[] = { known_in_etc, known_in_domain, known_in_user };
	struct host_plan *p = a->plan;
	const GPtrArray *names = host_read_directory(p, a->home_fence, directory);

	for (unsigned i = 0; i < names->len; i++) {
		const char *name = names->pdata[i], *path = host_path(p, directory, name);

		if (host_matches(name, known[depth]))
			continue;
		if (depth == 0 && host_matches(name, ".?*" NO_INCOMING))
			host_omit(p, host_text(p, "%.*s", (int)(strlen(name + 1) - strlen(NO_INCOMING)), name + 1),
				  "the suspension of incoming mail");
		else if (depth + 1 < G_N_ELEMENTS(known) && host_is_directory(path) &&
			 !g_file_test(path, G_FILE_TEST_IS_SYMLINK))
			omit_below(a, path, depth == 0 ? name : host_text(p, "%s@%s", name, owner), depth + 1);
		else
			omit_file(p, owner, path);
	}
}

void cpanel_omit_unused(struct cpanel_account *a)
{
	struct host_plan *p = a->plan;
	const GPtrArray *names = host_read_directory(p, a->home_fence, a->home),
			*keys = host_sorted_keys(p, a->settings);

	omit_below(a, host_path(p, a->home, "etc"), a->name, 0);
	for (unsigned i = 0; i < names->len; i++)
		if (host_matches(names->pdata[i], CPANEL_MAIL_DOTFILES) &&
		    !host_matches(names->pdata[i], known_in_home))
			omit_file(p, a->name, host_path(p, a->home, names->pdata[i]));
	for (unsigned i = 0; i < keys->len; i++) {
		const char *key = keys->pdata[i], *value = g_hash_table_lookup(a->settings, key);

		if (value[0] && strcmp(value, "0") != 0 && !host_matches(key, known_settings))
			host_omit(p, a->name, "cPanel's setting %s", key);
	}
}

static bool has_content(const char *path)
{
	struct stat s;

	return stat(path, &s) != 0 || (S_ISREG(s.st_mode) && s.st_size > 0);
}

void cpanel_omit_host_files(struct host_plan *p, const char *root, GHashTable *owners)
{
	static const char *const by_domain[] = { "valiases", "vdomainaliases", "vfilters" };
	const char *etc = host_path(p, root, "etc");
	const GPtrArray *names = host_read_directory(p, NULL, etc);

	for (unsigned i = 0; i < names->len; i++) {
		const char *name = names->pdata[i], *path = host_path(p, etc, name);

		if (host_matches(name, "*mail* *mx* *smtp* *exim* *spam* *relay* *aliases *domains") &&
		    !host_matches(name, known_on_host) && has_content(path))
			omit_file(p, "the host", path);
	}
	for (size_t k = 0; k < G_N_ELEMENTS(by_domain); k++) {
		const char *directory = host_path(p, etc, by_domain[k]);

		names = host_read_directory(p, NULL, directory);
		for (unsigned i = 0; i < names->len; i++) {
			const char *name = names->pdata[i], *path = host_path(p, directory, name);

			if (!g_hash_table_contains(owners, name) && has_content(path))
				host_omit(p, name, "%s: no account has this domain", path);
		}
	}
}
