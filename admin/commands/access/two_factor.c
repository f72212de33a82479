/* admin/commands/access/two_factor.c - `posthorn second-factor`: two-factor authentication with an authenticator app,
 * or with passkeys alone (mailbox/users/web_login.h). */
#include "services/credentials/two_factor.h"
#include "admin/command_table.h"
#include "admin/user_words.h"
#include "lib/base/progname.h"
#include "mailbox/users/passkeys.h"
#include "services/credentials/web_secrets.h"

#include "lib/base/banned.h"

#define SECOND_FACTOR_WORDS 2    /* "123 456" */
#define VALUE_MAX           512u /* bytes of the record value */

/* Looks up the user, or prints an error and returns false.  The caller must release *d either way. */
static bool find_user(struct command_ctx *ctx, const char *name, struct directory **d, struct directory_user *out)
{
	struct failure why;

	*d = ctx->host->directory(ctx->host);
	if (command_find_user(ctx, *d, name, out, &why) == FAIL_NONE)
		return true;
	(void)command_failed(ctx, &why);
	return false;
}

/* Sets the record's second-factor line, unless it has changed meanwhile. */
static enum fail set(struct command_ctx *ctx, const struct directory_user *user, struct view value, struct failure *why)
{
	const struct view was = record_value(user->record, BROWSER_SECOND_FACTOR);
	const struct browser_line line = { .key = BROWSER_SECOND_FACTOR,
					   .value = value,
					   .was = was.len > 0 ? was : VIEW("") };
	struct directory_op op = { .kind = DIRECTORY_USER_BROWSER, .name = user->name, .browser = &line };
	enum fail f;

	do
		f = ctx->host->change(ctx->host, &op, why);
	while (f == FAIL_CONFLICT);
	return f;
}

static void put_value(struct buf *out, const char *state, struct view seed, struct view check)
{
	buf_printf(out, "%s %.*s %.*s", state, VIEW_FMT(seed), VIEW_FMT(check));
}

/* Enabling. -------------------------------------------------------------------------------------------------------- */

/* Generates a new key, which is pending until its first code is confirmed. */
static enum fail make(struct command_ctx *ctx, const struct directory_user *user, struct totp_key *key,
		      struct failure *why)
{
	struct web_secrets secrets;
	enum fail f = web_secrets_ensure(ctx->host, &secrets, why);
	struct buf seed, check, value;

	buf_init(&seed, VALUE_MAX);
	buf_init(&check, VALUE_MAX);
	buf_init(&value, VALUE_MAX);
	if (f == FAIL_NONE) {
		totp_make_seed(ctx->host->rng, &seed);
		*key = totp_key_of(secrets.at[0], buf_view(&seed));
		totp_put_fingerprint(key, &check);
		put_value(&value, "waits", buf_view(&seed), buf_view(&check));
		f = set(ctx, user, buf_view(&value), why);
	}
	buf_finish(&seed);
	buf_finish(&check);
	buf_finish(&value);
	web_secrets_finish(&secrets);
	return f;
}

static int show_key(struct command_ctx *ctx, const struct command_args *args, const struct totp_key *key,
		    struct view user)
{
	struct buf text, address;
	int code = COMMAND_DONE;

	buf_init(&text, SIZE_MAX);
	buf_init(&address, SIZE_MAX);
	totp_put_key(key, &text);
	totp_put_uri(key, user, &address);
	if (args->given[OPTION_JSON]) {
		code = command_json(ctx, json_pack("{s:o, s:o}", "secret", json_make_text(buf_view(&text)), "address",
						   json_make_text(buf_view(&address))));
	} else {
		command_out(ctx, "%.*s\n%.*s\n", VIEW_FMT(buf_view(&text)), VIEW_FMT(buf_view(&address)));
		command_err(ctx,
			    "Enter the first line in an authenticator app.  Then, with the code that it shows: %s "
			    "second-factor on %s CODE\n",
			    called(), user_word_address(ctx, args->words[0]).s);
	}
	buf_finish(&text);
	buf_finish(&address);
	return code;
}

static void note_app_passwords(struct command_ctx *ctx, const char *user)
{
	command_err(ctx, "note: mail clients need app passwords from now on: %s app-password add %s NAME\n", called(),
		    user);
}

/* The code may span several arguments, as users type "123 456". */
static enum fail confirm(struct command_ctx *ctx, const struct command_args *args, const struct directory_user *user,
			 struct failure *why)
{
	const struct second_factor factor = web_login_second_factor(user->record);
	struct buf code, value;
	enum fail f;

	buf_init(&code, VALUE_MAX);
	buf_init(&value, VALUE_MAX);
	for (int i = 1; i < args->n; i++)
		buf_puts(&code, args->words[i]);
	f = two_factor_verify(ctx->host, user, buf_view(&code), why);
	if (f == FAIL_NONE) {
		put_value(&value, "on", factor.seed, factor.check);
		f = set(ctx, user, buf_view(&value), why);
	}
	if (f == FAIL_NONE)
		note_app_passwords(ctx, user_word_address(ctx, args->words[0]).s);
	buf_finish(&code);
	buf_finish(&value);
	return f;
}

static enum fail switch_on(struct command_ctx *ctx, const struct command_args *args, const struct directory_user *user,
			   struct failure *why)
{
	const struct second_factor factor = web_login_second_factor(user->record);
	struct totp_key key;
	enum fail f;

