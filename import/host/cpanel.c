/* import/host/cpanel.c - finds the accounts at the given paths (cpanel.h). */
#include "import/host/cpanel.h"

#include <errno.h>
#include <unistd.h>

#include "import/host/cpanel_account.h"
#include "import/host/cpanel_archive.h"
#include "import/host/files.h"

#include "lib/base/banned.h"

#define ROOT_LEVELS 2 /* from a home directory up to the root */

struct account_search {
	struct host_plan *plan;
	const struct cpanel_options *options;
	GHashTable *owners; /* domain to account name */
	GHashTable *found;  /* real paths of the accounts */
	GHashTable *names;  /* of those accounts */
	GHashTable *wanted; /* names of all accounts of the hosts that were searched */

	/* The live host of the current path. */
	const char *root;                /* NULL: unknown */
	GHashTable *passwords, *domains; /* by account name: the hash, and a list */
	GHashTable *remote;              /* domains with a remote mail exchanger, or NULL */
};

static bool has(struct account_search *s, const char *directory, const char *name)
{
	return access(host_path(s->plan, directory, name), F_OK) == 0;
}

static const char *last_name(const char *path)
{
	const char *slash = strrchr(path, '/');

	return slash ? slash + 1 : path;
}

static bool is_root(struct account_search *s, const char *path)
{
	return has(s, path, "etc/valiases") || has(s, path, "var/cpanel/users") || has(s, path, "etc/userdomains");
}

static bool is_home(struct account_search *s, const char *path)
{
	const char *etc = host_path(s->plan, path, "etc");
	const GPtrArray *names;

	if (!host_is_directory(etc))
		return false;
	names = host_read_directory(s->plan, NULL, etc);
	for (unsigned i = 0; i < names->len; i++)
		if (strchr(names->pdata[i], '.') && has(s, host_path(s->plan, etc, names->pdata[i]), "shadow"))
			return true;
	return has(s, path, "mail");
}

static bool is_backup(struct account_search *s, const char *path)
{
	return has(s, path, "homedir") || has(s, path, "homedir.tar") || (has(s, path, "cp") && has(s, path, "va"));
}

/* Adds the values of DNS, DNS1, DNS2, … in a cp file. */
static void add_assigned_domains(char *text, GPtrArray *domains)
{
	char *line;

	while ((line = host_next_line(&text))) {
		const char *key = host_cut(&line, "=");

		if (g_str_has_prefix(key, "DNS") && !key[3 + strspn(key + 3, "0123456789")] && line && line[0])
			g_ptr_array_add(domains, host_cut(&line, ""));
	}
}

static void omit_each(struct host_plan *p, const GPtrArray *names, const char *reason)
{
	for (unsigned i = 0; i < names->len; i++)
		host_omit(p, names->pdata[i], "%s", reason);
}

/* `limits` is the directory of suspensions.json, and `links` that of the external logins. */
static void omit_access_rules(struct cpanel_account *a, const char *limits, const char *links)
{
	struct host_plan *p = a->plan;
	const char *suspensions = host_path(p, limits, "suspensions.json");

	if (host_exists(suspensions))
		host_omit(p, a->name, "the suspensions and holds of outbound mail in %s", suspensions);
	omit_each(p, host_read_directory(p, a->system_fence, links), "logins through an external identity provider");
}

/* A live host. ----------------------------------------------------------------------------------------------------- */

static GPtrArray *domains_of(struct account_search *s, const char *account)
{
	if (!g_hash_table_contains(s->domains, account))
		g_hash_table_insert(s->domains, (char *)account, host_list(s->plan));
	return g_hash_table_lookup(s->domains, account);
}

static void read_owners(struct account_search *s)
{
	struct host_plan *p = s->plan;
	const char *users = host_path(p, s->root, "var/cpanel/users");
	const GPtrArray *names = host_read_directory(p, NULL, users);
	char *rest = host_read(p, NULL, host_path(p, s->root, "etc/userdomains")), *line;

	for (unsigned i = 0; i < names->len; i++) {
		GPtrArray *domains = domains_of(s, names->pdata[i]);

		add_assigned_domains(host_read(p, NULL, host_path(p, users, names->pdata[i])), domains);
		for (unsigned k = 0; k < domains->len; k++)
			g_hash_table_insert(s->owners, domains->pdata[k], names->pdata[i]);
	}
	while ((line = host_next_line(&rest))) {
		char *domain = host_cut(&line, ":"), *account = host_cut(&line, "");

		g_ptr_array_add(domains_of(s, account), domain);
		g_hash_table_insert(s->owners, domain, account);
	}
}

static void use_root(struct account_search *s, const char *root)
{
	struct host_plan *p = s->plan;

	if (s->domains && g_strcmp0(root, s->root) == 0)
		return;
	s->root = root;
	s->domains = host_map(p);
	s->passwords = root ? host_read_map(p, NULL, host_path(p, root, "etc/shadow"), ":") : host_map(p);
	s->remote = root ? host_read_map(p, NULL, host_path(p, root, "etc/remotedomains"), ":") : NULL;
	if (root)
		read_owners(s);
}

