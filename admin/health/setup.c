/* admin/health/setup.c - health checks of what a node needs before users can read and send mail with it. */
#include "admin/commands/users/next_steps.h"
#include "admin/health/checks.h"
#include "conf/conf.h"
#include "lib/base/limits.h"
#include "lib/base/units.h"
#include "services/dns/dns_check.h"

#include "lib/base/banned.h"

/* Returns the host's parent domain: example.org for mail.example.org. */
static const char *likely_domain(const struct node_host *host)
{
	const char *dot = strchr(host->name, '.');

	return dot && strchr(dot + 1, '.') ? dot + 1 : host->name;
}

static void check_postmaster(struct health *h, struct view domain)
{
	char address[sizeof("postmaster@") + SMTP_DOMAIN_MAX];
	struct directory_targets targets;
	struct failure why;
	enum fail f;

	(void)snprintf(address, sizeof(address), "postmaster@%.*s", VIEW_FMT(domain));
	if (directory_match(h->directory, view_str(address)) == DIRECTORY_MATCH_USER)
		return; /* finding out which user may scan all users */
	f = directory_resolve(h->directory, view_str(address), &h->arena, &targets, &why);
	if (f == FAIL_NONE && targets.n == 0) /* it is discarded */
		f = FAIL_NOTFOUND;
	if (f != FAIL_NONE)
		health_fix(h,
			   health_report(h, HEALTH_POSTMASTER, domain,
					 "%s is undeliverable, so nobody reads reports and notices: %s", address,
					 f == FAIL_NOTFOUND ? "its alias names no existing user" : why.text),
			   "point it at a user: %s alias add %s USER", called(), address);
}

static void check_users(struct health *h)
{
	size_t n_domains = directory_count(h->directory, DIRECTORY_DOMAINS);

	if (n_domains == 0)
		health_fix(h, health_report(h, HEALTH_NO_DOMAIN, VIEW_NONE, "there is no domain to receive mail for"),
			   "add one: %s domain add %s", called(), likely_domain(h->host));
	else if (directory_count(h->directory, DIRECTORY_USERS) == 0)
		health_fix(h, health_report(h, HEALTH_NO_USER, VIEW_NONE, "there is no user to read and send mail"),
			   "add one: %s user add you@%.*s", called(),
			   VIEW_FMT(directory_record(h->directory, DIRECTORY_DOMAINS, 0)->name));
	else
		for (size_t i = 0; i < n_domains; i++)
			check_postmaster(h, directory_record(h->directory, DIRECTORY_DOMAINS, i)->name);
}

/* If another mail server receives the mail (no `smtp` listener), that server also handles submission. */
static void check_submission(struct health *h)
{
	const struct node_host *host = h->host;

	if (next_steps_port(host, "smtp") && !next_steps_port(host, "submission") &&
	    !next_steps_port(host, "submissions"))
		health_fix(h,
			   health_report(h, HEALTH_NO_SUBMISSION, VIEW_NONE,
					 "there is no port at which mail clients can send"),
			   "put listen { submissions = {\"[::]:465\"} } into %s, and restart the node: %s",
			   host->conf_path, called_restart());
}

static void check_client_host(struct health *h)
{
	struct zone_facts facts = { 0 };
	unsigned servers = 0;
	struct failure why;

	if ((!next_steps_port(h->host, "imaps") && !next_steps_port(h->host, "imap")) ||
	    dns_check_find_hosts(h->host, &h->arena, &facts, &why) != FAIL_NONE || zone_has_shared_name(&facts))
		return;
	for (size_t i = 0; i < facts.n_hosts; i++)
		servers += facts.hosts[i].takes_mail;
	if (servers > 1)
		health_fix(h,
			   health_report(h, HEALTH_NO_CLIENT_HOST, VIEW_NONE,
					 "mail clients are given the name of one server, so they do not fail over"),
			   "choose a name that no node has, such as: %s config set client_host imap.%s", called(),
			   likely_domain(h->host));
}

