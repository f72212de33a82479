/* search/feed.c - brings the segments of one mailbox up to date.
 *
 * The segments are first compared with the mailbox.  A segment is rewritten without its stale messages: at once if a
 * UID names a different message or is duplicated, otherwise when many are expunged or a day has passed.  Unindexed
 * messages are then read into new segments (feed_draft.c).  Small segments are merged to keep their number low.
 *
 * A thin node indexes the messages whose text it has, fetches none, and looks for the others again after a growing
 * delay. */
#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/base/array.h"
#include "lib/base/backoff.h"
#include "lib/base/log.h"
#include "search/feed_state.h"

#include "lib/base/banned.h"

#define MERGED_LEAST   4u    /* segments */
#define MERGED_IN_BULK 16u   /* … while more are being written */
#define SLICE_MAX      2048u /* messages */
#define DEAD_S         86400 /* expunged messages leave the index after this time … */
#define DEAD_PART      8u    /* … or once they exceed 1/DEAD_PART of a segment */
#define PROMISED_S     5     /* until promised text is looked for again; doubles while none arrives … */
#define PROMISED_MAX_S 600   /* … up to this */

struct part {
	struct segment *segment;
	uint32_t number;
	bool *drop; /* messages that are not in the mailbox, or are duplicates */
	uint32_t at, messages, dropped;
	bool misleads;
	int64_t written_s;
};

/* Parts. ----------------------------------------------------------------------------------------------------------- */

static void log_damage(const struct feeding *f)
{
	log_say(LOG_WARN, "search-index-damaged", "user", f->m->user->name, "meaning",
		"the index is being rebuilt; until then, searches scan the messages", NULL);
}

static void drop_file(struct feeding *f, uint32_t number)
{
	f->old = mem_grow(f->old, f->n_old + 1, sizeof(*f->old));
	f->old[f->n_old++] = number;
}

static enum fail add_part(struct feeding *f, uint32_t number, struct failure *why)
{
	struct part p = { .number = number };
	char path[SEARCH_PATH_MAX];
	struct stat st;
	enum fail fail;

	search_path(f->ix, f->m, number, path);
	if ((fail = segment_open(path, f->key, &p.segment, why)) != FAIL_NONE)
		return fail;
	p.messages = segment_count(p.segment);
	p.written_s = stat(path, &st) == 0 ? (int64_t)st.st_mtim.tv_sec : 0;
	p.drop = mem_array((size_t)segment_count(p.segment) + 1, sizeof(*p.drop));
	f->parts = mem_grow(f->parts, f->n_parts + 1, sizeof(*f->parts));
	f->parts[f->n_parts++] = p;
	return FAIL_NONE;
}

static void remove_part(struct feeding *f, unsigned i)
{
	drop_file(f, f->parts[i].number);
	segment_close(&f->parts[i].segment);
	mem_free(f->parts[i].drop);
	memmove(&f->parts[i], &f->parts[i + 1], (f->n_parts - i - 1) * sizeof(*f->parts));
	f->n_parts--;
}

static uint32_t living(const struct part *p)
{
	return p->messages - p->dropped;
}

/* Makes the current parts visible to lookups, and removes the obsolete files. */
static void publish(struct feeding *f)
{
	struct indexed_mailbox *m = f->m;
	uint32_t *files = mem_array(f->n_parts + 1, sizeof(*files)), *before = m->files, indexed = 0, dead = f->dead;
	char path[SEARCH_PATH_MAX];

	for (unsigned i = 0; i < f->n_parts; i++) {
		files[i] = f->parts[i].number;
		indexed += f->parts[i].messages;
		dead += f->parts[i].dropped;
	}
	pthread_mutex_lock(&f->ix->lock);
	m->files = files;
	m->n_files = f->n_parts;
	m->indexed = indexed;
	m->dead = dead;
	m->locked = f->n_locked;
	m->useful = true;
	pthread_mutex_unlock(&f->ix->lock);
	mem_free(before);
	for (unsigned i = 0; i < f->n_old; i++) {
		search_path(f->ix, m, f->old[i], path);
		(void)unlink(path);
	}
	f->n_old = 0;
}

