/* import/host/dovecot.c - Dovecot's password and user databases (dovecot.h).
 *
 * A passwd-file has lines "user:password:uid:gid:gecos:home:shell:extra fields".  The first database that has a user
 * counts, as in Dovecot. */
#include "import/host/dovecot.h"

#include <glob.h>

#include "import/host/dovecot_user.h"
#include "import/host/files.h"
#include "import/host/postfix.h"

#include "lib/base/banned.h"

#define USERDB_PREFIX "userdb_"
#define LOGIN_CHARS   G_CSET_a_2_z G_CSET_A_2_Z G_CSET_DIGITS ".-_@" /* the default of auth_username_chars */
#define NO_AGING_DAYS 10000 /* chage(1) takes a maximum age from here on as "never" */

struct passwd_entry {
	const char *login, *address, *password, *gecos, *home, *extra;
	const char *scheme;                                 /* the default of its file */
	const char *changed_day, *max_days, *inactive_days; /* if the line is from shadow(5) */
};

/* A passdb or userdb. */
struct auth_database {
	const struct doveconf *section; /* NULL: --passwd */
	const char *driver, *scheme, *path;
	struct host_table entries; /* by address */
};

struct dovecot_host {
	struct host_plan *plan;
	struct dovecot_options options;
	const struct doveconf *conf;
	GPtrArray *passdbs, *userdbs, *denials;
	bool has_other_userdb; /* one whose users are not known */
};

/* Passwd-files. ---------------------------------------------------------------------------------------------------- */

static struct passwd_entry *parse_entry(struct host_plan *p, char *line, const char *domain)
{
	struct passwd_entry *e = arena_alloc(&p->arena, sizeof(*e));
	const char *full, *password;

	e->login = host_cut(&line, ":");
	password = strsep(&line, ":");
	e->password = password ? password : "";
	e->changed_day = host_cut(&line, ":");
	(void)host_cut(&line, ":");
	e->gecos = e->max_days = host_cut(&line, ":");
	e->home = host_cut(&line, ":");
	e->inactive_days = host_cut(&line, ":");
	e->extra = host_cut(&line, "");
	full = domain && !strchr(e->login, '@') ? host_text(p, "%s@%s", e->login, domain) : e->login;
	e->address = host_address(p, full);
	if (!e->address)
		e->address = full;
	return e;
}

/* `domain`: that of the file, if each domain has its own. */
static void read_file(struct dovecot_host *h, struct auth_database *db, const char *path, const char *domain)
{
	char *rest = host_read_required(h->plan, path), *line;

	while ((line = host_next_untrimmed_line(&rest))) {
		struct passwd_entry *e = parse_entry(h->plan, line, domain ? domain : h->options.domain);

		e->scheme = db->scheme;
		if (domain)
			e->login = e->address;
		if (!g_hash_table_contains(db->entries.by_name, e->address)) {
			g_ptr_array_add(db->entries.items, e);
			g_hash_table_insert(db->entries.by_name, (char *)e->address, e);
		} else if (!db->section || doveconf_is(db->section, "passdb")) {
			host_omit(h->plan, e->address, "a second line in %s", path);
		}
	}
}

static void read_domain_files(struct dovecot_host *h, struct auth_database *db, const char *pattern)
{
	const size_t before = strcspn(pattern, "*"), after = strcspn(pattern + before, "/") - 1;
	glob_t found = { 0 };

	if (glob(pattern, 0, NULL, &found) != 0)
		host_error(h->plan, pattern, "no such passwd-file; give --root or --passwd");
	for (size_t i = 0; i < found.gl_pathc; i++) {
		struct view rest = view_from(view_str(found.gl_pathv[i]), before);
		const struct view level = view_cut(&rest, '/');

		if (!strstr(found.gl_pathv[i], "/.."))
			read_file(h, db, found.gl_pathv[i],
				  arena_str(&h->plan->arena, view_sub(level, 0, level.len - after)));
	}
	globfree(&found);
}

