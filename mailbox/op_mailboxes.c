/* mailbox/op_mailboxes.c - ops on mailboxes and settings: create, delete, rename, subscribe, special use, setting. */
#include <assert.h>

#include "mailbox/acl.h"
#include "mailbox/collection.h"
#include "mailbox/delete_empty.h"
#include "mailbox/draft.h"
#include "mailbox/mailbox_id.h"
#include "mailbox/nodes.h"
#include "mailbox/seal/seal.h"

#include "lib/base/banned.h"

/* The name as it is kept: INBOX in capitals; in the draft's arena. */
static struct view normal_name(struct draft *d, struct view name)
{
	struct view normal;
	struct buf b;

	buf_init(&b, MAILBOX_NAME_MAX);
	mailbox_name_normal(name, &b);
	normal = arena_copy(&d->arena, buf_view(&b));
	buf_finish(&b);
	return normal;
}

static enum fail good_name(struct draft *d, struct view name, struct view *out, struct failure *why)
{
	enum fail f = mailbox_name_check(name, why);

	if (f == FAIL_NONE)
		*out = normal_name(d, name);
	return f;
}

/* Of a mailbox that is to be. */
static enum fail new_name(struct draft *d, struct view name, struct view *out, struct failure *why)
{
	enum fail f = mailbox_name_check_new(name, why);

	if (f == FAIL_NONE)
		*out = normal_name(d, name);
	return f;
}

uint32_t home_next_uidvalidity(struct home *h, int64_t time, struct stamp by)
{
	uint32_t next = h->uidvalidity + 1;
	struct buf b;

	if (time > next && time < UINT32_MAX - LANE_STRIDE_MAX)
		next = (uint32_t)time;
	next = (uint32_t)lane_next_number(by.lane, next);
	h->uidvalidity = next;
	buf_init(&b, 16);
	buf_decimal(&b, next);
	home_set_line(h, "uidvalidity", view_of("", 0), buf_view(&b), by);
	buf_finish(&b);
	return next;
}

uint32_t draft_next_uidvalidity(struct draft *d, int64_t time)
{
	const struct run_start *run = &d->op->run;

	if (run->refused && run->refused->uidvalidity > d->next->uidvalidity) {
		d->next->uidvalidity = run->refused->uidvalidity;
		d->result->skips_numbers = true;
	}
	if (run->rival_lead > 0 && d->op->time + run->rival_lead >= time) {
		time = d->op->time + run->rival_lead + 1;
		d->result->skips_numbers = true;
	}
	return home_next_uidvalidity(d->next, time, d->stamp);
}

/* The nearest mailbox above that was there before the op; NULL: there is none, or nothing is shared. */
static enum fail find_above(struct draft *d, struct view name, struct mailbox **out, struct failure *why)
{
	*out = NULL;
	for (size_t end = acl_entries(d->next) ? name.len : 0; end-- > 0;)
		if (name.at[end] == '/' && home_index(d->next, view_sub(name, 0, end)) >= 0)
			return home_find(d->next, d->source, view_sub(name, 0, end), out, why);
	return FAIL_NONE;
}

static enum fail create_one(struct draft *d, struct view name, enum special_use use, uint32_t uidvalidity,
			    bool is_imported, struct mailbox **out, struct failure *why)
{
	struct guid id = guid_derive(&d->op->seed, UINT32_MAX - d->n_created - d->n_touched);
	struct mailbox *m, *above, *inbox = NULL;
	enum fail f = d->shared ? FAIL_NONE : home_find(d->next, d->source, VIEW("INBOX"), &inbox, why);

	if (f == FAIL_NONE || f == FAIL_NOTFOUND)
		f = find_above(d, name, &above, why);
	if (f != FAIL_NONE)
		return f;
	if (home_mailboxes(d->next, WITH_COLLECTIONS) + d->n_touched >= MAILBOXES_MAX || d->n_touched == DRAFT_TOUCHED_MAX)
		return fail_with(why, FAIL_REFUSED, "a user can have at most %u mailboxes", MAILBOXES_MAX);
	d->result->used_run |= d->uid_floor > 0;
	if (uidvalidity == 0)
		uidvalidity = draft_next_uidvalidity(d, run_floor_uidvalidity(d->uid_floor, d->op->time));
	if (is_imported)
		mailbox_id_mark_imported(&id);
	m = mailbox_create(name, &id, uidvalidity, d->stamp);
	if (inbox && inbox->writer.lane != d->op->lane)
		m->writer = inbox->writer; /* before lanes give UIDs the founder gives them, here too */
	if (use) {
		m->info.special_use = use;
		m->special_stamp = d->stamp;
	}
	if (above)
		acl_inherit(d->next, &above->info.id, &id, d->stamp);
	*out = draft_add(d, m);
	return FAIL_NONE;
}

