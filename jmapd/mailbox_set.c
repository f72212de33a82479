/* jmapd/mailbox_set.c - Mailbox/set (RFC 8621 2.5): mailboxes are made, renamed, moved and removed. */
#include "jmapd/box.h"

#include "base/banned.h"

#define TEXT_MAX (MAILBOX_NAME_MAX + 1u)

/* The whole name of one in `parent`; no octets: it cannot have that name. */
static bool put_name(struct call *c, const json_t *parent, struct view own, struct buf *out)
{
	const struct mail_box *in;
	struct guid guid;

	if (own.len == 0 || view_find(own, 0, '/') < own.len)
		return false;
	if (json_is_string(parent)) {
		in = box_of_id(call_id(c, text_of_json(parent)), &guid) ? mails_box(c->mails, &guid) : NULL;
		if (!in)
			return false;
		buf_put(out, mailbox_info(in->mailbox)->name);
		buf_putc(out, '/');
	}
	buf_put(out, own);
	return buf_fits(out);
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

static json_t *put_in_order(struct call *c, const struct mailbox_info *info, const json_t *wanted)
{
	struct buf text;
	struct op *op;

	if (!wanted || (uint64_t)json_integer_value(wanted) == box_sort_order(c->mails->home, info))
		return NULL;
	op = op_create(OP_SETTING);
	buf_init(&text, SIZE_MAX);
	box_sort_setting(&info->id, &text);
	op->name = arena_copy(&op->arena, buf_view(&text));
	text.len = 0;
	buf_printf(&text, "%lld", (long long)json_integer_value(wanted));
	op->value = arena_copy(&op->arena, buf_view(&text));
	buf_finish(&text);
	return call_change(c, op);
}

/* *out: what IMAP calls the role.  Returns an error if `box` cannot have it, or NULL; `box` NULL: a new one. */
static json_t *use_of(struct call *c, const struct mail_box *box, const json_t *role, enum special_use *out)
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
		return invalid_property("role", "no mailbox can be given this role");
	for (unsigned i = 0; i < c->mails->n_boxes; i++) {
		const struct mail_box *other = &c->mails->boxes[i];

		if (other != box && other->mailbox && mailbox_info(other->mailbox)->special_use == *out)
			return invalid_property("role", "another mailbox has this role");
	}
	return NULL;
}

static json_t *change_role(struct call *c, const struct mail_box *box, const json_t *role)
{
	const struct mailbox_info *info = mailbox_info(box->mailbox);
	enum special_use use;
	json_t *error = use_of(c, box, role, &use);
	struct op *op;

	if (error || !role || use == info->special_use)
		return error;
	op = op_create(OP_SPECIAL_USE);
	op->name = arena_copy(&op->arena, info->name);
	op->special_use = use;
	return call_change(c, op);
}

static bool can_set(const char *property)
{
	static const char *const all[] = { "name", "parentId", "isSubscribed", "role", "sortOrder" };

	for (size_t i = 0; i < sizeof(all) / sizeof(all[0]); i++)
		if (strcmp(all[i], property) == 0)
			return true;
	return false;
}

static json_t *create(struct call *c, const json_t *asked, json_t **out)
{
	const struct view own = text_of_json(json_object_get(asked, "name"));
	const json_t *subscribed = json_object_get(asked, "isSubscribed"), *order = json_object_get(asked, "sortOrder");
	struct mailbox *made;
	struct failure why;
	enum special_use use;
	struct buf name;
	json_t *error = use_of(c, NULL, json_object_get(asked, "role"), &use), *value;
	const char *key;
	struct op *op;

	json_object_foreach((json_t *)asked, key, value) if (!can_set(key))
		add_invalid(&error, key, "this property of a mailbox cannot be set");
	if (order && !is_order(order))
		add_invalid(&error, "sortOrder", "sortOrder is a number from 0 to 2147483647");
	if (error)
		return error;
	buf_init(&name, MAILBOX_NAME_MAX);
	if (!put_name(c, json_object_get(asked, "parentId"), own, &name)) {
		buf_finish(&name);
		return set_error("invalidProperties", "no mailbox can have this name or parent");
	}
	op = op_create(OP_CREATE);
	op->name = arena_copy(&op->arena, buf_view(&name));
	op->special_use = use;
	error = call_change(c, op);
	if (!error)
		error = subscribe(c, buf_view(&name), subscribed);
	if (!error && home_find(c->mails->home, c->host->source, buf_view(&name), &made, &why) == FAIL_NONE)
		error = put_in_order(c, mailbox_info(made), order);
	if (!error && home_find(c->mails->home, c->host->source, buf_view(&name), &made, &why) == FAIL_NONE)
		*out = json_pack("{s:o, s:i, s:i, s:i, s:i, s:b}", "id", id_of_box(&mailbox_info(made)->id),
				 "totalEmails", 0, "unreadEmails", 0, "totalThreads", 0, "unreadThreads", 0,
				 "isSubscribed", (int)home_is_subscribed(c->mails->home, buf_view(&name)));
	buf_finish(&name);
	return error || *out ? error : set_error("serverFail", "the mailbox has gone already");
}

