/* mailbox/acl.c - grants on mailboxes (acl.h). */
#include "mailbox/acl.h"

#include "mailbox/state.h"
#include "mailbox/threads.h"

#include "lib/base/banned.h"

#define GRANTS        "acl/"     /* followed by the mailbox id, '/' and the grantee */
#define REMOVALS      "acl-end/" /* the same; each revocation has a new random value */
#define ON_COLLECTION "collection"
#define KNOWN         8u /* bytes of the hash */

/* Rights. ---------------------------------------------------------------------------------------------------------- */

static const char letters[] = "lrswipkxtea"; /* in the order of enum acl_right */

bool acl_read_rights(struct view text, unsigned *out)
{
	unsigned rights = 0;

	for (size_t i = 0; i < text.len; i++) {
		const char *at = text.at[i] ? strchr(letters, text.at[i]) : NULL;

		if (at)
			rights |= 1u << (at - letters);
		else if (text.at[i] == 'c')
			rights |= ACL_CREATE | ACL_DELETE;
		else if (text.at[i] == 'd')
			rights |= ACL_EXPUNGE | ACL_MARK;
		else
			return false;
	}
	*out = rights;
	return true;
}

static void put_letters(struct buf *out, unsigned rights)
{
	for (unsigned i = 0; letters[i]; i++)
		if (rights >> i & 1)
			buf_putc(out, (uint8_t)letters[i]);
}

void acl_put_rights(struct buf *out, unsigned rights)
{
	put_letters(out, rights);
	if (rights & (ACL_CREATE | ACL_DELETE))
		buf_putc(out, 'c');
	if (rights & (ACL_EXPUNGE | ACL_MARK))
		buf_putc(out, 'd');
}

/* The hash of the owner's state (A1). ------------------------------------------------------------------------------ */

static bool is_setting(const struct home_line *l, struct view prefix)
{
	return view_equal(l->key, VIEW("setting")) && view_starts(l->name, prefix);
}

static bool has_word(struct view words, struct view word)
{
	while (words.len)
		if (view_equal(view_cut(&words, ','), word))
			return true;
	return false;
}

/* Appends the ids of all mailboxes absorbed into this one, directly or not.  `out` starts with its own id and a ','. */
static void put_parts(const struct home *h, struct buf *out)
{
	const struct line_range absorbed = home_line_range(h, "absorbed", VIEW(""));
	const unsigned n = absorbed.end - absorbed.first;
	bool *is_part = mem_array((size_t)n + 1, sizeof(*is_part));
	struct buf next; /* ids whose absorbed mailboxes are still to be found */

	buf_init(&next, SIZE_MAX);
	buf_put(&next, buf_view(out));
	for (size_t at = 0; at < next.len; at += 2 * GUID_LEN + 1)
		for (unsigned i = 0; i < n; i++) {
			const struct home_line *l = home_line_at(h, absorbed.first + i);

			if (is_part[i] || l->name.len != 2 * GUID_LEN ||
			    !has_word(l->value, view_sub(buf_view(&next), at, 2 * GUID_LEN)))
				continue;
			is_part[i] = true;
			buf_put(&next, l->name);
			buf_putc(&next, ',');
		}
	for (unsigned i = 0; i < n; i++) /* in line order, not discovery order */
		if (is_part[i]) {
			buf_put(out, home_line_at(h, absorbed.first + i)->name);
			buf_putc(out, ',');
		}
	buf_finish(&next);
	mem_free(is_part);
}

static void put_name(struct buf *out, const char *kind, const struct guid *mailbox, struct view who)
{
	buf_puts(out, kind);
	guid_put(out, mailbox);
	buf_putc(out, '/');
	buf_put(out, who);
}

