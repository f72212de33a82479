/* jmapd/submission_set.c - EmailSubmission/set (RFC 8621 7.5): sends and cancels mail.
 *
 * The message takes the same path as an SMTP submission (smtpd/submit.h), so the same checks apply.  A client that
 * missed the response may retry: within a day, an Email is sent only once to each recipient. */
#include "jmapd/email.h"
#include "jmapd/identity.h"
#include "jmapd/submission.h"
#include "lib/base/json_get.h"
#include "mailbox/table.h"
#include "mime/address.h"
#include "mime/field.h"
#include "mime/lines.h"
#include "queue/entry.h"
#include "smtpd/submit.h"

#include "lib/base/banned.h"

#define ADDRESSES_MAX SMTP_RECIPIENTS_MAX

/* The envelope. ---------------------------------------------------------------------------------------------------- */

/* "local@domain", with quotes where they are needed. */
static void add_address(void *all, struct view mailbox, struct view host)
{
	static const struct view special = VIEW(" \t\"(),:;<>@[\\]");
	bool is_plain = mailbox.len > 0;
	struct buf b;

	for (size_t i = 0; i < mailbox.len; i++)
		is_plain &= !is_one_of(mailbox.at[i], special);
	buf_init(&b, SIZE_MAX);
	for (size_t i = 0; i < mailbox.len; i++) {
		if (i == 0 && !is_plain)
			buf_putc(&b, '"');
		if (mailbox.at[i] == '"' || mailbox.at[i] == '\\')
			buf_putc(&b, '\\');
		buf_putc(&b, mailbox.at[i]);
	}
	buf_puts(&b, is_plain ? "@" : "\"@");
	buf_put(&b, host);
	(void)json_array_append_new(all, json_pack("{s:o}", "email", json_of_text(buf_view(&b))));
	buf_finish(&b);
}

/* Adds [{email}] for all header fields with this name. */
static void add_field(struct view message, struct view name, json_t *all)
{
	struct field f;
	size_t at = 0;

	while (field_next(message, &at, &f))
		if (view_equal_nocase(f.name, name))
			address_each(f.value, ADDRESSES_MAX, add_address, all);
}

/* Derives the envelope from the header, if the client gives none. */
static json_t *envelope_of(struct view message)
{
	json_t *from = json_array(), *to = json_array(), *envelope;
	struct buf header;

	buf_init(&header, SIZE_MAX);
	lines_normalize(view_sub(message, 0, view_search(message, 0, VIEW("\r\n\r\n"))), &header);
	message = buf_view(&header);
	add_field(message, VIEW("Sender"), from);
	add_field(message, VIEW("From"), from);
	add_field(message, VIEW("To"), to);
	add_field(message, VIEW("Cc"), to);
	add_field(message, VIEW("Bcc"), to);
	envelope = json_pack("{s:O?, s:o}", "mailFrom", json_array_get(from, 0), "rcptTo", to);
	json_decref(from);
	buf_finish(&header);
	return envelope;
}

/* Appends the text as xtext (RFC 3461 4). */
static void put_xtext(struct view text, struct buf *out)
{
	for (size_t i = 0; i < text.len; i++) {
		const uint8_t c = text.at[i];

		if (c <= ' ' || c == '+' || c == '=' || c == 0x7f)
			buf_printf(out, "+%02X", c);
		else
			buf_putc(out, c);
	}
}

static bool is_plain_word(const char *word)
{
	for (; *word; word++)
		if (!ascii_is_digit((uint8_t)*word) && *word != '-' &&
		    (ascii_lower((uint8_t)*word) < 'a' || ascii_lower((uint8_t)*word) > 'z'))
			return false;
	return true;
}

