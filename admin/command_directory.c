/* admin/command_directory.c - domains, users, passwords, aliases. */
#include "admin/commands/users/alias_check.h"
#include "admin/commands/users/alias_webhooks.h"
#include "admin/commands/outbound/dns_publish.h"
#include "admin/commands/seal/seal.h"
#include "admin/command_table.h"
#include "admin/commands/users/groups.h"
#include "admin/commands/users/leave_laptops.h"
#include "admin/gradual_migration/command.h"
#include "admin/commands/users/next_steps.h"
#include "admin/paging.h"
#include "mailbox/users/archive.h"
#include "mailbox/users/full_name.h"
#include "services/credentials/password_policy.h"
#include "services/credentials/seal_account.h"
#include "admin/commands/users/reference_notes.h"
#include "admin/commands/users/sender_notes.h"
#include "lib/auth/foreign_hash.h"
#include "lib/auth/password.h"
#include "mailbox/account_ref.h"
#include "mailbox/users/domain_alias.h"
#include "mailbox/mailbox.h"
#include "mailbox/users/placement.h"
#include "mailbox/users/user_names.h"
#include "mailbox/quota.h"
#include "lib/base/user_input.h"
#include "mailbox/seal/seal.h"
#include "msgtrace/erase.h"

#include "lib/base/banned.h"

#define DERIVED_MAX 512u         /* octets of what is kept of a password */
#define TRIES       5u
#define NO_SCRAM    VIEW("-") /* no keys, also in the place of earlier ones */

enum list_key { LIST_KEY_NAME, LIST_KEY_TARGET, LIST_KEY_CREATED };

typedef void record_text(const struct directory *d, struct buf *b, const struct record *r);
typedef json_t *record_json(const struct directory *d, const struct record *r);

/* Adds the records whose line of text matches the search. */
static void select_records(struct paging *p, const struct directory *d, enum directory_table t,
			   record_text *text)
{
	struct buf line;

	buf_init(&line, SIZE_MAX);
	for (size_t i = 0; i < directory_count(d, t); i++) {
		const struct record *r = directory_record(d, t, i);
		struct paging_row row = { .item = r };

		if (p->key == LIST_KEY_CREATED)
			row.number = record_created(r);
		else
			row.text = p->key == LIST_KEY_TARGET ? record_value(r, "target") : r->name;
		buf_clear(&line);
		if (p->search.len > 0)
			text(d, &line, r);
		if (paging_matches(p, buf_view(&line)))
			paging_add(p, row);
	}
	buf_finish(&line);
}

/* Prints the records of a table, as lines or, with --json, as an array. */
static int list(struct command_ctx *ctx, const struct command_args *args, enum directory_table t,
		record_text *text, record_json *json)
{
	static const char *const keys[] = { [LIST_KEY_NAME] = "name", [LIST_KEY_TARGET] = "target",
					    [LIST_KEY_CREATED] = "created", NULL };
	const struct paging_row *page;
	struct directory *d;
	struct failure why;
	struct paging p;
	json_t *array;
	int code = COMMAND_DONE;
	struct buf b;

	if (ctx->host->damage)
		return command_failed(ctx, ctx->host->damage);
	if (paging_init(&p, args, keys, &why) != FAIL_NONE)
		return command_refused(ctx, &why);
	d = ctx->host->directory(ctx->host);
	select_records(&p, d, t, text);
	array = json_array();
	buf_init(&b, SIZE_MAX);
	for (size_t i = 0, n = paging_select(&p, &page); i < n; i++) {
		struct record *with_urls = t == DIRECTORY_ALIASES ? alias_webhooks_reveal(ctx, page[i].item) : NULL;
		const struct record *r = with_urls ? with_urls : page[i].item;

		if (args->given[OPTION_JSON])
			(void)json_array_append_new(array, json(d, r));
		else
			text(d, &b, r);
		record_unref(&with_urls);
	}
	if (args->given[OPTION_JSON])
		code = command_json(ctx, paging_json(&p, json_incref(array)));
	else
		ctx->out(ctx, buf_view(&b));
	json_decref(array);
	buf_finish(&b);
	directory_unref(&d);
	paging_finish(&p);
	return code;
}

