#include "mailbox/users/ldap_link.h"

#include <stdlib.h>

#include "lib/base/progname.h"
#include "lib/base/user_input.h"
#include "mailbox/directory_apply.h"
#include "mailbox/directory_index.h"
#include "mailbox/users/suspension.h"

#include "lib/base/banned.h"

#define LINK_KEY "ldap"

struct ldap_link ldap_link_of(const struct record *r)
{
	struct view rest = r ? record_value(r, LINK_KEY) : VIEW_NONE;
	const struct view id = view_cut(&rest, ' ');

	return (struct ldap_link){ id, rest };
}

bool record_is_from_ldap(const struct record *r)
{
	return ldap_link_of(r).id.len > 0;
}

const struct record *ldap_link_find(const struct directory *d, enum directory_table t, struct view name)
{
	return directory_find(d, t, name);
}

enum fail ldap_link_check_local(const struct record *r, struct failure *why)
{
	if (!record_is_from_ldap(r))
		return FAIL_NONE;
	if (ldap_link_of(r).dn.len > 0)
		return fail_with(why, FAIL_REFUSED, "this password is managed in LDAP: change it there");
	return fail_with(why, FAIL_REFUSED, "this alias is managed in LDAP: change it there");
}

/* Login names. ----------------------------------------------------------------------------------------------------- */

/* A name with '*' would hide the login USER*WHO of a delegate. */
struct view ldap_login_read(struct view typed, struct arena *arena)
{
	struct address a;

	if (view_find(typed, 0, '*') < typed.len || address_read(typed, arena, &a, NULL) != FAIL_NONE ||
	    !record_may_hold(a.whole))
		return VIEW_NONE;
	return typed_name(a.whole, arena);
}

bool ldap_link_has_logins(const struct record *user, const struct ldap_link *link)
{
	unsigned n = 0;

	for (unsigned i = 0; i < link->n_logins; i++)
		if (!record_has(user, LDAP_LOGIN_KEY, link->logins[i]))
			return false;
	for (size_t i = 0; i < user->n; i++)
		n += view_equal(user->lines[i].key, VIEW(LDAP_LOGIN_KEY));
	return n == link->n_logins;
}

/* A user whom an older release made local may still have the lines. */
static const struct record *find_only_user(const struct directory *d, struct view login, bool with_suspended)
{
	const struct record *found = NULL, *user;

	for (size_t at = 0; login.len > 0 && (user = directory_next_user_with_login(d, login, &at));) {
		if (!record_is_from_ldap(user) || (!with_suspended && user_is_suspended_by(user, SUSPENSION_BY_LDAP)))
			continue;
		if (found)
			return NULL;
		found = user;
	}
	return found;
}

bool directory_user_by_login(const struct directory *d, struct view typed, struct directory_user *out)
{
	const struct record *user;
	struct arena arena;
	struct view login;

	if (directory_user_by_address(d, typed, out))
		return true;
	arena_init(&arena);
	login = ldap_login_read(typed, &arena);
	user = find_only_user(d, login, false);
	user = user ? user : find_only_user(d, login, true);
	arena_finish(&arena);
	return user && directory_user(d, user->name, out);
}

/* Rewriting a record. ---------------------------------------------------------------------------------------------- */

struct rewrite {
	const struct record *old;
	struct record_line *lines;
	size_t n;
	struct stamp stamp;
};

/* Starts with the lines that LDAP does not decide, and room for `more`. */
static struct rewrite begin_rewrite(struct directory_apply *a, const struct record *old, size_t more)
{
	static const char *const managed[] = { LINK_KEY, LDAP_LOGIN_KEY, "password", "scram-sha-256", "target" };
	struct rewrite w = { old, arena_alloc(&a->arena, (old->n + more) * sizeof(w.lines[0])), 0, a->stamp };

	for (size_t i = 0; i < old->n; i++) {
		bool is_managed = false;

		for (size_t k = 0; k < sizeof(managed) / sizeof(managed[0]); k++)
			is_managed |= view_equal(old->lines[i].key, view_str(managed[k]));
		if (!is_managed)
			w.lines[w.n++] = old->lines[i];
	}
	return w;
}

