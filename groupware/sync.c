/* groupware/sync.c - sync tokens, and what has changed since one (resource.h).
 *
 *     urn:posthorn:sync:MAILBOXID:VIEW:MODSEQ
 *
 * VIEW is a hash of what else decides a listing: the reader's role and keys.  MODSEQ is the collection's HIGHESTMODSEQ.
 * While versions are pending it is the account's, because only a node that knows that state has seen them.
 *
 * Changed resources have a greater MODSEQ, or are pending.  Removals are found in the collection's deleted mail. */
#include <stdlib.h>

#include "groupware/account.h"
#include "groupware/settle.h"
#include "groupware/stored.h"
#include "lib/base/array.h"

#include "lib/base/banned.h"

#define TOKEN_MAX 128u

static enum fail refuse_token(struct failure *why)
{
	return fail_with(why, FAIL_REFUSED, "this node cannot list the changes since that sync token");
}

/* Tokens. ---------------------------------------------------------------------------------------------------------- */

static void put_prefix(const struct collection *c, const struct mailbox *m, struct buf *out)
{
	const uint64_t view = account_keys_hash(c->account) + c->account->is_guest;

	buf_puts(out, "urn:posthorn:sync:");
	guid_put(out, m ? &mailbox_info(m)->id : &(struct guid){ 0 });
	buf_printf(out, ":%llx:", (unsigned long long)view);
}

static struct view token_of(struct collection *c, const struct mailbox *m)
{
	struct view token;
	struct buf text;

	buf_init(&text, TOKEN_MAX);
	put_prefix(c, m, &text);
	if (m)
		buf_decimal(&text,
			    mailbox_has_pending(m) ? home_modseq(c->account->home) : mailbox_info(m)->highestmodseq);
	else
		buf_putc(&text, '0');
	token = arena_copy(&c->account->arena, buf_view(&text));
	buf_finish(&text);
	return token;
}

enum fail resource_sync_token(struct collection *c, struct view *out, struct failure *why)
{
	struct mailbox *m;
	const enum fail f = collection_mailbox(c, &m, why);

	if (f == FAIL_NONE)
		*out = token_of(c, m);
	return f;
}

/* False: this node cannot list the changes since then. */
static bool read_token(struct collection *c, const struct mailbox *m, struct view token, uint64_t *since)
{
	struct buf prefix;
	bool is_valid;

	*since = 0;
	if (token.len == 0 || view_equal(token, token_of(c, NULL)))
		return true;
	buf_init(&prefix, TOKEN_MAX);
	put_prefix(c, m, &prefix);
	is_valid = m && view_starts(token, buf_view(&prefix)) &&
		   view_decimal(view_from(token, prefix.len), UINT64_MAX, since);
	buf_finish(&prefix);
	return is_valid && home_knows(c->account->home, *since) && *since >= mailbox_info(m)->deleted_mail.since;
}

/* Changes. --------------------------------------------------------------------------------------------------------- */

/* The names that a client must hear of. */
struct touched {
	struct view *at;
	size_t n, room;
};

static void touch(struct touched *t, struct view name)
{
	ARRAY_RESERVE(t->at, t->n, t->room, 64);
	t->at[t->n++] = name;
}

static int by_name(const void *a, const void *b)
{
	return view_compare(*(const struct view *)a, *(const struct view *)b);
}

static enum fail touch_deleted(struct collection *c, const struct resource_index *x, const struct message *deleted,
			       struct touched *t, struct failure *why)
{
	const struct index_entry *successor = index_find_hash(x, BY_NAME, stored_name_hash_of(&deleted->guid));
	struct source local;
	struct arena arena;
	struct version v;
	bool is_read;

	if (successor) {
		touch(t, successor->resource.name);
		return FAIL_NONE;
	}
	source_blocking(&local, c->account->host->store);
	local.keys = c->account->source->keys;
	local.may_be_gone = true;
	arena_init(&arena);
	is_read = deleted->size > 0 && stored_read_message(&local, deleted, &arena, &v, NULL) == FAIL_NONE;
	if (is_read)
		touch(t, arena_copy(&c->account->arena, v.name));
	arena_finish(&arena);
	return is_read ? FAIL_NONE : refuse_token(why);
}

static enum fail touch_all_deleted(struct collection *c, const struct resource_index *x, struct mailbox *m,
				   uint64_t since, struct touched *t, struct failure *why)
{
	struct source *s = c->account->source;
	struct mailbox_cursor cursor;
	struct mailbox *deleted;
	struct message one;
	enum fail f = mailbox_deleted(m, s, &deleted, why);

	if (f != FAIL_NONE)
		return f;
	mailbox_seek_uid(deleted, 1, &cursor);
	while (f == FAIL_NONE && (f = mailbox_next(&cursor, s, &one, NULL, why)) == FAIL_NONE)
		if (one.modseq > since)
			f = touch_deleted(c, x, &one, t, why);
	return f == FAIL_NOTFOUND ? FAIL_NONE : f;
}

static void report(struct collection *c, const struct resource_index *x, struct touched *t, bool is_first,
		   struct resource_changes *out)
{
	struct arena *arena = &c->account->arena;

	out->changed.at = arena_room(arena, (t->n + 1) * sizeof(out->changed.at[0]));
	out->removed = arena_room(arena, (t->n + 1) * sizeof(out->removed[0]));
	if (t->n > 1)
		qsort(t->at, t->n, sizeof(t->at[0]), by_name);
	for (size_t i = 0; i < t->n; i++) {
		const struct index_entry *e = index_find_shown(x, BY_NAME, t->at[i]);

		if (i > 0 && view_equal(t->at[i - 1], t->at[i]))
			continue;
		if (e)
			out->changed.at[out->changed.n++] = index_copy_out(c->account, e);
		else if (!is_first)
			out->removed[out->n_removed++] = arena_copy(arena, t->at[i]);
	}
}

static enum fail list_since(struct collection *c, const struct resource_index *x, struct view token,
			    struct resource_changes *out, struct failure *why)
{
	struct touched touched = { 0 };
	struct mailbox *m;
	uint64_t since = 0;
	enum fail f = collection_mailbox(c, &m, why);

	if (f == FAIL_NONE && !read_token(c, m, token, &since))
		f = refuse_token(why);
	if (f == FAIL_NONE && since > 0)
		f = touch_all_deleted(c, x, m, since, &touched, why);
	if (f == FAIL_NONE) {
		INDEX_EACH(e, x)
			if (e->modseq > since)
				touch(&touched, e->resource.name);
		*out = (struct resource_changes){ .token = token_of(c, m) };
		report(c, x, &touched, since == 0, out);
	}
	mem_free(touched.at);
	return f;
}

enum fail resource_list_changes(struct collection *c, struct view token, struct resource_changes *out,
				struct failure *why)
{
	struct resource_index *x;
	struct view current;
	enum fail f = resource_sync_token(c, &current, why);

	if (f == FAIL_NONE && view_equal(token, current)) {
		*out = (struct resource_changes){ .token = current };
		return FAIL_NONE;
	}
	if (f == FAIL_NONE)
		f = settle_and_enter(c, &x, why);
	if (f != FAIL_NONE)
		return f;
	f = list_since(c, x, token, out, why);
	index_leave(c);
	return f;
}
