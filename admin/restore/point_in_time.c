#include "admin/restore/point_in_time.h"

#include <stdlib.h>

#include "admin/restore/subfolders.h"
#include "conf/conf.h"
#include "lib/base/array.h"
#include "lib/base/limits.h"
#include "mailbox/history.h"
#include "replicate/cluster/datafile.h"

#include "lib/base/banned.h"

#define HOUR_S      3600
#define SHALLOW_MAX (64u << 20) /* bytes of the file `shallow`: 41 per commit */
#define LATER_MAX   64u         /* lanes whose later changes are tracked; for the others, dates decide */

/* Messages by folder. ---------------------------------------------------------------------------------------------- */

static unsigned note_folder(struct point_in_time *p, const struct mailbox_info *info)
{
	for (unsigned i = 0; i < p->n_folders; i++)
		if (guid_equal(&p->folders[i].id, &info->id))
			return i;
	p->folders = mem_grow(p->folders, p->n_folders + 1, sizeof(p->folders[0]));
	p->folders[p->n_folders] =
		(struct point_in_time_folder){ .id = info->id, .name = arena_copy(&p->arena, info->name) };
	oid_set_init(&p->folders[p->n_folders].there, rng_u64(p->ctx->host->rng));
	return p->n_folders++;
}

enum fail point_in_time_add_blobs(struct oid_set *set, struct mailbox *m, struct source *s, struct failure *why)
{
	struct mailbox_cursor c;
	struct message msg;
	bool added;
	enum fail f;

	mailbox_seek_uid(m, 1, &c);
	while ((f = mailbox_next(&c, s, &msg, NULL, why)) == FAIL_NONE)
		(void)oid_set_add(set, &msg.blob, &added);
	return f == FAIL_NOTFOUND ? FAIL_NONE : f;
}

/* Collects the folder's current messages.  It is found by id, as it may have been renamed, or else by name. */
static enum fail look_there(struct point_in_time *p, struct point_in_time_folder *folder, struct source *s,
			    struct failure *why)
{
	struct mailbox *m;
	enum fail f = home_find_id(p->now, s, &folder->id, &m, why);

	if (f == FAIL_NOTFOUND)
		f = home_find_any(p->now, s, folder->name, &m, why);
	folder->looked = true;
	if (f == FAIL_NOTFOUND)
		return FAIL_NONE;
	return f == FAIL_NONE ? point_in_time_add_blobs(&folder->there, m, s, why) : f;
}

/* Records a message that was in its folder at that time, unless it is still there. */
static enum fail note_message(struct point_in_time *p, const struct point_in_time_message *msg, struct source *s,
			      struct failure *why)
{
	struct point_in_time_folder *folder = &p->folders[msg->folder];
	enum fail f = folder->looked ? FAIL_NONE : look_there(p, folder, s, why);
	bool added;

	if (f != FAIL_NONE)
		return f;
	(void)oid_set_add(&folder->there, &msg->blob, &added);
	if (!added)
		return FAIL_NONE;
	ARRAY_RESERVE(p->messages, p->n_messages, p->room, 64);
	p->messages[p->n_messages] = *msg;
	p->messages[p->n_messages++].keywords = arena_copy(&p->arena, msg->keywords);
	return FAIL_NONE;
}

static struct point_in_time_message message_of(unsigned folder, const struct message *msg)
{
	return (struct point_in_time_message){ .folder = folder,
					       .uid = msg->uid,
					       .blob = msg->blob,
					       .stored = *message_stored(msg),
					       .size = msg->size,
					       .date = msg->date,
					       .flags = msg->flags & ~(unsigned)FLAG_DELETED,
					       .keywords = msg->keywords };
}

/* From history.
 *
 * The state at time `at` consists of the newest commit not after `at` on each path back from the head.
 * There are several such commits if the nodes were partitioned at that time. */

