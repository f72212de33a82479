#include "groupware/collection.h"

#include "groupware/account.h"
#include "groupware/subscription.h"
#include "lib/base/printable.h"
#include "lib/base/user_input.h"
#include "mailbox/users/grantees.h"

#include "lib/base/banned.h"

enum fail collection_mailbox(struct collection *c, struct mailbox **out, struct failure *why)
{
	const enum fail f = home_find_any(c->account->home, c->account->source, c->name, out, why);

	if (f != FAIL_NOTFOUND || !collection_is_default(c->name))
		return f;
	*out = NULL;
	return FAIL_NONE;
}

static unsigned granted_rights(const struct groupware_account *a, const struct mailbox *m)
{
	struct directory_user user;
	struct acl_grant grant;
	unsigned rights = 0;

	if (!m || !directory_user(a->directory, a->user, &user))
		return 0;
	for (unsigned at = 0; acl_next(a->home, &mailbox_info(m)->id, &at, &grant);)
		if (grantee_includes(a->directory, &grant, user.name))
			rights |= grant.rights;
	return rights;
}

enum fail collection_find(struct groupware_account *a, struct view name, struct collection **out, struct failure *why)
{
	struct collection c = { .account = a, .name = name, .is_calendar = collection_is_calendar(name) };
	struct mailbox *m = NULL;
	const enum fail f = mailbox_name_is_collection(name) ? collection_mailbox(&c, &m, why) : FAIL_NOTFOUND;

	if (f != FAIL_NONE && f != FAIL_NOTFOUND)
		return f;
	c.rights = a->is_guest ? granted_rights(a, m) : ACL_ALL;
	if (a->user.len > 0 && collection_is_subscription(name))
		c.rights &= ~RIGHTS_TO_WRITE;
	if (f == FAIL_NOTFOUND || !acl_has(c.rights, RIGHTS_TO_READ))
		return fail_with(why, FAIL_NOTFOUND, "there is no such %s",
				 c.is_calendar ? "calendar" : "address book");
	c.name = arena_copy(&a->arena, name);
	*out = memcpy(arena_room(&a->arena, sizeof(c)), &c, sizeof(c));
	return FAIL_NONE;
}

static enum fail append(struct groupware_account *a, struct view name, struct collection ***end, struct failure *why)
{
	const enum fail f = collection_find(a, name, *end, why);

	if (**end)
		*end = &(**end)->next;
	return f == FAIL_NOTFOUND ? FAIL_NONE : f;
}

static enum fail append_kind(struct groupware_account *a, struct view first, struct collection ***end,
			     struct failure *why)
{
	enum fail f = append(a, first, end, why);

	for (unsigned i = home_mailboxes(a->home, ONLY_MAIL);
	     i < home_mailboxes(a->home, WITH_COLLECTIONS) && f == FAIL_NONE; i++) {
		const struct view name = home_mailbox_name(a->home, i);

		if (collection_is_calendar(name) == collection_is_calendar(first) && !view_equal(name, first))
			f = append(a, name, end, why);
	}
	return f;
}

enum fail collection_list(struct groupware_account *a, struct collection **first, struct failure *why)
{
	struct collection *all = NULL, **end = &all;
	enum fail f = append_kind(a, VIEW(CALENDARS_PREFIX COLLECTION_DEFAULT), &end, why);

	if (f == FAIL_NONE)
		f = append_kind(a, VIEW(CONTACTS_PREFIX COLLECTION_DEFAULT), &end, why);
	if (f == FAIL_NONE)
		*first = all;
	return f;
}

enum fail collection_create(struct groupware_account *a, struct view name, struct collection_properties properties,
			    struct collection **out, struct failure *why)
{
	struct op *op;
	enum fail f;

	if (a->is_guest)
		return account_deny(a, "only the owner can create calendars and address books", why);
	if (collection_name_check(name, why) != FAIL_NONE || subscription_check(a, name, properties, why) != FAIL_NONE)
		return FAIL_REFUSED;
	if (collection_is_default(name))
		return fail_with(why, FAIL_EXISTS, "the collection already exists");
	op = op_create_replace(name, COLLECTION_CREATE);
	f = properties_add_first(a, properties, op, why);
	if (f != FAIL_NONE) {
		op_unref(&op);
		return f;
	}
	f = groupware_apply(a, op, why);
	return f == FAIL_NONE && out ? collection_find(a, name, out, why) : f;
}

enum fail collection_find_typed(struct groupware_account *a, bool is_calendar, struct view typed,
				struct collection **out, struct failure *why)
{
	const struct view wanted = text_compose(typed, &a->arena);
	struct collection *c = NULL, *found = NULL;
	struct collection_properties properties;
	struct buf titles;
	enum fail f = collection_list(a, &c, why);

	buf_init(&titles, SIZE_MAX);
	for (; c && f == FAIL_NONE; c = c->next) {
		struct view title;

		if (c->is_calendar != is_calendar)
			continue;
		f = collection_read_properties(c, &properties, why);
		title = f == FAIL_NONE ? collection_property(properties, PROPERTY_TITLE) : VIEW("");
		if (view_equal(c->name, wanted) || view_equal(collection_leaf(c->name), wanted) ||
		    (!found && view_equal(text_compose(title, &a->arena), wanted)))
			found = c;
		buf_puts(&titles, titles.len > 0 ? ", " : "");
		printable_put(&titles, title);
	}
	if (f == FAIL_NONE && !found)
		f = fail_with(why, FAIL_NOTFOUND, "there is no %s %.*s; the user has: %.*s",
			      is_calendar ? "calendar" : "address book", VIEW_FMT(view_head(typed, 100)),
			      VIEW_FMT(buf_view(&titles)));
	buf_finish(&titles);
	if (f == FAIL_NONE)
		*out = found;
	return f;
}