/* The outermost candidate counts, because a customer can create etc/valiases in the home directory. */
static const char *find_root(struct account_search *s, const char *path)
{
	const char *root = NULL;

	if (s->options->root)
		return host_real_path(s->plan, s->options->root);
	for (unsigned i = 0; i <= ROOT_LEVELS; i++) {
		if (is_root(s, path) && !is_home(s, path))
			root = path;
		path = host_real_path(s->plan, host_path(s->plan, path, ".."));
	}
	return root;
}

static void read_home(struct account_search *s, const char *path, const char *name, bool is_unpacked)
{
	struct host_plan *p = s->plan;
	const char *home = host_real_path(p, path);
	struct cpanel_account a = { .plan = p,
				    .name = name,
				    .home = home,
				    .home_fence = home,
				    .settings = host_map(p),
				    .domains = domains_of(s, name),
				    .owners = s->owners,
				    .remote = s->remote,
				    .password = g_hash_table_lookup(s->passwords, name),
				    .is_backup = is_unpacked };

	if (!g_hash_table_add(s->found, (char *)home))
		return;
	if (s->root) {
		a.settings = host_read_map(p, NULL, host_text(p, "%s/var/cpanel/users/%s", s->root, name), "=");
		a.is_suspended = has(s, s->root, host_path(p, "var/cpanel/suspended", name));
		a.forwarders = has(s, s->root, "etc/valiases") ? host_path(p, s->root, "etc/valiases") : NULL;
		a.domain_forwarders = host_path(p, s->root, "etc/vdomainaliases");
		a.filters = host_path(p, s->root, "etc/vfilters");
		omit_access_rules(&a, host_path(p, s->root, host_path(p, "var/cpanel/email_send_limits/users", name)),
				  host_path(p, s->root, host_path(p, "var/cpanel/authn/links/users", name)));
	}
	g_hash_table_add(s->names, (char *)name);
	cpanel_read_account(&a);
}

/* Backups. --------------------------------------------------------------------------------------------------------- */

/* Returns USER for cpmove-USER, backup-DATE_TIME_USER and USER, also with ".tar.gz". */
static const char *account_of_backup(struct host_plan *p, const char *path)
{
	const char *name = last_name(path), *underscore = strrchr(name, '_');

	if (g_str_has_prefix(name, "cpmove-"))
		name += strlen("cpmove-");
	else if (underscore)
		name = underscore + 1;
	return host_text(p, "%.*s", (int)strcspn(name, "."), name);
}

static GPtrArray *list(struct host_plan *p, const char *backup, const char *name)
{
	return host_read_directory(p, backup, host_path(p, backup, name));
}

static void add_keys(char *text, GPtrArray *keys)
{
	char *line;

	while ((line = host_next_line(&text)))
		g_ptr_array_add(keys, host_cut(&line, "="));
}

static void read_backup_settings(struct cpanel_account *a, const char *backup)
{
	struct host_plan *p = a->plan;
	const GPtrArray *names = list(p, backup, "cp");
	char *password = host_read(p, backup, host_path(p, backup, "shadow"));
	const char *file;

	a->name = names->len > 0 ? names->pdata[0] : account_of_backup(p, backup);
	file = host_text(p, "%s/cp/%s", backup, a->name);
	a->settings = host_read_map(p, backup, file, "=");
	a->password = host_next_line(&password);
	a->is_suspended = list(p, backup, "suspended")->len > 0;
	add_assigned_domains(host_read(p, backup, file), a->domains);
	add_keys(host_read(p, backup, host_path(p, backup, "addons")), a->domains);
	add_keys(host_read(p, backup, host_path(p, backup, "pds")), a->domains);
	g_ptr_array_extend(a->domains, list(p, backup, "va"), NULL, NULL);
	g_ptr_array_extend(a->domains, list(p, backup, "vad"), NULL, NULL);
}

static void read_backup(struct account_search *s, const char *path)
{
	struct host_plan *p = s->plan;
	const char *backup = host_real_path(p, path);
	struct cpanel_account a = { .plan = p,
				    .home = host_path(p, backup, "homedir"),
				    .home_fence = backup,
				    .forwarders = host_path(p, backup, "va"),
				    .domain_forwarders = host_path(p, backup, "vad"),
				    .filters = host_path(p, backup, "vf"),
				    .system_fence = backup,
				    .domains = host_list(p),
				    .owners = s->owners,
				    .is_backup = true };

	if (!g_hash_table_add(s->found, (char *)backup))
		return;
	if (has(s, backup, "homedir.tar") && !has(s, a.home, "mail"))
		a.home = a.home_fence =
			cpanel_unpack(p, backup, host_path(p, backup, "homedir.tar"), s->options->is_dry_run);
	if (!a.home)
		return;
	if (!has(s, a.home, "etc") && !has(s, a.home, "mail"))
		host_error(p, path, "users and mail: the backup was made without the home directory");
	read_backup_settings(&a, backup);
	g_hash_table_add(s->names, (char *)a.name);
	cpanel_read_account(&a);
	omit_access_rules(&a, backup, host_path(p, backup, "authnlinks"));
	omit_each(p, list(p, backup, "mm"), "a Mailman mailing list");
	omit_each(p, list(p, backup, "mms"), "a suspended Mailman mailing list");
	omit_each(p, list(p, backup, "domainkeys/private"), "the DKIM key; publish the one that `dns` prints");
}

