/* replicate/cluster/links_finding.c - decides when this node searches for its site, and runs the threads of finding.h.
 *
 * A laptop searches while it has no link to any server.  A full node searches while a single one is missing: the nodes
 * that it is linked with may have been away too.
 *
 * The first search begins after a minute, or at once when a different node answers at another address than before.
 * Each further search waits twice as long. */
#include <sys/eventfd.h>
#include <unistd.h>
#include <utlist.h>

#include "lib/base/backoff.h"
#include "lib/base/clock_steady.h"
#include "lib/base/log.h"
#include "lib/base/units.h"
#include "replicate/cluster/links_state.h"

#include "lib/base/banned.h"

#define MISSING_MS   60000  /* before the first search; ours, like the rest */
#define LEAD_MS      2000   /* between the first two searches after a new lead */
#define DELAY_MAX_MS 600000 /* between any two */
#define SERVING_MAX  8u     /* members that are answered at once */

struct finding_thread {
	struct task done; /* must be first: the task is cast to this struct */
	struct finding_thread *next;
	struct links *links;
	int cancel_fd;
	atomic_bool is_canceled;
	struct finding_search search; /* of a search */
	struct tls *tls;              /* of an answer, like the next two */
	int fd;
	struct node_id member;
};

/* Threads. --------------------------------------------------------------------------------------------------------- */

static struct finding_thread *thread_create(struct links *ls, void (*done)(struct task *t))
{
	struct finding_thread *t = mem_zalloc(sizeof(*t));

	t->done.run = done;
	t->links = ls;
	t->cancel_fd = eventfd(0, EFD_CLOEXEC);
	ls->jobs++;
	return t;
}

static void thread_destroy(struct finding_thread **at)
{
	struct finding_thread *t = *at;

	*at = NULL;
	t->links->jobs--;
	if (t->cancel_fd >= 0)
		(void)close(t->cancel_fd);
	fetched_destroy(&t->search.directory);
	mem_free(t);
}

static bool thread_start(struct finding_thread *t, void *(*run)(void *thread))
{
	pthread_t thread;

	if (t->cancel_fd < 0 || pthread_create(&thread, NULL, run, t) != 0)
		return false;
	(void)pthread_setname_np(thread, "finding");
	pthread_detach(thread);
	return true;
}

static void thread_cancel(struct finding_thread *t)
{
	if (t && !atomic_exchange(&t->is_canceled, true))
		(void)eventfd_write(t->cancel_fd, 1);
}

void links_end_finding(struct links *ls)
{
	thread_cancel(ls->finding.search);
	for (struct finding_thread *t = ls->finding.serving; t; t = t->next)
		thread_cancel(t);
}

static bool is_laptop(const struct links *ls)
{
	struct directory *d = links_directory(ls);
	const bool is = directory_is_limited(d, &ls->node.id);

	directory_unref(&d);
	return is;
}

/* True if the member was reached when it was last heard of, and the link has failed for another reason. */
static bool has_answered(const struct link_member *m)
{
	return m->refuses || m->not_readmitted[0] || m->release != PEER_IS_COMPATIBLE;
}

/* Answering. ------------------------------------------------------------------------------------------------------- */

static void *run_answer(void *thread)
{
	struct finding_thread *t = thread;

	finding_serve(t->tls, t->fd, t->cancel_fd, t->links->node.host);
	runq_post(t->links->node.q, &t->done);
	return NULL;
}

static void finish_answer(struct task *task)
{
	struct finding_thread *t = (struct finding_thread *)task;

	LL_DELETE(t->links->finding.serving, t);
	tls_destroy(&t->tls);
	(void)close(t->fd);
	thread_destroy(&t);
}

/* A member gets one thread, so that a stolen laptop cannot keep the others out. */
static bool may_answer(const struct links *ls, const struct node_id *member)
{
	unsigned n = 0;

	for (const struct finding_thread *t = ls->finding.serving; t; t = t->next, n++)
		if (node_id_equal(&t->member, member))
			return false;
	return n < SERVING_MAX && !is_laptop(ls);
}

void links_serve_finding(struct link_conn *c)
{
	struct finding_thread *t = thread_create(c->links, finish_answer);

	t->tls = c->stream.tls;
	t->fd = c->stream.fd;
	t->member = node_id_of_key(tls_peer_key(t->tls));
	stream_watch(&c->stream, 0);
	if (may_answer(c->links, &t->member) && thread_start(t, run_answer)) {
		LL_PREPEND(c->links->finding.serving, t);
		links_release_conn(c);
	} else {
		thread_destroy(&t);
		links_end_conn(c, "this node cannot answer a search now");
	}
}

