/* admin/backup/command_recovery.c - `recovery status` and `recovery finish`: what remains after `setup --recover`.
 *
 * This is the only place that decides what is done; the console shows the JSON.  A step has items, and is done when
 * all of them are.  Where a health check knows the answer, its finding is the item. */
#include <netinet/in.h>
#include <stdarg.h>
#include <unistd.h>

#include "admin/backup/recovery.h"
#include "admin/backup/state.h"
#include "admin/health/checks.h"
#include "conf/conf.h"
#include "lib/base/json_get.h"
#include "lib/dnscheck/address.h"
#include "lib/net/network_watch.h"
#include "mailbox/users/suspension.h"
#include "mailbox/users/web_login.h"
#include "replicate/cluster/abilities.h"
#include "replicate/cluster/user_address.h"
#include "services/dns/dns_check.h"

#include "lib/base/banned.h"

struct recovery_review {
	struct health health;
	const json_t *recovery;
	json_t *items; /* of the step that is being reviewed */
};

/* Items. ----------------------------------------------------------------------------------------------------------- */

static __attribute__((format(printf, 2, 3))) const char *sentence(struct recovery_review *r, const char *fmt, ...)
{
	char text[2 * FAILURE_TEXT_MAX];
	va_list args;

	va_start(args, fmt);
	(void)vsnprintf(text, sizeof(text), fmt, args);
	va_end(args);
	return arena_str(&r->health.arena, view_str(text));
}

/* An item without a fix is done. */
static void add_item(struct recovery_review *r, const char *subject, const char *text, const char *fix)
{
	(void)json_array_append_new(r->items,
				    json_pack("{s:o, s:b, s:o, s:o}", "subject", json_make_optional(view_str(subject)),
					      "done", !fix, "text", json_make_text(view_str(text)), "fix",
					      json_make_optional(view_str(fix ? fix : ""))));
}

/* Adds this node's findings of a check. */
static void add_findings(struct recovery_review *r, enum health_check check)
{
	for (const struct health_finding *f = r->health.at; f < r->health.at + r->health.n; f++)
		if (f->check == check)
			add_item(r, f->subject, f->problem, f->fix);
}

/* DNS.  The health checks accept any address for a server's name, also that of the lost host. ---------------------- */

static bool is_own_address(struct view address)
{
	struct sockaddr_storage any = { .ss_family = address.len == 4 ? AF_INET : AF_INET6 };

	if (any.ss_family == AF_INET)
		memcpy(&((struct sockaddr_in *)&any)->sin_addr, address.at, address.len);
	else
		memcpy(&((struct sockaddr_in6 *)&any)->sin6_addr, address.at, address.len);
	return !network_address_is_absent(&any);
}

static bool is_hidden(const struct recovery_review *r)
{
	struct node_host *host = r->health.host;

	return abilities_are_hidden(ability_table_get(host->abilities, identity_id(host->identity)));
}

static bool is_of_other_server(const struct dns_source *resolver, const struct zone_facts *facts, struct view address,
			       struct arena *arena)
{
	for (const struct zone_host *h = facts->hosts; h < facts->hosts + facts->n_hosts; h++) {
		struct zone_addresses theirs;

		if (view_equal(h->name, facts->self))
			continue;
		zone_addresses_find(resolver, h->name, arena, &theirs);
		if (zone_addresses_have(&theirs, address))
			return true;
	}
	return false;
}

static void add_unchecked_name(struct recovery_review *r, const char *name)
{
	add_item(r, name, sentence(r, "the address of %s has not been checked yet", name),
		 "make sure that its A and AAAA records lead to this host");
}

