#include "mailbox/users/suspension.h"

#include "mailbox/directory_apply.h"
#include "mailbox/users/reference_places.h"
#include "mailbox/users/shared_mailbox.h"

#include "lib/base/banned.h"

#define SUSPENSION_KEY    "each-suspension"
#define LOGGED_OUT_DIGITS 16u

static struct view value_of(enum suspension_cause cause)
{
	return cause == SUSPENSION_BY_LDAP ? VIEW("ldap") : VIEW("admin");
}

bool user_is_suspended(const struct record *user)
{
	return record_value(user, SUSPENSION_KEY).len > 0;
}

bool user_is_suspended_by(const struct record *user, enum suspension_cause cause)
{
	return record_has(user, SUSPENSION_KEY, value_of(cause));
}

bool user_has_left(const struct record *user)
{
	return user_is_suspended_by(user, SUSPENSION_BY_ADMIN) && record_has(user, SUSPENSION_LEFT_KEY, VIEW("yes"));
}

enum fail user_check_present(const struct directory *d, const struct record *user, struct failure *why)
{
	if (!user_has_left(user))
		return FAIL_NONE;
	return fail_with(why, FAIL_REFUSED, "%.*s has left; choose somebody else",
			 VIEW_FMT(directory_record_address(d, user)));
}

enum fail directory_check_present(const struct directory *d, struct view address, struct failure *why)
{
	const struct record *user = reference_address_user(d, address, (struct stamp){ 0 });

	return user ? user_check_present(d, user, why) : FAIL_NONE;
}

bool user_may_log_in(const struct record *user)
{
	return !user_is_suspended(user) && !user_is_shared_mailbox(user);
}

bool directory_refuses_login(const struct directory *d, struct view user)
{
	const struct record *r = directory_find(d, DIRECTORY_USERS, user);

	return r && !user_may_log_in(r);
}

/* As record_with, but consumes `r`, which may be NULL. */
static struct record *with_line(struct record *r, const char *key, struct view value, struct stamp stamp)
{
	struct record *next = r ? record_with(r, key, value, stamp) : NULL;

	record_unref(&r);
	return next;
}

/* `logged-out` only needs a value that it never had, and the record's hash is one.  NULL: the record is full. */
static struct record *suspended(const struct record *user, enum suspension_cause cause, struct stamp stamp)
{
	struct record *r = record_with(user, SUSPENSION_KEY, value_of(cause), stamp);

	r = with_line(r, BROWSER_LOGGED_OUT, view_of(oid_hex(&user->blob).s, LOGGED_OUT_DIGITS), stamp);
	return record_value(user, BROWSER_LOGIN_LINK).len > 0 ? with_line(r, BROWSER_LOGIN_LINK, VIEW("-"), stamp) : r;
}

static struct record *resumed(const struct record *user, enum suspension_cause cause)
{
	struct record *r = record_without(user, SUSPENSION_KEY, value_of(cause)), *next;

	if (!r || cause != SUSPENSION_BY_ADMIN || !user_has_left(user))
		return r;
	next = record_without(r, SUSPENSION_LEFT_KEY, VIEW("yes"));
	record_unref(&r);
	return next;
}

/* Lines that are there keep their stamps, which tell when the user left. */
static enum fail depart(struct directory_apply *a, struct record *user, struct failure *why)
{
	struct record *next = user_is_suspended_by(user, SUSPENSION_BY_ADMIN)
				      ? record_ref(user)
				      : suspended(user, SUSPENSION_BY_ADMIN, a->stamp);

	if (!user_has_left(user))
		next = with_line(next, SUSPENSION_LEFT_KEY, VIEW("yes"), a->stamp);
	if (!next)
		return fail_with(why, FAIL_REFUSED, "the record of %.*s is full", VIEW_FMT(a->name.whole));
	directory_put(a->next, DIRECTORY_USERS, next);
	buf_printf(&a->subject, "user leave %.*s", VIEW_FMT(a->name.whole));
	return directory_references_end(a, a->name.whole, USER_LEFT, why);
}

enum fail directory_user_suspend(struct directory_apply *a, struct failure *why)
{
	const struct suspension *s = a->op->suspension;
	struct record *user, *next;
	enum fail f = directory_find_user(a, &user, why);

	if (f != FAIL_NONE)
		return f;
	if (s->is_departure)
		return depart(a, user, why);
	if (user_is_suspended_by(user, s->cause) != s->is_lifted)
		return fail_with(why, FAIL_EXISTS, "the user is %s suspended", s->is_lifted ? "not" : "already");
	next = s->is_lifted ? resumed(user, s->cause) : suspended(user, s->cause, a->stamp);
	if (!next)
		return fail_with(why, FAIL_REFUSED, "the record of %.*s is full", VIEW_FMT(a->name.whole));
	directory_put(a->next, DIRECTORY_USERS, next);
	buf_printf(&a->subject, "user %s %.*s", s->is_lifted ? "resume" : "suspend", VIEW_FMT(a->name.whole));
	return FAIL_NONE;
}