static void read_files(struct dovecot_host *h, struct auth_database *db)
{
	const char *path = dovecot_expand(h->plan, db->path, "%@*", NULL);

	if (!path || !path[0] || strchr(path, '%'))
		host_error(h->plan, db->section->name,
			   "the passwd-file \"%s\", whose path cannot be expanded; give --passwd", db->path);
	else if (strchr(path, '*'))
		read_domain_files(h, db, host_rooted_path(h->plan, h->options.root, path));
	else
		read_file(h, db, host_rooted_path(h->plan, h->options.root, path), NULL);
}

/* Databases. ------------------------------------------------------------------------------------------------------- */

static struct auth_database *describe_database(struct dovecot_host *h, const struct doveconf *c)
{
	struct host_plan *p = h->plan;
	struct auth_database *db = arena_alloc(&p->arena, sizeof(*db));
	char *args = host_text(p, "%s", doveconf_get(c, "args", "")), *word;

	*db = (struct auth_database){
		.section = c,
		.driver = c ? doveconf_get(c, "driver", c->value) : "passwd-file",
		.scheme = doveconf_get(c, "default_password_scheme",
				       doveconf_get(h->conf, "passdb_default_password_scheme", "CRYPT")),
		.path = doveconf_get(c, "passwd_file_path", doveconf_get(h->conf, "passwd_file_path", "")),
		.entries = { host_list(p), host_map(p) },
	};
	while (args && args[0] != '/' && (word = host_next_item(&args, " ")))
		if (g_str_has_prefix(word, "scheme="))
			db->scheme = word + strlen("scheme=");
		else if (!strchr(word, '='))
			db->path = word;
		else if (strcmp(db->driver, "passwd-file") == 0 &&
			 !host_matches(word, "username_format=%u username_format=%Lu") &&
			 !(args && host_matches(args, "*%d* *%Ld*")))
			host_omit(p, "passwd-file", "the argument %s; users log in with their addresses", word);
	if (args)
		db->path = args;
	return db;
}

static bool has_driver(const struct auth_database *db, const char *driver)
{
	return strcmp(db->driver, driver) == 0;
}

/* `given` is the database of --passwd, or NULL. */
static void add_passdb(struct dovecot_host *h, struct auth_database *db, struct auth_database *given)
{
	const bool denies = strcmp(doveconf_get(db->section, "deny", ""), "yes") == 0;
	const char *what = host_text(h->plan, "passdb %s", db->driver);

	if (strcmp(doveconf_get(db->section, "master", ""), "yes") == 0) {
		host_omit(h->plan, what, "master users; see `delegate add`");
	} else if (!has_driver(db, "passwd-file")) {
		host_omit(h->plan, what, "its users, unless you export them as a passwd-file and give --passwd");
	} else if (given && !denies) {
		given->scheme = db->scheme;
	} else {
		read_files(h, db);
		g_ptr_array_add(denies ? h->denials : h->passdbs, db);
	}
}

static void add_userdb(struct dovecot_host *h, struct auth_database *db, const struct auth_database *given)
{
	const char *system = host_path(h->plan, h->options.root, "etc/passwd");

	if (has_driver(db, "passwd") && host_exists(system))
		read_file(h, db, system, NULL);
	else if (given && !has_driver(db, "passwd"))
		db->entries = given->entries;
	else if (has_driver(db, "passwd-file"))
		read_files(h, db);
	else if (!has_driver(db, "static") && !has_driver(db, "prefetch"))
		host_omit(h->plan, host_text(h->plan, "userdb %s", db->driver), "its home directories and quotas");
	h->has_other_userdb |= !host_matches(db->driver, "passwd passwd-file static");
	if (!has_driver(db, "prefetch"))
		g_ptr_array_add(h->userdbs, db);
}

