#include "node/login/login.h"

#include <assert.h>
#include <openssl/crypto.h>

#include "lib/auth/app_password.h"
#include "lib/base/log.h"
#include "mailbox/users/delegates.h"
#include "mailbox/users/ldap_link.h"
#include "mailbox/users/suspension.h"
#include "node/client_policy.h"
#include "node/login/login_password.h"
#include "node/login/oauth.h"
#include "node/login/old_login.h"
#include "node/requests.h"
#include "replicate/cluster/host.h"
#include "replicate/cluster/user_stats.h"
#include "services/ldap/service.h"

#include "lib/base/banned.h"

static struct node *node_of(const struct login *l)
{
	return l->asker.worker->node;
}

/* The user. -------------------------------------------------------------------------------------------------------- */

struct view login_own_hash(const struct directory_user *person)
{
	return browser_has_second_factor(person->record) ? VIEW_NONE : person->password;
}

struct view login_own_scram(const struct directory_user *person)
{
	return browser_has_second_factor(person->record) ? VIEW_NONE : person->scram;
}

/* A node that is limited to certain users serves only them: another user's changes would not replicate. */
static bool is_served(struct node *n, const struct directory *dir, struct view user)
{
	struct directory_node me;

	return !directory_node(dir, &n->id, &me) || me.n_grants == 0 || record_has(me.record, "grant", user);
}

/* Resolves the login name.  Returns the record of l->person, or NULL if there is no such user. */
static const struct record *identify(struct login *l, const struct directory *dir, struct view name)
{
	struct directory_login known;
	const struct directory_user *p = &known.person;

	l->exists = directory_login(dir, name, &known);
	l->allowed = l->exists && known.allowed && is_served(node_of(l), dir, known.user);
	l->is_guest = l->exists && known.is_guest && is_served(node_of(l), dir, known.user);
	l->user = arena_copy(&l->arena, l->exists ? known.user : name);
	l->person = l->exists ? arena_copy(&l->arena, p->name) : directory_login_authcid(l->user);
	if (!l->exists)
		return NULL;
	l->created = p->created;
	if (!l->asker.only_apps) {
		l->needs_app = !l->asker.is_browser && browser_has_second_factor(p->record);
		l->hash = arena_copy(&l->arena, l->asker.is_browser ? p->password : login_own_hash(p));
		l->scram = arena_copy(&l->arena, login_own_scram(p));
		if (!l->needs_app && record_is_from_ldap(p->record)) {
			l->ldap_id = arena_copy(&l->arena, ldap_link_of(p->record).id);
			l->ldap_dn = arena_copy(&l->arena, ldap_link_of(p->record).dn);
		}
	}
	return p->record;
}

/* A login without a user name runs as one candidate; switches to the user whose app password matched. */
static void follow_app(struct login *l)
{
	struct directory *dir;

	if (!l->by_app || view_equal(l->app.person, l->person))
		return;
	dir = node_directory(node_of(l));
	(void)identify(l, dir, directory_address(dir, l->app.person));
	l->place.user = l->person;
	directory_unref(&dir);
}

/* Completing a login. ---------------------------------------------------------------------------------------------- */

struct view login_secret(const struct login *l)
{
	if (l->by_app)
		return l->letters;
	return l->has_password ? l->password : l->client_key;
}

void login_destroy(struct login **at)
{
	struct login *l = *at;

	if (!l)
		return;
	*at = NULL;
	old_login_destroy(&l->old);
	if (l->password.len)
		OPENSSL_cleanse((void *)l->password.at, l->password.len);
	if (l->letters.len)
		OPENSSL_cleanse((void *)l->letters.at, l->letters.len);
	if (l->client_key.len)
		OPENSSL_cleanse((void *)l->client_key.at, l->client_key.len);
	arena_finish(&l->arena);
	mem_free(l);
}

/* Releases the login's place in its queue, if it has one. */
static void tried(struct login *l, enum login_outcome outcome)
{
	struct node *n = node_of(l);
	struct login_place *p = &l->place;

	if (p->line)
		logins_tried(n->logins, p, outcome, n->clock->steady_ms(n->clock));
	p->line = NULL;
}

/* Logs the app password's name, so that the user knows which one to revoke. */
static void log_app(const struct login *l)
{
	struct log_line line;

	log_begin(&line, LOG_INFO, "app-password");
	log_text(&line, "session", l->asker.session);
	log_view(&line, "user", l->person);
	log_view(&line, "name", l->app.name);
	log_end(&line);
}

