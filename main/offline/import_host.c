#include "main/offline/import_host.h"

#include "import/host/cpanel.h"
#include "import/host/dovecot.h"
#include "import/host/files.h"
#include "import/host/plan_packet.h"
#include "import/report.h"
#include "mailbox/alias_rule.h"
#include "mailbox/subaddress.h"
#include "main/offline/host_reader.h"
#include "main/offline/subprocess.h"

#include "lib/base/banned.h"

#define ALIASES_PER_NOTICE 500u

/* Reading. --------------------------------------------------------------------------------------------------------- */

/* Returns the last line that is no comment: Dovecot 2.4 prints its error before the heading of its output. */
static struct view last_line(struct view output, struct view otherwise)
{
	struct view last = otherwise;

	while (output.len > 0) {
		const struct view line = view_trim(view_cut(&output, '\n'));

		if (line.len > 0 && line.at[0] != '#')
			last = line;
	}
	return last;
}

static char *run_doveconf(struct host_import *h, const char *root)
{
	const char *file = root ? host_path(h->plan, root, "etc/dovecot/dovecot.conf") : NULL;
	const int code = subprocess_run(HOST_WORDS("doveconf", "-n", file ? "-c" : NULL, file), &h->said);

	if (code == 0)
		return arena_str(&h->plan->arena, buf_view(&h->said));
	host_error(h->plan, "doveconf -n", "%.*s; save its output on the old host, and give that file",
		   VIEW_FMT(last_line(buf_view(&h->said), VIEW("it failed"))));
	return NULL;
}

struct plan_reader {
	struct host_reader reader;
	const struct command_args *args;
	char *doveconf; /* NULL for cPanel */
	bool is_dry_run;
};

static void read_confined(struct host_reader *reader, struct buf *answer)
{
	const struct plan_reader *r = (const struct plan_reader *)reader;
	const struct command_args *args = r->args;
	const char *root = args->old_host.root;
	struct host_plan *p = reader->plan;

	if (r->doveconf)
		dovecot_read(p, r->doveconf,
			     &(struct dovecot_options){ .root = root ? host_real_path(p, root) : "/",
							.passwd = args->old_host.passwd,
							.virtual_maps = args->old_host.virtual_maps,
							.domain = args->old_host.domain });
	else
		cpanel_read(p, &(struct cpanel_options){ args->words, (size_t)args->n, root, r->is_dry_run });
	host_plan_put(p, answer);
}

static GPtrArray *given_paths(struct host_plan *p, const struct command_args *args)
{
	char *tables = host_text(p, "%s", args->old_host.virtual_maps ? args->old_host.virtual_maps : ""), *table;
	const char *const others[] = { args->old_host.root, args->old_host.passwd,
				       p->scratch ? scratch_path(p->scratch) : NULL };
	GPtrArray *paths = host_list(p);

	for (int i = 0; i < args->n; i++)
		g_ptr_array_add(paths, (char *)args->words[i]);
	for (size_t i = 0; i < G_N_ELEMENTS(others); i++)
		if (others[i])
			g_ptr_array_add(paths, (char *)others[i]);
	while ((table = host_next_item(&tables, ",")))
		g_ptr_array_add(paths, table);
	return paths;
}

/* False: the plan must not be applied. */
static bool await_plan(struct host_import *h, struct plan_reader *r)
{
	struct packet_reader packet;
	struct failure why;
	struct buf answer;
	enum fail f;

	buf_init(&answer, SIZE_MAX);
	f = host_reader_run(&r->reader, &answer, &why);
	if (f == FAIL_NONE) {
		packet = (struct packet_reader){ buf_view(&answer) };
		g_ptr_array_set_size(h->plan->omissions, 0); /* the reader has inherited them */
		host_plan_take(h->plan, &packet);
		if (!packet_is_complete(&packet))
			f = fail_with(&why, FAIL_CORRUPT, HOST_MALFORMED);
	}
	buf_finish(&answer);
	if (f != FAIL_NONE)
		host_error(h->plan, "the old host", "%s", why.text);
	return f == FAIL_NONE;
}

