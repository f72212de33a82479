/* import/engine/heal.c - repairs unreadable messages from the source of an import (heal.h). */
#include "import/engine/heal.h"

#include "mailbox/presence.h"
#include "mime/pieces.h"
#include "objstore/promise.h"
#include "objstore/repair.h"
#include "replicate/erasure/form_batch.h"
#include "replicate/peers.h"

#include "lib/base/banned.h"

enum fail import_heal_begin(struct import *i, struct failure *why)
{
	const struct presence_probe probe = { .store = i->host->store };
	struct import_local_list *l = &i->unreadable;
	const struct view requested = i->here;
	size_t n = 0;
	enum fail f;

	if (objstore_is_promisor(probe.store) ||
	    !(peers_is_partial(probe.store, i->user) || objstore_has_damage_record(probe.store)))
		return FAIL_NONE;
	mem_free(l->at);
	f = import_list_local(i, l, why);
	i->here = requested;
	for (const struct import_local_message *m = l->at; m && m < l->at + l->n; m++)
		if ((!m->is_sealed || i->host->change_home) &&
		    presence_of(&probe, &(struct message){ .blob = m->blob, .parts = m->parts }) != PRESENCE_HERE)
			l->at[n++] = *m;
	l->n = n;
	return f;
}

const struct import_local_message *import_heal_find(const struct import *i, uint64_t guid)
{
	return import_find_guid(&i->unreadable, guid);
}

static enum fail add_pieces(struct restorer *r, const struct oid *wanted, struct view octets, struct failure *why)
{
	struct parts *parts = pieces_cut(octets);
	const bool is_same = parts && oid_equal(&parts->id, wanted);
	enum fail f = is_same ? restorer_add(r, OBJECT_TREE, buf_view(&parts->tree), why) : FAIL_NONE;

	for (size_t k = 0; is_same && k < parts->n && f == FAIL_NONE; k++)
		f = restorer_add(r, OBJECT_BLOB, view_of(parts->pieces[k]->at, parts->pieces[k]->len), why);
	parts_unref(&parts);
	return f;
}

/* Encryption is random, so the lost form cannot be made again: the entry gets a new one. */
static enum fail replace_form(struct import *i, const struct import_local_message *local, struct view octets,
			      struct failure *why)
{
	const struct message m = { .uid = local->uid, .size = octets.len, .blob = local->blob };
	struct form_batch batch = { .host = i->host, .user = i->user, .is_forced = true };
	struct parts *parts = NULL;
	enum fail f = import_make_form(i, octets, &parts, why);

	if (f == FAIL_NONE)
		f = form_batch_add(&batch, &local->mailbox, &m, parts, parts ? NULL : blob_create(octets), why);
	if (f == FAIL_NONE)
		f = form_batch_flush(&batch, why);
	form_batch_finish(&batch);
	return f;
}

enum fail import_heal_store(struct import *i, const struct import_local_message *local, struct view octets,
			    struct failure *why)
{
	struct restorer restorer = { .store = i->host->store };
	const struct oid id = object_id(OBJECT_BLOB, octets);
	enum fail f;

	if (!oid_equal(&id, &local->blob))
		return FAIL_NONE;
	i->has_healed = true;
	if (local->is_sealed)
		return replace_form(i, local, octets, why);
	f = oid_is_none(&local->parts) ? restorer_add(&restorer, OBJECT_BLOB, octets, why)
				       : add_pieces(&restorer, &local->parts, octets, why);
	return f == FAIL_NONE ? restorer_flush(&restorer, why) : f;
}

enum fail import_heal_end(struct import *i, struct failure *why)
{
	return i->has_healed ? objstore_mend(i->host->store, why) : FAIL_NONE;
}
