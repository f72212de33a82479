/* admin/gradual_migration/command_set.c - names a domain's old server, and the users that it still serves (command.h).
 */
#include "admin/gradual_migration/command.h"
#include "import/imap_connection.h"
#include "lib/base/user_input.h"
#include "mailbox/users/gradual_migration.h"
#include "queue/route.h"
#include "services/system/cluster_table.h"

#include "lib/base/banned.h"

struct login_ports {
	unsigned implicit_tls, starttls;
};

static const struct login_ports imap_ports = { 993, 143 }, pop3_ports = { 995, 110 };

struct old_server_change {
	struct command_ctx *ctx;
	const struct command_args *args;
	struct directory *directory;
	struct arena arena;
	struct view domain;
	struct old_server server;
	struct view default_host; /* of a new old server: that of its route */
};

static bool changes_server(const struct command_args *args)
{
	return args->migration.via || args->migration.imap || args->migration.pop3 || args->given[OPTION_OLD_TLS] ||
	       args->given[OPTION_ANY_CERTIFICATE];
}

bool migration_options_are_given(const struct command_args *args)
{
	return changes_server(args) || args->migration.on_old_server;
}

/* Reading the options. --------------------------------------------------------------------------------------------- */

static struct view read_word(struct old_server_change *c, const char *word)
{
	char *lower = arena_str(&c->arena, typed_trim(view_str(word)));

	for (char *at = lower; *at; at++)
		*at = (char)ascii_lower((uint8_t)*at);
	return view_str(lower);
}

static bool is_none(struct view word)
{
	return view_equal(word, VIEW("none")) || view_equal(word, VIEW("-"));
}

static enum fail read_state(const char *value, enum migration_state *out, struct failure *why)
{
	const struct view word = typed_trim(view_str(value));

	*out = view_equal_nocase(word, VIEW("on")) ? MIGRATION_WAITING : MIGRATION_DONE;
	if (*out == MIGRATION_DONE && !view_equal_nocase(word, VIEW("off")))
		return fail_with(why, FAIL_REFUSED, "--on-old-server must be on or off, not '%s'", value);
	return FAIL_NONE;
}

static enum fail read_domain(struct old_server_change *c, struct failure *why)
{
	const struct record *domain = migration_find_domain(c->directory, read_word(c, c->args->words[0]));

	if (!domain)
		return fail_with(why, FAIL_NOTFOUND, "%s is not a local domain", c->args->words[0]);
	c->domain = domain->name;
	if (!old_server_read(domain, &c->server) && !c->args->migration.via)
		return fail_with(why, FAIL_REFUSED, "%.*s has no old server; give --unknown-via ROUTE too",
				 VIEW_FMT(c->domain));
	return FAIL_NONE;
}

static enum fail read_route(struct old_server_change *c, struct failure *why)
{
	const struct view name = read_word(c, c->args->migration.via);
	struct record *record = NULL;
	struct route route = { 0 };
	enum fail f = FAIL_NONE;

	if (is_none(name)) {
		c->server = (struct old_server){ 0 };
		return FAIL_NONE;
	}
	(void)cluster_table_await(c->ctx->host, command_cancel(c->ctx), ROUTES_TABLE);
	if (route_name_is_valid(name))
		f = cluster_table_read_record(c->ctx->host, ROUTES_TABLE, name, &record, why);
	if (f == FAIL_NONE && !(record && route_read(record, &route)))
		f = fail_with(why, FAIL_NOTFOUND,
			      "there is no relay %.*s; add the old server first: %s route add old --host HOST:25",
			      VIEW_FMT(name), called());
	if (f == FAIL_NONE && c->server.route.len == 0) {
		c->default_host = arena_copy(&c->arena, route.host);
		c->server.tls = VIEW("auto");
	}
	c->server.route = name;
	record_unref(&record);
	return f;
}

static enum fail read_tls(struct old_server_change *c, struct failure *why)
{
	enum import_tls mode;

	c->server.any_certificate = c->args->given[OPTION_ANY_CERTIFICATE];
	if (!c->args->tls)
		return FAIL_NONE;
	c->server.tls = read_word(c, c->args->tls);
	if (view_equal(c->server.tls, VIEW("auto")) || import_tls_parse(c->args->tls, &mode, NULL) == FAIL_NONE)
		return FAIL_NONE;
	return fail_with(why, FAIL_REFUSED, "--old-tls takes auto, implicit, starttls or off, not '%s'", c->args->tls);
}

