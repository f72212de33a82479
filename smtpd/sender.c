#include "smtpd/sender.h"

#include "lib/base/domain.h"
#include "mime/field.h"
#include "smtpd/authors.h"
#include "smtpd/complete.h"
#include "smtpd/originator.h"
#include "smtpd/reply.h"

#include "lib/base/banned.h"

static enum fail ask_host(struct smtp_session *s, struct view address, struct smtp_sender *who, struct failure *why)
{
	*who = (struct smtp_sender){ .login = s->user ? view_str(s->user) : VIEW_NONE,
				     .address = address,
				     .arena = &s->mail.arena };
	return s->host->sender(s->host, who, why);
}

static const char *refuse(struct smtp_session *s, struct view address, enum fail f, const struct failure *why)
{
	if (f == FAIL_NOTFOUND)
		return "530 5.7.0 Authentication required";
	(void)smtp_transaction_id(s);
	smtp_log(s, LOG_INFO, "smtp-sender-refused", "from", address);
	return f == FAIL_REFUSED ? smtp_reply_in_words(&s->mail.arena, "553 5.7.1 ", why->text) : smtp_reply_of(f);
}

/* Notes in the delivery who sends, if the address is permitted. */
static const char *check_address(struct smtp_session *s, struct view address)
{
	struct smtp_sender who;
	struct failure why;
	const enum fail f = ask_host(s, address, &who, &why);

	if (f != FAIL_NONE)
		return refuse(s, address, f, &why);
	s->mail.delivery.user = s->mail.delivery.account = who.user;
	s->mail.delivery.user_address = who.user_address.len ? who.user_address : who.user;
	s->mail.delivery.by_device = !s->user;
	return NULL;
}

static enum originator_right right_to(void *session, struct view address)
{
	struct smtp_sender who;
	struct failure why;

	if (ask_host(session, address, &who, &why) == FAIL_NONE)
		return ORIGINATOR_PERMITTED;
	return who.is_local ? ORIGINATOR_FORBIDDEN_LOCAL : ORIGINATOR_FORBIDDEN_REMOTE;
}

/* Machine addresses. ----------------------------------------------------------------------------------------------- */

struct view smtp_sender_own_address(struct smtp_session *s)
{
	struct smtp_sender who;
	struct failure why;

	if (s->mail.delivery.reverse_path.len > 0)
		return s->mail.delivery.reverse_path;
	return ask_host(s, VIEW_NONE, &who, &why) == FAIL_NONE ? who.own_address : VIEW_NONE;
}

static struct view domain_of(struct view address)
{
	return view_from(address, originator_local_part(address).len + 1);
}

static bool names_machine(const struct smtp_session *s, struct view name, struct view own_domain)
{
	return originator_host_is_private(name) || (name.len > own_domain.len && domain_is_within(name, own_domain)) ||
	       view_equal_nocase(name, view_str(s->client));
}

static struct view complete_address(void *session, struct view address)
{
	struct smtp_session *s = session;
	struct view own, full;
	struct buf text;

	if (address.len == 0 || right_to(s, address) != ORIGINATOR_FORBIDDEN_REMOTE)
		return address;
	own = smtp_sender_own_address(s);
	if (own.len == 0 || !names_machine(s, domain_of(address), domain_of(own)))
		return address;
	buf_init(&text, SIZE_MAX);
	buf_printf(&text, "%.*s@%.*s", VIEW_FMT(originator_local_part(address)), VIEW_FMT(domain_of(own)));
	full = arena_copy(&s->mail.arena, buf_view(&text));
	buf_finish(&text);
	return full.len + strlen("<>") <= SMTP_PATH_MAX && right_to(s, full) == ORIGINATOR_PERMITTED ? full : own;
}

const char *smtp_sender_check_path(struct smtp_session *s, struct view *path)
{
	*path = complete_address(s, *path);
	return check_address(s, *path);
}

/* The header. ------------------------------------------------------------------------------------------------------ */

static struct view header_of(const struct smtp_session *s)
{
	return smtp_complete_header(buf_view(&s->mail.body.octets));
}

/* Replaces the message with `edited`, unless that is empty.  Frees `edited`. */
static const char *replace_message(struct smtp_session *s, struct buf *edited)
{
	const bool fits = buf_fits(edited);

	if (fits && edited->len > 0)
		smtp_body_replace(&s->mail.body, edited);
	buf_finish(edited);
	return fits ? smtp_message_fault(s) : "552 5.3.4 the message is too large";
}

static const char *quote_author_names(struct smtp_session *s)
{
	struct buf quoted;

	buf_init(&quoted, MESSAGE_LEN_MAX);
	return smtp_authors_quote_names(header_of(s), &quoted) ? replace_message(s, &quoted) : NULL;
}

static const char *rewrite_originators(struct smtp_session *s)
{
	const struct originator_policy policy = { smtp_sender_own_address(s), complete_address, right_to, s,
						  &s->mail.arena };
	struct view forbidden;
	struct failure why;
	struct buf edited;
	enum fail f;

	buf_init(&edited, MESSAGE_LEN_MAX);
	f = originator_rewrite(&policy, header_of(s), &edited, &forbidden, &why);
	if (f == FAIL_REFUSED)
		return check_address(s, forbidden);
	return f == FAIL_NONE ? replace_message(s, &edited)
			      : smtp_reply_in_words(&s->mail.arena, "554 5.6.0 ", why.text);
}

static const char *check_authors(struct smtp_session *s)
{
	struct smtp_authors authors;
	const char *fault = NULL;

	if (!smtp_authors_read(header_of(s), &s->mail.arena, &authors))
		return "554 5.6.0 the From header field has no valid address; use the form Name <name@example.org>";
	for (size_t i = 0; i < authors.n && !fault; i++)
		fault = check_address(s, authors.at[i]);
	return fault;
}

const char *smtp_sender_check_header(struct smtp_session *s)
{
	const char *fault = rewrite_originators(s);

	if (!fault)
		fault = check_authors(s);
	return fault ? fault : quote_author_names(s);
}