static json_t *json_named(const struct record *r)
{
	return json_pack("{s:o, s:o}", "name", json_make_text(r->name), "created", json_make_time(record_created(r)));
}

/* Domains. --------------------------------------------------------------------------------------------------------- */

static int change_domain(struct command_ctx *ctx, enum directory_op_kind kind, const char *name, struct view alias_of)
{
	struct directory_op op = { .kind = kind, .name = view_str(name), .alias_of = alias_of };
	struct directory *before = ctx->host->directory(ctx->host);
	int code = command_change(ctx, &op);

	if (code == COMMAND_DONE)
		alias_note_domain_change(ctx, before);
	if (code == COMMAND_DONE && kind == DIRECTORY_DOMAIN_REMOVE)
		sender_note_routes(ctx, view_str(name));
	if (code == COMMAND_DONE)
		command_dns_note_domain(ctx, name, kind == DIRECTORY_DOMAIN_ADD);
	if (code == COMMAND_DONE && kind == DIRECTORY_DOMAIN_ADD && alias_of.len == 0 && directory_only_domain(before) &&
	    directory_count(before, DIRECTORY_USERS) > 0)
		command_err(ctx, "note: with two domains, users must log in with their full address\n");
	directory_unref(&before);
	return code;
}

static int run_domain_add(struct command_ctx *ctx, const struct command_args *args)
{
	struct view alias_of = VIEW_NONE;
	struct failure why;

	if (args->alias_of && alias_check_primary(args->alias_of, &alias_of, &why) != FAIL_NONE)
		return command_refused(ctx, &why);
	return change_domain(ctx, DIRECTORY_DOMAIN_ADD, args->words[0], alias_of);
}

static int run_domain_remove(struct command_ctx *ctx, const struct command_args *args)
{
	return change_domain(ctx, DIRECTORY_DOMAIN_REMOVE, args->words[0], VIEW_NONE);
}

static struct quota domain_quota(const struct record *r)
{
	struct quota limit = { QUOTA_NONE, QUOTA_NONE };

	(void)quota_line(r, QUOTA_STORAGE_KEY, &limit.octets);
	(void)quota_line(r, QUOTA_MESSAGES_KEY, &limit.messages);
	return limit;
}

/* 0: all servers. */
static unsigned domain_holders(const struct record *r)
{
	uint64_t n;

	return view_decimal(record_value(r, HOLDERS_KEY), PLACEMENT_HOLDERS_MAX, &n) ? (unsigned)n : 0;
}

/* As it is kept, and as people read it. */
static void text_domain(const struct directory *d, struct buf *b, const struct record *r)
{
	const struct quota limit = domain_quota(r);
	struct view ascii, utf8;
	struct arena arena;

	arena_init(&arena);
	printable_put(b, r->name);
	if (address_domain_forms(r->name, &arena, &ascii, &utf8) && !view_equal(r->name, utf8)) {
		buf_puts(b, " (");
		printable_put(b, utf8);
		buf_putc(b, ')');
	}
	if (domain_alias_of(r).len > 0)
		buf_printf(b, " (alias of %.*s)", VIEW_FMT(domain_alias_of(r)));
	command_put_quota(b, &limit, NULL);
	if (record_has(r, SEAL_DOMAIN_KEY, VIEW("on")))
		buf_puts(b, " (new users are sealed)");
	if (domain_holders(r) > 0)
		buf_printf(b, " (%u holder%s)", domain_holders(r), domain_holders(r) == 1 ? "" : "s");
	if (domain_archive(d, r).len > 0)
		buf_printf(b, " (all mail is copied to %.*s)", VIEW_FMT(domain_archive(d, r)));
	migration_put_domain(b, r);
	buf_putc(b, '\n');
	arena_finish(&arena);
}

static json_t *json_domain(const struct directory *d, const struct record *r)
{
	const struct quota limit = domain_quota(r);
	json_t *json = json_named(r);

	if (domain_alias_of(r).len > 0)
		(void)json_object_set_new(json, "alias_of", json_make_text(domain_alias_of(r)));
	(void)json_object_set_new(json, "quota", command_json_quota(&limit, NULL));
	(void)json_object_set_new(json, "seal", json_boolean(record_has(r, SEAL_DOMAIN_KEY, VIEW("on"))));
	if (domain_holders(r) > 0)
		(void)json_object_set_new(json, "holders", json_integer(domain_holders(r)));
	if (domain_archive(d, r).len > 0)
		(void)json_object_set_new(json, "copy_to", json_make_text(domain_archive(d, r)));
	migration_json_domain(json, r);
	return json;
}

