/* import/host/postfix_route.c - where Postfix sends the mail for an address (postfix_route.h).
 *
 * A target in an imported domain is left as it is, because it is routed in its own turn.  One that exists only on the
 * old host, such as root@localhost, is followed to its end. */
#include "import/host/postfix_route.h"

#include "import/host/files.h"
#include "mailbox/directory.h"

#include "lib/base/banned.h"

#define INCLUDE ":include:"

struct postfix_walk {
	struct postfix_host *host;
	struct host_plan *plan;
	const char *name; /* gets the targets */
	GHashTable *seen; /* the addresses and files that were followed */
};

struct postfix_recipient {
	const char *address, *local, *domain;
	const char *base; /* the local part without its detail */
	bool is_user;
};

static void route_virtual(struct postfix_walk *w, const struct postfix_recipient *r);
static void route_transport(struct postfix_walk *w, const struct postfix_recipient *r);

/* Lookups. --------------------------------------------------------------------------------------------------------- */

static struct postfix_recipient split_recipient(struct host_plan *p, const char *address)
{
	const char *local = host_text(p, "%.*s", (int)strcspn(address, "@"), address);

	return (struct postfix_recipient){ address, local, address + strlen(local) + 1,
					   host_text(p, "%.*s", (int)strcspn(local, p->delimiters ? p->delimiters : ""),
						     local),
					   g_hash_table_contains(p->users.by_name, address) };
}

bool postfix_is_own_domain(const struct postfix_host *h, enum postfix_stage stage, const char *domain)
{
	return g_hash_table_contains(h->local, domain) ||
	       (stage != POSTFIX_ALIASES && g_strcmp0(domain, h->origin) == 0) ||
	       (stage == POSTFIX_VIRTUAL && g_strcmp0(domain, h->heir) == 0);
}

const struct host_user *postfix_account(const struct postfix_host *h, const char *account)
{
	const char *address = h->domain ? host_address(h->plan, host_text(h->plan, "%s@%s", account, h->domain)) : NULL;

	return address ? g_hash_table_lookup(h->plan->users.by_name, address) : NULL;
}

/* The search orders are those of virtual(5), aliases(5), transport(5) and access(5). */
static struct postfix_entry *find_entry(struct postfix_walk *w, enum postfix_stage stage,
					const struct postfix_recipient *r)
{
	const struct postfix_maps *maps = &w->host->maps[stage];
	const bool has_domain_keys = stage == POSTFIX_ACCESS || stage == POSTFIX_TRANSPORT;
	struct postfix_entry *e = postfix_maps_find(maps, r->address, true);

	if (e || maps->entries->len == 0)
		return e;
	e = postfix_maps_find(maps, host_text(w->plan, "%s@%s", r->base, r->domain), false);
	if (!e && !has_domain_keys && postfix_is_own_domain(w->host, stage, r->domain)) {
		e = postfix_maps_find(maps, r->local, false);
		e = e ? e : postfix_maps_find(maps, r->base, false);
	}
	return e ? e : postfix_maps_find(maps, has_domain_keys ? r->domain : r->domain - 1, false);
}

/* False for an entry that matches through a wildcard, the domain, or the name without its detail. */
static bool names_recipient(const struct postfix_entry *e, const struct postfix_recipient *r)
{
	return e && view_equal(view_of(e->key, strcspn(e->key, "@")), view_str(r->local));
}

/* Targets. --------------------------------------------------------------------------------------------------------- */

static bool may_follow(struct postfix_walk *w, const char *target)
{
	if (g_hash_table_size(w->seen) < ALIAS_TARGETS_MAX)
		return g_hash_table_add(w->seen, (char *)target);
	host_error(w->plan, w->name, "the target %s: the alias is too large", target);
	return false;
}

/* Returns the full address; NULL for a command, a file or nonsense. */
static const char *qualify(struct postfix_walk *w, const struct postfix_recipient *r, const char *target)
{
	const struct postfix_host *h = w->host;
	const size_t len = strcspn(target, "@");

	if (strchr("|/:", target[0]))
		return NULL;
	if (len == 0)
		target = host_text(w->plan, "%s%s", r->local, target);
	else if (h->origin && (!target[len] || (!h->has_main_cf && strcmp(target + len, "@localhost") == 0)))
		target = host_text(w->plan, "%.*s@%s", (int)len, target, h->origin);
	return host_address(w->plan, target);
}