/* Comparing with the mailbox. -------------------------------------------------------------------------------------- */

static void pass_message(struct part *p, bool drop)
{
	p->drop[p->at++] = drop;
	p->dropped += drop;
}

/* Drops the part's messages below `uid`, which have been expunged. */
static void skip_to(struct part *p, uint64_t uid)
{
	while (p->at < segment_count(p->segment) && segment_messages(p->segment)[p->at].uid < uid)
		pass_message(p, true);
}

/* True if a part has indexed the message. */
static bool look_for(struct feeding *f, const struct message *msg)
{
	bool found = false;

	for (unsigned i = 0; i < f->n_parts; i++) {
		struct part *p = &f->parts[i];
		const struct segment_message *messages = segment_messages(p->segment);

		skip_to(p, msg->uid);
		if (p->at == segment_count(p->segment) || messages[p->at].uid != msg->uid)
			continue;
		if (found || messages[p->at].mark != feed_mark_of(&msg->blob)) {
			pass_message(p, true);
			p->misleads = true;
		} else {
			pass_message(p, false);
			found = true;
		}
	}
	return found;
}

static void note_missing(struct feeding *f, const struct message *msg)
{
	if (message_is_sealed(msg) && !seal_keys_find(f->source->keys, &msg->key)) {
		f->n_locked++;
		return;
	}
	ARRAY_RESERVE(f->missing, f->n_missing, f->room_missing, 64);
	f->missing[f->n_missing++] = (struct missing){ msg->uid, msg->blob, msg->parts, msg->key };
}

static enum fail compare(struct feeding *f, struct mailbox *state, struct failure *why)
{
	uint32_t n = 0;
	struct mailbox_cursor c;
	struct message msg;
	enum fail fail;

	mailbox_seek_uid(state, 1, &c);
	while ((fail = mailbox_next(&c, f->source, &msg, NULL, why)) == FAIL_NONE) {
		if (atomic_load(&f->ix->stop))
			return feed_stopped(why);
		if (!look_for(f, &msg))
			note_missing(f, &msg);
		n++;
	}
	if (fail == FAIL_NOTFOUND && n < mailbox_info(state)->messages)
		return fail_with(why, FAIL_LATER, "the mailbox cannot be read");
	for (unsigned i = 0; i < f->n_parts; i++)
		skip_to(&f->parts[i], UINT64_MAX);
	return fail == FAIL_NOTFOUND ? FAIL_NONE : fail;
}

/* Writing. --------------------------------------------------------------------------------------------------------- */

/* A write on the low-priority thread: a draft, or a merge of parts. */
struct writing {
	struct feeding *f;
	struct segment_draft *draft;
	struct segment_part *parts;
	unsigned n;
	char path[SEARCH_PATH_MAX];
	enum fail fail;
	struct failure why;
};

static void write_slowly(void *ctx)
{
	struct writing *w = ctx;

	if (w->draft)
		w->fail = segment_write(w->draft, w->path, w->f->key, &w->f->ix->stop, &w->why);
	else
		w->fail = segment_merge(w->parts, w->n, w->path, w->f->key, &w->f->ix->stop, &w->why);
}

/* Writes a new part, and adds it. */
static enum fail write_part(struct feeding *f, struct writing *w, struct failure *why)
{
	char path[SEARCH_PATH_MAX];
	uint32_t number = f->m->last_file + 1;

	w->f = f;
	search_path(f->ix, f->m, 0, w->path);
	search_make_folders(f->ix, f->m->user);
	search_run_low_priority(f->ix, write_slowly, w);
	if (w->fail != FAIL_NONE) {
		if (why)
			*why = w->why;
		return w->fail;
	}
	search_path(f->ix, f->m, number, path);
	if (rename(w->path, path) != 0)
		return fail_errno(why, errno, "search index %s", path);
	f->m->last_file = number;
	w->fail = add_part(f, number, why);
	if (w->fail != FAIL_NONE)
		(void)unlink(path);
	return w->fail;
}

