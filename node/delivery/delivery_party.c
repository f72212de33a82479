#include "node/delivery/delivery_party.h"

#include "replicate/cluster/sealed_users.h"

#include "lib/base/banned.h"

struct view delivery_party(struct node *n, const struct smtp_delivery *d, struct arena *arena)
{
	struct view sealed = sealed_users_include(n->host, d->account) ? d->account : VIEW_NONE;

	for (size_t i = 0; i < d->n && sealed.len == 0; i++)
		sealed = sealed_users_find(n->host, d->recipients[i].address, arena);
	return sealed.len > 0 ? sealed : PARSE_INBOUND;
}
