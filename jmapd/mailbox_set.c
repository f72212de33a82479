/* jmapd/mailbox_set.c - Mailbox/set (RFC 8621 2.5): creates, renames, moves and destroys mailboxes. */
#include <stdlib.h>

#include "jmapd/mailbox.h"
#include "jmapd/mailbox_rights.h"
#include "lib/base/user_input.h"

#include "lib/base/banned.h"

#define TEXT_MAX (MAILBOX_NAME_MAX + 1u)

static bool is_inbox(const struct email_index_mailbox *box)
{
	return box && view_equal(mailbox_info(box->mailbox)->name, VIEW("INBOX"));
}

/* Appends the new full name of `box`, after check_asked.  `box` is NULL for a new mailbox. */
static void put_name(struct call *c, const struct email_index_mailbox *box, const json_t *asked, struct buf *out)
{
	const json_t *parent = json_object_get(asked, "parentId"), *name = json_object_get(asked, "name");
	const struct view now = box ? mailbox_info(box->mailbox)->name : VIEW(""), own = jmap_mailbox_leaf_name(now);
	struct arena arena;

	if (json_is_string(parent)) {
		buf_put(out, mailbox_info(call_find_mailbox(c, text_of_json(parent))->mailbox)->name);
		buf_putc(out, '/');
	} else if (!parent) {
		buf_put(out, view_sub(now, 0, now.len - own.len));
	}
	arena_init(&arena);
	buf_put(out, name ? text_compose(text_of_json(name), &arena) : own); /* Net-Unicode: RFC 8621 2 */
	arena_finish(&arena);
}

/* Like call_change, for an op that sets a mailbox's name. */
static json_t *change_name(struct call *c, struct op *op, const json_t *asked)
{
	json_t *error = call_change(c, op);

	if (view_equal(text_of_json(json_object_get(error, "type")), VIEW("invalidProperties")))
		(void)json_object_set_new(error, "properties",
					  json_pack("[s]", json_object_get(asked, "name") ? "name" : "parentId"));
	return error;
}

static json_t *subscribe(struct call *c, struct view name, const json_t *wanted)
{
	struct op *op;

	if (!json_is_boolean(wanted) || json_is_true(wanted) == home_is_subscribed(c->mails->home, name))
		return NULL;
	op = op_create(OP_SUBSCRIBE);
	op->name = arena_copy(&op->arena, name);
	op->on = json_is_true(wanted);
	return call_change(c, op);
}

static bool is_order(const json_t *wanted)
{
	return json_is_integer(wanted) && json_integer_value(wanted) >= 0 &&
	       json_integer_value(wanted) <= SORT_ORDER_MAX;
}

/* Returns false if the mailbox already has the wanted sortOrder.  *out is in `arena`. */
static bool order_step(struct call *c, const struct mailbox_info *info, const json_t *wanted, struct arena *arena,
		       struct op_step *out)
{
	struct buf text;

	if (!wanted || (uint64_t)json_integer_value(wanted) == jmap_mailbox_sort_order(c->mails->home, info))
		return false;
	buf_init(&text, SIZE_MAX);
	jmap_mailbox_sort_setting(&info->id, &text);
	*out = (struct op_step){ .kind = OP_SETTING, .name = arena_copy(arena, buf_view(&text)) };
	text.len = 0;
	buf_printf(&text, "%lld", (long long)json_integer_value(wanted));
	out->value = arena_copy(arena, buf_view(&text));
	buf_finish(&text);
	return true;
}

static json_t *put_in_order(struct call *c, const struct mailbox_info *info, const json_t *wanted)
{
	struct op *op = op_create(OP_SETTING);
	struct op_step step;

	if (!order_step(c, info, wanted, &op->arena, &step)) {
		op_unref(&op);
		return NULL;
	}
	op->name = step.name;
	op->value = step.value;
	return call_change(c, op);
}

