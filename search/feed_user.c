#include <dirent.h>
#include <unistd.h>

#include "mailbox/account_ref.h"
#include "mailbox/escape.h"
#include "mailbox/seal/seal.h"
#include "mailbox/seal/seal_slots.h"
#include "search/index_state.h"

#include "lib/base/banned.h"

/* Files of an earlier process. ------------------------------------------------------------------------------------- */

/* "MAILBOXID-UIDVALIDITY-NUMBER" */
static bool read_name(struct view name, struct guid *id, uint32_t *uidvalidity, uint32_t *number)
{
	struct view hex = view_cut(&name, '-'), validity = view_cut(&name, '-');
	uint64_t v, n;

	if (!guid_of_hex(hex, id) || !view_decimal(validity, UINT32_MAX, &v) ||
	    !view_decimal(name, UINT32_MAX - 1, &n) || n == 0)
		return false;
	*uidvalidity = (uint32_t)v;
	*number = (uint32_t)n;
	return true;
}

static struct indexed_mailbox *add_mailbox(struct indexed_user *u, const struct guid *id, uint32_t uidvalidity)
{
	struct indexed_mailbox *m = mem_zalloc(sizeof(*m));

	m->id = *id;
	m->user = u;
	m->uidvalidity = uidvalidity;
	HASH_ADD(hh, u->mailboxes, id, sizeof(m->id), m);
	return m;
}

/* Registers a segment file.  False: the file is unusable. */
static bool take_file(struct indexed_user *u, struct view name)
{
	uint32_t uidvalidity, number;
	struct indexed_mailbox *m;
	struct guid id;

	if (!read_name(name, &id, &uidvalidity, &number))
		return false;
	m = search_find_mailbox(u, &id);
	if (!m)
		m = add_mailbox(u, &id, uidvalidity);
	if (m->uidvalidity != uidvalidity)
		return false;
	m->files = mem_grow(m->files, m->n_files + 1, sizeof(*m->files));
	m->files[m->n_files++] = number;
	m->last_file = number > m->last_file ? number : m->last_file;
	return true;
}

static void take_files(struct search_index *ix, struct indexed_user *u)
{
	char path[SEARCH_PATH_MAX];
	struct dirent *e;
	DIR *d;

	search_entry_path(ix, u->name, path);
	d = opendir(path);
	while (d && (e = readdir(d)))
		if (e->d_name[0] != '.' && strcmp(e->d_name, SEARCH_STATE) != 0 && !take_file(u, view_str(e->d_name)))
			(void)unlinkat(dirfd(d), e->d_name, 0);
	if (d)
		closedir(d);
}

void search_load_user(struct search_index *ix, struct indexed_user *u)
{
	search_note_use(ix, u);
	if (u->loaded)
		return;
	u->loaded = true;
	u->commit = (struct oid){ 0 };
	u->key = (struct seal_key_id){ 0 };
	take_files(ix, u);
	search_checkpoint_read(ix, u);
	if (oid_is_none(&u->complete) || !oid_equal(&u->complete, &u->commit))
		return;
	for (struct indexed_mailbox *m = u->mailboxes; m; m = m->hh.next) {
		m->useful = m->remembered; /* (I1): at startup, the account was in the state of the checkpoint */
		m->remembered = false;
	}
}

/* The newest state. ------------------------------------------------------------------------------------------------ */

/* Returns the index entry for this mailbox.  An entry with another UIDVALIDITY is replaced. */
static struct indexed_mailbox *mailbox_for(struct search_index *ix, struct indexed_user *u, struct mailbox *state)
{
	const struct mailbox_info *info = mailbox_info(state);
	struct indexed_mailbox *m;

	pthread_mutex_lock(&ix->lock);
	m = search_find_mailbox(u, &info->id);
	if (m && m->uidvalidity != info->uidvalidity) {
		search_remove_mailbox(ix, m);
		m = NULL;
	}
	if (!m)
		m = add_mailbox(u, &info->id, info->uidvalidity);
	m->messages = info->messages;
	m->seen = true;
	pthread_mutex_unlock(&ix->lock);
	return m;
}

static void forget_unseen(struct search_index *ix, struct indexed_user *u)
{
	struct indexed_mailbox *m, *next;

	pthread_mutex_lock(&ix->lock);
	HASH_ITER(hh, u->mailboxes, m, next) {
		if (!m->seen)
			search_remove_mailbox(ix, m);
		else
			m->seen = false;
	}
	pthread_mutex_unlock(&ix->lock);
}

