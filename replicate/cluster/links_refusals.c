/* replicate/cluster/links_refusals.c - detects that this node was removed, and remembers that across restarts.
 *
 * A node that was removed while offline never receives the directory that says so: the others just refuse its key.  The
 * file DATA/refused lists the ids of the members that refused it, one per line.  A member is taken off the list when a
 * link comes up to that member, or to any node that holds all users.
 *
 * A node also refuses a key of which it has no record: while it is joining, or after a rollback.  It uses
 * another alert for that (tls_peer.h). */
#include "lib/base/log.h"
#include "replicate/cluster/datafile.h"
#include "replicate/cluster/links_state.h"

#include "lib/base/banned.h"

#define REFUSED     "refused"
#define REFUSED_MAX (NODES_MAX * (2u * NODE_ID_LEN + 1u)) /* bytes */
#define NEWCOMER_MS 5000 /* time for a new node and all members to learn of each other */

static bool holds_all(const struct directory *d, const struct node_id *id)
{
	struct directory_node n;

	return directory_node(d, id, &n) && !n.left && n.n_grants == 0;
}

/* Saving. ---------------------------------------------------------------------------------------------------------- */

struct saving {
	struct job job; /* must be first: the job is cast to this struct */
	struct links *links;
	struct buf ids;
};

static void save_if_changed(struct links *ls);

static void write_file(struct job *j)
{
	struct saving *s = (struct saving *)j;
	struct failure why;

	if (datafile_replace(s->links->node.data, REFUSED, buf_view(&s->ids), &why) != FAIL_NONE)
		log_say(LOG_WARN, "membership-not-saved", "error", why.text, "meaning",
			"after a restart, this node must reach another one to learn whether it is a member", NULL);
}

static void saved(struct job *j)
{
	struct saving *s = (struct saving *)j;
	struct links *ls = s->links;

	buf_finish(&s->ids);
	mem_free(s);
	ls->jobs--;
	ls->saves_refusals = false;
	save_if_changed(ls);
}

static void save_if_changed(struct links *ls)
{
	struct saving *s;

	if (!ls->refusals_changed || ls->saves_refusals)
		return;
	ls->refusals_changed = false;
	ls->saves_refusals = true;
	s = mem_zalloc(sizeof(*s));
	s->job = (struct job){ .work = write_file, .done = saved, .home = ls->node.q };
	s->links = ls;
	buf_init(&s->ids, REFUSED_MAX);
	for (unsigned i = 0; i < ls->n_members; i++)
		if (ls->members[i].refuses)
			buf_printf(&s->ids, "%s\n", node_hex(&ls->members[i].id).s);
	ls->jobs++;
	jobs_submit(ls->node.jobs, &s->job);
}

/* Deciding. -------------------------------------------------------------------------------------------------------- */

static void log_change(bool removed)
{
	if (removed)
		log_say(LOG_ERROR, "node-refused", "meaning",
			"other nodes say that this node is not a member, so it accepts no mail and no changes", NULL);
	else
		log_say(LOG_INFO, "node-accepted", "meaning", "this node accepts mail and changes again", NULL);
}

/* A node that holds only some users is ignored either way: it may not know this node yet, and it replicates too
 * little. */
void links_check_refusals(struct links *ls)
{
	struct directory *d = links_directory(ls);
	bool removed = false;

	for (unsigned i = 0; i < ls->n_members; i++)
		removed |= ls->members[i].refuses && holds_all(d, &ls->members[i].id);
	directory_unref(&d);
	removed &= !peers_any_whole(ls->peers);
	if (atomic_exchange(&ls->refused, removed) != removed) {
		membership_note_removed(&ls->membership, removed);
		log_change(removed);
	}
	save_if_changed(ls);
}

bool links_are_refused(const struct links *ls)
{
	return atomic_load(&ls->refused);
}

static void set_refuses(struct links *ls, struct link_member *m, bool refuses)
{
	ls->refusals_changed |= m->refuses != refuses;
	m->refuses = refuses;
}

void links_note_refusal(struct links *ls, struct link_member *m)
{
	int64_t now = ls->node.clock->steady_ms(ls->node.clock);

	if (!m->refused_ms)
		m->refused_ms = now;
	if (m->knew_us || now - m->refused_ms >= NEWCOMER_MS)
		set_refuses(ls, m, true);
	links_check_refusals(ls);
}

void links_note_accepted(struct links *ls, struct link_member *m)
{
	m->needs_vouchers = false;
	m->not_readmitted[0] = '\0';
	m->knew_us = true;
	set_refuses(ls, m, false);
	if (peers_any_whole(ls->peers))
		for (unsigned i = 0; i < ls->n_members; i++)
			set_refuses(ls, &ls->members[i], false);
	links_check_refusals(ls);
}

/* Loading. --------------------------------------------------------------------------------------------------------- */

void links_load_refusals(struct links *ls)
{
	struct directory *d = links_directory(ls);
	struct failure why;
	struct buf ids;
	enum fail f;

	buf_init(&ids, REFUSED_MAX);
	f = datafile_read(ls->node.data, REFUSED, &ids, &why);
	if (f != FAIL_NONE && f != FAIL_NOTFOUND)
		log_say(LOG_WARN, "membership-not-read", "error", why.text, NULL);
	for (size_t i = 0; i < directory_count(d, DIRECTORY_NODES); i++) {
		struct directory_node n;
		struct link_member *m;

		if (!directory_node_at(d, i, &n) || n.left || node_id_equal(&n.id, &ls->node.id))
			continue;
		m = links_member(ls, &n.id);
		if (!m)
			break;
		m->knew_us = true;
		m->refuses = view_search(buf_view(&ids), 0, view_str(node_hex(&n.id).s)) != SIZE_MAX;
	}
	buf_finish(&ids);
	directory_unref(&d);
	links_check_refusals(ls);
}
