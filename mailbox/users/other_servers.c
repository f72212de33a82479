#include "mailbox/users/other_servers.h"

#include "mailbox/directory.h"

#include "lib/base/banned.h"

bool other_servers_next(const struct directory *d, const struct node_id *me, struct view user, size_t *at,
			struct directory_node *out)
{
	while (*at < directory_count(d, DIRECTORY_NODES)) {
		const bool is_server = directory_node_at(d, (*at)++, out) && !out->left && !out->thin && !out->n_grants;

		if (is_server && !node_id_equal(&out->id, me) && (user.len == 0 || directory_holds(d, &out->id, user)))
			return true;
	}
	return false;
}

bool other_servers_exist(const struct directory *d, const struct node_id *me, struct view user)
{
	struct directory_node server;
	size_t at = 0;

	return other_servers_next(d, me, user, &at, &server);
}