/* Reporting. ------------------------------------------------------------------------------------------------------- */

/* Appends `state`, and what the last search has met. */
static void put_outcome(struct buf *out, const char *state, const struct finding_obstacle *o)
{
	switch (o->kind) {
	case FINDING_NO_OBSTACLE:
		buf_printf(out, "%s; no other server was found", state);
		break;
	case FINDING_UNKNOWN_THERE:
		buf_printf(out, "%s; %s is of another cluster, or has no record of this node", state, o->address.text);
		break;
	case FINDING_UNTRUSTED:
		buf_printf(out, "%s; %s is not trusted without a new token: %s", state, o->address.text, o->why.text);
		break;
	case FINDING_BROKEN_OFF:
		buf_printf(out, "%s; the new server at %s has not sent its directory: %s", state, o->address.text,
			   o->why.text);
		break;
	case FINDING_REMOVED_THERE:
		buf_printf(out, "%s; %s says that this node was removed: ask the administrator", state,
			   o->address.text);
		break;
	}
}

/* A server whose peer is merely down reports just that. */
static bool is_worth_reporting(const struct links *ls)
{
	return !peers_any_whole(ls->peers) && (ls->finding.obstacle.kind != FINDING_NO_OBSTACLE || is_laptop(ls));
}

void links_describe_search(struct links *ls, const struct link_member *m, char out[PEER_TEXT_MAX])
{
	const struct link_finding *f = &ls->finding;
	const int64_t left_s = (f->due_ms - clock_steady_ms(ls->node.clock) + 999) / 1000;
	const bool has_obstacle = f->obstacle.kind != FINDING_NO_OBSTACLE;
	struct buf past, text;

	if (f->due_ms == 0 || has_answered(m) || !is_worth_reporting(ls))
		return;
	buf_init(&past, SIZE_MAX);
	buf_init(&text, SIZE_MAX);
	if (f->has_failed)
		put_outcome(&past, m->state, &f->obstacle);
	else
		buf_puts(&past, m->state);
	if (has_obstacle)
		buf_put(&text, buf_view(&past));
	else if (f->search)
		buf_printf(&text, "%s; searching for other servers", m->state);
	else
		buf_printf(&text, "%.*s; next search in %s", VIEW_FMT(buf_view(&past)), units_duration(left_s).s);
	(void)snprintf(out, PEER_TEXT_MAX, "%.*s", VIEW_FMT(buf_view(&text)));
	buf_finish(&text);
	buf_finish(&past);
}

/* Logs the first failure, and later ones only if they say more. */
static void note_failure(struct links *ls, const struct finding_obstacle *obstacle)
{
	struct link_finding *f = &ls->finding;
	const bool is_news = !f->has_failed || obstacle->kind > f->obstacle.kind;
	struct buf text;

	f->has_failed = true;
	f->obstacle = *obstacle;
	buf_init(&text, SIZE_MAX);
	put_outcome(&text, "no link to a known server", obstacle);
	buf_putc(&text, '\0');
	log_say(is_news && is_worth_reporting(ls) ? LOG_INFO : LOG_DEBUG, "site-not-found", "reason",
		(const char *)text.at, NULL);
	buf_finish(&text);
}

/* Searching. ------------------------------------------------------------------------------------------------------- */

/* The server's own addresses may be out of date, or useless from here, so it is dialled first where it was found. */
static void note_success(struct links *ls, struct finding_search *s)
{
	struct link_finding *f = &ls->finding;
	struct link_member *m = links_member(ls, &s->server);

	log_say(f->has_found && node_id_equal(&f->server, &s->server) ? LOG_DEBUG : LOG_INFO, "site-found", "peer",
		node_hex(&s->server).s, "address", s->address.text, NULL);
	f->has_found = true;
	f->server = s->server;
	f->has_failed = false;
	f->obstacle.kind = FINDING_NO_OBSTACLE;
	if (f->delay_ms < MISSING_MS)
		f->delay_ms = MISSING_MS;
	if (m) {
		m->found = s->address;
		m->dialling = false;
		m->tries = 0;
		m->next = 0;
	}
	if (s->directory)
		links_merge_directory(ls, s->directory);
	s->directory = NULL;
}

