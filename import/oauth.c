/* import/oauth.c - OAuth sign-in and token refresh (oauth.h).
 *
 * The device flow (RFC 8628) comes first.  Google allows it only for a short list of scopes, and Gmail's is not among
 * them.  When it refuses, the authorization code flow for native apps takes over (RFC 8252 7.3), with PKCE (RFC 7636).
 * The browser is rarely on the mail server, so nothing listens at the loopback address that it is sent to: the user
 * pastes that address.  The code in it is useless without the verifier, which never leaves this process before then.
 *
 * A server ends the session when its token expires.  The next login gets a new token (RFC 6749 6), so no clock is
 * needed. */
#include "import/oauth.h"

#include <glib.h>
#include <openssl/sha.h>
#include <poll.h>

#include "backup/target.h"
#include "import/report.h"
#include "lib/auth/ask_password.h"
#include "lib/base/mem.h"
#include "lib/base/rng.h"
#include "lib/net/fetch.h"

#include "lib/base/banned.h"

#define TEXT_MAX         (64u << 10) /* bytes of a request, an answer, a secret file or a pasted address */
#define INTERVAL_S       5           /* between polls by default, and added by slow_down (RFC 8628 3.2, 3.5) */
#define CODE_LIFETIME_S  1800        /* of a device code, at most */
#define REDIRECT_URI     "http://127.0.0.1:49600/"
#define RANDOM_BYTES     32u /* of the verifier and the state (RFC 7636 7.1) */
#define DEVICE_CODE_TYPE "urn:ietf:params:oauth:grant-type:device_code"

static const struct provider {
	const char *name, *scope;
	const char *authority; /* the paths are below it; --authority replaces it */
	const char *tenants;   /* the authority of a tenant is below this URL; NULL: there are no tenants */
	const char *device_path, *token_path;
	const char *consent_url; /* for the authorization code flow; NULL: it is not needed */
	bool needs_secret;
} providers[] = {
	{ .name = "microsoft",
	  .scope = "https://outlook.office.com/IMAP.AccessAsUser.All offline_access",
	  .authority = "https://login.microsoftonline.com/common",
	  .tenants = "https://login.microsoftonline.com",
	  .device_path = "/oauth2/v2.0/devicecode",
	  .token_path = "/oauth2/v2.0/token" },
	{ .name = "google",
	  .scope = "https://mail.google.com/",
	  .authority = "https://oauth2.googleapis.com",
	  .device_path = "/device/code",
	  .token_path = "/token",
	  .consent_url = "https://accounts.google.com/o/oauth2/v2/auth",
	  .needs_secret = true },
};

/* Its strings are allocated by GLib. */
struct import_oauth {
	struct import_token_provider tokens; /* first: it is cast back */
	const struct provider *provider;
	char *authority, *client_id, *client_secret;
	char *account; /* the signed-in account; NULL: none */
	char *access_token, *refresh_token;
	bool is_used;   /* the access token was lent before */
	json_t *answer; /* to the last request */
};

/* Replaces a string, and wipes the old one. */
static void set_secret(char **place, const char *value)
{
	if (*place)
		explicit_bzero(*place, strlen(*place));
	g_free(*place);
	*place = g_strdup(value);
}

static void wipe(struct buf *b)
{
	if (b->at)
		explicit_bzero(b->at, b->room);
	buf_finish(b);
}

/* Requests. -------------------------------------------------------------------------------------------------------- */

/* Appends "&NAME=VALUE" for each pair, up to a NULL name. */
static void put_parameters(struct buf *b, const char *const *pairs)
{
	for (; pairs[0]; pairs += 2) {
		char *value = g_uri_escape_string(pairs[1], NULL, FALSE);

		buf_printf(b, "%s%s=%s", b->len ? "&" : "", pairs[0], value);
		set_secret(&value, NULL);
	}
}

static const char *answer_text(const struct import_oauth *o, const char *key)
{
	return json_string_value(json_object_get(o->answer, key));
}

static int answer_seconds(const struct import_oauth *o, const char *key, int otherwise)
{
	json_int_t n = json_integer_value(json_object_get(o->answer, key));

	return n > 0 && n <= CODE_LIFETIME_S ? (int)n : otherwise;
}

static bool is_error(const struct import_oauth *o, const char *error)
{
	return g_strcmp0(answer_text(o, "error"), error) == 0;
}

/* Microsoft's descriptions continue with lines of trace IDs, which are dropped. */
static enum fail check_answer(const struct import_oauth *o, const char *url, struct failure *why)
{
	const char *error = answer_text(o, "error"), *description = answer_text(o, "error_description");

