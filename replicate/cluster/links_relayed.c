/* replicate/cluster/links_relayed.c - links a laptop with a holder through another server (pass_relay.h).
 *
 * Servers relay no accounts that they do not replicate.  So a limited or thin node that reaches only such a server asks
 * it for a connection to a holder, and makes an ordinary link of it.  Direct dialling goes on beside that:
 *
 * (G1) A relayed link is sought only for a user none of whose holders is linked, and direct dialling has a head start.
 * (G2) While a link is relayed, the holder's own addresses are still dialled in turn.  A direct link is then the newer
 *      of the two, and takes its place. */
#include <unistd.h>

#include "lib/base/backoff.h"
#include "lib/base/clock_steady.h"
#include "mailbox/users/placement.h"
#include "replicate/cluster/links_state.h"
#include "replicate/cluster/pass_relay.h"

#include "lib/base/banned.h"

#define WAIT_FIRST_MS 500   /* before the first attempt; doubled after each, */
#define WAIT_MAX_MS   30000 /* up to this; ours */

/* Who needs a relayed link. ---------------------------------------------------------------------------------------- */

static bool is_linked_with_server(const struct links *ls, const struct directory *d)
{
	struct directory_node n;

	for (size_t i = 0; i < directory_count(d, DIRECTORY_NODES); i++)
		if (directory_node_at(d, i, &n) && directory_node_is_server(&n) && peers_link(ls->peers, &n.id))
			return true;
	return false;
}

static bool is_needed_for(const struct links *ls, const struct directory *d, const struct node_id *server,
			  struct view user)
{
	struct directory_node holder;

	for (size_t at = 0; placement_next_holder(d, user, &at, &holder);)
		if (peers_link(ls->peers, &holder.id))
			return false;
	return placement_role(d, server, user) == PLACEMENT_HOLDER;
}

/* (G1) A limited node goes by its grants, which outlast a user's record. */
static bool is_needed(const struct links *ls, const struct directory *d, const struct directory_node *me,
		      const struct node_id *server)
{
	for (size_t i = 0; i < me->record->n; i++)
		if (view_equal(me->record->lines[i].key, VIEW("grant")) &&
		    is_needed_for(ls, d, server, me->record->lines[i].value))
			return true;
	for (size_t i = 0; me->n_grants == 0 && i < directory_count(d, DIRECTORY_USERS); i++)
		if (is_needed_for(ls, d, server, directory_record(d, DIRECTORY_USERS, i)->name))
			return true;
	return false;
}

static bool has_relayed_conn(const struct links *ls, const struct node_id *id)
{
	for (const struct link_conn *c = ls->conns; c; c = c->next)
		if (c->dialled && node_id_equal(&c->id, id) && pass_is_relayed(&c->address))
			return true;
	return false;
}

/* Dialling. -------------------------------------------------------------------------------------------------------- */

struct relayed_dial {
	struct job job; /* first: it is cast back */
	struct links *links;
	struct node_id id;
	struct host_port address;
	int fd; /* -1: see `why` */
	struct failure why;
};

static void call_gateway(struct job *j)
{
	struct relayed_dial *r = (struct relayed_dial *)j;

	(void)pass_relay_dial(r->links->node.pass, &r->id, &r->fd, &r->address, &r->why);
}

static bool takes_connections(const struct links *ls)
{
	return !ls->stopping && !ls->membership.parted;
}

static void gateway_answered(struct job *j)
{
	struct relayed_dial *r = (struct relayed_dial *)j;
	struct links *ls = r->links;
	struct link_member *m = links_member(ls, &r->id);
	const bool is_wanted = takes_connections(ls) && !peers_link(ls->peers, &r->id);

	ls->jobs--;
	m->relay.is_dialling = false;
	if (is_wanted && r->fd >= 0)
		links_connected(ls, &r->id, &r->address, r->fd);
	else if (is_wanted)
		(void)snprintf(m->state, sizeof(m->state), "via %.*s", (int)(sizeof(m->state) - sizeof("via ")),
			       r->why.text);
	else if (r->fd >= 0)
		(void)close(r->fd);
	mem_free(r);
}

