/* mailbox/thin/leaver.c - users who have left, as their laptops' servers see them (leaver.h). */
#include "mailbox/thin/leaver.h"

#include "mailbox/directory_state.h"
#include "mailbox/users/suspension.h"
#include "mailbox/users/user_names.h"

#include "lib/base/banned.h"

bool leaver_is(const struct directory *d, struct view user)
{
	const struct record *r = directory_find(d, DIRECTORY_USERS, user);

	return r ? user_has_left(r) : !user_is_retired(d, user);
}

int64_t leaver_since_s(const struct directory *d, struct view user)
{
	const struct record *r = directory_find(d, DIRECTORY_USERS, user);
	uint64_t since_s = 0;

	return r && view_decimal(record_value(r, LEAVER_TIME_KEY), INT64_MAX, &since_s) ? (int64_t)since_s : 0;
}

static bool next_grant(const struct directory_node *node, size_t *at, struct view *user)
{
	while (*at < node->record->n) {
		const struct record_line *line = &node->record->lines[(*at)++];

		if (view_equal(line->key, VIEW("grant"))) {
			*user = line->value;
			return true;
		}
	}
	return false;
}

unsigned leaver_count(const struct directory *d, const struct directory_node *node)
{
	unsigned n = 0;
	struct view user;

	for (size_t at = 0; node->n_grants > 0 && next_grant(node, &at, &user);)
		n += leaver_is(d, user);
	return n;
}

bool leaver_node_is_unused(const struct directory *d, const struct directory_node *node)
{
	bool is_unused = node->n_grants > 0;
	struct view user;

	for (size_t at = 0; is_unused && next_grant(node, &at, &user);) {
		const struct record *r = directory_find(d, DIRECTORY_USERS, user);

		is_unused = r && user_has_left(r);
	}
	return is_unused;
}

bool leaver_node_is_held_by(const struct directory *d, const struct directory_node *node, const struct node_id *server)
{
	bool is_held = true;
	struct view user;

	for (size_t at = 0; is_held && next_grant(node, &at, &user);)
		is_held = directory_holds(d, server, user);
	return is_held;
}
