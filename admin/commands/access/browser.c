/* admin/commands/access/browser.c - web login commands: login links, logout and administrator rights. */
#include "admin/commands/access/browser.h"

#include "admin/commands/seal/seal.h"
#include "conf/host.h"
#include "lib/auth/login_link.h"
#include "lib/base/progname.h"
#include "mailbox/users/shared_mailbox.h"
#include "mailbox/users/suspension.h"
#include "replicate/cluster/abilities.h"
#include "services/system/node_host.h"

#include "lib/base/banned.h"

#define TEXT_MAX 512u /* bytes of a record value */

static int change(struct command_ctx *ctx, const char *user, const char *key, struct view value)
{
	const struct browser_line line = { .key = key, .value = value };
	struct directory_op op = { .kind = DIRECTORY_USER_BROWSER, .name = view_str(user), .browser = &line };

	return command_change(ctx, &op);
}

/* Links. ----------------------------------------------------------------------------------------------------------- */

/* The name of a server behind a router has no address record, and is not in its certificate. */
const char *command_link_host(struct node_host *h, const struct conf *conf, const struct node_id *id, const char *name)
{
	const bool is_hidden = abilities_are_hidden(ability_table_get(h->abilities, id));

	return is_hidden && conf->client_host ? conf->client_host : name;
}

void command_make_link(struct node_host *h, int64_t lifetime_s, struct buf *link, struct buf *value)
{
	struct conf *conf = node_host_conf(h);
	struct buf token;

	buf_init(&token, LOGIN_LINK_LEN);
	login_link_make(h->rng, &token);
	buf_decimal(value, (uint64_t)(clock_unix_s(h->clock) + lifetime_s));
	buf_putc(value, ' ');
	login_link_hash(buf_view(&token), value);
	host_put_web_url(conf, command_link_host(h, conf, identity_id(h->identity), h->name), link);
	buf_printf(link, "/admin/#link=%.*s", VIEW_FMT(buf_view(&token)));
	buf_finish(&token);
	conf_unref(&conf);
}

static bool has_service(const struct node_host *h, const char *name)
{
	for (unsigned i = 0; i < h->n_services; i++)
		if (strcmp(h->services[i].name, name) == 0)
			return true;
	return false;
}

static enum fail check_may_log_in(struct command_ctx *ctx, const char *name, struct failure *why)
{
	struct directory *d = ctx->host->directory(ctx->host);
	struct directory_user user;
	enum fail f = FAIL_NONE;

	if (directory_user(d, view_str(name), &user))
		f = user_is_suspended(user.record)
			    ? fail_with(why, FAIL_REFUSED, "the user is suspended, and cannot log in")
			    : shared_mailbox_refuse_login(user.record, why);
	directory_unref(&d);
	return f;
}

static int run_login_link(struct command_ctx *ctx, const struct command_args *args)
{
	struct node_host *h = ctx->host;
	struct buf value, link;
	struct failure why;
	int code;

	if (check_may_log_in(ctx, args->words[0], &why) != FAIL_NONE)
		return command_failed(ctx, &why);
	buf_init(&value, TEXT_MAX);
	buf_init(&link, 2 * TEXT_MAX);
	command_make_link(h, LOGIN_LINK_S, &link, &value);
	code = change(ctx, args->words[0], BROWSER_LOGIN_LINK, buf_view(&value));
	if (code == COMMAND_DONE) {
		if (args->given[OPTION_JSON])
			code = command_json(ctx, json_pack("{s:o}", "link", json_make_text(buf_view(&link))));
		else
			command_out(ctx, "%.*s\n", VIEW_FMT(buf_view(&link)));
		if (!has_service(h, "https"))
			command_err(ctx,
				    "note: this node's web pages are reachable only locally or through a proxy; to "
				    "change this, set listen { https = {\"[::]:443\"} } in %s\n",
				    h->conf_path);
	}
	buf_finish(&value);
	buf_finish(&link);
	return code;
}

COMMAND(login_link, "login-link", HELP_ACCESS, NO_HOLDER,
	.run = run_login_link, .words = "USER", .least = 1, .most = 1,
	.options = TAKES(OPTION_JSON),
	.web = { WEB_ADMINS, .changes = true },
	.summary = "print a one-time web login link, valid for an hour",
	.details = "Use it for a first login or a forgotten password.  It invalidates the user's\n"
		   "previous link.  A change of the password, second factor or passkeys revokes\n"
		   "it, and so does `logout`.");

/* Sessions. -------------------------------------------------------------------------------------------------------- */

static int run_logout(struct command_ctx *ctx, const struct command_args *args)
{
	uint8_t octets[8];
	struct buf mark;
	int code;

	buf_init(&mark, 2 * sizeof(octets));
	ctx->host->rng->fill(ctx->host->rng, octets, sizeof(octets));
	buf_hex(&mark, view_of(octets, sizeof(octets)));
	code = change(ctx, args->words[0], BROWSER_LOGGED_OUT, buf_view(&mark));
	if (code == COMMAND_DONE)
		command_seal_revoke_session(ctx, args->words[0], VIEW_NONE);
	buf_finish(&mark);
	return code;
}

COMMAND(logout, "logout", HELP_ACCESS, NO_HOLDER,
	.run = run_logout, .words = "USER", .least = 1, .most = 1,
	.web = { WEB_ONESELF, .changes = true, .logs_in = true },
	.summary = "end a user's web sessions on all nodes",
	.details = "Also revokes an unused login link.  Sessions of mail clients are not affected.");

/* Administrators. -------------------------------------------------------------------------------------------------- */

int command_set_admin(struct command_ctx *ctx, const struct command_args *args)
{
	const bool on = strcmp(args->admin, "on") == 0;
	struct failure why;

	if (on || strcmp(args->admin, "off") == 0)
		return change(ctx, args->words[0], BROWSER_ADMIN, on ? VIEW("yes") : VIEW("no"));
	(void)fail_with(&why, FAIL_REFUSED, "--admin must be on or off, not '%s'", args->admin);
	return command_refused(ctx, &why);
}
