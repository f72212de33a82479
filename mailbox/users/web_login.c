/* mailbox/users/web_login.c - record lines for web logins (web_login.h), and the op that changes them. */
#include "mailbox/users/web_login.h"

#include "mailbox/directory_apply.h"
#include "mailbox/directory_index.h"
#include "mailbox/state.h"
#include "mailbox/users/passkeys.h"
#include "mailbox/users/suspension.h"

#include "lib/base/banned.h"

#define LINK_STAMPS_KEY "login-link-stamps"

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

static const struct record_line *find_line(const struct record *user, const char *key)
{
	for (const struct record_line *line = user->lines; line < user->lines + user->n; line++)
		if (view_equal(line->key, view_str(key)))
			return line;
	return NULL;
}

static bool link_depends_on(const struct record_line *line)
{
	static const char *const keys[] = { BROWSER_LOGIN_LINK, "password", BROWSER_SECOND_FACTOR, PASSKEY_KEY,
					    BROWSER_LOGGED_OUT };

	for (size_t i = 0; i < sizeof(keys) / sizeof(keys[0]); i++)
		if (view_equal(line->key, view_str(keys[i])))
			return true;
	return false;
}

/* Stamps, not values: a value can come back, as "off" does, and the link must not come back with it. */
static void put_link_stamps(const struct record *user, struct buf *out)
{
	for (const struct record_line *line = user->lines; line < user->lines + user->n; line++) {
		if (!link_depends_on(line))
			continue;
		if (out->len > 0)
			buf_putc(out, ' ');
		put_stamp_text(out, line->stamp);
	}
}

static bool has_credentials_newer_than(const struct record *user, struct stamp stamp)
{
	for (const struct record_line *line = user->lines; line < user->lines + user->n; line++)
		if (link_depends_on(line) && stamp_is_newer(line->stamp, stamp))
			return true;
	return false;
}

/* A change on the other side of a partition may have an older stamp than the link, so the order of stamps decides only
 * for a link that was stored without a list of them. */
static bool is_link_revoked(const struct record *user)
{
	const struct record_line *link = find_line(user, BROWSER_LOGIN_LINK), *then = find_line(user, LINK_STAMPS_KEY);
	struct buf now;
	bool has_changed;

	if (!then || !stamp_equal(then->stamp, link->stamp))
		return has_credentials_newer_than(user, link->stamp);
	buf_init(&now, SIZE_MAX);
	put_link_stamps(user, &now);
	has_changed = !view_equal(buf_view(&now), then->value);
	buf_finish(&now);
	return has_changed;
}

/* Consumes `user`, which has a new link.  NULL: the record is full. */
static struct record *with_link_stamps(struct record *user, struct stamp stamp)
{
	struct record *next;
	struct buf stamps;

	buf_init(&stamps, SIZE_MAX);
	put_link_stamps(user, &stamps);
	next = record_with(user, LINK_STAMPS_KEY, buf_view(&stamps), stamp);
	buf_finish(&stamps);
	record_unref(&user);
	return next;
}

const struct record *browser_find_link(const struct directory *d, struct view sum, int64_t now_s)
{
	const struct record *user;

	for (size_t i = 0; (user = directory_next_user_with(d, BROWSER_LOGIN_LINK, &i));) {
		struct view rest = record_value(user, BROWSER_LOGIN_LINK), until = view_cut(&rest, ' ');
		uint64_t until_s;

		if (rest.len > 0 && view_equal(rest, sum) && view_decimal(until, INT64_MAX, &until_s) &&
		    (int64_t)until_s > now_s && user_may_log_in(user) && !is_link_revoked(user))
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
	if (next && strcmp(line->key, BROWSER_LOGIN_LINK) == 0 && !view_equal(line->value, VIEW("-")))
		next = with_link_stamps(next, a->stamp);
	if (!next)
		return fail_with(why, FAIL_REFUSED, "the record of %.*s is full", VIEW_FMT(a->address));
	directory_put(a->next, DIRECTORY_USERS, next);
	buf_printf(&a->subject, "%s %.*s", line->key, VIEW_FMT(a->name.whole));
	return FAIL_NONE;
}