static bool read_plan(struct host_import *h, const struct import_call *call)
{
	const struct command_args *args = call->args;
	struct plan_reader r = { .args = args, .is_dry_run = h->is_dry_run };
	const char *root = args->old_host.root;
	struct host_plan *p = h->plan;

	if (root && !host_is_directory(root)) {
		host_error(p, root, "--root needs a directory");
		return false;
	}
	if (call->command->format == MAIL_IN_DOVECOT) {
		r.doveconf = args->n == 0 ? run_doveconf(h, root)
					  : host_read_required(p, strcmp(args->words[0], "-") == 0 ? "/dev/stdin"
												   : args->words[0]);
		if (!r.doveconf)
			return false;
	} else {
		(void)!scratch_create(&p->scratch, &p->no_scratch); /* an error only if there is an archive */
	}
	h->given = given_paths(p, args);
	r.reader = (struct host_reader){ h->conf, p, "/", h->given, p->scratch, read_confined };
	host_reader_check(h->conf);
	return await_plan(h, &r);
}

/* Applying. -------------------------------------------------------------------------------------------------------- */

/* Returns the node's domains, users or aliases by the names that the plan would give them; NULL if that fails. */
static json_t *list_existing(struct host_import *h, const char *kind)
{
	json_t *listed = host_import_list(h, "this node", HOST_WORDS(kind, "list", "--json"));
	json_t *all = listed ? json_object() : NULL;

	for (void *at = json_object_iter(listed); at; at = json_object_iter_next(listed, at)) {
		const char *key = json_object_iter_key(at);
		const char *name = strchr(key, '@') ? host_address(h->plan, key) : host_domain_name(h->plan, key);

		if (name)
			(void)json_object_set(all, name, json_object_iter_value(at));
	}
	json_decref(listed);
	return all;
}

static void apply_domain(struct host_import *h, struct host_domain *d, const json_t *here)
{
	const char *const *words = d->alias_of ? HOST_WORDS("domain", "add", "--alias-of", d->alias_of, "--", d->name)
					       : HOST_WORDS("domain", "add", "--", d->name);

	if (!here) {
		d->state = host_import_change(h, d->name, words, NULL) ? "new" : "failed";
		return;
	}
	d->state = "exists";
	if (d->alias_of && !json_is_string(json_object_get(here, "alias_of")))
		host_omit(h->plan, d->name, "the forwarding to %s, as the domain exists; see `domain set --alias-of`",
			  d->alias_of);
}

static void apply_domains(struct host_import *h, const json_t *here, bool are_aliases)
{
	for (unsigned i = 0; i < h->plan->domains.items->len; i++) {
		struct host_domain *d = h->plan->domains.items->pdata[i];

		if ((d->alias_of != NULL) == are_aliases)
			apply_domain(h, d, json_object_get(here, d->name));
	}
}

/* Returns the address of the user who had this name until a rename made it an alias; otherwise `name`. */
static const char *present_name(struct host_plan *p, const char *name, const json_t *aliases, const json_t *users)
{
	const json_t *targets = json_object_get(json_object_get(aliases, name), "targets");

	for (size_t i = 0; i < json_array_size(targets); i++) {
		const char *address = host_address(p, json_string_value(json_array_get(targets, i)));
		const json_t *user = address ? json_object_get(users, address) : NULL;

		if (g_strcmp0(json_string_value(json_object_get(user, "account")), name) == 0)
			return address;
	}
	return name;
}

static void apply_users(struct host_import *h, const json_t *here, const json_t *aliases, bool shows_progress)
{
	const GPtrArray *users = h->plan->users.items;

	for (unsigned i = 0; i < users->len; i++) {
		struct host_user *u = users->pdata[i];

		u->name = present_name(h->plan, u->name, aliases, here);
		if (shows_progress)
			import_print_notice("user %u of %u: %s", i + 1, users->len, u->name);
		if (json_object_get(aliases, u->name)) {
			u->state = "failed";
			host_error(h->plan, u->name, "the user, as an alias of that name exists; see `alias remove`");
		} else {
			host_import_user(h, u, json_object_get(here, u->name));
		}
	}
}

/* A rule that needs an upgrade of other nodes is named, but is no error: an import by those nodes leaves it out too. */
static bool add_alias(struct host_import *h, const char *name, const char *const *words)
{
	struct host_omission *refusal;

	if (host_import_change(h, name, words, NULL))
		return true;
	refusal = h->plan->omissions->pdata[h->plan->omissions->len - 1];
	refusal->is_error = !strstr(refusal->reason, " needs format ");
	return false;
}

