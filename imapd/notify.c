#include "imapd/notify.h"

#include "imapd/commands.h"
#include "imapd/fetch.h"
#include "imapd/notify_mailboxes.h"
#include "imapd/shared_namespace.h"

#include "lib/base/banned.h"

struct notify {
	struct imap_command command;              /* NOTIFY SET, parsed again to outlive the command */
	const struct imap_notify_group *selected; /* NULL: not requested */
	struct home *home;                        /* the last state fully reported; a reference */
	struct home *listed;                      /* `home`, with the mailboxes that LIST shows; a reference */
	struct guid mailbox;                      /* the selected mailbox */
	uint32_t uidnext;                         /* its first UID not yet reported by FETCH */
};

void notify_destroy(struct notify **at)
{
	struct notify *n = *at;

	*at = NULL;
	if (!n)
		return;
	home_unref(&n->home);
	home_unref(&n->listed);
	imap_command_finish(&n->command);
	mem_free(n);
}

/* Requested events. ------------------------------------------------------------------------------------------------ */

unsigned notify_selected_events(const struct imap_session *s)
{
	return s->notify && s->notify->selected ? s->notify->selected->events : 0;
}

bool notify_has_selected(const struct imap_session *s, bool *delayed)
{
	const struct imap_notify_group *g = s->notify ? s->notify->selected : NULL;

	*delayed = g && g->filter == NOTIFY_DELAYED;
	return notify_selected_events(s) != 0 && s->state == STATE_SELECTED;
}

bool notify_is_due(struct imap_session *s)
{
	const struct home *home;
	bool delayed;

	if (!s->notify || s->ending != ENDING_NOT)
		return false;
	if (rights_are_stale(s))
		return true;
	home = session_home(s);
	return home != s->notify->home || (s->selected == s->host && notify_has_selected(s, &delayed) &&
					   !oid_equal(home_commit(home), home_commit(s->news.home)));
}

/* Other mailboxes. ------------------------------------------------------------------------------------------------- */

/* Returns a reference to the newest state, without the mailboxes that a guest may not list. */
static enum fail find_listed(struct imap_session *s, struct home **out, struct failure *why)
{
	if (s->host->guest)
		return rights_listed(s, out, why);
	*out = home_ref(session_home(s));
	return FAIL_NONE;
}

/* Records the newest state as reported.  Takes the reference to `listed`. */
static void advance(struct imap_session *s, struct notify *n, struct home *listed)
{
	home_unref(&n->home);
	home_unref(&n->listed);
	n->home = home_ref(session_home(s));
	n->listed = listed;
}

static enum run tell_others(struct imap_session *s, struct buf *out)
{
	struct notify *n = s->notify;
	struct home *listed;
	struct failure why;

	if (find_listed(s, &listed, &why) != FAIL_NONE)
		return RUN_WARM;
	if (notify_put_changes(s, &n->command.notify, n->listed, listed, out) != FAIL_NONE) {
		home_unref(&listed);
		return RUN_WARM;
	}
	advance(s, n, listed);
	return RUN_DONE;
}

/* The selected mailbox. -------------------------------------------------------------------------------------------- */

/* Reports new messages with the requested FETCH items (RFC 5465 5.2). */
static enum run tell_new(struct imap_session *s, struct buf *out)
{
	const struct imap_notify *asked = &s->notify->command.notify;
	struct notify *n = s->notify;
	struct uid_range fresh = { n->uidnext, UID_LAST };
	struct walk walk = { .shown = &s->shown, .ranges = &fresh, .n = 1 };
	struct source *source = s->host->source(s->host);
	enum fetch_trouble trouble;
	struct reading reading;
	struct message m;
	struct failure why;
	enum fail fail;
	uint32_t seq;

	reading_init(&reading, s);
	while ((fail = walk_next(&walk, source, &m, &seq, &why)) == FAIL_NONE) {
		if (session_is_full(out) || session_is_late(s))
			break;
		reading_begin(&reading, &m);
		fail = fetch_put(&reading, asked->items, asked->n_items, seq, out, &trouble, &why);
		if (fail == FAIL_AGAIN)
			break;
		n->uidnext = m.uid + 1; /* an unreadable message is skipped */
	}
	reading_finish(&reading);
	if (fail == FAIL_NONE)
		return RUN_MORE;
	if (fail == FAIL_AGAIN)
		return RUN_WARM;
	n->uidnext = mailbox_info(s->shown.state)->uidnext;
	return RUN_DONE;
}

