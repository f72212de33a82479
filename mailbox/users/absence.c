#include "mailbox/users/absence.h"

#include "lib/base/percent.h"
#include "mailbox/directory_state.h"
#include "mailbox/users/readers.h"
#include "mailbox/users/references.h"

#include "lib/base/banned.h"

#define NO_TEXT VIEW("-") /* a hyphen in a text is encoded */

static bool take_period(struct view *rest, struct absence *out)
{
	uint64_t first_s, last_s;

	if (rest->len == 0 || !view_decimal(view_cut(rest, ' '), INT64_MAX, &first_s) ||
	    !view_decimal(view_cut(rest, ' '), INT64_MAX, &last_s))
		return false;
	*out = (struct absence){ (int64_t)first_s, (int64_t)last_s };
	return true;
}

static struct view take_text(struct view *rest, struct arena *arena)
{
	const struct view word = view_cut(rest, ' ');

	return view_equal(word, NO_TEXT) ? VIEW("") : percent_decode(word, arena);
}

bool absence_read(const struct record *user, struct arena *arena, struct absence *out)
{
	struct view rest = record_value(user, ABSENCE_KEY);

	if (!take_period(&rest, out))
		return false;
	out->forward = take_text(&rest, arena);
	out->reply = take_text(&rest, arena);
	return true;
}

bool absence_forward_has_ended(const struct directory *d, const struct record *user)
{
	return reference_line_is_outdated(d, DIRECTORY_USERS, user, ABSENCE_KEY, record_value(user, ABSENCE_KEY));
}

bool absence_forward_is_dead(const struct directory *d, const struct record *user, const struct absence *a)
{
	return a->forward.len > 0 && (absence_forward_has_ended(d, user) || address_is_unread(d, a->forward));
}

static void put_text(struct view text, struct buf *out)
{
	buf_putc(out, ' ');
	if (text.len == 0)
		buf_put(out, NO_TEXT);
	percent_encode(out, text, "@.");
}

void absence_put(const struct absence *a, struct buf *out)
{
	buf_printf(out, "%lld %lld", (long long)a->first_s, (long long)a->last_s);
	put_text(a->forward, out);
	put_text(a->reply, out);
}

const struct record *directory_absent_user(const struct directory *d, struct view user, int64_t now_s)
{
	const struct record *r = directory_find(d, DIRECTORY_USERS, user);
	struct view rest = r ? record_value(r, ABSENCE_KEY) : VIEW_NONE;
	struct absence a;

	return take_period(&rest, &a) && now_s >= a.first_s && (a.last_s == 0 || now_s <= a.last_s) ? r : NULL;
}
