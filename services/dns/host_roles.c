#include "services/dns/host_roles.h"

#include "mailbox/system_account.h"
#include "services/system/cluster_table.h"

#include "lib/base/banned.h"

static enum zone_fitness judge_fitness(enum ability a, enum zone_fitness if_unknown)
{
	return a == ABILITY_YES ? ZONE_FIT : a == ABILITY_NO ? ZONE_UNFIT : if_unknown;
}

/* By (R1) and (R2). */
static void judge_host(struct zone_host *h, struct abilities a)
{
	const enum zone_fitness if_unknown = abilities_are_hidden(a) ? ZONE_UNPROVEN : ZONE_FIT;

	h->takes_mail = h->takes_mail || a.accepts == ABILITY_YES || a.serves == ABILITY_YES;
	h->fitness[ZONE_SERVER] = judge_fitness(a.serves, ZONE_FIT);
	h->fitness[ZONE_RECEIVER] = judge_fitness(a.accepts, if_unknown);
	h->fitness[ZONE_SENDER] = judge_fitness(a.sends, if_unknown);
}

/* Gives a role that nobody has to all (R3). */
static void fill_role(struct zone_host *hosts, size_t n, enum zone_role role)
{
	for (size_t i = 0; i < n; i++)
		if (zone_host_has_role(&hosts[i], role))
			return;
	for (size_t i = 0; i < n; i++)
		hosts[i].fitness[role] = ZONE_FIT;
}

static void keep_one_listed(struct zone_host *hosts, size_t n)
{
	for (size_t i = 0; i < n; i++)
		if (zone_host_has_role(&hosts[i], ZONE_SERVER) && !hosts[i].is_unlisted)
			return;
	for (size_t i = 0; i < n; i++)
		hosts[i].is_unlisted = false;
}

void host_roles_assign(struct zone_host *hosts, const struct abilities *abilities, size_t n)
{
	size_t reached = 0;

	for (size_t i = 0; i < n; i++) {
		judge_host(&hosts[i], abilities[i]);
		reached += hosts[i].takes_mail;
	}
	for (size_t i = 0; i < n && reached == 0; i++)
		hosts[i].takes_mail = true; /* no node listens for peers, so reachability is unknown */
	for (enum zone_role role = 0; role < ZONE_ROLES; role++)
		fill_role(hosts, n, role);
	keep_one_listed(hosts, n);
}

static bool has_verdict(struct abilities a)
{
	return a.serves != ABILITY_UNKNOWN || a.accepts != ABILITY_UNKNOWN;
}

bool host_roles_awaits_own_verdict(struct node_host *host)
{
	const struct node_id *me = identity_id(host->identity);
	struct directory *d = host->directory(host);
	const bool has_peers = directory_holds(d, me, CLUSTER_HOME) && cluster_table_is_shared(d, me);

	directory_unref(&d);
	return has_peers && !ability_table_is_checked(host->abilities) &&
	       !has_verdict(ability_table_get(host->abilities, me));
}

/* The date of joining is by another node's clock, which may be ahead. */
bool host_roles_awaits_verdict(const struct directory_node *member, const struct record *registered, int64_t now_s)
{
	const bool is_new = member->created > now_s - HOST_ROLES_WAIT_S && member->created < now_s + HOST_ROLES_WAIT_S;

	return is_new && directory_node_is_server(member) && !has_verdict(abilities_of_record(registered));
}
