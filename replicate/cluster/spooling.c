#include "replicate/cluster/spooling.h"

#include "mailbox/users/placement.h"
#include "replicate/cluster/pass.h"
#include "replicate/cluster/sealed_users.h"

#include "lib/base/banned.h"

bool spooling_is_allowed(struct node_host *host, struct view user)
{
	struct directory *d = host->directory(host);
	const bool may_spool = placement_may_spool(d);

	directory_unref(&d);
	return may_spool && !sealed_users_include(host, user);
}

bool spooling_defers(struct node_host *host, const struct directory *d, struct view user)
{
	struct directory_node holder;

	if (placement_may_spool(d) || placement_role(d, identity_id(host->identity), user) == PLACEMENT_HOLDER)
		return false;
	for (size_t at = 0; placement_next_holder(d, user, &at, &holder);)
		if (pass_is_linked(host->pass, &holder.id))
			return false;
	return true;
}

bool spooling_is_refused_here(struct node_host *host)
{
	struct directory *d = host->directory(host);
	struct directory_node me;
	const bool is = directory_node(d, identity_id(host->identity), &me) && placement_refuses_spool(&me);

	directory_unref(&d);
	return is;
}
