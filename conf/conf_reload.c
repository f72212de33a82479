#include "conf/conf_reload.h"

#include <string.h>

#include "lib/base/banned.h"

static bool same_listeners(const struct conf *a, const struct conf *b)
{
	unsigned i = 0;

	while (i < a->n_listeners && i < b->n_listeners && a->listeners[i].kind == b->listeners[i].kind &&
	       strcmp(a->listeners[i].text, b->listeners[i].text) == 0)
		i++;
	return i == a->n_listeners && i == b->n_listeners;
}

static bool same_resolvers(const struct conf *a, const struct conf *b)
{
	unsigned i = 0;

	while (i < a->n_resolvers && i < b->n_resolvers && strcmp(a->resolvers[i], b->resolvers[i]) == 0)
		i++;
	return i == a->n_resolvers && i == b->n_resolvers;
}

static bool same_paths(const struct conf_paths *a, const struct conf_paths *b)
{
	unsigned i = 0;

	while (i < a->n && i < b->n && strcmp(a->at[i], b->at[i]) == 0)
		i++;
	return i == a->n && i == b->n;
}

static bool same_confinement(const struct conf *a, const struct conf *b)
{
	return a->is_confined == b->is_confined && same_paths(&a->confine_read, &b->confine_read) &&
	       same_paths(&a->confine_write, &b->confine_write);
}

bool conf_needs_restart(const struct conf *began, const struct conf *next)
{
	return strcmp(began->name, next->name) != 0 || strcmp(began->data, next->data) != 0 ||
	       strcmp(began->user, next->user) != 0 || !same_listeners(began, next) ||
	       began->workers != next->workers || began->history != next->history ||
	       began->peer_memory != next->peer_memory || began->pack_size != next->pack_size ||
	       began->journal_size != next->journal_size || !same_resolvers(began, next) ||
	       !same_confinement(began, next);
}
