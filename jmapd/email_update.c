#include "jmapd/email_update.h"

#include "jmapd/access.h"
#include "jmapd/snoozed.h"
#include "mailbox/acl_op.h"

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

bool email_patch_set(json_t *set, const json_t *patch, const char *name)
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

bool email_keyword_is_valid(const char *keyword)
{
	return email_flag(keyword) || keyword_is_valid(view_str(keyword));
}

bool email_put_keywords(struct op *op, const json_t *set, const json_t *other)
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
		if (!email_keyword_is_valid(keyword))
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
		if (!email_put_keywords(op, set, other)) {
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

/* Removes a copy from its mailbox, recoverably unless it is a draft.  A laptop may be stolen, and anything can be made
 * a draft, so its requests only hide the copy. */
static void take_out(const struct call *c, struct batches *b, const char *key, const struct mail_copy *copy)
{
	struct op *marked = op_create(OP_FLAGS), *gone;

	marked->flag_mode = FLAGS_ADD;
	marked->flags = FLAG_DELETED;
	batches_add(b, key, copy, marked);
	if (c->request->login->is_restricted)
		return;
	gone = op_create(OP_EXPUNGE);
	gone->on = true;
	batches_add(b, key, copy, gone);
}

bool email_is_in(const struct email_index *m, const struct email *e, const struct email_index_mailbox *box)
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

json_t *email_resolve_mailboxes(struct call *c, const json_t *asked)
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
		if (email_is_in(c->mails, e, to))
			continue;
		op = op_create(spare < e->n ? OP_MOVE : OP_COPY);
		op->on = op->kind == OP_MOVE;
		op->target = arena_copy(&op->arena, mailbox_info(to->mailbox)->name);
		batches_add(b, key, &e->copies[spare < e->n ? spare : 0], op);
		spare = spare < e->n ? find_spare(c->mails, e, wanted, spare + 1) : spare;
	}
	for (; spare < e->n; spare = find_spare(c->mails, e, wanted, spare + 1))
		take_out(c, b, key, &e->copies[spare]);
	return NULL;
}

json_t *email_file(struct call *c, struct batches *b, const char *key, const struct email *e, const json_t *asked)
{
	json_t *wanted = email_resolve_mailboxes(c, asked), *error = file_in(c, b, key, e, wanted);

	json_decref(wanted);
	return error;
}

/* Checks that the user may set the Email's keywords in each mailbox that it enters (RFC 4314 4).  IMAP drops the others
 * from the copy, but an update must not change keywords that it does not name.  Returns an error, or NULL. */
static json_t *check_carried_keywords(struct call *c, const struct email *e, const json_t *keywords,
				      const json_t *asked)
{
	json_t *wanted = email_resolve_mailboxes(c, asked), *error = NULL, *on;
	unsigned flags = 0, n_keywords = 0;
	const char *name;

	json_object_foreach((json_t *)keywords, name, on) {
		flags |= email_flag(name);
		n_keywords += !email_flag(name);
	}
	json_object_foreach(wanted, name, on) {
		const struct email_index_mailbox *to = call_find_mailbox(c, view_str(name));

		if (!error && to && !email_is_in(c->mails, e, to) &&
		    !acl_may_flag(call_rights(c, c->mails->home, &to->id), flags, n_keywords))
			error = set_error("forbidden",
					  "the Email has keywords that you may not set in the target mailbox; "
					  "remove them, or ask the mailbox's owner for the required rights");
	}
	json_decref(wanted);
	return error;
}

/* Quota. ----------------------------------------------------------------------------------------------------------- */

json_t *email_admit(struct call *c, struct quota_usage *usage, const struct email *e, uint64_t size,
		    const json_t *asked)
{
	json_t *wanted = email_resolve_mailboxes(c, asked), *on;
	size_t spare = find_spare(c->mails, e, wanted, 0);
	struct quota_usage after = *usage;
	struct failure why;
	enum fail f = FAIL_NONE;
	const char *id;

	json_object_foreach(wanted, id, on) {
		const struct email_index_mailbox *to = call_find_mailbox(c, view_str(id));
		struct quota_change copy = { .adds = { size, 1 } };

		if (f != FAIL_NONE || !to || email_is_in(c->mails, e, to))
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

/* Update and destroy. ---------------------------------------------------------------------------------------------- */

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
	if (!email_patch_set(after, patch, "keywords") || !email_patch_set(boxes, patch, "mailboxIds"))
		error = set_error("invalidPatch",
				  "a member of keywords or mailboxIds must be true, or null to remove it");
	if (!error && c->host->guest)
		error = check_carried_keywords(c, &e, after, boxes);
	if (!error && (value = json_object_get(patch, "snoozed")))
		error = snoozing_add(snoozing, key, &e, value, boxes);
	if (!error)
		error = email_admit(c, usage, &e, e.copies[0].size, boxes);
	if (!error)
		error = mark(b, key, &e, after, before, FLAGS_ADD);
	if (!error)
		error = mark(b, key, &e, before, after, FLAGS_REMOVE);
	if (!error)
		error = email_file(c, b, key, &e, boxes);
	json_decref(before);
	json_decref(after);
	json_decref(boxes);
	return error;
}

void email_update_many(struct call *c, const json_t *all, json_t *errors)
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

void email_destroy_many(struct call *c, const json_t *all, json_t *errors)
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
				take_out(c, b, key, &e.copies[k]);
	}
	batches_run(&b, errors);
}