/* Of "a/b/c", "a" and "a/b", where they are not there. */
static enum fail create_parents(struct draft *d, struct view name, struct failure *why)
{
	for (size_t i = 0; i < name.len; i++) {
		struct view parent = view_sub(name, 0, i);
		struct mailbox *made;
		enum fail f;

		if (name.at[i] != '/' || home_index(d->next, parent) >= 0)
			continue;
		f = create_one(d, parent, SPECIAL_NONE, 0, false, &made, why);
		if (f != FAIL_NONE)
			return f;
	}
	return FAIL_NONE;
}

enum fail draft_create(struct draft *d, struct view name, enum special_use use, struct mailbox **out,
		       struct failure *why)
{
	struct view good;
	enum fail f = new_name(d, name, &good, why);

	if (f != FAIL_NONE)
		return f;
	if (home_index(d->next, good) >= 0)
		return fail_with(why, FAIL_EXISTS, "mailbox \"%.*s\" already exists", VIEW_FMT(view_head(good, 100)));
	f = create_parents(d, good, why);
	if (f == FAIL_NONE)
		f = create_one(d, good, use, 0, false, out, why);
	return f;
}

enum fail draft_create_collection(struct draft *d, struct view name, struct mailbox **out, struct failure *why)
{
	const struct entry_range all = home_collection_entries(d->next);

	if (all.end - all.first >= COLLECTIONS_MAX)
		return fail_with(why, FAIL_REFUSED, "a user can have at most %u calendars and address books", COLLECTIONS_MAX);
	return create_one(d, name, SPECIAL_NONE, 0, false, out, why);
}

enum fail draft_create_anew(struct draft *d, struct view name, uint32_t uidvalidity, struct mailbox **out,
			    struct failure *why)
{
	int was = home_index(d->next, name);
	struct view good = name;
	enum fail f = was < 0 || mailbox_name_is_collection(name) ? new_name(d, name, &good, why) : FAIL_NONE;
	enum special_use use = was < 0 ? SPECIAL_NONE : home_entry_at(d->next, (unsigned)was)->mailbox->info.special_use;

	if (f == FAIL_NONE)
		f = create_parents(d, good, why);
	if (f == FAIL_NONE)
		f = create_one(d, good, use, uidvalidity, d->op->n_arrivals > 0, out, why);
	return f;
}

enum fail run_create(struct draft *d, struct failure *why)
{
	struct mailbox *m = NULL;
	enum fail f = draft_create(d, d->op->name, d->op->special_use, &m, why);

	if (f != FAIL_NONE)
		return f;
	assert(m);
	d->where = m->info.name;
	d->result->uidvalidity = m->info.uidvalidity;
	return FAIL_NONE;
}

struct op *op_create_delete_empty(struct view name)
{
	struct op *op = op_create(OP_DELETE);

	op->name = arena_copy(&op->arena, name);
	op->if_unchanged = true;
	return op;
}

enum fail run_delete(struct draft *d, struct failure *why)
{
	struct mailbox *m;
	enum fail f;

	if (view_equal_nocase(d->op->name, VIEW("INBOX")))
		return fail_with(why, FAIL_REFUSED, "INBOX cannot be deleted");
	f = draft_named(d, d->op->name, &m, why);
	if (f != FAIL_NONE)
		return f;
	if (d->op->if_unchanged && (m->info.messages > 0 || mailbox_has_pending(m)))
		return fail_with(why, FAIL_EXISTS, "mailbox \"%.*s\" has new mail; try again",
				 VIEW_FMT(view_head(m->info.name, 100)));
	return draft_delete(d, m, why);
}

