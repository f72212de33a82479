/* import/host/postfix.c - finds the domains and the addresses that Postfix knows, and routes each (postfix.h). */
#include "import/host/postfix.h"

#include <fnmatch.h>
#include <unistd.h>

#include "import/host/files.h"
#include "import/host/postfix_route.h"

#include "lib/base/banned.h"

#define UID_MIN 1000u /* of ordinary accounts; login.defs(5) */
#define UID_MAX 60000u

/* Tables. ---------------------------------------------------------------------------------------------------------- */

static char *list_access_tables(struct postfix_host *h)
{
	char *items = postfix_peek(&h->conf, "smtpd_recipient_restrictions"), *tables = NULL;
	const char *item;

	while ((item = host_next_item(&items, POSTFIX_SEPARATORS)))
		if (strcmp(item, "check_recipient_access") == 0 && (item = host_next_item(&items, POSTFIX_SEPARATORS)))
			tables = host_text(h->plan, "%s %s", tables ? tables : "", item);
	return tables;
}

static void read_maps(struct postfix_host *h)
{
	static const struct {
		const char *parameter;
		char *(*read)(struct postfix_conf *c, const char *name);
	} stages[POSTFIX_STAGES] = {
		[POSTFIX_RECIPIENT_CANONICAL] = { "recipient_canonical_maps", postfix_take },
		[POSTFIX_CANONICAL] = { "canonical_maps", postfix_peek }, /* it rewrites senders too */
		[POSTFIX_VIRTUAL] = { "virtual_alias_maps", postfix_take },
		[POSTFIX_RELOCATED] = { "relocated_maps", postfix_take },
		[POSTFIX_TRANSPORT] = { "transport_maps", postfix_take },
		[POSTFIX_ALIASES] = { "alias_maps", postfix_take },
		[POSTFIX_MAILBOXES] = { "virtual_mailbox_maps", postfix_take },
	};

	h->maps[POSTFIX_ACCESS] = postfix_maps_read(&h->conf, "check_recipient_access", list_access_tables(h));
	for (size_t i = POSTFIX_ACCESS + 1; i < POSTFIX_STAGES; i++)
		h->maps[i] =
			postfix_maps_read(&h->conf, stages[i].parameter, stages[i].read(&h->conf, stages[i].parameter));
}

/* virtual(8) delivers to a path.  Its owner is the user whose mail is there, or else a user who has that entry. */
static void find_owners(struct postfix_host *h)
{
	struct host_plan *p = h->plan;
	const GPtrArray *entries = h->maps[POSTFIX_MAILBOXES].entries;
	const char *base = postfix_take(&h->conf, "virtual_mailbox_base");
	GHashTable *by_path = host_map(p);

	h->owners = host_map(p);
	for (unsigned i = 0; i < p->users.items->len; i++) {
		const struct host_user *u = p->users.items->pdata[i];

		for (unsigned k = 0; k < u->mail->len; k++)
			g_hash_table_insert(by_path, (char *)((struct host_mail *)u->mail->pdata[k])->path,
					    (char *)u->name);
	}
	for (unsigned i = 0; i < entries->len; i++) {
		const struct postfix_entry *e = entries->pdata[i];
		const char *path = host_rooted_path(p, h->conf.root, host_path(p, base, e->value));
		const char *owner = g_hash_table_lookup(by_path, path);

		if (!owner && strchr(e->value, '/') && g_hash_table_contains(p->users.by_name, e->key))
			owner = e->key;
		if (owner && !g_hash_table_contains(h->owners, e->value))
			g_hash_table_insert(h->owners, (char *)e->value, (char *)owner);
	}
}

/* Domains. --------------------------------------------------------------------------------------------------------- */

static bool is_target(struct postfix_host *h, const char *value)
{
	return strpbrk(value, "@,") || postfix_account(h, value) ||
	       (!strchr(value, '.') && postfix_maps_find(&h->maps[POSTFIX_VIRTUAL], value, false)) ||
	       postfix_maps_find(&h->maps[POSTFIX_ALIASES], value, false);
}