static void read_databases(struct dovecot_host *h)
{
	struct auth_database *given = h->options.passwd ? describe_database(h, NULL) : NULL;

	for (const struct doveconf *c = h->conf->first; c; c = c->next)
		if (doveconf_is(c, "passdb"))
			add_passdb(h, describe_database(h, c), given);
		else if (doveconf_is(c, "userdb"))
			add_userdb(h, describe_database(h, c), given);
	if (given) {
		read_file(h, given, h->options.passwd, NULL);
		g_ptr_array_add(h->passdbs, given);
	}
}

/* Fields. ---------------------------------------------------------------------------------------------------------- */

/* Adds those of the "key=value" words whose key has the prefix. */
static void add_fields(struct dovecot_user *d, const char *words, const char *prefix)
{
	char *rest = host_text(d->plan, "%s", words), *word;

	while ((word = host_next_item(&rest, " \t"))) {
		char *key = host_cut(&word, "=");

		if (g_str_has_prefix(key, prefix))
			g_hash_table_insert(d->fields, key + strlen(prefix), host_cut(&word, ""));
	}
}

static void add_entry_fields(struct dovecot_user *d, const struct passwd_entry *e)
{
	const size_t name_len = strcspn(e->gecos, ",");

	if (strspn(e->gecos, "-" G_CSET_DIGITS) < name_len) /* shadow(5) has a number there */
		d->user->full_name = host_text(d->plan, "%.*s", (int)name_len, e->gecos);
	if (e->home[0])
		g_hash_table_insert(d->fields, (char *)"home", (char *)e->home);
	add_fields(d, e->extra, USERDB_PREFIX);
}

/* Dovecot 2.4 has "fields { home:default = … }". */
static void add_section_fields(struct dovecot_user *d, const struct doveconf *fields)
{
	for (const struct doveconf *c = fields ? fields->first : NULL; c; c = c->next) {
		char *suffix = host_text(d->plan, "%s", c->name), *key = host_cut(&suffix, ":");

		if (!suffix || !g_hash_table_contains(d->fields, key))
			g_hash_table_insert(d->fields, key, (char *)c->value);
	}
}

/* False: the database does not have the user. */
static bool look_up(struct dovecot_user *d, const struct auth_database *db, const struct passwd_entry *login)
{
	const struct passwd_entry *e = g_hash_table_lookup(db->entries.by_name, login->address);
	const bool is_static = has_driver(db, "static");

	if (!is_static && (!e || (has_driver(db, "passwd") && strchr(login->login, '@'))))
		return false;
	add_fields(d, doveconf_get(db->section, "default_fields", ""), "");
	if (is_static)
		add_fields(d, doveconf_get(db->section, "args", ""), "");
	else
		add_entry_fields(d, e);
	add_section_fields(d, doveconf_section(db->section, "fields"));
	if (is_static)
		add_fields(d, login->extra, USERDB_PREFIX);
	add_fields(d, doveconf_get(db->section, "override_fields", ""), "");
	return true;
}

/* Values are not shown: some are passwords. */
static void omit_userdb_fields(const struct dovecot_user *d)
{
	static const char used[] = "[ug]id home mail mail_driver mail_home mail_location mail_*path quota_rule* "
				   "quota_storage_size quota_message_count sieve sieve_dir";
	const GPtrArray *keys = host_sorted_keys(d->plan, d->fields);

	for (unsigned i = 0; i < keys->len; i++)
		if (strcmp(keys->pdata[i], "allow_all_users") == 0)
			host_omit(d->plan, "allow_all_users", "mailboxes for addresses that are in no passdb");
		else if (!host_matches(keys->pdata[i], used))
			host_omit(d->plan, d->user->name, "the extra field " USERDB_PREFIX "%s",
				  (char *)keys->pdata[i]);
}

/* Returns -1 for a field that is not set. */
static int64_t days_of(const char *field)
{
	return g_ascii_isdigit(field[0]) ? MIN(g_ascii_strtoll(field, NULL, 10), INT32_MAX) : -1;
}