/* A device that retries an old password for weeks counts as one guess.  SCRAM does not reveal the password, so all
 * SCRAM failures for one user count as one. */
static bool is_new_guess(const struct login *l)
{
	const struct view secret = l->has_token || l->old ? l->password : VIEW("\0SCRAM");
	struct guard *g = node_of(l)->guard;

	if (l->has_password && !l->old)
		return l->place.line != NULL; /* otherwise it is cached as wrong */
	if (guard_refused(g, l->place.address, l->person, l->hashes, secret))
		return false;
	guard_refuse(g, l->place.address, l->person, l->hashes, secret);
	return true;
}

/* Logs why the user's own password no longer works in mail clients. */
static void log_needs_app(const struct login *l)
{
	struct log_line line;

	log_begin(&line, LOG_WARN, "app-password-needed");
	log_text(&line, "session", l->asker.session);
	log_view(&line, "user", l->person);
	log_text(&line, "cause", "second factor");
	log_end(&line);
}

static void note_outcome(struct login *l)
{
	if (l->outcome == LOGIN_RIGHT) {
		strangers_note_login(node_of(l), l->place.address);
		user_stats_note_login(node_of(l)->host->user_stats, l->person);
	} else if (l->outcome == LOGIN_WRONG && is_new_guess(l)) {
		strangers_note_wrong_password(node_of(l), l->place.address);
		if (l->needs_app)
			log_needs_app(l);
	}
}

void login_log_delegate(const char *session, struct view user, struct view delegate, bool allowed)
{
	struct log_line line;

	log_begin(&line, allowed ? LOG_INFO : LOG_WARN, allowed ? "delegate" : "delegate-refused");
	log_text(&line, "session", session);
	log_view(&line, "user", user);
	log_view(&line, "delegate", delegate);
	log_end(&line);
}

/* The password was right, so a device that keeps trying it gets nobody banned. */
static void refuse_if_suspended(struct login *l)
{
	struct directory *dir = node_directory(node_of(l));
	struct log_line line;

	if (directory_refuses_login(dir, l->person)) {
		l->outcome = LOGIN_UNTRIED;
		l->fits = false;
		log_begin(&line, LOG_WARN, "login-suspended");
		log_text(&line, "session", l->asker.session);
		log_view(&line, "user", l->person);
		log_end(&line);
	}
	directory_unref(&dir);
}

static bool is_still_on_old_server(const struct login *l)
{
	struct directory *dir = node_directory(node_of(l));
	const bool is = old_login_is_required(l, dir);
	struct log_line line;

	directory_unref(&dir);
	if (is) {
		log_begin(&line, LOG_WARN, "login-not-migrated");
		log_text(&line, "session", l->asker.session);
		log_view(&line, "user", l->user);
		log_end(&line);
	}
	return is;
}

static void decided(struct login *l)
{
	if (l->outcome != LOGIN_UNTRIED)
		l->outcome = l->fits ? LOGIN_RIGHT : LOGIN_WRONG;
	follow_app(l);
	if (l->fits)
		refuse_if_suspended(l);
	if (l->fits && l->by_app)
		log_app(l);
	note_outcome(l);
	tried(l, l->outcome);
	l->asker.done(l, l->fits && is_still_on_old_server(l) ? FAIL_LATER : FAIL_NONE);
}

void login_note_malformed(struct node *n, struct view address, struct view token)
{
	if (guard_refused(n->guard, address, VIEW(""), VIEW(""), token))
		return;
	guard_refuse(n->guard, address, VIEW(""), VIEW(""), token);
	strangers_note_wrong_password(n, address);
}

/* Fails the login temporarily, as during shutdown. */
static void put_off(struct login *l)
{
	tried(l, LOGIN_UNTRIED);
	l->asker.done(l, FAIL_LATER);
}

/* The password. ---------------------------------------------------------------------------------------------------- */

static void check_more(struct login *l)
{
	if (l->fits && l->asker.more) {
		l->outcome = l->asker.more(l);
		l->fits = l->outcome == LOGIN_RIGHT;
		l->lacks_more = !l->fits;
	}
}

static void check_password(struct job *j)
{
	struct login *l = (struct login *)j;

	l->put_off = atomic_load(&node_of(l)->draining);
	if (l->put_off)
		return;
	l->fits = login_password_fits(l);
	check_more(l);
}

static void password_checked(struct job *j)
{
	struct login *l = (struct login *)j;

	if (l->put_off) {
		put_off(l);
		return;
	}
	if (!l->fits && !l->lacks_more)
		guard_refuse(node_of(l)->guard, l->place.address, l->person, l->hashes, l->password);
	decided(l);
}

