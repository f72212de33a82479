/* replicate/cluster/links_record.c - keeps the lines of reach.h in this server's record up to date.
 *
 * A server that cannot be reached from the Internet publishes its private address, so that the laptops in its office
 * link with it while the uplink is down.  Its public address, which may change daily, is recorded nowhere. */
#include "lib/base/backoff.h"
#include "lib/base/clock_steady.h"
#include "lib/base/log.h"
#include "replicate/cluster/abilities.h"
#include "replicate/cluster/links_state.h"
#include "replicate/cluster/reach.h"

#include "lib/base/banned.h"

#define CHECK_MS   1000   /* between checks; ours, like the next */
#define GAP_MAX_MS 300000 /* between changes that keep coming: they fail, or a clone undoes them */

struct record_change {
	struct job job; /* must be first: the job is cast to this struct */
	struct links *links;
	struct host_port lan;
	char client_host[SMTP_DOMAIN_MAX + 1];
};

/* The line stays while the server does not know better, as after a restart, or without a route.  An address that the
 * record has anyway is left unmarked, so that it is dialled from everywhere. */
static void choose_lan_address(const struct links *ls, const struct directory_node *me, struct host_port *out)
{
	const enum ability serves = ability_table_get(ls->node.host->abilities, &me->id).serves;
	const struct view recorded = record_value(me->record, REACH_LAN_KEY);
	const bool has_room = recorded.len > 0 || me->n_addresses < NODE_ADDRESSES_MAX;

	if (serves == ABILITY_NO && has_room && reach_lan_address(ls->node.host, out)) {
		if (!view_equal(recorded, view_str(out->text)) &&
		    record_has(me->record, "address", view_str(out->text)))
			out->text[0] = '\0';
	} else if (serves == ABILITY_YES || host_port_read(recorded, out, NULL) != FAIL_NONE) {
		out->text[0] = '\0';
	}
}

static void write_lines(struct job *j)
{
	const struct record_change *c = (struct record_change *)j;
	const struct directory_line lines[] = { { REACH_LAN_KEY, view_str(c->lan.text) },
						{ REACH_CLIENT_HOST_KEY, view_str(c->client_host) } };
	struct directory_op op = { .kind = DIRECTORY_NODE_ADDRESS,
				   .id = c->links->node.id,
				   .lines = lines,
				   .n_lines = sizeof(lines) / sizeof(lines[0]) };
	struct failure why;

	if (c->links->node.change(c->links->node.ctx, &op, &why) != FAIL_NONE)
		log_say(LOG_WARN, "directory-not-changed", "error", why.text, "remedy",
			"none: it is retried automatically", NULL);
}

static void finish_change(struct job *j)
{
	struct record_change *c = (struct record_change *)j;
	struct link_record *r = &c->links->record;
	const int64_t now_ms = clock_steady_ms(c->links->node.clock);
	const bool is_recurring = now_ms - r->changed_ms < (int64_t)2 * GAP_MAX_MS;

	r->gap_ms = backoff_next(is_recurring ? r->gap_ms : 0, CHECK_MS, GAP_MAX_MS);
	r->changed_ms = now_ms;
	r->due_ms = now_ms + r->gap_ms;
	r->is_changing = false;
	c->links->jobs--;
	mem_free(c);
}

static void check_record(struct links *ls, const struct directory_node *me)
{
	struct record_change wanted = { .job = { .work = write_lines, .done = finish_change, .home = ls->node.q },
					.links = ls };
	struct record_change *c;

	choose_lan_address(ls, me, &wanted.lan);
	ls->node.client_host(ls->node.ctx, wanted.client_host);
	if (view_equal(record_value(me->record, REACH_LAN_KEY), view_str(wanted.lan.text)) &&
	    view_equal(record_value(me->record, REACH_CLIENT_HOST_KEY), view_str(wanted.client_host)))
		return;
	c = mem_alloc(sizeof(*c));
	*c = wanted;
	ls->record.is_changing = true;
	ls->jobs++;
	jobs_submit(ls->node.jobs, &c->job);
}

void links_tick_record(struct links *ls)
{
	const int64_t now_ms = clock_steady_ms(ls->node.clock);
	struct directory_node me;
	struct directory *d;

	if (ls->record.is_changing || now_ms < ls->record.due_ms || ls->membership.parted ||
	    standing_check(&ls->membership.standing, NULL) != FAIL_NONE)
		return;
	ls->record.due_ms = now_ms + CHECK_MS;
	d = links_directory(ls);
	if (directory_node(d, &ls->node.id, &me) && directory_node_is_server(&me))
		check_record(ls, &me);
	directory_unref(&d);
}