enum fail draft_delete(struct draft *d, struct mailbox *m, struct failure *why)
{
	const enum fail f = draft_bury_mailbox(d, m, why);

	if (f != FAIL_NONE)
		return f;
	d->where = arena_copy(&d->arena, m->info.name);
	home_note_gone(d->next, m->info.uidnext, d->stamp);
	acl_forget(d->next, &m->info.id);
	home_remove_mailbox(d->next, d->where);
	return FAIL_NONE;
}

/* Rename. ------------------------------------------------------------------------------------------------------------- */

static void rename_one(struct draft *d, unsigned i, struct view name)
{
	struct mailbox *m = mailbox_copy(home_entry_at(d->next, i)->mailbox);

	mailbox_rename(m, name);
	m->named = d->stamp;
	m->info.highestmodseq = modseq_of(d->stamp);
	home_remove_mailbox(d->next, home_entry_at(d->next, i)->name);
	mailbox_write(m, d->change);
	home_put_mailbox(d->next, m);
	mailbox_unref(&m);
}

static bool is_below(struct view name, struct view parent)
{
	return name.len > parent.len && view_starts(name, parent) && name.at[parent.len] == '/';
}

/* The new names of `from` and its children, by index of entry; nothing changes while they are looked at. */
struct renaming {
	struct view *old, *new;
	unsigned n;
};

static enum fail plan(struct draft *d, struct view from, struct view to, struct renaming *r, struct failure *why)
{
	struct home *h = d->next;

	r->old = arena_alloc(&d->arena, home_mailboxes(h, WITH_COLLECTIONS) * sizeof(struct view));
	r->new = arena_alloc(&d->arena, home_mailboxes(h, WITH_COLLECTIONS) * sizeof(struct view));
	for (unsigned i = 0; i < home_mailboxes(h, WITH_COLLECTIONS); i++) {
		struct view name = home_entry_at(h, i)->name, whole;
		struct mailbox *m;
		struct buf b;
		enum fail f;

		if (!view_equal(name, from) && !is_below(name, from))
			continue;
		f = home_entry_at(h, i)->mailbox ? FAIL_NONE : home_find(h, d->source, name, &m, why);
		if (f != FAIL_NONE)
			return f;
		buf_init(&b, to.len + name.len);
		buf_put(&b, to);
		buf_put(&b, view_from(name, from.len));
		whole = arena_copy(&d->arena, buf_view(&b));
		buf_finish(&b);
		f = mailbox_name_check(whole, why);
		if (f != FAIL_NONE)
			return f;
		if (home_index(h, whole) >= 0)
			return fail_with(why, FAIL_EXISTS, "mailbox \"%.*s\" already exists",
					 VIEW_FMT(view_head(whole, 100)));
		r->old[r->n] = arena_copy(&d->arena, name);
		r->new[r->n++] = whole;
	}
	return FAIL_NONE;
}

struct taking {
	struct mailbox *made;
	struct flag_set set; /* scratch */
};

static const struct uid_range everything = { 1, UID_LAST };

/* A message of INBOX as an entry of the new mailbox, with its UID: it comes into it now, so that is its origin. */
static enum fail take_one(struct draft *d, const struct message *msg, struct failure *why)
{
	struct taking *t = d->work;
	struct message taken = *msg;

	if (!flag_set_read(msg, &t->set))
		return fail_with(why, FAIL_CORRUPT, "the flags of UID %u do not match their stamps", msg->uid);
	taken.origin = d->stamp;
	taken.modseq = modseq_of(d->stamp);
	edits_add(&d->added, msg->uid, draft_entry(d, &taken, &t->set), message_stored(msg));
	return FAIL_NONE;
}

static enum fail put_taken(struct draft *d, struct failure *why)
{
	const struct taking *t = d->work;

	return draft_edit(d, t->made, &d->added, why);
}