/* Appends " HOLDFOR=3600", omitting the parameters that the node sets itself.  False if a parameter is malformed. */
static bool put_parameters(const json_t *parameters, struct buf *out)
{
	static const char *const own[] = { "SIZE", "BODY", "SMTPUTF8", "AUTH" };
	const char *name;
	json_t *value;

	json_object_foreach((json_t *)parameters, name, value) {
		bool is_own = false;

		if (!is_plain_word(name) || !(json_is_null(value) || json_is_string(value)))
			return false;
		for (size_t i = 0; i < sizeof(own) / sizeof(own[0]); i++)
			is_own |= view_equal_nocase(view_str(name), view_str(own[i]));
		if (is_own)
			continue;
		buf_printf(out, " %s%s", name, json_is_string(value) ? "=" : "");
		if (view_equal_nocase(view_str(name), VIEW("HOLDUNTIL")))
			buf_put(out, text_of_json(value)); /* it may contain '+', and is not xtext */
		else
			put_xtext(text_of_json(value), out);
	}
	return true;
}

/* True if the address is a single word, or quoted.  The session detects other errors. */
static bool is_one_word(struct view address)
{
	const bool is_quoted = view_starts(address, VIEW("\""));

	for (struct view rest = address; rest.len > 0; rest = view_from(rest, 1))
		if (rest.at[0] < ' ' || rest.at[0] == 0x7f || (!is_quoted && is_one_of(rest.at[0], VIEW(" <>"))))
			return false;
	return true;
}

/* Returns "<ada@example.org> HOLDFOR=3600"; empty if the address is invalid. */
static struct view write_path(const json_t *address, const char *more, struct arena *arena)
{
	const struct view email = text_of_json(json_object_get(address, "email"));
	struct view path = VIEW_NONE;
	struct buf b;

	buf_init(&b, SIZE_MAX);
	buf_printf(&b, "<%.*s>%s", VIEW_FMT(email), more);
	if (email.at && is_one_word(email) && put_parameters(json_object_get(address, "parameters"), &b))
		path = arena_copy(arena, buf_view(&b));
	buf_finish(&b);
	return path;
}

/* Refusals. -------------------------------------------------------------------------------------------------------- */

static json_t *error_about(const char *type, const char *text, const char *property)
{
	json_t *error = set_error(type, text);

	(void)json_object_set_new(error, "properties", json_pack("[s]", property));
	return error;
}

/* Returns an error whose description has a line for each refused recipient: "eve@example.org: 550 5.1.1 …". */
static json_t *error_per_recipient(const char *type, const struct smtp_submission *l, const json_t *to)
{
	struct buf lines;
	json_t *error;

	buf_init(&lines, SIZE_MAX);
	for (size_t i = 0; i < l->n; i++) {
		const struct view address = text_of_json(json_object_get(json_array_get(to, i), "email"));

		if (l->to[i].refusal[0])
			buf_printf(&lines, "%s%.*s: %s", lines.len ? "\n" : "", VIEW_FMT(address), l->to[i].refusal);
	}
	error = json_pack("{s:s, s:o}", "type", type, "description", json_of_text(buf_view(&lines)));
	buf_finish(&lines);
	return error;
}

/* Returns the error for recipients that the session refused, or that were too malformed to be passed to it. */
static json_t *refuse_recipients(const struct smtp_submission *l, const json_t *to)
{
	json_t *error = error_per_recipient("invalidRecipients", l, to), *those = json_array();

	for (size_t i = 0; i < l->n; i++)
		if (l->to[i].refusal[0])
			(void)json_array_append(those, json_object_get(json_array_get(to, i), "email"));
	(void)json_object_set_new(error, "invalidRecipients", those);
	return error;
}

