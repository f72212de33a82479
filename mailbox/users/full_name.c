#include "mailbox/users/full_name.h"

#include "lib/base/user_input.h"

#include "lib/base/banned.h"

struct view directory_full_name(const struct directory *d, struct view user)
{
	struct directory_user known;

	return directory_user(d, user, &known) ? record_value(known.record, FULL_NAME_KEY) : VIEW_NONE;
}

static bool is_plain_text(struct view name)
{
	for (size_t i = 0; i < name.len; i++)
		if (view_steers(view_from(name, i)))
			return false;
	return name.len == 0 || record_may_hold(name);
}

enum fail full_name_set(struct directory_op *op, struct view typed, struct arena *arena, struct failure *why)
{
	struct directory_line *line = arena_alloc(arena, sizeof(*line));
	const struct view name = typed_trim(typed);

	if (name.len > FULL_NAME_MAX)
		return fail_with(why, FAIL_REFUSED, "a name can have at most %u bytes", FULL_NAME_MAX);
	if (!is_plain_text(name))
		return fail_with(why, FAIL_REFUSED,
				 "a name must be one line of UTF-8 text, without control characters");
	*line = (struct directory_line){ FULL_NAME_KEY, arena_copy(arena, text_compose(name, arena)) };
	op->lines = line;
	op->n_lines = 1;
	return FAIL_NONE;
}
