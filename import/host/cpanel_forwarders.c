/* import/host/cpanel_forwarders.c - cPanel's forwarders, which are Exim alias files (cpanel_account.h).
 *
 *     sales@example.org: ada@example.org, "|/home/acme/ticket.php"
 *     *: :fail: No Such User Here
 */
#include "import/host/cpanel_account.h"
#include "import/host/files.h"

#include "lib/base/banned.h"

static void add_target(struct cpanel_account *a, const char *name, const char *target)
{
	struct host_plan *p = a->plan;

	if (strcmp(target, a->name) == 0 && a->default_address)
		target = a->default_address;
	if (a->default_address && g_ascii_strcasecmp(target, a->default_address) == 0)
		a->is_default_used = true;
	if (host_matches(target, "|*/autorespond*"))
		host_omit(p, name, "an autoresponder; set a vacation reply");
	else if (host_matches(target, "|*/mailman/*"))
		host_omit(p, name, "an address of a Mailman mailing list");
	else
		host_add_target(p, name, target);
}

/* The text of a refusal runs to the end of the line, and may have commas. */
static bool is_refusal(const char *targets)
{
	targets += strspn(targets, " \t\"");
	return g_str_has_prefix(targets, ":fail:") || g_str_has_prefix(targets, ":defer:");
}

/* Unknown addresses are refused anyway, so the usual default address needs no alias. */
static void add_refusal(struct host_plan *p, const char *name, const char *rule)
{
	if (!g_str_has_prefix(rule, ":fail:"))
		host_omit(p, name, "the rule %s", rule);
	else if (name[0] != '*' || !host_matches(rule, ":fail: :fail:*[Nn]o?[Ss]uch*"))
		host_add_target(p, name, rule);
}

static void add_forwarder(struct cpanel_account *a, const char *name, char *targets)
{
	struct host_plan *p = a->plan;
	const char *target;

	while (targets && !is_refusal(targets) && (target = host_next_item(&targets, ",")))
		add_target(a, name, target);
	if ((target = host_next_item(&targets, "")))
		add_refusal(p, name, target);
	if (g_hash_table_contains(p->users.by_name, name))
		host_add_target(p, name, name); /* cPanel delivers to the mailbox too */
}

/* Returns true if the domain is forwarded. */
static bool add_domain_forwarder(struct host_plan *p, const char *domain, char *text)
{
	char *line = host_next_line(&text);

	if (!line)
		return false;
	if (strchr(line, ':'))
		(void)host_cut(&line, ":");
	host_add_target(p, host_text(p, "*@%s", domain), host_text(p, "*@%s", host_cut(&line, "")));
	while ((line = host_next_line(&text)))
		host_omit(p, domain, "a second domain forwarder, %s", line);
	return true;
}

void cpanel_parse_forwarders(struct cpanel_account *a, const char *domain, char *aliases, char *domain_aliases)
{
	struct host_plan *p = a->plan;
	const bool is_forwarded = add_domain_forwarder(p, domain, domain_aliases);
	char *rest = host_unfold(aliases), *line;
	GHashTable *seen = host_map(p);

	while ((line = host_next_line(&rest))) {
		const char *key = host_cut(&line, ":");
		const char *name = host_address(p, strchr(key, '@') ? key : host_text(p, "%s@%s", key, domain));

		if (!name || !line || strcmp(strchr(name, '@') + 1, domain) != 0)
			host_omit(p, key, "not a valid forwarder of %s", domain);
		else if (strcmp(key, "*") != 0 && (!strchr(key, '@') || strpbrk(key, "*+")))
			host_omit(
				p, key,
				"a forwarder of %s to %s, which Exim ignores: it looks up only * and full addresses without a detail",
				domain, g_strstrip(line));
		else if (!g_hash_table_add(seen, (char *)name))
			host_omit(p, name, "a second line, to %s, which Exim ignores", g_strstrip(line));
		else if (!is_forwarded || name[0] != '*')
			add_forwarder(a, name, line);
		else if (!is_refusal(line))
			host_omit(p, name, "the default address %s, as the whole domain is forwarded",
				  g_strstrip(line));
	}
}
