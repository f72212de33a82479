#include "mailbox/users/colleagues.h"

#include "mailbox/alias_rule.h"
#include "mailbox/users/full_name.h"

#include "lib/base/banned.h"

static struct view domain_of(struct view address)
{
	return view_from(address, view_find(address, 0, '@') + 1);
}

struct view colleague_full_name(const struct colleague_viewer *viewer, const struct record *r)
{
	return !viewer->is_restricted || view_equal(r->name, viewer->user) ? record_value(r, FULL_NAME_KEY) : VIEW_NONE;
}

/* A catch-all is not an address, and an alias with the name of a user is listed as that user. */
static bool is_address(const struct directory *d, const struct record *alias)
{
	return alias->name.at[0] != '@' && !alias_is_pattern(alias->name) && !alias_has_only_actions(alias) &&
	       directory_match(d, alias->name) == DIRECTORY_MATCH_ALIAS;
}

static bool read_colleague(const struct directory *d, const struct colleague_viewer *viewer, struct view domain,
			   struct colleague *c)
{
	c->address = c->is_user ? directory_record_address(d, c->record) : c->record->name;
	c->full_name = colleague_full_name(viewer, c->record);
	return view_equal(domain_of(c->address), domain) && (c->is_user || is_address(d, c->record));
}

bool colleague_next(const struct directory *d, const struct colleague_viewer *viewer, size_t *at, struct colleague *out)
{
	const struct view domain = domain_of(directory_address(d, viewer->user));
	const size_t users = directory_count(d, DIRECTORY_USERS);

	while (*at < users + directory_count(d, DIRECTORY_ALIASES)) {
		const size_t i = (*at)++;

		out->is_user = i < users;
		out->record = out->is_user ? directory_record(d, DIRECTORY_USERS, i)
					   : directory_record(d, DIRECTORY_ALIASES, i - users);
		if (read_colleague(d, viewer, domain, out))
			return true;
	}
	return false;
}

bool colleague_find(const struct directory *d, const struct colleague_viewer *viewer, struct view key,
		    struct colleague *out)
{
	struct directory_user user;

	if (!directory_user(d, key, &user))
		return false;
	*out = (struct colleague){ .record = user.record, .is_user = true };
	return read_colleague(d, viewer, domain_of(directory_address(d, viewer->user)), out);
}
