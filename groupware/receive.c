#include "groupware/receive.h"

#include "groupware/edit.h"
#include "groupware/memory.h"
#include "groupware/schedule.h"
#include "ical/fields.h"
#include "mailbox/seal/seal_keys.h"
#include "mailbox/users/colleagues.h"
#include "mailbox/users/shared_mailbox.h"

#include "lib/base/banned.h"

#define ATTEMPTS_MAX 32u /* while other changes of the event come first, as after a partition */

enum itip_source receive_source_of(const struct directory *d, struct view user, struct view sender)
{
	struct colleague room;

	if (sender.len == 0 ||
	    (directory_is_room(d, user) && !colleague_find(d, &(struct colleague_viewer){ sender }, user, &room)))
		return ITIP_FROM_OUTSIDE;
	return ITIP_FROM_COLLEAGUE;
}

/* One event. ------------------------------------------------------------------------------------------------------- */

struct reception {
	struct groupware_account *account;
	const struct received_itip *received;
	struct collection *calendars, *for_new;
	bool is_trial; /* nothing is stored */
	const struct ical_resource *message;
	struct event_standing found;
	struct arena arena;
};

static bool is_same_map(struct version_map a, struct version_map b)
{
	return a.n == b.n && (a.n == 0 || memcmp(a.at, b.at, a.n * sizeof(a.at[0])) == 0);
}

static enum fail remember(struct reception *r, const struct itip_arrival *arrival, struct failure *why)
{
	struct op *op = NULL;
	const enum fail f = memory_add(r->account, r->message, arrival->heard, &r->arena, &op, why);

	return op ? groupware_apply(r->account, op, why) : f;
}

/* `stored` and `version` may be NULL. */
static enum fail store(struct reception *r, struct collection *c, const struct resource *stored,
		       const struct version *version, const struct itip_arrival *arrival, struct failure *why)
{
	struct resource_edit edit = { .before = stored, .is_silent = true, .arrival = arrival };
	struct ical_resource result = version ? version->resource : *r->message;
	enum fail f = FAIL_NONE;

	if (!arrival->result && !stored)
		return remember(r, arrival, why);
	if (stored && arrival->is_deleted) {
		edit.name = stored->name;
		return edit_resource(c, &edit, why);
	}
	if (arrival->result)
		f = ical_resource_parse(ical_write(arrival->result, &r->arena), &r->arena, &result, why);
	if (f != FAIL_NONE ||
	    (version && view_equal(result.text, version->resource.text) && is_same_map(arrival->heard, version->heard)))
		return f;
	edit.name = stored ? stored->name : edit_derive_name(&result, &r->arena);
	edit.after = &result;
	return edit_resource(c, &edit, why);
}

/* `stored` may be NULL. */
static enum fail apply_to(struct reception *r, struct collection *c, const struct resource *stored, struct failure *why)
{
	struct itip_arrival arrival = { ical_copy(r->message->root, &r->arena), r->received->from, r->received->source,
					.party = schedule_party(r->account),
					.now = clock_unix_s(r->account->host->clock) };
	struct version version;
	enum fail f = stored ? resource_read(c, stored, &r->arena, &version, why) : FAIL_NONE;

	if (f == FAIL_NONE)
		f = memory_read(r->account, stored ? &version.resource : r->message, &r->arena, &arrival.memory, why);
	if (f != FAIL_NONE)
		return f;
	if (stored) {
		r->found.calendar = c->name;
		r->found.name = stored->name;
		arrival.stored = version.resource.root;
		arrival.heard = version.heard;
	}
	if (stored && stored->kind != r->message->kind)
		return fail_with(why, FAIL_REFUSED, "its UID is that of another kind of entry");
	if (arrival.source == ITIP_FROM_USER)
		arrival.from = ical_who(itip_author(r->message->root));
	f = itip_apply(&arrival, &r->arena, why);
	r->found.standing = arrival.standing;
	if (f == FAIL_NONE)
		f = schedule_add_reminder(c, arrival.result, &arrival.outcome, &r->arena, why);
	return f == FAIL_NONE && !r->is_trial ? store(r, c, stored, stored ? &version : NULL, &arrival, why) : f;
}

/* Applies the message in each calendar that `counts` and has the UID.  FAIL_NOTFOUND: there is none. */
static enum fail apply_to_copies(struct reception *r, bool (*counts)(struct view name), struct failure *why)
{
	enum fail result = FAIL_NOTFOUND;