/* Appends the hash, in hexadecimal digits. */
static void put_known(struct buf *out, const struct home *h, const struct guid *mailbox, struct view who)
{
	struct buf name, text;
	struct oid sum;

	buf_init(&name, SIZE_MAX);
	buf_init(&text, SIZE_MAX);
	guid_put(&text, mailbox);
	buf_putc(&text, ',');
	put_parts(h, &text);
	put_name(&name, REMOVALS, mailbox, who);
	buf_put(&text, home_setting(h, buf_view(&name)));
	sum = object_id(OBJECT_BLOB, buf_view(&text));
	buf_hex(out, view_of(sum.at, KNOWN));
	buf_finish(&name);
	buf_finish(&text);
}

/* Grants. ---------------------------------------------------------------------------------------------------------- */

struct line {
	struct guid mailbox;
	struct acl_grant grant;
	struct view known;
};

/* Parses a grant, valid or not. */
static bool read_line(const struct home_line *l, struct line *out)
{
	struct view name = view_from(l->name, strlen(GRANTS)), rest = l->value;
	uint64_t since;

	if (!is_setting(l, VIEW(GRANTS)) || !guid_of_hex(view_cut(&name, '/'), &out->mailbox) ||
	    !acl_read_rights(view_cut(&rest, ' '), &out->grant.rights) || !out->grant.rights ||
	    !view_decimal(view_cut(&rest, ' '), INT64_MAX, &since))
		return false;
	out->grant.who = name;
	out->grant.since = (int64_t)since;
	out->known = view_cut(&rest, ' ');
	out->grant.is_on_collection = view_equal(rest, VIEW(ON_COLLECTION));
	return true;
}

/* (A1) */
static bool counts(const struct home *h, const struct line *l)
{
	struct buf known;
	bool same;

	buf_init(&known, SIZE_MAX);
	put_known(&known, h, &l->mailbox, l->grant.who);
	same = view_equal(l->known, buf_view(&known));
	buf_finish(&known);
	return same;
}

/* (A2) */
static bool is_for(const struct line *l, const struct acl_person *person)
{
	return view_equal(l->grant.who, person->name) && l->grant.since >= person->created;
}

static struct line_range entries_of(const struct home *h, const char *kind, const struct guid *mailbox)
{
	struct line_range entries;
	struct buf prefix;

	buf_init(&prefix, SIZE_MAX);
	put_name(&prefix, kind, mailbox, VIEW(""));
	entries = home_line_range(h, "setting", buf_view(&prefix));
	buf_finish(&prefix);
	return entries;
}

bool acl_next(const struct home *h, const struct guid *mailbox, unsigned *at, struct acl_grant *out)
{
	const struct line_range grants = entries_of(h, GRANTS, mailbox);
	struct line line;

	if (*at < grants.first)
		*at = grants.first;
	while (*at < grants.end)
		if (read_line(home_line_at(h, (*at)++), &line) && counts(h, &line)) {
			*out = line.grant;
			return true;
		}
	return false;
}

unsigned acl_rights(const struct home *h, const struct guid *mailbox, const struct acl_person *person)
{
	const struct home_line *l;
	struct line line;
	struct buf name;

	if (person->is_member)
		return ACL_OF_MEMBER;
	buf_init(&name, SIZE_MAX);
	put_name(&name, GRANTS, mailbox, person->name);
	l = home_line(h, "setting", buf_view(&name));
	buf_finish(&name);
	return l && read_line(l, &line) && is_for(&line, person) && counts(h, &line) ? line.grant.rights : 0;
}

bool acl_shares_any(const struct home *h, const struct acl_person *person)
{
	const struct line_range grants = home_line_range(h, "setting", VIEW(GRANTS));
	struct line line;

	for (unsigned i = grants.first; i < grants.end; i++)
		if (read_line(home_line_at(h, i), &line) && !line.grant.is_on_collection && is_for(&line, person) &&
		    counts(h, &line))
			return true;
	return false;
}

void acl_each_grant(const struct home *h, void (*each)(void *ctx, const struct acl_grant *grant), void *ctx)
{
	const struct line_range grants = home_line_range(h, "setting", VIEW(GRANTS));
	struct line line;

	for (unsigned i = grants.first; i < grants.end; i++)
		if (read_line(home_line_at(h, i), &line) && counts(h, &line))
			each(ctx, &line.grant);
}

