/* jmapd/email_set.c - Email/set and /import (RFC 8621 4.6, 4.8): keywords, mailboxes and new messages. */
#include "jmapd/access.h"
#include "jmapd/batch.h"
#include "jmapd/draft.h"
#include "jmapd/email.h"
#include "jmapd/snoozed.h"
#include "mailbox/acl_op.h"
#include "mailbox/mime/date.h"
#include "mailbox/mime/field.h"
#include "mailbox/mime/scan.h"

#include "lib/base/banned.h"

/* Patches. --------------------------------------------------------------------------------------------------------- */

/* Adds a member to `set`, or removes it if `on` is NULL.  `is_pointer`: `given` is a token of a JSON Pointer.
 * `folds`: the member is a keyword, and so case-insensitive (RFC 8621 4.1.1). */
static void put_member(json_t *set, const char *given, json_t *on, bool is_pointer, bool folds)
{
	struct buf name;

	buf_init(&name, SIZE_MAX);
	if (is_pointer)
		put_pointer_token(&name, view_str(given));
	else
		buf_puts(&name, given);
	for (size_t i = 0; folds && i < name.len; i++)
		name.at[i] = ascii_lower(name.at[i]);
	buf_putc(&name, '\0');
	if (on)
		(void)json_object_set(set, (const char *)name.at, on);
	else
		(void)json_object_del(set, (const char *)name.at);
	buf_finish(&name);
}

/* Applies a patch (RFC 8620 5.3) to a set such as {"$seen": true}: either the whole property `name`, or "name/member"
 * entries.  False: the patch is invalid. */
static bool patch_set(json_t *set, const json_t *patch, const char *name)
{
	const bool folds = strcmp(name, "keywords") == 0;
	json_t *whole = json_object_get(patch, name), *value;
	const size_t len = strlen(name);
	const char *key;

	if (whole && !json_is_object(whole) && !json_is_null(whole))
		return false;
	if (whole)
		(void)json_object_clear(set);
	json_object_foreach(whole, key, value) {
		if (!json_is_true(value))
			return false;
		put_member(set, key, value, false, folds);
	}
	json_object_foreach((json_t *)patch, key, value) {
		if (strncmp(key, name, len) != 0 || key[len] != '/')
			continue;
		if (whole || (!json_is_null(value) && !json_is_true(value)))
			return false;
		put_member(set, key + len + 1, json_is_true(value) ? value : NULL, true, folds);
	}
	return true;
}

static bool is_known(const char *key)
{
	return strcmp(key, "keywords") == 0 || strcmp(key, "mailboxIds") == 0 || strncmp(key, "keywords/", 9) == 0 ||
	       strncmp(key, "mailboxIds/", 11) == 0 || strcmp(key, "snoozed") == 0;
}

/* Keywords. -------------------------------------------------------------------------------------------------------- */

static bool is_keyword(const char *keyword)
{
	return email_flag(keyword) || keyword_is_valid(view_str(keyword));
}

/* Adds to `op` the keywords that are in `set` and not in `other`.  False: a keyword is invalid. */
static bool put_marks(struct op *op, const json_t *set, const json_t *other)
{
	const char *keyword;
	json_t *on;

	op->keywords = arena_alloc(&op->arena, (json_object_size(set) + 1) * sizeof(op->keywords[0]));
	json_object_foreach((json_t *)set, keyword, on) {
		const unsigned flag = email_flag(keyword);

		if (json_object_get(other, keyword))
			continue;
		op->flags |= flag;
		if (flag)
			continue;
		if (!is_keyword(keyword))
			return false;
		op->keywords[op->n_keywords++] = arena_copy(&op->arena, view_str(keyword));
	}
	return true;
}

/* Adds or removes the difference of the two sets on all copies.  Returns an error, or NULL. */
static json_t *mark(struct batches *b, const char *key, const struct email *e, const json_t *set, const json_t *other,
		    enum flag_mode mode)
{
	for (size_t i = 0; i < e->n; i++) {
		struct op *op = op_create(OP_FLAGS);

		op->flag_mode = mode;
		if (!put_marks(op, set, other)) {
			op_unref(&op);
			return invalid_property("keywords", "invalid keyword");
		}
		if (op->flags || op->n_keywords)
			batches_add(b, key, &e->copies[i], op);
		else
			op_unref(&op);
	}
	return NULL;
}

/* Mailboxes. ------------------------------------------------------------------------------------------------------- */

/* Removes a copy from its mailbox, recoverably. */
static void take_out(struct batches *b, const char *key, const struct mail_copy *copy)
{
	struct op *marked = op_create(OP_FLAGS), *gone = op_create(OP_EXPUNGE);

	marked->flag_mode = FLAGS_ADD;
	marked->flags = FLAG_DELETED;
	gone->on = true;
	batches_add(b, key, copy, marked);
	batches_add(b, key, copy, gone);
}

static bool is_in(const struct email_index *m, const struct email *e, const struct email_index_mailbox *box)
{
	for (size_t i = 0; i < e->n; i++)
		if (&m->boxes[e->copies[i].box] == box)
			return true;
	return false;
}

