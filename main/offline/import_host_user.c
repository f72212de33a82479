/* main/offline/import_host_user.c - applies one user of a host's import (import_host.h). */
#include <crypt.h>

#include "import/report.h"
#include "lib/auth/foreign_hash.h"
#include "lib/auth/password.h"
#include "mailbox/quota.h"
#include "main/offline/import_host.h"

#include "lib/base/banned.h"

#define PLAIN "{PLAIN}"
#define KIB   1024u

/* Passwords. ------------------------------------------------------------------------------------------------------- */

/* As a hash, an old password is not subject to the minimum length.  The first login replaces the hash. */
static const char *hash_password(struct host_plan *p, const char *password)
{
	struct crypt_data *data = mem_zalloc(sizeof(*data));
	char salt[CRYPT_GENSALT_OUTPUT_SIZE];
	const char *hash = NULL;

	if (crypt_gensalt_rn("$y$", 0, NULL, 0, salt, sizeof(salt)))
		hash = crypt_rn(password, salt, data, sizeof(*data));
	hash = host_text(p, "%s", hash ? hash : "");
	mem_free(data);
	return hash;
}

static const char *hash_of_unknown_password(struct host_plan *p)
{
	const char *hash;
	struct buf b;

	buf_init(&b, HASH_TEXT_MAX);
	password_invent(rng_system(), &b);
	hash = hash_password(p, arena_str(&p->arena, buf_view(&b)));
	buf_finish(&b);
	return hash;
}

/* A user without a usable password gets one that nobody knows, so that the mail has a place. */
static const char *hash_for(struct host_plan *p, const struct host_user *u)
{
	const char *hash = u->password;
	struct failure why;
	struct buf b;

	buf_init(&b, HASH_TEXT_MAX);
	if (hash && g_str_has_prefix(hash, PLAIN))
		hash = hash_password(p, hash + strlen(PLAIN));
	if (!hash) {
		host_omit(p, u->name, "no password found; set one with `passwd` or `login-link`");
	} else if (foreign_hash_read(view_str(hash), &b, &why) != FAIL_NONE) {
		const char *scheme = strchr(hash, '}') ? hash + 1 : "CRYPT";

		host_error(p, u->name, "the password in the scheme %.*s, so set one with `passwd` or `login-link`: %s",
			   (int)strspn(scheme, G_CSET_A_2_Z G_CSET_a_2_z G_CSET_DIGITS "-."), scheme, why.text);
		hash = NULL;
	}
	buf_finish(&b);
	return hash ? hash : hash_of_unknown_password(p);
}

/* The account. ----------------------------------------------------------------------------------------------------- */

static bool has_quota(const struct host_user *u)
{
	return u->quota_bytes > 0 || u->quota_messages > 0;
}

static bool is_same_limit(uint64_t limit, const json_t *here)
{
	return limit == 0 || limit == (uint64_t)json_integer_value(here);
}

static bool has_same_quota(const struct host_user *u, const json_t *here)
{
	const json_t *quota = json_object_get(here, "quota");

	return is_same_limit(u->quota_bytes, json_object_get(quota, "storage")) &&
	       is_same_limit(u->quota_messages, json_object_get(quota, "messages"));
}

/* `user set` takes a small size only with a unit. */
static const char *size_text(struct host_plan *p, unsigned long long bytes)
{
	return bytes < QUOTA_USABLE_MIN ? host_text(p, "%lluK", bytes / KIB) : host_text(p, "%llu", bytes);
}

static void set_option(struct host_import *h, const char *user, const char *option, const char *value)
{
	(void)host_import_change(h, user, HOST_WORDS("user", "set", option, value, "--", user), NULL);
}

static void set_quota(struct host_import *h, const struct host_user *u, bool is_lifted)
{
	if (u->quota_bytes > 0)
		set_option(h, u->name, "--quota", is_lifted ? "none" : size_text(h->plan, u->quota_bytes));
	if (u->quota_messages > 0)
		set_option(h, u->name, "--messages",
			   is_lifted ? "none" : host_text(h->plan, "%llu", (unsigned long long)u->quota_messages));
}