/* Sets *out to the role's IMAP special use.  Returns why `box` cannot have the role, or NULL.  `box` is NULL for a new
 * mailbox. */
static const char *use_of(struct call *c, const struct email_index_mailbox *box, const json_t *role,
			  enum special_use *out)
{
	struct buf name;
	bool known;

	*out = SPECIAL_NONE;
	if (!role || json_is_null(role))
		return NULL;
	buf_init(&name, TEXT_MAX);
	buf_putc(&name, '\\');
	buf_put(&name, text_of_json(role));
	known = special_use_of(buf_view(&name), out);
	buf_finish(&name);
	if (!known)
		return "this role cannot be assigned";
	for (unsigned i = 0; i < c->mails->n_boxes; i++) {
		const struct email_index_mailbox *other = &c->mails->boxes[i];

		if (other != box && other->mailbox && mailbox_info(other->mailbox)->special_use == *out)
			return "another mailbox has this role";
	}
	return NULL;
}

static json_t *change_role(struct call *c, const struct email_index_mailbox *box, const json_t *role)
{
	const struct mailbox_info *info = mailbox_info(box->mailbox);
	enum special_use use;
	struct op *op;

	if (!role || use_of(c, box, role, &use) || use == info->special_use)
		return NULL;
	op = op_create(OP_SPECIAL_USE);
	op->name = arena_copy(&op->arena, info->name);
	op->special_use = use;
	return call_change(c, op);
}

/* Returns why `box` cannot have this value of a property that clients may set, or NULL. */
static const char *check_value(struct call *c, const struct email_index_mailbox *box, const char *key,
			       const json_t *value)
{
	const struct view text = text_of_json(value);
	enum special_use use;

	if (is_inbox(box) && is_listed("name parentId role", view_str(key)))
		return "the name, parent and role of INBOX cannot be changed";
	if (strcmp(key, "name") == 0)
		return text.len > 0 && view_find(text, 0, '/') == text.len ? NULL
									   : "name must not be empty or contain /";
	if (strcmp(key, "parentId") == 0)
		return json_is_null(value) || call_find_mailbox(c, text) ? NULL : "there is no such parent";
	if (strcmp(key, "role") == 0)
		return use_of(c, box, value, &use);
	if (strcmp(key, "sortOrder") == 0)
		return is_order(value) ? NULL : "sortOrder must be a number from 0 to 2147483647";
	return json_is_boolean(value) ? NULL : "isSubscribed must be true or false";
}

/* Adds each right that differs to *error. */
static void check_rights(json_t *asked, const json_t *has, json_t **error)
{
	const char *key;
	json_t *value;

	json_object_foreach(asked, key, value) {
		json_t *path = json_sprintf("myRights/%s", key);

		if (!json_equal(value, json_object_get(has, key)))
			add_invalid(error, json_string_value(path), NULL);
		json_decref(path);
	}
}

/* The role "snoozed" comes with the name (mailbox/snooze.h). */
static bool creates_snoozed(const json_t *asked)
{
	return view_equal(text_of_json(json_object_get(asked, "role")), VIEW("snoozed")) &&
	       snooze_is_mailbox(text_of_json(json_object_get(asked, "name")), SPECIAL_NONE) &&
	       !json_is_string(json_object_get(asked, "parentId"));
}

/* Returns an error that names every invalid property, or NULL.  Server-set properties are accepted if unchanged, since
 * clients send back what they fetched (RFC 8620 5.3).  `box` is NULL for a new mailbox. */
