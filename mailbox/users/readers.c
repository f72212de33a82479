#include "mailbox/users/readers.h"

#include "mailbox/directory_state.h"
#include "mailbox/users/absence.h"
#include "mailbox/users/delegates.h"
#include "mailbox/users/suspension.h"

#include "lib/base/banned.h"

/* Forwards may form loops, so each account is visited once. */
struct reader_search {
	const struct directory *directory;
	struct sorted_set found, open; /* users; the latter are yet to be visited */
	struct arena arena;
};

/* Adds the users to whom the address leads.  True if it leads outside. */
static bool add_recipients(struct reader_search *s, struct view address)
{
	struct directory_targets to = { 0 };

	if (directory_resolve(s->directory, address, &s->arena, &to, NULL) == FAIL_REFUSED || to.n_outside > 0)
		return true;
	for (unsigned i = 0; i < to.n; i++) {
		struct record *user = directory_find(s->directory, DIRECTORY_USERS, to.at[i].user);

		if (!sorted_find(&s->found, user))
			sorted_put(&s->open, user);
		sorted_put(&s->found, user);
	}
	return false;
}

static bool is_opened(const struct directory *d, const struct record *user)
{
	struct delegate delegate;

	for (size_t at = 0; delegate_next(d, user, &at, &delegate);)
		if (!directory_refuses_login(d, delegate.name))
			return true;
	return user_may_log_in(user);
}

static bool forwards_outside(struct reader_search *s, const struct record *user)
{
	struct absence a;

	return absence_read(user, &s->arena, &a) && a.forward.len > 0 &&
	       !absence_forward_has_ended(s->directory, user) && add_recipients(s, a.forward);
}

bool address_is_unread(const struct directory *d, struct view address)
{
	const struct sorted_kind *users = d->tables[DIRECTORY_USERS].records.kind;
	struct reader_search s = { d, { users }, { users } };
	bool is_read;

	arena_init(&s.arena);
	is_read = add_recipients(&s, address);
	while (!is_read && sorted_count(&s.open) > 0) {
		const struct record *user = sorted_at(&s.open, 0);

		sorted_remove(&s.open, user);
		is_read = is_opened(d, user) || forwards_outside(&s, user);
	}
	sorted_finish(&s.open);
	sorted_finish(&s.found);
	arena_finish(&s.arena);
	return !is_read;
}
