#include "groupware/schedule_mail.h"

#include "ical/fields.h"
#include "lib/base/domain.h"
#include "lib/base/log.h"
#include "lib/base/printable.h"
#include "mailbox/table.h"
#include "mailbox/users/full_name.h"
#include "mailbox/users/passed_on.h"
#include "mailbox/users/suspension.h"
#include "queue/entry.h"
#include "queue/notice_header.h"

#include "lib/base/banned.h"

#define SHOWN_MAX 100u /* bytes of an address in a notice */

/* RFC 6638 3.2.9 */
#define STATUS_INVALID_ADDRESS "3.7"
#define STATUS_REFUSED         "5.3"

/* Recipients. ------------------------------------------------------------------------------------------------------ */

/* iCloud's organizers have local parts that are longer than ours may be. */
static bool is_mailable(struct view address)
{
	struct view domain = address;
	const struct view local = view_cut(&domain, '@');

	for (size_t i = 0; i < local.len; i++)
		if (local.at[i] <= ' ' || local.at[i] == 0x7f || strchr("\"(),:;<>[\\]", local.at[i]))
			return false;
	return local.len > 0 && address.len <= SMTP_PATH_MAX - 2 && view_is_utf8(local) && domain_is_valid(domain);
}

/* Returns since when the version names the address, in Unix time; INT64_MAX if it does not. */
static int64_t named_since(const struct version *v, struct view address, struct arena *arena)
{
	const struct ical_fields all = ical_fields_of(v->resource.root, arena);
	int64_t since = INT64_MAX;

	for (const struct ical_field *f = all.at; f < all.at + all.n; f++) {
		const struct ical_line *l = f->pieces->line;
		const bool names =
			l ? ical_is_any(l->name, "ORGANIZER ATTENDEE") && ical_who(ical_address(l)) == ical_who(address)
			  : f->kind == FIELD_EXCEPTION && itip_find_attendee(f->pieces->component, ical_who(address));
		const uint64_t key =
			f->key + (f->kind == FIELD_ATTENDEE); /* FIELD_INVITED, which answers do not change */
		const int64_t time = version_stamp_time(version_field_stamp(v, key));

		if (names && time < since)
			since = time;
	}
	return since;
}

/* True if the meeting means a renamed or removed user by an address that leads to somebody else now. */
static bool means_predecessor(const struct directory *d, const struct version *v, struct view address,
			      struct arena *arena)
{
	const int64_t passed_on_s = address_passed_on_at(d, address, arena);

	return passed_on_s > 0 && named_since(v, address, arena) < passed_on_s;
}

static void skip_successors(struct groupware_account *a, const struct version *before, struct itip_message *m,
			    struct arena *arena)
{
	size_t n = 0;

	for (size_t i = 0; i < m->n_to; i++)
		if (before && means_predecessor(a->directory, before, m->to[i], arena))
			log_say(LOG_WARN, "invitation-withheld", "user", arena_str(arena, a->owner), "to",
				arena_str(arena, m->to[i]), "meaning",
				"the meeting means the user who had this address before", NULL);
		else
			m->to[n++] = m->to[i];
	m->n_to = n;
}

/* One mail. -------------------------------------------------------------------------------------------------------- */

static struct guid seed_of(const struct itip_message *m, uint64_t stamp, struct view body)
{
	struct guid seed;
	struct buf all;

	buf_init(&all, SIZE_MAX);
	buf_printf(&all, "%llx %.*s\n", (unsigned long long)stamp, VIEW_FMT(m->from));
	for (size_t i = 0; i < m->n_to; i++)
		buf_printf(&all, "%.*s\n", VIEW_FMT(m->to[i]));
	buf_put(&all, body);
	seed = guid_of_text(buf_view(&all));
	buf_finish(&all);
	return seed;
}