static json_t *check_asked(struct call *c, const struct email_index_mailbox *box, const json_t *asked)
{
	json_t *value, *error = NULL, *has;
	const char *key, *wrong;

	email_index_build_threads(c->mails);
	has = box ? jmap_mailbox_describe(c, box)
		  : json_pack("{s:i, s:i, s:i, s:i, s:o}", "totalEmails", 0, "unreadEmails", 0, "totalThreads", 0,
			      "unreadThreads", 0, "myRights", jmap_mailbox_rights(c, NULL));
	json_object_foreach((json_t *)asked, key, value) {
		if (json_equal(value, json_object_get(has, key)) || is_share_with(key) ||
		    (!box && strcmp(key, "role") == 0 && creates_snoozed(asked)))
			continue;
		if (strcmp(key, "myRights") == 0 && json_is_object(value))
			check_rights(value, json_object_get(has, key), &error);
		else if (!is_listed("name parentId role sortOrder isSubscribed", view_str(key)))
			add_invalid(&error, key, NULL);
		else if ((wrong = check_value(c, box, key, value)))
			add_invalid(&error, key, wrong);
	}
	if (!box && !json_object_get(asked, "name"))
		add_invalid(&error, "name", "a mailbox needs a name");
	json_decref(has);
	return error ? error : jmap_mailbox_check_sharing(c, box ? &box->id : NULL, asked);
}

/* Otherwise a new mailbox inherits its parent's grants. */
static bool is_shared_at_creation(const json_t *asked)
{
	return json_is_object(json_object_get(asked, "shareWith"));
}

/* Returns the properties that the client does not know yet, a reference. */
static json_t *describe_new(struct call *c, const struct email_index_mailbox *box, const json_t *asked)
{
	json_t *all, *value;
	const char *key;

	email_index_build_threads(c->mails);
	all = jmap_mailbox_describe(c, box);
	json_object_foreach((json_t *)asked, key, value)
		if (json_equal(value, json_object_get(all, key)))
			(void)json_object_del(all, key);
	return all;
}

/* Sets the properties that OP_CREATE does not.  A guest's mailbox keeps the defaults, which the response reports. */
static json_t *set_up(struct call *c, struct view name, const json_t *asked)
{
	const json_t *subscribed = json_object_get(asked, "isSubscribed");
	const bool is_guest = c->host->guest;
	json_t *error = is_guest ? NULL : subscribe(c, name, subscribed ? subscribed : json_true());
	const struct email_index_mailbox *made;

	if (!error && !is_guest && (made = email_index_find_named(c->mails, name)))
		error = put_in_order(c, mailbox_info(made->mailbox), json_object_get(asked, "sortOrder"));
	if (!error && is_shared_at_creation(asked) && (made = email_index_find_named(c->mails, name)))
		error = jmap_mailbox_share(c, made->id, asked);
	return error;
}

static json_t *create(struct call *c, const json_t *asked, json_t **out)
{
	json_t *error = check_asked(c, NULL, asked);
	const struct email_index_mailbox *made;
	struct buf name;
	struct op *op;

	if (error)
		return error;
	buf_init(&name, SIZE_MAX);
	put_name(c, NULL, asked, &name);
	op = op_create(OP_CREATE);
	op->name = arena_copy(&op->arena, buf_view(&name));
	(void)use_of(c, NULL, json_object_get(asked, "role"), &op->special_use);
	error = change_name(c, op, asked);
	if (!error)
		error = set_up(c, buf_view(&name), asked);
	if (!error && (made = email_index_find_named(c->mails, buf_view(&name))))
		*out = describe_new(c, made, asked);
	buf_finish(&name);
	return error || *out ? error : set_error("serverFail", "the mailbox no longer exists");
}

/* Takes ownership of `batch`, which may be NULL.  Callers find the outcome in c->mails, and repeat failed steps alone
 * to get their errors. */
static void run_batch(struct call *c, struct op *batch)
{
	if (batch)
		json_decref(call_change(c, batch));
}

/* Adds the steps that create the mailbox, and {its name: `key`} to `planned`.  Skips a mailbox that has a role, is
 * shared, or is likely to be refused. */