static void review_name(struct recovery_review *r, const struct dns_source *resolver, const struct zone_facts *facts,
			const char *name)
{
	const bool has_public_address = facts->address.len > 0 && !zone_address_is_private(facts->address);
	const bool is_shared = strcmp(name, r->health.host->name) != 0;
	struct arena *arena = &r->health.arena;
	struct zone_addresses found;

	zone_addresses_find(resolver, view_str(name), arena, &found);
	if (found.silent)
		add_unchecked_name(r, name);
	for (size_t i = 0; i < found.n; i++) {
		const char *address = arena_str(arena, zone_address_text(found.at[i], arena));

		if (is_own_address(found.at[i]))
			add_item(r, name, sentence(r, "%s leads to this host, at %s", name, address), NULL);
		else if (is_shared && is_of_other_server(resolver, facts, found.at[i], arena))
			continue;
		else if (has_public_address)
			add_item(r, name, sentence(r, "%s leads to %s, which is not this host", name, address),
				 sentence(r, "change that record to this host's address, such as %.*s",
					  VIEW_FMT(zone_address_text(facts->address, arena))));
		else
			add_item(r, name, sentence(r, "%s leads to %s, which this host does not have", name, address),
				 "change that record, unless it is this host's public address behind NAT");
	}
}

static enum fail review_names(void *review, const struct dns_source *resolver, const struct zone_facts *facts,
			      struct failure *why)
{
	struct recovery_review *r = review;
	const char *own = r->health.host->name, *shared = r->health.policy.conf->client_host;

	(void)why;
	review_name(r, resolver, facts, own);
	if (shared && strcmp(shared, own) != 0)
		review_name(r, resolver, facts, shared);
	return FAIL_NONE;
}

static bool are_all_done(const json_t *list)
{
	const json_t *each;
	bool is_done = true;
	size_t i;

	json_array_foreach(list, i, each)
		is_done &= json_get_bool(each, "done");
	return is_done;
}

/* While a name leads to the lost host, the other findings would advise records beside the old ones. */
static void review_dns(struct recovery_review *r)
{
	struct health *h = &r->health;
	const bool is_announced =
		h->host->n_services > 0 && directory_count(h->directory, DIRECTORY_DOMAINS) > 0 && !is_hidden(r);

	if (is_announced && !health_is_ignored(&h->policy, HEALTH_DNS)) {
		const char *domain = arena_str(&h->arena, directory_record(h->directory, DIRECTORY_DOMAINS, 0)->name);
		struct failure why;

		if (dns_check_with_facts(h->host, h->cancel, domain, &h->arena, review_names, r, &why) != FAIL_NONE)
			add_unchecked_name(r, h->host->name);
	}
	if (!are_all_done(r->items))
		return;
	add_findings(r, HEALTH_DNS_UNKNOWN);
	add_findings(r, HEALTH_DNS);
	add_findings(r, HEALTH_DNS_SOURCE);
	add_findings(r, HEALTH_DNS_PUBLISH);
}

/* The other steps. ------------------------------------------------------------------------------------------------- */

static void review_certificate(struct recovery_review *r)
{
	for (enum health_check c = HEALTH_CERTIFICATE_EXPIRING; c <= HEALTH_CERTIFICATE_SELF_SIGNED; c++)
		add_findings(r, c);
}

static void review_files(struct recovery_review *r)
{
	const struct conf *c = r->health.policy.conf;
	const struct {
		const char *key, *path;
	} files[] = {
		{ "tls.acme_authority", c->acme_authority }, { "tls.acme_eab_key", c->acme_eab_key },
		{ "oauth.secret", c->oauth_secret },         { "oauth.ca", c->oauth_ca },
		{ "ldap.secret", c->ldap.secret },           { "ldap.ca", c->ldap.ca },
	};

	for (size_t i = 0; i < sizeof(files) / sizeof(files[0]); i++)
		if (files[i].path && access(files[i].path, F_OK) != 0)
			add_item(r, files[i].path,
				 sentence(r, "the file %s of the setting %s is missing", files[i].path, files[i].key),
				 sentence(r, "put it back, and restart the node: %s", called_restart()));
}

static bool is_other_server(const struct recovery_review *r, const struct peer_status *p)
{
	struct directory_node n;

	return directory_node(r->health.directory, &p->id, &n) && directory_node_is_server(&n);
}

static void review_servers(struct recovery_review *r)
{
	for (const struct peer_status *p = r->health.peers; p < r->health.peers + r->health.n_peers; p++) {
		if (!is_other_server(r, p))
			continue;
		if (p->connected)
			add_item(r, p->name, sentence(r, "%s is connected", p->name), NULL);
		else
			add_item(
				r, p->name, sentence(r, "%s is not connected (%s)", p->name, p->state),
				sentence(
					r,
					"start it, or recover it too, on another host: posthorn setup --recover TARGET "
					"--name %s; or, if it is not to return: %s cluster remove %s",
					p->name, called(), node_hex(&p->id).s));
	}
}