static const char *comparable_target(struct host_plan *p, const char *target)
{
	const char *address = host_address(p, target);

	return address ? address : target;
}

static void apply_alias(struct host_import *h, struct host_alias *a, const json_t *here)
{
	const json_t *targets = json_object_get(here, "targets");
	const char *const head[] = { "alias", "add", "--", a->name };
	const char **words = mem_array(G_N_ELEMENTS(head) + a->targets->len + 1, sizeof(words[0]));
	GHashTable *known = host_map(h->plan);
	size_t n = G_N_ELEMENTS(head);

	memcpy(words, head, sizeof(head));
	for (size_t i = 0; i < json_array_size(targets); i++)
		g_hash_table_add(known,
				 (char *)comparable_target(h->plan, json_string_value(json_array_get(targets, i))));
	for (unsigned i = 0; i < a->targets->len; i++)
		if (!g_hash_table_contains(known, comparable_target(h->plan, a->targets->pdata[i])))
			words[n++] = a->targets->pdata[i];
	if (n == G_N_ELEMENTS(head))
		a->state = "exists";
	else
		a->state = add_alias(h, a->name, words) ? "new" : "failed";
	mem_free(words);
}

static void follow_renames(struct host_plan *p, GPtrArray *targets, const json_t *aliases, const json_t *users)
{
	for (unsigned i = 0; i < targets->len; i++)
		targets->pdata[i] = (char *)present_name(p, targets->pdata[i], aliases, users);
}

static unsigned count_errors(const struct host_plan *p)
{
	unsigned errors = 0;

	for (unsigned i = 0; i < p->omissions->len; i++)
		errors += ((const struct host_omission *)p->omissions->pdata[i])->is_error;
	return errors;
}

/* True if the old host refuses or discards mail, and the existing alias does something else. */
static bool is_overruled(const struct host_alias *a, const json_t *here)
{
	const char *target = json_string_value(json_array_get(json_object_get(here, "targets"), 0));
	const enum alias_action planned = alias_action_of(view_str(a->targets->pdata[0]));

	return target && planned != ALIAS_DELIVERS && alias_action_of(view_str(target)) != planned;
}

static bool discards(const json_t *alias)
{
	const char *target = json_string_value(json_array_get(json_object_get(alias, "targets"), 0));

	return target && alias_action_of(view_str(target)) == ALIAS_DISCARDS;
}

/* Also removes the alias from `here`. */
static void remove_discard(struct host_import *h, json_t *here, const char *name)
{
	if (!host_import_change(h, name, HOST_WORDS("alias", "remove", "--", name), NULL))
		return;
	host_omit(h->plan, name, "the existing rule :discard, which is removed as it could swallow mail");
	(void)json_object_del(here, name);
}

/* True if this run would not make the alias discard, whatever an earlier run has done. */
static bool must_not_discard(const struct host_plan *p, const struct host_alias *a)
{
	return alias_action_of(view_str(a->targets->pdata[0])) == ALIAS_REFUSES ||
	       (host_is_wildcard_discard(a) && count_errors(p) > 0);
}

/* True if the error is about a user or an alias that the node does not have. */
static bool is_missing(const struct host_plan *p, const char *name, const json_t *aliases, const json_t *users)
{
	const struct host_user *u = g_hash_table_lookup(p->users.by_name, name);

	if (u)
		return strcmp(u->state, "failed") == 0;
	return !json_object_get(users, name) && !json_object_get(aliases, name);
}

static gboolean is_matched_by(const void *address, const void *rule)
{
	return g_pattern_match_simple(rule, address);
}

/* The plan need not have these rules: the old host may have dropped them, or the administrator has added them. */
static void remove_discards_of_missing(struct host_import *h, json_t *here, const json_t *users)
{
	GPtrArray *missing = host_list(h->plan);
	const char *rule;
	json_t *alias;
	void *next;

	for (unsigned i = 0; i < h->plan->omissions->len; i++) {
		const struct host_omission *o = h->plan->omissions->pdata[i];
		const char *name = o->is_error ? host_address(h->plan, o->what) : NULL;

		if (name && is_missing(h->plan, name, here, users))
			g_ptr_array_add(missing, (char *)name);
	}
	json_object_foreach_safe(here, next, rule, alias)
		if (discards(alias) && g_ptr_array_find_with_equal_func(missing, rule, is_matched_by, NULL))
			remove_discard(h, here, host_text(h->plan, "%s", rule));
}