/* "example.org anything" declares a domain, whereas "ada.lovelace ada" is an alias of a local account. */
static void add_declared_domains(struct postfix_host *h, const GPtrArray *entries, GPtrArray *domains)
{
	GHashTable *with_addresses = host_map(h->plan);

	for (unsigned i = 0; i < entries->len; i++) {
		char *at = strchr(((struct postfix_entry *)entries->pdata[i])->key, '@');

		if (at)
			g_hash_table_add(with_addresses, at + 1);
	}
	for (unsigned i = 0; i < entries->len; i++) {
		struct postfix_entry *e = entries->pdata[i];

		if (!strchr(e->key, '.') || !host_domain_name(h->plan, e->key))
			continue;
		if (postfix_maps_find(&h->maps[POSTFIX_VIRTUAL], e->key, false) != e ||
		    g_hash_table_contains(with_addresses, e->key) || !is_target(h, e->value)) {
			e->is_used = postfix_maps_find(&h->maps[POSTFIX_TRANSPORT], e->key, false) != e;
			g_ptr_array_add(domains, (char *)e->key);
		}
	}
}

static void add_listed_domains(struct host_plan *p, const char *parameter, char *names, GPtrArray *domains)
{
	const char *item;

	while ((item = host_next_item(&names, POSTFIX_SEPARATORS))) {
		const char *name = host_domain_name(p, item);

		if (name)
			g_ptr_array_add(domains, (char *)name);
		else
			host_omit(p, parameter, "the item %s, which is not a domain name", item);
	}
}

/* Returns the domains in a parameter that lists names, files of names, and tables. */
static GPtrArray *read_domains(struct postfix_host *h, const char *parameter)
{
	struct host_plan *p = h->plan;
	char *items = postfix_take(&h->conf, parameter), *item;
	GPtrArray *domains = host_list(p);

	while ((item = host_next_item(&items, POSTFIX_SEPARATORS)))
		if (item[0] == '/')
			add_listed_domains(p, parameter,
					   host_unfold(host_read_required(p, host_rooted_path(p, h->conf.root, item))),
					   domains);
		else if (strchr(item, ':'))
			add_declared_domains(h, postfix_maps_read(&h->conf, parameter, item).entries, domains);
		else
			add_listed_domains(p, parameter, item, domains);
	return domains;
}

static bool is_public(const char *domain)
{
	return strchr(domain, '.') && !host_matches(domain, "localhost.* *.localdomain");
}

/* `set` may be NULL. */
static void add_domains(struct postfix_host *h, const GPtrArray *domains, GHashTable *set)
{
	for (unsigned i = 0; i < domains->len; i++) {
		if (set)
			g_hash_table_add(set, domains->pdata[i]);
		if (is_public(domains->pdata[i]))
			(void)host_add_domain(h->plan, domains->pdata[i]);
		else if (set != h->local)
			host_omit(h->plan, domains->pdata[i], "a domain that is not on the Internet");
	}
}

/* The table also rewrites outbound mail.  Making such a domain local would cut off all its other addresses. */
static void add_domains_of_aliases(struct postfix_host *h)
{
	const GPtrArray *entries = h->maps[POSTFIX_VIRTUAL].entries;

	for (unsigned i = 0; i < entries->len; i++) {
		struct postfix_entry *e = entries->pdata[i];
		const char *at = strchr(e->key, '@'), *domain = at ? host_domain_name(h->plan, at + 1) : NULL;

		if (!domain || !is_public(domain) || g_hash_table_contains(h->plan->domains.by_name, domain))
			continue;
		if (!h->has_main_cf || g_hash_table_contains(h->local, domain)) {
			(void)host_add_domain(h->plan, domain);
		} else {
			host_omit(h->plan, e->key,
				  "an alias in a domain that main.cf does not list; to add the domain, give --virtual");
			e->is_used = true;
		}
	}
}

static bool imports_own_domain(const struct postfix_host *h)
{
	for (unsigned i = 0; i < h->plan->domains.items->len; i++)
		if (postfix_is_own_domain(h, POSTFIX_VIRTUAL,
					  ((struct host_domain *)h->plan->domains.items->pdata[i])->name))
			return true;
	return false;
}