/* True if the address gets its targets from a virtual alias. */
static bool is_virtual_alias(struct postfix_walk *w, const struct postfix_recipient *r)
{
	const struct postfix_entry *e = find_entry(w, POSTFIX_VIRTUAL, r);

	return e && (!r->is_user || names_recipient(e, r)) && g_strcmp0(qualify(w, r, e->value), r->address) != 0;
}

/* local(8) delivers an alias's local targets itself.  With an owner- alias, it resubmits those that are no aliases. */
static bool skips_virtual_alias(struct postfix_walk *w, const struct postfix_recipient *r,
				const struct postfix_recipient *to)
{
	const char *owner = host_text(w->plan, "owner-%s", r->local);

	return is_virtual_alias(w, to) && (find_entry(w, POSTFIX_ALIASES, to) ||
					   !postfix_maps_find(&w->host->maps[POSTFIX_ALIASES], owner, false));
}

/* Returns true instead if the target is the recipient itself. */
static bool follow_target(struct postfix_walk *w, const struct postfix_recipient *r, const char *target,
			  bool is_local_alias)
{
	const char *address = qualify(w, r, target + (target[0] == '\\'));
	struct postfix_recipient to;
	bool is_local;

	if (!address) {
		host_add_target(w->plan, w->name, target);
		return false;
	}
	to = split_recipient(w->plan, address);
	is_local = g_hash_table_contains(w->host->local, to.domain);
	if (strcmp(address, r->address) == 0 || (is_local_alias && is_local && strcmp(to.local, r->local) == 0))
		return true;
	if (is_local_alias && is_local && skips_virtual_alias(w, r, &to)) {
		if (may_follow(w, address))
			route_transport(w, &to);
		return false;
	}
	if (target[0] == '@' && strchr(r->local, '*'))
		host_add_target(w->plan, w->name, host_text(w->plan, "*%s", target));
	else if (!is_local || to.is_user ||
		 (g_hash_table_contains(w->plan->domains.by_name, to.domain) && !postfix_account(w->host, to.local)))
		host_add_target(w->plan, w->name, g_ascii_strcasecmp(target, address) == 0 ? target : address);
	else if (may_follow(w, address))
		route_virtual(w, &to);
	return false;
}

/* The owner of a list can often write its file, so a link must not lead out of the directory. */
static char *read_include(struct postfix_walk *w, const char *name)
{
	struct host_plan *p = w->plan;
	const char *path = host_rooted_path(p, w->host->conf.root, name);
	const char *directory = host_text(p, "%.*s/", (int)(strrchr(path, '/') - path), path);
	char *text;

	if (!may_follow(w, path))
		return NULL;
	text = host_read(p, host_real_path(p, directory), path);
	if (!text)
		host_omit(p, w->name, "the targets in %s, which cannot be read", path);
	return host_unfold(text);
}

/* Cuts the next target off a list in which "Ada King <ada@example.org>" and "ada (Ada King)" may occur. */
static const char *next_target(char **rest)
{
	while (*rest) {
		*rest += strspn(*rest, POSTFIX_SEPARATORS);
		if (**rest == '(') {
			(void)host_cut(rest, ")");
		} else if (g_str_has_prefix(*rest, INCLUDE) || (*rest)[**rest == '"'] == '|') {
			return host_next_item(rest, ",\n");
		} else if (**rest != '#' && (*rest)[strcspn(*rest, "<,@\n")] == '<') {
			(void)host_cut(rest, "<");
			return host_cut(rest, ">");
		} else {
			break;
		}
	}
	return host_next_item(rest, POSTFIX_SEPARATORS);
}

