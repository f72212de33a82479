/* mailbox/safeguard/safeguard_leaver.c - undoes what a laptop did after its user had left: (G8) of safeguard.h. */
#include "mailbox/acl.h"
#include "mailbox/safeguard/safeguard_state.h"
#include "mailbox/scripts.h"
#include "mailbox/thin/leaver.h"

#include "lib/base/banned.h"

/* Settings. -------------------------------------------------------------------------------------------------------- */

/* An empty value removes the setting. */
static void overrule(struct amending *a, struct view name, struct view value)
{
	home_set_line(a->next, "setting", name, value.len > 0 ? value : VIEW_NONE, a->stamp);
	a->report.undone++;
}

/* Sets *out to true if the script of that name differs between the two states. */
static enum fail is_edited(struct amending *a, struct view script, bool *out, struct failure *why)
{
	const struct home *const states[2] = { a->was, a->next };
	struct oid versions[2] = {};

	for (unsigned i = 0; i < 2; i++) {
		struct record *r = NULL;
		const enum fail f = home_read_record(states[i], a->source, SCRIPTS_TABLE, script, &r, why);

		if (f != FAIL_NONE && f != FAIL_NOTFOUND)
			return f;
		if (r)
			versions[i] = r->blob;
		record_unref(&r);
	}
	*out = !oid_equal(&versions[0], &versions[1]);
	return FAIL_NONE;
}

static enum fail undo_filter(struct amending *a, struct failure *why)
{
	struct view active = home_active_script(a->was);
	bool has_other_text = false;
	const enum fail f = active.len > 0 ? is_edited(a, active, &has_other_text, why) : FAIL_NONE;

	if (has_other_text)
		active = VIEW_NONE;
	if (f == FAIL_NONE && !view_equal(active, home_active_script(a->next)))
		overrule(a, SCRIPTS_ACTIVE, active);
	return f;
}

/* Backwards, because lines are removed. */
static void undo_grants(struct amending *a)
{
	for (unsigned i = home_settings(a->next); i-- > 0;) {
		const struct view name = home_setting_name(a->next, i), was = home_setting(a->was, name);
		struct guid mailbox;
		bool is_grant;

		if (acl_parse_setting_name(name, &mailbox, &is_grant) && is_grant &&
		    !view_equal(was, home_setting(a->next, name)))
			overrule(a, arena_copy(&a->arena, name), was);
	}
}

/* Deletions. ------------------------------------------------------------------------------------------------------- */

/* True if the entry shows that its message was merely moved, or was discarded before the user left. */
static bool explains_absence(const struct amending *a, const struct held_message *is, int64_t since_s)
{
	if (is->deleted_time != NOT_DELETED)
		return is->deleted_time < since_s;
	return is->container->mailbox->info.special_use != SPECIAL_TRASH ||
	       home_time_saved(a->next, &is->message) < since_s;
}

/* Saving a draft or an event removes its previous version, so (G1) suffices for those. */
static bool must_return(const struct amending *a, const struct held_message *was, const struct held_messages *instead)
{
	const int64_t since_s = leaver_since_s(a->by->directory, a->by->user);
	const struct message *m = &was->message;

	if (was->deleted_time != NOT_DELETED || m->flags & FLAG_DRAFT || oid_set_find(&a->purged, &m->blob) ||
	    mailbox_name_is_collection(was->container->mailbox->info.name))
		return false;
	for (const struct held_message *is = held_messages_find(instead, &m->blob);
	     is && is < instead->at + instead->n && oid_equal(&is->message.blob, &m->blob); is++) {
		const bool has_stayed = is->deleted_time == NOT_DELETED &&
					guid_equal(&is->container->mailbox->info.id, &was->container->mailbox->info.id);

		if (has_stayed || explains_absence(a, is, since_s))
			return false;
	}
	return true;
}

/* The id is new, because the UIDs are. */
static void create_mailbox(struct amending *a, const struct mailbox *inbox, struct view name)
{
	const struct guid of_name = guid_of_text(name), of_change = guid_derive(&of_name, (uint32_t)a->stamp.clock);
	const struct guid id = guid_derive(&of_change, a->stamp.lane);
	struct mailbox *m = mailbox_create(name, &id, home_next_uidvalidity(a->next, a->by->time, a->stamp), a->stamp);

	if (inbox->writer.lane != a->stamp.lane)
		m->writer = inbox->writer;
	mailbox_write(m, a->change);
	home_put_mailbox(a->next, m);
	mailbox_unref(&m);
}