/* Returns the index of the next copy, from `at`, whose mailbox is not in `wanted`; e->n if there is none. */
static size_t find_spare(const struct email_index *m, const struct email *e, const json_t *wanted, size_t at)
{
	for (; at < e->n; at++) {
		json_t *id = id_of_box(&m->boxes[e->copies[at].box].id);
		const bool stays = json_object_get(wanted, json_string_value(id));

		json_decref(id);
		if (!stays)
			break;
	}
	return at;
}

/* Returns a copy of the mailbox set with creation ids ("#id") resolved. */
static json_t *real_boxes(struct call *c, const json_t *asked)
{
	json_t *real = json_object(), *on;
	const char *id;

	json_object_foreach((json_t *)asked, id, on) {
		const struct view its = call_id(c, view_str(id));

		(void)json_object_setn(real, its.at ? (const char *)its.at : id, its.at ? its.len : strlen(id), on);
	}
	return real;
}

static json_t *file_in(struct call *c, struct batches *b, const char *key, const struct email *e, const json_t *wanted)
{
	size_t spare = find_spare(c->mails, e, wanted, 0);
	const char *id;
	json_t *on;

	if (json_object_size(wanted) == 0)
		return invalid_property("mailboxIds", "an Email must be in a mailbox");
	json_object_foreach((json_t *)wanted, id, on) {
		const struct email_index_mailbox *to = call_find_mailbox(c, view_str(id));
		struct op *op;

		if (!to)
			return invalid_property("mailboxIds", "there is no such mailbox");
		if (is_in(c->mails, e, to))
			continue;
		op = op_create(spare < e->n ? OP_MOVE : OP_COPY);
		op->on = op->kind == OP_MOVE;
		op->target = arena_copy(&op->arena, mailbox_info(to->mailbox)->name);
		batches_add(b, key, &e->copies[spare < e->n ? spare : 0], op);
		spare = spare < e->n ? find_spare(c->mails, e, wanted, spare + 1) : spare;
	}
	for (; spare < e->n; spare = find_spare(c->mails, e, wanted, spare + 1))
		take_out(b, key, &e->copies[spare]);
	return NULL;
}

/* Puts the Email into the requested mailboxes, by moving unwanted copies or else by copying.  Returns an error, or
 * NULL. */
static json_t *file(struct call *c, struct batches *b, const char *key, const struct email *e, const json_t *asked)
{
	json_t *wanted = real_boxes(c, asked), *error = file_in(c, b, key, e, wanted);

	json_decref(wanted);
	return error;
}

/* Checks that the user may set the Email's keywords in each mailbox that it enters (RFC 4314 4).  IMAP drops the others
 * from the copy, but an update must not change keywords that it does not name.  Returns an error, or NULL. */
static json_t *check_carried_keywords(struct call *c, const struct email *e, const json_t *keywords,
				      const json_t *asked)
{
	json_t *wanted = real_boxes(c, asked), *error = NULL, *on;
	unsigned flags = 0, n_keywords = 0;
	const char *name;

	json_object_foreach((json_t *)keywords, name, on) {
		flags |= email_flag(name);
		n_keywords += !email_flag(name);
	}
	json_object_foreach(wanted, name, on) {
		const struct email_index_mailbox *to = call_find_mailbox(c, view_str(name));

		if (!error && to && !is_in(c->mails, e, to) &&
		    !acl_may_flag(call_rights(c, c->mails->home, &to->id), flags, n_keywords))
			error = set_error("forbidden",
					  "the Email has keywords that you may not set in the target mailbox; "
					  "remove them, or ask the mailbox's owner for the required rights");
	}
	json_decref(wanted);
	return error;
}

/* Quota. ----------------------------------------------------------------------------------------------------------- */

/* Checks the quota for the copies that `file` would add to `e`, which has no copies if it is new.  Adds all of them to
 * *usage, or none.  Returns an error, or NULL. */