/* Returns true if the recipient is among its own targets, and so goes on to the next stage. */
static bool follow_list(struct postfix_walk *w, const struct postfix_recipient *r, char *list, bool is_local_alias)
{
	const char *target;
	bool goes_on = false;

	while ((target = next_target(&list)))
		if (target[0] == '#') {
			host_omit(w->plan, w->name, "the rest of the line from %s, which looks like a comment", target);
			(void)host_cut(&list, "\n");
		} else if (is_local_alias && g_str_has_prefix(target, INCLUDE)) {
			target += strlen(INCLUDE);
			goes_on |= follow_list(w, r, read_include(w, target + strspn(target, " \t")), true);
		} else {
			goes_on |= follow_target(w, r, target, is_local_alias);
		}
	return goes_on;
}

static bool follow_entry(struct postfix_walk *w, const struct postfix_recipient *r, struct postfix_entry *e,
			 bool is_local_alias)
{
	e->is_used = true;
	return follow_list(w, r, host_text(w->plan, "%s", e->value), is_local_alias);
}

static void use_entry(struct postfix_walk *w, struct postfix_entry *e, const char *target)
{
	e->is_used = true;
	host_add_target(w->plan, w->name, target);
}

/* Posthorn's reply has its own status codes. */
static const char *refusal_with(struct host_plan *p, const char *text)
{
	text += strspn(text, " \t");
	return host_text(p, ":refuse:%s",
			 text + (host_matches(text, "5.[0-9].* 5[0-9][0-9]*") ? strspn(text, G_CSET_DIGITS ". ") : 0));
}

/* Delivery. -------------------------------------------------------------------------------------------------------- */

static void deliver_to_account(struct postfix_walk *w, const char *user)
{
	const struct postfix_recipient to = split_recipient(w->plan, user);

	if (strcmp(user, w->name) != 0 && is_virtual_alias(w, &to))
		g_hash_table_insert(w->host->bypasses, host_text(w->plan, "%s %s", w->name, user), (char *)user);
	if (strcmp(to.local, to.base) != 0)
		host_omit(w->plan, user, "Postfix's reading of this name as a subaddress of %s", to.base);
	host_add_target(w->plan, w->name, user);
}

static void deliver_local(struct postfix_walk *w, const struct postfix_recipient *r)
{
	struct postfix_host *h = w->host;
	const struct host_user *account = postfix_account(h, r->local), *base = postfix_account(h, r->base);
	struct postfix_entry *e = find_entry(w, POSTFIX_ALIASES, r);
	const bool has_forwarder = !r->is_user && account && strcmp(account->name, w->name) != 0 &&
				   g_hash_table_contains(h->local, h->domain); /* from the same entry */

	if (e && !has_forwarder && !follow_entry(w, r, e, true))
		return;
	if (r->is_user || account)
		deliver_to_account(w, r->is_user ? r->address : account->name);
	else if (base)
		host_add_target(w->plan, w->name, host_text(w->plan, "%s@%s", r->local, h->domain));
	else if (h->luser_relay && strcmp(r->local, "*") == 0)
		(void)follow_target(w, r, h->luser_relay, false);
	else if (!strchr(r->local, '*'))
		host_omit(w->plan, w->name, "delivery to the local account %s, which is not among the users", r->local);
}

static void deliver_virtual(struct postfix_walk *w, const struct postfix_recipient *r)
{
	const struct postfix_host *h = w->host;
	const struct postfix_maps *maps = &h->maps[POSTFIX_MAILBOXES];
	const bool is_hosted = g_hash_table_contains(h->hosted, r->domain);
	struct postfix_entry *e = is_hosted ? find_entry(w, POSTFIX_MAILBOXES, r) : NULL;
	const char *owner = e && h->owners ? g_hash_table_lookup(h->owners, e->value) : NULL;

	if (owner || (e && r->is_user && !h->owners))
		use_entry(w, e, owner ? owner : r->address);
	else if (r->is_user)
		host_add_target(w->plan, w->name, r->address);
	if (r->is_user && is_hosted && !e && maps->tables->len > 0 && !maps->is_partial)
		host_omit(w->plan, r->address, "the refusal of mail for this user, who is not in virtual_mailbox_maps");
}

