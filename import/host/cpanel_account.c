#include "import/host/cpanel_account.h"

#include "import/host/files.h"
#include "import/host/scripts.h"
#include "lib/base/user_input.h"
#include "mailbox/alias_rule.h"

#include "lib/base/banned.h"

#define DEFAULT_FOLDER "Default account"

static bool has(struct cpanel_account *a, const char *directory, const char *name)
{
	return host_exists(host_path(a->plan, directory, name));
}

static GPtrArray *list(struct cpanel_account *a, const char *directory, const char *name)
{
	return host_read_directory(a->plan, a->home_fence, host_path(a->plan, directory, name));
}

/* What is only named. ---------------------------------------------------------------------------------------------- */

/* A file without rules still has cPanel's preamble. */
static void omit_filter(struct host_plan *p, const char *owner, const char *fence, const char *path)
{
	char *rest = host_read(p, fence, path), *line;

	while ((line = host_next_line(&rest)))
		if (!g_str_has_prefix(line, "headers charset") && !strstr(line, "first_delivery and error_message")) {
			host_omit(p, owner, "the Exim filter %s; rewrite it in Sieve", path);
			return;
		}
}

static void omit_user_extras(struct cpanel_account *a, const char *user, const char *etc)
{
	struct host_plan *p = a->plan;

	omit_filter(p, user, a->home_fence, host_path(p, etc, "filter"));
	if (has(a, etc, ".boxtrapperenable"))
		host_omit(p, user, "BoxTrapper");
	if (host_exists(host_text(p, "%s.rcube.db", etc)))
		host_omit(p, user, "Roundcube's contacts and settings");
}

static void omit_account_extras(struct cpanel_account *a)
{
	static const struct {
		const char *path, *what;
	} extras[] = {
		{ ".spamassassin/user_prefs", "SpamAssassin's settings; see `sender-rule`" },
		{ ".caldav/.sharing", "the sharing of calendars and contacts; see `share add`" },
		{ ".caldav/.proxy_config", "the delegation of calendars; see `delegate add`" },
		{ ".forward", "the file .forward" },
		{ "mail/archive", "the mail archive in mail/archive; use `import maildir`" },
	};
	const GPtrArray *replies = list(a, a->home, ".autorespond");

	for (size_t i = 0; i < G_N_ELEMENTS(extras); i++)
		if (has(a, a->home, extras[i].path))
			host_omit(a->plan, a->name, "%s", extras[i].what);
	for (unsigned i = 0; i < replies->len; i++)
		if (strchr(replies->pdata[i], '@') && !g_str_has_suffix(replies->pdata[i], ".json"))
			host_omit(a->plan, replies->pdata[i], "the autoresponder's text in %s/.autorespond", a->home);
	omit_filter(a->plan, a->name, a->home_fence, host_path(a->plan, a->home, "etc/filter"));
}

/* Deleting a domain or a user in cPanel can leave the mail behind. */
static void omit_orphans(struct cpanel_account *a, GHashTable *used)
{
	struct host_plan *p = a->plan;
	const char *mail = host_path(p, a->home, "mail");
	const GPtrArray *domains = list(a, a->home, "mail");

	for (unsigned i = 0; i < domains->len; i++) {
		const char *domain = domains->pdata[i];
		const GPtrArray *names = domain[0] != '.' && strchr(domain, '.') ? list(a, mail, domain) : NULL;

		for (unsigned k = 0; names && k < names->len; k++) {
			const char *path = host_path(p, host_path(p, mail, domain), names->pdata[k]);

			if (host_is_directory(path) && !g_hash_table_contains(used, path))
				host_omit(p, path, "mail without a user; use `import maildir`");
		}
	}
}

