/* import/engine/changes.c - applies the changes made in the source since the last import (account.h). */
#include "import/engine/account.h"

#include <stdlib.h>

#include "import/engine/origin.h"
#include "lib/base/array.h"

#include "lib/base/banned.h"

#define RANGES_AT_ONCE 10000u

/* A flag or keyword that is added to or removed from a set of messages. */
struct turn {
	enum flag_mode mode;
	unsigned flag;       /* 0: the change is to `keyword` */
	struct view keyword; /* used if `flag` is 0 */
	struct uid_range *uids;
	unsigned n, room;
};

struct turns {
	struct turn *at;
	unsigned n;
};

static void add_turn(struct turns *t, enum flag_mode mode, unsigned flag, struct view keyword, uint32_t uid)
{
	unsigned k = 0;
	struct turn *at;

	while (k < t->n && !(t->at[k].mode == mode && t->at[k].flag == flag && view_equal(t->at[k].keyword, keyword)))
		k++;
	if (k == t->n) {
		t->at = mem_grow(t->at, t->n + 1, sizeof(t->at[0]));
		t->at[t->n++] = (struct turn){ mode, flag, keyword, NULL, 0, 0 };
	}
	at = &t->at[k];
	ARRAY_RESERVE(at->uids, at->n, at->room, 16);
	at->uids[at->n++] = (struct uid_range){ uid, uid };
}

static bool has_word(struct view words, struct view word)
{
	while (words.len)
		if (view_equal_nocase(view_cut(&words, ' '), word))
			return true;
	return false;
}

static void add_keyword_turns(struct turns *t, enum flag_mode mode, struct view these, struct view not_these,
			      uint32_t uid)
{
	while (these.len) {
		struct view word = view_cut(&these, ' ');

		if (keyword_is_valid(word) && !has_word(not_these, word))
			add_turn(t, mode, 0, word, uid);
	}
}

/* Collects only the flags that changed in the source since the last import, so that local changes survive. */
static bool add_turns(struct turns *t, const struct import_message *m, uint32_t uid)
{
	unsigned was = m->was->flags, is = m->listed.flags;

	if (was == is && view_equal(m->was->keywords, m->listed.keywords))
		return false;
	for (unsigned flag = 1; flag < FLAGS_SYSTEM; flag <<= 1)
		if ((was ^ is) & flag)
			add_turn(t, is & flag ? FLAGS_ADD : FLAGS_REMOVE, flag, VIEW_NONE, uid);
	add_keyword_turns(t, FLAGS_ADD, m->listed.keywords, m->was->keywords, uid);
	add_keyword_turns(t, FLAGS_REMOVE, m->was->keywords, m->listed.keywords, uid);
	return true;
}

static int uid_order(const void *a, const void *b)
{
	const struct uid_range *x = a, *y = b;

	return (x->first > y->first) - (x->first < y->first);
}

/* Applies one op to a batch of the sorted UIDs, starting at index `from`. */
static enum fail change_some(struct import *i, enum op_kind kind, const struct turn *t, unsigned from,
			     struct failure *why)
{
	unsigned n = t->n - from < RANGES_AT_ONCE ? t->n - from : RANGES_AT_ONCE;
	struct op *op = op_create(kind);
	struct view *keyword = arena_alloc(&op->arena, sizeof(*keyword));

	op->name = arena_copy(&op->arena, i->here);
	op->uids = arena_alloc(&op->arena, n * sizeof(op->uids[0]));
	memcpy(op->uids, t->uids + from, n * sizeof(op->uids[0]));
	op->n_uids = n;
	op->flag_mode = t->mode;
	op->flags = t->flag;
	if (kind == OP_FLAGS && t->flag == 0) {
		*keyword = arena_copy(&op->arena, t->keyword);
		op->keywords = keyword;
		op->n_keywords = 1;
	}
	return import_change(i, op, why);
}

static enum fail apply_turns(struct import *i, struct turns *t, struct failure *why)
{
	enum fail f = FAIL_NONE;

