/* import/engine/collections_store.h - stores imported events and contacts in a user's account.  Calls block. */
#ifndef IMPORT_ENGINE_COLLECTIONS_STORE_H
#define IMPORT_ENGINE_COLLECTIONS_STORE_H

#include "groupware/importer.h"
#include "import/collections/sink.h"
#include "import/engine/client.h"

/* A collection that the import has put resources into. */
struct import_target {
	struct view name, title;
	bool wants_copies; /* it gets also what another collection has, since it is new or was named by the user */
	struct import_tally tally;
	struct import_target *next;
};

/* Starts as zeros, except for the first three members. */
struct collections_store {
	struct node_host *host;
	struct import_client client; /* is sent the refusals (collections_protocol.h) */
	struct groupware_access access;

	struct arena arena;
	struct import_target *targets, *current;
	struct importer importer;
};

/* Points s->importer at a collection, which it creates if need be.  `is_chosen`: its title is the value of
 * --collection.  FAIL_FULL: over quota. */
enum fail collections_store_begin(struct collections_store *s, const struct source_collection *c, bool is_chosen,
				  struct failure *why);
void collections_store_finish(struct collections_store *s);

#endif