/* Fills in the text and the id. */
static void write_mail(struct groupware_account *a, const struct itip_message *m, uint64_t stamp, struct arena *arena,
		       struct prepared_mail *mail)
{
	struct notice_header header = {
		.from = m->from,
		.from_phrase = directory_full_name(a->directory, a->owner),
		.to = m->to[0],
		.also_to = m->to + 1,
		.n_also_to = m->n_to - 1,
		.date_s = mail->is_from_any_node ? version_stamp_time(stamp) : clock_unix_s(a->host->clock),
		.domain = view_from(m->from, view_find(m->from, 0, '@') + 1),
		.origin = m->kind == ITIP_REPLY && a->user.len == 0 ? NOTICE_REPLIED : NOTICE_MANUAL,
		.content_type = VIEW(ITIP_MAIL_TYPE),
	};
	struct buf body, text;

	buf_init(&body, SIZE_MAX);
	buf_init(&text, SIZE_MAX);
	header.subject = itip_put_mail(m, arena, &body);
	header.id = seed_of(m, stamp, buf_view(&body));
	guid_put(&text, &header.id);
	mail->id = arena_copy(arena, buf_view(&text));
	buf_clear(&text);
	if (a->is_guest && !mail->is_from_any_node) /* who may change the calendar, but not pass for its owner */
		buf_printf(&text, "Sender: <%.*s>\r\n", VIEW_FMT(directory_address(a->directory, a->user)));
	notice_header_put(&header, &text);
	buf_put(&text, buf_view(&body));
	mail->text = arena_copy(arena, buf_view(&text));
	buf_finish(&text);
	buf_finish(&body);
}

/* (M6) A successor changes and cancels the meetings of a user who has left. */
static enum fail check_sender(const struct groupware_account *a, struct view from, struct failure *why)
{
	struct directory_user owner;

	if (!a->host->prepare_mail)
		return fail_with(why, FAIL_LATER, "invitations can be sent only while the node is running");
	if (directory_user(a->directory, a->owner, &owner) && user_is_suspended(owner.record) &&
	    !user_has_left(owner.record))
		return fail_with(why, FAIL_REFUSED, "%.*s is suspended, and cannot send invitations or replies",
				 VIEW_FMT(owner.address));
	return is_mailable(from) ? FAIL_NONE
				 : fail_with(why, FAIL_REFUSED, "%.*s is no valid sender address",
					     VIEW_FMT(view_head(from, SHOWN_MAX)));
}

static enum fail queue_mail(const struct mailing *s, const struct itip_message *m, struct failure *why)
{
	struct groupware_account *a = s->account;
	struct prepared_mail mail = { a->owner,   m->from, m->to, m->n_to, .is_from_any_node = s->is_from_any_node,
				      .op = s->op };
	struct record *queued = NULL;
	enum fail f = check_sender(a, m->from, why);

	if (f != FAIL_NONE)
		return f;
	write_mail(a, m, s->stamp, s->arena, &mail);
	f = home_read_record(a->home, a->source, view_str(queue_table_of(mail.id).s), mail.id, &queued, why);
	record_unref(&queued);
	return f == FAIL_NOTFOUND ? a->host->prepare_mail(a->host, &mail, why) : f;
}

/* Those who are not reached. --------------------------------------------------------------------------------------- */

static void note_unsent(const struct mailing *s, struct view to, const char *status, const char *cause,
			struct buf *unsent)
{
	if (s->after)
		itip_set_status(s->after, to, status, s->arena);
	buf_puts(unsent, "    ");
	printable_put(unsent, to.len > 0 ? view_head(to, SHOWN_MAX) : VIEW("all guests"));
	buf_printf(unsent, ": %s\r\n", cause);
}

/* Returns why no mail can reach the address; or NULL.  A limited node does not know all addresses. */
static const char *why_unreachable(const struct mailing *s, const struct itip_message *m, struct view to)
{
	const struct groupware_account *a = s->account;
	struct directory_targets targets;

	if (!is_mailable(to))
		return "this is no valid mail address";
	if (m->kind == ITIP_REPLY || directory_is_limited(a->directory, identity_id(a->host->identity)) ||
	    directory_resolve(a->directory, to, s->arena, &targets, NULL) != FAIL_NOTFOUND)
		return NULL;
	return "nobody here has this address";
}

