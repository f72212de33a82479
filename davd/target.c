#include "davd/target.h"

#include "groupware/waiting.h"
#include "lib/base/percent.h"
#include "mailbox/users/delegates.h"

#include "lib/base/banned.h"

#define SEGMENTS_MAX 5u /* dav, calendars, KEY, NAME, resource */
#define LITERAL      PERCENT_UNRESERVED "@,+"

/* URLs. ------------------------------------------------------------------------------------------------------------ */

static struct view path_of(struct view url)
{
	if (view_starts_nocase(url, VIEW("http://")) || view_starts_nocase(url, VIEW("https://")))
		url = view_from(url, view_find(url, view_find(url, 0, ':') + 3, '/'));
	return view_cut(&url, '?');
}

/* Splits before decoding, because a name may contain an encoded slash.  SIZE_MAX: there are too many. */
static size_t split(struct view path, struct arena *arena, struct view segments[SEGMENTS_MAX])
{
	size_t n = 0;

	while (path.len > 0) {
		const struct view segment = view_cut(&path, '/');

		if (segment.len == 0)
			continue;
		if (n == SEGMENTS_MAX)
			return SIZE_MAX;
		segments[n++] = percent_decode(segment, arena);
	}
	return n;
}

static struct view extend(struct view path, struct view segment, struct arena *arena)
{
	struct buf longer;

	buf_init(&longer, SIZE_MAX);
	buf_put(&longer, path);
	percent_encode(&longer, segment, LITERAL);
	buf_putc(&longer, '/');
	path = arena_copy(arena, buf_view(&longer));
	buf_finish(&longer);
	return path;
}

/* Returns the offset of the comma in OWNER,NAME, or the length.  Only the part of a key before its '@' can have one. */
static size_t find_owner_end(struct view segment)
{
	return view_find(segment, view_find(segment, 0, '@'), ',');
}

static enum dav_kind kind_in_home(bool is_calendar, struct view segment)
{
	if (!is_calendar)
		return view_equal(segment, VIEW("directory")) ? DAV_DIRECTORY : DAV_ADDRESS_BOOK;
	if (view_equal(segment, VIEW("inbox")))
		return DAV_INBOX;
	return view_equal(segment, VIEW("outbox")) ? DAV_OUTBOX : DAV_CALENDAR;
}

struct dav_target dav_target_in_home(const struct dav_target *home, struct view segment, struct arena *arena)
{
	const size_t owner_end = find_owner_end(segment);
	struct dav_target t = { .is_calendar = home->is_calendar,
				.is_foreign = home->is_foreign,
				.owner = home->owner };

	t.kind = kind_in_home(home->is_calendar, segment);
	t.path = extend(home->path, segment, arena);
	if (owner_end < segment.len) {
		t.owner = view_sub(segment, 0, owner_end);
		segment = view_from(segment, owner_end + 1);
	}
	t.name = dav_join(t.is_calendar ? VIEW(CALENDARS_PREFIX) : VIEW(CONTACTS_PREFIX), segment, arena);
	return t;
}

struct dav_target dav_target_of_collection(const struct dav_target *home, struct collection *c, struct arena *arena)
{
	struct view segment = collection_leaf(c->name);
	struct dav_target t;

	if (!view_equal(c->account->owner, home->owner) || find_owner_end(segment) < segment.len ||
	    !(kind_in_home(home->is_calendar, segment) & DAV_STORED))
		segment = dav_join(dav_join(c->account->owner, VIEW(","), arena), segment, arena);
	t = dav_target_in_home(home, segment, arena);
	t.collection = c;
	return t;
}

struct dav_target dav_target_of_principal(struct view key, struct arena *arena)
{
	return (struct dav_target){ .kind = DAV_PRINCIPAL,
				    .path = extend(VIEW(DAV_ROOT_PATH "principals/"), key, arena),
				    .owner = key };
}

/* People who configure a client by hand write their address, which differs from the key after a rename. */
static struct view find_key(const struct dav_call *call, struct view segment)
{
	struct directory_user user;

	if (view_equal(segment, call->host->user))
		return segment;
	if (directory_user_by_address(call->directory, segment, &user) && view_equal(user.name, call->host->user))
		return user.name;
	return directory_user(call->directory, segment, &user) ? user.name : segment;
}

