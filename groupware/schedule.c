/* groupware/schedule.c - turns the scheduling messages of a change into queue entries (schedule.h).
 *
 * The mail about a merge follows from the change and its stamp alone, and so does its queue id.  So nodes that write
 * back the same merge write the same entry. */
#include "groupware/schedule.h"

#include "groupware/edit.h"
#include "ical/fields.h"
#include "lib/base/domain.h"
#include "lib/base/log.h"
#include "mailbox/table.h"
#include "mailbox/users/full_name.h"
#include "mailbox/users/groups.h"
#include "mailbox/users/passed_on.h"
#include "mailbox/users/senders.h"
#include "mailbox/users/shared_mailbox.h"
#include "mailbox/users/suspension.h"
#include "queue/entry.h"
#include "queue/notice_header.h"

#include "lib/base/banned.h"

#define SHOWN_MAX 100u /* bytes of an address in an error */

static bool is_owners(void *account, struct view address)
{
	const struct groupware_account *a = account;

	return address.len > 0 && directory_is_address_of(a->directory, address, a->owner);
}

struct itip_party schedule_party(struct groupware_account *a)
{
	return (struct itip_party){ is_owners, a, .is_room = directory_is_room(a->directory, a->owner) };
}

/* One mail. -------------------------------------------------------------------------------------------------------- */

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

/* An imported event may have a malformed address, and must not become impossible to delete. */
static enum fail check_addresses(struct itip_message *m, bool skips_malformed, struct failure *why)
{
	size_t n = 0;

	for (size_t i = 0; i < m->n_to; i++)
		if (is_mailable(m->to[i]))
			m->to[n++] = m->to[i];
		else if (!skips_malformed && m->kind != ITIP_CANCELLATION)
			return fail_with(why, FAIL_REFUSED, "the %s %.*s has no valid mail address",
					 m->kind == ITIP_REPLY ? "organizer" : "attendee",
					 VIEW_FMT(view_head(m->to[i], SHOWN_MAX)));
	m->n_to = n;
	if (n > 0 && !is_mailable(m->from))
		return fail_with(why, FAIL_REFUSED, "%.*s is no valid sender address",
				 VIEW_FMT(view_head(m->from, SHOWN_MAX)));
	return FAIL_NONE;
}