/* A suspended user gets the old password last, so that an interrupted import opens no closed account. */
static bool add_user(struct host_import *h, const struct host_user *u)
{
	const char *hash = hash_for(h->plan, u);

	if (!host_import_change(h, u->name, HOST_WORDS("user", "add", "--hash-stdin", "--", u->name),
				u->is_suspended ? hash_of_unknown_password(h->plan) : hash))
		return false;
	for (struct view rest = buf_view(&h->said); rest.len > 0;) { /* such as that the user is not sealed yet */
		const struct view line = view_cut(&rest, '\n');

		import_print_notice("%s: %.*s", u->name, VIEW_FMT(line));
	}
	if (u->is_suspended && host_import_change(h, u->name, HOST_WORDS("user", "suspend", "--", u->name), NULL))
		(void)host_import_change(h, u->name, HOST_WORDS("passwd", "--hash-stdin", "--", u->name), hash);
	set_quota(h, u, false);
	if (u->full_name)
		set_option(h, u->name, "--name", u->full_name);
	return true;
}

static void omit_differences(struct host_import *h, const struct host_user *u, const json_t *here)
{
	const json_t *suspended = json_object_get(here, "suspended");

	if (!has_same_quota(u, here))
		host_omit(h->plan, u->name, "the quota, as the user exists with another; see `user set`");
	if (u->is_suspended && (!suspended || json_is_null(suspended) || json_is_false(suspended)))
		host_omit(h->plan, u->name, "the suspension, as the user exists; see `user suspend`");
}

/* Scripts. --------------------------------------------------------------------------------------------------------- */

static bool is_active(const json_t *script)
{
	return json_is_true(json_object_get(script, "active"));
}

static bool has_active_script(json_t *here)
{
	for (void *at = json_object_iter(here); at; at = json_object_iter_next(here, at))
		if (is_active(json_object_iter_value(at)))
			return true;
	return false;
}

/* Returns true if the script is new. */
static bool put_script(struct host_import *h, const char *user, const struct host_script *s, const json_t *here)
{
	if (!json_object_get(here, s->name))
		return host_import_change(h, user, HOST_WORDS("sieve", "put", "--", user, s->name), s->text);
	if (host_import_ask(h, user, HOST_WORDS("sieve", "get", "--", user, s->name), NULL) &&
	    !view_equal(buf_view(&h->said), view_str(s->text)))
		host_omit(h->plan, user, "the Sieve script %s, as it exists with another text", s->name);
	return false;
}

static void put_scripts(struct host_import *h, const struct host_user *u, bool is_new)
{
	json_t *here = is_new && h->is_dry_run
			       ? json_object()
			       : host_import_list(h, u->name, HOST_WORDS("sieve", "list", "--json", "--", u->name));
	bool activates = false;

	if (!here)
		return;
	for (unsigned i = 0; i < u->scripts->len; i++) {
		const struct host_script *s = u->scripts->pdata[i];

		if (put_script(h, u->name, s, here) && s->name == u->active_script)
			activates = !has_active_script(here);
	}
	if (activates)
		(void)host_import_change(h, u->name, HOST_WORDS("sieve", "activate", "--", u->name, u->active_script),
					 NULL);
	else if (u->active_script && !is_active(json_object_get(here, u->active_script)))
		host_omit(h->plan, u->name, "the activation of the Sieve script %s; see `sieve activate`",
			  u->active_script);
	json_decref(here);
}

/* Mail. ------------------------------------------------------------------------------------------------------------ */

/* A user who was over quota at the old host gets all mail.  A quota that was set here is never lifted. */
static void import_mail(struct host_import *h, struct host_user *u, const struct host_mail *m, bool is_old_quota)
{
	const unsigned n_omissions = h->plan->omissions->len;
	const uint64_t messages = u->messages, entries = u->entries;

	if (host_import_mail(h, u, m) != FAIL_FULL || !is_old_quota)
		return;
	g_ptr_array_set_size(h->plan->omissions, (int)n_omissions);
	u->messages = messages;
	u->entries = entries;
	set_quota(h, u, true);
	(void)host_import_mail(h, u, m);
	set_quota(h, u, false);
	import_print_notice("%s is over quota, and cannot receive mail", u->name);
}

void host_import_user(struct host_import *h, struct host_user *u, const json_t *here)
{
	bool is_old_quota;

	if (u->quota_bytes < QUOTA_USABLE_MIN) /* see size_text */
		u->quota_bytes = (u->quota_bytes + KIB - 1) / KIB * KIB;
	if (!here && !add_user(h, u)) {
		u->state = "failed";
		return;
	}
	u->state = here ? "exists" : "new";
	if (here)
		omit_differences(h, u, here);
	is_old_quota = has_quota(u) && (!here || has_same_quota(u, here));
	for (unsigned i = 0; i < u->mail->len; i++)
		import_mail(h, u, u->mail->pdata[i], is_old_quota);
	if (u->collections.path)
		import_mail(h, u, &u->collections, is_old_quota);
	if (u->scripts->len > 0)
		put_scripts(h, u, !here);
}
