#include "main/conn_user.h"

#include <utlist.h>

#include "mailbox/seal/seal.h"
#include "mailbox/table.h"
#include "main/conn_login.h"
#include "main/conn_pass.h"
#include "replicate/client_servers.h"

#include "lib/base/banned.h"

void conn_user_leave(struct conn *c)
{
	if (!c->user)
		return;
	/* NOLINTNEXTLINE(clang-analyzer-core.NullDereference): it takes a list of one for a longer one */
	DL_DELETE2(*worker_user_watchers(c->user), c, watch_prev, watch_next);
	worker_release(c->worker, &c->user);
	unlocked_finish(&c->unlocked);
	c->seal_table = (struct oid){ 0 };
}

/* Sealed mail. ----------------------------------------------------------------------------------------------------- */

static bool reads_mail(const struct conn *c)
{
	return c->imap || c->pop;
}

/* A session of the password would open the new key by logging in again, so it need not. */
static bool adopt_key(struct conn *c, struct view user, const struct seal_key_id *id)
{
	struct node *n = c->worker->node;
	struct directory *dir = node_directory(n);
	const bool is_adopted = conn_login_is_by_password(c, dir) && unlock_adopt(n, user, id, &c->unlocked);

	directory_unref(&dir);
	return is_adopted;
}

bool conn_user_can_read(struct conn *c)
{
	struct keeper *k = worker_user_keeper(c->user);
	struct source *source = &c->worker->source;
	const unsigned n_missing = source->n_missing;
	struct seal_state state;
	struct oid table;
	enum fail f;

	if (!reads_mail(c) || !keeper_home(k) || !home_table_id(keeper_home(k), SEAL_TABLE, &table) ||
	    oid_equal(&table, &c->seal_table))
		return true;
	f = seal_read_state(keeper_home(k), source, &state, NULL);
	source->n_missing = n_missing;
	if (f != FAIL_NONE) /* the next change tries again; meanwhile a message without its key fails by itself */
		return true;
	if (!seal_key_id_is_none(&state.key) && !seal_keys_find(c->unlocked.keys, &state.key) &&
	    !adopt_key(c, keeper_user(k), &state.key))
		return false;
	c->seal_table = table;
	return true;
}

struct unlocking {
	struct job job;
	struct conn *conn;
	struct unlocked unlocked;
	enum fail result;
};

static void unlock(struct job *j)
{
	struct unlocking *u = (struct unlocking *)j;
	struct failure why;

	u->result = unlock_login(u->conn->login, &u->unlocked, &why);
}

static void refuse(struct conn *c, enum fail result)
{
	conn_user_leave(c); /* may destroy the account actor */
	c->type->settled(c, result);
}

static void unlocked(struct job *j)
{
	struct unlocking *u = (struct unlocking *)j;
	struct conn *c = u->conn;
	const enum fail result = u->result;

	c->unlocked = u->unlocked;
	c->login->keys = LOGIN_UNLOCKED;
	mem_free(u);
	if (result == FAIL_NONE)
		conn_user_ready(c);
	else
		refuse(c, result);
}

static void begin_unlocking(struct conn *c)
{
	struct unlocking *u = mem_alloc(sizeof(*u));

	*u = (struct unlocking){ { .work = unlock, .done = unlocked, .home = &c->worker->q, .number = c->number }, c };
	c->login->keys = LOGIN_UNLOCKING;
	jobs_submit(c->worker->node->hashing, &u->job);
}

/* Logging in. ------------------------------------------------------------------------------------------------------ */

/* On the user's worker. */
void conn_user_ready(struct conn *c)
{
	struct keeper *k;

	if (!c->login || !c->user || c->catch_up.done || c->login->keys == LOGIN_UNLOCKING)
		return;
	k = worker_user_keeper(c->user);
	if (keeper_trouble(k))
		refuse(c, keeper_trouble(k)->class == FAIL_CORRUPT ? FAIL_CORRUPT : FAIL_LATER);
	else if (!keeper_home(k))
		return;
	else if (c->login->keys == LOGIN_LOCKED && reads_mail(c) && home_was_ever_sealed(keeper_home(k)))
		begin_unlocking(c);
	else if (!conn_user_can_read(c) || conn_pass_is_needed(c->worker->node, keeper_user(k)))
		refuse(c, FAIL_LATER); /* the key or the holders have changed meanwhile */
	else
		c->type->settled(c, FAIL_NONE);
}

