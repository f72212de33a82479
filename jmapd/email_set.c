/* jmapd/email_set.c - Email/set and /import (RFC 8621 4.6, 4.8): stores new Emails.  email_update.h does the rest. */
#include "jmapd/access.h"
#include "jmapd/draft.h"
#include "jmapd/email_update.h"
#include "mailbox/acl_op.h"
#include "mime/date.h"
#include "mime/field.h"

#include "lib/base/banned.h"

/* Copies a new Email to its other requested mailboxes. */
static json_t *file_new(struct call *c, const struct oid *blob, const json_t *boxes)
{
	struct batches *b = batches_create(c);
	json_t *errors = json_object(), *error = NULL;
	struct email e;

	if (email_find(c->mails, blob, &e))
		error = email_file(c, b, "", &e, boxes);
	if (error)
		(void)json_object_set_new(errors, "", error);
	batches_run(&b, errors);
	error = json_incref(json_object_get(errors, ""));
	json_decref(errors);
	return error;
}

static void describe(const struct oid *id, const struct email *e, json_t **out)
{
	*out = json_pack("{s:o, s:o, s:o, s:I}", "id", id_of_email(id), "blobId", id_of_email(id), "threadId",
			 id_of_thread(view_of(e->copies[0].thread, THREAD_ID_LEN)), "size",
			 (json_int_t)e->copies[0].size);
}

/* True if `set` is {member: true, …} and `can_be` accepts every member. */
static bool is_set_of(struct call *c, const json_t *set, bool (*can_be)(struct call *c, const char *member))
{
	const char *member;
	json_t *on;

	json_object_foreach((json_t *)set, member, on)
		if (!json_is_true(on) || !can_be(c, member))
			return false;
	return json_is_object(set);
}

static bool is_box_here(struct call *c, const char *id)
{
	return call_find_mailbox(c, view_str(id));
}

static bool can_mark(struct call *c, const char *keyword)
{
	(void)c;
	return email_keyword_is_valid(keyword);
}

/* Checks the properties common to created and imported Emails.  Adds each invalid property to *error. */
static void check_new(struct call *c, const json_t *asked, json_t **error)
{
	const json_t *boxes = json_object_get(asked, "mailboxIds"), *keywords = json_object_get(asked, "keywords"),
		     *received = json_object_get(asked, "receivedAt");
	int64_t date;

	if (json_object_size(boxes) == 0 || !is_set_of(c, boxes, is_box_here))
		add_invalid(error, "mailboxIds", NULL);
	if (keywords && !json_is_null(keywords) && !is_set_of(c, keywords, can_mark))
		add_invalid(error, "keywords", NULL);
	if (received && !json_is_null(received) && !time_of_json(received, &date))
		add_invalid(error, "receivedAt", NULL);
}

/* Takes the reference to `message`.  Keywords that a guest may not set are dropped (RFC 4314 4). */
static json_t *append(struct call *c, const struct email_index_mailbox *box, struct blob *message, const json_t *asked,
		      int64_t date)
{
	const unsigned rights = call_rights(c, c->mails->home, &box->id);
	struct op *op = op_create(OP_APPEND);
	json_t *keywords = json_object();

	op->name = arena_copy(&op->arena, mailbox_info(box->mailbox)->name);
	(void)email_patch_set(keywords, asked, "keywords");
	(void)email_put_keywords(op, keywords, NULL);
	json_decref(keywords);
	(void)time_of_json(json_object_get(asked, "receivedAt"), &date);
	op_add_message(op, message, date, op->flags & acl_flags(rights), op->keywords,
		       acl_has(rights, ACL_WRITE) ? op->n_keywords : 0);
	op->flags = op->n_keywords = 0;
	return call_change(c, op);
}

/* Removes from `boxes` those that already have the Email.  Returns an error if the user may not add to another. */
static json_t *keep_lacking(struct call *c, const struct oid *blob, json_t *boxes)
{
	const char *id;
	struct email e;
	json_t *on;
	void *next;

	json_object_foreach_safe(boxes, next, id, on) {
		const struct email_index_mailbox *box = call_find_mailbox(c, view_str(id));

		if (email_find(c->mails, blob, &e) && email_is_in(c->mails, &e, box))
			(void)json_object_del(boxes, id);
		else if (!acl_has(call_rights(c, c->mails->home, &box->id), ACL_INSERT))
			return permission_error();
	}
	return NULL;
}

/* As `add`, but appends to each mailbox, since a guest may be unable to read the first copy.  An identical Email stays
 * in its mailboxes. */
static json_t *add_to_each(struct call *c, struct quota_usage *usage, struct blob *message, const json_t *asked,
			   int64_t date, json_t **out)
{
	json_t *boxes = email_resolve_mailboxes(c, json_object_get(asked, "mailboxIds")), *on;
	json_t *error = keep_lacking(c, &message->id, boxes);
	const char *id;
	struct email e;

	if (!error)
		error = email_admit(c, usage, &(struct email){ 0 }, message->len, boxes);
	json_object_foreach(boxes, id, on) {
		const struct email_index_mailbox *box = call_find_mailbox(c, view_str(id));

		if (!error)
			error = box ? append(c, box, blob_ref(message), asked, date)
				    : invalid_property("mailboxIds", "there is no such mailbox");
	}
	if (!error && email_find(c->mails, &message->id, &e))
		describe(&message->id, &e, out);
	else if (!error)
		*out = json_pack("{s:o, s:o, s:n, s:I}", "id", id_of_email(&message->id), "blobId",
				 id_of_email(&message->id), "threadId", "size", (json_int_t)message->len);
	json_decref(boxes);
	blob_unref(&message);
	return error;
}