static void plan_next_search(struct links *ls)
{
	struct link_finding *f = &ls->finding;

	f->due_ms = clock_steady_ms(ls->node.clock) + f->delay_ms;
	f->delay_ms = backoff_next(f->delay_ms, LEAD_MS, DELAY_MAX_MS);
}

static void finish_search(struct task *task)
{
	struct finding_thread *t = (struct finding_thread *)task;
	struct links *ls = t->links;

	if (!atomic_load(&t->is_canceled)) {
		if (t->search.has_found)
			note_success(ls, &t->search);
		else
			note_failure(ls, &t->search.obstacle);
		plan_next_search(ls);
	}
	thread_destroy(&ls->finding.search);
}

static void *run_search(void *thread)
{
	struct finding_thread *t = thread;

	finding_run_search(&t->search);
	runq_post(t->links->node.q, &t->done);
	return NULL;
}

static bool is_missing(struct links *ls, const struct directory_node *n)
{
	return !n->left && n->n_grants == 0 && !node_id_equal(&n->id, &ls->node.id) && !peers_link(ls->peers, &n->id);
}

/* A server with a local override is dialled only there. */
static bool needs_address(struct links *ls, const struct node_id *server)
{
	const struct link_member *m = links_member(ls, server);

	return m && !has_answered(m) && !addresses_find(ls->addresses, server);
}

/* Finds the next missing server.  *at is 0 at first.  False: there are no more. */
static bool next_missing(struct links *ls, const struct directory *d, size_t *at, struct directory_node *out)
{
	while (*at < directory_count(d, DIRECTORY_NODES))
		if (directory_node_at(d, (*at)++, out) && is_missing(ls, out))
			return true;
	return false;
}

static bool needs_search(struct links *ls, const struct directory *d)
{
	struct directory_node me, server;
	size_t at = 0;

	if (ls->membership.parted || links_are_refused(ls) || !directory_node(d, &ls->node.id, &me) || me.left)
		return false;
	return !(me.n_grants > 0 && peers_any_whole(ls->peers)) && next_missing(ls, d, &at, &server);
}

static void start_search(struct links *ls, const struct directory *d)
{
	struct finding_thread *t = thread_create(ls, finish_search);
	struct finding_search *s = &t->search;
	struct directory_node server;

	*s = (struct finding_search){ .host = ls->node.host,
				      .tls = ls->tls,
				      .cancel_fd = t->cancel_fd,
				      .is_canceled = &t->is_canceled,
				      .leads = ls->finding.leads };
	for (size_t at = 0; s->n_wanted < FINDING_WANTED_MAX && next_missing(ls, d, &at, &server);)
		if (needs_address(ls, &server.id))
			s->wanted[s->n_wanted++] = server.id;
	ls->finding.search = t;
	if (!thread_start(t, run_search)) {
		thread_destroy(&ls->finding.search);
		plan_next_search(ls);
	}
}

void links_tick_finding(struct links *ls)
{
	struct link_finding *f = &ls->finding;
	struct directory *d = links_directory(ls);
	const int64_t now_ms = clock_steady_ms(ls->node.clock);

	if (!needs_search(ls, d)) {
		thread_cancel(f->search);
		*f = (struct link_finding){ .search = f->search, .serving = f->serving };
	} else if (f->due_ms == 0) {
		f->delay_ms = MISSING_MS;
		plan_next_search(ls);
	} else if (!f->search && now_ms >= f->due_ms) {
		start_search(ls, d);
	}
	directory_unref(&d);
}

void links_note_other_node(struct links *ls, const struct host_port *address)
{
	struct link_finding *f = &ls->finding;

	for (unsigned i = 0; i < f->leads.n; i++)
		if (strcmp(f->leads.at[i].text, address->text) == 0)
			return;
	if (f->leads.n == FINDING_LEADS_MAX)
		return;
	f->leads.at[f->leads.n++] = *address;
	f->due_ms = clock_steady_ms(ls->node.clock);
	f->delay_ms = LEAD_MS;
	thread_cancel(f->search);
}

/* The delay stays as it is, so that a restless network costs at most a search a minute. */
void links_search_soon(struct links *ls)
{
	const int64_t soon_ms = clock_steady_ms(ls->node.clock) + MISSING_MS;

	if (ls->finding.due_ms > soon_ms)
		ls->finding.due_ms = soon_ms;
}