static int run_domain_list(struct command_ctx *ctx, const struct command_args *args)
{
	return list(ctx, args, DIRECTORY_DOMAINS, text_domain, json_domain);
}

/* Users. ----------------------------------------------------------------------------------------------------------- */

/* True if the user is new, or has only an imported hash. */
static bool is_first_password(struct command_ctx *ctx, struct view name)
{
	struct directory *d = ctx->host->directory(ctx->host);
	struct directory_user user;
	bool is_first = !directory_user(d, name, &user) || view_equal(user.scram, NO_SCRAM);

	directory_unref(&d);
	return is_first;
}

/* Returns the key of the op's user, which USER_ADD has only just chosen.  The caller frees it. */
static char *key_of(struct command_ctx *ctx, const struct directory_op *op)
{
	struct directory *d = ctx->host->directory(ctx->host);
	struct directory_user user;
	char *key = mem_str(op->kind == DIRECTORY_USER_ADD && directory_user_by_address(d, op->name, &user) ? user.name : op->name);

	directory_unref(&d);
	return key;
}

/* Gives the user of `op` the password that came in, or one that is made up. */
static int change_password(struct command_ctx *ctx, const struct command_args *args, struct directory_op *op)
{
	bool make = args->given[OPTION_MAKE_PASSWORD], is_hash = args->given[OPTION_HASH_STDIN];
	bool is_first = op->kind == DIRECTORY_USER_ADD || is_first_password(ctx, op->name);
	struct buf made, argon2, scram;
	struct failure why;
	enum fail f;
	int code;

	if (args->given[OPTION_ASK])
		return command_ask(ctx, op);
	if (!make && !is_hash && password_policy_check(ctx->host, ctx->web_user.len > 0, ctx->input, &why) != FAIL_NONE)
		return command_failed(ctx, &why);
	buf_init(&made, DERIVED_MAX);
	buf_init(&argon2, DERIVED_MAX);
	buf_init(&scram, DERIVED_MAX);
	if (make)
		password_invent(ctx->host->rng, &made);
	f = is_hash ? foreign_hash_read(ctx->input, &argon2, &why)
		    : password_derive(make ? buf_view(&made) : ctx->input, ctx->host->rng, &argon2, &scram, &why);
	if (f != FAIL_NONE) {
		code = command_failed(ctx, &why);
	} else {
		op->password = buf_view(&argon2);
		op->scram = is_hash ? NO_SCRAM : buf_view(&scram);
		code = command_change(ctx, op);
	}
	if (make && code == COMMAND_DONE)
		command_out(ctx, "%.*s\n", VIEW_FMT(buf_view(&made)));
	else if (code == COMMAND_DONE && !is_hash && password_policy_is_weak(ctx->input))
		command_err(ctx, "warning: a password with fewer than %u characters is easy to guess\n",
			    PASSWORD_MIN_DEFAULT);
	if (code == COMMAND_DONE && is_first) {
		char *key = key_of(ctx, op);

		if (op->kind == DIRECTORY_USER_ADD && account_is_stored(ctx->host->store, view_str(key)))
			command_err(ctx, "This user has the mail that a removed user left under the address.\n");
		code = command_seal_new_user(ctx, key, is_hash ? VIEW_NONE : make ? buf_view(&made) : ctx->input,
					     op->kind == DIRECTORY_USER_ADD);
		mem_free(key);
	}
	password_wipe(&made);
	buf_finish(&made);
	buf_finish(&argon2);
	buf_finish(&scram);
	return code;
}