/* Searching. ------------------------------------------------------------------------------------------------------- */

static bool read_account(struct account_search *s, const char *path, const char *name, bool is_unpacked)
{
	if (domains_of(s, name)->len > 0 || is_home(s, path))
		read_home(s, path, name, is_unpacked);
	else if (is_backup(s, path))
		read_backup(s, path);
	else
		return false;
	return true;
}

static bool read_subdirectories(struct account_search *s, const char *path, bool is_unpacked)
{
	const GPtrArray *names = host_read_directory(s->plan, NULL, path);
	bool any = false;

	for (unsigned i = 0; i < names->len; i++) {
		const char *below = host_path(s->plan, path, names->pdata[i]);

		if (!host_is_directory(below))
			continue;
		if (access(below, X_OK) != 0)
			host_error(s->plan, below, "%s; run the import as root", g_strerror(errno));
		else
			any |= read_account(s, below, names->pdata[i], is_unpacked);
	}
	return any;
}

static void read_archive(struct account_search *s, const char *path)
{
	const char *top = cpanel_unpack(s->plan, NULL, path, s->options->is_dry_run);

	use_root(s, NULL);
	if (top && !read_account(s, top, account_of_backup(s->plan, path), true) && !read_subdirectories(s, top, true))
		host_error(s->plan, path, "not a cPanel backup: it has no homedir");
}

/* pkgacct leaves its archives in /home, where they would repeat the live accounts. */
static bool read_children(struct account_search *s, const char *path)
{
	const bool has_accounts = read_subdirectories(s, path, false);
	const GPtrArray *names = host_read_directory(s->plan, NULL, path);
	bool any = has_accounts;

	for (unsigned i = 0; i < names->len; i++) {
		const char *file = host_path(s->plan, path, names->pdata[i]);

		if (!g_str_has_suffix(file, ".tar.gz") && !g_str_has_suffix(file, ".tgz") &&
		    !g_str_has_suffix(file, ".tar"))
			continue;
		if (has_accounts)
			host_omit(s->plan, file, "an archive beside other accounts; to import it, give its path");
		else
			read_archive(s, file);
		any = true;
	}
	return any;
}

/* Reads home, home2 and so on. */
static bool read_partitions(struct account_search *s, const char *root)
{
	const GPtrArray *names = host_read_directory(s->plan, NULL, root);
	bool any = false;

	for (unsigned i = 0; i < names->len; i++) {
		const char *name = names->pdata[i];

		if (g_str_has_prefix(name, "home") && !name[4 + strspn(name + 4, "0123456789")])
			any |= read_subdirectories(s, host_path(s->plan, root, name), false);
	}
	return any;
}

/* cPanel's own entries, such as "*: nobody", are no accounts. */
static void want_all_accounts(struct account_search *s)
{
	const GPtrArray *names = host_sorted_keys(s->plan, s->domains);

	for (unsigned i = 0; i < names->len; i++)
		if (domains_of(s, names->pdata[i])->len > 0 && !host_matches(names->pdata[i], "nobody root system"))
			g_hash_table_add(s->wanted, names->pdata[i]);
}

static void omit_missing_accounts(struct account_search *s)
{
	const GPtrArray *names = host_sorted_keys(s->plan, s->wanted);

	for (unsigned i = 0; i < names->len; i++)
		if (!g_hash_table_contains(s->names, names->pdata[i]))
			host_omit(s->plan, names->pdata[i], "the whole account; give the path of its home directory");
}

static void read_path(struct account_search *s, const char *typed)
{
	const char *path = host_real_path(s->plan, typed);

	if (!host_is_directory(path)) {
		read_archive(s, typed);
		return;
	}
	use_root(s, find_root(s, path));
	if (g_strcmp0(path, s->root) != 0 && read_account(s, path, last_name(path), false))
		return;
	if (!read_partitions(s, path) && !read_children(s, path))
		host_error(s->plan, typed,
			   "no cPanel account found; give /home, a home directory with etc/DOMAIN/passwd, or a backup");
	else
		want_all_accounts(s);
}

void cpanel_read(struct host_plan *p, const struct cpanel_options *options)
{
	struct account_search s = { p, options, host_map(p), host_map(p), host_map(p), host_map(p) };
	GHashTable *roots = host_map(p);
	const GPtrArray *hosts;

	for (size_t i = 0; i < options->n_paths; i++) {
		read_path(&s, options->paths[i]);
		if (s.root)
			g_hash_table_add(roots, (char *)s.root);
	}
	omit_missing_accounts(&s);
	hosts = host_sorted_keys(p, roots);
	for (unsigned i = 0; i < hosts->len; i++)
		cpanel_omit_host_files(p, hosts->pdata[i], s.owners);
	p->delimiters = "+";
	host_plan_settle(p);
}
