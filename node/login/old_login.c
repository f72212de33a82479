#include "node/login/old_login.h"

#include <errno.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "import/imap_connection.h"
#include "import/sources/proxy_login.h"
#include "lib/base/log.h"
#include "mailbox/users/gradual_migration.h"
#include "mailbox/users/ldap_link.h"
#include "node/client_address.h"
#include "node/requests.h"
#include "services/credentials/migration_password.h"

#include "lib/base/banned.h"

struct old_login {
	const char *host;
	struct view address; /* of the user */
	struct import_connection_options options;
	bool is_pop3;
	struct proxy_login dialog;
	struct import_observer observer; /* its cancel_fd is open while the old server is asked */
	struct import_transport *wire;
	ev_timer timeout;
	void (*done)(struct login *l, enum fail class);
	enum fail result;
	struct failure why;
};

static struct node *node_of(const struct login *l)
{
	return l->asker.worker->node;
}

/* Whose login it is. ----------------------------------------------------------------------------------------------- */

static struct view ip_address_of(struct view client)
{
	return view_equal(client, VIEW("unix")) ? VIEW_NONE : client_address_untagged(client);
}

/* The old server knows no app password, and would let a password bypass the second factor. */
static bool may_be_passed(const struct login *l, const struct directory *dir)
{
	return (l->asker.proxy != LOGIN_NO_PROXY || l->asker.sends) && l->n_apps == 0 && !l->needs_app &&
	       (!l->exists || migration_state(dir, l->user) != MIGRATION_DONE) &&
	       !directory_is_limited(dir, &node_of(l)->id);
}

void old_login_prepare(struct login *l, const struct directory *dir, struct view name)
{
	struct old_server server;
	struct old_login *old;
	struct directory_user known;
	const bool is_by_uid =
		!directory_user_by_address(dir, name, &known) && directory_user_by_login(dir, name, &known);
	struct view user, host;
	bool is_pop3;

	if (!may_be_passed(l, dir) ||
	    !migration_find_user(dir, is_by_uid ? known.address : name, &l->arena, &user, &server))
		return;
	is_pop3 = l->asker.proxy == LOGIN_PROXY_POP3 || (l->asker.sends && server.imap.len == 0);
	host = is_pop3 ? server.pop3 : server.imap;
	if (host.len == 0)
		return;
	user = arena_copy(&l->arena, user);
	if (!l->exists)
		l->user = l->person = user;
	l->old = old = mem_alloc(sizeof(*old));
	*old = (struct old_login){ .host = arena_str(&l->arena, host),
				   .options = { .any_certificate = server.any_certificate },
				   .address = user,
				   .is_pop3 = is_pop3,
				   .dialog = { .user = user, .client = ip_address_of(l->asker.address) },
				   .observer.cancel_fd = -1 };
	old->options.verifies_local_host =
		import_tls_parse(arena_str(&l->arena, server.tls), &old->options.tls, NULL) == FAIL_NONE;
	if (is_by_uid)
		old->dialog.user = ldap_login_read(name, &l->arena);
	else if (view_find(name, 0, '@') == name.len) /* the old server may have system users */
		old->dialog.user = view_sub(user, 0, view_find(user, 0, '@'));
	buf_init(&old->dialog.reply, SIZE_MAX);
	buf_init(&old->dialog.unread, SIZE_MAX);
}

void old_login_destroy(struct old_login **at)
{
	struct old_login *old = *at;

	*at = NULL;
	if (!old)
		return;
	import_connection_close(&old->wire);
	buf_finish(&old->dialog.reply);
	buf_finish(&old->dialog.unread);
	mem_free(old);
}

/* True if the login matched the copy of a password that the old server may have changed or revoked since.  A limited
 * node cannot ask that server. */