static int run_user_add(struct command_ctx *ctx, const struct command_args *args)
{
	struct directory_op op = { .kind = DIRECTORY_USER_ADD, .name = view_str(args->words[0]) };
	struct view rest = typed_trim(op.name);
	struct failure why;
	struct arena arena;
	int code;

	if (view_equal(view_cut(&rest, '@'), VIEW("*")))
		return command_error(ctx, "a user named * is not a catch-all; to create one: %s alias add "
					  "'*@DOMAIN' USER", called());
	arena_init(&arena);
	if (args->name && full_name_set(&op, view_str(args->name), &arena, &why) != FAIL_NONE)
		code = command_refused(ctx, &why);
	else
		code = change_password(ctx, args, &op);
	arena_finish(&arena);
	if (code == COMMAND_DONE && !args->given[OPTION_ASK])
		sender_note_permissions(ctx, view_str(args->words[0]));
	if (code == COMMAND_DONE && ctx->tty && !args->given[OPTION_ASK])
		next_steps_tell_user(ctx, args->words[0]);
	return code;
}

static int run_passwd(struct command_ctx *ctx, const struct command_args *args)
{
	struct directory_op op = { .kind = DIRECTORY_USER_PASSWORD, .name = view_str(args->words[0]) };

	if (args->given[OPTION_NEW_KEY] || seal_account_guards_password(ctx->host, args->words[0]))
		return command_seal_passwd(ctx, args);
	return change_password(ctx, args, &op);
}

/* Removes the user's ref: what it alone reaches goes with the next collection. */
static enum fail remove_mail(struct objstore *s, const char *ref, struct failure *why)
{
	enum fail f = FAIL_CONFLICT;

	for (unsigned i = 0; f == FAIL_CONFLICT && i < TRIES; i++) {
		const struct oid none = { 0 };
		struct change *c;
		struct oid old;

		if (!objstore_ref(s, ref, &old))
			return FAIL_NONE;
		c = change_create();
		change_move_ref(c, ref, &old, &none);
		f = objstore_commit(s, c, why);
		change_destroy(&c);
	}
	return f;
}

/* The ref of the user's mail: the words may have another case than the name that is kept, or no domain. */
static bool find_mail(struct command_ctx *ctx, const char *name, char *ref)
{
	struct directory *d = ctx->host->directory(ctx->host);
	struct directory_user user;
	bool found = directory_user(d, view_str(name), &user);

	if (found)
		home_ref_name(user.name, ref);
	directory_unref(&d);
	return found;
}

/* On a stopped node nobody holds the user's state in memory, so the ref can just go. */
static int remove_mail_here(struct command_ctx *ctx, const char *ref)
{
	struct failure why;

	return remove_mail(ctx->host->store, ref, &why) == FAIL_NONE ? COMMAND_DONE : command_failed(ctx, &why);
}

/* A stopped node cannot record a purge for its peers. */
static void note_other_copies(struct command_ctx *ctx)
{
	struct directory *d = ctx->host->directory(ctx->host);

	if (directory_members(d) > 1)
		command_err(ctx, "note: other nodes still have the mail; to erase it, repeat this command on a running node, "
				 "before you add the address again\n");
	directory_unref(&d);
}

/* On a stopped node. */
static int remove_trace_here(struct command_ctx *ctx, const char *ref)
{
	struct failure why;
	struct buf user;
	enum fail f;

	buf_init(&user, REF_NAME_MAX);
	(void)account_of_ref(ref, &user);
	f = msgtrace_erase_stopped(ctx->host->data, &(struct msgtrace_erasure){ .user = buf_view(&user) }, &why);
	buf_finish(&user);
	return f == FAIL_NONE ? COMMAND_DONE : command_failed(ctx, &why);
}

static int change_for_removal(struct command_ctx *ctx, struct directory_op *op)
{
	struct directory *before = ctx->host->directory(ctx->host);
	const int code = command_change(ctx, op);

	if (code == COMMAND_DONE)
		reference_notes_print(ctx, before, op->name, USER_REMOVED);
	directory_unref(&before);
	return code;
}

static int remove_user(struct command_ctx *ctx, const char *name, enum directory_op_kind kind)
{
	struct directory_op op = { .kind = kind, .name = view_str(name) };
	int code = alias_check_remove(ctx, &op);

	return code == COMMAND_DONE ? change_for_removal(ctx, &op) : code;
}

