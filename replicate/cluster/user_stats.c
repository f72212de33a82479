/* replicate/cluster/user_stats.c - each user's disk use and last login (user_stats.h). */
#include "replicate/cluster/user_stats.h"

#include <pthread.h>
#include <uthash.h>

#include "lib/base/log.h"
#include "mailbox/account_ref.h"
#include "replicate/cluster/datafile.h"

#include "lib/base/banned.h"

#define FILE_NAME        "user-stats"
#define HEADER           "posthorn user stats 1"
#define FILE_LEN_MAX     (1u << 30) /* bytes; ours: 10 million users */
#define SAVE_MIN_MS      60000      /* between saves; ours */
#define SAVE_PER_USER_MS 12         /* a larger file is saved less often: every 10 minutes for 50,000 users; ours */
#define CACHED_USERS_MIN 100u       /* ours: a smaller site reads its accounts only when it is asked */
#define CLOCK_SKEW_MAX_S 300        /* ours */

struct user_entry {
	UT_hash_handle hh;
	struct user_stats_row row;
	uint8_t name[];
};

struct user_stats {
	struct node_host *host;
	int64_t maintained_ms;
	pthread_mutex_t lock;     /* protects the rest; held for one entry at a time, because logins wait for it */
	struct user_entry *users; /* uthash by name */
	bool is_dirty;            /* differs from the file */
};

/* The table. ------------------------------------------------------------------------------------------------------- */

/* Returns the user's row, which is added if it is missing.  Needs the lock. */
static struct user_stats_row *row_of(struct user_stats *s, struct view user)
{
	struct user_entry *e;

	HASH_FIND(hh, s->users, user.at, user.len, e);
	if (!e) {
		e = mem_zalloc(sizeof(*e) + user.len);
		memcpy(e->name, user.at, user.len);
		HASH_ADD_KEYPTR(hh, s->users, e->name, user.len, e);
	}
	return &e->row;
}

static struct user_stats_row copy_row(struct user_stats *s, struct view user)
{
	struct user_stats_row row = { 0 };
	const struct user_entry *e;

	pthread_mutex_lock(&s->lock);
	HASH_FIND(hh, s->users, user.at, user.len, e);
	if (e)
		row = e->row;
	pthread_mutex_unlock(&s->lock);
	return row;
}

/* Logins. ---------------------------------------------------------------------------------------------------------- */

/* Returns the row's login time if it is valid (U3, U4), otherwise 0. */
static int64_t valid_login(const struct user_stats *s, const struct user_stats_row *row, int64_t created_s)
{
	const bool is_future = row->login_s > clock_unix_s(s->host->clock) + CLOCK_SKEW_MAX_S;

	return row->created_s == created_s && !is_future ? row->login_s : 0;
}

void user_stats_merge_login(struct user_stats *s, const struct directory *d, struct view name, int64_t login_s)
{
	struct directory_user user;
	struct user_stats_row *row;

	if (!directory_user(d, name, &user))
		return;
	const struct user_stats_row news = { .created_s = record_created(user.record), .login_s = login_s };

	pthread_mutex_lock(&s->lock);
	row = row_of(s, user.name);
	if (valid_login(s, &news, news.created_s) > valid_login(s, row, news.created_s)) {
		row->created_s = news.created_s;
		row->login_s = login_s;
		s->is_dirty = true;
	}
	pthread_mutex_unlock(&s->lock);
}

void user_stats_note_login(struct user_stats *s, struct view user)
{
	struct directory *d = s->host->directory(s->host);

	user_stats_merge_login(s, d, user, clock_unix_s(s->host->clock));
	directory_unref(&d);
}

int64_t user_stats_last_login(struct user_stats *s, const struct record *user)
{
	const struct user_stats_row row = copy_row(s, user->name);

	return row.login_s ? valid_login(s, &row, record_created(user)) : 0;
}

/* Disk use. -------------------------------------------------------------------------------------------------------- */

static bool read_account(struct objstore *store, const struct oid *commit, struct quota *out)
{
	struct home *h = NULL;
	struct source source;
	bool is_read;

	source_blocking(&source, store);
	is_read = home_load(&source, commit, &h, NULL) == FAIL_NONE && home_used(h, &source, out, NULL) == FAIL_NONE;
	home_unref(&h);
	return is_read;
}

bool user_stats_disk_use(struct user_stats *s, struct view user, struct quota *out)
{
	const struct user_stats_row known = copy_row(s, user);
	struct user_stats_row *row;
	struct oid commit;

	if (!account_head(s->host->store, user, &commit)) {
		*out = (struct quota){ 0 };
		return true;
	}
	if (oid_equal(&commit, &known.commit)) { /* U1 */
		*out = known.used;
		return true;
	}
	if (!read_account(s->host->store, &commit, out))
		return false;
	pthread_mutex_lock(&s->lock);
	row = row_of(s, user);
	row->commit = commit;
	row->used = *out;
	s->is_dirty |= HASH_COUNT(s->users) >= CACHED_USERS_MIN;
	pthread_mutex_unlock(&s->lock);
	return true;
}