bool dav_target_parse(const struct dav_call *call, struct view url, struct arena *arena, struct dav_target *out)
{
	struct view segments[SEGMENTS_MAX];
	const size_t n = split(path_of(url), arena, segments);
	struct colleague colleague;
	bool is_principal;

	*out = (struct dav_target){ .kind = DAV_PLAIN, .path = n == 0 ? VIEW("/") : VIEW(DAV_ROOT_PATH) };
	if (n == SIZE_MAX || (n > 0 && !view_equal(segments[0], VIEW("dav"))))
		return false;
	if (n <= 1)
		return true;
	is_principal = view_equal(segments[1], VIEW("principals"));
	out->is_calendar = view_equal(segments[1], VIEW("calendars"));
	out->path = extend(out->path, segments[1], arena);
	if (!is_principal && !out->is_calendar && !view_equal(segments[1], VIEW("contacts")))
		return false;
	if (n == 2)
		return true;
	out->kind = is_principal ? DAV_PRINCIPAL : DAV_HOME;
	out->path = extend(out->path, segments[2], arena);
	out->owner = find_key(call, segments[2]);
	if (is_principal)
		return n == 3 && colleague_find(call->directory, &call->viewer, out->owner, &colleague);
	out->is_foreign = !view_equal(out->owner, call->host->user);
	if (n > 3)
		*out = dav_target_in_home(out, segments[3], arena);
	if (n > 4)
		out->member = segments[4];
	return true;
}

bool dav_target_same_collection(const struct dav_target *a, const struct dav_target *b)
{
	return a->kind == b->kind && view_equal(a->owner, b->owner) && view_equal(a->name, b->name);
}

void dav_put_href(struct buf *out, const struct dav_target *t, struct view member)
{
	buf_puts(out, "<d:href>");
	buf_put(out, t->path);
	percent_encode(out, member, LITERAL);
	buf_puts(out, "</d:href>");
}

void dav_put_user_href(struct buf *out, const char *folder, struct view key, const char *rest)
{
	buf_printf(out, "<d:href>" DAV_ROOT_PATH "%s/", folder);
	percent_encode(out, key, LITERAL);
	buf_printf(out, "/%s</d:href>", rest);
}

/* Opening. --------------------------------------------------------------------------------------------------------- */

/* A sealed account's invitations wait until its user is here. */
static enum fail open_own_account(struct dav_call *call, const struct groupware_access *access)
{
	const struct davd_host *h = call->host;
	const enum fail f = groupware_open(h->node, access, &call->account, &call->why);

	if (f != FAIL_NONE || h->is_restricted || !waiting_has_mail(call->account))
		return f;
	groupware_close(&call->account);
	(void)waiting_apply(h->node, h->user, &call->why); /* a lasting failure is logged in the background */
	return groupware_open(h->node, access, &call->account, &call->why);
}

enum fail dav_open_account(struct dav_call *call, struct view owner, bool is_writing)
{
	const struct davd_host *h = call->host;
	const bool is_own = view_equal(owner, h->user);
	const struct groupware_access access = { owner, h->user, is_own ? h->keys : NULL, is_writing };
	enum fail f = FAIL_NOTFOUND;

	groupware_close(&call->account);
	call->birthdays = (struct birthdays){ 0 };
	if (is_own)
		return open_own_account(call, &access);
	if (!(h->is_restricted || (h->is_delegate && directory_may_open(call->directory, owner, h->user))))
		f = groupware_open(h->node, &access, &call->account, &call->why);
	if (f == FAIL_NOTFOUND || f == FAIL_LOCKED)
		return fail_with(&call->why, FAIL_NOTFOUND, "there is no such account here");
	return f;
}

static enum fail find_collection(struct dav_call *call, struct dav_target *t)
{
	const enum fail f = collection_find(call->account, t->name, &t->collection, &call->why);

	if (f != FAIL_NOTFOUND || !view_equal(t->name, VIEW(BIRTHDAYS_NAME)) || !view_equal(t->owner, call->host->user))
		return f;
	if (call->request->method & (HTTP_PUT | HTTP_DELETE | HTTP_MOVE | HTTP_POST))
		return dav_deny(call, "the server generates this calendar; change the birthdays in the contacts");
	t->collection = birthdays_calendar(call->account);
	return FAIL_NONE;
}

enum fail dav_target_open(struct dav_call *call, struct dav_target *t, bool is_writing)
{
	enum fail f;

	if (!(t->kind & DAV_STORED))
		return FAIL_NONE;
	f = dav_open_account(call, t->owner, is_writing);
	if (f == FAIL_NONE)
		f = find_collection(call, t);
	if (f == FAIL_NOTFOUND) /* one text, which does not tell whether the account exists */
		return fail_with(&call->why, f, "there is no such collection, or it is not shared with you");
	return f;
}

enum fail dav_target_open_properties(struct dav_call *call, struct dav_target *t, bool is_writing)
{
	enum fail f;

	if (t->kind != DAV_HOME)
		return dav_target_open(call, t, is_writing);
	f = dav_open_account(call, t->owner, is_writing);
	if (f == FAIL_NONE)
		t->collection = collection_home_set(call->account, t->is_calendar);
	return f;
}

enum fail dav_target_read_properties(struct dav_call *call, struct dav_target *t)
{
	enum fail f = FAIL_NONE;

	if (t->collection && !t->has_properties)
		f = collection_read_properties(t->collection, &t->properties, &call->why);
	t->has_properties = f == FAIL_NONE;
	return f;
}
