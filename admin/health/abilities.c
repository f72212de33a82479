/* admin/health/abilities.c - health checks that some server can receive mail, and some server can send it.  A single
 * server that lacks an ability (replicate/cluster/abilities.h) is no finding. */
#include "replicate/cluster/abilities.h"
#include "admin/health/checks.h"
#include "conf/conf.h"
#include "queue/route.h"
#include "services/system/cluster_table.h"

#include "lib/base/banned.h"

/* How many servers have each verdict for one ability. */
struct verdict_counts {
	unsigned of[ABILITY_NO + 1];
};

static bool all_lack(const struct verdict_counts *c)
{
	return c->of[ABILITY_NO] > 0 && c->of[ABILITY_YES] == 0 && c->of[ABILITY_UNKNOWN] == 0;
}

static bool has_finding(const struct health *h, enum health_check check)
{
	for (size_t i = 0; i < h->n; i++)
		if (h->at[i].check == check)
			return true;
	return false;
}

bool health_may_use_relay(struct node_host *host)
{
	struct record *r = NULL;
	struct failure why;
	struct via via;
	bool may = cluster_table_read_record(host, VIA_TABLE, VIA_OTHERS, &r, &why) != FAIL_NONE;

	if (r && via_read(r, &via))
		for (unsigned i = 0; i < via.n; i++)
			may |= route_is_relay(via.routes[i].name);
	record_unref(&r);
	return may;
}

/* A server with no peer to test against stays unknown until some MX host greets it, so stalled mail counts too. */
static bool nobody_sends(const struct health *h, const struct verdict_counts *sends)
{
	return all_lack(sends) ||
	       (sends->of[ABILITY_YES] == 0 && sends->of[ABILITY_NO] > 0 && has_finding(h, HEALTH_QUEUE_STALLED));
}

void health_check_abilities(struct health *h)
{
	struct verdict_counts accepts = {}, sends = {};
	struct directory_node n;

	for (size_t i = 0; i < directory_count(h->directory, DIRECTORY_NODES); i++) {
		if (directory_node_at(h->directory, i, &n) && directory_node_is_server(&n)) {
			const struct abilities a = ability_table_get(h->host->abilities, &n.id);

			accepts.of[a.accepts]++;
			sends.of[a.sends]++;
		}
	}
	if (all_lack(&accepts) && h->policy.conf->balancers.n_trusted == 0) /* a load balancer may be the way in */
		health_fix(h,
			   health_report(h, HEALTH_CANNOT_RECEIVE, VIEW_NONE,
					 "no server can be reached on port 25 from the Internet, so no mail arrives"),
			   "open or forward port 25 of one server, and check the address record of its name");
	if (nobody_sends(h, &sends) && !health_may_use_relay(h->host))
		health_fix(
			h,
			health_report(h, HEALTH_CANNOT_SEND, VIEW_NONE,
				      "no server reaches port 25 of other mail servers, so outbound mail stays queued"),
			"ask the provider of one server to unblock outbound port 25, or use a relay: %s route add",
			called());
}
