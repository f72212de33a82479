#include "main/conn_shared.h"

#include <uthash.h>
#include <utlist.h>

#include "lib/base/limits.h"
#include "mailbox/directory_index.h"
#include "mailbox/users/placement.h"
#include "mailbox/users/shared_mailbox.h"
#include "main/conn_login.h"
#include "node/sharing.h"

#include "lib/base/banned.h"

/* Another user's account, cached for all of a worker's connections that view it. */
struct visited {
	UT_hash_handle hh;
	unsigned visits;
	struct home *home; /* NULL until loaded */
	bool is_pinned;    /* its trees; false once the account is no longer held, and every look fails */
	size_t len;
	char name[]; /* NUL-terminated */
};

struct visit {
	struct imap_host host;
	struct conn *conn;
	struct visit *next;
	struct visited *visited;
	struct acl_person person; /* the visiting user */
	char *person_name, *prefix;
};

static struct visit *visit_of(struct imap_host *h)
{
	return (struct visit *)((uint8_t *)h - offsetof(struct visit, host));
}

/* The latest state. ------------------------------------------------------------------------------------------------ */

static struct home *visit_home(struct imap_host *h)
{
	return visit_of(h)->visited->home;
}

static void unpin_home(struct objstore *store, struct visited *v)
{
	if (v->is_pinned)
		objstore_unpin(store, home_tree(v->home), PIN_SHARED);
	v->is_pinned = false;
}

static void forget_home(struct objstore *store, struct visited *v)
{
	unpin_home(store, v);
	home_unref(&v->home);
}

static bool is_user(struct node *n, struct view name)
{
	struct directory *dir = node_directory(n);
	struct directory_user user;
	bool is = directory_user(dir, name, &user);

	directory_unref(&dir);
	return is;
}

/* True if a copy on this node no longer receives changes, and so may have grants that were revoked. */
static bool is_stale(struct node *n, struct view owner)
{
	struct directory *dir = node_directory(n);
	const bool is = placement_excludes(dir, &n->id, owner);

	directory_unref(&dir);
	return is;
}

static enum fail visit_look(struct imap_host *h, struct failure *why)
{
	struct worker *w = visit_of(h)->conn->worker;
	struct visited *v = visit_of(h)->visited;
	char ref[REF_NAME_MAX + 1];
	struct home *home;
	struct oid now;
	enum fail f;

	if (!is_user(w->node, h->owner))
		return fail_with(why, FAIL_NOTFOUND, "user %s no longer exists", v->name);
	if (is_stale(w->node, h->owner))
		return fail_with(why, FAIL_NOTFOUND, "this node does not hold the account of %s", v->name);
	home_ref_name(h->owner, ref);
	if (v->is_pinned && objstore_shown_ref(w->node->store, ref, &now) && oid_equal(&now, home_commit(v->home)))
		return FAIL_NONE;
	if (!objstore_pin_shown_ref(w->node->store, ref, PIN_REQUEST, &now))
		return fail_with(why, FAIL_NOTFOUND, "the account of %s is not on this node", v->name);
	f = home_load_after(&w->source, &now, v->home, &home, why);
	if (f == FAIL_NONE)
		objstore_pin(w->node->store, home_tree(home), PIN_SHARED);
	objstore_unpin(w->node->store, &now, PIN_REQUEST);
	if (f != FAIL_NONE)
		return f;
	forget_home(w->node->store, v);
	v->home = home;
	v->is_pinned = true;
	return FAIL_NONE;
}

/* Changes. --------------------------------------------------------------------------------------------------------- */

/* An op in transit to the owner's worker, and its result on the way back. */
struct errand {
	struct task task;
	struct keeper_wait wait;
	struct conn *conn;
	struct worker *worker; /* the owner's */
	struct worker_user *user;
	struct view owner;
	struct op *op; /* NULL: the account is to catch up */
	unsigned number;
	enum fail class;
	struct op_result result;
	struct failure why;
};

static void *copy_array(struct arena *arena, const void *from, size_t n, size_t len)
{
	void *to = arena_alloc(arena, n * len);

	if (n > 0 && from)
		memcpy(to, from, n * len);
	return from ? to : NULL;
}

/* Copies the parts that a session reads: the result is valid only during the account actor's callback. */
static void copy_result(struct op_result *to, const struct op_result *from)
{
	*to = *from;
	arena_init(&to->arena);
	to->from = copy_array(&to->arena, from->from, from->n, sizeof(*from->from));
	to->to = copy_array(&to->arena, from->to, from->n, sizeof(*from->to));
	to->guids = copy_array(&to->arena, from->guids, from->n, sizeof(*from->guids));
	to->modified = copy_array(&to->arena, from->modified, from->n_modified, sizeof(*from->modified));
}