static json_t *refuse(const struct smtp_submission *l, const json_t *to)
{
	const struct view reply = view_str(l->reply);

	if (view_starts(reply, VIEW("452 4.5.3"))) {
		json_t *error = set_error("tooManyRecipients", l->reply);

		(void)json_object_set_new(error, "maxRecipients", json_integer((json_int_t)l->recipients_max));
		return error;
	}
	if (view_starts(reply, VIEW("552 5.3.4"))) {
		json_t *error = set_error("tooLarge", l->reply);

		(void)json_object_set_new(error, "maxSize", json_integer((json_int_t)l->size_max));
		return error;
	}
	if (view_starts(reply, VIEW("4")) && l->stage == SUBMISSION_TO)
		return error_per_recipient("serverUnavailable", l, to);
	if (!view_starts(reply, VIEW("5")))
		return set_error("serverUnavailable", reply.len > 0 ? l->reply : "try again in a moment");
	switch (l->stage) {
	case SUBMISSION_FROM:
		return view_starts(reply, VIEW("553")) ? set_error("forbiddenMailFrom", l->reply)
						       : error_about("invalidProperties", l->reply, "envelope");
	case SUBMISSION_TO:
		return refuse_recipients(l, to);
	case SUBMISSION_MESSAGE:
	case SUBMISSION_ACCEPTED:
		break;
	}
	return set_error(view_starts(reply, VIEW("553"))       ? "forbiddenFrom"
			 : view_starts(reply, VIEW("554 5.6")) ? "invalidEmail"
							       : "forbiddenToSend",
			 l->reply);
}

/* Sending. --------------------------------------------------------------------------------------------------------- */

static bool is_ascii(const json_t *envelope)
{
	const json_t *one;
	size_t i;

	json_array_foreach(json_object_get(envelope, "rcptTo"), i, one) {
		if (!view_is_ascii(text_of_json(json_object_get(one, "email"))))
			return false;
	}
	return view_is_ascii(text_of_json(json_object_get(json_object_get(envelope, "mailFrom"), "email")));
}

static json_t *send_to(struct call *c, const json_t *envelope, struct smtp_submission *l, struct arena *arena)
{
	const json_t *to = json_object_get(envelope, "rcptTo"), *one;
	bool is_malformed = false;
	char more[64];
	size_t i;

	if (json_array_size(to) == 0)
		return set_error("noRecipients", "the message has no recipients");
	(void)snprintf(more, sizeof(more), " SIZE=%zu%s", l->message.len, is_ascii(envelope) ? "" : " SMTPUTF8");
	l->from = write_path(json_object_get(envelope, "mailFrom"), more, arena);
	if (l->from.len == 0)
		return error_about("invalidProperties", "mailFrom has an invalid address or invalid parameters",
				   "envelope");
	l->to = arena_alloc(arena, json_array_size(to) * sizeof(l->to[0]));
	l->n = json_array_size(to);
	json_array_foreach(to, i, one) {
		l->to[i] = (struct submission_recipient){ .path = write_path(one, "", arena) };
		if (l->to[i].path.len == 0) {
			l->to[i] = (struct submission_recipient){ .refusal = "501 5.1.3 not an address" };
			is_malformed = true;
		}
	}
	if (is_malformed)
		return refuse_recipients(l, to);
	c->host->send(c->host, l);
	return l->stage == SUBMISSION_ACCEPTED ? NULL : refuse(l, to);
}

/* Sends the Email; *out is the object for the response. */
static json_t *send_email(struct call *c, const json_t *asked, const struct oid *blob, struct view jmap, json_t **out)
{
	const json_t *given = json_object_get(asked, "envelope");
	struct smtp_submission letter = { .draft = *blob, .jmap = jmap };
	json_t *envelope = NULL, *error = NULL;
	struct buf octets;
	struct arena arena;

	buf_init(&octets, MESSAGE_LEN_MAX);
	arena_init(&arena);
	if (!email_read(c, blob, &octets)) {
		c->error = NULL; /* the error concerns only this Email */
		error = set_error("serverUnavailable", c->text);
	} else {
		letter.message = buf_view(&octets);
		envelope = json_is_object(given) ? json_incref((json_t *)given) : envelope_of(letter.message);
		error = send_to(c, envelope, &letter, &arena);
	}
	if (!error && call_mails(c))
		*out = submission_find(c, view_str(letter.id));
	if (!error && !*out) /* a duplicate of another client's submission */
		*out = json_pack("{s:s}", "id", letter.id);
	json_decref(envelope);
	arena_finish(&arena);
	buf_finish(&octets);
	return error;
}