static void review_laptops(struct recovery_review *r)
{
	const struct health *h = &r->health;

	for (const struct peer_status *p = h->peers; p < h->peers + h->n_peers; p++) {
		if (is_other_server(r, p))
			continue;
		if (recovery_return_time(r->recovery, p, h->now_s) > 0)
			add_item(r, p->name, sentence(r, "%s has returned, and handed in its changes", p->name), NULL);
		else if (p->postponed[0])
			add_item(r, p->name, sentence(r, "the changes of %s wait for the other servers", p->name),
				 "recover or remove those first");
		else if (p->connected)
			add_item(r, p->name, sentence(r, "%s is handing in its changes", p->name), "keep it connected");
		else if (is_hidden(r))
			add_item(r, p->name, sentence(r, "%s hands in its changes at the other servers", p->name),
				 NULL);
		else
			add_item(r, p->name, sentence(r, "%s has not returned yet, and may have newer mail", p->name),
				 sentence(r, "connect it to a network; or, if it is lost: %s cluster remove %s",
					  called(), node_hex(&p->id).s));
	}
	add_findings(r, HEALTH_MAIL_MISSING); /* a thin laptop may have listed a message without its body */
	add_findings(r, HEALTH_MAIL_INCOMPLETE);
}

/* Old mail is held only once no other server can be expected to tell whether it was sent (queue/outbound/scanner.c). */
static void review_queue(struct recovery_review *r)
{
	const struct health *h = &r->health;

	add_findings(r, HEALTH_QUEUE_HELD);
	if (h->queue_age_s > 0 && h->now_s - h->queue_age_s < json_get_number(r->recovery, "time"))
		add_item(r, "", "mail from before the recovery is queued, and may have been sent already",
			 sentence(r, "unless another server can tell, it is held within 10 minutes; see: %s queue list",
				  called()));
}

static void review_backups(struct recovery_review *r)
{
	struct backups b;
	struct failure why;

	if (backups_read(r->health.host, &b, &why) != FAIL_NONE)
		add_findings(r, HEALTH_BACKUP_NONE);
	else if (b.good < json_get_number(r->recovery, "time"))
		add_item(r, "", sentence(r, "no backup has been made in %s since the recovery", b.place.address),
			 sentence(r, "make one now, which shows what fails: %s backup run", called()));
	add_findings(r, HEALTH_BACKUP_FAILED);
	backups_finish(&b);
}

/* The list. -------------------------------------------------------------------------------------------------------- */

static const struct {
	const char *name, *title;
	void (*review)(struct recovery_review *r);
} steps[] = {
	{ "dns", "Publish the DNS records", review_dns },
	{ "certificate", "Get a trusted certificate", review_certificate },
	{ "files", "Put back missing files", review_files },
	{ "servers", "Recover or remove the other servers", review_servers },
	{ "laptops", "Let the laptops return", review_laptops },
	{ "queue", "Decide on held mail", review_queue },
	{ "backup", "Make a backup", review_backups },
};

/* Returns the address of a user who can log in to the console, or null. */
static json_t *find_administrator(const struct health *h)
{
	for (size_t i = 0; i < directory_count(h->directory, DIRECTORY_USERS); i++) {
		const struct record *user = directory_record(h->directory, DIRECTORY_USERS, i);

		if (browser_is_admin(user) && !user_is_suspended(user))
			return json_make_text(view_str(user_address(h->host, user->name).s));
	}
	return json_null();
}

static json_t *review_all(struct command_ctx *ctx, const json_t *recovery)
{
	struct recovery_review r = { .recovery = recovery };
	json_t *list = json_array(), *status;

	health_gather(ctx->host, command_cancel(ctx), HEALTH_ON_DEMAND, &r.health);
	for (size_t i = 0; i < sizeof(steps) / sizeof(steps[0]); i++) {
		r.items = json_array();
		steps[i].review(&r);
		(void)json_array_append_new(list,
					    json_pack("{s:s, s:s, s:b, s:o}", "name", steps[i].name, "title",
						      steps[i].title, "done", are_all_done(r.items), "items", r.items));
	}
	status = json_pack("{s:o, s:o, s:b, s:o, s:O?, s:o}", "time", json_make_time(json_get_number(recovery, "time")),
			   "backup", json_make_time(json_get_number(recovery, "backup")), "done", are_all_done(list),
			   "steps", list, "notes", json_object_get(recovery, "notes"), "administrator",
			   find_administrator(&r.health));
	health_finish(&r.health);
	return status;
}