/* Of two nodes with the same name, the newer should be renamed. */
static void report_namesake(struct health *h, const struct directory_node *self, const struct directory_node *other)
{
	const struct node_host *host = h->host;
	struct health_finding *f =
		health_report(h, HEALTH_NODE_NAME, view_str(node_hex(&other->id).s), "%s node is also called %s",
			      other->created > self->created ? "a newer" : "an older", host->name);

	if (other->created > self->created)
		health_fix(h, f, "give that node a name of its own: `posthorn status` there says how");
	else
		health_fix(h, f,
			   "give this node a name of its own: set `name` in %s, and restart the node: %s; if the "
			   "other is permanently lost: %s cluster remove %s",
			   host->conf_path, called_restart(), called(), node_hex(&other->id).s);
}

/* Other servers and mail clients need a node's fully qualified name. */
static void check_name(struct health *h)
{
	const struct node_host *host = h->host;
	struct directory_node self, n;

	if (!strchr(host->name, '.') && !health_is_laptop(h)) {
		health_fix(h,
			   health_report(h, HEALTH_NODE_NAME, VIEW_NONE,
					 "this node lacks a fully qualified name, such as mail.example.org"),
			   "set `name` in %s, and restart the node: %s", host->conf_path, called_restart());
		return;
	}
	if (!directory_node(h->directory, identity_id(host->identity), &self) || self.left)
		return;
	if (self.n_grants == 0 && !view_equal_nocase(self.name, view_str(host->name)))
		health_fix(h,
			   health_report(h, HEALTH_NODE_NAME, VIEW_NONE,
					 "the other nodes do not know this node's new name"),
			   "tell them: %s cluster address %s -", called(), node_hex(&self.id).s);
	for (size_t i = 0; i < directory_count(h->directory, DIRECTORY_NODES); i++)
		if (directory_node_at(h->directory, i, &n) && !n.left && !node_id_equal(&n.id, &self.id) &&
		    view_equal_nocase(n.name, view_str(host->name)))
			report_namesake(h, &self, &n);
}

/* "Trash 6m" means minutes, but may have been intended as months. */
static void check_retention(struct health *h)
{
	if (h->policy.shortest_retention_s < 3600)
		health_fix(h,
			   health_report(h, HEALTH_RETENTION_SHORT, VIEW_NONE,
					 "`expire` or `keep_deleted` removes mail after only %s",
					 units_duration(h->policy.shortest_retention_s).s),
			   "check the unit of the setting: m means minutes, and months is written out");
}

static void check_settings(struct health *h)
{
	const struct conf_lines *skipped = &h->policy.conf->skipped;

	for (const struct conf_line *l = skipped->at; l < skipped->at + skipped->n; l++) {
		struct conf_key key;
		struct failure why;
		const bool is_known = conf_key_find(l->key, &key, &why) == FAIL_NONE;
		const char *name = arena_str(&h->arena, is_known ? view_str(key.name) : l->key);
		struct health_finding *f =
			health_report(h, HEALTH_SETTING_SKIPPED, view_str(name), "the stored setting %s is skipped: %s",
				      name, arena_str(&h->arena, l->value));

		if (is_known)
			health_fix(h, f,
				   "store another value, for the cluster or for this node: %s config set %s VALUE",
				   called(), name);
		else
			health_fix(h, f, "upgrade this node; the setting is kept for the nodes that know it");
	}
}

static void check_lists(struct health *h)
{
	for (unsigned i = 0; i < h->status.n_list_faults; i++) {
		const struct node_list_fault *list = &h->status.list_faults[i];

		health_fix(h,
			   health_report(h, HEALTH_DNS_LIST, view_str(list->name),
					 "the DNS list %s %s%s, so it does not count toward spam scores", list->name,
					 list->code[0] ? "refuses this node's queries with " : "does not answer",
					 list->code),
			   "name a recursive DNS server of your own in `resolver`, check the list's terms and access "
			   "key, or remove it from `lists` in %s",
			   h->host->conf_path);
	}
}

void health_check_setup(struct health *h)
{
	check_name(h);
	check_users(h);
	check_submission(h);
	check_client_host(h);
	check_retention(h);
	check_settings(h);
	check_lists(h);
}