static void come_home(struct task *t)
{
	struct errand *e = (struct errand *)t;
	struct conn *c = e->conn;
	bool all =
		imap_session_op_done(c->imap, e->number, e->class, e->class == FAIL_NONE ? &e->result : NULL, &e->why);

	if (e->class == FAIL_NONE)
		arena_finish(&e->result.arena);
	mem_free(e);
	if (all)
		conn_answered(c);
}

static void op_done(struct keeper_wait *w, enum fail class, const struct op_result *result, const struct failure *why)
{
	struct errand *e = (struct errand *)((uint8_t *)w - offsetof(struct errand, wait));

	e->class = class;
	if (class == FAIL_NONE)
		copy_result(&e->result, result ? result : &(struct op_result){ 0 });
	else
		e->why = *why;
	worker_release(e->worker, &e->user);
	e->task.run = come_home;
	runq_post(&e->conn->worker->q, &e->task);
}

/* On the owner's worker. */
static void arrive(struct task *t)
{
	struct errand *e = (struct errand *)t;

	e->wait.done = op_done;
	e->user = worker_use(e->worker, e->owner);
	if (e->op)
		keeper_submit(worker_user_keeper(e->user), e->op, &e->wait);
	else if (!keeper_catch_up(worker_user_keeper(e->user), true, &e->wait))
		op_done(&e->wait, FAIL_NONE, NULL, NULL);
}

static void visit_submit(struct imap_host *h, struct imap_session *s, struct op *op, unsigned number)
{
	struct conn *c = visit_of(h)->conn;
	struct errand *e = mem_zalloc(sizeof(*e));

	(void)s;
	e->conn = c;
	e->owner = h->owner; /* stays valid: the connection waits for the result */
	e->worker = worker_of_user(c->worker->node, h->owner);
	e->op = op;
	e->number = number;
	e->task.run = arrive;
	runq_post(&e->worker->q, &e->task);
}

static bool visit_catch_up(struct imap_host *h)
{
	visit_submit(h, NULL, NULL, 0);
	return true;
}

/* Messages in other users' mailboxes are never \Recent. */
static uint32_t visit_claim_recent(struct imap_host *h, const struct guid *mailbox, uint32_t uidnext, bool take)
{
	(void)h;
	(void)mailbox;
	(void)take;
	return uidnext;
}

/* Starting and ending visits. -------------------------------------------------------------------------------------- */

static struct visited *find_visited(struct worker *w, struct view owner)
{
	struct visited **all = sharing_visited(w->node->sharing, w->index), *v;

	HASH_FIND(hh, *all, owner.at, owner.len, v);
	if (!v) {
		v = mem_zalloc(sizeof(*v) + owner.len + 1);
		v->len = owner.len;
		memcpy(v->name, owner.at, owner.len);
		HASH_ADD_KEYPTR(hh, *all, v->name, v->len, v);
	}
	v->visits++;
	return v;
}

static bool is_member(const struct conn *c, const struct directory *dir, struct view owner)
{
	return conn_login_is_own(c) && shared_mailbox_has_member(dir, owner, view_str(c->person));
}

bool visits_are_valid(const struct conn *c, const struct directory *dir)
{
	for (const struct visit *v = c->visits; v; v = v->next)
		if (v->person.is_member != is_member(c, dir, v->host.owner))
			return false;
	return true;
}

static struct visit *create(struct conn *c, const struct directory_user *owner, const struct directory_user *person)
{
	struct visit *v = mem_zalloc(sizeof(*v));
	struct buf prefix;

	buf_init(&prefix, SIZE_MAX);
	buf_printf(&prefix, OTHERS "%.*s/", VIEW_FMT(owner->address));
	v->conn = c;
	v->visited = find_visited(c->worker, owner->name);
	v->prefix = mem_str(buf_view(&prefix));
	v->person_name = mem_str(person->name);
	v->person = (struct acl_person){ view_str(v->person_name), person->created };
	v->host = c->imap_host;
	v->host.home = visit_home;
	v->host.submit = visit_submit;
	v->host.catch_up = visit_catch_up;
	v->host.claim_recent = visit_claim_recent;
	v->host.look = visit_look;
	v->host.sharers = NULL;
	v->host.visit = NULL;
	v->host.own = &c->imap_host;
	v->host.prefix = view_str(v->prefix);
	v->host.owner = view_of(v->visited->name, v->visited->len);
	v->host.guest = &v->person;
	buf_finish(&prefix);
	return v;
}

/* False for a visit from before the owner was renamed, which has another prefix. */
static bool is_visit_to(const struct visit *v, const struct directory_user *owner)
{
	struct view rest = view_from(v->host.prefix, strlen(OTHERS));

	return view_equal(v->host.owner, owner->name) && view_equal(view_cut(&rest, '/'), owner->address);
}

struct imap_host *visit_begin(struct imap_host *h, struct view user)
{
	struct conn *c = (struct conn *)((uint8_t *)h - offsetof(struct conn, imap_host));
	struct directory *dir = node_directory(c->worker->node);
	struct directory_user owner, person;
	struct visit *v = NULL;
	unsigned n = 0;