/* Access tokens. --------------------------------------------------------------------------------------------------- */

/* The identity provider may spell the user's address differently from the directory. */
static bool is_persons(const struct login *l, struct view name)
{
	struct directory *dir = node_directory(node_of(l));
	struct directory_user known;
	bool same = directory_user_by_address(dir, name, &known) && view_equal(known.name, l->person);

	directory_unref(&dir);
	return same && l->exists;
}

/* FAIL_REFUSED: the token does not log this user in.  FAIL_LATER: the provider gave no usable answer. */
static enum fail check_token(const struct login *l, struct failure *why)
{
	struct conf *conf = node_conf(node_of(l));
	const struct oidc_client client = oauth_client_of(node_of(l), conf);
	const char *field;
	struct buf name;
	enum fail f;

	buf_init(&name, USER_NAME_MAX);
	f = oauth_token_user(&client, conf, l->password, &name, &field, why);
	if (f == FAIL_NONE && !is_persons(l, buf_view(&name)))
		f = fail_with(why, FAIL_REFUSED, "the token's field `%s` is '%.*s', which is not this user here", field,
			      VIEW_FMT(buf_view(&name)));
	buf_finish(&name);
	conf_unref(&conf);
	return f;
}

static void log_failure(const struct login *l, enum log_level level, const char *event, const struct failure *why)
{
	struct log_line line;

	log_begin(&line, level, event);
	log_text(&line, "session", l->asker.session);
	log_view(&line, "user", l->person);
	log_text(&line, "error", why->text);
	log_end(&line);
}

static void ask_provider(struct job *j)
{
	struct login *l = (struct login *)j;
	struct node *n = node_of(l);
	struct failure why;

	l->put_off = atomic_load(&n->draining);
	if (l->put_off)
		return;
	l->asked = check_token(l, &why);
	l->fits = l->asked == FAIL_NONE;
	oauth_note_trouble(n, l->asked == FAIL_LATER);
	if (l->asked == FAIL_REFUSED)
		log_failure(l, LOG_INFO, "token-refused", &why);
	else if (l->asked == FAIL_LATER && !atomic_load(&n->draining))
		log_failure(l, LOG_ERROR, "token-trouble", &why);
}

static void provider_asked(struct job *j)
{
	struct login *l = (struct login *)j;

	limiter_release(node_of(l)->requests->limiters[REQUEST_TOKEN], VIEW_NONE);
	if (l->put_off || l->asked == FAIL_LATER)
		put_off(l);
	else
		decided(l);
}

/* LDAP. ------------------------------------------------------------------------------------------------------------ */

static void answer_after(struct login *l, unsigned ms);

/* What may be an app password is never sent to LDAP. */
static bool is_for_ldap(const struct login *l)
{
	return l->ldap_id.len > 0 && l->has_password && l->n_apps == 0;
}

static void ask_ldap(struct job *j)
{
	struct login *l = (struct login *)j;
	const struct ldap_login login = { l->ldap_id, l->ldap_dn, l->hash, l->password };
	struct failure why;

	l->asked = ldap_service_verify(node_of(l)->host->ldap, &login, &why);
	l->fits = l->asked == FAIL_NONE;
	l->put_off = l->asked == FAIL_LATER;
	if (l->asked == FAIL_REFUSED)
		log_failure(l, LOG_INFO, "ldap-login-refused", &why);
	else if (l->put_off && !atomic_load(&node_of(l)->draining))
		log_failure(l, LOG_WARN, "ldap-login-failed", &why);
	check_more(l);
}

/* A password that was refused before is no new guess, but LDAP is asked again: it may have become correct there. */
static void ldap_asked(struct job *j)
{
	struct login *l = (struct login *)j;
	struct node *n = node_of(l);

	limiter_release(n->requests->limiters[REQUEST_LDAP], VIEW_NONE);
	if (l->asked == FAIL_REFUSED && guard_refused(n->guard, l->place.address, l->person, l->hashes, l->password)) {
		tried(l, LOGIN_UNTRIED);
		answer_after(l, LOGIN_REFUSED_MS);
	} else {
		password_checked(j);
	}
}

/* Verification. ---------------------------------------------------------------------------------------------------- */

static struct job *prepare_job(struct login *l, void (*work)(struct job *), void (*done)(struct job *))
{
	l->job = (struct job){ .work = work,
			       .done = done,
			       .home = &l->asker.worker->q,
			       .group = (uintptr_t)l->place.line,
			       .number = l->asker.number };
	return &l->job;
}

