#include "main/conn_pass_wire.h"

#include "main/conn_login.h"
#include <arpa/inet.h>

#include "lib/base/banned.h"

#define CLIENT_KEY_LEN 32u /* bytes; RFC 7677 */

static json_t *text_of(struct view v)
{
	return json_stringn(v.len ? (const char *)v.at : "", v.len);
}

/* Writing. --------------------------------------------------------------------------------------------------------- */

static const char *method_of(const struct login *l)
{
	if (l->has_token)
		return "token";
	if (l->by_app)
		return "app";
	return l->has_password ? "password" : "scram";
}

static json_t *login_fields(const struct login *l)
{
	return json_pack("{s:o, s:I, s:b, s:s, s:o, s:I}", "person", text_of(l->person), "created",
			 (json_int_t)l->created, "guest", l->is_guest, "by", method_of(l), "hash",
			 text_of(l->by_app ? l->app.hash : l->hash), "app_created", (json_int_t)l->app.created);
}

static json_t *smtp_fields(const struct conn *c, const struct smtp_handover *s)
{
	return json_pack("{s:s, s:b, s:b, s:b, s:b}", "client", s->client, "logged_in", s->is_logged_in, "extended",
			 s->extended, "secure", s->secure, "own_login", conn_login_is_own(c));
}

json_t *passed_session_fields(const struct conn *c, const struct smtp_handover *smtp)
{
	return json_pack("{s:s, s:s, s:o}", "listener", listener_kind_name(c->kind), "session", c->id,
			 smtp ? "smtp" : "login", smtp ? smtp_fields(c, smtp) : login_fields(c->login));
}

struct view passed_session_secret(const struct conn *c)
{
	const struct login *l = c->login;

	if (c->sieved || l->has_token || !view_equal(l->person, l->user))
		return VIEW("");
	return login_secret(l);
}

/* Reading. --------------------------------------------------------------------------------------------------------- */

static bool read_kind(const char *name, enum listener_kind *out)
{
	static const enum listener_kind kinds[] = { LISTEN_IMAP,  LISTEN_IMAPS,      LISTEN_POP3,       LISTEN_POP3S,
						    LISTEN_SIEVE, LISTEN_SUBMISSION, LISTEN_SUBMISSIONS };

	for (size_t i = 0; i < sizeof(kinds) / sizeof(kinds[0]); i++) {
		if (strcmp(name, listener_kind_name(kinds[i])) == 0) {
			*out = kinds[i];
			return true;
		}
	}
	return false;
}

static void set_secret(struct login *l, const char *method, struct view secret)
{
	l->has_token = strcmp(method, "token") == 0;
	l->by_app = strcmp(method, "app") == 0;
	l->has_password = strcmp(method, "scram") != 0 || secret.len != CLIENT_KEY_LEN;
	if (l->by_app)
		l->letters = arena_copy(&l->arena, secret);
	else if (l->has_password)
		l->password = arena_copy(&l->arena, secret);
	else
		l->client_key = arena_copy(&l->arena, secret);
}

static struct login *read_login(json_t *fields, struct view user, struct view secret)
{
	const char *person, *method, *hash;
	json_int_t created, app_created;
	struct login *l;
	int is_guest;

	if (json_unpack(fields, "{s:s, s:I, s:b, s:s, s:s, s:I}", "person", &person, "created", &created, "guest",
			&is_guest, "by", &method, "hash", &hash, "app_created", &app_created) != 0)
		return NULL;
	l = mem_zalloc(sizeof(*l));
	arena_init(&l->arena);
	l->user = arena_copy(&l->arena, user);
	l->person = arena_copy(&l->arena, view_str(person));
	l->hash = l->app.hash = arena_copy(&l->arena, view_str(hash));
	l->created = created;
	l->app.created = app_created;
	l->exists = l->fits = l->is_passed = true;
	l->is_guest = is_guest;
	l->allowed = !is_guest;
	set_secret(l, method, secret);
	return l;
}

static bool read_smtp(json_t *fields, struct view user, struct passed_session *out)
{
	int is_logged_in, extended, secure;
	const char *client;

	if (json_unpack(fields, "{s:s, s:b, s:b, s:b}", "client", &client, "logged_in", &is_logged_in, "extended",
			&extended, "secure", &secure) != 0 ||
	    strlen(client) > SMTP_DOMAIN_MAX)
		return false;
	out->is_own_login = is_logged_in && json_is_true(json_object_get(fields, "own_login"));
	out->smtp = (struct smtp_handover){ user, client, is_logged_in, extended, secure };
	return true;
}

bool passed_session_read(const struct pass_request *r, struct view secret, struct passed_session *out)
{
	const char *listener;

	if (!r->client || json_unpack(r->fields, "{s:s, s:s}", "listener", &listener, "session", &out->id) != 0 ||
	    !read_kind(listener, &out->kind))
		return false;
	if (out->kind == LISTEN_SUBMISSION || out->kind == LISTEN_SUBMISSIONS)
		return read_smtp(json_object_get(r->fields, "smtp"), r->user, out);
	out->login = read_login(json_object_get(r->fields, "login"), r->user, secret);
	return out->login != NULL;
}

/* The result. ------------------------------------------------------------------------------------------------------ */

void passed_result_put(struct buf *out, enum fail result)
{
	char text[64];
	const uint32_t length = htonl((uint32_t)snprintf(text, sizeof(text), "{\"result\":\"%s\"}", fail_name(result)));

	buf_put(out, view_of(&length, sizeof(length)));
	buf_puts(out, text);
}

enum fail passed_result_of(const json_t *answer)
{
	static const enum fail results[] = { FAIL_NONE, FAIL_REFUSED, FAIL_CORRUPT, FAIL_LOCKED };
	const char *name = json_string_value(json_object_get(answer, "result"));

	for (size_t i = 0; name && i < sizeof(results) / sizeof(results[0]); i++)
		if (strcmp(name, fail_name(results[i])) == 0)
			return results[i];
	return FAIL_LATER;
}