/* Returns since when the version names the address, in Unix time; INT64_MAX if it does not. */
static int64_t named_since(const struct version *v, struct view address, struct arena *arena)
{
	const struct ical_fields all = ical_fields_of(v->resource.root, arena);
	int64_t since = INT64_MAX;

	for (const struct ical_field *f = all.at; f < all.at + all.n; f++) {
		const struct ical_line *l = f->pieces->line;
		const bool names =
			l ? ical_is_any(l->name, "ORGANIZER ATTENDEE") && view_equal_nocase(ical_address(l), address)
			  : f->kind == FIELD_EXCEPTION && itip_find_attendee(f->pieces->component, address);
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

static enum fail check_owner(const struct groupware_account *a, struct failure *why)
{
	struct directory_user owner;

	if (!a->host->prepare_mail)
		return fail_with(why, FAIL_LATER, "invitations can be sent only while the node is running");
	if (directory_user(a->directory, a->owner, &owner) && user_is_suspended(owner.record))
		return fail_with(why, FAIL_REFUSED, "%.*s is suspended, and cannot send invitations or replies",
				 VIEW_FMT(owner.address));
	return FAIL_NONE;
}

static enum fail add_mail(struct groupware_account *a, const struct schedule_change *change,
			  const struct itip_message *m, struct op *op, struct arena *arena, struct failure *why)
{
	struct prepared_mail mail = {
		a->owner, m->from, m->to, m->n_to, .is_from_any_node = change->is_merged, .op = op
	};
	struct record *queued = NULL;
	enum fail f = check_owner(a, why);

	if (f != FAIL_NONE)
		return f;
	write_mail(a, m, change->stamp, arena, &mail);
	f = home_read_record(a->home, a->source, view_str(queue_table_of(mail.id).s), mail.id, &queued, why);
	record_unref(&queued);
	return f == FAIL_NOTFOUND ? a->host->prepare_mail(a->host, &mail, why) : f;
}

/* The same meeting in another calendar. ---------------------------------------------------------------------------- */

struct twin {
	struct collection *calendar; /* NULL: there is none */
	struct resource resource;
	struct version version;
};

/* Searches all calendars but restored ones, and that named `except`. */
static enum fail find_twin(struct groupware_account *a, struct view except, struct ical_component *meeting,
			   struct arena *arena, struct twin *out, struct failure *why)
{
	const struct ical_component *main = ical_main(meeting);
	struct collection *other = NULL;
	enum fail f;

	*out = (struct twin){ 0 };
	if (!ical_find(main, "ORGANIZER"))
		return FAIL_NONE;
	f = collection_list(a, &other, why);
	for (; f == FAIL_NONE && other; other = other->next) {
		if (!other->is_calendar || view_equal(other->name, except) || !collection_has_originals(other->name))
			continue;
		f = resource_find_uid(other, view_trim(ical_value(main, "UID")), &out->resource, why);
		if (f == FAIL_NONE && !out->resource.is_redacted) {
			out->calendar = other;
			return resource_read(other, &out->resource, arena, &out->version, why);
		}
		f = f == FAIL_NOTFOUND ? FAIL_NONE : f;
	}
	return f;
}

static bool is_unanswered(const struct ical_component *meeting, const struct itip_party *party)
{
	ICAL_EACH_INSTANCE(c, meeting)
		if (itip_is_organizer(c, party) || !ical_is(itip_answer(itip_find_own(c, party)), "NEEDS-ACTION"))
			return false;
	return true;
}

void schedule_remove_delivered(struct collection *c, struct ical_component *stored, struct arena *arena)
{
	const struct itip_party party = schedule_party(c->account);
	struct failure why;
	struct twin twin;
	enum fail f;

	if (c->account->is_guest)
		return;
	f = find_twin(c->account, c->name, stored, arena, &twin, &why);
	if (f == FAIL_NONE && twin.calendar && twin.version.heard.n > 0 &&
	    is_unanswered(twin.version.resource.root, &party))
		f = edit_resource(twin.calendar,
				  &(struct resource_edit){ twin.resource.name, &twin.resource, .is_silent = true },
				  &why);
	if (f != FAIL_NONE)
		log_say(LOG_WARN, "invitation-duplicated", "user", arena_str(arena, c->account->owner), "error",
			why.text, "meaning", "an invitation may be in two of the user's calendars", NULL);
}

/* A meeting in somebody else's calendar. --------------------------------------------------------------------------- */

static bool is_organized_by(const struct groupware_account *a, struct ical_component *meeting, struct view user)
{
	const struct view organizer = meeting ? ical_address(ical_find(ical_main(meeting), "ORGANIZER")) : VIEW_NONE;

	return organizer.len > 0 && directory_is_address_of(a->directory, organizer, user);
}

/* An account that cannot be read here counts as not having it. */
static bool is_in_own_calendar(const struct groupware_account *a, struct ical_component *meeting, struct arena *arena)
{
	struct groupware_account *own = NULL;
	struct failure why;
	struct twin twin;
	const bool is =
		groupware_open(a->host, &(struct groupware_access){ a->user, a->user }, &own, &why) == FAIL_NONE &&
		find_twin(own, VIEW_NONE, meeting, arena, &twin, &why) == FAIL_NONE && twin.calendar;

	groupware_close(&own);
	return is;
}

/* Clients name their own user as the organizer, also in a team's calendar.  But replies reach only the organizer's
 * account, and only the owner's meetings can be changed by all who share the calendar.  Returns a copy of a new meeting
 * that is the owner's; or NULL. */
static struct ical_component *hand_to_owner(struct groupware_account *a, const struct itip_change *plan,
					    struct arena *arena)
{
	struct ical_component *copy;
	struct view organizer;
	struct buf uri;

	if (plan->is_merged || a->user.len == 0 || view_equal(a->user, a->owner) ||
	    !is_organized_by(a, plan->after, a->user) || is_organized_by(a, plan->before, a->user) ||
	    itip_find_own(ical_main(plan->after), &plan->party) ||
	    (!plan->before && is_in_own_calendar(a, plan->after, arena)))
		return NULL;
	buf_init(&uri, SIZE_MAX);
	buf_printf(&uri, "mailto:%.*s", VIEW_FMT(directory_address(a->directory, a->owner)));
	organizer = arena_copy(arena, buf_view(&uri));
	buf_finish(&uri);
	copy = ical_copy(plan->after, arena);
	ICAL_EACH_INSTANCE(c, copy) {
		const struct view user = ical_value(c, "ORGANIZER");

		ical_set_param(ical_set(c, "ORGANIZER", organizer, arena), "SENT-BY", user, arena);
	}
	return copy;
}

/* A change. -------------------------------------------------------------------------------------------------------- */

/* Clients move a meeting to another calendar by storing it there, and then deleting it.  Neither step is news. */
static enum fail plan_messages(struct collection *c, struct itip_change *plan, struct arena *arena, struct failure *why)
{
	struct twin twin = { 0 };
	enum fail f = FAIL_NONE;

	if (!plan->is_merged && !plan->before != !plan->after)
		f = find_twin(c->account, c->name, plan->before ? plan->before : plan->after, arena, &twin, why);
	if (f != FAIL_NONE || (twin.calendar && !plan->after))
		return f;
	if (twin.calendar)
		plan->before = twin.version.resource.root;
	return itip_plan(plan, arena, why);
}

/* A meeting of which nobody has to be told keeps its organizer. */
static enum fail plan_for_owner(struct collection *c, struct itip_change *plan, struct arena *arena,
				struct failure *why)
{
	struct itip_change owners = *plan;
	enum fail f;

	owners.after = hand_to_owner(c->account, plan, arena);
	if (!owners.after)
		return plan_messages(c, plan, arena, why);
	f = plan_messages(c, &owners, arena, why);
	owners.is_edited = true;
	if (owners.messages || is_organized_by(c->account, plan->before, c->account->owner))
		*plan = owners;
	return f;
}

enum fail schedule_add_messages(struct collection *c, struct schedule_change *change, struct op *op,
				struct arena *arena, struct failure *why)
{
	struct groupware_account *a = c->account;
	struct itip_change plan = { change->before ? change->before->resource.root : NULL,
				    change->after,
				    schedule_party(a),
				    .time = version_stamp_time(change->stamp),
				    .now = clock_unix_s(a->host->clock),
				    .is_merged = change->is_merged,
				    .only_cancels = change->only_cancels };
	enum fail f = collection_is_subscription(c->name) ? FAIL_NONE : plan_for_owner(c, &plan, arena, why);

	for (struct itip_message *m = plan.messages; m && f == FAIL_NONE; m = m->next) {
		skip_successors(a, change->before, m, arena);
		f = check_addresses(m, !change->after || change->is_merged, why);
		if (f == FAIL_NONE && m->n_to > 0)
			f = add_mail(a, change, m, op, arena, why);
	}
	change->after = plan.after;
	change->is_edited = plan.is_edited;
	return f;
}