static enum fail begin_rename_inbox(struct draft *d, struct view to, struct failure *why)
{
	struct mailbox *inbox = NULL, *made = NULL;
	struct taking *t;
	enum fail f = draft_named(d, VIEW("INBOX"), &inbox, why);

	if (f == FAIL_NONE)
		f = draft_create(d, to, SPECIAL_NONE, &made, why);
	if (f != FAIL_NONE)
		return f;
	assert(made);
	inbox = draft_touch(d, inbox);
	made->info.uidnext = inbox->info.uidnext;
	lanes_copy(&made->uidtop, &inbox->uidtop);
	made->info.messages = inbox->info.messages;
	made->info.unseen = inbox->info.unseen;
	made->info.deleted = inbox->info.deleted;
	made->info.octets = inbox->info.octets;
	buf_put(&made->keywords, inbox->info.keywords);
	made->info.keywords = buf_view(&made->keywords);
	d->work = t = arena_alloc(&d->arena, sizeof(*t));
	t->made = made;
	flag_set_init(&t->set, &d->arena);
	pass_begin(d, inbox, &everything, 1, take_one, put_taken);
	return FAIL_NONE;
}

/* RFC 9051 6.3.6: all of INBOX's messages move to a new mailbox; INBOX and its children stay.  The messages keep their
 * UIDs: the new mailbox has an id and a UIDVALIDITY of its own. */
static enum fail rename_inbox(struct draft *d, struct view to, struct failure *why)
{
	struct mailbox *inbox;
	enum fail f = d->pass.mailbox ? FAIL_NONE : begin_rename_inbox(d, to, why);

	if (f == FAIL_NONE)
		f = pass_run(d, why);
	if (f != FAIL_NONE)
		return f;
	inbox = d->pass.mailbox;
	mailbox_note_nameless(inbox, modseq_of(d->stamp));
	node_unref(&inbox->top);
	inbox->top = node_create(tree_height(inbox->info.uidnext - 1));
	inbox->info.messages = inbox->info.unseen = inbox->info.deleted = 0;
	inbox->info.octets = 0;
	return FAIL_NONE;
}

enum fail run_rename(struct draft *d, struct failure *why)
{
	struct renaming r = { 0 };
	struct view from, to;
	enum fail f = good_name(d, d->op->name, &from, why);

	if (f == FAIL_NONE)
		f = new_name(d, d->op->target, &to, why);
	if (f != FAIL_NONE)
		return f;
	d->where = from;
	if (view_equal(from, VIEW("INBOX")))
		return rename_inbox(d, to, why);
	if (view_equal(from, to) || home_index(d->next, to) >= 0)
		return fail_with(why, FAIL_EXISTS, "mailbox \"%.*s\" already exists", VIEW_FMT(view_head(to, 100)));
	if (is_below(to, from))
		return fail_with(why, FAIL_REFUSED, "a mailbox cannot be moved below itself");
	f = plan(d, from, to, &r, why);
	if (f == FAIL_NONE && r.n == 0)
		f = fail_with(why, FAIL_NOTFOUND, "no mailbox \"%.*s\"", VIEW_FMT(view_head(from, 100)));
	if (f == FAIL_NONE)
		f = create_parents(d, to, why);
	if (f != FAIL_NONE)
		return f;
	for (unsigned i = 0; i < r.n; i++)
		rename_one(d, (unsigned)home_index(d->next, r.old[i]), r.new[i]);
	return FAIL_NONE;
}

/* The rest. ----------------------------------------------------------------------------------------------------------- */

enum fail run_subscribe(struct draft *d, struct failure *why)
{
	enum fail f = good_name(d, d->op->name, &d->where, why);
	bool is = f == FAIL_NONE && home_is_subscribed(d->next, d->where);