const struct oid *acl_version(const struct home *h)
{
	return &h->settings;
}

bool acl_parse_setting_name(struct view name, struct guid *mailbox, bool *is_grant)
{
	*is_grant = view_starts(name, VIEW(GRANTS));
	if (!*is_grant && !view_starts(name, VIEW(REMOVALS)))
		return false;
	(void)view_cut(&name, '/');
	return guid_of_hex(view_cut(&name, '/'), mailbox);
}

unsigned acl_entries(const struct home *h)
{
	const struct line_range grants = home_line_range(h, "setting", VIEW(GRANTS));
	const struct line_range removals = home_line_range(h, "setting", VIEW(REMOVALS));

	return grants.end - grants.first + removals.end - removals.first;
}

bool acl_is_over_limit(const struct home *h, unsigned rights)
{
	return rights != 0 && acl_entries(h) >= ACL_ENTRIES_MAX;
}

/* Changes. --------------------------------------------------------------------------------------------------------- */

static void put_grant(struct buf *out, const struct home *h, const struct guid *mailbox, const struct acl_grant *g)
{
	put_letters(out, g->rights);
	buf_putc(out, ' ');
	buf_decimal(out, (uint64_t)g->since);
	buf_putc(out, ' ');
	put_known(out, h, mailbox, g->who);
	if (g->is_on_collection)
		buf_puts(out, " " ON_COLLECTION);
}

static struct op *setting(const char *kind, const struct guid *mailbox, struct view who, const struct buf *value)
{
	struct op *op = op_create(OP_SETTING);
	struct buf name;

	buf_init(&name, SIZE_MAX);
	put_name(&name, kind, mailbox, who);
	op->name = arena_copy(&op->arena, buf_view(&name));
	op->value = arena_copy(&op->arena, buf_view(value));
	buf_finish(&name);
	return op;
}

/* The user may have been created on a node whose clock was ahead. */
static struct op *grant_op(const struct home *h, const struct guid *mailbox, const struct acl_person *person,
			   struct acl_grant grant)
{
	struct buf value;
	struct op *op;

	if (grant.since < person->created)
		grant.since = person->created;
	buf_init(&value, SETTING_LEN_MAX);
	put_grant(&value, h, mailbox, &grant);
	op = setting(GRANTS, mailbox, person->name, &value);
	buf_finish(&value);
	return op;
}

struct op *acl_op_grant(const struct home *h, const struct guid *mailbox, const struct acl_person *person,
			unsigned rights, int64_t now)
{
	return grant_op(h, mailbox, person, (struct acl_grant){ person->name, rights, now, false });
}

struct op *acl_op_grant_collection(const struct home *h, const struct guid *collection, const struct acl_person *person,
				   unsigned rights, int64_t now)
{
	return grant_op(h, collection, person, (struct acl_grant){ person->name, rights, now, true });
}

struct op *acl_op_revoke(const struct guid *mailbox, struct view who, const struct guid *seed)
{
	struct buf value;
	struct op *op;

	buf_init(&value, 2 * GUID_LEN);
	guid_put(&value, seed);
	op = setting(REMOVALS, mailbox, who, &value);
	buf_finish(&value);
	return op;
}

/* Revocations are kept: another node's state may revive the mailbox, and with it a grant that predates them. */
void acl_forget(struct home *h, const struct guid *mailbox)
{
	const struct line_range grants = entries_of(h, GRANTS, mailbox);

	for (unsigned i = grants.end; i-- > grants.first;)
		home_set_line(h, "setting", home_line_at(h, i)->name, VIEW_NONE, (struct stamp){ 0 });
}