static int compare_first_uids(const void *a, const void *b)
{
	uint32_t x = segment_messages(((const struct segment_part *)a)->segment)->uid;
	uint32_t y = segment_messages(((const struct segment_part *)b)->segment)->uid;

	return x < y ? -1 : x > y;
}

/* Merges the parts [first, end) into one, omitting their dropped messages. */
static enum fail merge_parts(struct feeding *f, unsigned first, unsigned end, struct failure *why)
{
	struct segment_part *parts = mem_array(end - first + 1, sizeof(*parts));
	struct writing w = { .parts = parts, .n = end - first };
	uint32_t left = 0;
	enum fail fail = FAIL_NONE;

	for (unsigned i = first; i < end; i++) {
		parts[i - first] = (struct segment_part){ f->parts[i].segment, f->parts[i].drop };
		left += living(&f->parts[i]);
	}
	qsort(parts, w.n, sizeof(*parts), compare_first_uids); /* the merged lists then need no sorting */
	if (left > 0)
		fail = write_part(f, &w, why);
	if (fail == FAIL_CORRUPT)
		log_damage(f);
	if (fail == FAIL_NONE || fail == FAIL_CORRUPT) /* damaged parts are rebuilt by the next run */
		while (end > first)
			remove_part(f, --end);
	mem_free(parts);
	return fail;
}

/* True if the part should be rewritten now. */
static bool is_due(const struct part *p, int64_t now_s, bool is_overdue)
{
	return p->misleads || p->dropped > p->messages / DEAD_PART ||
	       (p->dropped > 0 && (is_overdue || now_s >= p->written_s + DEAD_S));
}

/* Rewrites the parts that are due.  Afterwards no part has a wrong or duplicate entry. */
static enum fail clean(struct feeding *f, struct failure *why)
{
	int64_t now_s = clock_unix_s(f->ix->clock);
	bool is_overdue = f->m->dead_s > 0 && now_s >= f->m->dead_s;
	enum fail worst = FAIL_NONE;

	f->m->dead_s = 0;
	for (unsigned i = f->n_parts; i > 0; i--) {
		struct part p = f->parts[i - 1];

		if (is_due(&p, now_s, is_overdue)) {
			enum fail fail = merge_parts(f, i - 1, i, why);

			worst = fail == FAIL_NONE ? worst : fail;
			if (fail != FAIL_NONE && fail != FAIL_CORRUPT && p.misleads)
				remove_part(f, i - 1);
		} else if (p.dropped > 0 && (f->m->dead_s == 0 || p.written_s + DEAD_S < f->m->dead_s)) {
			f->m->dead_s = p.written_s + DEAD_S;
		}
	}
	return worst;
}

static int compare_lengths(const void *a, const void *b)
{
	uint32_t x = segment_count(((const struct part *)a)->segment);
	uint32_t y = segment_count(((const struct part *)b)->segment);

	return x > y ? -1 : x < y;
}

/* Merges the smallest parts, as many as possible without including one that dominates the rest.  This keeps the number
 * of parts low, and a message is rewritten only when its part grows by two thirds or more. */
static enum fail merge_small(struct feeding *f, struct failure *why)
{
	unsigned first = f->n_parts;
	uint64_t sum = 0;

	if (f->n_parts > 0)
		qsort(f->parts, f->n_parts, sizeof(*f->parts), compare_lengths);
	for (unsigned i = f->n_parts; i > 0; i--) {
		uint32_t n = segment_count(f->parts[i - 1].segment);

		if (n <= sum * 3 / 2 && f->n_parts - i + 1 >= MERGED_LEAST)
			first = i - 1;
		sum += n;
	}
	return first == f->n_parts ? FAIL_NONE : merge_parts(f, first, f->n_parts, why);
}

/* New parts. ------------------------------------------------------------------------------------------------------- */

/* Checks that a segment can be written, before many messages are read. */
static enum fail check_room(const struct feeding *f, struct failure *why)
{
	char path[SEARCH_PATH_MAX];
	int fd;