/* cPanel creates empty collections for every login. */
static void omit_orphan_collections(struct cpanel_account *a, GHashTable *used)
{
	struct host_plan *p = a->plan;
	const GPtrArray *logins = list(a, a->home, ".caldav");

	for (unsigned i = 0; i < logins->len; i++) {
		const char *login = logins->pdata[i], *path = host_text(p, "%s/.caldav/%s", a->home, login);
		const GPtrArray *names =
			login[0] != '.' && !g_hash_table_contains(used, path) ? list(a, path, ".") : NULL;
		bool is_empty = true;

		for (unsigned k = 0; names && k < names->len && is_empty; k++)
			is_empty = *(const char *)names->pdata[k] == '.' || list(a, path, names->pdata[k])->len == 0;
		if (!is_empty)
			host_omit(p, path, "calendars or contacts without a user; use `import ics` and `import vcf`");
	}
}

/* Users. ----------------------------------------------------------------------------------------------------------- */

/* A conversion can leave the files of both formats. */
static bool is_mdbox(struct cpanel_account *a, const char *path)
{
	char *format = host_read(a->plan, a->home_fence, host_path(a->plan, path, "mailbox_format.cpanel"));

	return g_strcmp0(host_next_line(&format), "maildir") != 0 && has(a, path, "storage") &&
	       !has(a, path, "storage/cur");
}

static void add_mail(struct cpanel_account *a, struct host_user *u, struct host_mail mail)
{
	struct host_plan *p = a->plan;

	mail.format = "maildir";
	mail.fence.root = a->home_fence;
	if (a->is_backup)
		mail.identity = host_text(p, "cpanel:%s", mail.path + strlen(a->home));
	if (is_mdbox(a, mail.path))
		host_error(p, u->name, "the mail in %s, which is in mdbox format; use `import imap`", mail.path);
	if (!host_exists(mail.path))
		host_omit(p, u->name, "no mail found: %s does not exist", mail.path);
	else if (!is_mdbox(a, mail.path) || has(a, mail.path, "cur"))
		host_add_mail(p, u, mail);
}

static void add_scripts(struct cpanel_account *a, struct host_user *u, const char *home)
{
	const char *active = has(a, home, "dovecot.sieve") ? "dovecot.sieve" : ".dovecot.sieve";

	host_read_scripts(a->plan, u,
			  &(struct script_storage){ host_path(a->plan, home, "sieve"), a->home_fence,
						    host_path(a->plan, home, active), a->home_fence });
}

/* `login` is the address, or the name of the account. */
static void add_collections(struct cpanel_account *a, struct host_user *u, const char *login, GHashTable *used)
{
	char *path = host_text(a->plan, "%s/.caldav/%s", a->home, login);

	if (host_exists(path))
		u->collections = (struct host_mail){ HOST_CALDAV, path, .fence.root = a->home_fence };
	g_hash_table_add(used, path);
}

static void set_quota(struct host_plan *p, struct host_user *u, const char *bytes)
{
	if (bytes && bytes[0] && strcmp(bytes, "unlimited") != 0 &&
	    !user_input_size(view_str(bytes), INT64_MAX, &u->quota_bytes))
		host_omit(p, u->name, "the quota %s, which is not a size", bytes);
}

/* The home directory in the passwd file is ignored: it is the customer's word, and wrong in a backup. */
static void read_users(struct cpanel_account *a, const char *domain, GHashTable *used)
{
	struct host_plan *p = a->plan;
	const char *etc = host_text(p, "%s/etc/%s", a->home, domain);
	GHashTable *hashes = host_read_map(p, a->home_fence, host_path(p, etc, "shadow"), ":");
	GHashTable *quotas = host_read_map(p, a->home_fence, host_path(p, etc, "quota"), ":");
	char *rest = host_read(p, a->home_fence, host_path(p, etc, has(a, etc, "passwd") ? "passwd" : "shadow")), *line;
	const GPtrArray *others;

	while ((line = host_next_line(&rest))) {
		const char *name = host_cut(&line, ":"), *hash = g_hash_table_lookup(hashes, name);
		struct host_user *u = host_add_user(p, host_text(p, "%s@%s", name, domain));
		char *path = host_text(p, "%s/mail/%s/%s", a->home, domain, name);

		g_hash_table_remove(hashes, name);
		if (!u)
			continue;
		u->is_suspended = a->is_suspended;
		host_set_password(p, u, hash ? hash : host_cut(&line, ":"), "CRYPT");
		set_quota(p, u, g_hash_table_lookup(quotas, name));
		add_mail(a, u, (struct host_mail){ .path = path });
		add_scripts(a, u, path);
		add_collections(a, u, host_text(p, "%s@%s", name, domain), used);
		omit_user_extras(a, u->name, host_path(p, etc, name));
		g_hash_table_add(used, path);
	}
	others = host_sorted_keys(p, hashes);
	for (unsigned i = 0; i < others->len; i++)
		host_omit(p, host_text(p, "%s@%s", (char *)others->pdata[i], domain),
			  "a login in %s/shadow that passwd lacks", etc);
}