static bool has_identity(struct call *c, const json_t *id)
{
	json_t *all = identities_of(c), *one;
	bool found = false;
	size_t i;

	json_array_foreach(all, i, one) {
		found |= json_equal(json_object_get(one, "id"), id);
	}
	json_decref(all);
	return found;
}

static json_t *create(struct call *c, const json_t *asked, json_t **out)
{
	const json_t *identity = json_object_get(asked, "identityId");
	const struct view email = call_id(c, text_of_json(json_object_get(asked, "emailId")));
	struct email e;
	json_t *thread, *error;
	struct buf jmap;

	if (!json_is_string(identity) || !has_identity(c, identity))
		return error_about("invalidProperties", "there is no such Identity", "identityId");
	if (!email_find_id(c->mails, email, &e))
		return error_about("invalidProperties", "there is no such Email", "emailId");
	thread = id_of_thread(view_of(e.copies[0].thread, THREAD_ID_LEN));
	buf_init(&jmap, SIZE_MAX);
	buf_printf(&jmap, "%s %s", json_string_value(identity), json_string_value(thread));
	error = send_email(c, asked, &e.copies->blob, buf_view(&jmap), out);
	buf_finish(&jmap);
	json_decref(thread);
	return error;
}

/* Canceling. ------------------------------------------------------------------------------------------------------- */

static json_t *refuse_as_unconfirmed(void)
{
	json_t *error = set_error("cannotUnsend", "the message is canceled on this server, but a server that cannot be "
						  "reached may still send it");

	(void)json_object_set_new(error, "mayStillBeSent", json_true());
	return error;
}

/* Checks the state afterwards, because a delivery may have come first. */
static json_t *take_back(struct call *c, struct view id)
{
	struct failure why;
	json_t *now, *error = NULL;

	if (c->host->take_back(c->host, id, &why) != FAIL_NONE)
		return set_error("serverUnavailable", why.text);
	if (!call_mails(c))
		return set_error("serverUnavailable", c->text);
	now = submission_find(c, id);
	if (strcmp(json_get_string(now, "undoStatus"), "pending") == 0)
		error = refuse_as_unconfirmed();
	else if (strcmp(json_get_string(now, "undoStatus"), "canceled") != 0)
		error = set_error("cannotUnsend", "the message has already been sent");
	json_decref(now);
	return error;
}

static json_t *update(struct call *c, struct view id, const json_t *patch)
{
	json_t *known = submission_find(c, id), *error = NULL, *value;
	bool takes_back = false;
	const char *name;

	if (!known)
		return set_error("notFound", "there is no such EmailSubmission");
	json_object_foreach((json_t *)patch, name, value) {
		if (json_equal(value, json_object_get(known, name)))
			continue;
		if (strcmp(name, "undoStatus") == 0 && view_equal(text_of_json(value), VIEW("canceled")))
			takes_back = true;
		else if (!error)
			error = error_about("invalidProperties", "only undoStatus can change, to \"canceled\"", name);
	}
	if (!error && takes_back)
		error = strcmp(json_get_string(known, "undoStatus"), "pending") == 0
				? take_back(c, id)
				: set_error("cannotUnsend", "the message has already been sent");
	json_decref(known);
	return error;
}