static void apply_aliases(struct host_import *h, json_t *here, const json_t *users, bool shows_progress)
{
	for (unsigned i = 0; i < h->plan->aliases.items->len; i++) {
		struct host_alias *a = h->plan->aliases.items->pdata[i];

		if (shows_progress && (i + 1) % ALIASES_PER_NOTICE == 0)
			import_print_notice("alias %u of %u", i + 1, h->plan->aliases.items->len);
		if (discards(json_object_get(here, a->name)) && must_not_discard(h->plan, a))
			remove_discard(h, here, a->name);
		if (json_object_get(users, a->name)) {
			a->state = "failed";
			host_error(h->plan, a->name,
				   "the alias, as a user of that name exists; forward with a Sieve script");
		} else if (is_overruled(a, json_object_get(here, a->name))) {
			a->state = "exists";
			host_omit(h->plan, a->name, "the rule %s, as the alias exists with other targets",
				  (char *)a->targets->pdata[0]);
		} else if (host_is_wildcard_discard(a) && !json_object_get(here, a->name) &&
			   count_errors(h->plan) > 0) {
			a->state = "failed";
			host_omit(h->plan, a->name,
				  "the rule :discard, which could swallow mail for what has failed; "
				  "correct the errors, and import again");
		} else {
			follow_renames(h->plan, a->targets, here, users);
			apply_alias(h, a, json_object_get(here, a->name));
		}
	}
}

static bool has_other_users(const struct host_plan *p, json_t *users)
{
	for (void *at = json_object_iter(users); at; at = json_object_iter_next(users, at))
		if (!g_hash_table_contains(p->users.by_name, json_object_iter_key(at)))
			return true;
	return false;
}

static bool has_all(const char *delimiters, const char *wanted)
{
	return !wanted[strspn(wanted, delimiters)];
}

/* Returns "", with an error, if the node does not answer. */
static const char *get_setting(struct host_import *h, const char *key)
{
	char *line, *value;

	if (!host_import_ask(h, key, HOST_WORDS("config", "get", key), NULL))
		return "";
	line = arena_str(&h->plan->arena, last_line(buf_view(&h->said), VIEW("")));
	value = host_next_item(&line, ""); /* a single hyphen is printed in quotes */
	return value ? value : "";
}

/* Only the default is replaced, and users who were here before keep their '+'. */
static void apply_delimiters(struct host_import *h, json_t *users)
{
	static const char key[] = "recipient_delimiter";
	struct host_plan *p = h->plan;
	const char *old = p->delimiters, *here = old ? get_setting(h, key) : "";

	if (!old)
		return;
	if (strcmp(here, "+") == 0 && !has_all(here, old) && has_all(SUBADDRESS_DELIMITERS, old)) {
		const char *value = !strchr(old, '+') && has_other_users(p, users) ? host_text(p, "+%s", old) : old;

		if (host_import_change(h, key, HOST_WORDS("config", "set", "--", key, value), NULL))
			here = h->new_delimiters = h->is_dry_run ? value : get_setting(h, key); /* the file wins */
	}
	if (old[0] ? !has_all(here, old) || !has_all(old, here) : strcmp(here, "off") != 0)
		host_omit(p, key, "the old host has %s, and this node %s; see `config set`", old[0] ? old : "none",
			  here);
}

static void omit_short_logins(struct host_plan *p, json_t *domains)
{
	size_t n = 0;

	for (void *at = json_object_iter(domains); at; at = json_object_iter_next(domains, at))
		n += !json_is_string(json_object_get(json_object_iter_value(at), "alias_of"));
	for (unsigned i = 0; i < p->domains.items->len; i++) {
		const struct host_domain *d = p->domains.items->pdata[i];

		n += !d->alias_of && !json_object_get(domains, d->name);
	}
	if (p->short_logins && n > 1)
		host_omit(p, p->short_logins,
			  "logins without a domain; with several domains, users give their full address");
}