void acl_inherit(struct home *h, const struct guid *above, const struct guid *mailbox, struct stamp stamp)
{
	struct acl_grant grant;
	struct buf name, value;

	buf_init(&name, SIZE_MAX);
	buf_init(&value, SETTING_LEN_MAX);
	for (unsigned i = 0; acl_next(h, above, &i, &grant);) {
		unsigned before = home_line_count(h);

		buf_clear(&name);
		buf_clear(&value);
		put_name(&name, GRANTS, mailbox, grant.who);
		put_grant(&value, h, mailbox, &grant);
		home_set_line(h, "setting", buf_view(&name), buf_view(&value), stamp);
		if (memcmp(mailbox->at, above->at, GUID_LEN) < 0)
			i += home_line_count(h) - before; /* the new line was inserted before this one */
	}
	buf_finish(&name);
	buf_finish(&value);
}

/* An account as other users see it. -------------------------------------------------------------------------------- */

/* Every listed mailbox needs a tree that the store keeps, so this uses the real INBOX's.  Nothing is read from it. */
static void put_empty_inbox(struct home *view, const struct home *h, const struct guid *id)
{
	struct mailbox *m = mailbox_create(VIEW("INBOX"), id, 1, (struct stamp){ 1, 0 });
	int real = home_index(h, VIEW("INBOX"));

	m->tree = real >= 0 ? home_entry_at(h, (unsigned)real)->tree : h->tree;
	home_put_mailbox(view, m);
	mailbox_unref(&m);
}

/* Removes settings and subscriptions. */
static void drop_lines(struct home *view)
{
	for (unsigned i = home_line_count(view); i-- > 0;) {
		const struct home_line *l = home_line_at(view, i);

		if (view_equal(l->key, VIEW("setting")) || view_equal(l->key, VIEW("subscribe")))
			sorted_remove(&view->lines, l);
	}
}

enum fail acl_account_view(struct home *h, struct source *s, const struct acl_person *person, unsigned rights,
			   const struct guid *inbox, struct home **out, struct failure *why)
{
	struct home *view = home_copy(h);
	enum fail worst = FAIL_NONE;

	drop_lines(view);
	for (unsigned i = home_mailboxes(h, WITH_COLLECTIONS); i-- > 0;) {
		struct view name = home_entry_at(h, i)->name;
		struct mailbox *m;
		enum fail f = home_find(h, s, name, &m, why);

		if (f == FAIL_AGAIN)
			worst = f; /* continue, to request the other mailboxes too */
		if (f != FAIL_NONE || !(acl_rights(h, &m->info.id, person) & rights))
			home_remove_mailbox(view, name);
		else
			home_set_line(view, "subscribe", name, view_of("", 0), (struct stamp){ 0 });
	}
	if (worst == FAIL_NONE && inbox && home_index(view, VIEW("INBOX")) < 0) {
		put_empty_inbox(view, h, inbox);
		home_set_line(view, "subscribe", VIEW("INBOX"), view_of("", 0), (struct stamp){ 0 });
	}
	if (worst == FAIL_NONE)
		*out = home_ref(view);
	home_unref(&view);
	return worst;
}

/* Appends what a guest with these rights can know of the mailbox. */
static void put_visible(struct buf *out, const struct home *h, const struct mailbox *m, unsigned rights)
{
	struct acl_grant grant;

	guid_put(out, &m->info.id);
	buf_printf(out, " %u %u %.*s\n", rights, (unsigned)m->info.special_use, VIEW_FMT(m->info.name));
	if (rights & ACL_READ)
		buf_put(out, view_of(m->tree.at, OID_LEN));
	for (unsigned at = 0; rights & ACL_ADMINISTER && acl_next(h, &m->info.id, &at, &grant);)
		buf_printf(out, "%u %.*s\n", grant.rights, VIEW_FMT(grant.who));
}

enum fail acl_guest_state(struct home *h, struct source *s, const struct acl_person *person, uint64_t *out,
			  struct failure *why)
{
	const struct line_range grants = home_line_range(h, "setting", VIEW(GRANTS));
	enum fail f = FAIL_NONE;
	struct buf visible;
	struct oid sum;