struct looking_back {
	struct history history;
	struct oid_set cut; /* commits at which history is truncated */
	struct oid *then;   /* the commits of the state at `at`; pinned */
	unsigned n_then;
	int64_t oldest; /* time of the oldest commit after `at` */
	bool is_cut;    /* history is truncated before it reaches `at` */
	struct later {
		uint64_t lane, clock; /* the lane's changes from this clock on were made after `at` */
	} later[LATER_MAX];
	unsigned n_later;
};

static void note_later(struct looking_back *b, uint64_t lane, uint64_t clock)
{
	unsigned i = 0;

	while (i < b->n_later && b->later[i].lane != lane)
		i++;
	if (i == LATER_MAX)
		return;
	if (i == b->n_later)
		b->later[b->n_later++] = (struct later){ lane, clock };
	if (clock < b->later[i].clock)
		b->later[i].clock = clock;
}

static bool is_later(const struct looking_back *b, struct stamp stamp)
{
	for (unsigned i = 0; i < b->n_later; i++)
		if (b->later[i].lane == stamp.lane)
			return stamp.clock >= b->later[i].clock;
	return false;
}

static enum fail read_shallow(struct point_in_time *p, struct looking_back *b, struct failure *why)
{
	struct buf text;
	struct view rest;
	enum fail f;

	buf_init(&text, SHALLOW_MAX);
	f = datafile_read(p->ctx->host->data, "shallow", &text, why);
	rest = buf_view(&text);
	while (rest.len > 0) {
		struct oid id;
		bool added;

		if (oid_of_hex(view_cut(&rest, '\n'), &id))
			(void)oid_set_add(&b->cut, &id, &added);
	}
	buf_finish(&text);
	return f == FAIL_NOTFOUND ? FAIL_NONE : f;
}

/* True if a commit newer than the state at `at` is still to be visited. */
static bool is_open(const struct history *h)
{
	for (const struct history_commit *c = h->next; c; c = c->next)
		if (!c->passed)
			return true;
	return false;
}

static enum fail reach_parents(struct looking_back *b, struct history_commit *c, struct failure *why)
{
	bool ends = oid_set_find(&b->cut, &c->id) != NULL;

	for (unsigned i = 0; i < c->commit.n_parents; i++) {
		struct history_commit *parent = NULL;
		enum fail f = ends ? FAIL_NOTFOUND : history_reach(&b->history, &c->commit.parents[i], &parent, why);

		if (f != FAIL_NONE && f != FAIL_NOTFOUND)
			return f;
		if (parent)
			parent->passed |= c->passed;
		else
			b->is_cut |= !c->passed;
	}
	buf_finish(&c->octets);
	return FAIL_NONE;
}

static enum fail look_back(struct point_in_time *p, struct looking_back *b, struct failure *why)
{
	struct history_commit *c;
	enum fail f = history_reach(&b->history, home_commit(p->now), &c, why);

	while (f == FAIL_NONE && is_open(&b->history)) {
		c = history_next(&b->history);
		if (!c->passed && c->time <= p->at) {
			c->passed = true;
			objstore_pin(b->history.store, &c->id, PIN_RESTORE);
			b->then = mem_grow(b->then, b->n_then + 1, sizeof(b->then[0]));
			b->then[b->n_then++] = c->id;
		}
		if (!c->passed) {
			note_later(b, c->lane, c->clock);
			b->oldest = b->oldest == 0 || c->time < b->oldest ? c->time : b->oldest;
		}
		f = reach_parents(b, c, why);
	}
	return f;
}

static enum fail take_mailbox(struct point_in_time *p, struct mailbox *m, struct source *s, struct failure *why)
{
	unsigned folder = note_folder(p, mailbox_info(m));
	struct mailbox_cursor c;
	struct message msg;
	enum fail f;

