#include "node/delivery/known_sender.h"

#include "groupware/contacts.h"

#include "lib/base/banned.h"

#define LOOKUPS_MS 10000 /* after which no more users are looked at: their holders may be silent; ours */

static bool lists_user(struct view lines, struct view user)
{
	while (lines.len > 0)
		if (view_equal(view_cut(&lines, '\n'), user))
			return true;
	return false;
}

bool delivery_is_junk_for(const struct smtp_delivery *d, struct view user)
{
	return d->junk && !lists_user(d->spared, user);
}

struct view known_sender_find_users(struct node *n, const struct smtp_delivery *d, struct view author,
				    struct arena *arena, bool *is_all)
{
	const int64_t until_ms = n->clock->steady_ms(n->clock) + LOOKUPS_MS;
	struct directory *dir = node_directory(n);
	unsigned n_asked = 0, n_others = 0;
	struct view lines;
	struct buf users;

	buf_init(&users, SIZE_MAX);
	for (size_t i = 0; i < d->n; i++) {
		struct directory_targets to = { 0 };

		n_others += directory_resolve(dir, d->recipients[i].address, arena, &to, NULL) != FAIL_NONE;
		for (unsigned k = 0; k < to.n; k++)
			if (to.at[k].user.len > 0 && n_asked++ < KNOWN_SENDER_USERS_MAX &&
			    n->clock->steady_ms(n->clock) < until_ms &&
			    contacts_include(n->host, to.at[k].user, author))
				buf_printf(&users, "%.*s\n", VIEW_FMT(to.at[k].user));
			else
				n_others++;
	}
	directory_unref(&dir);
	*is_all = users.len > 0 && n_others == 0;
	lines = arena_copy(arena, buf_view(&users));
	buf_finish(&users);
	return lines;
}