	if (factor.state == SECOND_FACTOR_ON)
		return fail_with(why, FAIL_EXISTS,
				 "%s already has two-factor authentication; for a new secret, first run: %s "
				 "second-factor off %s",
				 user_word_address(ctx, args->words[0]).s, called(),
				 user_word_address(ctx, args->words[0]).s);
	if (args->n > 1 && factor.state == SECOND_FACTOR_OFF)
		return fail_with(why, FAIL_NOTFOUND, "set up an authenticator app first: %s second-factor on %s",
				 called(), user_word_address(ctx, args->words[0]).s);
	if (args->n > 1)
		return confirm(ctx, args, user, why);
	f = factor.state == SECOND_FACTOR_WAITS ? two_factor_key(ctx->host, &factor, &key, why)
						: make(ctx, user, &key, why);
	if (f == FAIL_NONE)
		(void)show_key(ctx, args, &key, user->address);
	return f;
}

static int run_second_factor_on(struct command_ctx *ctx, const struct command_args *args)
{
	struct directory *d;
	struct directory_user user;
	struct failure why;
	int code = COMMAND_FAILED;

	if (find_user(ctx, args->words[0], &d, &user))
		code = switch_on(ctx, args, &user, &why) == FAIL_NONE ? COMMAND_DONE : command_failed(ctx, &why);
	directory_unref(&d);
	return code;
}

COMMAND(second_factor_on, "second-factor on", HELP_ACCESS, NO_HOLDER,
	.run = run_second_factor_on, .words = "USER [CODE]", .least = 1, .most = 1 + SECOND_FACTOR_WORDS,
	.options = TAKES(OPTION_JSON),
	.web = { WEB_ONESELF, .changes = true, .confirms = true, .logs_in = true, .logged = 1 },
	.summary = "enable two-factor authentication for web logins",
	.details = "Prints a secret for an authenticator app, and a URI for a QR code.  Run it\n"
		   "again with a first CODE to confirm.  Mail clients then need app passwords: the\n"
		   "user's main password no longer works for them.");

static int require_passkey(struct command_ctx *ctx, const char *name, const struct directory_user *user)
{
	struct failure why;

	if (passkey_count(user->record) == 0)
		return command_error(ctx, "%s has no passkey; add one in the settings of webmail first", name);
	if (set(ctx, user, VIEW(BROWSER_PASSKEY_ONLY), &why) != FAIL_NONE)
		return command_failed(ctx, &why);
	note_app_passwords(ctx, name);
	return COMMAND_DONE;
}

static int run_passkey_require(struct command_ctx *ctx, const struct command_args *args)
{
	struct directory *d;
	struct directory_user user;
	int code = COMMAND_FAILED;

	if (find_user(ctx, args->words[0], &d, &user))
		code = require_passkey(ctx, user_word_address(ctx, args->words[0]).s, &user);
	directory_unref(&d);
	return code;
}

COMMAND(passkey_require, "passkey require", HELP_ACCESS, NO_HOLDER,
	.run = run_passkey_require, .words = "USER", .least = 1, .most = 1,
	.web = { WEB_ONESELF, .changes = true, .confirms = true, .logs_in = true },
	.summary = "enable two-factor authentication with passkeys only",
	.details = "Mail clients then need app passwords.  To undo it, use `second-factor off`.");

/* Disabling, and status. ------------------------------------------------------------------------------------------- */

static int run_second_factor_off(struct command_ctx *ctx, const struct command_args *args)
{
	const struct browser_line line = { .key = BROWSER_SECOND_FACTOR, .value = VIEW("off") };
	struct directory_op op = { .kind = DIRECTORY_USER_BROWSER, .name = view_str(args->words[0]), .browser = &line };

	return command_change(ctx, &op);
}

COMMAND(second_factor_off, "second-factor off", HELP_ACCESS, NO_HOLDER,
	.run = run_second_factor_off, .words = "USER", .least = 1, .most = 1,
	.web = { WEB_ONESELF, .changes = true, .confirms = true, .logs_in = true },
	.summary = "disable two-factor authentication");

static int run_second_factor_show(struct command_ctx *ctx, const struct command_args *args)
{
	static const char *const states[] = { [SECOND_FACTOR_OFF] = "off",
					      [SECOND_FACTOR_WAITS] = "waits",
					      [SECOND_FACTOR_ON] = "on" };
	const char *state = NULL;
	bool has_totp = false;
	struct directory *d;
	struct directory_user user;

	if (find_user(ctx, args->words[0], &d, &user)) {
		state = states[web_login_second_factor(user.record).state];
		has_totp = browser_has_totp(user.record);
	}
	directory_unref(&d);
	if (!state)
		return COMMAND_FAILED;
	if (args->given[OPTION_JSON])
		return command_json(ctx, json_pack("{s:s, s:b}", "second_factor", state, "totp", (int)has_totp));
	command_out(ctx, "%s\n", strcmp(state, "waits") == 0 ? "pending confirmation with a first code" : state);
	return COMMAND_DONE;
}

COMMAND(second_factor_show, "second-factor show", HELP_ACCESS, NO_HOLDER,
	.run = run_second_factor_show, .words = "USER", .least = 1, .most = 1,
	.options = TAKES(OPTION_JSON),
	.web = { WEB_ONESELF },
	.summary = "show whether two-factor authentication is enabled");