	if (!json_is_object(o->answer))
		return fail_with(why, FAIL_LATER, "%s: the answer is not JSON", url);
	if (!error)
		return FAIL_NONE;
	description = description ? description : "no description";
	return fail_with(why, is_error(o, "temporarily_unavailable") ? FAIL_LATER : FAIL_REFUSED, "%s says %s: %.*s",
			 o->provider->name, error, (int)strcspn(description, "\r\n"), description);
}

/* Posts the client's credentials and `pairs`.  The answer is in o->answer, also if it is an error. */
static enum fail post(struct import_oauth *o, const char *path, const char *const *pairs, struct failure *why)
{
	char *url = g_strconcat(o->authority, path, NULL);
	struct fetch request = { .url = url, .here = true, .takes_errors = true };
	struct buf form, text;
	enum fail f;

	buf_init(&form, SIZE_MAX);
	buf_init(&text, TEXT_MAX);
	put_parameters(&form, (const char *[]){ "client_id", o->client_id, NULL });
	if (o->client_secret && path == o->provider->token_path)
		put_parameters(&form, (const char *[]){ "client_secret", o->client_secret, NULL });
	put_parameters(&form, pairs);
	buf_putc(&form, '\0');
	request.form = (const char *)form.at;
	f = fetch_text(&request, &text, why);
	json_decref(o->answer);
	o->answer = f == FAIL_NONE ? json_loadb((const char *)text.at, text.len, 0, NULL) : NULL;
	if (f == FAIL_NONE)
		f = check_answer(o, url, why);
	wipe(&text);
	wipe(&form);
	g_free(url);
	return f;
}

/* Microsoft replaces the refresh token each time; Google sends it once. */
static enum fail request_token(struct import_oauth *o, const char *const *grant, struct failure *why)
{
	enum fail f = post(o, o->provider->token_path, grant, why);
	const char *token = answer_text(o, "access_token");

	if (f != FAIL_NONE)
		return f;
	if (!token || strlen(token) > IMPORT_TOKEN_MAX)
		return fail_with(why, FAIL_REFUSED, "%s sent no usable access token", o->provider->name);
	set_secret(&o->access_token, token);
	if (answer_text(o, "refresh_token"))
		set_secret(&o->refresh_token, answer_text(o, "refresh_token"));
	o->is_used = false;
	return FAIL_NONE;
}

/* The device flow. ------------------------------------------------------------------------------------------------- */

/* RFC 8628 3.4, 3.5 */
static enum fail poll_for_token(struct import_oauth *o, const char *device_code, struct failure *why)
{
	int interval_s = answer_seconds(o, "interval", INTERVAL_S);
	int left_s = answer_seconds(o, "expires_in", CODE_LIFETIME_S);
	const char *grant[] = { "grant_type", DEVICE_CODE_TYPE, "device_code", device_code, NULL };
	enum fail f = FAIL_REFUSED;

	while (left_s > 0) {
		(void)poll(NULL, 0, interval_s * 1000);
		left_s -= interval_s;
		f = request_token(o, grant, why);
		if (f == FAIL_LATER)
			interval_s = interval_s < left_s / 2 ? 2 * interval_s : interval_s;
		else if (is_error(o, "slow_down"))
			interval_s += INTERVAL_S;
		else if (is_error(o, "expired_token"))
			break;
		else if (!is_error(o, "authorization_pending"))
			return f;
	}
	return f == FAIL_LATER ? f : fail_with(why, FAIL_REFUSED, "the code has expired; run the import again");
}

/* Continues from the device authorization response (RFC 8628 3.2), whose URI Google calls a URL. */
static enum fail sign_in_by_device(struct import_oauth *o, const char *account, struct failure *why)
{
	const char *uri = answer_text(o, answer_text(o, "verification_uri") ? "verification_uri" : "verification_url");
	char *device_code = NULL;
	enum fail f;

	if (!uri || !answer_text(o, "user_code") || !answer_text(o, "device_code"))
		return fail_with(why, FAIL_REFUSED, "%s sent no device code", o->provider->name);
	import_print_notice("open %s in a browser, enter the code %s, and sign in as %s", uri,
			    answer_text(o, "user_code"), account);
	set_secret(&device_code, answer_text(o, "device_code"));
	f = poll_for_token(o, device_code, why);
	set_secret(&device_code, NULL);
	return f;
}

/* The authorization code flow. ------------------------------------------------------------------------------------- */