/* Loads the last indexed state, to diff against.  Returns NULL if the store does not have it. */
static struct home *load_last(struct search_index *ix, const struct indexed_user *u, struct source *source)
{
	struct home *h = NULL;

	if (ix->recent && oid_equal(home_commit(ix->recent), &u->commit))
		return home_ref(ix->recent);
	if (!oid_is_none(&u->commit) && home_load(source, &u->commit, &h, NULL) != FAIL_NONE)
		return NULL;
	return h;
}

static struct mailbox *find_last(struct home *last, struct source *source, const struct guid *id)
{
	struct mailbox *m = NULL;

	return last && home_find_id(last, source, id, &m, NULL) == FAIL_NONE ? m : NULL;
}

static void note_due(int64_t *earliest_s, int64_t due_s)
{
	if (due_s > 0 && (*earliest_s == 0 || due_s < *earliest_s))
		*earliest_s = due_s;
}

static enum fail update_mailbox(struct search_index *ix, struct indexed_mailbox *m, struct mailbox *was,
				struct mailbox *state, struct source *source, int64_t *again_s, struct failure *why)
{
	enum fail fail = search_update_mailbox(ix, m, was, state, source, why);

	note_due(again_s, m->dead_s);
	note_due(again_s, m->promised_s);
	return fail;
}

static enum fail feed_mailboxes(struct search_index *ix, struct indexed_user *u, struct home *h, struct home *last,
				struct source *source, int64_t *again_s, struct failure *why)
{
	enum fail worst = FAIL_NONE;

	for (unsigned i = 0; i < home_mailboxes(h, ONLY_MAIL); i++) {
		struct indexed_mailbox *m;
		struct mailbox *state;
		struct failure own = { 0 }; /* a later success may write to it too */
		enum fail fail = home_mailbox(h, source, i, &state, &own);

		if (fail == FAIL_NONE) {
			m = search_find_mailbox(u, &mailbox_info(state)->id);
			fail = update_mailbox(ix, m, find_last(last, source, &m->id), state, source, again_s, &own);
		}
		if (fail != FAIL_NONE)
			worst = fail_with(why, fail, "%s", own.text);
		if (fail == FAIL_AGAIN)
			break;
	}
	return worst;
}

/* Counts all messages first, so that progress can be reported. */
static enum fail count_mailboxes(struct search_index *ix, struct indexed_user *u, struct home *h, struct source *source,
				 struct failure *why)
{
	for (unsigned i = 0; i < home_mailboxes(h, ONLY_MAIL); i++) {
		struct mailbox *state;
		enum fail fail = home_mailbox(h, source, i, &state, why);

		if (fail != FAIL_NONE)
			return fail;
		(void)mailbox_for(ix, u, state);
	}
	forget_unseen(ix, u);
	return FAIL_NONE;
}

/* Only the changes. ------------------------------------------------------------------------------------------------ */

struct mailbox_list {
	struct mailbox **at; /* lent by a state of the account */
	unsigned n;
};

static void list_mailbox(void *ctx, struct mailbox *m)
{
	struct mailbox_list *list = ctx;

	if ((list->n & (list->n - 1)) == 0)
		list->at = mem_grow(list->at, 2 * (size_t)list->n + 1, sizeof(struct mailbox *));
	list->at[list->n++] = m;
}

/* True if the index has exactly the mailboxes of `last`, and none needs work unless it has changed since. */
static bool is_settled(struct search_index *ix, const struct indexed_user *u, const struct home *last)
{
	if (!last || !oid_equal(&u->complete, &u->commit) ||
	    HASH_COUNT(u->mailboxes) != home_mailboxes(last, ONLY_MAIL) ||
	    (u->again_s > 0 && clock_unix_s(ix->clock) >= u->again_s))
		return false;
	for (const struct indexed_mailbox *m = u->mailboxes; m; m = m->hh.next)
		if (!m->useful || !m->whole || m->damaged)
			return false;
	return true;
}

/* `before` and `after` are the mailboxes that differ between the last state and the newest. */
static enum fail feed_changes(struct search_index *ix, struct indexed_user *u, const struct mailbox_list *before,
			      const struct mailbox_list *after, struct source *source, int64_t *again_s,
			      struct failure *why)
{
	enum fail worst = FAIL_NONE;

