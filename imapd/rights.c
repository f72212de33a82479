#include "imapd/rights.h"

#include <assert.h>

#include "imapd/shared_namespace.h"

#include "lib/base/banned.h"

#define ANY_RIGHT (ACL_LOOKUP | ACL_READ | ACL_INSERT | ACL_CREATE | ACL_DELETE | ACL_ADMINISTER) /* RFC 4314 4 */

/* The empty INBOX that a guest sees if the real INBOX is not shared. */
static const struct guid empty_inbox = { { 'n', 'o', ' ', 'i', 'n', 'b', 'o', 'x' } };

/* The rights that each command and its UID form need.  A guest cannot use commands that are not listed. */
static const struct need {
	const char *command;
	unsigned named;    /* all required on the mailbox that the command names */
	unsigned selected; /* on the selected mailbox */
	unsigned above;    /* on the nearest existing ancestor of the new name */
} needs[] = {
	{ "CAPABILITY", 0, 0, 0 },
	{ "NOOP", 0, 0, 0 },
	{ "LOGOUT", 0, 0, 0 },
	{ "ID", 0, 0, 0 },
	{ "AUTHENTICATE", 0, 0, 0 }, /* the command that began the session */
	{ "LOGIN", 0, 0, 0 },
	{ "ENABLE", 0, 0, 0 },
	{ "COMPRESS", 0, 0, 0 },
	{ "SELECT", ACL_READ, 0, 0 },
	{ "EXAMINE", ACL_READ, 0, 0 },
	{ "CREATE", 0, 0, ACL_CREATE },
	{ "DELETE", ACL_DELETE, 0, 0 },
	{ "RENAME", ACL_DELETE, 0, ACL_CREATE },
	{ "SUBSCRIBE", ACL_LOOKUP, 0, 0 },
	{ "UNSUBSCRIBE", 0, 0, 0 },
	{ "LIST", 0, 0, 0 }, /* rights_listed */
	{ "LSUB", 0, 0, 0 },
	{ "XLIST", 0, 0, 0 },
	{ "NAMESPACE", 0, 0, 0 },
	{ "STATUS", ACL_READ, 0, 0 },
	{ "APPEND", ACL_INSERT, 0, 0 },
	{ "URLFETCH", 0, 0, 0 }, /* in the guest's own name */
	{ "NOTIFY", 0, 0, 0 },
	{ "IDLE", 0, 0, 0 },
	{ "CHECK", 0, 0, 0 },
	{ "CLOSE", 0, 0, 0 }, /* expunges only with "e" */
	{ "UNSELECT", 0, 0, 0 },
	{ "EXPUNGE", 0, ACL_EXPUNGE, 0 },
	{ "SEARCH", 0, ACL_READ, 0 },
	{ "SORT", 0, ACL_READ, 0 },
	{ "THREAD", 0, ACL_READ, 0 },
	{ "FETCH", 0, ACL_READ, 0 },
	{ "STORE", 0, ACL_READ, 0 }, /* rights for each flag: imapd/store.c */
	{ "COPY", ACL_INSERT, ACL_READ, 0 },
	{ "MOVE", ACL_INSERT, ACL_TO_MOVE, 0 },
	{ "REPLACE", ACL_INSERT, ACL_TO_MOVE, 0 },
	{ "UIDBATCHES", 0, ACL_READ, 0 },
	{ "SETACL", ACL_ADMINISTER, 0, 0 },
	{ "DELETEACL", ACL_ADMINISTER, 0, 0 },
	{ "GETACL", ACL_ADMINISTER, 0, 0 },
	{ "LISTRIGHTS", ACL_ADMINISTER, 0, 0 },
	{ "GETQUOTA", 0, 0, 0 }, /* a guest has no quota root */
	{ "GETQUOTAROOT", ACL_READ, 0, 0 },
	{ "SETQUOTA", 0, 0, 0 },
	{ "MYRIGHTS", 0, 0, 0 }, /* a mailbox without any right is invisible */
};

static const struct need *need_of(struct view command)
{
	if (view_starts(command, VIEW("UID ")))
		command = view_from(command, 4);
	for (size_t i = 0; i < sizeof(needs) / sizeof(needs[0]); i++)
		if (view_equal(command, view_str(needs[i].command)))
			return &needs[i];
	return NULL;
}

/* The state. ------------------------------------------------------------------------------------------------------- */

struct home *session_home(const struct imap_session *s)
{
	assert(!s->host->guest || s->rights.view);
	return s->host->guest ? s->rights.view : s->host->home(s->host);
}

void rights_finish(struct rights *r)
{
	home_unref(&r->base);
	home_unref(&r->view);
}

bool rights_are_stale(const struct imap_session *s)
{
	return s->host->guest && s->rights.base != s->host->home(s->host);
}

static enum fail take_in(struct imap_session *s, struct failure *why)
{
	struct home *base = s->host->home(s->host), *view;
	enum fail fail = acl_account_view(base, s->host->source(s->host), s->host->guest, ANY_RIGHT,
					  s->host->prefix.len ? NULL : &empty_inbox, &view, why);

	if (fail != FAIL_NONE)
		return fail;
	rights_finish(&s->rights);
	s->rights.base = home_ref(base);
	s->rights.view = view;
	return FAIL_NONE;
}

enum fail rights_listed(struct imap_session *s, struct home **out, struct failure *why)
{
	if (s->host->guest)
		return acl_account_view(s->rights.base, s->host->source(s->host), s->host->guest, ACL_LOOKUP,
					&empty_inbox, out, why);
	*out = home_ref(session_home(s));
	return others_listed(s, out, why);
}

