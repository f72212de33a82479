#include "mailbox/users/room_policy.h"

#include <stdlib.h>

#include "lib/base/clock_trust.h"
#include "mailbox/directory_index.h"
#include "mailbox/directory_state.h"
#include "mailbox/escape.h"
#include "mailbox/op.h"
#include "mailbox/users/user_names.h"

#include "lib/base/banned.h"

/* The policy. ------------------------------------------------------------------------------------------------------ */

bool room_policy_read(const struct record *r, struct room_policy *out)
{
	struct view rest = r ? record_value(r, ROOM_POLICY_KEY) : VIEW_NONE;

	if (rest.len == 0)
		return false;
	out->is_on = view_equal(view_cut(&rest, ' '), VIEW("on"));
	out->folders = rest;
	return true;
}

struct room_policy directory_room_policy(const struct directory *d, struct view user)
{
	struct room_policy policy = { 0 };

	if (!room_policy_read(directory_find(d, DIRECTORY_USERS, user), &policy))
		(void)room_policy_read(user_domain(d, user), &policy);
	return policy;
}

bool room_policy_next_folder(struct view *folders, struct buf *name)
{
	buf_clear(name);
	while (folders->len > 0)
		if (unescape_name(name, view_cut(folders, ' ')))
			return true;
	return false;
}

void room_each_changed_user(const struct directory *was, const struct directory *is,
			    void (*each)(void *ctx, struct view user), void *ctx)
{
	if (was && directory_table_equal(was, is, DIRECTORY_DOMAINS))
		directory_each_change(was, is, DIRECTORY_USERS, each, ctx);
	else
		for (size_t i = 0; i < directory_count(is, DIRECTORY_USERS); i++)
			each(ctx, directory_record(is, DIRECTORY_USERS, i)->name);
}

/* Its mailboxes. --------------------------------------------------------------------------------------------------- */

struct room_mailboxes {
	struct mailbox *at[2 * ROOM_FOLDERS_MAX]; /* a merge can leave several with the role Trash or Junk */
	unsigned n;
};

static void add_once(struct room_mailboxes *list, struct mailbox *m)
{
	for (unsigned i = 0; i < list->n; i++)
		if (list->at[i] == m)
			return;
	if (list->n < sizeof(list->at) / sizeof(list->at[0]))
		list->at[list->n++] = m;
}

static enum fail add_by_use(struct room_mailboxes *list, enum special_use use, struct home *h, struct source *s,
			    struct failure *why)
{
	enum fail f = FAIL_NONE;

	for (unsigned i = 0; i < home_mailboxes(h, ONLY_MAIL) && f == FAIL_NONE; i++) {
		struct mailbox *m;

		f = home_mailbox(h, s, i, &m, why);
		if (f == FAIL_NONE && mailbox_info(m)->special_use == use)
			add_once(list, m);
	}
	return f;
}

/* (R2) */
static enum fail list_mailboxes(struct room_policy policy, struct home *h, struct source *s, struct room_mailboxes *out,
				struct failure *why)
{
	struct buf name;
	enum fail f;

	out->n = 0;
	if (!policy.is_on)
		return FAIL_NONE;
	f = add_by_use(out, SPECIAL_TRASH, h, s, why);
	if (f == FAIL_NONE)
		f = add_by_use(out, SPECIAL_JUNK, h, s, why);
	buf_init(&name, SIZE_MAX);
	while (f == FAIL_NONE && room_policy_next_folder(&policy.folders, &name)) {
		struct mailbox *m;

		f = home_find(h, s, buf_view(&name), &m, why);
		if (f == FAIL_NONE && mailbox_info(m)->special_use != SPECIAL_DRAFTS)
			add_once(out, m);
		else if (f == FAIL_NOTFOUND)
			f = FAIL_NONE;
	}
	buf_finish(&name);
	return f;
}

/* (R4) Returns the share of the quota that stays in the mailbox. */
static unsigned kept_percent(const struct mailbox_info *info)
{
	return view_equal(info->name, VIEW("INBOX")) ? ROOM_INBOX_PERCENT : 0;
}

static uint64_t above(uint64_t used, uint64_t limit, unsigned percent)
{
	const uint64_t kept = quota_share(limit, percent);

	return used > kept ? used - kept : 0;
}

enum fail room_reclaimable(struct room_policy policy, const struct quota *limit, struct home *h, struct source *s,
			   struct quota *out, struct failure *why)
{
	struct room_mailboxes list;
	const enum fail f = list_mailboxes(policy, h, s, &list, why);

	if (f != FAIL_NONE)
		return f;
	*out = (struct quota){ 0 };
	for (unsigned i = 0; i < list.n; i++) {
		const struct mailbox_info *info = mailbox_info(list.at[i]);

		out->octets += above(info->octets, limit->octets, kept_percent(info));
		out->messages += above(info->messages, limit->messages, kept_percent(info));
	}
	return FAIL_NONE;
}

enum fail room_usage_read(const struct directory *d, struct view user, struct home *h, struct source *s,
			  struct quota_usage *out, struct failure *why)
{
	struct quota_usage usage;
	struct quota reclaimable;
	enum fail f = quota_usage_read(directory_quota(d, user), h, s, &usage, why);