/* For a check that waits for another host.  `done` releases the slot. */
static void submit_check(struct login *l, enum request_kind kind, void (*work)(struct job *),
			 void (*done)(struct job *))
{
	struct requests *r = node_of(l)->requests;

	if (limiter_acquire(r->limiters[kind], VIEW_NONE, NULL) == FAIL_NONE)
		resumable_submit(r->checks, prepare_job(l, work, done));
	else
		put_off(l);
}

static void old_server_asked(struct login *l, enum fail class)
{
	if (class == FAIL_NONE)
		decided(l);
	else
		put_off(l);
}

/* A password cached as correct bypasses the hashing queue. */
static void look_at_password(struct login *l)
{
	struct node *n = node_of(l);

	l->delayed = false;
	if (l->old) {
		old_login_start(l, old_server_asked);
		return;
	}
	if (l->has_token) {
		submit_check(l, REQUEST_TOKEN, ask_provider, provider_asked);
		return;
	}
	if (is_for_ldap(l)) {
		submit_check(l, REQUEST_LDAP, ask_ldap, ldap_asked);
		return;
	}
	if (l->has_password && (l->asker.more || !login_password_is_known(l))) {
		jobs_submit(n->hashing, prepare_job(l, check_password, password_checked));
		return;
	}
	l->fits = l->fits || l->has_password;
	decided(l);
}

/* Logins with a cached result bypass the queue. -------------------------------------------------------------------- */

static struct login *login_of(ev_timer *t)
{
	return (struct login *)((uint8_t *)t - offsetof(struct login, delay));
}

static void on_answer(struct ev_loop *loop, ev_timer *t, int revents)
{
	struct login *l = login_of(t);

	(void)loop;
	(void)revents;
	l->delayed = false; /* the login lives on while its account is opened, but can no longer be cancelled */
	decided(l);
}

static void wait_for(struct login *l, double seconds, void (*then)(struct ev_loop *loop, ev_timer *t, int revents))
{
	ev_timer_init(&l->delay, then, seconds, 0);
	ev_timer_start(l->asker.worker->loop, &l->delay);
}

static void answer_after(struct login *l, unsigned ms)
{
	l->delayed = true;
	wait_for(l, ms / 1000.0, on_answer);
}

/* True if another host verifies the password, so that the cached results do not apply. */
static bool is_checked_elsewhere(const struct login *l)
{
	return l->old || is_for_ldap(l);
}

/* A recently rejected password is not a new guess: it delays no other login and costs no hash. */
static bool is_refused(const struct login *l)
{
	return l->has_password && !is_checked_elsewhere(l) &&
	       guard_refused(node_of(l)->guard, l->place.address, l->person, l->hashes, l->password);
}

static bool is_answered(struct login *l)
{
	struct node *n = node_of(l);

	if (is_refused(l)) {
		answer_after(l, LOGIN_REFUSED_MS);
		return true;
	}
	if (!l->has_password || is_checked_elsewhere(l) || l->asker.more ||
	    !logins_early(n->logins, &l->place, login_password_is_known(l), n->clock->steady_ms(n->clock)))
		return false;
	l->fits = true;
	answer_after(l, 0);
	return true;
}

/* Queueing and delays. --------------------------------------------------------------------------------------------- */

static void on_time(struct ev_loop *loop, ev_timer *t, int revents)
{
	(void)loop;
	(void)revents;
	look_at_password(login_of(t));
}

static void on_turn(struct task *t)
{
	struct login *l = (struct login *)((uint8_t *)t - offsetof(struct login, place.turn));
	struct node *n = node_of(l);
	unsigned delay = logins_delay_ms(n->logins, &l->place, n->clock->steady_ms(n->clock));

	ev_timer_stop(l->asker.worker->loop, &l->delay);
	if (is_refused(l)) { /* the same password was rejected meanwhile */
		tried(l, LOGIN_UNTRIED);
		answer_after(l, LOGIN_REFUSED_MS);
	} else if (delay == 0) {
		look_at_password(l);
	} else if (l->asker.worker->draining) {
		put_off(l);
	} else {
		l->delayed = true;
		wait_for(l, delay / 1000.0, on_time);
	}
}

static void on_waited_in_vain(struct ev_loop *loop, ev_timer *t, int revents)
{
	struct login *l = login_of(t);

	(void)loop;
	(void)revents;
	if (!l->place.line || logins_leave(node_of(l)->logins, &l->place))
		l->asker.done(l, FAIL_FULL);
}