static void route_transport(struct postfix_walk *w, const struct postfix_recipient *r)
{
	struct postfix_entry *moved = find_entry(w, POSTFIX_RELOCATED, r), *e = find_entry(w, POSTFIX_TRANSPORT, r);

	if (e && (strcmp(e->value, ":") == 0 || postfix_is_dovecot(&w->host->conf, e->value)))
		e->is_used |= r->is_user;
	if (moved)
		use_entry(w, moved, host_text(w->plan, ":refuse:User has moved to %s", moved->value));
	else if (e && host_matches(e->value, "discard discard:*"))
		use_entry(w, e, ":discard");
	else if (e && g_str_has_prefix(e->value, "error:") && !host_matches(e->value, "error:4* error:?4*"))
		use_entry(w, e, refusal_with(w->plan, e->value + strlen("error:")));
	else if (g_hash_table_contains(w->host->local, r->domain))
		deliver_local(w, r);
	else
		deliver_virtual(w, r);
}

/* Rewriting. ------------------------------------------------------------------------------------------------------- */

static void omit_redirection(struct postfix_walk *w, const struct postfix_recipient *r, const struct postfix_entry *e)
{
	if (g_strcmp0(qualify(w, r, e->value), r->address) != 0)
		host_omit(w->plan, r->address, "the redirection to %s by the entry %s; the user now gets this mail",
			  e->value, e->key);
}

static void route_virtual(struct postfix_walk *w, const struct postfix_recipient *r)
{
	const struct postfix_host *h = w->host;
	struct postfix_entry *e = find_entry(w, POSTFIX_VIRTUAL, r);

	if (e && r->is_user && !names_recipient(e, r))
		omit_redirection(w, r, e);
	else if (e && !follow_entry(w, r, e, false))
		return;
	if (!e && r->is_user && h->has_main_cf && !g_hash_table_contains(h->hosted, r->domain) &&
	    !g_hash_table_contains(h->local, r->domain))
		host_omit(w->plan, r->domain,
			  "the routing of users without a virtual alias, who now get their mail: the "
			  "domain was not found in mydestination or virtual_mailbox_domains");
	route_transport(w, r);
	if (e && names_recipient(e, r) && !g_hash_table_contains(w->plan->aliases.by_name, w->name))
		e->is_used = false; /* it leads to a mailbox that no user has */
}

/* An access rule may spare some clients, so it is carried over only for an address that has no other use. */
static bool is_blocked(struct postfix_walk *w, const struct postfix_recipient *r)
{
	struct postfix_entry *e = find_entry(w, POSTFIX_ACCESS, r);
	const char *action;
	char *text;

	if (!names_recipient(e, r) || r->is_user || strcmp(r->local, "*") == 0)
		return false;
	for (enum postfix_stage stage = POSTFIX_ACCESS + 1; stage < POSTFIX_STAGES; stage++)
		if (names_recipient(find_entry(w, stage, r), r))
			return false;
	text = host_text(w->plan, "%s", e->value);
	action = host_cut(&text, " \t");
	if (g_ascii_strcasecmp(action, "DISCARD") == 0)
		use_entry(w, e, ":discard");
	else if (g_ascii_strcasecmp(action, "REJECT") == 0 || (text && host_matches(action, "5[0-9][0-9]")))
		use_entry(w, e, refusal_with(w->plan, host_cut(&text, "")));
	return e->is_used;
}

/* A user's canonical address usually leads back to the user, so forwarding there would loop. */
static bool is_rewritten(struct postfix_walk *w, enum postfix_stage stage, const struct postfix_recipient *r)
{
	struct postfix_entry *e = find_entry(w, stage, r);

	if (e && r->is_user)
		omit_redirection(w, r, e);
	return e && !r->is_user && !follow_entry(w, r, e, false);
}

void postfix_route(struct postfix_host *h, const char *name)
{
	struct postfix_walk w = { h, h->plan, name, g_hash_table_new(g_str_hash, g_str_equal) };
	const struct postfix_recipient r = split_recipient(h->plan, name);

	if (!is_blocked(&w, &r) && !is_rewritten(&w, POSTFIX_RECIPIENT_CANONICAL, &r) &&
	    !is_rewritten(&w, POSTFIX_CANONICAL, &r))
		route_virtual(&w, &r);
	g_hash_table_unref(w.seen);
}