/* A line of shadow(5) has "EXPIRY:" where a passwd-file has its extra fields. */
static void read_shadow_expiry(struct host_plan *p, struct host_user *u, const struct passwd_entry *e)
{
	const int64_t today = g_get_real_time() / G_TIME_SPAN_DAY, expiry = days_of(e->extra);
	const int64_t changed = days_of(e->changed_day), max = days_of(e->max_days),
		      inactive = days_of(e->inactive_days);
	const bool is_aging = changed > 0 && max >= 0 && max < NO_AGING_DAYS;

	if (expiry > today)
		host_omit(p, u->name, "the account's expiry date; see `user suspend`");
	else if (expiry > 0)
		u->is_suspended = true;
	if (is_aging && inactive >= 0 && changed + max + inactive < today)
		u->is_suspended = true;
	else if (is_aging || changed == 0)
		host_omit(p, u->name, "the expiry of the password, which stays valid; see `passwd`");
}

static void read_login_fields(struct host_plan *p, struct host_user *u, const struct passwd_entry *e)
{
	char *rest = host_text(p, "%s", e->extra), *word;

	while ((word = host_next_item(&rest, " \t"))) {
		const char *key = host_cut(&word, "=");

		if (strcmp(key, "nologin") == 0 || strcmp(key, "fail") == 0)
			u->is_suspended = true;
		else if (strcmp(key + strspn(key, G_CSET_DIGITS), ":") == 0)
			read_shadow_expiry(p, u, e);
		else if (!host_matches(key, "reason " USERDB_PREFIX "*"))
			host_omit(p, u->name, "the extra field %s", key);
	}
}

/* Users. ----------------------------------------------------------------------------------------------------------- */

static void omit_unusable_login(struct dovecot_host *h, const struct passwd_entry *e)
{
	const char *allowed = doveconf_get(h->conf, "auth_username_chars", LOGIN_CHARS);

	if (strpbrk(e->login, G_CSET_A_2_Z))
		host_omit(h->plan, e->address, "the capitals in %s, with which Dovecot finds no user by default",
			  e->login);
	if (allowed[0] && e->login[strspn(e->login, allowed)])
		host_omit(h->plan, e->address, "the refusal of logins and mail for this name, by auth_username_chars");
}

/* A static userdb asks the passdbs whether a recipient exists. */
static void read_denial(struct dovecot_host *h, struct host_user *u)
{
	bool is_denied = false;

	for (unsigned i = 0; i < h->denials->len; i++)
		is_denied |=
			g_hash_table_contains(((struct auth_database *)h->denials->pdata[i])->entries.by_name, u->name);
	u->is_suspended |= is_denied;
	for (unsigned i = 0; is_denied && i < h->userdbs->len; i++)
		if (has_driver(h->userdbs->pdata[i], "static"))
			host_omit(h->plan, u->name,
				  "Dovecot's refusal of mail for a denied user; a suspended user gets mail");
}

static void add_user(struct dovecot_host *h, const struct passwd_entry *e, bool has_password)
{
	struct dovecot_user d = { .plan = h->plan, .conf = h->conf, .root = h->options.root, .login = e->login };
	bool is_found = false;

	if (!strchr(e->address, '@')) {
		host_error(h->plan, e->login, "a user without a domain; give --domain");
		return;
	}
	d.user = host_add_user(h->plan, e->address);
	if (!d.user)
		return;
	if (!strchr(e->login, '@')) {
		d.user->short_login = e->login;
		h->plan->short_logins = "passwd-file";
	}
	omit_unusable_login(h, e);
	if (has_password)
		host_set_password(h->plan, d.user, e->password, e->scheme);
	read_login_fields(h->plan, d.user, e);
	read_denial(h, d.user);
	d.fields = host_map(h->plan);
	add_entry_fields(&d, e);
	for (unsigned i = 0; i < h->userdbs->len && !is_found; i++)
		is_found = look_up(&d, h->userdbs->pdata[i], e);
	if (!is_found && h->userdbs->len > 0 && !h->has_other_userdb)
		host_omit(h->plan, d.user->name, "the refusal of logins and mail for this user, who is in no userdb");
	omit_userdb_fields(&d);
	dovecot_read_user(&d);
}

