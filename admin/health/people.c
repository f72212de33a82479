#include "admin/health/people.h"

#include "admin/health/checks.h"
#include "mailbox/users/archive.h"
#include "mailbox/users/groups.h"
#include "mailbox/users/readers.h"
#include "mailbox/users/references.h"
#include "mailbox/users/senders.h"
#include "mailbox/users/shared_mailbox.h"
#include "mailbox/users/suspension.h"

#include "lib/base/banned.h"

static bool is_archive(const struct directory *d, const struct record *user)
{
	for (size_t i = 0; i < directory_count(d, DIRECTORY_DOMAINS); i++)
		if (directory_resolves_to(d, domain_archive(d, directory_record(d, DIRECTORY_DOMAINS, i)), user->name))
			return true;
	return false;
}

/* A room answers by itself, and an archive is only opened when it is needed. */
static bool needs_readers(const struct directory *d, const struct record *user)
{
	return !user_is_room(user) && !is_archive(d, user);
}

static void check_shared_mailbox(struct health *h, const struct record *user)
{
	const struct view address = directory_record_address(h->directory, user);

	if (user_is_shared_mailbox(user) && address_is_unread(h->directory, address) &&
	    needs_readers(h->directory, user))
		health_fix(
			h,
			health_report(h, HEALTH_UNREAD, address,
				      "nobody reads the shared mailbox %.*s, because it has no member who can log in",
				      VIEW_FMT(address)),
			"give it members: %s shared-mailbox set %.*s --members USERS", called(), VIEW_FMT(address));
}

/* True if the alias leads to a user who has left, and is not merely that user's former address. */
static bool leads_to_leaver(struct health *h, const struct record *alias)
{
	struct directory_targets to = { 0 };
	struct directory_user user;

	(void)!directory_resolve(h->directory, alias->name, &h->arena, &to, NULL);
	return to.n > 0 && directory_user(h->directory, to.at->user, &user) && user_has_left(user.record) &&
	       !reference_former_holder(h->directory, alias->name);
}

static void check_group(struct health *h, const struct record *alias)
{
	if (address_is_unread(h->directory, alias->name) &&
	    (directory_is_group(h->directory, alias->name) || leads_to_leaver(h, alias)))
		health_fix(h,
			   health_report(h, HEALTH_UNREAD, alias->name,
					 "nobody reads the mail for %.*s, because none of its recipients can log in",
					 VIEW_FMT(alias->name)),
			   "give it other recipients: %s alias set %.*s --members USERS", called(),
			   VIEW_FMT(alias->name));
}

/* A target that merely waits for its user is reported as an alias without a valid target. */
static bool names_predecessor(const struct directory *d, const struct reference *ref)
{
	const enum directory_match match = directory_match(d, ref->name);
	const bool is_taken = match == DIRECTORY_MATCH_USER || match == DIRECTORY_MATCH_ALIAS;

	return reference_is_outdated(d, ref) && (is_taken || !reference_is_waiting(d, ref->record, ref->line));
}

/* Forwards and archives have checks of their own. */
static void check_reference(struct health *h, const struct reference *ref)
{
	const struct view holder = directory_record_address(h->directory, ref->record);
	const struct record *user = reference_user(h->directory, ref);

	if (user && user_has_left(user) && reference_ends_at(h->directory, ref, USER_LEFT)) {
		const struct view address = directory_record_address(h->directory, user);

		health_fix(h,
			   health_report(h, HEALTH_FORMER_USER, holder,
					 "a setting of %.*s still names %.*s, who has left", VIEW_FMT(holder),
					 VIEW_FMT(address)),
			   "complete the departure: %s user leave %.*s", called(), VIEW_FMT(address));
	} else if (ref->kind == REFERENCE_TARGET && names_predecessor(h->directory, ref)) {
		health_fix(h,
			   health_report(h, HEALTH_FORMER_USER, holder,
					 "the alias %.*s got the target %.*s when that was another person's address",
					 VIEW_FMT(holder), VIEW_FMT(ref->name)),
			   "add the target again to confirm it, or remove it: %s alias remove '%.*s' %.*s", called(),
			   VIEW_FMT(holder), VIEW_FMT(ref->name));
	}
}

void health_check_people(struct health *h, enum directory_table t, const struct record *r)
{
	const size_t before = h->n;
	struct reference ref;

	if (t == DIRECTORY_USERS)
		check_shared_mailbox(h, r);
	if (t == DIRECTORY_ALIASES)
		check_group(h, r);
	for (size_t at = 0; h->n == before && reference_next(t, r, &at, &h->arena, &ref);)
		check_reference(h, &ref);
}