	for (struct collection *c = r->calendars; c && c->is_calendar; c = c->next) {
		struct failure absent;
		struct resource stored;
		enum fail f = counts(c->name) ? resource_find_uid(c, r->message->uid, &stored, &absent) : FAIL_NOTFOUND;

		if (f == FAIL_NOTFOUND)
			continue;
		if (f != FAIL_NONE)
			return fail_with(why, f, "%s", absent.text);
		f = apply_to(r, c, &stored, why);
		if (f != FAIL_NONE && f != FAIL_REFUSED)
			return f;
		result = result == FAIL_NONE ? result : f;
	}
	return result;
}

/* A restored copy stays as it was.  But an organizer who has no other copy can send updates from it, and gets the
 * replies there. */
static enum fail apply_event(struct reception *r, const struct ical_resource *message, struct failure *why)
{
	enum fail f;

	arena_reset(&r->arena);
	r->message = message;
	r->found = (struct event_standing){ message->uid };
	f = apply_to_copies(r, collection_has_originals, why);
	if (f == FAIL_NOTFOUND && itip_is_reply(message->root))
		f = apply_to_copies(r, collection_is_restored, why);
	if (f == FAIL_NOTFOUND && r->received->source == ITIP_FROM_REFRESH)
		return fail_with(why, f, "the event is in no calendar");
	return f == FAIL_NOTFOUND ? apply_to(r, r->for_new, NULL, why) : f;
}

/* A message. ------------------------------------------------------------------------------------------------------- */

static enum fail explain(const struct reception *r, struct failure *why)
{
	const bool is_cancellation = ical_is(view_trim(ical_value(r->message->root, "METHOD")), "CANCEL");

	if (r->found.standing == ITIP_NEW && itip_is_reply(r->message->root))
		return fail_with(why, FAIL_REFUSED, "the event is in no calendar");
	if (r->found.standing == ITIP_NEW && r->received->source == ITIP_FROM_OUTSIDE)
		return fail_with(why, FAIL_REFUSED, "the event is in no calendar, and its sender is not a colleague");
	if (r->found.standing == ITIP_OUTDATED)
		return fail_with(why, FAIL_REFUSED, "it is out of date, or not from an attendee");
	if (r->found.standing == ITIP_CANCELLED && !is_cancellation)
		return fail_with(why, FAIL_REFUSED, "the meeting has been cancelled");
	return FAIL_NONE;
}

/* An event that is refused does not keep the others from being applied.  `each` may be NULL. */
static enum fail apply_all(struct reception *r, void (*each)(void *ctx, const struct event_standing *e), void *ctx,
			   struct failure *why)
{
	struct ical_resource *events = arena_room(&r->account->arena, ITIP_EVENTS_MAX * sizeof(events[0]));
	size_t n = 0;
	enum fail result = itip_split(r->received->text, &r->account->arena, events, &n, why);

	if (result == FAIL_NONE)
		result = collection_list(r->account, &r->calendars, why);
	if (result != FAIL_NONE)
		return result;
	r->for_new = r->for_new ? r->for_new : r->calendars;
	arena_init(&r->arena);
	for (size_t i = 0; i < n && (result == FAIL_NONE || result == FAIL_REFUSED); i++) {
		struct failure cause;
		enum fail f = apply_event(r, &events[i], &cause);

		r->found.refusal = f == FAIL_REFUSED ? cause.text : NULL;
		if (each && (f == FAIL_NONE || f == FAIL_REFUSED))
			each(ctx, &r->found);
		else if ((f = f == FAIL_NONE ? explain(r, &cause) : f) != FAIL_NONE)
			result = fail_with(why, f, "%s", cause.text);
	}
	arena_finish(&r->arena);
	return result;
}

enum fail receive_confirmed(struct collection *c, struct view text, struct failure *why)
{
	return apply_all(&(struct reception){ c->account, &(struct received_itip){ text, .source = ITIP_FROM_USER },
					      .for_new = c },
			 NULL, NULL, why);
}

enum fail receive_inspect(struct groupware_account *a, struct view text,
			  void (*each)(void *ctx, const struct event_standing *e), void *ctx, struct failure *why)
{
	return apply_all(
		&(struct reception){ a, &(struct received_itip){ text, .source = ITIP_FROM_USER }, .is_trial = true },
		each, ctx, why);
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
				    : apply_all(&(struct reception){ a, m }, NULL, NULL, why);
		groupware_close(&a);
	}
	seal_keys_unref(&access.keys);
	return f == FAIL_CONFLICT ? FAIL_LATER : f;
}