static json_t *rename_box(struct call *c, const struct mail_box *box, const json_t *patch)
{
	const struct view now = mailbox_info(box->mailbox)->name;
	const json_t *parent = json_object_get(patch, "parentId"), *name = json_object_get(patch, "name");
	size_t own = now.len;
	json_t *error = NULL;
	struct buf to;
	struct op *op;

	if (!parent && !name)
		return NULL;
	while (own > 0 && now.at[own - 1] != '/')
		own--;
	buf_init(&to, MAILBOX_NAME_MAX);
	if (!parent)
		buf_put(&to, view_sub(now, 0, own));
	if (!put_name(c, parent, name ? text_of_json(name) : view_from(now, own), &to)) {
		error = set_error("invalidProperties", "no mailbox can have this name or parent");
	} else if (!view_equal(buf_view(&to), now)) {
		op = op_create(OP_RENAME);
		op->name = arena_copy(&op->arena, now);
		op->target = arena_copy(&op->arena, buf_view(&to));
		error = call_change(c, op);
	}
	buf_finish(&to);
	return error;
}

static bool is_inbox(const struct mail_box *box)
{
	return view_equal(mailbox_info(box->mailbox)->name, VIEW("INBOX"));
}

/* What only the node sets may be there if it is as it is: clients send back what they were given (RFC 8620 5.3).
 * Returns an error that names all that is wrong, or NULL. */
static json_t *check_patch(struct call *c, const struct mail_box *box, const json_t *patch)
{
	json_t *value, *error = NULL, *whole;
	const char *key;

	mails_by_thread(c->mails);
	whole = box_describe(c, box);
	json_object_foreach((json_t *)patch, key, value)
	{
		const bool fixed = strcmp(key, "role") == 0 && is_inbox(box);
		const bool fits = strcmp(key, "sortOrder") != 0 || is_order(value);

		if (!json_equal(value, json_object_get(whole, key)) && (fixed || !fits || !can_set(key)))
			add_invalid(&error, key, "this property of a mailbox cannot be set, or not to this");
	}
	json_decref(whole);
	return error;
}

static json_t *update(struct call *c, struct view id, const json_t *patch)
{
	const struct mail_box *box;
	struct guid guid;
	json_t *error;

	box = box_of_id(id, &guid) ? mails_box(c->mails, &guid) : NULL;
	if (!box)
		return set_error("notFound", "there is no such mailbox");
	error = check_patch(c, box, patch);
	if (!error)
		error = rename_box(c, box, patch);
	box = mails_box(c->mails, &guid);
	if (!error && box && !is_inbox(box))
		error = change_role(c, box, json_object_get(patch, "role"));
	box = mails_box(c->mails, &guid);
	if (!error && box)
		error = put_in_order(c, mailbox_info(box->mailbox), json_object_get(patch, "sortOrder"));
	box = mails_box(c->mails, &guid);
	return error || !box ? error
			     : subscribe(c, mailbox_info(box->mailbox)->name, json_object_get(patch, "isSubscribed"));
}

static bool has_child(const struct mails *m, struct view name)
{
	for (unsigned i = 0; i < m->n_boxes; i++) {
		const struct view other = m->boxes[i].mailbox ? mailbox_info(m->boxes[i].mailbox)->name : VIEW_NONE;

		if (other.len > name.len && view_starts(other, name) && other.at[name.len] == '/')
			return true;
	}
	return false;
}

static json_t *destroy(struct call *c, struct view id)
{
	const struct mail_box *box;
	struct guid guid;
	struct op *op;

	box = box_of_id(id, &guid) ? mails_box(c->mails, &guid) : NULL;
	if (!box)
		return set_error("notFound", "there is no such mailbox");
	if (has_child(c->mails, mailbox_info(box->mailbox)->name))
		return set_error("mailboxHasChild", "there are mailboxes in it");
	if (box->emails > 0 && !call_flag(c, "onDestroyRemoveEmails", false))
		return set_error("mailboxHasEmail", "there is mail in it");
	op = op_create(OP_DELETE);
	op->name = arena_copy(&op->arena, mailbox_info(box->mailbox)->name);
	op->on = true;
	return call_change(c, op);
}

void mailbox_set(struct call *c)
{
	call_set(c, &(struct setting){ .create = create, .update = update, .destroy = destroy });
}