/* False: the node cannot be reached. */
static bool apply_plan(struct host_import *h, bool shows_progress)
{
	json_t *domains = list_existing(h, "domain");
	json_t *users = domains ? list_existing(h, "user") : NULL;
	json_t *aliases = users ? list_existing(h, "alias") : NULL;
	const bool is_reached = aliases != NULL;

	if (is_reached) {
		apply_delimiters(h, users);
		omit_short_logins(h->plan, domains);
		apply_domains(h, domains, false);
		apply_domains(h, domains, true);
		apply_users(h, users, aliases, shows_progress);
		apply_aliases(h, aliases, users, shows_progress);
		remove_discards_of_missing(h, aliases, users);
	}
	json_decref(aliases);
	json_decref(users);
	json_decref(domains);
	return is_reached;
}

static int report(const struct host_import *h, bool as_json)
{
	const unsigned errors = count_errors(h->plan);

	if (as_json)
		host_import_print_json(h);
	else
		host_import_print(h);
	(void)fflush(stdout);
	if (errors > 0)
		import_print_notice("the import %s incomplete: %u error%s", h->is_dry_run ? "would be" : "is", errors,
				    errors == 1 ? "" : "s");
	return errors > 0 && !h->is_dry_run ? COMMAND_FAILED : COMMAND_DONE;
}

static int give_up(const struct host_plan *p)
{
	for (unsigned i = 0; i < p->omissions->len; i++) {
		const struct host_omission *o = p->omissions->pdata[i];

		import_print_notice("%s: %s%s", o->what, o->is_error ? "" : "not carried over: ", o->reason);
	}
	import_print_notice("nothing was imported");
	return COMMAND_FAILED;
}

int import_host_run(const struct import_call *call, const struct conf *conf)
{
	const bool as_json = call->args->given[OPTION_JSON];
	struct host_plan plan;
	struct host_import h = { .plan = &plan, .conf = conf, .is_dry_run = call->args->given[OPTION_DRY_RUN] };
	int code;

	host_plan_init(&plan);
	buf_init(&h.said, SIZE_MAX);
	if (!as_json && call->args->n > 0)
		import_print_notice("reading %s%s", call->args->words[0], call->args->n > 1 ? " and more" : "");
	(void)!scratch_create(&h.spool, NULL); /* a reader that needs it reports its lack */
	if (host_import_start_launcher(&h) && read_plan(&h, call) && plan.domains.items->len > 0 &&
	    apply_plan(&h, !as_json && !h.is_dry_run))
		code = report(&h, as_json);
	else
		code = give_up(&plan);
	host_launcher_stop(&h.launcher);
	buf_finish(&h.said);
	host_plan_finish(&plan);
	scratch_destroy(&h.spool); /* last, because the launcher and the other remover have inherited its pipe */
	return code;
}

COMMAND(import_cpanel, "import cpanel", HELP_IMPORT, NO_HOLDER,
	.words = "PATH…", .least = 1, .most = IDS_MAX,
	.options = TAKES(OPTION_HOST_ROOT, OPTION_DRY_RUN, OPTION_JSON),
	.cli = CLI_IMPORT, .format = MAIL_IN_CPANEL,
	.summary = "import a whole cPanel host, or its backups",
	.details = "PATH is /home, one home directory, or a backup such as cpmove-USER.tar.gz.\n"
		   "Imports domains, users with their passwords and quotas, forwarders, Sieve\n"
		   "scripts and mail, and names what is not carried over.  Run it again to import\n"
		   "what is new.  Exits with 1 if a user, a password or mail was not imported.");

COMMAND(import_dovecot, "import dovecot", HELP_IMPORT, NO_HOLDER,
	.words = "[FILE]", .most = 1,
	.options = TAKES(OPTION_HOST_PASSWD, OPTION_HOST_VIRTUAL, OPTION_HOST_DOMAIN, OPTION_HOST_ROOT, OPTION_DRY_RUN,
			 OPTION_JSON),
	.cli = CLI_IMPORT, .format = MAIL_IN_DOVECOT,
	.summary = "import a whole Dovecot and Postfix host",
	.details = "FILE is the output of doveconf -n, which is run if you give none.  Imports\n"
		   "domains, the users of passwd-files with their passwords and quotas, virtual\n"
		   "aliases, Sieve scripts and mail, and names what is not carried over.  Run it\n"
		   "again to import what is new.  Exits with 1 if a user, a password or mail was not\n"
		   "imported.");