/* The default account. --------------------------------------------------------------------------------------------- */

static bool has_messages(struct cpanel_account *a, const char *folder)
{
	return list(a, folder, "cur")->len > 0 || list(a, folder, "new")->len > 0;
}

static bool has_default_mail(struct cpanel_account *a, const char *mail)
{
	const GPtrArray *names = list(a, a->home, "mail");

	for (unsigned i = 0; i < names->len; i++) {
		const char *name = names->pdata[i], *path = host_path(a->plan, mail, name);

		if (name[0] == '.' && !g_file_test(path, G_FILE_TEST_IS_SYMLINK) && has_messages(a, path))
			return true;
	}
	return has_messages(a, mail) || is_mdbox(a, mail);
}

/* On cPanel the default account is ACCOUNT@HOSTNAME, and ACCOUNT@MAIN-DOMAIN is an address like any other. */
static void take_default_address(struct cpanel_account *a)
{
	struct host_plan *p = a->plan;
	const char *name = a->default_address;
	const struct host_alias *own = g_hash_table_lookup(p->aliases.by_name, name);
	const struct host_alias *route =
		own ? own : g_hash_table_lookup(p->aliases.by_name, host_text(p, "*%s", strchr(name, '@')));

	for (unsigned i = 0; route && i < route->targets->len; i++) {
		const char *target = route->targets->pdata[i];

		if (strcmp(target, name) == 0)
			continue;
		if (own)
			host_omit(
				p, name,
				"the distinction between this forwarder and the default account, which now has its address");
		else if (alias_action_of(view_str(target)) == ALIAS_DELIVERS)
			host_omit(p, name, "the redirection to %s; the default account now gets this mail", target);
	}
	if (own && a->is_default_used)
		host_add_target(p, name, name);
}

static struct host_user *add_default_user(struct cpanel_account *a, GHashTable *used)
{
	struct host_user *u = host_add_user(a->plan, a->default_address);

	if (u) {
		u->is_suspended = a->is_suspended;
		host_set_password(a->plan, u, a->password ? a->password : "", "CRYPT");
		a->plan->short_logins = "default accounts";
		add_scripts(a, u, a->home);
		add_collections(a, u, a->name, used);
		take_default_address(a);
	}
	return u;
}

/* Every account has one, and most are unused. */
static void read_default_account(struct cpanel_account *a, GHashTable *used)
{
	struct host_mail mail = { .path = host_path(a->plan, a->home, "mail"), .fence.has_other_users = true };
	const bool has_mail = has_default_mail(a, mail.path);
	struct host_user *u;

	if (!has_mail && !a->is_default_used) {
		if (a->password)
			host_omit(a->plan, a->name, "the login and address of the default account, which has no mail");
		return;
	}
	if (!a->default_address) {
		host_error(a->plan, mail.path,
			   "the default account's mail: its domain is unknown; give --root, or use a full backup");
		return;
	}
	u = g_hash_table_lookup(a->plan->users.by_name, a->default_address);
	if (u) {
		mail.folder = DEFAULT_FOLDER;
		host_omit(a->plan, a->name, "the login of the default account, whose mail goes to %s", u->name);
	} else {
		u = add_default_user(a, used);
	}
	if (u && has_mail)
		add_mail(a, u, mail);
}

/* Domains. --------------------------------------------------------------------------------------------------------- */

static bool has_users(struct cpanel_account *a, const char *domain)
{
	const char *etc = host_text(a->plan, "%s/etc/%s", a->home, domain);

	return strchr(domain, '.') && (has(a, etc, "passwd") || has(a, etc, "shadow"));
}

