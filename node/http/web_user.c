#include "node/http/web_user.h"

#include "lib/base/clock_trust.h"
#include "mailbox/users/suspension.h"
#include "node/http/api.h"
#include "node/http/laptop_sessions.h"
#include "node/http/pages.h"
#include "node/http/session_keys.h"
#include "node/push/push.h"
#include "replicate/cluster/host.h"
#include "replicate/cluster/user_stats.h"
#include "services/credentials/session_registry.h"
#include "services/credentials/web_secrets.h"

#include "lib/base/banned.h"

#define COOKIE_ATTRIBUTES "; Path=/; Secure; HttpOnly; SameSite=Strict"
#define RECENT_LOGIN_S    600  /* ours */
#define RECORD_WAIT_MS    3000 /* then a login succeeds before it is listed; ours */

static struct view own_secret(const struct node *n)
{
	return view_of(n->secret, sizeof(n->secret));
}

/* Verifying sessions. ---------------------------------------------------------------------------------------------- */

static bool is_signed(struct node *n, struct view cookie, struct view id, struct view credentials)
{
	bool good = web_session_is_signed(cookie, credentials, own_secret(n));
	struct web_secrets secrets;
	struct failure why;
	struct buf stored;

	buf_init(&stored, SIZE_MAX);
	if (!good && page_node_is_laptop(n) && laptop_sessions_read_secret(n->host, id, &stored))
		good = web_session_is_signed(cookie, credentials, buf_view(&stored));
	buf_finish(&stored);
	if (web_secrets_read(n->host, &secrets, &why) == FAIL_NONE)
		for (unsigned i = 0; i < secrets.n && !good; i++)
			good = web_session_is_signed(cookie, credentials, secrets.at[i]);
	web_secrets_finish(&secrets);
	return good;
}

bool web_user_session_has_ended(struct node *n, const struct web_session *s)
{
	const int64_t now = clock_unix_s(n->clock);

	/* A session that began under a fast clock must not outlast the longest lifetime. */
	return s->until_s <= now || clock_is_future(s->until_s - WEB_SESSION_REMEMBERED_S - WEB_SESSION_S, now) ||
	       facts_find(n->facts, FACT_SPENT, s->id, now, NULL);
}

/* Gossip is lost when all nodes restart.  A limited node has no such record (laptop_sessions.h). */
static bool is_recorded_as_ended(struct node *n, const struct web_session *s)
{
	struct record *clients = NULL;
	struct failure why;
	const bool has_ended = client_record_read(n->host, s->user, &clients, &why) == FAIL_NONE
				       ? client_record_has(clients, CLIENT_ENDED, s->id)
				       : why.class != FAIL_REFUSED;

	record_unref(&clients);
	return has_ended;
}

static bool find(struct node *n, struct view value, bool is_token, struct web_user *out)
{
	struct directory *dir = node_directory(n);
	struct directory_user user;
	struct buf credentials;
	bool good;

	*out = (struct web_user){ 0 };
	arena_init(&out->arena);
	buf_init(&credentials, SIZE_MAX);
	good = web_session_read(value, &out->arena, &out->session) && out->session.is_token == is_token &&
	       !web_user_session_has_ended(n, &out->session) && directory_user(dir, out->session.user, &user) &&
	       user_may_log_in(user.record);
	if (good) {
		browser_put_credentials(user.record, &credentials);
		out->is_admin = browser_is_admin(user.record);
		out->password = arena_copy(&out->arena, user.password);
		out->credentials = arena_copy(&out->arena, buf_view(&credentials));
		good = is_signed(n, value, out->session.id, out->credentials) &&
		       !is_recorded_as_ended(n, &out->session);
	}
	buf_finish(&credentials);
	directory_unref(&dir);
	if (!good)
		web_user_finish(out);
	return good;
}

bool web_user_find(struct node *n, struct view cookie, struct web_user *out)
{
	return find(n, cookie, false, out);
}