/* The host's own name stays with the old host, unless users or virtual aliases have it. */
static void find_domains(struct postfix_host *h)
{
	const char *hostname = host_domain_name(h->plan, postfix_take(&h->conf, "myhostname"));
	GPtrArray *local = read_domains(h, "mydestination"), *origin = read_domains(h, "myorigin"), *aliased;
	unsigned at;

	h->origin = origin->len > 0 ? origin->pdata[0] : h->domain;
	h->domain = h->domain ? h->domain : h->origin;
	while (hostname && g_ptr_array_find_with_equal_func(local, hostname, g_str_equal, &at))
		g_hash_table_add(h->local, g_ptr_array_remove_index(local, at));
	aliased = read_domains(h, "virtual_alias_domains");
	add_declared_domains(h, h->maps[POSTFIX_VIRTUAL].entries, aliased);
	add_domains(h, read_domains(h, "virtual_mailbox_domains"), h->hosted);
	add_domains(h, aliased, NULL);
	add_domains(h, local, h->local);
	add_domains_of_aliases(h);
	h->heir = imports_own_domain(h) ? NULL : h->domain;
	if (hostname && is_public(hostname) && g_hash_table_contains(h->local, hostname) &&
	    !g_hash_table_contains(h->plan->domains.by_name, hostname))
		host_omit(h->plan, hostname, "addresses at the old host's own name (mydestination); see `domain add`");
}

/* Addresses. ------------------------------------------------------------------------------------------------------- */

static void route_once(struct postfix_host *h, GHashTable *routed, const char *local, const char *domain)
{
	const char *name = host_address(h->plan, host_text(h->plan, "%s@%s", local, domain));

	if (name && g_hash_table_add(routed, (char *)name))
		postfix_route(h, name);
}

/* Routes the addresses in imported domains that a key stands for. */
static void route_key(struct postfix_host *h, GHashTable *routed, enum postfix_stage stage, const char *key)
{
	const struct host_table *domains = &h->plan->domains;
	char *pattern = host_text(h->plan, "%s%s", key[0] == '@' ? "*" : "", key);
	const char *local = host_cut(&pattern, "@");

	if (pattern && g_hash_table_contains(domains->by_name, pattern)) {
		route_once(h, routed, local, pattern);
		return;
	}
	if (!pattern &&
	    (stage == POSTFIX_ACCESS || stage == POSTFIX_TRANSPORT || g_hash_table_contains(domains->by_name, key)))
		return;
	for (unsigned i = 0; i < domains->items->len; i++) {
		const char *domain = ((struct host_domain *)domains->items->pdata[i])->name;

		if (pattern ? fnmatch(pattern, domain, 0) == 0 : postfix_is_own_domain(h, stage, domain))
			route_once(h, routed, local, domain);
	}
	if (!pattern && stage == POSTFIX_VIRTUAL && h->heir && g_hash_table_contains(domains->by_name, h->heir))
		host_omit(h->plan, key, "the alias at the old host's own name; it becomes %s@%s", key, h->heir);
}

static void route_all(struct postfix_host *h)
{
	struct host_plan *p = h->plan;
	GHashTable *routed = host_map(p);

	for (enum postfix_stage stage = 0; stage < POSTFIX_STAGES; stage++)
		for (unsigned i = 0; i < h->maps[stage].entries->len; i++)
			route_key(h, routed, stage, ((struct postfix_entry *)h->maps[stage].entries->pdata[i])->key);
	for (unsigned i = 0; i < p->users.items->len; i++) {
		const struct host_user *u = p->users.items->pdata[i];

		route_key(h, routed, POSTFIX_MAILBOXES, u->name);
		if (u->short_login)
			route_key(h, routed, POSTFIX_ALIASES, u->short_login);
	}
	route_key(h, routed, POSTFIX_TRANSPORT, "*@*");
}

/* Here, a user's forwarder applies to all mail for the mailbox. */
static void omit_bypasses(struct postfix_host *h)
{
	struct host_plan *p = h->plan;
	const GPtrArray *pairs = host_sorted_keys(p, h->bypasses);

	for (unsigned i = 0; i < pairs->len; i++) {
		const char *pair = pairs->pdata[i], *user = g_hash_table_lookup(h->bypasses, pair);
		const struct host_alias *a = g_hash_table_lookup(p->aliases.by_name, user);

		if (a && (a->targets->len > 1 || strcmp(a->targets->pdata[0], user) != 0))
			host_omit(p, host_text(p, "%.*s", (int)strcspn(pair, " "), pair),
				  "direct delivery to %s, whose forwarder now applies to this mail too", user);
	}
}

static void omit_forward_files(struct host_plan *p, const char *owner, const char *home)
{
	const GPtrArray *names =
		access(home, R_OK) == 0 && host_is_directory(home) ? host_read_directory(p, NULL, home) : host_list(p);

	for (unsigned i = 0; i < names->len; i++)
		if (g_str_has_prefix(names->pdata[i], ".forward"))
			host_omit(p, owner, "the file %s", host_path(p, home, names->pdata[i]));
}