/* `word` is HOST, HOST:PORT or "none"; NULL keeps *out, unless the old server is new. */
static enum fail read_host(struct old_server_change *c, const char *word, const struct login_ports *ports,
			   struct view *out, struct failure *why)
{
	const struct view host = word ? read_word(c, word) : c->default_host;
	const bool is_cleartext = view_equal(c->server.tls, VIEW("starttls")) || view_equal(c->server.tls, VIEW("off"));
	const bool needs_brackets = !word && view_find(host, 0, ':') < host.len;
	char with_port[HOST_PORT_MAX + 16];
	struct host_port address;

	if (!word && host.len == 0)
		return FAIL_NONE;
	if (is_none(host)) {
		*out = VIEW_NONE;
		return FAIL_NONE;
	}
	(void)snprintf(with_port, sizeof(with_port), needs_brackets ? "[%.*s]:%u" : "%.*s:%u", VIEW_FMT(host),
		       is_cleartext ? ports->starttls : ports->implicit_tls);
	if (host_port_read(host, &address, NULL) != FAIL_NONE &&
	    host_port_read(view_str(with_port), &address, NULL) != FAIL_NONE)
		return fail_with(why, FAIL_REFUSED, "'%.*s' is not HOST, HOST:PORT or none", VIEW_FMT(host));
	*out = arena_copy(&c->arena, view_str(address.text));
	return FAIL_NONE;
}

static enum fail read_server(struct old_server_change *c, struct failure *why)
{
	const struct command_args *args = c->args;
	enum fail f = read_domain(c, why);

	if (f == FAIL_NONE && args->migration.via)
		f = read_route(c, why);
	if (f == FAIL_NONE && (args->tls || args->given[OPTION_ANY_CERTIFICATE]))
		f = read_tls(c, why);
	if (f == FAIL_NONE)
		f = read_host(c, args->migration.imap, &imap_ports, &c->server.imap, why);
	return f == FAIL_NONE ? read_host(c, args->migration.pop3, &pop3_ports, &c->server.pop3, why) : f;
}

/* Users. ----------------------------------------------------------------------------------------------------------- */

static int set_state(struct command_ctx *ctx, const struct directory *d, const struct record *user,
		     enum migration_state to)
{
	const struct migration_step step = { migration_state_of(d, user), to };
	struct directory_op op = { .kind = DIRECTORY_USER_MIGRATE,
				   .name = directory_record_address(d, user),
				   .migration = &step };

	return step.from == to ? COMMAND_DONE : command_change(ctx, &op);
}

int migration_set_user(struct command_ctx *ctx, const struct command_args *args)
{
	struct old_server server;
	struct directory_user user;
	enum migration_state to;
	struct directory *d;
	struct failure why;
	int code;

	if (read_state(args->migration.on_old_server, &to, &why) != FAIL_NONE)
		return command_refused(ctx, &why);
	d = ctx->host->directory(ctx->host);
	if (!directory_user(d, view_str(args->words[0]), &user))
		code = command_error(ctx, "there is no user %s", args->words[0]);
	else if (to == MIGRATION_WAITING && !old_server_of(d, user.address, &server))
		code = command_error(
			ctx, "the domain has no old server; to name it: %s domain set DOMAIN --unknown-via ROUTE",
			called());
	else
		code = set_state(ctx, d, user.record, to);
	directory_unref(&d);
	return code;
}

/* True if `domain set --on-old-server` changes the user.  It never sends back a user who has moved. */
static bool would_change(const struct old_server_change *c, const struct record *user, enum migration_state to)
{
	const struct view address = directory_record_address(c->directory, user);

	if (!view_equal(view_from(address, view_find(address, 0, '@') + 1), c->domain))
		return false;
	return to == MIGRATION_WAITING ? !migration_has_begun(user)
				       : migration_state_of(c->directory, user) != MIGRATION_DONE;
}

static size_t count_users(const struct old_server_change *c, enum migration_state to)
{
	size_t n = 0;

	for (size_t i = 0; i < directory_count(c->directory, DIRECTORY_USERS); i++)
		n += would_change(c, directory_record(c->directory, DIRECTORY_USERS, i), to);
	return n;
}