/* A user who never had mail may still have trace entries of refused mail.  A purge needs an account, and an account can only
 * be created while the user exists, which a first purge does.  With placement, the first purge also keeps the mail
 * from being copied to the servers that hold the accounts of removed users. */
static int remove_user_for_purge(struct command_ctx *ctx, const char *name, const char *ref)
{
	struct directory_op op = { .kind = DIRECTORY_USER_RETIRE, .name = view_str(name) };
	int code = alias_check_remove(ctx, &op);
	struct failure why;
	struct oid head;
	struct directory *d = ctx->host->directory(ctx->host);
	const bool purges_first = placement_is_used(d) || !objstore_ref(ctx->host->store, ref, &head);

	directory_unref(&d);
	if (code != COMMAND_DONE)
		return code;
	if (purges_first && command_purge_blobs(ctx, ref, NULL, 0, &why) != FAIL_NONE)
		return command_failed(ctx, &why);
	return change_for_removal(ctx, &op);
}

static int retire_removed_user(struct command_ctx *ctx, const char *name)
{
	struct directory_op op = { .kind = DIRECTORY_USER_RETIRE, .name = view_str(name) };
	struct directory *d = ctx->host->directory(ctx->host);
	const bool is_due = !user_is_retired(d, op.name);

	directory_unref(&d);
	return is_due ? change_for_removal(ctx, &op) : COMMAND_DONE;
}

static void note_unreached(struct command_ctx *ctx, const struct directory *d)
{
	struct node_host *h = ctx->host;
	struct peer_status *peers = mem_array(NODES_MAX, sizeof(peers[0]));
	const unsigned n = h->peers ? h->peers(h, peers, NODES_MAX) : 0;
	struct directory_node member;

	for (const struct peer_status *p = peers; p < peers + n; p++)
		if (!p->connected && directory_node(d, &p->id, &member) && directory_node_is_server(&member))
			command_err(ctx, "note: %s is not connected; until it is, it keeps the user's logins, filters and forwards\n",
				    p->name);
	mem_free(peers);
}

/* Names what the removal leaves to the administrator. */
static void note_remains(struct command_ctx *ctx, const char *ref)
{
	struct directory *d = ctx->host->directory(ctx->host);
	struct directory_node n;
	struct buf key;

	buf_init(&key, REF_NAME_MAX);
	(void)account_of_ref(ref, &key);
	for (size_t i = 0; i < directory_count(d, DIRECTORY_NODES); i++)
		if (directory_node_at(d, i, &n) && !n.left && n.n_grants == 1 && record_has(n.record, "grant", buf_view(&key)))
			command_err(ctx, "note: the user's laptop is still a member; once the log says purged-everywhere, run: %s cluster remove %.*s\n",
				    called(), VIEW_FMT(n.name));
	note_unreached(ctx, d);
	buf_finish(&key);
	directory_unref(&d);
}

/* Of a user who is there, or who was removed before and left mail. */
static int remove_with_mail(struct command_ctx *ctx, const char *name, char *ref, bool is_user)
{
	struct oid head;
	struct failure why;
	enum fail f = node_host_check_home(ctx->host, &why);

	if (f == FAIL_NONE && is_user && remove_user_for_purge(ctx, name, ref) != COMMAND_DONE)
		return COMMAND_FAILED;
	if (f == FAIL_NONE && !is_user)
		f = node_host_head(ctx->host, name, ref, &head, &why);
	if (f == FAIL_NONE)
		f = command_purge_blobs(ctx, ref, NULL, 0, &why);
	if (f != FAIL_NONE && !(f == FAIL_NOTFOUND && is_user))
		return command_failed(ctx, &why);
	if (!is_user && retire_removed_user(ctx, name) != COMMAND_DONE)
		return COMMAND_FAILED;
	note_remains(ctx, ref);
	return COMMAND_DONE;
}

static int remove_keeping_mail(struct command_ctx *ctx, const char *name)
{
	struct directory *before = ctx->host->directory(ctx->host);
	int code = remove_user(ctx, name, DIRECTORY_USER_REMOVE);

	if (code == COMMAND_DONE) {
		command_err(ctx, "The mail is kept: `%s user add` restores it, `%s user remove --with-mail` removes it.\n",
			    called(), called());
		code = leave_laptops_of_removed(ctx, before, view_str(name));
	}
	directory_unref(&before);
	return code;
}

