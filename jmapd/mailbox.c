/* jmapd/mailbox.c - Mailbox/get and /changes (RFC 8621 2.1, 2.2). */
#include "jmapd/mailbox.h"

#include "jmapd/email_changes.h"
#include "jmapd/mailbox_rights.h"

#include "lib/base/banned.h"

/* Names. ----------------------------------------------------------------------------------------------------------- */

struct view jmap_mailbox_leaf_name(struct view name)
{
	size_t from = name.len;

	while (from > 0 && name.at[from - 1] != '/')
		from--;
	return view_from(name, from);
}

const struct email_index_mailbox *jmap_mailbox_parent(const struct email_index *m, struct view name)
{
	const size_t own = jmap_mailbox_leaf_name(name).len;

	return own == name.len ? NULL : email_index_find_named(m, view_sub(name, 0, name.len - own - 1));
}

/* Returns the IMAP attribute in lower case, without the backslash (RFC 8621 2, IANA "IMAP Mailbox Name Attributes"). */
static json_t *role_of(const struct mailbox_info *info)
{
	const char *name = special_use_name(info->special_use);
	char role[16] = "";

	if (view_equal(info->name, VIEW("INBOX")))
		return json_string("inbox");
	if (snooze_is_mailbox(info->name, info->special_use))
		return json_string("snoozed");
	if (!name[0])
		return json_null();
	for (size_t i = 0; name[i + 1] && i < sizeof(role) - 1; i++)
		role[i] = (char)ascii_lower((uint8_t)name[i + 1]);
	return json_string(role);
}

/* Order. ----------------------------------------------------------------------------------------------------------- */

void jmap_mailbox_sort_setting(const struct guid *mailbox, struct buf *out)
{
	buf_puts(out, "order/");
	guid_put(out, mailbox);
}

uint64_t jmap_mailbox_sort_order(const struct home *h, const struct mailbox_info *info)
{
	uint64_t order = view_equal(info->name, VIEW("INBOX")) ? 1 : info->special_use ? 5 : 10;
	struct buf setting;

	buf_init(&setting, SIZE_MAX);
	jmap_mailbox_sort_setting(&info->id, &setting);
	(void)view_decimal(home_setting(h, buf_view(&setting)), SORT_ORDER_MAX, &order);
	buf_finish(&setting);
	return order;
}

/* Mailbox/get. ----------------------------------------------------------------------------------------------------- */

json_t *jmap_mailbox_describe(struct call *c, const struct email_index_mailbox *box)
{
	const struct mailbox_info *info = mailbox_info(box->mailbox);
	const struct email_index_mailbox *parent = jmap_mailbox_parent(c->mails, info->name);
	json_t *all = json_pack("{s:o, s:o, s:o, s:I, s:i, s:i, s:i, s:i, s:b}", "name",
				json_of_text(jmap_mailbox_leaf_name(info->name)), "parentId",
				parent ? id_of_box(&parent->id) : json_null(), "role", role_of(info), "sortOrder",
				(json_int_t)jmap_mailbox_sort_order(c->mails->home, info), "totalEmails",
				(int)box->emails, "unreadEmails", (int)box->unread, "totalThreads", (int)box->threads,
				"unreadThreads", (int)box->unread_threads, "isSubscribed",
				(int)home_is_subscribed(c->mails->home, info->name));

	(void)json_object_set_new(all, "myRights", jmap_mailbox_rights(c, box));
	(void)json_object_set_new(all, "id", id_of_box(&box->id));
	return all;
}

/* Clients that do not use the capability get shareWith only if they name it. */
static json_t *describe_shared(struct call *c, const struct email_index_mailbox *box)
{
	const json_t *wanted = call_arg(c, "properties", JSON_ARRAY);
	json_t *all = jmap_mailbox_describe(c, box);

	if (wanted ? is_wanted(wanted, "shareWith") : c->request->uses_sharing)
		(void)json_object_set_new(all, "shareWith", jmap_mailbox_share_with(c, &box->id));
	return all;
}

static json_t *put_box(struct call *c, struct view id, void *ctx)
{
	const struct email_index_mailbox *box = call_find_mailbox(c, id);

	(void)ctx;
	email_index_build_threads(c->mails);
	return box ? describe_shared(c, box) : NULL;
}

static void put_all(struct call *c, json_t *list, void *ctx)
{
	(void)ctx;
	email_index_build_threads(c->mails);
	for (unsigned i = 0; i < c->mails->n_boxes; i++)
		if (c->mails->boxes[i].mailbox)
			(void)json_array_append_new(list, describe_shared(c, &c->mails->boxes[i]));
}

void mailbox_get(struct call *c)
{
	call_get(c,
		 &(struct getting){ .put = put_box,
				    .all = put_all,
				    .properties = "name parentId role sortOrder totalEmails unreadEmails totalThreads "
						  "unreadThreads myRights isSubscribed shareWith" });
}

/* Mailbox/changes. ------------------------------------------------------------------------------------------------- */

