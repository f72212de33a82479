/* search/refill.c - rebuilds the summaries of an account after the cache has lost them (index.h). */
#include <stdlib.h>

#include "lib/base/array.h"
#include "mailbox/account_ref.h"
#include "mailbox/parts.h"
#include "mailbox/seal/seal_slots.h"
#include "mime/cache_address.h"
#include "search/feed_state.h"

#include "lib/base/banned.h"

#define SLICE_MAX 256u /* messages; within a slice they are cached in the order in which clients read them */

/* Where bodies may be remote, plain messages get their summaries with their outlines (mime/outline.h). */
static bool lacks_summary(const struct feeding *f, const struct message *m)
{
	const struct cache_address address = cache_address_of(m, f->source->keys);
	struct summary_reader reader;
	struct view value;
	bool lacks;

	if (address.is_sealed ? !address.key : source_has_remote_bodies(f->source))
		return false;
	summary_reader_begin(summarizer_cache(f->ix->summarizer), &reader);
	lacks = !summary_reader_get(&reader, CACHED_LISTING, &address.id, &value);
	summary_reader_end(&reader);
	return lacks;
}

static enum fail list_mailbox(struct feeding *f, struct mailbox *mailbox, struct failure *why)
{
	struct mailbox_cursor c;
	struct message m;
	enum fail fail;

	mailbox_seek_uid(mailbox, 1, &c);
	while ((fail = mailbox_next(&c, f->source, &m, NULL, why)) == FAIL_NONE) {
		if (atomic_load(&f->ix->stop))
			return feed_stopped(why);
		if (!lacks_summary(f, &m))
			continue;
		ARRAY_RESERVE(f->missing, f->n_missing, f->room_missing, 64);
		f->missing[f->n_missing++] = (struct missing){ m.uid, m.blob, m.parts, m.key, m.date };
	}
	return fail == FAIL_NOTFOUND ? FAIL_NONE : fail;
}

/* The account is pinned only while it is listed, so that no purge waits for the reading. */
static enum fail list_account(struct feeding *f, struct view user, struct seal_keys *keys, struct failure *why)
{
	struct home *h = NULL;
	struct mailbox *mailbox;
	struct oid commit;
	enum fail fail;

	if (!account_pin_head(f->source->store, user, PIN_REQUEST, &commit))
		return FAIL_NONE;
	fail = home_load(f->source, &commit, &h, why);
	if (fail == FAIL_NONE && keys)
		fail = seal_slots_select_in_use(h, f->source, keys, &f->source->keys, why);
	for (unsigned i = 0; fail == FAIL_NONE && i < home_mailboxes(h, ONLY_MAIL); i++)
		if ((fail = home_mailbox(h, f->source, i, &mailbox, why)) == FAIL_NONE)
			fail = list_mailbox(f, mailbox, why);
	if (fail == FAIL_NONE && !seal_key_id_is_none(&f->m->user->key) &&
	    !search_segment_key(f->m->user, f->source->keys))
		fail = fail_with(why, FAIL_LOCKED, "the account's key is not open");
	home_unref(&h);
	objstore_unpin(f->source->store, &commit, PIN_REQUEST);
	return fail;
}

static int by_age(const void *left, const void *right)
{
	const struct missing *a = left, *b = right;

	if (a->date != b->date)
		return a->date < b->date ? -1 : 1;
	return (a->uid > b->uid) - (a->uid < b->uid);
}

static enum fail fill(struct feeding *f, bool is_first_pass, struct failure *why)
{
	enum fail fail;
	size_t end = f->n_missing;

	qsort(f->missing, f->n_missing, sizeof(*f->missing), by_age);
	f->source->may_be_gone = true;
	do {
		const size_t first = end > SLICE_MAX ? end - SLICE_MAX : 0;

		fail = feed_fill_draft(f, NULL, &(size_t){ first }, end, why);
		end = first;
	} while (end > 0 && fail == FAIL_NONE && !is_first_pass);
	return fail;
}

enum fail search_index_refill(struct search_index *ix, struct objstore *store, struct view user, struct seal_keys *keys,
			      bool is_first_pass, struct failure *why)
{
	struct indexed_mailbox all = { .user = search_begin_run(ix, user) };
	struct source source;
	struct feeding f = { .ix = ix, .m = &all, .source = &source };
	enum fail fail;

	if (!all.user)
		return feed_stopped(why);
	source_blocking(&source, store);
	fail = list_account(&f, user, keys, why);
	if (fail == FAIL_NONE && f.n_missing > 0)
		fail = fill(&f, is_first_pass, why);
	seal_keys_unref(&source.keys);
	mem_free(f.missing);
	search_end_run(ix);
	return fail;
}