/* Removes only the EmailSubmission; delivery continues. */
static json_t *destroy(struct call *c, struct view id)
{
	json_t *known = submission_find(c, id);
	struct buf edits, jmap;
	json_t *error;
	struct op *op;

	if (!known)
		return set_error("notFound", "there is no such EmailSubmission");
	buf_init(&edits, SIZE_MAX);
	buf_init(&jmap, SIZE_MAX);
	buf_printf(&jmap, "%s %s", json_string_value(json_object_get(known, "identityId")),
		   json_string_value(json_object_get(known, "threadId")));
	table_put_edit(&edits, '-', "jmap", buf_view(&jmap));
	op = op_create(OP_RECORD);
	op->name = arena_copy(&op->arena, id);
	op->target = arena_copy(&op->arena, view_str(queue_table_of(id).s));
	op->edits = arena_copy(&op->arena, buf_view(&edits));
	error = call_change(c, op);
	buf_finish(&edits);
	buf_finish(&jmap);
	json_decref(known);
	return error;
}

/* The implicit Email/set. ------------------------------------------------------------------------------------------ */

/* Records {key: emailId} before the changes, for a key that the onSuccess arguments name. */
static void note_emails(struct call *c, const char *key, json_t *emails)
{
	json_t *one = key[0] == '#' ? NULL : submission_find(c, view_str(key));

	if (one)
		(void)json_object_set(emails, key, json_object_get(one, "emailId"));
	json_decref(one);
}

static bool is_destroyed(const struct call *c, const char *key)
{
	const json_t *one;
	size_t i;

	json_array_foreach(json_object_get(c->out, "destroyed"), i, one) {
		if (strcmp(json_string_value(one), key) == 0)
			return true;
	}
	return false;
}

/* Returns the id of the submission's Email; {NULL, 0} if the submission was not created, updated or destroyed. */
static struct view email_of(struct call *c, const char *key, const json_t *emails)
{
	const json_t *asked;

	if (key[0] == '#' && json_object_get(json_object_get(c->out, "created"), key + 1)) {
		asked = json_object_get(json_object_get(c->args, "create"), key + 1);
		return call_id(c, text_of_json(json_object_get(asked, "emailId")));
	}
	if (json_object_get(json_object_get(c->out, "updated"), key) || is_destroyed(c, key))
		return text_of_json(json_object_get(emails, key));
	return VIEW_NONE;
}

/* Returns the Email/set for the successful submissions; NULL if there is nothing to change. */
static json_t *write_next(struct call *c, const json_t *updates, const json_t *destroys, const json_t *emails)
{
	json_t *update = json_object(), *destroy = json_array(), *patch, *one;
	const char *key;
	size_t i;

	json_object_foreach((json_t *)updates, key, patch) {
		const struct view id = email_of(c, key, emails);

		if (id.at)
			(void)json_object_setn(update, (const char *)id.at, id.len, patch);
	}
	json_array_foreach(destroys, i, one) {
		const struct view id = email_of(c, json_string_value(one), emails);

		if (id.at)
			(void)json_array_append_new(destroy, json_of_text(id));
	}
	if (json_object_size(update) + json_array_size(destroy) > 0)
		return json_pack("{s:s, s:o, s:o}", "accountId", c->request->account.id, "update", update, "destroy",
				 destroy);
	json_decref(update);
	json_decref(destroy);
	return NULL;
}

void submission_set(struct call *c)
{
	const json_t *updates = call_arg(c, "onSuccessUpdateEmail", JSON_OBJECT),
		     *destroys = call_arg(c, "onSuccessDestroyEmail", JSON_ARRAY), *one;
	json_t *emails = json_object(), *patch;
	const char *key;
	size_t i;

	json_array_foreach(destroys, i, one) {
		if (!json_is_string(one))
			call_fail(c, "invalidArguments", "an id must be a string");
	}
	if (!c->error && call_mails(c)) {
		json_object_foreach((json_t *)updates, key, patch) {
			note_emails(c, key, emails);
		}
		json_array_foreach(destroys, i, one) {
			note_emails(c, json_string_value(one), emails);
		}
		call_set(c, &(struct setting){ .create = create, .update = update, .destroy = destroy });
	}
	if (!c->error)
		c->next_set = write_next(c, updates, destroys, emails);
	json_decref(emails);
}
