/* mailbox/presence.c - whether this node has the bytes of a message (presence.h). */
#include "mailbox/presence.h"

#include "mailbox/parts.h"
#include "objstore/cold.h"
#include "objstore/promise.h"
#include "objstore/repair.h"

#include "lib/base/banned.h"

struct inspection {
	const struct presence_probe *probe;
	bool reads;
	enum presence worst;
};

static void note_lack(struct inspection *in, const struct oid *id, enum object_type type)
{
	const struct presence_probe *p = in->probe;
	const bool is_expected = p->is_partial || (type == OBJECT_BLOB && objstore_is_promisor(p->store));
	const enum presence presence =
		is_expected && !objstore_has(p->store, id) ? PRESENCE_PROMISED : PRESENCE_MISSING;

	if (presence > in->worst)
		in->worst = presence;
	if (p->lacks)
		p->lacks(p->ctx, id, type, presence);
}

static enum fail inspect_body(struct inspection *in, const struct oid *id, struct failure *why)
{
	struct objstore *store = in->probe->store;
	struct buf bytes;
	enum fail f;

	if (!in->reads) {
		if (!objstore_is_intact(store, id))
			note_lack(in, id, OBJECT_BLOB);
		return FAIL_NONE;
	}
	buf_init(&bytes, OBJECT_LEN_MAX);
	f = objstore_read(store, id, NULL, &bytes, why);
	buf_finish(&bytes);
	if (f == FAIL_LATER && objstore_is_cold(store, id))
		return f;
	if (f != FAIL_NONE)
		note_lack(in, id, OBJECT_BLOB);
	return FAIL_NONE;
}

static enum fail inspect(struct inspection *in, const struct message *m, struct failure *why)
{
	struct piece_list pieces = { 0 };
	struct source source;
	struct buf tree;
	enum fail f = FAIL_NONE;

	if (oid_is_none(&m->parts))
		return inspect_body(in, &m->blob, why);
	source_blocking(&source, in->probe->store);
	buf_init(&tree, OBJECT_LEN_MAX);
	if (content_open(&source, &m->parts, &pieces, &tree, NULL) != FAIL_NONE || pieces.n == 0)
		note_lack(in, &m->parts, OBJECT_TREE);
	for (size_t i = 0; i < pieces.n && f == FAIL_NONE; i++)
		f = inspect_body(in, &pieces.at[i].blob, why);
	piece_list_finish(&pieces);
	buf_finish(&tree);
	return f;
}

enum presence presence_of(const struct presence_probe *p, const struct message *m)
{
	struct inspection in = { .probe = p };

	return inspect(&in, m, NULL) == FAIL_NONE ? in.worst : PRESENCE_MISSING;
}

enum fail presence_verify(const struct presence_probe *p, const struct message *m, enum presence *out,
			  struct failure *why)
{
	struct inspection in = { .probe = p, .reads = true };
	const enum fail f = inspect(&in, m, why);

	if (f == FAIL_NONE)
		*out = in.worst;
	return f;
}
