/* mailbox/users/user_rename.c - the op that renames a user, and what renames mean for adding and removing users
 * (user_names.h). */
#include "lib/base/progname.h"
#include "mailbox/directory_apply.h"
#include "mailbox/directory_index.h"
#include "mailbox/state.h"
#include "mailbox/users/shared_mailbox.h"
#include "mailbox/users/user_names.h"

#include "lib/base/banned.h"

/* Moves the text into the op's arena, and finishes the buffer. */
static struct view take_text(struct directory_apply *a, struct buf *b)
{
	const struct view text = arena_copy(&a->arena, buf_view(b));

	buf_finish(b);
	return text;
}

/* Puts `r` with the line into its table. */
static enum fail put_line(struct directory_apply *a, enum directory_table t, const struct record *r,
			  const struct record_line *line, struct failure *why)
{
	struct record *next = record_with(r, arena_str(&a->arena, line->key), line->value, line->stamp);

	if (!next)
		return fail_with(why, FAIL_REFUSED, "the directory's record of %.*s is full", VIEW_FMT(r->name));
	directory_put(a->next, t, next);
	return FAIL_NONE;
}

static void remove_line(struct directory_apply *a, enum directory_table t, struct view name,
			const struct record_line *line)
{
	directory_put(a->next, t,
		      record_without(directory_find(a->next, t, name), arena_str(&a->arena, line->key), line->value));
}

/* Gives the user the address a->name. */
static enum fail put_name(struct directory_apply *a, struct view key, struct view former, struct failure *why)
{
	struct record_line line = { .key = VIEW(USER_NAME_KEY), .stamp = a->stamp };
	struct buf b;

	buf_init(&b, SIZE_MAX);
	buf_printf(&b, "%.*s %.*s %.*s+", VIEW_FMT(a->name.whole), VIEW_FMT(former), VIEW_FMT(a->name.local));
	put_stamp_text(&b, a->stamp);
	buf_printf(&b, "@%.*s", VIEW_FMT(a->name.domain));
	line.value = take_text(a, &b);
	if (!record_may_hold(line.value))
		return fail_with(why, FAIL_REFUSED, "%.*s cannot be a user", VIEW_FMT(a->name.whole));
	return put_line(a, DIRECTORY_USERS, directory_find(a->next, DIRECTORY_USERS, key), &line, why);
}

/* Renaming. -------------------------------------------------------------------------------------------------------- */

struct renaming {
	struct directory_apply *apply; /* its `name` is the new address */
	struct directory *before;      /* a reference, which keeps the rest valid */
	const struct record *user;
	struct view former;
};

static bool leads_only_to_user(const struct renaming *r, struct view alias)
{
	struct directory_targets to;

	return directory_resolve(r->before, alias, &r->apply->arena, &to, NULL) == FAIL_NONE && to.n == 1 &&
	       view_equal(to.at[0].user, r->user->name);
}

/* A user may be renamed to their own address, to settle a conflict. */
static enum fail check_new_address(const struct renaming *r, struct failure *why)
{
	const struct view address = r->apply->name.whole;

	if (view_equal(r->apply->name.local, VIEW("*")))
		return fail_with(why, FAIL_REFUSED, "a user cannot be named *");
	if (view_equal(address, r->former) && user_lost_address(r->before, r->user).len > 0)
		return FAIL_NONE;
	if (shared_mailbox_refuse_address(r->before, address, why) != FAIL_NONE)
		return FAIL_EXISTS;
	if (user_with_address(r->before, address))
		return fail_with(why, FAIL_EXISTS, "user %.*s already exists", VIEW_FMT(address));
	if (directory_find(r->before, DIRECTORY_ALIASES, address) && !leads_only_to_user(r, address))
		return fail_with(why, FAIL_EXISTS, "%.*s is an alias; to free the name: %s alias remove %.*s",
				 VIEW_FMT(address), called(), VIEW_FMT(address));
	return FAIL_NONE;
}

/* Turns an address that the user had into an alias for the new one (N4). */
static enum fail leave_address(const struct renaming *r, struct view address, struct failure *why)
{
	struct directory_apply *a = r->apply;
	const struct record_line line = { VIEW("target"), a->name.whole, a->stamp };

	if (!leads_only_to_user(r, address) || user_with_address(a->next, address))
		return FAIL_NONE;
	if (!directory_find(a->next, DIRECTORY_ALIASES, address))
		directory_put(a->next, DIRECTORY_ALIASES, record_create(address, a->op->time, a->stamp));
	return put_line(a, DIRECTORY_ALIASES, directory_find(a->next, DIRECTORY_ALIASES, address), &line, why);
}

static enum fail rename_user(const struct renaming *r, struct failure *why)
{
	struct directory_apply *a = r->apply;
	struct user_name name;
	enum fail f;

