#include "queue/outbound/egress.h"

#include <stdlib.h>

#include "lib/base/fiber.h"
#include "queue/outbound/egress_rules.h"
#include "queue/outbound/source_address.h"

#include "lib/base/banned.h"

/* All ours. */
#define SETTLED_MS  60000  /* an older link always has changes under way; liveness.h covers a longer catch-up */
#define READY_MS    5000   /* for which an attempt waits for a new link's changes */
#define RETURNED_MS 180000 /* for which a new link resumes the mail that has waited for it */
#define LOOK_MS     100

enum link_state { LINK_DOWN, LINK_CATCHING_UP, LINK_READY };

struct egress_candidate {
	struct through_server server;
	struct egress_standing standing;
	enum link_state link;
};

struct egress_candidates {
	struct egress_standing own;
	struct egress_candidate *at;
	size_t n;
};

static enum link_state link_state_of(const struct peer_status *p)
{
	if (!p->connected)
		return LINK_DOWN;
	return p->connected_ms >= SETTLED_MS || (!p->is_comparing && p->incoming_users == 0) ? LINK_READY
											     : LINK_CATCHING_UP;
}

static enum ability sends_of(struct node_host *host, const struct node_id *id)
{
	return ability_table_get(host->abilities, id).sends;
}

bool egress_is_unable(struct node_host *host)
{
	return sends_of(host, identity_id(host->identity)) == ABILITY_NO;
}

/* Iterates over the other servers that may send; *at starts at 0. */
static bool next_sender(struct node_host *host, const struct directory *d, size_t *at, struct directory_node *out)
{
	while (*at < directory_count(d, DIRECTORY_NODES))
		if (directory_node_at(d, (*at)++, out) && !out->left && out->n_grants == 0 &&
		    !node_id_equal(&out->id, identity_id(host->identity)) && sends_of(host, &out->id) != ABILITY_NO)
			return true;
	return false;
}

/* Candidates. ------------------------------------------------------------------------------------------------------ */

static struct egress_standing look_up_standing(const struct route_try *w, const struct node_id *id, const char *name)
{
	const struct abilities abilities = ability_table_get(w->env->node.host->abilities, id);

	return egress_standing_of(abilities, abilities.sends == ABILITY_NO
						     ? REVERSE_DNS_UNKNOWN
						     : source_address_check_name(w, id, view_str(name)));
}

/* Lists the other servers, and ranks this node if there are any. */
static struct egress_candidates list_candidates(const struct route_try *w)
{
	struct node_host *host = w->env->node.host;
	struct directory *d = host->directory(host);
	struct egress_candidates all = { 0 };
	struct directory_node node;

	for (size_t at = 0; next_sender(host, d, &at, &node);) {
		if (!all.at)
			all.at = arena_alloc(w->arena, directory_count(d, DIRECTORY_NODES) * sizeof(all.at[0]));
		all.at[all.n++].server =
			(struct through_server){ .id = node.id, .name = arena_str(w->arena, node.name) };
	}
	directory_unref(&d);
	if (all.n > 0)
		all.own = look_up_standing(w, identity_id(host->identity), w->env->node.hostname);
	return all;
}

/* Equal servers keep one order, because greylisting expects a retry from the same address. */
static int by_standing(const void *left, const void *right)
{
	const struct egress_candidate *a = left, *b = right;
	const int order = egress_precedes(b->standing, a->standing) - egress_precedes(a->standing, b->standing);

	return order != 0 ? order : memcmp(&a->server.id, &b->server.id, sizeof(a->server.id));
}

static void rank_candidates(const struct route_try *w, struct egress_candidates *all)
{
	for (struct egress_candidate *c = all->at; c < all->at + all->n; c++) {
		c->standing = look_up_standing(w, &c->server.id, c->server.name);
		c->server.is_proven = c->standing.is_proven;
	}
	qsort(all->at, all->n, sizeof(all->at[0]), by_standing);
}

/* Sets each candidate's link, and returns the best state. */
static enum link_state look_at_links(struct node_host *host, struct egress_candidates *all)
{
	struct peer_status *peers = mem_array(PEERS_MAX, sizeof(peers[0]));
	const unsigned n = host->peers(host, peers, PEERS_MAX);
	enum link_state best = LINK_DOWN;