/* The client's other connections would show less than the passed one, so they are made to log in again. */
static void pass_to_peer(struct conn *c, enum pass_reason reason)
{
	struct conn *other, *next;

	DL_FOREACH_SAFE2(*worker_user_watchers(c->user), other, next, watch_next)
		if (other->imap && !other->login && !other->is_draining)
			conn_drain(other);
	conn_user_leave(c);
	conn_pass_login(c, reason);
}

static void on_caught_up(struct keeper_wait *w, enum fail class, const struct op_result *result,
			 const struct failure *why)
{
	struct conn *c = (struct conn *)((uint8_t *)w - offsetof(struct conn, catch_up));

	(void)result;
	(void)why;
	w->done = NULL;
	if (class == FAIL_NONE)
		conn_user_ready(c);
	else if (class == FAIL_FULL && !c->passed && !c->is_draining)
		pass_to_peer(c, PASS_FOR_DISK);
	else if (class == FAIL_NOTFOUND && !c->is_draining)
		pass_to_peer(c, PASS_FOR_ARRIVAL);
	else
		refuse(c, FAIL_LATER);
}

static void settle_in(struct conn *c)
{
	c->user = worker_use(c->worker, conn_login_user(c));
	DL_APPEND2(*worker_user_watchers(c->user), c, watch_prev, watch_next);
	keeper_go_on(worker_user_keeper(c->user)); /* a damaged account may have been repaired since */
	if (reads_mail(c))
		client_servers_note_login(worker_user_keeper(c->user), c->worker->node->facts);
	if (keeper_catch_up_for_login(worker_user_keeper(c->user), conn_pass_suits_arrival(c), &c->catch_up))
		c->catch_up.done = on_caught_up;
	else
		conn_user_ready(c);
}

static void travelled(struct task *t)
{
	struct conn *c = (struct conn *)((uint8_t *)t - offsetof(struct conn, travel));
	struct worker *w = worker_of_user(c->worker->node, conn_login_user(c));
	struct directory *dir = node_directory(w->node);
	bool holds = conn_login_is_valid(c, dir); /* a connection in transit misses directory changes */

	directory_unref(&dir);
	conn_arrive(c, w);
	if (w->draining || !holds)
		conn_drain(c); /* safe: it waits for this login; settle_in may free it */
	settle_in(c);
}

void conn_user_logged_in(struct conn *c, enum fail result)
{
	struct worker *w;

	if (result != FAIL_NONE) {
		c->type->settled(c, result);
		return;
	}
	w = worker_of_user(c->worker->node, conn_login_user(c));
	if (w == c->worker) {
		settle_in(c);
		return;
	}
	conn_depart(c);
	c->travel.run = travelled;
	runq_post(&w->q, &c->travel);
}

/* After login. ----------------------------------------------------------------------------------------------------- */

enum session_want conn_user_step(struct conn *c)
{
	struct source *source = &c->worker->source; /* of all sessions of this worker */
	struct seal_keys *outer = source->keys;
	enum session_want want;

	if (!reads_mail(c))
		return c->type->step(c);
	source->keys = c->unlocked.keys;
	want = c->type->step(c);
	source->keys = outer;
	return want;
}

struct pending_op {
	struct keeper_wait wait; /* first: it is cast back */
	struct conn *conn;
	conn_op_done *done;
};

static void op_done(struct keeper_wait *w, enum fail class, const struct op_result *, const struct failure *why)
{
	const struct pending_op op = *(struct pending_op *)w;

	mem_free(w);
	if (op.done(op.conn, class, why))
		conn_answered(op.conn);
}

void conn_user_submit(struct conn *c, struct op *op, conn_op_done *done)
{
	struct pending_op *pending = mem_alloc(sizeof(*pending));

	*pending = (struct pending_op){ { op_done }, c, done };
	keeper_submit(worker_user_keeper(c->user), op, &pending->wait);
}

static void warmed(void *ctx)
{
	struct conn *c = ctx;

	c->type->warmed(c);
	conn_answered(c);
}

void conn_user_warm(struct conn *c)
{
	keeper_warm(&c->worker->env, &c->worker->source, warmed, c);
}