static enum run tell(struct imap_session *s, struct buf *out)
{
	struct notify *n = s->notify;
	bool delayed;

	if (notify_has_selected(s, &delayed)) {
		uint32_t uidnext = mailbox_info(s->shown.state)->uidnext;

		if (!guid_equal(&n->mailbox, &s->mailbox))
			n->uidnext = uidnext;
		n->mailbox = s->mailbox;
		if (n->command.notify.n_items > 0 && n->uidnext < uidnext) {
			enum run run = tell_new(s, out);

			if (run != RUN_DONE)
				return run;
		}
	}
	return session_home(s) == n->home ? RUN_DONE : tell_others(s, out);
}

/* Events concern the user's own account, whichever mailbox is selected. */
enum run notify_tell(struct imap_session *s, struct buf *out)
{
	struct imap_host *host = others_leave(s);
	enum run run = tell(s, out);

	s->host = host;
	return run;
}

/* The command. ----------------------------------------------------------------------------------------------------- */

static struct notify *create(struct imap_session *s, struct home *listed)
{
	struct notify *n = mem_zalloc(sizeof(*n));
	struct imap_parser parser;
	struct failure why;

	imap_command_init(&n->command);
	if (imap_parse_head(&parser, s->command.notify.text, session_dialect(s), &n->command, &why) != FAIL_NONE ||
	    imap_parse_rest(&parser, imap_parse_notify) != FAIL_NONE) /* it has been parsed once already */
		n->command.notify.n = 0;
	notify_sort_names(&n->command.notify);
	for (unsigned i = 0; i < n->command.notify.n; i++)
		if (notify_group_is_selected(&n->command.notify.groups[i]))
			n->selected = &n->command.notify.groups[i];
	advance(s, n, listed);
	if (s->state == STATE_SELECTED) {
		n->mailbox = s->mailbox;
		n->uidnext = mailbox_info(s->shown.state)->uidnext;
	}
	return n;
}

struct beginning {
	struct notify *notify;
	unsigned at; /* the next mailbox whose STATUS is reported */
};

static void finish(void *work)
{
	struct beginning *b = work;

	notify_destroy(&b->notify);
}

/* Reports the initial state of the mailboxes (RFC 5465 3.1). */
static enum run tell_all(struct imap_session *s, struct beginning *b, struct buf *out)
{
	const struct notify *n = b->notify;

	for (; b->at < home_mailboxes(n->listed, ONLY_MAIL); b->at++) {
		if (session_is_full(out) || session_is_late(s))
			return RUN_MORE;
		if (notify_put_initial(s, &n->command.notify, n->listed, b->at, out) != FAIL_NONE)
			return RUN_WARM;
	}
	return RUN_DONE;
}

/* NOTIFY NONE is kept like a SET without groups, because it silences IDLE, too (RFC 5465 4). */
enum run imap_run_notify(struct imap_session *s, struct buf *out)
{
	struct beginning *b = session_work(s, sizeof(*b), finish);
	const struct imap_notify *asked = &s->command.notify;
	struct home *listed;
	struct failure why;
	enum fail fail;
	enum run run;

	for (unsigned i = 0; i < asked->n; i++)
		if (asked->groups[i].events & NOTIFY_UNKNOWN)
			return session_no(
				s, "[BADEVENT (MessageNew MessageExpunge FlagChange MailboxName SubscriptionChange "
				   "MailboxMetadataChange ServerMetadataChange)] Unsupported event");
	if (!b->notify) {
		if ((fail = find_listed(s, &listed, &why)) != FAIL_NONE)
			return session_fail(s, fail, &why);
		b->notify = create(s, listed);
	}
	if ((run = tell_all(s, b, out)) != RUN_DONE)
		return run;
	notify_destroy(&s->notify);
	s->notify = b->notify;
	b->notify = NULL;
	return session_ok(s, "Done");
}
