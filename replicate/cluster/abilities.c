/* replicate/cluster/abilities.c - the servers' abilities, in their records and in memory (abilities.h). */
#include "replicate/cluster/abilities.h"

#include <pthread.h>
#include <stdatomic.h>

#include "lib/base/mem.h"
#include "lib/base/periodic.h"
#include "mailbox/table.h"

#include "lib/base/banned.h"

struct server_abilities {
	struct node_id id;
	struct abilities abilities;
};

struct ability_table {
	pthread_mutex_t lock; /* protects the next two */
	struct server_abilities *servers;
	size_t n_servers;
	atomic_bool is_checked;
	struct periodic *job;
	_Atomic int64_t noted_s[EVIDENCE_KINDS];
};

const char *ability_name(enum ability a)
{
	return a == ABILITY_YES ? "yes" : a == ABILITY_NO ? "no" : "unknown";
}

bool abilities_are_hidden(struct abilities a)
{
	return a.serves == ABILITY_NO && a.accepts != ABILITY_YES;
}

static enum ability read_line(const struct record *r, const char *key)
{
	if (r && record_has(r, key, VIEW("yes")))
		return ABILITY_YES;
	return r && record_has(r, key, VIEW("no")) ? ABILITY_NO : ABILITY_UNKNOWN;
}

struct abilities abilities_of_record(const struct record *r)
{
	return (struct abilities){ .accepts = read_line(r, "accepts"),
				   .serves = read_line(r, "serves"),
				   .sends = read_line(r, "sends") };
}

struct ability_table *ability_table_create(void)
{
	struct ability_table *t = mem_alloc(sizeof(*t));

	*t = (struct ability_table){ .lock = PTHREAD_MUTEX_INITIALIZER };
	return t;
}

void ability_table_destroy(struct ability_table **at)
{
	struct ability_table *t = *at;

	if (!t)
		return;
	*at = NULL;
	mem_free(t->servers);
	pthread_mutex_destroy(&t->lock);
	mem_free(t);
}

struct abilities ability_table_get(struct ability_table *t, const struct node_id *server)
{
	struct abilities found = {};

	if (!t)
		return found;
	pthread_mutex_lock(&t->lock);
	for (size_t i = 0; i < t->n_servers; i++)
		if (node_id_equal(&t->servers[i].id, server))
			found = t->servers[i].abilities;
	pthread_mutex_unlock(&t->lock);
	return found;
}

void ability_table_load(struct ability_table *t, const struct table_records *records)
{
	struct server_abilities *servers = mem_array(records->n + 1, sizeof(servers[0]));
	size_t n = 0;

	for (size_t i = 0; i < records->n; i++)
		if (node_id_of_hex(records->at[i]->name, &servers[n].id))
			servers[n++].abilities = abilities_of_record(records->at[i]);
	pthread_mutex_lock(&t->lock);
	mem_free(t->servers);
	t->servers = servers;
	t->n_servers = n;
	pthread_mutex_unlock(&t->lock);
}

bool ability_table_is_checked(struct ability_table *t)
{
	return t && atomic_load(&t->is_checked);
}

void ability_table_set_checked(struct ability_table *t)
{
	atomic_store(&t->is_checked, true);
}

void ability_table_set_job(struct ability_table *t, struct periodic *job)
{
	t->job = job;
}

void ability_table_note(struct ability_table *t, enum ability_evidence kind, int64_t now_s)
{
	if (atomic_exchange(&t->noted_s[kind], now_s) != now_s && t->job)
		periodic_wake(t->job);
}

int64_t ability_table_noted_s(struct ability_table *t, enum ability_evidence kind)
{
	return atomic_load(&t->noted_s[kind]);
}