	mailbox_seek_uid(m, 1, &c);
	while ((f = mailbox_next(&c, s, &msg, NULL, why)) == FAIL_NONE) {
		struct point_in_time_message was = message_of(folder, &msg);

		f = note_message(p, &was, s, why);
		if (f != FAIL_NONE)
			return f;
	}
	return f == FAIL_NOTFOUND ? FAIL_NONE : f;
}

static enum fail take_state(struct point_in_time *p, const struct oid *commit, struct source *s, struct failure *why)
{
	struct home *then = NULL;
	enum fail f = home_load(s, commit, &then, why);

	for (unsigned i = 0; f == FAIL_NONE && i < home_mailboxes(then, WITH_COLLECTIONS); i++) {
		struct mailbox *m;

		if (!subfolders_include(p->folder, home_mailbox_name(then, i), NULL))
			continue;
		f = home_mailbox(then, s, i, &m, why);
		if (f == FAIL_NONE)
			f = take_mailbox(p, m, s, why);
	}
	home_unref(&then);
	return f;
}

/* From deleted mail.
 *
 * A move keeps a message's guid and leaves a tombstone in the source mailbox.  So the first mailbox
 * that a message left after `at` is where it was then; its content is where it was last moved to, or finally deleted.
 * A message that left no mailbox is still in place. */

struct leaving {
	struct guid guid;
	uint64_t clock;      /* of the change that removed it; UINT64_MAX if its mailbox was deleted */
	struct stamp origin; /* of the change that added it */
	struct point_in_time_message message;
	bool whole; /* its content is known */
};

struct leavings {
	struct point_in_time *past;
	struct looking_back *back;
	struct source *source;
	struct leaving *at;
	size_t n, room;
};

/* Records the messages of `m` that left `folder` after `at`.  `time`: when the folder was deleted; 0: each message has
 * its own time. */
static enum fail note_leavings(struct leavings *l, struct mailbox *m, unsigned folder, int64_t time,
			       struct failure *why)
{
	struct mailbox_cursor c;
	struct message msg;
	enum fail f;

	mailbox_seek_uid(m, 1, &c);
	while ((f = mailbox_next(&c, l->source, &msg, NULL, why)) == FAIL_NONE) {
		if ((time ? time : msg.deleted_time) <= l->past->at)
			continue;
		ARRAY_RESERVE(l->at, l->n, l->room, 64);
		l->at[l->n] = (struct leaving){ msg.guid, time ? UINT64_MAX : msg.deleted.clock, msg.origin,
						message_of(folder, &msg), msg.size > 0 };
		if (!time)
			note_later(l->back, msg.deleted.lane, msg.deleted.clock);
		l->at[l->n++].message.keywords = arena_copy(&l->past->arena, msg.keywords);
	}
	return f == FAIL_NOTFOUND ? FAIL_NONE : f;
}

static enum fail look_at_mailbox(struct leavings *l, struct mailbox *m, int64_t time, struct failure *why)
{
	unsigned folder = note_folder(l->past, mailbox_info(m));
	struct mailbox *deleted;
	enum fail f = time ? note_leavings(l, m, folder, time, why) : FAIL_NONE;

	if (f != FAIL_NONE || mailbox_info(m)->deleted_mail.since == 0)
		return f;
	f = mailbox_deleted(m, l->source, &deleted, why);
	return f == FAIL_NONE ? note_leavings(l, deleted, folder, 0, why) : f;
}

static enum fail look_at_home(struct leavings *l, struct failure *why)
{
	struct home *now = l->past->now;
	struct deleted_mailboxes *gone = NULL;
	struct mailbox *m;
	int64_t time = 0;
	enum fail f = home_deleted(now, l->source, &gone, why);

	for (unsigned i = 0; f == FAIL_NONE && i < home_mailboxes(now, WITH_COLLECTIONS); i++) {
		f = home_mailbox(now, l->source, i, &m, why);
		if (f == FAIL_NONE)
			f = look_at_mailbox(l, m, 0, why);
	}
	for (unsigned i = 0; f == FAIL_NONE && i < deleted_mailboxes_count(gone); i++) {
		f = deleted_mailbox(gone, i, l->source, &m, &time, why);
		if (f == FAIL_NONE)
			f = look_at_mailbox(l, m, time, why);
	}
	deleted_mailboxes_destroy(&gone);
	return f;
}