/* RFC 7636 A */
static char *base64url(const uint8_t *bytes, size_t len)
{
	char *text = g_strdelimit(g_strdelimit(g_base64_encode(bytes, len), "+", '-'), "/", '_');

	text[strcspn(text, "=")] = '\0';
	return text;
}

static char *random_text(void)
{
	uint8_t bytes[RANDOM_BYTES];

	rng_system()->fill(rng_system(), bytes, sizeof(bytes));
	return base64url(bytes, sizeof(bytes));
}

static void show_consent_url(const struct import_oauth *o, const char *account, const char *verifier, const char *state)
{
	uint8_t digest[SHA256_DIGEST_LENGTH];
	char *challenge = base64url(SHA256((const uint8_t *)verifier, strlen(verifier), digest), sizeof(digest));
	struct buf query;

	buf_init(&query, SIZE_MAX);
	put_parameters(&query, (const char *[]){ "client_id", o->client_id, "scope", o->provider->scope, NULL });
	put_parameters(&query, (const char *[]){ "response_type", "code", "redirect_uri", REDIRECT_URI, NULL });
	put_parameters(&query, (const char *[]){ "code_challenge", challenge, "code_challenge_method", "S256", NULL });
	put_parameters(&query, (const char *[]){ "state", state, "login_hint", account, NULL });
	import_print_notice("open this address in a browser, and sign in as %s: %s?%.*s", account,
			    o->provider->consent_url, VIEW_FMT(buf_view(&query)));
	import_print_notice("the browser ends at a page that does not load; paste that page's address (%s?…) here",
			    REDIRECT_URI);
	buf_finish(&query);
	g_free(challenge);
}

/* Returns the query parameters of the address on standard input; NULL if there is none. */
static GHashTable *read_redirect(void)
{
	GHashTable *parameters = NULL;
	struct buf line;

	buf_init(&line, TEXT_MAX);
	if (token_from_stdin(&line, NULL) == FAIL_NONE) {
		struct view rest = view_trim(buf_view(&line)), query;

		(void)view_cut(&rest, '?');
		query = view_cut(&rest, '#');
		if (query.len)
			parameters = g_uri_parse_params((const char *)query.at, (gssize)query.len, "&",
							G_URI_PARAMS_WWW_FORM, NULL);
	}
	wipe(&line);
	return parameters;
}

/* RFC 6749 4.1.2, 4.1.3 */
static enum fail redeem_code(struct import_oauth *o, GHashTable *redirect, const char *verifier, const char *state,
			     struct failure *why)
{
	const char *code = redirect ? g_hash_table_lookup(redirect, "code") : NULL;
	const char *error = redirect ? g_hash_table_lookup(redirect, "error") : NULL;
	const char *grant[] = { "grant_type", "authorization_code", "code",   code, "redirect_uri",
				REDIRECT_URI, "code_verifier",      verifier, NULL };

	if (error)
		return fail_with(why, FAIL_REFUSED, "%s says %s", o->provider->name, error);
	if (!code)
		return fail_with(why, FAIL_REFUSED, "expected the whole address from the browser, with its code=…");
	if (g_strcmp0(g_hash_table_lookup(redirect, "state"), state) != 0)
		return fail_with(why, FAIL_REFUSED, "the address belongs to another sign-in; run the import again");
	return request_token(o, grant, why);
}

static enum fail sign_in_by_code(struct import_oauth *o, const char *account, struct failure *why)
{
	char *verifier = random_text(), *state = random_text();
	GHashTable *redirect;
	enum fail f;

	show_consent_url(o, account, verifier, state);
	redirect = read_redirect();
	f = redeem_code(o, redirect, verifier, state, why);
	if (redirect)
		g_hash_table_unref(redirect);
	g_free(state);
	set_secret(&verifier, NULL);
	return f;
}

/* Token supply and setup. ------------------------------------------------------------------------------------------ */

static enum fail get_token(struct import_token_provider *tokens, struct view *token, struct failure *why)
{
	struct import_oauth *o = (struct import_oauth *)tokens;
	const char *grant[] = { "grant_type", "refresh_token", "refresh_token", o->refresh_token, NULL };
	enum fail f = o->is_used && o->refresh_token ? request_token(o, grant, why) : FAIL_NONE;

	if (f != FAIL_NONE) {
		fail_prefix(why, "cannot refresh the access token");
		return f;
	}
	o->is_used = true;
	*token = view_str(o->access_token);
	return FAIL_NONE;
}

enum fail import_oauth_sign_in(struct import_oauth *o, const char *account, struct import_token_provider **out,
			       struct failure *why)
{
	enum fail f;