bool web_user_find_by_token(struct node *n, struct view token, struct view cookie, struct web_user *out)
{
	return token.len > 0 ? find(n, token, true, out) : find(n, cookie, false, out);
}

void web_user_finish(struct web_user *p)
{
	arena_finish(&p->arena);
}

/* A ticket has the format of a cookie, but is signed with other credentials. */
static void put_ticket_credentials(const struct record *user, struct buf *out)
{
	buf_puts(out, "ticket\n");
	browser_put_credentials(user, out);
}

bool web_user_find_by_ticket(struct node *n, const struct directory *dir, struct view ticket,
			     struct directory_user *out)
{
	struct buf credentials;
	struct web_session s;
	struct arena arena;
	bool good;

	arena_init(&arena);
	buf_init(&credentials, SIZE_MAX);
	good = web_session_read(ticket, &arena, &s) && !web_user_session_has_ended(n, &s) &&
	       directory_user(dir, s.user, out) && user_may_log_in(out->record);
	if (good) {
		put_ticket_credentials(out->record, &credentials);
		good = is_signed(n, ticket, s.id, buf_view(&credentials));
	}
	buf_finish(&credentials);
	arena_finish(&arena);
	return good;
}

static bool has_ticket(struct node *n, const struct web_session *s, const struct api_call *call)
{
	struct directory *dir = node_directory(n);
	struct directory_user user;
	const bool has =
		web_user_find_by_ticket(n, dir, api_text(call, "ticket"), &user) && view_equal(user.name, s->user);

	directory_unref(&dir);
	return has;
}

/* A limited node has no record. */
static bool is_recent(struct node *n, const struct web_session *s)
{
	const int64_t now_s = clock_unix_s(n->clock);
	struct record *clients = NULL;
	struct failure why;
	int64_t age_s;

	if (client_record_read(n->host, s->user, &clients, &why) != FAIL_NONE && why.class != FAIL_REFUSED)
		return false;
	age_s = now_s - session_registry_created_s(clients, s, now_s);
	record_unref(&clients);
	return age_s >= -RECENT_LOGIN_S && age_s <= RECENT_LOGIN_S;
}

bool web_user_is_confirmed(struct node *n, const struct web_user *p, const struct api_call *call,
			   struct page_answer *out)
{
	const struct web_session *s = &p->session;

	if (!s->is_guarded || s->by_link || api_text(call, "password").len > 0 || is_recent(n, s) ||
	    has_ticket(n, s, call))
		return true;
	out->status = 403;
	api_put(out, json_pack("{s:o, s:b}", "error", api_sentence("enter your current password, or log in again"),
			       "password", 1));
	return false;
}

/* Signing. --------------------------------------------------------------------------------------------------------- */

/* A node that can store no secret signs with its own.  The session is then valid only on that node, until it stops. */
static void put_signed(struct node *n, const struct web_session *s, struct view credentials, struct buf *out)
{
	struct web_secrets secrets;
	struct failure why;
	const bool shared = web_secrets_ensure(n->host, &secrets, &why) == FAIL_NONE && secrets.n > 0;
	struct view secret = shared ? secrets.at[0] : own_secret(n);
	struct buf stored;

	buf_init(&stored, SIZE_MAX);
	if (page_node_is_laptop(n)) {
		laptop_sessions_ensure_secret(n->host);
		secret = laptop_sessions_read_secret(n->host, s->id, &stored) ? buf_view(&stored) : secret;
	}
	web_session_put(s, credentials, secret, out);
	buf_finish(&stored);
	web_secrets_finish(&secrets);
}

static void put_cookie(struct node *n, const struct web_session *s, struct view credentials, struct buf *cookie)
{
	const int64_t now_s = clock_unix_s(n->clock);

	buf_puts(cookie, API_COOKIE "=");
	put_signed(n, s, credentials, cookie);
	buf_puts(cookie, COOKIE_ATTRIBUTES);
	if (web_session_is_remembered(s, now_s))
		buf_printf(cookie, "; Max-Age=%lld", (long long)(s->until_s - now_s));
}