static json_t *admit(struct call *c, struct quota_usage *usage, const struct email *e, uint64_t size,
		     const json_t *asked)
{
	json_t *wanted = real_boxes(c, asked), *on;
	size_t spare = find_spare(c->mails, e, wanted, 0);
	struct quota_usage after = *usage;
	struct failure why;
	enum fail f = FAIL_NONE;
	const char *id;

	json_object_foreach(wanted, id, on) {
		const struct email_index_mailbox *to = call_find_mailbox(c, view_str(id));
		struct quota_change copy = { .adds = { size, 1 } };

		if (f != FAIL_NONE || !to || is_in(c->mails, e, to))
			continue;
		copy.into = mailbox_info(to->mailbox)->special_use;
		if (spare < e->n) /* a move */
			spare = find_spare(c->mails, e, wanted, spare + 1);
		else
			f = quota_admit(&after, &copy, &why);
	}
	json_decref(wanted);
	if (f != FAIL_NONE)
		return set_error("overQuota", c->host->guest ? GUEST_OVER_QUOTA : why.text);
	*usage = after;
	return NULL;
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

/* Email/set. ------------------------------------------------------------------------------------------------------- */

/* Returns an error, or NULL. */
static json_t *plan_update(struct call *c, struct batches *b, struct snoozing *snoozing, struct quota_usage *usage,
			   const char *key, const json_t *patch)
{
	json_t *before, *after, *boxes, *error = NULL, *value;
	struct email e;
	const char *name;

	if (!email_find_id(c->mails, call_id(c, view_str(key)), &e))
		return set_error("notFound", "there is no such Email");
	json_object_foreach((json_t *)patch, name, value)
		if (!is_known(name) &&
		    !(email_has_property(name) && email_property_is(c, &e, name, value))) /* RFC 8620 5.3 */
			add_invalid(&error, name, "only keywords, mailboxIds and snoozed of an Email can change");
	if (error)
		return error;
	before = email_keywords(c, &e);
	after = json_copy(before);
	boxes = email_mailbox_ids(c->mails, &e);
	if (!patch_set(after, patch, "keywords") || !patch_set(boxes, patch, "mailboxIds"))
		error = set_error("invalidPatch",
				  "a member of keywords or mailboxIds must be true, or null to remove it");
	if (!error && c->host->guest)
		error = check_carried_keywords(c, &e, after, boxes);
	if (!error && (value = json_object_get(patch, "snoozed")))
		error = snoozing_add(snoozing, key, &e, value, boxes);
	if (!error)
		error = admit(c, usage, &e, e.copies[0].size, boxes);
	if (!error)
		error = mark(b, key, &e, after, before, FLAGS_ADD);
	if (!error)
		error = mark(b, key, &e, before, after, FLAGS_REMOVE);
	if (!error)
		error = file(c, b, key, &e, boxes);
	json_decref(before);
	json_decref(after);
	json_decref(boxes);
	return error;
}

static void update_many(struct call *c, const json_t *all, json_t *errors)
{
	struct snoozing *snoozing;
	struct quota_usage usage;
	struct batches *b;
	const char *key;
	json_t *patch;

	if (json_object_size(all) == 0 || !call_quota(c, &usage))
		return;
	b = batches_create(c);
	snoozing = snoozing_create(c);
	json_object_foreach((json_t *)all, key, patch) {
		json_t *error = plan_update(c, b, snoozing, &usage, key, patch);

		if (error)
			(void)json_object_set_new(errors, key, error);
	}
	snoozing_run(&snoozing, errors);
	batches_run(&b, errors);
}

static void destroy_many(struct call *c, const json_t *all, json_t *errors)
{
	struct batches *b = batches_create(c);
	const json_t *one;
	size_t i;

	json_array_foreach(all, i, one) {
		const char *key = json_string_value(one);
		struct email e;

		if (!email_find_id(c->mails, call_id(c, view_str(key)), &e))
			(void)json_object_set_new(errors, key, set_error("notFound", "there is no such Email"));
		else
			for (size_t k = 0; k < e.n; k++)
				take_out(b, key, &e.copies[k]);
	}
	batches_run(&b, errors);
}

/* Copies a new Email to its other requested mailboxes. */
static json_t *file_new(struct call *c, const struct oid *blob, const json_t *boxes)
{
	struct batches *b = batches_create(c);
	json_t *errors = json_object(), *error = NULL;
	struct email e;

	if (email_find(c->mails, blob, &e))
		error = file(c, b, "", &e, boxes);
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
	return is_keyword(keyword);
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
	(void)patch_set(keywords, asked, "keywords");
	(void)put_marks(op, keywords, NULL);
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

		if (email_find(c->mails, blob, &e) && is_in(c->mails, &e, box))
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
	json_t *boxes = real_boxes(c, json_object_get(asked, "mailboxIds")), *on;
	json_t *error = keep_lacking(c, &message->id, boxes);
	const char *id;
	struct email e;

	if (!error)
		error = admit(c, usage, &(struct email){ 0 }, message->len, boxes);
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
	if (email_find(c->mails, &id, &e) && is_in(c->mails, &e, first)) {
		/* Identical bytes are the same Email: the client is retrying after a lost response. */
		blob_unref(&octets);
		describe(&id, &e, out);
		return NULL;
	}
	error = admit(c, usage, &(struct email){ 0 }, octets->len, boxes);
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
	struct view header;
	struct scan scan;
	struct field f;
	size_t at = 0;

	scan_init(&scan, message, SCAN_FLAT);
	header = entity_header(&scan, &scan.at[0]);
	while (date == INT64_MIN && field_next(header, &at, &f)) {
		struct view last = VIEW("");

		if (!view_equal_nocase(f.name, VIEW("Received")))
			continue;
		while (f.value.len > 0)
			last = view_cut(&f.value, ';');
		date = date_instant(last);
	}
	scan_finish(&scan);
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
	call_set(c, &(struct setting){ .create = create, .update_many = update_many, .destroy_many = destroy_many });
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
