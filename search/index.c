#include <dirent.h>
#include <errno.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>
#include <utlist.h>

#include "mailbox/escape.h"
#include "search/index_state.h"

#include "lib/base/banned.h"

#define NICE 10 /* of the indexing work thread */

/* The list of segments. -------------------------------------------------------------------------------------------- */

void search_entry_path(const struct search_index *ix, const char *name, char out[SEARCH_PATH_MAX])
{
	(void)snprintf(out, SEARCH_PATH_MAX, "%s/%s", ix->folder, name);
}

void search_make_folders(const struct search_index *ix, const struct indexed_user *u)
{
	char path[SEARCH_PATH_MAX];

	search_entry_path(ix, u->name, path);
	(void)mkdir(ix->folder, 0700);
	(void)mkdir(path, 0700);
}

void search_path(const struct search_index *ix, const struct indexed_mailbox *m, uint32_t number,
		 char out[SEARCH_PATH_MAX])
{
	struct buf b;

	buf_init(&b, SEARCH_PATH_MAX - 1);
	buf_printf(&b, "%s/%s/", ix->folder, m->user->name);
	if (number == 0) {
		buf_puts(&b, "new");
	} else {
		guid_put(&b, &m->id);
		buf_printf(&b, "-%u-%u", m->uidvalidity, number);
	}
	(void)snprintf(out, SEARCH_PATH_MAX, "%.*s", VIEW_FMT(buf_view(&b)));
	buf_finish(&b);
}

const struct age_key *search_segment_key(const struct indexed_user *u, const struct seal_keys *keys)
{
	return seal_keys_derived(keys, &u->key, SEAL_USE_SEARCH);
}

struct indexed_user *search_find_user(struct search_index *ix, struct view name)
{
	struct indexed_user *u;
	struct buf escaped;

	buf_init(&escaped, REF_NAME_MAX);
	escape_name(&escaped, name);
	HASH_FIND(hh, ix->users, escaped.at, escaped.len, u);
	buf_finish(&escaped);
	return u;
}

struct indexed_mailbox *search_find_mailbox(struct indexed_user *u, const struct guid *id)
{
	struct indexed_mailbox *m = NULL;

	if (u)
		HASH_FIND(hh, u->mailboxes, id, sizeof(*id), m);
	return m;
}

static void free_mailbox(struct indexed_mailbox *m)
{
	HASH_DEL(m->user->mailboxes, m);
	mem_free(m->files);
	mem_free(m);
}

void search_remove_mailbox(struct search_index *ix, struct indexed_mailbox *m)
{
	char path[SEARCH_PATH_MAX];

	for (unsigned i = 0; i < m->n_files; i++) {
		search_path(ix, m, m->files[i], path);
		(void)unlink(path);
	}
	free_mailbox(m);
}

struct indexed_user *search_add_user(struct search_index *ix, struct view escaped)
{
	struct indexed_user *u;

	HASH_FIND(hh, ix->users, escaped.at, escaped.len, u);
	if (u)
		return u;
	u = mem_zalloc(sizeof(*u) + escaped.len + 1);
	u->len = escaped.len;
	memcpy(u->name, escaped.at, escaped.len);
	HASH_ADD_KEYPTR(hh, ix->users, u->name, u->len, u);
	return u;
}

static void leave_recently_used(struct search_index *ix, struct indexed_user *u)
{
	if (!u->prev)
		return;
	DL_DELETE(ix->recently_used, u);
	u->prev = NULL;
	ix->n_recently_used--;
}

static void unload_user(struct indexed_user *u)
{
	struct indexed_mailbox *m, *next;

	HASH_ITER(hh, u->mailboxes, m, next) {
		free_mailbox(m);
	}
	u->loaded = false;
}

/* True if the checkpoint has all that is known about the user. */
static bool is_saved(const struct search_index *ix, const struct indexed_user *u)
{
	if (u == ix->feeding || u->unsaved || oid_is_none(&u->complete))
		return false;
	for (const struct indexed_mailbox *m = u->mailboxes; m; m = m->hh.next)
		if (m->damaged || m->promised_s)
			return false;
	return true;
}

/* A user with unsaved state stays loaded, and returns to the list with its next use. */
void search_note_use(struct search_index *ix, struct indexed_user *u)
{
	struct indexed_user *oldest;

	leave_recently_used(ix, u);
	DL_APPEND(ix->recently_used, u);
	if (++ix->n_recently_used <= SEARCH_LOADED_MAX)
		return;
	oldest = ix->recently_used;
	leave_recently_used(ix, oldest);
	if (is_saved(ix, oldest))
		unload_user(oldest);
}

void search_free_user(struct search_index *ix, struct indexed_user *u)
{
	leave_recently_used(ix, u);
	unload_user(u);
	search_set_progress(ix, u, (struct search_progress){ 0 });
	HASH_DEL(ix->users, u);
	mem_free(u);
}

/* Creation and destruction. ---------------------------------------------------------------------------------------- */

struct search_index *search_index_create(const char *folder, struct clock *clock)
{
	struct search_index *ix = mem_zalloc(sizeof(*ix));

	ix->folder = mem_str(view_str(folder));
	ix->clock = clock;
	ix->extractor = extractor_in_process();
	pthread_mutex_init(&ix->lock, NULL);
	pthread_cond_init(&ix->idle, NULL);
	runq_init(&ix->done, NULL, NULL);
	ix->slow = jobs_create(1);
	return ix;
}