static int compare_lines(const void *x, const void *y)
{
	const struct record_line *a = x, *b = y;
	const int order = view_compare(a->key, b->key);

	return order ? order : view_compare(a->value, b->value);
}

/* An unchanged line keeps its stamp, so that it does not undo its removal on another node. */
static void add_line(struct rewrite *w, const char *key, struct view value)
{
	const struct record_line line = { view_str(key), value, w->stamp };
	const struct record_line *same = bsearch(&line, w->old->lines + 1, w->old->n - 1, sizeof(line), compare_lines);

	w->lines[w->n++] = same ? *same : line;
}

static enum fail end_rewrite(struct directory_apply *a, struct rewrite *w, struct failure *why)
{
	struct record *r = NULL;
	bool is_text = true;

	for (size_t i = 0; i < w->n; i++)
		is_text &= record_may_hold(w->lines[i].value);
	if (is_text)
		r = record_of_lines(w->old->name, w->lines, w->n);
	if (!r)
		return fail_with(why, FAIL_REFUSED, "the entry is too large, or has control characters");
	directory_put(a->next, a->table, r);
	return FAIL_NONE;
}

/* The ops. --------------------------------------------------------------------------------------------------------- */

enum fail directory_ldap_user(struct directory_apply *a, struct failure *why)
{
	const struct ldap_link *link = a->op->ldap;
	struct record *user;
	struct rewrite w;
	struct buf value;
	enum fail f = directory_find_user(a, &user, why);

	if (f != FAIL_NONE)
		return f;
	if (link && !link->adopts && !view_equal(ldap_link_of(user).id, link->id))
		return fail_with(why, FAIL_EXISTS, "%.*s is another user", VIEW_FMT(a->op->name));
	buf_init(&value, SIZE_MAX);
	w = begin_rewrite(a, user, 3 + (link ? link->n_logins : 0));
	add_line(&w, "scram-sha-256", VIEW("-"));
	if (link) {
		buf_printf(&value, "%.*s %.*s", VIEW_FMT(link->id), VIEW_FMT(link->dn));
		add_line(&w, LINK_KEY, buf_view(&value));
		add_line(&w, "password", a->op->password);
		for (unsigned i = 0; i < link->n_logins; i++)
			add_line(&w, LDAP_LOGIN_KEY, link->logins[i]);
	}
	buf_printf(&a->subject, "ldap user %.*s", VIEW_FMT(a->op->name));
	f = end_rewrite(a, &w, why);
	buf_finish(&value);
	return f == FAIL_NONE ? directory_set_lines(a, a->name.whole, why) : f;
}

/* Takes over the reference. */
static enum fail write_alias(struct directory_apply *a, struct record *alias, struct failure *why)
{
	struct rewrite w = begin_rewrite(a, alias, a->op->n_targets + 1);
	enum fail f;

	add_line(&w, LINK_KEY, a->op->ldap->id);
	for (unsigned i = 0; i < a->op->n_targets; i++)
		add_line(&w, "target", a->op->targets[i]);
	f = end_rewrite(a, &w, why);
	record_unref(&alias);
	return f;
}

enum fail directory_ldap_alias(struct directory_apply *a, struct failure *why)
{
	const struct directory_op *op = a->op;
	struct record *alias = directory_find(a->next, DIRECTORY_ALIASES, op->name);

	buf_printf(&a->subject, "ldap alias %.*s", VIEW_FMT(op->name));
	if (alias && !record_is_from_ldap(alias) && !(op->ldap && op->ldap->adopts))
		return fail_with(why, FAIL_EXISTS, "%.*s is a local alias; to replace it: %s ldap adopt %.*s",
				 VIEW_FMT(op->name), called(), VIEW_FMT(op->name));
	if (op->ldap && op->n_targets > 0)
		return write_alias(a, alias ? record_ref(alias) : record_create(op->name, op->time, a->stamp), why);
	if (!alias)
		return fail_with(why, FAIL_NOTFOUND, "there is no alias %.*s", VIEW_FMT(op->name));
	if (op->ldap)
		directory_remove(a->next, DIRECTORY_ALIASES, op->name);
	else
		directory_put(a->next, DIRECTORY_ALIASES,
			      record_without(alias, LINK_KEY, record_value(alias, LINK_KEY)));
	return FAIL_NONE;
}
