#include "mailbox/collection.h"

#include <xxhash.h>

#include "mailbox/state.h"

#include "lib/base/banned.h"

bool collection_is_calendar(struct view name)
{
	return view_starts(name, VIEW(CALENDARS_PREFIX));
}

struct view collection_leaf(struct view name)
{
	return view_from(name, view_find(name, 1, '/') + 1);
}

bool collection_is_restored(struct view name)
{
	return view_starts(name, VIEW(CALENDARS_PREFIX RESTORED_PREFIX)) ||
	       view_starts(name, VIEW(CONTACTS_PREFIX RESTORED_PREFIX));
}

bool collection_is_subscription(struct view name)
{
	return view_starts(name, VIEW(CALENDARS_PREFIX SUBSCRIBED_PREFIX));
}

bool collection_has_originals(struct view name)
{
	return mailbox_name_is_collection(name) && !collection_is_restored(name) && !collection_is_subscription(name);
}

bool home_has_subscriptions(const struct home *h)
{
	for (unsigned i = home_mailboxes(h, ONLY_MAIL); i < home_mailboxes(h, WITH_COLLECTIONS); i++)
		if (collection_is_subscription(home_mailbox_name(h, i)))
			return true;
	return false;
}

bool collection_is_default(struct view name)
{
	return view_equal(name, VIEW(CALENDARS_PREFIX COLLECTION_DEFAULT)) ||
	       view_equal(name, VIEW(CONTACTS_PREFIX COLLECTION_DEFAULT));
}

enum fail collection_name_check(struct view name, struct failure *why)
{
	const struct view leaf = collection_leaf(name);

	if ((collection_is_calendar(name) || view_starts(name, VIEW(CONTACTS_PREFIX))) &&
	    name.len <= MAILBOX_NAME_MAX && view_find(leaf, 0, '/') == leaf.len &&
	    mailbox_name_check_new(leaf, NULL) == FAIL_NONE)
		return FAIL_NONE;
	return fail_with(why, FAIL_REFUSED,
			 "a calendar is called " CALENDARS_PREFIX "NAME, and an address book " CONTACTS_PREFIX
			 "NAME; NAME has no slash and no control character");
}

uint64_t home_collections_version(const struct home *h)
{
	const struct entry_range all = home_collection_entries(h);
	uint64_t version = 0;

	for (unsigned i = all.first; i < all.end; i++)
		version = XXH3_64bits_withSeed(home_entry_at(h, i)->tree.at, OID_LEN, version) | 1;
	return version;
}

struct op *op_create_replace(struct view name, enum collection_step step)
{
	struct op *op = op_create(OP_REPLACE);

	op->name = arena_copy(&op->arena, name);
	op->collection_step = step;
	return op;
}

void op_add_removal(struct op *op, const struct guid *guid, uint32_t uid)
{
	op->removals = mem_grow(op->removals, op->n_removals + 1, sizeof(op->removals[0]));
	op->removals[op->n_removals++] = (struct op_removal){ *guid, uid };
}

void op_add_record(struct op *op, struct op *record)
{
	struct op **last = &op->next_record;

	while (*last)
		last = &(*last)->next_record;
	*last = record;
}
