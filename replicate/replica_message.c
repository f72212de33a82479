/* replicate/replica_message.c - the messages about one account that pass between its actor and a link (replica.h). */
#include "replicate/replica.h"

#include "lib/base/banned.h"

struct replica_message *replica_message_create(enum wire_type type, const struct oid *commit)
{
	struct replica_message *m = mem_zalloc(sizeof(*m));

	m->type = type;
	m->commit = *commit;
	return m;
}

void replica_message_destroy(struct replica_message **at)
{
	struct replica_message *m = *at;

	*at = NULL;
	if (!m)
		return;
	for (unsigned i = 0; i < m->n; i++)
		op_unref(&m->steps[i].op);
	lane_set_unref(&m->lanes);
	mem_free(m->steps);
	mem_free(m->wants);
	mem_free(m);
}

size_t replica_message_octets(const struct replica_message *m)
{
	size_t octets = sizeof(*m);

	for (unsigned i = 0; i < m->n; i++)
		octets += sizeof(m->steps[i]) + (m->steps[i].op ? op_octets(m->steps[i].op) : 0);
	return octets;
}