	if (f == FAIL_NONE && d->op->on && !is && home_index(d->next, d->where) < 0)
		f = mailbox_name_check_new(d->where, why);
	if (f != FAIL_NONE)
		return f;
	if (is == d->op->on) {
		d->result->changed = false;
		return FAIL_NONE;
	}
	if (d->op->on && home_subscriptions(d->next) >= SUBSCRIPTIONS_MAX)
		return fail_with(why, FAIL_REFUSED, "a user can have at most %u subscriptions", SUBSCRIPTIONS_MAX);
	home_set_line(d->next, "subscribe", d->where, d->op->on ? view_of("", 0) : VIEW_NONE, d->stamp);
	return FAIL_NONE;
}

enum fail run_special_use(struct draft *d, struct failure *why)
{
	struct mailbox *m;
	enum fail f = draft_named(d, d->op->name, &m, why);

	if (f != FAIL_NONE)
		return f;
	d->where = m->info.name;
	d->result->changed = m->info.special_use != d->op->special_use;
	m = draft_touch(d, m);
	m->info.special_use = d->op->special_use;
	m->special_stamp = d->stamp;
	return FAIL_NONE;
}

/* Only its owner's logins open sealed mail, so a grant would promise what nobody can keep. */
static enum fail check_grant(struct draft *d, struct failure *why)
{
	struct seal_state state;
	struct guid mailbox;
	bool is_grant;
	enum fail f;

	if (d->op->value.len == 0 || !acl_parse_setting_name(d->op->name, &mailbox, &is_grant) || !is_grant)
		return FAIL_NONE;
	f = seal_read_state(d->was, d->source, &state, why);
	if (f != FAIL_NONE || seal_key_id_is_none(&state.key))
		return f;
	return fail_with(why, FAIL_REFUSED, "sealed mail cannot be shared: only its owner's logins open it");
}

enum fail run_setting(struct draft *d, struct failure *why)
{
	struct view was = home_setting(d->next, d->op->name);
	enum fail f = check_grant(d, why);

	if (f != FAIL_NONE)
		return f;
	if (d->op->name.len == 0 || d->op->name.len > SETTING_LEN_MAX || d->op->value.len > SETTING_LEN_MAX)
		return fail_with(why, FAIL_REFUSED, "a setting's name and value can have at most %u bytes",
				 SETTING_LEN_MAX);
	d->where = d->op->name;
	d->result->changed = !view_equal(was, d->op->value);
	home_set_line(d->next, "setting", d->op->name, d->op->value.len ? d->op->value : VIEW_NONE, d->stamp);
	return FAIL_NONE;
}

static enum fail first_one(struct draft *d, struct view name, enum special_use use, struct failure *why)
{
	struct mailbox *m;
	enum fail f = draft_create(d, name, use, &m, why);

	if (f == FAIL_NONE)
		home_set_line(d->next, "subscribe", name, view_of("", 0), d->stamp);
	return f;
}

enum fail draft_create_first(struct draft *d, struct failure *why)
{
	static const struct {
		const char *name;
		enum special_use use;
	} first[FIRST_MAILBOXES] = {
		{ "INBOX", SPECIAL_NONE }, { "Drafts", SPECIAL_DRAFTS }, { "Sent", SPECIAL_SENT },
		{ "Junk", SPECIAL_JUNK },  { "Trash", SPECIAL_TRASH },   { "Archive", SPECIAL_ARCHIVE },
	};

	for (size_t i = 0; i < sizeof(first) / sizeof(first[0]); i++) {
		enum fail f = first_one(d, view_str(first[i].name), first[i].use, why);

		if (f != FAIL_NONE)
			return f;
	}
	return FAIL_NONE;
}

enum fail run_first(struct draft *d, struct failure *why)
{
	enum fail f = draft_create_first(d, why);

	if (f != FAIL_NONE)
		return f;
	if (d->op->on)
		home_set_line(d->next, "shared", view_of("", 0), view_of("", 0), d->stamp);
	home_add_marks(d->next, d->op->format, d->stamp, d->stamp.clock);
	d->where = VIEW("mailboxes");
	return FAIL_NONE;
}

enum fail run_share(struct draft *d, struct failure *why)
{
	(void)why;
	d->result->changed = !home_is_shared(d->next);
	home_set_line(d->next, "shared", view_of("", 0), view_of("", 0), d->stamp);
	return FAIL_NONE;
}