static void add_users(struct dovecot_host *h, const GPtrArray *databases, GHashTable *seen)
{
	for (unsigned i = 0; i < databases->len; i++) {
		const struct auth_database *db = databases->pdata[i];
		const bool is_system = has_driver(db, "passwd") || strcmp(db->path, "/etc/passwd") == 0;

		if (is_system && databases == h->passdbs)
			host_omit(h->plan, db->path, "its users, unless you export them and give --passwd");
		for (unsigned k = 0; !is_system && k < db->entries.items->len; k++) {
			const struct passwd_entry *e = db->entries.items->pdata[k];

			if (g_hash_table_add(seen, (char *)e->address))
				add_user(h, e, databases == h->passdbs);
			else if (databases == h->passdbs)
				host_omit(h->plan, e->address, "a second password, in %s", db->path);
		}
	}
}

/* Several logins can share one mailbox there, but not here. */
static void omit_shared_mail(struct host_plan *p)
{
	GHashTable *owners = host_map(p);

	for (unsigned i = 0; i < p->users.items->len; i++) {
		const struct host_user *u = p->users.items->pdata[i];
		const struct host_mail *m = u->mail->len > 0 ? u->mail->pdata[0] : NULL;
		const char *path = m ? host_real_path(p, m->path) : "", *owner = g_hash_table_lookup(owners, path);

		if (owner)
			host_omit(p, u->name, "sharing a mailbox with %s: each gets a copy; see `delegate add`", owner);
		else if (m)
			g_hash_table_insert(owners, (char *)path, (char *)u->name);
	}
}

/* One user may never have had mail, but all of them suggest a wrong path. */
static void check_mail_found(struct host_plan *p)
{
	for (unsigned i = 0; i < p->users.items->len; i++)
		if (((const struct host_user *)p->users.items->pdata[i])->mail->len > 0)
			return;
	host_error(p, "Dovecot's configuration",
		   "no mail was found for any user; if the files were moved, give --root");
}

/* Such a line may still have matched on the old host, for example under another username_format. */
static void omit_other_denials(struct host_plan *p, const struct auth_database *db)
{
	for (unsigned i = 0; i < db->entries.items->len; i++) {
		const struct passwd_entry *e = db->entries.items->pdata[i];

		if (!g_hash_table_contains(p->users.by_name, e->address))
			host_omit(p, e->login, "the denial in %s: no user has this name; see `user suspend`", db->path);
	}
}

void dovecot_read(struct host_plan *p, char *doveconf, const struct dovecot_options *options)
{
	struct dovecot_host h = { p, *options, doveconf_parse(p, doveconf), host_list(p), host_list(p), host_list(p) };
	const char *realm = doveconf_get(h.conf, "auth_default_domain", doveconf_get(h.conf, "auth_default_realm", ""));
	GHashTable *seen = host_map(p);

	if (!h.conf)
		return;
	if (!h.options.domain && realm[0])
		h.options.domain = realm;
	read_databases(&h);
	add_users(&h, h.passdbs, seen);
	add_users(&h, h.userdbs, seen);
	if (p->users.items->len == 0) {
		host_error(p, "Dovecot's configuration", "no users to import; see --passwd, --root and --domain");
		return;
	}
	check_mail_found(p);
	omit_shared_mail(p);
	for (unsigned i = 0; i < h.denials->len; i++)
		omit_other_denials(p, h.denials->pdata[i]);
	if (realm[0])
		p->short_logins = "auth_default_realm or auth_default_domain";
	p->delimiters = doveconf_get(h.conf, "recipient_delimiter", NULL);
	dovecot_omit_unused(p, h.conf);
	postfix_read(p, &h.options);
	host_plan_settle(p);
}