	for (size_t at = 0; user_name_next(r->user, &at, &name);)
		remove_line(a, DIRECTORY_USERS, r->user->name, &r->user->lines[at - 1]);
	f = put_name(a, r->user->name, r->former, why);
	if (f == FAIL_NONE)
		f = leave_address(r, r->former, why);
	for (size_t at = 0; f == FAIL_NONE && user_name_next(r->user, &at, &name);)
		if (!view_equal(name.wanted, r->former))
			f = leave_address(r, name.wanted, why);
	if (directory_find(a->next, DIRECTORY_ALIASES, a->name.whole))
		directory_remove(a->next, DIRECTORY_ALIASES, a->name.whole);
	if (f == FAIL_NONE)
		f = directory_references_follow(a, r->before, r->user->name, why);
	buf_printf(&a->subject, "user rename %.*s to %.*s", VIEW_FMT(r->former), VIEW_FMT(a->name.whole));
	return f;
}

enum fail directory_user_rename(struct directory_apply *a, struct failure *why)
{
	struct record *user;
	struct renaming r;
	enum fail f = directory_find_user(a, &user, why);

	if (f == FAIL_NONE)
		f = directory_check_migrated(a, user, why);
	if (f == FAIL_NONE)
		f = directory_read_user_name(a, a->op->from, why);
	if (f != FAIL_NONE)
		return f;
	r = (struct renaming){ a, directory_copy(a->next), user, directory_record_address(a->next, user) };
	f = check_new_address(&r, why);
	if (f == FAIL_NONE)
		f = rename_user(&r, why);
	directory_unref(&r.before);
	return f;
}

/* Adding and removing (N5). ---------------------------------------------------------------------------------------- */

struct view directory_key_for(struct directory_apply *a)
{
	struct view key = user_removed_key(a->next, a->name.whole);
	struct buf b;

	if (key.len > 0)
		return arena_copy(&a->arena, key);
	key = a->name.whole;
	for (unsigned n = 2;
	     directory_find(a->next, DIRECTORY_USERS, key) || user_removed_address(a->next, key).len > 0; n++) {
		buf_init(&b, SIZE_MAX);
		buf_printf(&b, "%.*s+%u@%.*s", VIEW_FMT(a->name.local), n, VIEW_FMT(a->name.domain));
		key = take_text(a, &b);
	}
	return key;
}

void directory_forget_removal(struct directory_apply *a, struct view key)
{
	struct directory *before = directory_copy(a->next);
	const struct record *domain;

	for (size_t at = 0; (domain = directory_next_naming(before, DIRECTORY_DOMAINS, key, &at));)
		for (const struct record_line *line = domain->lines; line < domain->lines + domain->n; line++)
			if (view_equal(line->key, VIEW(USER_REMOVED_KEY)) &&
			    view_equal(view_sub(line->value, 0, view_find(line->value, 0, ' ')), key))
				remove_line(a, DIRECTORY_DOMAINS, domain->name, line);
	directory_unref(&before);
}

enum fail directory_name_added_user(struct directory_apply *a, struct view key, struct failure *why)
{
	if (view_equal(key, a->name.whole))
		return FAIL_NONE;
	if (key.len > USER_NAME_MAX)
		return fail_with(why, FAIL_REFUSED, "%.*s is too long to be used again", VIEW_FMT(a->name.whole));
	directory_forget_removal(a, key);
	return put_name(a, key, a->name.whole, why);
}

enum fail directory_note_removed_user(struct directory_apply *a, const struct record *user, struct failure *why)
{
	const struct view address = directory_record_address(a->next, user);
	struct buf b;

	directory_forget_removal(a, user->name); /* (N7) a merge may have left a line beside the record */
	if (view_equal(address, user->name) || !user_domain(a->next, user->name))
		return FAIL_NONE;
	buf_init(&b, SIZE_MAX);
	buf_printf(&b, "%.*s %.*s", VIEW_FMT(user->name), VIEW_FMT(address));
	return directory_put_removal(a, DIRECTORY_DOMAINS, user_domain(a->next, user->name), take_text(a, &b), why);
}

const struct record *directory_removals_heir(const struct directory *d, const struct record *except,
					     enum directory_table *t)
{
	const size_t n = directory_count(d, DIRECTORY_DOMAINS);
	const size_t first = n > 0 && directory_record(d, DIRECTORY_DOMAINS, 0) == except ? 1 : 0;

	*t = first < n ? DIRECTORY_DOMAINS : DIRECTORY_NODES;
	if (first < n)
		return directory_record(d, DIRECTORY_DOMAINS, first);
	return directory_count(d, DIRECTORY_NODES) > 0 ? directory_record(d, DIRECTORY_NODES, 0) : NULL;
}

enum fail directory_keep_removed_users(struct directory_apply *a, struct failure *why)
{
	const struct record *domain = directory_find(a->next, DIRECTORY_DOMAINS, a->name.whole);
	struct user_removal removal;
	enum fail f = FAIL_NONE;

	for (const struct record_line *line = domain->lines; f == FAIL_NONE && line < domain->lines + domain->n;
	     line++) {
		enum directory_table t;
		const struct record *heir = directory_removals_heir(a->next, domain, &t);

		if (heir && user_removal_read(line, &removal) && (t == DIRECTORY_DOMAINS || removal.is_retired))
			f = directory_put_removal(a, t, heir, line->value, why);
	}
	return f;
}
