/* admin/mailbox_names.c - mailbox names as users type them (command_table.h).
 *
 * Names are stored in Normalization Form C, as IMAP clients send them.  macOS, and text copied from it, decomposes
 * accents.  A mailbox of an earlier import may be stored that way, so the exact name is tried first. */
#include "admin/command_table.h"
#include "lib/base/user_input.h"

#include "lib/base/banned.h"

static bool is_same(struct view asked, struct view name)
{
	const size_t inbox = mailbox_name_is_inbox(name) && mailbox_name_is_inbox(asked) ? strlen("INBOX") : 0;

	return view_equal(view_from(name, inbox), view_from(asked, inbox));
}

bool command_is_folder(struct view asked, struct view name)
{
	struct arena arena;
	bool is;

	arena_init(&arena);
	is = asked.len == 0 || is_same(asked, name) || is_same(text_compose(asked, &arena), name);
	arena_finish(&arena);
	return is;
}

enum fail command_find_mailbox(struct home *h, struct source *s, struct view typed, struct mailbox **out,
			       struct failure *why)
{
	struct arena arena;
	enum fail f = home_find_any(h, s, typed, out, why);

	arena_init(&arena);
	if (f == FAIL_NOTFOUND)
		f = home_find_any(h, s, text_compose(typed, &arena), out, why);
	arena_finish(&arena);
	return f;
}