static int run_user_remove(struct command_ctx *ctx, const struct command_args *args)
{
	bool with_mail = args->given[OPTION_WITH_MAIL];
	const char *name = args->words[0];
	char ref[REF_NAME_MAX + 1];
	bool is_user = find_mail(ctx, name, ref);
	int code;

	if (with_mail && ctx->host->stop)
		return remove_with_mail(ctx, name, ref, is_user);
	if (!with_mail && is_user)
		return remove_keeping_mail(ctx, name);
	code = remove_user(ctx, name, with_mail && is_user ? DIRECTORY_USER_RETIRE : DIRECTORY_USER_REMOVE);
	if (code == COMMAND_DONE && with_mail)
		note_other_copies(ctx);
	if (code == COMMAND_DONE && with_mail)
		code = remove_trace_here(ctx, ref);
	return code == COMMAND_DONE && with_mail ? remove_mail_here(ctx, ref) : code;
}

/* Aliases. --------------------------------------------------------------------------------------------------------- */

static int change_alias(struct command_ctx *ctx, const struct command_args *args, enum directory_op_kind kind)
{
	struct view *targets = mem_array((size_t)args->n, sizeof(targets[0]));
	struct directory_op op = {
		.kind = kind,
		.name = view_str(args->words[0]),
		.targets = targets,
		.n_targets = (unsigned)args->n - 1,
	};
	struct arena arena;
	int code;

	arena_init(&arena);
	code = alias_webhooks_read_targets(ctx, args, &arena, targets);
	if (code == COMMAND_DONE)
		code = kind == DIRECTORY_ALIAS_ADD ? alias_check_add(ctx, &op) : alias_check_remove(ctx, &op);
	if (code == COMMAND_DONE && kind == DIRECTORY_ALIAS_ADD)
		code = alias_webhooks_create(ctx, args);
	if (code == COMMAND_DONE)
		code = command_change(ctx, &op);
	arena_finish(&arena);
	mem_free(targets);
	return code;
}

static int run_alias_add(struct command_ctx *ctx, const struct command_args *args)
{
	return change_alias(ctx, args, DIRECTORY_ALIAS_ADD);
}

static int run_alias_remove(struct command_ctx *ctx, const struct command_args *args)
{
	return change_alias(ctx, args, DIRECTORY_ALIAS_REMOVE);
}

static void text_alias(const struct directory *d, struct buf *b, const struct record *r)
{
	const char *before = ": ";

	alias_put_name(b, r);
	for (size_t i = 0; i < r->n; i++) {
		if (!view_equal(r->lines[i].key, VIEW("target")))
			continue;
		buf_puts(b, before);
		printable_put(b, r->lines[i].value);
		before = ", ";
	}
	command_put_group(d, r, b);
	buf_putc(b, '\n');
}

static json_t *json_alias(const struct directory *d, const struct record *r)
{
	json_t *json = json_named(r), *targets = json_array();
	struct buf name;

	buf_init(&name, 2 * USER_NAME_MAX);
	alias_put_name(&name, r);
	(void)json_object_set_new(json, "name", json_make_text(buf_view(&name)));
	buf_finish(&name);
	for (size_t i = 0; i < r->n; i++)
		if (view_equal(r->lines[i].key, VIEW("target")))
			(void)json_array_append_new(targets, json_make_text(r->lines[i].value));
	(void)json_object_set_new(json, "targets", targets);
	command_json_group(d, r, json);
	return json;
}

static int run_alias_list(struct command_ctx *ctx, const struct command_args *args)
{
	return list(ctx, args, DIRECTORY_ALIASES, text_alias, json_alias);
}

COMMAND(domain_add, "domain add", HELP_USERS, NO_HOLDER,
	.run = run_domain_add, .words = "DOMAIN", .least = 1, .most = 1,
	.options = TAKES(OPTION_ALIAS_OF),
	.web = { WEB_ADMINS, .changes = true },
	.summary = "accept mail for a domain",
	.details = "With --alias-of example.org, every user and alias of example.org also has its\n"
		   "address in this domain, and can send from it.");