	if (directory_user_by_address(dir, user, &owner) && view_find(owner.address, 0, '/') == owner.address.len &&
	    directory_user(dir, keeper_user(worker_user_keeper(c->user)), &person) &&
	    !view_equal(owner.name, person.name)) {
		for (v = c->visits; v && !is_visit_to(v, &owner); v = v->next)
			n++;
		if (!v && n < VISITS_MAX) {
			v = create(c, &owner, &person);
			v->person.is_member = is_member(c, dir, owner.name);
			LL_PREPEND(c->visits, v);
		}
	}
	directory_unref(&dir);
	return v ? &v->host : NULL;
}

/* Waits for the sharing index: a client that lists mailboxes just after a restart must not find shared ones missing. */
struct awaiting {
	struct job job;
	struct conn *conn;
};

static void await(struct job *j)
{
	sharing_wait(((struct awaiting *)j)->conn->worker->node->sharing);
}

static void awaited(struct job *j)
{
	struct conn *c = ((struct awaiting *)j)->conn;

	mem_free(j);
	imap_session_resume(c->imap);
	conn_answered(c);
}

struct sharer_callback {
	void (*each)(void *ctx, struct view user);
	void *ctx;
	struct directory *directory;
	const struct conn *conn;
};

static void report_sharer(void *ctx, struct view owner, unsigned rights)
{
	const struct sharer_callback *callback = ctx;
	struct directory_user user;

	(void)rights;
	if (directory_user(callback->directory, owner, &user) && !is_member(callback->conn, callback->directory, owner))
		callback->each(callback->ctx, user.address);
}

static void report_shared_mailboxes(const struct sharer_callback *callback, struct view user)
{
	const struct record *owner;

	for (size_t at = 0; (owner = directory_next_user_with_delegate(callback->directory, user, &at));)
		if (is_member(callback->conn, callback->directory, owner->name))
			callback->each(callback->ctx, directory_record_address(callback->directory, owner));
}

bool visit_each_sharer(struct imap_host *h, void (*each)(void *ctx, struct view user), void *ctx)
{
	struct conn *c = (struct conn *)((uint8_t *)h - offsetof(struct conn, imap_host));
	struct node *n = c->worker->node;
	const struct acl_person person = { keeper_user(worker_user_keeper(c->user)), 0 }; /* each visit checks A2 */
	struct awaiting *a;

	if (sharing_is_complete(n->sharing)) {
		struct sharer_callback callback = { each, ctx, node_directory(n), c };

		report_shared_mailboxes(&callback, person.name);
		sharing_each_owner(n->sharing, &person, report_sharer, &callback);
		directory_unref(&callback.directory);
		return true;
	}
	a = mem_alloc(sizeof(*a));
	*a = (struct awaiting){ { .work = await, .done = awaited, .home = &c->worker->q }, c };
	jobs_submit(n->asking, &a->job); /* the pool for jobs that may take seconds */
	return false;
}

void visits_end(struct conn *c)
{
	struct worker *w = c->worker;

	while (c->visits) {
		struct visit *v = c->visits;

		c->visits = v->next;
		if (--v->visited->visits == 0) {
			HASH_DEL(*sharing_visited(w->node->sharing, w->index), v->visited);
			forget_home(w->node->store, v->visited);
			mem_free(v->visited);
		}
		mem_free(v->person_name);
		mem_free(v->prefix);
		mem_free(v);
	}
}

/* Notifications. --------------------------------------------------------------------------------------------------- */

struct telling {
	struct task task;
	struct worker *worker;
	size_t len;
	uint8_t user[] COUNTED_BY(len);
};

static bool shows(const struct conn *c, struct view user)
{
	for (const struct visit *v = c->visits; v; v = v->next)
		if (view_equal(v->host.owner, user))
			return true;
	return false;
}

static void tell(struct task *t)
{
	struct telling *told = (struct telling *)t;
	struct node *n = told->worker->node;
	struct visited *v, *all = *sharing_visited(n->sharing, told->worker->index);
	struct conn *c, *next;

	HASH_FIND(hh, all, told->user, told->len, v);
	if (v && is_stale(n, view_of(told->user, told->len)))
		unpin_home(n->store, v);
	DL_FOREACH_SAFE(told->worker->conns, c, next)
		if (shows(c, view_of(told->user, told->len)))
			conn_news(c);
	mem_free(told);
}

/* Does nothing once the node is quiet: all connections have ended by then. */
void visits_tell(struct node *n, struct view user)
{
	for (unsigned i = 0; i < n->n_workers && !atomic_load(&n->is_quiet); i++) {
		struct telling *t = mem_zalloc(sizeof(*t) + user.len);

		t->task.run = tell;
		t->worker = &n->workers[i];
		t->len = user.len;
		memcpy(t->user, user.at, user.len);
		runq_post(&t->worker->q, &t->task);
	}
}