void login_cancel(struct login *l)
{
	if (l->old)
		old_login_cancel(l->old);
	if (!l->delayed && !logins_leave(node_of(l)->logins, &l->place))
		return;
	ev_timer_stop(l->asker.worker->loop, &l->delay);
	if (l->delayed)
		put_off(l);
	else
		l->asker.done(l, FAIL_LATER);
}

static void wait_for_turn(struct login *l)
{
	bool waits;

	l->place = (struct login_place){
		.turn = { .run = on_turn },
		.home = &l->asker.worker->q,
		.address = l->asker.address,
		.user = l->person,
		.by_user = l->asker.by_user,
		.has_token = l->has_token || is_checked_elsewhere(l), /* both wait for another host */
	};
	if (is_answered(l))
		return;
	waits = logins_enqueue(node_of(l)->logins, &l->place);
	wait_for(l, waits ? LOGIN_WAIT_MAX_MS / 1000.0 : 0, on_waited_in_vain);
}

/* Starting a login. ------------------------------------------------------------------------------------------------ */

static struct login *create(const struct login_caller *asker, struct view password)
{
	struct login *l = mem_zalloc(sizeof(*l));
	char letters[APP_PASSWORD_LETTERS];

	arena_init(&l->arena);
	l->asker = *asker;
	if (!asker->is_browser && app_password_read(password, letters)) {
		l->letters = arena_copy(&l->arena, view_of(letters, sizeof(letters)));
		l->apps = arena_alloc(&l->arena, LOGIN_APPS_MAX * sizeof(l->apps[0]));
	}
	OPENSSL_cleanse(letters, sizeof(letters));
	return l;
}

/* Returns the first group of the app password that was given; empty if it was none. */
static struct view app_start(const struct login *l)
{
	return view_sub(l->letters, 0, APP_PASSWORD_GROUP);
}

/* Returns "A B", in the login's arena. */
static struct view join(struct login *l, struct view a, struct view b)
{
	struct view joined;
	struct buf both;

	buf_init(&both, SIZE_MAX);
	buf_put(&both, a);
	buf_putc(&both, ' ');
	buf_put(&both, b);
	joined = arena_copy(&l->arena, buf_view(&both));
	buf_finish(&both);
	return joined;
}

/* Adds an app password to the candidates if it could match.  A send-only password is a candidate only for
 * submission. */
static void consider_app(struct login *l, struct view person, const struct app *app)
{
	if (!l->apps || l->n_apps == LOGIN_APPS_MAX || !view_equal(app->start, app_start(l)) ||
	    (app->only_send && !l->asker.sends))
		return;
	l->apps[l->n_apps++] = (struct app_login){ .person = arena_copy(&l->arena, person),
						   .name = arena_copy(&l->arena, app->name),
						   .hash = arena_copy(&l->arena, app->hash),
						   .key = join(l, person, app->start),
						   .created = app->created };
	l->hashes = join(l, l->hashes, app->hash);
}

struct login *login_create(const struct login_caller *asker, struct view user, struct view password)
{
	struct login *l = create(asker, password);
	struct directory *dir = node_directory(node_of(l));
	const struct record *person = identify(l, dir, user);
	struct app app;

	l->hashes = l->hash;
	for (size_t at = 0; person && app_password_next(person, &at, &app);)
		consider_app(l, l->person, &app);
	if (password.len > 0)
		old_login_prepare(l, dir, user);
	directory_unref(&dir);
	return l;
}

struct login *login_create_nameless(const struct login_caller *asker, struct view password)
{
	struct login *l = create(asker, password);
	struct directory *dir = node_directory(node_of(l));
	const struct app_password_of_user *found = NULL;
	const size_t n = directory_find_apps(dir, app_start(l), &found);
	const struct app_login *known;

	assert(asker->only_apps);
	for (size_t i = 0; i < n; i++)
		consider_app(l, found[i].user, &found[i].app);
	known = login_password_known_app(l);
	if (l->n_apps > 0)
		(void)identify(l, dir, directory_address(dir, (known ? known : &l->apps[0])->person));
	directory_unref(&dir);
	return l;
}

void login_try_password(struct login *l, struct view password)
{
	l->password = arena_copy(&l->arena, password);
	l->has_password = true;
	wait_for_turn(l);
}

void login_try_token(struct login *l, struct view token)
{
	l->password = arena_copy(&l->arena, token);
	l->has_token = true;
	wait_for_turn(l);
}

void login_try_scram(struct login *l)
{
	wait_for_turn(l);
}