static int set_all_users(const struct old_server_change *c, enum migration_state to)
{
	int code = COMMAND_DONE;

	for (size_t i = 0; code == COMMAND_DONE && i < directory_count(c->directory, DIRECTORY_USERS); i++) {
		const struct record *user = directory_record(c->directory, DIRECTORY_USERS, i);

		if (would_change(c, user, to))
			code = set_state(c->ctx, c->directory, user, to);
	}
	return code;
}

/* Domains. --------------------------------------------------------------------------------------------------------- */

static void put_server(struct buf *b, const struct old_server *s)
{
	buf_printf(b, "old server: route %.*s", VIEW_FMT(s->route));
	if (s->imap.len > 0)
		buf_printf(b, ", IMAP %.*s", VIEW_FMT(s->imap));
	if (s->pop3.len > 0)
		buf_printf(b, ", POP3 %.*s", VIEW_FMT(s->pop3));
}

static void tell_server(const struct old_server_change *c)
{
	const size_t n_here = count_users(c, MIGRATION_WAITING);
	struct buf text;

	buf_init(&text, SIZE_MAX);
	put_server(&text, &c->server);
	command_out(c->ctx, "%.*s\n", VIEW_FMT(buf_view(&text)));
	buf_finish(&text);
	if (c->server.any_certificate || view_equal(c->server.tls, VIEW("off")))
		command_err(c->ctx, "note: anyone on the network to the old server can obtain the users' passwords\n");
	if (c->default_host.len > 0 && !c->args->migration.on_old_server && n_here > 0)
		command_err(c->ctx,
			    "note: existing users (%zu) are served here; if one is only a copy so far: "
			    "%s user set USER --on-old-server on\n",
			    n_here, called());
}

static int change_domain(struct old_server_change *c)
{
	struct directory_op op = { .kind = DIRECTORY_DOMAIN_SET, .old_server = &c->server };
	const char *on_old_server = c->args->migration.on_old_server;
	enum migration_state to = MIGRATION_WAITING;
	int code = COMMAND_DONE;
	struct failure why;

	if (read_server(c, &why) != FAIL_NONE || (on_old_server && read_state(on_old_server, &to, &why) != FAIL_NONE))
		return command_refused(c->ctx, &why);
	if (c->server.route.len == 0 && to == MIGRATION_WAITING && count_users(c, MIGRATION_DONE) > 0)
		return command_error(
			c->ctx,
			"users (%zu) are still on the old server; move each with %s user migrate USER, or add "
			"--on-old-server off to switch them without their mail",
			count_users(c, MIGRATION_DONE), called());
	op.name = c->domain;
	if (to == MIGRATION_DONE)
		code = set_all_users(c, to);
	if (code == COMMAND_DONE && changes_server(c->args))
		code = command_change(c->ctx, &op);
	if (code != COMMAND_DONE || c->server.route.len == 0)
		return code;
	tell_server(c);
	return on_old_server && to == MIGRATION_WAITING ? set_all_users(c, to) : code;
}

int migration_set_domain(struct command_ctx *ctx, const struct command_args *args)
{
	struct old_server_change c = { .ctx = ctx, .args = args, .directory = ctx->host->directory(ctx->host) };
	int code;

	arena_init(&c.arena);
	code = change_domain(&c);
	arena_finish(&c.arena);
	directory_unref(&c.directory);
	return code;
}

/* Lists. ----------------------------------------------------------------------------------------------------------- */

void migration_put_domain(struct buf *b, const struct record *domain)
{
	struct old_server s;

	if (!old_server_read(domain, &s))
		return;
	buf_puts(b, " (");
	put_server(b, &s);
	buf_putc(b, ')');
}

void migration_json_domain(json_t *json, const struct record *domain)
{
	struct old_server s;

	if (old_server_read(domain, &s))
		(void)json_object_update_new(
			json, json_pack("{s:o, s:o, s:o, s:o, s:b}", "unknown_via", json_make_text(s.route), "old_imap",
					json_make_optional(s.imap), "old_pop3", json_make_optional(s.pop3), "old_tls",
					json_make_text(s.tls), "any_certificate", (int)s.any_certificate));
}