/* Returns the names of the account's domains, as its files spell them. */
static GPtrArray *claim_domains(struct cpanel_account *a)
{
	struct host_plan *p = a->plan;
	const unsigned n_assigned = a->domains->len;
	GPtrArray *in_home = list(a, a->home, "etc"), *claimed = host_list(p);
	GHashTable *seen = host_map(p);

	for (unsigned i = 0; i < n_assigned + in_home->len; i++) {
		char *name = i < n_assigned ? a->domains->pdata[i] : in_home->pdata[i - n_assigned];
		const char *domain = host_domain_name(p, name);
		const char *owner = domain ? g_hash_table_lookup(a->owners, domain) : NULL;

		if (g_str_has_prefix(name, "*."))
			host_omit(p, name, "a wildcard domain");
		if (name[0] == '*' || !g_hash_table_add(seen, name) || (i >= n_assigned && !has_users(a, name)))
			continue;
		if (!domain) {
			host_error(p, name, "not a valid domain name");
		} else if (i >= n_assigned && n_assigned > 0) {
			host_omit(p, name, "the users in %s/etc: the account does not have this domain", a->home);
		} else if (owner && strcmp(owner, a->name) != 0) {
			host_error(p, name, "the users in %s/etc: the domain belongs to the account %s", a->home,
				   owner);
		} else {
			g_hash_table_insert(a->owners, (char *)domain, (char *)a->name);
			g_ptr_array_add(claimed, name);
		}
	}
	return claimed;
}

static void read_domain(struct cpanel_account *a, const char *name, GHashTable *used)
{
	struct host_plan *p = a->plan;
	const char *domain = host_domain_name(p, name);
	const char *routing = g_hash_table_lookup(a->settings, host_text(p, "MXCHECK-%s", name));

	read_users(a, name, used);
	if ((routing && host_matches(routing, "remote secondary backup")) ||
	    (a->remote && g_hash_table_contains(a->remote, name))) {
		if (!g_hash_table_contains(p->domains.by_name, domain)) {
			host_omit(p, domain, "the domain and its forwarders: it has a remote mail exchanger");
			return;
		}
		host_omit(p, domain, "the routing to a remote mail exchanger: the domain has users, and becomes local");
	}
	(void)host_add_domain(p, domain);
	if (!a->forwarders)
		return;
	cpanel_parse_forwarders(a, domain, host_read(p, a->system_fence, host_path(p, a->forwarders, name)),
				host_read(p, a->system_fence, host_path(p, a->domain_forwarders, name)));
	omit_filter(p, domain, a->system_fence, host_path(p, a->filters, name));
}

void cpanel_read_account(struct cpanel_account *a)
{
	struct host_plan *p = a->plan;
	GPtrArray *domains = claim_domains(a);
	const char *main_domain = g_hash_table_lookup(a->settings, "DNS");
	GHashTable *used = host_map(p);

	if (!main_domain || !g_ptr_array_find_with_equal_func(domains, main_domain, g_str_equal, NULL))
		main_domain = domains->len > 0 ? domains->pdata[0] : NULL;
	if (main_domain)
		a->default_address = host_address(p, host_text(p, "%s@%s", a->name, main_domain));
	a->is_suspended |= g_strcmp0(g_hash_table_lookup(a->settings, "SUSPENDED"), "1") == 0;
	for (unsigned i = 0; i < domains->len; i++)
		read_domain(a, domains->pdata[i], used);
	if (!a->forwarders)
		host_omit(p, a->name, "forwarders: etc/valiases was not found; give --root, or use a full backup");
	if (g_hash_table_contains(a->settings, "WORKER_NODE-Mail"))
		host_error(
			p, a->name,
			"the users and mail on a linked mail node; import that host, or the account below worker_pkgacct in the unpacked backup");
	read_default_account(a, used);
	omit_orphans(a, used);
	omit_orphan_collections(a, used);
	omit_account_extras(a);
	cpanel_omit_unused(a);
}