static int by_guid(const void *a, const void *b)
{
	const struct leaving *x = a, *y = b;
	int order = memcmp(&x->guid, &y->guid, sizeof(x->guid));

	return order ? order : (x->clock > y->clock) - (x->clock < y->clock);
}

static int compare_guid(const void *key, const void *leaving)
{
	return memcmp(key, &((const struct leaving *)leaving)->guid, GUID_LEN);
}

/* Gives a tombstone the content of `from`; its folder and UID stay. */
static void fill_in(struct leaving *l, struct point_in_time_message from)
{
	from.folder = l->message.folder;
	from.uid = l->message.uid;
	l->message = from;
	l->whole = true;
}

/* Keeps the first entry of each guid.  If it has no content, it takes that of a later entry. */
static void keep_first(struct leavings *l)
{
	size_t n = 0;

	for (size_t i = 0; i < l->n; i++) {
		if (n == 0 || !guid_equal(&l->at[n - 1].guid, &l->at[i].guid))
			l->at[n++] = l->at[i];
		else if (!l->at[n - 1].whole && l->at[i].whole)
			fill_in(&l->at[n - 1], l->at[i].message);
	}
	l->n = n;
}

/* Finds the content of the messages that were moved to `m`. */
static enum fail find_moved(struct leavings *l, struct mailbox *m, struct failure *why)
{
	struct mailbox_cursor c;
	struct message msg;
	enum fail f;

	mailbox_seek_uid(m, 1, &c);
	while ((f = mailbox_next(&c, l->source, &msg, NULL, why)) == FAIL_NONE) {
		struct leaving *found = bsearch(&msg.guid, l->at, l->n, sizeof(l->at[0]), compare_guid);

		if (!found || found->whole)
			continue;
		fill_in(found, message_of(0, &msg));
		found->message.keywords = arena_copy(&l->past->arena, msg.keywords);
	}
	return f == FAIL_NOTFOUND ? FAIL_NONE : f;
}

static enum fail take_leavings(struct leavings *l, struct failure *why)
{
	struct point_in_time *p = l->past;
	enum fail f = FAIL_NONE;

	qsort(l->at, l->n, sizeof(l->at[0]), by_guid);
	keep_first(l);
	for (unsigned i = 0; f == FAIL_NONE && i < home_mailboxes(p->now, WITH_COLLECTIONS); i++) {
		struct mailbox *m;

		f = home_mailbox(p->now, l->source, i, &m, why);
		if (f == FAIL_NONE)
			f = find_moved(l, m, why);
	}
	for (size_t i = 0; f == FAIL_NONE && i < l->n; i++) {
		const struct point_in_time_message *msg = &l->at[i].message;

		if (l->at[i].whole && msg->date <= p->at && !is_later(l->back, l->at[i].origin) &&
		    subfolders_include(p->folder, p->folders[msg->folder].name, NULL))
			f = note_message(p, msg, l->source, why);
	}
	return f;
}

static enum fail take_deleted(struct point_in_time *p, struct looking_back *b, struct source *s, struct failure *why)
{
	struct leavings l = { .past = p, .back = b, .source = s };
	enum fail f = look_at_home(&l, why);

	if (f == FAIL_NONE && l.n > 0)
		f = take_leavings(&l, why);
	mem_free(l.at);
	return f;
}

/* Choosing the method. --------------------------------------------------------------------------------------------- */

/* Returns the time since which all deleted mail is retained. */
static int64_t kept_since(const struct point_in_time *p)
{
	struct conf *conf = node_host_conf(p->ctx->host);
	int64_t keep_s = conf->keep_deleted_s, now = clock_unix_s(p->ctx->host->clock);

	conf_unref(&conf);
	return keep_s > 0 ? now - keep_s : INT64_MAX;
}

