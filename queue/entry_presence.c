#include "queue/entry_presence.h"

#include "mailbox/presence.h"

#include "lib/base/banned.h"

bool queue_entry_is_unreadable(struct objstore *store, const struct queue_entry *e)
{
	const struct presence_probe probe = { .store = store };
	struct message m = { .blob = e->blob };
	enum presence presence;

	if (oid_is_none(&e->blob))
		return false;
	if (!oid_equal(&e->stored, &e->blob))
		m.parts = e->stored;
	return presence_verify(&probe, &m, &presence, NULL) != FAIL_NONE || presence != PRESENCE_HERE;
}
