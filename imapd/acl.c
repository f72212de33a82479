/* imapd/acl.c - GETACL, SETACL, DELETEACL, MYRIGHTS, LISTRIGHTS (RFC 4314 3).  Only users can hold rights: there are no
 * groups, no "anyone" and no negative rights.  The owner always has all rights. */
#include "imapd/commands.h"
#include "imapd/tokens.h"
#include "imapd/wire.h"

#include "lib/base/banned.h"

/* Parsing. --------------------------------------------------------------------------------------------------------- */

static void identifier(struct imap_parser *p, struct imap_acl *a)
{
	imap_space(p);
	a->who = imap_astring(p, "a user");
	if (a->who.len == 0)
		imap_fail(p, FAIL_REFUSED, "Empty user name");
}

enum fail imap_parse_getacl(struct imap_parser *p)
{
	p->command->family = IMAP_ACL;
	imap_space(p);
	p->command->acl.mailbox = imap_mailbox(p);
	return p->failed;
}

enum fail imap_parse_deleteacl(struct imap_parser *p)
{
	(void)imap_parse_getacl(p);
	identifier(p, &p->command->acl);
	return p->failed;
}

enum fail imap_parse_setacl(struct imap_parser *p)
{
	struct imap_acl *a = &p->command->acl;
	struct view rights;

	(void)imap_parse_deleteacl(p);
	imap_space(p);
	rights = imap_astring(p, "rights");
	a->mode = view_starts(rights, VIEW("+"))   ? FLAGS_ADD
		  : view_starts(rights, VIEW("-")) ? FLAGS_REMOVE
						   : FLAGS_REPLACE;
	if (!acl_read_rights(view_from(rights, a->mode != FLAGS_REPLACE), &a->rights))
		imap_fail(p, FAIL_REFUSED, "Unknown ACL right");
	return p->failed;
}

/* Running. --------------------------------------------------------------------------------------------------------- */

static enum fail find(struct imap_session *s, const struct mailbox_info **out, struct failure *why)
{
	struct mailbox *mailbox;
	enum fail fail = home_find(session_home(s), s->host->source(s->host), s->command.acl.mailbox, &mailbox, why);

	if (fail == FAIL_NONE)
		*out = mailbox_info(mailbox);
	return fail;
}

/* Looks up the user that the client named.  out->name is in the command's arena.  False: no such user. */
static bool find_user(struct imap_session *s, struct view text, struct acl_person *out)
{
	struct buf name;
	bool found;

	buf_init(&name, USER_NAME_MAX);
	*out = (struct acl_person){ 0 };
	found = s->host->person(s->host, text, &name, &out->created);
	out->name = arena_copy(&s->command.arena, buf_view(&name));
	buf_finish(&name);
	return found;
}

/* Returns the identifier that clients have for the user with this name in the directory. */
static struct view address_of(struct imap_session *s, struct view name)
{
	struct buf address;

	if (!s->host->put_address)
		return name;
	buf_init(&address, USER_NAME_MAX);
	s->host->put_address(s->host, name, &address);
	name = arena_copy(&s->command.arena, buf_view(&address));
	buf_finish(&address);
	return name;
}

static struct view owner_of(const struct imap_session *s)
{
	return s->host->owner.len > 0 ? s->host->owner : view_str(s->user);
}

static bool is_owner(const struct imap_session *s, const struct acl_person *user)
{
	return view_equal(user->name, owner_of(s));
}

static void put_string(struct buf *out, struct view text)
{
	bool plain = view_is_ascii(text);

	for (size_t i = 0; i < text.len; i++)
		plain = plain && text.at[i] != '"' && text.at[i] != '\\' && text.at[i] >= ' ';
	if (plain)
		buf_putc(out, '"');
	else
		wire_put_literal(out, text.len, false);
	buf_put(out, text);
	if (plain)
		buf_putc(out, '"');
}

static void put_begin(struct imap_session *s, struct buf *out, const char *response, struct view mailbox)
{
	buf_puts(out, response);
	session_put_name(s, out, mailbox);
	buf_putc(out, ' ');
}

