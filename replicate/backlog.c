/* replicate/backlog.c - HEADs that wait for their accounts to be loaded (backlog.h). */
#include "replicate/backlog.h"

#include <uthash.h>

#include "lib/base/banned.h"

struct backlog_entry {
	UT_hash_handle hh; /* keeps the order of insertion */
	struct oid commit;
	bool want;
	uint8_t user[];
};

static struct backlog_entry *find(const struct backlog *b, struct view user)
{
	struct backlog_entry *e;

	HASH_FIND(hh, b->entries, user.at, user.len, e);
	return e;
}

bool backlog_put(struct backlog *b, struct view user, const struct replica_message *head)
{
	struct backlog_entry *e = find(b, user);
	bool added = !e;

	if (added) {
		e = mem_zalloc(sizeof(*e) + user.len);
		memcpy(e->user, user.at, user.len);
		HASH_ADD_KEYPTR(hh, b->entries, e->user, user.len, e);
	}
	e->commit = head->commit;
	e->want |= head->want; /* the earlier request is still unanswered */
	return added;
}

struct replica_message *backlog_take(struct backlog *b, struct view user)
{
	struct backlog_entry *e = find(b, user);
	struct replica_message *head;

	if (!e)
		return NULL;
	head = replica_message_create(WIRE_HEAD, &e->commit);
	head->want = e->want;
	HASH_DEL(b->entries, e);
	mem_free(e);
	return head;
}

void backlog_filter(struct backlog *b, bool (*keeps)(void *ctx, struct view user), void *ctx)
{
	struct backlog_entry *e = b->entries, *next;

	HASH_CLEAR(hh, b->entries);
	for (; e; e = next) {
		const struct view user = view_of(e->user, e->hh.keylen);

		next = e->hh.next;
		if (keeps(ctx, user))
			HASH_ADD_KEYPTR(hh, b->entries, e->user, user.len, e);
		else
			mem_free(e);
	}
}

void backlog_clear(struct backlog *b)
{
	struct backlog_entry *e = b->entries, *next;

	HASH_CLEAR(hh, b->entries);
	for (; e; e = next) {
		next = e->hh.next;
		mem_free(e);
	}
}

bool backlog_has(const struct backlog *b, struct view user)
{
	return find(b, user) != NULL;
}

size_t backlog_count(const struct backlog *b)
{
	return HASH_COUNT(b->entries);
}

struct view backlog_oldest(const struct backlog *b)
{
	return view_of(b->entries->user, b->entries->hh.keylen);
}
