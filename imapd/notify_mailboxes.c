#include "imapd/notify_mailboxes.h"

#include <stdlib.h>

#include "imapd/list.h"
#include "imapd/metadata.h"
#include "imapd/status.h"

#include "lib/base/banned.h"

/* Requested events. ------------------------------------------------------------------------------------------------ */

static int compare_names(const void *a, const void *b)
{
	return view_compare(*(const struct view *)a, *(const struct view *)b);
}

void notify_sort_names(struct imap_notify *asked)
{
	for (unsigned i = 0; i < asked->n; i++)
		if (asked->groups[i].n > 0)
			qsort(asked->groups[i].names, asked->groups[i].n, sizeof(struct view), compare_names);
}

/* A binary search, since a client may list a thousand mailboxes. */
static bool names(const struct imap_notify_group *g, struct view name)
{
	return g->n > 0 && bsearch(&name, g->names, g->n, sizeof(*g->names), compare_names);
}

static bool names_one_above(const struct imap_notify_group *g, struct view name)
{
	for (size_t end = view_find(name, 0, '/'); end < name.len; end = view_find(name, end + 1, '/'))
		if (names(g, view_sub(name, 0, end)))
			return true;
	return false;
}

static bool fits(const struct imap_notify_group *g, const struct home *home, struct view name)
{
	switch (g->filter) {
	case NOTIFY_SELECTED:
	case NOTIFY_DELAYED:
		return false;
	case NOTIFY_PERSONAL:
		return true;
	case NOTIFY_SUBSCRIBED:
		return home_is_subscribed(home, name);
	case NOTIFY_SUBTREE:
		return names(g, name) || names_one_above(g, name);
	case NOTIFY_MAILBOXES:
		return names(g, name);
	}
	return false;
}

/* Returns the union of the events of all groups that match the mailbox (RFC 5465 6).  NONE hides the mailbox from later
 * groups. */
static unsigned events_of(const struct imap_notify *asked, const struct home *home, struct view name)
{
	unsigned events = 0;

	for (unsigned i = 0; i < asked->n; i++) {
		if (!fits(&asked->groups[i], home, name))
			continue;
		if (asked->groups[i].events == 0)
			break;
		events |= asked->groups[i].events;
	}
	return events;
}

static unsigned all_events(const struct imap_notify *asked)
{
	unsigned events = 0;

	for (unsigned i = 0; i < asked->n; i++)
		events |= asked->groups[i].events;
	return events;
}

/* STATUS. ---------------------------------------------------------------------------------------------------------- */

static bool is_selected(const struct imap_session *s, const struct mailbox *m)
{
	return s->state == STATE_SELECTED && guid_equal(&mailbox_info(m)->id, &s->mailbox);
}

/* RFC 5465 3.1, 5.1: FlagChange needs HIGHESTMODSEQ even if the client has not enabled CONDSTORE. */
static enum fail put_status(struct imap_session *s, struct mailbox *m, unsigned events, struct buf *out)
{
	unsigned items = STATUS_MESSAGES | STATUS_UIDNEXT | STATUS_UIDVALIDITY | STATUS_UNSEEN;
	struct failure why;

	if (s->condstore || (events & NOTIFY_FLAGS))
		items |= STATUS_HIGHESTMODSEQ;
	return is_selected(s, m) ? FAIL_NONE : status_put(s, m, items, out, &why);
}

/* The difference of two states. ------------------------------------------------------------------------------------ */

struct diff {
	struct imap_session *session;
	const struct imap_notify *asked;
	struct home *was, *is;
	struct source *source;
	struct names names; /* of `is`, gathered on first use; `chosen`: LIST response written */
	struct buf *out;
	bool incomplete; /* something has to be read from disk first */
};

/* Returns whether a lookup has succeeded. */
static bool found(struct diff *d, enum fail f)
{
	d->incomplete = d->incomplete || f == FAIL_AGAIN;
	return f == FAIL_NONE;
}

