#include "node/delivery/detail_folder.h"

#include "lib/base/user_input.h"
#include "mailbox/account_ref.h"
#include "mailbox/snooze.h"
#include "mailbox/special_names.h"
#include "mailbox/subaddress.h"
#include "node/delivery/sieve_cache.h"

#include "lib/base/banned.h"

bool detail_is_written(struct view recipient, struct view detail)
{
	bool is_written = false;
	struct arena arena;
	struct address a;

	arena_init(&arena);
	if (detail.len > 0 && address_read(recipient, &arena, &a, NULL) == FAIL_NONE) {
		const struct view local = text_compose(a.spelled, &arena);

		is_written = local.len > detail.len && view_equal(view_from(local, local.len - detail.len), detail) &&
			     strchr(SUBADDRESS_DELIMITERS, local.at[local.len - detail.len - 1]);
	}
	arena_finish(&arena);
	return is_written;
}

/* The node, or mail clients, know these folders by name, whether or not they have a special use. */
static bool has_special_name(struct view name)
{
	const enum named_use use = special_name_find(name).use;

	if (view_starts_nocase(name, VIEW("INBOX/")))
		(void)view_cut(&name, '/');
	return use == NAMED_DRAFTS || use == NAMED_SENT || use == NAMED_TRASH ||
	       view_equal_nocase(name, VIEW(SNOOZE_MAILBOX)) || view_equal_nocase(name, VIEW("Outbox")) ||
	       view_equal_nocase(name, VIEW("Templates"));
}

/* A folder below a special one is special too, except in the archive. */
static bool is_ordinary(struct home *home, struct source *source, struct view name)
{
	for (size_t end = 0; end < name.len;) {
		enum special_use use = SPECIAL_NONE;
		struct mailbox *m;

		end = view_find(name, end + 1, '/');
		if (home_find(home, source, view_sub(name, 0, end), &m, NULL) == FAIL_NONE)
			use = mailbox_info(m)->special_use;
		else if (end == name.len)
			return false;
		if (has_special_name(view_sub(name, 0, end)) ||
		    (use != SPECIAL_NONE && (use != SPECIAL_ARCHIVE || end == name.len)))
			return false;
	}
	return true;
}

bool detail_names_ordinary_folder(struct node *n, struct view user, struct view detail)
{
	struct home *earlier, *home = NULL;
	struct source source;
	struct oid commit;
	bool is;

	if (!account_head(n->store, user, &commit))
		return false;
	source_blocking(&source, n->store);
	earlier = scripted_take_home(n->scripted, user);
	is = home_load_after(&source, &commit, earlier, &home, NULL) == FAIL_NONE && is_ordinary(home, &source, detail);
	home_unref(&earlier);
	scripted_keep_home(n->scripted, user, &home);
	return is;
}
