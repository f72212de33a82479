/* mailbox/users/user_retire.c - retires the key of a user who is removed with the mail (user_names.h, N6). */
#include "mailbox/directory_apply.h"
#include "mailbox/users/user_names.h"

#include "lib/base/limits.h"

#include "lib/base/banned.h"

#define RETIRED_LEN_MAX (RECORD_LEN_MAX / 2) /* bytes of a record; the other half is for what a merge adds */

static bool is_granted(const struct directory *d, struct view key)
{
	struct directory_node n;

	for (size_t i = 0; i < directory_count(d, DIRECTORY_NODES); i++)
		if (directory_node_at(d, i, &n) && !n.left && record_has(n.record, "grant", key))
			return true;
	return false;
}

/* Lends the oldest line that retires a key which no member is granted, or NULL. */
static const struct record_line *find_dispensable(const struct directory *d, const struct record *r)
{
	const struct record_line *oldest = NULL;
	struct user_removal removal;

	for (const struct record_line *line = r->lines; line < r->lines + r->n; line++)
		if (user_removal_read(line, &removal) && removal.is_retired &&
		    (!oldest || stamp_is_newer(oldest->stamp, line->stamp)) && !is_granted(d, removal.key))
			oldest = line;
	return oldest;
}

enum fail directory_put_removal(struct directory_apply *a, enum directory_table t, const struct record *r,
				struct view value, struct failure *why)
{
	const struct record_line *oldest = r->text.len > RETIRED_LEN_MAX ? find_dispensable(a->next, r) : NULL;
	struct record *shorter = oldest ? record_without(r, USER_REMOVED_KEY, oldest->value) : NULL;
	struct record *next = record_with(shorter ? shorter : r, USER_REMOVED_KEY, value, a->stamp);

	record_unref(&shorter);
	if (!next)
		return fail_with(why, FAIL_REFUSED, "the directory's record of %.*s is full", VIEW_FMT(r->name));
	directory_put(a->next, t, next);
	return FAIL_NONE;
}

/* The user's domain may have been removed since the user was. */
static enum fail note_retired(struct directory_apply *a, struct view key, struct failure *why)
{
	const struct record *r =
		directory_find(a->next, DIRECTORY_DOMAINS, view_from(a->address, view_find(a->address, 0, '@') + 1));
	enum directory_table t = DIRECTORY_DOMAINS;
	enum fail f = FAIL_NONE;
	struct buf value;

	if (!r)
		r = directory_removals_heir(a->next, NULL, &t);
	buf_init(&value, SIZE_MAX);
	buf_printf(&value, "%.*s " USER_RETIRED_WORD " %lld %.*s", VIEW_FMT(key),
		   (long long)(a->op->time > 0 ? a->op->time : 0), VIEW_FMT(a->address));
	if (r)
		f = directory_put_removal(a, t, r, buf_view(&value), why);
	buf_finish(&value);
	return f;
}

enum fail directory_user_retire(struct directory_apply *a, struct failure *why)
{
	struct record *user;
	struct view key;
	enum fail f = directory_find_user(a, &user, why);

	if (f != FAIL_NONE && (f != FAIL_NOTFOUND || !record_may_hold(a->name.whole)))
		return f;
	key = a->name.whole;
	f = directory_drop_user(a, key, why);
	if (f != FAIL_NONE)
		return f;
	buf_printf(&a->subject, "user remove %.*s", VIEW_FMT(key));
	directory_forget_removal(a, key);
	return note_retired(a, key, why);
}