	for (unsigned i = 0; i < after->n; i++)
		(void)mailbox_for(ix, u, after->at[i]);
	pthread_mutex_lock(&ix->lock);
	for (unsigned i = 0; i < before->n; i++) {
		struct indexed_mailbox *m = search_find_mailbox(u, &mailbox_info(before->at[i])->id);

		if (m && m->seen)
			m->was = before->at[i];
		else if (m)
			search_remove_mailbox(ix, m);
	}
	pthread_mutex_unlock(&ix->lock);
	*again_s = u->again_s;
	for (unsigned i = 0; i < after->n; i++) {
		struct indexed_mailbox *m = search_find_mailbox(u, &mailbox_info(after->at[i])->id);
		struct failure own = { 0 };
		enum fail fail = FAIL_NONE;

		if (worst != FAIL_AGAIN)
			fail = update_mailbox(ix, m, m->was, after->at[i], source, again_s, &own);
		if (fail != FAIL_NONE)
			worst = fail_with(why, fail, "%s", own.text);
		m->was = NULL;
		m->seen = false;
	}
	return worst;
}

/* A run. ----------------------------------------------------------------------------------------------------------- */

static enum fail feed_state(struct search_index *ix, struct indexed_user *u, struct home *h, struct home *last,
			    struct source *source, int64_t *again_s, struct failure *why)
{
	struct mailbox_list before = { 0 }, after = { 0 };
	enum fail fail;

	if (home_mailboxes(h, ONLY_MAIL) >= MANY_MAILBOXES && is_settled(ix, u, last) &&
	    home_changed(last, h, ONLY_MAIL, source, list_mailbox, &before, NULL) == FAIL_NONE &&
	    home_changed(h, last, ONLY_MAIL, source, list_mailbox, &after, NULL) == FAIL_NONE)
		fail = feed_changes(ix, u, &before, &after, source, again_s, why);
	else if ((fail = count_mailboxes(ix, u, h, source, why)) == FAIL_NONE)
		fail = feed_mailboxes(ix, u, h, last, source, again_s, why);
	mem_free(before.at);
	mem_free(after.at);
	return fail;
}

/* The checkpoint lists all mailboxes, so an account with many writes it only after as many runs as pay for that. */
static void save_checkpoint(struct search_index *ix, struct indexed_user *u, bool is_first)
{
	const bool due = is_first || u->unsaved >= HASH_COUNT(u->mailboxes) / MANY_MAILBOXES;

	if (due)
		search_checkpoint_write(ix, u);
	pthread_mutex_lock(&ix->lock);
	u->unsaved = due ? 0 : u->unsaved + 1;
	pthread_mutex_unlock(&ix->lock);
}

/* Pins the tree instead of the commit: indexing may take hours, and must not retain messages deleted meanwhile. */
static enum fail load_pinned(struct source *source, const struct oid *commit, const struct home *last,
			     struct home **out, struct failure *why)
{
	enum fail fail = home_load_after(source, commit, last, out, why);

	if (fail == FAIL_NONE)
		objstore_pin(source->store, home_tree(*out), PIN_SEARCH_INDEX);
	objstore_unpin(source->store, commit, PIN_REQUEST);
	return fail;
}

/* (I4) Removes all segments, and notes the new key before any is written for it. */
static void start_over(struct search_index *ix, struct indexed_user *u, const struct seal_key_id *key)
{
	struct indexed_mailbox *m, *next;

	pthread_mutex_lock(&ix->lock);
	HASH_ITER(hh, u->mailboxes, m, next) {
		search_remove_mailbox(ix, m);
	}
	u->key = *key;
	u->commit = u->complete = (struct oid){ 0 };
	pthread_mutex_unlock(&ix->lock);
	search_make_folders(ix, u);
	search_checkpoint_write(ix, u);
}

/* Makes the index agree with the account's sealing, and gives `source` the keys if the index is encrypted: sealed mail
 * never enters a plain one.  The caller releases source->keys. */
static enum fail follow_sealing(struct search_index *ix, struct indexed_user *u, const struct home *h,
				struct source *source, struct seal_keys *keys, struct failure *why)
{
	struct seal_state seal;
	enum fail fail = seal_read_state(h, source, &seal, why);

	if (fail != FAIL_NONE)
		return fail;
	if (!seal_key_id_equal(&u->key, &seal.key))
		start_over(ix, u, &seal.key);
	if (seal_key_id_is_none(&seal.key))
		return FAIL_NONE;
	fail = seal_slots_select_in_use(h, source, keys, &source->keys, why);
	if (fail == FAIL_NONE && !search_segment_key(u, source->keys))
		return fail_with(why, FAIL_LOCKED, "the account's key is not open");
	return fail;
}