static void plan_creation(struct call *c, const char *key, const json_t *asked, json_t *planned, struct op **batch)
{
	json_t *error = check_asked(c, NULL, asked);
	const bool on = !json_is_false(json_object_get(asked, "isSubscribed"));
	struct buf buffer;
	struct view name;

	json_decref(error);
	if (error || json_is_string(json_object_get(asked, "role")) || is_shared_at_creation(asked))
		return;
	buf_init(&buffer, SIZE_MAX);
	put_name(c, NULL, asked, &buffer);
	name = buf_view(&buffer);
	if (mailbox_name_check_new(name, NULL) == FAIL_NONE && !email_index_find_named(c->mails, name) &&
	    !json_object_getn(planned, (const char *)name.at, name.len) &&
	    home_mailboxes(c->mails->home, ONLY_MAIL) + json_object_size(planned) < MAILBOXES_MAX) {
		(void)op_batch_add(batch, &(struct op_step){ .kind = OP_CREATE, .name = name });
		(void)op_batch_add(batch, &(struct op_step){ .kind = OP_SUBSCRIBE, .name = name, .on = on });
		(void)json_object_setn_new(planned, (const char *)name.at, name.len, json_string(key));
	}
	buf_finish(&buffer);
}

_Static_assert(2 * OBJECTS_MAX <= OP_STEPS_MAX, "a call fits into one batch");

static void order_planned(struct call *c, const json_t *ready, json_t *planned)
{
	struct op *batch = NULL;
	struct arena arena;
	const char *name;
	json_t *key;

	arena_init(&arena);
	json_object_foreach(planned, name, key) {
		const struct email_index_mailbox *box = email_index_find_named(c->mails, view_str(name));
		const json_t *wanted = json_object_get(json_object_get(ready, json_string_value(key)), "sortOrder");
		struct op_step step;

		if (box && order_step(c, mailbox_info(box->mailbox), wanted, &arena, &step))
			(void)op_batch_add(&batch, &step);
	}
	arena_finish(&arena);
	run_batch(c, batch);
}

static void create_many(struct call *c, json_t *ready, json_t *made)
{
	struct op *batch = NULL;
	json_t *planned, *value;
	const char *key;

	if (c->host->guest || json_object_size(ready) < 2 ||
	    !op_batch_pays_off(c->mails->home, 2 * json_object_size(ready)))
		return;
	planned = json_object();
	json_object_foreach(ready, key, value)
		plan_creation(c, key, value, planned, &batch);
	run_batch(c, batch);
	order_planned(c, ready, planned);
	json_object_foreach(planned, key, value) {
		const struct email_index_mailbox *box = email_index_find_named(c->mails, view_str(key));
		const char *id = json_string_value(value);

		if (box)
			(void)json_object_set_new(made, id, describe_new(c, box, json_object_get(ready, id)));
	}
	json_decref(planned);
}

static json_t *rename_box(struct call *c, const struct email_index_mailbox *box, const json_t *patch)
{
	const struct view now = mailbox_info(box->mailbox)->name;
	json_t *error = NULL;
	struct buf to;
	struct op *op;

	buf_init(&to, SIZE_MAX);
	put_name(c, box, patch, &to);
	if (!view_equal(buf_view(&to), now)) {
		op = op_create(OP_RENAME);
		op->name = arena_copy(&op->arena, now);
		op->target = arena_copy(&op->arena, buf_view(&to));
		error = change_name(c, op, patch);
	}
	buf_finish(&to);
	return error;
}

static json_t *update(struct call *c, struct view id, const json_t *patch)
{
	const struct email_index_mailbox *box = call_find_mailbox(c, id);
	json_t *error;

	if (!box)
		return set_error("notFound", "there is no such mailbox");
	error = check_asked(c, box, patch);
	if (!error)
		error = rename_box(c, box, patch);
	box = call_find_mailbox(c, id);
	if (!error && box && !is_inbox(box))
		error = change_role(c, box, json_object_get(patch, "role"));
	box = call_find_mailbox(c, id);
	if (!error && box)
		error = put_in_order(c, mailbox_info(box->mailbox), json_object_get(patch, "sortOrder"));
	box = call_find_mailbox(c, id);
	if (!error && box)
		error = subscribe(c, mailbox_info(box->mailbox)->name, json_object_get(patch, "isSubscribed"));
	box = call_find_mailbox(c, id);
	return error || !box ? error : jmap_mailbox_share(c, box->id, patch);
}