static bool relies_on_copy(const struct login *l, const struct directory *dir)
{
	struct old_server server;

	return !l->by_app && !l->has_token && l->ldap_id.len == 0 && !l->asker.is_browser &&
	       migration_state(dir, l->person) != MIGRATION_DONE &&
	       old_server_of(dir, directory_address(dir, l->person), &server) &&
	       server.imap.len + server.pop3.len > 0 && !directory_is_limited(dir, &node_of(l)->id);
}

bool old_login_is_required(const struct login *l, const struct directory *dir)
{
	struct directory_user user;

	if (l->old)
		return false;
	if (relies_on_copy(l, dir))
		return true;
	return !l->asker.sends && directory_user(dir, l->user, &user) &&
	       migration_state_of(dir, user.record) != MIGRATION_DONE &&
	       !(l->asker.is_browser && browser_is_admin(user.record));
}

/* The outcome. ----------------------------------------------------------------------------------------------------- */

struct failure old_login_last_failure(struct node *n)
{
	struct failure last = { 0 };

	pthread_mutex_lock(&n->lock);
	if (n->clock->steady_ms(n->clock) < n->old_login_ms + OLD_LOGIN_FAILING_MS)
		last = n->old_login;
	pthread_mutex_unlock(&n->lock);
	return last;
}

/* Only an answer of the same server clears a failure: IMAP may work while POP3 does not. */
static void note_health(struct node *n, const struct old_login *old)
{
	pthread_mutex_lock(&n->lock);
	if (old->result == FAIL_LATER) {
		(void)fail_with(&n->old_login, FAIL_LATER, "%s: %s", old->host, old->why.text);
		n->old_login_ms = n->clock->steady_ms(n->clock);
	} else if (view_starts(view_str(n->old_login.text), view_str(old->host))) {
		n->old_login.class = FAIL_NONE;
	}
	pthread_mutex_unlock(&n->lock);
}

static void finish(struct login *l)
{
	const struct old_login *old = l->old;
	struct log_line line;

	l->fits = old->result == FAIL_NONE;
	log_begin(&line, l->fits ? LOG_INFO : LOG_WARN, l->fits ? "old-server-login" : "old-server-login-failed");
	log_text(&line, "session", l->asker.session);
	log_view(&line, "address", l->asker.address);
	log_view(&line, "user", l->user);
	log_text(&line, "host", old->host);
	if (!l->fits)
		log_text(&line, "error", old->why.text);
	log_end(&line);
	old->done(l, l->fits || old->result == FAIL_REFUSED ? FAIL_NONE : FAIL_LATER);
}

/* Recording the user. ---------------------------------------------------------------------------------------------- */

static void record_user(struct job *j)
{
	struct login *l = (struct login *)j;
	struct node *n = node_of(l);
	struct directory_user user;
	struct directory *dir;
	bool is_recorded;

	if (atomic_load(&n->draining)) {
		l->old->result = fail_with(&l->old->why, FAIL_LATER, "this node is stopping");
		return;
	}
	l->old->result =
		migration_keep_password(n->host, l->old->address, l->password, &is_recorded, &l->old->why) == FAIL_NONE
			? FAIL_NONE
			: FAIL_LATER;
	dir = node_directory(n);
	if (l->old->result == FAIL_NONE && is_recorded && directory_user(dir, l->user, &user) &&
	    view_equal(user.password, l->hash))
		guard_remember(n->guard, l->person, l->hash, l->password);
	directory_unref(&dir);
}

/* (G2) The user may have been added or moved while the old server was asked. */
static bool is_answer_valid(const struct login *l, const struct directory *dir)
{
	const enum migration_state state = migration_state(dir, l->user);

	return state == MIGRATION_WAITING || (state == MIGRATION_SWITCHING && l->asker.sends);
}

static void user_recorded(struct job *j)
{
	struct login *l = (struct login *)j;
	struct directory *dir = node_directory(node_of(l));
	struct directory_user user;

	l->exists = l->allowed = directory_user_by_address(dir, l->old->address, &user);
	if (l->exists) {
		l->user = l->person = arena_copy(&l->arena, user.name);
		l->created = user.created;
		l->hash = arena_copy(&l->arena, login_own_hash(&user));
	}
	if (l->old->result == FAIL_NONE && !is_answer_valid(l, dir))
		l->old->result = fail_with(&l->old->why, FAIL_LATER, "the user is being moved here");
	directory_unref(&dir);
	finish(l);
}