	if (objstore_is_short(f->source->store))
		return fail_with(why, FAIL_FULL, "disk space is low");
	search_make_folders(f->ix, f->m->user);
	search_path(f->ix, f->m, 0, path);
	fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
	if (fd < 0)
		return fail_errno(why, errno, "search index %s", path);
	close(fd);
	(void)unlink(path);
	return FAIL_NONE;
}

/* A single segment is smaller, since each segment lists its terms.  So one is left after reading most of a mailbox. */
static enum fail merge_if_due(struct feeding *f, bool is_last, struct failure *why)
{
	if (is_last && f->n_parts > 1 && f->n_missing - f->n_promised > f->m->messages / 2)
		return merge_parts(f, 0, f->n_parts, why);
	return is_last || f->n_parts >= MERGED_IN_BULK ? merge_small(f, why) : FAIL_NONE;
}

/* Indexes f->missing[first, end).  A failure that concerns only some messages goes to *worst. */
static enum fail feed_slice(struct feeding *f, size_t first, size_t end, enum fail *worst, struct failure *why)
{
	enum fail fail = FAIL_NONE;

	for (size_t next = first; next < end && fail == FAIL_NONE && !f->has_halted;) {
		struct segment_draft draft = { 0 };
		struct writing w = { .draft = &draft };
		enum fail filled = feed_fill_draft(f, &draft, &next, end, why);

		*worst = filled == FAIL_NONE ? *worst : filled;
		fail = filled == FAIL_AGAIN ? filled : FAIL_NONE;
		if (fail == FAIL_NONE && draft.n > 0)
			fail = write_part(f, &w, why);
		segment_draft_finish(&draft);
		if (fail == FAIL_NONE) {
			fail = merge_if_due(f, first == 0 && next == end, why);
			publish(f);
		}
	}
	return fail;
}

/* The newest mail comes first. */
static enum fail feed_missing(struct feeding *f, struct failure *why)
{
	enum fail worst = FAIL_NONE, fail = f->n_missing > 0 ? check_room(f, why) : FAIL_NONE;

	for (size_t end = f->n_missing, first; end > 0 && fail == FAIL_NONE; end = first) {
		first = end > SLICE_MAX ? end - SLICE_MAX : 0;
		fail = feed_slice(f, first, end, &worst, why);
	}
	return fail == FAIL_NONE ? worst : fail;
}

/* The update. ------------------------------------------------------------------------------------------------------ */

static void begin(struct feeding *f)
{
	struct indexed_mailbox *m = f->m;
	bool damaged = m->damaged;

	for (unsigned i = 0; i < m->n_files; i++) {
		enum fail fail = m->damaged ? FAIL_CORRUPT : add_part(f, m->files[i], NULL);

		if (fail != FAIL_NONE)
			drop_file(f, m->files[i]);
		damaged |= fail != FAIL_NONE && fail != FAIL_REFUSED; /* another release's file is not damaged */
	}
	if (damaged)
		log_damage(f);
	pthread_mutex_lock(&f->ix->lock);
	m->useful &= !damaged && f->n_old == 0;
	m->damaged = false;
	pthread_mutex_unlock(&f->ix->lock);
}

static void finish(struct feeding *f)
{
	while (f->n_parts > 0)
		remove_part(f, f->n_parts - 1);
	mem_free(f->parts);
	mem_free(f->old);
	mem_free(f->missing);
}

static bool is_up_to_date(const struct feeding *f, struct mailbox *state)
{
	const struct indexed_mailbox *m = f->m;
	const int64_t now_s = clock_unix_s(f->ix->clock);
	const bool lacks_only_keys = m->lacks_only_keys && m->n_keys == seal_keys_count(f->source->keys);

	return m->useful && !m->damaged && (m->whole || lacks_only_keys || now_s < m->promised_s) &&
	       oid_equal(&m->tree, mailbox_tree(state)) && (m->dead_s == 0 || now_s < m->dead_s);
}