static void dial_relayed(struct links *ls, struct link_member *m)
{
	struct relayed_dial *r = mem_alloc(sizeof(*r));

	*r = (struct relayed_dial){ .job = { .work = call_gateway, .done = gateway_answered, .home = ls->node.q },
				    .links = ls,
				    .id = m->id,
				    .fd = -1 };
	m->relay.is_dialling = true;
	ls->jobs++;
	pass_submit(ls->node.pass, &r->job);
}

/* (G2) The member stays as a link leaves it: no failures, and no state to show. */
static void dial_directly(struct links *ls, const struct directory_node *n, struct link_member *m)
{
	m->tries = m->relay.tries;
	links_dial_member(ls, n, m);
	m->tries = 0;
	m->state[0] = '\0';
}

static enum relay_need find_need(struct links *ls, const struct node_id *server, bool has_gateway)
{
	const struct link *l = peers_link(ls->peers, server);
	const struct link_conn *c = l ? links_conn_of(ls, l) : NULL;

	if (c)
		return pass_is_relayed(&c->address) ? RELAY_DIRECT_LINK : RELAY_NOTHING;
	return has_gateway ? RELAY_ANY_LINK : RELAY_NOTHING;
}

/* True if it is time for another attempt. */
static bool take_turn(struct link_relay *r, enum relay_need need, int64_t now_ms)
{
	if (r->need != need) {
		r->need = need;
		r->tries = 0;
		r->next_ms = now_ms + WAIT_FIRST_MS;
	}
	if (need == RELAY_NOTHING || r->is_dialling || now_ms < r->next_ms)
		return false;
	r->next_ms = now_ms + backoff_after(++r->tries, WAIT_FIRST_MS, WAIT_MAX_MS);
	return true;
}

static void tick_servers(struct links *ls, const struct directory *d, const struct directory_node *me)
{
	const bool has_gateway = is_linked_with_server(ls, d);
	const int64_t now_ms = clock_steady_ms(ls->node.clock);
	struct directory_node n;

	for (size_t i = 0; i < directory_count(d, DIRECTORY_NODES); i++) {
		struct link_member *m =
			directory_node_at(d, i, &n) && directory_node_is_server(&n) ? links_member(ls, &n.id) : NULL;

		if (!m || !take_turn(&m->relay, find_need(ls, &n.id, has_gateway), now_ms))
			continue;
		if (m->relay.need == RELAY_DIRECT_LINK && !m->dialling)
			dial_directly(ls, &n, m);
		else if (!has_relayed_conn(ls, &n.id) && is_needed(ls, d, me, &n.id))
			dial_relayed(ls, m);
	}
}

void links_tick_relayed(struct links *ls)
{
	struct directory *d = links_directory(ls);
	struct directory_node me;
	const bool is_laptop = directory_node(d, &ls->node.id, &me) && !me.left && !directory_node_is_server(&me);

	if (is_laptop && takes_connections(ls) && placement_is_used(d))
		tick_servers(ls, d, &me);
	directory_unref(&d);
}

/* Accepting. ------------------------------------------------------------------------------------------------------- */

struct relayed_socket {
	struct task task; /* first: it is cast back */
	struct links *links;
	struct host_port origin;
	int fd;
};

static void accept_relayed(struct task *t)
{
	struct relayed_socket *s = (struct relayed_socket *)t;

	if (takes_connections(s->links))
		links_accept(s->links, s->fd)->address = s->origin;
	else
		(void)close(s->fd);
	mem_free(s);
}

static void post_relayed(struct pass_relay_listener *l, int fd, const struct host_port *origin)
{
	struct links *ls = (struct links *)((uint8_t *)l - offsetof(struct links, relay_listener));
	struct relayed_socket *s = mem_alloc(sizeof(*s));

	*s = (struct relayed_socket){ .task.run = accept_relayed, .links = ls, .origin = *origin, .fd = fd };
	runq_post(ls->node.q, &s->task);
}

void links_serve_relayed(struct links *ls)
{
	ls->relay_listener.take = post_relayed;
	pass_relay_serve(ls->node.pass, &ls->relay_listener);
}
