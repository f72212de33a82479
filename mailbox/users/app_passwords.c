/* mailbox/users/app_passwords.c - the app passwords of a user (app_passwords.h), and the ops that add and remove them.
 */
#include "mailbox/users/app_passwords.h"

#include <stdlib.h>

#include "lib/base/progname.h"
#include "lib/base/user_input.h"
#include "mailbox/directory_apply.h"
#include "mailbox/directory_index.h"
#include "mailbox/users/shared_mailbox.h"

#include "lib/base/banned.h"

#define APP_LINE_MAX 1000u /* bytes */

static bool read_app(struct view value, struct app *out)
{
	struct view use = view_cut(&value, ' '), created = view_cut(&value, ' ');
	uint64_t seconds;

	out->only_send = view_equal(use, VIEW("send"));
	if ((!out->only_send && !view_equal(use, VIEW("mail"))) || !view_decimal(created, INT64_MAX, &seconds))
		return false;
	out->created = (int64_t)seconds;
	out->start = view_cut(&value, ' ');
	out->hash = view_cut(&value, ' ');
	out->name = value;
	return value.len > 0;
}

bool app_password_next(const struct record *user, size_t *at, struct app *out)
{
	while (*at < user->n) {
		const struct record_line *line = &user->lines[(*at)++];

		if (view_equal(line->key, VIEW(APP_KEY)) && read_app(line->value, out))
			return true;
	}
	return false;
}

/* Appends the value of the app password's record line. */
static void app_password_put(struct buf *out, const struct app *app)
{
	buf_puts(out, app->only_send ? "send " : "mail ");
	buf_decimal(out, (uint64_t)app->created);
	buf_putc(out, ' ');
	buf_put(out, app->start);
	buf_putc(out, ' ');
	buf_put(out, app->hash);
	buf_putc(out, ' ');
	buf_put(out, app->name);
}

/* Finding the user of an app password. ----------------------------------------------------------------------------- */

struct app_index {
	size_t n;
	struct app_password_of_user at[] COUNTED_BY(n); /* in order of app.start */
};

static int compare_starts(const void *a, const void *b)
{
	return view_compare(((const struct app_password_of_user *)a)->app.start,
			    ((const struct app_password_of_user *)b)->app.start);
}

/* Returns how many app passwords there are, and stores them in `out` unless it is NULL. */
static size_t list_apps(const struct directory *d, struct app_password_of_user *out)
{
	const struct record *user;
	size_t n = 0;

	for (size_t i = 0; (user = directory_next_user_with(d, APP_KEY, &i));) {
		struct app app;

		for (size_t at = 0; app_password_next(user, &at, &app); n++)
			if (out)
				out[n] = (struct app_password_of_user){ user->name, app };
	}
	return n;
}

/* Of two threads that build the index at once, one discards its copy. */
static const struct app_index *index_of(const struct directory *d)
{
	struct app_index **shared = &((struct directory *)d)->apps;
	struct app_index *index = __atomic_load_n(shared, __ATOMIC_ACQUIRE), *built;
	size_t n;

	if (index)
		return index;
	n = list_apps(d, NULL);
	built = mem_zalloc(sizeof(*built) + n * sizeof(built->at[0]));
	built->n = n;
	list_apps(d, built->at);
	qsort(built->at, built->n, sizeof(built->at[0]), compare_starts);
	if (__atomic_compare_exchange_n(shared, &index, built, false, __ATOMIC_ACQ_REL, __ATOMIC_ACQUIRE))
		return built;
	mem_free(built);
	return index;
}

size_t directory_find_apps(const struct directory *d, struct view start, const struct app_password_of_user **out)
{
	const struct app_index *index = index_of(d);
	const struct app_password_of_user key = { .app.start = start };
	const struct app_password_of_user *first = bsearch(&key, index->at, index->n, sizeof(key), compare_starts),
					  *end = first;

	if (!first)
		return 0;
	while (first > index->at && compare_starts(first - 1, &key) == 0)
		first--;
	while (end < index->at + index->n && compare_starts(end, &key) == 0)
		end++;
	*out = first;
	return (size_t)(end - first);
}