/* Asking the old server. ------------------------------------------------------------------------------------------- */

static void log_in(void *arg)
{
	struct old_login *old = arg;

	old->result = FAIL_LATER;
	if (import_connection_open_with(old->host, &old->options, &old->observer, &old->wire, &old->why) == FAIL_NONE)
		old->result = (old->is_pop3 ? proxy_login_pop3 : proxy_login_imap)(old->wire, &old->dialog, &old->why);
	if (old->result == FAIL_LATER && import_check_cancelled(&old->observer, 0, NULL) != FAIL_NONE)
		(void)fail_with(&old->why, FAIL_LATER, "the server did not answer in time");
}

static void ask(struct job *j)
{
	resumable_wait(log_in, ((struct login *)j)->old);
}

static struct job *prepare_job(struct login *l, void (*work)(struct job *), void (*done)(struct job *))
{
	l->job = (struct job){ .work = work, .done = done, .home = &l->asker.worker->q, .number = l->asker.number };
	return &l->job;
}

static void answered(struct job *j)
{
	struct login *l = (struct login *)j;
	struct old_login *old = l->old;
	struct node *n = node_of(l);

	ev_timer_stop(l->asker.worker->loop, &old->timeout);
	(void)close(old->observer.cancel_fd);
	old->observer.cancel_fd = -1;
	limiter_release(n->requests->limiters[REQUEST_OLD_LOGIN], l->user);
	note_health(n, old);
	if (old->result != FAIL_NONE)
		finish(l);
	else if (guard_knows(n->guard, l->person, l->hash, l->password))
		user_recorded(j);
	else
		jobs_submit(n->hashing, prepare_job(l, record_user, user_recorded));
}

void old_login_cancel(struct old_login *old)
{
	if (old->observer.cancel_fd >= 0)
		(void)eventfd_write(old->observer.cancel_fd, 1);
}

static void on_timeout(struct ev_loop *loop, ev_timer *t, int revents)
{
	(void)loop;
	(void)revents;
	old_login_cancel(t->data);
}

static bool reserve(struct login *l)
{
	struct limiter *limiter = node_of(l)->requests->limiters[REQUEST_OLD_LOGIN];
	struct old_login *old = l->old;

	if (limiter_acquire(limiter, l->user, &old->why) != FAIL_NONE)
		return false;
	old->observer.cancel_fd = eventfd(l->asker.worker->draining, EFD_CLOEXEC);
	if (old->observer.cancel_fd >= 0)
		return true;
	(void)fail_errno(&old->why, errno, "cannot connect");
	limiter_release(limiter, l->user);
	return false;
}

void old_login_start(struct login *l, void (*done)(struct login *l, enum fail class))
{
	struct old_login *old = l->old;

	old->done = done;
	old->dialog.password = l->password;
	if (!reserve(l)) {
		old->result = FAIL_LATER;
		finish(l);
		return;
	}
	ev_timer_init(&old->timeout, on_timeout, OLD_LOGIN_TIMEOUT_MS / 1000.0, 0);
	old->timeout.data = old;
	ev_timer_start(l->asker.worker->loop, &old->timeout);
	resumable_submit(node_of(l)->requests->checks, prepare_job(l, ask, answered));
}

void old_login_take_stream(struct old_login *old, stream_callback *on_event, struct stream *stream, struct buf *reply)
{
	struct tls *tls;

	stream_open(stream, import_connection_take(&old->wire, &tls), on_event, on_event);
	if (tls)
		stream_secure(stream, tls);
	buf_put(reply, buf_view(&old->dialog.reply));
	buf_put(reply, buf_view(&old->dialog.unread));
}