/* Return NULL if there is no such mailbox, or it cannot be read now. */
static const struct mailbox_info *by_name(struct diff *d, struct home *home, struct view name)
{
	struct mailbox *m;

	return found(d, home_find(home, d->source, name, &m, NULL)) ? mailbox_info(m) : NULL;
}

static const struct mailbox_info *by_id(struct diff *d, struct home *home, const struct guid *id)
{
	struct mailbox *m;

	return found(d, home_find_id(home, d->source, id, &m, NULL)) ? mailbox_info(m) : NULL;
}

static void put_list(struct diff *d, struct view name, const char *attribute, struct view old_name)
{
	const struct mailbox_info *info = by_name(d, d->is, name);
	struct name gone = { .name = name, .mailbox = NAMES_NO_MAILBOX }, *listed;

	if (!d->names.at)
		names_gather(&d->names, d->is);
	listed = names_find(&d->names, name);
	if (!listed)
		listed = &gone;
	if (listed->chosen && old_name.len == 0)
		return;
	listed->chosen = true;
	listed->use = info ? info->special_use : SPECIAL_NONE;
	list_put_name(d->session, listed, attribute, old_name, d->out);
}

static bool watches_name(const struct diff *d, const struct home *home, struct view name)
{
	return events_of(d->asked, home, name) & NOTIFY_NAME;
}

/* Returns "a/b" for "a/b/c"; empty at the top level. */
static struct view parent_of(struct view name)
{
	while (name.len > 0 && name.at[--name.len] != '/')
		continue;
	return name;
}

/* RFC 5465 5.4: creating or deleting a mailbox affects its parent, too. */
static void put_created_or_deleted(struct diff *d, const struct home *home, struct view name)
{
	const struct view parent = parent_of(name);

	if (watches_name(d, home, name))
		put_list(d, name, NULL, VIEW_NONE);
	if (parent.len > 0 && watches_name(d, home, parent))
		put_list(d, parent, NULL, VIEW_NONE);
}

static bool watches_rename(const struct diff *d, struct view from, struct view to)
{
	return watches_name(d, d->was, from) || watches_name(d, d->is, to);
}

/* RFC 5465 5.4: the event for a renamed mailbox stands for its children, too. */
static bool is_renamed_with_parent(struct diff *d, struct view from, struct view to)
{
	const struct view old_parent = parent_of(from), new_parent = parent_of(to);
	const struct mailbox_info *was, *is;

	if (old_parent.len == 0 || new_parent.len == 0 || mailbox_name_is_inbox(old_parent) ||
	    !view_equal(view_from(from, old_parent.len), view_from(to, new_parent.len)))
		return false;
	was = by_name(d, d->was, old_parent);
	is = by_name(d, d->is, new_parent);
	return was && is && guid_equal(&was->id, &is->id) && watches_rename(d, old_parent, new_parent);
}

static void put_name_event(struct diff *d, const struct mailbox_info *is)
{
	const struct mailbox_info *was = by_id(d, d->was, &is->id);

	if (!was && !mailbox_name_is_inbox(is->name)) /* renaming INBOX makes a new one, without an event */
		put_created_or_deleted(d, d->is, is->name);
	else if (was && !view_equal(was->name, is->name) && watches_rename(d, was->name, is->name) &&
		 !is_renamed_with_parent(d, was->name, is->name))
		put_list(d, is->name, NULL, was->name);
}

/* `was` is the mailbox that previously had this name, possibly a different mailbox, or NULL. */
static bool has_message_event(unsigned events, const struct mailbox_info *was, const struct mailbox_info *is)
{
	if (!(events & NOTIFY_MESSAGE_EVENTS))
		return false;
	if (!was)
		return is->messages > 0;
	return is->uidvalidity != was->uidvalidity || is->uidnext != was->uidnext || is->messages != was->messages ||
	       ((events & NOTIFY_FLAGS) && is->highestmodseq != was->highestmodseq);
}

static void put_changed(void *ctx, struct mailbox *m)
{
	struct diff *d = ctx;
	const struct mailbox_info *is = mailbox_info(m);
	const unsigned events = events_of(d->asked, d->is, is->name);

	if (all_events(d->asked) & NOTIFY_NAME)
		put_name_event(d, is);
	if (has_message_event(events, by_name(d, d->was, is->name), is))
		(void)found(d, put_status(d->session, m, events, d->out));
}