/* Rights. ---------------------------------------------------------------------------------------------------------- */

unsigned rights_on(const struct imap_session *s, const struct guid *mailbox)
{
	if (!s->host->guest)
		return ACL_ALL;
	if (guid_equal(mailbox, &empty_inbox))
		return ACL_LOOKUP | ACL_READ;
	return acl_rights(s->rights.base, mailbox, s->host->guest);
}

static bool names(const struct imap_flags *flags, struct view keyword)
{
	for (unsigned i = 0; flags && i < flags->n_keywords; i++)
		if (view_equal_nocase(flags->keywords[i], keyword))
			return true;
	return false;
}

void rights_op_take(struct op *op, unsigned flags, struct view keywords, const struct imap_flags *but)
{
	op->flag_mode = FLAGS_REMOVE;
	op->flags = flags;
	op->keywords = arena_alloc(&op->arena, (keywords.len / 2 + 1) * sizeof(*op->keywords));
	while (keywords.len) {
		struct view keyword = view_cut(&keywords, ' ');

		if (!names(but, keyword))
			op->keywords[op->n_keywords++] = arena_copy(&op->arena, keyword);
	}
}

/* Commands. -------------------------------------------------------------------------------------------------------- */

static struct view named_mailbox(const struct imap_command *c)
{
	switch (c->family) {
	case IMAP_SELECT:
		return c->select.mailbox;
	case IMAP_MAILBOX:
		return c->mailbox;
	case IMAP_RENAME:
		return c->rename.from;
	case IMAP_STATUS:
		return c->status.mailbox;
	case IMAP_APPEND:
		return c->append.mailbox;
	case IMAP_COPY:
		return c->copy.mailbox;
	case IMAP_ACL:
		return c->acl.mailbox;
	default:
		return VIEW_NONE;
	}
}

static enum run refuse(struct imap_session *s)
{
	return session_no(s, "[NOPERM] Permission denied; ask the mailbox owner for the required rights");
}

/* Checks the rights on the mailbox that the command names.  A mailbox that the guest cannot see does not exist. */
static enum fail check_named(struct imap_session *s, unsigned rights, bool *may, struct failure *why)
{
	struct mailbox *mailbox;
	enum fail fail = home_find(s->rights.view, s->host->source(s->host), named_mailbox(&s->command), &mailbox, why);

	if (fail == FAIL_NONE)
		*may = (rights_on(s, &mailbox_info(mailbox)->id) & rights) == rights;
	return fail;
}

/* Checks the rights on the nearest existing ancestor of a new name, even if the guest cannot see it.  Renaming INBOX is
 * refused, since that would move its messages away. */
static enum fail check_above(struct imap_session *s, unsigned rights, bool *may, struct failure *why)
{
	const struct imap_command *c = &s->command;
	struct view name = c->family == IMAP_RENAME ? c->rename.to : c->create.mailbox;
	unsigned has = 0;
	enum fail fail = FAIL_NONE;

	if (c->family != IMAP_RENAME || !view_equal_nocase(c->rename.from, VIEW("INBOX")))
		fail = acl_rights_above(s->rights.base, s->host->source(s->host), name, s->host->guest, &has, why);
	*may = acl_has(has, rights);
	return fail;
}

static enum run check(struct imap_session *s, bool *refused, struct buf *out)
{
	const struct need *need = need_of(s->command.name);
	enum fail fail = FAIL_NONE;
	struct failure why;
	bool may = need != NULL;

	if (may && need->selected)
		may = (rights_on(s, &s->mailbox) & need->selected) == need->selected;
	if (may && need->named && !s->target)
		fail = check_named(s, need->named, &may, &why);
	if (fail == FAIL_NONE && may && need->above)
		fail = check_above(s, need->above, &may, &why);
	if (fail == FAIL_AGAIN)
		return RUN_WARM;
	*refused = fail != FAIL_NONE || !may;
	s->rights.checked = !*refused;
	if (*refused && s->command.family == IMAP_SELECT)
		session_leave(s, out);
	if (fail != FAIL_NONE && (s->command.family == IMAP_APPEND || s->command.family == IMAP_COPY))
		return session_fail_target(s, fail, &why);
	if (fail != FAIL_NONE)
		return session_fail(s, fail, &why);
	return *refused ? refuse(s) : RUN_DONE;
}

/* Refuses the command because the mailbox's owner no longer exists, or the account is not on this node. */
static enum run lose(struct imap_session *s, bool *refused, struct buf *out)
{
	*refused = true;
	if (s->selected == s->host)
		session_bye(s, out, "The selected mailbox is no longer shared with you");
	return s->stage == STAGE_NEWS ? RUN_DONE : session_no(s, "[NONEXISTENT] There is no such mailbox");
}

enum run rights_look(struct imap_session *s, bool *refused, struct buf *out)
{
	struct failure why;
	enum fail fail;

	*refused = false;
	if (!s->host->guest)
		return RUN_DONE;
	if (s->host->look && (fail = s->host->look(s->host, &why)) != FAIL_NONE)
		return fail == FAIL_AGAIN ? RUN_WARM : lose(s, refused, out);
	if (rights_are_stale(s) && take_in(s, &why) != FAIL_NONE)
		return RUN_WARM;
	if (s->stage == STAGE_NEWS || s->rights.checked ||
	    s->host == s->target) /* imapd/copy_shared.c checks the target itself */
		return RUN_DONE;
	return check(s, refused, out);
}