	*out = &o->tokens;
	if (g_strcmp0(o->account, account) == 0)
		return FAIL_NONE;
	set_secret(&o->account, NULL);
	set_secret(&o->refresh_token, NULL);
	f = post(o, o->provider->device_path, (const char *[]){ "scope", o->provider->scope, NULL }, why);
	if (f == FAIL_NONE)
		f = sign_in_by_device(o, account, why);
	else if (f == FAIL_REFUSED && o->provider->consent_url && answer_text(o, "error"))
		f = sign_in_by_code(o, account, why);
	if (f == FAIL_NONE)
		set_secret(&o->account, account);
	else
		fail_prefix(why, "sign-in failed");
	return f;
}

static enum fail choose_provider(struct import_oauth *o, const char *name, struct failure *why)
{
	for (size_t i = 0; i < sizeof(providers) / sizeof(providers[0]); i++)
		if (view_equal_nocase(view_trim(view_str(name)), view_str(providers[i].name))) {
			o->provider = &providers[i];
			return FAIL_NONE;
		}
	return fail_with(why, FAIL_REFUSED, "--oauth takes microsoft or google, not '%s'", name);
}

static enum fail choose_authority(struct import_oauth *o, const char *given, struct failure *why)
{
	struct view text = view_trim(view_str(given ? given : o->provider->authority));

	while (text.len && text.at[text.len - 1] == '/')
		text.len--;
	if (o->provider->tenants && text.len && view_find(text, 0, '/') == text.len)
		o->authority = g_strdup_printf("%s/%.*s", o->provider->tenants, VIEW_FMT(text));
	else
		o->authority = g_strdup_printf("%.*s", VIEW_FMT(text));
	if (!fetch_accepts_url(o->authority, true))
		return fail_with(why, FAIL_REFUSED, "--authority takes a Microsoft tenant or an https:// URL");
	return FAIL_NONE;
}

/* The file has the secret alone, or is the JSON that Google's console offers for a desktop app. */
static enum fail read_client_secret(struct import_oauth *o, const char *path, struct failure *why)
{
	struct buf text;
	enum fail f;

	buf_init(&text, TEXT_MAX);
	f = backup_read_secret(path, &text, why);
	buf_putc(&text, '\0');
	if (f == FAIL_NONE && buf_fits(&text)) {
		const char *secret = g_strstrip((char *)text.at);
		json_t *json = json_loads(secret, 0, NULL);

		if (secret[0] == '{')
			secret =
				json_string_value(json_object_get(json_object_get(json, "installed"), "client_secret"));
		set_secret(&o->client_secret, secret);
		json_decref(json);
	}
	wipe(&text);
	if (f == FAIL_NONE && (!o->client_secret || !o->client_secret[0]))
		return fail_with(why, FAIL_REFUSED, "%s has no client secret of a desktop app", path);
	return f;
}

static enum fail configure(struct import_oauth *o, const struct import_oauth_options *options, struct failure *why)
{
	enum fail f = choose_provider(o, options->provider, why);

	if (f == FAIL_NONE)
		f = choose_authority(o, options->authority, why);
	if (f != FAIL_NONE)
		return f;
	if (!options->client_id)
		return fail_with(why, FAIL_REFUSED,
				 "--oauth needs --client-id, the ID of a client that you registered");
	o->client_id = g_strstrip(g_strdup(options->client_id));
	if (options->secret_file)
		return read_client_secret(o, options->secret_file, why);
	if (o->provider->needs_secret)
		return fail_with(why, FAIL_REFUSED, "--oauth %s needs --secret-file with the client's secret",
				 o->provider->name);
	return FAIL_NONE;
}

enum fail import_oauth_create(const struct import_oauth_options *options, struct import_oauth **out,
			      struct failure *why)
{
	struct import_oauth *o = mem_zalloc(sizeof(*o));
	enum fail f = configure(o, options, why);

	o->tokens.get = get_token;
	if (f == FAIL_NONE)
		*out = o;
	else
		import_oauth_destroy(&o);
	return f;
}

void import_oauth_destroy(struct import_oauth **at)
{
	struct import_oauth *o = *at;

	*at = NULL;
	if (!o)
		return;
	json_decref(o->answer);
	set_secret(&o->refresh_token, NULL);
	set_secret(&o->access_token, NULL);
	set_secret(&o->client_secret, NULL);
	g_free(o->account);
	g_free(o->client_id);
	g_free(o->authority);
	mem_free(o);
}