/* Somebody who was never reached need not be told of a cancellation. */
static void skip_unreachable(const struct mailing *s, struct itip_message *m, struct buf *unsent)
{
	size_t n = 0;

	for (size_t i = 0; i < m->n_to; i++) {
		const char *cause = why_unreachable(s, m, m->to[i]);

		if (!cause)
			m->to[n++] = m->to[i];
		else if (m->kind != ITIP_CANCELLATION && s->after)
			note_unsent(s, m->to[i], STATUS_INVALID_ADDRESS, cause, unsent);
	}
	m->n_to = n;
}

static enum fail add_message(const struct mailing *s, struct itip_message *m, struct buf *unsent, struct failure *why)
{
	struct failure cause;
	enum fail f;

	skip_successors(s->account, s->before, m, s->arena);
	skip_unreachable(s, m, unsent);
	f = m->n_to > 0 ? queue_mail(s, m, &cause) : FAIL_NONE;
	if (f != FAIL_REFUSED || (s->account->user.len == 0 && !s->is_from_any_node))
		return f == FAIL_NONE ? f : fail_with(why, f, "%s", cause.text);
	for (size_t i = 0; i < m->n_to; i++)
		note_unsent(s, m->to[i], STATUS_REFUSED, cause.text, unsent);
	return FAIL_NONE;
}

enum fail schedule_add_mail(struct mailing *s, const struct itip_outcome *outcome, struct failure *why)
{
	struct ical_component *about = s->after ? s->after : s->before ? s->before->resource.root : NULL;
	enum fail f = FAIL_NONE;
	struct buf unsent;
	size_t head;

	buf_init(&unsent, SIZE_MAX);
	buf_printf(&unsent, "%.*s\n", VIEW_FMT(about ? ical_title(about, s->arena) : VIEW("")));
	head = unsent.len;
	if (outcome->refusal)
		note_unsent(s, VIEW(""), STATUS_REFUSED, outcome->refusal, &unsent);
	for (struct itip_message *m = outcome->messages; m && f == FAIL_NONE; m = m->next)
		f = add_message(s, m, &unsent, why);
	s->unsent = unsent.len > head ? arena_copy(&s->account->arena, buf_view(&unsent)) : VIEW_NONE;
	buf_finish(&unsent);
	return f;
}

/* The first line of `unsent` is the event's title. */
void schedule_report_unsent(struct groupware_account *a, struct view unsent)
{
	const struct view to = directory_address(a->directory, a->user.len > 0 ? a->user : a->owner);
	const struct view title = view_cut(&unsent, '\n');
	struct notice_header header = { .from_name = "Mail system",
					.to = to,
					.date_s = clock_unix_s(a->host->clock),
					.domain = view_from(to, view_find(to, 0, '@') + 1) };
	struct buf subject, mail;
	struct failure why;

	buf_init(&subject, SIZE_MAX);
	buf_init(&mail, SIZE_MAX);
	buf_printf(&subject, "Not sent: %.*s", VIEW_FMT(title));
	header.subject = buf_view(&subject);
	a->host->rng->fill(a->host->rng, &header.id, sizeof(header.id));
	notice_header_put(&header, &mail);
	buf_printf(&mail,
		   "Your change of \"%.*s\" is saved,\r\nbut these people were not told:\r\n\r\n%.*s\r\n"
		   "If the event is still in your calendar, correct the cause and save it again.\r\n",
		   VIEW_FMT(title), VIEW_FMT(unsent));
	if (a->host->send_notice(a->host, to, buf_view(&mail), &header.id, &why) != FAIL_NONE)
		log_say(LOG_WARN, "invitation-unsent", "user", arena_str(&a->arena, a->owner), "error", why.text,
			"meaning", "a guest was not told of a change, and the user could not be told that", NULL);
	buf_finish(&mail);
	buf_finish(&subject);
}