/* Lends the mailbox that `was` has become.  If it was deleted, it is created again, with its parents. */
static enum fail find_or_create(struct amending *a, const struct mailbox *was, struct mailbox **out,
				struct failure *why)
{
	const struct view name = was->info.name;
	enum fail f = home_find_id(a->next, a->source, &was->info.id, out, why);

	if (f != FAIL_NOTFOUND)
		return f;
	for (size_t len = 1; len <= name.len; len++) {
		if (len < name.len && name.at[len] != '/')
			continue;
		f = home_find(a->next, a->source, view_head(name, len), out, why);
		if (f == FAIL_NOTFOUND && (f = home_find(a->next, a->source, VIEW("INBOX"), out, why)) == FAIL_NONE)
			create_mailbox(a, *out, view_head(name, len));
		if (f != FAIL_NONE)
			return f;
	}
	return home_find(a->next, a->source, name, out, why);
}

/* The guid is derived, so that two servers which amend the same state return each message once. */
static enum fail return_deleted(struct amending *a, struct held_messages messages[2], struct failure *why)
{
	struct held_message *gone = messages[0].at;
	enum fail f = FAIL_NONE;
	size_t n = 0;

	held_messages_sort(&messages[1]);
	for (size_t i = 0; gone && i < messages[0].n; i++) {
		if (!must_return(a, &gone[i], &messages[1]))
			continue;
		amending_note(a, &gone[i], VERDICT_RETURNED, RULE_USER_LEFT);
		gone[n] = gone[i];
		gone[n].message.guid = guid_derive(&gone[i].message.guid, 1);
		n++;
	}
	for (size_t first = 0, end; first < n && f == FAIL_NONE; first = end) {
		struct mailbox *place;

		for (end = first; end < n && gone[end].container == gone[first].container; end++)
			;
		f = find_or_create(a, gone[first].container->mailbox, &place, why);
		if (f == FAIL_NONE)
			f = amending_make_pending(a, a->was, place, gone + first, end - first, why);
	}
	a->report.undone += (unsigned)n;
	return f;
}

/* Lists the messages that are gone from their places, and what the new state has instead.  A mailbox that was deleted
 * as a whole is no place of its messages any more. */
static enum fail compare(struct amending *a, struct containers containers[2], struct held_messages messages[2],
			 struct failure *why)
{
	enum fail f = containers_list(a->was, a->next, a->source, &containers[0], why);

	if (f == FAIL_NONE)
		f = containers_list(a->next, a->was, a->source, &containers[1], why);
	for (size_t i = 0; i < containers[0].n && f == FAIL_NONE; i++) {
		const struct container *was = &containers[0].at[i];
		struct container *is = containers_find(&containers[1], &was->mailbox->info.id, false);

		if (was->deleted_time != NOT_DELETED)
			continue;
		if (is && is->deleted_time != NOT_DELETED)
			is = NULL;
		if (is)
			is->is_paired = true;
		f = containers_compare((const struct container *const[2]){ was, is }, a->source, messages, why);
	}
	for (size_t i = 0; i < containers[1].n && messages[0].n > 0 && f == FAIL_NONE; i++)
		if (!containers[1].at[i].is_paired)
			f = containers_compare((const struct container *const[2]){ NULL, &containers[1].at[i] },
					       a->source, messages, why);
	return f;
}

static enum fail undo_deletions(struct amending *a, struct failure *why)
{
	struct held_messages messages[2] = {};
	struct containers containers[2] = {};
	enum fail f = compare(a, containers, messages, why);

	if (f == FAIL_NONE)
		f = return_deleted(a, messages, why);
	for (unsigned i = 0; i < 2; i++) {
		mem_free(messages[i].at);
		containers_finish(&containers[i]);
	}
	return f;
}

enum fail amending_undo_for_leaver(struct amending *a, struct failure *why)
{
	enum fail f;

	if (!a->by->directory || !leaver_is(a->by->directory, a->by->user))
		return FAIL_NONE;
	undo_grants(a);
	f = undo_filter(a, why);
	return f == FAIL_NONE ? undo_deletions(a, why) : f;
}
