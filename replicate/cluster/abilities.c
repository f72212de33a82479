/* replicate/cluster/abilities.c - the servers' abilities, in their records and in memory (abilities.h). */
#include "replicate/cluster/abilities.h"

#include <pthread.h>
#include <stdatomic.h>
#include <utlist.h>

#include "lib/base/mem.h"

#include "lib/base/banned.h"

struct server_abilities {
	struct server_abilities *next;
	struct node_id id;
	struct abilities abilities;
};

struct ability_table {
	pthread_mutex_t lock; /* protects `servers` */
	struct server_abilities *servers;
	_Atomic int64_t noted_s[EVIDENCE_KINDS];
};

const char *ability_name(enum ability a)
{
	return a == ABILITY_YES ? "yes" : a == ABILITY_NO ? "no" : "unknown";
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
	for (struct server_abilities *s = t->servers, *next; s; s = next) {
		next = s->next;
		mem_free(s);
	}
	pthread_mutex_destroy(&t->lock);
	mem_free(t);
}

/* The caller has the lock. */
static struct server_abilities *find_server(const struct ability_table *t, const struct node_id *id)
{
	struct server_abilities *s = t->servers;

	while (s && !node_id_equal(&s->id, id))
		s = s->next;
	return s;
}

struct abilities ability_table_get(struct ability_table *t, const struct node_id *server)
{
	struct abilities found = {};
	const struct server_abilities *s;

	if (!t)
		return found;
	pthread_mutex_lock(&t->lock);
	s = find_server(t, server);
	if (s)
		found = s->abilities;
	pthread_mutex_unlock(&t->lock);
	return found;
}

void ability_table_set(struct ability_table *t, const struct node_id *server, struct abilities a)
{
	struct server_abilities *s;

	pthread_mutex_lock(&t->lock);
	s = find_server(t, server);
	if (!s) {
		s = mem_zalloc(sizeof(*s));
		s->id = *server;
		LL_PREPEND(t->servers, s);
	}
	s->abilities = a;
	pthread_mutex_unlock(&t->lock);
}

void ability_table_note(struct ability_table *t, enum ability_evidence kind, int64_t now_s)
{
	atomic_store(&t->noted_s[kind], now_s);
}

int64_t ability_table_noted_s(struct ability_table *t, enum ability_evidence kind)
{
	return atomic_load(&t->noted_s[kind]);
}