/* Stores a message as a new Email, after check_new.  `date`: the default for receivedAt.  *out: the Email's entry in
 * `created`. */
static json_t *add(struct call *c, struct quota_usage *usage, struct blob *octets, const json_t *asked, int64_t date,
		   json_t **out)
{
	json_t *boxes = json_object_get(asked, "mailboxIds"), *error;
	const struct oid id = octets->id;
	const struct email_index_mailbox *first =
		call_find_mailbox(c, view_str(json_object_iter_key(json_object_iter(boxes))));
	struct email e;

	if (c->host->guest)
		return add_to_each(c, usage, octets, asked, date, out);
	if (email_find(c->mails, &id, &e) && email_is_in(c->mails, &e, first)) {
		/* Identical bytes are the same Email: the client is retrying after a lost response. */
		blob_unref(&octets);
		describe(&id, &e, out);
		return NULL;
	}
	error = email_admit(c, usage, &(struct email){ 0 }, octets->len, boxes);
	if (error) {
		blob_unref(&octets);
		return error;
	}
	error = append(c, first, octets, asked, date);
	if (!error)
		error = file_new(c, &id, boxes);
	if (!error && email_find(c->mails, &id, &e))
		describe(&id, &e, out);
	return error;
}

/* Subtracts the Emails that this call destroys from *usage: JMAP replaces a draft by create and destroy. */
static void count_destroyed(struct call *c, struct quota_usage *usage)
{
	json_t *counted = json_object(), *one;
	struct quota freed = { 0 };
	size_t i;

	json_array_foreach(json_object_get(c->args, "destroy"), i, one) {
		struct email e;

		if (!email_find_id(c->mails, text_of_json(one), &e) ||
		    json_object_get(counted, oid_hex(&e.copies->blob).s))
			continue;
		(void)json_object_set(counted, oid_hex(&e.copies->blob).s, json_true());
		freed.octets += e.n * e.copies[0].size;
		freed.messages += e.n;
	}
	json_decref(counted);
	quota_release(usage, freed);
}

static json_t *create(struct call *c, const json_t *asked, json_t **out)
{
	struct quota_usage usage;
	struct buf octets;
	json_t *error = NULL;

	check_new(c, asked, &error);
	draft_check(asked, &error);
	if (error)
		return error;
	if (!call_quota(c, &usage))
		return set_error("serverUnavailable", c->text);
	if (!c->host->guest) /* who may lack the right to destroy them */
		count_destroyed(c, &usage);
	buf_init(&octets, MESSAGE_LEN_MAX);
	error = draft_write(c, asked, &octets);
	if (!error)
		error = add(c, &usage, blob_create(buf_view(&octets)), asked, clock_unix_s(c->host->clock), out);
	buf_finish(&octets);
	return error;
}

/* Returns the time of the topmost Received field, or the current time if none is plausible (RFC 8621 4.8). */
static int64_t find_received(struct call *c, struct view message)
{
	const int64_t now = clock_unix_s(c->host->clock);
	int64_t date = INT64_MIN;
	struct field f;
	size_t at = 0;

	while (date == INT64_MIN && field_next(message, &at, &f)) {
		struct view last = VIEW("");

		if (!view_equal_nocase(f.name, VIEW("Received")))
			continue;
		while (f.value.len > 0)
			last = view_cut(&f.value, ';');
		date = date_instant(last);
	}
	return date > 0 && date < now ? date : now;
}

static json_t *import_one(struct call *c, const json_t *asked, json_t **out)
{
	const struct view id = text_of_json(json_object_get(asked, "blobId"));
	json_t *error = NULL;
	struct buf octets;
	struct quota_usage usage;
	struct failure why;
	enum fail f;

	if (!call_quota(c, &usage))
		return set_error("serverUnavailable", c->text);
	buf_init(&octets, MESSAGE_LEN_MAX);
	f = id.at ? jmap_download(c->host, id, &octets, &why) : FAIL_NOTFOUND;
	if (f == FAIL_LATER) {
		buf_finish(&octets);
		return set_error("serverUnavailable", why.text);
	}
	if (f != FAIL_NONE)
		add_invalid(&error, "blobId", NULL);
	check_new(c, asked, &error);
	if (!error)
		error = add(c, &usage, blob_create(buf_view(&octets)), asked, find_received(c, buf_view(&octets)), out);
	buf_finish(&octets);
	return error;
}

json_t *email_add_copy(struct call *c, struct view message, const json_t *asked, json_t **out)
{
	struct quota_usage usage;
	json_t *error = NULL;

	check_new(c, asked, &error);
	if (error)
		return error;
	if (!call_quota(c, &usage))
		return set_error("serverUnavailable", c->text);
	return add_to_each(c, &usage, blob_create(message), asked, clock_unix_s(c->host->clock), out);
}

void email_set(struct call *c)
{
	call_set(c, &(struct setting){
			    .create = create, .update_many = email_update_many, .destroy_many = email_destroy_many });
}

void email_import(struct call *c)
{
	json_t *emails = json_object_get(c->args, "emails");

	if (!json_is_object(emails)) {
		call_fail(c, "invalidArguments", "emails is missing or not an object");
		return;
	}
	(void)json_object_set(c->args, "create", emails);
	call_set(c, &(struct setting){ .create = import_one });
}
