/* admin/commands/cluster/departure.h - what a site loses with one of its servers: for `cluster leave`, `cluster remove`
 * and `site move`.  Calls block, unless they say otherwise. */
#ifndef ADMIN_COMMANDS_CLUSTER_DEPARTURE_H
#define ADMIN_COMMANDS_CLUSTER_DEPARTURE_H

#include "admin/cluster_query.h"
#include "admin/command_table.h"

#define SUCCESSOR_QUERY "successor"

/* Prints a warning for each thing that no other node would do.  Returns COMMAND_FAILED if the node is working, a name
 * in the DNS leads only to it, and neither --yes nor OPTION_ASK is given.  A lost node is never refused. */
int departure_check(struct command_ctx *ctx, const struct command_args *args, const struct node_id *id);
/* Prints a note if laptops are not connected to this node, which is about to leave. */
void departure_note_laptops(struct command_ctx *ctx);
/* Appends that note to a JSON array. */
void departure_list_laptops(struct node_host *host, json_t *notes);

enum departure_doubt {
	DEPARTURE_IF_LACKING,  /* the server may have the ability, and all others are known to lack it */
	DEPARTURE_IF_UNPROVEN, /* it is known to have the ability, and no other is */
};

struct departure_abilities {
	bool accepts, serves, sends;
};

/* Finds the abilities (replicate/cluster/abilities.h) that go with the server.  A relay stands in for `sends`. */
struct departure_abilities departure_find_abilities(struct node_host *host, const struct node_id *id,
						    enum departure_doubt doubt);
/* FAIL_REFUSED: the backup's target is a directory, and no other server is known to have it. */
enum fail departure_check_backup(struct node_host *host, const struct node_id *id, struct failure *why);

/* Returns this node's answer to SUCCESSOR_QUERY (docs/internals/replication.md, "Queries"). */
json_t *departure_describe_self(struct node_host *host);
/* Lends the answer whose member "id" names the node; NULL: there is none.  Does not block. */
const json_t *departure_find_answer(const struct cluster_answers *answers, const struct node_id *id);

cluster_query_handler departure_answer_successor;

#endif