static void record_use(struct node *n, const struct web_session *s, struct view credentials,
		       const struct api_call *call, int64_t wait_ms)
{
	user_stats_note_login(n->host->user_stats, s->user);
	session_registry_note(n->host, s, &(struct session_use){ call->address, call->user_agent, credentials },
			      wait_ms);
}

void web_user_put_token(struct node *n, const struct web_user *p, struct buf *out)
{
	struct directory *dir = node_directory(n);
	struct web_session s = p->session;
	struct directory_user user;
	struct buf credentials;

	buf_init(&credentials, SIZE_MAX);
	s.is_token = true;
	if (directory_user(dir, s.user, &user)) {
		browser_put_credentials(user.record, &credentials);
		put_signed(n, &s, buf_view(&credentials), out);
	}
	buf_finish(&credentials);
	directory_unref(&dir);
}

void web_user_put_ticket(struct node *n, const struct record *user, struct buf *out)
{
	struct web_session s = { .user = user->name,
				 .until_s = clock_unix_s(n->clock) + RECENT_LOGIN_S,
				 .by_sso = true };
	struct buf id, credentials;

	buf_init(&id, WEB_SESSION_ID_LEN);
	buf_init(&credentials, SIZE_MAX);
	web_session_make_id(n->rng, &id);
	s.id = buf_view(&id);
	put_ticket_credentials(user, &credentials);
	put_signed(n, &s, buf_view(&credentials), out);
	buf_finish(&credentials);
	buf_finish(&id);
}

static void name_session(struct node *n, struct web_session *s, struct api_call *call)
{
	const bool remembers = json_is_true(json_object_get(call->asked, "remember"));
	struct buf id;

	buf_init(&id, WEB_SESSION_ID_LEN);
	web_session_make_id(n->rng, &id);
	s->id = arena_copy(&call->arena, buf_view(&id));
	s->until_s = clock_unix_s(n->clock) + (remembers ? WEB_SESSION_REMEMBERED_S : WEB_SESSION_S);
	s->is_guarded = json_is_true(json_object_get(call->asked, "guard"));
	buf_finish(&id);
}

enum fail web_user_give_keys(struct node *n, struct web_session *s, const struct login *l, struct api_call *call,
			     struct failure *why)
{
	name_session(n, s, call);
	return session_keys_add_login(l, s, &call->arena, why);
}

void web_user_begin_session(struct node *n, struct web_session *s, struct view credentials, struct api_call *call,
			    struct buf *cookie)
{
	if (s->id.len == 0)
		name_session(n, s, call);
	put_cookie(n, s, credentials, cookie);
	record_use(n, s, credentials, call, RECORD_WAIT_MS);
}

void web_user_renew_session(struct node *n, const struct web_user *p, const struct api_call *call, struct buf *cookie)
{
	struct directory *dir = node_directory(n);
	struct web_session s = p->session;
	struct directory_user user;
	struct buf credentials;

	buf_init(&credentials, SIZE_MAX);
	if (directory_user(dir, s.user, &user)) {
		s.by_link = s.by_link && view_equal(user.password, p->password);
		browser_put_credentials(user.record, &credentials);
		put_cookie(n, &s, buf_view(&credentials), cookie);
		record_use(n, &s, buf_view(&credentials), call, RECORD_WAIT_MS);
	}
	buf_finish(&credentials);
	directory_unref(&dir);
}

void web_user_note_use(struct node *n, const struct web_user *p, const struct api_call *call)
{
	record_use(n, &p->session, p->credentials, call, 0);
}

void web_user_end_session(struct node *n, const struct web_user *p, struct buf *cookie)
{
	session_registry_end(n->host, &p->session);
	if (page_node_is_laptop(n))
		laptop_sessions_end(n->host, &p->session);
	if (!is_recorded_as_ended(n, &p->session))
		push_sweep_clients(n->push);
	session_keys_remove(n, &p->session);
	buf_puts(cookie, API_COOKIE "=" COOKIE_ATTRIBUTES "; Max-Age=0");
}