	if (f == FAIL_NONE)
		f = room_reclaimable(directory_room_policy(d, user), &usage.limit, h, s, &reclaimable, why);
	if (f != FAIL_NONE)
		return f;
	quota_release(&usage, reclaimable);
	*out = usage;
	return FAIL_NONE;
}

/* Choosing the mail. ----------------------------------------------------------------------------------------------- */

struct room_candidate {
	int64_t date;
	uint64_t size;
	uint32_t uid;
};

static int by_uid(const void *a, const void *b)
{
	const struct room_candidate *x = a, *y = b;

	return (x->uid > y->uid) - (x->uid < y->uid);
}

/* (R3) */
static int by_age(const void *a, const void *b)
{
	const struct room_candidate *x = a, *y = b;

	return x->date == y->date ? by_uid(a, b) : (x->date > y->date) - (x->date < y->date);
}

/* (R3) `by_arrival` is in order of UID. */
static void replace_future_dates(struct room_candidate *by_arrival, uint32_t n, int64_t now_s)
{
	for (uint32_t i = n; i-- > 0;)
		if (clock_is_future(by_arrival[i].date, now_s))
			by_arrival[i].date = i + 1 < n ? by_arrival[i + 1].date : now_s;
}

/* `out` has space for all messages of the mailbox. */
static enum fail read_oldest_first(struct mailbox *m, struct source *s, int64_t now_s, struct room_candidate *out,
				   struct failure *why)
{
	struct mailbox_cursor c;

	mailbox_seek_uid(m, 1, &c);
	for (uint32_t i = 0; i < mailbox_info(m)->messages; i++) {
		struct message message;
		const enum fail f = mailbox_next(&c, s, &message, NULL, why);

		if (f != FAIL_NONE)
			return f;
		out[i] = (struct room_candidate){ message.date, message.size, message.uid };
	}
	replace_future_dates(out, mailbox_info(m)->messages, now_s);
	qsort(out, mailbox_info(m)->messages, sizeof(out[0]), by_age);
	return FAIL_NONE;
}

static bool needs_room(const struct quota_usage *usage)
{
	return quota_is_used(&usage->limit, &usage->used, ROOM_TARGET_PERCENT);
}

/* Takes the oldest candidates out of `usage`, and returns their sum. */
static struct quota take_oldest(const struct mailbox_info *info, const struct room_candidate *oldest,
				struct quota_usage *usage)
{
	struct quota freed = { 0 };

	while (freed.messages < info->messages && needs_room(usage)) {
		const uint64_t size = oldest[freed.messages].size;
		const struct quota left = { info->octets - freed.octets - size, info->messages - freed.messages - 1 };

		if (!quota_is_used(&usage->limit, &left, kept_percent(info)))
			break;
		quota_release(usage, (struct quota){ size, 1 });
		freed.octets += size;
		freed.messages++;
	}
	return freed;
}

static void set_uids(struct room_step *step, struct room_candidate *taken, struct arena *arena)
{
	qsort(taken, step->freed.messages, sizeof(taken[0]), by_uid);
	step->uids = arena_alloc(arena, step->freed.messages * sizeof(step->uids[0]));
	for (size_t i = 0; i < step->freed.messages; i++) {
		if (i == 0 || taken[i - 1].uid + 1 != taken[i].uid)
			step->uids[step->n_uids++].first = taken[i].uid;
		step->uids[step->n_uids - 1].last = taken[i].uid;
	}
}

/* Sets *out if any mail goes from `m`. */
static enum fail plan_step(struct mailbox *m, struct source *s, int64_t now_s, struct quota_usage *usage,
			   struct arena *arena, struct room_step **out, struct failure *why)
{
	struct room_step step = { .mailbox = mailbox_info(m) };
	struct room_candidate *oldest = mem_array((size_t)step.mailbox->messages + 1, sizeof(oldest[0]));
	const enum fail f = read_oldest_first(m, s, now_s, oldest, why);

	if (f == FAIL_NONE)
		step.freed = take_oldest(step.mailbox, oldest, usage);
	if (step.freed.messages > 0) {
		set_uids(&step, oldest, arena);
		*out = arena_alloc(arena, sizeof(step));
		**out = step;
	}
	mem_free(oldest);
	return f;
}

enum fail room_plan(struct room_policy policy, const struct quota *limit, struct home *h, struct source *s,
		    int64_t now_s, struct arena *arena, struct room_step **out, struct failure *why)
{
	struct room_step *first = NULL, **last = &first;
	struct room_mailboxes list = { 0 };
	struct quota_usage usage;
	enum fail f = quota_usage_read(*limit, h, s, &usage, why);

	if (f == FAIL_NONE && quota_is_used(limit, &usage.used, QUOTA_WARN_PERCENT)) /* (R1) */
		f = list_mailboxes(policy, h, s, &list, why);
	for (unsigned i = 0; i < list.n && f == FAIL_NONE && needs_room(&usage); i++) {
		f = plan_step(list.at[i], s, now_s, &usage, arena, last, why);
		if (*last)
			last = &(*last)->next;
	}
	if (f == FAIL_NONE)
		*out = first;
	return f;
}
