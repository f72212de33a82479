/* mailbox/users/web_login.c - record lines for web logins (web_login.h), and the op that changes them. */
#include "mailbox/users/web_login.h"

#include "mailbox/directory_apply.h"
#include "mailbox/directory_index.h"
#include "mailbox/users/suspension.h"

#include "lib/base/banned.h"

bool browser_is_admin(const struct record *user)
{
	return view_equal(record_value(user, BROWSER_ADMIN), VIEW("yes"));
}

struct second_factor web_login_second_factor(const struct record *user)
{
	struct view rest = record_value(user, BROWSER_SECOND_FACTOR), state = view_cut(&rest, ' ');
	struct second_factor f = { .seed = view_cut(&rest, ' '), .check = rest };

	if (view_equal(state, VIEW("on")))
		f.state = SECOND_FACTOR_ON;
	else if (view_equal(state, VIEW("waits")))
		f.state = SECOND_FACTOR_WAITS;
	else
		f = (struct second_factor){ SECOND_FACTOR_OFF };
	return f;
}

bool browser_has_second_factor(const struct record *user)
{
	return web_login_second_factor(user).state == SECOND_FACTOR_ON;
}

bool browser_has_totp(const struct record *user)
{
	return browser_has_second_factor(user) &&
	       !view_equal(record_value(user, BROWSER_SECOND_FACTOR), VIEW(BROWSER_PASSKEY_ONLY));
}

const struct record *browser_find_link(const struct directory *d, struct view sum, int64_t now_s)
{
	const struct record *user;

	for (size_t i = 0; (user = directory_next_user_with(d, BROWSER_LOGIN_LINK, &i));) {
		struct view rest = record_value(user, BROWSER_LOGIN_LINK), until = view_cut(&rest, ' ');
		uint64_t until_s;

		if (rest.len > 0 && view_equal(rest, sum) && view_decimal(until, INT64_MAX, &until_s) &&
		    (int64_t)until_s > now_s && user_may_log_in(user))
			return user;
	}
	return NULL;
}

void browser_put_credentials(const struct record *user, struct buf *out)
{
	const struct view factor =
		browser_has_second_factor(user) ? record_value(user, BROWSER_SECOND_FACTOR) : VIEW_NONE;
	const struct view parts[] = { user->name, record_value(user, "password"), factor,
				      record_value(user, BROWSER_LOGGED_OUT) };

	buf_decimal(out, (uint64_t)record_created(user));
	for (size_t i = 0; i < sizeof(parts) / sizeof(parts[0]); i++) {
		buf_putc(out, '\n'); /* no value contains a newline */
		buf_put(out, parts[i]);
	}
}

enum fail directory_user_browser(struct directory_apply *a, struct failure *why)
{
	const struct browser_line *line = a->op->browser;
	struct record *user, *next;
	enum fail f = directory_find_user(a, &user, why);

	if (f != FAIL_NONE)
		return f;
	if (line->was.at && !view_equal(record_value(user, line->key), line->was))
		return fail_with(why, FAIL_NOTFOUND, "this setting was changed concurrently: reload and try again");
	next = record_with(user, line->key, line->value, a->stamp);
	if (!next)
		return fail_with(why, FAIL_REFUSED, "the record of %.*s is full", VIEW_FMT(a->address));
	directory_put(a->next, DIRECTORY_USERS, next);
	buf_printf(&a->subject, "%s %.*s", line->key, VIEW_FMT(a->name.whole));
	return FAIL_NONE;
}