static void note_difference(void *ctx, const struct message *was, const struct message *is)
{
	struct feeding *f = ctx;

	if (!was)
		note_missing(f, is);
	else if (!is)
		f->dead++;
}

/* Diffs the mailbox against its last indexed state, which usually differs by only a few messages.  False: a full
 * comparison is needed. */
static bool find_difference(struct feeding *f, struct mailbox *was, struct mailbox *state)
{
	const struct indexed_mailbox *m = f->m;
	int64_t now_s = clock_unix_s(f->ix->clock);
	uint64_t next = 0;

	if (!was || !m->useful || m->damaged || !m->whole || !oid_equal(&m->tree, mailbox_tree(was)) ||
	    (m->dead_s > 0 && now_s >= m->dead_s))
		return false;
	f->dead = m->dead;
	if (mailbox_diff(was, state, f->source, &next, note_difference, f, NULL) != FAIL_NONE ||
	    f->dead > m->indexed / DEAD_PART)
		return false;
	if (f->dead > 0 && m->dead_s == 0)
		f->m->dead_s = now_s + DEAD_S;
	return true;
}

static void note_dead(struct feeding *f)
{
	pthread_mutex_lock(&f->ix->lock);
	f->m->dead = f->dead;
	f->m->locked = f->n_locked;
	pthread_mutex_unlock(&f->ix->lock);
}

static enum fail feed_all(struct feeding *f, struct mailbox *state, struct failure *why)
{
	enum fail fail, cleaned;

	f->n_missing = f->n_locked = 0;
	f->dead = 0;
	if ((fail = compare(f, state, why)) != FAIL_NONE)
		return fail;
	cleaned = clean(f, why);
	publish(f);
	if (cleaned == FAIL_AGAIN)
		return cleaned;
	fail = feed_missing(f, why);
	return fail == FAIL_NONE ? cleaned : fail;
}

/* Trusts the segments of an earlier process (I1) if the checkpoint matches the mailbox's state `state` or `was`. */
static void believe(struct feeding *f, struct mailbox *was, struct mailbox *state)
{
	struct indexed_mailbox *m = f->m;

	if (!m->remembered)
		return;
	m->remembered = false;
	if (!oid_equal(&m->tree, mailbox_tree(state)) && !(was && oid_equal(&m->tree, mailbox_tree(was))))
		return;
	pthread_mutex_lock(&f->ix->lock);
	m->useful = true;
	pthread_mutex_unlock(&f->ix->lock);
}

static void schedule_promised(const struct feeding *f)
{
	struct indexed_mailbox *m = f->m;
	const bool has_progress = f->n_promised < f->n_missing;

	if (f->n_promised == 0)
		m->promised_wait_s = 0;
	else if (has_progress)
		m->promised_wait_s = PROMISED_S;
	else
		m->promised_wait_s = backoff_next(m->promised_wait_s, PROMISED_S, PROMISED_MAX_S);
	m->promised_s = m->promised_wait_s ? clock_unix_s(f->ix->clock) + m->promised_wait_s : 0;
}

enum fail search_update_mailbox(struct search_index *ix, struct indexed_mailbox *m, struct mailbox *was,
				struct mailbox *state, struct source *source, struct failure *why)
{
	struct feeding f = { .ix = ix, .m = m, .source = source, .key = search_segment_key(m->user, source->keys) };
	enum fail fail = FAIL_NONE;
	bool few;

	believe(&f, was, state);
	if (is_up_to_date(&f, state))
		return FAIL_NONE;
	few = find_difference(&f, was, state);
	if (few)
		note_dead(&f);
	if (!few || f.n_missing > 0) {
		begin(&f);
		fail = few && m->useful ? feed_missing(&f, why) : feed_all(&f, state, why);
	}
	m->whole = fail == FAIL_NONE && f.n_promised == 0 && f.n_locked == 0;
	m->lacks_only_keys = fail == FAIL_NONE && f.n_promised == 0 && f.n_locked > 0;
	m->n_keys = seal_keys_count(source->keys);
	schedule_promised(&f);
	m->tree = *mailbox_tree(state);
	finish(&f);
	return fail;
}