/* Fails with the oldest time that can be restored, plus a margin so that it is still valid once typed. */
static enum fail say_too_old(const struct point_in_time *p, const struct looking_back *b, struct failure *why)
{
	int64_t since = kept_since(p), from = b->oldest;
	struct buf then, first;
	enum fail f;

	if (b->is_cut && since < from)
		from = since + 2 * HOUR_S < from ? (since / HOUR_S + 2) * HOUR_S : from;
	buf_init(&then, 64);
	buf_init(&first, 64);
	rfc3339_put(&then, p->at);
	rfc3339_put(&first, from);
	f = fail_with(
		why, FAIL_NOTFOUND,
		b->is_cut
			? "the state of %.*s is no longer retained.  The oldest available state is from %.*s: --at %.*s"
			: "there was no mail at %.*s.  History begins at %.*s: --at %.*s",
		VIEW_FMT(buf_view(&then)), VIEW_FMT(buf_view(&first)), VIEW_FMT(buf_view(&first)));
	buf_finish(&then);
	buf_finish(&first);
	return f;
}

static int by_place(const void *a, const void *b)
{
	const struct point_in_time_message *x = a, *y = b;

	if (x->folder != y->folder)
		return x->folder < y->folder ? -1 : 1;
	return (x->uid > y->uid) - (x->uid < y->uid);
}

/* FAIL_NOTFOUND: the requested mailbox did not exist at that time. */
static enum fail check_folder(const struct point_in_time *p, struct failure *why)
{
	struct buf then;
	enum fail f;

	for (unsigned i = 0; i < p->n_folders; i++)
		if (subfolders_include(p->folder, p->folders[i].name, NULL))
			return FAIL_NONE;
	if (p->folder.len == 0)
		return FAIL_NONE;
	buf_init(&then, 64);
	rfc3339_put(&then, p->at);
	f = fail_with(why, FAIL_NOTFOUND, "there was no mailbox %.*s at %.*s", VIEW_FMT(view_head(p->folder, 100)),
		      VIEW_FMT(buf_view(&then)));
	buf_finish(&then);
	return f;
}

enum fail point_in_time_read(struct point_in_time *p, struct failure *why)
{
	struct looking_back b = { .history.store = p->ctx->host->store };
	struct node_host_source patient;
	struct source *s = node_host_source(&patient, p->ctx->host);
	enum fail f;

	arena_init(&p->arena);
	oid_set_init(&b.cut, rng_u64(p->ctx->host->rng));
	f = read_shallow(p, &b, why);
	if (f == FAIL_NONE)
		f = look_back(p, &b, why);
	if (f == FAIL_NONE && (b.is_cut ? p->at < kept_since(p) : b.n_then == 0))
		f = say_too_old(p, &b, why);
	else if (f == FAIL_NONE && b.is_cut)
		f = take_deleted(p, &b, s, why);
	else
		for (unsigned i = 0; f == FAIL_NONE && i < b.n_then; i++)
			f = take_state(p, &b.then[i], s, why);
	if (f == FAIL_NONE)
		f = check_folder(p, why);
	if (p->n_messages > 0)
		qsort(p->messages, p->n_messages, sizeof(p->messages[0]), by_place);
	for (unsigned i = 0; i < b.n_then; i++)
		objstore_unpin(b.history.store, &b.then[i], PIN_RESTORE);
	mem_free(b.then);
	history_finish(&b.history);
	oid_set_finish(&b.cut);
	return f;
}

void point_in_time_finish(struct point_in_time *p)
{
	for (unsigned i = 0; i < p->n_folders; i++)
		oid_set_finish(&p->folders[i].there);
	mem_free(p->folders);
	mem_free(p->messages);
	arena_finish(&p->arena);
}