enum run imap_run_getacl(struct imap_session *s, struct buf *out)
{
	const struct home *home = s->host->home(s->host);
	const struct mailbox_info *info;
	struct acl_person user;
	struct acl_grant grant;
	struct failure why;
	enum fail fail = find(s, &info, &why);

	if (fail != FAIL_NONE)
		return session_fail(s, fail, &why);
	put_begin(s, out, "* ACL ", info->name);
	put_string(out, address_of(s, owner_of(s)));
	buf_putc(out, ' ');
	acl_put_rights(out, ACL_ALL);
	for (unsigned at = 0; acl_next(home, &info->id, &at, &grant);) {
		const struct view address = address_of(s, grant.who);

		if (!find_user(s, address, &user) || !view_equal(user.name, grant.who) || grant.since < user.created)
			continue;
		buf_putc(out, ' ');
		put_string(out, address);
		buf_putc(out, ' ');
		acl_put_rights(out, grant.rights);
	}
	buf_puts(out, "\r\n");
	return session_ok(s, "Done");
}

enum run imap_run_myrights(struct imap_session *s, struct buf *out)
{
	const struct mailbox_info *info;
	struct failure why;
	enum fail fail = find(s, &info, &why);

	if (fail != FAIL_NONE)
		return session_fail(s, fail, &why);
	put_begin(s, out, "* MYRIGHTS ", info->name);
	acl_put_rights(out, rights_on(s, &info->id));
	buf_puts(out, "\r\n");
	return session_ok(s, "Done");
}

enum run imap_run_listrights(struct imap_session *s, struct buf *out)
{
	const struct mailbox_info *info;
	struct acl_person user;
	struct failure why;
	enum fail fail = find(s, &info, &why);

	if (fail != FAIL_NONE)
		return session_fail(s, fail, &why);
	if (!find_user(s, s->command.acl.who, &user))
		return session_no(s, "There is no such user");
	put_begin(s, out, "* LISTRIGHTS ", info->name);
	put_string(out, s->command.acl.who);
	buf_putc(out, ' ');
	if (is_owner(s, &user))
		acl_put_rights(out, ACL_ALL);
	else
		buf_puts(out, "\"\" l r s w i p k x t e a c d");
	buf_puts(out, "\r\n");
	return session_ok(s, "Done");
}

/* SETACL and DELETEACL. */
struct changing {
	bool submitted;
};

static unsigned new_rights(const struct imap_acl *a, unsigned rights)
{
	return a->mode == FLAGS_ADD ? rights | a->rights : a->mode == FLAGS_REMOVE ? rights & ~a->rights : a->rights;
}

enum run imap_run_setacl(struct imap_session *s, struct buf *out)
{
	struct changing *w = session_work(s, sizeof(*w), NULL);
	const struct home *home = s->host->home(s->host);
	const struct mailbox_info *info;
	struct acl_person user;
	unsigned had, rights;
	struct failure why;
	struct guid seed;
	enum fail fail;

	(void)out;
	if (w->submitted)
		return s->answered == FAIL_NONE ? session_ok(s, "Done") : RUN_DONE;
	if ((fail = find(s, &info, &why)) != FAIL_NONE)
		return session_fail(s, fail, &why);
	if (!find_user(s, s->command.acl.who, &user))
		return session_no(s, "There is no such user");
	if (is_owner(s, &user))
		return session_no(s, "[CANNOT] The owner of a mailbox always has all rights");
	had = acl_rights(home, &info->id, &user);
	rights = view_equal(s->command.name, VIEW("DELETEACL")) ? 0 : new_rights(&s->command.acl, had);
	if (rights == had)
		return session_ok(s, "Rights unchanged");
	if (acl_is_over_limit(home, rights))
		return session_no(s, "[LIMIT] Too many ACL entries; delete unused entries");
	w->submitted = true;
	s->rng->fill(s->rng, &seed, sizeof(seed));
	return session_submit(s,
			      rights ? acl_op_grant(home, &info->id, &user, rights, clock_unix_s(s->clock))
				     : acl_op_revoke(&info->id, user.name, &seed),
			      NULL);
}
