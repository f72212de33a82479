#include "node/http/passkey_login.h"

#include "lib/base/json_make.h"
#include "lib/base/log.h"
#include "mailbox/users/suspension.h"
#include "services/credentials/passkey_use.h"

#include "lib/base/banned.h"

#define PURPOSE VIEW("login")

/* Options. --------------------------------------------------------------------------------------------------------- */

json_t *passkey_descriptors(const struct record *user, struct view rp_id)
{
	json_t *list = json_array();
	struct passkey p;

	for (size_t at = 0; passkey_next(user, &at, &p);)
		if (view_equal(p.rp_id, rp_id))
			(void)json_array_append_new(
				list, json_pack("{s:s, s:o}", "type", "public-key", "id", json_make_text(p.id)));
	return list;
}

json_t *passkey_login_options(struct node *n, struct api_call *call, const struct record *user, struct failure *why)
{
	struct view rp_id;
	json_t *allowed;

	if (passkey_site_id(n, call, &rp_id, why) != FAIL_NONE)
		return NULL;
	allowed = user ? passkey_descriptors(user, rp_id) : json_array();
	if (user && json_array_size(allowed) == 0) {
		json_decref(allowed);
		(void)fail_with(why, FAIL_REFUSED,
				"you need a passkey to log in, but have none for %.*s; ask your administrator for a "
				"login link",
				VIEW_FMT(rp_id));
		return NULL;
	}
	return json_pack("{s:o, s:o, s:o, s:s, s:i}", "challenge", passkey_site_challenge(n, PURPOSE), "rpId",
			 json_make_text(rp_id), "allowCredentials", allowed, "userVerification",
			 user ? "discouraged" : "required", "timeout", PASSKEY_CHALLENGE_MS);
}

/* Verifying. ------------------------------------------------------------------------------------------------------- */

bool passkey_login_is_given(const struct api_call *call)
{
	return api_text(call, "credential").len > 0;
}

static enum fail find_passkey(struct node *n, const struct api_call *call, const struct directory *dir,
			      struct passkey_login *l, struct failure *why)
{
	const struct view id = api_text(call, "credential"), handle = api_text(call, "user_handle");
	bool found;

	if (l->user) {
		found = passkey_find(l->user, id, &l->passkey) &&
			(handle.len == 0 || view_equal(handle, l->passkey.handle));
	} else {
		l->user = passkey_find_user(dir, id, handle, &l->passkey);
		found = l->user && directory_may_have(dir, &n->id, l->user->name);
	}
	return found ? FAIL_NONE : fail_with(why, FAIL_REFUSED, "the passkey is not registered");
}

/* A counter that does not grow suggests a cloned key (WebAuthn 6.1.1).  A synced passkey has clones by design. */
static enum fail check_counter(struct node *n, const struct passkey_login *l, struct failure *why)
{
	const uint32_t stored = passkey_use_read(n->host, l->user->name, &l->passkey).counter;

	if (stored == 0 || l->response.counter > stored || l->response.is_synced)
		return FAIL_NONE;
	return fail_with(why, FAIL_REFUSED, "the signature counter is %u after %u: the passkey may have been cloned",
			 l->response.counter, stored);
}

static enum fail verify(struct node *n, struct api_call *call, const struct directory *dir, struct passkey_login *l,
			struct failure *why)
{
	enum fail f = webauthn_read(WEBAUTHN_GET, api_text(call, "client_data"), api_text(call, "authenticator_data"),
				    &call->arena, &l->response, why);

	if (f == FAIL_NONE)
		f = passkey_site_check(n, l->response.challenge, PURPOSE, &l->challenge, why);
	if (f == FAIL_NONE)
		f = find_passkey(n, call, dir, l, why);
	if (f != FAIL_NONE)
		return f;
	if (!webauthn_is_for(&l->response, l->passkey.rp_id) ||
	    !webauthn_is_signed(&l->response, l->passkey.key, api_text(call, "signature")))
		return fail_with(why, FAIL_REFUSED, "the signature is wrong");
	if (!view_equal_nocase(l->response.host, l->passkey.host) && !passkey_site_has_host(n, l->response.host))
		return fail_with(why, FAIL_REFUSED,
				 "the login page was on %.*s; if that host is yours, add it to http.passkey_hosts",
				 VIEW_FMT(l->response.host));
	return check_counter(n, l, why);
}

static void log_refusal(const struct api_call *call, const struct passkey_login *l, const struct failure *why)
{
	struct log_line line;

	log_begin(&line, LOG_WARN, "passkey-refused");
	if (l->user)
		log_view(&line, "user", l->user->name);
	log_view(&line, "address", call->address);
	log_text(&line, "error", why->text);
	log_end(&line);
}

enum fail passkey_login_verify(struct node *n, struct api_call *call, const struct directory *dir,
			       const struct record *user, struct passkey_login *out, struct failure *why)
{
	struct passkey_login l = { .user = user };
	const enum fail f = verify(n, call, dir, &l, why);

	if (f == FAIL_NONE && !user_may_log_in(l.user))
		return fail_with(why, FAIL_LOCKED, "this account is suspended; ask your administrator");
	if (f == FAIL_NONE)
		*out = l;
	if (f != FAIL_REFUSED)
		return f;
	log_refusal(call, &l, why);
	return fail_with(why, FAIL_REFUSED, "this passkey is not accepted here; it may have been removed");
}

bool passkey_login_is_sufficient(const struct passkey_login *l)
{
	return l->passkey.is_verified && l->response.is_verified;
}

enum fail passkey_login_accept(struct node *n, const struct passkey_login *l, struct failure *why)
{
	const enum fail f = passkey_site_spend(n, &l->challenge, why);

	if (f == FAIL_NONE)
		passkey_use_note(n->host, l->user->name, &l->passkey, l->response.counter);
	return f;
}
