#include "mailbox/users/archive.h"

#include "mailbox/directory_state.h"
#include "mailbox/users/domain_alias.h"
#include "mailbox/users/groups.h"
#include "mailbox/users/references.h"
#include "mailbox/users/suspension.h"
#include "mailbox/users/user_names.h"

#include "lib/base/banned.h"

bool archive_is_used(const struct directory *d)
{
	for (size_t i = 0; i < directory_count(d, DIRECTORY_DOMAINS); i++)
		if (record_value(directory_record(d, DIRECTORY_DOMAINS, i), ARCHIVE_KEY).len > 0)
			return true;
	return false;
}

struct view domain_archive(const struct directory *d, const struct record *domain)
{
	struct view value;

	if (domain && record_value(domain, ARCHIVE_KEY).len == 0 && domain_alias_of(domain).len > 0)
		domain = directory_find_domain(d, domain_alias_of(domain));
	value = domain ? record_value(domain, ARCHIVE_KEY) : VIEW_NONE;
	return view_cut(&value, ' '); /* without REFERENCE_ENDED */
}

struct view archive_of(const struct directory *d, struct view address)
{
	return domain_archive(d, directory_domain_of(d, address));
}

/* True for an alias such as a renamed user's former address. */
static bool names_only_users(const struct directory *d, const struct record *alias)
{
	for (size_t i = 0; i < alias->n; i++)
		if (view_equal(alias->lines[i].key, VIEW("target")) &&
		    directory_match(d, alias->lines[i].value) != DIRECTORY_MATCH_USER)
			return false;
	return !group_is_closed(alias);
}

/* A catch-all must not inherit everybody's mail when the archive's user is removed. */
enum fail archive_check(const struct directory *d, struct view archive, struct failure *why)
{
	const enum directory_match match = directory_match(d, archive);
	const struct record *alias = directory_alias(d, archive);

	if (match == DIRECTORY_MATCH_OUTSIDE || match == DIRECTORY_MATCH_USER || (alias && names_only_users(d, alias)))
		return directory_check_present(d, archive, why);
	return fail_with(
		why, FAIL_REFUSED,
		"%.*s is neither a user, a shared mailbox nor an outside address; add it as a shared mailbox first",
		VIEW_FMT(archive));
}

/* A held copy keeps its address when its domain gets another archive. */
static bool is_still_meant(const struct directory *d, struct view archive)
{
	bool is_named = false;

	for (size_t i = 0; i < directory_count(d, DIRECTORY_DOMAINS); i++) {
		const struct record *domain = directory_record(d, DIRECTORY_DOMAINS, i);
		const struct view value = record_value(domain, ARCHIVE_KEY);

		if (value.len == 0 || !view_equal(domain_archive(d, domain), archive))
			continue;
		if (reference_line_is_outdated(d, DIRECTORY_DOMAINS, domain, ARCHIVE_KEY, value))
			return false;
		is_named = true;
	}
	return is_named || !user_next_predecessor(d, archive, &(struct user_removal){ 0 });
}

enum fail archive_check_stored(const struct directory *d, struct view archive, struct failure *why)
{
	if (is_still_meant(d, archive))
		return archive_check(d, archive, why);
	return fail_with(why, FAIL_REFUSED, "the archive %.*s was removed", VIEW_FMT(archive));
}

struct view archive_successor(const struct directory *d, struct view archive)
{
	struct view successor = VIEW_NONE;

	for (size_t i = 0; i < directory_count(d, DIRECTORY_DOMAINS); i++) {
		const struct record *domain = directory_record(d, DIRECTORY_DOMAINS, i);
		const struct view now = domain_archive(d, domain);

		if (!view_equal(now, archive) && !record_has(domain, FORMER_ARCHIVE_KEY, archive))
			continue;
		if (now.len == 0 || view_equal(now, archive) || (successor.len > 0 && !view_equal(now, successor)))
			return VIEW_NONE;
		successor = now;
	}
	return successor;
}