/* A parent can be created or deleted independently of its children. */
static bool has_same_parent(struct call *c, struct home *was, struct view name)
{
	const struct email_index_mailbox *is = jmap_mailbox_parent(c->mails, name);
	const size_t own = jmap_mailbox_leaf_name(name).len;
	struct mailbox *old = NULL;
	struct failure why;

	if (own < name.len &&
	    home_find(was, c->host->source, view_sub(name, 0, name.len - own - 1), &old, &why) != FAIL_NONE)
		old = NULL;
	return old && is ? guid_equal(&mailbox_info(old)->id, &is->id) : !old && !is;
}

/* True if the mailbox is unchanged, apart from its messages. */
static bool is_same(struct call *c, struct home *was, const struct mailbox *old, const struct mailbox *new)
{
	const struct view name = mailbox_info(new)->name;

	return view_equal(mailbox_info(old)->name, name) &&
	       mailbox_info(old)->special_use == mailbox_info(new)->special_use &&
	       jmap_mailbox_sort_order(was, mailbox_info(old)) ==
		       jmap_mailbox_sort_order(c->mails->home, mailbox_info(new)) &&
	       home_is_subscribed(was, name) == home_is_subscribed(c->mails->home, name) &&
	       has_same_parent(c, was, name) && jmap_mailbox_has_same_rights(c, was, mailbox_info(new));
}

/* Marks in `touched`, by index, the mailboxes whose counts may have changed through other mailboxes: a thread counts as
 * unread in every mailbox that has one of its messages. */
static enum fail find_touched(struct call *c, struct home *was, bool *touched, struct failure *why)
{
	struct mail_changes changes;
	const enum fail f = email_index_changes(c->mails, was, c->host->source, &changes, why);

	for (size_t i = 0; i < changes.n; i++) {
		size_t n = 0;
		const struct mail_copy *const *copies =
			email_index_find_thread(c->mails, view_of(changes.at[i].thread, THREAD_ID_LEN), &n);

		for (size_t k = 0; k < n; k++)
			touched[copies[k]->box] = true;
	}
	mail_changes_finish(&changes);
	return f;
}

/* Records mailbox `i` of the newer state, if it is new or has changed. */
static enum fail note_box(struct call *c, struct home *was, unsigned i, const bool *touched,
			  struct jmap_mailbox_diff *out, struct failure *why)
{
	struct mailbox *old, *new;
	const struct email_index_mailbox *box;
	enum fail f = home_mailbox(c->mails->home, c->host->source, i, &new, why);
	bool same;

	if (f != FAIL_NONE)
		return f;
	box = email_index_find_mailbox(c->mails, &mailbox_info(new)->id);
	f = home_find_id(was, c->host->source, &box->id, &old, why);
	if (f == FAIL_NOTFOUND)
		(void)json_array_append_new(out->created, id_of_box(&box->id));
	if (f != FAIL_NONE)
		return f == FAIL_NOTFOUND ? FAIL_NONE : f;
	same = is_same(c, was, old, new);
	if (!same || touched[box - c->mails->boxes] ||
	    mailbox_info(old)->highestmodseq != mailbox_info(new)->highestmodseq)
		(void)json_array_append_new(out->updated, id_of_box(&box->id));
	out->more = out->more || !same;
	return FAIL_NONE;
}

bool jmap_mailbox_diff(struct call *c, struct home *was, struct jmap_mailbox_diff *out)
{
	bool *touched = mem_zalloc(c->mails->n_boxes + 1);
	struct mailbox *old;
	struct failure why;
	enum fail f = find_touched(c, was, touched, &why);

	*out = (struct jmap_mailbox_diff){ json_array(), json_array(), json_array(), false };
	for (unsigned i = 0; f == FAIL_NONE && i < home_mailboxes(c->mails->home, ONLY_MAIL); i++)
		f = note_box(c, was, i, touched, out, &why);
	for (unsigned i = 0; f == FAIL_NONE && i < home_mailboxes(was, ONLY_MAIL); i++) {
		f = home_mailbox(was, c->host->source, i, &old, &why);
		if (f == FAIL_NONE && !email_index_find_mailbox(c->mails, &mailbox_info(old)->id))
			(void)json_array_append_new(out->destroyed, id_of_box(&mailbox_info(old)->id));
	}
	if (f != FAIL_NONE)
		call_fail_with(c, f, &why);
	mem_free(touched);
	return f == FAIL_NONE;
}

void mailbox_changes(struct call *c)
{
	struct home *was = call_since(c);
	struct jmap_mailbox_diff changed;
	bool only_counts;

	if (!was)
		return;
	(void)jmap_mailbox_diff(c, was, &changed);
	only_counts = !changed.more && json_array_size(changed.updated) > 0 &&
		      json_array_size(changed.created) + json_array_size(changed.destroyed) == 0;
	call_changes(c, changed.created, changed.updated, changed.destroyed);
	(void)json_object_set_new(
		c->out, "updatedProperties",
		only_counts ? json_pack("[s, s, s, s]", "totalEmails", "unreadEmails", "totalThreads", "unreadThreads")
			    : json_null());
	home_unref(&was);
}