	for (unsigned k = 0; k < t->n; k++) {
		qsort(t->at[k].uids, t->at[k].n, sizeof(t->at[k].uids[0]), uid_order);
		for (unsigned from = 0; from < t->at[k].n && f == FAIL_NONE; from += RANGES_AT_ONCE)
			f = change_some(i, OP_FLAGS, &t->at[k], from, why);
		mem_free(t->at[k].uids);
	}
	mem_free(t->at);
	*t = (struct turns){ 0 };
	return f;
}

/* True if the user changed a flag locally, as by answering, and so wants the message.  \Seen and \Deleted do not
 * count. */
static bool is_ours(const struct import_local_message *h, const struct imported_message *was)
{
	return (h->flags ^ was->flags) & ~(unsigned)(FLAG_SEEN | FLAG_DELETED);
}

static int date_order(const void *a, const void *b)
{
	int64_t x = *(const int64_t *)a, y = *(const int64_t *)b;

	return (x > y) - (x < y);
}

/* Returns the sorted dates of the source messages that could not be read; the caller frees them.  If the source has
 * assigned new UIDs, such a message may be one that was imported before. */
static int64_t *list_unread(const struct import *i, size_t *n)
{
	int64_t *dates = mem_array(i->n + 1, sizeof(dates[0]));

	*n = 0;
	for (size_t k = 0; k < i->n; k++)
		if (!i->at[k].was && i->at[k].guid_here == 0)
			dates[(*n)++] = i->at[k].listed.date;
	if (*n)
		qsort(dates, *n, sizeof(dates[0]), date_order);
	return dates;
}

/* Deletes the messages that vanished from the source, unless another source still has them. */
static enum fail follow(struct import *i, const struct import_local_list *here, struct failure *why)
{
	struct turns t = { 0 };
	struct import_sharers others;
	struct turn gone;
	size_t n_unread;
	int64_t *unread;
	enum fail f = import_sharers_read(i, &others, why);

	if (f != FAIL_NONE)
		return f;
	unread = list_unread(i, &n_unread);
	for (size_t k = 0; k < i->was.n; k++) {
		const struct import_local_message *h =
			i->was.at[k].listed ? NULL : import_find_guid(here, i->was.at[k].guid);

		if (h && !is_ours(h, &i->was.at[k]) && !import_sharers_have(&others, h->guid) &&
		    !(n_unread && bsearch(&h->date, unread, n_unread, sizeof(unread[0]), date_order)))
			add_turn(&t, FLAGS_ADD, FLAG_DELETED, VIEW_NONE, h->uid);
	}
	mem_free(unread);
	import_sharers_finish(&others);
	if (t.n == 0)
		return FAIL_NONE;
	gone = t.at[0];
	gone.uids = mem_array(gone.n, sizeof(gone.uids[0]));
	memcpy(gone.uids, t.at[0].uids, gone.n * sizeof(gone.uids[0]));
	qsort(gone.uids, gone.n, sizeof(gone.uids[0]), uid_order);
	i->counts.followed = gone.n;
	f = apply_turns(i, &t, why);
	for (unsigned from = 0; from < gone.n && f == FAIL_NONE; from += RANGES_AT_ONCE)
		f = change_some(i, OP_EXPUNGE, &gone, from, why);
	mem_free(gone.uids);
	return f;
}

enum fail import_apply_changes(struct import *i, const struct import_local_list *here, struct failure *why)
{
	struct turns t = { 0 };
	enum fail f;

	for (size_t k = 0; k < i->n; k++) {
		const struct import_local_message *h = i->at[k].was ? import_find_guid(here, i->at[k].was->guid) : NULL;

		if (h)
			i->counts.flags += add_turns(&t, &i->at[k], h->uid);
	}
	f = apply_turns(i, &t, why);
	return f == FAIL_NONE && import_follows(i) && imported_has_vanished(&i->was) ? follow(i, here, why) : f;
}