/* The file. -------------------------------------------------------------------------------------------------------- */

bool user_stats_parse_line(struct view line, struct view *user, struct user_stats_row *out)
{
	struct user_stats_row row;
	uint64_t created_s, login_s;

	if (!view_decimal(view_cut(&line, ' '), INT64_MAX, &created_s) ||
	    !view_decimal(view_cut(&line, ' '), INT64_MAX, &login_s) ||
	    !oid_of_hex(view_cut(&line, ' '), &row.commit) ||
	    !view_decimal(view_cut(&line, ' '), INT64_MAX, &row.used.octets) ||
	    !view_decimal(view_cut(&line, ' '), INT64_MAX, &row.used.messages) || line.len == 0 ||
	    line.len > USER_NAME_MAX)
		return false;
	row.created_s = (int64_t)created_s;
	row.login_s = (int64_t)login_s;
	*user = line;
	*out = row;
	return true;
}

static void load(struct user_stats *s, struct view file)
{
	struct user_stats_row row;
	struct view user;

	if (!view_equal(view_cut(&file, '\n'), VIEW(HEADER)))
		return;
	while (file.len > 0)
		if (user_stats_parse_line(view_cut(&file, '\n'), &user, &row))
			*row_of(s, user) = row;
}

/* Follows the directory, so removed users are left out. */
static void put_lines(struct user_stats *s, struct buf *file)
{
	struct directory *d = s->host->directory(s->host);

	for (size_t i = 0; i < directory_count(d, DIRECTORY_USERS); i++) {
		const struct view user = directory_record(d, DIRECTORY_USERS, i)->name;
		const struct user_stats_row row = copy_row(s, user);

		if (row.login_s || !oid_is_none(&row.commit))
			buf_printf(file, "%lld %lld %s %llu %llu %.*s\n", (long long)row.created_s,
				   (long long)row.login_s, oid_hex(&row.commit).s, (unsigned long long)row.used.octets,
				   (unsigned long long)row.used.messages, VIEW_FMT(user));
	}
	directory_unref(&d);
}

/* Returns the previous value. */
static bool set_dirty(struct user_stats *s, bool is_dirty)
{
	bool was;

	pthread_mutex_lock(&s->lock);
	was = s->is_dirty;
	s->is_dirty = is_dirty;
	pthread_mutex_unlock(&s->lock);
	return was;
}

void user_stats_save(struct user_stats *s)
{
	struct failure why;
	struct buf file;

	if (!set_dirty(s, false))
		return;
	buf_init(&file, FILE_LEN_MAX);
	buf_puts(&file, HEADER "\n");
	put_lines(s, &file);
	if (datafile_replace(s->host->data, FILE_NAME, buf_view(&file), &why) != FAIL_NONE) {
		log_say(LOG_WARN, "user-stats-not-saved", "error", why.text, "meaning",
			"the write will be retried; until then, a restart loses the times of recent logins", NULL);
		(void)set_dirty(s, true);
	}
	buf_finish(&file);
}

void user_stats_maintain(struct user_stats *s)
{
	struct directory *d = s->host->directory(s->host);
	const size_t n = directory_count(d, DIRECTORY_USERS);
	const int64_t now_ms = s->host->clock->steady_ms(s->host->clock), passed_ms = now_ms - s->maintained_ms;
	struct quota used;

	if (passed_ms >= SAVE_MIN_MS && passed_ms >= (int64_t)n * SAVE_PER_USER_MS) {
		for (size_t i = 0; n >= CACHED_USERS_MIN && i < n && !node_host_is_draining(s->host); i++)
			(void)user_stats_disk_use(s, directory_record(d, DIRECTORY_USERS, i)->name, &used);
		user_stats_save(s);
		s->maintained_ms = now_ms;
	}
	directory_unref(&d);
}

/* Lifecycle. ------------------------------------------------------------------------------------------------------- */

struct user_stats *user_stats_open(struct node_host *host)
{
	struct user_stats *s = mem_zalloc(sizeof(*s));
	struct buf file;

	s->host = host;
	s->maintained_ms = host->clock->steady_ms(host->clock);
	pthread_mutex_init(&s->lock, NULL);
	buf_init(&file, FILE_LEN_MAX);
	if (datafile_read(host->data, FILE_NAME, &file, NULL) == FAIL_NONE)
		load(s, buf_view(&file));
	buf_finish(&file);
	return s;
}

void user_stats_close(struct user_stats **at)
{
	struct user_stats *s = *at;
	struct user_entry *e, *next;

	*at = NULL;
	if (!s)
		return;
	e = s->users;
	HASH_CLEAR(hh, s->users);
	for (; e; e = next) {
		next = e->hh.next;
		mem_free(e);
	}
	pthread_mutex_destroy(&s->lock);
	mem_free(s);
}