/* local(8) also delivers to accounts that Dovecot does not know, and obeys their .forward files. */
static void omit_accounts(struct postfix_host *h)
{
	struct host_plan *p = h->plan;
	char *rest = host_read(p, NULL, host_path(p, h->conf.root, "etc/passwd")), *line;
	GString *system = g_string_new("");

	while ((line = host_next_line(&rest))) {
		enum { NAME, UID = 2, HOME = 5, FIELDS };
		const char *field[FIELDS];
		const struct host_user *u;

		for (unsigned i = 0; i < FIELDS; i++)
			field[i] = host_cut(&line, ":");
		u = postfix_account(h, field[NAME]);
		omit_forward_files(p, u ? u->name : field[NAME], host_rooted_path(p, h->conf.root, field[HOME]));
		if (u && u->short_login)
			continue;
		if (g_ascii_string_to_unsigned(field[UID], 10, UID_MIN, UID_MAX, NULL, NULL))
			host_omit(p, field[NAME], "a local account in /etc/passwd, for which Postfix accepts mail");
		else if (!h->heir && !postfix_maps_find(&h->maps[POSTFIX_ALIASES], field[NAME], false))
			g_string_append_printf(system, " %s", field[NAME]);
	}
	if (system->len > 0)
		host_omit(p, "/etc/passwd", "mail for these system accounts, also through aliases:%s", system->str);
	g_string_free(system, TRUE);
}

/* The whole. ------------------------------------------------------------------------------------------------------- */

/* Dovecot's setting counts only if Postfix has none, and passes on all recipients. */
static void read_delimiters(struct postfix_host *h)
{
	const char *own = postfix_take(&h->conf, "recipient_delimiter");

	if (own[0] || !h->plan->delimiters || postfix_peek(&h->conf, "virtual_mailbox_maps")[0])
		h->plan->delimiters = own;
}

static void read_main_cf(struct postfix_host *h, const struct dovecot_options *options)
{
	struct host_plan *p = h->plan;
	const bool is_bsd = host_exists(host_path(p, options->root, "usr/local/etc/postfix/main.cf"));
	const char *directory = is_bsd ? "/usr/local/etc/postfix" : "/etc/postfix";
	const char *path = host_path(p, host_path(p, options->root, directory), "main.cf");

	h->has_main_cf = !options->virtual_maps && host_exists(path);
	if (h->has_main_cf) {
		postfix_conf_read(&h->conf, directory);
		read_delimiters(h);
	} else if (!options->virtual_maps) {
		host_omit(p, path, "aliases and routing: the file was not found; give --root or --virtual");
	} else if (host_exists(path)) {
		host_omit(p, path, "all its settings and tables; run the import without --virtual too");
	}
}

/* luser_relay applies only if unknown recipients are accepted.  One with $user or the like is not taken. */
static void read_luser_relay(struct postfix_host *h)
{
	if (!postfix_peek(&h->conf, "local_recipient_maps")[0] && !h->heir &&
	    postfix_is_literal(&h->conf, "luser_relay"))
		h->luser_relay = postfix_take(&h->conf, "luser_relay");
}

void postfix_read(struct host_plan *p, const struct dovecot_options *options)
{
	struct postfix_host h = { .plan = p, .local = host_map(p), .hosted = host_map(p), .bypasses = host_map(p) };

	if (options->domain)
		h.domain = host_domain_name(p, options->domain);
	else if (p->domains.items->len == 1)
		h.domain = ((const struct host_domain *)p->domains.items->pdata[0])->name;
	postfix_conf_init(&h.conf, p, options->root);
	read_main_cf(&h, options);
	read_maps(&h);
	if (options->virtual_maps)
		h.maps[POSTFIX_VIRTUAL] =
			postfix_maps_read(&h.conf, "--virtual", host_text(p, "%s", options->virtual_maps));
	find_domains(&h);
	if (host_matches(postfix_peek(&h.conf, "virtual_transport"), "virtual virtual:"))
		find_owners(&h);
	read_luser_relay(&h);
	route_all(&h);
	omit_bypasses(&h);
	if (g_hash_table_size(h.local) > 0)
		omit_accounts(&h);
	postfix_omit_entries(&h.conf);
	postfix_omit_parameters(&h.conf);
}