/* The caller has pinned `commit`; this function unpins it. */
static enum fail feed_home(struct search_index *ix, struct indexed_user *u, struct objstore *store,
			   const struct oid *commit, struct seal_keys *keys, int64_t *again_s, struct failure *why)
{
	struct home *h = NULL, *last;
	struct source source;
	enum fail fail;

	source_blocking(&source, store);
	last = load_last(ix, u, &source);
	fail = load_pinned(&source, commit, last, &h, why);
	if (fail == FAIL_NONE) {
		fail = follow_sealing(ix, u, h, &source, keys, why);
		if (fail == FAIL_NONE)
			fail = feed_state(ix, u, h, last, &source, again_s, why);
		seal_keys_unref(&source.keys);
		objstore_unpin(store, home_tree(h), PIN_SEARCH_INDEX);
	}
	if (fail != FAIL_AGAIN && fail != FAIL_LOCKED) {
		u->commit = *commit;
		save_checkpoint(ix, u, !last);
	}
	if (fail == FAIL_NONE && last &&
	    home_mailboxes(h, ONLY_MAIL) >= MANY_MAILBOXES) { /* after a first run, it holds all trees */
		home_unref(&ix->recent);
		ix->recent = home_ref(h);
	}
	home_unref(&h);
	home_unref(&last);
	return fail;
}

/* True if an earlier process has indexed the account's current state, and nothing is due yet. */
static bool is_untouched(struct search_index *ix, struct view user, const struct oid *commit, int64_t *again_s)
{
	const struct indexed_user *u;
	bool untouched;

	pthread_mutex_lock(&ix->lock);
	u = search_find_user(ix, user);
	untouched = u && !u->loaded && oid_equal(&u->complete, commit) &&
		    (u->again_s == 0 || clock_unix_s(ix->clock) < u->again_s);
	*again_s = untouched ? u->again_s : 0;
	pthread_mutex_unlock(&ix->lock);
	return untouched;
}

struct indexed_user *search_begin_run(struct search_index *ix, struct view user)
{
	struct indexed_user *u = NULL;
	struct buf name;

	buf_init(&name, REF_NAME_MAX);
	escape_name(&name, user);
	pthread_mutex_lock(&ix->lock);
	if (!ix->ending) {
		u = search_add_user(ix, buf_view(&name));
		search_load_user(ix, u);
		ix->feeding = u;
		atomic_store(&ix->stop, false);
	}
	pthread_mutex_unlock(&ix->lock);
	buf_finish(&name);
	return u;
}

void search_end_run(struct search_index *ix)
{
	struct indexed_user *u = ix->feeding;

	pthread_mutex_lock(&ix->lock);
	ix->feeding = NULL;
	search_note_use(ix, u); /* lookups may have pushed it off the list meanwhile */
	pthread_cond_broadcast(&ix->idle);
	pthread_mutex_unlock(&ix->lock);
}

/* After FAIL_LOCKED, the index stays as complete as it was for its older state, and the account has no backlog. */
static void end_feeding(struct search_index *ix, enum fail result, int64_t again_s)
{
	struct indexed_user *u = ix->feeding;
	struct search_progress progress;

	pthread_mutex_lock(&ix->lock);
	progress = search_count_user(u);
	if (result == FAIL_LOCKED) {
		progress.messages = progress.indexed;
	} else {
		u->complete = result == FAIL_NONE ? u->commit : (struct oid){ 0 };
		u->again_s = again_s;
	}
	search_set_progress(ix, u, progress);
	search_catalog_note(ix, u);
	pthread_mutex_unlock(&ix->lock);
	search_end_run(ix);
}

static enum fail no_account(struct failure *why)
{
	return fail_with(why, FAIL_NOTFOUND, "the user has no account on this node");
}

enum fail search_index_feed(struct search_index *ix, struct objstore *store, struct view user, struct seal_keys *keys,
			    int64_t *again_s, struct failure *why)
{
	struct indexed_user *u;
	struct oid commit;
	enum fail fail;

	*again_s = 0;
	if (!account_head(store, user, &commit))
		return no_account(why);
	if (is_untouched(ix, user, &commit, again_s))
		return FAIL_NONE;
	if (!(u = search_begin_run(ix, user)))
		return fail_with(why, FAIL_AGAIN, "the search index is being closed");
	search_yield(ix);
	if (account_pin_head(store, user, PIN_REQUEST, &commit))
		fail = feed_home(ix, u, store, &commit, keys, again_s, why);
	else
		fail = no_account(why);
	end_feeding(ix, fail, *again_s);
	return fail;
}