	for (struct egress_candidate *c = all->at; c < all->at + all->n; c++) {
		for (const struct peer_status *p = peers; p < peers + n; p++)
			if (node_id_equal(&p->id, &c->server.id))
				c->link = link_state_of(p);
		best = c->link > best ? c->link : best;
	}
	mem_free(peers);
	return best;
}

static void take_ready(const struct route_try *w, struct egress_candidates *all, struct egress *out)
{
	for (int ms = 0; all->n > 0 && look_at_links(w->env->node.host, all) == LINK_CATCHING_UP; ms += LOOK_MS) {
		if (ms >= READY_MS || attempt_is_ending(w->env))
			break;
		(void)fiber_poll(NULL, 0, LOOK_MS);
	}
	for (size_t i = 0; i < all->n && out->n < EGRESS_SERVERS_MAX; i++)
		if (all->at[i].link == LINK_READY)
			out->servers[out->n++] = all->at[i].server;
}

/* Returns NULL if mail waits for none of the candidates. */
static const char *describe_absence(const struct egress_candidates *all, struct arena *arena)
{
	bool is_catching_up = false;
	const char *text = NULL;
	struct buf b;

	buf_init(&b, SIZE_MAX);
	for (const struct egress_candidate *c = all->at; c < all->at + all->n; c++) {
		if (c->link == LINK_READY || !egress_waits_for(all->own, c->standing))
			continue;
		buf_printf(&b, "%s%s", b.len > 0 ? " or " : ANSWER_AWAITS_SERVER, c->server.name);
		is_catching_up |= c->link == LINK_CATCHING_UP;
	}
	if (b.len > 0) {
		buf_puts(&b, is_catching_up ? ": its changes are still arriving" : ANSWER_LINK_IS_DOWN);
		text = arena_str(arena, buf_view(&b));
	}
	buf_finish(&b);
	return text;
}

void egress_find_preferred(const struct route_try *w, struct egress *out)
{
	struct egress_candidates all = list_candidates(w);
	struct egress_standing best;
	size_t n = 0;

	*out = (struct egress){ 0 };
	if (all.n == 0 || all.own.rank == EGRESS_NAMED)
		return;
	rank_candidates(w, &all);
	best = all.at[0].standing;
	for (size_t i = 0; i < all.n; i++) {
		if (!egress_prefers(all.own, all.at[i].standing, best))
			continue;
		out->is_required |= all.at[i].standing.is_proven;
		out->waits_for_calls |= egress_waits_for(all.own, all.at[i].standing);
		all.at[n++] = all.at[i];
	}
	all.n = n;
	take_ready(w, &all, out);
	out->absence = describe_absence(&all, w->arena);
}

void egress_find_fallback(const struct route_try *w, struct view address, struct egress *out)
{
	struct egress_candidates all = list_candidates(w);
	size_t n = 0;

	*out = (struct egress){ 0 };
	if (all.n == 0)
		return;
	rank_candidates(w, &all);
	for (size_t i = 0; i < all.n; i++)
		if (egress_falls_back(all.own, all.at[i].standing, address.len == 4))
			all.at[n++] = all.at[i];
	all.n = n;
	take_ready(w, &all, out);
}

/* For the scanner. ------------------------------------------------------------------------------------------------- */

bool egress_is_cut_off(struct node_host *host, const struct peer_status *peers, unsigned n)
{
	bool has_sender = false, is_connected = false;
	struct directory_node node;
	struct directory *d;

	if (!egress_is_unable(host))
		return false;
	d = host->directory(host);
	for (size_t at = 0; next_sender(host, d, &at, &node);) {
		has_sender = true;
		for (const struct peer_status *p = peers; p < peers + n; p++)
			is_connected |= p->connected && node_id_equal(&p->id, &node.id);
	}
	directory_unref(&d);
	return has_sender && !is_connected;
}

/* Only a new link counts: a replaced server may have a namesake that is always linked, and cannot send. */
static bool is_back(const struct peer_status *p)
{
	return link_state_of(p) == LINK_READY && p->connected_ms < RETURNED_MS;
}

bool egress_has_returned(struct view answer, const struct peer_status *peers, unsigned n)
{
	for (struct view names = answer_awaited_links(answer); names.len > 0;) {
		const struct view name = view_cut(&names, ' ');

		for (const struct peer_status *p = peers; p < peers + n; p++)
			if (is_back(p) && view_equal(name, view_str(p->name)))
				return true;
	}
	return false;
}
