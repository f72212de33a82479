#include "imapd/shared_namespace.h"

#include "lib/base/array.h"
#include "lib/base/limits.h"

#include "lib/base/banned.h"

/* Names. ----------------------------------------------------------------------------------------------------------- */

/* Splits "Other Users/OWNER/…" into the owner and the rest.  False: the name is in the user's own namespace. */
static bool split(struct view name, struct view *owner, struct view *rest)
{
	if (!view_starts(name, VIEW(OTHERS)))
		return false;
	*rest = view_from(name, strlen(OTHERS));
	*owner = view_cut(rest, '/');
	return owner->len > 0 && rest->len > 0;
}

bool others_is_in_namespace(struct view name)
{
	struct view owner, rest;

	return split(name, &owner, &rest);
}

/* Returns the host of a mailbox's owner, and strips the namespace prefix from `name`.  If there is no such user, the
 * mailbox is taken to be the user's own. */
static struct imap_host *host_of(struct imap_session *s, struct view *name)
{
	struct imap_host *host = NULL;
	struct view owner, rest;

	if (others_are_there(s) && split(*name, &owner, &rest))
		host = s->own->visit(s->own, owner);
	if (!host)
		return s->own;
	*name = rest;
	return host;
}

/* Collects the mailbox names that the command operates on, and returns their number.  Subscriptions are omitted: they
 * always belong to the user's own account. */
static unsigned find_names(struct imap_command *c, struct view *names[2])
{
	names[1] = &c->rename.to;
	switch (c->family) {
	case IMAP_SELECT:
		names[0] = &c->select.mailbox;
		return 1;
	case IMAP_CREATE:
		names[0] = &c->create.mailbox;
		return 1;
	case IMAP_MAILBOX:
		names[0] = &c->mailbox;
		return view_equal(c->name, VIEW("DELETE")) || view_equal(c->name, VIEW("GETQUOTAROOT"));
	case IMAP_RENAME:
		names[0] = &c->rename.from;
		return 2;
	case IMAP_STATUS:
		names[0] = &c->status.mailbox;
		return 1;
	case IMAP_APPEND:
		names[0] = &c->append.mailbox;
		return 1;
	case IMAP_METADATA:
		names[0] = &c->metadata.mailbox;
		return 1;
	case IMAP_ACL:
		names[0] = &c->acl.mailbox;
		return 1;
	case IMAP_COPY:
		names[0] = &c->copy.mailbox;
		return 1;
	default:
		return 0;
	}
}

/* Choosing the host. ----------------------------------------------------------------------------------------------- */

/* True for commands that apply to the user's own account, whichever mailbox is selected. */
static bool is_for_own(const struct imap_command *c)
{
	static const char *const names[] = { "NAMESPACE", "SUBSCRIBE", "UNSUBSCRIBE", "NOTIFY",  "LIST",
					     "LSUB",      "XLIST",     "GETQUOTA",    "SETQUOTA" };

	for (size_t i = 0; i < sizeof(names) / sizeof(*names); i++)
		if (view_equal(c->name, view_str(names[i])))
			return true;
	return c->family == IMAP_URLAUTH;
}

static void enter(struct imap_session *s, struct imap_host *host)
{
	s->host = host;
	if (!host->guest || host == s->rights.host)
		return;
	rights_finish(&s->rights); /* they were for another account */
	s->rights.host = host;
}

static struct imap_host *selected(const struct imap_session *s)
{
	return s->state == STATE_SELECTED && s->selected ? s->selected : s->own;
}

struct imap_host *others_leave(struct imap_session *s)
{
	struct imap_host *before = s->host;

	if (s->own)
		s->host = s->own;
	return before;
}

void others_enter_selected(struct imap_session *s)
{
	if (s->own)
		enter(s, selected(s));
}

void others_enter_target(struct imap_session *s)
{
	enter(s, s->target);
}

static bool refuse(struct imap_session *s, const char *text)
{
	(void)session_no(s, text);
	return false;
}

/* Finds the host of the mailboxes that the command names; NULL if it names none.  False: their owners differ. */
static bool find_host(struct imap_session *s, struct imap_host **out)
{
	struct view *names[2];
	unsigned n = find_names(&s->command, names);

	*out = NULL;
	for (unsigned i = 0; i < n; i++) {
		struct imap_host *host = host_of(s, names[i]);

		if (*out && host != *out)
			return refuse(s, "[CANNOT] The mailboxes belong to different users");
		*out = host;
	}
	return true;
}

bool others_enter(struct imap_session *s)
{
	const struct imap_command *c = &s->command;
	struct imap_host *host;

	if (s->entered || !others_are_there(s))
		return true;
	s->entered = true;
	if (!find_host(s, &host))
		return false;
	if (host && host != s->own)
		s->command.denormalized = VIEW_NONE;
	if (c->family == IMAP_COPY && host != selected(s)) {
		s->target = host;
		host = NULL;
	}
	if (c->family == IMAP_APPEND && c->append.replaced.n > 0 && host != selected(s))
		return refuse(s, "[CANNOT] The mailboxes belong to different users");
	if (host)
		enter(s, host);
	else
		enter(s, is_for_own(c) ? s->own : selected(s));
	return true;
}

/* Lists. ----------------------------------------------------------------------------------------------------------- */

struct listing {
	struct imap_session *session;
	struct acl_others *at;
	unsigned n, room;
	enum fail fail;
	struct failure *why;
};

static void list_one(void *ctx, struct view user)
{
	struct listing *l = ctx;
	struct imap_session *s = l->session;
	struct imap_host *host = s->own->visit(s->own, user);
	struct home *home;
	enum fail f = host ? host->look(host, l->why) : FAIL_NOTFOUND;

	if (f == FAIL_NONE)
		f = acl_account_view(host->home(host), host->source(host), host->guest, ACL_LOOKUP, NULL, &home,
				     l->why);
	if (f == FAIL_AGAIN)
		l->fail = f; /* continue, to request the other accounts too */
	if (f != FAIL_NONE)
		return; /* an unreadable account is omitted */
	ARRAY_RESERVE(l->at, l->n, l->room, 8);
	l->at[l->n++] = (struct acl_others){ home, host->prefix, host->guest->is_member };
}

enum fail others_listed(struct imap_session *s, struct home **home, struct failure *why)
{
	struct listing l = { .session = s, .fail = FAIL_NONE, .why = why };
	struct home *all = NULL;

	if (!others_are_there(s) || s->host != s->own)
		return FAIL_NONE;
	if (!s->own->sharers(s->own, list_one, &l)) {
		s->own->source(s->own)->n_missing = 0; /* no object needs to be read */
		s->waiting = 1;
		l.fail = FAIL_AGAIN;
	}
	if (l.fail == FAIL_NONE)
		all = l.n > 0 ? acl_add_shared_mailboxes(*home, l.at, l.n) : home_ref(*home);
	home_unref(home);
	*home = all;
	for (unsigned i = 0; i < l.n; i++)
		home_unref(&l.at[i].home);
	mem_free(l.at);
	return l.fail;
}

bool others_may_read(struct imap_session *s, const struct mailbox_info *info)
{
	struct view name = info->name;
	struct imap_host *host = host_of(s, &name);

	if (host == s->own)
		return true;
	return host->home(host) && acl_rights(host->home(host), &info->id, host->guest) & ACL_READ;
}