	buf_init(&visible, SIZE_MAX);
	buf_put(&visible, person->name);
	for (unsigned i = grants.first; i < grants.end && f == FAIL_NONE; i++) {
		struct mailbox *m;
		struct line line;

		if (!read_line(home_line_at(h, i), &line) || !(line.grant.rights & ACL_LOOKUP) ||
		    line.grant.is_on_collection || !is_for(&line, person) || !counts(h, &line))
			continue;
		f = home_find_id(h, s, &line.mailbox, &m, why);
		if (f == FAIL_NONE)
			put_visible(&visible, h, m, line.grant.rights);
		else if (f == FAIL_NOTFOUND) /* before format 3, grants outlive their mailbox */
			f = FAIL_NONE;
	}
	sum = object_id(OBJECT_BLOB, buf_view(&visible));
	buf_finish(&visible);
	if (f != FAIL_NONE)
		return f;
	*out = 1;
	for (unsigned i = 0; i < sizeof(*out) - 1; i++)
		*out = *out << 8 | sum.at[i];
	return FAIL_NONE;
}

static void copy_entries(struct home *view, const struct home *h, const char *kind, const struct guid *mailbox)
{
	const struct line_range entries = entries_of(h, kind, mailbox);

	for (unsigned i = entries.first; i < entries.end; i++)
		home_put_line(view, home_line_at(h, i));
}

static void hide_messages(struct home *view, const struct mailbox_info *info)
{
	struct mailbox *empty = mailbox_create(info->name, &info->id, 1, (struct stamp){ 1, 0 });

	empty->info.special_use = info->special_use;
	home_put_mailbox(view, empty);
	mailbox_unref(&empty);
}

enum fail acl_guest_view(struct home *h, struct source *s, const struct acl_person *person, struct home **out,
			 struct failure *why)
{
	struct home *view = NULL;
	enum fail f = acl_account_view(h, s, person, ACL_LOOKUP, NULL, &view, why);
	struct oid threads;

	if (f != FAIL_NONE)
		return f;
	view->n_tables = 0;
	if (home_table_id(h, THREADS_TABLE, &threads)) /* a message has one thread id for everybody */
		(void)home_put_table(view, THREADS_TABLE, &threads);
	for (unsigned i = 0; i < home_mailboxes(view, WITH_COLLECTIONS); i++) {
		const struct mailbox_info *info = &home_entry_at(view, i)->mailbox->info; /* `h` keeps it */

		copy_entries(view, h, GRANTS, &info->id);
		copy_entries(view, h, REMOVALS, &info->id);
		if (!(acl_rights(h, &info->id, person) & ACL_READ))
			hide_messages(view, info);
	}
	f = acl_guest_state(view, s, person, &view->modseq, why);
	if (f == FAIL_NONE)
		*out = home_ref(view);
	home_unref(&view);
	return f;
}

struct home *acl_add_shared_mailboxes(struct home *h, const struct acl_others *others, unsigned n)
{
	struct home *all = home_copy(h);
	struct buf name;

	buf_init(&name, SIZE_MAX);
	for (unsigned i = 0; i < n; i++)
		for (unsigned k = 0; k < home_mailboxes(others[i].home, WITH_COLLECTIONS); k++) {
			struct mailbox *m = home_entry_at(others[i].home, k)->mailbox;

			if (!m)
				continue;
			buf_clear(&name);
			buf_put(&name, others[i].prefix);
			buf_put(&name, m->info.name);
			if (name.len > MAILBOX_NAME_MAX)
				continue;
			m = mailbox_copy(m);
			mailbox_rename(m, buf_view(&name));
			m->info.special_use = SPECIAL_NONE; /* it applies to the owner only */
			home_put_mailbox(all, m);
			if (others[i].is_subscribed)
				home_set_line(all, "subscribe", m->info.name, VIEW(""), (struct stamp){ 0 });
			mailbox_unref(&m);
		}
	buf_finish(&name);
	return all;
}