/* Returns why the mailbox cannot be destroyed, or NULL. */
static json_t *check_destroy(struct call *c, const struct email_index_mailbox *box)
{
	if (!box)
		return set_error("notFound", "there is no such mailbox");
	if (c->request->login->is_restricted) /* only so many deleted mailboxes are retained */
		return set_error("forbidden", "the user's mail is still arriving");
	if (home_has_children(c->mails->home, mailbox_info(box->mailbox)->name))
		return set_error("mailboxHasChild", "the mailbox has child mailboxes; destroy or move them first");
	if (box->emails > 0 && !call_flag(c, "onDestroyRemoveEmails", false))
		return set_error("mailboxHasEmail", NULL);
	return NULL;
}

static json_t *destroy(struct call *c, struct view id)
{
	const struct email_index_mailbox *box = call_find_mailbox(c, id);
	json_t *error = check_destroy(c, box);
	struct op *op;

	if (error)
		return error;
	op = op_create(OP_DELETE);
	op->name = arena_copy(&op->arena, mailbox_info(box->mailbox)->name);
	op->on = true;
	return call_change(c, op);
}

struct doomed {
	const json_t *id;
	size_t name_len; /* 0: there was no such mailbox */
	bool is_done;
};

static int longest_first(const void *one, const void *other)
{
	const struct doomed *a = one, *b = other;

	return (a->name_len < b->name_len) - (a->name_len > b->name_len);
}

/* Destroys in one batch the mailboxes that have no children.  False: there were none. */
static bool destroy_leaves(struct call *c, struct doomed *all, size_t n)
{
	struct op *batch = NULL;
	bool any = false;

	for (size_t i = 0; i < n; i++) {
		const struct email_index_mailbox *box = call_find_mailbox(c, text_of_json(all[i].id));
		json_t *error = check_destroy(c, box);

		if (!error)
			(void)op_batch_add(&batch, &(struct op_step){ OP_DELETE, mailbox_info(box->mailbox)->name });
		json_decref(error);
	}
	run_batch(c, batch);
	for (size_t i = 0; i < n; i++)
		if (!all[i].is_done && all[i].name_len > 0 && !call_find_mailbox(c, text_of_json(all[i].id)))
			any = all[i].is_done = true;
	return any;
}

/* Destroys children before their parents, regardless of the order in the request. */
static void destroy_many(struct call *c, const json_t *ids, json_t *errors)
{
	const size_t n = json_array_size(ids);
	struct doomed *all = mem_array(n + 1, sizeof(all[0]));

	for (size_t i = 0; i < n; i++) {
		const struct email_index_mailbox *box = call_find_mailbox(c, text_of_json(json_array_get(ids, i)));

		all[i] = (struct doomed){ json_array_get(ids, i), box ? mailbox_info(box->mailbox)->name.len : 0 };
	}
	qsort(all, n, sizeof(all[0]), longest_first);
	while (n > 1 && op_batch_pays_off(c->mails->home, 0) && destroy_leaves(c, all, n))
		;
	for (size_t i = 0; i < n; i++) {
		json_t *error = all[i].is_done ? NULL : destroy(c, text_of_json(all[i].id));

		if (error)
			(void)json_object_set_new(errors, json_string_value(all[i].id), error);
	}
	mem_free(all);
}

void mailbox_set(struct call *c)
{
	call_set(c, &(struct setting){ .create = create,
				       .create_many = create_many,
				       .update = update,
				       .destroy_many = destroy_many });
}