/* Ops. ------------------------------------------------------------------------------------------------------------- */

static void say(struct directory_apply *a, const char *what, struct view name)
{
	buf_puts(&a->subject, what);
	buf_put(&a->subject, a->name.whole);
	buf_puts(&a->subject, ": ");
	buf_put(&a->subject, name);
}

static enum fail refuse_same_name(const struct directory_apply *a, struct view name, struct failure *why)
{
	struct buf quoted;
	enum fail f;

	buf_init(&quoted, SIZE_MAX);
	called_put_quoted(&quoted, name);
	f = fail_with(why, FAIL_EXISTS,
		      "%.*s already has an app password '%.*s'; to remove it: %s app-password remove %.*s %.*s",
		      VIEW_FMT(a->address), VIEW_FMT(name), called(), VIEW_FMT(a->address),
		      VIEW_FMT(buf_view(&quoted)));
	buf_finish(&quoted);
	return f;
}

/* Checks that the name is valid and unused, and that the user is below the limit. */
static enum fail check_new(const struct directory_apply *a, const struct record *user, const struct app *new,
			   struct failure *why)
{
	struct app app;
	size_t at = 0;
	unsigned n = 0;

	if (new->name.len > APP_PASSWORD_NAME_MAX || !record_may_hold(new->name))
		return fail_with(why, FAIL_REFUSED, "the name of an app password must be 1 to %u bytes of UTF-8",
				 APP_PASSWORD_NAME_MAX);
	for (; app_password_next(user, &at, &app); n++) {
		if (view_equal(app.name, new->name))
			return refuse_same_name(a, app.name, why);
		if (view_equal(app.start, new->start))
			return fail_with(why, FAIL_CONFLICT, "two app passwords begin with %.*s", VIEW_FMT(app.start));
	}
	if (n >= APP_PASSWORDS_MAX)
		return fail_with(why, FAIL_REFUSED,
				 "a user can have at most %u app passwords; to list them: %s app-password list %.*s",
				 APP_PASSWORDS_MAX, called(), VIEW_FMT(a->address));
	return FAIL_NONE;
}

enum fail directory_app_add(struct directory_apply *a, struct failure *why)
{
	struct app app = *a->op->app;
	struct record *user, *next;
	struct buf value;
	enum fail f = directory_find_user(a, &user, why);

	app.name = typed_trim(app.name);
	if (f == FAIL_NONE)
		f = shared_mailbox_refuse_login(user, why);
	if (f == FAIL_NONE)
		f = check_new(a, user, &app, why);
	if (f != FAIL_NONE)
		return f;
	buf_init(&value, APP_LINE_MAX);
	app_password_put(&value, &app);
	next = record_with(user, APP_KEY, buf_view(&value), a->stamp);
	buf_finish(&value);
	if (!next)
		return fail_with(why, FAIL_REFUSED, "cannot add another app password: the user's record is full");
	directory_put(a->next, DIRECTORY_USERS, next);
	say(a, "app-password add ", app.name);
	return FAIL_NONE;
}

/* Two nodes may each have added one with this name: removes both. */
enum fail directory_app_remove(struct directory_apply *a, struct failure *why)
{
	struct view name = typed_trim(a->op->app->name);
	struct record *user, *next;
	enum fail f = directory_find_user(a, &user, why);
	struct app app;
	bool found = false;

	if (f != FAIL_NONE)
		return f;
	next = record_ref(user);
	for (size_t at = 0; app_password_next(user, &at, &app);) {
		struct record *before = next;

		if (!view_equal(app.name, name))
			continue;
		next = record_without(before, APP_KEY, user->lines[at - 1].value);
		record_unref(&before);
		found = true;
	}
	if (!found) {
		record_unref(&next);
		return fail_with(why, FAIL_NOTFOUND,
				 "%.*s has no app password '%.*s'; to list them: %s app-password list %.*s",
				 VIEW_FMT(a->address), VIEW_FMT(name), called(), VIEW_FMT(a->address));
	}
	directory_put(a->next, DIRECTORY_USERS, next);
	say(a, "app-password remove ", name);
	return FAIL_NONE;
}