/* Reports the names that no longer exist, unless the mailbox was renamed. */
static void put_deleted(struct diff *d)
{
	for (unsigned i = 0; i < home_mailboxes(d->was, ONLY_MAIL); i++) {
		const struct view name = home_mailbox_name(d->was, i);
		const struct mailbox_info *was;
		struct mailbox *m;

		if (home_find(d->is, d->source, name, &m, NULL) != FAIL_NOTFOUND)
			continue;
		was = by_name(d, d->was, name);
		if (was && !by_id(d, d->is, &was->id))
			put_created_or_deleted(d, d->was, name);
	}
}

/* Reports the subscriptions that are in `a` but not in `b`. */
static void put_subscriptions(struct diff *d, const struct home *a, const struct home *b)
{
	for (unsigned i = 0; i < home_subscriptions(a); i++) {
		const struct view name = home_subscription(a, i);

		if (!home_is_subscribed(b, name) && (events_of(d->asked, a, name) & NOTIFY_SUBSCRIPTION))
			put_list(d, name, NULL, VIEW_NONE);
	}
}

/* RFC 5465 5.6, 5.7 */
static void put_metadata(void *ctx, const struct guid *mailbox, struct view entry)
{
	struct diff *d = ctx;
	const struct mailbox_info *info = mailbox ? by_id(d, d->is, mailbox) : NULL;

	if (!mailbox && (all_events(d->asked) & NOTIFY_SERVER_METADATA))
		metadata_put_change(d->session, VIEW(""), entry, d->out);
	else if (info && (events_of(d->asked, d->is, info->name) & NOTIFY_MAILBOX_METADATA))
		metadata_put_change(d->session, info->name, entry, d->out);
}

enum fail notify_put_changes(struct imap_session *s, const struct imap_notify *asked, struct home *was, struct home *is,
			     struct buf *out)
{
	const unsigned events = all_events(asked);
	struct buf responses;
	struct diff d = { .session = s,
			  .asked = asked,
			  .was = was,
			  .is = is,
			  .source = s->host->source(s->host),
			  .out = &responses };
	struct failure why;

	buf_init(&responses, SIZE_MAX);
	if (events != 0 && found(&d, home_changed(is, was, ONLY_MAIL, d.source, put_changed, &d, &why))) {
		if (events & NOTIFY_NAME)
			put_deleted(&d);
		put_subscriptions(&d, is, was);
		put_subscriptions(&d, was, is);
		if (events & (NOTIFY_MAILBOX_METADATA | NOTIFY_SERVER_METADATA))
			metadata_diff(was, is, put_metadata, &d);
	}
	if (!d.incomplete)
		buf_put(out, buf_view(&responses));
	names_finish(&d.names);
	buf_finish(&responses);
	return d.incomplete ? FAIL_AGAIN : FAIL_NONE;
}

/* Initial responses. ----------------------------------------------------------------------------------------------- */

enum fail notify_put_initial(struct imap_session *s, const struct imap_notify *asked, struct home *home, unsigned index,
			     struct buf *out)
{
	const struct view name = home_mailbox_name(home, index);
	const unsigned events = events_of(asked, home, name);
	const bool wants_status = asked->status && (events & NOTIFY_MESSAGE_EVENTS);
	struct diff d = { .session = s, .is = home, .source = s->host->source(s->host), .out = out };
	struct mailbox *m;

	if ((wants_status || (events != 0 && s->host->guest)) &&
	    found(&d, home_mailbox(home, d.source, index, &m, NULL))) {
		if (!(rights_on(s, &mailbox_info(m)->id) & ACL_READ))
			put_list(&d, name, "\\NoAccess", VIEW_NONE);
		else if (wants_status)
			(void)found(&d, put_status(s, m, events, out));
	}
	names_finish(&d.names);
	return d.incomplete ? FAIL_AGAIN : FAIL_NONE;
}