COMMAND(domain_list, "domain list", HELP_USERS, NO_HOLDER,
	.run = run_domain_list,
	.options = TAKES(OPTION_JSON),
	.web = { WEB_ADMINS },
	.summary = "list domains");

COMMAND(domain_remove, "domain remove", HELP_USERS, NO_HOLDER,
	.run = run_domain_remove, .words = "DOMAIN", .least = 1, .most = 1,
	.web = { WEB_ADMINS, .changes = true },
	.summary = "remove a domain that has no users or aliases");

COMMAND(user_add, "user add", HELP_USERS, NO_HOLDER,
	.run = run_user_add, .words = "USER", .least = 1, .most = 1,
	.options = TAKES(PASSWORD_OPTIONS, OPTION_FULL_NAME),
	.users = USERS_NEW,
	.input = { READS_PASSWORD },
	.web = { WEB_ADMINS, .changes = true },
	.summary = "create a user",
	.details = "USER is a mail address.  Prompts for the password.  If a user of the same name\n"
		   "was removed without --with-mail, the new user receives that user's mail,\n"
		   "calendars and contacts.");

COMMAND(user_remove, "user remove", HELP_USERS, HOLDER_OF_USER,
	.run = run_user_remove, .words = "USER", .least = 1, .most = 1,
	.options = TAKES(OPTION_WITH_MAIL),
	.users = USERS_ALSO_REMOVED,
	.routing = { .only_with = OPTION_WITH_MAIL },
	.web = { WEB_ADMINS, .changes = true },
	.summary = "remove a user, ending logins and delivery",
	.details = "The mail stays in the store unless you give --with-mail, which also works for a\n"
		   "user who was removed earlier.");

COMMAND(passwd, "passwd", HELP_ACCESS, HOLDER_OF_USER,
	.run = run_passwd, .words = "USER", .least = 1, .most = 1,
	.options = TAKES(PASSWORD_OPTIONS, OPTION_NEW_KEY),
	.unlock = UNLOCK_WITH_OLD_PASSWORD, .question = "Go on?",
	.input = { READS_PASSWORD },
	.routing = { .only_if_sealed = true, .always_with = OPTION_NEW_KEY },
	.web = { WEB_ONESELF, .changes = true, .confirms = true, .logs_in = true, .verifies = VERIFIES_IF_SEALED },
	.summary = "change a user's password",
	.details = "Closes the sessions that used the old password.  App passwords stay valid.\n"
		   "For a sealed user it also needs the old password or the recovery key, which is\n"
		   "the next line of standard input.  If both are lost, use --new-key.");

COMMAND(alias_add, "alias add", HELP_USERS, NO_HOLDER,
	.run = run_alias_add, .words = "ADDRESS TARGET…", .least = 2, .most = ALIAS_TARGETS_MAX + 1,
	.web = { WEB_ADMINS, .changes = true, .hides_urls = true },
	.summary = "create an alias, or add targets to it",
	.details = "ADDRESS must be in a local domain.  *@DOMAIN is a catch-all.  The alias\n"
		   "postmaster receives mail for postmaster without a domain.  The target *@DOMAIN\n"
		   "keeps the local part: with *@example.org *@old.example.net, mail for\n"
		   "max@example.org goes to max@old.example.net.  A target may be an HTTPS URL, to\n"
		   "which the mail is posted as JSON.  In ADDRESS, * matches any text.  The target\n"
		   ":discard drops the mail, and ':refuse:TEXT' refuses it with that text.");

COMMAND(alias_list, "alias list", HELP_USERS, NO_HOLDER,
	.run = run_alias_list,
	.options = TAKES(OPTION_JSON, PAGING_OPTIONS),
	.web = { WEB_ADMINS },
	.summary = "list aliases and their targets",
	.details = "KEY is name, target or created.");

COMMAND(alias_remove, "alias remove", HELP_USERS, NO_HOLDER,
	.run = run_alias_remove, .words = "ADDRESS [TARGET…]", .least = 1, .most = ALIAS_TARGETS_MAX + 1,
	.web = { WEB_ADMINS, .changes = true, .hides_urls = true },
	.summary = "remove an alias, or some of its targets");
