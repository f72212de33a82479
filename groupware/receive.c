#include "groupware/receive.h"

#include "groupware/edit.h"
#include "groupware/schedule.h"
#include "ical/fields.h"
#include "mailbox/seal/seal_keys.h"
#include "mailbox/users/colleagues.h"
#include "mailbox/users/shared_mailbox.h"

#include "lib/base/banned.h"

#define ATTEMPTS_MAX 4u /* while other nodes' changes of the event arrive */

/* `stored` may be NULL. */
static enum fail apply_to(struct collection *c, const struct resource *stored, const struct received_itip *m,
			  struct failure *why)
{
	struct arena *arena = &c->account->arena;
	struct itip_arrival arrival = { .from = m->from, .party = schedule_party(c->account) };
	struct resource_edit edit = { .before = stored, .is_silent = true };
	struct ical_resource message, result;
	struct version version;
	enum fail f = ical_resource_parse(m->text, arena, &message, why); /* anew, since applying edits it */

	if (f == FAIL_NONE && stored)
		f = resource_read(c, stored, arena, &version, why);
	if (f != FAIL_NONE)
		return f;
	if (stored && stored->kind != message.kind)
		return fail_with(why, FAIL_REFUSED, "its UID is that of another kind of entry");
	arrival.message = message.root;
	arrival.stored = stored ? &version : NULL;
	f = itip_apply(&arrival, arena, why);
	if (f == FAIL_NONE)
		f = ical_resource_parse(ical_write(arrival.result, arena), arena, &result, why);
	if (f != FAIL_NONE)
		return f;
	edit.name = stored ? stored->name : edit_derive_name(&result, arena);
	edit.after = &result;
	edit.heard = arrival.heard;
	return edit_resource(c, &edit, why);
}

static enum fail add_new(struct groupware_account *a, const struct received_itip *m, struct failure *why)
{
	struct colleague room;
	struct collection *c;
	enum fail f;

	if (m->sender.len == 0)
		return fail_with(why, FAIL_REFUSED, "the event is in no calendar, and its sender is not a local user");
	if (directory_is_room(a->directory, a->owner) &&
	    !colleague_find(a->directory, &(struct colleague_viewer){ m->sender }, a->owner, &room))
		return fail_with(why, FAIL_REFUSED, "only users of its own domain can book a room");
	f = collection_find(a, VIEW(CALENDARS_PREFIX COLLECTION_DEFAULT), &c, why);
	return f == FAIL_NONE ? apply_to(c, NULL, m, why) : f;
}

static bool is_reply(const struct ical_resource *message)
{
	return ical_is(view_trim(ical_value(message->root, "METHOD")), "REPLY");
}

/* Applies the message in each calendar that `counts` and has the UID.  FAIL_NOTFOUND: there is none. */
static enum fail apply_to_copies(struct collection *c, bool (*counts)(struct view name), struct view uid,
				 const struct received_itip *m, struct failure *why)
{
	enum fail result = FAIL_NOTFOUND;

	for (; c && c->is_calendar; c = c->next) {
		struct failure absent;
		struct resource stored;
		enum fail f = counts(c->name) ? resource_find_uid(c, uid, &stored, &absent) : FAIL_NOTFOUND;

		if (f == FAIL_NOTFOUND)
			continue;
		if (f != FAIL_NONE)
			return fail_with(why, f, "%s", absent.text);
		f = apply_to(c, &stored, m, why);
		if (f != FAIL_NONE && f != FAIL_REFUSED)
			return f;
		result = result == FAIL_NONE ? result : f;
	}
	return result;
}

/* A restored copy stays as it was.  But an organizer who has no other copy can send updates from it, and gets the
 * replies there. */
static enum fail apply_in_account(struct groupware_account *a, const struct received_itip *m, struct failure *why)
{
	struct collection *all = NULL;
	struct ical_resource message;
	enum fail f = ical_resource_parse(m->text, &a->arena, &message, why);

	if (f == FAIL_NONE)
		f = collection_list(a, &all, why);
	if (f != FAIL_NONE)
		return f;
	f = apply_to_copies(all, collection_has_originals, message.uid, m, why);
	if (f == FAIL_NOTFOUND && is_reply(&message))
		f = apply_to_copies(all, collection_is_restored, message.uid, m, why);
	return f == FAIL_NOTFOUND ? add_new(a, m, why) : f;
}

enum fail receive_confirmed(struct collection *c, const struct ical_resource *message, struct failure *why)
{
	const struct ical_line *author =
		ical_find(ical_main(message->root), is_reply(message) ? "ATTENDEE" : "ORGANIZER");
	struct resource stored;
	const enum fail f = resource_find_uid(c, message->uid, &stored, why);

	if (f != FAIL_NONE && f != FAIL_NOTFOUND)
		return f;
	return apply_to(c, f == FAIL_NONE ? &stored : NULL,
			&(struct received_itip){ message->text, ical_address(author) }, why);
}

enum fail receive_itip(struct node_host *host, struct view user, const struct received_itip *m, struct failure *why)
{
	struct groupware_access access = {
		.owner = user, .user = user, .keys = host->find_keys(host, user), .is_writing = true
	};
	enum fail f = FAIL_CONFLICT;

	for (unsigned i = 0; i < ATTEMPTS_MAX && f == FAIL_CONFLICT; i++) {
		struct groupware_account *a = NULL;

		f = groupware_open(host, &access, &a, why);
		if (f == FAIL_NONE)
			f = a->is_sealed && !access.keys
				    ? fail_with(why, FAIL_LOCKED,
						"the account is sealed, and its user is not logged in")
				    : apply_in_account(a, m, why);
		groupware_close(&a);
	}
	seal_keys_unref(&access.keys);
	return f == FAIL_CONFLICT ? FAIL_LATER : f;
}