/* *out is NULL if there is no unfinished recovery. */
static int read_status(struct command_ctx *ctx, json_t **out)
{
	json_t *recovery = recovery_read(ctx->host->data);
	const bool is_running = ctx->host->stop != NULL;
	const int code = recovery && !is_running
				 ? command_error(ctx, "the node must be running for this; start it: %s", called_start())
				 : COMMAND_DONE;

	*out = recovery && is_running ? review_all(ctx, recovery) : NULL;
	json_decref(recovery);
	return code;
}

/* The commands. ---------------------------------------------------------------------------------------------------- */

static void print_step(struct command_ctx *ctx, const json_t *step)
{
	const json_t *item;
	size_t i;

	command_out(ctx, "%-7s %s\n", json_get_bool(step, "done") ? "done" : "to do", json_get_string(step, "title"));
	json_array_foreach(json_object_get(step, "items"), i, item) {
		command_out(ctx, "        - %s\n", json_get_string(item, "text"));
		if (!json_get_bool(item, "done"))
			command_out(ctx, "          fix: %s\n", json_get_string(item, "fix"));
	}
}

static void print_status(struct command_ctx *ctx, const json_t *status)
{
	const json_t *each;
	size_t i;

	command_out(ctx,
		    "This server was recovered from the backup of %s.  Later mail returns only from laptops and other\n"
		    "servers.  Repeat later changes of users, passwords and nodes.\n\n",
		    json_get_string(status, "backup"));
	json_array_foreach(json_object_get(status, "steps"), i, each)
		print_step(ctx, each);
	json_array_foreach(json_object_get(status, "notes"), i, each)
		command_out(ctx, "note    %s\n", json_text_of(each).at);
	if (json_get_bool(status, "done"))
		command_out(ctx, "\nAll steps are done; to close this list: %s recovery finish\n", called());
	else
		command_out(ctx, "\nTo see this list again: %s recovery status\n", called());
}

static int run_recovery_status(struct command_ctx *ctx, const struct command_args *args)
{
	json_t *status;
	const int code = read_status(ctx, &status);

	if (code != COMMAND_DONE)
		return code;
	if (args->given[OPTION_JSON])
		return command_json(ctx, json_pack("{s:o?}", "recovery", status));
	if (status)
		print_status(ctx, status);
	else
		command_out(ctx, "This node has no unfinished recovery.\n");
	json_decref(status);
	return COMMAND_DONE;
}

COMMAND(recovery_status, "recovery status", HELP_MAINTENANCE, NO_HOLDER,
	.run = run_recovery_status,
	.options = TAKES(OPTION_JSON),
	.web = { WEB_ADMINS, .is_slow = true },
	.summary = "list what remains to do after setup --recover");

static int run_recovery_finish(struct command_ctx *ctx, const struct command_args *args)
{
	struct failure why;
	json_t *status;
	int code = read_status(ctx, &status);

	if (code != COMMAND_DONE)
		return code;
	if (!status)
		command_out(ctx, "This node has no unfinished recovery.\n");
	else if (!json_get_bool(status, "done") && !args->given[OPTION_YES])
		code = command_error(
			ctx, "some steps are not done; add --yes to finish anyway, or see them: %s recovery status",
			called());
	else if (recovery_remove(ctx->host->data, &why) != FAIL_NONE)
		code = command_failed(ctx, &why);
	else
		command_out(ctx, "The recovery is finished.\n");
	json_decref(status);
	return code;
}

COMMAND(recovery_finish, "recovery finish", HELP_MAINTENANCE, NO_HOLDER,
	.run = run_recovery_finish,
	.options = TAKES(OPTION_YES),
	.web = { WEB_ADMINS, .changes = true, .is_slow = true },
	.summary = "close the list of recovery status",
	.details = "Needs --yes while steps are open.  Laptops can still return afterwards.");