void search_index_destroy(struct search_index **at)
{
	struct search_index *ix = *at;
	struct indexed_user *u, *next;

	*at = NULL;
	if (!ix)
		return;
	jobs_destroy(&ix->slow);
	HASH_ITER(hh, ix->users, u, next) {
		search_free_user(ix, u);
	}
	home_unref(&ix->recent);
	runq_finish(&ix->done);
	pthread_cond_destroy(&ix->idle);
	pthread_mutex_destroy(&ix->lock);
	mem_free(ix->folder);
	mem_free(ix);
}

void search_index_watch(struct search_index *ix, void (*on_damage)(void *ctx, struct view user), void *ctx)
{
	ix->on_damage = on_damage;
	ix->damage_ctx = ctx;
}

void search_index_attach(struct search_index *ix, struct objstore *store, struct summarizer *summarizer)
{
	ix->yields_to = store;
	ix->summarizer = summarizer;
}

void search_index_set_extractor(struct search_index *ix, const struct extractor *extractor)
{
	ix->extractor = *extractor;
}

void search_index_interrupt(struct search_index *ix, struct view user)
{
	pthread_mutex_lock(&ix->lock);
	if (ix->feeding && ix->feeding == search_find_user(ix, user))
		atomic_store(&ix->stop, true);
	pthread_mutex_unlock(&ix->lock);
}

void search_index_stop(struct search_index *ix)
{
	pthread_mutex_lock(&ix->lock);
	ix->ending = true;
	atomic_store(&ix->stop, true);
	pthread_mutex_unlock(&ix->lock);
}

/* Work at low priority. -------------------------------------------------------------------------------------------- */

struct slow_job {
	struct job job;
	void (*work)(void *ctx);
	void *ctx;
	bool done;
};

static void work_slowly(struct job *j)
{
	struct slow_job *s = (struct slow_job *)j;

	/* Best effort: on failure the thread only competes harder for the CPU.  At idle priority it would starve on a
	 * busy machine, and node shutdown waits for it. */
	(void)setpriority(PRIO_PROCESS, 0, NICE); /* on Linux this affects only the calling thread */
	(void)pthread_setname_np(pthread_self(), "search");
	s->work(s->ctx);
}

static void note_done(struct job *j)
{
	((struct slow_job *)j)->done = true;
}

void search_yield(struct search_index *ix)
{
	while (ix->yields_to && !atomic_load(&ix->stop)) {
		struct objstore_stats stats;
		int64_t ms;

		objstore_stats(ix->yields_to, &stats);
		ms = pacer_delay_ms(&ix->pacer, ix->clock->steady_ms(ix->clock), stats.changes);
		if (ms == 0)
			return;
		(void)nanosleep(&(struct timespec){ ms / 1000, ms % 1000 * 1000000 }, NULL);
	}
}

void search_run_low_priority(struct search_index *ix, void (*work)(void *ctx), void *ctx)
{
	struct slow_job s = { { .work = work_slowly, .done = note_done, .home = &ix->done }, work, ctx, false };

	search_yield(ix);
	jobs_submit(ix->slow, &s.job);
	while (!s.done)
		runq_wait(&ix->done);
}

/* Users. ----------------------------------------------------------------------------------------------------------- */

struct search_progress search_count_user(const struct indexed_user *u)
{
	struct search_progress sum = { 0 };

	for (const struct indexed_mailbox *m = u->mailboxes; m; m = m->hh.next) {
		sum.messages += m->messages > m->locked ? m->messages - m->locked : 0;
		sum.indexed += m->indexed - m->dead;
	}
	return sum;
}

void search_set_progress(struct search_index *ix, struct indexed_user *u, struct search_progress progress)
{
	ix->progress.messages += progress.messages - u->progress.messages;
	ix->progress.indexed += progress.indexed - u->progress.indexed;
	u->progress = progress;
}

void search_index_count(struct search_index *ix, struct search_progress *out)
{
	pthread_mutex_lock(&ix->lock);
	if (ix->feeding)
		search_set_progress(ix, ix->feeding, search_count_user(ix->feeding));
	*out = ix->progress;
	pthread_mutex_unlock(&ix->lock);
}

static void remove_folder(const char *path)
{
	DIR *d = opendir(path);
	struct dirent *e;

	while (d && (e = readdir(d)))
		if (e->d_name[0] != '.')
			(void)unlinkat(dirfd(d), e->d_name, 0);
	if (d)
		closedir(d);
	(void)rmdir(path);
}

void search_index_forget(struct search_index *ix, struct view user)
{
	struct indexed_user *u;
	struct buf name, path;

	buf_init(&name, REF_NAME_MAX);
	buf_init(&path, SEARCH_PATH_MAX);
	escape_name(&name, user);
	buf_printf(&path, "%s/%.*s", ix->folder, VIEW_FMT(buf_view(&name)));
	buf_putc(&path, '\0');
	pthread_mutex_lock(&ix->lock);
	while ((u = search_find_user(ix, user)) && ix->feeding == u) {
		atomic_store(&ix->stop, true);
		pthread_cond_wait(&ix->idle, &ix->lock);
	}
	if (u) {
		u->complete = (struct oid){ 0 };
		search_catalog_note(ix, u);
		search_free_user(ix, u);
	}
	remove_folder((const char *)path.at);
	pthread_mutex_unlock(&ix->lock);
	buf_finish(&path);
	buf_finish(&name);
}

void search_index_each_user(struct search_index *ix, void (*each)(void *ctx, struct view user), void *ctx)
{
	DIR *d = opendir(ix->folder);
	struct dirent *e;
	struct buf name;

	buf_init(&name, REF_NAME_MAX);
	while (d && (e = readdir(d))) {
		buf_clear(&name);
		if (unescape_name(&name, view_str(e->d_name)) && name.len > 0)
			each(ctx, buf_view(&name));
	}
	if (d)
		closedir(d);
	buf_finish(&name);
}
