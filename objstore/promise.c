/* objstore/promise.c - promisor mode (promise.h).
 *
 * The file "promisor" exists while the store is in this mode.
 *
 * (P1) The file is durable before a body may be absent, and is removed only after history without bodies is cut off.
 * (P2) A fetched body may lie below a packed tree, where a collection does not look (mark.c, K2).  So a collection
 *      that does not walk everything packs every blob of its segments, and leaves the dead ones to a sweep. */
#include "objstore/promise.h"

#include <ctype.h>

#include "objstore/collect.h"
#include "objstore/stock_git.h"

#include "lib/base/banned.h"

#define MODE_FILE    "promisor"
#define MODE_TEXT    "This node lacks some message bodies on purpose.  Do not remove this file.\n"
#define UID_DIGITS   8u
#define GUID_DIGITS  32u
#define PIECE_DIGITS 3u

static bool skip_hex(struct view *v, size_t digits)
{
	for (size_t i = 0; i < digits; i++)
		if (i >= v->len || !isxdigit(v->at[i]))
			return false;
	*v = view_from(*v, digits);
	return true;
}

bool tree_entry_is_message(const struct tree_entry *e)
{
	struct view name = e->name;

	if (!skip_hex(&name, UID_DIGITS) || !view_starts(name, VIEW(".")))
		return false;
	name = view_from(name, 1);
	return skip_hex(&name, GUID_DIGITS) && view_starts(name, VIEW(",S="));
}

static bool is_piece_name(struct view name)
{
	return skip_hex(&name, PIECE_DIGITS) && view_starts(name, VIEW(",S="));
}

bool tree_entry_is_attachment(const struct tree_entry *e)
{
	return view_search(e->name, 0, VIEW("%,S=")) != SIZE_MAX;
}

bool tree_entry_is_body(const struct tree_entry *e)
{
	return !e->is_tree && (tree_entry_is_message(e) || is_piece_name(e->name)) && !tree_entry_is_attachment(e);
}

bool objstore_is_promisor(struct objstore *s)
{
	return __atomic_load_n(&s->packs.promisor, __ATOMIC_ACQUIRE);
}

static void set_mode(struct objstore *s, bool promisor)
{
	__atomic_store_n(&s->packs.promisor, promisor, __ATOMIC_RELEASE);
	s->collector->was_promisor |= promisor;
}

enum fail promises_load(struct objstore *s, struct failure *why)
{
	struct disk_file *f;
	enum fail result = s->disk->open(s->disk, MODE_FILE, DISK_READ, &f, why);

	if (result)
		return result == FAIL_NOTFOUND ? FAIL_NONE : result;
	s->disk->close(s->disk, &f);
	set_mode(s, true);
	return FAIL_NONE;
}

enum fail objstore_begin_promises(struct objstore *s, struct failure *why)
{
	enum fail result;

	if (objstore_is_promisor(s))
		return FAIL_NONE;
	collector_lock_awaited(s);
	result = objstore_raise_format(s, why);
	if (!result)
		result = file_write(s->disk, ".", MODE_FILE, VIEW(MODE_TEXT), why); /* (P1) */
	if (!result) {
		set_mode(s, true);
		stock_git_tell(s);
	}
	collector_unlock_awaited(s);
	return result;
}

static enum fail check_complete(struct objstore *s, struct failure *why)
{
	struct roots roots;
	struct mark m;
	size_t promised;

	roots_take(s, &roots);
	mark_init(&m, s, true);
	m.history = 1;
	collector_mark_tips(&m, &roots);
	promised = m.promised;
	mark_finish(&m);
	roots_finish(&roots);
	return promised ? fail_with(why, FAIL_AGAIN, "%zu message bodies have not been fetched yet", promised)
			: FAIL_NONE;
}

static enum fail remove_mode_file(struct disk *d, struct failure *why)
{
	enum fail result = d->remove(d, MODE_FILE, why);

	return result && result != FAIL_NOTFOUND ? result : d->sync_folder(d, ".", why);
}

enum fail objstore_end_promises(struct objstore *s, struct failure *why)
{
	struct failure own;
	enum fail result;

	if (!objstore_is_promisor(s))
		return FAIL_NONE;
	if (!why)
		why = &own;
	collector_lock_awaited(s);
	result = check_complete(s, why);
	if (!result)
		result = collect_without_promises(s, why); /* (P1) */
	if (!result)
		result = remove_mode_file(s->disk, why);
	if (!result) {
		set_mode(s, false);
		stock_git_tell(s);
	}
	collector_unlock_awaited(s);
	return result;
}
